//! Gehirn DNS: <https://support.gehirn.jp/apidocs/dns/>. The response format is that of exchanges
//! recorded in 2018.
//!
//! A zone has versions, and the records of the current one can be changed directly. The user can
//! make another version current at any time, so it is never cached. A record in this API is a whole
//! RRset with an ID. The fields of its values depend on the type.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "gehirn",
    name: "Gehirn DNS",
    min_ttl: 30,
    docs: "https://support.gehirn.jp/apidocs/dns/",
    credential_page: Some("https://gis.gehirn.jp/"),
    fields: &[
        AccountField::secret("token_secret", "the secret of the API token"),
        AccountField::plain("token_id", "the ID of an API token with write access to DNS"),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.gis.gehirn.jp/dns/v1",
    api: RestApi {
        auth: ApiAuth::Basic("token_id", "token_secret"),
        // The path of an existing RRset contains the version, but that of a new one must be
        // determined.
        prepare: |set| {
            let prepared =
                PreparedWrite { request: ApiRequest::get(ZONES), replace: create_request };
            set.current.is_empty().then_some(prepared)
        },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get(ZONES),
        read: ZoneListReader::Json { list: "", id: "/id", name: "/name", next: NextPage::None },
    }),
    // First reads the list of zones. The second page is the path of the records.
    list_records: |query| ApiRequest::get(query.page.unwrap_or(ZONES)),
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::RrSets {
        replace: |new| ApiRequest::put(new.id(), set(new)),
        delete: |set| ApiRequest::delete(set.id()),
    },
};

/// The path of the list of zones, which contains their current versions.
const ZONES: &str = "/zones";

/// The path of the records in the current version of a zone. `None` if the list of zones does not
/// contain it.
fn records_path(
    zone: &ProviderZone,
    zones: &ApiResponse,
) -> Result<Option<String>, InvalidResponse> {
    for one in zones.items("")? {
        if one.id("/id")? == zone.id {
            let version = one.id("/current_version_id")?;
            return Ok(Some(format!("{ZONES}/{}/versions/{version}/records", zone.id)));
        }
    }
    Ok(None)
}

fn member(rtype: RecordType) -> &'static str {
    match rtype {
        RecordType::Txt => "data",
        RecordType::Cname => "cname",
        _ => "address",
    }
}

fn set(set: &NewRrSet<'_>) -> Value {
    let records = set.map_values(|value| json!({ member(set.key.rtype): value }));
    let new = json!({ "type": set.rtype(), "name": set.absolute_name(), "enable_alias": false });
    let body = set.json().cloned().unwrap_or(new);
    body.with("ttl", set.ttl).with("records", records)
}

fn create_request(new: &NewRrSet<'_>, zones: &ApiResponse) -> Result<ApiRequest, InvalidResponse> {
    let path = records_path(new.zone, zones)?.ok_or("the zone no longer exists")?;
    Ok(ApiRequest::post(path, set(new)))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    let Some(page) = query.page else {
        // The API rejects the path of a deleted zone, which is then reported as missing.
        let path = records_path(query.zone, response)?
            .unwrap_or_else(|| format!("{ZONES}/{}", query.zone.id));
        return Ok(ListPage { items, next: Some(path) });
    };
    for set in query.select(response.items("")?, "/type", JsonNamePointer::Absolute("/name"))? {
        if set.is_true("/enable_alias") {
            items.push(ApiRecord::exclusive(""));
            continue;
        }
        let id = format!("{page}/{}", set.id("/id")?);
        for record in set.items("/records")? {
            let value = record.text(&format!("/{}", member(query.key.rtype)))?;
            items.push(ApiRecord { id: id.clone(), ..ApiRecord::of_item(set, value) });
        }
    }
    Ok(ListPage::last(items))
}
