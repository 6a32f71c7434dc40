//! Reads `/etc/config/ddns` of `OpenWrt` (<https://openwrt.org/docs/guide-user/base-system/ddns>).

mod name;

use crate::draft::{DraftValue, Families, ImportDraft};
use crate::error::{ImportError, check_readable};
use crate::finding::ImportRemark::{self, Lost, Needless};
use crate::ledger::{ImportedCredential, ImportedCredentials, KnownSettings, SettingTable};
use crate::place::ImportPlace;
use crate::readers::custom;
use crate::readers::reasons::{
    FAMILY_OF_REQUESTS, LOG, NO_PROVIDER, PRIVATE_ADDRESSES, RESOLVER, RETRIES, STATE,
};
use crate::readers::update_url::{self, UpdateUrl};
use crate::record::{ImportedRecord, ImportedZone};
use crate::shell::quoted_words;
use crate::substitution::escaped;
use crate::tree::{NamedScalar, NodeEntry};
use crate::value::replace_placeholders;
use crate::{mapping, source};
use itertools::Itertools as _;
use name::{Domain, name_and_zone};
use std::collections::{BTreeMap, BTreeSet};

const KNOWN: KnownSettings = &[
    (
        "cacert",
        Needless,
        "Dynflare uses the system's CA certificates; to trust your own, list it in `ca_file`",
    ),
    ("ddns_dateformat ddns_logdir ddns_loglines use_logfile use_syslog", Needless, LOG),
    ("ddns_rundir", Needless, STATE),
    ("dns_server force_dnstcp is_glue use_api_check", Needless, RESOLVER),
    ("force_ipversion", Needless, FAMILY_OF_REQUESTS),
    ("interface", Needless, "Dynflare notices by itself when the address of an interface changes"),
    ("retry_count retry_interval retry_max_count retry_unit", Needless, RETRIES),
    ("upd_privateip", Needless, PRIVATE_ADDRESSES),
    ("use_curl", Needless, "Dynflare needs no other program for its requests"),
    ("use_https", Needless, "Dynflare uses HTTPS by default"),
    (
        "ip_interface ip_network ip_script ip_url",
        Needless,
        "it has no effect with this `ip_source`",
    ),
    ("update_url", Needless, "`service_name` has priority"),
    ("bind_network param_enc param_opt update_script", Lost, "this option is not supported"),
    (
        "force_interval",
        Lost,
        "to repeat updates of an unchanged address, set `refresh_after` in the record",
    ),
    // The names before version 2.7.6 of `ddns-scripts`.
    ("allow_local_ip", Needless, PRIVATE_ADDRESSES),
    ("date_format log_dir log_lines", Needless, LOG),
    ("run_dir", Needless, STATE),
    ("check_unit force_unit", ImportRemark::None, ""),
];

/// The networks of the usual Internet connection.
const WAN_NETWORKS: &[&str] = &["wan", "wan4", "wan6", "wan_4", "wan_6"];

/// Whether a text has a section of this file.
pub(crate) fn is_config(text: &str) -> bool {
    text.lines().any(|line| {
        let mut words = line.split_whitespace();
        words.next() == Some("config") && matches!(words.next(), Some("ddns" | "service"))
    })
}

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let mut services = Vec::new();
    for (title, entries) in sections(text, draft.start())? {
        let options = draft.ledger.table(title.place, entries);
        if title.key != "service" {
            continue;
        }
        if options.enabled("enabled").is_some() {
            services.push(options);
        } else {
            draft.report_changed(&title, "this service is disabled, so there is no record for it");
            options.explain_rest(ImportRemark::None, "");
        }
    }

    // The networks that the services use, by the value of `use_ipv6`.
    let mut networks: BTreeMap<Option<bool>, BTreeSet<Option<String>>> = BTreeMap::new();
    for options in &services {
        let of_family = networks.entry(options.flag("use_ipv6", false)).or_default();
        of_family.insert(other_network(options).map(|name| name.text));
    }

    for options in &services {
        let Some(is_v6) = options.flag("use_ipv6", false) else {
            options.explain_rest(Lost, NO_PROVIDER);
            continue;
        };
        let families = if is_v6 { Families::V6 } else { Families::V4 };
        let has_several_networks = networks.get(&Some(is_v6)).is_some_and(|used| used.len() > 1);
        if read_service(draft, options, families, has_several_networks).is_none() {
            options.explain_rest(Lost, NO_PROVIDER);
        }
    }
    Ok(KNOWN)
}

