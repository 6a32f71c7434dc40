//! Internet.bs: <https://internetbs.net/internet-bs-api.pdf>. The response format is that of
//! exchanges recorded in 2018.
//!
//! Every request is a POST with a form that contains the credentials. Every response has HTTP
//! status 200, and the field `status` contains the result. Codes that begin with 107 are about the
//! credentials. A record is identified by its name, type and value.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "internetbs",
    name: "Internet.bs",
    min_ttl: 300,
    // The number is approximate.
    quota: Some(RequestQuota::monthly(3_000)),
    docs: "https://internetbs.net/internet-bs-api.pdf",
    fields: &[
        AccountField::secret("api_key", "the API key of the account")
            .also_from_env(&["INTERNET_BS_API_KEY"]),
        AccountField::secret("password", "the API password of the account")
            .also_from_env(&["INTERNET_BS_PASSWORD"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.internet.bs",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.parameter("ApiKey", account.value("api_key"));
            request.parameter("Password", account.value("password"));
            request.parameter("ResponseFormat", "JSON");
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| call("List").field("searchTermFilter", name)),
        request: |_| call("List"),
        read: ZoneListReader::Custom(|response| {
            Ok(json_list::named_zones(response.texts("/domain")?))
        }),
    }),
    list_records: |query| {
        call("DnsRecord/List").field("Domain", &query.zone.id).field("FilterType", query.rtype())
    },
    read_records: RecordListReader::CustomArray {
        list: |response| {
            let is_empty = response.number("/total_records") == Some(0);
            if is_empty { Ok(&[]) } else { response.items("/records") }
        },
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| change("Add", new).field("Value", new.value).field("Ttl", new.ttl_text()),
        update: |new, item| {
            let request = change("Update", new).field("CurrentValue", &item.value);
            Some(request.field("NewValue", new.value).field("NewTtl", new.ttl_text()))
        },
        delete: |query, item| change("Remove", query).field("Value", &item.value),
    }),
};

const RECORD: RecordPointers =
    RecordPointers { id: None, value: "/value", ..RecordPointers::WITH_FULL_NAME };

fn call(action: &str) -> ApiRequest {
    ApiRequest::post_form(format!("/Domain/{action}"))
}

fn change(action: &str, query: &RecordQuery<'_>) -> ApiRequest {
    call(&format!("DnsRecord/{action}"))
        .field("FullRecordName", &query.key.name)
        .field("Type", query.rtype())
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let code = response.number("/code");
    let class = match (response.optional_text("/status"), code) {
        (Some("SUCCESS"), _) => return None,
        (Some("FAILURE"), Some(107_000..=107_999)) => FaultClass::Denied,
        (Some("FAILURE"), _) => FaultClass::Invalid,
        _ => FaultClass::Unexpected,
    };
    Some(ApiRefusal::new(class, response.text_or_empty("/message")).with_optional_code(code))
}
