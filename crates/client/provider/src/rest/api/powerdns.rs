//! PowerDNS Authoritative Server: <https://doc.powerdns.com/authoritative/http-api/zone.html>.
//!
//! The user runs the server, so the account contains its URL. Comments of an RRset stay unchanged
//! if none are sent. The filter by name hides disabled records (observed with version 4.7), so the
//! whole zone is read. Names are absolute with a trailing dot.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "powerdns",
    name: "PowerDNS",
    types: ALL_TYPES,
    docs: "https://doc.powerdns.com/authoritative/http-api/zone.html",
    fields: &[
        AccountField::secret("api_key", "the `api-key` in the server's configuration")
            .also_from_env(&["PDNS_API_KEY"]),
        AccountField::plain(
            "server",
            "the URL of the server's built-in web server, such as http://127.0.0.1:8081",
        )
        .also_from_env(&["PDNS_API_URL"]),
        AccountField::plain(
            "server_id",
            "the server ID in the API, if a proxy requires one (default: `localhost`)",
        )
        .optional()
        .also_from_env(&["PDNS_SERVER_NAME"]),
    ],
    evidence: ProviderTestEvidence::Servers("PowerDNS"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:8081/api/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        base_url: |account| server_url(account, "/api/v1"),
        auth: ApiAuth::Header { name: "x-api-key", field: "api_key" },
        refusal,
        bulk: Some(change),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|account, name| {
            ApiRequest::get(zones_path(account)).query("zone", format!("{name}."))
        }),
        request: |query| ApiRequest::get(zones_path(query.account)),
        read: ZoneListReader::Json { list: "", id: "/id", name: "/name", next: NextPage::None },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Json { list: "/rrsets", item: RRSET, next: NextPage::None },
    writes: ApiWrites::Changes(change),
};

pub(super) const RRSET: RecordPointers = RecordPointers {
    id: None,
    records: Some("/records"),
    details: |record, json| record.disabled_if(json.is_true("/disabled")),
    ..RecordPointers::WITH_FULL_NAME
};

fn zones_path(account: &ProviderAccount) -> String {
    let server = account.find_value("server_id").unwrap_or("localhost");
    format!("/servers/{}/zones", percent_encode(server))
}

fn path(query: &RecordQuery<'_>) -> String {
    format!("{}/{}", zones_path(query.account), percent_encode(&query.zone.id))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    // Servers before version 4.3 report an unknown zone with status 422.
    let unknown =
        response.status == 422 && error_message(response).starts_with("Could not find domain");
    if unknown {
        refusal.class = FaultClass::NoSuchZone;
    }
    Some(refusal)
}

fn change(sets: &[NewRrSet<'_>]) -> ApiRequest {
    let changes = sets.iter().map(rrset_change).collect_vec();
    ApiRequest::patch(path(&sets[0]), json!({ "rrsets": changes }))
}

fn rrset_change(set: &NewRrSet<'_>) -> Value {
    if set.records.is_empty() {
        return json!({ "name": set.absolute_name(), "type": set.rtype(), "changetype": "DELETE" });
    }
    whole_rrset(set, "REPLACE")
}

/// A change that contains the RRset with all of its records.
pub(super) fn whole_rrset(set: &NewRrSet<'_>, change_type: &str) -> Value {
    let record = |member: &RrSetMember<'_>| {
        member.json_or(json!({ "disabled": false })).with("content", &*member.value)
    };
    json!({
        "name": set.absolute_name(), "type": set.rtype(), "ttl": set.ttl, "changetype": change_type,
        "records": set.records.iter().map(record).collect_vec(),
    })
}
