//! The user adds a new hostname to a proxied zone in a browser, and presses Enter without ticking
//! any of the offered hostnames.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::owner::{ZoneOwner, default_answers};
use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use serde_json::json;

pub(super) const NOTHING_TICKED: &str = "none of the hostnames below is ticked";

#[dynflare_testkit::test]
async fn enter_in_a_real_browser_shows_the_offer_again() {
    let Some(mut browser) = Browser::start() else { return };
    for (width, scheme) in [(PHONE, "dark"), (1280, "light")] {
        let browser = &mut browser;
        let owner = ZoneOwner::new("@=4+ cloud=4+").await;
        let (_daemon, visitor, _) = owner.open_web_ui().await;
        let options = json!({ "script": width != PHONE, "width": width, "scheme": scheme });
        browser.open(&format!("http://{}/", visitor.address), options).await;
        fill(browser, "password", PASSWORD).await;
        browser.follow().await;

        fill(browser, "names", "new.example.org").await;
        browser.follow().await;
        let title = "Keep your IP address hidden, and update your other hostnames too?";
        wait_for_text(browser, title).await;

        browser.evaluate("document.getElementsByName('use_proxy')[0].focus()").await;
        browser.follow().await;
        wait_for_text(browser, NOTHING_TICKED).await;
        browser.wait_until("document.activeElement.id === 'selection'").await;
        inspect(browser, "offer-nothing-ticked", width).await;
        assert_eq!(owner.zone(), "@=4+ cloud=4+");

        activate(browser, "None of them", "Added new.example.org").await;
        owner.change_addresses().await;
        assert_eq!(owner.zone(), "@=4+ cloud=4+ new=44+,66+");
    }
}

#[dynflare_testkit::test]
async fn the_web_ui_keeps_the_other_answers_when_it_shows_the_offer_again() {
    let owner = ZoneOwner::new("mail=VPS").await;
    let record = FakeRecord::new("A", "example.org", "198.51.100.4").ttl(3600);
    owner.lab.cloudflare.add_record("example.org", record);
    let (_daemon, mut visitor, first) = owner.open_web_ui().await;

    let offer = visitor.submit(&first, "/add", "guided=true&names=example.org").await;
    offer.shows(&["of an existing record, and update your other hostnames too?"]);
    let answers = default_answers(&offer);
    assert!(answers.contains("&shorten_ttl=true"), "{answers}");

    let answers = answers.replace("&shorten_ttl=true", "&update=ticked");
    let again = visitor.submit(&offer, "/confirm", &answers).await;
    again.shows(&[NOTHING_TICKED, "Shorten the TTL"]);
    assert!(!default_answers(&again).contains("shorten_ttl="), "{}", again.body);
    assert_eq!(owner.zone(), "@=VPS mail=VPS");
}

#[dynflare_testkit::test]
async fn the_setup_shows_the_offer_again_and_keeps_the_password() {
    let owner = ZoneOwner::new("@=4+").await;
    let before = owner.config();
    let mut setup = owner.start_setup(&owner.init_line("new.example.org")).await;
    let form = setup.open().await;

    let answers = format!("{}&update=ticked&password={PASSWORD}", default_answers(&form));
    let again = setup.visitor.submit(&form, "/save", &answers).await;
    again.shows(&[NOTHING_TICKED]);
    assert!(default_answers(&again).contains(&again.kept_secret("password")));
    assert_eq!(owner.config(), before);

    let answers = format!("{}&update=none&also=example.org", default_answers(&again));
    setup.visitor.submit(&again, "/save", &answers).await.shows(&["Dynflare is set up"]);
    assert!(owner.config().contains("records = [\"new.example.org?proxied=true\"]"));
    assert!(owner.config().contains("page_password"), "{}", owner.config());
}
