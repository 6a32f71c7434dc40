//! Keeps people from getting the same address again and again while another client keeps replacing
//! it. A warning reports that, and the history and programs still get every change.

use dynflare_core::Timestamp;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long a record must stay unchanged until its next correction is news again.
const QUIET_TIME: Duration = Duration::from_hours(2);

/// The recent changes of records.
#[derive(Default)]
pub(crate) struct RecentChanges(BTreeMap<RecordIdentity, RecentChange>);

struct RecentChange {
    at: Timestamp,
    values: Vec<String>,
    is_correction: bool,
}

impl RecentChanges {
    /// These events without the corrections that follow another one to the same values.
    pub(crate) fn news<'e>(&mut self, events: &'e [HistoryEvent]) -> Vec<&'e HistoryEvent> {
        if let Some(latest) = events.last() {
            self.0.retain(|_, change| change.at.distance(latest.at) < QUIET_TIME);
        }
        events.iter().filter(|event| self.note(event)).collect()
    }

    /// The number of records that have changed recently.
    pub(crate) fn record_count(&self) -> usize {
        self.0.len()
    }

    /// Returns whether the event is news.
    fn note(&mut self, event: &HistoryEvent) -> bool {
        let (Some(record), HistoryEventDetails::Changed { to, .. }) =
            (&event.record, &event.details)
        else {
            return true;
        };
        let same = self.0.get(record).filter(|earlier| earlier.values == *to);
        let is_repetition = same.is_some_and(|earlier| earlier.is_correction);

        let change =
            RecentChange { at: event.at, values: to.clone(), is_correction: same.is_some() };
        self.0.insert(record.clone(), change);
        !is_repetition
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_of_many_corrections_is_news() {
        let mut recent = RecentChanges::default();
        let changes = [
            (0, "a"),
            (1, "a"),
            (2, "a"),
            (3, "a"),
            (3 + QUIET_TIME.as_secs(), "a"),
            (4 + QUIET_TIME.as_secs(), "b"),
        ];

        let counts = changes.map(|(at, value)| {
            let details = HistoryEventDetails::Changed { from: None, to: vec![value.to_owned()] };
            recent
                .news(&[HistoryEvent::new(
                    Timestamp::from_secs(at),
                    RecordIdentity::default(),
                    details,
                )])
                .len()
        });
        assert_eq!(counts, [1, 1, 0, 0, 1, 1]);
    }
}
