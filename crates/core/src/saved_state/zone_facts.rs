//! What a run has learned about a zone, so that later runs need not ask the provider again.
//!
//! A cron job starts 288 times a day. If each run found out anew that a zone is too large to list,
//! those requests could exceed the provider's quota.

use crate::known_zones::ZoneQuery;
use crate::saved_state::SavedState;
#[cfg(feature = "serde")]
use crate::serialization::is_default;

/// How long the facts are used, in seconds. The zone may have changed by then.
const MAX_AGE: u64 = 24 * 60 * 60;

/// The facts about a zone that cost requests, and rarely change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
#[doc(hidden)]
pub struct ZoneFacts {
    /// The list of all its records has more pages than this.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub exceeded_pages: usize,
    /// Its minimum TTL in seconds, if that differs between the provider's zones.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub min_ttl: Option<u32>,
}

/// The facts about a zone, with their age.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct SavedZoneFacts {
    #[cfg_attr(feature = "serde", serde(flatten))]
    facts: ZoneFacts,
    /// When they last changed, in seconds since 1970-01-01 UTC.
    found: u64,
}

impl SavedZoneFacts {
    fn is_recent(&self, now: u64) -> bool {
        self.found.abs_diff(now) < MAX_AGE
    }
}

#[doc(hidden)]
impl SavedState {
    /// What was recently learned about a zone.
    pub fn zone_facts(&self, zone: &ZoneQuery, now: u64) -> ZoneFacts {
        let recent = self.zone_facts.get(zone).filter(|saved| saved.is_recent(now));
        recent.map(|saved| saved.facts).unwrap_or_default()
    }

    /// Notes what is known about a zone. Unchanged facts keep their age, so that they expire.
    pub fn note_zone_facts(&mut self, zone: ZoneQuery, facts: ZoneFacts, now: u64) {
        if facts != self.zone_facts(&zone, now) {
            self.zone_facts.insert(zone, SavedZoneFacts { facts, found: now });
        }
    }

    /// Removes the identifiers and facts of zones that are too old to be used.
    pub fn prune_zones(&mut self, now: u64) {
        self.zones.prune(now);
        self.zone_facts.retain(|_, saved| saved.is_recent(now));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::name::DomainName;

    const NOW: u64 = 1_800_000_000;
    const LARGE: ZoneFacts = ZoneFacts { exceeded_pages: 3, min_ttl: None };

    fn zone(account: &str) -> ZoneQuery {
        ZoneQuery::new(account, &DomainName::parse("example.org").expect("a name"))
    }

    #[test]
    fn facts_expire_after_a_day_even_if_each_run_notes_them_again() {
        let mut state = SavedState::default();
        state.note_zone_facts(zone("home"), LARGE, NOW);
        state.note_zone_facts(zone("home"), LARGE, NOW + MAX_AGE - 1);

        assert_eq!(state.zone_facts(&zone("home"), NOW + MAX_AGE - 1), LARGE);
        assert_eq!(state.zone_facts(&zone("home"), NOW + MAX_AGE), ZoneFacts::default());
        assert_eq!(state.zone_facts(&zone("office"), NOW), ZoneFacts::default());

        state.prune_zones(NOW + MAX_AGE);
        assert_eq!(state, SavedState::default());
    }

    #[test]
    fn a_zone_without_facts_is_not_saved() {
        let mut state = SavedState::default();
        state.note_zone_facts(zone("home"), ZoneFacts::default(), NOW);
        assert_eq!(state, SavedState::default());
    }

    #[test]
    fn merging_keeps_the_facts_of_both_processes() {
        let before = SavedState::default();
        let [mut merged, mut after] = [before.clone(), before.clone()];
        merged.note_zone_facts(zone("home"), LARGE, NOW);
        after.note_zone_facts(zone("office"), LARGE, NOW);

        merged.merge_details(&before, &after);
        for account in ["home", "office"] {
            assert_eq!(merged.zone_facts(&zone(account), NOW), LARGE, "{account}");
        }
    }
}
