//! UltraDNS (DigiCert): <https://docs.ultradns.com/Content/REST%20API/REST%20API.htm>. Some paths and fields
//! are known from its official client `ultradns-go-sdk`.
//!
//! A session starts with user name and password. Error responses are lists of codes: 60001 for an invalid
//! token or password, 70002 and 56001 for missing data, 1801 for a missing zone.
//!
//! A name and type have one RRset. If it is a pool, its profile has an entry for each record, in the same order: the
//! clients for which it answers, or its health check. So each record of a pool is a line. RRsets are updated with
//! PATCH, which keeps the profile. Only resource distribution pools serve all records to everyone.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "ultradns",
    name: "UltraDNS",
    types: TYPES_WITHOUT_SVCB,
    min_ttl: 30,
    docs: "https://docs.ultradns.com/",
    fields: &[
        AccountField::secret("password", "the password of the user"),
        AccountField::plain("username", "the name of a user with permission to write DNS records"),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.ultradns.com",
    api: RestApi {
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin { request: |account, _| Some(login_request(account)), read: read_session }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get(format!("/v2/zones/{name}."))),
        request: |query| {
            ApiRequest::get("/v3/zones").query("limit", PAGE).optional_query("cursor", query.page)
        },
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |query| ApiRequest::get(path(query.zone, query.key)),
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set.zone, set.key)),
    },
};

/// The page size for zones.
const PAGE: usize = 100;

fn path(zone: &ProviderZone, key: &RrSetKey) -> String {
    format!("/v2/zones/{}/rrsets/{}/{}.", zone.id, key.rtype, name_segment(key.name.as_str()))
}

/// The kind of a pool that does not serve all of its records to everyone, such as `DirPool`. It is the name of the
/// profile's schema.
fn pool(set: &Value) -> Option<&str> {
    let schema = set.optional_text("/profile/@context")?;
    let kind = schema.rsplit('/').next()?.split('.').next()?;
    (kind != "RDPool").then_some(kind)
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let form = [
        ("grant_type", "password"),
        ("username", account.value("username")),
        ("password", account.value("password")),
    ];
    let request = ApiRequest::post_form("/authorization/token", &form);
    LoginRequest::new(request)
}

fn read_session(response: &ApiResponse) -> Result<Session, InvalidResponse> {
    let token = Secret::new(response.json.text("/access_token")?);
    Ok(Session {
        token,
        lifetime: response.json.number("/expiresIn").or(response.json.number("/expires_in")),
    })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let code = response.json.number("/0/errorCode").or(response.json.number("/errorCode"));
    let words =
        response.json.optional_text("/0/errorMessage").or(response.json.optional_text("/errorMessage"));
    let class = match code {
        Some(60001) => FaultClass::Denied,
        Some(1801) => FaultClass::NoSuchZone,
        Some(70002 | 56001) => FaultClass::NoSuchName,
        _ => refusal.class,
    };
    Some(
        ApiRefusal::new(class, words.map_or_else(|| error_message(response), str::to_owned))
            .with_optional_code(code),
    )
}

fn read_zones(_query: &ZoneListQuery<'_>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let one = std::slice::from_ref(&response.json);
    let all = if response.json.pointer("/properties").is_some() { one } else { response.items("/zones")? };
    let zones = json_list::zones(all, "/properties/name", "/properties/name")?;
    Ok(ListPage { items: zones, next: response.json.optional_text("/cursorInfo/next").map(str::to_owned) })
}

fn read_records(_query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for set in response.items("/rrSets")? {
        for (index, value) in set.items("/rdata")?.iter().enumerate() {
            let line = pool(set).map(|pool| format!("{pool} {}", index + 1));
            let value = value.text("")?.to_owned();
            let record = ApiRecord { value, ttl: set.ttl("/ttl"), ..ApiRecord::default() };
            items.push(record.on_line(line.as_deref(), ""));
        }
    }
    Ok(ListPage::last(items))
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let mut body = json!({ "rdata": set.values() });
    if set.current.is_empty() || set.changes_ttl() {
        body["ttl"] = json!(set.ttl);
    }
    if set.current.is_empty() {
        ApiRequest::post(path(set.zone, set.key), body)
    } else {
        ApiRequest::patch(path(set.zone, set.key), body)
    }
}
