//! Zone.eu (Zone.ee): <https://api.zone.eu/v2>.
//!
//! Each record type has its own list. Records have no TTL, and names are absolute. Some records are
//! marked as read-only. Zones cannot be listed, because the pagination of their list is not
//! documented.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "zoneeu",
    name: "Zone.eu",
    attributes: &[],
    capabilities: ProviderCapabilities::NAMED_ZONES,
    rates: &[RequestRate::requests(60, 60)],
    docs: "https://api.zone.eu/v2",
    credential_page: Some("https://my.zone.eu/"),
    fields: &[
        AccountField::plain("user", "the ZoneID user name").also_from_env(&["ZONEEE_API_USER"]),
        AccountField::secret("api_key", "an API key of the user")
            .also_from_env(&["ZONEEE_API_KEY"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.zone.eu/v2",
    api: RestApi { auth: ApiAuth::Basic("user", "api_key"), ..RestApi::DEFAULT },
    zones: None,
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: body,
        update: body,
        update_method: ApiRequest::put,
    }),
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/dns/{}/{}", query.zone.id, query.rtype().to_ascii_lowercase())
}

fn body(new: &NewRecord<'_>) -> Value {
    json!({ "name": new.full_name(), "destination": new.value })
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("")? {
        if query.has_name(record.text("/name")?) {
            let item =
                ApiRecord { id: record.id("/id")?, ..ApiRecord::new(record.text("/destination")?) };
            let is_read_only = record.is_false("/modify");
            items.push(item.foreign_if(is_read_only));
        }
    }
    Ok(items)
}
