//! Huawei Cloud DNS, API v2.1, based on its documentation.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::running_fake::{NAME, RunningFake, key};
use crate::signature_check::{canonical, hex, mac, part, sha256};
use crate::store::{FakeRecord, Store};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Huaweicloud;

fn failed(status: u16, code: &str, message: &str) -> Reply {
    with(status, &json!({ "code": code, "message": message }))
}

/// The RRsets of a zone, one for each line. Their identifier is that of the first record.
fn sets(store: &Store, zone: &str) -> Vec<(FakeRecord, Value)> {
    let mut sets: Vec<(FakeRecord, Value)> = Vec::new();
    for record in store.of(zone, None, None) {
        let value = Value::from(HostNames::Dotted.show_quoted(&record.rtype, &record.value, zone));
        let is_same = |(first, _): &&mut (FakeRecord, Value)| {
            (&first.name, &first.rtype, &first.line, first.is_disabled)
                == (&record.name, &record.rtype, &record.line, record.is_disabled)
        };
        match sets.iter_mut().find(is_same) {
            Some((_, set)) => set["records"].as_array_mut().expect("a list").push(value),
            None => sets.push((record.clone(), record.json(json!({
                "id": format!("set{}", record.id), "name": format!("{}.", record.name),
                "type": record.rtype,
                "ttl": record.ttl, "records": [value], "zone_name": format!("{zone}."), "weight": 1,
                "status": if record.is_disabled { "DISABLE" } else { "ACTIVE" },
                "line": if record.line.is_empty() { "default_view" } else { &record.line },
            })))),
        }
    }
    for (record, set) in sets.iter_mut().filter(|(record, _)| record.is_foreign) {
        set["alias_target"] =
            json!({ "resource_type": "waf", "resource_domain_name": record.value });
        set["records"] = json!([]);
    }
    sets
}

/// The records in a request, which has the attributes of `first`.
fn wanted(asked: &Asked, zone: &str, first: &FakeRecord) -> Option<Vec<FakeRecord>> {
    let (name, rtype) = (asked.text("/name").strip_suffix('.')?, asked.text("/type"));
    let ttl = asked.ttl("/ttl").filter(|ttl| *ttl >= 1)?;
    let values = asked.json["records"].as_array().filter(|values| !values.is_empty())?.iter();
    let records = values.map(|value| {
        let value = HostNames::Dotted.read_quoted(rtype, value.as_str()?, zone)?;
        let (name, rtype) = (name.to_owned(), rtype.to_owned());
        let mut record = FakeRecord { name, rtype, value, ttl, ..first.clone() };
        record.reset_attributes(&asked.json);
        Some(record)
    });
    records.collect()
}

