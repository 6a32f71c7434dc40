//! Installs Dynflare with the commands of the guide, and edits the files as the guide says.
//!
//! The chart and the manifests use different namespaces and zones. A test can therefore take each
//! step with both, and only waits once.

use crate::kubernetes::node::guide::{block, span};
use crate::kubernetes::node::home::{ClusterHome, ZONES};
use crate::support::lab::TOKEN;
use dynflare_testkit::node::{DYNFLARE_IMAGE, KubernetesNode};
use std::fs;

/// The files of version 0.10 that have changed since.
const RELEASED: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/kubernetes/released/0.10");

/// The folder of the guide.
const MANIFESTS: &str = "dynflare-kubernetes";

/// Shows the status without a password.
const WEB_UI: &str = "version = 1\nlisten = [\"127.0.0.1:9153\"]";

/// How an installation differs from the first one of the guide.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Choice {
    Discovery,
    DnsConfig,
    ReleasedFiles,
    TwoReplicas,
    WebUi,
    WrongToken,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Method {
    Chart,
    Manifests,
}

pub(super) struct Installation<'a> {
    node: &'a KubernetesNode,
    method: Method,
    pub(super) namespace: &'static str,
    pub(super) zone: &'static str,
}

impl<'a> Installation<'a> {
    /// The installation with the chart, and the one with the manifests.
    pub(super) fn both(home: &'a ClusterHome) -> [Self; 2] {
        let node = &home.node;
        [
            Self { node, method: Method::Chart, namespace: "default", zone: ZONES[0] },
            Self { node, method: Method::Manifests, namespace: "dynflare", zone: ZONES[1] },
        ]
    }

    pub(super) fn install(&self, choices: &[Choice]) {
        match self.method {
            Method::Chart => self.run_helm(block("helm install"), choices),
            Method::Manifests => self.apply_manifests(choices),
        }
    }

    /// Replaces all earlier choices.
    pub(super) fn upgrade(&self, choices: &[Choice]) {
        match self.method {
            Method::Chart => self.run_helm(span("helm upgrade"), choices),
            Method::Manifests => self.apply_manifests(choices),
        }
    }

    /// Installs the cron job with its volume claim.
    pub(super) fn install_cron_job(&self) {
        match self.method {
            Method::Chart => self.run_helm(block("kind=cronjob"), &[]),
            Method::Manifests => {
                let kustomization = span("etc/kubernetes/cronjob/kustomization.yaml");
                self.fill_in("etc/kubernetes/base", &[]);
                self.set_image("etc/kubernetes/cronjob/cronjob.yaml");
                self.uncomment(kustomization, &["  - claim.yaml", "  - path: use-claim.yaml"]);
                self.node.succeed("kubectl apply -k etc/kubernetes/cronjob");
            }
        }
    }

    /// Uninstalls Dynflare, and waits until its pods have ended.
    pub(super) fn uninstall(&self) {
        self.node.succeed(match self.method {
            Method::Chart => span("helm uninstall"),
            Method::Manifests => span("kubectl delete -k"),
        });
        self.wait_for_pods(0);
    }

    /// The command line with this installation's namespace.
    pub(super) fn line(&self, command: &str) -> String {
        command.replacen("kubectl", &format!("kubectl --namespace {}", self.namespace), 1)
    }

    /// Runs a `kubectl` command in this installation's namespace.
    #[track_caller]
    pub(super) fn succeed(&self, command: &str) -> String {
        self.node.succeed(&self.line(command))
    }

    /// Repeats a `kubectl` command until it has the wanted output, and returns that.
    #[track_caller]
    pub(super) fn wait_for(&self, command: &str, is_wanted: impl Fn(&str) -> bool) -> String {
        self.node.wait_for(&self.line(command), is_wanted)
    }

    /// Waits until a pod has started, whether it is ready or not.
    pub(super) fn wait_until_running(&self) {
        self.wait_for("kubectl get pods", |rows| rows.contains("Running"));
    }

    /// Waits until this number of pods is ready, and those of earlier revisions have ended.
    pub(super) fn wait_until_ready(&self, replicas: usize) {
        self.succeed("kubectl rollout status deployment/dynflare --timeout 4m");
        self.wait_for_pods(replicas);
    }

    /// Waits until exactly this number of pods exists, and returns their names.
    pub(super) fn wait_for_pods(&self, count: usize) -> Vec<String> {
        let list = "kubectl get pods --output 'jsonpath={.items[*].metadata.name}'";
        let names = self.wait_for(list, |names| names.split_whitespace().count() == count);
        names.split_whitespace().map(str::to_owned).collect()
    }

