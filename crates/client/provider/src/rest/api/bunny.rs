//! Bunny DNS: <https://docs.bunny.net/reference/dnszonepublic_index>.
//!
//! The response for a zone contains all of its records, without a filter. Record types are numbers.
//! An update resets the fields that it does not contain. With smart routing, each record answers
//! the clients near a place or in a latency zone.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "bunny",
    name: "Bunny DNS",
    min_ttl: 60,
    docs: "https://docs.bunny.net/reference/dnszonepublic_index",
    credential_page: Some("https://dash.bunny.net/account/api-key"),
    fields: &[AccountField::secret(
        "api_key",
        "the API key of the account, found under Account, API key",
    )],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.bunny.net",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.header("accesskey", account.value("api_key"));
            request.header("accept", "application/json");
        }),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            ApiRequest::get("/dnszone")
                .query("search", name)
                .query("page", 1)
                .query("perPage", PAGE)
        }),
        request: |query| {
            ApiRequest::get("/dnszone")
                .query("page", page_number(query.page))
                .query("perPage", PAGE)
        },
        read: ZoneListReader::Json {
            list: "/Items",
            id: "/Id",
            name: "/Domain",
            next: NextPage::ByNumberIf(|response, _, _| response.is_true("/HasMoreItems")),
        },
    }),
    list_records: |query| ApiRequest::get(format!("/dnszone/{}", query.zone.id)),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| ApiRequest::put(format!("/dnszone/{}/records", new.zone.id), body(new)),
        update: |new, item| {
            Some(ApiRequest::post(
                format!("/dnszone/{}/records/{}", new.zone.id, item.id),
                body(new),
            ))
        },
        delete: |query, item| {
            ApiRequest::delete(format!("/dnszone/{}/records/{}", query.zone.id, item.id))
        },
    }),
};

/// The maximum page size for zones.
const PAGE: usize = 1000;

/// The fields of a record that only the API can set.
const READ_ONLY_FIELDS: [&str; 7] = [
    "AccelerationStatus",
    "AcceleratedPullZoneId",
    "GeolocationInfo",
    "IPGeoLocationInfo",
    "Id",
    "LinkName",
    "MonitorStatus",
];

/// The API's number for a record type. Only the types in [`ROW`] are used.
fn number(rtype: RecordType) -> Option<u64> {
    match rtype {
        RecordType::A => Some(0),
        RecordType::Aaaa => Some(1),
        RecordType::Cname => Some(2),
        RecordType::Txt => Some(3),
        RecordType::Mx => Some(4),
        RecordType::Srv => Some(8),
        RecordType::Caa => Some(9),
        RecordType::Https | RecordType::Svcb => None,
    }
}

fn body(new: &NewRecord<'_>) -> Value {
    new.json_or(json!({}))
        .without(|member, value| READ_ONLY_FIELDS.contains(&member) || value.is_null())
        // Only addresses have a weight. Other records show a zero, which requests must not contain.
        .without(|member, value| member == "Weight" && *value == 0)
        .with("Type", number(new.key.rtype))
        .with("Name", new.relative_name(""))
        .with("Value", new.value)
        .with("Ttl", new.ttl)
}

/// The place or latency zone whose clients get the record; `None` without smart routing.
fn line(record: &Value) -> Option<String> {
    match record.number("/SmartRoutingType") {
        None | Some(0) => None,
        Some(1) => Some(record.optional_text("/LatencyZone").unwrap_or("latency").to_owned()),
        Some(_) => {
            Some(format!("{}, {}", record["GeolocationLatitude"], record["GeolocationLongitude"]))
        }
    }
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/Records")? {
        if record.number("/Type").is_some_and(|current| Some(current) == number(query.key.rtype))
            && query.has_relative_name(record.text_or_empty("/Name"))
        {
            let item = ApiRecord {
                id: record.id("/Id")?,
                ttl: record.ttl("/Ttl"),
                line: line(record),
                json: record.clone(),
                ..ApiRecord::new(record.text("/Value")?)
            };
            items.push(item.disabled_if(record.is_true("/Disabled")));
        }
    }
    Ok(items)
}
