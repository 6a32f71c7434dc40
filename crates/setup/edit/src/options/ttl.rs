//! Shortens a long TTL after the user has accepted the offer.

use crate::EditError;
use crate::dns_change::{self, RrSetWrite};
use crate::entries::ConfigEntries;
use crate::entry_parts::EntryOptions;
use crate::long_ttl::LongTtl;
use crate::lookup;
use crate::name_change::events_by_key;
use crate::options::{self, OptionRequest};
use crate::prepared::PreparedEdit;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::Record;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::RoundMode;
use dynflare_messages::problem::{Problem, ProblemLevel};
use itertools::Itertools as _;

impl PreparedEdit {
    /// Gives the entries with a long TTL the recommended one.
    pub fn shorten_ttls(&mut self) -> Result<(), EditError> {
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
    /// configuration may be for another machine. Returns a note about the result, or warnings.
    pub async fn write_shortened_ttls(&self) -> Vec<Problem> {
        if self.shortened_ttls.is_empty() {
            return Vec::new();
        }
        let Err(error) = self.write_ttls().await else {
            return vec![Problem::note("the shorter TTL is set at the provider")];
        };

        let hint = self.shortened_ttls.iter().map(LongTtl::hint).join(", and ");
        let to_warning =
            |problem| Problem { level: ProblemLevel::Warning, ..problem }.with_hint(&*hint);
        error.problems().into_iter().map(to_warning).collect()
    }

    async fn write_ttls(&self) -> Result<(), EditError> {
        let settings = self.round_settings()?;
        let error =
            |fault| EditError::of_fault("could not confirm the shorter TTL", &fault, &settings);

        // Only a plan that has not failed shows which records are Dynflare's.
        let events = self.plan_round(&settings).await?;
        self.describe(&events, RoundMode::Plan, &settings)?;
        let events = events_by_key(&events);

        let entries = ConfigEntries::new(&settings);
        for long in &self.shortened_ttls {
            let records = entries.find(&long.selector).into_iter().flat_map(|entry| entry.selected);
            let places = lookup::places(records, &settings, &self.draft.adapters);
            let sets: Vec<_> =
                lookup::records(&places).await.into_iter().try_collect().map_err(error)?;

            let mut writes = Vec::new();
            for (place, found) in places.iter().zip(&sets) {
                if let (Some(found), Some(planned)) = (found, events.get(&place.key)) {
                    let wanted = with_ttl(found.records.clone(), long.recommended, planned);
                    writes.push(RrSetWrite { found, wanted });
                }
            }
            for result in dns_change::write(&writes).await {
                result.map_err(error)?;
            }
        }
        Ok(())
    }
}

/// Gives the TTL to those records that the planned update would change. Others may belong to
/// another machine.
fn with_ttl(mut records: Vec<Record>, ttl: u32, planned: &RecordEvent) -> Vec<Record> {
    let RecordOutcome::Pending(steps, _) = &planned.outcome else { return records };

    for record in &mut records {
        let is_its_update = |change: &RecordChange| matches!(change, RecordChange::Update { record: changed, .. } if changed.id == record.id);
        let is_own = steps.replace().is_some() || steps.changes().iter().any(is_its_update);

        // A proxied record has no TTL of its own.
        if is_own && record.attributes.proxied != Some(true) {
            record.attributes.ttl = Some(ttl);
        }
    }
    records
}
