//! The REST API of easyDNS: <https://docs.sandbox.rest.easydns.net/>. The provider `easydns-dyndns`
//! uses its update protocol instead.
//!
//! Numbers are strings, and too many requests result in status 420. Listing zones requires the name
//! of the account, so records must contain their zone. A record can be limited to the clients in a
//! region (`geozone_id`).
//!
//! A new domain has an A record with the value `PARK` and TTL 0, although writes need 300.
//!
//! Wrong credentials also result in status 420
//! (<https://github.com/acmesh-official/acme.sh/issues/2647>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "easydns",
    name: "easyDNS",
    min_ttl: 300,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    rates: &[RequestRate::requests(1, 1)],
    quota: Some(RequestQuota::daily(500)),
    usual_mistakes: Some(
        "`token` and `key` are swapped, which easyDNS reports as too many requests; the \
         credentials are for the sandbox",
    ),
    docs: "https://docs.sandbox.rest.easydns.net/",
    credential_page: Some("https://cp.easydns.com/manage/security/"),
    fields: &[
        AccountField::secret(
            "token",
            "the API token for the live API (not the sandbox), from \
             https://cp.easydns.com/manage/security/",
        ),
        AccountField::secret("key", "the API key that belongs to the token"),
    ],
    evidence: ProviderTestEvidence::Recorded("2016; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://rest.easydns.net",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.query.push(("format".to_owned(), "json".to_owned()));
            request.basic(account.value("token"), account.value("key"));
        }),
        refusal,
        ttl_raising: TtlRaising::IfZero,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| {
        ApiRequest::get(format!("/zones/records/all/{}", query.zone.id))
            .optional_query("start", query.page)
    },
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            ApiRequest::put(
                format!("/zones/records/add/{}/{}", new.zone.id, new.rtype()),
                record(new).with("domain", &*new.zone.id).with("prio", "0"),
            )
        },
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            ApiRequest::delete(format!("/zones/records/{}/{}", query.zone.id, item.id))
        },
    }),
};

struct Extras;

impl ApiExtras for Extras {
    fn parking_value(&self) -> Option<&'static str> {
        Some("PARK")
    }
}

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("rdata").with("host", new.relative_name("@")).with("ttl", new.ttl_text())
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = match ApiRefusal::from_status(response) {
        None if response.pointer("/error").is_none() => return None,
        None => ApiRefusal::new(FaultClass::Unexpected, error_message(response)),
        Some(refusal) => refusal,
    };
    let calm = refusal.message.to_ascii_lowercase().starts_with("enhance your calm");
    if response.status != 420 && !calm {
        return Some(refusal);
    }
    Some(refusal.with_class(FaultClass::RateLimited).explained(
        "easyDNS received too many requests, or rejected the credentials",
        "check that `token` and `key` are correct and not swapped, unless they have worked before",
    ))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let all = response.items("/data")?;
    let mut items = Vec::new();
    for record in all {
        let is_here = query.has_relative_name(record.text("/host")?);
        if is_here && query.has_type(record.text("/type")?) {
            let json = record["geozone_id"].clone();
            let item = ApiRecord { json, ..json_list::record(record, "/rdata")? };
            items.push(item.on_line(record.optional_text("/geozone_id"), "0"));
        }
    }
    let total = response.number("/total").unwrap_or(0);
    let end = response.number("/start").unwrap_or(0) + all.len() as u64;
    Ok(ListPage { items, next: (end < total && !all.is_empty()).then(|| end.to_string()) })
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let body = record(new).with_optional("geozone_id", item.json.clone());
    ApiRequest::post(format!("/zones/records/{}", item.id), body)
}
