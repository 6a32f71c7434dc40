//! Every page of a running daemon in a real browser: with few and many names, healthy and with an
//! expired token.

use crate::page::tasks::reload_until;
use crate::page::visitor::{PHONE, activate, fill, wait_for_text};
use crate::support::configured_user::{ConfiguredUser, NEW_TOKEN, ORG_TOKEN};
use crate::support::web_ui::{PASSWORD, start_with_password};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakePermissions;
use dynflare_testkit::length::length;
use serde_json::json;

/// The height of a phone's screen.
const SCREEN: u64 = 844;

/// Checks the header, the size and the accessibility of the open page, and takes a picture.
async fn inspect(browser: &mut Browser, name: &str, width: u64) {
    browser.picture(name).await;
    let axe = browser.axe().await;
    assert_eq!(axe["violations"], json!([]), "{name}");

    let header = browser.text("header").await.concat();
    assert!(
        header.contains(&dynflare_net::interfaces::own_machine::machine_name())
            && header.contains("Accounts"),
        "{name}: {header}"
    );
    let text = browser.text("main").await.concat();
    assert!(!text.contains("dynflare "), "{name} has a command: {text}");

    let size = browser
        .evaluate("[document.documentElement.scrollWidth, document.documentElement.scrollHeight]")
        .await;
    assert!(size[0].as_u64() <= Some(width), "{name}: {size}");
    // The page of a name also has all its forms, and the table grows with the hostnames.
    let table = browser.evaluate("document.querySelector('#records table')?.offsetHeight").await;
    let limit = 2 * SCREEN + table.as_u64().unwrap_or_default();
    assert!(size[1].as_u64() <= Some(limit) || name.ends_with("-name"), "{name}: {size}");
}

async fn inspect_all_pages(browser: &mut Browser, situation: &str, width: u64) {
    for (button, text, page) in [
        ("Accounts", "Replace the credentials", "accounts"),
        ("History", "Changes and problems", "history"),
        ("Diagnosis", "Counters", "diagnosis"),
        ("Look for problems", "Checks that passed", "doctor"),
        ("Status", "Add a hostname", "status"),
        ("home.example.org", "Recent events", "name"),
    ] {
        activate(browser, button, text).await;
        inspect(browser, &format!("pages-{situation}-{page}"), width).await;
    }
    activate(browser, "Status", "Add a hostname").await;
}

#[dynflare_testkit::test]
async fn every_page_fits_and_an_expired_token_has_its_button() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;

    let screens = [
        (1, PHONE, "light"),
        (100, 1280, "dark"),
        (6, 1280, "light"),
        (6, PHONE, "dark"),
        (100, PHONE, "light"),
    ];
    for (names, width, scheme) in screens.into_iter().take(length(2, screens.len())) {
        let home = ConfiguredUser::new().await;
        let further: Vec<String> = (1..names)
            .map(|number| format!("\"cloudflare:example.org:A:service-{number}\","))
            .collect();
        let config = home
            .read("dynflare.toml")
            .replace("home.example.org", "cloudflare:example.org:A:home")
            .replace("# my router", &further.concat());
        home.lab.folder.file("dynflare.toml", &config);

        let (_daemon, visitor) = start_with_password(&home).await;
        browser
            .open(
                &format!("http://{}/", visitor.address),
                json!({ "width": width, "scheme": scheme }),
            )
            .await;
        fill(browser, "password", PASSWORD).await;
        activate(browser, "Log in", "Log out").await;
        browser.wait_until("document.title === 'Up to date · Dynflare'").await;
        inspect_all_pages(browser, &format!("{names}-{width}-healthy"), width).await;

        home.lab.cloudflare.remove_token(ORG_TOKEN);
        activate(browser, "Check now", "Last check").await;
        reload_until(browser, "Replace the credentials").await;
        assert_eq!(browser.text(".banner.harmless .primary").await, ["Replace the credentials"]);
        inspect(browser, &format!("pages-{names}-{width}-harmless"), width).await;

        (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
        activate(browser, "Check now", "Last check").await;
        reload_until(browser, "Cannot publish your IP address").await;
        browser.reload().await;
        assert_eq!(browser.text("article.problem").await.len(), 1);
        inspect_all_pages(browser, &format!("{names}-{width}-failing"), width).await;

        // A token for another domain is refused once, and a good one leads back to the status.
        home.lab.cloudflare.add_token(ORG_TOKEN, FakePermissions::on(["example.net"]));
        activate(browser, "Replace the credentials", "Check and save").await;
        fill(browser, "0.token", ORG_TOKEN).await;
        browser.follow().await;
        wait_for_text(browser, "Cannot read").await;
        inspect(browser, &format!("pages-{names}-{width}-wrong-token"), width).await;

        fill(browser, "0.token", NEW_TOKEN).await;
        activate(browser, "Check and save", "Replaced the credentials").await;
        // On a phone, a long table hides the addresses.
        let table = "document.querySelector('#records').textContent";
        browser.wait_until(&format!("{table}.includes('.113.8')")).await;
        browser.wait_until("document.title === 'Up to date · Dynflare'").await;
    }
}
