//! Which general options each command uses. Every command accepts all of them, because wrappers
//! pass the same ones to all commands. The help, the reference and the notes about options without
//! an effect come from this table.

/// Groups of options, by their identifiers in clap's definition.
type Groups = &'static [&'static [&'static str]];

const FILES: &[&str] = &["config", "state_dir"];
const DETAIL: &[&str] = &["verbose", "quiet"];
const JSON: &[&str] = &["json"];
const DEBUG: &[&str] = &["debug"];
const RECORDS: &[&str] = &["record", "owner"];
const VOTE: &[&str] = &["source", "privacy", "panel", "quorum", "rule"];
const FILTERS: &[&str] = &["allow", "deny"];
/// A longer `deadline` also extends the time limits of providers.
const NETWORK: &[&str] = &["ca_file", "deadline"];
/// The help never lists these, because variables are safer.
const CREDENTIALS: &[&str] = &["cloudflare_api_token", "cloudflare_email", "cloudflare_api_key"];

/// What a command that runs or describes a round uses.
const ROUND: Groups = &[FILES, DETAIL, DEBUG, JSON, RECORDS, VOTE, FILTERS, NETWORK, CREDENTIALS];
const ROUND_HELP: Groups = &[FILES, DETAIL, DEBUG, JSON, RECORDS, VOTE, FILTERS, NETWORK];

/// What every command that changes the configuration uses.
const TASK: &[&str] = &["config", "state_dir", "dry_run", "json", "verbose"];
const TASK_HELP: Groups = &[&["config", "dry_run", "json"]];
const NETWORK_TASK_HELP: Groups = &[&["config", "dry_run", "json"], DEBUG];
const TASK_REFUSALS: Groups = &[&["record"], CREDENTIALS];

/// The general options of some commands.
pub struct CommandOptions {
    /// Each command with its parents. A row for a command with an option comes before the usual
    /// one.
    pub commands: &'static [&'static str],
    /// The options that can have an effect.
    used: Groups,
    /// Those of them that the help lists. Everyday commands leave the vote to `detect`.
    listed: Groups,
    /// The options that the command itself refuses, or warns about.
    refused: Groups,
}

const fn row(commands: &'static [&'static str], used: Groups, listed: Groups) -> CommandOptions {
    CommandOptions { commands, used, listed, refused: &[] }
}

/// A command that changes the configuration.
const fn task(commands: &'static [&'static str], used: Groups, listed: Groups) -> CommandOptions {
    CommandOptions { commands, used, listed, refused: TASK_REFUSALS }
}

