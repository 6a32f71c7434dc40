//! deSEC, based on <https://desec.readthedocs.io/en/latest/dns/rrsets.html> and
//! `recorded/desec.toml`.

use crate::commands::User;
use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::running_fake::{NAME, RunningFake, key, name};
use crate::store::{Store, absolute, page, relative};
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(crate) struct Desec;

const TOKEN: &str = "s3cr3tGuhfNVZxZ4UyvFQmMVqHWs";
/// The minimum TTL of a domain.
fn least(zone: &str) -> u32 {
    if zone.ends_with(".dedyn.io") { 60 } else { 3600 }
}

/// The number of zones per page. The real API uses 500.
const ZONE_PAGE: usize = 100;
const RRSET_PAGE: usize = 500;

fn not_found() -> Reply {
    with(404, &json!({ "detail": "Not found." }))
}

fn invalid(member: &str) -> Reply {
    with(400, &json!({ member: ["Ensure this value is greater than or equal to 3600."] }))
}

/// The values in a request; `None` if one has an invalid format.
fn values(set: &Value, zone: &str, rtype: &str) -> Option<Vec<String>> {
    let records = set["records"].as_array()?;
    records
        .iter()
        .map(|value| HostNames::Dotted.read_quoted(rtype, value.as_str()?, zone))
        .collect()
}

/// The requested page of a list. Only a list that fits on one page is returned without `cursor`.
fn paginated(items: &[Value], size: usize, asked: &Asked) -> Reply {
    let number = match asked.asks("cursor") {
        None if items.len() > size => {
            return with(400, &json!({ "detail": "Pagination required." }));
        }
        None => return with(200, &json!(items)),
        Some("") => 1,
        Some(cursor) => cursor.trim_start_matches(':').parse().expect("a cursor from a link"),
    };

    let url = format!("https://desec.io/api/v1{}?cursor=", asked.path);
    let mut links = vec![format!("<{url}>; rel=\"first\"")];
    if number > 1 {
        links.push(format!("<{url}%3A{}>; rel=\"prev\"", number - 1));
    }
    if number * size < items.len() {
        links.push(format!("<{url}%3A{}>; rel=\"next\"", number + 1));
    }

    let mut reply = with(200, &Value::Array(page(items, number, size)));
    reply.headers_mut().insert("link", links.join(", ").parse().expect("a header"));
    reply
}

/// The RRsets that match the optional filters of a request.
fn rrsets(store: &Store, zone: &str, asked: &Asked) -> Vec<Value> {
    let name = asked.asks("subname").map(|name| absolute(name, zone));
    let mut sets = BTreeMap::new();
    for record in store.of(zone, name.as_deref(), asked.asks("type")) {
        let set = sets.entry((&record.name, &record.rtype)).or_insert_with(|| {
            json!({
                "domain": zone, "subname": relative(&record.name, zone, ""),
                "name": format!("{}.", record.name), "type": record.rtype, "ttl": record.ttl,
                "records": [],
            })
        });
        let value = HostNames::Dotted.show_quoted(&record.rtype, &record.value, zone);
        set["records"].as_array_mut().expect("a list").push(value.into());
    }
    sets.into_values().collect()
}

/// Changes several RRsets: all or none.
fn bulk_patch(store: &mut Store, zone: &str, asked: &Asked) -> Reply {
    let mut after = store.clone();
    for set in asked.json.as_array().expect("a list") {
        let (Some(name), Some(rtype)) =
            (set["subname"].as_str().filter(|name| *name != "@"), set["type"].as_str())
        else {
            return invalid("subname");
        };
        let name = absolute(name, zone);
        let Some(values) = values(set, zone, rtype) else { return invalid("records") };
        let ttl = match set["ttl"].as_u64() {
            Some(ttl) => u32::try_from(ttl).ok().filter(|ttl| *ttl >= least(zone)),
            None => store.of(zone, Some(&name), Some(rtype)).first().map(|record| record.ttl),
        };
        let Some(ttl) = ttl else { return invalid("ttl") };
        after.replace(zone, (&name, rtype), &values, ttl);
    }
    *store = after;
    with(200, &asked.json)
}

