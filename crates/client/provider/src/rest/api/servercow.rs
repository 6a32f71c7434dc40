//! Servercow: <https://wiki.servercow.de/en/domains/dns_api/api-syntax>.
//!
//! All requests use the path of the zone: GET returns all RRsets, POST replaces an RRset, and
//! DELETE has a body with the RRset to delete. All of them need a media type, even without a body.
//! A single value is a string, and several values are a list. Errors have HTTP status 200, also
//! those about the credentials.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "servercow",
    name: "Servercow",
    min_ttl: 20,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://wiki.servercow.de/en/domains/dns_api/api-syntax",
    credential_page: Some("https://cp.servercow.de/"),
    fields: &[
        AccountField::plain("username", "the name of an API user"),
        AccountField::secret("password", "the password of the API user"),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.servercow.de/dns/v1/domains",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.header("content-type", "application/json");
            request.header("x-auth-username", account.value("username"));
            request.header("x-auth-password", account.value("password"));
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| ApiRequest::get(format!("/{}", query.zone.id)),
    read_records: RecordListReader::CustomItems {
        list: "",
        name: JsonNamePointer::Relative("/name"),
        read: read_records,
        next: NextPage::None,
    },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| {
            let body = json!({ "type": set.rtype(), "name": set.relative_name("") });
            ApiRequest::delete(format!("/{}", set.zone.id)).json(body)
        },
    },
};

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let output = response.optional_text("/error")?;
    let is_denied = output.to_ascii_lowercase().contains("auth");
    Some(ApiRefusal::new(if is_denied { FaultClass::Denied } else { FaultClass::Invalid }, output))
}

fn read_records(_query: &RecordQuery<'_>, set: &Value) -> ListResult<ApiRecord> {
    let content = &set["content"];
    let values =
        if content.is_string() { std::slice::from_ref(content) } else { set.items("/content")? };

    let ttl = set.ttl("/ttl");
    values.iter().map(|value| Ok(ApiRecord { ttl, ..ApiRecord::new(value.text("")?) })).collect()
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let values = set.values();
    let content: Value = match values.as_slice() {
        [one] => (*one).into(),
        several => several.into(),
    };
    let name = set.relative_name("");
    let body = json!({ "type": set.rtype(), "name": name, "content": content, "ttl": set.ttl });
    ApiRequest::post(format!("/{}", set.zone.id), body)
}
