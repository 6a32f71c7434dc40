//! Reads `inadyn.conf`, as described in inadyn.conf(5).

mod include;
mod syntax;

use crate::draft::{Families, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{self, Changed, Ignored, Lost, Needless};
use crate::ledger::{KnownSettings, SettingTable};
use crate::provider::address_types;
use crate::readers::custom;
use crate::readers::reasons::{
    CERTIFICATES, HTTPS, PRIVATE_ADDRESSES, RUN_ONCE, STATE, USER_AGENT,
};
use crate::record::{ImportedRecord, ImportedZone};
use crate::text::text_before;
use crate::tool::Tool;
use crate::tree::NamedScalar;
use crate::{mapping, source, url};
pub(super) use include::included_names;
use std::collections::BTreeMap;

const KNOWN: KnownSettings = &[
    ("allow-ipv6=false iterations=false secure-ssl=true ssl=true", ImportRemark::None, ""),
    ("iterations", Changed, RUN_ONCE),
    ("secure-ssl", Ignored, CERTIFICATES),
    ("ssl", Changed, HTTPS),
    ("fake-address", Ignored, "Dynflare never publishes a wrong address, not even temporarily"),
    ("verify-address", Needless, PRIVATE_ADDRESSES),
    ("broken-rtc", Needless, "certificates are always checked"),
    ("cache-dir", Needless, STATE),
    ("user-agent", Needless, USER_AGENT),
    ("startup-delay", Needless, "the command `run` waits for the network by itself"),
    ("append-myip", Needless, "Dynflare always sends the address"),
    ("ddns-response", Needless, "Dynflare knows the responses of the dyndns2 protocol"),
    (
        "allow-ipv6 checkip-path checkip-server checkip-ssl forced-update iface",
        Needless,
        "no imported record uses it",
    ),
    (
        "ddns-path ddns-server",
        Lost,
        "to use another server, put its settings into a `custom` section",
    ),
];

/// The plugins that send `wildcard`, so that the provider updates the names below the host as well
/// (inadyn 2.10).
const WITH_WILDCARD: &[&str] = &[
    "3322.org",
    "dnsomatic.com",
    "dyn",
    "dyn.com",
    "dyndns.org",
    "dynu.com",
    "easydns.com",
    "he.net",
    "loopia.com",
    "no-ip.com",
    "noip.com",
    "nsupdate.info",
    "selfhost.de",
    "spdyn.de",
];

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let (globals, sections) = syntax::parse(&include::all_tokens(draft, text)?)?;
    // The sections can be in a file that cannot be read, which has been reported.
    let lacks_file = draft.findings.iter().any(|finding| finding.key() == "include");
    if sections.is_empty() && !lacks_file {
        return Err(ImportError::about_file("the file contains no `provider` or `custom` section"));
    }

    let globals = draft.ledger.table(draft.start(), globals);
    draft.read_interval(globals.harmless_scalar("period"));
    if let Some(scalar) = globals.harmless_scalar("ca-trust-file") {
        draft.set_ca_file(&scalar);
    }

    let identity = |title: &NamedScalar| (title.key.clone(), title.text.to_lowercase());
    let mut last_indexes = BTreeMap::new();
    for (index, (title, _)) in sections.iter().enumerate() {
        last_indexes.insert(identity(title), index);
    }
    for (index, (title, entries)) in sections.into_iter().enumerate() {
        if last_indexes[&identity(&title)] == index {
            read_section(draft, &title, &draft.ledger.table(title.place, entries), &globals);
        } else {
            let reason = "inadyn only uses the last section with this name; to import both, add \
                          `:1` and `:2` to their names";
            draft.report_lost(&title, reason);
        }
    }
    Ok(KNOWN)
}

/// Reads one account with its hosts. `title` has the kind of the section as its key, and its name.
fn read_section(
    draft: &mut ImportDraft,
    title: &NamedScalar,
    keys: &SettingTable,
    globals: &SettingTable,
) {
    draft.begin_input_section();
    draft.read_interval(keys.harmless_scalar("period"));

    let word = if title.key == "custom" { "custom".to_owned() } else { find_plugin(&title.text) };
    let interfaces = if keys.has("iface") { keys } else { globals };
    let families = match title.text.split_once('@') {
        Some(("ipv6", _)) => Families::V6,
        Some(("ipv4", _)) => Families::V4,
        _ => families(draft, keys, globals, &word),
    };
    add_source(draft, keys, interfaces, families);
    if !keys.has("hostname") && !keys.has("alias") {
        draft.report_lost(title, "the section has no `hostname`");
    }

    let mut options = keys.options(&["ttl", "proxied"]);
    if let Some(interval) = globals.scalar("forced-update") {
        options.extend(draft.refresh_option(&interval));
    }
    let zone = zone(keys, &word);
    let wildcard = keys.enabled("wildcard");

    for host in [keys.list("hostname"), keys.list("alias")].concat() {
        let Some(account) = account(draft, keys, &title.with_text(&word), &host) else { continue };
        let name = host.with_text(host.text.trim_start_matches("@."));
        let families =
            if families == Families::Both { usable_families(draft, account) } else { families };
        let record =
            ImportedRecord { name, zone: zone.clone(), families, options: options.clone() };
        match &wildcard {
            Some(label) => add_with_wildcard(draft, account, record, &word, label),
            None => draft.add_host(account, record),
        }

        if families == Families::Both {
            draft.report_either_type(&globals.label("allow-ipv6"));
        }
    }
}

