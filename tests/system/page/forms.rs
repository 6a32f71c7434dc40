//! The forms of the web UI with a real browser or the system's resolver.

use crate::page::visitor::{PHONE, activate, fill, find_control, inspect, wait_for_text};
use crate::support::configured_user::{ConfiguredUser, NEW_TOKEN, ORG_TOKEN, ntfy};
use crate::support::web_ui::{PASSWORD, log_in, start_with_password};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::nameserver::ZONE;
use serde_json::json;
use std::sync::atomic::Ordering;

#[dynflare_testkit::test]
async fn with_an_expired_token_a_check_gets_no_tick_and_a_new_name_leads_to_the_account() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.remove_token(ORG_TOKEN);
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let checked = visitor.submit(&page, "/check", "").await;
    assert!(checked.body.contains("token has expired"), "{checked:?}");
    assert!(!checked.body.contains("class=\"confirmation\""), "{checked:?}");

    let result = visitor.submit(&page, "/add", "names=app.example.org").await;
    assert!(result.body.contains("href=\"credentials?account=cloudflare\""), "{result:?}");
}

#[dynflare_testkit::test]
async fn a_form_shows_that_it_is_working() {
    let Some(mut browser) = Browser::start() else { return };
    let home = ConfiguredUser::new().await;
    let (_daemon, visitor) = start_with_password(&home).await;
    browser.open(&format!("http://{}/login", visitor.address), json!({})).await;
    assert_eq!(browser.text("#working").await, [""; 0]);

    browser
        .evaluate("document.forms[0].dispatchEvent(new Event('submit', { bubbles: true }))")
        .await;
    assert_eq!(browser.text("#working").await, ["Working…"]);
}

/// Clicks a button twice, and waits for this text.
async fn double_click(browser: &mut Browser, button: &str, expected: &str) {
    let find = find_control(button);
    browser
        .evaluate(&format!(
            "window.isOld = true; [0, 15].forEach(wait => setTimeout(() => {find}.click(), wait))"
        ))
        .await;
    browser.wait_until("!window.isOld").await;
    wait_for_text(browser, expected).await;
}

async fn set_field(browser: &mut Browser, name: &str, value: &str) {
    browser.evaluate(&format!("document.getElementsByName({name:?})[0].value = {value:?}")).await;
}

/// Sends a wrong value, leaves the error, and goes back to it. Returns what the field contains
/// then.
async fn fail_and_go_back(browser: &mut Browser, field: &str, value: &str, button: &str) -> String {
    set_field(browser, field, value).await;
    double_click(browser, button, button).await;
    let problem = browser.text("#problem").await;
    assert!(
        matches!(&problem[..], [text] if !text.contains("HTTP") && !text.contains("hint:")),
        "{problem:?}"
    );
    inspect(browser, &format!("forms-{field}"), PHONE).await;

    activate(browser, "History", "Changes and problems").await;
    browser.back().await;
    assert_eq!(browser.text("#problem").await, problem);

    let kept = browser.evaluate(&format!("document.getElementsByName({field:?})[0].value")).await;
    kept.as_str().expect("a text").to_owned()
}

#[dynflare_testkit::test]
async fn every_form_survives_a_wrong_value_going_back_and_a_double_click() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let home = ConfiguredUser::new().await;
    home.lab
        .cloudflare
        .add_record(ZONE, FakeRecord::new("CNAME", "blog.example.org", "host.example.net"));
    let (_daemon, visitor) = start_with_password(&home).await;

    browser.open(&format!("http://{}/", visitor.address), json!({ "width": PHONE })).await;
    fill(browser, "password", "wrong").await;
    double_click(browser, "Log in", "The password is wrong").await;
    fill(browser, "password", PASSWORD).await;
    double_click(browser, "Log in", "Log out").await;

    activate(browser, "Add a hostname", "Which hostname").await;
    assert_eq!(
        fail_and_go_back(browser, "names", "blog.example.org", "Add the hostname").await,
        "blog.example.org"
    );
    set_field(browser, "names", "nas.example.org").await;
    double_click(browser, "Add the hostname", "Added nas.example.org").await;

    activate(browser, "nas.example.org", "Settings").await;
    assert_eq!(fail_and_go_back(browser, "ttl", "soon", "Save").await, "soon");
    set_field(browser, "ttl", "120").await;
    double_click(browser, "Save", "The TTL is 120 seconds").await;

    assert_eq!(fail_and_go_back(browser, "port", "web", "Check the port").await, "web");
    activate(browser, "Back to nas.example.org", "Settings").await;
    double_click(browser, "Remove, and delete the DNS records", "Delete these DNS records?").await;
    double_click(browser, "Delete the records", "Removed nas.example.org").await;
    assert!(home.record("nas.example.org").is_none());

    activate(browser, "Accounts", "Replace the credentials").await;
    assert_eq!(fail_and_go_back(browser, "0.token", &"x".repeat(40), "Check and save").await, "");
    set_field(browser, "0.token", NEW_TOKEN).await;
    double_click(browser, "Check and save", "Replaced the credentials").await;

    let (server, messages) = ntfy().await;
    let topic = format!("{}/home", server.base());
    activate(browser, "Notifications", "Get notified").await;
    browser.evaluate("document.querySelector('[name=notify][value=ntfy]').click()").await;
    fail_and_go_back(browser, "ntfy.topic", "https://", "Test and save").await;
    // The server refuses its first message.
    messages.store(1, Ordering::Relaxed);
    set_field(browser, "ntfy.topic", &topic).await;
    double_click(browser, "Test and save", "Added the notification target").await;
}

#[dynflare_testkit::test]
async fn the_form_and_the_buttons_of_hints_set_confirm_and_the_type() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    let name = "name=cloudflare:home.example.org";
    visitor.get(&format!("/name?{name}")).await.shows(&["Verify the IP address in public DNS"]);

    for (fields, result, entry) in [
        ("shown.confirm=false&confirm=true", "verification in public DNS is on", "?confirm=true"),
        ("confirm=false", "verification in public DNS is off", "?confirm=false"),
        ("type=A", "Only IPv4 is updated", ":A:home"),
    ] {
        visitor.submit(&page, "/name", &format!("{name}&{fields}")).await.shows(&[result]);
        let text = home.read("dynflare.toml");
        assert!(text.contains(entry), "{text}");
    }
}
