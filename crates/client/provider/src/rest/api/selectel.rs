//! Selectel DNS, API v2:
//! <https://developers.selectel.ru/docs/cloud-services/dns_api/dns_api_actual/>.
//!
//! The password of a service user results in a Keystone token, which is in a header and valid for a
//! day. RRsets have IDs. Names are absolute with a trailing dot, and internationalized names are in
//! Unicode.

use crate::rest::auth::keystone_login;
use crate::rest::prelude::*;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "selectel",
    name: "Selectel DNS",
    min_ttl: 60,
    docs: "https://developers.selectel.ru/docs/cloud-services/dns_api/dns_api_actual/",
    credential_page: Some("https://my.selectel.ru/iam/service-users"),
    fields: &[
        AccountField::plain("account_id", "the account number")
            .also_from_env(&["SELECTELV2_ACCOUNT_ID"]),
        AccountField::plain("project_id", "the ID of the project that contains the zones")
            .also_from_env(&["SELECTELV2_PROJECT_ID"]),
        AccountField::plain("username", "the name of a service user with a role in the project")
            .also_from_env(&["SELECTELV2_USERNAME"]),
        AccountField::secret("password", "the password of the service user")
            .also_from_env(&["SELECTELV2_PASSWORD"]),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: DEFAULT_BASE,
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::SessionHeader("x-auth-token"),
        login: Some(ApiLogin {
            request: |account, signing| Some(login_request(account, signing)),
            read: |response| Session::from_keystone(response, SESSION_LIFETIME),
        }),

        // `error` is only a code such as `bad_request`.
        refusal: |response| ApiRefusal::from_members(response, &["/description"], &[]),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            let filter = native(name);
            ApiRequest::get("/zones")
                .query("filter", filter.trim_end_matches('.'))
                .query("limit", PAGE)
        }),
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::Json { list: "/result", id: "/id", name: "/name", next: PAGES.next },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomItems {
        list: "/result",
        name: JsonNamePointer::Absolute("/name"),
        read: read_records,
        next: PAGES.next,
    },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(format!("{}/{}", sets(set.zone), set.id())),
    },
};

const DEFAULT_BASE: &str = "https://api.selectel.ru/domains/v2";
const LOGIN_BASE: &str = "https://cloud.api.selcloud.ru/identity/v3";

/// How long a token is used. It is valid for 24 hours.
const SESSION_LIFETIME: Duration = Duration::from_hours(12);

/// The page size for zones and RRsets.
const PAGE: usize = 100;
const PAGES: Paging = Paging::by_offset(("limit", PAGE), "offset")
    .with_next(NextPage::NumberAtPointer("/next_offset"));

/// The name in the format of the API.
fn native(name: &DomainName) -> String {
    if !name.as_str().contains("xn--") {
        return format!("{name}.");
    }
    format!("{}.", idna::domain_to_unicode(name.as_str()).0)
}

fn sets(zone: &ProviderZone) -> String {
    format!("/zones/{}/rrset", zone.id)
}

fn login_request(account: &ProviderAccount, signing: &SigningContext<'_>) -> LoginRequest {
    let domain = json!({ "name": account.value("account_id") });
    let user = json!({
        "name": account.value("username"), "domain": domain, "password": account.value("password")
    });
    let body = keystone_login(&user, account.value("project_id"));
    LoginRequest::at_url(LOGIN_BASE, ApiRequest::post("/auth/tokens", body), DEFAULT_BASE, signing)
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let name = native(&query.key.name);
    ApiRequest::get(sets(query.zone))
        .query("name", name.trim_end_matches('.'))
        .query("rrset_types", query.key.rtype)
        .paged(PAGES, query.page)
}

fn read_records(_query: &RecordQuery<'_>, set: &Value) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in set.items("/records")? {
        let id = set.id("/id")?;
        let value = record.text("/content")?;
        let json = json!({ "set": set, "record": record });
        let item = ApiRecord { id, ttl: set.ttl("/ttl"), json, ..ApiRecord::new(value) };
        items.push(item.disabled_if(record.is_true("/disabled")));
    }
    Ok(items)
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let records = set.records.iter().map(|member| {
        let record = member
            .previous
            .map_or(json!({ "disabled": false }), |item| item.json["record"].clone());
        record.with("content", &*member.value)
    });
    let body = json!({ "ttl": set.ttl, "records": records.collect_vec() });
    let Some(item) = set.first() else {
        return ApiRequest::post(
            sets(set.zone),
            body.with("name", native(&set.key.name)).with("type", set.rtype()),
        );
    };
    let current =
        |member: &str| item.json["set"][member].as_str().filter(|value| !value.is_empty());
    let body = body
        .with_optional("comment", current("comment"))
        .with_optional("managed_by", current("managed_by"));
    ApiRequest::patch(format!("{}/{}", sets(set.zone), item.id), body)
}
