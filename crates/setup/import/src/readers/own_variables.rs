//! Reads Dynflare's own variables next to those of a client.
//!
//! A user has replaced the image of a Compose service, and added `DYNFLARE_PAGE_PASSWORD` or
//! `DYNFLARE_PRIVACY` to it. The service that the import prints has none of the old variables, so
//! their values must become settings.

use crate::draft::{ClientNetwork, DraftEntry, DraftValue, ImportDraft};
use crate::finding::ImportRemark::{Ignored, Needless};
use crate::ledger::{KnownSettings, SettingTable};
use crate::render::is_reference;
use crate::tree::NamedScalar;
use crate::{notification_urls, shoutrrr};
use dynflare_config::{ConfigKey, KEYS, PAGE_PASSWORD_VARIABLES};
use dynflare_net::account_field::FieldVisibility;
use std::net::{IpAddr, SocketAddr};
use toml_edit::Value;

pub(super) const KNOWN: KnownSettings = &[
    ("DYNFLARE_IN_CONTAINER", Needless, "Dynflare's image sets it"),
    ("DYNFLARE_STATE_DIR", Ignored, "the new service has its own state directory"),
    (
        "DYNFLARE_*",
        Ignored,
        "the configuration has no setting for it; if you still need it, also set it for the new \
         service",
    ),
];

/// The variables with which a user has chosen who is asked for the address.
const VOTE_VARIABLES: [&str; 5] =
    ["DYNFLARE_PANEL", "DYNFLARE_POOL", "DYNFLARE_PRIVACY", "DYNFLARE_QUORUM", "DYNFLARE_RULE"];

/// The settings whose variables contain a list.
const LISTS: [&str; 6] = ["allow", "deny", "listen", "listen_names", "listen_proxies", "pool"];

/// Whether the user has chosen who is asked for the address.
pub(super) fn has_own_vote(variables: &SettingTable) -> bool {
    VOTE_VARIABLES.iter().any(|name| variables.has(name))
}

/// The names of those that are set.
pub(super) fn names(variables: &SettingTable) -> impl Iterator<Item = String> {
    let is_set = move |name: &&str| name.starts_with("DYNFLARE_") && variables.has(name);
    variables.keys().into_iter().filter(is_set).map(str::to_owned)
}

/// Converts the variables. They have priority over the client's, so they must be read first.
pub(super) fn read(draft: &mut ImportDraft, variables: &SettingTable, network: ClientNetwork) {
    for key in KEYS {
        match key.name {
            "records" | "state_dir" => {}
            "listen" if would_open_web_ui(variables, network) => {
                let reason = "the new service uses the host's network, in which every device could \
                              open the web UI without a password; to allow that, set `listen`";
                if let Some(scalar) = variables.harmless_scalar("DYNFLARE_LISTEN") {
                    draft.report_ignored(&scalar, reason);
                }
            }
            "page_password" => read_password(draft, variables),
            _ => read_setting(draft, variables, key),
        }
    }

    if let Some(urls) = variables.harmless_scalar("DYNFLARE_NOTIFY") {
        for url in notification_urls::separate(&urls.unquoted().text) {
            shoutrrr::add(draft, &urls.with_text(&url));
        }
    }
}

/// Whether only `ports` may have kept a web UI without a password from the LAN.
fn would_open_web_ui(variables: &SettingTable, network: ClientNetwork) -> bool {
    let is_loopback = |item: &str| {
        item.trim().parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback())
    };
    let listen = variables.peek("DYNFLARE_LISTEN");

    network != ClientNetwork::Host
        && !PAGE_PASSWORD_VARIABLES.iter().any(|name| variables.has(name))
        && listen.is_some_and(|list| !list.split(',').all(is_loopback))
}

fn read_setting(draft: &mut ImportDraft, variables: &SettingTable, key: &ConfigKey) {
    let name = format!("DYNFLARE_{}", key.name.to_ascii_uppercase());
    let Some(scalar) = variables.scalar(&name) else { return };
    let scalar = scalar.unquoted();

    match key.name {
        "ca_file" => draft.set_ca_file(&scalar),
        "owner" => draft.set_owner(&scalar),
        "proxy" if scalar.text != "none" => draft.set_proxy(&scalar, "http"),
        _ => draft.set(key.name, typed_value(key, &scalar), &scalar),
    }
}

/// A variable is only text, but a setting in the file has a type.
fn typed_value(key: &ConfigKey, scalar: &NamedScalar) -> Value {
    let default = key.default.unwrap_or_default();
    let is_number = key.name == "quorum" || default.parse::<i64>().is_ok();

    if LISTS.contains(&key.name) {
        Value::from_iter(list_items(scalar))
    } else if is_number && let Ok(number) = scalar.text.parse::<i64>() {
        number.into()
    } else if matches!(default, "true" | "false")
        && let Some(flag) = scalar.as_bool()
    {
        flag.into()
    } else {
        scalar.text.as_str().into()
    }
}

/// The items of a list. An address after a comma belongs to the `static:` before it.
fn list_items(scalar: &NamedScalar) -> Vec<String> {
    let mut items: Vec<String> = Vec::new();
    for NamedScalar { text, .. } in scalar.split(&[',', '\n']) {
        match items.last_mut() {
            Some(last) if last.starts_with("static:") && text.parse::<IpAddr>().is_ok() => {
                last.extend([",", &text]);
            }
            _ => items.push(text),
        }
    }
    items
}

fn read_password(draft: &mut ImportDraft, variables: &SettingTable) {
    let Some(password) = variables.credential_or_file(PAGE_PASSWORD_VARIABLES[0]) else { return };
    let value = match password.value {
        DraftValue::Literal(text) if is_reference(&text) => DraftValue::Reference(text),
        value => value,
    };

    match &draft.page_password {
        Some(first) if first.value == value => {}
        Some(_) => {
            let reason = "the web UI has one password, and gets that of the first container";
            draft.report_ignored(&password.scalar, reason);
        }
        None => {
            let key = "page_password".to_owned();
            let visibility = FieldVisibility::Secret;
            let place = password.scalar.place;
            draft.page_password = Some(DraftEntry { key, value, visibility, place });
        }
    }
}
