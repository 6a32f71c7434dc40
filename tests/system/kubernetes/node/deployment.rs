//! The steps of the guide for the Deployment. Each continues where the previous one has ended.

use crate::kubernetes::node::guide::span;
use crate::kubernetes::node::home::ClusterHome;
use crate::kubernetes::node::installation::{Choice, Installation, upgrade_both};

pub(super) fn install(home: &ClusterHome) {
    for installation in Installation::both(home) {
        installation.install(&[]);
    }
    for installation in Installation::both(home) {
        installation.wait_until_ready(1);
    }
    home.wait_for_records("home");

    home.change_address();
    home.wait_for_records("home");
}

pub(super) fn go_to_two_replicas_and_back(home: &ClusterHome) {
    upgrade_both(home, &[Choice::TwoReplicas], 2);
    for installation in Installation::both(home) {
        delete_the_leader(&installation);
    }
    home.change_address();
    home.wait_for_records("home");

    // This deletes the chart's ServiceAccount, so the new pod must not ask for it.
    upgrade_both(home, &[], 1);
}

/// Deletes the pod that holds the lease, and waits until another one holds it.
fn delete_the_leader(installation: &Installation) {
    let pods = installation.wait_for_pods(2);
    let leader = wait_for_leader(installation, |name| pods.iter().any(|pod| pod == name));

    installation.succeed(&format!("kubectl delete pod {leader}"));
    let next = wait_for_leader(installation, |name| name != leader);

    let status = format!("kubectl exec {next} -- {}", span("dynflare status"));
    installation.wait_for(&status, |status| status.contains("writes the records"));
}

/// Waits until a pod with a wanted name holds the lease, and returns that name.
fn wait_for_leader(installation: &Installation, is_wanted: impl Fn(&str) -> bool) -> String {
    let pod_of = |holder: &str| holder.split_once('_').map(|(pod, _)| pod.to_owned());

    let command = "kubectl get leases --output 'jsonpath={.items[*].spec.holderIdentity}'";
    let holder =
        installation.wait_for(command, |holder| pod_of(holder).is_some_and(|pod| is_wanted(&pod)));
    pod_of(&holder).expect("the holder is a pod")
}

pub(super) fn discover_an_ingress(home: &ClusterHome) {
    for installation in Installation::both(home) {
        installation.upgrade(&[Choice::Discovery]);

        let zone = installation.zone;
        home.node.succeed(&format!("kubectl create ingress {zone} --rule blog.{zone}/=blog:80"));
    }
    home.wait_for_records("blog");
}

/// Nothing stays in the cluster, and the records stay at the provider.
pub(super) fn uninstall(home: &ClusterHome) {
    for installation in Installation::both(home) {
        installation.uninstall();
    }
    home.node.succeed(span("kubectl delete lease"));

    let kinds = "namespaces,clusterroles,clusterrolebindings,roles,rolebindings,serviceaccounts,\
                 secrets,configmaps,deployments,leases";
    let objects = home.node.succeed(&format!("kubectl get {kinds} --all-namespaces --output name"));
    assert!(!objects.contains("dynflare"), "{objects}");

    home.wait_for_records("home");
    home.wait_for_records("blog");
}
