//! Azure DNS and its token server, based on their documentation and `recorded/azure.toml`.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, FakeZone, Store, absolute, page};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Azure;

const TOKEN: &str = "eyJ0eXAi.token";
const PREFIX: [&str; 6] =
    ["subscriptions", "sub-1", "resourceGroups", "group-1", "providers", "Microsoft.Network"];

fn failed(status: u16, code: &str, message: &str) -> Reply {
    with(status, &json!({ "error": { "code": code, "message": message } }))
}

/// The field names of a record type.
fn members(rtype: &str) -> (&'static str, &'static str) {
    match rtype {
        "A" => ("ARecords", "ipv4Address"),
        "AAAA" => ("AAAARecords", "ipv6Address"),
        "CNAME" => ("CNAMERecord", "cname"),
        _ => ("TXTRecords", "value"),
    }
}

/// An RRset with an ETag that changes with its contents.
fn shown(store: &Store, zone: &str, name: &str, rtype: &str) -> Option<Value> {
    let records = store.of(zone, Some(&absolute(name, zone)), Some(rtype));
    let first = records.first()?;
    let (list, member) = members(rtype);
    // A record without a value stands for an empty RRset.
    let values =
        records.iter().filter(|record| !record.value.is_empty()).map(|record| match rtype {
            "TXT" => json!({ member: [record.value] }),
            _ => json!({ member: record.value }),
        });
    let values: Vec<Value> = values.collect();
    let data = if rtype == "CNAME" { json!({ "cname": first.value }) } else { json!(values) };
    let target =
        if first.is_foreign { json!({ "id": "/subscriptions/sub-1/ip-1" }) } else { json!({}) };
    let tag: Vec<String> =
        records.iter().map(|record| format!("{}={}", record.value, record.ttl)).collect();
    Some(json!({
        "name": name, "type": format!("Microsoft.Network/dnszones/{rtype}"), "etag": tag.join("&"),
        "properties": { "fqdn": format!("{}.", absolute(name, zone)), "TTL": first.ttl, list: data,
            "metadata": first.json(json!({})), "targetResource": target,
            "provisioningState": "Succeeded" },
    }))
}

fn put(store: &mut Store, asked: &Asked, (zone, name, rtype): (&str, &str, &str)) -> Reply {
    let there = shown(store, zone, name, rtype);
    let tag = there.as_ref().and_then(|set| set["etag"].as_str());
    let fits = match (asked.header("if-match"), asked.header("if-none-match")) {
        (Some(wanted), _) => tag == Some(wanted),
        (None, Some("*")) => tag.is_none(),
        _ => panic!("the adapter never writes without a condition"),
    };
    if !fits {
        return failed(412, "PreconditionFailed", "The record set was changed meanwhile");
    }
    if asked.method == "DELETE" {
        store.replace(zone, (&absolute(name, zone), rtype), &[], 0);
        return with(200, &Value::Null);
    }
    let (list, member) = members(rtype);
    let properties = &asked.json["properties"];
    let ttl = asked.ttl("/properties/TTL").unwrap_or_default();
    let metadata = properties["metadata"].as_object().filter(|metadata| !metadata.is_empty());
    let extra = metadata.map_or(Value::Null, |metadata| json!(metadata));
    let records = properties[list].as_array().into_iter().flatten().map(|record| {
        let value = match &record[member] {
            Value::Array(strings) => strings.iter().filter_map(Value::as_str).collect(),
            value => value.as_str().unwrap_or_default().to_owned(),
        };
        FakeRecord { value, ttl, extra: extra.clone(), ..FakeRecord::default() }
    });
    let records: Vec<FakeRecord> = records.collect();
    if records.is_empty() || ttl < 1 {
        return failed(400, "BadRequest", "The record set is not valid");
    }
    store.replace_set(zone, (&absolute(name, zone), rtype), records);
    with(
        if there.is_some() { 200 } else { 201 },
        &shown(store, zone, name, rtype).unwrap_or_default(),
    )
}

