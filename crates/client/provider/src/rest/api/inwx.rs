//! INWX DomRobot: <https://www.inwx.de/en/help/apidoc>.
//!
//! The API uses JSON-RPC with a session cookie. If the account has a second factor, a one-time
//! password must unlock the session after the login. It only works once. Names are absolute. The
//! result codes are those of EPP (RFC 5730 §3) with some additions. A request without a session
//! results in 2002.
//!
//! Without the one-time password, the login succeeds and the next request is refused
//! (<https://github.com/inwx/terraform-provider-inwx/issues/6>).

use crate::rest::prelude::*;
use crate::rest::sign::totp;
use dynflare_core::Timestamp;

const INFO: ProviderInfo = ProviderInfo {
    id: "inwx",
    name: "INWX",
    min_ttl: 300,
    usual_mistakes: Some(
        "the account uses two-factor authentication, and `totp_secret` is not set",
    ),
    docs: "https://www.inwx.de/en/help/apidoc",
    credential_page: Some("https://www.inwx.de/en/account"),
    fields: &[
        AccountField::plain(
            "username",
            "the user name of the account, or of a sub-account with the role for name servers; \
             two-factor authentication also needs `totp_secret`",
        ),
        AccountField::secret("password", "the password of the account"),
        AccountField::secret(
            "totp_secret",
            "the Base32 secret for two-factor authentication, if the account uses it",
        )
        .optional()
        .also_from_env(&["INWX_SHARED_SECRET"]),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.domrobot.com",
    api: RestApi {
        credential_error: |account| {
            let key = account.find_value("totp_secret")?;
            totp::code(key, Timestamp::EPOCH)
                .is_none()
                .then_some("`totp_secret` is not valid Base32")
        },
        auth: ApiAuth::SessionHeader("cookie"),
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: read_session,
        }),
        refusal,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            method(
                "nameserver.list",
                &json!({ "page": page_number(query.page), "pagelimit": PAGE }),
            )
        },
        read: ZoneListReader::Names {
            list: "/resData/domains",
            name: "/domain",
            next: NextPage::ByNumber(PAGE),
        },
    }),
    list_records: |query| {
        let params = json!({
            "domain": query.zone.id, "name": query.full_name(), "type": query.rtype(),
        });
        method("nameserver.info", &params)
    },
    read_records: RecordListReader::CustomArray {
        list: |response| {
            response.text("/resData/domain")?;
            // The field is missing if no record matches.
            Ok(response.items_or_empty("/resData/record"))
        },
        item: RecordPointers::WITH_FULL_NAME,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| {
            let params = json!({ "id": item.json["id"], "content": new.value, "ttl": new.ttl });
            Some(method("nameserver.updateRecord", &params))
        },
        delete: |_, item| method("nameserver.deleteRecord", &json!({ "id": item.json["id"] })),
    }),
};

/// The page size for zones.
const PAGE: usize = 100;

/// The name of the session cookie.
const COOKIE: &str = "domrobot=";

fn method(name: &str, params: &Value) -> ApiRequest {
    ApiRequest::post("/jsonrpc/", json!({ "method": name, "params": params }))
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let params = json!({ "user": account.value("username"), "pass": account.value("password") });
    LoginRequest::new(method("account.login", &params))
}

fn read_session(response: &ApiResponse) -> Result<Session, InvalidResponse> {
    let cookies = response
        .http
        .headers
        .get_all("set-cookie")
        .iter()
        .filter_map(|cookie| cookie.to_str().ok());
    let pair = cookies
        .filter_map(|cookie| cookie.split(';').next())
        .rfind(|pair| pair.starts_with(COOKIE));
    let token =
        Secret::new(pair.ok_or_else(|| InvalidResponse(format!("there is no cookie `{COOKIE}`")))?);
    Ok(Session { token, lifetime: None })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let Some(code) = response.number("/code") else {
        return Some(ApiRefusal::from_unknown_format(response));
    };
    let class = match code {
        1000..=1999 => return None,
        2002 | 2200 | 2201 => FaultClass::Denied,
        2303 => FaultClass::NoSuchName,
        // The record has been created since it was read.
        2302 => FaultClass::Unconfirmed,
        2001 | 2003..=2005 | 2300..=2308 => FaultClass::Invalid,
        2400 | 2500..=2502 => FaultClass::Unavailable,
        _ => FaultClass::Unexpected,
    };
    let output =
        ["/reason", "/msg"].iter().find_map(|at| response.optional_text(at)).unwrap_or_default();
    let refusal = ApiRefusal::new(class, output).with_code(code.to_string());
    Some(match (response.optional_text("/reasonCode"), response.optional_text("/details/0/code")) {
        (Some("Error_AccountUnlockRequired"), _) => refusal.explained(
            "the INWX account uses two-factor authentication",
            "set `totp_secret` (INWX_TOTP_SECRET) to the secret in the QR code that INWX shows \
             when you enable two-factor authentication",
        ),
        (_, Some("ACCOUNT_UNLOCK_FAILED")) => refusal.explained(
            "INWX rejected the one-time password",
            "check `totp_secret` and this machine's clock",
        ),
        _ => refusal,
    })
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let params =
        new.usual_body("content").with("domain", &*new.zone.id).with("name", new.full_name());
    method("nameserver.createRecord", &params)
}

struct Extras;

impl ApiExtras for Extras {
    fn second_factor_request(
        &self,
        account: &ProviderAccount,
        response: &ApiResponse,
        signing: &SigningContext<'_>,
    ) -> Option<ApiRequest> {
        let factor = response.optional_text("/resData/tfa").unwrap_or("0");
        let code = totp::code(account.find_value("totp_secret")?, signing.now)?;
        (factor != "0").then(|| method("account.unlock", &json!({ "tan": code })))
    }
}
