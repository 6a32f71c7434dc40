//! Handles slow providers: the other records do not wait for them if the caller can receive late results.

use super::RoundContext;
use super::detections::RunningDetections;
use super::isolated_tasks::IsolatedTasks;
use super::zone::IndexedRecordEvents;
use crate::event::RecordEvent;
use dynflare_core::fault::{Fault, FaultClass};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout_at};

/// How long to wait for providers after all detections have finished.
const GRACE: Duration = Duration::from_secs(1);

/// The total time limit for late results. Each request has a shorter limit of its own.
const MAX_WAIT: Duration = Duration::from_secs(900);

/// Receives the outcomes of records after the end of their round, once for each record. Closing the receiver
/// cancels them.
pub type LateResultSender = mpsc::UnboundedSender<Vec<RecordEvent>>;

/// The running record groups of a round with their record indexes.
pub(super) type RecordGroupTasks = IsolatedTasks<Vec<usize>, IndexedRecordEvents>;

/// The outcomes of all records or, if late results are possible, of those whose providers respond in time.
pub(super) async fn collect_in_time(
    context: &RoundContext,
    tasks: &mut RecordGroupTasks,
    detections: &RunningDetections,
) -> BTreeMap<usize, RecordEvent> {
    let deadline = async {
        if context.round.late_results.is_none() {
            std::future::pending::<()>().await;
        }
        detections.wait_for_all().await;
        sleep(GRACE).await;
    };
    tokio::pin!(deadline);
    let mut records = BTreeMap::new();
    loop {
        tokio::select! {
            biased;
            result = tasks.next() => match result {
                Some((indices, events)) => {
                    records.extend(events.unwrap_or_else(|fault| context.aborted_events(&indices, &fault)));
                }
                None => return records,
            },
            () = &mut deadline => return records,
        }
    }
}

/// Sends the late outcomes of the other records.
pub(super) fn follow(
    context: Arc<RoundContext>,
    mut tasks: RecordGroupTasks,
    mut remaining: BTreeSet<usize>,
    offline: bool,
) {
    let Some(sender) = context.round.late_results.clone().filter(|_| !remaining.is_empty()) else { return };
    tokio::spawn(async move {
        let end = Instant::now() + MAX_WAIT;
        let send = |events: IndexedRecordEvents| {
            // The receiver may have been dropped.
            let _gone = sender.send(events.into_iter().map(|(_, event)| event).collect());
        };
        let all = async {
            while let Ok(Some((indices, events))) = timeout_at(end, tasks.next()).await {
                let mut events = events.unwrap_or_else(|fault| context.aborted_events(&indices, &fault));
                for (index, record_event) in &mut events {
                    remaining.remove(index);
                    context.check_absence(*index, record_event, offline);
                }
                context.round.state.save().await;
                send(events);
            }
        };
        tokio::select! {
            () = all => {}
            () = sender.closed() => return,
        }
        if !remaining.is_empty() {
            let fault = Fault::new(FaultClass::Unconfirmed, "the provider did not respond");
            send(context.aborted_events(&remaining.into_iter().collect::<Vec<_>>(), &fault));
        }
    });
}