/// Splits the file into sections, each with its type as the key of its title
/// (<https://openwrt.org/docs/guide-user/base-system/uci#file_syntax>).
fn sections(
    text: &str,
    start: ImportPlace,
) -> Result<Vec<(NamedScalar, Vec<NodeEntry>)>, ImportError> {
    let mut sections: Vec<(NamedScalar, Vec<NodeEntry>)> = Vec::new();
    for (text, place) in text.lines().zip(start.onwards()) {
        let words = quoted_words(text, false)
            .ok_or_else(|| ImportError::at(place, "a closing quote is missing"))?;
        words.iter().try_for_each(|word| check_readable(word, place))?;

        let words = words.iter().map(String::as_str).collect_vec();
        match (words.as_slice(), sections.last_mut()) {
            ([] | ["package", _], _) => {}
            (["config", kind] | ["config", kind, _], _) => {
                sections.push((NamedScalar::new(kind, place, ""), Vec::new()));
            }
            (["option" | "list", key, value @ ..], Some((_, entries))) if value.len() <= 1 => {
                entries.push(NamedScalar::new(key, place, &value.concat()).into());
            }
            _ => {
                return Err(ImportError::at(
                    place,
                    "expected `config TYPE NAME` or `option NAME VALUE`",
                ));
            }
        }
    }
    Ok(sections)
}

/// A duration, which is split into a number and its unit.
fn duration(options: &SettingTable, key: &str, default_unit: &str) -> Option<NamedScalar> {
    let number = options.scalar(&format!("{key}_interval"))?;
    let unit = options.scalar_or(&format!("{key}_unit"), default_unit).text;
    Some(number.with_text(&format!("{}{unit}", number.text)))
}

/// Reads one service, which updates one name and family. `None` if it cannot be imported, which has
/// been reported.
fn read_service(
    draft: &mut ImportDraft,
    options: &SettingTable,
    families: Families,
    has_several_networks: bool,
) -> Option<()> {
    draft.begin_input_section();
    let label = NamedScalar::new("service", options.place, "");
    let lookup_host = options.scalar("lookup_host");
    let host = options.scalar("domain").or(lookup_host);
    let host = draft.require(host, &label, "it has no `domain`, so there is no record for it")?;

    add_source(draft, options, families, has_several_networks)?;
    if families == Families::V6 {
        let reason = "unless Dynflare runs on the router, the AAAA record leads to this machine \
                      instead of the router";
        draft.report(ImportRemark::Caution, &options.label("use_ipv6"), reason);
    }

    if let Some(option) = options.scalar("proxy") {
        draft.set_proxy(&option, "http");
    }
    draft.read_interval(duration(options, "check", "minutes"));

    let Some(service) = options.scalar("service_name").filter(|option| option.text != "-") else {
        let credentials = options.credentials(&["username", "password"]);
        match options.scalar("update_url") {
            Some(url) => {
                custom_service(draft, &with_https(url, options), &host, families, credentials);
            }
            None => draft.report_lost(&label, "it has neither `service_name` nor `update_url`"),
        }
        return Some(());
    };

    let word = service.text.to_lowercase();
    if word == "bind-nsupdate" && !options.has("dns_server") {
        let reason = "Dynflare needs the name server: set `dns_server`, and import again";
        draft.report_lost(&service, reason);
        return None;
    }

    let credentials = service_credentials(draft, options, &word, &host);
    let is_id = |key: &&str| {
        credentials.contains_key(*key) && mapping::keys(draft.tool, &word).contains(key)
    };
    let domain =
        if ["record", "zone_id"].iter().any(is_id) { Domain::Id } else { Domain::Name(&host) };
    let account = mapping::account(draft, &service, &credentials)?;
    let (name, mut zone) = name::of_service(draft, options, &word, domain)?;
    if word == "netcup.com"
        && zone == ImportedZone::Unknown
        && let Some(option) = options.scalar("param_opt")
    {
        zone = ImportedZone::OfAbsoluteName(option.text);
    }

    let refresh =
        duration(options, "force", "hours").and_then(|option| draft.refresh_option(&option));
    let ttl = if word == "transip.nl" { options.scalar("param_opt") } else { None };
    let options = refresh.into_iter().chain(ttl.map(|ttl| ("ttl", ttl))).collect();
    draft.add_host(account, ImportedRecord { name, zone, families, options });
    Some(())
}