/// The rows of all commands, also of those that this build lacks.
pub const COMMAND_OPTIONS: &[CommandOptions] = &[
    row(
        &["update"],
        &[
            FILES,
            DETAIL,
            JSON,
            RECORDS,
            VOTE,
            FILTERS,
            NETWORK,
            CREDENTIALS,
            &["debug", "dry_run", "print"],
        ],
        &[
            FILES,
            DETAIL,
            DEBUG,
            JSON,
            RECORDS,
            &["source", "privacy", "ca_file", "dry_run", "print"],
        ],
    ),
    row(&["plan", "run", "check"], ROUND, ROUND_HELP),
    row(
        &["config"],
        &[FILES, JSON, RECORDS, VOTE, FILTERS, NETWORK, CREDENTIALS, &["quiet"]],
        &[FILES, JSON, RECORDS, VOTE, FILTERS, NETWORK, &["quiet"]],
    ),
    row(&["doctor --write"], &[FILES, DETAIL, DEBUG, JSON, RECORDS, NETWORK, CREDENTIALS], &[]),
    row(&["doctor"], ROUND, &[FILES, DETAIL, DEBUG, JSON, RECORDS, &["ca_file"]]),
    row(
        &["records"],
        &[FILES, DETAIL, DEBUG, JSON, NETWORK, CREDENTIALS, &["record", "print"]],
        &[FILES, DETAIL, DEBUG, JSON, &["record", "ca_file"]],
    ),
    // With `privacy`, the records and their accounts decide which services are in the pool.
    row(
        &["detect"],
        &[FILES, DETAIL, DEBUG, JSON, VOTE, FILTERS, NETWORK, CREDENTIALS, &["record"]],
        &[FILES, DETAIL, DEBUG, JSON, VOTE, FILTERS, NETWORK],
    ),
    row(
        &["sources"],
        &[FILES, JSON, VOTE, CREDENTIALS, &["record", "quiet"]],
        &[FILES, JSON, VOTE, &["quiet"]],
    ),
    // Without a daemon, only the arguments list the records of a crontab.
    row(&["status"], &[FILES, DETAIL, JSON, &["record"]], &[FILES, DETAIL, JSON]),
    row(&["history"], &[FILES, DETAIL, JSON], &[FILES, DETAIL, JSON]),
    row(&["kick"], &[FILES, JSON], &[FILES, JSON]),
    task(
        &["init"],
        &[TASK, DEBUG, VOTE, FILTERS, NETWORK, &["owner"]],
        &[FILES, DEBUG, &["privacy", "ca_file", "dry_run", "json", "verbose"]],
    ),
    // `remove` detects the address to recognize a value that the state lacks, and to keep a proxy.
    task(
        &["add", "set", "remove", "login"],
        &[TASK, DEBUG, VOTE, FILTERS, NETWORK, &["owner"]],
        NETWORK_TASK_HELP,
    ),
    task(&["notify add"], &[TASK, DEBUG, &["ca_file"]], NETWORK_TASK_HELP),
    task(&["page", "notify remove"], &[TASK], TASK_HELP),
    row(&["notify list"], &[FILES, JSON, &["quiet"]], &[JSON, &["config"]]),
    row(&["notify test"], &[FILES, DETAIL, DEBUG, JSON, &["ca_file"]], &[DEBUG, JSON, &["config"]]),
    row(
        &["service install"],
        &[FILES, DETAIL, JSON, RECORDS, VOTE, FILTERS, NETWORK, CREDENTIALS, &["debug", "dry_run"]],
        TASK_HELP,
    ),
    row(&["service uninstall --purge"], &[JSON, &["dry_run", "config"]], &[]),
    row(&["service uninstall", "service upgrade"], &[JSON, &["dry_run"]], &[JSON, &["dry_run"]]),
    row(&["service status"], &[DETAIL, JSON], &[JSON]),
    row(&["service logs", "service repair"], &[], &[]),
    CommandOptions {
        refused: &[RECORDS, VOTE, FILTERS, NETWORK, CREDENTIALS, &["state_dir"]],
        ..row(&["generate"], &[JSON, &["config"]], &[JSON, &["config"]])
    },
    row(&["serve --echo", "serve --new-key", "serve init"], &[JSON], &[JSON]),
    row(
        &["serve"],
        &[FILES, DETAIL, DEBUG, JSON, FILTERS, NETWORK, CREDENTIALS, &["owner"]],
        &[FILES, DETAIL, DEBUG, JSON],
    ),
    row(&["serve account add"], &[JSON, &["config", "ca_file"]], &[JSON, &["config"]]),
    row(
        &["serve account list", "serve account remove"],
        &[FILES, JSON, &["ca_file", "quiet"]],
        &[FILES, JSON, &["quiet"]],
    ),
    row(&["demo"], &[DEBUG, JSON], &[DEBUG, JSON]),
    row(&["import", "providers", "completions", "man"], &[JSON], &[JSON]),
];

impl CommandOptions {
    /// The row of a command. `has_option` says whether one of its own options is given.
    pub(super) fn find(
        path: &str,
        has_option: impl Fn(&str) -> bool,
    ) -> Option<(&'static str, &'static Self)> {
        let applies = |command: &str| match command.split_once(" --") {
            Some((start, option)) => start == path && has_option(option),
            None => command == path,
        };
        COMMAND_OPTIONS.iter().find_map(|row| {
            row.commands.iter().find(|command| applies(command)).map(|command| (*command, row))
        })
    }

    /// Whether the option with this identifier can have an effect.
    pub fn uses(&self, option: &str) -> bool {
        contains(self.used, option)
    }

    /// Whether the command would accept the option without an effect and without a word.
    pub(super) fn ignores(&self, option: &str) -> bool {
        !self.uses(option) && !contains(self.refused, option)
    }
}

/// Whether the help of a command lists an option, for itself or for one of its commands.
pub(super) fn is_listed(path: &str, option: &str) -> bool {
    let is_below = |command: &&str| {
        command.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    let mut rows = COMMAND_OPTIONS.iter().filter(|row| row.commands.iter().any(is_below));
    rows.any(|row| contains(row.listed, option))
}

fn contains(groups: Groups, option: &str) -> bool {
    groups.iter().any(|group| group.contains(&option))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::clap_command;

    #[test]
    fn the_table_and_the_definition_have_the_same_options() {
        let definition = clap_command();
        let general = definition.get_arguments().filter(|argument| argument.is_global_set());
        let general: Vec<&str> = general.map(|argument| argument.get_id().as_str()).collect();

        for option in &general {
            assert!(COMMAND_OPTIONS.iter().any(|row| row.uses(option)), "no command uses {option}");
        }
        for CommandOptions { commands, used, listed, refused } in COMMAND_OPTIONS {
            for option in [used.concat(), refused.concat()].concat() {
                assert!(general.contains(&option), "{commands:?}: unknown option {option}");
            }
            for option in listed.concat() {
                assert!(contains(used, option), "{commands:?} lists {option} without using it");
            }
        }
    }
}
