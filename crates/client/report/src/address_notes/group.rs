//! Joins the notes that the user reads as one: those about the removed records of a name.

use crate::address_notes::{AddressNote, AddressNoteKind};
use crate::words;
use itertools::Itertools;

/// One or more notes with the same name and hint.
#[derive(Debug)]
pub struct NoteGroup<'n> {
    notes: Vec<&'n AddressNote>,
}

impl<'n> NoteGroup<'n> {
    /// The groups, in the order of their first notes.
    pub fn all(notes: impl IntoIterator<Item = &'n AddressNote>) -> Vec<Self> {
        let with_key = |note: &'n AddressNote| {
            let own_type = (note.kind != AddressNoteKind::Removed).then_some(&note.record.rtype);
            ((&note.record.account, &note.record.name, own_type, &note.hint), note)
        };
        let groups = words::group(notes.into_iter().map(with_key));
        groups.into_iter().map(|(_, notes)| Self { notes }).collect()
    }

    /// The notes, one for each record.
    pub fn notes(&self) -> &[&'n AddressNote] {
        &self.notes
    }

    /// The note with what all of them share.
    pub fn first(&self) -> &'n AddressNote {
        self.notes[0]
    }

    /// Whether these are the addresses of a hostname that has left the configuration completely.
    pub fn is_removed_hostname(&self) -> bool {
        let first = self.first();
        first.kind == AddressNoteKind::Removed && first.is_address() && !first.name_configured
    }

    /// The word with which a command selects exactly these records.
    pub fn selector(&self) -> String {
        selector(
            &self.first().record.name,
            self.notes.iter().map(|note| note.record.rtype.as_str()),
        )
    }
}

pub(super) fn selector<'t>(name: &str, types: impl Iterator<Item = &'t str>) -> String {
    format!("{name}:{}", types.sorted().join("+"))
}
