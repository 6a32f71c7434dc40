//! The drafts of unfinished tasks: who can open them, when they end, and what a consent counts for.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use crate::support::detours::home::{DetourHome, NEW_TOKEN, Outage, SavedToken};
use crate::support::detours::tab::BrowserTab;
use crate::support::detours::token_server::TokenServer;
use crate::support::detours::{Resolver, compare_runs};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{ZONES, value};

const ADD: &str = "Add the hostname";
const REPLACE: &str = "Replace the address";
const KEPT: &str = "use what I entered before";
const CLOSED: &str = "This question is no longer open";

/// Adds a hostname with the new token, until its first question or its result.
async fn add_with_token(tab: &mut BrowserTab, name: &str) {
    tab.open("add").await;
    tab.press(ADD, &[("names", name), ("provider", "cloudflare")]).await;
    tab.press(ADD, &[("token", NEW_TOKEN)]).await;
}

async fn add(tab: &mut BrowserTab, name: &str) {
    tab.open("add").await;
    tab.press(ADD, &[("names", name)]).await;
}

/// Changes the only record of a hostname in the dashboard.
fn move_to(home: &DetourHome, name: &str, address: &str) {
    let cloudflare = &home.lab.cloudflare;
    let records = cloudflare.records(ZONES[0]);
    cloudflare.remove_record(&records.iter().find(|one| one.name == name).expect(name).id);
    cloudflare.add_record(ZONES[0], FakeRecord::new("A", name, value(address)).ttl(3600));
}

async fn press_during_outage(home: &DetourHome, tab: &mut BrowserTab, label: &str) {
    home.set_outage(Outage::FromRequest(0));
    tab.press(label, &[]).await;
    tab.response().shows(&["The configuration was not changed"]);
    home.set_outage(Outage::Nothing);
}

/// Whether the page says so outside of its folded parts.
fn says_that_answers_apply(tab: &BrowserTab) -> bool {
    let parts = tab.response().body.split("</details>");
    let mut visible = parts.filter_map(|part| part.split("<details").next());
    visible.any(|part| part.contains("your answers to the questions after this form still apply"))
}

/// The values of the ticked checkboxes with this name.
fn ticks(tab: &BrowserTab, name: &str) -> Vec<String> {
    let fields = tab.page().forms[0].fields.iter().filter(|field| field.name == name);
    fields.filter_map(|field| field.value.clone()).collect()
}

/// The body of the request that agrees to the question on a page.
fn consent(tab: &BrowserTab) -> String {
    let form = &tab.page().forms[0];
    form.body_with(&form.buttons[0])
}

#[dynflare_testkit::test]
async fn a_detour_changes_nothing() {
    compare_runs(5..11, Resolver::Avoided).await;
}

#[dynflare_testkit::test]
async fn only_its_own_browser_opens_a_draft_and_only_with_a_login() {
    let home = DetourHome::start("www.net=VPS", "", SavedToken::FirstZone).await;
    let mut tab = home.log_in().await;
    add_with_token(&mut tab, "www.example.net").await;
    let (address, answer) = (tab.address(), consent(&tab));

    // Another browser knows the password and the address.
    let mut other = home.log_in().await;
    other.open(&address).await;
    assert!(!other.response().body.contains(REPLACE), "{}", other.transcript);
    let with_own_token = format!("{answer}&form_token={}", other.response().form_token());
    other.visitor().send("POST", "/confirm", "", &with_own_token).await.shows(&[CLOSED]);

    let stolen = [("provider", "cloudflare"), ("has_credentials", "true"), ("kept.token", "true")];
    let id = address.rsplit_once("id=").expect("an ID").1;
    other.press(ADD, &[&stolen[..], &[("id", id)]].concat()).await;
    other.response().shows(&["is empty"]);

    // Without a login, the own browser neither sees the question nor answers it.
    tab.end_login();
    for (method, path) in [("GET", format!("/{address}")), ("POST", "/confirm".to_owned())] {
        let response = tab.visitor().send(method, &path, "", &answer).await;
        assert!(response.header("location").is_some_and(|next| next.starts_with("login?")));
    }
    tab.reload().await;
    assert!(home.zone() == "www.net=VPS" && !home.has_new_token_on_disk());

    tab.press(REPLACE, &[]).await;
    assert!(home.zone() == "www.net=4" && home.has_new_token_on_disk(), "{}", tab.transcript);
}

