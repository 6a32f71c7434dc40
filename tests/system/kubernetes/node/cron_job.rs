//! The steps of the guide for the cron job.

use crate::kubernetes::node::home::ClusterHome;
use crate::kubernetes::node::installation::Installation;
use dynflare_testkit::node::KubernetesNode;

/// The job updates the records, and keeps its state file in the volume of its claim.
pub(super) fn install_and_run(home: &ClusterHome) {
    home.change_address();
    for installation in Installation::both(home) {
        create_volume(&home.node, installation.namespace);
        installation.install_cron_job();
        installation.succeed("kubectl create job now --from cronjob/dynflare");
    }

    for installation in Installation::both(home) {
        installation.succeed("kubectl wait job/now --for condition=Complete --timeout 4m");

        let state = home.node.succeed(&format!("cat {}/memory.json", installation.namespace));
        assert!(state.contains(&format!("home.{}", installation.zone)), "{state}");
        assert_eq!(installation.succeed("kubectl get deployments --output name"), "");
    }
    home.wait_for_records("home");
}

/// Stands in for a storage class: offers the folder with the name of a namespace to its claim.
fn create_volume(node: &KubernetesNode, namespace: &str) {
    node.succeed(&format!(
        "mkdir {namespace}
kubectl apply --filename - << END
apiVersion: v1
kind: PersistentVolume
metadata: {{ name: {namespace} }}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {{ storage: 1Gi }}
  claimRef: {{ namespace: {namespace}, name: dynflare }}
  local: {{ path: $PWD/{namespace} }}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{{ matchExpressions: [{{ key: kubernetes.io/os, operator: Exists }}] }}]
END"
    ));
}
