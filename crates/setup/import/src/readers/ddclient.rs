//! Reads `ddclient.conf`.
//!
//! A line without hosts sets defaults for all lines below it. A line with hosts applies only to
//! these hosts. Backslashes join lines. Commas and spaces separate words, but a password extends to
//! the next space (<https://ddclient.net/usage.html>, ddclient(8)).

mod address;
mod syntax;

use crate::draft::{DraftValue, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{self, Changed, Ignored, Lost, Needless};
use crate::ledger::{ImportedCredentials, KnownSettings, SettingTable};
use crate::provider::finds_zones;
use crate::readers::custom;
use crate::readers::reasons::{CERTIFICATES, HTTPS, LOG, RATE, RETRIES, STATE, TIMEOUT};
use crate::record::{ImportedOptions, ImportedRecord, ImportedZone};
use crate::target::DraftTarget;
use crate::tree::{NamedScalar, NodeEntry};
use crate::zone::{self, shown};
use crate::{mapping, url};
use itertools::Itertools as _;

const KNOWN: KnownSettings = &[
    ("cache", Needless, STATE),
    ("curl", Needless, "Dynflare needs no other program for its requests"),
    ("custom", Needless, "hostnames in your own domain need no special setting"),
    ("debug facility priority quiet syslog verbose", Needless, LOG),
    (
        "exec=false test=true",
        Lost,
        "ddclient changes nothing with this setting; for that, use `dynflare plan`",
    ),
    ("exec test query", Needless, "use `--dry-run` to show changes without applying them"),
    (
        "force",
        Needless,
        "every update check compares the records and updates those that are out of date",
    ),
    ("foreground", Needless, "the command `run` always stays in the foreground"),
    ("max-warn", Needless, "each failure is reported once"),
    ("min-error-interval retry", Needless, RETRIES),
    ("min-interval", Needless, RATE),
    ("on-root-domain", Needless, "Dynflare determines this from the zone"),
    ("pid", Needless, "the command `run` needs no PID file"),
    ("static", Needless, "Dynflare does not change this setting at the provider"),
    ("timeout", Needless, TIMEOUT),
    ("use-personal-access-token", Needless, "Gandi's `token` is always a personal access token"),
    ("ssl=false", Changed, HTTPS),
    ("ssl", Needless, "Dynflare uses HTTPS by default"),
    ("ssl_ca_dir", Ignored, "`ca_file` must list files, not a directory"),
    ("web-ssl-validate fw-ssl-validate", Ignored, CERTIFICATES),
    (
        "mail mail-failure mail-from",
        Ignored,
        "to send mail, add a `[notify.NAME]` table with `type = \"mail\"`, `server`, `from` and \
         `to`",
    ),
    (
        "mx backupmx mxpri",
        Ignored,
        "Dynflare only updates the address and does not change mail exchangers",
    ),
    (
        "fw-login fw-password fw-banner",
        Lost,
        "router pages that need a login are not supported; use the source `router` (PCP, NAT-PMP \
         or UPnP)",
    ),
    (
        "apikey cmd cmd-skip cmdv4 cmdv6 fw fw-skip fwv4* fwv6* if if-skip ifv4 ifv6 ip ipv4 ipv6 \
         login max-interval password protocol root-domain script secretapikey server token ttl use \
         usev4 usev6 web web-skip webv4* webv6* wildcard zone",
        Ignored,
        "no host uses it: it only applies to hosts below it, and only with some protocols and \
         address sources",
    ),
];

/// The protocols with the setting `zone`. The others ignore it (ddclient 3.10 with `-debug`, and
/// the requests that added later protocols).
const WITH_ZONE: &[&str] = &[
    "cloudflare",
    "digitalocean",
    "dnsexit2",
    "dynadot",
    "dynu",
    "gandi",
    "godaddy",
    "hetzner",
    "netcup",
    "nfsn",
    "ns1",
    "nsupdate",
    "spaceship",
    "zoneedit1",
];

/// The protocols that send the setting `wildcard`.
const WITH_WILDCARD: &[&str] = &["dyndns1", "dyndns2", "easydns", "woima"];

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let mut lines = Vec::new();
    for line in syntax::lines(text, draft.start())? {
        check_words_after_hosts(draft, &line.words);
        let place = line.hosts.first().map_or(draft.start(), |host| host.place);
        let settings = draft.ledger.table(place, entries(line.settings, &line.words));
        lines.push((settings, line.hosts));
    }
    if lines.iter().all(|(_, hosts)| hosts.is_empty()) {
        return Err(ImportError::about_file("the file contains no hostnames"));
    }

    let mut defaults = draft.ledger.table(draft.start(), Vec::new());
    let mut last_defaults = defaults.clone();
    for (settings, hosts) in &lines {
        if hosts.is_empty() {
            last_defaults.extend(settings);
        }
    }

    for (settings, hosts) in &lines {
        read_global_settings(draft, settings);
        if hosts.is_empty() {
            defaults.extend(settings);
        } else {
            read_hosts(draft, &settings.with_defaults(&defaults), &last_defaults, hosts);
        }
    }
    Ok(KNOWN)
}

