//! Keeps the notes about other addresses in the status current, and logs each address once.

use crate::run::Daemon;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::address_notes::group::NoteGroup;
use dynflare_report::address_notes::{self, AddressNoteKind, LookedUpRecords, saving};
use dynflare_report::event::LogEvent;
use std::collections::BTreeMap;

/// For each record, the values in its last log line. They outlast the note, because a name server
/// can return an address now and then.
pub(super) type LoggedOtherAddresses = BTreeMap<RecordIdentity, Vec<String>>;

impl Daemon {
    /// Compares the saved state with a configuration that has just been loaded.
    pub(super) fn compare_state_with_config(&mut self) {
        let mut state = self.state.lock();
        saving::note_configuration(&mut state, &self.settings);
        let state_dir = self.settings.state_dir.value.as_deref();
        saving::note_earlier_removals(&mut state, &self.settings, state_dir);
        drop(state);

        self.find_other_addresses();
    }

    /// Updates the notes, and logs those with a new address.
    pub(super) fn report_other_addresses(&mut self) {
        self.find_other_addresses();

        let mut new_notes = Vec::new();
        for note in &self.recorder.daemon.other_addresses {
            let logged = self.logged_addresses.entry(note.record.clone()).or_default();
            if note.values.iter().any(|value| !logged.contains(value)) {
                logged.clone_from(&note.values);
                new_notes.push(note);
            }
        }

        let groups = NoteGroup::all(new_notes);
        let events: Vec<_> =
            groups.iter().map(|group| LogEvent::Notice(group.sentence())).collect();
        self.log_events(&events);
    }

    fn find_other_addresses(&mut self) {
        let mut notes =
            address_notes::find(&self.state.lock(), Some(&self.settings), &LookedUpRecords::new());

        // The state has the writer's records, and this replica may not know all of their hostnames.
        if self.role() != LeaseRole::Writer {
            notes.retain(|note| note.kind != AddressNoteKind::Removed);
        }
        self.recorder.daemon.other_addresses = notes;
    }
}
