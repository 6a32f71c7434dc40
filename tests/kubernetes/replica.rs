//! Starts replicas of the daemon with the service account of a pod, and follows their output.

use crate::support::lab::Lab;
use dynflare_testkit::api_server::TestCluster;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::signal::{Signal, send_signal};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::mpsc;
use tokio::time::timeout;

/// How long to wait for an expected message on a busy machine.
const PATIENCE: Duration = Duration::from_secs(90);

/// The Role for the lease, as in the manifests for users.
const LEASE_MANIFEST: &str = include_str!("../../etc/kubernetes/base/lease.yaml");

/// Creates a namespace with the service account of the manifests.
pub(crate) fn prepare_namespace(cluster: &TestCluster, namespace: &str) {
    cluster.kubectl(&["create", "namespace", namespace], "");
    cluster.kubectl(&["create", "serviceaccount", "dynflare", "--namespace", namespace], "");
    cluster.kubectl(&["apply", "--namespace", namespace, "--filename", "-"], LEASE_MANIFEST);
}

/// A running replica.
pub(crate) struct Replica {
    pod: String,
    child: Child,
    lines: mpsc::UnboundedReceiver<String>,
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
        let command = cluster.pod_command(namespace, "dynflare");
        let mut child = Command::new(&command[0])
            .args(&command[1..])
            .args([env!("CARGO_BIN_EXE_dynflare"), "run", "--config"])
            .arg(lab.folder.path().join("dynflare.toml"))
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("CLOUDFLARE_API_TOKEN", token)
            .env("STATE_DIRECTORY", state.path())
            .env("DYNFLARE_LEASE", "dynflare-writer")
            .envs(cluster.pod_variables(pod))
            .env("KUBERNETES_SERVICE_PORT", port.to_string())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("the program can be started");
        let (sender, lines) = mpsc::unbounded_channel();
        follow(pod, child.stdout.take().expect("a pipe"), sender.clone());
        follow(pod, child.stderr.take().expect("a pipe"), sender);
        Self { pod: pod.to_owned(), child, lines, state }
    }

    /// Waits for a line that contains `wanted`, and returns it. The lines before it are skipped.
    pub(crate) async fn says(&mut self, wanted: &str) -> String {
        let matching = async {
            while let Some(line) = self.lines.recv().await {
                if line.contains(wanted) {
                    return line;
                }
            }
            panic!("{} has ended without {wanted:?}", self.pod)
        };
        let found = timeout(PATIENCE, matching).await;
        found.unwrap_or_else(|_| panic!("no line of {} contains {wanted:?}", self.pod))
    }

    /// The path of a file in its state directory.
    pub(crate) fn state_file(&self, name: &str) -> PathBuf {
        self.state.path().join(name)
    }

    /// The lines since the last call.
    pub(crate) fn new_lines(&mut self) -> Vec<String> {
        std::iter::from_fn(|| self.lines.try_recv().ok()).collect()
    }

    /// Runs another command with the state directory of this replica, and returns its output and
    /// exit code.
    pub(crate) async fn ask(&self, arguments: &[&str]) -> (String, i32) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_dynflare"));
        let output = command
            .args(arguments)
            .env_clear()
            .env("STATE_DIRECTORY", self.state.path())
            .output()
            .await;
        let output = output.expect("the program can be started");
        let text = [&output.stdout[..], &output.stderr[..]].concat();
        (String::from_utf8(text).expect("UTF-8"), output.status.code().expect("an exit code"))
    }

    pub(crate) fn signal(&self, signal: Signal) {
        send_signal(self.child.id(), signal);
    }

    /// Waits for the end after a signal.
    pub(crate) async fn ended(mut self) {
        let ended = timeout(PATIENCE, self.child.wait()).await;
        ended.expect("the process ends").expect("the process is a child of the test");
    }
}

/// Sends the lines of an output. A test that fails shows those of all its replicas.
#[expect(clippy::print_stdout, reason = "the harness keeps the lines for the report of a failure")]
fn follow(
    pod: &str,
    output: impl AsyncRead + Send + Unpin + 'static,
    sender: mpsc::UnboundedSender<String>,
) {
    let pod = pod.to_owned();
    tokio::spawn(async move {
        let mut lines = BufReader::new(output).lines();
        while let Ok(Some(line)) = lines.next_line().await {
            println!("{pod}: {line}");
            if sender.send(line).is_err() {
                return;
            }
        }
    });
}
