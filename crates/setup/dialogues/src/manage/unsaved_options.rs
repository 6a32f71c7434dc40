//! Warns about general options that decide what `add` or `set` writes, but that later checks lack.

use crate::manage::EditCommand;
use crate::terminal::{TerminalSession, require_yes};
use dynflare_config::record::is_record_option;
use dynflare_config::{ConfigArguments, RecordSelector, RecordSettings, Settings};
use dynflare_core::record_notation::split_options;
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_messages::problem::Problem;
use dynflare_net::suggest::quoted_list;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A general option, and the setting that lasts.
struct UnsavedOption {
    option: &'static str,
    key: &'static str,
    /// The name of the setting in `dynflare config`.
    row: &'static str,
}

const OPTIONS: [UnsavedOption; 9] = [
    UnsavedOption { option: "--source", key: "pool", row: "pool" },
    UnsavedOption { option: "--panel", key: "panel", row: "panel" },
    UnsavedOption { option: "--quorum", key: "quorum", row: "quorum" },
    UnsavedOption { option: "--rule", key: "rule", row: "rule" },
    UnsavedOption { option: "--allow", key: "allow", row: "allow" },
    UnsavedOption { option: "--deny", key: "deny", row: "deny" },
    UnsavedOption { option: "--privacy", key: "privacy", row: "privacy" },
    UnsavedOption { option: "--owner", key: "owner", row: "owner_mark" },
    UnsavedOption { option: "--ca-file", key: "ca_file", row: "ca_file" },
];

/// The settings for which a record with its own `source` has no use.
const VOTE: [&str; 4] = ["pool", "panel", "quorum", "rule"];

/// What a task writes to DNS.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum TaskWrites {
    /// Its names are paused.
    Nothing,
    /// The addresses from the `source` of its names.
    OwnSources,
    PublicAddress,
}

/// Warns about the options that differ from the configuration, and asks whether to continue.
pub(super) async fn warn(
    command: EditCommand<'_>,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let arguments = &terminal.invocation.arguments;
    let is_given = |option: &&UnsavedOption| arguments.values().any(|(key, _)| key == option.key);
    let mut unsaved: Vec<&UnsavedOption> = OPTIONS.iter().filter(is_given).collect();
    if unsaved.is_empty() || !matches!(command, EditCommand::Add(_) | EditCommand::Set(_)) {
        return Ok(());
    }

    // The command itself reports an invalid configuration.
    let with_options = load(arguments, terminal);
    let saved = load(&arguments.only_file(), terminal);

    let writes = find_writes(command, saved.as_deref());
    let is_unused = |option: &mut &UnsavedOption| match writes {
        TaskWrites::Nothing => true,
        TaskWrites::OwnSources => VOTE.contains(&option.key),
        TaskWrites::PublicAddress => false,
    };
    let unused: Vec<_> = unsaved.extract_if(.., is_unused).collect();
    if !unused.is_empty() {
        let options = quoted_list(unused.iter().map(|unused| unused.option));
        let note = Problem::note(format!("this change does not use {options}"));
        terminal.invocation.note_ignored_word(&note);
    }

    if let (Some(with_options), Some(saved)) = (&with_options, &saved) {
        unsaved.retain(|option| differs(option, arguments, with_options, saved));
    }
    if unsaved.is_empty() {
        return Ok(());
    }

    let options = quoted_list(unsaved.iter().map(|unsaved| unsaved.option));
    let verb = if unsaved.len() == 1 { "is" } else { "are" };
    let warning = format!("{options} {verb} not saved, so later checks may undo this change");
    terminal.output.problem(&Problem::warning(warning).with_hint(hint(&unsaved, arguments)));

    let may_ask = terminal.is_interactive && !command.is_confirmed() && !terminal.is_dry_run();
    if may_ask && with_options.is_some() {
        require_yes("Continue anyway?").await?;
    }
    Ok(())
}

fn load(arguments: &ConfigArguments, terminal: &TerminalSession<'_>) -> Option<Arc<Settings>> {
    ConfigDraft::open(terminal.environment, arguments).ok()?.settings_without_secrets().ok()
}

