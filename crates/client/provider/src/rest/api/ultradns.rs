//! UltraDNS (DigiCert): <https://docs.ultradns.com/Content/REST%20API/REST%20API.htm>. Some paths
//! and fields are known from its official client `ultradns-go-sdk`. Only the list of zones has a
//! version in its path, because the prefix `/v2` is deprecated
//! (<https://github.com/octodns/octodns-ultra/commit/c8be489>).
//!
//! A session starts with user name and password. Error responses are lists of codes: 60001 for an
//! invalid token or password, 70002 and 56001 for missing data, 1801 for a missing zone.
//!
//! A name and type have one RRset. If it is a pool, its profile has an entry for each record, in
//! the same order: the clients for which it answers, or its health check. So each record of a pool
//! is a line. RRsets are updated with PATCH, which keeps the profile. Only resource distribution
//! pools serve all records to everyone.

use crate::rest::prelude::*;
use std::time::Duration;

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

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.ultradns.com",
    api: RestApi {
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: read_session,
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get(format!("/zones/{name}."))),
        request: |query| {
            ApiRequest::get("/v3/zones").query("limit", PAGE).optional_query("cursor", query.page)
        },
        read: ZoneListReader::CustomArray {
            list: |response| {
                let is_single = response.pointer("/properties").is_some();
                if is_single {
                    Ok(std::slice::from_ref(&response.json))
                } else {
                    response.items("/zones")
                }
            },
            id: "/properties/name",
            name: "/properties/name",
            next: NextPage::AtPointer("/cursorInfo/next"),
        },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set)),
    },
};

/// The page size for zones.
const PAGE: usize = 100;

fn path(query: &RecordQuery<'_>) -> String {
    format!(
        "/zones/{}/rrsets/{}/{}.",
        query.zone.id,
        query.key.rtype,
        name_segment(query.full_name())
    )
}

/// The kind of a pool that does not serve all of its records to everyone, such as `DirPool`. It is
/// the name of the profile's schema.
fn pool(set: &Value) -> Option<&str> {
    let schema = set.optional_text("/profile/@context")?;
    let kind = schema.rsplit('/').next()?.split('.').next()?;
    (kind != "RDPool").then_some(kind)
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let request = ApiRequest::post_form("/authorization/token")
        .field("grant_type", "password")
        .field("username", account.value("username"))
        .field("password", account.value("password"));
    LoginRequest::new(request)
}

fn read_session(response: &ApiResponse) -> Result<Session, InvalidResponse> {
    let session = Session::from_access_token(response)?;
    let lifetime = response.number("/expiresIn").map(Duration::from_secs);
    Ok(Session { lifetime: lifetime.or(session.lifetime), ..session })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_members(response, &["/0/errorMessage", "/errorMessage"], &[])?;
    let code = response.number("/0/errorCode").or(response.number("/errorCode"));
    let class = match code {
        Some(60001) => FaultClass::Denied,
        Some(1801) => FaultClass::NoSuchZone,
        Some(70002 | 56001) => FaultClass::NoSuchName,
        _ => refusal.class,
    };
    Some(refusal.with_class(class).with_optional_code(code))
}

fn read_records(_query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for set in response.items("/rrSets")? {
        for (index, value) in set.items("/rdata")?.iter().enumerate() {
            let line = pool(set).map(|pool| format!("{pool} {}", index + 1));
            let record = ApiRecord { ttl: set.ttl("/ttl"), ..ApiRecord::new(value.text("")?) };
            items.push(record.on_line(line.as_deref(), ""));
        }
    }
    Ok(items)
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let body = json!({ "rdata": set.values() });
    if set.current.is_empty() {
        return ApiRequest::post(path(set), body.with("ttl", set.ttl));
    }
    ApiRequest::patch(path(set), if set.changes_ttl() { body.with("ttl", set.ttl) } else { body })
}
