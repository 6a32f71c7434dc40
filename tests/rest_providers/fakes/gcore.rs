//! Gcore, based on <https://api.gcore.com/docs/dns>.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store};
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Gcore;

const TOKEN: &str = "7711$s3cr3t";

fn says(status: u16, error: &str) -> Reply {
    with(status, &json!({ "error": error }))
}

/// The records in a request.
fn records_in(asked: &Asked, ttl: u32) -> Vec<FakeRecord> {
    let records = asked.json["resource_records"].as_array().into_iter().flatten();
    let records = records.filter_map(|record| {
        let meta = &record["meta"];
        let line =
            meta.get("countries").map_or_default(|countries| format!("countries {countries}"));
        let extra = meta.get("notes").map_or(Value::Null, |notes| json!({ "notes": notes }));
        let (value, is_disabled) =
            (record["content"][0].as_str()?.to_owned(), record["enabled"] == false);
        Some(FakeRecord { value, ttl, line, is_disabled, extra, ..FakeRecord::default() })
    });
    records.collect()
}

impl Fake for Gcore {
    fn id(&self) -> &'static str {
        "gcore"
    }

    fn features(&self) -> Features {
        Features {
            line: Some("countries [\"DE\"]"),
            disabled: true,
            short_ttl: Some(60),
            attributes: r#"{"notes":"kept"}"#,
            ..Features::PLAIN
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("authorization") == Some(&format!("APIKey {TOKEN}"))
    }

    fn shut_out(&self) -> Reply {
        says(401, "invalid or expired permanent token")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["zones"]) => {
                let (limit, offset) =
                    (asked.number("limit").unwrap_or(20), asked.number("offset").unwrap_or(0));
                let zones = store.zones.iter().skip(offset).take(limit);
                let zones: Vec<Value> = zones.map(|zone| json!({ "name": zone.name })).collect();
                with(200, &json!({ "zones": zones, "total_amount": store.zones.len() }))
            }
            (_, ["zones", zone, ..]) if store.zone(zone).is_none() => {
                says(404, "zone is not found")
            }
            (_, ["zones", zone, name, rtype]) => {
                let records = store.of(zone, Some(name), Some(rtype));
                let before = records.first().map(|record| record.ttl);
                let shown: Vec<Value> = records
                    .iter()
                    // A record without a value stands for an empty RRset.
                    .filter(|record| !record.value.is_empty())
                    .map(|record| {
                        let mut meta = record.json(json!({}));
                        if let Some(countries) = record.line.strip_prefix("countries ") {
                            meta["countries"] = serde_json::from_str(countries).expect("JSON");
                        }
                        // Long texts consist of several strings.
                        let (start, end) =
                            record.value.split_at(if *rtype == "TXT" { 2 } else { 0 });
                        let content: Vec<&str> =
                            [start, end].into_iter().filter(|part| !part.is_empty()).collect();
                        json!({
                            "content": content, "enabled": !record.is_disabled, "meta": meta,
                            "id": 1
                        })
                    })
                    .collect();
                let ttl = asked.ttl("/ttl");
                let new = records_in(asked, ttl.unwrap_or_default());
                match (method, before) {
                    ("POST", Some(_)) => says(409, "rrset already exists"),
                    ("POST", None) | ("PUT", Some(_)) => {
                        if ttl.is_none_or(|ttl| ttl < 120 && Some(ttl) != before) || new.is_empty()
                        {
                            return says(400, "invalid rrset");
                        }
                        if before.is_some() {
                            assert!(
                                asked.json["filters"].is_array(),
                                "the API resets attributes that are missing in the request"
                            );
                        }
                        store.replace_set(zone, (name, rtype), new);
                        with(200, &json!({}))
                    }
                    (_, None) => says(404, "record is not found"),
                    ("GET", Some(ttl)) => with(
                        200,
                        &json!({ "name": name, "type": rtype, "ttl": ttl, "filters": [], "meta": {},
                            "resource_records": shown }),
                    ),
                    ("DELETE", Some(_)) => {
                        store.replace(zone, (name, rtype), &[], 0);
                        with(200, &json!({}))
                    }
                    _ => unknown(asked),
                }
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn fills_an_empty_rrset() {
    let world =
        RunningFake::filled(&Gcore, |store| drop(store.insert(FakeRecord::address("")))).await;
    world.change(&key(NAME, RecordType::A), &["192.0.2.1"]).await.expect("it is filled");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
}
