//! OpenStack Designate: <https://docs.openstack.org/api-ref/dns/dns-api-v2-index.html>, with tokens
//! from Keystone: <https://docs.openstack.org/api-ref/identity/v3/>.
//!
//! A session starts at Keystone with an application credential, and a header of the response
//! contains the token. RRsets have identifiers and absolute names with a trailing dot. Their TTL is
//! `null` if they inherit that of the zone. The API accepts a change and applies it a moment later.

use crate::rest::prelude::*;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "designate",
    name: "OpenStack Designate",
    types: ALL_TYPES,
    min_ttl: 1,
    docs: "https://docs.openstack.org/api-ref/dns/dns-api-v2-index.html",
    fields: &[
        AccountField::secret(
            "application_credential_secret",
            "the secret of the application credential",
        )
        .also_from_env(&["OS_APPLICATION_CREDENTIAL_SECRET"]),
        AccountField::plain(
            "application_credential_id",
            "the ID of an application credential of the project",
        )
        .also_from_env(&["OS_APPLICATION_CREDENTIAL_ID"]),
        AccountField::plain(
            "auth_url",
            "the URL of Keystone, such as https://keystone.example.com:5000",
        )
        .also_from_env(&["OS_AUTH_URL"]),
        AccountField::plain(
            "server",
            "the URL of Designate: the public endpoint of the service `dns` in the catalog",
        ),
    ],
    server_trial: Some(
        "Dynflare 0.8.0 with Designate 23 with Keystone 30, without its worker and a name server",
    ),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:9001",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        base_url: |account| {
            // Some catalogs contain the endpoint with the version, others without it.
            let server = account.find_value("server")?.trim().trim_end_matches('/');
            Some(server_base_url(server.trim_end_matches("/v2"), ""))
        },
        auth: ApiAuth::SessionHeader("x-auth-token"),
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: |response| Session::from_keystone(response, SESSION_LIFETIME),
        }),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            ApiRequest::get("/v2/zones").query("name", format!("{name}."))
        }),
        request: |query| ApiRequest::get("/v2/zones").paged(PAGES, query.page),
        read: ZoneListReader::Json { list: "/zones", id: "/id", name: "/name", next: PAGES.next },
    }),
    list_records: |query| {
        ApiRequest::get(format!("/v2/zones/{}/recordsets", query.zone.id))
            .query("name", query.absolute_name())
            .query("type", query.key.rtype)
            .paged(PAGES, query.page)
    },
    read_records: RecordListReader::Json { list: "/recordsets", item: RRSET, next: PAGES.next },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(at(set)),
    },
};

const PAGES: Paging = Paging::by_cursor(("limit", 100), "marker", next);

/// How long a session is used. Tokens are valid for at least an hour, and a rejected
/// one is replaced.
const SESSION_LIFETIME: Duration = Duration::from_mins(45);

const RRSET: RecordPointers = RecordPointers {
    // A `*` in the request's filter matches any text, so the response can contain other names.
    records: Some("/records"),
    value: "",
    ..RecordPointers::WITH_FULL_NAME
};

/// The next page starts after the last item of this one.
fn next(response: &ApiResponse) -> Option<String> {
    response.optional_text("/links/next")?;
    let items = response.items("/recordsets").or_else(|_| response.items("/zones"));
    items.ok()?.last()?.id("/id").ok()
}

fn at(set: &NewRrSet<'_>) -> String {
    format!("/v2/zones/{}/recordsets/{}", set.zone.id, set.id())
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let credential = json!({
        "id": account.value("application_credential_id"),
        "secret": account.value("application_credential_secret"),
    });
    let identity =
        json!({ "methods": ["application_credential"], "application_credential": credential });
    let request = ApiRequest::post("/v3/auth/tokens", json!({ "auth": { "identity": identity } }));
    let auth_url = account.value("auth_url").trim().trim_end_matches('/').trim_end_matches("/v3");
    let base =
        if account.base.is_some() { None } else { server_base_url(auth_url, "").parse().ok() };
    LoginRequest { request, base }
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let body = json!({ "ttl": set.ttl, "records": set.values() });
    if !set.current.is_empty() {
        return ApiRequest::put(at(set), body);
    }
    let body = body.with("name", set.absolute_name()).with("type", set.rtype());
    ApiRequest::post(format!("/v2/zones/{}/recordsets", set.zone.id), body)
}
