//! The DNS API of netcup's customer control panel:
//! <https://ccp.netcup.net/run/webservice/servers/endpoint.php>.
//!
//! The API uses JSON-RPC with sessions of 15 minutes. Sometimes it rejects a session earlier (code
//! 4001). The TTL belongs to the zone, so records have none. A change only affects the records that
//! it contains. The API cannot list the zones of a customer. The meaning of the codes is known from
//! recordings and from reports of users, because the documentation does not list them.
//!
//! New domains use CloudDNS, which has another API
//! ([`netcup_clouddns`](crate::rest::api::netcup_clouddns)). netcup also moves older ones there.
//! This API reports such a zone as empty or missing, with the code 5029 for a read
//! (<https://github.com/stecklars/dynamic-dns-netcup-api/issues/42>) and 5028 for a write
//! (<https://github.com/acmesh-official/acme.sh/issues/7188>). A zone without records gets 5029,
//! too (<https://github.com/coldfix/certbot-dns-netcup/issues/45>).
//!
//! A login with wrong credentials can get the message about too many requests
//! (<https://github.com/stecklars/dynamic-dns-netcup-api/issues/11>).

use crate::rest::prelude::*;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "netcup",
    name: "netcup",
    attributes: &[],
    capabilities: ProviderCapabilities::NAMED_ZONES,
    // The API names this limit when it is exceeded.
    rates: &[RequestRate::requests(180, 60)],
    docs: "https://helpcenter.netcup.com/en/wiki/general/our-api",
    credential_page: Some("https://www.customercontrolpanel.de/daten_aendern.php?sprung=api"),
    fields: &[
        AccountField::plain("customer_number", "the customer number"),
        AccountField::secret(
            "api_key",
            "a legacy API key, created in the customer control panel under Master Data, API",
        ),
        AccountField::secret(
            "api_password",
            "the API password, created in the customer control panel under Master Data, API",
        ),
    ],
    usual_mistakes: Some(
        "the domain uses CloudDNS, which needs `netcup-clouddns`; the zone has no records yet",
    ),
    evidence: ProviderTestEvidence::Recorded("2019; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://ccp.netcup.net/run/webservice/servers",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, signing| {
            let session = signing.session.map_or_default(|session| session.token.expose());
            sign(account, request, ("apisessionid", session));
        }),
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: |response| {
                Session::from_json(response, "/responsedata/apisessionid", Some(SESSION_LIFETIME))
            },
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| action("infoDnsRecords", &json!({ "domainname": query.zone.id })),
    read_records: RecordListReader::Json {
        list: "/responsedata/dnsrecords",
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| {
            Some(change(
                new.zone,
                &item.json.clone().with("destination", new.value).with("deleterecord", false),
            ))
        },
        delete: |query, item| change(query.zone, &item.json.clone().with("deleterecord", true)),
    }),
};

/// The lifetime of a session.
const SESSION_LIFETIME: Duration = Duration::from_mins(15);

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Relative("/hostname"),
    value: "/destination",
    ttl: None,
    ..RecordPointers::DEFAULT
};

fn action(name: &str, param: &Value) -> ApiRequest {
    // Other clients send this parameter without `=`.
    ApiRequest::post("/endpoint.php?JSON", json!({ "action": name, "param": param }))
}

fn sign(account: &ProviderAccount, request: &mut ApiRequest, secret: (&str, &str)) {
    if let RequestBody::Json(body) = &mut request.body {
        body["param"]["customernumber"] = account.value("customer_number").into();
        body["param"]["apikey"] = account.value("api_key").into();
        body["param"][secret.0] = secret.1.into();
    }
}

fn change(zone: &ProviderZone, record: &Value) -> ApiRequest {
    let param = json!({ "domainname": zone.id, "dnsrecordset": { "dnsrecords": [record] } });
    action("updateDnsRecords", &param)
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let mut request = action("login", &json!({}));
    sign(account, &mut request, ("apipassword", account.value("api_password")));
    LoginRequest::new(request)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if response.has_text("/status", "success") {
        let is_empty = response.has_text("/action", "infoDnsRecords")
            && response.items("/responsedata/dnsrecords").is_ok_and(<[Value]>::is_empty);
        return is_empty.then(|| missing_zone(""));
    }
    let Some(code) = response.number("/statuscode") else {
        return Some(ApiRefusal::from_unknown_format(response));
    };
    let output = response.text_or_empty("/longmessage");
    let about_credentials = ["customernumber", "apikey", "apipassword", "apisessionid"];
    let class = match code {
        _ if output.contains("requests per minute") => FaultClass::RateLimited,
        4001 => FaultClass::Denied,
        _ if response.has_text("/action", "login") => FaultClass::Denied,
        _ if about_credentials.iter().any(|field| output.contains(field)) => FaultClass::Denied,
        5029 => FaultClass::NoSuchZone,
        5028 if output.contains("not") && output.contains("found") => FaultClass::NoSuchZone,
        4000..5000 => FaultClass::Invalid,
        _ => FaultClass::Unexpected,
    };

    let refusal = match class {
        FaultClass::NoSuchZone => missing_zone(output),
        FaultClass::RateLimited => ApiRefusal::new(class, output).with_hint(
            "check `customer_number`, `api_key` and `api_password` if this persists, because wrong \
             ones can get the same response",
        ),
        _ => ApiRefusal::new(class, output),
    };
    Some(refusal.with_code(code.to_string()))
}

fn missing_zone(message: &str) -> ApiRefusal {
    ApiRefusal::new(FaultClass::NoSuchZone, message).explained(
        "netcup's legacy API has no records for this zone, probably because the domain uses \
         CloudDNS",
        "use `netcup-clouddns` as the provider; if the domain does not use CloudDNS, check its \
         spelling, and create any record in it first",
    )
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let name = new.relative_name("@");
    let record = json!({ "hostname": name, "type": new.rtype(), "destination": new.value });
    change(new.zone, &record.with("deleterecord", false))
}
