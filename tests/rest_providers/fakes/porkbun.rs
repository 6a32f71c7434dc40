//! Porkbun, based on <https://porkbun.com/api/json/v3/documentation> and `recorded/porkbun.toml`.

use crate::fake::{Fake, Features, Reply, with};
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store, absolute};
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Porkbun;

const KEY: &str = "pk1_s3cr3t";
const SECRET: &str = "sk1_s3cr3t";

fn error(status: u16, code: &str, message: &str) -> Reply {
    with(status, &json!({ "status": "ERROR", "message": message, "code": code }))
}

fn shown(record: &FakeRecord) -> Value {
    record.json(json!({
        "id": record.id, "name": record.name, "type": record.rtype, "content": record.value,
        "ttl": record.ttl.to_string(), "prio": "0", "notes": "",
    }))
}

/// Name and TTL in a request, or `None` if a field is missing or invalid.
fn sent(asked: &Asked, zone: &str) -> Option<(String, u32)> {
    let ttl = asked.ttl("/ttl").unwrap_or(600);
    let whole = !asked.text("/type").is_empty() && !asked.text("/content").is_empty() && ttl >= 600;
    whole.then(|| (absolute(asked.text("/name"), zone), ttl))
}

impl Fake for Porkbun {
    fn id(&self) -> &'static str {
        "porkbun"
    }

    fn features(&self) -> Features {
        Features { attributes: r#"{"notes":"office"}"#, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", KEY), ("secret_api_key", SECRET)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.text("/apikey") == KEY && asked.text("/secretapikey") == SECRET
    }

    fn shut_out(&self) -> Reply {
        error(400, "INVALID_API_KEYS_001", "The key pair was not recognized.")
    }

    fn writes(&self, asked: &Asked) -> bool {
        ["/dns/create/", "/dns/edit/", "/dns/delete/"]
            .iter()
            .any(|start| asked.path.starts_with(start))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        if let (_, ["dns", _, zone, ..]) = (method, route.as_slice())
            && !store.zones.iter().any(|known| known.name == *zone)
        {
            return error(400, "INVALID_DOMAIN", "This name is not in the account.");
        }
        match (method, route.as_slice()) {
            ("POST", ["domain", "listAll"]) => {
                let start = asked.text("/start").parse().unwrap_or(0);
                let zones = store.zones.iter().skip(start).take(1000);
                let zones: Vec<Value> =
                    zones.map(|zone| json!({ "domain": zone.name, "status": "ACTIVE" })).collect();
                with(200, &json!({ "status": "SUCCESS", "domains": zones }))
            }
            ("POST", ["dns", "retrieve", zone]) => {
                let records: Vec<Value> =
                    store.of(zone, None, None).into_iter().map(shown).collect();
                with(
                    200,
                    &json!({ "status": "SUCCESS", "cloudflare": "enabled", "records": records }),
                )
            }
            ("POST", ["dns", "create", zone]) => {
                let Some((name, ttl)) = sent(asked, zone) else {
                    return error(400, "CREATE_ERROR", "The record was not created.");
                };
                let id = store.add(&name, asked.text("/type"), asked.text("/content"), ttl);
                with(
                    200,
                    &json!({ "status": "SUCCESS", "id": id.parse::<u64>().expect("a number") }),
                )
            }
            ("POST", ["dns", "edit", zone, id]) => match (sent(asked, zone), store.record(id)) {
                (Some((name, ttl)), Some(record)) if asked.text("/type") == record.rtype => {
                    record.name = name;
                    asked.text("/content").clone_into(&mut record.value);
                    record.ttl = ttl;
                    with(200, &json!({ "status": "SUCCESS" }))
                }
                _ => error(400, "EDIT_ERROR", "The record was not changed."),
            },
            ("POST", ["dns", "delete", _, id]) => {
                if store.remove(id) {
                    with(200, &json!({ "status": "SUCCESS" }))
                } else {
                    error(400, "INVALID_RECORD_ID", "There is no such record.")
                }
            }
            _ => error(404, "NOT_FOUND", "There is no such endpoint."),
        }
    }
}

#[dynflare_testkit::test]
async fn only_a_warning_about_other_name_servers_is_an_error() {
    for (warnings, is_error) in [
        (json!(["Something else.", "This domain uses other nameservers."]), true),
        (json!([{ "message": "DNS is served by Cloudflare." }]), true),
        (json!(["Something else."]), false),
    ] {
        let body = json!({ "status": "SUCCESS", "id": 1, "warnings": warnings });
        let warn = move |asked: &Asked| Porkbun.writes(asked).then(|| with(200, &body));
        let world = RunningFake::new(intercepted(&Porkbun, warn)).await;
        let cause = world
            .change(&key(NAME, RecordType::A), &["192.0.2.1"])
            .await
            .err()
            .map(|fault| fault.what);
        let expected =
            "records at Porkbun have no effect, because the domain uses other name servers";
        assert_eq!(cause.as_deref(), is_error.then_some(expected), "{warnings}");
    }
}
