//! Platforms that restart between two lists, and then have fewer apps or none.

use super::run_until;
use crate::support::discovery::{lab, names, run_beyond_grace};
use dynflare_testkit::container_host::ContainerHost;
use dynflare_testkit::web_proxies::{WebProxy, WebProxyKind};

const BOTH: [&str; 2] = ["a.example.org", "b.example.org"];

async fn single_runs_only_delete_what_the_same_process_has_listed(kind: WebProxyKind, name: &str) {
    let Some(mut proxy) = WebProxy::start(kind, &BOTH) else { return };
    let (lab, platform) = (lab().await, format!("{name} = \"{}\"", proxy.api()));
    run_until(&lab, &platform, &BOTH).await;
    proxy.restart(&[]);
    let messages = run_beyond_grace(&lab, "home", &platform).await;
    assert!(
        names(&lab) == BOTH && !messages.contains("no longer requests"),
        "{:?}\n{messages}",
        names(&lab)
    );
    proxy.restart(&[BOTH[0], "c.example.org"]);
    run_until(&lab, &platform, &[BOTH[0], BOTH[1], "c.example.org"]).await;
    run_beyond_grace(&lab, "home", &platform).await;
    // The last names are removed without a restart.
    proxy.set_hosts(&[]);
    run_until(&lab, &platform, &BOTH[1..]).await;
}

#[dynflare_testkit::test]
async fn single_runs_notice_a_restart_of_traefik() {
    single_runs_only_delete_what_the_same_process_has_listed(WebProxyKind::Traefik, "traefik")
        .await;
}

#[dynflare_testkit::test]
async fn single_runs_notice_a_restart_of_caddy() {
    single_runs_only_delete_what_the_same_process_has_listed(WebProxyKind::Caddy, "caddy").await;
}

#[dynflare_testkit::test]
async fn single_runs_notice_a_restart_of_podman() {
    let Some(mut host) = ContainerHost::start() else { return };
    let (lab, platform) = (lab().await, format!("docker = \"{}\"", host.address()));
    host.run("a", &[("dynflare.name", BOTH[0])]);
    host.run("b", &[("dynflare.name", BOTH[1])]);
    run_until(&lab, &platform, &BOTH).await;
    host.stop_api();
    host.stop("b");
    host.start_api();
    run_beyond_grace(&lab, "home", &platform).await;
    host.stop("a");
    run_until(&lab, &platform, &BOTH[1..]).await;
}
