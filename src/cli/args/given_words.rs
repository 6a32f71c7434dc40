//! What a valid command line contains, independent of its command: the general options and the
//! names.

use crate::cli::general_options::CommandOptions;
use crate::cli::ignored_words;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};
use dynflare_messages::problem::Problem;
use itertools::Itertools;
use std::ffi::{OsStr, OsString};

/// The words of a command line.
pub(super) struct GivenWords {
    /// The command with its parents, and with an option that changes what it does.
    pub(super) command: &'static str,
    pub(super) row: &'static CommandOptions,
    general_options: Vec<GivenOption>,
    /// The words that are meant as DNS names.
    pub(super) names: Vec<String>,
}

/// A general option on the command line.
struct GivenOption {
    id: String,
    /// With its dashes.
    name: String,
    /// Whether it may be repeated.
    is_list: bool,
    /// Whether its values after the command replace others before it.
    is_replaced: bool,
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

    /// The notes about the general options that are unused, or that lose against others.
    pub(super) fn general_notes(&self, is_at_terminal: bool) -> Vec<Problem> {
        let (mut unused, used): (Vec<_>, Vec<_>) =
            self.general_options.iter().partition(|option| self.row.ignores(&option.id));
        if !is_at_terminal {
            // Without a terminal, `-v` has the effect of showing these notes.
            unused.retain(|option| option.id != "verbose");
        }
        let unused = unused.iter().map(|option| option.name.as_str()).collect_vec();
        let mut notes = Vec::from_iter(ignored_words::for_unused_options(self.command, &unused));

        for option in used.iter().filter(|option| option.is_replaced && !option.is_list) {
            notes.push(Problem::note(format!("`{}` before the command is ignored", option.name)));
        }
        if ["verbose", "quiet"].iter().all(|id| used.iter().any(|option| option.id == *id)) {
            notes.push(Problem::note("`--verbose` has no effect together with `--quiet`"));
        }
        notes
    }

    /// The repeatable options whose values after the command replace those before it, so that they
    /// override an alias. Only `--deny` keeps all.
    pub(super) fn replaced_lists(&self) -> Vec<String> {
        let lists =
            self.general_options.iter().filter(|option| option.is_list && option.id != "deny");
        let replaced = lists.filter(|option| option.is_replaced && self.row.uses(&option.id));
        replaced.map(|option| option.name.clone()).collect()
    }
}

impl GivenOption {
    fn new(option: &Arg, matches: &ArgMatches, before: Option<&ArgMatches>) -> Self {
        let earlier = before.filter(|_| option.get_action().takes_values());
        let earlier = earlier.map_or_default(|before| values(before, option));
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
