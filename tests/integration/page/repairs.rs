//! The buttons that repair a problem.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, HOME, ORG_TOKEN};
use crate::support::visitor::{Response, Visitor};
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui, start_with_password};
use crate::tasks::whole_name::question_id;
use dynflare_testkit::cloudflare::ScriptedFailure;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::nameserver::ZONE;

async fn wait_for_page(visitor: &Visitor, text: &str) -> Response {
    let load = async || visitor.send("GET", "/", "", "").await;
    wait_for(load, |page| page.body.contains(text)).await
}

/// The hidden fields of the form with this button, as a browser sends them.
fn fields_of(page: &Response, button: &str) -> String {
    let (before, _) = page.body.split_once(&format!(">{button}</button>")).expect(&page.body);
    let form = before.rsplit("<form").next().unwrap_or_default();

    let inputs = form.split(" name=\"").skip(1).filter_map(|input| input.split_once("\">"));
    inputs.map(|(input, _)| input.replace("\" value=\"", "=")).collect::<Vec<_>>().join("&")
}

#[dynflare_testkit::test]
async fn one_button_repairs_all_hostnames_after_ipv6_is_lost() {
    let home = ConfiguredUser::new().await;
    let names = [HOME, "nas.example.org", "vpn.example.org"];
    home.edit("# my router", "\"nas.example.org\", \"vpn.example.org\",");
    home.edit("confirm = false", "confirm = false\nno_address_grace = \"0s\"");

    let file = home.lab.folder.file("addresses", &format!("{ADDRESS}\n2001:db8::7"));
    let run = format!(
        "run --source file:{} --panel 1 --quorum 1 --allow 203.0.113.0/24,2001:db8::/32",
        file.display()
    );
    let words = home.words(&run.split(' ').collect::<Vec<_>>());
    let (_daemon, mut visitor) = start_web_ui(words, &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)]).await;
    let page = log_in(&mut visitor).await;

    let count = |rtype| names.map(|name| home.lab.cloudflare.contents(ZONE, name, rtype).len());
    wait_for(async || count("AAAA"), |counts| *counts == [1; 3]).await;
    home.lab.folder.file("addresses", ADDRESS);
    visitor.submit(&page, "/check", "").await;

    let button = "Only publish IPv4 for 3 hostnames";
    let problem = wait_for_page(&visitor, button).await;
    let question = visitor.submit(&page, "/name", &fields_of(&problem, button)).await;
    let result = visitor.submit(&page, "/confirm", &question_id(&question)).await;

    result.shows(&["nas.example.org and vpn.example.org: only IPv4 is updated"]);
    assert_eq!([count("A"), count("AAAA")], [[1; 3], [0; 3]]);
    let history = home.run(&["history"]).await.stdout;
    assert_eq!(history.matches("vpn.example.org: only IPv4 is updated").count(), 1, "{history}");
}

#[dynflare_testkit::test]
async fn the_port_check_offers_the_repair_that_the_daemon_knows() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.remove_token(ORG_TOKEN);
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    wait_for_page(&visitor, "Replace the credentials").await;

    let result = visitor.submit(&page, "/reach", &format!("name={HOME}&port=443")).await;
    result.shows(&["DNS record: broken", "Replace the credentials"]);
}

#[dynflare_testkit::test]
async fn the_port_field_only_takes_a_port() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    for port in ["//other.example.net:443", "https://other.example.net", "1://other.example.net:1"]
    {
        let result = visitor.submit(&page, "/reach", &format!("name={HOME}&port={port}")).await;
        result.shows(&["Expected a port from 1 to 65535"]);
    }
}

#[dynflare_testkit::test]
async fn a_block_page_is_no_reason_to_replace_the_credentials() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.fail_all(Some(ScriptedFailure::html(403, "<html>Access denied</html>")));
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    // A later check waits after the refusal, and only repeats its cause.
    let first = wait_for_page(&visitor, "does not come from the API").await;
    let later = visitor.submit(&page, "/check", "").await;
    let findings = visitor.submit(&page, "/doctor", "").await;
    for status in [first, later, findings] {
        status.shows(&["look for a proxy or login page"]);
        assert!(!status.body.contains("Replace the credentials"), "{}", status.body);
    }
}
