//! deSEC: <https://desec.readthedocs.io/en/latest/dns/rrsets.html>.
//!
//! Each domain has its own minimum TTL: 3600, or less for old names below dedyn.io and if deSEC has
//! allowed it. An existing lower TTL may stay but cannot be sent, so the TTL is only sent if it
//! changes. An RRset is read with a filter on the list: the path of an RRset at the zone apex is
//! special, and with the list, a missing RRset differs from a missing zone.
//!
//! An unknown token, an expired one and one for other addresses get the same response
//! (<https://github.com/desec-io/desec-stack/blob/d7ccaf7c/api/desecapi/authentication.py>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "desec",
    name: "deSEC",
    source_operator: Some("desec"),
    types: ALL_TYPES,
    min_ttl: 3600,
    min_ttl_kind: MinTtlKind::PerAccount,
    // <https://desec.readthedocs.io/en/latest/rate-limits.html>. The limits for changes apply to
    // each domain.
    rates: &[
        RequestRate::requests(10, 1),
        RequestRate::requests(50, 60),
        RequestRate::writes(2, 1),
        RequestRate::writes(15, 60),
    ],
    quota: Some(RequestQuota::daily(2_000)),
    write_quota: Some(RequestQuota::daily(300)),
    note: Some(
        "with this API, most domains have a TTL of at least an hour; the provider `desec-dyndns` \
         sets a TTL of one minute. deSEC allows 300 writes a day for each domain, and counts \
         refused ones",
    ),
    docs: "https://desec.readthedocs.io/en/latest/dns/rrsets.html",
    credential_page: Some("https://desec.io/tokens"),
    fields: &[AccountField::secret("token", "an API token, created under Token Management")],
    evidence: ProviderTestEvidence::Recorded("2025"),
    server_trial: Some(
        "Dynflare 0.9.0 with deSEC's source of August 2026 with PostgreSQL and PowerDNS, without \
         its cache and secondary servers",
    ),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://desec.io/api/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::Scheme { name: "Token", field: "token" },
        nearest_ttl: |ttl| ttl.min(MAX_TTL),
        refusal,
        bulk: Some(bulk_request),
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ApiRequest::get("/domains/").query("cursor", query.page.unwrap_or_default())
        },
        read: ZoneListReader::Names { list: "", name: "/name", next: NextPage::InLink("cursor") },
    }),
    list_records: records_request,
    read_records: RecordListReader::Json {
        list: "",
        item: RRSET,
        next: NextPage::InLink("cursor"),
    },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::patch(path(set), json!({ "records": [] })),
    },
};

/// The maximum TTL in seconds.
const MAX_TTL: u32 = 86_400;

const RRSET: RecordPointers = RecordPointers {
    id: None,
    name: JsonNamePointer::Relative("/subname"),
    records: Some("/records"),
    value: "",
    ..RecordPointers::DEFAULT
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/rrsets/{}/{}/", query.zone.id, query.name_segment(), query.rtype())
}

/// deSEC refuses to list more than 500 RRsets without `cursor`, which is empty for the first page.
fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let request = ApiRequest::get(format!("/domains/{}/rrsets/", query.zone.id));
    match query.name_filter("") {
        Some(name) => request.query("subname", name).optional_query("type", query.type_filter()),
        None => request.query("cursor", query.page.unwrap_or_default()),
    }
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    if set.current.is_empty() {
        return ApiRequest::post(format!("/domains/{}/rrsets/", set.zone.id), named_body(set));
    }
    ApiRequest::patch(path(set), body(set))
}

fn bulk_request(sets: &[NewRrSet<'_>]) -> ApiRequest {
    ApiRequest::patch(
        format!("/domains/{}/rrsets/", sets[0].zone.id),
        sets.iter().map(named_body).collect(),
    )
}

fn body(set: &NewRrSet<'_>) -> Value {
    let body = json!({ "records": set.values() });
    let needs_ttl = set.current.is_empty() || (set.changes_ttl() && !set.records.is_empty());
    if needs_ttl { body.with("ttl", set.ttl) } else { body }
}

fn named_body(set: &NewRrSet<'_>) -> Value {
    body(set).with("subname", set.relative_name("")).with("type", set.rtype())
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    Some(match response.optional_text("/detail") {
        Some("Invalid token.") => refusal.explained(
            "deSEC rejected the credentials; the token may have expired, or only allow certain IP \
             addresses",
            "create a token that never expires and allows all IP addresses, and use it as `token`",
        ),
        Some("Insufficient token permissions.") => refusal
            .with_hint("add a policy that allows `token` to write this hostname and record type"),
        // The RRset has been created since it was read.
        _ if refusal.message.contains("Another RRset with the same subdomain and type exists") => {
            refusal.with_class(FaultClass::Unconfirmed)
        }
        _ => refusal,
    })
}

struct Extras;

impl ApiExtras for Extras {
    fn min_ttl_request(&self, zone: &ProviderZone) -> Option<(ApiRequest, &'static str)> {
        Some((ApiRequest::get(format!("/domains/{}/", zone.id)), "/minimum_ttl"))
    }
}
