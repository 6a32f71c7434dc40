//! DNSPod's own API: <https://docs.dnspod.cn/api/>.
//!
//! Requests are forms that contain the token, and the `User-Agent` header must contain an e-mail
//! address. Every response has HTTP status 200 and a code. If a name has no records, the code
//! is 10. The minimum TTL is 600 in the free edition and lower in paid ones. An update without line
//! or weight would reset them.
//!
//! The action `Record.Ddns`, which other clients use, leaves a TTL of 10 even in the free edition
//! (<https://github.com/kkkgo/dnspod-ddns-with-bashshell/issues/15>). An update cannot keep a TTL
//! that the edition does not allow (<https://github.com/netcccyun/dnsmgr/issues/271>).
//!
//! The codes for a wrong token start at 10001
//! (<https://github.com/acmesh-official/acme.sh/issues/4651>).

use crate::rest::prelude::*;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "dnspod",
    name: "DNSPod",
    min_ttl: 600,
    min_ttl_kind: MinTtlKind::PerAccount,
    note: Some(
        "this is DNSPod's old API; the provider `tencentcloud` uses its successor, with other \
         credentials",
    ),
    usual_mistakes: Some(
        "the token lacks its ID and the comma; a Tencent Cloud API key is used instead of a DNSPod \
         token",
    ),
    docs: "https://docs.dnspod.cn/api/",
    credential_page: Some("https://console.dnspod.cn/account/token/token"),
    fields: &[
        AccountField::secret(
            "login_token",
            "a DNSPod token in the form ID,TOKEN, created under API Keys, DNSPod Token (not a \
             Tencent Cloud API key)",
        )
        .also_from_env(&["DNSPOD_API_KEY"]),
        AccountField::plain(
            "contact_email",
            "an e-mail address for questions about this client, without which DNSPod may block the \
             account",
        )
        .optional(),
    ],
    evidence: ProviderTestEvidence::Recorded("2016; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dnsapi.cn",
    api: RestApi {
        auth: ApiAuth::Custom(authorize),
        refusal,
        rate_limit_delay: |response, _| {
            (code(response) == Some(TOO_MANY_FAILED_LOGINS)).then_some(LOGIN_BLOCK)
        },
        ttl_raising: TtlRaising::AfterCode(TTL_BELOW_LIMIT),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByAsciiRequest(|_, name| {
            action("Domain.List").field("keyword", name).field("length", PAGE)
        }),
        request: |query| paged(action("Domain.List"), query.page),
        read: ZoneListReader::Json {
            list: "/domains",
            id: "/id",
            name: "/name",
            next: NextPage::ByOffset(PAGE),
        },
    }),
    list_records: |query| paged(with_name(of_zone("Record.List", query), query), query.page),
    read_records: RecordListReader::CustomArray {
        list: |response| {
            if code(response) == Some("10") { Ok(&[]) } else { response.items("/records") }
        },
        item: RECORD,
        next: NextPage::ByOffset(PAGE),
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| of_zone("Record.Remove", query).field("record_id", &item.id),
    }),
};

/// The page size for zones and records.
const PAGE: usize = 3000;

/// The ID of the default line.
const DEFAULT_LINE: &str = "0";

/// Its names, for responses without IDs.
const DEFAULT_LINE_NAMES: [&str; 2] = ["默认", "Default"];

const RECORD: RecordPointers = RecordPointers {
    value: "/value",
    details: |record, json| {
        let name = json.optional_text("/line").filter(|name| !DEFAULT_LINE_NAMES.contains(name));
        let is_disabled = json.has_text("/enabled", "0");
        record
            .on_line(json.optional_text("/line_id").or(name), DEFAULT_LINE)
            .disabled_if(is_disabled)
    },
    ..RecordPointers::DEFAULT
};

fn action(name: &str) -> ApiRequest {
    ApiRequest::post_form(format!("/{name}"))
}

fn of_zone(name: &str, query: &RecordQuery<'_>) -> ApiRequest {
    action(name).field("domain_id", &query.zone.id)
}

fn with_name(request: ApiRequest, query: &RecordQuery<'_>) -> ApiRequest {
    request.field("sub_domain", query.relative_name("@")).field("record_type", query.rtype())
}

