//! Reads `config.json` of ddns-updater and its variables
//! (<https://github.com/qdm12/ddns-updater/tree/master/docs>).

use crate::draft::{Families, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{Changed, Ignored, Lost, Needless};
use crate::ledger::{KnownSettings, SettingTable};
use crate::readers::custom;
use crate::readers::reasons::{
    API_ADDRESS, LOG, NO_PROVIDER, RATE, RESOLVER, STATE, TIMEOUT, WEB_INTERFACE,
};
use crate::record::{ImportedOptions, ImportedRecord, ImportedZone};
use crate::text::text_before;
use crate::tree::{NamedScalar, Node, Syntax};
use crate::{mapping, provider, shoutrrr, source, zone};
use dynflare_provider::zone_guess::guess_zone;

/// Its variables, including those of older versions, and the keys in its file.
const KNOWN: KnownSettings = &[
    (
        "BACKUP_DIRECTORY BACKUP_PERIOD",
        Needless,
        "`dynflare history` shows past changes of the records",
    ),
    ("CONFIG_FILEPATH", Needless, "use `--config` to set the configuration file"),
    ("DATADIR", Needless, STATE),
    ("HTTP_TIMEOUT PUBLICIP_DNS_TIMEOUT RESOLVER_TIMEOUT", Needless, TIMEOUT),
    ("LOG_CALLER LOG_ENCODING LOG_LEVEL LOGGING NODE_ID", Needless, LOG),
    ("RESOLVER_ADDRESS no_dns_lookup", Needless, RESOLVER),
    ("ROOT_URL", Needless, WEB_INTERFACE),
    ("SHOUTRRR_DEFAULT_TITLE", Needless, "every message has its own title"),
    ("UPDATE_COOLDOWN_PERIOD", Needless, RATE),
    (
        "HEALTH_HEALTHCHECKSIO_BASE_URL",
        Needless,
        "it has no effect without HEALTH_HEALTHCHECKSIO_UUID",
    ),
    ("GOTIFY_TOKEN GOTIFY_URL", Ignored, "add a `[notify.NAME]` table with `type = \"gotify\"`"),
    ("SERVER_ENABLED=false", Needless, WEB_INTERFACE),
    ("LISTENING_ADDRESS LISTENING_PORT SERVER_ENABLED", Changed, WEB_INTERFACE),
    (
        "HEALTH_SERVER_ADDRESS",
        Changed,
        "to serve /healthz, /metrics and /status, set `listen = \"127.0.0.1:9153\"`",
    ),
    (
        "IPV6_PREFIX=/128 api_endpoint=ovh-eu delay dual_stack=false identifier ip_method mode \
         provider_ip zone",
        Needless,
        "Dynflare does not need it",
    ),
    (
        "IPV6_PREFIX",
        Lost,
        "Dynflare publishes whole addresses; to replace the host part, use `host_id`",
    ),
    ("api_endpoint", Lost, API_ADDRESS),
    ("dual_stack", Changed, "to update both IPv4 and IPv6, write `A+AAAA` in the record"),
    ("group", Lost, "Dynflare updates each hostname separately and does not use Dynu groups"),
    ("user_service_key", Lost, "use an API token, or an email address with the global API key"),
];

/// The variables with its address sources, and the families for which they are used.
const SOURCE_VARIABLES: &[(&str, Families)] = &[
    ("PUBLICIP_FETCHERS PUBLICIP_HTTP_PROVIDERS PUBLICIP_DNS_PROVIDERS IP_METHOD", Families::Both),
    ("PUBLICIPV4_HTTP_PROVIDERS IPV4_METHOD", Families::V4),
    ("PUBLICIPV6_HTTP_PROVIDERS IPV6_METHOD", Families::V6),
];

/// The section of its file, and of the variables that belong to it.
const FILE_SECTION: usize = 0;

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    draft.section = FILE_SECTION;
    read_document(draft, &Syntax::Json.read(text, draft.start())?);
    Ok(KNOWN)
}

fn read_document(draft: &mut ImportDraft, node: &Node) {
    let keys = draft.ledger.table_of(node, "");
    if !keys.has("settings") {
        draft.report_lost(&keys.label("settings"), "it is empty, so there are no records");
    }
    for setting in keys.tables("settings") {
        if read_setting(draft, &setting).is_none() {
            setting.explain_rest(Lost, NO_PROVIDER);
        }
    }
}

