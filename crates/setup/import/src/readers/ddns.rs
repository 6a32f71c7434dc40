//! Reads `config.json` of `NewFuture`'s ddns, version 4 (with `providers`) or earlier
//! (<https://ddns.newfuture.cc/en/config/json.html>), and its variables
//! (<https://ddns.newfuture.cc/en/config/env.html>).

use crate::draft::{AddressSource, Families, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{self, Ignored, Lost, Needless};
use crate::ledger::{KnownSettings, SettingTable};
use crate::readers::custom::{self, CallbackSyntax};
use crate::readers::reasons::{API_ADDRESS, CERTIFICATES, LOG, PATTERNS, STATE};
use crate::record::{ImportedOptions, ImportedRecord, ImportedZone};
use crate::text::text_before;
use crate::tree::{NamedScalar, Syntax};
use crate::{source, time};

const KNOWN: KnownSettings = &[
    ("$schema", Needless, "only the other program uses it"),
    ("cache DDNS_CACHE", Needless, STATE),
    ("cache_max_age DDNS_CACHE_MAX_AGE", Needless, "Dynflare reads records every `audit_interval`"),
    ("debug log log_datefmt log_file log_format log_level DDNS_DEBUG DDNS_LOG_*", Needless, LOG),
    ("line=default DDNS_LINE=default", ImportRemark::None, ""),
    ("line DDNS_LINE", Lost, "Dynflare cannot set different addresses for different networks"),
    ("endpoint DDNS_ENDPOINT", Lost, API_ADDRESS),
    ("ssl=false DDNS_SSL=false", Ignored, CERTIFICATES),
    ("ssl DDNS_SSL", Needless, "certificates are always checked"),
    (
        "comment extra id index4 index6 ipv4 ipv6 proxied proxy token ttl",
        Needless,
        "every provider has its own value",
    ),
];

/// The provider `callback`.
const CALLBACK: CallbackSyntax = CallbackSyntax {
    body_key: "token",
    placeholders: [
        ("__DOMAIN__", "{name}"),
        ("__RECORDTYPE__", "{type}"),
        ("__TTL__", "{ttl}"),
        ("__IP__", "{ip}"),
    ],
    unknown_in_url: "__",
    // A body can contain `__` for other reasons.
    unknown_in_body: "__LINE__",
    placeholder_syntax: "__…__",
};

/// Reads the file, which can contain a list of configurations.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    for node in Syntax::Json.read(text, draft.start())?.items() {
        read_configuration(draft, &draft.ledger.table_of(node, ""));
    }
    Ok(KNOWN)
}

/// Reads the variables of one container. They are named after the keys of the file: `DDNS_IPV4`.
pub(super) fn read_variables(draft: &mut ImportDraft, variables: &SettingTable) -> KnownSettings {
    let keys = variables.without_prefix("DDNS_");
    if keys.has("ipv4") || keys.has("ipv6") {
        read_configuration(draft, &keys);
    } else {
        draft.report_settings_file(&variables.label("DDNS_IPV4"));
        keys.explain_rest(
            Lost,
            "variables are only imported if they contain the hostnames as well",
        );
    }
    KNOWN
}

fn read_configuration(draft: &mut ImportDraft, keys: &SettingTable) {
    if let Some(scalar) = keys.harmless_scalar("interval") {
        draft.set_interval(time::parse_minutes(&scalar.text), &scalar);
    }
    if let Some(scalar) = keys.harmless_scalar("cron") {
        draft.set_schedule(&scalar);
    }
    let providers = keys.tables("providers");
    if providers.is_empty() {
        read_provider(draft, keys, "dns");
    }
    for provider in providers {
        read_provider(draft, &provider.with_defaults(keys), "provider");
    }
}

/// Reads the settings of a provider, whose name is in `key`.
fn read_provider(draft: &mut ImportDraft, keys: &SettingTable, key: &str) {
    draft.begin_input_section();
    let provider =
        if keys.has(key) { keys.scalar(key) } else { Some(keys.label(key).with_text("dnspod")) };
    // The token of a callback can be a table, which is sent as JSON.
    let credentials = keys.credentials_or_files(&["id", "token"]);
    let options = record_options(keys);
    read_proxies(draft, &list_items(keys, "proxy"));

    let account = provider
        .and_then(|provider| custom::provider_account(draft, &provider, &credentials, &CALLBACK));

    for families in [Families::V4, Families::V6] {
        let names = read_family(draft, keys, families);
        let Some(account) = account else { continue };
        for scalar in names {
            let (name, zone) = name_and_zone(scalar);
            let record = ImportedRecord { name, zone, families, options: options.clone() };
            draft.add_record(account, record);
        }
    }

    if !keys.has("ipv4") && !keys.has("ipv6") {
        draft.report_lost(&keys.label(key), "`ipv4` and `ipv6` are empty, so there are no records");
    }
}

fn record_options(keys: &SettingTable) -> ImportedOptions {
    let mut options = keys.options(&["ttl"]);
    // Keys that belong to a provider can also be outside of `extra`.
    let extra = keys.table("extra");
    for key in ["proxied", "comment"] {
        let scalar = extra
            .scalar(key)
            .or_else(|| keys.scalar(&format!("extra_{key}")))
            .or_else(|| keys.scalar(key));
        options.extend(scalar.map(|scalar| (key, scalar)));
    }
    options
}

