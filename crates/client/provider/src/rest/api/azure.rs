//! Azure DNS, public zones (2018-05-01): <https://learn.microsoft.com/en-us/rest/api/dns/>.
//!
//! A login with an application's secret returns a token that is valid for about an hour. An RRset
//! is only written if it has not changed since it was read (`If-Match` with its etag), and a new
//! one only if none exists. Metadata is sent back. An RRset can be empty, or an alias of another
//! resource instead of having values. For the clouds of China and of the US government, set
//! `base_url`.
//!
//! During an outage, the response to a login looks like a refusal, except for its status
//! (<https://github.com/Azure/azure-sdk-for-python/issues/14241>). Status 409 can mean a lock
//! (<https://github.com/openshift/installer/issues/2300>) or a CNAME record. Neither is temporary.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "azure",
    name: "Azure DNS",
    min_ttl: 1,
    usual_mistakes: Some(
        "the client secret has expired, or its ID is used instead of its value; \
         the app registration has no role for the zone; the zone is in another resource group",
    ),
    docs: "https://learn.microsoft.com/en-us/rest/api/dns/record-sets",
    credential_page: Some(
        "https://portal.azure.com/#view/Microsoft_AAD_RegisteredApps/ApplicationsListBlade",
    ),
    fields: &[
        AccountField::plain("tenant_id", "the directory (tenant) ID of an app registration"),
        AccountField::plain(
            "client_id",
            "the application (client) ID of the app registration, which needs the role DNS Zone \
             Contributor",
        ),
        AccountField::secret(
            "client_secret",
            "the value (not the ID) of a client secret of the app registration; choose the longest \
             validity",
        ),
        AccountField::plain(
            "subscription_id",
            "the ID of the subscription that contains the zones",
        ),
        AccountField::plain(
            "resource_group",
            "the name of the resource group that contains the zones",
        ),
    ],
    evidence: ProviderTestEvidence::Recorded("2023; also the published schema"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: CLOUDS[0].0,
    api: RestApi {
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin {
            request: |account, signing| Some(login_request(account, signing)),
            read: Session::from_access_token,
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|account, name| {
            let path = format!("{}/{name}", zones_path(account));
            ApiRequest::get(path).query(VERSION.0, VERSION.1)
        }),
        request: |query| {
            ApiRequest::get(zones_path(query.account))
                .query(VERSION.0, VERSION.1)
                .optional_query("$skiptoken", query.page)
        },
        // The response is either a list or a single zone.
        read: ZoneListReader::CustomArray {
            list: |response| {
                Ok(response.items("/value").unwrap_or(std::slice::from_ref(&response.json)))
            },
            id: "/name",
            name: "/name",
            next: NextPage::InResponse(next),
        },
    }),
    list_records: |query| rrset(Method::GET, query),
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| write(Method::DELETE, set),
    },
};

/// The clouds, the default first: the base URL of the API, and that of the login.
const CLOUDS: [(&str, &str); 3] = [
    ("https://management.azure.com", "https://login.microsoftonline.com"),
    ("https://management.chinacloudapi.cn", "https://login.chinacloudapi.cn"),
    ("https://management.usgovcloudapi.net", "https://login.microsoftonline.us"),
];
const VERSION: (&str, &str) = ("api-version", "2018-05-01");

/// The error of a login with an expired secret.
const EXPIRED_SECRET: &str = "AADSTS7000222:";

fn zones_path(account: &ProviderAccount) -> String {
    let (subscription, group) = (account.value("subscription_id"), account.value("resource_group"));
    let (subscription, group) = (percent_encode(subscription), percent_encode(group));
    format!(
        "/subscriptions/{subscription}/resourceGroups/{group}/providers/Microsoft.Network/dnsZones"
    )
}

fn rrset(method: Method, query: &RecordQuery<'_>) -> ApiRequest {
    let zones = zones_path(query.account);
    let name = query.name_segment();
    let path = format!("{zones}/{}/{}/{name}", query.zone.id, query.rtype());
    ApiRequest::new(method, path).query(VERSION.0, VERSION.1)
}

/// The member with the records of a type, and the member of a record with its value.
fn members(rtype: RecordType) -> (&'static str, &'static str) {
    match rtype {
        RecordType::A => ("ARecords", "ipv4Address"),
        RecordType::Aaaa => ("AAAARecords", "ipv6Address"),
        _ => ("TXTRecords", "value"),
    }
}

