//! Changes in the web UI of a running daemon, with a real browser or the system's resolver.

use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::configured_user::{
    ADDRESS, ConfiguredUser, NET_TOKEN, NEW_TOKEN, ORG_TOKEN, ntfy,
};
use crate::support::web_ui::{PASSWORD, log_in, start_with_password};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakePermissions;
use dynflare_testkit::harness::wait_until;
use serde_json::json;
use std::sync::atomic::Ordering;
use std::time::Duration;

#[dynflare_testkit::test]
async fn every_task_works_by_keyboard_on_a_phone_and_without_scripts() {
    let Some(mut browser) = Browser::start() else { return };
    for (width, scheme) in [(PHONE, "dark"), (1280, "light")] {
        let (home, browser) = (ConfiguredUser::new().await, &mut browser);
        let (_daemon, visitor) = start_with_password(&home).await;
        let options = json!({ "script": width != PHONE, "width": width, "scheme": scheme });
        browser.open(&format!("http://{}/", visitor.address), options).await;
        inspect(browser, "tasks-login", width).await;
        fill(browser, "password", PASSWORD).await;
        activate(browser, "Log in", "Add a hostname").await;
        change_names(browser, &home, width).await;
        change_accounts(browser, &home, width).await;

        (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
        activate(browser, "Check now", "Last check").await;
        wait_until("the daemon checks", async || {
            home.addresses("home.example.org") == ["203.0.113.8"]
        })
        .await;
        reload_until(browser, "The IP address has changed once").await;
        inspect(browser, "tasks-status", width).await;
        assert_eq!(browser.reported_problems().await, json!([]));
    }
}

#[dynflare_testkit::test]
async fn the_banner_of_a_bad_day_and_its_first_button_fit_on_the_first_screen_of_a_phone() {
    /// What Safari shows of a page on a phone of this width.
    const HEIGHT: u64 = 664;
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;

    let home = ConfiguredUser::new().await;
    let names = ["nextcloud", "home-assistant", "jellyfin", "vaultwarden", "wireguard"];
    let entries = names.map(|name| format!("'{name}.example.org',")).concat();
    home.edit("records = [", &format!("records = [{entries}"));
    home.run(&["update"]).await.exits(0);
    home.lab.cloudflare.remove_token(ORG_TOKEN);
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));

    let (_daemon, visitor) = start_with_password(&home).await;
    for (width, height) in [(1280, 900), (PHONE, HEIGHT)] {
        let options = json!({ "width": width, "height": height });
        browser.open(&format!("http://{}/", visitor.address), options).await;
        fill(browser, "password", PASSWORD).await;
        activate(browser, "Log in", "Check now").await;
        reload_until(browser, "should have 203.0.113.8").await;
        inspect(browser, "bad-day", width).await;

        assert_eq!(browser.text(".banner .primary").await, ["Replace the credentials"]);
        let code = "Math.ceil(document.querySelector('.banner').getBoundingClientRect().bottom)";
        let bottom = browser.evaluate(code).await.as_u64().expect("a number");
        assert!(bottom <= height, "{width}: {bottom}");
    }
}

/// Loads the status page until it has a text. Without scripts, it does not update itself.
pub(crate) async fn reload_until(browser: &mut Browser, text: &str) {
    for _ in 0..120 {
        if browser.text("main").await.concat().contains(text) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
        browser.reload().await;
    }
    panic!("the page does not show {text:?}: {:?}", browser.text("main").await);
}

async fn back(browser: &mut Browser) {
    activate(browser, "Status", "Check now").await;
}

