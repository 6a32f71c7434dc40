//! Google Cloud DNS, API v1: <https://cloud.google.com/dns/docs/reference/rest/v1>.
//!
//! The service account's key signs the request for a token (RFC 7523). A change contains the old
//! RRset as it was read, and the new one. The API applies it completely, or rejects it if the old
//! RRset has changed. An RRset can have a routing policy instead of values. If a public and a
//! private zone have the same name, the public one is used.
//!
//! During an outage, the response to a login looks like a refusal, except for its status
//! (<https://github.com/googleads/googleads-php-lib/issues/616>). A wrong clock causes a refusal
//! (<https://github.com/SteveWinward/GoogleSheetsWrapper/issues/42>).

use crate::rest::auth::{jwt_grant, key_file};
use crate::rest::prelude::*;
use crate::rest::sign::rsa;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "googleclouddns",
    name: "Google Cloud DNS",
    source_operator: Some("google"),
    types: ALL_TYPES,
    usual_mistakes: Some(
        "the Cloud DNS API is not enabled; the service account lacks the role DNS Administrator \
         for the project; the zone is in another project, and `project` is not set",
    ),
    docs: "https://cloud.google.com/dns/docs/reference/rest/v1",
    credential_page: Some("https://console.cloud.google.com/iam-admin/serviceaccounts"),
    fields: &[
        AccountField::key_file(
            "service_account",
            "the complete JSON key of a service account with the role DNS Administrator for the \
             project; enable the Cloud DNS API",
        )
        .also_from_env(&["GCE_SERVICE_ACCOUNT"]),
        AccountField::plain(
            "project",
            "the ID of the project that contains the zones (default: the service account's \
             project)",
        )
        .optional()
        .also_from_env(&["GCE_PROJECT"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: DEFAULT_BASE,
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        credential_error,
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin { request: login_request, read: Session::from_access_token }),
        refusal,
        bulk: Some(change),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|account, name| {
            ApiRequest::get(zones_path(account)).query("dnsName", format!("{name}."))
        }),
        request: |query| {
            ApiRequest::get(zones_path(query.account)).optional_query("pageToken", query.page)
        },
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: |query| {
        ApiRequest::get(format!("{}/{}/rrsets", zones_path(query.account), query.zone.id))
            .query("name", query.absolute_name())
            .query("type", query.key.rtype)
    },
    read_records: RecordListReader::CustomItems {
        list: "/rrsets",
        name: JsonNamePointer::Absolute("/name"),
        read: read_records,
        next: NextPage::None,
    },
    writes: ApiWrites::Changes(change),
};

const DEFAULT_BASE: &str = "https://dns.googleapis.com/dns/v1";

/// The base URL for tokens, and the audience of the token request.
const LOGIN_BASE: &str = "https://oauth2.googleapis.com";
const AUDIENCE: &str = "https://oauth2.googleapis.com/token";
const SCOPE: &str = "https://www.googleapis.com/auth/ndev.clouddns.readwrite";

/// The validity of a token request, which is the maximum.
const TOKEN_LIFETIME: Duration = Duration::from_hours(1);

/// How the message for a token request with a wrong time starts.
const WRONG_TIME: &str = "Invalid JWT: Token must be a short-lived token";

fn project(account: &ProviderAccount) -> String {
    let file = key_file(account, "service_account");
    account
        .find_value("project")
        .or_else(|| file.optional_text("/project_id"))
        .unwrap_or_default()
        .to_owned()
}

fn zones_path(account: &ProviderAccount) -> String {
    format!("/projects/{}/managedZones", project(account))
}