/// Reports words after the hosts that are probably meant as further hosts.
fn check_words_after_hosts(draft: &mut ImportDraft, words: &[NamedScalar]) {
    let Some(last) = words.last() else { return };
    if words.len() > 2 || zone::check_absolute(&last.text).is_ok() {
        let reason = "the words after a space are the login and the password; separate hosts with \
                      commas";
        draft.report(ImportRemark::Uncertain, last, reason);
    }
}

/// The settings of a line, followed by the login and the password in the words after its hosts.
fn entries(mut settings: Vec<NamedScalar>, words: &[NamedScalar]) -> Vec<NodeEntry> {
    for (word, key) in words.iter().zip(["login", "password"]) {
        settings.push(NamedScalar::new(key, word.place, &word.text));
    }
    settings.into_iter().map(entry).collect()
}

/// A setting as an entry. With the suffix `_env`, its value is the name of a variable.
fn entry(scalar: NamedScalar) -> NodeEntry {
    let Some(key) = scalar.key.strip_suffix("_env") else { return scalar.into() };
    NodeEntry::new(key, scalar.place, DraftValue::Reference(format!("env:{}", scalar.text)))
}

/// Reads the settings of a line that apply to all hosts.
fn read_global_settings(draft: &mut ImportDraft, settings: &SettingTable) {
    draft.read_interval(settings.harmless_scalar("daemon"));
    if let Some(scalar) = settings.harmless_scalar("ssl_ca_file") {
        draft.set_ca_file(&scalar);
    }
    if let Some(scalar) = settings.scalar("proxy") {
        draft.set_proxy(&scalar, "http");
    }
    if let Some(scalar) = settings.harmless_scalar("postscript") {
        let target =
            DraftTarget::new("program").with_list("command", scalar.text.split_whitespace());
        draft.add_target(scalar.place, target.with_list("on", ["changed"]));
        let reason = "the script no longer gets the new IP address as its argument, so it must \
                      read $DYNFLARE_TO; it now runs once for each changed record, and Dynflare's \
                      service does not run it as root";
        draft.report(ImportRemark::HookInput, &scalar, reason);
    }
}

/// Reads the hosts of one line with their settings. `last_defaults` are the defaults at the end of
/// the file.
fn read_hosts(
    draft: &mut ImportDraft,
    settings: &SettingTable,
    last_defaults: &SettingTable,
    hosts: &[NamedScalar],
) {
    // The functions below expect the protocol in lower case.
    let mut protocol = settings.scalar_or("protocol", "dyndns2");
    protocol.text = protocol.text.to_lowercase();
    let word = protocol.text.as_str();

    draft.begin_input_section();
    let Some(families) = address::families(draft, settings, last_defaults, &protocol) else {
        return draft.report_lost(
            &protocol,
            "IPv4 and IPv6 are both disabled, so the hosts are not imported",
        );
    };

    let zone_key = zone_key(word);
    let zone = zone_key
        .filter(|key| !settings.is_unknown(key))
        .and_then(|key| settings.scalar(key))
        .map_or(ImportedZone::Unknown, |scalar| ImportedZone::OfAbsoluteName(scalar.text));
    let has_wildcard = WITH_WILDCARD.contains(&word) && settings.enabled("wildcard").is_some();
    for host in hosts {
        let mut credentials =
            settings.credentials(&["apikey", "login", "password", "secretapikey", "token"]);
        mapping::insert_host(&mut credentials, host);
        let Some(account) = account(draft, &protocol, settings, &mut credentials) else {
            draft.report_lost(
                host,
                format!("cannot import `{}` without its account", shown(&host.text)),
            );
            continue;
        };

        if let Some(key) = zone_key.filter(|key| settings.is_unknown(key)) {
            report_unknown_zone(draft, account, settings, key);
        }

        let (name, zone) =
            split_alias(host).unwrap_or_else(|| (full_name(host, word), zone.clone()));
        let record =
            ImportedRecord { name, zone, families, options: record_options(draft, settings, word) };
        if has_wildcard && record.name.text.contains('.') {
            draft.add_record(account, record.wildcard());
        }
        draft.add_host(account, record);
    }
}

/// The name and the zone of `example.com&alias=home`, which is how Dynu's users write a name below
/// their domain.
fn split_alias(host: &NamedScalar) -> Option<(NamedScalar, ImportedZone)> {
    let (zone, label) = host.text.split_once("&alias=")?;
    Some((
        host.with_text(&format!("{label}.{zone}")),
        ImportedZone::OfAbsoluteName(zone.to_owned()),
    ))
}

