//! IBM NS1 Connect: <https://developer.ibm.com/apis/catalog/ns1--ibm-ns1-connect-api/>.
//!
//! A "record" in this API is an RRset with answers. PUT creates an RRset and POST changes it.
//! Filters stay unchanged because they are not sent. The metadata of an answer, or of its region,
//! can limit it to some clients, or mark it as down for the filter `up`. An RRset that is linked to
//! another one has no answers. The message of a 404 shows whether the zone or the RRset is missing.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "ns1",
    name: "IBM NS1 Connect",
    min_ttl: 1,
    docs: "https://developer.ibm.com/apis/catalog/ns1--ibm-ns1-connect-api/",
    credential_page: Some("https://my.nsone.net/#/account/settings/keys"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key with permission to view and manage zones",
    )],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.nsone.net/v1",
    api: RestApi {
        auth: ApiAuth::Header { name: "x-nsone-key", field: "api_key" },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/zones").optional_query("after", query.page),
        read: ZoneListReader::Names { list: "", name: "/zone", next: NextPage::InLink("after") },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set)),
    },
};

/// The metadata that selects clients.
const CLIENT_SELECTORS: [&str; 9] = [
    "asn",
    "ca_province",
    "country",
    "georegion",
    "ip_prefixes",
    "latitude",
    "longitude",
    "subdivisions",
    "us_state",
];

/// The clients that get an answer; `None` if it is for all.
fn line(answer: &Value) -> Option<String> {
    let region = answer.non_empty_text("/region").map(str::to_owned);
    let selectors = json_list::client_selectors(answer, &CLIENT_SELECTORS);
    let line = region.into_iter().chain(selectors).join(", ");
    (!line.is_empty()).then_some(line)
}

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/{}/{}", query.zone.id, name_segment(query.full_name()), query.key.rtype)
}

fn read_records(_query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    if response.status == 404 && response.has_text("/message", "record not found") {
        return Ok(Vec::new());
    }
    if let Some(target) = response.non_empty_text("/link") {
        return Ok(vec![ApiRecord::exclusive(target)]);
    }
    let ttl = response.ttl("/ttl");
    let is_used = |filter: &Value| filter["filter"] == "up" && filter["disabled"] != true;
    let has_up_filter = response.items_or_empty("/filters").iter().any(is_used);
    let mut items = Vec::new();
    for answer in response.items("/answers")? {
        let value = answer.text("/answer/0")?;
        let item =
            ApiRecord { ttl, line: line(answer), json: answer.clone(), ..ApiRecord::new(value) };
        items.push(item.disabled_if(has_up_filter && answer.is_false("/meta/up")));
    }
    Ok(ApiRecord { ttl, ..ApiRecord::default() }.with_records(items))
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let answers = set
        .records
        .iter()
        .map(|member| member.json_or(json!({})).with("answer", json!([member.value])));
    let body = json!({ "ttl": set.ttl, "answers": answers.collect_vec() });
    if !set.current.is_empty() {
        return ApiRequest::post(path(set), body);
    }
    let body = body.with("zone", &*set.zone.id).with("domain", set.full_name());
    ApiRequest::put(path(set), body.with("type", set.rtype()))
}
