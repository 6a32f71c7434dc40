//! Creates the results of rounds from the words of a scenario, and describes incidents in the same
//! words.

use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::decision::safety;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{PlanEffect, PlanRefusal};
use dynflare_core::quorum::{Opinion, QuorumOutcome as Agreed, Verdict};
use dynflare_engine::round::{ManagedRecord, RoundOutcome};
use dynflare_report::detection::DetectionReport;
use dynflare_report::event::{ApplyProgress, KnowledgeOrigin, RecordEvent, RecordOutcome, Steps};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_source::{Detection, Source};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Describes an incident in the words of a scenario.
pub(crate) fn words(news: &HistoryEvent) -> String {
    let letter = news.record.as_ref().and_then(|record| record.name.chars().next()).unwrap_or(' ');
    match &news.details {
        HistoryEventDetails::Failing { times, .. } => format!("tell failing {letter} {times}"),
        HistoryEventDetails::Refused { .. } => format!("tell refused {letter}"),
        HistoryEventDetails::Recovered { .. } => format!("tell recovered {letter}"),
        HistoryEventDetails::Config { .. } => "tell configuration wrong".to_owned(),
        HistoryEventDetails::ConfigRight => "tell configuration right".to_owned(),
        HistoryEventDetails::Changed { .. }
        | HistoryEventDetails::Options { .. }
        | HistoryEventDetails::Task { .. }
        | HistoryEventDetails::AddressLost { .. }
        | HistoryEventDetails::Address { .. }
        | HistoryEventDetails::Ended { .. }
        | HistoryEventDetails::Problem { .. }
        | HistoryEventDetails::Gap { .. }
        | HistoryEventDetails::Warning { .. } => {
            unreachable!("{news:?} is no incident")
        }
    }
}

static REQUESTS: AtomicUsize = AtomicUsize::new(0);

/// The result of a record with the ending that the scenario specifies.
pub(crate) fn ended(managed: &ManagedRecord, word: &str) -> RecordEvent {
    let (word, wait) = match word.split_once('+') {
        Some((word, seconds)) => {
            (word, Some(Duration::from_secs(seconds.parse().expect("seconds"))))
        }
        None => (word, None),
    };
    let mut desired = managed.template.empty_rrset();
    desired.values = vec!["203.0.113.7".to_owned()];
    let effect = || PlanEffect {
        key: managed.template.key().clone(),
        added: desired.values.clone(),
        removed: vec![],
        deletions: 0,
    };
    let outcome = match word {
        "right" | "as-before" => RecordOutcome::Unchanged(desired.values.clone()),
        "changed" => RecordOutcome::Changed(Steps::Records(vec![]), effect()),
        "absent" => RecordOutcome::Absent(Family::V4),
        "left-over" => {
            RecordOutcome::LeftOver(Family::V4, desired.values.clone(), GraceState::NotYet)
        }
        "not-agreed" => RecordOutcome::NotAgreed(Family::V4),
        "refused" => RecordOutcome::Refused(PlanRefusal::NoneOurs(vec![])),
        "guarded" => RecordOutcome::Guarded(match wait {
            None => safety::SafetyRefusal::Deletions { count: 2, limit: 1 },
            Some(wait) => safety::SafetyRefusal::Rate { limit: 10, wait },
        }),
        _ => {
            let class = FaultClass::ALL.into_iter().find(|class| class.as_str() == word);
            let class = class.unwrap_or_else(|| panic!("unknown ending `{word}`"));
            // Provider messages often contain a number that differs each time.
            let number = REQUESTS.fetch_add(1, Ordering::Relaxed);
            let fault = Fault::new(class, format!("as the scenario says, in request {number}"));
            RecordOutcome::Failed(fault.with_retry_after(wait), ApplyProgress::Nothing)
        }
    };
    RecordEvent {
        zone: managed.zone.clone(),
        desired: Some(desired),
        knowledge_origin: if word == "as-before" {
            KnowledgeOrigin::EarlierRound
        } else {
            KnowledgeOrigin::Provider
        },
        ..RecordEvent::new(managed.account.clone(), managed.template.key().clone(), outcome)
    }
}

fn heard(agreed: IpAddr) -> Arc<DetectionReport> {
    let verdict = Verdict {
        outcome: Agreed::Agreed(Opinion::Address(agreed)),
        networks: Vec::new(),
        ballots: Vec::new(),
        quorum: 1,
        panel: 1,
        failed: Vec::new(),
        late: Vec::new(),
        dropped: Vec::new(),
    };
    let duration = Duration::from_millis(1);
    let detection = Detection {
        family: Family::V4,
        verdict,
        answers: Vec::new(),
        duration,
        is_overruled: false,
    };
    let sources: Vec<Source> = Vec::new();
    Arc::new(DetectionReport::new(detection, sources.into(), None))
}

pub(crate) fn finished(records: Vec<RecordEvent>, agreed: Option<IpAddr>) -> RoundOutcome {
    let detections = agreed.map(heard).into_iter().collect();
    RoundOutcome { started: Timestamp::EPOCH, records, detections, open_breakers: Vec::new() }
}
