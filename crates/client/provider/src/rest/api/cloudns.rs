//! ClouDNS: <https://www.cloudns.net/wiki/article/42/>.
//!
//! The credentials are form fields, so all requests use POST. A failure has HTTP status 200,
//! `"status":"Failed"` and a message. The meaning of the messages is known from recordings and
//! other clients, not from the documentation. A list of records is an object with identifiers as
//! keys, or an empty array. The API only accepts certain TTLs. It is only available for paid
//! accounts. With `GeoDNS`, each record answers the clients at a location.
//!
//! A free account gets a message about its plan
//! (<https://github.com/acmesh-official/acme.sh/issues/6520>).

use crate::info::FieldChoice;
use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "cloudns",
    name: "ClouDNS",
    min_ttl: 60,
    // The API names this limit when it is exceeded.
    rates: &[RequestRate::requests(20, 1)],
    usual_mistakes: Some(
        "the account has the free plan, which has no API; the zone is not assigned to the sub-user",
    ),
    docs: "https://www.cloudns.net/wiki/article/42/",
    credential_page: Some("https://www.cloudns.net/api-settings/"),
    fields: &[
        AccountField::plain(
            "auth_id",
            "the ID of an API user, found under API & Resellers; the API needs a paid plan",
        )
        .one_of(FieldChoice::Usual),
        AccountField::plain("sub_auth_id", "the ID of an API sub-user, instead of `auth_id`")
            .one_of(FieldChoice::Alternative),
        AccountField::plain("sub_auth_user", "the name of an API sub-user, instead of `auth_id`")
            .one_of(FieldChoice::Alternative),
        AccountField::secret("auth_password", "the password of the API user"),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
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
                request.parameter(word, user);
            }
            request.parameter("auth-password", account.value("auth_password"));
        }),
        refusal,
        nearest_ttl: |ttl| nearest(&TTLS, ttl),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ask("list-zones").field("page", page_number(query.page)).field("rows-per-page", PAGE)
        },
        read: ZoneListReader::Names { list: "", name: "/name", next: NextPage::ByNumber(PAGE) },
    }),
    list_records: records_request,
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            with_record(of_zone("add-record", new).field("record-type", new.rtype()), new)
        },
        update: |new, item| {
            let request = with_record(of_zone("mod-record", new).field("record-id", &item.id), new);
            Some(request.optional_field("geodns-code", item.json.optional_text(LOCATION)))
        },
        delete: |query, item| of_zone("delete-record", query).field("record-id", &item.id),
    }),
};

/// The page size for zones.
const PAGE: usize = 100;

/// The allowed TTLs in seconds.
const TTLS: [u32; 13] = [
    60, 300, 900, 1800, 3600, 21_600, 43_200, 86_400, 172_800, 259_200, 604_800, 1_209_600,
    2_592_000,
];

/// The field with the `GeoDNS` location of a record.
const LOCATION: &str = "/geodns-location-code";

/// The kinds of API users: the account's field and the API's parameter.
const USERS: [(&str, &str); 3] =
    [("auth_id", "auth-id"), ("sub_auth_id", "sub-auth-id"), ("sub_auth_user", "sub-auth-user")];

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Relative("/host"),
    value: "/record",
    details: |record, json| {
        record
            .on_line(json.optional_text(LOCATION), "DEFAULT")
            .disabled_if(json.number("/status") == Some(0))
    },
    ..RecordPointers::DEFAULT
};

fn ask(action: &str) -> ApiRequest {
    ApiRequest::post_form(format!("/dns/{action}.json"))
}

fn of_zone(action: &str, query: &RecordQuery<'_>) -> ApiRequest {
    ask(action).field("domain-name", &query.zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if response.json.is_null() {
        let strange = || ApiRefusal::new(FaultClass::Unexpected, error_message(response));
        return Some(ApiRefusal::from_status(response).unwrap_or_else(strange));
    }
    if !response.has_text("/status", "Failed") {
        return ApiRefusal::from_status(response);
    }
    let output = response.text_or_empty("/statusDescription");
    let has = |word: &str| output.to_ascii_lowercase().contains(word);
    if has("access to the http api") {
        return Some(ApiRefusal::new(FaultClass::Denied, output).explained(
            "the plan of this ClouDNS account does not include the API",
            "switch to a paid plan at ClouDNS",
        ));
    }
    let class = if has("authentication") || has("not authorized") || has("access denied") {
        FaultClass::Denied
    } else if has("missing domain-name") {
        FaultClass::NoSuchZone
    } else if has("record-id") {
        FaultClass::NoSuchName
    } else if has("request") && (has("limit") || has("per second")) {
        FaultClass::RateLimited
    } else {
        FaultClass::Invalid
    };
    Some(ApiRefusal::new(class, output))
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    // The API ignores an empty filter.
    let host = Some(query.relative_name("")).filter(|host| !host.is_empty());
    of_zone("records", query).field("type", query.rtype()).optional_field("host", host)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let records: Vec<&Value> = match &response.json {
        Value::Object(records) => records.values().collect(),
        Value::Array(none) if none.is_empty() => Vec::new(),
        _ => return Err("the list of records is not a JSON object".into()),
    };
    RECORD.read_records(records, query)
}

fn with_record(request: ApiRequest, new: &NewRecord<'_>) -> ApiRequest {
    request
        .field("host", new.relative_name(""))
        .field("record", new.value)
        .field("ttl", new.ttl_text())
}
