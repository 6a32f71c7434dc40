//! The UAPI of cPanel: <https://api.docs.cpanel.net/openapi/cpanel/operation/dns-parse_zone/>,
//! <https://api.docs.cpanel.net/openapi/cpanel/operation/dns-mass_edit_zone/>.
//!
//! The response contains the lines of the zone file in base64. One request adds and removes lines.
//! It contains the serial number that was read together with them, so that the server rejects it if
//! the zone has changed in the meantime. A failure has HTTP status 200, and the field `status`
//! reports it.

use crate::rest::prelude::*;
use dynflare_net::text::encoding::from_base64;

const INFO: ProviderInfo = ProviderInfo {
    id: "cpanel",
    name: "cPanel",
    min_ttl: 60,
    docs: "https://api.docs.cpanel.net/openapi/cpanel/operation/dns-mass_edit_zone/",
    fields: &[
        AccountField::secret("token", "an API token, created under Security, Manage API Tokens"),
        AccountField::plain(
            "server",
            "the URL of cPanel, with the hostname in its certificate, such as \
             https://host.example.org:2083",
        )
        .also_from_env(&["CPANEL_BASE_URL"]),
        AccountField::plain("username", "the cPanel user name"),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:2083/execute",
    api: RestApi {
        base_url: |account| server_url(account, "/execute"),
        auth: ApiAuth::Custom(|account, request, _| {
            let (user, token) = (account.value("username"), account.value("token"));
            request.header("authorization", format!("cpanel {user}:{token}"));
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| ApiRequest::get("/DomainInfo/list_domains"),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |query| ApiRequest::get("/DNS/parse_zone").query("zone", &query.zone.id),
    read_records: RecordListReader::WholeZone(read_zone_entries),
    writes: ApiWrites::WholeZone(write_request),
};

/// Decodes base64.
fn decoded(text: &str) -> Result<String, InvalidResponse> {
    let octets = from_base64(text);
    let text = octets.and_then(|octets| String::from_utf8(octets).ok());
    text.ok_or_else(|| "a line is not valid Base64".into())
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let output = response.text_or_empty("/errors/0");
    let class = match response.number("/status") {
        Some(1) => return None,
        Some(_) if output.contains("do not control") => FaultClass::NoSuchZone,
        // Another program has changed the zone since it was read. Nothing was written.
        Some(_) if output.contains("serial number") => FaultClass::Unconfirmed,
        Some(_) => FaultClass::Invalid,
        None => FaultClass::Unexpected,
    };
    Some(ApiRefusal::new(class, output))
}

fn read_zones(response: &ApiResponse) -> ListResult<ProviderZone> {
    let mut names = Vec::from_iter(response.optional_text("/data/main_domain"));
    names.extend(response.texts("/data/addon_domains")?);
    names.extend(response.texts("/data/parked_domains")?);
    Ok(json_list::named_zones(names))
}

fn read_zone_entries(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ZoneEntry> {
    let mut entries = Vec::new();
    for line in response.items("/data")? {
        if !line.has_text("/type", "record") {
            continue;
        }
        let data: Vec<String> =
            line.items("/data_b64")?.iter().map(|part| decoded(part.text("")?)).try_collect()?;
        let rtype = line.text("/record_type")?;
        if rtype == "SOA" {
            let serial = data.get(2).ok_or("the SOA record has no serial number")?;
            entries.push(ZoneEntry::Other(serial.as_str().into()));
        }
        if query.has_type(rtype) && query.has_zone_file_name(&decoded(line.text("/dname_b64")?)?) {
            let (ttl, json) = (line.ttl("/ttl"), line["line_index"].clone());
            entries.push(ZoneEntry::Record(ApiRecord {
                ttl,
                json,
                ..ApiRecord::new(data.concat())
            }));
        }
    }
    Ok(ListPage::last(entries))
}

fn write_request(set: &NewRrSet<'_>, rest: &[Value]) -> ApiRequest {
    let serial = rest.first().and_then(Value::as_str).unwrap_or_default();
    let mut request = ApiRequest::post_form("/DNS/mass_edit_zone")
        .field("zone", &set.zone.id)
        .field("serial", serial);
    for member in set.added() {
        let line = json!({
            "dname": set.absolute_name(), "ttl": set.ttl, "record_type": set.rtype(),
            "data": character_strings(&member.value),
        });
        request = request.field("add", line);
    }
    set.removed().fold(request, |request, item| request.field("remove", &item.json))
}
