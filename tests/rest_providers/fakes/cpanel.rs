//! cPanel, based on the description of UAPI.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::Store;
use domain::utils::base64;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType::A;
use serde_json::{Value, json};
use std::sync::atomic::{AtomicBool, Ordering};

pub(crate) struct CPanel;

/// A serial number that changes with the zone.
fn serial(store: &Store, zone: &str) -> String {
    let sum: usize =
        store.of(zone, None, None).iter().map(|record| record.value.len() + record.id.len()).sum();
    (2_021_031_900 + sum).to_string()
}

/// The character-strings of a text. Other data is short enough for one.
fn strings(value: &str) -> impl Iterator<Item = &str> {
    value.as_bytes().chunks(255).map(|part| std::str::from_utf8(part).expect("ASCII"))
}

fn encoded(text: &str) -> String {
    base64::encode_string(text.as_bytes())
}

fn done(data: &Value) -> Reply {
    with(
        200,
        &json!({
            "status": 1, "data": data, "errors": null, "messages": null, "warnings": null,
            "metadata": {}
        }),
    )
}

fn failed(error: &str) -> Reply {
    with(
        200,
        &json!({ "status": 0, "data": null, "errors": [error], "messages": null, "metadata": {} }),
    )
}

impl Fake for CPanel {
    fn id(&self) -> &'static str {
        "cpanel"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", "s3cr3t-token"), ("server", "192.0.2.1:2083"), ("username", "somebody")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("authorization") == Some("cpanel somebody:s3cr3t-token")
    }

    fn shut_out(&self) -> Reply {
        dynflare_testkit::http_server::reply(401, "Access denied")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let zone = asked.asks("zone").or(asked.field("zone")).unwrap_or_default();
        match (asked.method.as_str(), asked.path.as_str()) {
            ("GET", "/DomainInfo/list_domains") => {
                let names: Vec<&str> = store.zones.iter().map(|zone| zone.name.as_str()).collect();
                done(&json!({
                    "main_domain": names[0], "addon_domains": names[1..], "parked_domains": [],
                    "sub_domains": []
                }))
            }
            _ if store.zone(zone).is_none() => {
                failed(&format!("You do not control a DNS zone named {zone}."))
            }
            ("GET", "/DNS/parse_zone") => {
                let soa = [
                    "ns.example.net.",
                    "hostmaster.example.net.",
                    &serial(store, zone),
                    "3600",
                    "1800",
                ];
                let mut lines = vec![
                    json!({ "line_index": 0, "type": "comment", "text_b64": encoded("; cPanel") }),
                    json!({
                        "line_index": 3, "type": "record", "record_type": "SOA", "ttl": 86_400,
                        "dname_b64": encoded(&format!("{zone}.")), "data_b64": soa.map(encoded),
                    }),
                ];
                lines.extend(store.of(zone, None, None).into_iter().map(|record| {
                    // Names below the zone are relative.
                    let name = match record.name.strip_suffix(&format!(".{zone}")) {
                        Some(relative) => relative.to_owned(),
                        None => format!("{}.", record.name),
                    };
                    json!({
                        "line_index": record.id.parse::<u64>().expect("a number"), "type": "record",
                        "record_type": record.rtype, "ttl": record.ttl, "dname_b64": encoded(&name),
                        "data_b64": strings(&record.value).map(encoded).collect::<Vec<_>>(),
                    })
                }));
                done(&Value::Array(lines))
            }
            ("POST", "/DNS/mass_edit_zone") => {
                if asked.field("serial") != Some(&*serial(store, zone)) {
                    let current = serial(store, zone);
                    return failed(&format!(
                        "The given serial number ({}) does not match the DNS zone\u{2019}s serial \
                         number ({current}). Refresh your view of the DNS zone, then resubmit.",
                        asked.field("serial").unwrap_or_default()
                    ));
                }
                for (key, value) in &asked.form {
                    match key.as_str() {
                        "remove" if !store.remove(value) => {
                            return failed("There is no such line.");
                        }
                        "add" => {
                            let line: Value = serde_json::from_str(value).expect("JSON");
                            let text = |member: &str| line[member].as_str().unwrap_or_default();
                            let ttl = line["ttl"]
                                .as_u64()
                                .and_then(|ttl| u32::try_from(ttl).ok())
                                .unwrap_or(0);
                            if ttl < 60 || !text("dname").ends_with('.') {
                                return failed("Invalid record.");
                            }
                            let data = line["data"]
                                .as_array()
                                .into_iter()
                                .flatten()
                                .filter_map(Value::as_str);
                            if data.clone().any(|string| string.len() > 255) {
                                return failed("A string has more than 255 characters.");
                            }
                            let name = text("dname").trim_end_matches('.');
                            store.add(name, text("record_type"), &data.collect::<String>(), ttl);
                        }
                        _ => {}
                    }
                }
                done(&json!({ "new_serial": serial(store, zone) }))
            }
            _ => unknown(asked),
        }
    }
}

/// Another program adds a record to the zone between the first read and the first write.
struct SharedCPanel {
    is_changed: AtomicBool,
}

impl Fake for SharedCPanel {
    fn id(&self) -> &'static str {
        CPanel.id()
    }

    fn features(&self) -> Features {
        CPanel.features()
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        CPanel.fields()
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        CPanel.lets_in(asked)
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        if CPanel.writes(asked) && !self.is_changed.swap(true, Ordering::Relaxed) {
            store.add("new.example.org", "A", "192.0.2.77", 3600);
        }
        CPanel.answer(store, asked)
    }
}

#[dynflare_testkit::test]
async fn a_change_is_repeated_if_another_program_has_changed_the_zone() {
    static SHARED: SharedCPanel = SharedCPanel { is_changed: AtomicBool::new(false) };
    let world =
        RunningFake::filled(&SHARED, |store| drop(store.add(NAME, "A", "192.0.2.1", 3600))).await;
    let key = key(NAME, A);
    let fault =
        world.put(&key, &["192.0.2.2"], 3600).await.expect_err("the serial number is outdated");
    // This class means that the program reads the records again and repeats the change.
    assert_eq!(
        (fault.class, fault.class.policy().relist),
        (FaultClass::Unconfirmed, true),
        "{fault}"
    );
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
    world.put(&key, &["192.0.2.2"], 3600).await.expect("the new serial number is sent");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.2"]);
    assert_eq!(world.values("new.example.org", "A"), ["192.0.2.77"]);
}
