//! Hetzner DNS, based on <https://docs.hetzner.cloud/reference/cloud#zone-rrsets> and
//! `recorded/hetzner-cloud.toml`. Each change is still running when its status is first queried.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, FakeZone, INHERITED, Store, absolute, page, relative};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct HetznerCloud;

const TOKEN: &str = "s3cr3tLRK384fGs3cr3t";

fn refused(status: u16, code: &str) -> Reply {
    with(status, &json!({ "error": { "code": code, "message": code, "details": null } }))
}

fn action(status: &str) -> Value {
    json!({ "id": 604_989_101_983_358_u64, "status": status, "command": "set_rrset_records",
        "progress": 0,
        "started": "2026-01-13T14:18:48Z", "finished": null, "error": null, "resources": [] })
}

fn running() -> Reply {
    with(201, &json!({ "action": action("running") }))
}

fn shown(zone: &FakeZone) -> Value {
    json!({
        "id": zone.id.parse::<u64>().expect("a number"), "name": zone.name, "mode": "primary",
        "ttl": 86400
    })
}

fn listed(what: &str, all: &[Value], asked: &Asked) -> Reply {
    let (number, size) =
        (asked.number("page").unwrap_or(1), asked.number("per_page").unwrap_or(25));
    assert!(size <= 50, "the largest page has 50 items");
    let next = (number * size < all.len()).then_some(number + 1);
    let pagination = json!({ "page": number, "per_page": size, "previous_page": null,
        "next_page": next,
        "last_page": all.len().div_ceil(size).max(1), "total_entries": all.len() });
    with(200, &json!({ "meta": { "pagination": pagination }, what: page(all, number, size) }))
}

/// The RRset with this relative name and type, if it exists.
fn rrset(store: &Store, zone: &str, name: &str, rtype: &str) -> Option<Value> {
    let records = store.of(zone, Some(&absolute(name, zone)), Some(rtype));
    let first = records.first()?;
    let values = records.iter().map(|record| {
        let value = HostNames::Relative.show_quoted(rtype, &record.value, zone);
        record.json(json!({ "value": value, "comment": "" }))
    });
    let values: Vec<Value> = values.collect();
    let name = relative(&first.name, zone, "@");
    let id = format!("{name}/{rtype}");
    Some(json!({ "id": id, "name": name, "type": rtype, "ttl": first.own_ttl(), "labels": {},
        "protection": { "change": first.is_foreign }, "records": values }))
}

/// The records in a request; `None` if one has an invalid format.
fn records(asked: &Asked, zone: &str, rtype: &str, ttl: u32) -> Option<Vec<FakeRecord>> {
    let records = asked.json["records"].as_array().filter(|records| !records.is_empty())?;
    let records = records.iter().map(|record| {
        let value = HostNames::Relative.read_quoted(rtype, record["value"].as_str()?, zone)?;
        let comment = record["comment"].as_str().filter(|comment| !comment.is_empty());
        let extra = comment.map_or(Value::Null, |comment| json!({ "comment": comment }));
        Some(FakeRecord { value, ttl, extra, ..FakeRecord::default() })
    });
    records.collect()
}

impl Fake for HetznerCloud {
    fn id(&self) -> &'static str {
        "hetzner-cloud"
    }

    fn features(&self) -> Features {
        Features {
            line: None,
            disabled: false,
            foreign: false,
            inherited_ttl: true,
            short_ttl: None,
            attributes: r#"{"comment":"kept"}"#,
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN)
    }

    fn shut_out(&self) -> Reply {
        refused(401, "unauthorized")
    }

    fn zone_busy(&self) -> Option<Reply> {
        Some(refused(423, "locked"))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let zone = route.get(1).and_then(|zone| store.zone(zone)).cloned();
        match (method, route.as_slice(), zone) {
            ("GET", ["zones"], _) => {
                let zones: Vec<Value> = store.zones.iter().map(shown).collect();
                listed("zones", &zones, asked)
            }
            ("GET", ["zones", "actions", _], _) => {
                with(200, &json!({ "action": action("success") }))
            }
            (_, ["zones", ..], None) => refused(404, "not_found"),
            ("GET", ["zones", _], Some(zone)) => with(200, &json!({ "zone": shown(&zone) })),
            ("GET", ["zones", _, "rrsets"], Some(zone)) => {
                let Some(name) = asked.asks("name") else { return unknown(asked) };
                let types = asked.query.iter().filter(|(key, _)| key == "type");
                let sets: Vec<Value> =
                    types.filter_map(|(_, rtype)| rrset(store, &zone.name, name, rtype)).collect();
                listed("rrsets", &sets, asked)
            }
            // The API does not decode the name.
            (_, ["zones", _, "rrsets", ..], _) if asked.path.contains('%') => {
                refused(404, "not_found")
            }
            (_, ["zones", _, "rrsets", name, rtype, rest @ ..], Some(zone)) => {
                let name = absolute(name, &zone.name);
                let there: Vec<FakeRecord> =
                    store.of(&zone.name, Some(&name), Some(rtype)).into_iter().cloned().collect();
                let before = there.first().map(|record| record.ttl);
                let place = (name.as_str(), *rtype);
                let ttl = asked.ttl("/ttl").unwrap_or(INHERITED);
                let is_valid_ttl = ttl == INHERITED || ttl >= 60;
                match (method, rest, before) {
                    _ if there.iter().any(|record| record.is_foreign) => refused(403, "protected"),
                    ("POST", ["actions", "add_records"], _) => {
                        let Some(new) = records(asked, &zone.name, rtype, ttl) else {
                            return refused(422, "invalid_input");
                        };
                        if !is_valid_ttl || before.is_some_and(|before| before != ttl) {
                            return refused(422, "invalid_input");
                        }
                        store.replace_set(&zone.name, place, [there, new].concat());
                        running()
                    }
                    (_, _, None) => refused(404, "not_found"),
                    ("POST", ["actions", "set_records"], Some(ttl)) => {
                        let Some(new) = records(asked, &zone.name, rtype, ttl) else {
                            return refused(422, "invalid_input");
                        };
                        store.replace_set(&zone.name, place, new);
                        running()
                    }
                    ("POST", ["actions", "change_ttl"], Some(_)) if is_valid_ttl => {
                        let new =
                            there.into_iter().map(|record| FakeRecord { ttl, ..record }).collect();
                        store.replace_set(&zone.name, place, new);
                        running()
                    }
                    ("POST", ["actions", "change_ttl"], Some(_)) => refused(422, "invalid_input"),
                    ("DELETE", [], Some(_)) => {
                        store.replace_set(&zone.name, place, Vec::new());
                        running()
                    }
                    _ => unknown(asked),
                }
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn explains_how_to_change_a_protected_record() {
    let world = RunningFake::filled(&HetznerCloud, |store| {
        store.insert(FakeRecord { is_foreign: true, ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    let fault = world.change(&key(NAME, RecordType::A), &["192.0.2.2"]).await;
    let fault = fault.expect_err("the record is protected");
    assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
    assert!(fault.hint.is_some_and(|hint| hint.contains("protection")));
}
