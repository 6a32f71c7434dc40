//! DNS.services: <https://dns.services/userapi>. The response format is that of exchanges recorded
//! in 2023.
//!
//! A session starts with the account's name and password. A zone belongs to a service, and the path
//! contains both IDs. Lists contain absolute names, but requests need relative ones.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "dnsservices",
    name: "DNS.services",
    min_ttl: 60,
    docs: "https://dns.services/userapi",
    fields: &[
        AccountField::secret("password", "the password of the account"),
        AccountField::plain("username", "the e-mail address of the account"),
    ],
    evidence: ProviderTestEvidence::Recorded("2023"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dns.services/api",
    api: RestApi {
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: |response| Session::from_json(response, "/token", None),
        }),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/dns"),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |query| ApiRequest::get(&*query.zone.id),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path: |query| format!("{}/records", query.zone.id),
        create: record,
        update: record,
        update_method: ApiRequest::put,
    }),
};

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("content").with("name", new.relative_name(""))
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let request = ApiRequest::post_form("/login").field("username", account.value("username"));
    LoginRequest::new(request.field("password", account.value("password")))
}

fn read_zones(response: &ApiResponse) -> ListResult<ProviderZone> {
    let mut zones = Vec::new();
    for zone in response.items("/zones")? {
        let id = format!("/service/{}/dns/{}", zone.id("/service_id")?, zone.id("/domain_id")?);
        zones.extend(parse_name(zone.text("/name")?).map(|name| ProviderZone { name, id }));
    }
    Ok(zones)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    // If the indices of the list have a gap, the API returns an object.
    let records: Vec<&Value> = match response.pointer("/records") {
        Some(Value::Array(records)) => records.iter().collect(),
        Some(Value::Object(records)) => records.values().collect(),
        _ => return Err("there is no list at `/records`".into()),
    };
    RecordPointers::WITH_FULL_NAME.read_records(records, query)
}
