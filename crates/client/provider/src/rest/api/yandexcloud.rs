//! Yandex Cloud DNS: <https://yandex.cloud/en/docs/dns/api-ref/DnsZone/>.
//!
//! An authorized key of a service account signs a token (JWT, PS256), which is exchanged for an IAM
//! token. If the settings only contain an IAM token, that is used until it expires (after at most
//! twelve hours). RRsets have no IDs, and names are absolute with a trailing dot. TXT records are
//! written with quotes, as in zone files. If a public and a private zone have the same name, the
//! public one is used.

use crate::info::FieldChoice;
use crate::rest::auth::key_file;
use crate::rest::prelude::*;
use crate::rest::sign::rsa;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "yandexcloud",
    name: "Yandex Cloud DNS",
    docs: "https://yandex.cloud/en/docs/dns/api-ref/DnsZone/",
    credential_page: Some("https://console.yandex.cloud/"),
    fields: &[
        AccountField::plain("folder_id", "the ID of the folder that contains the zones")
            .also_from_env(&["YANDEX_CLOUD_FOLDER_ID"]),
        AccountField::key_file(
            "service_account_key",
            "the complete authorized key (JSON) of a service account with the role dns.editor",
        )
        .one_of(FieldChoice::Usual),
        AccountField::secret("iam_token", "an IAM token, instead of `service_account_key`")
            .one_of(FieldChoice::Alternative),
    ],
    evidence: ProviderTestEvidence::Recorded("2022; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: DEFAULT_BASE,
    api: RestApi {
        texts: TextFormat::Quoted,
        credential_error,
        auth: ApiAuth::Custom(|account, request, signing| match signing.session {
            Some(session) => request.bearer(session.token.expose()),
            None => request.bearer(account.value("iam_token")),
        }),
        login: Some(ApiLogin {
            request: login_request,
            read: |response| Session::from_json(response, "/iamToken", Some(TOKEN_LIFETIME)),
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| {
            ApiRequest::get("/dns/v1/zones")
                .query("folderId", query.account.value("folder_id"))
                .query("pageSize", PAGE)
                .optional_query("pageToken", query.page)
        },
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: |query| {
        ApiRequest::get(format!("/dns/v1/zones/{}:getRecordSet", query.zone.id))
            .query("name", query.absolute_name())
            .query("type", query.key.rtype)
    },
    read_records: RecordListReader::RrSet { values: "/data", ttl: "/ttl" },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| upsert(set.zone, json!({ "deletions": set.json().as_slice() })),
    },
};

const DEFAULT_BASE: &str = "https://dns.api.cloud.yandex.net";
const LOGIN_BASE: &str = "https://iam.api.cloud.yandex.net";
const AUDIENCE: &str = "https://iam.api.cloud.yandex.net/iam/v1/tokens";

/// The validity of a token request, and the time after which a new token is requested.
const TOKEN_LIFETIME: Duration = Duration::from_hours(1);

/// The page size for zones.
const PAGE: usize = 1000;

fn upsert(zone: &ProviderZone, change: Value) -> ApiRequest {
    ApiRequest::post(format!("/dns/v1/zones/{}:upsertRecordSets", zone.id), change)
}

fn credential_error(account: &ProviderAccount) -> Option<&'static str> {
    if account.find_value("service_account_key").is_none() {
        let missing = account.find_value("iam_token").is_none();
        return missing.then_some("`service_account_key` or `iam_token` is required");
    }
    let key = key_file(account, "service_account_key");
    let is_valid = key.optional_text("/private_key").and_then(rsa::parse_private_key).is_some()
        && ["/id", "/service_account_id"].iter().all(|at| key.optional_text(at).is_some());
    (!is_valid).then_some("`service_account_key` is not an authorized key in JSON format")
}

fn login_request(account: &ProviderAccount, signing: &SigningContext<'_>) -> Option<LoginRequest> {
    let file = key_file(account, "service_account_key");
    let key = rsa::parse_private_key(file.optional_text("/private_key")?)?;
    let claims = json!({
        "iss": file["service_account_id"], "aud": AUDIENCE, "iat": signing.now.as_secs(),
        "exp": signing.now.plus(TOKEN_LIFETIME).as_secs(),
    });
    let header = json!({ "typ": "JWT", "kid": file["id"] });
    let token = rsa::jwt(&key, rsa::RsaScheme::PssSha256, header, &claims);
    let request = ApiRequest::post("/iam/v1/tokens", json!({ "jwt": token }));
    Some(LoginRequest::at_url(LOGIN_BASE, request, DEFAULT_BASE, signing))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    // An operation that has failed.
    if let Some(output) = response.optional_text("/error/message") {
        return Some(ApiRefusal::new(FaultClass::Invalid, output));
    }
    ApiRefusal::from_status(response)
}

fn read_zones(_page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    if !response.json.is_object() {
        return Err("the list of zones is not a JSON object".into());
    }
    // The field is missing if there are no zones.
    let mut all: Vec<&Value> = response.items_or_empty("/dnsZones").iter().collect();
    all.sort_by_key(|zone| zone.get("publicVisibility").is_none());
    let items = json_list::zones(all, "/id", "/zone")?;
    let next = response.non_empty_text("/nextPageToken");
    Ok(ListPage { items, next: next.map(str::to_owned) })
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let new = json!({ "name": set.absolute_name(), "type": set.rtype() });
    let new = set.json().cloned().unwrap_or(new).with("ttl", set.ttl).with("data", set.values());
    upsert(set.zone, json!({ "replacements": [new] }))
}
