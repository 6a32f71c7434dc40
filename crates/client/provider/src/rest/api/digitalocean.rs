//! DigitalOcean DNS:
//! <https://docs.digitalocean.com/reference/api/digitalocean/#tag/Domain-Records>.
//!
//! Lists are filtered by the full name, but their records contain relative names.
//!
//! A token that may only read gets status 403 (<https://github.com/cert-manager/website/pull/285>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "digitalocean",
    name: "DigitalOcean",
    min_ttl: 30,
    // <https://github.com/digitalocean/openapi>
    rates: &[RequestRate::requests(250, 60), RequestRate::requests(5_000, 3_600)],
    usual_mistakes: Some("the token is read-only"),
    docs: "https://docs.digitalocean.com/reference/api/digitalocean/#tag/Domain-Records",
    credential_page: Some("https://cloud.digitalocean.com/account/api/tokens"),
    fields: &[AccountField::secret(
        "token",
        "a personal access token with the scopes domain:read, create, update and delete",
    )
    .also_from_env(&["DIGITALOCEAN_ACCESS_TOKEN", "DO_AUTH_TOKEN"])],
    evidence: ProviderTestEvidence::Recorded("2020; also the published schema; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.digitalocean.com/v2",
    api: RestApi {
        auth: ApiAuth::Bearer("token"),
        refusal,
        rate_limit_delay: |response, now| response.time_until("ratelimit-reset", now),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/domains").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/domains", name: "/name", next: PAGES.next },
    }),
    list_records: records_request,
    read_records: RecordListReader::Json {
        list: "/domain_records",
        item: RECORD,
        next: PAGES.next,
    },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| new.usual_body("data").with("name", new.relative_name("@")),
        update: |new| new.usual_body("data"),
        update_method: ApiRequest::patch,
    }),
};

const PAGES: Paging =
    Paging::by_number(("per_page", 200), "page").with_next(NextPage::InResponse(next));

const RECORD: RecordPointers = RecordPointers { value: "/data", ..RecordPointers::DEFAULT };

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/records", query.zone.id)
}

/// The number of the next page, from the links in the response.
fn next(response: &ApiResponse) -> Option<String> {
    query_parameter(response.optional_text("/links/pages/next")?, "page")
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    if response.status != 403 || response.json.get("id").is_none() {
        return Some(refusal);
    }
    Some(refusal.explained(
        "DigitalOcean rejected the credentials; the token may lack a scope",
        "create a token with the scopes domain:read, create, update and delete, and use it as \
         `token`",
    ))
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    ApiRequest::get(path(query))
        .query("type", query.key.rtype)
        .query("name", &query.key.name)
        .paged(PAGES, query.page)
}
