//! Pi-hole, based on <https://docs.pi-hole.net/api/> and the description that every Pi-hole serves
//! at `/api/docs`.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::intercepted::{intercepted, rewritten};
use crate::program::dynflare;
use crate::running_fake::{NAME, RunningFake, key, name};
use crate::store::Store;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType::A;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::reply;
use serde_json::json;
use std::net::IpAddr;

pub(crate) struct PiHole;

const PASSWORD: &str = "s3cr3t-password";
const SID: &str = "9N80JpYyHRBX4c5RW95Fyg=";

fn failed(status: u16, key: &str, message: &str) -> Reply {
    with(
        status,
        &json!({ "error": { "key": key, "message": message, "hint": null }, "took": 0.001 }),
    )
}

impl Fake for PiHole {
    fn id(&self) -> &'static str {
        "pihole"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("password", PASSWORD), ("server", "pi.hole")]
    }

    fn has_zones(&self) -> bool {
        false
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        if (asked.method.as_str(), asked.path.as_str()) == ("POST", "/auth") {
            return asked.text("/password") == PASSWORD;
        }
        asked.header("x-ftl-sid") == Some(SID)
    }

    fn shut_out(&self) -> Reply {
        failed(401, "unauthorized", "Unauthorized")
    }

    fn writes(&self, asked: &Asked) -> bool {
        asked.method != "GET" && asked.path != "/auth"
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("POST", ["auth"]) => {
                let session = json!({
                    "valid": true, "totp": false, "sid": SID, "csrf": "Ux87", "validity": 1800
                });
                with(200, &json!({ "session": session, "took": 0.03 }))
            }
            ("DELETE", ["auth"]) => reply(204, ""),
            ("GET", ["config", "dns", "hosts"]) => {
                let hosts = store
                    .records
                    .iter()
                    .filter(|record| ["A", "AAAA"].contains(&record.rtype.as_str()));
                let hosts: Vec<String> =
                    hosts.map(|record| format!("{} {}", record.value, record.name)).collect();
                with(200, &json!({ "config": { "dns": { "hosts": hosts } }, "took": 0.0001 }))
            }
            ("GET", ["config", "dns", "cnameRecords"]) => {
                let aliases = store.records.iter().filter(|record| record.rtype == "CNAME");
                let aliases: Vec<String> =
                    aliases.map(|record| format!("{},{}", record.name, record.value)).collect();
                with(
                    200,
                    &json!({ "config": { "dns": { "cnameRecords": aliases } }, "took": 0.0001 }),
                )
            }
            ("PUT" | "DELETE", ["config", "dns", "hosts", entry]) => {
                let Some((address, name)) = entry.split_once(' ') else {
                    return failed(
                        400,
                        "bad_request",
                        "Invalid value: neither a valid IPv4 nor IPv6 address",
                    );
                };
                let Ok(parsed) = address.parse::<IpAddr>() else {
                    return failed(
                        400,
                        "bad_request",
                        "Invalid value: neither a valid IPv4 nor IPv6 address",
                    );
                };
                let rtype = if parsed.is_ipv4() { "A" } else { "AAAA" };
                let there = store
                    .records
                    .iter()
                    .find(|record| record.name == name && record.value == address);
                match (method, there.map(|record| record.id.clone())) {
                    ("PUT", Some(_)) => failed(400, "bad_request", "Item already present"),
                    ("PUT", None) => {
                        store.add(name, rtype, address, 0);
                        with(201, &json!({ "took": 0.04 }))
                    }
                    (_, Some(id)) => {
                        store.remove(&id);
                        reply(204, "")
                    }
                    (_, None) => failed(404, "not_found", "Item not found"),
                }
            }
            _ => unknown(asked),
        }
    }
}

/// A Pi-hole with the default settings, where app passwords cannot change the configuration.
struct DefaultPiHole;

impl Fake for DefaultPiHole {
    fn id(&self) -> &'static str {
        PiHole.id()
    }

    fn features(&self) -> Features {
        PiHole.features()
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        PiHole.fields()
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        PiHole.lets_in(asked)
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        if !PiHole.writes(asked) {
            return PiHole.answer(store, asked);
        }
        let hint = "The current app session is not allowed to modify Pi-hole config settings \
                    (webserver.api.app_sudo is false)";
        let message = "Unable to change configuration (read-only)";
        let error = json!({ "key": "forbidden", "message": message, "hint": hint });
        with(403, &json!({ "error": error, "took": 0.001 }))
    }
}

