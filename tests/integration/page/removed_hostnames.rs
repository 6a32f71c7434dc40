//! A container's user switches from `RECORDS` to the web UI, and only adds one of two hostnames.

use crate::support::configured_user::ConfiguredUser;
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
use dynflare_testkit::harness::wait_for;

const IN_CONTAINER: (&str, &str) = ("DYNFLARE_IN_CONTAINER", "true");

#[dynflare_testkit::test]
async fn a_hostname_from_the_variable_stays_listed_until_it_is_added_again() {
    let home = ConfiguredUser::new().await;
    let records = ("RECORDS", "cloudflare:example.org:A:home,cloudflare:example.org:A:nas");
    home.run_with(&["update"], &[IN_CONTAINER, records]).await.exits(0);

    let variables = [IN_CONTAINER, ("DYNFLARE_PAGE_PASSWORD", PASSWORD)];
    let (_daemon, mut visitor) = start_web_ui(home.words(&["run"]), &variables).await;
    log_in(&mut visitor).await;

    let load = async || visitor.send("GET", "/", "", "").await;
    let page = wait_for(load, |page| page.body.contains("Last check")).await;
    page.shows(&[
        "1 hostname is up to date",
        "nas.example.org A is no longer updated",
        "href=\"add?names=cloudflare%3Aauto%3AA%3Anas.example.org&amp;",
        "Add it again",
    ]);

    visitor.submit(&page, "/doctor", "").await.shows(&["Dismiss this note"]);

    let form = visitor.get("/add?names=cloudflare:auto:A:nas.example.org").await;
    form.shows(&["value=\"cloudflare:auto:A:nas.example.org\""]);

    let added = visitor.submit(&form, "/add", "names=cloudflare:auto:A:nas.example.org").await;
    added.shows(&["Added nas.example.org"]);
    wait_for(
        async || visitor.send("GET", "/", "", "").await,
        |page| page.body.contains("Both hostnames") && !page.body.contains("no longer updated"),
    )
    .await;
}

#[dynflare_testkit::test]
async fn adding_a_hostname_again_asks_before_it_replaces_the_address_of_its_earlier_source() {
    let home = ConfiguredUser::new().await;
    let records = ("RECORDS", "cloudflare:example.org:A:nas?source=192.168.1.60");
    home.run_with(&["update"], &[IN_CONTAINER, records]).await.exits(0);

    let variables = [IN_CONTAINER, ("DYNFLARE_PAGE_PASSWORD", PASSWORD)];
    let (_daemon, mut visitor) = start_web_ui(home.words(&["run"]), &variables).await;
    log_in(&mut visitor).await;
    let load = async || visitor.send("GET", "/", "", "").await;
    wait_for(load, |page| page.body.contains("Last check")).await;

    let form = visitor.get("/add?names=nas.example.org").await;
    let question = visitor.submit(&form, "/add", "names=nas.example.org").await;
    question.shows(&["Change where this hostname points?", "will now get your public address"]);
    assert_eq!(home.addresses("nas.example.org"), ["192.168.1.60"]);
}
