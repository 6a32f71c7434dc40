//! The configuration has `vpn.example.org` without types, and the hostname only has an A record. To
//! get IPv6 as well, the user runs `dynflare add vpn.example.org --type AAAA`.
//!
//! Narrowing the entry to AAAA would delete the A record. The entry is therefore split into one for
//! each type, which is also the result if the type A is written.

use crate::draft::ConfigDraft;
use crate::entries::ConfigEntry;
use crate::{EditError, lookup};
use dynflare_core::record::RecordType;

/// The types of the two entries.
#[derive(Clone, Copy)]
pub(super) struct TypeSplit {
    /// The type that the user has not named.
    pub(super) kept: RecordType,
    pub(super) added: RecordType,
}

impl TypeSplit {
    /// Reads the records of the entry. `None` if the user does not add a type: a record that
    /// `is_complete` only repeats an existing one, and `--type A` means that IPv4 is enough.
    pub(super) async fn find(
        entry: &ConfigEntry<'_>,
        added: RecordType,
        is_complete: bool,
        draft: &ConfigDraft,
    ) -> Result<Option<Self>, EditError> {
        let kept = if added == RecordType::A { RecordType::Aaaa } else { RecordType::A };
        let settings = draft.settings_for(|account| account == entry.record.account)?;
        let place = lookup::places([entry.record], &settings, &draft.adapters).remove(0);

        let mut exists = Vec::new();
        for result in lookup::records(&[kept, added].map(|rtype| place.with_type(rtype))).await {
            let head = format!("cannot add {} {added}", entry.label);
            let found = result.map_err(|fault| EditError::of_fault(&head, &fault, &settings))?;
            exists.push(found.map(|found| !found.records.is_empty()));
        }

        let is_added = match exists[..] {
            [Some(false), _] => false,
            [Some(true), Some(false)] => true,
            // The hostname has both types, or its provider cannot list them.
            _ => added == RecordType::Aaaa && !is_complete,
        };
        Ok(is_added.then_some(Self { kept, added }))
    }
}
