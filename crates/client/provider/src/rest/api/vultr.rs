//! Vultr DNS: <https://www.vultr.com/api/#tag/dns>.
//!
//! Lists cannot be filtered. TXT records are written with quotes.
//!
//! The access control of a key has IPv4 and IPv6 addresses. A request from another address gets
//! status 401, like a wrong key (<https://github.com/vultr/vultr-csi/issues/97>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "vultr",
    name: "Vultr",
    min_ttl: 120,
    min_ttl_kind: MinTtlKind::FromOtherClients,
    // <https://docs.vultr.com/support/platform/api/what-rate-limits-apply-to-the-vultr-api>
    rates: &[RequestRate::requests(30, 1)],
    usual_mistakes: Some(
        "the access control of the key only allows certain addresses, or no IPv6 addresses",
    ),
    docs: "https://www.vultr.com/api/#tag/dns",
    credential_page: Some("https://my.vultr.com/settings/#settingsapi"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key of the account; allow all IPv4 and IPv6 addresses in its access control",
    )],
    evidence: ProviderTestEvidence::Recorded("2021; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.vultr.com/v2",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Bearer("api_key"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/domains").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/domains", name: "/domain", next: PAGES.next },
    }),
    list_records: |query| ApiRequest::get(path(query)).paged(PAGES, query.page),
    read_records: RecordListReader::Json { list: "/records", item: RECORD, next: PAGES.next },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| new.usual_body("data").with("name", new.relative_name("")),
        update: |new| json!({ "data": new.value, "ttl": new.ttl }),
        update_method: ApiRequest::patch,
    }),
};

/// Pages with the maximum size.
const PAGES: Paging = Paging::by_cursor(("per_page", 500), "cursor", |response| {
    response.non_empty_text("/meta/links/next").map(str::to_owned)
});

const RECORD: RecordPointers = RecordPointers { value: "/data", ..RecordPointers::DEFAULT };

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/records", query.zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    if !refusal.message.starts_with("Unauthorized IP address") {
        return Some(refusal);
    }
    Some(refusal.explained(
        "Vultr does not accept the API key from this machine's address",
        "allow all IPv4 and IPv6 addresses in the access control of the key, because yours can \
         change",
    ))
}
