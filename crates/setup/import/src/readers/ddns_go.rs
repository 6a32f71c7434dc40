//! Reads `.ddns_go_config.yaml` of ddns-go (<https://github.com/jeessy2/ddns-go>).

use crate::draft::{DraftEntry, Families, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{self, Needless};
use crate::ledger::{KnownSettings, SettingTable};
use crate::readers::custom::{self, CallbackSyntax};
use crate::readers::reasons::{PATTERNS, WEB_INTERFACE};
use crate::record::{ImportedOptions, ImportedRecord, ImportedZone};
use crate::source;
use crate::text::split_pair;
use crate::tree::{NamedScalar, Syntax};
use dynflare_config::record::option_pairs;

const KNOWN: KnownSettings = &[
    ("user username", ImportRemark::Changed, WEB_INTERFACE),
    ("password notallowwanaccess lang", Needless, WEB_INTERFACE),
    ("name", Needless, "accounts are named after their provider"),
    ("httpinterface", Needless, "the address of no record depends on it"),
    // The file always contains the settings of all kinds of sources, and of disabled families.
    (
        "cmd gettype ipv6reg netinterface url webhookheaders webhookrequestbody",
        ImportRemark::None,
        "",
    ),
];

/// The provider `callback`.
const CALLBACK: CallbackSyntax = CallbackSyntax {
    body_key: "secret",
    placeholders: [
        ("#{ip}", "{ip}"),
        ("#{domain}", "{name}"),
        ("#{recordType}", "{type}"),
        ("#{ttl}", "{ttl}"),
    ],
    unknown_in_url: "#{",
    unknown_in_body: "#{",
    placeholder_syntax: "#{…}",
};

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let keys = draft.ledger.table_of(&Syntax::Yaml.read(text, draft.start())?, "");
    for configuration in keys.tables("dnsconf") {
        read_configuration(draft, &configuration);
    }
    // Older versions have a single configuration at the top level.
    if keys.has("dns") {
        read_configuration(draft, &keys);
    }
    read_webhook(draft, &keys.table("webhook").with_defaults(&keys));
    Ok(KNOWN)
}

fn read_configuration(draft: &mut ImportDraft, keys: &SettingTable) {
    draft.begin_input_section();
    let dns = keys.table("dns");
    let provider = dns.scalar_or("name", "alidns");
    let mut credentials = dns.credentials(&["id", "secret", "extparam"]);
    // When a user replaces GoDaddy's classic secret with a token, the old key stays in `id`.
    if provider.text == "godaddy"
        && dns.peek("secret").is_some_and(|secret| secret.starts_with("gd_"))
        && let Some(key) = credentials.remove("id")
    {
        draft.report_needless(&key.scalar, "GoDaddy's personal access token needs no key");
    }
    let account = custom::provider_account(draft, &provider, &credentials, &CALLBACK);

    let common_options = keys.options(&["ttl"]);
    for (key, families) in [("ipv4", Families::V4), ("ipv6", Families::V6)] {
        let family = keys.table(key);
        let domains = family.list("domains");
        if family.enabled("enable").is_none() {
            for scalar in &domains {
                draft.report_changed(
                    scalar,
                    format!("`{key}` is disabled, so there is no record for it"),
                );
            }
            continue;
        }
        if domains.is_empty() {
            draft.report_changed(
                &keys.label(key),
                "it has no `domains`, so there is no record for it",
            );
        }

        let mut options = common_options.clone();
        if let Some(uplink) = read_source(draft, keys, &family, families) {
            options.push(("uplink", uplink));
        }

        let Some(account) = account else { continue };
        for scalar in &domains {
            add_domain(draft, account, scalar, families, options.clone());
        }
    }
}

