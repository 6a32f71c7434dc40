//! Scaleway Domains and DNS: <https://www.scaleway.com/en/developers/api/domains-and-dns/>.
//!
//! Every change is a PATCH of the zone's records. A flag prevents it from creating a missing zone.
//! An update contains the whole record with its priority, its comment and the rules for its
//! answers. Such rules return other addresses in some countries, by weight or after a failed health
//! check. The record's own address is the default and can occur in the rules, too.
//!
//! A missing zone has status 403
//! (<https://github.com/scaleway/terraform-provider-scaleway/pull/1808>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "scaleway",
    name: "Scaleway",
    min_ttl: 60,
    usual_mistakes: Some(
        "the zone in the record is not a DNS zone at Scaleway, but a name above or below it",
    ),
    docs: "https://www.scaleway.com/en/developers/api/domains-and-dns/",
    credential_page: Some("https://console.scaleway.com/iam/api-keys"),
    fields: &[AccountField::secret(
        "secret_key",
        "the secret key of an API key with the permission DomainsDNSFullAccess",
    )
    .also_from_env(&["SCW_SECRET_KEY"])],
    evidence: ProviderTestEvidence::Recorded("2025"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.scaleway.com/domain/v2beta1",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Header { name: "x-auth-token", field: "secret_key" },
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/dns-zones").paged(PAGES, query.page),
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: records_request,
    read_records: RecordListReader::Json { list: "/records", item: RECORD, next: PAGES.next },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let record = new.usual_body("data").with("name", new.relative_name(""));
            change(new.zone, &json!({ "add": { "records": [record] } }))
        },
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| change(query.zone, &json!({ "delete": { "id": item.id } })),
    }),
};

/// The page size.
const PAGE: usize = 100;
const PAGES: Paging =
    Paging::by_number(("page_size", PAGE), "page").with_next(NextPage::ByNumberIf(has_next));

const RECORD: RecordPointers = RecordPointers {
    value: "/data",
    details: |record, json| {
        record.on_line(RULES.into_iter().find(|rules| json[rules].is_object()), "")
    },
    ..RecordPointers::DEFAULT
};

/// The members of a record that contain rules for its answers. A record has at most one of them.
const RULES: [&str; 4] = ["geo_ip_config", "http_service_config", "view_config", "weighted_config"];

/// Replaces an address wherever it occurs.
fn replace_address(rules: &mut Value, old: &str, new: &str) {
    match rules {
        Value::String(text) if text == old => new.clone_into(text),
        Value::Array(items) => items.iter_mut().for_each(|item| replace_address(item, old, new)),
        Value::Object(members) => {
            members.values_mut().for_each(|item| replace_address(item, old, new));
        }
        _ => {}
    }
}

/// Whether another page follows one with `shown` items, according to the total count.
fn has_next(response: &ApiResponse, page: u64, shown: usize) -> bool {
    let so_far = (page - 1) * PAGE as u64 + shown as u64;
    shown > 0 && response.number("/total_count").is_some_and(|total| so_far < total)
}

fn change(zone: &ProviderZone, change: &Value) -> ApiRequest {
    let body = json!({
        "changes": [change], "return_all_records": false, "disallow_new_zone_creation": true
    });
    ApiRequest::patch(format!("/dns-zones/{}/records", zone.id), body)
}

fn read_zones(page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let all = response.items("/dns_zones")?;
    let mut zones = Vec::new();
    for zone in all {
        let parent = zone.text("/domain")?;
        let id = match zone.optional_text("/subdomain") {
            Some("") | None => parent.to_owned(),
            Some(child) => format!("{child}.{parent}"),
        };
        zones.extend(parse_name(&id).map(|name| ProviderZone { name, id }));
    }
    Ok(PAGES.next.page(zones, all.len(), page, response))
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    ApiRequest::get(format!("/dns-zones/{}/records", query.zone.id))
        .query("name", query.relative_name(""))
        .query("type", query.key.rtype)
        .paged(PAGES, query.page)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let mut record = item.json.clone().without(|member, _| matches!(member, "id" | "updated_at"));
    for member in RULES {
        if let Some(rules) = record.get_mut(member) {
            replace_address(rules, &item.value, new.value);
        }
    }
    let record = record.with("data", new.value).with("ttl", new.ttl);
    change(new.zone, &json!({ "set": { "id": item.id, "records": [record] } }))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    let is_missing = matches!(refusal.message.as_str(), "domain not found" | "subdomain not found");
    if is_missing {
        refusal.class = FaultClass::NoSuchZone;
    }
    Some(refusal)
}
