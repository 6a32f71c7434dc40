//! The page's forms after a second click, an error, and pasted values.

use crate::cli::browser_tasks::{log_in, start_with_password};
use crate::cli::everyday::{ADDRESS, Home, ORG_TOKEN};
use crate::cli::whole_name::question_id;
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::nameserver::ZONE;
use serde_json::json;

#[tokio::test]
async fn a_second_click_gets_the_first_result() {
    let home = Home::new().await;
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
    let home = Home::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result = visitor.submit(&page, "/add", "names=https://b%C3%BCro.example.org:8443/web/").await;
    assert_eq!(home.addresses("xn--bro-hoa.example.org"), [ADDRESS]);
    let row = |name| result.body.find(&format!(">{name}.example.org</a>")).expect("a row");
    assert!(row("büro") < row("home"));
}

#[tokio::test]
async fn a_failed_name_comes_back_in_its_form() {
    let home = Home::new().await;
    home.lab.cloudflare.add_record(ZONE, FakeRecord::new("CNAME", "blog.example.org", "host.example.net"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result = visitor.submit(&page, "/add", "names=blog.example.org").await;
    assert!(result.body.contains("name=\"names\" value=\"blog.example.org\""), "{result:?}");
    result.shows(&["CNAME"]);
}

#[tokio::test]
async fn with_an_expired_token_a_check_gets_no_tick_and_a_new_name_leads_to_the_account() {
    let home = Home::new().await;
    home.lab.cloudflare.remove_token(ORG_TOKEN);
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let checked = visitor.submit(&page, "/check", "").await;
    assert!(checked.body.contains("role=\"status\"><p>The check "), "{checked:?}");

    let result = visitor.submit(&page, "/add", "names=app.example.org").await;
    assert!(result.body.contains("href=\"credentials?account=cloudflare\""), "{result:?}");
}

#[tokio::test]
async fn a_form_shows_that_it_is_working() {
    let Some(mut browser) = Browser::start() else { return };
    let home = Home::new().await;
    let (_daemon, visitor) = start_with_password(&home).await;
    browser.open(&format!("http://{}/login", visitor.address), json!({})).await;
    assert!(browser.text("#working").await.is_empty());

    browser.evaluate("document.forms[0].dispatchEvent(new Event('submit', { bubbles: true }))").await;
    assert_eq!(browser.text("#working").await, ["Working…"]);
}
