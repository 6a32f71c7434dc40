//! MikroTik RouterOS, based on the pages about REST and DNS in its manual.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType::A;
use dynflare_testkit::http_server::reply;
use serde_json::{Value, json};

pub(crate) struct MikroTik;

fn shown(record: &FakeRecord) -> Value {
    let (weeks, rest) = (record.ttl / 604_800, record.ttl % 604_800);
    let units = [
        (weeks, 'w'),
        (rest / 86_400, 'd'),
        (rest % 86_400 / 3600, 'h'),
        (rest % 3600 / 60, 'm'),
        (rest % 60, 's'),
    ];
    let ttl: Vec<String> =
        units.iter().filter(|(n, _)| *n > 0).map(|(n, unit)| format!("{n}{unit}")).collect();
    let ttl = ttl.concat();
    let mut entry = json!({
        ".id": format!("*{}", record.id), "name": record.name, "ttl": ttl,
        "disabled": record.is_disabled.to_string(), "dynamic": record.is_foreign.to_string(),
    });
    // The router omits the type of A records.
    if record.rtype != "A" {
        entry["type"] = json!(record.rtype);
    }
    let member = match record.rtype.as_str() {
        "CNAME" => "cname",
        "TXT" => "text",
        _ => "address",
    };
    entry[member] = json!(record.value);
    record.json(entry)
}

/// The seconds in a duration such as `1d2h`.
fn seconds(text: &str) -> Option<u32> {
    let mut total = 0;
    let mut number = 0;
    for c in text.chars() {
        if let Some(digit) = c.to_digit(10) {
            number = number * 10 + digit;
            continue;
        }
        total += number
            * match c {
                'w' => 604_800,
                'd' => 86_400,
                'h' => 3600,
                'm' => 60,
                's' => 1,
                _ => return None,
            };
        number = 0;
    }
    (number == 0).then_some(total)
}

fn failed(status: u16, message: &str, detail: &str) -> Reply {
    with(status, &json!({ "error": status, "message": message, "detail": detail }))
}

impl Fake for MikroTik {
    fn id(&self) -> &'static str {
        "mikrotik"
    }

    fn features(&self) -> Features {
        Features {
            disabled: true,
            foreign: true,
            attributes: r#"{"comment":"office","address-list":"home"}"#,
            ..Features::PLAIN
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("password", "s3cr3t"), ("server", "192.0.2.1"), ("username", "dns")]
    }

    fn has_zones(&self) -> bool {
        false
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_basic("dns", "s3cr3t")
    }

    fn shut_out(&self) -> Reply {
        with(401, &json!({ "error": 401, "message": "Unauthorized" }))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let ["ip", "dns", "static", rest @ ..] = route.as_slice() else { return unknown(asked) };
        let data = if asked.json.get("text").is_some() {
            asked.text("/text")
        } else {
            asked.text("/address")
        };
        let id = rest.first().and_then(|id| id.strip_prefix('*')).unwrap_or_default();
        let ttl = asked.json.get("ttl").and_then(Value::as_str).map_or(Some(86_400), seconds);
        match (method, rest) {
            ("GET", []) => {
                let wanted = |record: &&FakeRecord| {
                    asked.asks("name").is_none_or(|name| record.name == name)
                };
                let mut entries: Vec<Value> =
                    store.records.iter().filter(wanted).map(shown).collect();
                entries.push(json!({
                    ".id": "*F", "regexp": ".*\\.example", "address": "192.0.2.67", "ttl": "1d"
                }));
                with(200, &Value::Array(entries))
            }
            ("PUT" | "PATCH", _) if ttl.is_none() => {
                failed(400, "Bad Request", "invalid value for argument ttl")
            }
            ("PUT", []) => {
                let rtype = asked.json.get("type").and_then(Value::as_str).unwrap_or("A");
                let id = store.add(asked.text("/name"), rtype, data, ttl.expect("a valid value"));
                with(201, &shown(store.record(&id).expect("the record was added")))
            }
            ("PATCH", [_]) => {
                let Some(record) = store.record(id) else {
                    return failed(404, "Not Found", "no such item");
                };
                data.clone_into(&mut record.value);
                record.ttl = ttl.expect("a valid value");
                with(200, &shown(record))
            }
            ("DELETE", [_]) if store.remove(id) => reply(204, ""),
            ("DELETE", [_]) => failed(404, "Not Found", "no such item"),
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn a_missing_policy_is_no_outage() {
    for (detail, class) in [
        ("std failure: not allowed (9)", FaultClass::Denied),
        ("not enough permissions (9)", FaultClass::Denied),
        ("action timed out (13)", FaultClass::Unavailable),
    ] {
        let fake =
            intercepted(&MikroTik, move |_| Some(failed(500, "Internal Server Error", detail)));
        let world = RunningFake::new(fake).await;
        let fault = world.put(&key(NAME, A), &["192.0.2.1"], 60).await.expect_err("a refusal");

        assert_eq!((fault.class, fault.said.as_deref()), (class, Some(detail)));
        let names_policy = fault.hint.is_some_and(|hint| hint.contains(" api "));
        assert_eq!(names_policy, class == FaultClass::Denied);
    }
}
