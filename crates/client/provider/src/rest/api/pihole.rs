//! Local DNS records of Pi-hole, version 6 or later: <https://docs.pi-hole.net/api/>,
//! <https://docs.pi-hole.net/ftldns/configfile/#hosts>.
//!
//! A record is an entry of the setting `dns.hosts`: an address followed by names, as in a hosts
//! file. Entries are added and removed separately. There are no zones, so the zone in a record is
//! only a suffix. Entries with several names or a comment were not created by Dynflare. They are
//! not changed, because that would affect the other names.
//!
//! Pi-hole allows 16 sessions at a time, including those of the web interface, and a session lasts
//! half an hour.

use crate::info::FieldChoice;
use crate::rest::prelude::*;
use dynflare_core::address::Family;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "pihole",
    name: "Pi-hole",
    types: ADDRESSES,
    attributes: &[],
    publication: PublicationKind::Resolver,
    forwarding: QueryForwarding::UnlessDenied,
    capabilities: ProviderCapabilities { wildcard: false, ..ProviderCapabilities::NAMED_ZONES },
    docs: "https://docs.pi-hole.net/api/",
    fields: &[
        AccountField::secret(
            "password",
            "an app password (recommended; it needs the Pi-hole setting webserver.api.app_sudo), \
             or the password for the web interface; leave it out if Pi-hole has no password",
        )
        .one_of(FieldChoice::Usual)
        .also_from_env(&["PIHOLE_PASSWORD_V6"]),
        AccountField::plain(
            "server",
            "the URL of Pi-hole's web server, such as https://pi.hole or http://192.0.2.1",
        )
        .also_from_env(&["PIHOLE_URL", "PIHOLE_BASE_URL"]),
    ],
    server_trial: Some("Dynflare 0.8.0 with Pi-hole FTL 6.4.1, without TLS"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://pi.hole/api",
    api: RestApi {
        texts: TextFormat::Unused,
        base_url: |account| Some(api_url(account.find_value("server")?)),
        auth: ApiAuth::SessionHeader("x-ftl-sid"),
        login: Some(ApiLogin { request: |account, _| login_request(account), read: read_session }),
        refusal,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| {
        ApiRequest::get(if query.key.rtype == RecordType::Cname { ALIASES } else { HOSTS })
    },
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            ApiRequest::new(Method::PUT, entry(&format!("{} {}", new.value, new.key.name)))
        },
        update: |_, _| None,
        delete: |_, item| ApiRequest::delete(entry(&item.id)),
    }),
};

const HOSTS: &str = "/config/dns/hosts";

/// The setting with the aliases (<https://docs.pi-hole.net/ftldns/configfile/#cnamerecords>).
const ALIASES: &str = "/config/dns/cnameRecords";

/// The URL of the API. Users copy the URL of the web interface, which is next to it.
fn api_url(server: &str) -> String {
    let url = server_base_url(server, "/api");
    match url.strip_suffix("/admin").or_else(|| url.strip_suffix("/admin/login")) {
        Some(root) => format!("{root}/api"),
        None => url,
    }
}

fn entry(entry: &str) -> String {
    format!("{HOSTS}/{}", percent_encode(entry))
}

/// The positions of the entries in which each name occurs.
type NameIndex = BTreeMap<DomainName, Vec<usize>>;

fn index_names(response: &ApiResponse, setting: &str) -> Result<NameIndex, InvalidResponse> {
    let mut index = NameIndex::new();
    for (position, entry) in response.items(setting)?.iter().enumerate() {
        let words = entry.text("")?.split([',', '#']).flat_map(str::split_whitespace);
        for name in words.filter_map(parse_name).unique() {
            index.entry(name).or_default().push(position);
        }
    }
    Ok(index)
}

/// The entries of a setting that mention a name. All records of a listing share one index.
fn entries_with<'a>(
    name: &DomainName,
    response: &'a ApiResponse,
    setting: &str,
) -> Result<Vec<&'a str>, InvalidResponse> {
    let entries = response.items(setting)?;
    let index = response.parsed_once(|response| index_names(response, setting));
    let positions = Result::as_ref(&index).map_err(InvalidResponse::clone)?.get(name);

    positions.into_iter().flatten().map(|position| entries[*position].text("")).collect()
}

