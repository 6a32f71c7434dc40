//! The page's forms after a second click, an error, and pasted values.

use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::configured_user::{ADDRESS, ConfiguredUser, NEW_TOKEN, ORG_TOKEN, ntfy};
use crate::support::web_ui::{PASSWORD, log_in, start_with_password};
use crate::tasks::whole_name::question_id;
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::nameserver::ZONE;
use serde_json::json;
use std::sync::atomic::Ordering;

#[tokio::test]
async fn a_second_click_gets_the_first_result() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_record(ZONE, FakeRecord::new("A", "shop.example.org", "198.51.100.80"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    let answer = question_id(&visitor.submit(&page, "/add", "names=shop.example.org").await);

    let body = format!("form_token={}&{answer}", page.form_token());
    let click = || visitor.send("POST", "/confirm", "", &body);
    let (first, second) = tokio::join!(click(), click());
    assert_eq!(first.header("location"), second.header("location"));
    visitor.follow(second).await.shows(&["Added shop.example.org"]);

    visitor.submit(&page, "/name", "name=shop.example.org&ttl=Auto").await;
    assert!(home.read("dynflare.toml").contains("shop.example.org?ttl="));
    visitor.submit(&page, "/confirm", &answer).await.shows(&["This question is no longer open"]);
}

#[tokio::test]
async fn a_pasted_url_becomes_a_name_and_the_names_are_readable_and_sorted() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result =
        visitor.submit(&page, "/add", "names=https://b%C3%BCro.example.org:8443/web/").await;
    assert_eq!(home.addresses("xn--bro-hoa.example.org"), [ADDRESS]);
    let row = |name| result.body.find(&format!(">{name}.example.org</a>")).expect("a row");
    assert!(row("büro") < row("home"));
}

#[tokio::test]
async fn a_failed_name_comes_back_in_its_form() {
    let home = ConfiguredUser::new().await;
    home.lab
        .cloudflare
        .add_record(ZONE, FakeRecord::new("CNAME", "blog.example.org", "host.example.net"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result = visitor.submit(&page, "/add", "names=blog.example.org").await;
    assert!(result.body.contains("name=\"names\" value=\"blog.example.org\""), "{result:?}");
    result.shows(&["CNAME"]);
}

#[tokio::test]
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

#[tokio::test]
async fn a_form_shows_that_it_is_working() {
    let Some(mut browser) = Browser::start() else { return };
    let home = ConfiguredUser::new().await;
    let (_daemon, visitor) = start_with_password(&home).await;
    browser.open(&format!("http://{}/login", visitor.address), json!({})).await;
    assert!(browser.text("#working").await.is_empty());

    browser
        .evaluate("document.forms[0].dispatchEvent(new Event('submit', { bubbles: true }))")
        .await;
    assert_eq!(browser.text("#working").await, ["Working…"]);
}

/// Clicks a button twice, and waits for this text.
async fn double_click(browser: &mut Browser, button: &str, expected: &str) {
    let find = format!(
        "[...document.querySelectorAll('button')].find(one => one.textContent === {button:?})"
    );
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

    activate(browser, "History", "Past problems").await;
    browser.back().await;
    assert_eq!(browser.text("#problem").await, problem);

    let kept = browser.evaluate(&format!("document.getElementsByName({field:?})[0].value")).await;
    kept.as_str().expect("a text").to_owned()
}

#[tokio::test]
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

    activate(browser, "Add a name", "Which name").await;
    assert_eq!(
        fail_and_go_back(browser, "names", "blog.example.org", "Continue").await,
        "blog.example.org"
    );
    set_field(browser, "names", "nas.example.org").await;
    double_click(browser, "Continue", "Added nas.example.org").await;

    activate(browser, "nas.example.org", "Settings").await;
    assert_eq!(fail_and_go_back(browser, "ttl", "soon", "Save").await, "soon");
    set_field(browser, "ttl", "120").await;
    double_click(browser, "Save", "The TTL is 120 seconds").await;

    assert_eq!(fail_and_go_back(browser, "port", "web", "Check the port").await, "web");
    activate(browser, "Back to nas.example.org", "Settings").await;
    double_click(browser, "Remove, and delete the records", "Delete these DNS records?").await;
    double_click(browser, "Delete the records", "Removed nas.example.org").await;
    assert!(home.record("nas.example.org").is_none());

    activate(browser, "Accounts", "Replace the credentials").await;
    assert_eq!(fail_and_go_back(browser, "0.token", &"x".repeat(40), "Check and save").await, "");
    set_field(browser, "0.token", NEW_TOKEN).await;
    double_click(browser, "Check and save", "Replaced the credentials").await;

    let (server, messages) = ntfy().await;
    let topic = format!("{}/home", server.base());
    activate(browser, "Notifications", "Get a message").await;
    browser.evaluate("document.querySelector('[name=notify][value=ntfy]').click()").await;
    fail_and_go_back(browser, "ntfy.topic", "https://", "Test and save").await;
    // The server refuses its first message.
    messages.store(1, Ordering::Relaxed);
    set_field(browser, "ntfy.topic", &topic).await;
    double_click(browser, "Test and save", "Added the notification target").await;
}

#[tokio::test]
async fn the_form_and_the_buttons_of_hints_set_confirm_and_the_type() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    let name = "name=cloudflare:home.example.org";
    visitor.get(&format!("/name?{name}")).await.shows(&["Compare with public DNS"]);

    for (fields, result, entry) in [
        ("shown.confirm=false&confirm=true", "comparison with public DNS is on", "?confirm=true"),
        ("confirm=false", "comparison with public DNS is off", "?confirm=false"),
        ("type=A", "Only IPv4 is on", ":A:home"),
    ] {
        visitor.submit(&page, "/name", &format!("{name}&{fields}")).await.shows(&[result]);
        let text = home.read("dynflare.toml");
        assert!(text.contains(entry), "{text}");
    }
}

#[tokio::test]
async fn a_confirmation_has_one_line_for_each_name_and_a_monitor_its_interval_once() {
    let home = ConfiguredUser::new().await;
    home.run(&["add", "cloudflare:example.org:TXT:home?content=hi"]).await.exits(0);
    home.lab
        .cloudflare
        .add_record(ZONE, FakeRecord::new("A", "shop.example.org", ADDRESS).ttl(300));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let names = "names=www.example.org+nas.example.org+shop.example.org?ttl=120";
    let question = visitor.submit(&page, "/add", names).await;
    question.shows(&[
        "<dt>nas.example.org</dt><dd>no address → 203.0.113.7</dd>",
        "<dt>shop.example.org</dt><dd>A: set TTL 120 s",
        "<dt>www.example.org</dt><dd>198.51.100.4 → 203.0.113.7</dd></dl>",
    ]);
    assert_eq!(question.body.matches("198.51.100.4").count(), 1, "{question:?}");

    let question = visitor.submit(&page, "/name", "name=home.example.org&task=delete").await;
    question.shows(&["<dt>home.example.org</dt><dd>203.0.113.7 → no address; TXT: delete "]);

    let monitor = TestHttpServer::http(handler(|_| async { reply(200, r#"{"ok":true}"#) })).await;
    let answers = format!("notify=kuma&kuma.ping_url={}/api/push/s3cret", monitor.base());
    let saved = visitor.submit(&page, "/notifications", &answers).await;
    saved.shows(&["Added the notification target kuma"]);
    let counts = ["Heartbeat Interval", "with cron"].map(|text| saved.body.matches(text).count());
    assert_eq!(counts, [1, 0], "{saved:?}");
}
