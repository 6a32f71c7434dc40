//! Linode (Akamai) DNS Manager:
//! <https://techdocs.akamai.com/linode-api/reference/get-domain-records>.
//!
//! Only certain TTLs are allowed; 0 means the TTL of the zone. Zones are filtered with the header
//! `X-Filter`. The documentation does not say whether that works for records.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "linode",
    name: "Linode (Akamai)",
    source_operator: Some("akamai"),
    min_ttl: 30,
    rates: &[RequestRate::requests(200, 60)],
    usual_mistakes: Some("the token lacks the permission Domains: Read/Write"),
    docs: "https://techdocs.akamai.com/linode-api/reference/get-domain-records",
    credential_page: Some("https://cloud.linode.com/profile/tokens"),
    fields: &[AccountField::secret("token", "a personal access token with Domains: Read/Write")
        .also_from_env(&["LINODE_CLI_TOKEN"])],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.linode.com/v4",
    api: RestApi {
        auth: ApiAuth::Bearer("token"),
        nearest_ttl: |ttl| nearest(&TTLS, ttl),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            ApiRequest::get("/domains")
                .with_header("x-filter", json!({ "domain": name.as_str() }).to_string())
        }),
        request: |query| ApiRequest::get("/domains").paged(PAGES, query.page),
        read: ZoneListReader::Json { list: "/data", id: "/id", name: "/domain", next: PAGES.next },
    }),
    list_records: |query| ApiRequest::get(path(query)).paged(PAGES, query.page),
    read_records: RecordListReader::Json { list: "/data", item: RECORD, next: PAGES.next },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| body(new).with("type", new.rtype()),
        update: body,
        update_method: ApiRequest::put,
    }),
};

/// Pages with the maximum size.
const PAGES: Paging =
    Paging::by_number(("page_size", 500), "page").with_next(NextPage::UpToLast("/page", "/pages"));

/// The allowed TTLs in seconds.
const TTLS: [u32; 14] = [
    30, 120, 300, 3600, 7200, 14_400, 28_800, 57_600, 86_400, 172_800, 345_600, 604_800, 1_209_600,
    2_419_200,
];

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::OptionalRelative("/name"),
    value: "/target",
    ttl: Some("/ttl_sec"),
    details: |record, _| record.without_zero_ttl(),
    ..RecordPointers::DEFAULT
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/records", query.zone.id)
}

fn body(new: &NewRecord<'_>) -> Value {
    // Linode's SDK omits a TTL of 0, because the API may not accept it.
    json!({ "name": new.relative_name(""), "target": new.value }).with_optional("ttl_sec", new.ttl)
}
