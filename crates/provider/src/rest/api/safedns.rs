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
    evidence: ProviderTestEvidence::Recorded("2020"),
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.ukfast.io/safedns/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Header { name: "authorization", field: "token" },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ApiRequest::get("/zones").query("per_page", PAGE).query("page", query.page.unwrap_or("1"))
        },
        read: ZoneListReader::Json {
            list: "/data",
            id: "/name",
            name: "/name",
            next: NextPage::InResponse(next),
        },
    }),
    records: RecordList {
        request: |query| {
            ApiRequest::get(format!("/zones/{}/records", query.zone.id))
                .query("per_page", PAGE)
                .query("page", query.page.unwrap_or("1"))
        },
        read: RecordListReader::Json { list: "/data", item: RECORD, next: NextPage::InResponse(next) },
    },
    writes: ApiWrites::Records(RecordWrites {
        create: |new| ApiRequest::post(format!("/zones/{}/records", new.zone.id), record(new)),
        update: |new, item| {
            Some(ApiRequest::patch(format!("/zones/{}/records/{}", new.zone.id, item.id), record(new)))
        },
        delete: |query, item| ApiRequest::delete(format!("/zones/{}/records/{}", query.zone.id, item.id)),
    }),
};

/// The page size. The default is only 10.
const PAGE: usize = 100;

const RECORD: RecordPointers =
    RecordPointers { name: JsonNamePointer::Absolute("/name"), ..RecordPointers::DEFAULT };

/// The number of the next page, if there is one.
fn next(response: &ApiResponse) -> Option<String> {
    response.next_page_number("/meta/pagination/current_page", "/meta/pagination/total_pages")
}

fn record(new: &NewRecord<'_>) -> Value {
    json!({ "name": new.key.name.as_str(), "type": new.rtype(), "content": new.value, "ttl": new.ttl })
}
