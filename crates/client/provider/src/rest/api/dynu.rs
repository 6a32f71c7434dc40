//! Dynu's REST API, version 2: <https://www.dynu.com/Support/API>. The provider `dynu-dyndns` uses
//! Dynu's update protocol instead.
//!
//! The addresses of the zone apex, and of all names below it without records, are settings of the
//! zone instead of records. `dynu-dyndns` changes them. Each record type has its own field for the
//! data. The field `statusCode` contains the result of a request.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "dynu",
    name: "Dynu",
    source_operator: Some("dynu"),
    min_ttl: 60,
    capabilities: ProviderCapabilities {
        wildcard: false,
        apex: false,
        ..ProviderCapabilities::USUAL
    },
    unknown_features: &[ProviderFeature::Wildcards],
    note: Some(
        "use `dynu-dyndns` for a domain itself, which includes free hostnames such as \
         `example.dynu.net`",
    ),
    docs: "https://www.dynu.com/Support/API",
    credential_page: Some("https://www.dynu.com/ControlPanel/APICredentials"),
    fields: &[AccountField::secret(
        "api_key",
        "the API key, from https://www.dynu.com/ControlPanel/APICredentials",
    )],
    evidence: ProviderTestEvidence::Recorded("2025"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.dynu.com/v2",
    api: RestApi {
        auth: ApiAuth::Header { name: "api-key", field: "api_key" },
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/dns"),
        read: ZoneListReader::Json {
            list: "/domains",
            id: "/id",
            name: "/name",
            next: NextPage::None,
        },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: record,
        update: record,
        update_method: ApiRequest::post,
    }),
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/dns/{}/record", query.zone.id)
}

/// The field with the data of a record type.
fn member(rtype: RecordType) -> &'static str {
    match rtype {
        RecordType::A => "ipv4Address",
        RecordType::Aaaa => "ipv6Address",
        RecordType::Txt => "textData",
        RecordType::Cname => "host",
        _ => "content",
    }
}

fn record(new: &NewRecord<'_>) -> Value {
    let mut record = json!({
        "nodeName": new.relative_name(""), "recordType": new.rtype(), "ttl": new.ttl, "state": true,
        member(new.key.rtype): new.value,
    });
    for kept in ["group", "location"] {
        if let Some(value) = new.previous.and_then(|previous| previous.json.get(kept)) {
            record[kept] = value.clone();
        }
    }
    record
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    // Its code is 503, like that of an outage.
    if response.has_text("/type", "Quota Exception") {
        let refusal = ApiRefusal::new(FaultClass::Invalid, error_message(response));
        return Some(refusal.with_code("Quota Exception").explained(
            "Dynu's limit for DNS records is reached; a free account can have four",
            "delete a record that you no longer need at Dynu, or get a paid membership",
        ));
    }

    let code = response.number("/statusCode");
    let class = match code {
        Some(200) if response.status == 200 => return None,
        None | Some(200) => return ApiRefusal::from_status(response),
        Some(401 | 403) => FaultClass::Denied,
        // Dynu returns "Argument Exception" for a name or ID that does not belong to the account.
        Some(404 | 501) => FaultClass::NoSuchName,
        Some(429) => FaultClass::RateLimited,
        Some(400 | 502 | 505) => FaultClass::Invalid,
        Some(500..) => FaultClass::Unavailable,
        Some(_) => FaultClass::Unexpected,
    };
    let exception = response.text_or_empty("/type");
    Some(ApiRefusal::new(class, format!("{exception}: {}", error_message(response))))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/dnsRecords")? {
        let is_here = query.has_name(record.text("/hostname")?);
        if is_here && query.has_type(record.text("/recordType")?) {
            let data = record.text(&format!("/{}", member(query.key.rtype)))?;
            let id = record.id("/id")?;
            let item = ApiRecord { id, ..ApiRecord::of_item(record, data) };
            let location = record.optional_text("/location");
            items.push(item.on_line(location, "").disabled_if(record.is_false("/state")));
        }
    }
    Ok(items)
}
