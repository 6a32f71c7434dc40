//! Reports warn about a record that Dynflare has written and no longer updates. A user who removes
//! a name with `--keep-records` wants exactly that, and should not get the warning.
//!
//! This module saves which records the user has given up knowingly.

use crate::transaction::Transaction;
use crate::{EditError, dropped_families};
use dynflare_cli_common::kick::send_kick;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{KeptRecord, RecordJob, SavedState};
use dynflare_engine::event::RecordEvent;
use dynflare_engine::state_file::StateFileWarning;
use dynflare_net::error::os_error_text;
use dynflare_report::address_notes::saving::kept_record;
use std::collections::BTreeSet;

impl Transaction<'_> {
    /// Saves the removed records as kept before the daemon loads a configuration without them.
    /// Those that are deleted later lose their whole state.
    pub(super) fn save_removed_as_kept(&mut self) -> Result<(), EditError> {
        if !self.edit.removes_records() {
            return Ok(());
        }
        self.note_kept(&self.edit.removed);

        let is_only_change = !self.edit.draft.has_changes() && self.edit.deletion.is_none();
        match self.state.save_file() {
            Some(StateFileWarning::Unwritable { path, error }) if is_only_change => {
                let head = format!("cannot save the state file {}", path.display());
                let hint = "check the permissions and the free space of its folder, and try again";
                Err(EditError::failed(&head, &os_error_text(&error), Some(hint)))
            }
            Some(warning) => {
                self.result.note(warning.to_string());
                Ok(())
            }
            None => Ok(()),
        }
    }

    /// Takes the families that the user gives up out of later requests. One that stays at its provider
    /// gets a note, until the user keeps it.
    pub(super) fn forget_addresses(&self) {
        let draft = &self.edit.draft;
        let job =
            RecordJob { file: kept_record(draft.file_with_records()).file, is_argument: false };

        for key in self.edit.forgotten.keys() {
            let needs_note = !self.edit.kept_families.contains(key)
                && !dropped_families::may_be_deleted(key, draft);

            let mut state = self.state.lock();
            state.reset_record(key, &SavedState::default());
            if needs_note {
                state.note_dropped(key, &self.state_before, job.clone());
            }
        }
    }

    pub(super) fn note_kept(&self, keys: &BTreeSet<AccountRrSetKey>) {
        let kept = kept_record(self.edit.draft.file_with_records());
        for key in keys {
            let is_dropped =
                self.edit.removed.contains(key) || self.state_before.is_kept_by_set(key);
            let is_from_set = is_dropped && self.edit.kept_families.contains(key);
            self.state.lock().note_kept(key, KeptRecord { is_from_set, ..kept.clone() });
        }
    }

    /// Lets a daemon read what it has not seen with a new configuration. Its status would
    /// otherwise only change with the next check.
    pub(super) async fn show_choice_to_daemon(&self) {
        let has_choice = self.edit.removes_records() || !self.edit.kept_families.is_empty();
        let has_new_note = self.edit.removed.iter().any(|key| self.state.lock().is_dropped(key));
        let has_note = has_new_note || (has_choice && !self.edit.draft.has_changes());

        // For example, the user has repaired a token at the provider, and pasted the same one again.
        let was_failing = |event: &RecordEvent| {
            self.state_before.incidents().of(&event.account_rrset_key()).is_some()
        };
        let has_repair = !self.changes_files && self.events.iter().any(was_failing);

        if (has_note || has_repair)
            && let Some(folder) = &self.settings.state_dir.value
        {
            // Often, no daemon is running.
            send_kick(folder).await.ok();
        }
    }
}
