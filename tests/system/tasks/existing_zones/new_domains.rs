//! The user adds a domain that is still parked, or whose zone is not active yet.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::at_terminal;
use super::owner::{ZoneOwner, default_answers};
use crate::support::configured_user::assert_says;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, echo};
use dynflare_testkit::requirements::installed;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const AGREES: [(&str, &str); 4] = [
    ("address public? [y/n]: ", "y"),
    ("Continue? [y/N]: ", "y"),
    (", or numbers]: ", "n"),
    ("Enter to skip): ", ""),
];

#[dynflare_testkit::test]
async fn the_result_says_once_that_www_leads_elsewhere() {
    for (zone, expected) in [
        ("@=VPS www=OLD4", Some("www.example.org still points to 203.0.113.5")),
        ("@=VPS *=OLD4", Some("www.example.org still points to 203.0.113.5")),
        ("@=VPS www=TUNNEL", Some("www.example.org is still an alias (CNAME) of abc.")),
        ("@=VPS shop=OLD4 www=>shop", Some("is still an alias (CNAME) of shop.example.org")),
        ("@=VPS www=OLD4+", None),
        ("@=VPS www=>@", None),
        ("@=VPS *=>@", None),
        ("@=VPS web=>@ www=>web", None),
        // The offer and its note already name it.
        ("@=VPS www=VPS", None),
        ("@=4 www=OLD4", None),
        ("@=VPS", None),
    ] {
        let Some(owner) = at_terminal(zone).await else { return };
        let (shown, code) = owner.answer_any("add example.org", &AGREES).await;

        let notes = shown.matches("if it should lead to this machine, too").count();
        assert_eq!((code, notes), (0, usize::from(expected.is_some())), "{zone}: {shown}");
        assert!(shown.contains(expected.unwrap_or_default()), "{zone}: {shown}");
    }
}

#[dynflare_testkit::test]
async fn a_script_and_a_user_who_types_www_get_no_note_about_it() {
    for line in ["add example.org --yes", "add example.org www.example.org"] {
        let Some(owner) = at_terminal("@=VPS www=OLD4").await else { return };
        let (shown, code) = owner.answer_any(line, &AGREES).await;
        assert!(code == 0 && !shown.contains("still points to"), "{shown}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn dns_shows_where_www_leads_if_the_provider_cannot_list_its_records() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let (Some(bind), Some(_resolver)) = (LabBind::start(&lab), LabUnbound::start(&lab)) else {
        return;
    };
    if !installed(&["/usr/bin/python3"]) {
        return;
    }

    bind.change(
        &lab,
        &format!(
            "update delete ns1.example.org\nupdate add ns1.example.org 60 A {}\n\
             update delete example.org A\nupdate add example.org 60 A 198.51.100.4",
            LabBind::V4
        ),
    );
    lab.resolver(LabHost::HOME, LabBind::RESOLVER);
    let _echo = echo(lab.listen(LabHost::INTERNET, "198.51.100.10:80"));

    let folder = Folder::new();
    folder.file("secret", "made-up-secret");
    let line = format!(
        "init example.org --force --generate none --provider namecheap-dynamic --credential \
         password=file:{0}/secret --source url:http://198.51.100.10/ --quorum 1 --allow \
         203.0.113.0/24 --config {0}/dynflare.toml --state-dir {0}",
        folder.path().display()
    );
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/conversation.py");
    let rules = json!([&[("*", "")], &AGREES[..]].concat()).to_string();

    for (record, expected) in [
        ("CNAME parking.example.net.", Some("is still an alias (CNAME) of parking.example.net")),
        ("A 198.51.100.4", Some("www.example.org still points to 198.51.100.4")),
        ("CNAME example.org.", None),
    ] {
        let change =
            format!("update delete www.example.org\nupdate add www.example.org 0 {record}");
        bind.change(&lab, &change);

        let init = dynflare(line.split(' ')).behind(["/usr/bin/python3", script, &rules]);
        let talk: Value = serde_json::from_str(&lab.run(LabHost::HOME, init).stdout).expect("JSON");
        let shown = talk["shown"].as_str().expect("a text");
        assert!(talk["code"] == 0 && shown.contains(expected.unwrap_or_default()), "{shown}");
        assert_eq!(shown.contains("www.example.org"), expected.is_some(), "{shown}");
    }
}

/// The records of `example.org` at `GoDaddy`, as far as `add` reads and creates them.
async fn godaddy(records: Arc<Mutex<Vec<Value>>>) -> TestHttpServer {
    TestHttpServer::http(handler(move |request| {
        let mut records = records.lock().expect("the mutex is not poisoned");
        let body = if request.uri().path().ends_with("/domain-names") {
            json!({ "items": [{ "domain": "example.org" }] })
        } else if let Ok(mut new) = serde_json::from_slice::<Value>(request.body()) {
            new["recordId"] = records.len().to_string().into();
            records.push(new.clone());
            new
        } else {
            json!({ "items": *records })
        };
        std::future::ready(reply(200, body.to_string()))
    }))
    .await
}

#[dynflare_testkit::test]
async fn a_person_is_asked_before_an_address_is_added_beside_a_website_builder() {
    let Some(owner) = at_terminal("").await else { return };
    let site = json!({
        "recordId": "0", "name": "@", "type": "A", "data": "WebsiteBuilder Site", "ttl": 3600
    });
    let records = Arc::new(Mutex::new(vec![site]));
    let count = || records.lock().expect("the mutex is not poisoned").len();
    let api = godaddy(Arc::clone(&records)).await;
    owner.configure(api.base());
    let config = owner.config().replace("cloudflare]", "godaddy]").replace("/client/v4", "");
    owner.lab.folder.file("dynflare.toml", &config);

    let (mut daemon, mut visitor, first) = owner.open_web_ui().await;
    let page = visitor.submit(&first, "/add", "guided=true&types=A&names=example.org").await;
    page.shows(&["Add your IP address beside another server?", "WebsiteBuilder Site"]);
    assert!(default_answers(&page).contains("id="));
    daemon.kill();

    for (answer, expected_count) in [("", 1), ("y", 2)] {
        let rules = [("reach the other server. Continue? [y/N]: ", answer), ("[Y/n]: ", "n")];
        let (shown, _) = owner.answer_any("add example.org --type A", &rules).await;
        let (before_question, _) = shown.split_once("Continue?").expect(&shown);
        assert!(before_question.contains("\"WebsiteBuilder Site\""), "{shown}");
        assert_eq!(count(), expected_count, "{shown}");
    }
}

#[dynflare_testkit::test]
async fn a_saved_account_gets_the_note_about_a_pending_zone() {
    let owner = ZoneOwner::new("").await;
    owner.lab.cloudflare.add_zone(FakeZone::new("example.net").status("pending"));

    for name in ["example.net", "nas.example.net"] {
        let ran = owner.run(&format!("add {name}")).await.exits(0);
        assert_says(&ran, "the zone example.net is not active yet");
    }
    let active = owner.run("add example.org").await.exits(0);
    assert!(!active.text().contains("not active"), "{active:?}");

    let setup = owner.run(&owner.init_line("example.net")).await.exits(0);
    assert_eq!(setup.text().matches("is not active yet").count(), 1, "{setup:?}");
}
