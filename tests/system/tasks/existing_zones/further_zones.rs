//! The token has access to more zones than that of the typed hostname.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::{OPEN_OFFER, at_terminal};
use super::owner::ZoneOwner;
use crate::support::configured_user::assert_says;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};

const REFUSAL: &str =
    r#"{"success":false,"errors":[{"code":10000,"message":"Authentication error"}]}"#;

/// Adds a zone whose domain has the home's address, and returns its ID.
fn add_zone(owner: &ZoneOwner, name: &str, status: &'static str) -> String {
    let id = owner.lab.cloudflare.add_zone(FakeZone::new(name).status(status));
    owner.lab.cloudflare.add_record(name, FakeRecord::new("A", name, "203.0.113.7").ttl(60));
    id
}

/// Puts a server in front of the API. For the zone with this ID, it answers the reads or the writes
/// with this status.
async fn break_zone(owner: &ZoneOwner, id: String, is_read: bool, status: u16) -> TestHttpServer {
    let cloudflare = owner.lab.cloudflare.handler();
    let api = TestHttpServer::http(handler(move |request| {
        let fails = request.uri().path().contains(&id) && (request.method() == "GET") == is_read;
        let response = (!fails).then(|| cloudflare(request));
        async move {
            match response {
                Some(response) => response.await,
                None => reply(status, if status == 403 { REFUSAL } else { "" }),
            }
        }
    }))
    .await;
    owner.configure(api.base());
    api
}

#[dynflare_testkit::test]
async fn only_the_first_hostname_of_an_account_searches_its_active_zones() {
    let Some(owner) = at_terminal("@=4 @.net=4").await else { return };
    add_zone(&owner, "pending.example", "pending");

    let shown = owner.talk("add example.org", &[(OPEN_OFFER, "n")], 0).await;
    assert!(shown.contains("1 example.net") && !shown.contains("pending.example"), "{shown}");
    owner.talk("add new.example.org", &[], 0).await;

    let report = owner.run("doctor").await;
    assert_says(&report, "example.net also has your IP address");
}

#[dynflare_testkit::test]
async fn no_zone_is_searched_if_the_user_names_one_or_there_are_more_than_ten() {
    let Some(owner) = at_terminal("@=4 @.net=4").await else { return };
    owner.talk(&owner.init_line("--zone example.org --name @"), &[], 0).await;

    for number in 0..8 {
        add_zone(&owner, &format!("domain{number}.example"), "active");
    }
    owner.talk(&owner.init_line("example.org"), &[(OPEN_OFFER, "n")], 0).await;

    add_zone(&owner, "eleventh.example", "active");
    let shown = owner.talk(&owner.init_line("example.org"), &[], 0).await;
    assert!(shown.contains("note: your other domains were not searched"), "{shown}");
}

#[dynflare_testkit::test]
async fn a_zone_that_does_not_answer_is_reported_and_one_that_refuses_is_not() {
    for (status, is_reported) in [(500, true), (429, true), (403, false)] {
        let Some(owner) = at_terminal("@=4").await else { return };
        let _api =
            break_zone(&owner, add_zone(&owner, "other.example", "active"), true, status).await;

        let shown = owner.talk("add example.org", &[], 0).await;
        let note = "cannot list the hostnames of other.example";
        assert_eq!(shown.contains(note), is_reported, "{shown}");
        assert!(shown.contains("added example.org"), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn a_zone_that_refuses_a_write_only_loses_its_own_hostnames() {
    let Some(owner) = at_terminal("@=4 @.net=4 mail=4").await else { return };
    let _api = break_zone(&owner, add_zone(&owner, "other.example", "active"), false, 403).await;

    let shown = owner.talk("add example.org", &[(OPEN_OFFER, "y")], 0).await;
    assert!(shown.contains("a test could not change a record in other.example"), "{shown}");
    assert!(!shown.contains(" add other.example"), "{shown}");
    owner.change_addresses().await;
    assert_eq!(owner.zone(), "@=44 @.net=44 mail=44");
}
