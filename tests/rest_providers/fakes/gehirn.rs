//! Gehirn DNS, based on <https://support.gehirn.jp/apidocs/dns/> and `recorded/gehirn.toml`.

use crate::fake::{Fake, Features, Reply, not_found, unknown, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Gehirn;

/// The current version of every zone. In this fake, it changes whenever a record is added or
/// deleted, as if the user had made another version current.
fn version(store: &Store) -> String {
    format!("be70daaf-0f51-459b-881e-{:012}", store.records.len())
}

fn member(rtype: &str) -> &'static str {
    match rtype {
        "CNAME" => "cname",
        "TXT" => "data",
        _ => "address",
    }
}

/// The RRsets of a zone. Their identifiers consist of name and type.
fn sets(store: &Store, zone: &str) -> Vec<Value> {
    let mut sets: Vec<Value> = Vec::new();
    for record in store.of(zone, None, None) {
        let id = format!("{}~{}", record.name, record.rtype);
        let value = json!({ member(&record.rtype): record.value });
        match sets.iter_mut().find(|set| set["id"] == id) {
            Some(set) => set["records"].as_array_mut().expect("a list").push(value),
            None => sets.push(json!({
                "id": id, "type": record.rtype, "name": format!("{}.", record.name),
                "enable_alias": record.is_foreign,
                "ttl": record.ttl, "records": [value],
            })),
        }
    }
    sets
}

impl Fake for Gehirn {
    fn id(&self) -> &'static str {
        "gehirn"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token_secret", "s3cr3t"), ("token_id", "an-id")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_basic("an-id", "s3cr3t")
    }

    fn shut_out(&self) -> Reply {
        with(401, &json!({ "code": 401, "description": "Unauthorized" }))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let current = version(store);
        match (method, route.as_slice()) {
            ("GET", ["zones"]) => {
                let zones = store.zones.iter().map(|zone| {
                    json!({
                        "id": zone.id, "name": zone.name, "current_version_id": current
                    })
                });
                let zones = Value::Array(zones.collect());
                with(200, &zones)
            }
            (_, ["zones", _, "versions", version, ..]) if *version != current => not_found(),
            (_, ["zones", id, "versions", _, "records", rest @ ..]) => {
                let Some(zone) = store.zone(id).map(|zone| zone.name.clone()) else {
                    return not_found();
                };
                let there = sets(store, &zone);
                let set = &asked.json;
                let text = |member: &str| set[member].as_str().unwrap_or_default().to_owned();
                let (name, rtype) = (text("name").trim_end_matches('.').to_owned(), text("type"));
                let id = format!("{name}~{rtype}");
                let known = |id: &str| there.iter().any(|set| set["id"] == id);
                match (method, rest) {
                    ("GET", []) => with(200, &Value::Array(there)),
                    ("POST", []) if known(&id) => {
                        with(409, &json!({ "code": 409, "description": "Conflict" }))
                    }
                    ("PUT", [other]) if !known(other) || *other != id => not_found(),
                    ("POST", []) | ("PUT", [_]) => {
                        let values = set["records"].as_array().cloned().unwrap_or_default();
                        let values =
                            values.iter().filter_map(|value| value[member(&rtype)].as_str());
                        let values: Vec<String> = values.map(str::to_owned).collect();
                        let Some(ttl @ 30..) = asked.ttl("/ttl") else {
                            return with(400, &json!({ "code": 400, "description": "ttl" }));
                        };
                        store.replace(&zone, (&name, &rtype), &values, ttl);
                        with(200, set)
                    }
                    ("DELETE", [other]) if known(other) => {
                        let (name, rtype) = other.split_once('~').expect("an identifier");
                        store.replace(&zone, (name, rtype), &[], 0);
                        with(200, &json!({}))
                    }
                    ("DELETE", [_]) => not_found(),
                    _ => unknown(asked),
                }
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn always_uses_the_current_version_of_the_zone() {
    let world = RunningFake::new(&Gehirn).await;
    let zone = world.zone().await;
    world.state.lock().expect("the mutex is not poisoned").store.add(NAME, "A", "192.0.2.1", 3600);
    let key = key(NAME, RecordType::A);
    assert_eq!(
        world.adapter.get(&zone, &key).await.map(|set| set.values),
        Ok(vec!["192.0.2.1".to_owned()])
    );
    for values in [&[][..], &["192.0.2.2"], &["192.0.2.3"]] {
        world.put(&key, values, 3600).await.expect("the current version is changed");
        assert_eq!(world.values(NAME, "A"), values);
    }
}

#[dynflare_testkit::test]
async fn never_changes_an_alias() {
    let world = RunningFake::filled(&Gehirn, |store| {
        store.insert(FakeRecord { is_foreign: true, ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    let fault = world.adapter.get(&world.zone().await, &key(NAME, RecordType::A)).await;
    assert_eq!(fault.expect_err("the name is an alias").class, FaultClass::Invalid);
}
