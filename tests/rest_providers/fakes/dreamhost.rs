//! DreamHost, based on the description of its API and `recorded/dreamhost.toml`.

use crate::fake::{Fake, Features, Reply, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType::A;
use serde_json::{Value, json};

pub(crate) struct DreamHost;

fn done(data: &Value) -> Reply {
    with(200, &json!({ "result": "success", "data": data }))
}

fn failed(code: &str) -> Reply {
    with(200, &json!({ "result": "error", "data": code }))
}

fn entry(zone: &str, name: &str, rtype: &str, value: &str, is_editable: bool) -> Value {
    let editable = if is_editable { "1" } else { "0" };
    json!({ "account_id": "1", "zone": zone, "record": name, "type": rtype, "value": value,
        "comment": "",
        "editable": editable })
}

impl Fake for DreamHost {
    fn id(&self) -> &'static str {
        "dreamhost"
    }

    fn features(&self) -> Features {
        Features { foreign: true, attributes: r#"{"comment":"the old router"}"#, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", "S3CR3T-s3cr3t")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.asks("key") == Some("S3CR3T-s3cr3t")
    }

    fn shut_out(&self) -> Reply {
        failed("invalid_api_key")
    }

    fn busy(&self) -> Reply {
        failed("slow_down_bucko\tlimit of 60 per hour")
    }

    fn broken(&self) -> Reply {
        failed("internal_error_could_not_load_zone")
    }

    fn writes(&self, asked: &Asked) -> bool {
        asked.asks("cmd") != Some("dns-list_records")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        assert_eq!(
            (asked.method.as_str(), asked.path.as_str(), asked.asks("format")),
            ("GET", "/", Some("json"))
        );
        let field = |key: &str| asked.asks(key).unwrap_or_default();
        let (name, rtype, value) = (field("record"), field("type"), field("value"));
        let existing = store
            .records
            .iter()
            .find(|record| (&*record.name, &*record.rtype, &*record.value) == (name, rtype, value))
            .cloned();
        match (field("cmd"), existing) {
            ("dns-list_records", _) => {
                let zones = store.zones.iter();
                let mut all: Vec<Value> = zones
                    .map(|zone| entry(&zone.name, &zone.name, "NS", "ns1.dreamhost.com.", false))
                    .collect();
                all.extend(store.records.iter().map(|record| {
                    let FakeRecord { zone, name, rtype, value, is_foreign, .. } = record;
                    record.json(entry(zone, name, rtype, value, !is_foreign))
                }));
                done(&all.into())
            }
            ("dns-add_record", Some(record)) => failed(if record.is_foreign {
                "record_already_exists_not_editable"
            } else {
                "record_already_exists_remove_first"
            }),
            ("dns-add_record", None) => {
                if !store.zones.iter().any(|zone| name.ends_with(&zone.name)) {
                    return failed("no_such_zone");
                }
                let id = store.add(name, rtype, value, 14_400);
                if let Some(comment) = asked.asks("comment") {
                    store.record(&id).expect("the record was added").extra =
                        json!({ "comment": comment });
                }
                done(&json!("record_added"))
            }
            ("dns-remove_record", Some(record)) if record.is_foreign => failed("not_editable"),
            ("dns-remove_record", Some(record)) => {
                store.remove(&record.id);
                done(&json!("record_removed"))
            }
            ("dns-remove_record", None) => failed("no_such_record"),
            _ => failed("this_key_cannot_access_this_cmd"),
        }
    }
}

/// Its list of records is outdated: it never contains new ones.
struct OutdatedDreamHost;

impl Fake for OutdatedDreamHost {
    fn id(&self) -> &'static str {
        DreamHost.id()
    }

    fn features(&self) -> Features {
        DreamHost.features()
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        DreamHost.fields()
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        DreamHost.lets_in(asked)
    }

    fn writes(&self, asked: &Asked) -> bool {
        DreamHost.writes(asked)
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        if self.writes(asked) {
            return DreamHost.answer(store, asked);
        }
        let mut old = store.clone();
        old.records.retain(|record| record.value != "192.0.2.2");
        DreamHost.answer(&mut old, asked)
    }
}

#[dynflare_testkit::test]
async fn the_old_record_stays_until_the_new_one_is_confirmed() {
    let world = RunningFake::filled(&OutdatedDreamHost, |store| {
        store.add(NAME, "A", "192.0.2.1", 14_400);
        store.add(NAME, "A", "192.0.2.2", 14_400);
    })
    .await;
    let fault =
        world.put(&key(NAME, A), &["192.0.2.2"], 14_400).await.expect_err("the record exists");
    // This class means that the program reads the records again.
    assert_eq!(
        (fault.class, fault.class.policy().relist),
        (FaultClass::Unconfirmed, true),
        "{fault}"
    );
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1", "192.0.2.2"]);
}
