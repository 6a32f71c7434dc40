//! Sources and detections: web services that misbehave in all known ways, DNS and STUN servers,
//! files, programs, and scripted sources with a paused clock.

mod dns;
mod local;
mod panel;
mod router;
mod stun;
mod user_defined;
mod web;

use crate::support::detection::{filters, panel};
use dynflare_core::address::Family;
use dynflare_core::quorum::{Opinion, QuorumRules};
use dynflare_net::{Network, NetworkSettings};
use dynflare_source::{Detection, DetectionContext, Source};

fn network() -> Network {
    Network::new(NetworkSettings::default())
}

/// Detects the IPv4 address with these sources.
async fn detect(sources: &[Source], rules: &QuorumRules) -> Detection {
    let (filters, network) = (filters(), network());
    let context = DetectionContext { sources, rules, filters: &filters, network: &network };
    context.detect_parts(Family::V4, &[], 1).await.expect("the pool has enough operators")
}

/// The result of a detection with this source alone: its answer or the error message.
async fn alone(source: Source) -> Result<Opinion, String> {
    result_of(&detect(&[source], &panel(1)).await)
}

/// The answer of the only source.
fn result_of(detection: &Detection) -> Result<Opinion, String> {
    let [answer] = detection.answers.as_slice() else {
        panic!("one answer, not {:?}", detection.answers)
    };
    assert_eq!(answer.result.as_ref().ok().copied(), detection.verdict.outcome.agreed());
    answer.result.clone().map_err(|failure| failure.fault.to_string())
}