#[dynflare_testkit::test]
async fn cancel_and_logging_out_end_a_draft_with_its_token() {
    let home = DetourHome::start("www.net=VPS", "", SavedToken::FirstZone).await;
    let mut tab = home.log_in().await;

    for logs_out in [false, true] {
        add_with_token(&mut tab, "www.example.net").await;
        let address = tab.address();
        if logs_out {
            let token = format!("form_token={}", tab.response().form_token());
            let browser = tab.visitor();
            let logout = browser.send("POST", "/logout", "", &token).await;
            assert_eq!(logout.header("location"), Some("login"));
        } else {
            tab.press("Cancel", &[]).await;
        }

        tab.open(&address).await;
        tab.press(ADD, &[("provider", "cloudflare")]).await;
        tab.response().shows(&["Connect to Cloudflare"]);
        assert!(!tab.response().body.contains(KEPT), "{}", tab.transcript);
    }
    assert!(!home.has_new_token_on_disk());
}

#[dynflare_testkit::test]
async fn a_ninth_draft_ends_the_one_that_its_browser_has_left_unused_for_longest() {
    let home = DetourHome::start("", "", SavedToken::BothZones).await;
    let mut other_browser = home.log_in().await;
    other_browser.open("add").await;
    other_browser.press(ADD, &[("names", "www.example.org"), ("provider", "cloudflare")]).await;

    let mut tab = home.log_in().await;
    let mut addresses = Vec::new();
    for number in 0..9 {
        tab.open("add").await;
        let name = format!("host{number}.example.org");
        tab.press(ADD, &[("names", &name), ("provider", "cloudflare")]).await;
        addresses.push(tab.address());
    }

    // A task that succeeds at once takes no other one's place.
    add(&mut tab, "nas.example.org").await;
    tab.response().shows(&["Added nas.example.org"]);

    for (number, address) in addresses.iter().enumerate() {
        tab.open(address).await;
        assert_eq!(tab.response().body.contains("Connect to Cloudflare"), number > 0, "{number}");
    }
    other_browser.reload().await;
    other_browser.response().shows(&["Connect to Cloudflare"]);
}

#[dynflare_testkit::test]
async fn a_reload_sends_no_request_and_a_retry_needs_no_second_consent() {
    let home = DetourHome::start("www=VPS", "", SavedToken::BothZones).await;
    let mut tab = home.log_in().await;
    add(&mut tab, "www.example.org").await;
    press_during_outage(&home, &mut tab, REPLACE).await;
    assert!(says_that_answers_apply(&tab), "{}", tab.response().body);

    home.lab.cloudflare.clear_log();
    let failure = tab.address();
    tab.reload().await;
    tab.back().await;
    tab.response().shows(&[REPLACE]);
    assert_eq!(home.lab.cloudflare.log(), []);

    // This attempt fails before it reaches the question.
    tab.open(&failure).await;
    press_during_outage(&home, &mut tab, ADD).await;
    assert!(says_that_answers_apply(&tab), "{}", tab.response().body);

    tab.open(&failure).await;
    tab.press(ADD, &[]).await;
    assert_eq!(home.zone(), "www=4", "{}", tab.transcript);
}

#[dynflare_testkit::test]
async fn a_consent_does_not_count_for_another_record_or_another_hostname() {
    let home = DetourHome::start("mail=OLD4 www=VPS", "", SavedToken::BothZones).await;
    let mut tab = home.log_in().await;
    add(&mut tab, "www.example.org").await;
    press_during_outage(&home, &mut tab, REPLACE).await;
    let failure = tab.address();

    tab.press(ADD, &[("names", "mail.example.org")]).await;
    tab.response().shows(&[REPLACE, "<dt>mail.example.org</dt>"]);

    move_to(&home, "www.example.org", "VPN4");
    tab.open(&failure).await;
    tab.press(ADD, &[]).await;
    tab.response().shows(&[REPLACE, value("VPN4")]);
    assert_eq!(home.zone(), "mail=OLD4 www=VPN4");
}

#[dynflare_testkit::test]
async fn a_retry_drops_a_site_that_has_moved_and_enter_does_not_let_future_sites_follow() {
    let home = DetourHome::start("@=OLD4 mail=OLD4 shop=OLD4", "", SavedToken::BothZones).await;
    let mut tab = home.log_in().await;
    let future = "Update all, and future sites too";
    add(&mut tab, "example.org").await;
    press_during_outage(&home, &mut tab, future).await;

    move_to(&home, "shop.example.org", "VPS");
    tab.press(ADD, &[]).await;
    assert!(!tab.response().body.contains("shop.example.org"), "{}", tab.transcript);
    let first = &tab.page().forms[0].buttons[0];
    assert!(first.is_main && first.label == "Update the ticked ones", "{}", tab.transcript);
    assert_eq!(ticks(&tab, "also"), ["mail.example.org"]);

    tab.press(future, &[]).await;
    tab.press(REPLACE, &[]).await;
    assert_eq!(home.zone(), "@=4 mail=4 shop=VPS");
    assert!(home.config().contains("update_unlisted = true"));
}