impl Fake for Huaweicloud {
    fn id(&self) -> &'static str {
        "huaweicloud"
    }

    fn features(&self) -> Features {
        Features {
            line: Some("Dianxin"),
            disabled: true,
            foreign: false,
            inherited_ttl: false,
            short_ttl: None,
            attributes: r#"{"description":"kept","weight":10}"#,
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("access_key_id", "AKHW0a1b2c"), ("secret_access_key", "hw-s3cr3t")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        let header = asked.header("authorization").unwrap_or_default();
        let (names, date) = (part(header, "SignedHeaders"), "20260528T202640Z");
        let request = canonical(asked, &format!("{}/", asked.path), names);
        let text = format!("SDK-HMAC-SHA256\n{date}\n{}", sha256(&request));
        part(header, "SDK-HMAC-SHA256 Access") == "AKHW0a1b2c"
            && names.split(';').filter(|name| ["host", "x-sdk-date"].contains(name)).count() == 2
            && asked.header("x-sdk-date") == Some(date)
            && part(header, "Signature") == hex(&mac(b"hw-s3cr3t", &text))
    }

    fn shut_out(&self) -> Reply {
        with(
            401,
            &json!({ "error_msg": "Incorrect IAM authentication information: verify aksk signature \
                                   fail", "error_code": "APIGW.0301" }),
        )
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let (offset, limit) =
            (asked.number("offset").unwrap_or(0), asked.number("limit").unwrap_or(500));
        assert!(limit <= 500, "the largest page has 500");
        let exact = asked.asks("search_mode") == Some("equal");
        let named = |name: &str| {
            asked.asks("name").is_none_or(|wanted| {
                let wanted = wanted.trim_end_matches('.');
                let name = name.trim_end_matches('.');
                if exact { name == wanted } else { name.contains(wanted) }
            })
        };
        let zone = route
            .get(2)
            .and_then(|id| store.zones.iter().find(|zone| zone.id == *id))
            .map(|zone| zone.name.clone());
        match (method, route.as_slice(), zone.as_deref()) {
            ("GET", ["v2", "zones"], _) => {
                let zones: Vec<Value> = store
                    .zones
                    .iter()
                    .filter(|zone| named(&zone.name))
                    .skip(offset)
                    .take(limit)
                    .map(|zone| {
                        json!({
                            "id": zone.id, "name": format!("{}.", zone.name), "zone_type": "public"
                        })
                    })
                    .collect();
                with(200, &json!({ "links": {}, "zones": zones, "metadata": { "total_count": 1 } }))
            }
            (_, ["v2.1", "zones", ..], None) => {
                failed(404, "DNS.0302", "This zone does not exist.")
            }
            ("GET", ["v2.1", "zones", _, "recordsets"], Some(zone)) => {
                let of_type =
                    |set: &Value| asked.asks("type").is_none_or(|rtype| set["type"] == rtype);
                let found: Vec<Value> = sets(store, zone)
                    .into_iter()
                    .map(|(_, set)| set)
                    .filter(|set| named(set["name"].as_str().unwrap_or_default()) && of_type(set))
                    .skip(offset)
                    .take(limit)
                    .collect();
                with(
                    200,
                    &json!({ "links": {}, "recordsets": found, "metadata": { "total_count": 1 } }),
                )
            }
            ("POST", ["v2.1", "zones", _, "recordsets"], Some(zone)) => {
                let Some(new) = wanted(asked, zone, &FakeRecord::default()) else {
                    return failed(400, "DNS.0303", "invalid record set");
                };
                let is_same = |first: &FakeRecord| {
                    (&first.name, &first.rtype) == (&new[0].name, &new[0].rtype)
                        && first.line.is_empty()
                };
                if sets(store, zone).iter().any(|(first, _)| is_same(first)) {
                    return failed(400, "DNS.0312", "Duplicate record set.");
                }
                for record in new {
                    store.insert(record);
                }
                with(202, &json!({ "status": "PENDING_CREATE" }))
            }
            ("PUT" | "DELETE", ["v2.1", "zones", _, "recordsets", id], Some(zone)) => {
                let Some((first, _)) =
                    sets(store, zone).into_iter().find(|(_, set)| set["id"] == *id)
                else {
                    return failed(404, "DNS.0313", "This record set does not exist.");
                };
                let new =
                    if method == "DELETE" { Some(Vec::new()) } else { wanted(asked, zone, &first) };
                let Some(mut new) = new else {
                    return failed(400, "DNS.0303", "invalid record set");
                };
                let is_other = |record: &&FakeRecord| {
                    (&record.line, record.is_disabled) != (&first.line, first.is_disabled)
                };
                let (name, rtype) = (first.name.as_str(), first.rtype.as_str());
                let all = store.of(zone, Some(name), Some(rtype)).into_iter();
                new.extend(all.filter(is_other).cloned());
                store.replace_set(zone, (name, rtype), new);
                with(202, &json!({ "status": "PENDING_UPDATE" }))
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn never_changes_an_alias() {
    let world = RunningFake::filled(&Huaweicloud, |store| {
        store.insert(FakeRecord { is_foreign: true, ..FakeRecord::address("waf.example.net") });
    })
    .await;
    let fault = world.adapter.get(&world.zone().await, &key(NAME, RecordType::A)).await;
    let fault = fault.expect_err("the name is an alias");
    assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
    assert!(fault.what.starts_with("home.example.org A is an alias "), "{fault}");
}
