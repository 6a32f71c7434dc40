//! Porkbun: <https://porkbun.com/api/json/v3/documentation>.
//!
//! Every request is a POST with the keys in its body. Users must enable API access for each zone on Porkbun's
//! website. If an update contains no notes, the existing ones are kept. Most failures have status 400. The field
//! `code` shows the cause, or what the user has to do is in `next_action`.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "porkbun",
    name: "Porkbun",
    types: ADDRESSES_AND_TEXT,
    min_ttl: 600,
    docs: "https://porkbun.com/api/json/v3/documentation",
    credential_page: Some("https://porkbun.com/account/api"),
    fields: &[
        AccountField::secret(
            "api_key",
            "an API key, which starts with `pk1_`; API access must be enabled for the domain",
        ),
        AccountField::secret("secret_api_key", "the secret of the API key, which starts with `sk1_`"),
    ],
    evidence: ProviderTestEvidence::Recorded("2024"),
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.porkbun.com/api/json/v3",
    host_names: HostNameFormat::Unused,
    texts: TextFormat::Plain,
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            if let RequestBody::Json(body) = &mut request.body {
                body["apikey"] = account.value("api_key").into();
                body["secretapikey"] = account.value("secret_api_key").into();
            }
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::post("/domain/listAll", json!({ "start": query.page.unwrap_or("0") })),
        read: ZoneListReader::Json {
            list: "/domains",
            id: "/domain",
            name: "/domain",
            next: NextPage::ByOffset(PAGE),
        },
    }),
    records: RecordList {
        request: |query| ApiRequest::post(format!("/dns/retrieve/{}", query.zone.id), json!({})),
        read: RecordListReader::Json { list: "/records", item: RECORD, next: NextPage::None },
    },
    writes: ApiWrites::Records(RecordWrites {
        create: |new| ApiRequest::post(format!("/dns/create/{}", new.zone.id), record(new)),
        update: |new, item| {
            Some(ApiRequest::post(format!("/dns/edit/{}/{}", new.zone.id, item.id), record(new)))
        },
        delete: |query, item| {
            ApiRequest::post(format!("/dns/delete/{}/{}", query.zone.id, item.id), json!({}))
        },
    }),
};

/// The page size for zones.
const PAGE: usize = 1000;

const RECORD: RecordPointers =
    RecordPointers { name: JsonNamePointer::Absolute("/name"), value: "/content", ..RecordPointers::DEFAULT };

fn record(new: &NewRecord<'_>) -> Value {
    let name = new.relative_name("");
    json!({ "name": name, "type": new.rtype(), "content": new.value, "ttl": new.ttl_text() })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let status = response.json.optional_text("/status");
    let refusal = match ApiRefusal::from_status(response) {
        None if status == Some("SUCCESS") => return None,
        None => ApiRefusal::new(FaultClass::Unexpected, error_message(response)),
        Some(refusal) => refusal,
    };
    let code = response.json.optional_text("/code").unwrap_or_default();
    let class = match (code, response.json.optional_text("/next_action/type")) {
        ("API_ACCESS_DISABLED" | "DOMAIN_NOT_ALLOWED", _) => FaultClass::Denied,
        ("DOMAIN_NOT_FOUND" | "INVALID_DOMAIN", _) => FaultClass::NoSuchZone,
        ("RATE_LIMIT_EXCEEDED", _) => FaultClass::RateLimited,
        // A number can follow.
        _ if code.starts_with("INVALID_API_KEYS") => FaultClass::Denied,
        (_, Some("authenticate" | "enable_setting")) => FaultClass::Denied,
        _ => refusal.class,
    };
    let refusal = ApiRefusal { class, ..refusal };
    Some(if code.is_empty() { refusal } else { refusal.with_code(code) })
}
