//! Namecheap's API, based on <https://www.namecheap.com/support/api/methods/> and
//! `recorded/namecheap.toml`.

use crate::commands::{ADDRESS, User};
use crate::fake::{Fake, Features, Reply};
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::{FakeRecord, Store, absolute, relative};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use dynflare_testkit::http_server::reply;

pub(crate) struct Namecheap;

const KEY: &str = "s3cr3t";

/// The attribute of a host that Namecheap's dynamic DNS updates.
const DYNAMIC: &str = "dynamic";

fn xml(status: &str, errors: &str, name: &str, inner: &str) -> Reply {
    let body = format!(
        "<?xml version=\"1.0\" encoding=\"utf-8\"?>\r\n\
         <ApiResponse Status=\"{status}\" xmlns=\"http://api.namecheap.com/xml.response\">\r\n\
         <Errors>{errors}</Errors><Warnings /><CommandResponse \
         Type=\"{name}\">{inner}</CommandResponse></ApiResponse>"
    );
    let mut response = reply(200, body);
    response
        .headers_mut()
        .insert("content-type", "text/xml; charset=utf-8".parse().expect("a media type"));
    response
}

fn error(number: &str, text: &str) -> Reply {
    xml("ERROR", &format!("<Error Number=\"{number}\">{text}</Error>"), "", "")
}

/// The records of a new domain, as in the exchanges of 2020 in `recorded/namecheap.toml`.
/// Namecheap's own client expects them, too:
/// <https://github.com/namecheap/terraform-provider-namecheap/blob/1bfa196/namecheap/data_source_namecheap_domain_records.go>.
fn park(store: &mut Store) {
    store.add("www.example.org", "CNAME", "parkingpage.namecheap.com.", 1800);
    store.add("example.org", "URL", "http://www.example.org/", 1800);
}

/// Replaces the whole zone with the records in the request.
fn set_hosts(store: &mut Store, zone: &str, asked: &Asked) -> Reply {
    if asked.field("EmailType") != Some("FWD") {
        // The real API would change the e-mail settings, which a client must not do.
        return error("2050900", "the e-mail settings would be lost");
    }
    let mut records = Vec::new();
    for number in 1.. {
        let of = |key: &str| asked.field(&format!("{key}{number}"));
        let Some(name) = of("HostName") else { break };
        let (Some(rtype), Some(value)) = (of("RecordType"), of("Address")) else {
            return error("2015280", "Parameter is missing");
        };
        let ttl: u32 = of("TTL").and_then(|ttl| ttl.parse().ok()).unwrap_or(1800);
        if !(60..=60_000).contains(&ttl) {
            return error("2015280", "TTL is invalid");
        }
        records.push((absolute(name, zone), rtype.to_owned(), value.to_owned(), ttl));
    }
    let is_sent = |name: &str, rtype: &str, value: &str| {
        records
            .iter()
            .any(|sent| (sent.0.as_str(), sent.1.as_str(), sent.2.as_str()) == (name, rtype, value))
    };
    store.records.retain(|record| {
        record.zone != zone || is_sent(&record.name, &record.rtype, &record.value)
    });
    for (name, rtype, value, ttl) in records {
        let there = store.records.iter_mut().find(|record| {
            record.zone == zone
                && record.name == name
                && record.rtype == rtype
                && record.value == value
        });
        match there {
            Some(record) => record.ttl = ttl,
            None => {
                store.add(&name, &rtype, &value, ttl);
            }
        }
    }
    let inner = format!(
        "<DomainDNSSetHostsResult Domain=\"{zone}\" IsSuccess=\"true\"><Warnings \
         /></DomainDNSSetHostsResult>"
    );
    xml("OK", "", "namecheap.domains.dns.setHosts", &inner)
}

