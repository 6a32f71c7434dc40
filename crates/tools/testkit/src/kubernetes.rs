//! Runs kubectl, helm and kubernetes-validate to check manifests without a cluster.
//!
//! `cargo xtask test` downloads them.

use crate::downloads;
use crate::harness::TestOutput;
use crate::skipped::note_skipped;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The installed tools.
pub struct KubernetesTools {
    programs: PathBuf,
    validate: PathBuf,
}

impl KubernetesTools {
    /// Finds the tools. Returns `None` if they are not installed, which is an error in CI.
    pub fn find() -> Option<Self> {
        match Self::try_find() {
            Ok(tools) => Some(tools),
            Err(reason) => {
                note_skipped(&format!("cannot check Kubernetes manifests: {reason}"));
                None
            }
        }
    }

    fn try_find() -> Result<Self, String> {
        let validate = downloads::folder("kubernetes-validate")?.join("bin/kubernetes-validate");
        let programs = downloads::folder("kubernetes")?.join("layer");
        Ok(Self { programs, validate })
    }

    /// Runs `kubectl kustomize` for a directory.
    pub fn kustomize(&self, folder: &Path) -> TestOutput {
        TestOutput::of(
            Command::new(self.programs.join("kubectl/kubectl")).arg("kustomize").arg(folder),
        )
    }

    /// Runs a helm command for a chart.
    pub fn helm(&self, words: &[&str], chart: &Path) -> TestOutput {
        let (command, options) = words.split_first().expect("a command of helm");
        let mut helm = Command::new(self.programs.join("helm/helm"));
        TestOutput::of(
            helm.arg(command)
                .args(["home"].iter().filter(|_| *command == "template"))
                .arg(chart)
                .args(options),
        )
    }

    /// Validates manifests with the published schemas. The error contains the problems found.
    pub fn validate(&self, manifests: &str) -> Result<String, String> {
        let mut child = Command::new(&self.validate)
            .args(["--strict", "-"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| error.to_string())?;
        let written =
            child.stdin.take().expect("standard input is piped").write_all(manifests.as_bytes());
        let output = child.wait_with_output().map_err(|error| error.to_string())?;
        let message = [&output.stdout[..], &output.stderr[..]].concat();
        let reported = String::from_utf8_lossy(&message).into_owned();
        if output.status.success() && written.is_ok() { Ok(reported) } else { Err(reported) }
    }
}
