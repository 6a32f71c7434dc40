//! Follows the Kubernetes guide on a real node, with the chart and with the manifests.
//!
//! Starting a node is expensive, so each test takes several steps with its node.

mod cron_job;
mod deployment;
mod guide;
mod home;
mod installation;
mod mistakes;

use home::ClusterHome;
use installation::{Choice, Installation, upgrade_both};

#[dynflare_testkit::test(multi_thread)]
async fn the_guide_works_from_the_installation_to_the_removal() {
    let Some(home) = ClusterHome::start() else { return };

    deployment::install(&home);
    deployment::go_to_two_replicas_and_back(&home);
    deployment::discover_an_ingress(&home);
    deployment::uninstall(&home);
    cron_job::install_and_run(&home);
}

#[dynflare_testkit::test(multi_thread)]
async fn dns_config_cures_a_wildcard_and_a_wrong_token_is_never_ready() {
    let Some(home) = ClusterHome::start() else { return };

    mistakes::cure_a_wildcard(&home);
    // These come last, because a kubelet that has just started delays its probes at random.
    mistakes::install_with_a_wrong_token(&home).await;
    mistakes::upgrade_to_a_wrong_token(&home);
}

#[dynflare_testkit::test(multi_thread)]
async fn installations_of_version_0_10_can_be_upgraded() {
    let Some(home) = ClusterHome::start() else { return };

    for (before, after, replicas) in [
        (&[][..], &[][..], 1),
        (&[Choice::TwoReplicas], &[], 1),
        (&[Choice::TwoReplicas], &[Choice::TwoReplicas], 2),
    ] {
        home.change_address();
        for installation in Installation::both(&home) {
            installation.install(&[before, &[Choice::ReleasedFiles]].concat());
        }
        for installation in Installation::both(&home) {
            installation.wait_until_running();
        }
        home.wait_for_records("home");

        home.cloudflare.clear_log();
        upgrade_both(&home, after, replicas);
        assert_eq!(home.cloudflare.writes(), []);

        for installation in Installation::both(&home) {
            installation.uninstall();
        }
    }
}
