//! hosting.de: <https://www.hosting.de/api/?json#dns>.
//!
//! Every request is a POST with the key in its body, and every response has HTTP status 200. A
//! change contains the records to add and to delete, and the unchanged settings of the zone. After
//! a change, the zone accepts no other for two or three seconds, and sometimes for five.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "hostingde",
    name: "hosting.de",
    min_ttl: 60,
    docs: "https://www.hosting.de/api/?json#dns",
    credential_page: Some("https://secure.hosting.de/profile"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key with permission to list and edit DNS zones, created on the profile page",
    )],
    evidence: ProviderTestEvidence::Recorded("2019; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://secure.hosting.de/api/dns/v1/json",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Parameters(&[("authToken", "api_key")]),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| zone_request(name)),
        request: |query| find("/zoneConfigsFind", &Value::Null, query.page),
        read: ZoneListReader::Json {
            list: "/response/data",
            id: "/id",
            name: "/name",
            next: NEXT_PAGE,
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::WholeZone(read_zone_entries),
    writes: ApiWrites::WholeZone(write_request),
};

/// The error code while the previous change still locks the zone.
const ZONE_BLOCKED: u64 = 10_205;

/// The page size.
const PAGE: usize = 100;
const NEXT_PAGE: NextPage = NextPage::UpToLast("/response/page", "/response/totalPages");

fn find(path: &str, filter: &Value, page: Option<&str>) -> ApiRequest {
    ApiRequest::post(path, json!({ "filter": filter, "limit": PAGE, "page": page_number(page) }))
}

/// The request for the settings of a zone.
fn zone_request(name: &DomainName) -> ApiRequest {
    find("/zoneConfigsFind", &json!({ "field": "ZoneName", "value": name.as_str() }), None)
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    // The status of a change in progress is `pending`.
    if matches!(response.optional_text("/status"), Some("success" | "pending")) {
        return None;
    }
    let text = response.text_or_empty("/errors/0/text");
    let lower = text.to_ascii_lowercase();
    let code = response.number("/errors/0/code");
    let class = match code {
        None => FaultClass::Unexpected,
        Some(_)
            if ["authent", "authoriz", "permission", "authtoken"]
                .iter()
                .any(|word| lower.contains(word)) =>
        {
            FaultClass::Denied
        }
        Some(_) => FaultClass::Invalid,
    };
    let refusal = ApiRefusal::new(class, text).with_optional_code(code);
    Some(if code == Some(ZONE_BLOCKED) { refusal.of_busy_zone() } else { refusal })
}

/// First reads the settings of the zone, then the pages of its records.
fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    if query.page.is_none() {
        return zone_request(&query.zone.name);
    }
    let expected = json!([
        { "field": "ZoneConfigId", "value": query.zone.id },
        { "field": "RecordType", "value": query.rtype() },
        { "field": "RecordName", "value": query.full_name() },
    ]);
    let filter = json!({ "subFilterConnective": "AND", "subFilter": expected });
    find("/recordsFind", &filter, query.page)
}

fn read_zone_entries(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ZoneEntry> {
    let data = response.items("/response/data")?;
    if query.page.is_none() {
        let config = data.iter().find(|config| config.has_text("/id", &query.zone.id));
        let config = config.ok_or("there are no settings for the zone")?;
        return Ok(ListPage {
            items: vec![ZoneEntry::Other(config.clone())],
            next: Some("1".to_owned()),
        });
    }
    let records = RecordPointers::WITH_FULL_NAME.read_records(data, query)?;
    let items = records.into_iter().map(ZoneEntry::Record).collect();
    Ok(NEXT_PAGE.page(items, data.len(), query.page, response))
}

fn write_request(set: &NewRrSet<'_>, rest: &[Value]) -> ApiRequest {
    let added = set.added().map(|member| {
        let record = json!({
            "name": set.full_name(), "type": set.rtype(), "content": member.value,
            "ttl": set.ttl
        });
        record.with_members_of(&member.json_or(Value::Null), &["comments"])
    });
    let body = json!({
        "zoneConfig": rest.first(),
        "recordsToAdd": added.collect_vec(),
        "recordsToDelete": set.removed().map(|item| json!({ "id": item.id })).collect_vec(),
    });
    ApiRequest::post("/zoneUpdate", body)
}