fn paged(request: ApiRequest, page: Option<&str>) -> ApiRequest {
    request.field("offset", page_offset(page)).field("length", PAGE)
}

/// The code for a TTL that the account's edition does not allow.
const TTL_BELOW_LIMIT: &str = "32";
/// The code of the response to a blocked account.
const TOO_MANY_FAILED_LOGINS: &str = "-8";
/// How long an account is blocked after too many failed logins.
const LOGIN_BLOCK: Duration = Duration::from_hours(1);

fn code(response: &ApiResponse) -> Option<&str> {
    response.optional_text("/status/code")
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, _signing: &SigningContext<'_>) {
    if let Some(contact) = account.find_value("contact_email") {
        request.header("user-agent", format!("dynflare/{} ({contact})", env!("CARGO_PKG_VERSION")));
    }
    request.parameter("login_token", account.value("login_token"));
    request.parameter("format", "json");
    request.parameter("lang", "en");
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let Some(code) = code(response) else {
        return Some(ApiRefusal::from_unknown_format(response));
    };
    let class = match code {
        "1" | "10" => return None,
        "-1" | "-3" | "-4" | "-7" | "-85" | "83" | "85" | "10001" | "10002" | "10003" | "10004" => {
            FaultClass::Denied
        }
        "-2" | TOO_MANY_FAILED_LOGINS => FaultClass::RateLimited,
        "-15" => FaultClass::Barred,
        // 9: the list of zones is empty, or the zone belongs to another account.
        "6" | "7" | "9" => FaultClass::NoSuchZone,
        "8" => FaultClass::NoSuchName,
        "3" | "-99" => FaultClass::Unavailable,
        _ => FaultClass::Invalid,
    };
    let output = response.text_or_empty("/status/message");
    let refusal = ApiRefusal::new(class, output).with_code(code);
    if code == TOO_MANY_FAILED_LOGINS {
        return Some(refusal.explained(
            "DNSPod has rejected your credentials too often, and blocks the account for a while",
            "check that `login_token` is valid",
        ));
    }
    Some(refusal)
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    with_name(of_zone("Record.Create", new), new)
        .field("record_line_id", DEFAULT_LINE)
        .field("value", new.value)
        .field("ttl", new.ttl_text())
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let (line_key, line) =
        match (item.json.optional_text("/line_id"), item.json.optional_text("/line")) {
            (Some(line), _) => ("record_line_id", line),
            (None, Some(line)) => ("record_line", line),
            (None, None) => ("record_line_id", DEFAULT_LINE),
        };
    with_name(of_zone("Record.Modify", new).field("record_id", &item.id), new)
        .field(line_key, line)
        .field("value", new.value)
        .field("ttl", new.ttl_text())
        .optional_field("weight", item.json.number("/weight"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_net::http::HttpResponse;
    use dynflare_net::http::header::HeaderMap;

    #[test]
    fn distinguishes_blocked_accounts_and_zones_of_others() {
        let class_and_delay = |code: &str| {
            let body = format!(r#"{{"status":{{"code":"{code}","message":"text"}}}}"#).into_bytes();
            let response =
                ApiResponse::new(HttpResponse { status: 200, headers: HeaderMap::new(), body });

            (
                refusal(&response).map(|refusal| refusal.class),
                (ROW.api.rate_limit_delay)(&response, Timestamp::EPOCH),
            )
        };
        let hour = Some(Duration::from_secs(3600));
        assert_eq!(class_and_delay("-8"), (Some(FaultClass::RateLimited), hour));
        assert_eq!(class_and_delay("-2"), (Some(FaultClass::RateLimited), None));
        assert_eq!(class_and_delay("9"), (Some(FaultClass::NoSuchZone), None));
        assert_eq!(class_and_delay("10"), (None, None));
    }

    #[test]
    fn a_block_after_failed_logins_names_the_credentials() {
        let body = br#"{"status":{"code":"-8","message":"text"}}"#.to_vec();
        let response =
            ApiResponse::new(HttpResponse { status: 200, headers: HeaderMap::new(), body });

        assert_eq!(
            refusal(&response).and_then(|refusal| refusal.cause),
            Some(
                "DNSPod has rejected your credentials too often, and blocks the account for a while"
            )
        );
    }
}
