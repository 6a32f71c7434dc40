//! Warns if later checks would undo what a command writes, because they have other options.

use crate::manage::EditCommand;
use crate::prompt;
use crate::terminal::{TerminalSession, require_yes};
use dynflare_cli_common::options::OutputFormat;
use dynflare_config::{ConfigArguments, Installation, Origin};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::later_checks::daemon::{DaemonDifference, DaemonOptions};
use dynflare_edit::later_checks::{self, OptionEffect};
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_messages::problem::Problem;
use dynflare_net::text::suggest::quoted_list;
use itertools::Itertools as _;

/// The settings for which a name with its own `source` on this machine has no use.
const REPLACED_BY_SOURCE: [&str; 5] = ["pool", "panel", "quorum", "rule", "allow"];

/// Says what to write instead if the user has probably meant `--source` for one hostname, and has
/// not chosen a vote that fits. The errors that can follow only lead to `--quorum` or `detect`.
pub(super) fn explain_source_option(command: EditCommand<'_>, terminal: &TerminalSession<'_>) {
    let arguments = &terminal.invocation.arguments;
    let load = |arguments: &ConfigArguments| {
        let draft = ConfigDraft::open(terminal.environment, arguments);
        draft.and_then(|draft| draft.settings_without_secrets()).ok()
    };
    let has_fitting_vote = || {
        load(arguments).is_some_and(|settings| {
            let is_chosen = settings.panel.origin != Origin::Default
                || settings.quorum.origin != Origin::Default;
            is_chosen || settings.pool.value.len() > 1
        })
    };

    if matches!(command, EditCommand::Add(_) | EditCommand::Set(_))
        && !given_sources(arguments).is_empty()
        && !has_fitting_vote()
        && load(&arguments.only_file()).is_some()
    {
        let warning = "`--source` replaces the IP lookup services, and is not saved";
        terminal.output.problem(&Problem::warning(warning).with_hint(hint(&["pool"], arguments)));
    }
}

/// Warns about the options without which later checks would not keep the change. Asks whether to
/// continue, unless a running daemon leaves that in doubt.
pub(super) async fn warn(
    command: EditCommand<'_>,
    edit: &PreparedEdit,
    planned: &DnsEffect,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    if !matches!(command, EditCommand::Add(_) | EditCommand::Set(_) | EditCommand::Login(_)) {
        return Ok(());
    }
    let daemon = terminal.wait("asking the daemon", DaemonOptions::ask(edit)).await;
    let effects = later_checks::unsaved_options(edit, planned, &daemon);
    let with_effect = |wanted| {
        effects.iter().filter(|(_, effect)| *effect == wanted).map(|(key, _)| *key).collect_vec()
    };

    let unused = with_effect(OptionEffect::Unused);
    if !unused.is_empty() {
        let note = Problem::note(format!("this change is the same without {}", options(&unused)));
        terminal.invocation.note_ignored_word(&note);
    }

    let unsaved = with_effect(OptionEffect::Contradicted);
    let comparison = daemon.differences(edit, planned, &unsaved);
    let differences = terminal.wait("comparing the change with the daemon", comparison).await;

    if !unsaved.is_empty() {
        let hint = match command {
            EditCommand::Login(_) => format!("{} instead", saving_step(&unsaved)),
            _ => hint(&unsaved, &terminal.invocation.arguments),
        };
        terminal.output.problem(&unsaved_warning(&unsaved, &daemon).with_hint(hint));
    }
    for difference in &differences {
        terminal.output.problem(&daemon_warning(difference));
    }

    // The plan does not show whether a connection has needed the certificates of `ca_file`.
    let needs_option = unsaved.iter().any(|key| *key != "ca_file");
    let checks_lack_option = needs_option && daemon != DaemonOptions::Unknown;
    let is_at_risk = checks_lack_option || !differences.is_empty();
    // A script that a user starts has the terminal too, but often takes the output.
    let is_watched = terminal.is_interactive
        && terminal.invocation.output == OutputFormat::Text
        && prompt::has_whole_terminal();
    if is_at_risk && is_watched && !command.is_confirmed() && !terminal.is_dry_run() {
        require_yes("Continue anyway?").await?;
    }
    Ok(())
}

fn unsaved_warning(keys: &[&str], daemon: &DaemonOptions) -> Problem {
    let options = options(keys);
    let (verb, pronoun) = if keys.len() == 1 { ("is", "it") } else { ("are", "them") };
    let exception = if *daemon == DaemonOptions::Unknown {
        format!(", unless {} has {pronoun}, too", Installation::current().daemon_name())
    } else {
        String::new()
    };
    Problem::warning(format!(
        "{options} {verb} not saved, so later update checks may undo this change{exception}"
    ))
}

fn daemon_warning(difference: &DaemonDifference) -> Problem {
    let daemon = Installation::current().daemon_name();
    let settings = quoted_list(difference.keys.iter().copied());
    let effect = match difference.address {
        Some(address) => format!("it sees {address}, and may undo this change"),
        None => "it may undo this change".to_owned(),
    };

    let message = format!("{daemon} and this command differ in {settings}; {effect}");
    Problem::warning(message).with_hint(format!(
        "give both the same options and environment variables, or set {settings} only in the \
         configuration"
    ))
}

fn given_sources(arguments: &ConfigArguments) -> &[String] {
    arguments.values().find(|(key, _)| *key == "pool").map_or(&[], |(_, sources)| sources)
}

/// The options of the settings with these keys.
fn options(keys: &[&str]) -> String {
    let option = |key: &&str| match *key {
        "pool" => "--source".to_owned(),
        key => format!("--{}", key.replace('_', "-")),
    };
    quoted_list(keys.iter().map(option).collect_vec().iter().map(String::as_str))
}

fn saving_step(keys: &[&str]) -> String {
    format!("set {} in the configuration", quoted_list(keys.iter().copied()))
}

/// The lasting form of the options, for a command with names.
fn hint(unsaved: &[&str], arguments: &ConfigArguments) -> String {
    if !unsaved.contains(&"pool") {
        return format!("{} instead", saving_step(unsaved));
    }

    let source = match given_sources(arguments) {
        [source] if source.starts_with("interface:") || source.starts_with("static:") => source,
        _ => {
            return format!(
                "{} instead; for only this hostname, put the source into a table \
                 `[sources.TABLE]`, and write `source=TABLE` after the hostname",
                saving_step(unsaved)
            );
        }
    };

    let others =
        unsaved.iter().copied().filter(|key| !REPLACED_BY_SOURCE.contains(key)).collect_vec();
    let more =
        if others.is_empty() { String::new() } else { format!(", and {}", saving_step(&others)) };
    format!("write `source={source}` after the hostname instead{more}")
}
