//! The notes about words of the command line that have no effect. The command runs anyway.

use crate::cli::args::CliCommand;
use dynflare_config::{AccountSettings, ConfigArguments, Settings};
use dynflare_messages::problem::Problem;
use dynflare_net::text::suggest::quoted_list;
use dynflare_provider::cloudflare::{self, CloudflareCredential};
use itertools::Itertools;

/// What a user may have wanted: the command, the option, and the hint.
const HINTS: [(&str, &str, &str); 4] = [
    ("history", "--record", "to select a hostname, write it after `history`"),
    ("import", "--config", "to name the new file, use `--output`"),
    ("serve init", "--config", "to choose the directory of the files, use `--into`"),
    ("service logs", "--json", "`dynflare history --json` prints the changes and problems"),
];

/// The settings of the vote, with their options.
const VOTE: [(&str, &str); 4] =
    [("pool", "--source"), ("panel", "--panel"), ("quorum", "--quorum"), ("rule", "--rule")];

/// The start of a note about options. `None` if there are none.
fn without_effect(options: &[&str]) -> Option<String> {
    let verb = match options {
        [] => return None,
        [_] => "has",
        _ => "have",
    };
    Some(format!("{} {verb} no effect", quoted_list(options.iter().copied())))
}

/// The note about general options that a command does not use.
pub(super) fn for_unused_options(command: &str, options: &[&str]) -> Option<Problem> {
    let hint = HINTS.iter().find(|(of, option, _)| *of == command && options.contains(option));
    let note = Problem::note(format!("{} on `{command}`", without_effect(options)?));
    Some(note.with_optional_hint(hint.map(|(.., hint)| *hint)))
}

/// The notes about a command's own options that lose against other words.
pub(super) fn for_own_options(command: &CliCommand) -> Vec<String> {
    match command {
        #[cfg(feature = "setup")]
        CliCommand::Add(arguments) => arguments.ignored_words(),
        #[cfg(feature = "setup")]
        CliCommand::Set(arguments) => arguments.ignored_words(),
        #[cfg(feature = "setup")]
        CliCommand::Login(arguments) => arguments.credentials.ignored_words(),
        #[cfg(feature = "setup")]
        CliCommand::Init(arguments) => arguments.ignored_words(),
        #[cfg(feature = "setup")]
        CliCommand::Generate(arguments) => arguments.ignored_words(),
        #[cfg(feature = "serve")]
        CliCommand::Serve(arguments) => arguments.ignored_words(),
        #[cfg(feature = "serve")]
        CliCommand::Demo(arguments) if arguments.at.is_some() && arguments.move_to.is_none() => {
            vec!["`--at` has no effect without `--move-to`".to_owned()]
        }
        _ => Vec::new(),
    }
}

/// The notes about general options that lose against the configuration, for a command that needs
/// the records and their accounts.
pub(super) fn for_settings(arguments: &ConfigArguments, settings: &Settings) -> Vec<Problem> {
    let notes = [unused_vote(arguments, settings), unused_credentials(arguments, settings)];
    notes.into_iter().flatten().map(Problem::note).collect()
}

fn unused_vote(arguments: &ConfigArguments, settings: &Settings) -> Option<String> {
    let has_only_own_sources = !settings.records.is_empty()
        && settings.discovery.is_none()
        && settings.records.iter().all(|record| record.source.is_some());
    if !has_only_own_sources {
        return None;
    }

    let given = VOTE.iter().filter(|(key, _)| arguments.values().any(|(given, _)| given == *key));
    let options = given.map(|(_, option)| *option).collect_vec();
    Some(format!("{}, because each hostname has its own `source`", without_effect(&options)?))
}

fn unused_credentials(arguments: &ConfigArguments, settings: &Settings) -> Option<String> {
    let mut options = arguments.credential_options().collect_vec();
    let account = cloudflare::INFO.id;

    let reason = match settings.accounts.get(account) {
        None => format!("no hostname uses the account `{account}`"),
        Some(AccountSettings::Cloudflare(used)) => {
            let CloudflareCredential::Token(_) = used.credential else { return None };
            options.retain(|option| *option != "--cloudflare-api-token");
            // The configuration has its own note about a complete key beside a token.
            if options.len() > 1 {
                return None;
            }
            "a token is used".to_owned()
        }
        Some(_) => format!("the account `{account}` is at another provider"),
    };
    Some(format!("{}, because {reason}", without_effect(&options)?))
}
