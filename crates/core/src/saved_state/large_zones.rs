//! The zones that were too large to list, so that later runs need not find that out again.
//!
//! A cron job starts 288 times a day. If each run read the first pages of such a zone in vain,
//! those requests could exceed the provider's quota.

use crate::Timestamp;
use crate::record::zone::ZoneQuery;
use crate::saved_state::SavedState;
use core::time::Duration;

/// How long a size is used. The zone may have shrunk by then.
const MAX_AGE: Duration = Duration::from_hours(24);

/// A zone whose listing was abandoned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct LargeZone {
    /// It has more pages than this.
    exceeded_pages: usize,
    /// When that was found.
    found: Timestamp,
}

impl LargeZone {
    fn is_recent(&self, now: Timestamp) -> bool {
        self.found.distance(now) < MAX_AGE
    }
}

impl SavedState {
    /// The number of pages that the listing of a zone has recently exceeded, or 0.
    pub fn exceeded_pages(&self, zone: &ZoneQuery, now: Timestamp) -> usize {
        let recent = self.large_zones.get(zone).filter(|large| large.is_recent(now));
        recent.map_or(0, |large| large.exceeded_pages)
    }

    /// Notes that a zone has more pages than this. A known size keeps its age, so that it expires.
    pub fn note_exceeded_pages(&mut self, zone: ZoneQuery, exceeded_pages: usize, now: Timestamp) {
        if exceeded_pages > self.exceeded_pages(&zone, now) {
            self.large_zones.insert(zone, LargeZone { exceeded_pages, found: now });
        }
    }

    /// Removes the identifiers and sizes of zones that are too old to be used.
    pub fn prune_zones(&mut self, now: Timestamp) {
        self.zones.prune(now);
        self.large_zones.retain(|_, large| large.is_recent(now));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::name::DomainName;

    const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

    fn zone(account: &str) -> ZoneQuery {
        ZoneQuery::new(account, &DomainName::parse("example.org").expect("a name"))
    }

    #[test]
    fn a_size_expires_after_a_day_even_if_each_run_notes_it_again() {
        let mut state = SavedState::default();
        state.note_exceeded_pages(zone("home"), 3, NOW);
        state.note_exceeded_pages(
            zone("home"),
            3,
            NOW.plus(MAX_AGE.saturating_sub(Duration::from_secs(1))),
        );

        assert_eq!(
            state.exceeded_pages(
                &zone("home"),
                NOW.plus(MAX_AGE.saturating_sub(Duration::from_secs(1)))
            ),
            3
        );
        assert_eq!(state.exceeded_pages(&zone("home"), NOW.plus(MAX_AGE)), 0);
        assert_eq!(state.exceeded_pages(&zone("office"), NOW), 0);

        state.prune_zones(NOW.plus(MAX_AGE));
        assert_eq!(state, SavedState::default());
    }

    #[test]
    fn a_small_zone_is_not_saved() {
        let mut state = SavedState::default();
        state.note_exceeded_pages(zone("home"), 0, NOW);
        assert_eq!(state, SavedState::default());
    }

    #[test]
    fn merging_keeps_the_zones_of_both_processes() {
        let before = SavedState::default();
        let [mut merged, mut after] = [before.clone(), before.clone()];
        merged.note_exceeded_pages(zone("home"), 3, NOW);
        after.note_exceeded_pages(zone("office"), 3, NOW);

        merged.merge_details(&before, &after);
        for account in ["home", "office"] {
            assert_eq!(merged.exceeded_pages(&zone(account), NOW), 3, "{account}");
        }
    }
}
