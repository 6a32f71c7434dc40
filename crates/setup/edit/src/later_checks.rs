//! A user can pass an option to a single command, as in `dynflare add NAME --quorum 1`. The option
//! is not saved, so the daemon's next check runs without it, and may undo what the command has just
//! written. This module finds out whether that will happen, so that the user gets a warning.
//!
//! The answer follows from the plan. A second round with their settings would be more exact, but
//! it would ask the services that `--source` or `--privacy` are meant to avoid.

pub mod daemon;
mod effect;
mod facts;
mod planned_record;

use crate::draft::ConfigDraft;
use crate::later_checks::daemon::DaemonOptions;
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use dynflare_config::{DecidingValues, SecretsToRead, load_text};
pub use effect::OptionEffect;
use effect::{DecidingOption, effect};
use strum::VariantArray;

/// The effect of each option that neither the configuration nor a running daemon has, by the key
/// of its setting.
pub fn unsaved_options(
    edit: &PreparedEdit,
    planned: &DnsEffect,
    daemon: &DaemonOptions,
) -> Vec<(&'static str, OptionEffect)> {
    let mut options = given_options(&edit.draft);
    if options.is_empty() {
        return Vec::new();
    }
    let Ok(given) = edit.draft.settings_without_secrets() else { return Vec::new() };

    let given_values = given.deciding_values();
    if let Some(of_daemon) = daemon.values() {
        keep_different(&mut options, &given_values, of_daemon);
    }

    let mut only_file = edit.draft.clone();
    only_file.arguments = edit.draft.arguments.only_file();
    let Ok((saved, _)) = only_file.load(SecretsToRead::None) else {
        return effects_of_required(&options, &only_file);
    };
    keep_different(&mut options, &given_values, &saved.deciding_values());

    let records = facts::of_plan(edit, planned, &given, &saved);
    let worst_effect = |option| {
        let effects = records.iter().map(|facts| effect(option, *facts));
        effects.max().unwrap_or(OptionEffect::Unused)
    };
    options.into_iter().map(|option| (option.key(), worst_effect(option))).collect()
}

fn given_options(draft: &ConfigDraft) -> Vec<DecidingOption> {
    let mut options = DecidingOption::VARIANTS.to_vec();
    options.retain(|option| draft.arguments.values().any(|(key, _)| key == option.key()));
    options
}

fn keep_different(
    options: &mut Vec<DecidingOption>,
    given: &DecidingValues,
    later: &DecidingValues,
) {
    options.retain(|option| given.get(option.key()) != later.get(option.key()));
}

/// The effects if the new file is invalid without the options.
fn effects_of_required(
    options: &[DecidingOption],
    only_file: &ConfigDraft,
) -> Vec<(&'static str, OptionEffect)> {
    // If the previous file has needed them too, the checks have them.
    if !only_file.is_new() && !was_valid(only_file) {
        return Vec::new();
    }
    options.iter().map(|option| (option.key(), OptionEffect::Contradicted)).collect()
}

fn was_valid(draft: &ConfigDraft) -> bool {
    let file = (draft.path.as_path(), &*draft.previous_text());
    load_text(&draft.environment, &draft.arguments, file, SecretsToRead::None).is_ok()
}