impl Fake for Namecheap {
    fn id(&self) -> &'static str {
        "namecheap"
    }

    fn features(&self) -> Features {
        Features::PLAIN
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", KEY), ("api_user", "me"), ("client_ip", "192.0.2.1")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.field("ApiKey") == Some(KEY)
            && asked.field("ApiUser") == Some("me")
            && asked.field("UserName") == Some("me")
            && asked.field("ClientIp") == Some("192.0.2.1")
    }

    fn shut_out(&self) -> Reply {
        error("1011102", "API Key is invalid or API access has not been enabled")
    }

    fn busy(&self) -> Reply {
        let mut reply = reply(405, "");
        reply.headers_mut().insert("retry-after", "30".parse().expect("a number"));
        reply
    }

    fn writes(&self, asked: &Asked) -> bool {
        asked.asks("Command") == Some("namecheap.domains.dns.setHosts")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        assert_eq!((asked.method.as_str(), asked.path.as_str()), ("POST", "/xml.response"));
        let command = asked.asks("Command").unwrap_or_default();
        if command == "namecheap.domains.getList" {
            let (page, size) =
                (asked.number("Page").unwrap_or(1), asked.number("PageSize").unwrap_or(20));
            assert!((10..=100).contains(&size), "a page has 10 to 100 items");
            let shown = store.zones.iter().skip((page - 1) * size).take(size);
            let shown: String = shown
                .map(|zone| {
                    format!(
                        "<Domain ID=\"{}\" Name=\"{}\" IsOurDNS=\"true\" />",
                        zone.id, zone.name
                    )
                })
                .collect::<Vec<_>>()
                .concat();
            let inner = format!("<DomainGetListResult>{shown}</DomainGetListResult>");
            return xml("OK", "", command, &inner);
        }
        let zone = format!(
            "{}.{}",
            asked.asks("SLD").unwrap_or_default(),
            asked.asks("TLD").unwrap_or_default()
        );
        if store.zone(&zone).is_none() {
            return error("2019166", "Domain name not found");
        }
        match command {
            "namecheap.domains.dns.getHosts" => {
                let shown: String = store
                    .of(&zone, None, None)
                    .iter()
                    .map(|record| {
                        format!(
                            "<host HostId=\"{}\" Name=\"{}\" Type=\"{}\" Address=\"{}\" \
                             MXPref=\"10\" TTL=\"{}\" IsActive=\"true\" IsDDNSEnabled=\"{}\" />",
                            record.id,
                            relative(&record.name, &zone, "@"),
                            record.rtype,
                            record.value,
                            record.ttl,
                            record.extra == DYNAMIC
                        )
                    })
                    .collect::<Vec<_>>()
                    .concat();
                let inner = format!(
                    "<DomainDNSGetHostsResult Domain=\"{zone}\" EmailType=\"FWD\" \
                     IsUsingOurDNS=\"true\">{shown}</DomainDNSGetHostsResult>"
                );
                xml("OK", "", command, &inner)
            }
            "namecheap.domains.dns.setHosts" => set_hosts(store, &zone, asked),
            other => error("2011280", other),
        }
    }
}

#[dynflare_testkit::test]
async fn does_not_turn_off_the_dynamic_dns_of_other_hosts() {
    let vpn = FakeRecord { name: "vpn.example.org".to_owned(), ..FakeRecord::address("192.0.2.5") };
    let world = RunningFake::filled(&Namecheap, |store| {
        store.insert(FakeRecord { extra: DYNAMIC.into(), ..vpn });
    })
    .await;
    let fault = world
        .change(&key(NAME, RecordType::A), &["192.0.2.1"])
        .await
        .expect_err("vpn would lose it");
    assert_eq!((fault.class, world.writes()), (FaultClass::Invalid, 0), "{fault}");
    assert!(fault.what.ends_with(": vpn"), "{fault}");
}

