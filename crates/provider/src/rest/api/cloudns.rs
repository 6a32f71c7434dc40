//! ClouDNS: <https://www.cloudns.net/wiki/article/42/>.
//!
//! The credentials are form fields, so all requests use POST. A failure has HTTP status 200,
//! `"status":"Failed"` and a message. The meaning of the messages is known from recordings and other clients,
//! not from the documentation. A list of records is an object with identifiers as keys, or an empty array.
//! The API only accepts certain TTLs. It is only available for paid accounts. With `GeoDNS`, each record answers
//! the clients at a location.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "cloudns",
    name: "ClouDNS",
    min_ttl: 60,
    // The API names this limit when it is exceeded.
    rates: &[RequestRate::requests(20, 1)],
    docs: "https://www.cloudns.net/wiki/article/42/",
    credential_page: Some("https://www.cloudns.net/api-settings/"),
    fields: &[
        AccountField::plain("auth_id", "the ID of an API user, found under API & Resellers").optional(),
        AccountField::plain("sub_auth_id", "the ID of an API sub-user, instead of `auth_id`").optional(),
        AccountField::plain("sub_auth_user", "the name of an API sub-user, instead of `auth_id`").optional(),
        AccountField::secret("auth_password", "the password of the API user"),
    ],
    evidence: ProviderTestEvidence::Recorded("2018"),
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.cloudns.net",
    api: RestApi {
        credential_error: |account| {
            let has_user = USERS.iter().any(|(field, _)| account.find_value(field).is_some());
            (!has_user).then_some("`auth_id`, `sub_auth_id` or `sub_auth_user` is required")
        },
        auth: ApiAuth::Custom(|account, request, _| {
            if let Some((word, user)) =
                USERS.iter().find_map(|(field, word)| Some((*word, account.find_value(field)?)))
            {
                request.form_field(word, user);
            }
            request.form_field("auth-password", account.value("auth_password"));
        }),
        refusal,
        nearest_ttl: |ttl| nearest(&TTLS, ttl),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ask("list-zones", &[("page", query.page.unwrap_or("1")), ("rows-per-page", &PAGE.to_string())])
        },
        read: ZoneListReader::Names { list: "", name: "/name", next: NextPage::ByNumber(PAGE) },
    }),
    list_records: records_request,
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            ask("delete-record", &[("domain-name", &query.zone.id), ("record-id", &item.id)])
        },
    }),
};

/// The page size for zones.
const PAGE: usize = 100;

/// The allowed TTLs in seconds.
const TTLS: [u32; 13] =
    [60, 300, 900, 1800, 3600, 21_600, 43_200, 86_400, 172_800, 259_200, 604_800, 1_209_600, 2_592_000];

/// The field with the `GeoDNS` location of a record.
const LOCATION: &str = "/geodns-location-code";

/// The kinds of API users: the account's field and the API's parameter.
const USERS: [(&str, &str); 3] =
    [("auth_id", "auth-id"), ("sub_auth_id", "sub-auth-id"), ("sub_auth_user", "sub-auth-user")];

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Relative("/host"),
    value: "/record",
    details: |record, json| {
        record.on_line(json.optional_text(LOCATION), "DEFAULT").disabled_if(json.number("/status") == Some(0))
    },
    ..RecordPointers::DEFAULT
};

fn ask(description: &str, pairs: &[(&str, &str)]) -> ApiRequest {
    ApiRequest::post_form(format!("/dns/{description}.json"), pairs)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if response.json.is_null() {
        let strange = || ApiRefusal::new(FaultClass::Unexpected, error_message(response));
        return Some(ApiRefusal::from_status(response).unwrap_or_else(strange));
    }
    if response.json.optional_text("/status") != Some("Failed") {
        return ApiRefusal::from_status(response);
    }
    let output = response.json.optional_text("/statusDescription").unwrap_or_default();
    let has = |word: &str| output.to_ascii_lowercase().contains(word);
    let class = if has("authentication") || has("not authorized") || has("access denied") {
        FaultClass::Denied
    } else if has("missing domain-name") {
        FaultClass::NoSuchZone
    } else if has("record-id") {
        FaultClass::NoSuchName
    } else if has("limit") && has("request") {
        FaultClass::RateLimited
    } else {
        FaultClass::Invalid
    };
    Some(ApiRefusal::new(class, output))
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let mut pairs = vec![("domain-name", query.zone.id.as_str()), ("type", query.key.rtype.as_str())];
    let host = query.relative_name("");
    // The API ignores an empty filter.
    if !host.is_empty() {
        pairs.push(("host", host));
    }
    ask("records", &pairs)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let records: Vec<&Value> = match &response.json {
        Value::Object(records) => records.values().collect(),
        Value::Array(none) if none.is_empty() => Vec::new(),
        _ => return Err(InvalidResponse("the list of records is not a JSON object".to_owned())),
    };
    RECORD.read_records(records, query).map(ListPage::last)
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let host = new.relative_name("");
    ask(
        "add-record",
        &[
            ("domain-name", &new.zone.id),
            ("record-type", new.rtype()),
            ("host", host),
            ("record", new.value),
            ("ttl", &new.ttl_text()),
        ],
    )
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let ttl = new.ttl_text();
    let mut pairs = vec![
        ("domain-name", new.zone.id.as_str()),
        ("record-id", &item.id),
        ("host", new.relative_name("")),
        ("record", new.value),
        ("ttl", &ttl),
    ];
    pairs.extend(item.json.optional_text(LOCATION).map(|location| ("geodns-code", location)));
    ask("mod-record", &pairs)
}
