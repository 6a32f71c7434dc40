//! Logs the results of a round.

use crate::zone_updates::outcome::WriteOutcome;
use crate::zone_updates::zone_queue::ZoneQueue;
use crate::zone_updates::zone_round::ZoneRoundRecord;
use dynflare_messages::clean::Cleaner;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::cause::undeleted_values;
use dynflare_report::event::LogEvent;

/// The maximum number of failed records that are logged for each round, because they usually have
/// the same cause.
const MAX_LOGGED_FAILURES: usize = 3;

/// Logs the failures of a round, and with `with_changes` also its other results.
pub(super) fn log_round(queue: &ZoneQueue, results: &[ZoneRoundRecord], with_changes: bool) {
    let mut failures: usize = 0;
    for ZoneRoundRecord { update, outcome, event } in results {
        // Most checks after an unsettled write find nothing.
        if update.unsettled.is_some() && event.outcome.is_unchanged() {
            continue;
        }

        let is_done = matches!(outcome, WriteOutcome::Done(_));
        if !is_done {
            failures += 1;
        }
        let is_logged = if is_done { with_changes } else { failures <= MAX_LOGGED_FAILURES };
        if is_logged {
            for text in undeleted_values(event, &Cleaner::default()) {
                queue.log(LogEvent::Notice(text));
            }
            queue.log(LogEvent::Record(Box::new(event.clone())));
        }
    }

    if failures > MAX_LOGGED_FAILURES {
        let hidden = pluralize(failures - MAX_LOGGED_FAILURES, "more failed update");
        queue.log(LogEvent::Notice(format!("{}: {hidden} will be retried", queue.zone)));
    }
}
