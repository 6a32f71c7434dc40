//! IONOS Cloud DNS: <https://api.ionos.com/docs/dns/v1/>. The provider `ionos` is for the different
//! API of IONOS hosting.
//!
//! Names are relative. The API accepts a change and applies it a moment later. Until then, lists
//! contain deleted records with the state `DESTROYING`.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "ionos-cloud",
    name: "IONOS Cloud DNS",
    min_ttl: 60,
    docs: "https://api.ionos.com/docs/dns/v1/",
    credential_page: Some("https://dcd.ionos.com/latest/#/tokens"),
    fields: &[AccountField::secret(
        "token",
        "an API token of a user with permission to create and edit DNS zones",
    )
    .also_from_env(&["IONOS_TOKEN", "IONOSCLOUD_API_TOKEN"])],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dns.de-fra.ionos.com",
    api: RestApi {
        auth: ApiAuth::Bearer("token"),
        refusal: |response| {
            ApiRefusal::from_members(response, &["/messages/0/message"], &["/messages/0/errorCode"])
        },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            ApiRequest::get("/zones").query("filter.zoneName", name)
        }),
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::Json {
            list: "/items",
            id: "/id",
            name: "/properties/zoneName",
            next: PAGES.next,
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path: |query| format!("/zones/{}/records", query.zone.id),
        create: body,
        update: body,
        update_method: ApiRequest::put,
    }),
};

const PAGES: Paging = Paging::by_offset(("limit", 100), "offset");

const RECORD: RecordPointers = RecordPointers {
    rtype: "/properties/type",
    name: JsonNamePointer::Relative("/properties/name"),
    value: "/properties/content",
    ttl: Some("/properties/ttl"),
    details: |record, json| record.disabled_if(json.is_false("/properties/enabled")),
    ..RecordPointers::DEFAULT
};

fn body(new: &NewRecord<'_>) -> Value {
    let properties =
        new.usual_body("content").with("name", new.relative_name("")).with("enabled", true);
    json!({ "properties": properties })
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    // The list at `/zones/{id}/records` has no pages. The filter by name also matches parts of
    // names, and cannot be empty.
    let request = ApiRequest::get("/records").query("filter.zoneId", &query.zone.id);
    request.query("filter.type", query.key.rtype).paged(PAGES, query.page)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let all = response.items("/items")?;
    let existing = all.iter().filter(|record| !record.has_text("/metadata/state", "DESTROYING"));
    Ok(PAGES.next.page(RECORD.read_records(existing, query)?, all.len(), query.page, response))
}
