//! Starts replicas of the daemon with the service account of a pod, and follows their output.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::api_server::TestCluster;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::signal::Signal;
use std::path::PathBuf;

/// The Role for the lease, as in the manifests for users.
const LEASE_MANIFEST: &str = include_str!("../../../etc/kubernetes/base/lease.yaml");

/// Creates a namespace with the service account of the manifests.
pub(crate) fn prepare_namespace(cluster: &TestCluster, namespace: &str) {
    cluster.kubectl(&["create", "namespace", namespace], "");
    cluster.kubectl(&["create", "serviceaccount", "dynflare", "--namespace", namespace], "");
    cluster.kubectl(&["apply", "--namespace", namespace, "--filename", "-"], LEASE_MANIFEST);
}

/// A running replica.
pub(crate) struct Replica {
    process: TestProcess,
    state: Folder,
}

impl Replica {
    /// Starts a replica in a pod with this name. It uses the configuration `dynflare.toml` of the
    /// lab.
    pub(crate) fn start(lab: &Lab, cluster: &TestCluster, pod: (&str, &str), token: &str) -> Self {
        Self::start_with_port(lab, cluster, pod, token, cluster.port())
    }

    /// Starts a replica that reaches the API server at this port.
    pub(crate) fn start_with_port(
        lab: &Lab,
        cluster: &TestCluster,
        (namespace, pod): (&str, &str),
        token: &str,
        port: u16,
    ) -> Self {
        let state = Folder::new();
        let process = dynflare(["run", "--config"])
            .arg(lab.folder.path().join("dynflare.toml"))
            .env("CLOUDFLARE_API_TOKEN", token)
            .env("STATE_DIRECTORY", state.path())
            .env("DYNFLARE_LEASE", "dynflare-writer")
            .envs(&cluster.pod_variables(pod))
            .env("KUBERNETES_SERVICE_PORT", port.to_string())
            .behind(cluster.pod_command(namespace, "dynflare"))
            .spawn();
        Self { process, state }
    }

    /// Waits for a line that contains `wanted`, and returns it. The lines before it are skipped.
    pub(crate) async fn says(&mut self, wanted: &str) -> String {
        self.process.logs(wanted).await
    }

    /// The path of a file in its state directory.
    pub(crate) fn state_file(&self, name: &str) -> PathBuf {
        self.state.path().join(name)
    }

    /// Runs another command with the state directory of this replica, and returns its output and
    /// exit code.
    pub(crate) async fn ask(&self, arguments: &[&str]) -> (String, i32) {
        let output = dynflare(arguments).env("STATE_DIRECTORY", self.state.path()).run().await;
        (output.text(), output.code)
    }

    pub(crate) fn signal(&self, signal: Signal) {
        self.process.signal(signal);
    }

    /// Waits for the end after a signal.
    pub(crate) async fn ended(mut self) {
        self.process.finish().await;
    }
}
