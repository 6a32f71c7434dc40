//! DNS records of Tencent EdgeOne sites that use its name servers (2022-09-01):
//! <https://edgeone.ai/document/50454>.
//!
//! The protocol is the same as in [`crate::rest::api::tencentcloud`]. Names are absolute. An update
//! contains the whole record, without the fields that only the API can set.

use crate::rest::api::tencentcloud::{KEY, refusal, sign};
use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "edgeone-dns",
    name: "Tencent EdgeOne DNS",
    min_ttl: 60,
    // The documented limit for each action.
    rates: &[RequestRate::requests(20, 1)],
    docs: "https://edgeone.ai/document/50454",
    credential_page: Some("https://console.cloud.tencent.com/cam/capi"),
    fields: KEY,
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://teo.tencentcloudapi.com",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, signing| sign(account, "teo", request, signing)),
        refusal: read_refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        // Sites have IDs, and a filter by name would also match parts of names.
        search: ZoneSearch::List,
        request: |query| {
            action("DescribeZones", json!({ "Offset": page_offset(query.page), "Limit": SITES }))
        },
        read: ZoneListReader::Json {
            list: "/Response/Zones",
            id: "/ZoneId",
            name: "/ZoneName",
            next: NextPage::ByOffset(SITES),
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::Json {
        list: "/Response/DnsRecords",
        item: RECORD,
        next: NextPage::ByOffset(RECORDS),
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            action("DeleteDnsRecords", json!({ "ZoneId": query.zone.id, "RecordIds": [item.id] }))
        },
    }),
};

/// The page sizes for sites and for records.
const SITES: usize = 100;
const RECORDS: usize = 1000;

/// The fields of a record that only the API can set.
const READ_ONLY_FIELDS: [&str; 4] = ["ZoneId", "Status", "CreatedOn", "ModifiedOn"];

const RECORD: RecordPointers = RecordPointers {
    id: Some("/RecordId"),
    rtype: "/Type",
    name: JsonNamePointer::Absolute("/Name"),
    value: "/Content",
    ttl: Some("/TTL"),
    details: |record, json| {
        let is_disabled = json.has_text("/Status", "disable");
        record.on_line(json.optional_text("/Location"), "Default").disabled_if(is_disabled)
    },
    ..RecordPointers::DEFAULT
};

fn action(name: &str, body: Value) -> ApiRequest {
    ApiRequest::post("/", body)
        .with_header("x-tc-action", name)
        .with_header("x-tc-version", "2022-09-01")
}

fn read_refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let zone = ["InvalidParameter.ZoneNotFound", "ResourceNotFound.ZoneNotFound"];
    refusal(response, &zone, &["ResourceNotFound"])
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let body = json!({
        "ZoneId": query.zone.id, "Offset": page_offset(query.page), "Limit": RECORDS,
        "Filters": [
            { "Name": "name", "Values": [query.full_name()] },
            { "Name": "type", "Values": [query.rtype()] },
        ],
    });
    action("DescribeDnsRecords", body)
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let body = json!({
        "ZoneId": new.zone.id, "Name": new.full_name(), "Type": new.rtype(),
        "Content": new.value,
        "TTL": new.ttl,
    });
    action("CreateDnsRecord", body)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let record = item
        .json
        .clone()
        .without(|member, value| READ_ONLY_FIELDS.contains(&member) || value.is_null());
    let record = record.with("Content", new.value).with("TTL", new.ttl);
    action("ModifyDnsRecords", json!({ "ZoneId": new.zone.id, "DnsRecords": [record] }))
}
