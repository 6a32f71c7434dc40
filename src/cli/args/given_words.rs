//! What a valid command line contains, independent of its command: the general options and the
//! names.

use crate::cli::general_options::CommandOptions;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};
use std::ffi::{OsStr, OsString};

/// The words of a command line.
pub(super) struct GivenWords {
    /// The command with its parents, and with an option that changes what it does.
    pub(super) command: &'static str,
    pub(super) row: &'static CommandOptions,
    pub(super) general_options: Vec<GivenOption>,
    /// The words that are meant as DNS names.
    pub(super) names: Vec<String>,
}

/// A general option on the command line.
pub(super) struct GivenOption {
    pub(super) id: String,
    /// With its dashes.
    pub(super) name: String,
    /// Whether it may be repeated.
    pub(super) is_list: bool,
    /// Whether its values after the command replace others before it.
    pub(super) is_replaced: bool,
}

impl GivenWords {
    /// `before` are the general options before the command. `implied` is the command if it is
    /// another one than in `matches`.
    pub(super) fn new(
        root: &Command,
        matches: &ArgMatches,
        before: Option<&ArgMatches>,
        implied: Option<&str>,
    ) -> Self {
        let mut path = Vec::new();
        let (mut command, mut own) = (root, matches);
        while let Some((name, below)) = own.subcommand() {
            path.push(name);
            command = command.find_subcommand(name).expect("invariant: clap has found it");
            own = below;
        }
        let path = implied.map_or_else(|| path.join(" "), str::to_owned);

        let has_option = |name: &str| {
            command
                .get_arguments()
                .any(|option| option.get_long() == Some(name) && is_given(own, option))
        };
        let (name, row) =
            CommandOptions::find(&path, has_option).expect("invariant: each command has a row");

        let general = root.get_arguments().filter(|option| option.is_global_set());
        let given = general.filter(|option| is_given(matches, option));
        Self {
            command: name,
            row,
            general_options: given
                .map(|option| GivenOption::new(option, matches, before))
                .collect(),
            names: names(command, own, &path),
        }
    }
}

impl GivenOption {
    fn new(option: &Arg, matches: &ArgMatches, before: Option<&ArgMatches>) -> Self {
        let earlier = before.filter(|_| option.get_action().takes_values());
        let earlier = earlier.map(|before| values(before, option)).unwrap_or_default();
        Self {
            id: option.get_id().to_string(),
            name: format!("--{}", option.get_long().unwrap_or_default()),
            is_list: matches!(option.get_action(), ArgAction::Append),
            is_replaced: !values(matches, option).starts_with(&earlier),
        }
    }
}

fn is_given(matches: &ArgMatches, option: &Arg) -> bool {
    matches.value_source(option.get_id().as_str()) == Some(ValueSource::CommandLine)
}

fn values(matches: &ArgMatches, option: &Arg) -> Vec<OsString> {
    matches.get_raw(option.get_id().as_str()).into_iter().flatten().map(OsStr::to_owned).collect()
}

fn names(command: &Command, matches: &ArgMatches, path: &str) -> Vec<String> {
    // The names of a server's accounts are no DNS names.
    let is_name = |argument: &&Arg| {
        let has_name = argument.get_value_names().is_some_and(|names| names == ["NAME"]);
        argument.get_id() == "record"
            || argument.is_positional() && has_name && !path.starts_with("serve account")
    };
    let words = command.get_arguments().filter(is_name).flat_map(|name| values(matches, name));
    words.map(|word| word.to_string_lossy().into_owned()).collect()
}
