//! What the first run must know although the usual listing does not show it.

use super::homelab::{FIRST, Homelab};
use super::zone::{HostedZone, PROXIED};
use crate::store::FakeRecord;

#[dynflare_testkit::test]
async fn a_wildcard_protects_its_sites_in_the_run_that_writes_it() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.show_address();
    lab.zone.set(&format!("*.direct A {FIRST}"));
    lab.zone.set("*.alias CNAME home.example.org");
    let records = [
        "*.new.example.org?proxied=true",
        "*.direct.example.org?proxied=true",
        "home.example.org?proxied=true",
        "*.lan.example.org?source=192.168.1.2",
    ];
    lab.settings = format!("records = {records:?}");
    lab.set_sites(["app.new", "app.direct", "app.alias", "app.lan"]);

    assert!(lab.run("update --dry-run", 0).await.contains(", 1 is left alone\n"));
    let update = lab.run("update", 0).await;
    assert_eq!(update.matches("free certificate does not cover this hostname").count(), 3);
    for host in ["app.new", "app.direct", "app.alias"] {
        assert_eq!(lab.zone.visit(host), format!("{FIRST}{PROXIED}"), "{host}");
    }
    assert_eq!(lab.zone.visit("app.lan"), "192.168.1.2");
    assert_eq!(lab.run("update", 0).await, "");
}

#[dynflare_testkit::test]
async fn a_wildcard_behind_two_aliases_passes_on_its_proxy_without_further_requests() {
    let mut request_counts = Vec::new();
    for target in ["home", "www"] {
        let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
        lab.show_address();
        lab.zone.set(&format!("home A {FIRST}{PROXIED}"));
        lab.zone.set("www CNAME home.example.org");
        lab.zone.set(&format!("* CNAME {target}.example.org"));
        lab.settings.push_str("discovery.take_over = true");
        lab.set_sites(["app"]);

        lab.run("update", 0).await;
        request_counts.push(lab.zone.request_counts());

        // Only a record of its own can still hide the address without the wildcard.
        lab.zone.delete("*");
        assert_eq!(lab.zone.visit("app"), format!("{FIRST}{PROXIED}"), "alias of {target}");
    }
    assert_eq!(request_counts[0], request_counts[1]);
}

#[dynflare_testkit::test]
async fn the_proxy_behind_two_aliases_counts_in_the_run_that_turns_it_on() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.show_address();
    lab.zone.set("www CNAME home.example.org");
    lab.zone.set("* CNAME www.example.org");
    lab.settings = "records = ['home.example.org?proxied=true']\ndiscovery.take_over = true".into();
    lab.set_sites(["app"]);

    lab.run("update", 0).await;
    lab.zone.delete("*");
    assert_eq!(lab.zone.visit("app"), format!("{FIRST}{PROXIED}"));
}

#[dynflare_testkit::test]
async fn only_a_new_wildcard_passes_on_the_proxy_for_new_hostnames() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.zone.set(&format!("*.direct A {FIRST}"));
    let records = ["*.new.example.org?proxied=new", "*.direct.example.org?proxied=new"];
    lab.settings = format!("records = {records:?}");
    lab.set_sites(["app.new", "app.direct"]);

    lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("app.new"), format!("{FIRST}{PROXIED}"));
    assert_eq!(lab.zone.visit("app.direct"), FIRST);
}

#[dynflare_testkit::test]
async fn an_alias_of_route_53_is_left_alone_for_both_families() {
    let mut lab = Homelab::new(HostedZone::at("route53").await).await;
    lab.domains.push_str("?source=wan");
    let HostedZone::Rest(server, _) = &lab.zone else { panic!("Route 53 has a REST API") };
    let alias = FakeRecord { is_foreign: true, ..FakeRecord::address("cdn.example.net") };
    server.state.lock().expect("the mutex is not poisoned").store.insert(alias);
    lab.set_sites(["home"]);

    let update = lab.run("update", 0).await;
    assert!(update.contains("home.example.org at route53: left alone (alias of cdn.example.net"));
    assert_eq!(lab.zone.visit("home"), "cdn.example.net");
}

#[dynflare_testkit::test]
async fn a_new_app_is_refused_if_it_would_reveal_the_address() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.zone.set(&format!("www A {FIRST}{PROXIED}"));
    lab.set_containers(["game"]);

    for command in ["update --dry-run", "update"] {
        let output = lab.run(command, 1).await;
        assert!(output.contains("www.example.org uses Cloudflare's proxy"), "{output}");
    }
    assert_eq!([lab.zone.visit("always"), lab.zone.visit("game")], ["", ""]);

    lab.domains.push_str("?proxied=true");
    lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("game"), format!("{FIRST}{PROXIED}"));
}

/// The hostnames of this test are no apps, but the lab has a provider without comments.
#[dynflare_testkit::test]
async fn only_the_state_shows_that_a_hostname_without_a_mark_may_gain_ipv6() {
    let mut lab = Homelab::new(HostedZone::at("netlify").await).await;
    lab.zone.set(&format!("vpn A {FIRST}"));
    let entries = ["vpn", "new"].map(|host| format!("netlify:{host}.example.org?source=wan"));
    lab.settings = format!("records = {entries:?}");

    lab.set_source("wan", FIRST);
    lab.run("update", 0).await;
    lab.set_source("wan", &format!("{FIRST} 2001:db8::1"));
    lab.run("update", 0).await;

    assert_eq!(lab.zone.visit("vpn"), FIRST);
    assert!(lab.zone.visit("new").contains("2001:db8::1"));
}

#[dynflare_testkit::test]
async fn an_app_does_not_get_a_record_that_is_marked_for_another_server() {
    for (mark, settings) in [
        ("Dynflare: Other", ""),
        ("dynflare: other", ""),
        ("Dynflare: Other", "discovery.take_over = true"),
    ] {
        let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
        let marked = dynflare_testkit::cloudflare::FakeRecord::new("A", "shop.example.org", FIRST)
            .comment(mark);
        lab.zone.cloudflare().add_record("example.org", marked);
        lab.settings.push_str(settings);
        lab.set_sites(["shop"]);

        lab.run("update", 1).await;
        lab.change_address();
        lab.run("update", 1).await;
        assert_eq!(lab.zone.visit("shop"), FIRST, "{mark} {settings}");
    }
}