/// Adds the address source in the table `family`. Returns the interface that its requests use, if
/// one is set.
fn read_source(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    family: &SettingTable,
    families: Families,
) -> Option<NamedScalar> {
    // Each kind has its value in a key of its own.
    let kinds = [("url", "url"), ("netInterface", "netinterface"), ("cmd", "cmd")];
    let key = family.choice("gettype", &kinds);
    let value = key.and_then(|key| family.scalar(key));

    match (key, value) {
        (Some("url"), urls) => {
            for url in urls.iter().flat_map(|urls| urls.split(&[','])) {
                draft.add_source(families, source::classify_url(&url.text), &url);
            }
            // ddns-go uses this interface for requests to web services and to the provider.
            return keys.scalar("httpinterface");
        }
        (Some("cmd"), Some(command)) => {
            draft.add_source(families, source::classify_command(&command.text), &command);
        }
        (_, Some(interface)) => match family.scalar("ipv6reg") {
            Some(pattern) if !is_default_pattern(&pattern.text) => {
                draft.reject_source(families, &pattern, PATTERNS);
            }
            _ => draft.add_interface(families, &interface),
        },
        (_, None) => {
            let reason = "the address source is not set";
            draft.reject_source(families, &family.label("gettype"), reason);
        }
    }
    None
}

/// Whether a pattern selects the same IPv6 address as none: the first one, or any public one. All
/// of those that are in use begin with 2.
fn is_default_pattern(pattern: &str) -> bool {
    let start = pattern.trim_end_matches('$').trim_end_matches(".*");
    pattern == "@1" || matches!(start, "^2" | "^[23]" | "^[2-3]" | "^(2|3)")
}

/// Reads a name such as `www.example.org` or `www:example.org`, which can have parameters:
/// `?key=value`.
fn add_domain(
    draft: &mut ImportDraft,
    account: usize,
    scalar: &NamedScalar,
    families: Families,
    mut options: ImportedOptions,
) {
    let (name, parameters) = split_pair(&scalar.text, '?');
    for (key, value) in option_pairs(parameters) {
        let value_scalar = scalar.with_text(&crate::url::decoded(value));
        match key.to_lowercase().as_str() {
            "proxied" => options.push(("proxied", value_scalar)),
            "comment" => options.push(("comment", value_scalar)),
            _ => draft.report_lost(scalar, "unknown parameter after the hostname"),
        }
    }

    let (name, zone) = match name.split_once(':') {
        Some((name, zone)) => (name, ImportedZone::OfRelativeName(zone.to_owned())),
        None => (name, ImportedZone::Unknown),
    };
    draft.add_record(
        account,
        ImportedRecord { name: scalar.with_text(name), zone, families, options },
    );
}

/// Reads the webhook, which is called after changes and after the third failure.
fn read_webhook(draft: &mut ImportDraft, keys: &SettingTable) {
    const PLACEHOLDERS: &[(&str, &str)] = &[
        ("#{ipv4Addr}", "{to}"),
        ("#{ipv6Addr}", "{to}"),
        ("#{ipv4Result}", "{kind}"),
        ("#{ipv6Result}", "{kind}"),
        ("#{ipv4Domains}", "{name}"),
        ("#{ipv6Domains}", "{name}"),
    ];
    let Some(url) = keys.scalar("webhookurl") else { return };

    let mut headers = Vec::new();
    for header in keys.scalar("webhookheaders").iter().flat_map(|headers| headers.split(&['\n'])) {
        match header.text.split_once(':') {
            Some((name, value)) => {
                let key = format!("headers.{}", crate::toml_text::quoted(name.trim()));
                headers.push(DraftEntry::secret(&key, value.trim(), header.place));
            }
            None => draft.report_ignored(&header, "a header must have the form NAME: VALUE"),
        }
    }

    draft.report(
        ImportRemark::HookInput,
        &url,
        "each message is about one record, so the placeholders for IPv4 and IPv6 are now the same: \
         {to}, {kind} and {name}",
    );
    let body = keys.scalar("webhookrequestbody");
    crate::webhook::add(draft, &url, body, &["changed", "failing"], PLACEHOLDERS, headers);
}
