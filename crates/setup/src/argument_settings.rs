//! Turns the settings on the command line into settings of a configuration file.

use dynflare_config::{ConfigArguments, ConfigEditor};
use std::path::absolute;
use toml_edit::Value;

/// Writes the settings among the arguments to a file.
pub(crate) fn set_arguments(file: &mut ConfigEditor, arguments: &ConfigArguments) {
    for (key, values) in arguments.values() {
        let Some(last) = values.last() else { continue };
        let value: Value = match (key, last.parse::<u32>()) {
            ("pool", _) => values.iter().collect(),
            ("ca_file", _) => values.iter().map(|path| absolute_path(path)).collect(),
            ("allow" | "deny", _) => {
                values.iter().flat_map(|value| value.split(',')).map(str::trim).collect()
            }
            ("state_dir", _) => absolute_path(last).into(),
            ("panel" | "quorum", Ok(number)) => i64::from(number).into(),
            _ => last.into(),
        };
        file.set(&[key], value);
    }
}

/// The absolute path, which is valid in every working directory.
fn absolute_path(path: &str) -> String {
    absolute(path).map_or_else(|_| path.to_owned(), |path| path.display().to_string())
}
