//! Namecheap's XML API: <https://www.namecheap.com/support/api/methods/domains-dns/set-hosts/>. The
//! provider `namecheap-dynamic` uses its dynamic DNS protocol instead.
//!
//! A zone is always written as a whole. All other records and the e-mail setting are sent back
//! unchanged. Requests contain the first label of a zone and the rest separately. The API only
//! accepts requests from addresses that are listed in the account. SRV records are not among the
//! hosts: they have commands of their own.
//!
//! Hosts with Namecheap's own dynamic DNS lose it when the zone is written, because no parameter
//! preserves it. Their clients could then no longer update them, so such zones are not written.
//!
//! A new domain has a forwarding at its bare name, and the name servers return the address of that
//! service next to any A record. Forwardings and aliases stay, and the reports name them.
//!
//! The numbers of errors are from the documentation and from users' logs
//! (<https://github.com/namecheap/go-namecheap-sdk/issues/4>).

use crate::ProviderEntry;
use crate::rest::prelude::*;
use dynflare_net::text::xml::Element;

const INFO: ProviderInfo = ProviderInfo {
    id: "namecheap",
    name: "Namecheap",
    min_ttl: 60,
    // <https://github.com/namecheap/go-namecheap-sdk>
    rates: &[RequestRate::requests(20, 60), RequestRate::requests(700, 3_600)],
    quota: Some(RequestQuota::daily(8_000)),
    warning: Some(
        "Namecheap's API only accepts requests from the IPv4 addresses listed in the account, so \
         updates fail as soon as this machine's address changes; use the provider \
         `namecheap-dynamic` unless this address is fixed",
    ),
    usual_mistakes: Some(
        "this machine's IPv4 address is not on the list of allowed addresses; API access is not \
         enabled, or the account does not qualify for it",
    ),
    docs: "https://www.namecheap.com/support/api/methods/domains-dns/set-hosts/",
    credential_page: Some("https://ap.www.namecheap.com/settings/tools/apiaccess/"),
    fields: &[
        AccountField::plain("api_user", "the name of the account"),
        AccountField::secret("api_key", "the API key, found under Profile, Tools, API Access"),
        AccountField::plain(
            "client_ip",
            "this machine's IPv4 address, which must be on the account's list of allowed addresses",
        ),
    ],
    evidence: ProviderTestEvidence::Recorded("2020, in the sandbox; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.namecheap.com",
    api: RestApi {
        auth: ApiAuth::Parameters(CREDENTIALS),
        refusal,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| command("getList").paged(PAGES, query.page),
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: |query| of_zone("dns.getHosts", query.zone),
    read_records: RecordListReader::WholeZone(read_zone_entries),
    writes: ApiWrites::WholeZone(write_request),
};

/// The pages of zones, with the maximum size.
const PAGES: Paging = Paging::by_number(("PageSize", 100), "Page");

const CREDENTIALS: &[(&str, &str)] = &[
    ("ApiUser", "api_user"),
    ("ApiKey", "api_key"),
    ("UserName", "api_user"),
    ("ClientIp", "client_ip"),
];

/// The attributes of a host in responses, and the parameters that set them.
const HOST_ATTRIBUTES: [(&str, &str); 5] = [
    ("Name", "HostName"),
    ("Type", "RecordType"),
    ("Address", "Address"),
    ("MXPref", "MXPref"),
    ("TTL", "TTL"),
];

/// The types of hosts that get IPv4 addresses in DNS, with their names on Namecheap's website.
const ENTRY_TYPES: [(&str, &str); 4] = [
    ("URL", "URL Redirect Record"),
    ("URL301", "URL Redirect Record"),
    ("FRAME", "URL Redirect Record"),
    ("ALIAS", "ALIAS Record"),
];

fn command(name: &str) -> ApiRequest {
    ApiRequest::post_form("/xml.response").query("Command", format!("namecheap.domains.{name}"))
}

fn of_zone(name: &str, zone: &ProviderZone) -> ApiRequest {
    let (sld, tld) = zone.id.split_once('.').unwrap_or((&zone.id, ""));
    command(name).query("SLD", sld).query("TLD", tld)
}

/// An element of a successful response.
fn found<'e>(root: &'e Element, path: &str) -> Result<&'e Element, InvalidResponse> {
    Ok(root.require(&format!("CommandResponse/{path}"))?)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if let Some(refusal) = ApiRefusal::from_status(response) {
        // This status means too many requests.
        let is_limited = response.status == 405;
        let class = if is_limited { FaultClass::RateLimited } else { refusal.class };
        return Some(refusal.with_class(class));
    }
    let Ok(root) = response.xml() else {
        return Some(ApiRefusal::new(
            FaultClass::Unexpected,
            "the response is not an XML document",
        ));
    };
    if root.attribute("Status") == Ok("OK") {
        let hosts = root.find("CommandResponse/DomainDNSGetHostsResult");
        if hosts.is_some_and(|hosts| hosts.attribute("IsUsingOurDNS") == Ok("false")) {
            return Some(other_name_servers(ApiRefusal::new(
                FaultClass::Invalid,
                "IsUsingOurDNS=false",
            )));
        }
        let result = root.find("CommandResponse/DomainDNSSetHostsResult")?;
        let has_failed =
            result.attribute("IsSuccess").is_ok_and(|word| word.eq_ignore_ascii_case("false"));
        return has_failed.then(|| ApiRefusal::new(FaultClass::Unconfirmed, "IsSuccess=false"));
    }
    let Some(error) = root.find("Errors/Error") else {
        let message = "the response reports neither success nor an error";
        return Some(ApiRefusal::new(FaultClass::Unexpected, message));
    };
    let number = error.attribute("Number").unwrap_or_default();
    let class = match number {
        // The zone does not exist, or belongs to another account.
        "2019166" | "2016166" | "3016166" => FaultClass::NoSuchZone,
        "4011103" => FaultClass::Denied,
        "500000" => FaultClass::RateLimited,
        // Errors about the user, key or client address.
        _ if number.starts_with("101") => FaultClass::Denied,
        // Errors of the systems behind the API.
        _ if number.starts_with(['3', '4', '5']) => FaultClass::Unavailable,
        _ => FaultClass::Invalid,
    };
    let refusal = ApiRefusal::new(class, error.own_text()).with_code(number);
    Some(match number {
        "1011150" => refusal.explained(
            "Namecheap does not allow requests from this machine's IPv4 address",
            "add the address under Profile, Tools, API Access; if it can change, use the provider \
             `namecheap-dynamic`",
        ),
        "2030288" => other_name_servers(refusal),
        _ => refusal,
    })
}

