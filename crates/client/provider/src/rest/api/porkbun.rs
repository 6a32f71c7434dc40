//! Porkbun: <https://porkbun.com/api/json/v3/documentation>.
//!
//! Every request is a POST with the keys in its body. Users must enable API access for each zone on
//! Porkbun's website. If an update contains no notes, the existing ones are kept. Most failures
//! have status 400. The field `code` shows the cause, or what the user has to do is in
//! `next_action`. The codes are from Porkbun's API description
//! (<https://github.com/david1gp/porkbun-client/blob/4718b332/spec/porkbun-openapi.json>).
//!
//! A new domain has an ALIAS record for a parking page, which conflicts with addresses. If other
//! name servers serve a domain, requests still succeed, and only `warnings` shows that they have no
//! effect.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "porkbun",
    name: "Porkbun",
    min_ttl: 600,
    // According to its API description of 2026.
    rates: &[RequestRate::requests(20, 2)],
    docs: "https://porkbun.com/api/json/v3/documentation",
    credential_page: Some("https://porkbun.com/account/api"),
    fields: &[
        AccountField::secret(
            "api_key",
            "an API key, which starts with `pk1_`; allow all IP addresses for it, and enable API \
             access for the domain",
        ),
        AccountField::secret(
            "secret_api_key",
            "the secret of the API key, which starts with `sk1_`",
        ),
    ],
    usual_mistakes: Some(
        "API access is not enabled for the domain; the key only allows certain IP addresses; the \
         ALIAS record for the parking page still exists",
    ),
    evidence: ProviderTestEvidence::Recorded("2024"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.porkbun.com/api/json/v3",
    api: RestApi {
        auth: ApiAuth::Parameters(&[("apikey", "api_key"), ("secretapikey", "secret_api_key")]),
        refusal,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ApiRequest::post("/domain/listAll", json!({ "start": query.page.unwrap_or("0") }))
        },
        read: ZoneListReader::Names {
            list: "/domains",
            name: "/domain",
            next: NextPage::ByOffset(PAGE),
        },
    }),
    list_records: |query| ApiRequest::post(format!("/dns/retrieve/{}", query.zone.id), json!({})),
    read_records: RecordListReader::Json { list: "/records", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Custom {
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
    RecordPointers { alias_types: &["ALIAS"], ..RecordPointers::WITH_FULL_NAME };

fn record(new: &NewRecord<'_>) -> Value {
    let name = new.relative_name("");
    json!({ "name": name, "type": new.rtype(), "content": new.value, "ttl": new.ttl_text() })
}

struct Extras;

impl ApiExtras for Extras {
    /// The format of warnings is not documented.
    fn ineffective_zone_fault(&self, response: &ApiResponse) -> Option<Fault> {
        let text = response.json.get("warnings")?.to_string().to_ascii_lowercase();
        if !["nameserver", "name server", "cloudflare"].iter().any(|word| text.contains(word)) {
            return None;
        }

        let cause = "records at Porkbun have no effect, because the domain uses other name servers";
        Some(Fault::invalid(cause).with_hint(
            "use the provider that runs these name servers, or switch the domain to Porkbun's name \
             servers",
        ))
    }
}

/// The cause and the hint, if a setting at Porkbun blocks a valid key.
fn restriction(code: &str) -> Option<(&'static str, &'static str)> {
    Some(match code {
        "API_ACCESS_DISABLED" => (
            "API access is disabled for this domain at Porkbun",
            "enable API access in the details of the domain on Porkbun's website",
        ),
        "IP_NOT_ALLOWED" => (
            "Porkbun does not accept the API key from this machine's IP address",
            "allow all IP addresses for the key at https://porkbun.com/account/api, because yours \
             can change",
        ),
        "DOMAIN_NOT_ALLOWED" => (
            "Porkbun does not accept the API key for this domain",
            "allow this domain for the key at https://porkbun.com/account/api",
        ),
        "INSUFFICIENT_SCOPE" => (
            "the API key lacks a permission at Porkbun",
            "change the permissions of the key at https://porkbun.com/account/api, so that it can \
             list domains and change DNS records",
        ),
        _ => return None,
    })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let status = response.optional_text("/status");
    let refusal = match ApiRefusal::from_status(response) {
        None if status == Some("SUCCESS") => return None,
        None => ApiRefusal::new(FaultClass::Unexpected, error_message(response)),
        Some(refusal) => refusal,
    };
    let code = response.text_or_empty("/code");
    if let Some((cause, hint)) = restriction(code) {
        return Some(refusal.with_class(FaultClass::Denied).with_code(code).explained(cause, hint));
    }

    let class = match (code, response.optional_text("/next_action/type")) {
        ("DOMAIN_NOT_FOUND" | "INVALID_DOMAIN", _) => FaultClass::NoSuchZone,
        ("RATE_LIMIT_EXCEEDED", _) => FaultClass::RateLimited,
        ("DUPLICATE_RECORD", _) => FaultClass::Unconfirmed,
        // A number can follow.
        _ if code.starts_with("INVALID_API_KEYS") => FaultClass::Denied,
        (_, Some("authenticate" | "enable_setting")) => FaultClass::Denied,
        _ => refusal.class,
    };
    Some(refusal.with_class(class).with_code(code))
}