/// What the command writes for the most demanding of its names.
fn find_writes(command: EditCommand<'_>, saved: Option<&Settings>) -> TaskWrites {
    let (options, names): (Vec<&String>, Vec<&String>) = match command {
        EditCommand::Add(add) => add.names.iter().partition(|word| is_record_option(word)),
        EditCommand::Set(set) => (set.options.iter().collect(), vec![&set.name]),
        _ => return TaskWrites::Nothing,
    };

    let records = saved.into_iter().flat_map(Settings::all_records);
    let by_name = records.into_group_map_by(|record| record.name().as_str());

    let of_name = |name: &String| {
        let selector = RecordSelector::parse(name);
        let mut configured = by_name.get(selector.name.as_str()).cloned().unwrap_or_default();
        configured.retain(|record| selector.selects(record));

        let mut given = split_options(name).1.split('&').collect_vec();
        given.extend(options.iter().map(|word| word.as_str()));
        writes_for_name(&given, &configured)
    };
    names.into_iter().map(of_name).max().unwrap_or(TaskWrites::Nothing)
}

/// The `given` options, such as `paused=true`, replace those of the configured records.
fn writes_for_name(given: &[&str], configured: &[&RecordSettings]) -> TaskWrites {
    let value = |start: &str| given.iter().find_map(|option| option.strip_prefix(start));
    let is_known = !configured.is_empty();

    let is_paused = match value("paused=") {
        Some(value) => value == "true",
        None => is_known && configured.iter().all(|record| record.is_paused),
    };
    let has_source = match value("source=") {
        Some(value) => !value.is_empty(),
        None => is_known && configured.iter().all(|record| record.source.is_some()),
    };

    match (is_paused, has_source) {
        (true, _) => TaskWrites::Nothing,
        (false, true) => TaskWrites::OwnSources,
        (false, false) => TaskWrites::PublicAddress,
    }
}

/// Whether an option has another value than the configuration.
fn differs(
    option: &UnsavedOption,
    arguments: &ConfigArguments,
    with_options: &Settings,
    saved: &Settings,
) -> bool {
    if option.key == "pool" {
        let ids = |settings: &Settings| -> BTreeSet<String> {
            settings.pool.value.iter().map(|source| source.id.clone()).collect()
        };
        // The identifier of a source leaves out the query of its URL.
        let has_query = sources(arguments).iter().any(|url| url.contains('?'));
        return has_query || ids(with_options) != ids(saved);
    }

    let shown = |settings: &Settings| -> BTreeSet<String> {
        let rows = settings.effective().iter().filter(|row| row.name == option.row);
        rows.map(|row| row.value.clone()).collect()
    };
    shown(with_options) != shown(saved)
}

fn sources(arguments: &ConfigArguments) -> &[String] {
    arguments.values().find(|(key, _)| *key == "pool").map_or(&[], |(_, sources)| sources)
}

/// The lasting form of the options.
fn hint(unsaved: &[&UnsavedOption], arguments: &ConfigArguments) -> String {
    let set = |options: &[&UnsavedOption]| {
        let keys = quoted_list(options.iter().map(|option| option.key));
        format!("set {keys} in the configuration")
    };
    if !unsaved.iter().any(|option| option.key == "pool") {
        return format!("{} instead", set(unsaved));
    }

    let source = match sources(arguments) {
        [source] if source.starts_with("interface:") || source.starts_with("static:") => source,
        _ => {
            return format!(
                "{} instead; for only this name, put the source into a table `[sources.TABLE]`, \
                 and write `source=TABLE` after the name",
                set(unsaved)
            );
        }
    };

    // These sources may report a private address.
    let is_needed = |option: &&UnsavedOption| !VOTE.contains(&option.key) && option.key != "allow";
    let others: Vec<_> = unsaved.iter().copied().filter(is_needed).collect();
    let more = if others.is_empty() { String::new() } else { format!(", and {}", set(&others)) };
    format!("write `source={source}` after the name instead{more}")
}