#[dynflare_testkit::test]
async fn a_new_start_forgets_the_ticks_of_an_abandoned_task_but_going_back_does_not() {
    let home = DetourHome::start("@=4+ cloud=4+", "", SavedToken::BothZones).await;
    let mut tab = home.log_in().await;
    add(&mut tab, "vpn.example.org").await;
    tab.response().shows(&["with or without the proxy, as you choose below"]);

    let mut form = tab.page().forms[0].clone();
    form.fields.retain(|field| field.name != "use_proxy");
    home.set_outage(Outage::FromRequest(0));
    tab.submit(&form, &form.buttons[0]).await;
    home.set_outage(Outage::Nothing);

    tab.back().await;
    assert_eq!(ticks(&tab, "use_proxy"), [""; 0]);

    add(&mut tab, "vpn.example.org").await;
    assert_eq!(ticks(&tab, "use_proxy"), ["vpn.example.org"]);
}

#[dynflare_testkit::test]
async fn the_key_of_an_abandoned_task_only_goes_to_its_own_server() {
    let home = DetourHome::start("", "", SavedToken::BothZones).await;
    let (first, second) = (TokenServer::start("other").await, TokenServer::start("other").await);
    let mut tab = home.log_in().await;

    tab.open("add").await;
    tab.press(ADD, &[("names", "home.example.com"), ("provider", "powerdns")]).await;
    tab.press(ADD, &[("server", first.base()), ("api_key", NEW_TOKEN)]).await;

    tab.open("add").await;
    tab.press(ADD, &[("names", "nas.example.com"), ("provider", "powerdns")]).await;
    tab.press(ADD, &[("server", second.base())]).await;
    tab.response().shows(&["ou have changed the server"]);
    assert!(!tab.response().body.contains(KEPT), "{}", tab.transcript);
    assert_eq!(second.take_requests(), "");

    first.take_requests();
    tab.back().await;
    tab.press(ADD, &[("server", first.base())]).await;
    assert!(first.take_requests().contains(NEW_TOKEN), "{}", tab.transcript);
}

#[dynflare_testkit::test]
async fn a_saved_token_that_cannot_write_brings_no_question_twice() {
    let home = DetourHome::start("@=OLD4 mail=OLD4", "", SavedToken::ReadOnly).await;
    let mut tab = home.log_in().await;

    add_with_token(&mut tab, "example.org").await;
    tab.press("Update all", &[]).await;
    tab.press(REPLACE, &[]).await;
    tab.response().shows(&["Added example.org and mail.example.org, and the account cloudflare-2"]);
}

#[dynflare_testkit::test]
async fn an_offered_hostname_that_would_reveal_the_address_can_be_left_out() {
    let home = DetourHome::start("@=VPS+ ftp=VPS www=VPS+", "", SavedToken::BothZones).await;
    let mut tab = home.log_in().await;
    add(&mut tab, "example.org").await;
    tab.press("Update all", &[]).await;
    tab.response().shows(&["Make your IP address public?"]);

    tab.press("Continue without ftp.example.org", &[]).await;
    tab.response().shows(&["Added example.org and www.example.org", "eft out ftp.example.org"]);
    assert_eq!(home.zone(), "@=4+ ftp=VPS www=4+");
    assert!(!home.config().contains("ftp") && !tab.response().body.contains("TTL of ftp"));
}

#[dynflare_testkit::test]
async fn a_failed_button_says_what_it_was_for_and_can_be_tried_again() {
    let home =
        DetourHome::start("home=4,VPS6", "'cloudflare:example.org:A:home'", SavedToken::BothZones)
            .await;
    let mut tab = home.log_in().await;
    tab.open("name?name=home.example.org").await;
    tab.press("Remove, and delete the DNS records", &[]).await;
    press_during_outage(&home, &mut tab, "Delete the records").await;
    tab.response().shows(&["<h1>Remove home.example.org, and delete the DNS records</h1>"]);

    tab.press("Try again", &[]).await;
    let result = "Removed home.example.org, but DNS still has the AAAA record 2001:db8:5::4";
    tab.response().shows(&[result]);
    assert_eq!(home.zone(), "home=VPS6");
}
