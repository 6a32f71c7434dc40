//! Prints the status of the last run, if no daemon can be asked.

use crate::exit::Exit;
use crate::reader_files;
use crate::status::last_run::LastRun;
use crate::status::unlisted::UnlistedNames;
use crate::status::{StatusCommand, config_problem, identities, records_of};
use dynflare_check::last_run::LastRunRecords;
use dynflare_config::{self as config, Diagnostic, RecordSettings, SecretsToRead, Settings};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::address_notes::AddressNoteKind;
use dynflare_report::human::DetailLevel;
use dynflare_report::status::{DaemonProblem, DaemonStatus, text};
use itertools::Itertools;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::Path;

const WITHOUT_DAEMON: &str = "without a daemon, records are only updated when you or a cron job \
                              run Dynflare";

/// The latest run in any of the state directories, with the current configuration.
pub(super) struct SavedStatus<'a> {
    command: StatusCommand<'a>,
    last_run: LastRun,
    unlisted: UnlistedNames,
    /// Which of the state directories has that run.
    pub(super) folder_index: usize,
    settings: Option<Settings>,
    /// Why there are no settings.
    config_errors: Vec<Diagnostic>,
    /// Whether the configuration also stops the runs from cron.
    is_config_invalid: bool,
}

impl<'a> SavedStatus<'a> {
    pub(super) fn read(command: StatusCommand<'a>) -> Self {
        let StatusCommand { folders, environment, config_arguments, .. } = command;
        let (settings, config_errors) =
            match config::load(environment, config_arguments, SecretsToRead::None) {
                Ok((settings, _)) => (Some(settings), Vec::new()),
                Err(errors) => (None, errors),
            };

        // If there was no run, the configured directory counts, which is the first one.
        let runs = folders.all.iter().map(|folder| LastRun::read(folder, settings.as_ref()));
        let latest = runs.enumerate().rev().max_by_key(|(_, run)| run.at);
        let (folder_index, last_run) = latest.unwrap_or_default();

        let folder = folders.all.get(folder_index).map(AsRef::as_ref);
        let unlisted = UnlistedNames::find(&command.arguments.names, &last_run.status(), folder);
        Self {
            command,
            last_run,
            unlisted,
            folder_index,
            settings,
            config_errors,
            is_config_invalid: false,
        }
    }

    /// Adds the configuration's problem, which a run cannot save because it fails too early.
    pub(super) fn with_config_problem(mut self) -> Self {
        if let Some(problem) = self.find_config_problem() {
            self.is_config_invalid = problem.is_failure;
            self.last_run.problems.insert(0, problem);
        }
        self
    }

    fn find_config_problem(&self) -> Option<DaemonProblem> {
        let StatusCommand { environment, config_arguments, .. } = self.command;
        let at = self.last_run.at;
        let missing_secret = |file: &Path| {
            config_problem::find_missing_secret(file, environment, config_arguments, at)
        };

        match (config::config_path(environment, config_arguments), &self.last_run.job_file) {
            // The runs do not read this file.
            (Some(file), Some(of_job))
                if of_job.exists() && file.canonicalize().ok() != of_job.canonicalize().ok() =>
            {
                None
            }
            (Some(file), _) => config_problem::find(&file, &self.config_errors, at)
                .or_else(|| missing_secret(&file)),
            (None, Some(file)) => {
                reader_files::use_config(file, environment);
                missing_secret(file)
            }
            (None, None) => None,
        }
    }

    /// Reports a requested name that is neither saved nor configured. The error is the exit code.
    pub(super) fn check_names(&self) -> Result<(), Exit> {
        let StatusCommand { arguments, output, .. } = self.command;
        if arguments.names.is_empty() {
            return Ok(());
        }

        let mut known = identities(&self.last_run.status());
        let configured = self.settings.iter().flat_map(Settings::known_records);
        known.extend(configured.map(RecordSettings::identity));
        arguments.check_names(&known.into_iter().unique().collect_vec(), &self.unlisted, output)
    }

