//! The DNS API 4.0 of ArvanCloud CDN: <https://www.arvancloud.ir/api/cdn/4.0>.
//!
//! One record contains the addresses of a name, each with its own port, weight and country. An
//! update contains the whole record. TXT records are not supported, because each text is a separate
//! record. The API only accepts certain TTLs.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "arvancloud",
    name: "ArvanCloud",
    types: ADDRESSES,
    min_ttl: 120,
    docs: "https://www.arvancloud.ir/api/cdn/4.0",
    credential_page: Some("https://panel.arvancloud.ir/profile/iam/machine-users"),
    fields: &[AccountField::secret(
        "api_key",
        "the API key of a machine user with access to DNS, with or without the prefix `Apikey`",
    )],
    evidence: ProviderTestEvidence::Recorded("2024"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://napi.arvancloud.ir/cdn/4.0",
    api: RestApi {
        texts: TextFormat::Unused,
        auth: ApiAuth::Custom(|account, request, _| {
            let key = account.value("api_key").trim();
            let key = key.rsplit(' ').next().unwrap_or(key);
            request.header("authorization", format!("Apikey {key}"));
        }),
        nearest_ttl: |ttl| nearest(&TTLS, ttl),
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/domains").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/data", name: "/domain", next: PAGES.next },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomItems {
        list: "/data",
        name: JsonNamePointer::Relative("/name"),
        read: read_records,
        next: PAGES.next,
    },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(format!("{}/{}", records(set.zone), set.id())),
    },
};

const PAGES: Paging = Paging::by_number(("per_page", 100), "page")
    .with_next(NextPage::UpToLast("/meta/current_page", "/meta/last_page"));

/// The allowed TTLs in seconds that are known.
const TTLS: [u32; 9] = [120, 180, 300, 600, 900, 1800, 3600, 7200, 86_400];

/// The fields of a record that only the API can set.
const READ_ONLY_FIELDS: [&str; 5] = ["id", "usage", "is_protected", "created_at", "updated_at"];

struct Extras;

impl ApiExtras for Extras {
    fn is_behind_cdn(&self, record: &ApiRecord) -> bool {
        record.json.is_true("/record/cloud")
    }
}

fn records(zone: &ProviderZone) -> String {
    format!("/domains/{}/dns-records", zone.id)
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    ApiRequest::get(records(query.zone))
        .query("type", query.rtype().to_ascii_lowercase())
        .query("search", query.relative_name("@"))
        .paged(PAGES, query.page)
}

fn read_records(query: &RecordQuery<'_>, record: &Value) -> ListResult<ApiRecord> {
    if query.key.rtype == RecordType::Cname {
        return Ok(vec![ApiRecord::new(record.text("/value/host")?)]);
    }

    let mut items = Vec::new();
    for entry in record.items("/value")? {
        let id = record.id("/id")?;
        let value = entry.text("/ip")?;
        let json = json!({ "record": record, "entry": entry });
        let item = ApiRecord { id, ttl: record.ttl("/ttl"), json, ..ApiRecord::new(value) };
        items.push(item.on_line(entry.optional_text("/country"), ""));
    }
    Ok(items)
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let entries = set.records.iter().map(|member| {
        member
            .previous
            .map_or(json!({}), |item| item.json["entry"].clone())
            .with("ip", &*member.value)
    });
    let changed =
        |record: Value| record.with("value", entries.collect::<Value>()).with("ttl", set.ttl);
    let Some(item) = set.first() else {
        let record = json!({ "type": set.rtype(), "name": set.relative_name("@") });
        return ApiRequest::post(records(set.zone), changed(record));
    };
    let record =
        item.json["record"].clone().without(|member, _| READ_ONLY_FIELDS.contains(&member));
    ApiRequest::put(format!("{}/{}", records(set.zone), item.id), changed(record))
}
