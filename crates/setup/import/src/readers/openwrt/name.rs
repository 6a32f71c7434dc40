//! Finds the name that a service of `OpenWrt` updates. The meaning of `domain` and `username`
//! differs by service, but `lookup_host` is always a full name: the one that `OpenWrt` looks up to
//! see whether an update is needed. It need not be the name that is updated.

use crate::draft::ImportDraft;
use crate::finding::ImportRemark;
use crate::ledger::SettingTable;
use crate::record::ImportedZone;
use crate::text::has_word;
use crate::tree::NamedScalar;
use crate::zone;

/// The services at which `username` is the host and `domain` is the zone
/// (<https://github.com/openwrt/packages/issues/15611>,
/// <https://github.com/openwrt/packages/pull/17120>,
/// <https://github.com/openwrt/packages/pull/28387>).
const HOST_IN_USERNAME: &str = "digitalocean.com-v2 gandi.net gandi.net-v2 hetzner.cloud \
                                namecheap.com namesilo.com-v1 pdns";

/// The services that do not send `domain`, because the credentials select the name.
const WITHOUT_DOMAIN: &str = "afraid.org-keyauth afraid.org-v2-token all-inkl.com inwx.de \
                              ionos.com mydns.ip mydns.jp schokokeks.org selfhost.de udmedia.de";

/// The services for which no documentation confirms how they form the name. `lookup_host` decides
/// there, unless the options can only mean one name.
const UNCONFIRMED: &str = "aliyun.com bind-nsupdate cloud.google.com-v1 dnsimple.com-v2 \
                           dnsmadeeasy.com dnspod.cn dnspod.cn-v3 gandi.net gandi.net-v2 \
                           godaddy.com-v1 huaweicloud.com ionos.com luadns.com-v1 mydns.ip \
                           netcup.com pdns route53-v1 scaleway.com schokokeks.org sitelutions.com \
                           spaceship.com-v1";

/// The value of `domain` in the file that `OpenWrt` installs.
const SAMPLE_DOMAIN: &str = "yourhost.example.com";

/// What the option `domain` contains.
#[derive(Clone, Copy)]
pub(super) enum Domain<'a> {
    /// A name, or a part of it.
    Name(&'a NamedScalar),
    /// The ID of a record or of a zone, which is a setting of the account.
    Id,
}

/// The name and the zone. `None` if the name is not known, which has been reported.
pub(super) fn of_service(
    draft: &mut ImportDraft,
    options: &SettingTable,
    service: &str,
    domain: Domain,
) -> Option<(NamedScalar, ImportedZone)> {
    let lookup_host = options.scalar("lookup_host");
    if let Domain::Name(domain) = domain {
        if let Some(name) = &lookup_host
            && is_lookup_host_updated(service, &domain.text)
        {
            return Some((name.clone(), ImportedZone::Unknown));
        }
        if let Some(found) = of_options(options, service, domain, lookup_host.as_ref()) {
            return Some(found);
        }
    }

    let reason = "the hostname is not known for this service: set this option to the full \
                  hostname, and import again";
    let name = draft.require(lookup_host, &options.label("lookup_host"), reason)?;
    if matches!(domain, Domain::Name(_)) {
        let reason = format!(
            "the other options do not confirm that this service updates `{}`; if it is another \
             hostname, correct the record",
            zone::shown(&name.text)
        );
        draft.report(ImportRemark::Uncertain, &name, reason);
    }
    Some((name, ImportedZone::Unknown))
}

/// Whether `lookup_host` is the name that is updated, because `domain` is not.
fn is_lookup_host_updated(service: &str, domain: &str) -> bool {
    // With a DDNS key of No-IP, this stands for all names of the key.
    let is_ddns_key = domain == "all.ddnskey.com";
    let is_unused = !domain.contains('.') || domain == SAMPLE_DOMAIN;
    is_ddns_key || (is_unused && has_word(WITHOUT_DOMAIN, service))
}

