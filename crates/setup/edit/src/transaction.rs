//! Makes a change completely, or not at all.
//!
//! The caller holds the [`lock`], so no check writes and no other task runs. The order of the
//! steps ensures that a killed process never loses a record that the file still lists:
//!
//! 1. Write the new files under temporary names.
//! 2. Create and update the records.
//! 3. Rename the files.
//! 4. Wait until a running daemon has loaded them.
//! 5. Delete records.
//!
//! If a step fails, the earlier ones are [undone](undo).

pub mod daemon;
mod history;
mod kept_records;
mod undo;

use crate::deletion::{DeletionRequest, RecordDeletion, describe_remains};
use crate::dns_change::{self, DnsChange, RrSetWrite};
use crate::draft::ConfigDraft;
use crate::dropped_families;
use crate::lookup::{self, RecordPlace};
use crate::name_change::events_by_key;
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use crate::review::AgreedEdit;
use crate::signals::ignore_suspension;
use crate::{EditError, options, write_test};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::output_file::{StagedFiles, WrittenFiles};
use dynflare_config::{ConfigArguments, Environment, Settings};
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::config_lock::{ConfigLock, LockTimeoutError};
use dynflare_engine::event::{ApplyProgress, RecordEvent, RecordOutcome};
use dynflare_engine::round::{Interrupt, RoundMode};
use dynflare_engine::state::StateHandle;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_report::address_notes::group::NoteGroup;
use dynflare_report::block::Block;
use dynflare_report::forwarded_https;
use dynflare_round_setup as round_setup;
use std::sync::Arc;
use std::time::Duration;

/// How long a change may continue after a signal, before it is undone. The undo then gets the same
/// time.
pub const TIME_AFTER_SIGNAL: Duration = Duration::from_secs(3);

/// What a change has done.
#[derive(Debug, Default)]
pub struct TaskResult {
    /// The changes in DNS, without secrets.
    pub lines: Vec<Block>,
    /// The values that a deletion has left in place, because Dynflare does not manage them.
    pub kept_values: Vec<String>,
    /// What the user should know.
    pub notes: Vec<Hint>,
    /// Whether it has changed a file, or has removed a name that only the saved state had.
    pub has_changed_config: bool,
    /// Whether a file, a record or the saved state differs from before.
    pub has_changed_anything: bool,
}

impl TaskResult {
    fn note(&mut self, note: impl Into<Hint>) {
        self.notes.push(note.into());
    }
}

/// The parts of a transaction that differ between the terminal and the page.
pub struct TaskContext<'c> {
    /// The result of [`lock`]. The transaction releases it at its end.
    pub lock: ConfigLock,
    /// Set by a signal.
    pub interrupt: Interrupt,
    /// Called after the files were replaced or restored. Returns a note if the user must do
    /// something.
    pub after_saving: &'c dyn Fn(&WrittenFiles) -> Option<String>,
}

/// A change while it is made.
struct Transaction<'t> {
    edit: &'t PreparedEdit,
    context: &'t TaskContext<'t>,
    /// When it began.
    started: Timestamp,
    /// The new settings.
    settings: Arc<Settings>,
    state: StateHandle,
    state_before: SavedState,
    files: StagedFiles,
    progress: SavingProgress,
    /// Whether the daemon had rejected the configuration before this change.
    was_rejected: bool,
    /// Whether a file gets a new content, so that a daemon loads it and checks the records.
    changes_files: bool,
    /// What may have been written at the providers.
    dns_changes: Vec<DnsChange>,
    events: Vec<RecordEvent>,
    result: TaskResult,
}

/// Whether the files have their new content.
#[derive(PartialEq, Eq)]
enum SavingProgress {
    NotSaved,
    Saved,
}

/// Waits until no check writes and no other task runs.
pub async fn lock(draft: &ConfigDraft) -> Result<ConfigLock, EditError> {
    let settings = draft.settings_without_secrets()?;
    Ok(ConfigLock::for_task(settings.state_dir.value.as_deref()).await?)
}

