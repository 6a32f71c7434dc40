//! INWX's JSON-RPC, based on its documentation. The responses have the structure of recorded ones
//! from its XML-RPC. The account has two-factor authentication.

use crate::fake::{Fake, Features, Reply, with};
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store, page};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

pub(crate) struct Inwx;

const KEY: &str = "s3cr3tgezdgnbvgy";
const COOKIE: &str = "domrobot=0a1b2c3d";
/// The one-time password of [`KEY`] at 1780000000, the time of all test cases. It was computed with
/// another program.
const CODE: &str = "524724";

fn done(data: &Value) -> Reply {
    let body = json!({
        "code": 1000, "msg": "Command completed successfully", "resData": data,
        "svTRID": "20260101-1", "runtime": 0.05,
    });
    with(200, &body)
}

fn failed(code: u16, msg: &str) -> Reply {
    with(200, &json!({ "code": code, "msg": msg, "svTRID": "20260101-2", "runtime": 0.01 }))
}

/// Identifiers of records are strings since November 2025.
fn shown(record: &FakeRecord) -> Value {
    json!({
        "id": record.id, "name": record.name, "type": record.rtype,
        "content": record.value, "ttl": record.ttl, "prio": 0,
    })
}

impl Fake for Inwx {
    fn id(&self) -> &'static str {
        "inwx"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("username", "someone"), ("password", "p-s3cr3t"), ("totp_secret", KEY)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        let known = match asked.text("/method") {
            "account.login" => {
                asked.text("/params/user") == "someone" && asked.text("/params/pass") == "p-s3cr3t"
            }
            "account.unlock" => {
                asked.header("cookie") == Some(COOKIE) && asked.text("/params/tan") == CODE
            }
            _ => asked.header("cookie") == Some(COOKIE),
        };
        known && asked.path == "/jsonrpc/" && asked.method == "POST"
    }

    fn shut_out(&self) -> Reply {
        failed(2200, "Authentication error")
    }

    fn writes(&self, asked: &Asked) -> bool {
        asked.text("/method").ends_with("Record")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let number = |at: &str| asked.json.pointer(at).and_then(Value::as_u64);
        let id = asked.text("/params/id");
        let zone = asked.text("/params/domain");
        let is_there = store.zones.iter().any(|there| there.name == zone);
        let ttl = asked.ttl("/params/ttl").unwrap_or(3600);
        match asked.text("/method") {
            "account.login" => {
                let mut reply = done(&json!({
                    "customerId": 1, "accountId": 2, "tfa": "GOOGLE-AUTH", "version": "3.0"
                }));
                let cookie = format!("{COOKIE}; path=/; secure; HttpOnly");
                reply.headers_mut().insert("set-cookie", cookie.parse().expect("a cookie"));
                reply
            }
            "account.unlock" => done(&json!({})),
            "nameserver.list" => {
                let zones: Vec<Value> = store
                    .zones
                    .iter()
                    .map(|zone| json!({ "roId": 1, "domain": zone.name, "type": "MASTER" }))
                    .collect();
                let at = |at| number(at).and_then(|number| usize::try_from(number).ok());
                let (number, size) =
                    (at("/params/page").unwrap_or(1), at("/params/pagelimit").unwrap_or(20));
                done(&json!({ "count": zones.len(), "domains": page(&zones, number, size) }))
            }
            "nameserver.info" | "nameserver.createRecord" if !is_there => {
                failed(2303, "Object does not exist")
            }
            "nameserver.info" => {
                let (name, rtype) = (asked.text("/params/name"), asked.text("/params/type"));
                let records: Vec<Value> =
                    store.of(zone, Some(name), Some(rtype)).into_iter().map(shown).collect();
                let mut data =
                    json!({ "roId": 1, "domain": zone, "type": "MASTER", "count": records.len() });
                if !records.is_empty() {
                    data["record"] = records.into();
                }
                done(&data)
            }
            "nameserver.createRecord" | "nameserver.updateRecord" if ttl < 300 => {
                failed(2004, "Parameter value range error")
            }
            "nameserver.createRecord" => {
                let name = asked.text("/params/name");
                let id =
                    store.add(name, asked.text("/params/type"), asked.text("/params/content"), ttl);
                done(&json!({ "id": id }))
            }
            "nameserver.updateRecord" => {
                let Some(record) = store.record(id) else {
                    return failed(2303, "Object does not exist");
                };
                asked.text("/params/content").clone_into(&mut record.value);
                record.ttl = ttl;
                done(&json!({}))
            }
            "nameserver.deleteRecord" if store.remove(id) => done(&json!({})),
            "nameserver.deleteRecord" => failed(2303, "Object does not exist"),
            _ => failed(2000, "Unknown command"),
        }
    }
}

/// An account whose current one-time password was used, and that only accepts this one.
fn accepting(code: &'static str) -> &'static dyn Fake {
    intercepted(&Inwx, move |asked| {
        let respond =
            || if asked.text("/params/tan") == code { done(&json!({})) } else { Inwx.shut_out() };
        (asked.text("/method") == "account.unlock").then(respond)
    })
}

#[dynflare_testkit::test(start_paused)]
async fn waits_for_the_next_one_time_password_if_the_current_one_was_used() {
    // The password at 1780000020, computed with another program.
    let (world, start) = (RunningFake::new(accepting("482658")).await, Instant::now());
    world
        .put(&key(NAME, RecordType::A), &["192.0.2.1"], 3600)
        .await
        .expect("the second login succeeds");
    assert!(start.elapsed() >= Duration::from_secs(20));
}

#[dynflare_testkit::test(start_paused)]
async fn waits_only_once_with_a_wrong_secret() {
    let world = RunningFake::new(accepting("000000")).await;
    for _ in 0..3 {
        let fault =
            world.put(&key(NAME, RecordType::A), &["192.0.2.1"], 3600).await.expect_err("no login");
        assert_eq!(fault.class, FaultClass::Denied, "{fault}");
    }
    let state = world.state.lock().expect("the mutex is not poisoned");
    assert_eq!(
        state.asked.iter().filter(|(asked, _)| asked.text("/method") == "account.unlock").count(),
        4
    );
}
