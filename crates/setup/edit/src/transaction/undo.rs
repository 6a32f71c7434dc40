//! Takes back the steps of a change that has failed.

use crate::EditError;
use crate::dns_change::{self, DnsChange};
use crate::dropped_families;
use crate::prepared::TaskKind;
use crate::transaction::{SavingProgress, Transaction, until_signal};
use dynflare_cli_common::output_file::WrittenFiles;
use dynflare_config::RecordSettings;
use dynflare_core::record::AccountRrSetKey;
use dynflare_engine::event::{ApplyProgress, RecordOutcome};
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::shell::quote;
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use std::collections::BTreeSet;

impl Transaction<'_> {
    /// Restores the files, the records and the daemon. Returns the error with everything that
    /// remains.
    pub(super) async fn undo(mut self, error: EditError) -> EditError {
        if let Err(reason) = self.restore_files() {
            self.result.has_changed_config = true;
            self.dns_changes.retain(|change| !self.edit.gives_up(&change.place.key));
            self.write_history();
            self.state.save_file();
            let end =
                format!("the change was saved and stays, because {reason}: {}", self.edit.summary);
            return EditError::Incomplete(error.with_line(&end).problems());
        }

        let remains = self.restore_records().await;

        if self.progress == SavingProgress::Saved {
            // The lock keeps the daemon from writing with the other files, and it loads these by
            // itself if this fails.
            until_signal(&self.context.interrupt, self.wait_for_daemon()).await;
        }
        if remains.is_empty() {
            return error;
        }
        let error =
            error.with_line("these changes in DNS may remain:").with_listing(&remains).with_line(
                "the next update check corrects the hostnames that are in the configuration",
            );
        match self.repeating_command() {
            Some(command) => error.with_line(&format!("to try again, run `{command}`")),
            None => error,
        }
    }

    /// The command that adds the typed and the accepted hostnames. Repeating the original one may
    /// not offer the same ones, because they were found by an address that has been replaced now.
    fn repeating_command(&self) -> Option<String> {
        let named = &self.edit.named;
        if self.edit.draft.is_for_browser || !named.values().any(|one| one.was_offered) {
            return None;
        }

        let is_new = |record: &&RecordSettings| {
            named.get(&record.account_rrset_key()).is_some_and(|one| one.is_new_entry)
        };
        let entries = self.settings.records.iter().filter(is_new).map(|record| &record.text);
        let words = entries.unique().map(|entry| quote(entry)).join(" ");
        Some(self.settings.cleaner().mask_secrets(&format!("dynflare add {words}")))
    }

    /// The error says why the files keep their new content.
    fn restore_files(&mut self) -> Result<(), String> {
        if self.progress == SavingProgress::NotSaved {
            return Ok(());
        }

        if self.edit.kind == TaskKind::PagePassword && self.files.is_committed() {
            return Err("the previous password must not become valid again".to_owned());
        }
        // If two secrets are lost, the daemon rejects the configuration until both are replaced,
        // one after the other.
        if self.was_rejected && self.edit.kind == TaskKind::Login && self.files.is_committed() {
            return Err("the previous configuration had already been rejected".to_owned());
        }

        if let Err(failure) = self.files.restore() {
            return Err(format!(
                "{} cannot be restored ({})",
                failure.path.display(),
                failure.error
            ));
        }
        (self.context.after_saving)(&WrittenFiles::default());
        Ok(())
    }

    /// Returns a line for each record set that may not be as before.
    async fn restore_records(&self) -> Vec<String> {
        let results = until_signal(&self.context.interrupt, dns_change::undo(&self.dns_changes))
            .await
            .unwrap_or_default();

        let cleaner = self.settings.cleaner();
        let mut remaining = Vec::new();
        let mut lines = Vec::new();
        for (index, change) in self.dns_changes.iter().enumerate() {
            let reason = match results.get(index) {
                Some(Ok(())) if change.is_unclear => {
                    "the provider has not confirmed it, and may still apply it".to_owned()
                }
                Some(Ok(())) => continue,
                Some(Err(fault)) => fault_cause(fault, &cleaner),
                None => "the command was interrupted".to_owned(),
            };
            remaining.push(change);
            lines.push(format!(
                "  {}: {} ({reason})",
                change.place.key.key,
                cleaner.clean(&describe(change))
            ));
        }

        for key in self.omitted_families() {
            lines.push(format!(
                "  {}: deleted (the update of its hostname has left it out)",
                key.key
            ));
        }

        self.restore_state(&remaining);
        lines
    }

    /// The records that a provider may have deleted, because the task's update has left them out.
    fn omitted_families(&self) -> Vec<&AccountRrSetKey> {
        let was_name_sent = |key: &AccountRrSetKey| {
            self.dns_changes.iter().any(|change| change.place.with_type(key.key.rtype).key == *key)
        };

        dropped_families::unwanted(self.edit)
            .filter(|key| was_name_sent(key) && !self.state_before.managed_values(key).is_empty())
            .filter(|key| dropped_families::may_be_deleted(key, &self.edit.draft))
            .collect()
    }

    /// Returns to the state from before the task, except for the values that DNS still has. Checks
    /// can then replace them, and `remove` can delete them.
    pub(super) fn restore_state(&self, remaining: &[&DnsChange]) {
        let mut staying = self.written_with_new_credentials();
        let with_kept_values = self.dns_changes.iter().filter(|change| change.keeps_values);
        for change in with_kept_values.chain(remaining.iter().copied()) {
            staying.insert(change.place.key.clone());
        }

        let mut state = self.state.lock();
        let noted = std::mem::replace(&mut *state, self.state_before.clone());
        for key in &staying {
            state.reset_record(key, &noted);
            state.note_unmanaged(key, noted.unmanaged_values(key).to_vec());
            state.details_mut(key).options =
                self.state_before.details(key).and_then(|details| details.options.clone());
        }

        for key in self.omitted_families() {
            state.note_repeat_due(key);
        }

        drop(state);
        self.state.save_file();
    }

    /// The other records of an account that the task may have brought up to date. That is not
    /// undone.
    fn written_with_new_credentials(&self) -> BTreeSet<AccountRrSetKey> {
        let mut keys: BTreeSet<_> =
            self.settings.records.iter().map(RecordSettings::account_rrset_key).collect();
        keys.retain(|key| self.edit.is_updated(key) && !self.edit.named.contains_key(key));

        for event in &self.events {
            if matches!(event.outcome, RecordOutcome::Failed(_, ApplyProgress::Nothing))
                && !event.write.was_unclear
            {
                keys.remove(&event.account_rrset_key());
            }
        }
        keys
    }
}

fn describe(change: &DnsChange) -> String {
    let earlier = change.earlier.iter().map(|record| &record.content).collect_vec();
    match change.added.as_slice() {
        [] if change.keeps_values => "changed options".to_owned(),
        [] => format!("deleted or changed {}", join_and(&earlier)),
        added if earlier.is_empty() => format!("set to {}", join_and(added)),
        added => format!("{} -> {}", join_and(&earlier), join_and(added)),
    }
}
