//! NS1, based on its API documentation and `recorded/ns1.toml`.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store, page};
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Ns1;

const KEY: &str = "qACMDs3cr3tZIS";
/// The number of zones per page. The real API uses more.
const PAGE: usize = 100;

fn says(status: u16, message: &str) -> Reply {
    with(status, &json!({ "message": message }))
}

/// The records in a request.
fn records_in(asked: &Asked, ttl: u32) -> Vec<FakeRecord> {
    let answers = asked.json["answers"].as_array().into_iter().flatten();
    let records = answers.filter_map(|answer| {
        let meta = &answer["meta"];
        let line = meta.get("country").map_or_default(|country| format!("country {country}"));
        let extra = meta.get("note").map_or(Value::Null, |note| json!({ "note": note }));
        let value = answer["answer"][0].as_str()?.to_owned();
        let is_disabled = meta["up"] == false;
        Some(FakeRecord { value, ttl, line, is_disabled, extra, ..FakeRecord::default() })
    });
    records.collect()
}

impl Fake for Ns1 {
    fn id(&self) -> &'static str {
        "ns1"
    }

    fn features(&self) -> Features {
        Features {
            line: Some("country [\"DE\"]"),
            disabled: true,
            attributes: r#"{"note":"kept"}"#,
            ..Features::PLAIN
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", KEY)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("x-nsone-key") == Some(KEY)
    }

    fn shut_out(&self) -> Reply {
        says(401, "Unauthorized")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["zones"]) => {
                let after = asked.asks("after");
                let start =
                    after.and_then(|after| store.zones.iter().position(|zone| zone.name == after));
                let rest = &store.zones[start.map_or(0, |start| start + 1)..];
                let shown = page(rest, 1, PAGE);
                let zones: Vec<Value> = shown
                    .iter()
                    .map(|zone| json!({ "id": zone.id, "zone": zone.name, "ttl": 3600 }))
                    .collect();
                let mut reply = with(200, &Value::Array(zones));
                if rest.len() > PAGE {
                    let last = &shown[PAGE - 1].name;
                    let link = format!(
                        "<http://api.nsone.net/v1/zones?after={last}&limit={PAGE}>; rel=\"next\""
                    );
                    reply.headers_mut().insert("link", link.parse().expect("a header"));
                }
                reply
            }
            (_, ["zones", zone, ..]) if store.zone(zone).is_none() => says(404, "zone not found"),
            (_, ["zones", zone, name, rtype]) => {
                let records = store.of(zone, Some(name), Some(rtype));
                let before = records.first().map(|record| record.ttl);
                let answers: Vec<Value> = records
                    .iter()
                    // A record without a value stands for an empty RRset.
                    .filter(|record| !record.value.is_empty())
                    .map(|record| {
                        let mut meta = record.json(json!({}));
                        if let Some(country) = record.line.strip_prefix("country ") {
                            meta["country"] = serde_json::from_str(country).expect("JSON");
                        }
                        if record.is_disabled {
                            meta["up"] = false.into();
                        }
                        json!({
                            "answer": [record.value], "id": "5ab7b702a632f60001b0b498", "meta": meta
                        })
                    })
                    .collect();
                let new = records_in(asked, asked.ttl("/ttl").or(before).unwrap_or(3600));
                match (method, before) {
                    ("PUT", Some(_)) => says(400, "record already exists"),
                    ("PUT", None) => {
                        let body = &asked.json;
                        if body["zone"] != *zone
                            || body["domain"] != *name
                            || body["type"] != *rtype
                            || new.is_empty()
                        {
                            return says(400, "Input validation failed");
                        }
                        store.replace_set(zone, (name, rtype), new);
                        with(200, &asked.json)
                    }
                    (_, None) => says(404, "record not found"),
                    ("GET", Some(ttl)) => with(
                        200,
                        &json!({ "domain": name, "zone": zone, "type": rtype, "ttl": ttl,
                            "answers": answers,
                            "link": null, "filters": [{ "filter": "up", "config": {} }], "meta": {},
                            "regions": {}, "tier": 1 }),
                    ),
                    ("POST", Some(_)) => {
                        if new.is_empty() {
                            return says(400, "Input validation failed");
                        }
                        store.replace_set(zone, (name, rtype), new);
                        with(200, &asked.json)
                    }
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
        RunningFake::filled(&Ns1, |store| drop(store.insert(FakeRecord::address("")))).await;
    world.change(&key(NAME, RecordType::A), &["192.0.2.1"]).await.expect("it is filled");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
}