async fn change_names(browser: &mut Browser, home: &ConfiguredUser, width: u64) {
    activate(browser, "Add a hostname", "Which hostname").await;
    inspect(browser, "tasks-add", width).await;
    fill(browser, "names", "www.example.org").await;
    activate(browser, "Add the hostname", "Replace the IP address of an existing record?").await;
    inspect(browser, "tasks-confirm", width).await;
    assert_eq!(
        browser.text("main :is(dt, dd, li)").await,
        ["www.example.org", "198.51.100.4 → 203.0.113.7"]
    );
    assert_eq!(home.addresses("www.example.org"), ["198.51.100.4"]);
    activate(browser, "Replace the address", "Added www.example.org").await;
    assert_eq!(
        home.record("www.example.org").map(|record| (record.content, record.ttl)),
        Some((ADDRESS.to_owned(), 60))
    );

    activate(browser, "www.example.org", "Remove, but keep").await;
    inspect(browser, "tasks-name", width).await;
    fill(browser, "proxied", "On").await;
    activate(browser, "Save", "Proxy is on").await;
    inspect(browser, "tasks-confirmation", width).await;
    assert!(home.record("www.example.org").is_some_and(|record| record.proxied));

    for (button, confirmation, is_paused) in
        [("Pause", "Updates are paused", true), ("Resume", "Updates are on", false)]
    {
        activate(browser, button, confirmation).await;
        assert_eq!(home.read("dynflare.toml").contains("paused=true"), is_paused);
    }

    activate(browser, "Remove, and delete the DNS records", "Delete these DNS records?").await;
    assert_eq!(browser.text("main dd").await, ["203.0.113.7 via Cloudflare's proxy → no address"]);
    activate(browser, "Delete the records", "Removed www.example.org").await;
    assert!(
        home.record("www.example.org").is_none() && !home.read("dynflare.toml").contains("www")
    );

    activate(browser, "home.example.org", "Recent events").await;
    fill(browser, "type", "O").await;
    activate(browser, "Save", "Only IPv4 is updated").await;
    assert!(home.read("dynflare.toml").contains(":A:home"), "{}", home.read("dynflare.toml"));
    back(browser).await;
}

async fn change_accounts(browser: &mut Browser, home: &ConfiguredUser, width: u64) {
    activate(browser, "Accounts", "No problems").await;
    browser.evaluate("document.querySelector('summary').focus()").await;
    browser.press("Enter").await;
    for (token, expected) in [(NET_TOKEN, "Cannot read"), (NEW_TOKEN, "Replaced the credentials")] {
        fill(browser, "0.token", token).await;
        browser.follow().await;
        wait_for_text(browser, expected).await;
        inspect(browser, &format!("tasks-{}", expected.replace(' ', "-")), width).await;
    }
    assert_eq!(home.read("token").trim(), NEW_TOKEN);
    back(browser).await;

    let (server, count) = ntfy().await;
    count.store(1, Ordering::Relaxed);
    activate(browser, "Notifications", "Get notified").await;
    browser.evaluate("document.querySelector('[name=notify][value=ntfy]').focus()").await;
    browser.press("Space").await;
    fill(browser, "ntfy.topic", "secret-topic").await;
    browser.press("Tab").await;
    browser.press("Enter").await;
    fill(browser, "ntfy.base_url", server.base()).await;
    fill(browser, "label", "My phone").await;
    inspect(browser, "tasks-notifications", width).await;
    activate(browser, "Test and save", "Added the notification target my-phone").await;
    inspect(browser, "tasks-targets", width).await;
    activate(browser, "Send a test message", "Sent a test message").await;
    activate(browser, "Remove", "Stop sending notifications to my-phone?").await;
    activate(browser, "Remove the notification target", "Removed the notification").await;
    assert!(count.load(Ordering::Relaxed) >= 3 && !home.read("dynflare.toml").contains("ntfy"));
    back(browser).await;
}

#[dynflare_testkit::test]
async fn a_name_that_the_saved_credentials_may_not_write_gets_a_further_account() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    home.lab.cloudflare.add_token(ORG_TOKEN, FakePermissions::all().read_only());

    let names = "names=nas.example.org";
    visitor
        .submit(&page, "/add", names)
        .await
        .shows(&["The saved credentials are not allowed to update nas.example.org"]);
    let answers = format!("{names}&provider=cloudflare&has_credentials=true&token={NEW_TOKEN}");
    visitor
        .submit(&page, "/add", &answers)
        .await
        .shows(&["Added nas.example.org, and the account cloudflare-2"]);
    assert_eq!(home.addresses("nas.example.org"), [ADDRESS]);
}
