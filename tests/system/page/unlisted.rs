//! A new user of a container lets all sites follow, in a real browser.

use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::configured_user::{ADDRESS, ConfiguredUser};
use crate::support::state::pass_time;
use crate::support::web_ui::{PASSWORD, start_web_ui, start_with_password};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::wait_until;
use serde_json::json;

const NEW: &str = "203.0.113.8";

async fn log_in(browser: &mut Browser, address: &str, width: u64, expected: &str) {
    browser.open(&format!("http://{address}/"), json!({ "width": width })).await;
    fill(browser, "password", PASSWORD).await;
    activate(browser, "Log in", expected).await;
}

#[dynflare_testkit::test]
async fn a_newcomer_adds_one_hostname_turns_the_setting_on_and_a_later_site_follows() {
    let Some(mut browser) = Browser::start() else { return };
    for width in [PHONE, 1280] {
        let (home, browser) = (ConfiguredUser::new().await, &mut browser);
        let add_site = |name: &str, address: &str| {
            home.lab.cloudflare.add_record("example.org", FakeRecord::new("A", name, address));
        };
        home.edit("  \"home.example.org\", # my router\n", "");
        std::fs::remove_dir_all(home.path("state")).expect("a state directory");
        add_site("dyn.example.org", "1.1.1.1");

        let variables = [("DYNFLARE_IN_CONTAINER", "true"), ("DYNFLARE_PAGE_PASSWORD", PASSWORD)];
        let (_daemon, visitor) = start_web_ui(home.words(&["run"]), &variables).await;
        log_in(browser, &visitor.address, width, "Which hostname").await;
        fill(browser, "names", "cloudflare:example.org:A:dyn").await;
        activate(browser, "Add the hostname", "Replace the IP address").await;
        browser.evaluate("document.querySelectorAll(':checked').forEach(one => one.click())").await;
        activate(browser, "Replace the address", "Added dyn.example.org").await;
        inspect(browser, "unlisted-added", width).await;

        activate(browser, "Let your other hostnames follow, too", "These would follow").await;
        inspect(browser, "unlisted-question", width).await;
        assert_eq!(browser.text("#following li").await, ["home.example.org points to 203.0.113.7"]);
        assert_eq!(browser.text("#staying li").await, ["www.example.org points to 198.51.100.4"]);
        activate(browser, "Turn it on", "Cloudflare follow your IP address, too.").await;
        inspect(browser, "unlisted-on", width).await;

        add_site("cloud.example.org", ADDRESS);
        (0..5).for_each(|source| home.lab.say(source, NEW));
        activate(browser, "Check now", NEW).await;
        wait_until("the sites follow", async || {
            ["home.example.org", "cloud.example.org"]
                .iter()
                .all(|name| home.addresses(name) == [NEW])
        })
        .await;
        assert_eq!(home.addresses("www.example.org"), ["198.51.100.4"]);
        assert_eq!(browser.reported_problems().await, json!([]));
    }
}

#[dynflare_testkit::test]
async fn the_note_about_a_forgotten_hostname_offers_to_add_it_before_it_offers_the_setting() {
    let Some(mut browser) = Browser::start() else { return };
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_record("example.org", FakeRecord::new("A", "nas.example.org", ADDRESS));
    (0..5).for_each(|source| home.lab.say(source, NEW));
    home.run(&["update"]).await;
    pass_time(&home.path("state"), 65 * 60);

    let (_daemon, visitor) = start_with_password(&home).await;
    log_in(&mut browser, &visitor.address, 1280, "Log out").await;
    wait_for_text(&mut browser, "nas.example.org").await;
    inspect(&mut browser, "unlisted-forgotten", 1280).await;
    let actions = browser.text("#left-behind :is(button, a)").await;
    assert_eq!(actions, ["Add this hostname", "Let all your hostnames follow"]);

    activate(&mut browser, "Let all your hostnames follow", "None today").await;
    assert!(browser.text("#staying").await.concat().contains("nas.example.org"));
}
