//! Reads `config.json` or `config.yaml` of godns (<https://github.com/TimothyYe/godns>).

use crate::draft::{AddressSource, DraftEntry, Families, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{self, Changed, Ignored, Lost, Needless};
use crate::ledger::{ImportedCredential, KnownSettings, SettingTable};
use crate::readers::reasons::{CERTIFICATES, LOG, RESOLVER, RUN_ONCE, USER_AGENT, WEB_INTERFACE};
use crate::record::{ImportedRecord, ImportedZone};
use crate::target::DraftTarget;
use crate::tree::{NamedScalar, Syntax};
use crate::{mapping, source};
use dynflare_net::account_field::FieldVisibility::{self, Plain, Secret};
use std::collections::BTreeMap;

const KNOWN: KnownSettings = &[
    ("debug_info", Needless, LOG),
    ("resolver", Needless, RESOLVER),
    ("user_agent", Needless, USER_AGENT),
    ("web_panel", Needless, WEB_INTERFACE),
    // Defaults, and settings that another one has disabled.
    (
        "allow_private=false run_once=false skip_ssl_verify=false ip_url ip_urls ipv6_url \
         ipv6_urls socks5_proxy",
        ImportRemark::None,
        "",
    ),
    (
        "allow_private",
        Lost,
        "to accept private addresses, set `allow` to their block: allow = [\"192.168.0.0/16\"]",
    ),
    ("run_once", Changed, RUN_ONCE),
    ("skip_ssl_verify", Ignored, CERTIFICATES),
];

/// The credentials of an account. Each can also be in a file named by `NAME_file`.
const CREDENTIALS: &[&str] =
    &["email", "password", "login_token", "app_key", "app_secret", "consumer_key"];

/// The keys of notification targets: the type, the key in godns, and that in Dynflare.
const TARGET_KEYS: &[(&str, &str, &str, FieldVisibility)] = &[
    ("mail", "smtp_username", "username", Plain),
    ("mail", "smtp_password", "password", Secret),
    ("ntfy", "topic", "topic", Secret),
    ("ntfy", "token", "token", Secret),
    ("ntfy", "user", "username", Plain),
    ("ntfy", "password", "password", Secret),
    ("pushover", "token", "token", Secret),
    ("pushover", "user", "user_key", Secret),
    ("telegram", "bot_api_key", "token", Secret),
    ("telegram", "chat_id", "chat_id", Plain),
];

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let keys = draft.ledger.table_of(&Syntax::of(text).read(text, draft.start())?, "");
    let families = read_domains(draft, &keys);
    read_sources(draft, &keys, families.unwrap_or(Families::V4));

    draft.read_interval(keys.scalar("interval"));
    if keys.enabled("use_proxy").is_some()
        && let Some(scalar) = keys.scalar("socks5_proxy")
    {
        draft.set_proxy(&scalar, "socks5h");
    }

    let notify = keys.table("notify");
    for kind in notify.keys() {
        if let Some(target) = enabled_table(&notify, kind) {
            read_notification_target(draft, kind, &notify.label(kind), &target);
        }
    }
    read_webhook(draft, &keys);
    Ok(KNOWN)
}

/// Adds the records of all domains. Returns their family, or `None` if it is not understood.
fn read_domains(draft: &mut ImportDraft, keys: &SettingTable) -> Option<Families> {
    let default_provider = keys.scalar("provider");
    let options = keys.options(&["proxied"]);
    let default_credentials = keys.credentials_or_files(CREDENTIALS);

    let providers = keys.table("providers");
    let mut credentials_by_provider = BTreeMap::new();
    for name in providers.keys() {
        credentials_by_provider
            .insert(name, providers.table(name).credentials_or_files(CREDENTIALS));
    }

    let families = keys.choice("ip_type", &[("IPv4", Families::V4), ("IPv6", Families::V6)]);
    for domain in keys.tables("domains") {
        let names = domain.list("sub_domains");
        let provider = domain.scalar("provider").or_else(|| default_provider.clone());
        let (Some(zone), Some(families)) = (domain.required("domain_name"), families) else {
            continue;
        };
        let Some(provider) = provider else {
            draft.report_lost(&zone, "no provider is set for this domain");
            continue;
        };

        let word = provider.text.to_lowercase();
        let mut credentials =
            credentials_by_provider.get(word.as_str()).unwrap_or(&default_credentials).clone();
        mapping::insert_credential(&mut credentials, "domain", &zone);
        let Some(account) = mapping::account(draft, &provider, &credentials) else { continue };
        if names.is_empty() {
            draft.report_lost(&zone, "this domain has no `sub_domains`");
        }

        // For Duck DNS, godns only sends the subdomain. Its documentation uses the website of Duck
        // DNS as the domain.
        let zone = if word == "duckdns" { "duckdns.org".to_owned() } else { zone.text };
        for name in names {
            let zone = ImportedZone::OfRelativeName(zone.clone());
            let record = ImportedRecord { name, zone, families, options: options.clone() };
            draft.add_record(account, record);
        }
    }
    families
}

