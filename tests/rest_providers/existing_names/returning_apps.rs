//! An app stops, its record is deleted, and it returns days later.

use super::homelab::{FIRST, Homelab, WEEK};
use super::zone::{HostedZone, PROXIED};

const NO_APPS: [&str; 0] = [];

/// Stops all labelled apps, and lets a week pass with a check at either end.
async fn stop_apps_for_a_week(lab: &Homelab) {
    lab.set_containers(NO_APPS);
    lab.update().await;
    lab.pass_time(WEEK);
    lab.update().await;
}

#[dynflare_testkit::test]
async fn a_direct_app_returns_direct_below_a_proxied_wildcard() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.zone.set(&format!("* A {FIRST}{PROXIED}"));
    lab.settings = "records = ['cloudflare:example.org:A:*']".to_owned();
    lab.set_containers(["game proxied=false", "photos"]);
    lab.run("update", 0).await;

    stop_apps_for_a_week(&lab).await;
    assert_eq!(lab.zone.visit("game"), format!("{FIRST}{PROXIED}"));

    lab.set_containers(["game", "photos"]);
    let output = lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("game"), FIRST);
    assert_eq!(lab.zone.visit("photos"), format!("{FIRST}{PROXIED}"));
    assert_eq!(output.matches("does not use Cloudflare's proxy").count(), 1, "{output}");
}

#[dynflare_testkit::test]
async fn a_direct_app_is_only_remembered_if_the_user_had_a_proxy_at_the_time() {
    for (had_proxy, expected) in [(true, FIRST), (false, "")] {
        let lab = Homelab::new(HostedZone::at_cloudflare().await).await;
        let proxied_site = format!("always A {FIRST}{PROXIED}");
        lab.set_containers(["git"]);
        lab.run("update", 0).await;
        if had_proxy {
            lab.zone.set(&proxied_site);
            lab.run("update", 0).await;
        }

        stop_apps_for_a_week(&lab).await;
        lab.zone.set(&proxied_site);
        lab.update().await;

        lab.set_containers(["git"]);
        lab.run("update", i32::from(!had_proxy)).await;
        assert_eq!(lab.zone.visit("git"), expected);
    }
}

#[dynflare_testkit::test]
async fn an_app_that_had_a_private_address_does_not_return_with_the_hidden_one() {
    let lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.zone.set(&format!("always A {FIRST}{PROXIED}"));
    lab.set_containers(["git source=vpn"]);
    lab.run("update", 0).await;

    stop_apps_for_a_week(&lab).await;
    lab.set_containers(["git"]);
    lab.run("update", 1).await;
    assert_eq!(lab.zone.visit("git"), "");
}

#[dynflare_testkit::test]
async fn a_running_app_whose_record_is_deleted_at_the_provider_gets_it_back_as_it_was() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.set_containers(["game", "photos proxied=true"]);
    lab.show_address();
    lab.run("update", 0).await;

    lab.settings = "records = ['cloudflare:example.org:A:*?proxied=true']".to_owned();
    lab.set_containers(["game", "photos"]);
    lab.run("update", 0).await;

    lab.zone.delete("game");
    lab.zone.delete("photos");
    lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("game"), FIRST);
    assert_eq!(lab.zone.visit("photos"), format!("{FIRST}{PROXIED}"));
}