fn change(sets: &[NewRrSet<'_>]) -> ApiRequest {
    // A deletion contains the RRset exactly as it was read.
    let deletions = sets.iter().filter_map(NewRrSet::json).collect_vec();
    let additions = sets.iter().filter(|set| !set.records.is_empty()).map(|set| {
        json!({
            "name": set.absolute_name(), "type": set.rtype(), "ttl": set.ttl,
            "rrdatas": set.values()
        })
    });
    let body = json!({ "deletions": deletions, "additions": additions.collect_vec() });
    ApiRequest::post(format!("{}/{}/changes", zones_path(sets[0].account), sets[0].zone.id), body)
}

fn credential_error(account: &ProviderAccount) -> Option<&'static str> {
    let file = key_file(account, "service_account");
    let key = file.optional_text("/private_key").and_then(rsa::parse_private_key);
    if key.is_none() || file.optional_text("/client_email").is_none() {
        return Some("`service_account` is not a JSON key of a service account");
    }
    project(account)
        .is_empty()
        .then_some("`project` is required, because `service_account` does not contain a project ID")
}

fn login_request(account: &ProviderAccount, signing: &SigningContext<'_>) -> Option<LoginRequest> {
    let file = key_file(account, "service_account");
    let key = rsa::parse_private_key(file.optional_text("/private_key")?)?;
    let claims = json!({
        "iss": file["client_email"], "scope": SCOPE, "aud": AUDIENCE, "iat": signing.now.as_secs(),
        "exp": signing.now.plus(TOKEN_LIFETIME).as_secs(),
    });
    let header = json!({ "typ": "JWT", "kid": file["private_key_id"] });
    let token = rsa::jwt(&key, rsa::RsaScheme::Pkcs1Sha256, header, &claims);
    let request = jwt_grant(&token);
    Some(LoginRequest::at_url(LOGIN_BASE, request, DEFAULT_BASE, signing))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if let Some(refusal) = ApiRefusal::from_oauth_error(response) {
        if !refusal.message.starts_with(WRONG_TIME) {
            return Some(refusal);
        }
        // The clock is often set soon after a machine has started.
        return Some(refusal.with_class(FaultClass::Unavailable).explained(
            "Google rejected the login, because this machine's clock is wrong",
            "set this machine's clock",
        ));
    }

    let refusal =
        ApiRefusal::from_code(response, "/error/errors/0/reason", |reason| match reason {
            "rateLimitExceeded" | "userRateLimitExceeded" | "quotaExceeded" => {
                Some(FaultClass::RateLimited)
            }
            // The RRset has changed since it was read.
            "conditionNotMet" | "alreadyExists" => Some(FaultClass::Unconfirmed),
            _ => None,
        })?;
    Some(match refusal.code.as_deref() {
        Some("accessNotConfigured") => refusal.explained(
            "the Cloud DNS API is not enabled for the project",
            "enable the Cloud DNS API for the project that Google names in its reply",
        ),
        Some("forbidden") => refusal.with_hint(
            "give the service account the role DNS Administrator for the project, and not only \
             for the zone; if the zone is in another project, set `project` \
             (GOOGLECLOUDDNS_PROJECT)",
        ),
        _ => refusal,
    })
}

fn read_zones(_page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let mut items = Vec::new();
    // The field is missing if no zone matches.
    for zone in response.items_or_empty("/managedZones") {
        if zone.has_text("/visibility", "private") {
            continue;
        }
        let id = zone.text("/name")?.to_owned();
        items.extend(parse_name(zone.text("/dnsName")?).map(|name| ProviderZone { name, id }));
    }
    if !response.json.is_object() {
        return Err("the list of zones is not a JSON object".into());
    }
    Ok(ListPage { items, next: response.optional_text("/nextPageToken").map(str::to_owned) })
}

fn read_records(_query: &RecordQuery<'_>, set: &Value) -> ListResult<ApiRecord> {
    if set.get("routingPolicy").is_some() {
        return Ok(vec![ApiRecord::exclusive("")]);
    }

    set.items("/rrdatas")?
        .iter()
        .map(|value| Ok(ApiRecord::of_item(set, value.text("")?)))
        .collect()
}
