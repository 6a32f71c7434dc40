//! Spaceship: <https://docs.spaceship.dev/#tag/DNS-records>.
//!
//! Records have no IDs. One is created by saving it, and deleted by specifying its name and value.
//! So a changed value is saved before the old one is deleted. Saving an existing record sets its
//! TTL, which must be between one minute and one hour. Records of products, such as redirects, have
//! a group other than `custom`. Conflicts with them are reported, because requests do not contain
//! `force`.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "spaceship",
    name: "Spaceship",
    min_ttl: 60,
    // <https://github.com/namecheap/terraform-provider-spaceship/blob/b661996/internal/docs/rate-limits.md>
    rates: &[RequestRate::requests(300, 300)],
    docs: "https://docs.spaceship.dev/#tag/DNS-records",
    credential_page: Some("https://www.spaceship.com/application/api-manager/"),
    fields: &[
        AccountField::secret(
            "api_key",
            "an API key with permission to read domains and to read and write DNS records",
        ),
        AccountField::secret("api_secret", "the secret of the API key"),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://spaceship.dev/api/v1",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.header("x-api-key", account.value("api_key"));
            request.header("x-api-secret", account.value("api_secret"));
        }),
        nearest_ttl: |ttl| ttl.min(MAX_TTL),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/domains").paged(ZONES, query.page),
        read: ZoneListReader::Names { list: "/items", name: "/name", next: ZONES.next },
    }),
    list_records: |query| {
        ApiRequest::get(format!("/dns/records/{}", query.zone.id)).paged(RECORDS, query.page)
    },
    read_records: RecordListReader::CustomItems {
        list: "/items",
        name: JsonNamePointer::Relative("/name"),
        read: read_records,
        next: RECORDS.next,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: save,
        update: |new, item| (item.value == new.value).then(|| save(new)),
        delete: |query, item| {
            let path = format!("/dns/records/{}", query.zone.id);
            ApiRequest::delete(path).json(json!([record(query, &item.value)]))
        },
    }),
};

/// The pages of zones and of records, with the maximum sizes.
const ZONES: Paging = Paging::by_offset(("take", 100), "skip");
const RECORDS: Paging = Paging::by_offset(("take", 500), "skip");

/// The maximum TTL in seconds.
const MAX_TTL: u32 = 3600;

fn member(rtype: RecordType) -> &'static str {
    match rtype {
        RecordType::Txt => "value",
        RecordType::Cname => "cname",
        _ => "address",
    }
}

fn record(query: &RecordQuery<'_>, value: &str) -> Value {
    json!({
        "type": query.rtype(), "name": query.relative_name("@"), member(query.key.rtype): value,
    })
}

fn save(new: &NewRecord<'_>) -> ApiRequest {
    let record = record(new, new.value).with("ttl", new.ttl);
    ApiRequest::put(format!("/dns/records/{}", new.zone.id), json!({ "items": [record] }))
}

fn read_records(query: &RecordQuery<'_>, record: &Value) -> ListResult<ApiRecord> {
    let value = record.text(&format!("/{}", member(query.key.rtype)))?;
    let group = record.optional_text("/group/type").unwrap_or("custom");
    Ok(vec![ApiRecord::of_item(record, value).foreign_if(group != "custom")])
}
