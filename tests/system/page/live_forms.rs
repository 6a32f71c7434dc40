//! The page of a hostname has forms, and also updates itself. Neither may disturb the other.

use crate::page::visitor::{activate, fill, find_control, send_from_another_tab, wait_for_text};
use crate::support::detours::home::{DetourHome, SavedToken};
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::browser::Browser;
use serde_json::json;
use std::time::Duration;

const REMOVE: &str = "Remove, but keep the DNS records";

/// This button only leads to a question.
const DELETE: &str = "Remove, and delete the DNS records";

/// Starts a daemon with two hostnames, and opens the page of cloud.example.org.
async fn open_hostname(browser: &mut Browser) -> DetourHome {
    let entries = "'cloudflare:example.org:A:home', 'cloudflare:example.org:A:cloud'";
    let home = DetourHome::start("home=4 cloud=4", entries, SavedToken::BothZones).await;

    let url = format!("http://{}/name?name=cloud.example.org", home.visitor.address);
    browser.open(&url, json!({})).await;
    fill(browser, "password", PASSWORD).await;
    activate(browser, "Log in", REMOVE).await;
    browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
    home
}

#[dynflare_testkit::test]
async fn a_removal_shows_its_result_although_the_live_update_notices_it_first() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let _home = open_hostname(browser).await;

    browser.delay_forms(Duration::from_secs(2)).await;
    activate(browser, REMOVE, "home.example.org").await;

    let confirmation = browser.text(".confirmation").await.concat();
    assert!(confirmation.contains("Removed cloud.example.org"), "{confirmation:?}");
}

#[dynflare_testkit::test]
async fn a_removal_whose_result_never_arrives_leads_to_the_remaining_hostnames() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let _home = open_hostname(browser).await;

    browser.delay_forms(Duration::from_secs(600)).await;
    activate(browser, REMOVE, "home.example.org").await;

    assert_eq!(browser.evaluate("location.pathname").await, "/");
}

#[dynflare_testkit::test]
async fn a_removal_in_another_tab_leads_to_the_remaining_hostnames() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let _home = open_hostname(browser).await;

    send_from_another_tab(browser, REMOVE).await;
    wait_for_text(browser, "home.example.org").await;

    assert_eq!(browser.evaluate("location.pathname").await, "/");
}

#[dynflare_testkit::test]
async fn a_removal_whose_result_opens_in_a_new_tab_leads_to_the_remaining_hostnames() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let _home = open_hostname(browser).await;

    // A click with the Ctrl key has the same effect.
    browser
        .evaluate(&format!("{0}.formTarget = '_blank'; {0}.click()", find_control(REMOVE)))
        .await;
    wait_for_text(browser, "home.example.org").await;

    assert_eq!(browser.text(".confirmation").await, [""; 0]);
}

#[dynflare_testkit::test]
async fn after_a_stopped_form_the_end_of_the_session_leads_to_the_login() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let _home = open_hostname(browser).await;

    browser.delay_forms(Duration::from_secs(600)).await;
    let stop = "setTimeout(() => { stop(); window.isStopped = true }, 500)";
    browser.evaluate(&format!("{}.click(); {stop}", find_control(DELETE))).await;
    browser.wait_until("window.isStopped").await;

    send_from_another_tab(browser, "Log out").await;
    wait_for_text(browser, "Forgot your password?").await;

    assert_eq!(browser.text("#working").await, [""; 0]);
}

#[dynflare_testkit::test]
async fn after_going_back_to_a_sent_form_the_end_of_the_session_leads_to_the_login() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let _home = open_hostname(browser).await;
    activate(browser, DELETE, "Delete the records").await;
    browser.back().await;
    wait_for_text(browser, REMOVE).await;

    send_from_another_tab(browser, "Log out").await;
    wait_for_text(browser, "Forgot your password?").await;

    assert_eq!(browser.text("#working").await, [""; 0]);
}
