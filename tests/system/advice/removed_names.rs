//! The note about a name that was taken out of the file.

use crate::advice::user::{Files, HOME, User, assert_has, assert_lacks};
use crate::page::visitor::{PHONE, activate, fill, inspect};
use crate::support::visitor::Visitor;
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::harness::{TestProcess, wait_for};
use serde_json::{Value, json};

const IPV4: &str = "cloudflare:example.org:A:nas";
const IPV6: &str = "cloudflare:example.org:AAAA:nas?source=2001:db8::7";

/// A user who has taken all but these records out of the file.
async fn user_with(staying: &[&str]) -> Option<User> {
    let user = User::new(Files::Default, &[HOME, IPV4, IPV6]).await?;
    user.set_records(staying);
    Some(user)
}

async fn start_page(user: &User) -> (TestProcess, Visitor) {
    let home = user.path("").display().to_string();
    let variables = [("HOME", home.as_str()), ("DYNFLARE_PAGE_PASSWORD", PASSWORD)];
    let (daemon, visitor) = start_web_ui(vec!["run".to_owned()], &variables).await;

    // The page shows no notes before the first check.
    wait_for(async || user.read("status").await, |status| status.contains("last checked")).await;
    (daemon, visitor)
}

#[dynflare_testkit::test]
async fn both_families_share_one_note_and_one_command() {
    let Some(user) = user_with(&[HOME]).await else { return };

    let status = user.read("status").await;
    assert_has(&status, "up to date; 1 hostname is no longer updated");
    assert_has(&status, "was last set to 203.0.113.7 and 2001:db8::7");
    assert_eq!(status.matches("note:").count(), 1, "{status}");
    assert_lacks(&status, "another job");

    let json: Value = serde_json::from_str(&user.run("status --json").await.0).expect("JSON");
    assert_eq!([0, 1].map(|index| &json["other_addresses"][index]["type"]), ["A", "AAAA"]);

    assert_lacks(&user.follow("status", "--delete-records").await, "another job");
    assert_eq!(user.records("nas"), []);
}

#[dynflare_testkit::test]
async fn the_button_never_removes_a_configured_record() {
    let Some(user) = user_with(&[HOME, IPV4]).await else { return };
    assert_has(&user.read("status").await, "up to date; 1 record is no longer updated");
    let before = user.config();

    let (_daemon, mut visitor) = start_page(&user).await;
    let page = log_in(&mut visitor).await;
    page.shows(&["name=\"dismiss\" value=\"nas.example.org:AAAA\""]);

    let outdated = visitor.submit(&page, "/name", "dismiss=nas.example.org:A%2BAAAA").await;
    outdated.shows(&["is in the configuration again"]);
    assert_eq!(user.config(), before);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_button_ends_the_note_and_keeps_the_records() {
    let Some(mut browser) = Browser::start() else { return };
    for width in [PHONE, 1280] {
        let Some(user) = user_with(&[HOME]).await else { return };
        let (_daemon, visitor) = start_page(&user).await;
        let options = json!({ "script": width != PHONE, "width": width });
        browser.open(&format!("http://{}/", visitor.address), options).await;
        fill(&mut browser, "password", PASSWORD).await;
        activate(&mut browser, "Log in", "No longer updated").await;
        inspect(&mut browser, "removed-name", width).await;

        activate(&mut browser, "Dismiss this note", "Dismissed the note").await;
        let text = browser.evaluate("document.body.innerText").await.to_string();
        assert_lacks(&text, "longer updated");
        assert_eq!(user.records("nas").len(), 2);
    }
}
