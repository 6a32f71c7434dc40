//! Infomaniak DNS, version 2 of the API:
//! <https://developer.infomaniak.com/docs/api/get/2/zones/%7Bzone%7D/records>.
//!
//! The API cannot list all zones. Requests for the zone apex omit the name, and responses contain
//! an empty name or a dot. An error may have HTTP status 200. The quoting of TXT records and the
//! minimum TTL are known from other clients, and so is the rate
//! (<https://github.com/Mogacode-ma/infomaniak-mcp-agent/blob/06686c2e/README.md>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "infomaniak",
    name: "Infomaniak",
    min_ttl: 300,
    min_ttl_kind: MinTtlKind::FromOtherClients,
    rates: &[RequestRate::requests(60, 60)],
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://developer.infomaniak.com/docs/api/get/2/zones/%7Bzone%7D/records",
    credential_page: Some("https://manager.infomaniak.com/v3/ng/accounts/token/list"),
    fields: &[AccountField::secret("token", "an API token with the scopes dns:read and dns:write")
        .also_from_env(&["INFOMANIAK_ACCESS_TOKEN"])],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.infomaniak.com/2",
    api: RestApi { auth: ApiAuth::Bearer("token"), refusal, ..RestApi::DEFAULT },
    zones: None,
    list_records: |query| ApiRequest::get(path(query)).paged(PAGES, query.page),
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: create_body,
        update: |new| json!({ "target": new.value, "ttl": new.ttl }),
        update_method: ApiRequest::put,
    }),
};

/// The pages of records.
const PAGES: Paging = Paging::by_number(("per_page", 100), "page");

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/records", query.zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let code = response.optional_text("/error/code");
    let class = match (ApiRefusal::from_status(response), code) {
        (None, None) if !response.has_text("/result", "error") => return None,
        (_, Some("object_not_found")) => FaultClass::NoSuchName,
        (_, Some("not_authorized" | "unauthorized" | "access_denied")) => FaultClass::Denied,
        (Some(refusal), _) => refusal.class,
        (None, _) => FaultClass::Invalid,
    };
    let text = response.body_text();
    let output = response.optional_text("/error/description").unwrap_or(text.trim());
    Some(ApiRefusal::new(class, output).with_optional_code(code))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let (all, mut items) = (response.items("/data")?, Vec::new());
    for record in all {
        let name = record.text_or_empty("/source").trim_matches('.');
        if query.has_type(record.text("/type")?) && query.has_relative_name(name) {
            items.push(json_list::record(record, "/target")?);
        }
    }
    Ok(PAGES.next.page(items, all.len(), query.page, response))
}

fn create_body(new: &NewRecord<'_>) -> Value {
    let name = Some(new.relative_name("")).filter(|name| !name.is_empty());
    new.usual_body("target").with_optional("source", name)
}
