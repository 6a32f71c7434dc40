//! `GoDaddy`'s API v3, based on the description in its command-line tool, and API v1 for classic
//! API keys, based on <https://developer.godaddy.com/doc/endpoint/domains> and
//! `recorded/godaddy.toml`.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::store::{FakeRecord, Store, absolute, page, relative};
use dynflare_testkit::http_server::reply;
use serde_json::{Value, json};

pub(crate) struct GoDaddy;

const TOKEN: &str = "pat-s3cr3t";

fn refused(status: u16, name: &str, issue: &str) -> Reply {
    with(
        status,
        &json!({ "name": name, "message": "The request failed.", "details": [{ "issue": issue }] }),
    )
}

/// A list, which is `null` if it is empty.
fn listed(items: &[Value], next: Option<String>) -> Reply {
    let items = if items.is_empty() { Value::Null } else { json!(items) };
    let next = next.map(|href| json!({ "rel": "next", "href": href }));
    with(200, &json!({ "items": items, "links": next.into_iter().collect::<Vec<_>>() }))
}

fn shown(record: &FakeRecord) -> Value {
    json!({
        "recordId": record.id, "name": relative(&record.name, &record.zone, "@"),
        "type": record.rtype,
        "data": record.value, "ttl": record.ttl,
    })
}

impl Fake for GoDaddy {
    fn id(&self) -> &'static str {
        "godaddy"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN)
    }

    fn shut_out(&self) -> Reply {
        refused(401, "UNAUTHORIZED", "INVALID_TOKEN")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["domains", "domain-names"]) => {
                let size = asked.number("pageSize").unwrap_or(25);
                assert!(size <= 200, "the largest page of zones has 200 items");
                let skip = asked.number("pageToken").unwrap_or(0);
                let zones = store.zones.iter().skip(skip).take(size);
                let zones: Vec<Value> = zones.map(|zone| json!({ "domain": zone.name })).collect();
                let next = skip + size;
                let link = format!(
                    "https://api.godaddy.com/v3{}?pageSize={size}&pageToken={next}",
                    asked.path
                );
                listed(&zones, (next < store.zones.len()).then_some(link))
            }
            (_, ["domains", "zones", zone, ..]) if store.zone(zone).is_none() => {
                refused(404, "RESOURCE_NOT_FOUND", "DOMAIN_NOT_FOUND")
            }
            ("GET", ["domains", "zones", zone, "dns-records"]) => {
                let (number, size) =
                    (asked.number("page").unwrap_or(1), asked.number("pageSize").unwrap_or(25));
                assert!(size <= 100, "the largest page of records has 100 items");
                let name = asked.asks("name").map(|name| absolute(name, zone));
                let records =
                    store.of(zone, name.as_deref(), asked.asks("type")).into_iter().map(shown);
                listed(&page(&records.collect::<Vec<_>>(), number, size), None)
            }
            ("POST", ["domains", "zones", zone, "dns-records"]) => {
                let (name, rtype) = (absolute(asked.text("/name"), zone), asked.text("/type"));
                let Some(ttl @ 600..=86_400) = asked.ttl("/ttl") else {
                    return refused(422, "VALIDATION_ERROR", "INVALID_TTL");
                };
                let value = asked.text("/data");
                if store
                    .of(zone, Some(&name), Some(rtype))
                    .iter()
                    .any(|record| record.value == value)
                {
                    return refused(422, "VALIDATION_ERROR", "DUPLICATE_RECORD");
                }
                let id = store.add(&name, rtype, value, ttl);
                with(201, &shown(store.record(&id).expect("the record was added")))
            }
            // As observed in <https://github.com/godaddy/cli/issues/136>, it replaces all records
            // of the zone.
            ("PUT", ["domains", "zones", zone, "dns-records", _]) => {
                store.records.retain(|record| record.zone != *zone);
                let (name, ttl) =
                    (absolute(asked.text("/name"), zone), asked.ttl("/ttl").unwrap_or(600));
                store.add(&name, asked.text("/type"), asked.text("/data"), ttl);
                with(200, &asked.json)
            }
            ("DELETE", ["domains", "zones", _, "dns-records", id]) if store.remove(id) => {
                reply(204, "")
            }
            ("DELETE", ["domains", "zones", _, "dns-records", _]) => {
                refused(404, "RESOURCE_NOT_FOUND", "RECORD_NOT_FOUND")
            }
            _ => unknown(asked),
        }
    }
}