/// Reads an entry of `settings`. `None` if it cannot be imported, which has been reported.
fn read_setting(draft: &mut ImportDraft, keys: &SettingTable) -> Option<()> {
    let provider = keys.required("provider")?;
    let word = provider.text.to_lowercase();
    let domain = keys.scalar("domain").or_else(|| default_domain(keys, &word));
    let domain = draft.require(domain, &provider, "the setting has no `domain`")?;
    let versions =
        [("ipv4 or ipv6", Families::Both), ("ipv4", Families::V4), ("ipv6", Families::V6)];
    let families = keys.choice("ip_version", &versions)?;

    let mut credentials = keys.credentials(&mapping::keys(draft.tool, &word));
    let first_domain = text_before(&domain.text, ',').trim();
    mapping::insert_credential(
        &mut credentials,
        "domain",
        &domain.with_text(&guess_zone(first_domain)),
    );
    let accounts = if word == "custom" {
        custom_accounts(draft, &provider, keys, families)?
    } else {
        let account = mapping::account(draft, &provider, &credentials)?;
        vec![(account, families_of_account(draft, account, families, &provider))]
    };

    // Older versions have the host in a separate key.
    let (names, zone) = match keys.scalar("owner").or_else(|| keys.scalar("host")) {
        Some(owner) => {
            (domain.with_text(&owner.text), ImportedZone::OfRelativeName(domain.text.clone()))
        }
        None => (domain.clone(), ImportedZone::Unknown),
    };

    let suffix = keys.scalar("ipv6_suffix");
    let before = draft.records.len();
    for (account, families) in accounts {
        for name in names.split(&[',']) {
            let options = record_options(draft, keys, &word, &name, &zone);
            let record = ImportedRecord { name, zone: zone.clone(), families, options };
            match &suffix {
                Some(suffix) if families.v6() => add_with_suffix(draft, account, &record, suffix),
                _ => draft.add_record(account, record),
            }
        }
    }

    if draft.records[before..].iter().any(|record| record.families == Families::Both) {
        let label = if keys.has("ip_version") { keys.label("ip_version") } else { domain };
        draft.report_either_type(&label);
    }
    Some(())
}

fn record_options(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    provider: &str,
    name: &NamedScalar,
    zone: &ImportedZone,
) -> ImportedOptions {
    let mut options = keys.options(&["ttl", "proxied"]);
    let Some(zone_id) = keys.scalar("zone_identifier") else { return options };
    if provider != "cloudflare" {
        return options;
    }

    // The identifier of a zone can only be used if the zone's name is known.
    let is_zone_known = *zone != ImportedZone::Unknown
        || draft.zones.iter().any(|zone| zone::strip_zone(&name.text, zone).is_some());
    if is_zone_known {
        options.push(("zone_id", zone_id));
    } else {
        let reason = "Dynflare finds the zone by its name, so the ID is not needed; to set the \
                      zone yourself, import again with `--zone`";
        draft.report_changed(&zone_id, reason);
    }
    options
}

/// Adds A and AAAA as separate records, because `ipv6_suffix` only applies to AAAA.
fn add_with_suffix(
    draft: &mut ImportDraft,
    account: usize,
    record: &ImportedRecord,
    suffix: &NamedScalar,
) {
    if record.families.v4() {
        draft.add_record(account, record.with_families(Families::V4));
    }
    // Without the suffix, the record would get the address of this machine.
    if let Some(options) = suffix_options(draft, suffix) {
        let mut aaaa = record.with_families(Families::V6);
        aaaa.options.extend(options);
        draft.add_record(account, aaaa);
    }
}

/// The domain of a setting that only has a host. Older versions permit this at providers with a
/// domain of their own.
fn default_domain(keys: &SettingTable, provider: &str) -> Option<NamedScalar> {
    let domain = match provider {
        "duckdns" => "duckdns.org",
        "goip" => "goip.de",
        _ => return None,
    };
    let key = ["owner", "host"].into_iter().find(|key| keys.has(key) && !keys.has("domain"))?;
    Some(keys.label(key).with_text(domain))
}

/// The families of an account. If both are permitted, ddns-updater updates one that the provider
/// supports. At some providers, the credentials belong to a single record.
fn families_of_account(
    draft: &mut ImportDraft,
    account: usize,
    families: Families,
    provider: &NamedScalar,
) -> Families {
    let info = draft.accounts[account].provider;
    match (families, provider::address_types(info)) {
        (Families::Both, [true, false]) => Families::V4,
        (Families::Both, _) if info.needs_account_per_record() => {
            let reason = format!(
                "at {}, the credentials belong to one record, so only the A record is imported; if \
                 they belong to the AAAA record, replace `A` by `AAAA`; to update both, create an \
                 account for each",
                info.name
            );
            draft.report_changed(provider, reason);
            Families::V4
        }
        _ => families,
    }
}

