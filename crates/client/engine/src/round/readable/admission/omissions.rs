//! Keeps track of which IP version of a listed hostname is left out.
//!
//! Its vote still takes place, so that the user can get a note once the machine has that version.
//! Until then, the record is skipped like any other without an address (`desired/absence.rs`).

use crate::round::readable::admission::facts::{RecordHistories, may_get_address_record};
use crate::round::readable::admission::own_records::listed_records;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::admission::{Admission, HostnameFacts, ProxyFacts, admit};

/// Asks which records are left out whatever their addresses are. The hostname's other record must
/// know that as soon as its own detection ends, because a missing address is then a failure.
pub(crate) fn note_listed<'a>(
    zone: &ReadableZone<'a>,
    listing: &ExistingRecords,
    histories: &RecordHistories<'a>,
    records: &[RoundRecord<'a>],
) {
    for &record in records {
        if !record.has_automatic_types || !may_get_address_record(record) {
            continue;
        }

        let existing = listed_records(zone, listing, record);
        let facts =
            HostnameFacts { records: existing.as_deref().ok(), ..histories.facts(zone, record) };
        let verdict = admit(&facts, &ProxyFacts::default());
        note_for_round(record, matches!(verdict, Admission::Leave(_)));
    }
}

/// Saves the final verdict, for the rounds that do not read the record.
pub(super) fn save(record: RoundRecord, is_omitted: bool) {
    note_for_round(record, is_omitted);

    let key = record.account_rrset_key();
    let was_omitted = record.state().details(&key).is_some_and(|details| details.omitted);
    if is_omitted != was_omitted {
        record.context.note(|state| {
            state.details_mut(&key).omitted = is_omitted;
            state.note_left_name(&key, None);
        });
    }
}

fn note_for_round(record: RoundRecord, is_omitted: bool) {
    let key = record.account_rrset_key();
    if is_omitted != record.context.has_omitted(&key) {
        record.context.omissions.lock().insert(key, is_omitted);
    }
}
