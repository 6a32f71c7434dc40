//! Warns about general options that decide what `add` or `set` writes, but that later checks lack.

use crate::manage::EditCommand;
use crate::terminal::{TerminalSession, require_yes};
use dynflare_config::{ConfigArguments, Settings};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_messages::problem::Problem;
use dynflare_net::suggest::quoted_list;
use std::sync::Arc;

/// A general option, and the setting that lasts.
struct UnsavedOption {
    option: &'static str,
    key: &'static str,
    /// The name of the setting in `dynflare config`.
    row: &'static str,
    /// Whether a record with `source` has no use for it.
    is_for_pool: bool,
}

const OPTIONS: [UnsavedOption; 9] = [
    UnsavedOption { option: "--source", key: "pool", row: "pool", is_for_pool: true },
    UnsavedOption { option: "--panel", key: "panel", row: "panel", is_for_pool: true },
    UnsavedOption { option: "--quorum", key: "quorum", row: "quorum", is_for_pool: true },
    UnsavedOption { option: "--rule", key: "rule", row: "rule", is_for_pool: true },
    UnsavedOption { option: "--allow", key: "allow", row: "allow", is_for_pool: true },
    UnsavedOption { option: "--deny", key: "deny", row: "deny", is_for_pool: false },
    UnsavedOption { option: "--privacy", key: "privacy", row: "privacy", is_for_pool: false },
    UnsavedOption { option: "--owner", key: "owner", row: "owner_mark", is_for_pool: false },
    UnsavedOption { option: "--ca-file", key: "ca_file", row: "ca_file", is_for_pool: false },
];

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
    if let (Some(with_options), Some(saved)) = (&with_options, &saved) {
        unsaved.retain(|option| values(with_options, option.row) != values(saved, option.row));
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

fn values<'s>(settings: &'s Settings, name: &str) -> Vec<&'s str> {
    let rows = settings.effective().iter().filter(|row| row.name == name);
    rows.map(|row| row.value.as_str()).collect()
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

    // Other sources can contain a secret, and need a table of their own.
    let sources = arguments.values().find(|(key, _)| *key == "pool").map(|(_, sources)| sources);
    let source = match sources {
        Some([source]) if source.starts_with("interface:") => source,
        _ => return format!("{} instead, or write `source=…` after the name", set(unsaved)),
    };

    let others: Vec<_> = unsaved.iter().copied().filter(|option| !option.is_for_pool).collect();
    let more = if others.is_empty() { String::new() } else { format!(", and {}", set(&others)) };
    format!("write `source={source}` after the name instead{more}")
}
