//! Logs the results of a round.

use crate::zone_updates::outcome::WriteOutcome;
use crate::zone_updates::zone_queue::ZoneQueue;
use crate::zone_updates::zone_round::ZoneRoundRecord;
use dynflare_messages::clean::Cleaner;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::cause::undeleted_values;
use dynflare_report::event::{LogEvent, RecordEvent};
use dynflare_report::revealed_address::{OptionPlace, explain_revealed};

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
            log_revealed_address(queue, event);
        }
    }

    if failures > MAX_LOGGED_FAILURES {
        let hidden = pluralize(failures - MAX_LOGGED_FAILURES, "more failed update");
        queue.log(LogEvent::Notice(format!("{}: {hidden} will be retried", queue.zone)));
    }
}

/// A router's updates keep a proxy that is turned on at Cloudflare.
fn log_revealed_address(queue: &ZoneQueue, event: &RecordEvent) {
    if let Some(revealed) = event.provider.revealed_address() {
        let warning = explain_revealed(revealed, OptionPlace::Dashboard);
        let hint = warning.hint.unwrap_or_default();
        queue.log(LogEvent::Notice(format!("{}: {}; {hint}", event.key.name, warning.cause)));
    }
}