/// The option with the host, if `domain` is only the zone at this service.
fn host_key(service: &str) -> Option<&'static str> {
    match service {
        "transip.nl" => Some("param_enc"),
        _ => has_word(HOST_IN_USERNAME, service).then_some("username"),
    }
}

/// The name and the zone in `domain` and the option with the host. `None` if they are not certain.
fn of_options(
    options: &SettingTable,
    service: &str,
    domain: &NamedScalar,
    lookup_host: Option<&NamedScalar>,
) -> Option<(NamedScalar, ImportedZone)> {
    // `domain` is the zone of `lookup_host` (<https://github.com/openwrt/packages/pull/29722>).
    if service == "dnsimple.com-v2"
        && let Some(name) = lookup_host
        && zone::strip_zone(&name.text, &domain.text).is_some()
    {
        return Some((name.clone(), ImportedZone::Unknown));
    }

    let has_host = domain.text.contains('@');
    let host_key = host_key(service).filter(|_| !has_host);
    let needs_host = host_key.is_some();
    let host = host_key.and_then(|key| options.scalar(key)).filter(|_| options.has("domain"));
    // With `home` and `home.example.org`, which is also looked up, `domain` is the full name.
    let is_in_domain = |host: &NamedScalar| {
        domain.text.starts_with(&format!("{}.", host.text))
            && lookup_host.is_some_and(|name| name.text == domain.text)
    };
    let host = host.filter(|host| !is_in_domain(host));

    let lacks_host = needs_host && host.is_none();
    let (name, zone) = if let Some(host) = host {
        (host, ImportedZone::OfRelativeName(domain.text.clone()))
    } else {
        let (name, zone) = name_and_zone(&domain.text, lookup_host, service);
        (domain.with_text(&name), zone)
    };

    let is_looked_up =
        lookup_host.is_some_and(|other| is_same_name(&other.text, &name.text, &zone));
    // A wildcard is looked up by another name, and `HOST@ZONE` has only one meaning.
    let is_explicit = name.text.starts_with('*') || has_host;
    // At OpenDNS, `domain` is the label of a network.
    let lacks_zone =
        zone == ImportedZone::Unknown && !name.text.contains('.') && service != "opendns.com";
    let is_doubtful =
        lacks_host || has_word(UNCONFIRMED, service) || (lacks_zone && lookup_host.is_some());
    (is_looked_up || is_explicit || !is_doubtful).then_some((name, zone))
}

/// Whether a full name is the same as a name with its zone.
fn is_same_name(full_name: &str, name: &str, zone: &ImportedZone) -> bool {
    let other = match (name, zone) {
        ("" | "@", ImportedZone::OfRelativeName(zone)) => zone.clone(),
        (_, ImportedZone::OfRelativeName(zone)) => format!("{name}.{zone}"),
        _ => name.to_owned(),
    };
    other.trim_end_matches('.').eq_ignore_ascii_case(full_name.trim_end_matches('.'))
}

/// The name of a host such as `home@example.org` or `home.example.org`. Some providers expect only
/// its first label.
pub(super) fn name_and_zone(
    host: &str,
    lookup_host: Option<&NamedScalar>,
    service: &str,
) -> (String, ImportedZone) {
    if let Some((name, zone)) = host.split_once('@') {
        let zone = zone.trim_start_matches('.');
        return (name.to_owned(), ImportedZone::OfRelativeName(zone.to_owned()));
    }
    let name = match service {
        _ if host.contains('.') => host.to_owned(),
        "duckdns.org" | "freemyip.com" => format!("{host}.{service}"),
        // At FreeDNS, a token belongs to the name, so the host is not used.
        _ => {
            let is_full = |name: &&NamedScalar| {
                service.starts_with("afraid.org") || name.text.starts_with(&format!("{host}."))
            };
            lookup_host.filter(is_full).map_or_else(|| host.to_owned(), |name| name.text.clone())
        }
    };
    (name, ImportedZone::Unknown)
}
