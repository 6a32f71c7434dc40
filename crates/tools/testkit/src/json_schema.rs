//! Validates JSON with Ajv, which is a dependency of Prism.

use crate::skipped::note_skipped;
use crate::{downloads, prism};
use serde_json::{Value, json};
use std::io::Write;
use std::process::{Command, Stdio};

/// Compiles a schema and prints the errors of each instance, or `null`.
const SCRIPT: &str = "
const Ajv = require('ajv');
const input = JSON.parse(require('fs').readFileSync(0, 'utf8'));
const check = new (Ajv.default || Ajv)({ strict: false, allErrors: false }).compile(input.schema);
console.log(JSON.stringify(input.instances.map(one => check(one) ? null : \
JSON.stringify(check.errors))));
";

/// The errors of each instance for a schema (draft 7).
///
/// Returns `None` if Ajv cannot run, which is an error in CI.
pub fn judge(schema: &Value, instances: &[Value]) -> Option<Vec<Option<String>>> {
    match try_judge(schema, instances) {
        Ok(errors) => Some(errors),
        Err(reason) => {
            note_skipped(&format!("cannot check JSON Schemas with Ajv: {reason}"));
            None
        }
    }
}

fn try_judge(schema: &Value, instances: &[Value]) -> Result<Vec<Option<String>>, String> {
    let modules = prism::modules()?;
    let text = |error: std::io::Error| error.to_string();
    let mut child = Command::new(downloads::node())
        .args(["-e", SCRIPT])
        .env("NODE_PATH", modules)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(text)?;
    let input = json!({ "schema": schema, "instances": instances }).to_string();
    child
        .stdin
        .take()
        .expect("standard input is piped")
        .write_all(input.as_bytes())
        .map_err(text)?;
    let output = child.wait_with_output().map_err(text)?;
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into_owned());
    }
    serde_json::from_slice(&output.stdout).map_err(|error| error.to_string())
}