/// The name of a host. At some providers, ddclient uses only the first label of the name.
fn full_name(host: &NamedScalar, protocol: &str) -> NamedScalar {
    let mut name = host.clone();
    match protocol {
        _ if name.text.contains('.') => {}
        "duckdns" => name.text.push_str(".duckdns.org"),
        "freemyip" => name.text.push_str(".freemyip.com"),
        _ => {}
    }
    name
}

fn record_options(
    draft: &mut ImportDraft,
    settings: &SettingTable,
    protocol: &str,
) -> ImportedOptions {
    let has_ttl = WITH_ZONE.contains(&protocol) || protocol == "porkbun";
    let mut options = if has_ttl { settings.options(&["ttl"]) } else { Vec::new() };
    if let Some(interval) = settings.scalar("max-interval") {
        options.extend(draft.refresh_option(&interval));
    }
    options
}

/// The setting with the zone, which only some protocols have. Hosts are absolute names.
fn zone_key(word: &str) -> Option<&'static str> {
    match word {
        // The login is the domain.
        "enom" | "namecheap" => Some("login"),
        "porkbun" => Some("root-domain"),
        _ => WITH_ZONE.contains(&word).then_some("zone"),
    }
}

/// Reports a zone that is in a variable, as with `zone_env`.
fn report_unknown_zone(
    draft: &mut ImportDraft,
    account: usize,
    settings: &SettingTable,
    key: &str,
) {
    let Some(zone) = settings.credential(key) else { return };
    if finds_zones(draft.accounts[account].provider) {
        draft.report_needless(&zone.scalar, "Dynflare finds the zone by itself");
    } else {
        let reason = "the import does not read variables, and needs the zone at this provider: \
                      write it into the file, without `_env`";
        draft.report_lost(&zone.scalar, reason);
    }
}

/// Creates the account for a protocol.
fn account(
    draft: &mut ImportDraft,
    protocol: &NamedScalar,
    settings: &SettingTable,
    credentials: &mut ImportedCredentials,
) -> Option<usize> {
    match protocol.text.as_str() {
        "dyndns2" => {
            let server = settings.scalar_or("server", "members.dyndns.org").text;
            let server = custom::with_scheme(&server, settings);
            let script = settings.scalar("script").map(|scalar| scalar.text);
            return custom::account_of_server(
                draft,
                protocol,
                &server,
                script.as_deref(),
                credentials,
            );
        }
        "hetzner"
            if settings
                .peek("server")
                .is_some_and(|server| url::host(&server) == "dns.hetzner.com") =>
        {
            let reason = "the API of Hetzner's old DNS console has been shut down; remove \
                          `server`, set `password` to a token from the Cloud console, and import \
                          again";
            draft.report_lost(protocol, reason);
            return None;
        }
        "nsupdate" => add_nsupdate_credentials(draft, settings, credentials),
        word => {
            // With the login `token`, the password is an API token.
            let login =
                credentials.get("login").map(|login| login.value.literal().unwrap_or_default());
            if word == "cloudflare" && login.is_none_or(|login| login.eq_ignore_ascii_case("token"))
            {
                mapping::rename_credential(credentials, "password", "token");
                credentials.remove("login");
            }
            check_server(draft, protocol, settings);
        }
    }
    mapping::account(draft, protocol, credentials)
}

/// Adds the name server, and the key in the file that `password` names.
fn add_nsupdate_credentials(
    draft: &mut ImportDraft,
    settings: &SettingTable,
    credentials: &mut ImportedCredentials,
) {
    // ddclient separates the port from the host by a space.
    if let Some(scalar) = settings.scalar("server") {
        let text = scalar.text.split_whitespace().join(":");
        mapping::insert_credential(credentials, "server", &scalar.with_text(&text));
    }

    let path = settings.scalar("password");
    let password = credentials.remove("password");
    if let (Some(path), Some(mut key)) = (path, password) {
        key.value = DraftValue::Reference(format!("file:{}", path.text));
        let reason = "the key is read from this file, which must have the format that \
                      `tsig-keygen` prints";
        draft.report_changed(&path, reason);
        credentials.insert("tsig", key);
    }
}

/// Reports a `server` other than that of the provider.
fn check_server(draft: &mut ImportDraft, protocol: &NamedScalar, settings: &SettingTable) {
    let host = url::host(&settings.peek("server").unwrap_or_default());
    let protocol_start = protocol.text.get(..4).unwrap_or(&protocol.text);
    let is_usual = mapping::find_server_row(&host).is_some() || host.contains(protocol_start);

    // Another server above the protocol belongs to earlier hosts.
    if !is_usual && settings.label("server").place < protocol.place {
        return;
    }
    if let Some(server) = settings.scalar("server")
        && !is_usual
    {
        let reason =
            format!("Dynflare uses the provider's own server instead of `{}`", shown(&host));
        draft.report(ImportRemark::Uncertain, &server, reason);
    }
}