impl Fake for Desec {
    fn id(&self) -> &'static str {
        "desec"
    }

    fn features(&self) -> Features {
        Features {
            line: None,
            disabled: false,
            foreign: false,
            inherited_ttl: false,
            short_ttl: Some(60),
            attributes: "",
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("authorization") == Some(&format!("Token {TOKEN}"))
    }

    fn shut_out(&self) -> Reply {
        with(401, &json!({ "detail": "Invalid token." }))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["domains", ""]) => {
                let zones: Vec<Value> = store
                    .zones
                    .iter()
                    .map(|zone| json!({ "name": zone.name, "minimum_ttl": least(&zone.name) }))
                    .collect();
                paginated(&zones, ZONE_PAGE, asked)
            }
            (_, ["domains", zone, ..]) if store.zone(zone).is_none() => not_found(),
            ("GET", ["domains", zone, ""]) => {
                with(200, &json!({ "name": zone, "minimum_ttl": least(zone) }))
            }
            ("GET", ["domains", zone, "rrsets", ""]) => {
                paginated(&rrsets(store, zone, asked), RRSET_PAGE, asked)
            }
            ("POST", ["domains", zone, "rrsets", ""]) => {
                let (name, rtype) = (absolute(asked.text("/subname"), zone), asked.text("/type"));
                let Some(ttl) = asked.ttl("/ttl").filter(|ttl| *ttl >= least(zone)) else {
                    return invalid("ttl");
                };
                let Some(values) = values(&asked.json, zone, rtype) else {
                    return invalid("records");
                };
                if values.is_empty() || !store.of(zone, Some(&name), Some(rtype)).is_empty() {
                    return invalid("records");
                }
                store.replace(zone, (&name, rtype), &values, ttl);
                with(201, &asked.json)
            }
            ("PATCH", ["domains", zone, "rrsets", ""]) => bulk_patch(store, zone, asked),
            ("PATCH", ["domains", zone, "rrsets", name, rtype, ""]) => {
                let name = absolute(name, zone);
                let Some(before) =
                    store.of(zone, Some(&name), Some(rtype)).first().map(|record| record.ttl)
                else {
                    return not_found();
                };
                let ttl = asked.ttl("/ttl");
                if ttl.is_some_and(|ttl| ttl < least(zone)) {
                    return invalid("ttl");
                }
                let Some(values) = values(&asked.json, zone, rtype) else {
                    return invalid("records");
                };
                store.replace(zone, (&name, rtype), &values, ttl.unwrap_or(before));
                if values.is_empty() { with(204, &Value::Null) } else { with(200, &asked.json) }
            }
            ("DELETE", ["domains", zone, "rrsets", name, rtype, ""]) => {
                store.replace(zone, (&absolute(name, zone), rtype), &[], 0);
                with(204, &Value::Null)
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn accepts_shorter_ttls_below_dedyn_io() {
    const DYNAMIC: &str = "example.dedyn.io";
    let world = RunningFake::filled(&Desec, |store| store.add_zone(DYNAMIC)).await;
    let user = User::at(&Desec, world);
    let entries = [DYNAMIC, &format!("slow.{DYNAMIC}?ttl=3600"), NAME];
    user.configure(&entries.map(|entry| format!("desec:auto:A:{entry}")), "confirm = false");
    user.run("update").await.assert_success();

    // A new RRset has Dynflare's default TTL, which deSEC would refuse in other domains.
    let world = user.world;
    let ttls =
        [DYNAMIC, &format!("slow.{DYNAMIC}"), NAME].map(|name| world.records(name, "A")[0].ttl);
    assert_eq!(ttls, [60, 3600, 3600]);

    let (zone, at) = (name(DYNAMIC), key(DYNAMIC, RecordType::A));
    let zone = world.adapter.find_zone(Some(&zone), &at.name).await.expect("the zone is found");
    for ttl in [300, 60] {
        let expect = world.adapter.get(&zone, &at).await.expect("the RRset can be read");
        let step = RrSetReplacement { expect, values: vec!["192.0.2.1".to_owned()], ttl };
        world.adapter.replace(&zone, &step).await.expect("the TTL is accepted");
        assert_eq!(
            world.adapter.get(&zone, &at).await.expect("the RRset can be read").ttl,
            Some(ttl)
        );
    }
}
