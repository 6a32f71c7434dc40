//! Tencent Cloud's API 3.0 for DNSPod (2021-03-23): <https://cloud.tencent.com/document/api/1427>.
//!
//! Every response has HTTP status 200. If a request fails, `Response/Error` contains a code. This
//! also applies to empty lists. The minimum TTL is 600 in the free edition and lower in paid ones.
//! An update without line, weight or remark would reset them. As with the old API
//! ([`dnspod`](super::dnspod)), a record can have a TTL that its edition does not allow.

use crate::rest::prelude::*;
use crate::rest::sign::tc3;

const INFO: ProviderInfo = ProviderInfo {
    id: "tencentcloud",
    name: "Tencent Cloud DNSPod",
    min_ttl: 600,
    min_ttl_kind: MinTtlKind::PerAccount,
    // The documented limit for each action.
    rates: &[RequestRate::requests(20, 1)],
    docs: "https://cloud.tencent.com/document/product/1427/56153",
    credential_page: Some("https://console.cloud.tencent.com/cam/capi"),
    fields: KEY,
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dnspod.tencentcloudapi.com",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, signing| {
            sign(account, "dnspod", request, signing);
        }),
        refusal: read_refusal,
        ttl_raising: TtlRaising::AfterCode("LimitExceeded.RecordTtlLimit"),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByAsciiRequest(|_, name| {
            action("DescribeDomainList", json!({ "Keyword": name.as_str(), "Limit": PAGE }))
        }),
        request: |query| {
            action(
                "DescribeDomainList",
                json!({ "Offset": page_offset(query.page), "Limit": PAGE }),
            )
        },
        read: ZoneListReader::CustomArray {
            list: |response| listed(response, "/Response/DomainList"),
            id: "/Name",
            name: "/Name",
            next: NextPage::ByOffset(PAGE),
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomArray {
        list: |response| listed(response, "/Response/RecordList"),
        item: RECORD,
        next: NextPage::ByOffset(PAGE),
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            let body = json!({ "Domain": query.zone.id, "RecordId": item.json["RecordId"] });
            action("DeleteRecord", body)
        },
    }),
};

/// The fields of a Tencent Cloud account.
pub(super) const KEY: &[AccountField] = &[
    AccountField::plain(
        "secret_id",
        "the SecretId of an API key, found under Access Management, API Keys",
    )
    .also_from_env(&["TENCENTCLOUD_SECRET_ID"]),
    AccountField::secret("secret_key", "the SecretKey of the API key")
        .also_from_env(&["TENCENTCLOUD_SECRET_KEY"]),
    AccountField::secret("session_token", "the security token, only for temporary credentials")
        .optional()
        .also_from_env(&["TENCENTCLOUD_SESSION_TOKEN"]),
];

/// The page size for zones and records.
const PAGE: usize = 3000;

/// The ID of the default line.
const DEFAULT_LINE: &str = "0";

const RECORD: RecordPointers = RecordPointers {
    id: Some("/RecordId"),
    rtype: "/Type",
    name: JsonNamePointer::Relative("/Name"),
    value: "/Value",
    ttl: Some("/TTL"),
    details: |record, json| {
        let is_disabled = json.has_text("/Status", "DISABLE");
        record.on_line(json.optional_text("/LineId"), DEFAULT_LINE).disabled_if(is_disabled)
    },
    ..RecordPointers::DEFAULT
};

fn action(name: &str, body: Value) -> ApiRequest {
    ApiRequest::post("/", body)
        .with_header("x-tc-action", name)
        .with_header("x-tc-version", "2021-03-23")
}

/// Signs a request to one of Tencent Cloud's services.
pub(super) fn sign(
    account: &ProviderAccount,
    service: &str,
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
) {
    if let Some(token) = account.find_value("session_token") {
        request.header("x-tc-token", token);
    }
    tc3::sign(request, signing, (account.value("secret_id"), account.value("secret_key")), service);
}

/// Interprets the error code of a Tencent Cloud service. Codes that start with an entry of `zone`
/// are about the zone, and those that start with an entry of `record` are about the record.
pub(super) fn refusal(
    response: &ApiResponse,
    zone: &[&str],
    record: &[&str],
) -> Option<ApiRefusal> {
    let Some(response) = response.json.get("Response") else {
        return Some(ApiRefusal::from_unknown_format(response));
    };
    let code = response.optional_text("/Error/Code")?;
    let starts = |words: &[&str]| words.iter().any(|word| code.starts_with(word));
    let class = if starts(zone) {
        FaultClass::NoSuchZone
    } else if starts(record) {
        FaultClass::NoSuchName
    } else if starts(&[
        "AuthFailure",
        "UnauthorizedOperation",
        "FailedOperation.LoginAreaNotAllowed",
    ]) {
        FaultClass::Denied
    } else if starts(&["RequestLimitExceeded"]) || code.contains("FrequencyLimit") {
        FaultClass::RateLimited
    } else if starts(&["InternalError", "ResourceUnavailable"]) {
        FaultClass::Unavailable
    } else {
        FaultClass::Invalid
    };
    Some(ApiRefusal::new(class, response.text_or_empty("/Error/Message")).with_code(code))
}

fn read_refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    // These codes stand for an empty list.
    let code = response.text_or_empty("/Response/Error/Code");
    if ["ResourceNotFound.NoDataOfRecord", "ResourceNotFound.NoDataOfDomain"].contains(&code) {
        return None;
    }
    if code == "InvalidParameter.DomainRecordExist" {
        return Some(ApiRefusal::new(FaultClass::Unconfirmed, "").with_code(code).explained(
            "the record exists, but Tencent Cloud does not list it yet",
            "run it again; a new record can be missing from lists for 30 seconds",
        ));
    }
    let zone = [
        "InvalidParameterValue.DomainNotExists",
        "InvalidParameter.DomainIdInvalid",
        "FailedOperation.NotDomainOwner",
    ];
    refusal(response, &zone, &["InvalidParameter.RecordIdInvalid", "ResourceNotFound"])
}

/// The items of a list. The API reports an empty one as an error.
fn listed<'a>(response: &'a ApiResponse, at: &str) -> Result<&'a [Value], InvalidResponse> {
    if response.optional_text("/Response/Error/Code").is_some() {
        return Ok(&[]);
    }
    response.items(at)
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let body = json!({
        "Domain": query.zone.id, "SubDomain": query.relative_name("@"),
        "RecordType": query.rtype(),
        "Offset": page_offset(query.page), "Limit": PAGE,
    });
    action("DescribeRecordList", body)
}

fn record(new: &NewRecord<'_>) -> Value {
    json!({
        "Domain": new.zone.id,
        "SubDomain": new.relative_name("@"),
        "RecordType": new.rtype(),
        "Value": new.value,
        "TTL": new.ttl,
    })
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let body = record(new).with("RecordLine", "默认").with("RecordLineId", DEFAULT_LINE);
    action("CreateRecord", body)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let body = record(new)
        .with("RecordId", item.json["RecordId"].clone())
        .with_optional("RecordLine", item.json["Line"].clone())
        .with_optional("RecordLineId", item.json["LineId"].clone())
        .with_members_of(&item.json, &["Weight", "Remark"]);
    action("ModifyRecord", body)
}