/// The API for classic API keys.
pub(crate) struct ClassicGoDaddy;

fn error(status: u16, code: &str, message: &str) -> Reply {
    with(status, &json!({ "code": code, "message": message }))
}

fn classic_list(records: &[&FakeRecord]) -> Reply {
    let shown = records.iter().map(|record| {
        json!({
            "data": record.value, "name": relative(&record.name, &record.zone, "@"),
            "ttl": record.ttl, "type": record.rtype,
        })
    });
    with(200, &shown.collect())
}

impl Fake for ClassicGoDaddy {
    fn id(&self) -> &'static str {
        "godaddy"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", "key-s3cr3t"), ("api_secret", "s3cr3t")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("authorization") == Some("sso-key key-s3cr3t:s3cr3t")
    }

    fn shut_out(&self) -> Reply {
        error(401, "UNABLE_TO_AUTHENTICATE", "Unauthorized : Could not authenticate API key/secret")
    }

    fn busy(&self) -> Reply {
        let message = "Too many requests received within interval";
        with(429, &json!({ "code": "TOO_MANY_REQUESTS", "message": message, "retryAfterSec": 30 }))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["domains"]) => {
                let most = asked.number("limit").unwrap_or(100);
                assert!(most <= 1000, "the largest page has 1000 items");
                let from = asked.asks("marker").and_then(|last| {
                    store
                        .zones
                        .iter()
                        .position(|zone| zone.name == last)
                        .map(|position| position + 1)
                });
                let zones = store.zones.iter().skip(from.unwrap_or(0)).take(most);
                let zones: Vec<Value> = zones
                    .map(|zone| json!({ "domain": zone.name, "domainId": 1, "status": "ACTIVE" }))
                    .collect();
                with(200, &Value::Array(zones))
            }
            (_, ["domains", zone, ..]) if store.zone(zone).is_none() => error(
                404,
                "UNKNOWN_DOMAIN",
                "The given domain is not registered, or does not have a zone file",
            ),
            ("GET", ["domains", zone, "records", rtype, name]) => {
                let records = store.of(zone, Some(&absolute(name, zone)), Some(rtype));
                classic_list(&records)
            }
            ("GET", ["domains", zone, "records"]) => {
                let size = asked.number("limit").unwrap_or(500).min(500);
                let number = asked.number("offset").unwrap_or(1);
                classic_list(&page(&store.of(zone, None, None), number, size))
            }
            ("PUT", ["domains", zone, "records", rtype, name]) => {
                let records = asked.json.as_array().cloned().unwrap_or_default();
                let ttls = records.iter().map(|record| record["ttl"].as_u64().unwrap_or(3600));
                if records.is_empty() || ttls.clone().any(|ttl| !(600..=604_800).contains(&ttl)) {
                    return error(422, "INVALID_BODY", "Request body doesn't fulfill schema");
                }
                let ttl = u32::try_from(ttls.min().expect("there is at least one")).expect("a TTL");
                let values: Vec<String> = records
                    .iter()
                    .filter_map(|record| record["data"].as_str())
                    .map(str::to_owned)
                    .collect();
                if values.iter().any(|value| value == "Parked") {
                    return error(
                        422,
                        "INVALID_RECORDS",
                        "One or more of the given records is invalid",
                    );
                }
                store.replace(zone, (&absolute(name, zone), rtype), &values, ttl);
                reply(200, "")
            }
            ("DELETE", ["domains", zone, "records", rtype, name]) => {
                store.replace(zone, (&absolute(name, zone), rtype), &[], 0);
                reply(204, "")
            }
            _ => unknown(asked),
        }
    }
}
