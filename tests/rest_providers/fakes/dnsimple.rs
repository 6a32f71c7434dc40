//! `DNSimple`, based on <https://developer.dnsimple.com/v2/zones/records/> and
//! `recorded/dnsimple.toml`.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, Trouble, With, key};
use crate::store::{FakeRecord, Store, absolute, page, relative};
use dynflare_core::record::RecordType;
use serde_json::{Value, json};
use std::time::Duration;

pub(crate) struct DnSimple;

const TOKEN: &str = "dnsimple_a_s3cr3t";
const ACCOUNT: &str = "1010";

fn shown(record: &FakeRecord) -> Value {
    let region = if record.line.is_empty() { "global" } else { &record.line };
    json!({
        "id": record.id.parse::<u64>().expect("a number"), "zone_id": record.zone,
        "parent_id": null,
        "name": relative(&record.name, &record.zone, ""), "content": record.value,
        "ttl": record.ttl,
        "priority": null, "type": record.rtype, "regions": [region],
        "system_record": record.is_foreign,
    })
}

fn listed(all: &[Value], asked: &Asked) -> Reply {
    let (number, size) =
        (asked.number("page").unwrap_or(1), asked.number("per_page").unwrap_or(30));
    assert!(size <= 100, "the largest page has 100 items");
    let pagination = json!({ "current_page": number, "per_page": size, "total_entries": all.len(),
        "total_pages": all.len().div_ceil(size).max(1) });
    with(200, &json!({ "data": page(all, number, size), "pagination": pagination }))
}

fn no_record() -> Reply {
    with(404, &json!({ "message": "Record not found" }))
}

impl Fake for DnSimple {
    fn id(&self) -> &'static str {
        "dnsimple"
    }

    fn features(&self) -> Features {
        Features { line: Some("SV1"), foreign: true, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN)
    }

    fn shut_out(&self) -> Reply {
        with(401, &json!({ "message": "Authentication failed" }))
    }

    fn busy(&self) -> Reply {
        let mut reply = with(429, &json!({ "message": "quota exceeded" }));
        reply.headers_mut().insert("x-ratelimit-reset", "1780000045".parse().expect("a number"));
        reply
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["whoami"]) => {
                let account = json!({ "id": 1010, "email": "example-account@example.com" });
                with(200, &json!({ "data": { "user": null, "account": account } }))
            }
            (_, [account, ..]) if *account != ACCOUNT => {
                with(404, &json!({ "message": "Account not found" }))
            }
            ("GET", [_, "zones"]) => {
                let zones: Vec<Value> = store
                    .zones
                    .iter()
                    .map(|zone| {
                        json!({
                            "id": 1, "account_id": 1010, "name": zone.name, "active": true
                        })
                    })
                    .collect();
                listed(&zones, asked)
            }
            (_, [_, "zones", zone, ..]) if store.zone(zone).is_none() => {
                with(404, &json!({ "message": format!("Zone `{zone}` not found") }))
            }
            ("GET", [_, "zones", zone, "records"]) => {
                // The API ignores an empty filter.
                let name = asked
                    .asks("name")
                    .filter(|name| !name.is_empty())
                    .map(|name| absolute(name, zone));
                let records = store.of(zone, name.as_deref(), asked.asks("type"));
                listed(&records.into_iter().map(shown).collect::<Vec<_>>(), asked)
            }
            ("POST", [_, "zones", zone, "records"]) => {
                let name = absolute(asked.json["name"].as_str().expect("a name is required"), zone);
                let ttl = asked.ttl("/ttl").unwrap_or(3600);
                let id = store.add(&name, asked.text("/type"), asked.text("/content"), ttl);
                with(
                    201,
                    &json!({ "data": shown(store.record(&id).expect("the record was added")) }),
                )
            }
            ("PATCH", [_, "zones", _, "records", id]) => {
                let Some(record) = store.record(id) else { return no_record() };
                asked.text("/content").clone_into(&mut record.value);
                record.ttl = asked.ttl("/ttl").unwrap_or(record.ttl);
                with(200, &json!({ "data": shown(record) }))
            }
            ("DELETE", [_, "zones", _, "records", id]) => {
                if store.remove(id) {
                    with(204, &Value::Null)
                } else {
                    no_record()
                }
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn waits_until_requests_are_allowed_again() {
    let world = RunningFake::new(&DnSimple).await;
    world.trouble(With::Everything, Trouble::Busy);
    let fault = world.put(&key(NAME, RecordType::A), &["192.0.2.1"], 3600).await;
    let fault = fault.expect_err("the account has to wait");
    assert_eq!(fault.retry_after, Some(Duration::from_secs(45)), "{fault}");
}
