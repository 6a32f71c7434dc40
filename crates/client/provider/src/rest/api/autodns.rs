//! InterNetX AutoDNS and the systems that are based on it. JSON API:
//! <https://help.internetx.com/display/APIXMLEN/JSON+API+Basics>, specification:
//! <https://github.com/InterNetX/domainrobot-api>.
//!
//! The path of a zone contains its name and its name server. One request removes and adds records.
//! Names are relative. A record without a TTL has that of the zone. The zone's main address is not
//! a record, so it can only be changed in the web interface.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "autodns",
    name: "InterNetX AutoDNS",
    min_ttl: 60,
    docs: "https://help.internetx.com/display/APIXMLEN/JSON+API+Basics",
    fields: &[
        AccountField::secret("password", "the password of the user")
            .also_from_env(&["AUTODNS_API_PASSWORD"]),
        AccountField::plain("username", "the name of an API user with permission to change zones")
            .also_from_env(&["AUTODNS_API_USER"]),
        AccountField::plain("context", "the number of the system (default: 4, the live system)")
            .optional(),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.autodns.com/v1",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.basic(account.value("username"), account.value("password"));
            request.header("x-domainrobot-context", account.find_value("context").unwrap_or("4"));
        }),
        refusal: |response| {
            ApiRefusal::from_members(
                response,
                &["/messages/0/text", "/status/text"],
                &["/status/code"],
            )
        },
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            let filter = json!([{ "key": "name", "operator": "EQUAL", "value": name.as_str() }]);
            search(&filter, 0)
        }),
        request: |query| search(&json!([]), page_offset(query.page)),
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: |query| ApiRequest::get(&*query.zone.id),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::RrSets { replace: change, delete: change },
};

/// The page size for zones.
const PAGE: usize = 100;

const RECORD: RecordPointers = RecordPointers {
    id: None,
    name: JsonNamePointer::OptionalRelative("/name"),
    value: "/value",
    details: |record, _| record.without_zero_ttl(),
    ..RecordPointers::DEFAULT
};

/// The request that changes the existing records to the new ones. Unchanged records are in neither
/// of its lists.
fn change(set: &NewRrSet<'_>) -> ApiRequest {
    let added = set.added().map(|member| {
        let new = json!({ "name": set.relative_name(""), "type": set.rtype() });
        let record = member.json_or(new).without(|member, _| member == "ttl");
        record.with("value", &*member.value).with_optional("ttl", set.ttl)
    });
    let body = json!({
        "resourceRecordsAdd": added.collect_vec(),
        "resourceRecordsRem": set.removed().map(|item| item.json.clone()).collect_vec(),
    });
    ApiRequest::patch(&*set.zone.id, body)
}

fn search(filters: &Value, skip: usize) -> ApiRequest {
    let body = json!({ "filters": filters, "view": { "offset": skip, "limit": PAGE } });
    ApiRequest::post("/zone/_search", body)
}

fn read_zones(page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let all = response.items("/data")?;
    let mut zones = Vec::new();
    for zone in all {
        // The name may be in Unicode.
        let name = parse_name(zone.text("/origin")?);
        let server = zone.text("/virtualNameServer")?;
        zones.extend(name.map(|name| ProviderZone { id: format!("/zone/{name}/{server}"), name }));
    }
    Ok(NextPage::ByOffset(PAGE).page(zones, all.len(), page, response))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let complete = response.items("/data")?.first().ok_or("there is no zone at `/data`")?;
    let main = complete.non_empty_text("/main/address");
    let with_www = complete.is_true("/wwwInclude");
    let name = query.relative_name("");
    if query.key.rtype == RecordType::A
        && main.is_some()
        && (name.is_empty() || (name == "www" && with_www))
    {
        return Ok(vec![ApiRecord::exclusive("")]);
    }
    RECORD.read_records(complete.items_or_empty("/resourceRecords"), query)
}

struct Extras;

impl ApiExtras for Extras {
    fn exclusive_entry_fault(&self, name: &DomainName) -> Option<Fault> {
        let cause = format!("{name} has the main address of its zone, which is not a record");
        Some(Fault::invalid(cause).with_hint(
            "remove the main address in the settings of the zone at AutoDNS, so that Dynflare can \
             create a record",
        ))
    }
}
