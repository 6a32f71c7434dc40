//! Mythic Beasts' DNS API, version 2: <https://www.mythic-beasts.com/support/api/dnsv2>.
//!
//! A session starts at another host and lasts five minutes. Responses also contain the records of
//! the zone's template and those that the provider generates. They are not part of what a request
//! replaces. The template for web hosting has A and AAAA records, which the reports name, because
//! they presumably stay in DNS next to ours.

use crate::ProviderEntry;
use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "mythicbeasts",
    name: "Mythic Beasts",
    min_ttl: 60,
    docs: "https://www.mythic-beasts.com/support/api/dnsv2",
    credential_page: Some("https://www.mythic-beasts.com/customer/api-users"),
    fields: &[
        AccountField::plain("key_id", "the ID of an API key for DNS, created in the control panel")
            .also_from_env(&["MYTHICBEASTS_USERNAME"]),
        AccountField::secret("secret", "the secret of the API key")
            .also_from_env(&["MYTHICBEASTS_PASSWORD"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2021; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.mythic-beasts.com/dns/v2",
    api: RestApi {
        auth: ApiAuth::SessionBearer,
        login: Some(ApiLogin {
            request: |account, _| Some(login_request(account)),
            read: Session::from_access_token,
        }),
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| ApiRequest::get("/zones"),
        read: ZoneListReader::Names { list: "/zones", name: "", next: NextPage::None },
    }),
    list_records: |query| {
        ApiRequest::get(format!("/zones/{}/records", query.zone.id))
            .query("type", query.key.rtype)
            .query("host", query.relative_name("@"))
    },
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set)),
    },
};

/// The base URL for logins.
const LOGIN_BASE: &str = "https://auth.mythic-beasts.com";

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/records/{}/{}", query.zone.id, query.name_segment(), query.key.rtype)
}

fn login_request(account: &ProviderAccount) -> LoginRequest {
    let mut request = ApiRequest::post_form("/login").field("grant_type", "client_credentials");
    request.basic(account.value("key_id"), account.value("secret"));
    // A custom base URL also applies to the login.
    LoginRequest { request, base: LOGIN_BASE.parse().ok().filter(|_| account.base.is_none()) }
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/records")? {
        let is_here = query.has_relative_name(record.text("/host")?);
        if is_here && query.has_type(record.text("/type")?) {
            let item =
                ApiRecord { ttl: record.ttl("/ttl"), ..ApiRecord::new(record.text("/data")?) };
            let is_foreign = record.is_true("/_template") || record.is_true("/_generated");
            items.push(item.foreign_if(is_foreign));
        }
    }
    Ok(items)
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let is_own = |member: &&RrSetMember<'_>| {
        member.previous.is_none_or(|record| record.state != RecordWritability::Foreign)
    };
    let records = set.records.iter().filter(is_own);
    let records =
        records.map(|member| json!({ "data": member.value, "ttl": set.ttl })).collect_vec();
    if records.is_empty() {
        return ApiRequest::delete(path(set));
    }
    ApiRequest::put(path(set), json!({ "records": records }))
}

struct Extras;

impl ApiExtras for Extras {
    fn provider_entries(&self, query: &RecordQuery<'_>, list: &ApiResponse) -> Vec<ProviderEntry> {
        if !query.key.rtype.is_address() {
            return Vec::new();
        }

        let records = list.items("/records").into_iter().flatten();
        records.filter_map(|record| read_template_address(query, record)).collect()
    }
}

/// The address of a record, if it has the requested name and type, and belongs to the template.
fn read_template_address(query: &RecordQuery<'_>, record: &Value) -> Option<ProviderEntry> {
    let is_requested = query.has_relative_name(record.optional_text("/host")?)
        && query.has_type(record.optional_text("/type")?);
    if !is_requested || !record.is_true("/_template") {
        return None;
    }

    Some(ProviderEntry {
        term: "IP address",
        value: record.optional_text("/data")?.to_owned(),
        removal: "change the domain's DNS template at Mythic Beasts, which adds this address"
            .to_owned(),
    })
}