fn other_name_servers(refusal: ApiRefusal) -> ApiRefusal {
    refusal.explained(
        "the domain does not use Namecheap's name servers",
        "use the provider that runs its name servers, or switch the domain to Namecheap's name \
         servers",
    )
}

fn read_zones(page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let root = response.xml()?;
    let names =
        found(&root, "DomainGetListResult")?.all("Domain").map(|zone| zone.attribute("Name"));
    let names: Vec<&str> = names.try_collect()?;
    let zones = json_list::named_zones(names.iter().copied());
    Ok(PAGES.next.page(zones, names.len(), page, response))
}

/// The example in the documentation has an upper-case letter, but actual responses do not.
fn all_hosts(result: &Element) -> impl Iterator<Item = &Element> {
    result.all("host").chain(result.all("Host"))
}

/// The forwarding or alias that this host is, if it has the requested name.
fn read_provider_entry(query: &RecordQuery<'_>, host: &Element) -> Option<ProviderEntry> {
    let is_here = query.has_relative_name(host.attribute("Name").ok()?);
    if !is_here || host.attribute("IsActive") == Ok("false") {
        return None;
    }

    let (_, term) = ENTRY_TYPES.iter().find(|(rtype, _)| host.attribute("Type") == Ok(rtype))?;
    Some(ProviderEntry {
        term,
        value: host.attribute("Address").ok()?.trim_end_matches('.').to_owned(),
        removal: format!("delete the {term} at Namecheap, under Advanced DNS"),
    })
}

fn read_zone_entries(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ZoneEntry> {
    let root = response.xml()?;
    let hosts = found(&root, "DomainDNSGetHostsResult")?;
    let mut dynamic_hosts = Vec::new();
    let mut parts = Vec::new();
    for host in all_hosts(hosts) {
        let attributes = HOST_ATTRIBUTES
            .iter()
            .filter_map(|(shown, set)| Some((*set, host.attribute(shown).ok()?)));
        let host_json: Value = attributes.collect();
        let is_here = query.has_relative_name(host.attribute("Name")?);
        if is_here && query.has_type(host.attribute("Type")?) {
            let value = host.attribute("Address")?;
            let ttl = host.attribute("TTL")?.parse().ok();
            parts.push(ZoneEntry::Record(ApiRecord {
                ttl,
                json: host_json,
                ..ApiRecord::new(value)
            }));
        } else {
            if host.attribute("IsDDNSEnabled") == Ok("true") {
                dynamic_hosts.push(host.attribute("Name")?);
            }
            parts.push(ZoneEntry::Other(host_json));
        }
    }
    let email = hosts.attribute("EmailType").unwrap_or_default();
    let settings = json!({ "EmailType": email, "dynamic_hosts": dynamic_hosts.join(", ") });
    parts.insert(0, ZoneEntry::Other(settings));
    Ok(ListPage::last(parts))
}

fn write_request(set: &NewRrSet<'_>, rest: &[Value]) -> ApiRequest {
    let name = set.relative_name("@");
    let new_hosts = set.records.iter().map(|member| {
        let host = member.json_or(json!({ "HostName": name, "RecordType": set.rtype() }));
        host.with("Address", &*member.value).with("TTL", set.ttl.map(|ttl| ttl.to_string()))
    });
    let hosts = rest.iter().skip(1).cloned().chain(new_hosts).collect_vec();
    let email = rest
        .first()
        .and_then(|first| first["EmailType"].as_str())
        .filter(|email| !email.is_empty());
    let mut request = of_zone("dns.setHosts", set.zone).optional_field("EmailType", email);
    for (number, host) in (1..).zip(&hosts) {
        for (name, value) in host.as_object().into_iter().flatten() {
            request.parameter(&format!("{name}{number}"), value.as_str().unwrap_or_default());
        }
    }
    request
}

struct Extras;

impl ApiExtras for Extras {
    fn provider_entries(&self, query: &RecordQuery<'_>, list: &ApiResponse) -> Vec<ProviderEntry> {
        if query.key.rtype != RecordType::A {
            return Vec::new();
        }

        let Ok(root) = list.xml() else { return Vec::new() };
        let hosts = found(&root, "DomainDNSGetHostsResult").into_iter().flat_map(all_hosts);
        hosts.filter_map(|host| read_provider_entry(query, host)).collect()
    }

    fn zone_obstacle(&self, rest: &[Value]) -> Option<Fault> {
        let hosts = rest.first()?.non_empty_text("/dynamic_hosts")?;
        let description = format!(
            "writing the zone would turn off Namecheap's dynamic DNS for these hosts: {hosts}"
        );
        let hint = "use the provider `namecheap-dynamic` for this record, or turn off dynamic DNS \
                    for these hosts at Namecheap";
        Some(Fault::invalid(description).with_hint(hint))
    }
}
