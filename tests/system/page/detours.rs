//! Tasks with detours and choices: many random ones over HTTP, and a few in a real browser.
//! `DYNFLARE_TEST_SEEDS=0..50` selects other random ones.

use crate::days::selected_seeds;
use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::detours::home::{DetourHome, NEW_TOKEN, Outage, SavedToken};
use crate::support::detours::{Resolver, compare_runs};
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::browser::Browser;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::home_zones::value;
use dynflare_testkit::length::length;
use serde_json::json;

#[dynflare_testkit::test]
async fn a_detour_changes_nothing() {
    compare_runs(selected_seeds().unwrap_or(length(0..50, 0..400)), Resolver::Allowed).await;
}

#[dynflare_testkit::test]
async fn adding_hostnames_survives_an_outage_going_back_and_a_reload() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let future = "Update all, and future sites too";
    let leave_out = "Continue without ftp.example.net";

    for (width, scheme) in [(PHONE, "dark"), (1280, "light")] {
        let zones = "@.net=OLD4+ ftp.net=OLD4 www.net=OLD4+";
        let home = DetourHome::start(zones, "", SavedToken::FirstZone).await;
        let options = json!({ "script": width != PHONE, "width": width, "scheme": scheme });
        browser.open(&format!("http://{}/add", home.visitor.address), options).await;
        fill(browser, "password", PASSWORD).await;
        activate(browser, "Log in", "Which hostname").await;

        fill(browser, "names", "example.net").await;
        activate(browser, "Add the hostname", "Who hosts the DNS").await;
        browser.back().await;
        browser.wait_until("document.getElementById('names')?.value === 'example.net'").await;
        activate(browser, "Add the hostname", "Who hosts the DNS").await;
        activate(browser, "Cloudflare", "Connect to Cloudflare").await;
        fill(browser, "token", NEW_TOKEN).await;
        activate(browser, "Add the hostname", "update your other hostnames too?").await;
        inspect(browser, "detour-1-offer", width).await;

        activate(browser, future, "Make your IP address public?").await;
        inspect(browser, "detour-2-public", width).await;
        browser.back().await;
        wait_for_text(browser, future).await;
        assert_eq!(browser.text("main .primary").await, ["Update the ticked ones"]);
        assert_eq!(browser.evaluate("document.querySelectorAll(':checked').length").await, 2);
        inspect(browser, "detour-3-back", width).await;
        activate(browser, future, "Make your IP address public?").await;

        home.set_outage(Outage::FromRequest(0));
        activate(browser, leave_out, "The configuration was not changed").await;
        home.set_outage(Outage::Nothing);
        browser.reload().await;
        wait_for_text(browser, "use what I entered before").await;
        inspect(browser, "detour-4-outage", width).await;
        assert!(home.zone() == zones && !home.has_new_token_on_disk());

        activate(browser, "Add the hostname", "and let future sites follow").await;
        inspect(browser, "detour-5-result", width).await;
        assert_eq!(home.zone(), "@.net=4+ ftp.net=OLD4 www.net=4+");
        assert!(home.config().contains("update_unlisted = true"));
    }
}

#[dynflare_testkit::test]
async fn each_removal_below_a_wildcard_does_what_the_page_says() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;

    for (width, deletes) in [(PHONE, true), (1280, false)] {
        let entries = "'cloudflare:example.org:A:*', 'cloudflare:example.org:A:cloud'";
        let home = DetourHome::start("*=4 cloud=4", entries, SavedToken::BothZones).await;
        let url = format!("http://{}/name?name=cloud.example.org", home.visitor.address);
        browser.open(&url, json!({ "script": width != PHONE, "width": width })).await;
        fill(browser, "password", PASSWORD).await;
        activate(browser, "Log in", "delete its DNS records, your wildcard can answer").await;
        wait_for_text(browser, "they override the wildcard, and will still lead to your old").await;
        inspect(browser, "wildcard-1-choice", width).await;

        if deletes {
            let effect = "The wildcard will answer for this hostname instead";
            activate(browser, "Remove, and delete the DNS records", effect).await;
            inspect(browser, "wildcard-2-question", width).await;
            activate(browser, "Delete the records", "Removed cloud.example.org").await;
        } else {
            activate(browser, "Remove, but keep the DNS records", "Removed cloud.example.org")
                .await;
        }
        inspect(browser, "wildcard-3-result", width).await;

        home.lab.folder.file("addresses", value("44"));
        activate(browser, "Check now", value("44")).await;
        wait_until("the wildcard has the new address", async || home.zone().contains("*=44")).await;
        assert_eq!(home.zone(), if deletes { "*=44" } else { "*=44 cloud=4" });
    }
}
