//! Hostinger, based on its `OpenAPI` document (<https://github.com/hostinger/api>), and on the
//! trial that the adapter cites.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store, absolute, relative};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType::A;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(crate) struct Hostinger;

const TOKEN: &str = "s3cr3t-token";

fn failed(status: u16, message: &str) -> Reply {
    let id = "26a91bd9-f8c8-4a83-9df9-83e23d696fe3";
    with(status, &json!({ "message": message, "correlation_id": id }))
}

fn accepted() -> Reply {
    with(200, &json!({ "message": "Request accepted" }))
}

/// All RRsets of a zone.
fn shown(store: &Store, zone: &str) -> Value {
    let mut sets: BTreeMap<(&str, &str), Vec<&FakeRecord>> = BTreeMap::new();
    for record in store.of(zone, None, None) {
        sets.entry((&record.name, &record.rtype)).or_default().push(record);
    }
    let sets = sets.into_iter().map(|((name, rtype), records)| {
        let contents = records.iter().map(|record| {
            let content = HostNames::Dotted.show(rtype, &record.value, zone);
            json!({ "content": content, "is_disabled": record.is_disabled })
        });
        let contents: Vec<Value> = contents.collect();
        json!({
            "name": relative(name, zone, "@"), "records": contents, "ttl": records[0].ttl,
            "type": rtype
        })
    });
    sets.collect()
}

/// The message for an RRset whose TTL is too short, or that conflicts with an alias.
fn broken_rule(store: &Store, zone: &str, set: &Value) -> Option<String> {
    if set["ttl"].as_u64()? < 60 {
        return Some("Resource record TTL must be at least 60 seconds!".to_owned());
    }

    let name = absolute(set["name"].as_str()?, zone);
    let rtype = set["type"].as_str().filter(|rtype| ["A", "AAAA"].contains(rtype))?;
    let has_alias = !store.values(&name, "ALIAS").is_empty();
    has_alias.then(|| {
        format!("[DNS:4005] RRset {name} IN ALIAS must not be used with {rtype} on the same name.")
    })
}

/// Replaces an RRset. `None` if the API refuses it.
fn replace(store: &mut Store, zone: &str, set: &Value) -> Option<()> {
    let (name, rtype) = (absolute(set["name"].as_str()?, zone), set["type"].as_str()?);
    let ttl = u32::try_from(set["ttl"].as_u64()?).ok()?;
    let records = set["records"].as_array().filter(|records| !records.is_empty())?;
    let values = records
        .iter()
        .map(|record| HostNames::Dotted.read(rtype, record["content"].as_str()?, zone));
    let values: Vec<String> = values.collect::<Option<_>>()?;
    // The new records are enabled.
    let new = values.into_iter().map(|value| FakeRecord { value, ttl, ..FakeRecord::default() });
    store.replace_set(zone, (&name, rtype), new.collect());
    Some(())
}

impl Fake for Hostinger {
    fn id(&self) -> &'static str {
        "hostinger"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN) && asked.header("content-type") == Some("application/json")
    }

    fn shut_out(&self) -> Reply {
        failed(401, "Unauthenticated")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["domains", "v1", "portfolio"]) => {
                let domain = |name: Value, status: &str| {
                    json!({ "id": 13632, "domain": name, "type": "domain", "status": status,
                        "created_at": "2025-02-27T11:54:22Z", "expires_at": null })
                };
                let mut domains = vec![domain(Value::Null, "pending_setup")];
                domains.extend(store.zones.iter().map(|zone| domain(json!(zone.name), "active")));
                with(200, &Value::Array(domains))
            }
            (_, ["dns", "v1", "zones", zone]) if store.zone(zone).is_none() => {
                failed(403, &format!("[DNS:4002] Customer does not own {zone}"))
            }
            ("GET", ["dns", "v1", "zones", zone]) => with(200, &shown(store, zone)),
            ("PUT", ["dns", "v1", "zones", zone]) => {
                if asked.json["overwrite"] != json!(true) {
                    return unknown(asked);
                }
                let sets = asked.json["zone"].as_array().cloned().unwrap_or_default();
                if let Some(message) = sets.iter().find_map(|set| broken_rule(store, zone, set)) {
                    failed(422, &message)
                } else if sets.iter().all(|set| replace(store, zone, set).is_some()) {
                    accepted()
                } else {
                    failed(
                        422,
                        "[DNS:4008] DNS resource record is not valid or conflicts with another \
                         resource record",
                    )
                }
            }
            ("DELETE", ["dns", "v1", "zones", zone]) => {
                for filter in asked.json["filters"].as_array().into_iter().flatten() {
                    let (Some(name), Some(rtype)) =
                        (filter["name"].as_str(), filter["type"].as_str())
                    else {
                        return failed(422, "The name field is required.");
                    };
                    store.replace_set(zone, (&absolute(name, zone), rtype), Vec::new());
                }
                accepted()
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn a_name_with_a_disabled_record_is_not_changed() {
    let world = RunningFake::filled(&Hostinger, |store| {
        store.insert(FakeRecord { is_disabled: true, ..FakeRecord::address("192.0.2.1") });
        store.insert(FakeRecord::address("192.0.2.9"));
    })
    .await;
    let before = world.records(NAME, "A");
    assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.9"]);
    for values in [&["192.0.2.2"][..], &[]] {
        let fault =
            world.put(&key(NAME, A), values, 3600).await.expect_err("the record would be enabled");
        assert_eq!((fault.class, world.writes()), (FaultClass::Invalid, 0), "{fault}");
        assert!(fault.what.contains("disabled record 192.0.2.1"), "{fault}");
    }
    assert_eq!(world.records(NAME, "A"), before);
}
