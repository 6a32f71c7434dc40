//! Home Assistant and Kubernetes run the same image as Docker, but their users take other steps.

use crate::support::configured_user::{ConfiguredUser, ORG_TOKEN, assert_says};
use crate::support::program::dynflare;
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
use dynflare_testkit::harness::wait_for;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

const HOME_ASSISTANT: [(&str, &str); 2] =
    [("DYNFLARE_IN_CONTAINER", "home-assistant"), ("DYNFLARE_PAGE_PASSWORD", PASSWORD)];
const POD: [(&str, &str); 2] =
    [("DYNFLARE_IN_CONTAINER", "true"), ("KUBERNETES_SERVICE_HOST", "127.0.0.1")];

#[dynflare_testkit::test]
async fn home_assistant_says_that_its_configuration_tab_replaces_the_hostnames_of_the_web_ui() {
    let home = ConfiguredUser::new().await;
    home.run_with(&["update", "--record=cloudflare:auto:A:old.example.org"], &HOME_ASSISTANT)
        .await
        .exits(0);

    let words = home.words(&["run", "--record=nas.example.org"]);
    let (daemon, mut visitor) = start_web_ui(words, &HOME_ASSISTANT).await;
    daemon.warns("home.example.org A is no longer updated").await;

    visitor.get("/login").await.shows(&["a new password on the app"]);
    log_in(&mut visitor).await;
    let load = async || visitor.send("GET", "/", "", "").await;
    let page = wait_for(load, |page| page.body.contains("Last check")).await;
    page.shows(&["1 hostname is no longer updated", "remove all hostnames there"]);
    visitor.get("/add").await.shows(&["Configuration tab has hostnames"]);
}

#[dynflare_testkit::test]
async fn home_assistant_names_the_hostnames_that_are_missing_after_a_switch_to_the_web_ui() {
    let home = ConfiguredUser::new().await;
    home.run_with(&["update", "--record=cloudflare:auto:A:nas.example.org"], &HOME_ASSISTANT)
        .await
        .exits(0);

    let (daemon, _) = start_web_ui(home.words(&["run"]), &HOME_ASSISTANT).await;
    daemon.warns("nas.example.org A is no longer updated").await;
}

#[dynflare_testkit::test]
async fn a_pod_gets_the_hints_for_kubernetes() {
    let home = ConfiguredUser::new().await;
    fs::set_permissions(home.path("token"), Permissions::from_mode(0o644)).expect("a file");
    let pod = [
        ("DYNFLARE_IN_CONTAINER", "true"),
        ("KUBERNETES_SERVICE_HOST", "127.0.0.1"),
        ("RECORDS", "home.example.org"),
    ];

    assert_says(&home.run_with(&["check"], &pod).await, "`defaultMode: 0440`");
    let added = home.run_with(&["add", "nas.example.org"], &pod).await;
    assert_says(&added, "change RECORDS in your manifests");
}

#[dynflare_testkit::test]
async fn a_pod_that_cannot_change_its_configuration_is_told_to_change_the_secret() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.remove_token(ORG_TOKEN);
    // The web UI and `login` can change a configuration in a volume.
    assert_says(&home.run_with(&["update"], &POD).await, " login cloudflare");

    fs::set_permissions(home.path("dynflare.toml"), Permissions::from_mode(0o444)).expect("a file");
    let refused = home.run_with(&["update"], &POD).await;

    assert_says(&refused, "hint: to replace the credentials, change the pod's Secret");
    assert!(!refused.stderr.contains(" login "), "{refused:?}");
}

#[dynflare_testkit::test]
async fn each_platform_has_its_own_way_to_the_log() {
    for (variables, expected) in [
        (&POD[..1], "`docker logs`"),
        (&POD[..], "`kubectl logs`"),
        (&HOME_ASSISTANT[..1], "Log tabs in Home Assistant"),
    ] {
        assert_says(&dynflare(["service", "logs"]).envs(variables).run().await.exits(1), expected);
    }
}