/// The aliases with this name. An entry consists of one or more names, their target and optionally
/// a TTL, separated by commas.
fn aliases(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for entry in entries_with(&query.key.name, response, ALIASES)? {
        let mut names = entry.split(',').map(str::trim).collect_vec();
        names.pop_if(|last| last.parse::<u32>().is_ok());

        if let Some(target) = names.pop()
            && names.iter().any(|name| query.has_name(name))
        {
            items.push(ApiRecord::new(target));
        }
    }
    Ok(items)
}

fn login_request(account: &ProviderAccount) -> Option<LoginRequest> {
    let password = account.find_value("password")?;
    Some(LoginRequest::new(ApiRequest::post("/auth", json!({ "password": password }))))
}

fn read_session(response: &ApiResponse) -> Result<Session, InvalidResponse> {
    let session = response.pointer("/session").ok_or("there is no session")?;
    // A Pi-hole without a password accepts all requests and returns no session ID.
    let token = Secret::new(session.text_or_empty("/sid"));
    Ok(Session { token, lifetime: session.number("/validity").map(Duration::from_secs) })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_members(response, &["/session/message"], &[])?;
    // Only the text distinguishes the errors with the key `bad_request`.
    if refusal.message.contains("2FA token") {
        return Some(refusal.with_class(FaultClass::Denied).explained(
            "Pi-hole requires a second factor with this password",
            "use an app password, which you can create under Settings, Web interface / API",
        ));
    }

    let reason = response.text_or_empty("/error/hint");
    let hint = if reason.contains("app_sudo") {
        "app passwords can only change records if the Pi-hole setting `webserver.api.app_sudo` is \
         on: enable it under Settings, All settings"
    } else if response.has_text("/error/key", "api_seats_exceeded") {
        "Pi-hole has too many open sessions: wait half an hour, or increase its setting \
         `webserver.api.max_sessions`"
    } else if refusal.message.contains("environment variables") {
        "unset `FTLCONF_dns_hosts` in Pi-hole's environment, and enter its records under Settings, \
         Local DNS Records"
    } else if refusal.class == FaultClass::Denied {
        "check the credentials: `password` is an app password, or the password for Pi-hole's web \
         interface; it must be set unless Pi-hole has no password"
    } else {
        return Some(refusal);
    };
    Some(refusal.with_hint(hint))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    if query.key.rtype == RecordType::Cname {
        return aliases(query, response);
    }
    let mut items = Vec::new();
    for entry in entries_with(&query.key.name, response, HOSTS)? {
        let data = entry.split('#').next().unwrap_or_default();
        let mut words = data.split_whitespace();
        let Some(address) = words.next().and_then(|word| word.parse::<IpAddr>().ok()) else {
            continue;
        };
        let names = words.collect_vec();
        let has_type = query.key.rtype.family() == Some(Family::of(address));
        if !has_type || !names.iter().any(|name| query.has_name(name)) {
            continue;
        }
        if names.len() > 1 || entry.contains('#') {
            return Ok(vec![ApiRecord::exclusive("")]);
        }
        items.push(ApiRecord { id: entry.to_owned(), ..ApiRecord::new(address.to_string()) });
    }
    Ok(items)
}

struct Extras;

impl ApiExtras for Extras {
    fn exclusive_entry_fault(&self, name: &DomainName) -> Option<Fault> {
        let cause =
            format!("Pi-hole's entry for {name} also contains other hostnames or a comment");
        let hint = "split the entry in Pi-hole's setting `dns.hosts`, so that this hostname has a \
                    line of its own";
        Some(Fault::invalid(cause).with_hint(hint))
    }

    fn logout_request(&self, session: &Session) -> Option<ApiRequest> {
        (!session.token.expose().is_empty()).then(|| ApiRequest::delete("/auth"))
    }
}

#[cfg(test)]
mod tests {
    use super::{AccountField, INFO};

    #[test]
    fn a_variable_with_the_url_is_no_account_without_the_password() {
        assert!(AccountField::is_complete_account(INFO.fields, |_| true));
        assert!(!AccountField::is_complete_account(INFO.fields, |field| field.key == "server"));
    }

    #[test]
    fn the_url_of_the_web_interface_leads_to_the_api() {
        for (server, expected) in [
            ("http://192.0.2.1/admin/", "http://192.0.2.1/api"),
            ("https://example.org/dns/admin/login", "https://example.org/dns/api"),
            ("admin", "https://admin/api"),
        ] {
            assert_eq!(super::api_url(server), expected);
        }
    }
}