/// The credentials of a service, with the keys that its rows use. Also reads `param_opt`.
fn service_credentials(
    draft: &mut ImportDraft,
    options: &SettingTable,
    service: &str,
    host: &NamedScalar,
) -> ImportedCredentials {
    let mut credentials = options.credentials(&["username", "password"]);
    let username = options.peek("username").unwrap_or_default();
    mapping::rename_credential(&mut credentials, "username", "login");
    mapping::insert_host(&mut credentials, host);

    match service {
        // The user name `Bearer` means that the password is a token.
        "cloudflare.com-v4" if username.trim().eq_ignore_ascii_case("bearer") => {
            mapping::rename_credential(&mut credentials, "password", "token");
            credentials.remove("login");
        }
        "bind-nsupdate" => {
            credentials.extend(options.credentials(&["dns_server"]));
            credentials.insert("tsig", tsig_key(options));
        }
        "netcup.com" => credentials.extend(options.credentials(&["param_enc"])),
        "transip.nl" => {
            if let Some(key) = options.scalar("password").as_ref().and_then(private_key) {
                mapping::insert_credential(&mut credentials, "private_key", &key);
            }
        }
        "route53-v1" if is_hosted_zone_id(&host.text) => {
            mapping::insert_credential(&mut credentials, "zone_id", host);
        }
        _ => {}
    }

    // There, it is the zone or the TTL.
    let is_part_of_record = matches!(service, "netcup.com" | "transip.nl");
    if !is_part_of_record && let Some(option) = options.scalar("param_opt") {
        let is_id = |word: &str| word.starts_with("zone_id=") || word.starts_with("dns_record_id=");
        if service == "pdns" && option.text.starts_with("http") {
            mapping::insert_credential(&mut credentials, "server", &option);
        } else if matches!(service, "digitalocean.com-v2" | "dnsimple.com-v2")
            || option.text.split_whitespace().all(is_id)
        {
            draft.report_needless(&option, "Dynflare finds the zone and the record by their names");
        } else {
            draft.report_lost(&option, "this option is not supported");
        }
    }
    credentials
}

/// The key of `bind-nsupdate`, from `[ALGORITHM:]NAME` in `username` and the secret in `password`.
/// The default algorithm of `nsupdate` is MD5, so a key without one must be replaced.
fn tsig_key(options: &SettingTable) -> ImportedCredential {
    let value = match (options.scalar("username"), options.scalar("password")) {
        (Some(name), Some(secret)) if name.text.contains(':') => {
            DraftValue::Literal(format!("{}:{}", name.text, secret.text))
        }
        _ => DraftValue::Absent(
            "the TSIG key as ALGORITHM:NAME:SECRET (MD5 is not supported)".to_owned(),
        ),
    };
    ImportedCredential { value, scalar: options.label("password") }
}

/// The private key in an option, whose line breaks were removed. They are restored as `\n`.
fn private_key(option: &NamedScalar) -> Option<NamedScalar> {
    let ["", begin, body, end, ""] = *option.text.split("-----").collect_vec() else {
        return None;
    };
    let body: String = body.replace("\\n", "").split_whitespace().collect();
    let key = format!("-----{begin}-----\\n{body}\\n-----{end}-----");
    begin.ends_with("PRIVATE KEY").then(|| option.with_text(&key))
}

/// Whether a text has the form of the ID of a zone at Route 53, such as `Z1D633PJN98FT9`.
fn is_hosted_zone_id(text: &str) -> bool {
    text.starts_with('Z')
        && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}

/// The URL with the scheme `https://` if `use_https` is on.
fn with_https(url: NamedScalar, options: &SettingTable) -> NamedScalar {
    let is_on =
        options.harmless_scalar("use_https").is_some_and(|option| option.as_bool() == Some(true));
    match url.text.strip_prefix("http://") {
        Some(rest) if is_on => url.with_text(&format!("https://{rest}")),
        _ => url,
    }
}