#[dynflare_testkit::test]
async fn names_the_setting_that_app_passwords_need() {
    let world = RunningFake::new(&DefaultPiHole).await;
    let fault = world
        .put(&key(NAME, A), &["192.0.2.1"], 3600)
        .await
        .expect_err("the app password is read-only");
    assert_eq!(fault.class, FaultClass::Denied);
    assert!(
        fault.hint.as_deref().unwrap_or_default().contains("`webserver.api.app_sudo`"),
        "{fault}"
    );
}

#[dynflare_testkit::test]
async fn ends_its_session() {
    let world = RunningFake::new(&PiHole).await;
    world.get(&key(NAME, A)).await;
    world.adapter.close().await;
    let state = world.state.lock().expect("the mutex is not poisoned");
    let (last, _) = state.asked.last().expect("there were requests");
    assert_eq!((last.method.as_str(), last.path.as_str()), ("DELETE", "/auth"));
    assert_eq!(last.header("x-ftl-sid"), Some(SID));
}

/// The replies are those of Pi-hole FTL 6.4.1.
#[dynflare_testkit::test]
async fn refusals_name_their_cause_and_remedy() {
    const NO_CODE: &str = "No 2FA token found in JSON payload";
    const FIXED: &str = "Config items set via environment variables cannot be changed via the API";
    let wrong_password: fn(&str) -> Reply = |message| {
        with(401, &json!({ "session": { "valid": false, "sid": null, "message": message } }))
    };
    let bad_request: fn(&str) -> Reply = |message| failed(400, "bad_request", message);

    for (method, refusal, message, class, hint) in [
        ("POST", wrong_password, "password incorrect", FaultClass::Denied, "`password`"),
        ("POST", bad_request, NO_CODE, FaultClass::Denied, "use an app password"),
        ("PUT", bad_request, FIXED, FaultClass::Invalid, "unset `FTLCONF_dns_hosts`"),
    ] {
        let fake =
            intercepted(&PiHole, move |asked| (asked.method == method).then(|| refusal(message)));
        let world = RunningFake::new(fake).await;
        let fault = world.put(&key(NAME, A), &["192.0.2.1"], 60).await.expect_err("a refusal");

        assert_eq!((fault.class, fault.said.as_deref()), (class, Some(message)));
        assert!(fault.hint.as_ref().is_some_and(|text| text.contains(hint)), "{fault:?}");
    }
}

#[dynflare_testkit::test]
async fn the_last_name_of_an_alias_entry_is_its_target() {
    for end in ["other.example.org", "other.example.org,300"] {
        let world = RunningFake::filled(&PiHole, |store| {
            store.add("one.example.org,two.example.org", "CNAME", end, 0);
        })
        .await;
        let zone = world.zone().await;

        for alias in ["one.example.org", "two.example.org"] {
            let target = world.adapter.find_alias(&zone, &name(alias)).await;
            assert_eq!(target.as_deref(), Some("other.example.org"), "{alias}");
        }
        assert_eq!(world.adapter.find_alias(&zone, &name("other.example.org")).await, None);
    }
}

#[dynflare_testkit::test]
async fn an_entry_with_several_names_must_be_split() {
    let world = RunningFake::filled(&PiHole, |store| {
        store.add("home.example.org nas.example.org", "A", "192.0.2.1", 0);
    })
    .await;
    let fault = world.put(&key(NAME, A), &["192.0.2.2"], 60).await.expect_err("a shared entry");

    assert_eq!((fault.class, world.writes()), (FaultClass::Invalid, 0));
    assert!(fault.hint.is_some_and(|hint| hint.starts_with("split the entry")));
}

#[dynflare_testkit::test]
async fn only_a_pihole_with_a_password_needs_one() {
    let without_password = rewritten(&PiHole, |reply| reply);
    for (fake, expected) in [(without_password, &["192.168.1.2"][..]), (&PiHole, &[])] {
        let world = RunningFake::new(fake).await;
        let folder = Folder::new();
        let config = format!(
            "version = 1\nrecords = ['pihole:example.org:A:home?source=192.168.1.2']\n\
             confirm = false\nproviders.pihole = {{ server = 'pi.hole', base_url = '{}' }}\n",
            world.base()
        );

        let update = dynflare(["update", "--config"]).arg(folder.file("dynflare.toml", &config));
        let errors = update.env("STATE_DIRECTORY", folder.path().join("state")).run().await.stderr;
        assert_eq!(world.values(NAME, "A"), expected, "{errors}");
        assert_eq!(errors.contains("`password`"), expected.is_empty(), "{errors}");
    }
}
