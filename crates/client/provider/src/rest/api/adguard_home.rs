//! The DNS rewrites of AdGuard Home:
//! <https://github.com/AdguardTeam/AdGuardHome/tree/master/openapi>.
//!
//! A rewrite consists of a name and an answer. It has no TTL, type or zone, so the zone in a record
//! is only a suffix.

use crate::rest::prelude::*;
use crate::{RecordRestriction, is_below_wildcard};
use std::net::IpAddr;

const INFO: ProviderInfo = ProviderInfo {
    id: "adguard-home",
    name: "AdGuard Home",
    types: ADDRESSES,
    attributes: &[],
    publication: PublicationKind::Resolver,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    note: Some("DNS rewrites only take effect while filtering is turned on in AdGuard Home"),
    docs: "https://github.com/AdguardTeam/AdGuardHome/tree/master/openapi",
    fields: &[
        AccountField::secret("password", "the password of the user")
            .also_from_env(&["ADGUARD_PASSWORD"]),
        AccountField::plain(
            "server",
            "the URL of the web interface, such as http://192.0.2.1:3000",
        )
        .also_from_env(&["ADGUARD_URL"]),
        AccountField::plain("username", "the user name for the web interface")
            .also_from_env(&["ADGUARD_USER"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost/control",
    api: RestApi {
        texts: TextFormat::Unused,
        base_url: |account| server_url(account, "/control"),
        auth: ApiAuth::Basic("username", "password"),
        restriction: |query, list| restriction(query, list).map(RecordRestriction::into_rule),
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |_| ApiRequest::get("/rewrite/list"),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            ApiRequest::post(
                "/rewrite/add",
                json!({ "domain": new.full_name(), "answer": new.value }),
            )
        },
        update: |new, item| {
            let update = item.json.clone().with("answer", new.value);
            Some(ApiRequest::put(
                "/rewrite/update",
                json!({ "target": item.json, "update": update }),
            ))
        },
        delete: |_, item| ApiRequest::post("/rewrite/delete", item.json.clone()),
    }),
};

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for rewrite in response.items("")? {
        let (domain, answer) = (rewrite.text("/domain")?, rewrite.text("/answer")?);
        let (rtype, value) = match answer.parse::<IpAddr>() {
            Ok(address) if address.is_ipv4() => (RecordType::A, address.to_string()),
            Ok(address) => (RecordType::Aaaa, address.to_string()),
            // The name is excluded from rewrites, either for this type or completely.
            Err(_) if ["A", "AAAA", domain].contains(&answer) => continue,
            Err(_) => (RecordType::Cname, answer.to_owned()),
        };
        let off = rewrite.is_false("/enabled");
        if query.key.rtype == rtype && query.has_name(domain) {
            items.push(
                ApiRecord { json: rewrite.clone(), ..ApiRecord::new(value) }.disabled_if(off),
            );
        }
    }
    Ok(items)
}

fn restriction(query: &RecordQuery<'_>, response: &ApiResponse) -> Option<RecordRestriction> {
    let enabled = response.items_or_empty("").iter().filter(|item| !item.is_false("/enabled"));
    for rewrite in enabled {
        let Some(domain) = parse_name(rewrite.text_or_empty("/domain")) else { continue };
        let answer = rewrite.text_or_empty("/answer");
        if !has_precedence(&domain, answer, query) {
            continue;
        }

        let fault = Fault::invalid("another rewrite in AdGuard Home takes precedence")
            .with_reply(format!("{domain} -> {answer}"));
        return Some(if domain == query.key.name {
            let hint = "delete that rewrite in AdGuard Home, under Filters, DNS rewrites";
            RecordRestriction::Conflict(fault.with_hint(hint))
        } else {
            let hint = "give that wildcard an IP address instead of a hostname in AdGuard Home, or \
                        leave this hostname out";
            RecordRestriction::BelowWildcard(domain, fault.with_hint(hint))
        });
    }
    None
}

/// Whether AdGuard Home applies this rewrite instead of the requested record. Exceptions and
/// aliases come before addresses, even the alias of a wildcard
/// (<https://github.com/AdguardTeam/AdGuardHome/issues/7063>).
fn has_precedence(domain: &DomainName, answer: &str, query: &RecordQuery<'_>) -> bool {
    let has_same_name = *domain == query.key.name;
    match answer {
        "A" | "AAAA" => has_same_name && query.has_type(answer),
        _ if answer.parse::<IpAddr>().is_ok() => false,
        _ if has_same_name => true,
        _ => is_below_wildcard(&query.key.name, domain),
    }
}
