//! Warns once when a change of address leaves the record of an ended app behind.
//!
//! No update fails, so nothing else would tell the user that the hostname and its aliases have
//! stopped working. The record is compared with each detection, because the address may also have
//! changed during the app's grace period, or while Dynflare was not running.

use crate::address_notes::{advice, jobs};
use crate::detection::DetectionReport;
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_config::{Settings, StrandedRecord};
use dynflare_core::Timestamp;
use dynflare_core::address::Prefix;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::record::RecordIdentity;
use std::sync::Arc;

/// The same for all records, so that they share one notification.
const CAUSE: &str = "the IP address has changed, but the record was not updated, because its app \
                     has stopped";

/// The warnings that the user has not got yet, each with its record.
pub fn new_warnings(
    settings: &Settings,
    state: &SavedState,
    detections: &[Arc<DetectionReport>],
    now: Timestamp,
) -> Vec<(AccountRrSetKey, HistoryEvent)> {
    let mut warnings = Vec::new();
    for records in settings.stranded_records(state).into_values() {
        // IPv4 and IPv6 often change in separate checks, and one warning per hostname is enough.
        if records.iter().any(|record| state.outdated_warning_time(&record.key).is_some()) {
            continue;
        }

        for record in &records {
            let has_other_job =
                state.job(&record.key).is_some_and(|job| jobs::is_other(job, settings));
            if has_other_job || !is_outdated(record, state, detections) {
                continue;
            }

            let hint = Some(advice::for_stranded_records(&records, settings));
            let details = HistoryEventDetails::warning(CAUSE.to_owned(), hint);
            let warning = HistoryEvent::new(now, RecordIdentity::from(&record.key), details);
            warnings.push((record.key.clone(), warning));
        }
    }
    warnings
}

/// Whether the source of a record has reported an address that the record lacks.
fn is_outdated(
    record: &StrandedRecord,
    state: &SavedState,
    detections: &[Arc<DetectionReport>],
) -> bool {
    let detection = detections.iter().find(|report| {
        Some(report.family()) == record.key.key.rtype.family()
            && report.named_source == record.source
            && report.uplink.is_none()
            && !report.is_held()
    });
    let Some(current) = detection.and_then(|report| report.address()) else { return false };

    let values = state.managed_values(&record.key);

    // An IP lookup service sees a temporary IPv6 address, while the record has the stable one from
    // the same /64 network.
    let network = Prefix::of_connection(current);
    !values.iter().filter_map(|value| value.parse().ok()).any(|old| network.contains(old))
}
