//! Mythic Beasts, based on <https://www.mythic-beasts.com/support/api/dnsv2> and
//! `recorded/mythicbeasts.toml`.

use crate::commands::{ADDRESS, User};
use crate::fake::{Fake, Features, Reply, with};
use crate::fake_request::Asked;
use crate::running_fake::RunningFake;
use crate::store::{FakeRecord, Store, absolute, relative};
use serde_json::{Value, json};

pub(crate) struct MythicBeasts;

const TOKEN: &str = "session-s3cr3t";

fn error(status: u16, message: &str) -> Reply {
    with(status, &json!({ "error": message }))
}

/// Replaces an RRset except the records of the zone's template. Returns how many were replaced.
fn replace(store: &mut Store, zone: &str, at: (&str, &str), values: &[String], ttl: u32) -> usize {
    let is_template = |record: &mut FakeRecord| {
        record.is_foreign
            && record.zone == zone
            && (record.name.as_str(), record.rtype.as_str()) == at
    };
    let template: Vec<FakeRecord> = store.records.extract_if(.., is_template).collect();
    let before = store.values(at.0, at.1).len();
    store.replace(zone, at, values, ttl);
    store.records.extend(template);
    before
}

impl Fake for MythicBeasts {
    fn id(&self) -> &'static str {
        "mythicbeasts"
    }

    fn features(&self) -> Features {
        Features { foreign: true, ..Features::PLAIN }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("key_id", "abcdef"), ("secret", "s3cr3t")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        match asked.path.as_str() {
            "/login" => {
                asked.has_basic("abcdef", "s3cr3t")
                    && asked.field("grant_type") == Some("client_credentials")
            }
            _ => asked.has_bearer(TOKEN),
        }
    }

    fn shut_out(&self) -> Reply {
        error(401, "Invalid credentials")
    }

    fn writes(&self, asked: &Asked) -> bool {
        asked.method != "GET" && asked.path != "/login"
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("POST", ["login"]) => with(
                200,
                &json!({ "access_token": TOKEN, "expires_in": 300, "token_type": "bearer" }),
            ),
            ("GET", ["zones"]) => {
                let zones: Vec<&str> = store.zones.iter().map(|zone| zone.name.as_str()).collect();
                with(200, &json!({ "zones": zones }))
            }
            (_, ["zones", zone, ..]) if store.zone(zone).is_none() => error(404, "Zone not found"),
            ("GET", ["zones", zone, "records"]) => {
                let name = asked.asks("host").map(|host| absolute(host, zone));
                let records = store.of(zone, name.as_deref(), asked.asks("type"));
                let shown: Vec<Value> = records
                    .iter()
                    .map(|record| {
                        let host = relative(&record.name, zone, "@");
                        let mut shown = json!({
                            "data": record.value, "host": host, "ttl": record.ttl,
                            "type": record.rtype,
                        });
                        if record.is_foreign {
                            shown["_template"] = true.into();
                        }
                        shown
                    })
                    .collect();
                with(200, &json!({ "records": shown }))
            }
            ("PUT", ["zones", zone, "records", host, rtype]) => {
                let records = asked.json["records"].as_array().cloned().unwrap_or_default();
                let values: Vec<String> = records
                    .iter()
                    .filter_map(|record| record["data"].as_str())
                    .map(str::to_owned)
                    .collect();
                let ttls = records.iter().filter_map(|record| record["ttl"].as_u64());
                let Some(ttl) = ttls.min().filter(|ttl| *ttl >= 60) else {
                    return with(400, &json!({ "errors": ["TTL must be at least 60"] }));
                };
                let added = values.len();
                let ttl = u32::try_from(ttl).expect("a TTL");
                let before = replace(store, zone, (&absolute(host, zone), rtype), &values, ttl);
                with(
                    200,
                    &json!({
                        "message": format!("{added} records added"), "records_added": added,
                        "records_removed": before
                    }),
                )
            }
            ("DELETE", ["zones", zone, "records", host, rtype]) => {
                let before = replace(store, zone, (&absolute(host, zone), rtype), &[], 0);
                with(200, &json!({ "records_removed": before }))
            }
            _ => error(400, "Bad request"),
        }
    }
}

const TEMPLATE_ADDRESSES: [(&str, &str); 2] = [("A", "192.0.2.111"), ("AAAA", "2001:db8:82::6:1")];

/// A domain with the template for web hosting. The tests of dns-lexicon have recorded such a
/// listing on 19 March 2021, with other addresses.
async fn user_with_template() -> User {
    let fill = |store: &mut Store| {
        for name in ["example.org", "www.example.org"] {
            for (rtype, value) in TEMPLATE_ADDRESSES {
                store.insert(FakeRecord {
                    name: name.to_owned(),
                    rtype: rtype.to_owned(),
                    is_foreign: true,
                    ..FakeRecord::address(value)
                });
            }
        }
    };
    User::at(&MythicBeasts, RunningFake::filled(&MythicBeasts, fill).await)
}

#[dynflare_testkit::test]
async fn names_the_addresses_of_a_template_in_both_ip_versions() {
    let user = user_with_template().await;
    user.configure(&["mythicbeasts:example.org:A:home"], "confirm = false");

    for command in ["add mythicbeasts:example.org:A+AAAA:www --yes", "plan", "status", "doctor"] {
        let report = user.run(command).await;
        for (_, address) in TEMPLATE_ADDRESSES {
            report.assert_shows(&format!("www.example.org also has the IP address {address},"));
        }
        report.assert_shows("change the domain's DNS template at Mythic Beasts");
        report.assert_lacks("home.example.org also has");
        user.run("update").await.assert_success();
    }
    assert_eq!(user.world.values("www.example.org", "A"), ["192.0.2.111", ADDRESS]);
}

#[dynflare_testkit::test]
async fn doctor_finds_the_ipv6_address_of_a_template_if_only_ipv4_is_configured() {
    let user = user_with_template().await;
    user.configure(&["mythicbeasts:example.org:A:www"], "confirm = false");

    user.run("doctor").await.assert_shows(
        "also has the IP address 2001:db8:82::6:1, which Dynflare does not update; visitors with \
         IPv6 are sent there",
    );
}
