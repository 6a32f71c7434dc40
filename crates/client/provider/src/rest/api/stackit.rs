//! STACKIT DNS, API v1: <https://docs.api.stackit.cloud/documentation/dns/version/v1>.
//!
//! The service account's key signs the request for a token (RFC 7523). The API accepts changes
//! before they are complete, and the state of an RRset shows the progress. A deleted RRset stays in
//! lists for a while. TXT records are not supported, because their quoting is not documented. The
//! filter by name is not used, because the format of the name is not documented.

use crate::rest::auth::{jwt_grant, key_file};
use crate::rest::prelude::*;
use crate::rest::sign::{nonce, rsa};
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "stackit",
    name: "STACKIT DNS",
    types: ADDRESSES,
    min_ttl: 60,
    docs: "https://docs.api.stackit.cloud/documentation/dns/version/v1",
    credential_page: Some("https://portal.stackit.cloud/"),
    fields: &[
        AccountField::key_file(
            "service_account",
            "the complete JSON key of a service account with the role dns.admin, including the \
             private key",
        )
        .also_from_env(&["STACKIT_SERVICE_ACCOUNT_KEY"]),
        AccountField::plain("project_id", "the ID of the project that contains the zones"),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: DEFAULT_BASE,
    api: RestApi {
        texts: TextFormat::Unused,
        credential_error: |account| {
            let key = key_file(account, "service_account")
                .optional_text("/credentials/privateKey")
                .and_then(rsa::parse_private_key);
            key.is_none().then_some(
                "`service_account` is not a JSON key of a service account with its private key",
            )
        },
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin { request: login_request, read: Session::from_access_token }),
        refusal,
        progress: progress_request,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|account, name| {
            active(ApiRequest::get(zones_path(account)).query("dnsName[eq]", name), None)
        }),
        request: |query| active(ApiRequest::get(zones_path(query.account)), query.page),
        read: ZoneListReader::Json {
            list: "/zones",
            id: "/id",
            name: "/dnsName",
            next: PAGES.next,
        },
    }),
    list_records: |query| {
        active(ApiRequest::get(sets_path(query)).query("type[eq]", query.key.rtype), query.page)
    },
    read_records: RecordListReader::CustomItems {
        list: "/rrSets",
        name: JsonNamePointer::Absolute("/name"),
        read: read_records,
        next: PAGES.next,
    },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(set_path(set)),
    },
};

const DEFAULT_BASE: &str = "https://dns.api.stackit.cloud";

/// The base URL for logins.
const LOGIN_BASE: &str = "https://service-account.api.stackit.cloud";

/// The validity of a token request.
const TOKEN_LIFETIME: Duration = Duration::from_mins(10);

const PAGES: Paging = Paging::by_number(("pageSize", 100), "page").with_next(NextPage::ByNumberIf(
    |response, page, _| response.number("/totalPages").is_some_and(|last| page < last),
));

fn zones_path(account: &ProviderAccount) -> String {
    format!("/v1/projects/{}/zones", account.value("project_id"))
}

fn sets_path(query: &RecordQuery<'_>) -> String {
    format!("{}/{}/rrsets", zones_path(query.account), query.zone.id)
}

fn set_path(set: &NewRrSet<'_>) -> String {
    format!("{}/{}", sets_path(set), set.id())
}

/// Requests a page of the items that are not deleted.
fn active(request: ApiRequest, page: Option<&str>) -> ApiRequest {
    request.query("active[eq]", true).paged(PAGES, page)
}

fn login_request(account: &ProviderAccount, signing: &SigningContext<'_>) -> Option<LoginRequest> {
    let file = key_file(account, "service_account");
    let of = file.get("credentials")?;
    let key = rsa::parse_private_key(of.optional_text("/privateKey")?)?;
    let claims = json!({
        "iss": of["iss"], "sub": of["sub"], "aud": of["aud"], "jti": nonce(),
        "iat": signing.now.as_secs(), "exp": signing.now.plus(TOKEN_LIFETIME).as_secs(),
    });
    let header = json!({ "typ": "JWT", "kid": of["kid"] });
    let token = rsa::jwt(&key, rsa::RsaScheme::Pkcs1Sha512, header, &claims);
    Some(LoginRequest::at_url(LOGIN_BASE, jwt_grant(&token), DEFAULT_BASE, signing))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if let Some(refusal) = ApiRefusal::from_status(response) {
        // A rejected login (RFC 6749 §5.2).
        let login = response.optional_text("/error").is_some() && response.status == 400;
        return Some(if login { refusal.with_class(FaultClass::Denied) } else { refusal });
    }
    let state =
        response.optional_text("/rrset/state").filter(|state| state.ends_with("_FAILED"))?;
    let output = response.optional_text("/rrset/error").unwrap_or("the change failed");
    Some(ApiRefusal::new(FaultClass::Invalid, output).with_code(state))
}

fn progress_request(
    _: &ProviderAccount,
    request: &ApiRequest,
    response: &ApiResponse,
) -> Option<ApiRequest> {
    let state = response.text_or_empty("/rrset/state");
    let running = matches!(state, "CREATING" | "UPDATING");
    match request.method {
        Method::POST if running => {
            let id = response.id("/rrset/id").ok()?;
            Some(ApiRequest::get(format!("{}/{id}", request.path)))
        }
        Method::PATCH => Some(ApiRequest::get(request.path.clone())),
        Method::GET if running => Some(request.clone()),
        _ => None,
    }
}

fn read_records(_query: &RecordQuery<'_>, set: &Value) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    if matches!(set.text_or_empty("/state"), "DELETING" | "DELETE_SUCCEEDED" | "CREATE_FAILED") {
        return Ok(items);
    }

    let id = set.id("/id")?;
    for record in set.items("/records")? {
        let value = record.text("/content")?;
        items.push(ApiRecord { id: id.clone(), ttl: set.ttl("/ttl"), ..ApiRecord::new(value) });
    }
    Ok(items)
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let records = set.map_values(|value| json!({ "content": value }));
    let body = json!({ "ttl": set.ttl, "records": records });
    if !set.current.is_empty() {
        return ApiRequest::patch(set_path(set), body);
    }
    ApiRequest::post(
        sets_path(set),
        body.with("name", set.absolute_name()).with("type", set.rtype()),
    )
}