/// Converts `0:0:0:0:72ad:8fbb:a54e:bedd/64` to host part and prefix length. The length in the
/// setting is that of the host part.
fn suffix_options(draft: &mut ImportDraft, scalar: &NamedScalar) -> Option<ImportedOptions> {
    let (address, length) = scalar.text.split_once('/').unwrap_or((&scalar.text, "64"));
    let address = address.parse::<std::net::Ipv6Addr>().ok();
    let length = length.parse::<u8>().ok().filter(|length| (1..128).contains(length));
    let reason = "expected the host part of an IPv6 address and its length, such as \
                  `::1:2:3:4/64`; the AAAA record is not imported";
    let (address, length) = draft.require(address.zip(length), scalar, reason)?;

    let mut options = vec![("host_id", scalar.with_text(&address.to_string()))];
    if length != 64 {
        options.push(("prefix_len", scalar.with_text(&(128 - length).to_string())));
    }
    Some(options)
}

/// Reads `custom`: a URL to which the address is added as a parameter.
fn custom_accounts(
    draft: &mut ImportDraft,
    provider: &NamedScalar,
    keys: &SettingTable,
    families: Families,
) -> Option<Vec<(usize, Families)>> {
    let mut parameters = Vec::new();
    for (key, family) in [("ipv4key", Families::V4), ("ipv6key", Families::V6)] {
        if let Some(parameter) = keys.scalar(key)
            && families.overlaps(family)
        {
            parameters.push((parameter, family));
        }
    }

    let success_pattern = keys.scalar("success_regex");
    let url = match keys.scalar("url") {
        Some(url) if !parameters.is_empty() => url,
        _ => {
            let reason = "the setting needs `url`, and `ipv4key` or `ipv6key` for the address";
            draft.report_lost(provider, reason);
            return None;
        }
    };
    let success_text = success_pattern.as_ref().and_then(|pattern| plain_text(draft, pattern));

    let joint = if url.text.contains('?') { '&' } else { '?' };
    let mut accounts = Vec::new();
    for (parameter, family) in parameters {
        let full_url = format!("{}{joint}{}={{ip}}", url.text, parameter.text);
        if let Some(account) = custom::http_account(draft, provider, &full_url, None, success_text)
        {
            accounts.push((account, family));
        }
    }
    Some(accounts)
}

/// The text of a regular expression without special characters. Any other one is reported.
fn plain_text<'p>(draft: &mut ImportDraft, pattern: &'p NamedScalar) -> Option<&'p str> {
    if pattern.text.contains(['.', '*', '+', '?', '[', ']', '(', ')', '|', '^', '$', '\\', '{']) {
        let reason = "regular expressions are not supported, so every response with status 200 \
                      counts as a success; to check the text as well, set `contains`";
        draft.report_lost(pattern, reason);
        return None;
    }
    Some(&pattern.text)
}

/// Reads the variables of one container.
pub(super) fn read_variables(
    draft: &mut ImportDraft,
    variables: &SettingTable,
) -> Result<KnownSettings, ImportError> {
    if let Some(scalar) = variables.scalar("CONFIG") {
        let node = Syntax::Json.read(&scalar.text, scalar.place).map_err(|error| {
            ImportError::at(error.place.unwrap_or(scalar.place), format!("in CONFIG, {error}"))
        })?;
        read_document(draft, &node);
    } else if !variables.has("CONFIG") {
        draft.section = FILE_SECTION;
        draft.report_settings_file(&variables.label("CONFIG"));
    }

    let period = variables.harmless_scalar("PERIOD").or_else(|| variables.harmless_scalar("DELAY"));
    draft.read_interval(period);
    read_notifications(draft, variables);
    read_sources(draft, variables);
    Ok(KNOWN)
}

fn read_notifications(draft: &mut ImportDraft, variables: &SettingTable) {
    for url in
        variables.harmless_scalar("SHOUTRRR_ADDRESSES").iter().flat_map(|urls| urls.split(&[',']))
    {
        shoutrrr::add(draft, &url);
    }
    if let Some(scalar) = variables.harmless_scalar("HEALTH_HEALTHCHECKSIO_UUID") {
        let base = variables.harmless_scalar("HEALTH_HEALTHCHECKSIO_BASE_URL");
        let base =
            base.as_ref().map_or("https://hc-ping.com", |base| base.text.trim_end_matches('/'));
        let url = scalar.with_text(&format!("{base}/{}", scalar.text));
        crate::readers::cloudflare::add_ping_target(draft, "healthchecks", &url);
    }
}

fn read_sources(draft: &mut ImportDraft, variables: &SettingTable) {
    for (names, families) in SOURCE_VARIABLES {
        let lists = names.split(' ').filter_map(|name| variables.scalar(name));
        for item in lists.flat_map(|list| list.split(&[','])) {
            if item.text.contains("://") {
                draft.add_source(
                    *families,
                    source::classify_url(item.text.trim_start_matches("url:")),
                    &item,
                );
            } else {
                let reason = "Dynflare always asks several independent IP lookup services; \
                              `dynflare sources` lists them";
                draft.report_needless(&item, reason);
            }
        }
    }
}
