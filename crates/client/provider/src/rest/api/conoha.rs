//! ConoHa VPS 3.0: <https://doc.conoha.jp/reference/api-vps3/api-dns-vps3/>. Version 2.0 has a
//! different API.
//!
//! A session starts at the region's identity service, which returns the token in a header. Names
//! are absolute with a trailing dot. The API rejects an update that contains a TTL.

use crate::rest::auth::keystone_login;
use crate::rest::prelude::*;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "conoha",
    name: "ConoHa VPS",
    min_ttl: 60,
    docs: "https://doc.conoha.jp/reference/api-vps3/api-dns-vps3/",
    fields: &[
        AccountField::secret("password", "the password of the API user")
            .also_from_env(&["CONOHAV3_API_PASSWORD"]),
        AccountField::plain("region", "the region (default: c3j1)")
            .optional()
            .also_from_env(&["CONOHAV3_REGION"]),
        AccountField::plain("tenant_id", "the tenant ID").also_from_env(&["CONOHAV3_TENANT_ID"]),
        AccountField::plain("user_id", "the ID of an API user")
            .also_from_env(&["CONOHAV3_API_USER_ID"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dns-service.c3j1.conoha.io",
    api: RestApi {
        base_url: |account| Some(format!("https://dns-service.{}.conoha.io", region(account))),
        auth: ApiAuth::SessionHeader("x-auth-token"),
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: |response| Session::from_keystone(response, SESSION_LIFETIME),
        }),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| ApiRequest::get("/v1/domains").paged(PAGES, query.page),
        read: ZoneListReader::Json {
            list: "/domains",
            id: "/uuid",
            name: "/name",
            next: PAGES.next,
        },
    }),
    list_records: |query| ApiRequest::get(path(query)).paged(PAGES, query.page),
    read_records: RecordListReader::Json { list: "/records", item: RECORD, next: PAGES.next },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| ApiRequest::post(path(new), record(new).with_optional("ttl", new.ttl)),
        update: |new, item| {
            (new.ttl == item.ttl)
                .then(|| ApiRequest::put(format!("{}/{}", path(new), item.id), record(new)))
        },
        delete: |query, item| ApiRequest::delete(format!("{}/{}", path(query), item.id)),
    }),
};

const PAGES: Paging = Paging::by_offset(("limit", 100), "offset");

/// How long a session is used. Tokens are valid for a day.
const SESSION_LIFETIME: Duration = Duration::from_hours(12);

const RECORD: RecordPointers =
    RecordPointers { id: Some("/uuid"), value: "/data", ..RecordPointers::WITH_FULL_NAME };

fn region(account: &ProviderAccount) -> &str {
    account.find_value("region").unwrap_or("c3j1")
}

fn path(query: &RecordQuery<'_>) -> String {
    format!("/v1/domains/{}/records", query.zone.id)
}

fn record(new: &NewRecord<'_>) -> Value {
    json!({ "name": new.absolute_name(), "type": new.rtype(), "data": new.value })
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let user = json!({ "id": account.value("user_id"), "password": account.value("password") });
    let body = keystone_login(&user, account.value("tenant_id"));
    let request = ApiRequest::post("/v3/auth/tokens", body);
    let place = format!("https://identity.{}.conoha.io", region(account));
    let base = if account.base.is_some() { None } else { place.parse().ok() };
    LoginRequest { request, base }
}
