//! HestiaCP, based on its documentation and `recorded/hestiacp.toml`.

use crate::fake::{Fake, Features, Reply};
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::store::{FakeRecord, Store, absolute, relative};
use dynflare_testkit::http_server::reply;
use serde_json::{Map, Value, json};

pub(crate) struct HestiaCp;

/// The response to a command with this exit code.
fn exit(code: u32, output: &str) -> Reply {
    let status = match (code, output) {
        (0, "") => 204,
        (0, _) => 200,
        (2, _) => 422,
        (9 | 10, _) => 401,
        (12.., _) => 500,
        _ => 400,
    };
    let mut reply = reply(status, output.to_owned());
    reply.headers_mut().insert("hestia-exit-code", code.into());
    reply
}

fn list(entries: impl Iterator<Item = (String, Value)>) -> Reply {
    exit(0, &Value::Object(entries.collect::<Map<_, _>>()).to_string())
}

/// The API for a key with the permission `update-dns-records`.
pub(crate) fn with_update_permission() -> &'static dyn Fake {
    intercepted(&HestiaCp, |asked| match asked.field("cmd") {
        Some("v-list-dns-records" | "v-change-dns-record") => None,
        _ => Some(exit(10, "Error: the key may not run this command")),
    })
}

impl Fake for HestiaCp {
    fn id(&self) -> &'static str {
        "hestiacp"
    }

    fn features(&self) -> Features {
        Features { disabled: true, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[
            ("access_key", "1234567890ABCDefghij"),
            ("secret_key", "s3cr3t-key"),
            ("server", "192.0.2.1:8083"),
            ("username", "alice"),
        ]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.query.is_empty()
            && asked.field("hash") == Some("1234567890ABCDefghij:s3cr3t-key")
            && asked.field("arg1") == Some("alice")
    }

    fn shut_out(&self) -> Reply {
        exit(9, "Error: authentication failed")
    }

    fn writes(&self, asked: &Asked) -> bool {
        asked.field("cmd").is_some_and(|command| !command.starts_with("v-list-"))
    }

    fn broken(&self) -> Reply {
        exit(20, "Error: Service restart failed")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        assert_eq!((asked.method.as_str(), asked.path.as_str()), ("POST", "/"));
        let arguments: Vec<&str> =
            (2..).map_while(|number| asked.field(&format!("arg{number}"))).collect();
        let command = asked.field("cmd").unwrap_or_default();
        if (command, arguments.as_slice()) == ("v-list-dns-domains", &["json"]) {
            let zones = store.zones.iter();
            return list(
                zones.map(|zone| (zone.name.clone(), json!({ "TTL": "14400", "SUSPENDED": "no" }))),
            );
        }
        let [zone, arguments @ ..] = arguments.as_slice() else {
            return exit(1, "Error: not enough arguments");
        };
        if store.zone(zone).is_none() {
            return exit(3, &format!("Error: dns domain {zone} doesn't exist"));
        }
        match (command, arguments) {
            ("v-list-dns-records", ["json"]) => {
                list(store.of(zone, None, None).into_iter().map(|record| {
                    let FakeRecord { id, rtype, value, ttl, .. } = record;
                    let value = if rtype == "TXT" { format!("\"{value}\"") } else { value.clone() };
                    let suspended = if record.is_disabled { "yes" } else { "no" };
                    let shown = json!({ "RECORD": relative(&record.name, zone, "@"), "TYPE": rtype,
                        "PRIORITY": "",
                    "VALUE": value, "ID": id, "SUSPENDED": suspended, "TTL": ttl.to_string() });
                    (id.clone(), shown)
                }))
            }
            ("v-add-dns-record", [name, rtype, value, "", "", "yes", ttl]) => {
                // Without a TTL, the record gets that of the zone.
                let ttl = ttl.parse().unwrap_or(14_400);
                store.add(&absolute(name, zone), rtype, value.trim_matches('"'), ttl);
                exit(0, "")
            }
            ("v-change-dns-record", [id, name, rtype, value, "", "yes", ttl]) => {
                let name = absolute(name, zone);
                let Some(record) = store.record(id) else {
                    return exit(3, &format!("Error: {zone} id {id} doesn't exist"));
                };
                let ttl = ttl.parse().unwrap_or(record.ttl);
                let new = FakeRecord {
                    name,
                    rtype: (*rtype).to_owned(),
                    value: value.trim_matches('"').to_owned(),
                    ttl,
                    // A change publishes the record.
                    is_disabled: false,
                    ..record.clone()
                };
                if *record == new {
                    return exit(4, "No pending changes in DNS entry.");
                }
                *record = new;
                exit(0, "")
            }
            ("v-delete-dns-record", [id, "yes"]) if store.remove(id) => exit(0, ""),
            ("v-delete-dns-record", [id, "yes"]) => {
                exit(3, &format!("Error: {zone} id {id} doesn't exist"))
            }
            _ => exit(1, "Error: not enough arguments"),
        }
    }
}
