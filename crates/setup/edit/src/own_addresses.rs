//! The public IP addresses by which the user's other hostnames are recognized in a zone.

use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_round_setup as round_setup;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::slice;
use std::time::Duration;
use tokio::time::timeout;

/// How long a lookup may take if only the hostnames of further zones depend on it.
const SHORT_LOOKUP: Duration = Duration::from_secs(2);

/// The addresses of the default route.
#[derive(Default)]
pub(crate) struct OwnAddresses {
    pub(crate) current: BTreeSet<IpAddr>,
    /// What the user's hostnames had before. That can also be a server which they have left.
    pub(crate) previous: BTreeSet<IpAddr>,
    /// One planned record for each type and existing content.
    pub(crate) planned: Vec<RecordEvent>,
    /// The families that have been looked up, with or without success.
    looked_up: BTreeSet<Family>,
}

impl OwnAddresses {
    /// The addresses that a planned round has detected, and those that it would replace.
    pub(crate) fn of_round(events: &[RecordEvent]) -> Self {
        let mut addresses = Self::default();
        for event in events.iter().filter(|event| has_public_address(event)) {
            for report in &event.detections {
                addresses.note_detection(report);
            }
            if let RecordOutcome::Pending(_, effect) = &event.outcome {
                addresses.note_previous(&effect.removed);
            }
        }

        let public = events.iter().filter(|event| has_public_address(event));
        let distinct = public
            .unique_by(|&event| (event.key.rtype, event.existing.as_ref().map(|set| &set.values)));
        addresses.planned = distinct.cloned().collect();
        addresses
    }

    /// Adds the addresses that the records of this round had earlier.
    pub(crate) fn note_history(&mut self, events: &[RecordEvent], history: &[HistoryEvent]) {
        let public = events.iter().filter(|event| has_public_address(event));
        let records: BTreeSet<_> = public.map(RecordEvent::identity).collect();

        for event in history {
            if let HistoryEventDetails::Changed { from: Some(values), .. } = &event.details
                && event.record.as_ref().is_some_and(|record| records.contains(record))
            {
                self.note_previous(values);
            }
        }
    }

    /// Looks up a family that the round did not need. A user whose hostnames all have their own
    /// source may want no requests to IP lookup services, and gets none.
    pub(crate) async fn look_up(
        &mut self,
        family: Family,
        settings: &Settings,
        state: &SavedState,
    ) {
        if !self.lacks(family) {
            return;
        }

        let setup = round_setup::detection_setup(settings, &round_setup::network(settings), state);
        if let Some(report) = Box::pin(setup.detect_family(family)).await {
            self.note_detection(&report);
        }
        self.looked_up.insert(family);
    }

    /// The same, but gives up after [`SHORT_LOOKUP`]. With broken IPv6, a complete one takes 12 s.
    pub(crate) async fn look_up_briefly(
        &mut self,
        family: Family,
        settings: &Settings,
        state: &SavedState,
    ) {
        if self.lacks(family) {
            timeout(SHORT_LOOKUP, self.look_up(family, settings, state)).await.ok();
        }
    }

    fn lacks(&self, family: Family) -> bool {
        !self.looked_up.is_empty() && !self.looked_up.contains(&family)
    }

    fn note_detection(&mut self, report: &DetectionReport) {
        self.looked_up.insert(report.family());
        if !report.is_held() {
            self.current.extend(report.address());
            self.current.extend(&report.equivalent_addresses);
        }
    }

    fn note_previous(&mut self, values: &[String]) {
        let public =
            values.iter().filter(|value| !has_only_local_addresses(slice::from_ref(value)));
        self.previous.extend(public.filter_map(|value| value.parse::<IpAddr>().ok()));
    }
}

/// Whether a record gets the public address of the default route.
pub(crate) fn has_public_address(event: &RecordEvent) -> bool {
    event.is_address()
        && event.entry.named_source.is_none()
        && event.detections.iter().all(|report| report.uplink.is_none())
}
