//! The steps of the guide for a pod that does not become ready.

use crate::kubernetes::node::guide::span;
use crate::kubernetes::node::home::{ClusterHome, WILDCARD_DOMAIN};
use crate::kubernetes::node::installation::{Choice, Installation, upgrade_both};
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::lab::LabHost;
use dynflare_testkit::node::KubernetesNode;
use std::net::TcpListener;

pub(super) fn cure_a_wildcard(home: &ClusterHome) {
    home.node.set_search_domain(Some(WILDCARD_DOMAIN));
    let web_server = home.lab.enter(LabHost::HOME, || {
        TcpListener::bind((KubernetesNode::ADDRESS, 443)).expect("the port is free")
    });
    web_server.set_nonblocking(true).expect("a socket can be set up");

    // By default, the pods connect to the address of the wildcard instead of Cloudflare.
    for installation in Installation::both(home) {
        installation.install(&[]);
    }
    for installation in Installation::both(home) {
        installation.wait_until_running();
    }
    wait_until_blocking("a pod connects to the wildcard", || web_server.accept().is_ok());
    assert_eq!(home.cloudflare.log(), []);

    upgrade_both(home, &[Choice::DnsConfig], 1);
    home.wait_for_records("home");

    for installation in Installation::both(home) {
        installation.uninstall();
    }
    home.node.set_search_domain(None);
}

/// The pod is not ready, but its log and its web UI can be read, and it can be replaced.
pub(super) async fn install_with_a_wrong_token(home: &ClusterHome) {
    home.change_address();
    for installation in Installation::both(home) {
        installation.install(&[Choice::WrongToken, Choice::WebUi]);
    }

    for installation in Installation::both(home) {
        assert_is_never_ready(&installation, &installation.wait_for_pods(1)[0]);

        let log = installation.succeed(span("kubectl logs"));
        assert!(log.contains("token"), "{log}");

        let line = installation.line(span("kubectl port-forward"));
        let forwarding = home.node.shell(&format!("exec {line}")).spawn();
        forwarding.says("Forwarding from 127.0.0.1:9153").await;
        let page = home.node.succeed("curl --silent --show-error http://127.0.0.1:9153/");
        assert!(page.contains(&format!("home.{}", installation.zone)), "{page}");
    }

    upgrade_both(home, &[Choice::TwoReplicas], 2);
    home.wait_for_records("home");
}

/// The rolling update leaves the two working pods alone.
pub(super) fn upgrade_to_a_wrong_token(home: &ClusterHome) {
    let working = Installation::both(home).map(|installation| installation.wait_for_pods(2));
    for installation in Installation::both(home) {
        installation.upgrade(&[Choice::TwoReplicas, Choice::WrongToken]);
    }

    for (installation, working) in Installation::both(home).iter().zip(working) {
        let pods = installation.wait_for_pods(3);
        let new = pods.iter().find(|pod| !working.contains(pod)).expect("one pod is new");
        assert_is_never_ready(installation, new);

        let pods = installation.wait_for_pods(3);
        assert!(working.iter().all(|pod| pods.contains(pod)), "{working:?} became {pods:?}");
    }
}

/// Waits for the first failed readiness probe of a pod. A pod that has been ready would still be
/// ready then, because that only ends with the third failure.
#[track_caller]
fn assert_is_never_ready(installation: &Installation, pod: &str) {
    let events = format!("kubectl events --for pod/{pod}");
    installation.wait_for(&events, |rows| rows.contains("Readiness probe failed: not healthy"));

    let row = installation.succeed(&format!("kubectl get pod {pod} --no-headers"));
    let columns: Vec<&str> = row.split_whitespace().collect();
    assert_eq!(columns[1..4], ["0/1", "Running", "0"], "ready, status and restarts of {pod}");
}
