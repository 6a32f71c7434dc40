//! The answers of the sources, as events and the status store them.

use crate::detection::{DetectionReport, SourceOutcome, SourceReport};
use dynflare_core::address::Family;
use dynflare_core::quorum::Opinion;
use dynflare_engine::event::RecordEvent;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// The maximum number of source failures in an event. Without a connection, all sources are asked
/// and fail for the same reason.
pub(super) const MAX_FAILURES: usize = 10;

/// The answer of one source, as stored in an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredBallot {
    /// The source.
    pub source: String,
    /// The operator.
    pub operator: String,
    /// The address family: 4 or 6.
    pub family: u8,
    /// An address, `none`, or an error in one line.
    pub said: String,
    /// The duration in milliseconds. Missing in events of earlier versions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<u64>,
}

impl StoredBallot {
    /// The answers that led to the outcome of a record: all opinions, and the first failures.
    pub fn for_event(event: &RecordEvent, cleaner: &Cleaner) -> Vec<Self> {
        let detected =
            event.detections.iter().flat_map(|report| Self::from_detection(report, cleaner));
        let mut ballots: Vec<Self> = detected.collect();
        shorten(&mut ballots);
        ballots
    }

    /// Whether it is an opinion (an address or "none") rather than a failure.
    pub fn is_opinion(&self) -> bool {
        self.said == "none" || self.said.parse::<IpAddr>().is_ok()
    }

    /// The answers of all sources that answered or failed.
    pub fn from_detection(report: &DetectionReport, cleaner: &Cleaner) -> Vec<Self> {
        let answer = |outcome: &SourceOutcome<'_>| match outcome {
            SourceOutcome::Answered(Opinion::Address(address)) => Some(address.to_string()),
            SourceOutcome::Answered(Opinion::NoAddress) => Some("none".to_owned()),
            SourceOutcome::Failed(fault) => Some(fault_cause(fault, cleaner)),
            SourceOutcome::NotNeeded => None,
        };
        let ballot = |SourceReport { source, outcome, took_ms }: SourceReport<'_>| {
            Some(Self {
                source: cleaner.excerpt(&source.id),
                operator: cleaner.excerpt(&source.operator),
                family: family_number(report.family()),
                said: answer(&outcome)?,
                took_ms,
            })
        };
        report.source_outcomes().into_iter().filter_map(ballot).collect()
    }
}

/// The number of an address family: 4 or 6.
pub(crate) fn family_number(family: Family) -> u8 {
    if family == Family::V4 { 4 } else { 6 }
}

/// Removes the failures beyond the limit.
pub(super) fn shorten(ballots: &mut Vec<StoredBallot>) {
    let mut failures = 0;
    ballots.retain(|ballot| {
        failures += usize::from(!ballot.is_opinion());
        ballot.is_opinion() || failures <= MAX_FAILURES
    });
}
