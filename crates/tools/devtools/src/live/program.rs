//! Runs the built program with its default settings, and reads its JSON.

use itertools::Itertools;
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// The program, without the configuration, the state and the variables of this machine.
pub(super) struct IsolatedProgram {
    path: PathBuf,
}

impl IsolatedProgram {
    pub(super) fn new(path: &str) -> Result<Self, String> {
        let path =
            fs::canonicalize(path).map_err(|error| format!("cannot find {path}: {error}"))?;
        Ok(Self { path })
    }

    /// Runs a command in a new folder, optionally with a token for Cloudflare. An error contains
    /// neither the arguments nor the output.
    pub(super) fn run(&self, arguments: &[&str], token: Option<&str>) -> Result<Value, String> {
        let run = || {
            let folder = tempfile::tempdir()?;
            let config = folder.path().join("dynflare.toml");
            fs::write(&config, "version = 1\n")?;

            let mut command = Command::new(&self.path);
            command.args(arguments).arg("--json").current_dir(folder.path());
            command.arg("--config").arg(config).arg("--state-dir").arg(folder.path());
            command.env_clear();
            if let Some(token) = token {
                command.env("CLOUDFLARE_API_TOKEN", token);
            }
            command.output()
        };

        let output = run().map_err(|error| format!("cannot run the program: {error}"))?;
        serde_json::from_slice(&output.stdout)
            .map_err(|_| format!("the program printed no JSON ({})", output.status))
    }
}

/// The elements of a JSON array. Any other value has none.
pub(super) fn elements(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

/// Describes a fault in the program's JSON.
pub(super) fn describe_fault(fault: &Value) -> String {
    ["class", "what", "status", "said"].iter().filter_map(|key| fault[key].as_str()).join("; ")
}

/// The value of a variable. GitHub passes a secret that is not set as an empty one.
#[expect(clippy::disallowed_methods, reason = "these variables are not settings of the program")]
pub(super) fn variable(name: &str) -> Option<String> {
    let value = std::env::var(name).ok()?.trim().to_owned();
    (!value.is_empty()).then_some(value)
}
