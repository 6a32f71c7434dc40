//! TransIP REST API v6: <https://api.transip.nl/rest/docs.html>.
//!
//! A login is a JSON text with its RSA signature (SHA-512) in a header. The resulting token is
//! valid for 30 minutes. Entries have no IDs. An entry is identified by its name, type, TTL and
//! content. The API can only update an entry if no other one has the same name, type and TTL, so a
//! new entry is created before the old one is deleted.
//!
//! While a change is being saved, other requests for the zone get status 409
//! (<https://github.com/marklagendijk/node-transip-dns-cli/issues/15>). So does a login if the API
//! is disabled
//! (<https://github.com/transip/gotransip/blob/f98077f/authenticator/authenticator_test.go>).

use crate::rest::prelude::*;
use crate::rest::sign::{nonce, rsa};
use crate::rest::text::base64;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "transip",
    name: "TransIP",
    min_ttl: 60,
    rates: &[RequestRate::requests(1_000, 900)],
    usual_mistakes: Some(
        "the key pair only accepts addresses on the IP whitelist; the API is not enabled in the \
         control panel",
    ),
    docs: "https://api.transip.nl/rest/docs.html",
    credential_page: Some("https://www.transip.nl/cp/account/api/"),
    fields: &[
        AccountField::plain("account_name", "the user name for the control panel"),
        AccountField::key_file(
            "private_key",
            "the private key (PEM) of a key pair created in the control panel under API, without \
             an IP whitelist",
        ),
    ],
    evidence: ProviderTestEvidence::Recorded("2022; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.transip.nl/v6",
    api: RestApi {
        credential_error: |account| {
            let key = rsa::parse_private_key(account.value("private_key"));
            key.is_none().then_some("`private_key` is not an RSA key in PEM format")
        },
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin {
            request: login_request,
            read: |response| Session::from_json(response, "/token", Some(SESSION_LIFETIME)),
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| ApiRequest::get("/domains"),
        read: ZoneListReader::Names { list: "/domains", name: "/name", next: NextPage::None },
    }),
    list_records: |query| ApiRequest::get(entries(query.zone)),
    read_records: RecordListReader::Json {
        list: "/dnsEntries",
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let name = new.relative_name("@");
            let entry = json!({
                "name": name, "expire": new.ttl, "type": new.rtype(), "content": new.value
            });
            ApiRequest::post(entries(new.zone), json!({ "dnsEntry": entry }))
        },
        update: |_, _| None,
        delete: |query, item| {
            ApiRequest::delete(entries(query.zone)).json(json!({ "dnsEntry": item.json }))
        },
    }),
};

/// The lifetime of a token.
const SESSION_LIFETIME: Duration = Duration::from_mins(30);

const RECORD: RecordPointers =
    RecordPointers { id: None, ttl: Some("/expire"), ..RecordPointers::DEFAULT };

fn entries(zone: &ProviderZone) -> String {
    format!("/domains/{}/dns", zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let message = refusal.message.to_ascii_lowercase();
    Some(if message.contains("remote ip is not authorized") {
        refusal.explained(
            "TransIP does not accept the key from this machine's address",
            "create a key pair without an IP whitelist, because your address can change",
        )
    } else if message.contains("api is not enabled") {
        refusal.with_class(FaultClass::Denied).explained(
            "the API is disabled for this TransIP account",
            "enable the API at https://www.transip.nl/cp/account/api/",
        )
    } else if message.contains("currently being saved") {
        refusal.of_busy_zone()
    } else if response.status == 409 {
        refusal.with_class(FaultClass::Unavailable)
    } else {
        refusal
    })
}

fn login_request(account: &ProviderAccount, _signing: &SigningContext<'_>) -> Option<LoginRequest> {
    let nonce = nonce();
    let body = json!({
        "login": account.value("account_name"), "nonce": nonce, "read_only": false,
        "expiration_time": "30 minutes", "label": format!("dynflare-{}", &nonce[..16]),
        "global_key": true,
    });
    let body = body.to_string();
    let key = rsa::parse_private_key(account.value("private_key"))?;
    let signature = base64(rsa::sign(&key, rsa::RsaScheme::Pkcs1Sha512, body.as_bytes()));
    let request =
        ApiRequest::new(Method::POST, "/auth").body(RequestBody::Text("application/json", body));
    Some(LoginRequest::new(request.with_header("signature", signature)))
}
