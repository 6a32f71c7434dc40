//! Volcengine TrafficRoute DNS (2018-08-01): <https://www.volcengine.com/docs/6758/155086>.
//!
//! All requests use the same path, and the query contains the action. The IDs of zones are numbers,
//! and those of records are strings. The minimum TTL is 600 in the free edition and lower in paid
//! ones. An update without line, weight or remark would reset them.

use crate::rest::prelude::*;
use crate::rest::sign::volcengine;

const INFO: ProviderInfo = ProviderInfo {
    id: "volcengine",
    name: "Volcengine TrafficRoute DNS",
    min_ttl: 600,
    min_ttl_kind: MinTtlKind::PerAccount,
    docs: "https://www.volcengine.com/docs/6758/155086",
    credential_page: Some("https://console.volcengine.com/iam/keymanage/"),
    fields: &[
        AccountField::plain(
            "access_key",
            "the access key ID of a user with the policy TrafficRouteFullAccess",
        )
        .also_from_env(&["VOLC_ACCESSKEY"]),
        AccountField::secret("secret_key", "the secret access key of the user")
            .also_from_env(&["VOLC_SECRETKEY"]),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://open.volcengineapi.com",
    api: RestApi {
        auth: ApiAuth::Signature(volcengine::sign, "access_key", "secret_key"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByAsciiRequest(|_, name| {
            action(Method::GET, "ListZones").query("Key", name).query("SearchMode", "exact")
        }),
        request: |query| action(Method::GET, "ListZones").paged(PAGES, query.page),
        read: ZoneListReader::CustomArray {
            list: |response| listed(response, "ResponseMetadata", "/Result/Zones"),
            id: "/ZID",
            name: "/ZoneName",
            next: PAGES.next,
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomArray {
        list: |response| listed(response, "Result", "/Result/Records"),
        item: RECORD,
        next: PAGES.next,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let body = record(new).with("ZID", number(new.zone)).with("Line", "default");
            action(Method::POST, "CreateRecord").json(body)
        },
        update: |new, item| {
            let body = record(new).with_members_of(&item.json, &["Line", "Weight", "Remark"]);
            Some(action(Method::POST, "UpdateRecord").json(body.with("RecordID", &*item.id)))
        },
        delete: |_, item| action(Method::POST, "DeleteRecord").json(json!({ "RecordID": item.id })),
    }),
};

const PAGES: Paging = Paging::by_number(("PageSize", 500), "PageNumber");

const RECORD: RecordPointers = RecordPointers {
    id: Some("/RecordID"),
    rtype: "/Type",
    name: JsonNamePointer::Relative("/Host"),
    value: "/Value",
    ttl: Some("/TTL"),
    details: |record, json| {
        record.on_line(json.optional_text("/Line"), "default").disabled_if(json.is_false("/Enable"))
    },
    ..RecordPointers::DEFAULT
};

fn action(method: Method, name: &str) -> ApiRequest {
    ApiRequest::new(method, "/").query("Action", name).query("Version", "2018-08-01")
}

/// The ID of a zone as a number, which the API requires.
fn number(zone: &ProviderZone) -> Value {
    zone.id.parse::<u64>().map_or(Value::Null, Value::from)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let Some(code) = response.optional_text("/ResponseMetadata/Error/Code") else {
        return ApiRefusal::from_status(response);
    };
    let by_status =
        ApiRefusal::from_status(response).map_or(FaultClass::Invalid, |refusal| refusal.class);
    let has = |words: &[&str]| words.iter().any(|word| code.contains(word));
    let class = if has(&["Signature", "AccessKey", "AccessDenied", "Credential", "SecurityToken"]) {
        FaultClass::Denied
    } else if has(&["FlowLimit", "Throttl", "TooManyRequests"]) {
        FaultClass::RateLimited
    } else if has(&["InternalError", "ServiceUnavailable", "InternalServiceError"]) {
        FaultClass::Unavailable
    } else {
        by_status
    };
    let output = response.text_or_empty("/ResponseMetadata/Error/Message");
    Some(ApiRefusal::new(class, output).with_code(code))
}

/// The items of a list, which is missing if nothing matches. The response must contain the object
/// `required`.
fn listed<'a>(
    response: &'a ApiResponse,
    required: &str,
    at: &str,
) -> Result<&'a [Value], InvalidResponse> {
    if !response.json[required].is_object() {
        return Err(InvalidResponse(format!("there is no `{required}`")));
    }
    Ok(response.items_or_empty(at))
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    action(Method::GET, "ListRecords")
        .query("ZID", &query.zone.id)
        .query("Host", query.relative_name("@"))
        .query("Type", query.key.rtype)
        .query("SearchMode", "exact")
        .paged(PAGES, query.page)
}

fn record(new: &NewRecord<'_>) -> Value {
    json!({
        "Host": new.relative_name("@"), "Type": new.rtype(), "Value": new.value, "TTL": new.ttl
    })
}