/// Adds the records of a host with the setting `wildcard`, whose meaning depends on the plugin.
fn add_with_wildcard(
    draft: &mut ImportDraft,
    account: usize,
    record: ImportedRecord,
    plugin: &str,
    label: &NamedScalar,
) {
    if plugin == "cloudflare.com" {
        let reason = "at Cloudflare, inadyn 2.11 and later only update the subdomains of the host, \
                      not the host itself";
        draft.report_changed(label, reason);
        return draft.add_record(account, record.wildcard());
    }

    if WITH_WILDCARD.contains(&plugin) {
        draft.add_record(account, record.wildcard());
    } else {
        let reason = "inadyn ignores it at this provider; to update the subdomains of the host as \
                      well, add a record `*.NAME`";
        draft.report_ignored(label, reason);
    }
    draft.add_host(account, record);
}

/// Creates the account for a host. Some accounts contain the host.
fn account(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    plugin: &NamedScalar,
    host: &NamedScalar,
) -> Option<usize> {
    let mut credentials = keys.credentials(&["username", "password"]);
    mapping::rename_credential(&mut credentials, "username", "login");
    mapping::insert_host(&mut credentials, host);
    if plugin.key != "custom" {
        return mapping::account(draft, plugin, &credentials);
    }

    let server =
        draft.require(keys.scalar("ddns-server"), plugin, "the section has no `ddns-server`")?;
    let path = keys.scalar("ddns-path").map(|scalar| path_with_placeholder(&scalar.text, keys));
    let server = custom::with_scheme(&server.text, keys);
    custom::account_of_server(draft, plugin, &server, path.as_deref(), &credentials)
}

/// The zone, which some providers have in `username`. Older configurations have an email address
/// there.
fn zone(keys: &SettingTable, word: &str) -> ImportedZone {
    let is_namecheap =
        |server: NamedScalar| url::host(&server.text) == "dynamicdns.park-your-domain.com";
    let has_zone = matches!(word, "cloudflare.com" | "namecheap.com")
        || word == "custom" && keys.scalar("ddns-server").is_some_and(is_namecheap);

    if has_zone
        && let Some(username) = keys.scalar("username")
        && username.text.contains('.')
        && !username.text.contains('@')
    {
        return ImportedZone::OfAbsoluteName(username.text);
    }
    ImportedZone::Unknown
}

/// The path with the placeholder that inadyn adds if there is none.
fn path_with_placeholder(text: &str, keys: &SettingTable) -> String {
    // The manuals of some routers double the percent sign of a placeholder.
    let mut text = text.to_owned();
    for placeholder in ["%h", "%i", "%p", "%u"] {
        text = text.replace(&format!("%{placeholder}"), placeholder);
    }

    if text.contains('%') {
        let plain = "/nic/update?hostname=%h&myip=%i";
        return if text == plain { "/nic/update".to_owned() } else { text };
    }
    if keys.enabled("append-myip").is_some() { format!("{text}%i") } else { format!("{text}%h") }
}

/// Finds the plugin for a name such as `default@noip.com`, `no-ip.com:1`, or a part of a plugin's
/// name.
fn find_plugin(name: &str) -> String {
    let bare = text_before(name, ':').to_lowercase();
    let bare = bare.rsplit('@').next().unwrap_or_default().to_owned();

    let names = || mapping::foreign_names(Tool::Inadyn);
    let found = names()
        .find(|name| *name == bare)
        .or_else(|| names().find(|name| !bare.is_empty() && name.contains(&bare)));
    found.map_or(bare, str::to_owned)
}

/// The families of a section. inadyn sends a single address, which is IPv4 unless `allow-ipv6` is
/// set.
fn families(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    globals: &SettingTable,
    word: &str,
) -> Families {
    let Some(allowed) = globals.enabled("allow-ipv6") else { return Families::V4 };
    if keys.has("checkip-command") || keys.has("iface") || globals.has("iface") {
        draft.report_changed(
            &allowed,
            "inadyn sends only one address and prefers IPv6 here, so only AAAA is imported; for \
             both, write `A+AAAA` in the record",
        );
        return Families::V6;
    }

    let is_ipv6_server = |server: NamedScalar| source::families_of(&server.text) == Families::V6;
    if word == "custom" && keys.scalar("ddns-server").is_some_and(is_ipv6_server) {
        return Families::V6;
    }
    match (keys.scalar("checkip-server").map(|scalar| scalar.text).as_deref(), word) {
        (None, "duckdns.org" | "freemyip.com") => Families::Both,
        (None | Some("default"), _) => Families::V4,
        (Some(server), _) => source::families_of(server),
    }
}

/// The families of a section that can use either. `allow-ipv6` only permits IPv6, so nothing is
/// lost if a provider lacks it.
fn usable_families(draft: &ImportDraft, account: usize) -> Families {
    let [has_v4, has_v6] = address_types(draft.accounts[account].provider);
    Families::from_switches(has_v4, has_v6).unwrap_or(Families::Both)
}

/// Adds the source of a section. `interfaces` is the table whose `iface` applies.
fn add_source(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    interfaces: &SettingTable,
    families: Families,
) {
    if let Some(scalar) = draft.source_setting(families, keys, "checkip-command") {
        draft.add_source(families, source::classify_command(&scalar.text), &scalar);
    } else if let Some(name) = draft.source_setting(families, interfaces, "iface") {
        draft.add_interface(families, &name);
    } else if let Some(server) = draft
        .source_setting(families, keys, "checkip-server")
        .filter(|server| server.text != "default")
    {
        let path = keys.scalar_or("checkip-path", "").text;
        let scheme = if keys.flag("checkip-ssl", true) == Some(false) { "http" } else { "https" };
        let url = format!("{scheme}://{}/{}", server.text, path.trim_start_matches('/'));
        draft.add_source(families, source::classify_page(&url, None, families), &server);
    }
}
