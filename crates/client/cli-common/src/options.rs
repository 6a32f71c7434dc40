//! The options that all commands have.

use dynflare_config::ConfigArguments;
use dynflare_messages::problem::Problem;
use dynflare_report::human::DetailLevel;

/// The options that all commands have.
#[derive(Clone, Debug)]
pub struct Invocation {
    /// The arguments that are part of the configuration.
    pub arguments: ConfigArguments,
    /// Whether to apply changes.
    pub steps: StepMode,
    /// The output format.
    pub output: OutputFormat,
    /// The amount of output.
    pub detail: DetailLevel,
    /// Whether `--debug` is given.
    pub shows_requests: bool,
    /// The names and aliases of all commands of this build.
    pub command_names: Vec<String>,
    /// The notes about the words that have no effect with any configuration.
    pub ignored_words: Vec<Problem>,
    /// Whether such notes are shown. Wrappers and cron jobs pass the same options to all commands,
    /// so they get none.
    pub shows_ignored_words: bool,
}

/// Whether to apply changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepMode {
    /// Apply them.
    Apply,
    /// Only show them (`--dry-run`).
    Show,
}

/// The output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputFormat {
    /// Text for the user.
    Text,
    /// One JSON value on standard output (`--json`).
    Json,
}
