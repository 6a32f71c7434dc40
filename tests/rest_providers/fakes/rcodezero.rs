//! RcodeZero, based on <https://my.rcodezero.at/openapi> and `recorded/rcodezero.toml`.

use crate::fake::{Fake, Features, Reply, not_found, unknown, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store, page};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct RcodeZero;

const TOKEN: &str = "s3cr3t-token";

/// A page of a list with information about all pages.
fn listed(all: &[Value], asked: &Asked) -> Reply {
    let (number, size) =
        (asked.number("page").unwrap_or(1), asked.number("page_size").unwrap_or(100));
    let last = all.len().div_ceil(size).max(1);
    let body = json!({
        "current_page": number, "data": page(all, number, size), "last_page": last,
        "per_page": size,
        "next_page_url": null, "total": all.len(),
    });
    with(200, &body)
}

fn failed(message: &str) -> Reply {
    with(400, &json!({ "status": "failed", "message": message }))
}

fn change(store: &mut Store, zone: &str, set: &Value) -> Result<(), &'static str> {
    let text = |member: &str| set[member].as_str().unwrap_or_default();
    let (name, rtype) =
        (text("name").strip_suffix('.').ok_or("name is not absolute")?, text("type"));
    let ttl = set["ttl"].as_u64().unwrap_or_default().try_into().unwrap_or_default();
    let new: Option<Vec<FakeRecord>> = set["records"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|record| {
            let value =
                HostNames::Relative.read_quoted(rtype, record["content"].as_str()?, zone)?;
            let is_disabled = record["disabled"] == true;
            Some(FakeRecord { value, ttl, is_disabled, ..FakeRecord::default() })
        })
        .collect();
    let new = new.ok_or("the content is invalid")?;
    let there = !store.of(zone, Some(name), Some(rtype)).is_empty();
    match (text("changetype"), there) {
        ("add", false) | ("update", true) if !new.is_empty() && ttl >= 60 => {
            store.replace_set(zone, (name, rtype), new);
        }
        ("delete", true) => store.replace_set(zone, (name, rtype), Vec::new()),
        _ => return Err("RRset cannot be changed like that"),
    }
    Ok(())
}

impl Fake for RcodeZero {
    fn id(&self) -> &'static str {
        "rcodezero"
    }

    fn features(&self) -> Features {
        Features {
            line: None,
            disabled: true,
            foreign: false,
            inherited_ttl: false,
            short_ttl: None,
            attributes: "",
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN)
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["zones"]) => {
                let zones: Vec<Value> = store
                    .zones
                    .iter()
                    .map(|zone| json!({ "domain": zone.name, "type": "MASTER" }))
                    .collect();
                listed(&zones, asked)
            }
            (_, ["zones", zone, ..]) if store.zone(zone).is_none() => not_found(),
            ("GET", ["zones", zone]) => {
                with(200, &json!({ "id": 1, "domain": zone, "type": "MASTER" }))
            }
            ("GET", ["zones", zone, "rrsets"]) => {
                let mut sets: Vec<Value> = Vec::new();
                for record in store.of(zone, None, None) {
                    let content =
                        HostNames::Relative.show_quoted(&record.rtype, &record.value, zone);
                    let content = json!({ "content": content, "disabled": record.is_disabled });
                    let name = format!("{}.", record.name);
                    match sets
                        .iter_mut()
                        .find(|set| set["name"] == name && set["type"] == record.rtype)
                    {
                        Some(set) => set["records"].as_array_mut().expect("a list").push(content),
                        None => sets.push(json!({
                            "name": name, "type": record.rtype, "ttl": record.ttl,
                            "records": [content],
                        })),
                    }
                }
                listed(&sets, asked)
            }
            ("PATCH", ["zones", zone, "rrsets"]) => {
                for set in asked.json.as_array().cloned().unwrap_or_default() {
                    if let Err(message) = change(store, zone, &set) {
                        return failed(message);
                    }
                }
                with(200, &json!({ "status": "ok", "message": "RRsets updated" }))
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn a_failure_with_status_200_is_no_success() {
    let body = json!({ "status": "failed", "message": "RRset is invalid" });
    let refuse = move |asked: &Asked| RcodeZero.writes(asked).then(|| with(200, &body));
    let world = RunningFake::new(intercepted(&RcodeZero, refuse)).await;
    let result = world.change(&key(NAME, RecordType::A), &["192.0.2.1"]).await;
    assert_eq!(result.err().map(|fault| fault.class), Some(FaultClass::Invalid));
}
