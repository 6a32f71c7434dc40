//! The hints that have a command in a terminal, and a button in the web UI.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, ntfy};
use crate::support::web_ui::{log_in, start_with_password};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::{wait_for, wait_until};

#[dynflare_testkit::test]
async fn a_lost_message_is_followed_by_the_button_for_a_test_instead_of_its_command() {
    let home = ConfiguredUser::new().await;
    let (server, _) = ntfy().await;
    home.append(&format!("[notify.ntfy]\ntopic = 'alerts'\nbase_url = '{}'", server.base()));
    home.run(&["notify", "test"]).await.exits(1);

    let (mut daemon, mut visitor) = start_with_password(&home).await;
    log_in(&mut visitor).await;
    let page = visitor.get("/notifications").await;
    page.shows(&["a test message to see whether it works again", "Send a test message"]);
    assert!(!page.body.contains("notify test"), "{page:?}");

    let result = visitor.submit(&page, "/notifications", "test=ntfy").await;
    assert!(!result.body.contains("works again") && daemon.is_running(), "{result:?}");
}

#[dynflare_testkit::test]
async fn a_site_that_is_held_back_can_be_added_with_a_button() {
    const NEW: &str = "203.0.113.8";

    // The first check replaces the address of the listed hostname.
    let home = ConfiguredUser::new().await;
    std::fs::remove_dir_all(home.path("state")).expect("a state directory");
    home.edit("records = [", "update_unlisted = true\nrecords = [");
    home.lab.cloudflare.add_record("example.org", FakeRecord::new("A", "nas.example.org", NEW));
    (0..5).for_each(|source| home.lab.say(source, NEW));
    assert_eq!(home.addresses("home.example.org"), [ADDRESS]);

    let (mut daemon, mut visitor) = start_with_password(&home).await;
    log_in(&mut visitor).await;
    let load = async || visitor.send("GET", "/", "", "").await;
    let page = wait_for(load, |page| page.body.contains("should follow sooner")).await;
    page.shows(&["if it should follow sooner, add it.", "Add this hostname"]);
    assert!(home.run(&["status"]).await.text().contains("dynflare add"));

    let mut next = visitor.press(&page, |button| button.label == "Add this hostname").await;
    if !home.read("dynflare.toml").contains("nas") {
        next = visitor.press(&next, |button| button.is_main).await;
    }
    next.shows(&["Added nas.example.org"]);
    let has_ended = async || !visitor.send("GET", "/", "", "").await.body.contains("follow sooner");
    wait_until("the note has ended", has_ended).await;
    assert!(daemon.is_running());
}