/// Reads the webhook, which is called after changes.
fn read_webhook(draft: &mut ImportDraft, keys: &SettingTable) {
    let Some(webhook) = enabled_table(keys, "webhook") else { return };
    let Some(url) = webhook.scalar("url") else { return };

    let placeholders = [
        ("{{.Domain}}", "{name}"),
        ("{{.IP}}", "{to}"),
        ("{{.CurrentIP}}", "{to}"),
        ("{{.IPType}}", "{type}"),
    ];
    let body = webhook.scalar("request_body");
    crate::webhook::add(draft, &url, body, &["changed"], &placeholders, Vec::new());
}

/// A nested table, if its key `enabled` is true.
fn enabled_table(keys: &SettingTable, key: &str) -> Option<SettingTable> {
    let table = keys.table(key);
    if table.enabled("enabled").is_none() {
        table.explain_rest(ImportRemark::None, "");
        return None;
    }
    Some(table)
}

fn read_sources(draft: &mut ImportDraft, keys: &SettingTable, families: Families) {
    let before = draft.sources.len();
    // godns asks the other sources only if the router does not answer.
    if let Some(router) = enabled_table(keys, "mikrotik") {
        router.explain_rest(Needless, "Dynflare does not use the router's REST API");
        let label = keys.label("mikrotik");
        draft.report_changed(
            &label,
            "Dynflare asks the router over PCP, NAT-PMP or UPnP instead of its REST API; enable \
             one of these on the router",
        );
        let source = if families.v4() {
            AddressSource::Custom("router".to_owned())
        } else {
            AddressSource::Unsupported
        };
        draft.add_source(families, source, &label);
    } else {
        let [list, single] =
            if families.v4() { ["ip_urls", "ip_url"] } else { ["ipv6_urls", "ipv6_url"] };
        for scalar in keys.list(list).into_iter().chain(keys.scalar(single)) {
            draft.add_source(families, source::classify_url(&scalar.text), &scalar);
        }
    }

    match keys.scalar("ip_interface") {
        Some(name) if draft.sources.len() == before => draft.add_interface(families, &name),
        Some(name) => draft.report_changed(
            &name,
            "godns only uses the interface if no IP lookup service answers; to use it as well, add \
             `interface:NAME` to `pool`",
        ),
        None => {}
    }
}

/// Reads an enabled target of `notify`.
fn read_notification_target(
    draft: &mut ImportDraft,
    kind: &str,
    label: &NamedScalar,
    keys: &SettingTable,
) {
    let Some(&(kind, ..)) = TARGET_KEYS.iter().find(|row| row.0 == kind) else {
        let reason = match kind {
            "slack" | "discord" => {
                "godns uses a bot, but Dynflare needs a webhook: create one for the channel and \
                 set `webhook_url` in `[notify.NAME]`"
            }
            _ => {
                "this notification service is not supported; use a `webhook` or `program` \
                 notification target instead"
            }
        };
        keys.explain_rest(ImportRemark::None, "");
        return draft.report_ignored(label, reason);
    };

    keys.explain_rest(Ignored, "this setting of the notification is not imported");
    let mut target = DraftTarget::new(kind);
    for &(_, foreign, key, visibility) in TARGET_KEYS.iter().filter(|row| row.0 == kind) {
        if let Some(ImportedCredential { value, scalar }) = keys.credential_or_file(foreign) {
            target.entries.push(DraftEntry {
                key: key.to_owned(),
                value,
                visibility,
                place: scalar.place,
            });
        }
    }

    match kind {
        "pushover" => match keys.scalar("priority") {
            Some(scalar) if matches!(scalar.text.as_str(), "-2" | "-1" | "0" | "1") => {
                target = target.with_number("priority", scalar.text.parse().ok());
            }
            Some(scalar) => draft.report_ignored(&scalar, "the priority must be between -2 and 1"),
            None => {}
        },
        "ntfy" => {
            if let Some(NamedScalar { text: server, .. }) = keys.scalar("server") {
                let scheme = if server.contains("://") { "" } else { "https://" };
                let base_url = format!("{scheme}{}", server.trim_end_matches('/'));
                target.values.push(("base_url", base_url.into()));
            }
        }
        "mail" => add_mail_values(&mut target, keys),
        _ => {}
    }
    draft.add_target(keys.place, target.with_list("on", ["changed"]));
}

fn add_mail_values(target: &mut DraftTarget, keys: &SettingTable) {
    let text = |key: &str| keys.scalar(key).map(|scalar| scalar.text);
    let port = keys.scalar_or("smtp_port", "587").text;
    let security = match port.as_str() {
        "465" => "tls",
        // A password is never sent unencrypted.
        "25" if target.entries.is_empty() => "none",
        _ => "starttls",
    };

    let values = [
        ("server", text("smtp_server").map(|server| format!("{server}:{port}"))),
        ("security", Some(security.to_owned())),
        ("from", text("send_from").or_else(|| text("smtp_username"))),
        ("to", text("send_to")),
    ];
    for (key, text) in values {
        if let Some(text) = text {
            target.values.push((key, text.into()));
        }
    }
}
