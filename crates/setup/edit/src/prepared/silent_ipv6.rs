//! If a machine's IPv6 packets are dropped, looking up its IPv6 address takes 12 seconds. The later
//! rounds of a task use that result again, so that the user only waits once. An address is never
//! used again, because it may have changed.

use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use itertools::Itertools as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// For how long a task assumes that IPv6 is still broken. The user may answer questions meanwhile.
const SILENCE_VALIDITY: Duration = Duration::from_secs(5 * 60);

/// The lookups of an IPv6 address to which no service has answered while the task was planned.
#[derive(Clone, Default)]
pub(super) struct SilentIpv6 {
    reports: Vec<Arc<DetectionReport>>,
    noted: Option<Instant>,
}

impl SilentIpv6 {
    /// Notes those of a planned round, unless that round has only reused the earlier ones.
    pub(super) fn note(&mut self, events: &[RecordEvent]) {
        if !self.recent().is_empty() {
            return;
        }

        let is_silent = |report: &&Arc<DetectionReport>| {
            report.family() == Family::V6
                && report.named_source.is_none()
                && report.detection.answers.iter().all(|answer| answer.result.is_err())
        };
        let silent = events.iter().flat_map(|event| &event.detections).filter(is_silent);
        self.reports = silent.unique_by(|report| report.uplink.clone()).cloned().collect();
        self.noted = Some(Instant::now());
    }

    pub(super) fn recent(&self) -> Vec<Arc<DetectionReport>> {
        let is_recent = self.noted.is_some_and(|noted| noted.elapsed() < SILENCE_VALIDITY);
        if is_recent { self.reports.clone() } else { Vec::new() }
    }
}
