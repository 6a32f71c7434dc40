//! A task plans its change, and makes it a moment later. Both rounds need this machine's addresses,
//! so the second one uses the votes of the first, unless the user was asked something in between.
//!
//! If a machine's IPv6 packets are dropped, looking up its IPv6 address takes 12 seconds. That result
//! also outlasts the questions, so that the user only waits once.

use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// For how long a task uses an address again.
const ADDRESS_VALIDITY: Duration = Duration::from_secs(10);

/// For how long it assumes that IPv6 is still broken.
const SILENCE_VALIDITY: Duration = Duration::from_mins(5);

/// The detections of a task's plans, each with the end of its validity.
#[derive(Clone, Default)]
pub(super) struct RecentDetections(Vec<(Arc<DetectionReport>, Instant)>);

impl RecentDetections {
    /// Notes the detections of a round that has begun at `started`. Those that it has only used
    /// again keep their age. A failed vote is held again, because the next one may succeed.
    pub(super) fn note(&mut self, reports: &[Arc<DetectionReport>], started: Instant) {
        self.0.retain(|(_, end)| *end > started);

        for report in reports {
            if self.0.iter().any(|(known, _)| is_same_detection(known, report)) {
                continue;
            }

            if is_silent_ipv6(report) {
                self.0.push((Arc::clone(report), Instant::now() + SILENCE_VALIDITY));
            } else if report.has_result() || report.is_absent() {
                self.0.push((Arc::clone(report), started + ADDRESS_VALIDITY));
            }
        }
    }

    /// Forgets the addresses, because they may have changed while a question was open.
    pub(super) fn forget_addresses(&mut self) {
        self.0.retain(|(report, _)| is_silent_ipv6(report));
    }

    pub(super) fn valid(&self) -> Vec<Arc<DetectionReport>> {
        let valid = self.0.iter().filter(|(_, end)| *end > Instant::now());
        valid.map(|(report, _)| Arc::clone(report)).collect()
    }
}

fn is_same_detection(one: &DetectionReport, other: &DetectionReport) -> bool {
    one.path() == other.path() && one.named_source == other.named_source
}

fn is_silent_ipv6(report: &DetectionReport) -> bool {
    report.family() == Family::V6
        && report.named_source.is_none()
        && report.detection.answers.iter().all(|answer| answer.result.is_err())
}
