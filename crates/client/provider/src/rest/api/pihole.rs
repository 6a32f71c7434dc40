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

use crate::rest::prelude::*;
use dynflare_core::address::Family;
use std::net::IpAddr;

const INFO: ProviderInfo = ProviderInfo {
    id: "pihole",
    name: "Pi-hole",
    types: ADDRESSES,
    attributes: &[],
    publication: PublicationKind::Resolver,
    capabilities: ProviderCapabilities { wildcard: false, ..ProviderCapabilities::NAMED_ZONES },
    docs: "https://docs.pi-hole.net/api/",
    fields: &[
        AccountField::secret(
            "password",
            "an app password (recommended; it needs the Pi-hole setting webserver.api.app_sudo), \
             or the password for the web interface",
        )
        .also_from_env(&["PIHOLE_PASSWORD_V6"]),
        AccountField::plain(
            "server",
            "the URL of Pi-hole's web server, such as https://pi.hole or http://192.0.2.1",
        )
        .also_from_env(&["PIHOLE_URL", "PIHOLE_BASE_URL"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://pi.hole/api",
    api: RestApi {
        texts: TextFormat::Unused,
        base_url: |account| Some(api_url(account.find_value("server")?)),
        auth: ApiAuth::SessionHeader("x-ftl-sid"),
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: read_session,
        }),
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

/// The aliases with this name. An entry consists of a name, its target and optionally a TTL,
/// separated by commas.
fn aliases(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for entry in response.items(ALIASES)? {
        let (name, rest) = entry.text("")?.split_once(',').unwrap_or_default();
        if query.has_name(name.trim()) {
            items.push(ApiRecord::new(rest.split(',').next().unwrap_or_default().trim()));
        }
    }
    Ok(items)
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    LoginRequest::new(ApiRequest::post("/auth", json!({ "password": account.value("password") })))
}

fn read_session(response: &ApiResponse) -> Result<Session, InvalidResponse> {
    let session = response.pointer("/session").ok_or("there is no session")?;
    // A Pi-hole without a password accepts all requests and returns no session ID.
    let token = Secret::new(session.text_or_empty("/sid"));
    Ok(Session { token, lifetime: session.number("/validity") })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let reason = response.text_or_empty("/error/hint");
    let hint = if reason.contains("app_sudo") {
        "app passwords can only change records if the Pi-hole setting `webserver.api.app_sudo` is \
         on: enable it under Settings, All settings"
    } else if response.has_text("/error/key", "api_seats_exceeded") {
        "Pi-hole has too many open sessions: wait half an hour, or increase its setting \
         `webserver.api.max_sessions`"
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
    for entry in response.items("/config/dns/hosts")? {
        let entry = entry.text("")?;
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
            let description = format!(
                "the entry of {} contains other names or a comment: create a separate entry for \
                 this name",
                query.key.name
            );
            return Err(InvalidResponse(description));
        }
        items.push(ApiRecord { id: entry.to_owned(), ..ApiRecord::new(address.to_string()) });
    }
    Ok(items)
}

struct Extras;

impl ApiExtras for Extras {
    fn logout_request(&self, session: &Session) -> Option<ApiRequest> {
        (!session.token.expose().is_empty()).then(|| ApiRequest::delete("/auth"))
    }
}

#[cfg(test)]
mod tests {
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
