//! Tasks in a configuration whose only hostnames come from discovery.

use crate::support::configured_user::assert_says;
use crate::support::discovery::{lab, single_run};
use crate::support::fake_docker::FakeDocker;

#[dynflare_testkit::test]
async fn add_tries_the_account_that_only_discovery_uses() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    // The account has no table, so the closed port of a proxy takes the place of `base_url`.
    let config = format!(
        "version = 1\nproxy = 'http://127.0.0.1:1'\nconfirm = false\nrouter_events = 'off'\n\
         [discovery]\ndomains = ['example.org']\n{}\n",
        docker.setting()
    );

    let ran = lab.command(&config, &["add", "cloudflare:vpn.example.org"]).run().await;
    assert_says(&ran, "cannot add vpn.example.org with the account `cloudflare`");
}

#[dynflare_testkit::test]
async fn the_hint_for_pausing_an_app_names_an_entry() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    docker.run("web", &[("dynflare.name", "web.example.org")]);
    single_run(&lab, "home", &docker.setting(), &["update"]).await.exits(0);

    let pause = ["set", "web.example.org", "paused=true"];
    let ran = single_run(&lab, "home", &docker.setting(), &pause).await.exits(2);
    assert_says(&ran, "add `cloudflare:web.example.org?paused=true` to `records`");
}