    fn run_helm(&self, command: &str, choices: &[Choice]) {
        let example = block("registry.example.org");
        let mut values = format!("{example}\n").replace("YOUR_TOKEN", token(choices));
        let mut command = command.to_owned();

        for choice in choices {
            match choice {
                Choice::Discovery => {
                    let table = indented(block("[discovery]"));
                    values = replaced(&values, "\nsecrets:", &format!("\n  {table}\nsecrets:"));
                    command = format!("{command} {}", span("--set discovery"));
                }
                Choice::DnsConfig => values.push_str(block("dnsConfig:")),
                Choice::ReleasedFiles => {
                    let chart = format!("'{RELEASED}/chart'");
                    command = replaced(&command, "etc/helm/dynflare", &chart);
                }
                Choice::TwoReplicas => command = format!("{command} {}", span("--set replicas")),
                Choice::WebUi => values = replaced(&values, "version = 1", &indented(WEB_UI)),
                Choice::WrongToken => {}
            }
        }

        self.edit("values.yaml", |_| values);
        self.node.succeed(&command);
    }

    fn apply_manifests(&self, choices: &[Choice]) {
        self.node.succeed(&format!("rm -rf {MANIFESTS}; {}", block("dynflare generate")));
        self.fill_in(MANIFESTS, choices);

        let config = format!("{MANIFESTS}/dynflare.toml");
        let deployment = format!("{MANIFESTS}/deployment.yaml");
        let kustomization = format!("{MANIFESTS}/kustomization.yaml");
        let replica_lines = ["  - lease.yaml", "patches:", "  - path: replicas.yaml"];
        for choice in choices {
            match choice {
                Choice::Discovery => {
                    let table = replaced(block("[discovery]"), "example.org", self.zone);
                    self.edit(&config, |text| format!("{text}\n{table}\n"));
                    self.uncomment(&kustomization, &["  - discovery.yaml"]);
                    self.uncomment(&kustomization, &replica_lines);
                }
                Choice::DnsConfig => self.uncomment(&deployment, &["dnsConfig:"]),
                Choice::ReleasedFiles => {
                    self.node.succeed(&format!("cp '{RELEASED}/deployment.yaml' {deployment}"));
                }
                Choice::TwoReplicas => self.uncomment(&kustomization, &replica_lines),
                Choice::WebUi => self.edit(&config, |text| replaced(text, "version = 1", WEB_UI)),
                Choice::WrongToken => {}
            }
        }

        self.set_image(&deployment);
        self.node.succeed(span("kubectl apply -k"));
    }

    /// Sets the hostname and the token in a folder of manifests.
    fn fill_in(&self, folder: &str, choices: &[Choice]) {
        let config = format!("{folder}/dynflare.toml");
        self.edit(&config, |text| replaced(text, "example.org", self.zone));
        self.edit(&format!("{folder}/cloudflare-token"), |_| format!("{}\n", token(choices)));
    }

    fn set_image(&self, file: &str) {
        self.node.succeed(&format!("sed -i 's|image: .*|image: {DYNFLARE_IMAGE}|' {file}"));
    }

    fn uncomment(&self, file: &str, lines: &[&str]) {
        for line in lines {
            self.edit(file, |text| replaced(text, &format!("#{line}"), line));
        }
    }

    /// Changes or creates a file in the user's folder.
    fn edit(&self, file: &str, change: impl FnOnce(&str) -> String) {
        let path = self.node.folder().join(file);
        let text = fs::read_to_string(&path).unwrap_or_default();
        fs::write(&path, change(&text)).expect("the file can be written");
    }
}

/// Upgrades both installations, and waits until each has this number of ready pods.
pub(super) fn upgrade_both(home: &ClusterHome, choices: &[Choice], replicas: usize) {
    for installation in Installation::both(home) {
        installation.upgrade(choices);
    }
    for installation in Installation::both(home) {
        installation.wait_until_ready(replicas);
    }
}

fn token(choices: &[Choice]) -> &'static str {
    const UNKNOWN: &str = "cfut_unknownTokenOfTheTests0123456789abcdefghijklmnop";
    if choices.contains(&Choice::WrongToken) { UNKNOWN } else { TOKEN }
}

/// Indents all lines but the first, for the configuration in `values.yaml`.
fn indented(text: &str) -> String {
    text.replace('\n', "\n  ")
}

/// Replaces a part of a text, which must exist.
#[track_caller]
fn replaced(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "there is no {old:?} in {text}");
    text.replace(old, new)
}
