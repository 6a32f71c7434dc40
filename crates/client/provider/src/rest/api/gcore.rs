//! Gcore DNS: <https://api.gcore.com/docs/dns>.
//!
//! An update contains the whole RRset: its filters and metadata, and all records with their
//! metadata. The metadata can limit a record to the clients in a place or network. The minimum TTL
//! is that of the free plan. A text can consist of several strings.
//!
//! A token contains `$` (<https://github.com/acmesh-official/acme.sh/issues/5067>). A missing zone
//! has the same status as a missing RRset.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "gcore",
    name: "Gcore DNS",
    min_ttl: 120,
    min_ttl_kind: MinTtlKind::PerAccount,
    usual_mistakes: Some(
        "a shell removes the `$` in the token and the text after it; the token has expired",
    ),
    docs: "https://api.gcore.com/docs/dns",
    credential_page: Some("https://portal.gcore.com/accounts/profile/api-tokens"),
    fields: &[AccountField::secret(
        "token",
        "a permanent API token that has not expired; it contains `$`, so use single quotes in a \
         shell",
    )
    .also_from_env(&["GCORE_PERMANENT_API_TOKEN"])],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.gcore.com/dns/v2",
    api: RestApi {
        auth: ApiAuth::Scheme { name: "APIKey", field: "token" },
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/zones", name: "/name", next: PAGES.next },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set)),
    },
};

/// The pages of zones.
const PAGES: Paging = Paging::by_offset(("limit", 100), "offset");

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/{}/{}", query.zone.id, name_segment(query.full_name()), query.key.rtype)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    if refusal.message == "zone is not found" {
        refusal.class = FaultClass::NoSuchZone;
    }
    Some(refusal)
}

/// The metadata that selects clients.
const CLIENT_SELECTORS: [&str; 5] = ["asn", "continents", "countries", "ip", "latlong"];

fn read_records(_query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let ttl = response.ttl("/ttl");
    let records = response.items("/resource_records")?;
    let set = json!({ "filters": response.json["filters"], "meta": response.json["meta"] });
    let mut items = Vec::new();
    for record in records {
        let strings = record.items("/content")?.iter().map(|string| string.text(""));
        let value: String = strings.try_collect()?;
        let line = json_list::client_selectors(record, &CLIENT_SELECTORS).join(", ");
        let json = json!({ "record": record, "set": set });
        let item = ApiRecord { ttl, json, ..ApiRecord::new(value) };
        items.push(item.on_line(Some(&line), "").disabled_if(record.is_false("/enabled")));
    }
    Ok(ApiRecord { ttl, json: json!({ "set": set }), ..ApiRecord::default() }.with_records(items))
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let records = set.records.iter().map(|member| {
        let record =
            member.previous.map_or(json!({ "enabled": true }), |item| item.json["record"].clone());
        record.with("content", json!([member.value]))
    });
    let body = json!({ "ttl": set.ttl, "resource_records": records.collect_vec() });
    let Some(first) = set.first() else {
        return ApiRequest::post(path(set), body);
    };
    ApiRequest::put(path(set), body.with_members_of(&first.json["set"], &["filters", "meta"]))
}