/// The lock for a command that only saves a configuration, which may be invalid or missing now.
/// `arguments` select it.
pub async fn lock_for_saving(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Result<ConfigLock, EditError> {
    ignore_suspension();
    let (state_dir, _) = dynflare_config::state_dir(environment, arguments);
    Ok(ConfigLock::if_used(state_dir.value.as_deref()).await?)
}

impl From<LockTimeoutError> for EditError {
    fn from(error: LockTimeoutError) -> Self {
        let problem = Problem::error(error.to_string())
            .with_hint(format!("try again; {}", LockTimeoutError::HINT));
        Self::Failed(vec![problem], Exit::TemporaryFailure)
    }
}

/// Makes a change. After an error, the message lists what could not be undone.
pub async fn run(agreed: &AgreedEdit, context: TaskContext<'_>) -> Result<TaskResult, EditError> {
    if context.interrupt.is_set() {
        return Err(EditError::Cancelled);
    }
    let mut transaction = Transaction::begin(agreed.edit(), &context)?;

    let apply = Box::pin(transaction.apply(agreed.planned()));
    let applied = until_signal(&context.interrupt, apply).await;
    let error = match applied {
        Some(Ok(())) => return Ok(transaction.finish().await),
        Some(Err(error)) if !context.interrupt.is_set() => error,
        // A signal ends the detection, so the error would blame the sources.
        Some(Err(_)) | None => EditError::Cancelled,
    };
    Err(Box::pin(transaction.undo(error)).await)
}

/// Updates the records with new credentials, and fails if they cannot write. The caller saves them
/// later.
pub async fn test_credentials(
    edit: &PreparedEdit,
    lock: ConfigLock,
) -> Result<TaskResult, EditError> {
    let context = TaskContext { lock, interrupt: Interrupt::default(), after_saving: &|_| None };
    let mut transaction = Transaction::begin(edit, &context)?;

    if let Err(error) = transaction.update_records(&DnsEffect::default()).await {
        transaction.restore_state(&[]);
        return Err(error);
    }
    Ok(transaction.result)
}

/// Runs `work`. After a signal, it has [`TIME_AFTER_SIGNAL`] to finish; otherwise, the result is
/// `None`.
pub async fn until_signal<T>(interrupt: &Interrupt, work: impl Future<Output = T>) -> Option<T> {
    let limit = async {
        interrupt.wait().await;
        tokio::time::sleep(TIME_AFTER_SIGNAL).await;
    };
    tokio::select! {
        result = work => Some(result),
        () = limit => None,
    }
}

impl<'t> Transaction<'t> {
    fn begin(edit: &'t PreparedEdit, context: &'t TaskContext<'t>) -> Result<Self, EditError> {
        let settings = if edit.updates_records() {
            edit.round_settings()?
        } else {
            edit.draft.settings_without_secrets()?
        };

        let loaded = round_setup::load_saved_state(&settings);
        let mut notes = edit.notes.clone();
        if let Some(warning) = loaded.warning {
            notes.push(warning.to_string().into());
        }

        Ok(Self {
            edit,
            context,
            started: dynflare_engine::now(),
            settings,
            state_before: loaded.saved_state.clone(),
            state: StateHandle::new(loaded.saved_state, loaded.file),
            files: StagedFiles::default(),
            progress: SavingProgress::NotSaved,
            was_rejected: false,
            changes_files: edit.draft.files().iter().any(|file| {
                std::fs::read(&file.path).ok().is_none_or(|content| content != file.content)
            }),
            dns_changes: Vec::new(),
            events: Vec::new(),
            result: TaskResult { notes, ..TaskResult::default() },
        })
    }

    async fn apply(&mut self, planned: &DnsEffect) -> Result<(), EditError> {
        let draft = &self.edit.draft;
        draft.check_unchanged()?;
        draft.check_writable()?;
        self.files = draft.stage()?;
        self.check_daemon_uses_file().await?;

        let deletions = match &self.edit.deletion {
            Some(request) => {
                request.read(&planned.events, &self.state_before, &draft.adapters).await?
            }
            None => Vec::new(),
        };
        self.update_records(planned).await?;

        // The user's editor does not take the lock.
        draft.check_unchanged()?;
        self.save_removed_as_kept()?;
        if draft.has_changes() {
            self.save_files()?;
        }
        for note in self.wait_for_daemon().await? {
            self.result.note(note);
        }

        if let Some(request) = &self.edit.deletion {
            self.delete(request, &deletions).await?;

            let unlisted = &planned.unlisted_remains;
            self.result.lines.extend(describe_remains(unlisted, &request.settings.cleaner()));
            self.result.kept_values = request.kept_values(&deletions, unlisted);
        }
        Ok(())
    }

    async fn update_records(&mut self, planned: &DnsEffect) -> Result<(), EditError> {
        let edit = self.edit;
        if !edit.updates_records() {
            return Ok(());
        }

        for key in planned.gone_records.iter().chain(dropped_families::unwanted(edit)) {
            self.state.lock().note_record_gone(key);
        }

        // If the round is cancelled, the plan says what it may have written.
        self.dns_changes = self.changes_in(&planned.events, planned);

        let adapters = &edit.draft.adapters;
        let update =
            edit.round(&self.settings, &self.state, RoundMode::Apply, &self.context.interrupt);
        let permissions = async {
            let account = edit.new_credentials.as_ref()?;
            write_test::read_permissions(account, &self.settings, adapters).await
        };
        let (outcome, permissions) = tokio::join!(update, permissions);
        self.events = outcome.records;
        self.dns_changes = self.changes_in(&self.events, planned);

        self.result.lines = self.describe_round()?;
        self.note_left_names();
        self.result.notes.extend(options::notes::after_update(
            edit,
            &self.events,
            &self.state.lock(),
        ));
        for note in NoteGroup::all(&edit.address_notes(&self.events, &self.settings)) {
            self.result.note(note.sentence());
        }

        let mut domains = forwarded_https::find(&self.settings, &self.events, &self.state.lock());
        domains.retain(|domain| domain.is_new);
        for note in forwarded_https::notes(&domains) {
            self.result.note(note);
        }

        if let Some(account) = &edit.new_credentials {
            let notes =
                write_test::run(account, permissions, &self.events, &self.settings, adapters)
                    .await?;
            self.result.notes.extend(notes.into_iter().map(Hint::from));
        }

        // The daemon continues with this state, and a killed process must leave the created records
        // in it.
        self.save_state();
        Ok(())
    }

    /// The user has just read why these records are left out, so the next check need not say it.
    fn note_left_names(&self) {
        for event in &self.events {
            if let RecordOutcome::LeftAlone(left) = &event.outcome {
                self.state.lock().note_left_name(&event.account_rrset_key(), Some(left.clone()));
            }
        }
    }

    /// Only the first of several failed attempts returns a warning, so each must note it.
    fn save_state(&mut self) {
        if let Some(warning) = self.state.save_file() {
            self.result.note(warning.to_string());
        }
    }

    /// The lines about the round, or its error.
    fn describe_round(&self) -> Result<Vec<Block>, EditError> {
        let lines = self.edit.describe(&self.events, RoundMode::Apply, &self.settings);
        if lines.is_err() {
            // The changes are undone after an error, so its message leaves them out.
            let mut unchanged = self.events.clone();
            unchanged.retain(|event| !event.outcome.is_changed());
            self.edit.describe(&unchanged, RoundMode::Apply, &self.settings)?;
        }
        lines
    }

    /// What these outcomes have written or may have written, as far as an undo concerns it.
    fn changes_in(&self, events: &[RecordEvent], planned: &DnsEffect) -> Vec<DnsChange> {
        let named = self
            .settings
            .records
            .iter()
            .filter(|record| self.edit.named.contains_key(&record.account_rrset_key()));
        let places = lookup::places(named, &self.settings, &self.edit.draft.adapters);
        let events = events_by_key(events);
        let planned = events_by_key(&planned.events);

        let mut changes = Vec::new();
        for place in places {
            let Some(event) = events.get(&place.key) else { continue };
            let planned_event = planned.get(&place.key).copied();
            changes.extend(self.change_of(place, event, planned_event));
        }
        changes
    }

    /// What one outcome has written. Unless the write has succeeded, only the plan has its steps.
    fn change_of(
        &self,
        place: RecordPlace,
        event: &RecordEvent,
        planned: Option<&RecordEvent>,
    ) -> Option<DnsChange> {
        let is_unclear = match event.outcome {
            RecordOutcome::Changed(..) => false,
            RecordOutcome::Pending(..) | RecordOutcome::Unconfirmed(_) => true,
            _ => event.write.was_unclear,
        };
        let outcome = match event.outcome {
            RecordOutcome::Changed(..) => &event.outcome,
            RecordOutcome::Failed(_, ApplyProgress::Partial) => &planned?.outcome,
            _ if is_unclear => &planned?.outcome,
            _ => return None,
        };

        let (RecordOutcome::Changed(steps, effect) | RecordOutcome::Pending(steps, effect)) =
            outcome
        else {
            return None;
        };
        let keeps_values = self.edit.named[&place.key].keeps_values;
        Some(DnsChange { keeps_values, is_unclear, ..DnsChange::of_steps(place, steps, effect) })
    }

    fn save_files(&mut self) -> Result<(), EditError> {
        self.edit.draft.share_secrets();
        self.result.has_changed_anything = self.edit.draft.differs_from_files();

        // After an error, some of the files may have been replaced.
        self.progress = SavingProgress::Saved;
        self.files.commit()?;
        let written = self.files.written();

        for (path, backup) in &written.backups {
            let content = if *path == self.edit.draft.path {
                "configuration, with its secrets,"
            } else {
                "secret"
            };
            self.result.note(format!("the previous {content} is in {}", backup.display()));
        }

        if let Some(note) = (self.context.after_saving)(&written) {
            self.result.note(note);
        }
        Ok(())
    }

    async fn delete(
        &mut self,
        request: &DeletionRequest,
        deletions: &[RecordDeletion],
    ) -> Result<(), EditError> {
        // The changes are noted before the requests, because a signal can cancel those.
        let first = self.dns_changes.len();
        let mut writes = Vec::new();
        for RecordDeletion { place, found, deleted, kept } in deletions {
            if !deleted.is_empty() {
                self.dns_changes
                    .push(DnsChange::unconfirmed_deletion(place.clone(), deleted.clone()));
                writes.push(RrSetWrite { found, wanted: kept.clone() });
            }
        }

        let results = dns_change::write(&writes).await;
        let changes = &mut self.dns_changes[first..];
        for (change, result) in changes.iter_mut().zip(&results) {
            change.is_unclear =
                result.as_ref().is_err_and(|fault| fault.class == FaultClass::Unconfirmed);
        }
        for (change, result) in changes.iter().zip(results) {
            result.map_err(|fault| request.error(&change.place.key, &fault))?;
        }

        for deletion in deletions {
            self.state.lock().reset_record(&deletion.place.key, &SavedState::default());
        }
        self.result.lines.extend(request.describe(deletions, "deleted"));
        Ok(())
    }

    async fn finish(mut self) -> TaskResult {
        self.result.has_changed_config =
            self.edit.draft.has_changes() || self.edit.removes_records();
        let forgets_record = self.edit.removed.iter().any(|key| !self.state_before.is_kept(key));
        self.result.has_changed_anything |= forgets_record || !self.dns_changes.is_empty();

        for path in self.edit.draft.delete_secrets_of_removed_targets() {
            self.result.note(format!("the unused secret in {} was deleted", path.display()));
        }
        for path in self.edit.draft.abandoned_secrets() {
            // A user of the page may have no access to the files.
            let step = if self.edit.draft.is_for_browser {
                "revoke it at the provider"
            } else {
                "delete it"
            };
            let note = format!(
                "the secret in {} is no longer used; {step} unless you need it",
                path.display()
            );
            self.result.note(note);
        }

        self.forget_addresses();
        self.note_kept(&self.edit.kept_families);

        self.write_history();
        self.save_state();
        self.show_choice_to_daemon().await;
        self.result
    }
}
