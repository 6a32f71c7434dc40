//! UniFi Network, based on the responses that other clients expect.

use crate::commands::{ADDRESS, User};
use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::store::{FakeRecord, Store};
use serde_json::{Value, json};

pub(crate) struct UniFi;

fn shown(record: &FakeRecord) -> Value {
    json!({
        "_id": record.id, "enabled": !record.is_disabled, "key": record.name,
        "record_type": record.rtype,
        "ttl": record.ttl, "value": record.value, "port": 0, "priority": 0, "weight": 0,
        "attr_no_edit": record.is_foreign,
    })
}

fn failed(status: u16, code: &str) -> Reply {
    with(status, &json!({ "code": code, "details": {}, "errorCode": status, "message": code }))
}

impl Fake for UniFi {
    fn id(&self) -> &'static str {
        "unifi"
    }

    fn features(&self) -> Features {
        Features { disabled: true, foreign: true, inherited_ttl: true, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", "s3cr3t-key"), ("server", "192.0.2.1"), ("site", "default")]
    }

    fn has_zones(&self) -> bool {
        false
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("x-api-key") == Some("s3cr3t-key")
    }

    fn shut_out(&self) -> Reply {
        with(401, &json!({ "error": { "code": 401, "message": "Unauthorized" } }))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let ["v2", "api", "site", "default", "static-dns", rest @ ..] = route.as_slice() else {
            return unknown(asked);
        };
        // The console rejects fields that do not belong to the type.
        let has = |field: &str| asked.json.get(field).is_some();
        let is_text = asked.text("/record_type") == "TXT";
        if has("port") || has("priority") || has("weight") || is_text && has("ttl") {
            return failed(400, "api.err.InvalidPayload");
        }
        match (method, rest) {
            ("GET", []) => {
                let all: Vec<Value> = store.records.iter().map(shown).collect();
                with(200, &Value::Array(all))
            }
            ("POST", []) => {
                let (name, rtype) = (asked.text("/key"), asked.text("/record_type"));
                let id =
                    store.add(name, rtype, asked.text("/value"), asked.ttl("/ttl").unwrap_or(0));
                with(200, &shown(store.record(&id).expect("the record was added")))
            }
            ("PUT", [id]) => {
                let Some(record) = store.record(id) else { return failed(404, "api.err.NotFound") };
                if asked.text("/key") != record.name
                    || asked.json.get("enabled") != Some(&Value::Bool(true))
                {
                    return failed(400, "api.err.InvalidPayload");
                }
                asked.text("/value").clone_into(&mut record.value);
                record.ttl = asked.ttl("/ttl").unwrap_or(0);
                with(200, &shown(record))
            }
            ("DELETE", [id]) if store.remove(id) => with(200, &json!({})),
            ("DELETE", [_]) => failed(404, "api.err.NotFound"),
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn a_wildcard_gets_an_address_record() {
    let user = User::new(&UniFi).await;
    user.configure(&["unifi:example.org:A:*.lab"], "");

    user.run("update").await.assert_success();
    assert_eq!(user.world.values("*.lab.example.org", "A"), [ADDRESS]);
}
