//! Delivers the outcomes of the records as their groups finish. If the caller can receive late results, the round does
//! not wait for slow providers.

use super::{IndexedRecordEvents, RoundContext};
use crate::detection::DetectionReport;
use crate::event::RecordEvent;
use dynflare_core::fault::{Fault, FaultClass};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout, timeout_at};

/// How long to wait for providers after all detections have finished.
const GRACE: Duration = Duration::from_secs(1);

/// The total time limit for late results. Each request has a shorter limit of its own.
const MAX_WAIT: Duration = Duration::from_secs(900);

/// Receives the outcomes of records after the end of their round, once for each record. Closing the receiver
/// cancels them.
pub type LateResultSender = mpsc::UnboundedSender<Vec<RecordEvent>>;

/// The outcomes of a round whose detections have finished. Dropping it cancels the remaining work.
pub(super) struct RecordResults {
    pub(super) context: Arc<RoundContext>,
    pub(super) tasks: JoinSet<IndexedRecordEvents>,
    pub(super) detections: Vec<Arc<DetectionReport>>,
    /// The records without an outcome.
    pub(super) open: BTreeSet<usize>,
}

impl RecordResults {
    /// The outcomes of the next group. `None` after the last one. The future can be dropped without losing any.
    async fn next(&mut self) -> Option<IndexedRecordEvents> {
        let mut events = self.tasks.join_next().await?.expect("invariant: the tasks catch their panics");
        for (index, event) in &mut events {
            self.open.remove(index);
            self.context.check_absence(*index, event, &self.detections);
        }
        Some(events)
    }

    /// The outcomes of all records or, if late results are possible, of those whose providers respond in time.
    pub(super) async fn collect(mut self) -> Vec<RecordEvent> {
        let (mut records, late_results) = (BTreeMap::new(), self.context.round.late_results.clone());
        let all = async {
            while let Some(events) = self.next().await {
                records.extend(events);
            }
        };
        match late_results {
            None => all.await,
            Some(sender) => {
                if timeout(GRACE, all).await.is_err() {
                    tokio::spawn(self.send_late_results(sender));
                }
            }
        }
        records.into_values().collect()
    }

    async fn send_late_results(mut self, sender: LateResultSender) {
        let end = Instant::now() + MAX_WAIT;
        let send = |events: IndexedRecordEvents| {
            // The receiver may have been dropped.
            let _gone = sender.send(events.into_values().collect());
        };
        let all = async {
            while let Ok(Some(events)) = timeout_at(end, self.next()).await {
                self.context.round.state.save().await;
                send(events);
            }
        };
        tokio::select! {
            () = all => {}
            () = sender.closed() => return,
        }
        if !self.open.is_empty() {
            let fault = Fault::new(FaultClass::Unconfirmed, "the provider did not respond");
            send(self.context.aborted_events(&Vec::from_iter(self.open), fault));
        }
    }
}
