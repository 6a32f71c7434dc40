//! Amazon Lightsail DNS:
//! <https://docs.aws.amazon.com/lightsail/2016-11-28/api-reference/API_GetDomain.html>, with AWS
//! Signature Version 4.
//!
//! Every request is a POST with JSON, and a header contains the action. All DNS requests use the
//! region us-east-1. Entries have no TTL. The field `__type` contains the error. An alias entry
//! points to a load balancer or another resource, and excludes other entries with its name and
//! type.

use crate::rest::prelude::*;
use crate::rest::sign::sigv4;

const INFO: ProviderInfo = ProviderInfo {
    id: "lightsail",
    name: "Amazon Lightsail",
    source_operator: Some("amazon"),
    attributes: &[],
    docs: "https://docs.aws.amazon.com/lightsail/2016-11-28/api-reference/API_GetDomain.html",
    credential_page: Some("https://console.aws.amazon.com/iam/home?#/users"),
    fields: &[
        AccountField::secret(
            "secret_access_key",
            "the secret access key; it needs the permissions lightsail:GetDomains, GetDomain, \
             CreateDomainEntry, UpdateDomainEntry and DeleteDomainEntry",
        )
        .also_from_env(&["AWS_SECRET_ACCESS_KEY"]),
        AccountField::plain("access_key_id", "the access key ID")
            .also_from_env(&["AWS_ACCESS_KEY_ID"]),
        AccountField::secret("session_token", "the session token, only for temporary credentials")
            .optional()
            .also_from_env(&["AWS_SESSION_TOKEN"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://lightsail.us-east-1.amazonaws.com",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Custom(|account, request, signing| {
            sigv4::sign(request, signing, account, ("us-east-1", "lightsail"));
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            call("GetDomains", &query.page.map_or(json!({}), |page| json!({ "pageToken": page })))
        },
        read: ZoneListReader::Names {
            list: "/domains",
            name: "/name",
            next: NextPage::AtPointer("/nextPageToken"),
        },
    }),
    list_records: |query| call("GetDomain", &json!({ "domainName": query.zone.id })),
    read_records: RecordListReader::Json {
        list: "/domain/domainEntries",
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| change("CreateDomainEntry", new, &entry(new)),
        update: |new, item| {
            let entry = entry(new).with("id", &*item.id);
            Some(change("UpdateDomainEntry", new, &entry))
        },
        delete: |query, item| change("DeleteDomainEntry", query, &item.json),
    }),
};

const RECORD: RecordPointers = RecordPointers {
    value: "/target",
    ttl: None,
    details: |record, json| {
        if json.is_true("/isAlias") {
            ApiRecord { state: RecordWritability::Exclusive, ..record }
        } else {
            record
        }
    },
    ..RecordPointers::WITH_FULL_NAME
};

fn call(action: &str, body: &Value) -> ApiRequest {
    let body = RequestBody::Text("application/x-amz-json-1.1", body.to_string());
    let target = format!("Lightsail_20161128.{action}");
    ApiRequest::new(Method::POST, "/").body(body).with_header("x-amz-target", target)
}

fn change(action: &str, query: &RecordQuery<'_>, entry: &Value) -> ApiRequest {
    call(action, &json!({ "domainName": query.zone.id, "domainEntry": entry }))
}

fn entry(new: &NewRecord<'_>) -> Value {
    json!({
        "name": new.full_name(), "type": new.rtype(), "target": new.value, "isAlias": false
    })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let name = response.optional_text("/__type").and_then(|name| name.rsplit('#').next());
    let class = match name {
        Some("NotFoundException") => FaultClass::NoSuchName,
        Some(
            "AccessDeniedException"
            | "UnauthenticatedException"
            | "UnrecognizedClientException"
            | "InvalidSignatureException"
            | "ExpiredTokenException",
        ) => FaultClass::Denied,
        Some("ThrottlingException") => FaultClass::RateLimited,
        Some("ServiceException") => FaultClass::Unavailable,
        _ => refusal.class,
    };
    Some(refusal.with_class(class).with_optional_code(name))
}
