//! What Dynflare tells the user to do must work when the user does it.

mod invalid_config;
mod mistakes;
mod outside_text;
mod pasted_commands;
mod removed_names;
mod screens;
mod steps;
mod unlisted_names;
mod user;

use regex_lite::Regex;
use std::sync::LazyLock;

/// Fails if the output advises a line of the configuration file, which a container with variables
/// does not have.
#[track_caller]
pub(crate) fn assert_no_file_syntax(output: &str) {
    static FILE_SYNTAX: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"`[a-z_]+\s+=\s|(set|increase|raise)\s+`[a-z_]+`").expect("a pattern")
    });
    assert_eq!(FILE_SYNTAX.find(output).map(|found| found.as_str()), None, "{output}");
}