/// Reads a service with its own URL: `https://[USERNAME]:[PASSWORD]@…?hostname=[DOMAIN]&myip=[IP]`.
fn custom_service(
    draft: &mut ImportDraft,
    url: &NamedScalar,
    host: &NamedScalar,
    families: Families,
    mut credentials: ImportedCredentials,
) {
    let text = |key: &str| {
        credentials.get(key).and_then(|credential| credential.value.literal()).unwrap_or_default()
    };
    let values = [
        ("[USERNAME]", &*encoded(text("username"))),
        ("[PASSWORD]", &*encoded(text("password"))),
        ("[DOMAIN]", &*encoded(&host.text)),
        ("[IP]", ""),
    ];
    let Some(known) = UpdateUrl::find(&replace_placeholders(&escaped(&url.text), &values)) else {
        return draft.report_lost(url, "expected a URL that begins with http:// or https://");
    };
    if known.is_update() {
        return update_url::add(draft, url, &known, families, |_| false, credentials);
    }

    // The placeholders of inadyn, which the conversion of other servers expects.
    let placeholders =
        [("[USERNAME]", "%u"), ("[PASSWORD]", "%p"), ("[DOMAIN]", "%h"), ("[IP]", "%i")];
    let request = replace_placeholders(&url.text, &placeholders);
    mapping::rename_credential(&mut credentials, "username", "login");
    let (_, path) = crate::url::server_and_path(&request);
    let server = &request[..request.len() - path.len()];
    let Some(account) = custom::account_of_server(draft, url, server, Some(path), &credentials)
    else {
        return;
    };

    let (name, zone) = name_and_zone(&host.text, None, &known.host);
    let name = host.with_text(&name);
    draft.add_record(account, ImportedRecord { name, zone, families, options: Vec::new() });
}

/// A value for a part of a URL.
fn encoded(text: &str) -> String {
    percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC).to_string()
}

/// The network whose address a service uses, unless it is the usual Internet connection.
fn other_network(options: &SettingTable) -> Option<NamedScalar> {
    let is_network =
        options.scalar("ip_source").is_none_or(|kind| kind.text.eq_ignore_ascii_case("network"));
    if !is_network {
        return None;
    }

    let network = options.scalar("ip_network")?;
    let is_wan = WAN_NETWORKS.contains(&network.text.to_lowercase().as_str());
    if is_wan { None } else { Some(network) }
}

/// Adds the source of the address: `ip_source` with its own option. `None` if it is not understood.
fn add_source(
    draft: &mut ImportDraft,
    options: &SettingTable,
    families: Families,
    has_several_networks: bool,
) -> Option<()> {
    let kinds = [
        ("network", "ip_network"),
        ("web", "ip_url"),
        ("interface", "ip_interface"),
        ("script", "ip_script"),
    ];
    let key = options.choice("ip_source", &kinds)?;

    match (key, options.scalar(key), other_network(options)) {
        // A network of OpenWrt is not an interface, and Dynflare can run on another machine.
        (_, _, Some(network)) => {
            let reason = format!(
                "the network `{}` may have another address than the one that Dynflare detects; if \
                 so, its hostnames need an uplink: \
                 https://github.com/dynflare/dynflare/blob/main/docs/guide/several-uplinks.md",
                network.text
            );
            if has_several_networks {
                draft.reject_source(families, &network, &reason);
            } else {
                draft.report(ImportRemark::Uncertain, &network, reason);
            }
        }
        ("ip_network", network, None) => {
            let reason = "Dynflare asks several independent IP lookup services for the address; on \
                          the router itself, `pool = [\"interface\"]` and `quorum = 1` use that of \
                          its interface";
            draft.report_changed(&network.unwrap_or_else(|| options.label("ip_source")), reason);
        }
        ("ip_url", None, _) => {}
        ("ip_url", Some(url), _) => {
            draft.add_source(families, source::classify_page(&url.text, None, families), &url);
        }
        ("ip_script", Some(script), _) => {
            draft.add_source(families, source::classify_command(&script.text), &script);
        }
        (_, Some(name), _) => draft.add_interface(families, &name),
        (_, None, _) => draft.reject_source(families, &options.label(key), "it is not set"),
    }
    Some(())
}