    /// `reason` says why no daemon has answered.
    pub(super) fn print_text(&self, reason: &str) -> Exit {
        let StatusCommand { arguments, folders, output, .. } = self.command;

        let mut status = arguments.select(self.last_run.status());
        leave_removed_records_to_notes(&mut status, &self.last_run.records);
        if self.is_config_invalid {
            // Only the configuration could tell whether such a name is a corrected mistake.
            status.records.retain(|record| record.has_values() || record.changed.is_some());
        }

        let needs_no_daemon = self.last_run.has_ended
            && !status.records.is_empty()
            && !folders.have_installed_service()
            && output.detail < DetailLevel::Verbose;
        let last_line = if needs_no_daemon { WITHOUT_DAEMON } else { reason };
        let now = dynflare_engine::now();
        let listed = text::last_run_blocks(&status, now, output.detail, last_line);
        output.blocks(&self.unlisted.add_to_text(listed, &status, now));

        let has_advice = self.is_config_invalid
            || folders.service_hint("status").is_some()
            || !folders.mistakes.is_empty();
        if self.last_run.at.is_none() && !has_advice {
            output.hint(first_step(self.settings.as_ref()));
        }

        self.print_notes();
        Exit::Success
    }

    /// Adds the last run to an object that describes the daemon, and prints that.
    pub(super) fn print_json(&self, mut value: Value) -> Exit {
        let StatusCommand { arguments, output, .. } = self.command;
        value["last_run"] = json!(self.last_run.at);
        value["records"] = json!(self.last_run.records.to_json(arguments.filter()));
        value["problems"] = json!(self.last_run.problems);
        value["exit"] = json!(Exit::Success.code());

        let open_problems = self.last_run.records.open_problems();
        if !open_problems.is_empty() {
            value["open_problems"] = json!(open_problems);
        }

        let is_included = arguments.filter();
        let mut notes = self.last_run.other_addresses.clone();
        notes.retain(|note| is_included(&note.record));
        if !notes.is_empty() {
            value["other_addresses"] = json!(notes);
        }
        if let Some(note) =
            self.last_run.left_behind.as_ref().filter(|_| arguments.names.is_empty())
        {
            value["left_behind"] = json!(note);
        }
        if self.last_run.following.updates_unlisted {
            value["updates_unlisted"] = json!(true);
        }
        if let Some(note) = &self.last_run.following.unlisted_note {
            value["unlisted_note"] = json!(note);
        }

        self.unlisted.add_to_json(&mut value);

        output.json(&value);
        self.print_notes();
        Exit::Success
    }

    fn print_notes(&self) {
        let StatusCommand { folders, output, .. } = self.command;
        if let Some(warning) = &self.last_run.warning {
            output.error(&format!("note: {warning}"));
        }

        // An error in the configuration may be the reason why the wrong state directory was used.
        if !self.is_config_invalid {
            for error in &folders.mistakes {
                output.error(&format!("note: {}", error.sentence()));
            }
        }
    }
}

/// Takes the records out of the list that have the row of a note instead, or nothing to show.
fn leave_removed_records_to_notes(status: &mut DaemonStatus, known: &LastRunRecords) {
    let notes = status.other_addresses.iter().filter(|note| note.kind == AddressNoteKind::Removed);
    let removed: BTreeSet<&RecordIdentity> = notes.map(|note| &note.record).collect();
    status.records.retain(|record| !removed.contains(&record.record));
    status.records.retain(|record| !known.was_skipped_and_removed(&record.record));
}

/// What to do if Dynflare has never run. `settings` is `None` if the configuration is invalid.
fn first_step(settings: Option<&Settings>) -> &'static str {
    let has_file = settings.is_some_and(|settings| settings.config_file().is_some());
    match settings.and_then(|settings| records_of(settings).all) {
        Some(records) if !records.is_empty() => {
            "run `dynflare update` to update the records once, or `dynflare run` to keep them up \
             to date"
        }
        // `init` would offer to replace a file.
        Some(_) if !has_file => "run `dynflare init` to create a configuration",
        _ => "run `dynflare check` to find the errors in the configuration",
    }
}