impl Fake for Azure {
    fn id(&self) -> &'static str {
        "azure"
    }

    fn features(&self) -> Features {
        Features { attributes: r#"{"owner":"kept"}"#, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[
            ("tenant_id", "tenant-1"),
            ("client_id", "client-1"),
            ("client_secret", "azure-s3cr3t"),
            ("subscription_id", "sub-1"),
            ("resource_group", "group-1"),
        ]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        if !asked.path.ends_with("/token") {
            return asked.has_bearer(TOKEN);
        }
        asked.path == "/tenant-1/oauth2/v2.0/token"
            && asked.field("grant_type") == Some("client_credentials")
            && asked.field("client_id") == Some("client-1")
            && asked.field("client_secret") == Some("azure-s3cr3t")
            && asked.field("scope") == Some("https://management.azure.com/.default")
    }

    fn shut_out(&self) -> Reply {
        failed(401, "InvalidAuthenticationToken", "The access token is invalid.")
    }

    fn writes(&self, asked: &Asked) -> bool {
        ["PUT", "DELETE"].contains(&asked.method.as_str())
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        if asked.path.ends_with("/token") {
            return with(
                200,
                &json!({ "token_type": "Bearer", "expires_in": 3599, "access_token": TOKEN }),
            );
        }
        if asked.asks("api-version") != Some("2018-05-01") || !route.starts_with(&PREFIX) {
            return unknown(asked);
        }
        let zone = route.get(7).copied().unwrap_or_default();
        let is_there = store.zones.iter().any(|there| there.name == zone);
        match (method, &route[6..]) {
            ("GET", ["dnsZones"]) => {
                let shown = |zone: &FakeZone| json!({ "name": zone.name, "location": "global" });
                let zones: Vec<Value> = store.zones.iter().map(shown).collect();
                let number = asked.number("$skiptoken").unwrap_or(1);
                let mut body = json!({ "value": page(&zones, number, 100) });
                if zones.len() > number * 100 {
                    let link = format!(
                        "https://management.azure.com:443{}?api-version=2018-05-01&%24skiptoken={}",
                        asked.path,
                        number + 1
                    );
                    body["nextLink"] = link.into();
                }
                with(200, &body)
            }
            (_, ["dnsZones", ..]) if !is_there => failed(
                404,
                "ResourceNotFound",
                "The Resource 'Microsoft.Network/dnszones/…' was not found.",
            ),
            ("GET", ["dnsZones", _]) => with(200, &json!({ "name": zone, "location": "global" })),
            ("GET", ["dnsZones", _, rtype, name]) => match shown(store, zone, name, rtype) {
                Some(set) => with(200, &set),
                None => with(
                    404,
                    &json!({
                        "code": "NotFound", "message": "The resource record does not exist."
                    }),
                ),
            },
            ("PUT" | "DELETE", ["dnsZones", _, rtype, name]) => {
                put(store, asked, (zone, name, rtype))
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn never_changes_an_alias() {
    let world = RunningFake::filled(&Azure, |store| {
        store.insert(FakeRecord { is_foreign: true, ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    let fault = world.adapter.get(&world.zone().await, &key(NAME, RecordType::A)).await;
    assert_eq!(fault.expect_err("the name is an alias").class, FaultClass::Invalid);
}

#[dynflare_testkit::test]
async fn fills_an_empty_rrset_and_keeps_its_attributes() {
    for enforced_ttl in [None, Some(60)] {
        let extra = json!({ "owner": "kept" });
        let world = RunningFake::filled(&Azure, |store| {
            store.insert(FakeRecord { ttl: 1800, extra: extra.clone(), ..FakeRecord::address("") });
        })
        .await;
        let key = key(NAME, RecordType::A);
        let empty = world.get(&key).await;
        assert_eq!(empty.values, [""; 0]);
        world
            .put(&key, &["192.0.2.1"], enforced_ttl.or(empty.ttl).expect("a TTL"))
            .await
            .expect("it is filled");
        let records: Vec<_> = world
            .records(NAME, "A")
            .into_iter()
            .map(|one| (one.value, one.ttl, one.extra))
            .collect();
        assert_eq!(records, [("192.0.2.1".to_owned(), enforced_ttl.unwrap_or(1800), extra)]);
    }
}
