//! ANS `SafeDNS`: <https://developers.ukfast.io/documentation/safedns>.
//!
//! Names are absolute, and TXT records are written with quotes.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "safedns",
    name: "ANS SafeDNS",
    min_ttl: 60,
    docs: "https://developers.ukfast.io/documentation/safedns",
    credential_page: Some("https://portal.ans.co.uk/"),
    fields: &[AccountField::secret("token", "an API key with read and write access to SafeDNS")
        .also_from_env(&["SAFEDNS_AUTH_TOKEN"])],
    evidence: ProviderTestEvidence::Recorded("2020; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.ukfast.io/safedns/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Header { name: "authorization", field: "token" },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/data", name: "/name", next: PAGES.next },
    }),
    list_records: |query| ApiRequest::get(path(query)).paged(PAGES, query.page),
    read_records: RecordListReader::Json {
        list: "/data",
        item: RecordPointers::WITH_FULL_NAME,
        next: PAGES.next,
    },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: record,
        update: record,
        update_method: ApiRequest::patch,
    }),
};

/// The default page size is only 10.
const PAGES: Paging = Paging::by_number(("per_page", 100), "page")
    .with_next(NextPage::UpToLast("/meta/pagination/current_page", "/meta/pagination/total_pages"));

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/records", query.zone.id)
}

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("content").with("name", new.full_name())
}
