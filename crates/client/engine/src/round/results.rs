//! Delivers the outcomes of the records as their groups finish. The caller decides how long it
//! waits. The daemon reports each record at once, so a slow provider does not delay the status and
//! the notifications of the others.

use crate::detection::DetectionReport;
use crate::event::RecordEvent;
use crate::round::context::RoundContext;
use crate::round::desired::absence::finish_outcome;
use crate::round::dns::check::judge_without_look;
use crate::round::record::RoundRecord;
use dynflare_core::fault::Fault;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::task::JoinSet;

/// The stream of outcomes of a round whose detections have finished. Dropping it cancels the
/// remaining work.
pub struct RecordResults {
    pub(super) context: Arc<RoundContext>,
    pub(super) tasks: JoinSet<BTreeMap<usize, RecordEvent>>,
    pub(super) detections: Vec<Arc<DetectionReport>>,
    /// The records without an outcome.
    pub(super) open: BTreeSet<usize>,
}

impl RecordResults {
    /// The outcomes of the next group, by the index of their record. `None` after the last one. The
    /// future can be dropped without losing any.
    pub async fn next(&mut self) -> Option<BTreeMap<usize, RecordEvent>> {
        let mut events =
            self.tasks.join_next().await?.expect("invariant: the tasks catch their panics");
        for (&index, event) in &mut events {
            self.open.remove(&index);
            let record = RoundRecord { context: &self.context, index };
            finish_outcome(record, event, &self.detections);
            if event.dns.state().is_none()
                && let Some(state) = judge_without_look(record, event)
            {
                event.dns.set_state(state);
            }

            let wait = event.saved_wait();
            self.context.note(|state| state.note_reported_wait(&event.account_rrset_key(), wait));
        }
        Some(events)
    }

    /// Adds the remaining outcomes to `events` as they arrive. If the future is dropped, the others
    /// stay in the stream.
    pub async fn read_to_end(&mut self, events: &mut BTreeMap<usize, RecordEvent>) {
        while let Some(group) = self.next().await {
            events.extend(group);
        }
    }

    /// Whether a group is waiting for name servers, which ends within seconds.
    pub fn is_asking_dns(&self) -> bool {
        self.context.groups_asking_dns.load(Ordering::Relaxed) > 0
    }

    /// Cancels the remaining work, and returns this fault for each record without an outcome.
    pub fn abort(self, fault: Fault) -> Vec<RecordEvent> {
        let context = &self.context;
        let aborted = move |index| RoundRecord { context, index }.aborted_event(&fault);
        self.open.into_iter().map(aborted).collect()
    }
}