/// Adds the address source of a family, and returns its names. A disabled family has none.
fn read_family(draft: &mut ImportDraft, keys: &SettingTable, family: Families) -> Vec<NamedScalar> {
    let (names_key, index) = if family.v4() { ("ipv4", "index4") } else { ("ipv6", "index6") };
    let names = list_items(keys, names_key);
    let rules = list_items(keys, index);
    let Some(first_name) = names.first() else { return Vec::new() };

    // `0` is the number of an interface.
    let is_disabled = rules.iter().any(|rule| rule.as_bool() == Some(false) && rule.text != "0");
    if is_disabled {
        let reason = format!("`{index}` disables this IP version, so there is no record for it");
        for name in &names {
            draft.report_changed(name, &reason);
        }
        return Vec::new();
    }

    // The program tries the rules in order. Only the first one is used here.
    match rules.first() {
        Some(rule) => add_rule_source(draft, family, rule),
        None if keys.is_unknown(index) => {
            draft.add_source(family, AddressSource::Unsupported, first_name);
        }
        None => {
            draft.add_source(family, AddressSource::Custom("interface".to_owned()), first_name);
        }
    }
    if let Some(second_rule) = rules.get(1) {
        let reason = "only the first address source is imported; to use the others as well, add \
                      them to `pool`";
        draft.report_changed(second_rule, reason);
    }
    names
}

/// Splits `www~example.org` or `www+example.org`. Other names are absolute.
fn name_and_zone(scalar: NamedScalar) -> (NamedScalar, ImportedZone) {
    match scalar.text.split_once(['~', '+']) {
        Some((name, zone)) => {
            (scalar.with_text(name), ImportedZone::OfRelativeName(zone.to_owned()))
        }
        None => (scalar, ImportedZone::Unknown),
    }
}

/// The items of a list. A text can contain several: separated by commas or semicolons, or in the
/// syntax of JSON or Python.
fn list_items(keys: &SettingTable, key: &str) -> Vec<NamedScalar> {
    keys.list(key).into_iter().flat_map(split_items).collect()
}

fn split_items(scalar: NamedScalar) -> Vec<NamedScalar> {
    let text = &scalar.text;
    let json = if text.contains('"') { text.clone() } else { text.replace('\'', "\"") };
    if text.starts_with('[')
        && let Ok(list) = Syntax::Json.read(&json, scalar.place)
    {
        let texts = list.items().iter().map(|item| item.scalar().unwrap_or_default());
        return texts.map(|text| scalar.with_text(&text)).collect();
    }

    // These address sources can contain the separators.
    let is_one_source = ["cmd:", "shell:", "regex:", "url:"]
        .iter()
        .any(|kind| text.to_lowercase().starts_with(kind));
    if is_one_source { vec![scalar] } else { scalar.split(&[',', ';']) }
}

/// Adds the address source for a rule of `index4` or `index6`.
fn add_rule_source(draft: &mut ImportDraft, families: Families, scalar: &NamedScalar) {
    let text = scalar.text.as_str();
    let kind = text_before(text, ':').to_lowercase();
    let kind_and_argument = text.split_once(':').map(|(_, argument)| (kind.as_str(), argument));

    let source = match kind_and_argument {
        Some(("url", url)) => source::classify_url(url),
        Some(("cmd", command)) => source::classify_command(command),
        Some(("shell", command)) => AddressSource::Script(command.to_owned()),
        Some(("regex", _)) => draft.unsupported_source(scalar, PATTERNS),
        None if kind == "public" => AddressSource::Public("one IP lookup service".to_owned()),
        None if kind == "default" => AddressSource::Custom("interface".to_owned()),
        None if text.bytes().all(|b| b.is_ascii_digit()) => {
            let reason =
                "interfaces are identified by name, not by number: add `interface:NAME` to `pool`";
            draft.unsupported_source(scalar, reason)
        }
        _ => draft.unsupported_source(scalar, "unknown address source"),
    };
    draft.add_source(families, source, scalar);
}

/// Reads the proxies, which the other program tries in turn. They only apply to the requests to
/// providers.
fn read_proxies(draft: &mut ImportDraft, proxies: &[NamedScalar]) {
    let is_direct = |scalar: &NamedScalar| {
        matches!(scalar.text.to_uppercase().as_str(), "DIRECT" | "SYSTEM" | "NONE")
    };
    let Some((first, others)) = proxies.split_first() else { return };

    // Many files contain the sample value, whose proxy does not exist.
    if !is_direct(first) && others.iter().any(is_direct) {
        let reason = "this list permits a direct connection, so no proxy is used; if you need one, \
                      set `proxy`";
        return draft.report_ignored(first, reason);
    }

    if !is_direct(first) {
        draft.set_proxy(first, "http");
    }
    if let Some(second) = others.first() {
        draft.report_changed(second, "only the first entry of this list is used");
    }
}
