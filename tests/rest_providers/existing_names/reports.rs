//! What the user reads about existing hostnames, and what a check of them costs.

use super::homelab::{FIRST, Homelab};
use super::zone::HostedZone;
use itertools::Itertools;

const GROUP: &str = "app10.example.org, app11.example.org, app12.example.org and 27 more at \
                     cloudflare: left alone (alias of always.example.org, which Dynflare \
                     updates)\n";

async fn with_thirty_aliases() -> Homelab {
    let lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    let hosts = (10..40).map(|number| format!("app{number}")).collect_vec();
    for host in &hosts {
        lab.zone.set(&format!("{host} CNAME always.example.org"));
    }
    lab.set_sites(hosts);
    lab
}

#[dynflare_testkit::test]
async fn thirty_aliases_make_one_line_that_cron_does_not_repeat() {
    let lab = with_thirty_aliases().await;
    assert!(lab.run("update --dry-run", 0).await.contains(GROUP));
    assert!(lab.run("update", 0).await.contains(GROUP));
    assert_eq!(lab.run("update", 0).await, "");

    let status = lab.run("status", 0).await;
    assert!(status.starts_with("up to date: 1 hostname, 30 left alone") && status.contains(GROUP));

    // Notifications are made from the events of the history.
    let history = lab.run("history", 0).await;
    assert!(history.contains("always.example.org") && !history.contains("app10"));
}

#[dynflare_testkit::test]
async fn the_daemon_logs_aliases_once_and_notices_when_one_is_deleted() {
    let lab = with_thirty_aliases().await;
    let mut daemon = lab.command("run").spawn();

    daemon.says("and app39.example.org at cloudflare: left alone").await;
    assert!(lab.run("status", 0).await.contains(GROUP));

    lab.zone.delete("app10");
    lab.run("kick", 0).await;
    daemon.says("app10.example.org A at cloudflare: created").await;
    daemon.kill();
    assert_eq!(daemon.finish().await.stdout.matches("left alone").count(), 1);
}

#[dynflare_testkit::test]
async fn the_hints_for_a_conflict_keep_the_other_records() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    let pihole = HostedZone::at("pihole").await;
    lab.domains.push_str(",pihole:example.org?source=192.168.1.2");
    lab.settings = pihole.settings();
    lab.zone.set("app A 198.51.100.4");
    lab.zone.set("*.old A 198.51.100.4");
    lab.set_sites(["app", "*.old"]);

    let errors = lab.run("update", 1).await;
    assert!(errors.contains("add `cloudflare:app.example.org` to `exclude`"));
    assert!(errors.contains("add `cloudflare:*.old.example.org?paused=true` to `records`"));

    let plan = lab.command("plan").env("DYNFLARE_DISCOVERY_DOMAINS", &lab.domains);
    let errors = plan.run().await.stderr;
    assert!(errors.contains("set `DYNFLARE_DISCOVERY_TAKE_OVER=true`"));

    lab.settings.push_str("\ndiscovery.exclude = ['cloudflare:app.example.org']");
    lab.settings.push_str("\nrecords = ['cloudflare:*.old.example.org?paused=true']");
    lab.run("update", 0).await;
    assert_eq!([lab.zone.visit("app"), pihole.visit("app")], ["198.51.100.4", "192.168.1.2"]);
    assert!(lab.run("status", 0).await.starts_with("up to date"));
}

#[dynflare_testkit::test]
async fn a_check_of_200_apps_needs_no_request_for_each() {
    // Pi-hole needs a login, its two lists, and a logout.
    for (zone, expected) in
        [(HostedZone::at_cloudflare().await, 1), (HostedZone::at("pihole").await, 4)]
    {
        let lab = Homelab::new(zone).await;
        for number in 0..100 {
            lab.zone.set(&format!("app{number} A {FIRST}"));
            lab.zone.set(&format!("app{} CNAME always.example.org", number + 100));
        }
        lab.set_sites((0..200).map(|number| format!("app{number}")));
        lab.update().await;

        let [before, _] = lab.zone.request_counts();
        lab.update().await;
        assert_eq!(lab.zone.request_counts()[0] - before, expected, "{}", lab.zone.account());
    }
}

#[dynflare_testkit::test]
async fn the_note_about_https_records_counts_every_kind_of_proxy() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.show_address();
    let pihole = HostedZone::at("pihole").await;
    lab.domains.push_str(",pihole:example.org?source=192.168.1.2");
    lab.settings = pihole.settings();

    lab.zone.set(&format!("adopted A {FIRST} proxied"));
    lab.zone.set("alias CNAME adopted.example.org");
    lab.zone.set("direct CNAME always.example.org");
    lab.zone.set("tunnel CNAME tunnel.example.net proxied");
    lab.zone.set(&format!("*.apps A {FIRST} proxied"));
    lab.set_sites(["adopted", "alias", "direct", "new.apps", "tunnel"]);

    let plan = lab.run("update --dry-run", 0).await;
    assert!(plan.contains("proxied like *.apps.example.org"));
    assert!(plan.contains(
        "unable to open adopted.example.org, alias.example.org, new.apps.example.org and \
         tunnel.example.org, because"
    ));
}

#[dynflare_testkit::test]
async fn a_plan_lists_the_changes_of_each_account_together() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    let pihole = HostedZone::at("pihole").await;
    lab.domains.push_str(",pihole:example.org?source=192.168.1.2");
    lab.settings = pihole.settings();
    lab.set_sites(["shop"]);

    let plan = lab.run("update --dry-run", 0).await;
    let accounts = plan.lines().filter_map(|line| line.split_once(" A at ")?.1.split(':').next());
    assert_eq!(accounts.collect_vec(), ["cloudflare", "cloudflare", "pihole", "pihole"]);
}
