//! Apps that stop for a while.

use super::homelab::{FIRST, HOUR, Homelab, SECOND, WEEK};
use super::zone::{HostedZone, PROXIED};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const WARNING: &str = "the record was not updated, because its app has stopped";

/// Stops all apps, so that their records are deleted, and changes the address some time later.
async fn stop_apps(lab: &Homelab, seconds: u64) -> String {
    lab.set_sites([""; 0]);
    lab.set_containers([""; 0]);
    assert!(!lab.run("update", 0).await.contains(WARNING));

    lab.pass_time(seconds);
    lab.change_address();
    lab.run("update", 0).await
}

/// Switches the proxy of a created record by hand, which keeps its mark.
fn switch_proxy(lab: &Homelab, host: &str, proxied: bool) {
    let record = FakeRecord::new("A", &format!("{host}.example.org"), FIRST).comment("dynflare");
    lab.zone.delete(host);
    lab.zone.cloudflare().add_record("example.org", FakeRecord { proxied, ..record });
}

#[dynflare_testkit::test]
async fn an_app_returns_with_the_proxy_that_the_user_has_chosen() {
    let proxied = format!("{SECOND}{PROXIED}");
    for seconds in [HOUR, WEEK] {
        let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
        lab.show_address();
        lab.settings = "records = ['*.apps.example.org?proxied=true']".to_owned();
        lab.set_sites(["git.apps", "shop", "off", "on.apps", "moved"]);
        lab.set_containers(["private.apps source=vpn"]);
        lab.run("update", 0).await;

        for host in ["git.apps", "on.apps"] {
            switch_proxy(&lab, host, false);
        }
        for host in ["shop", "off", "moved"] {
            switch_proxy(&lab, host, true);
        }
        stop_apps(&lab, seconds).await;
        assert_eq!(lab.zone.visit("shop"), "");

        lab.set_sites(["git.apps", "shop", "private.apps"]);
        lab.set_containers(["off proxied=false", "on.apps proxied=true", "moved source=vpn"]);
        let output = lab.run("update", 0).await;
        assert!(output.contains("unlike *.apps.example.org"), "{output}");
        for (host, expected) in [
            ("git.apps", SECOND),
            ("shop", &proxied),
            ("private.apps", &proxied),
            ("off", SECOND),
            ("on.apps", &proxied),
            ("moved", "100.64.0.1"),
        ] {
            assert_eq!(lab.zone.visit(host), expected, "{host} after {seconds} s");
        }
    }
}

/// The site `board` has adopted its record, of which `wiki` is an alias.
async fn with_dashboard() -> Homelab {
    let lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.zone.set(&format!("board A {FIRST}"));
    lab.zone.set("wiki CNAME board.example.org");
    lab.set_sites(["board"]);
    lab
}

#[dynflare_testkit::test]
async fn a_stranded_record_causes_one_notification_whose_advice_repairs_its_aliases() {
    let notifications = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&notifications);
    let receiver = TestHttpServer::http(handler(move |_| {
        counter.fetch_add(1, Ordering::SeqCst);
        async { reply(200, "") }
    }))
    .await;

    let mut lab = with_dashboard().await;
    let pihole = HostedZone::at("pihole").await;
    pihole.set("board A 192.168.1.2");
    lab.domains.push_str(",pihole:example.org?source=192.168.1.2");
    lab.settings = format!(
        "{}\nnotify.webhook = {{ webhook_url = '{}', on = ['refused'] }}",
        pihole.settings(),
        receiver.base()
    );
    assert!(lab.run("update", 0).await.contains("keeps it up to date while the app runs"));

    assert_eq!(stop_apps(&lab, HOUR).await.matches(WARNING).count(), 1);
    assert_eq!(lab.run("update", 0).await, "");
    assert_eq!(notifications.load(Ordering::SeqCst), 1);
    assert_eq!(lab.zone.visit("wiki"), FIRST);

    let status = lab.run("status", 0).await;
    let (_, advice) = status.split_once("dynflare add ").expect("a hint");
    assert!(status.find("dynflare add ") < status.find("delete the record"), "{status}");
    let entries = advice.split('`').next().expect("a command").replace('\'', "");
    lab.run(&format!("add {entries} --yes"), 0).await;
    assert_eq!([lab.zone.visit("wiki"), pihole.visit("board")], [SECOND, "192.168.1.2"]);
}

#[dynflare_testkit::test]
async fn the_daemon_warns_even_if_the_remaining_apps_are_only_aliases() {
    let lab = with_dashboard().await;
    lab.zone.set("always CNAME board.example.org");
    lab.run("update", 0).await;
    lab.set_sites([""; 0]);
    lab.run("update", 0).await;

    let daemon = lab.command("run").spawn();
    daemon.logs("board.example.org A is no longer updated").await;
    lab.change_address();
    lab.run("kick", 0).await;
    daemon.logs(WARNING).await;
}
