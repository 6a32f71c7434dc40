//! Ends a round without waiting for slow providers, so that they do not delay the other records.
//! Their results follow later.

use dynflare_core::fault::{Fault, FaultClass};
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::{RecordResults, Round, RoundOutcome};
use dynflare_engine::state::StateHandle;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout, timeout_at};

/// How long to wait for providers after all detections have finished.
const GRACE: Duration = Duration::from_secs(1);

/// The total time limit for late results. Each request has a shorter limit of its own.
const MAX_WAIT: Duration = Duration::from_mins(15);

/// Receives the outcomes of records after the end of their round, once for each record. Closing the
/// receiver cancels them.
pub type LateResultSender = mpsc::UnboundedSender<Vec<RecordEvent>>;

/// Runs a round. The outcome only has the records whose providers respond in time, and `sender`
/// receives the others.
pub async fn run_with_late_results(round: Round, sender: LateResultSender) -> RoundOutcome {
    let state = round.state.clone();
    let (outcome, mut results) = round.start().await;
    let mut records = BTreeMap::new();
    while timeout(GRACE, results.read_to_end(&mut records)).await.is_err() {
        // Slow name servers do not make a provider slow, and a new round interrupts the wait for
        // them.
        if !results.is_asking_dns() {
            tokio::spawn(send_late_results(results, state, sender));
            break;
        }
    }
    RoundOutcome { records: records.into_values().collect(), ..outcome }
}

async fn send_late_results(
    mut results: RecordResults,
    state: StateHandle,
    sender: LateResultSender,
) {
    let end = Instant::now() + MAX_WAIT;
    let all = async {
        while let Ok(Some(events)) = timeout_at(end, results.next()).await {
            state.save().await;
            // The receiver may have been dropped.
            let _gone = sender.send(events.into_values().collect());
        }
    };
    tokio::select! {
        () = all => {}
        () = sender.closed() => return,
    }
    let unanswered =
        results.abort(Fault::new(FaultClass::Unconfirmed, "the provider did not respond"));
    if !unanswered.is_empty() {
        let _gone = sender.send(unanswered);
    }
}