/// A write with its condition: the RRset has not changed, or still does not exist.
fn write(method: Method, set: &NewRrSet<'_>) -> ApiRequest {
    match set.first() {
        Some(item) => rrset(method, set).with_header("if-match", &item.id),
        None => rrset(method, set).with_header("if-none-match", "*"),
    }
}

fn login_request(account: &ProviderAccount, signing: &SigningContext<'_>) -> LoginRequest {
    let host = signing.base.host();
    let (endpoint, login) =
        CLOUDS.into_iter().find(|(usual, _)| usual.ends_with(host)).unwrap_or(CLOUDS[0]);
    let path = format!("/{}/oauth2/v2.0/token", percent_encode(account.value("tenant_id")));
    let request = ApiRequest::post_form(path)
        .field("grant_type", "client_credentials")
        .field("client_id", account.value("client_id"))
        .field("client_secret", account.value("client_secret"))
        .field("scope", format!("{endpoint}/.default"));
    LoginRequest::at_url(login, request, endpoint, signing)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if let Some(refusal) = ApiRefusal::from_oauth_error(response) {
        if refusal.message.starts_with(EXPIRED_SECRET) {
            return Some(refusal.explained(
                "Azure rejected the credentials, because the client secret has expired",
                "create a new client secret for the app registration, and use its value as \
                 `client_secret`",
            ));
        }
        return Some(refusal);
    }

    let refusal = ApiRefusal::from_status(response)?;
    let code = response.optional_text("/error/code").or_else(|| response.optional_text("/code"));
    let class = match response.status {
        409 if code == Some("ScopeLocked") || refusal.message.contains("with the same name") => {
            FaultClass::Invalid
        }
        // The RRset has changed since it was read.
        409 | 412 => FaultClass::Unconfirmed,
        _ => refusal.class,
    };
    let hint = match code {
        Some("AuthorizationFailed") => Some(
            "give the app registration the role DNS Zone Contributor for the resource group; \
             also check `subscription_id` and `resource_group`",
        ),
        Some("ResourceGroupNotFound" | "ResourceNotFound") => Some(
            "check that `subscription_id` and `resource_group` are those of the zone, and check \
             its spelling",
        ),
        Some("ScopeLocked") => Some("remove the lock that Azure names in its reply"),
        _ => None,
    };
    Some(ApiRefusal { class, hint, ..refusal }.with_optional_code(code))
}

fn next(response: &ApiResponse) -> Option<String> {
    let (_, query) = response.optional_text("/nextLink")?.split_once('?')?;
    let mut pairs = form_urlencoded::parse(query.as_bytes());
    pairs.find(|(key, _)| key.eq_ignore_ascii_case("$skiptoken")).map(|(_, page)| page.into_owned())
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let properties = response.pointer("/properties").ok_or("there is no record set")?;
    if properties.optional_text("/targetResource/id").is_some() {
        return Ok(vec![ApiRecord::exclusive("")]);
    }
    if query.key.rtype == RecordType::Cname {
        return Ok(vec![ApiRecord::new(properties.text("/CNAMERecord/cname")?)]);
    }
    let (list, member) = members(query.key.rtype);
    let (id, json) = (response.text("/etag")?.to_owned(), properties["metadata"].clone());
    let set = ApiRecord { id, ttl: properties.ttl("/TTL"), json, ..ApiRecord::default() };
    let mut items = Vec::new();
    for record in properties.items(&format!("/{list}"))? {
        let strings = record.get(member).and_then(Value::as_array);
        let value = match strings {
            Some(strings) => strings.iter().filter_map(Value::as_str).collect(),
            None => record.text(&format!("/{member}"))?.to_owned(),
        };
        items.push(ApiRecord { value, ..set.clone() });
    }
    Ok(set.with_records(items))
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let (list, member) = members(set.key.rtype);
    let records = set.map_values(|value| match set.key.rtype {
        RecordType::Txt => json!({ member: character_strings(value) }),
        _ => json!({ member: value }),
    });
    let metadata = set.json().cloned();
    let properties = json!({ "TTL": set.ttl, list: records }).with_optional("metadata", metadata);
    write(Method::PUT, set).json(json!({ "properties": properties }))
}
