//! Shortens a long TTL after the user has accepted the offer.

use crate::EditError;
use crate::dns_change::{self, RrSetWrite};
use crate::entries::ConfigEntries;
use crate::entry_parts::EntryOptions;
use crate::long_ttl::LongTtl;
use crate::lookup;
use crate::options::{self, OptionRequest};
use crate::prepared::PreparedEdit;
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
    /// configuration may be for another machine. Returns a warning for each name that fails.
    pub async fn write_shortened_ttls(&self) -> Vec<Problem> {
        let mut warnings = Vec::new();
        for long in &self.shortened_ttls {
            let Err(error) = self.write_ttl(long).await else { continue };
            for problem in error.problems() {
                let warning = Problem { level: ProblemLevel::Warning, ..problem };
                warnings.push(warning.with_hint(long.hint()));
            }
        }
        warnings
    }

    async fn write_ttl(&self, long: &LongTtl) -> Result<(), EditError> {
        let settings = self.round_settings()?;
        let head = format!("could not confirm the shorter TTL of {}", long.selector.name);
        let error = |fault| EditError::of_fault(&head, &fault, &settings);

        let entries = ConfigEntries::new(&settings).find(&long.selector);
        let records = entries.into_iter().flat_map(|entry| entry.selected);
        let places = lookup::places(records, &settings, &self.draft.adapters);
        let sets: Vec<_> =
            lookup::records(&places).await.into_iter().try_collect().map_err(error)?;

        let mut writes = Vec::new();
        for found in sets.iter().flatten() {
            let mut wanted = found.records.clone();
            // A proxied record has no TTL of its own.
            for record in wanted.iter_mut().filter(|record| record.attributes.proxied != Some(true))
            {
                record.attributes.ttl = Some(long.recommended);
            }
            writes.push(RrSetWrite { found, wanted });
        }
        dns_change::write(&writes).await.into_iter().try_collect().map_err(error)
    }
}
