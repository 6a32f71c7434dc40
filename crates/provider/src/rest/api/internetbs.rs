//! Internet.bs: <https://internetbs.net/internet-bs-api.pdf>. The response format is that of exchanges
//! recorded in 2018.
//!
//! Every request is a POST with a form that contains the credentials. Every response has HTTP status 200, and
//! the field `status` contains the result. Codes that begin with 107 are about the credentials. A record is
//! identified by its name, type and value.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "internetbs",
    name: "Internet.bs",
    min_ttl: 300,
    docs: "https://internetbs.net/internet-bs-api.pdf",
    fields: &[
        AccountField::secret("api_key", "the API key of the account").also_from_env(&["INTERNET_BS_API_KEY"]),
        AccountField::secret("password", "the API password of the account")
            .also_from_env(&["INTERNET_BS_PASSWORD"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2018"),
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.internet.bs",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.form_field("ApiKey", account.value("api_key"));
            request.form_field("Password", account.value("password"));
            request.form_field("ResponseFormat", "JSON");
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| call("List", &[("searchTermFilter", name.as_str())])),
        request: |_| call("List", &[]),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |query| {
        call("DnsRecord/List", &[("Domain", &query.zone.id), ("FilterType", query.key.rtype.as_str())])
    },
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites {
        create: |new| {
            let (name, value, ttl) = (new.key.name.as_str(), new.value, new.ttl_text());
            let form = [("FullRecordName", name), ("Type", new.rtype()), ("Value", value), ("Ttl", &ttl)];
            call("DnsRecord/Add", &form)
        },
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            let (name, rtype) = (query.key.name.as_str(), query.key.rtype.as_str());
            let form = [("FullRecordName", name), ("Type", rtype), ("Value", &item.value)];
            call("DnsRecord/Remove", &form)
        },
    }),
};

const RECORD: RecordPointers = RecordPointers {
    id: None,
    name: JsonNamePointer::Absolute("/name"),
    value: "/value",
    ..RecordPointers::DEFAULT
};

fn call(action: &str, form: &[(&str, &str)]) -> ApiRequest {
    ApiRequest::post_form(format!("/Domain/{action}"), form)
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let json = &response.json;
    let code = json.number("/code");
    let class = match (json.optional_text("/status"), code) {
        (Some("SUCCESS"), _) => return None,
        (Some("FAILURE"), Some(107_000..=107_999)) => FaultClass::Denied,
        (Some("FAILURE"), _) => FaultClass::Invalid,
        _ => FaultClass::Unexpected,
    };
    Some(ApiRefusal::new(class, json.optional_text("/message").unwrap_or_default()).with_optional_code(code))
}

fn read_zones(_query: &ZoneListQuery<'_>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let mut zones = Vec::new();
    // The field is missing if there is no zone.
    for zone in response.json.pointer("/domain").and_then(Value::as_array).into_iter().flatten() {
        let id = zone.text("")?.to_owned();
        zones.extend(parse_name(&id).map(|name| ProviderZone { name, id }));
    }
    Ok(ListPage::last(zones))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    if response.json.number("/total_records") == Some(0) {
        return Ok(ListPage::last(Vec::new()));
    }
    RECORD.read_records(response.items("/records")?, query).map(ListPage::last)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let ttl = new.ttl_text();
    let form = [
        ("FullRecordName", new.key.name.as_str()),
        ("Type", new.rtype()),
        ("CurrentValue", &item.value),
        ("NewValue", new.value),
        ("NewTtl", &ttl),
    ];
    call("DnsRecord/Update", &form)
}