#[dynflare_testkit::test]
async fn explains_that_a_new_address_is_not_allowed() {
    let refuse = |_: &Asked| Some(error("1011150", "Invalid request IP: 192.0.2.2"));
    let world = RunningFake::new(intercepted(&Namecheap, refuse)).await;
    let fault = world
        .put(&key(NAME, RecordType::A), &["192.0.2.2"], 3600)
        .await
        .expect_err("it is refused");
    assert_eq!(fault.what, "Namecheap does not allow requests from this machine's IPv4 address");
    assert!(fault.hint.is_some_and(|hint| hint.contains("`namecheap-dynamic`")));
}

#[dynflare_testkit::test]
async fn a_write_without_success_is_an_error_despite_its_status() {
    let failed = || {
        xml("OK", "", "", "<DomainDNSSetHostsResult Domain=\"example.org\" IsSuccess=\"false\" />")
    };
    let world = RunningFake::new(intercepted(&Namecheap, move |asked| {
        Namecheap.writes(asked).then(failed)
    }))
    .await;
    let fault = world
        .change(&key(NAME, RecordType::A), &["192.0.2.1"])
        .await
        .expect_err("nothing was written");
    assert_eq!(fault.class, FaultClass::Unconfirmed, "{fault}");
}

#[dynflare_testkit::test]
async fn explains_that_the_domain_uses_other_name_servers() {
    for is_error in [true, false] {
        let refuse = move |_: &Asked| {
            Some(if is_error {
                error(
                    "2030288",
                    "Cannot complete this command as this domain is not using proper DNS servers",
                )
            } else {
                xml(
                    "OK",
                    "",
                    "namecheap.domains.dns.getHosts",
                    "<DomainDNSGetHostsResult IsUsingOurDNS=\"false\" />",
                )
            })
        };
        let world = RunningFake::new(intercepted(&Namecheap, refuse)).await;
        let fault = world
            .put(&key(NAME, RecordType::A), &["192.0.2.2"], 3600)
            .await
            .expect_err("it is refused");
        assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
        assert_eq!(fault.what, "the domain does not use Namecheap's name servers");
    }
}

#[dynflare_testkit::test]
async fn the_forwarding_of_a_new_domain_stays_and_is_named() {
    let user = User::at(&Namecheap, RunningFake::filled(&Namecheap, park).await);
    user.configure(&["namecheap:example.org:A:home"], "confirm = false");
    let note = "example.org also has the URL Redirect Record http://www.example.org/, which \
                Dynflare does not update";

    let added = user.run("add namecheap:example.org:A:@ --yes").await;
    added.assert_success();
    added.assert_shows(note);
    assert_eq!(user.world.values("example.org", "A"), [ADDRESS]);
    assert_eq!(user.world.values("example.org", "URL"), ["http://www.example.org/"]);

    let updated = user.run("update").await;
    updated.assert_success();
    updated.assert_lacks("also has");
    for command in ["status", "plan", "doctor"] {
        let report = user.run(command).await;
        report.assert_shows(note);
        report.assert_shows("delete the URL Redirect Record at Namecheap, under Advanced DNS");
        report.assert_lacks("home.example.org also has");
    }
}

/// The types are those of <https://github.com/namecheap/go-namecheap-sdk>.
#[dynflare_testkit::test]
async fn names_each_kind_of_forwarding_and_an_alias() {
    for (rtype, value, expected) in [
        ("URL301", "https://example.net/", "URL Redirect Record https://example.net/,"),
        ("FRAME", "https://example.net/", "URL Redirect Record https://example.net/,"),
        ("ALIAS", "example.net.", "ALIAS Record example.net,"),
    ] {
        let fill = |store: &mut Store| drop(store.add(NAME, rtype, value, 1800));
        let user = User::at(&Namecheap, RunningFake::filled(&Namecheap, fill).await);
        user.configure(&["namecheap:example.org:A:home"], "confirm = false");

        let plan = user.run("plan").await;
        plan.assert_shows(&format!("{NAME} also has the {expected}"));
    }
}
