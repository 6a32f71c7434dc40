//! Shortens a long TTL after the user has accepted the offer.

use crate::EditError;
use crate::dns_change::{self, RrSetWrite};
use crate::entries::ConfigEntries;
use crate::entry_parts::EntryOptions;
use crate::long_ttl::LongTtl;
use crate::lookup::{self, RecordPlace};
use crate::name_change::events_by_key;
use crate::options::{self, OptionRequest};
use crate::prepared::PreparedEdit;
use dynflare_core::fault::Fault;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{AccountRrSetKey, Record};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::RoundMode;
use dynflare_messages::problem::{Problem, ProblemLevel};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

impl PreparedEdit {
    /// Limits the offer to the hostnames of the one that the user has seen, and gives the others a
    /// note. A form has no offer for a hostname whose proxy the user declines in the same form.
    pub(crate) fn limit_ttl_offer(&mut self, shown: &[LongTtl]) {
        let names: BTreeSet<_> = shown.iter().map(|long| &long.selector.name).collect();
        let unseen = self.long_ttls.extract_if(.., |long| !names.contains(&long.selector.name));
        self.notes.extend(unseen.map(|long| long.note()));
    }

    /// Tells a user who is not asked how to shorten the long TTLs.
    pub fn note_long_ttls(&mut self) {
        self.notes.extend(self.long_ttls.iter().map(LongTtl::note));
    }

    /// Gives the entries with a long TTL the recommended one.
    pub(crate) fn shorten_ttls(&mut self) -> Result<(), EditError> {
        let mut requests = Vec::new();
        for long in std::mem::take(&mut self.long_ttls) {
            let options = EntryOptions::from_iter([("ttl", long.recommended.to_string())]);
            requests.push(OptionRequest { selector: long.selector.clone(), options, types: None });
            self.shortened_ttls.push(long);
        }
        options::apply(self, &requests)
    }

    /// Writes the shortened TTLs, for a change that leaves the updates to later checks: those keep
    /// the TTL of a record that already has the right address. The addresses stay, because the
    /// configuration may be for another machine. Returns a note or a warning for each name.
    pub async fn write_shortened_ttls(&self) -> Vec<Problem> {
        if self.shortened_ttls.is_empty() {
            return Vec::new();
        }
        self.write_ttls().await.unwrap_or_else(|error| {
            warnings(&error, &self.shortened_ttls.iter().map(LongTtl::hint).join(", and "))
        })
    }

    async fn write_ttls(&self) -> Result<Vec<Problem>, EditError> {
        let settings = self.round_settings()?;

        // Only a plan that has not failed shows which records are Dynflare's. Unlike that of a
        // check, it must include the TTLs.
        let mut task = self.clone();
        task.is_left_to_checks = false;
        let events = task.plan_round(&settings).await?.records;
        self.describe(&events, RoundMode::Plan, &settings)?;
        let events = events_by_key(&events);

        let entries = ConfigEntries::new(&settings);
        let mut results = Vec::new();
        for long in &self.shortened_ttls {
            let records = entries.find(&long.selector).into_iter().flat_map(|entry| entry.selected);
            let places = lookup::places(records, &settings, &self.draft.adapters);

            let ttl = format!("the shorter TTL of {}", long.selector.name);
            match write_ttl(&places, long.recommended, &events).await {
                Ok(true) => results.push(Problem::note(format!("{ttl} has been applied"))),
                Ok(false) => results.push(Problem::note(format!(
                    "{ttl} is not set, because Dynflare updates no record with a long TTL"
                ))),
                Err(fault) => {
                    let head = format!("could not confirm {ttl}");
                    let error = EditError::of_fault(&head, &fault, &settings);
                    results.extend(warnings(&error, &long.hint()));
                }
            }
        }
        Ok(results)
    }
}

fn warnings(error: &EditError, hint: &str) -> Vec<Problem> {
    let to_warning = |problem| Problem { level: ProblemLevel::Warning, ..problem }.with_hint(hint);
    error.problems().into_iter().map(to_warning).collect()
}

/// Returns whether a record was changed.
async fn write_ttl(
    places: &[RecordPlace],
    ttl: u32,
    events: &BTreeMap<AccountRrSetKey, &RecordEvent>,
) -> Result<bool, Fault> {
    let sets: Vec<_> = lookup::records(places).await.into_iter().try_collect()?;

    let mut writes = Vec::new();
    for (place, found) in places.iter().zip(&sets) {
        if let (Some(found), Some(planned)) = (found, events.get(&place.key)) {
            let wanted = with_ttl(found.records.clone(), ttl, planned);
            writes.push(RrSetWrite { found, wanted });
        }
    }
    for result in dns_change::write(&writes).await {
        result?;
    }
    Ok(writes.iter().any(|write| write.wanted != write.found.records))
}

/// Gives the TTL to those records that the planned update would change. Others may belong to
/// another machine.
fn with_ttl(mut records: Vec<Record>, ttl: u32, planned: &RecordEvent) -> Vec<Record> {
    let RecordOutcome::Pending(steps, _) = &planned.outcome else { return records };

    for record in &mut records {
        let is_its_update = |change: &RecordChange| match change {
            RecordChange::Update { record: old, .. } => old.id == record.id,
            _ => false,
        };
        let is_own = steps.replace().is_some() || steps.changes().iter().any(is_its_update);

        // A proxied record has no TTL of its own.
        if is_own && record.attributes.proxied != Some(true) {
            record.attributes.ttl = Some(ttl);
        }
    }
    records
}
