//! Decides which problem the result of a record belongs to, and which of its earlier problems that
//! result ends. Nothing else decides this: the status and the history only show what was saved.

use crate::cause::{absence_reason, detection_hint, explain, short_disagreement};
use crate::detection::DetectionReport;
use crate::event::{RecordEvent, RecordOutcome};
use crate::line_state::{LineReports, LineState, find_outage, has_no_reply, is_line_up};
use crate::network_state::{NetworkState, explain_full_outage};
use dynflare_core::address::Family;
use dynflare_core::decision::safety::SafetyRefusal;
use dynflare_core::failure::problem::{ProblemKey, RefusalReason};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::PlanRefusal;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;

/// A problem that a result shows.
#[derive(Clone, Debug)]
pub struct ResultCause {
    /// Which one it is.
    pub key: ProblemKey,
    /// The words about it.
    pub explanation: Explanation,
}

/// The problems that one result shows.
#[derive(Debug, Default)]
pub struct ResultCauses {
    /// Why the record is not up to date.
    pub own: Option<ResultCause>,
    /// The outage that would stop the update even if its own cause were gone.
    pub outage: Option<ResultCause>,
    /// What its own cause becomes once the connection works again. A router often withdraws the
    /// IPv6 prefix during an outage, which is only a problem of its own if the prefix stays away.
    pub after_outage: Option<ResultCause>,
}

/// What a result means for an earlier problem of its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemEffect {
    /// The record still has it.
    Continues,
    /// It was temporary, and the record now fails for another cause. It may return after that.
    Hides,
    /// It is over.
    Ends,
}

/// A result with its circumstances.
#[derive(Clone, Copy)]
struct Evidence<'a> {
    event: &'a RecordEvent,
    lines: &'a LineReports,
    cleaner: &'a Cleaner,
}

impl ResultCauses {
    /// The causes of a result. `lines` must have the lookups of its check.
    pub fn of(event: &RecordEvent, lines: &LineReports, cleaner: &Cleaner) -> Self {
        let evidence = Evidence { event, lines, cleaner };

        let own = match &event.outcome {
            RecordOutcome::Unchanged(_)
            | RecordOutcome::Changed(..)
            | RecordOutcome::Pending(..)
            | RecordOutcome::Absent(_)
            | RecordOutcome::LeftAlone(_) => return Self::default(),
            RecordOutcome::NotAgreed(family)
            | RecordOutcome::LeftOver(family, ..)
            | RecordOutcome::Grace(family, _) => return evidence.of_missing_address(*family),
            RecordOutcome::Refused(refusal) => {
                evidence.with_own_text(ProblemKey::Refusal { reason: plan_reason(refusal) })
            }
            RecordOutcome::Guarded(refusal) => {
                evidence.with_own_text(ProblemKey::Refusal { reason: safety_reason(refusal) })
            }
            RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => {
                evidence.of_fault(fault)
            }
        };

        let is_lasting =
            !matches!(own.key, ProblemKey::Connection { .. } | ProblemKey::ProviderOutage { .. });
        let lacks_address = event.desired.is_none() && event.entry.named_source.is_none();
        let line = find_outage(&event.detections).filter(|_| is_lasting && lacks_address);
        let outage = line.map(|line| evidence.of_connection(line));
        Self { own: Some(own), outage, after_outage: None }
    }

    /// What the result means for a problem that the record has had. A lasting problem only ends if
    /// the result disproves it.
    pub fn effect_on(&self, earlier: &ProblemKey, event: &RecordEvent) -> ProblemEffect {
        let Some(own) = &self.own else { return ProblemEffect::Ends };
        if self.own.iter().chain(&self.outage).any(|cause| cause.key == *earlier) {
            return ProblemEffect::Continues;
        }

        let is_gone =
            matches!(event.outcome, RecordOutcome::LeftOver(..) | RecordOutcome::Grace(..));
        let needs_no_update = is_gone && !matches!(own.key, ProblemKey::Connection { .. });
        let is_disproved = match earlier {
            ProblemKey::Fault { .. } => needs_no_update || has_reached_provider(&own.key, event),
            ProblemKey::Refusal { reason } if !reason.is_temporary() => {
                let is_other_refusal = matches!(own.key, ProblemKey::Refusal { .. });
                let has_tried_to_write = event.existing.is_some() && event.desired.is_some();
                needs_no_update || is_other_refusal || has_tried_to_write
            }
            ProblemKey::LostVersion { .. } => {
                event.desired.is_some() || matches!(own.key, ProblemKey::UnknownAddress { .. })
            }
            _ if needs_no_update => true,
            _ => return ProblemEffect::Hides,
        };
        if is_disproved { ProblemEffect::Ends } else { ProblemEffect::Continues }
    }
}

fn plan_reason(refusal: &PlanRefusal) -> RefusalReason {
    match refusal {
        PlanRefusal::Cname(_) => RefusalReason::Alias,
        PlanRefusal::RevealsAddress(_) => RefusalReason::RevealsAddress,
        PlanRefusal::NoneOurs(_)
        | PlanRefusal::NotManaged(_)
        | PlanRefusal::OnlyOne(_)
        | PlanRefusal::OtherOwner(_) => RefusalReason::OtherValues,
    }
}

fn safety_reason(refusal: &SafetyRefusal) -> RefusalReason {
    match refusal {
        SafetyRefusal::Address { .. } => RefusalReason::Address,
        SafetyRefusal::Deletions { .. } => RefusalReason::Deletions,
        SafetyRefusal::Flapping { .. } => RefusalReason::Flapping,
        SafetyRefusal::Rate { .. } => RefusalReason::Rate,
    }
}

/// Whether the provider has given a lasting answer, or has let Dynflare read the record.
fn has_reached_provider(own: &ProblemKey, event: &RecordEvent) -> bool {
    match own {
        ProblemKey::Fault { .. } => true,
        ProblemKey::Refusal { .. } => !event.provider.is_write_only(),
        _ => false,
    }
}

impl Evidence<'_> {
    fn of_fault(self, fault: &Fault) -> ResultCause {
        let account = self.event.account.clone();
        if !fault.class.policy().is_temporary() {
            return self.with_own_text(ProblemKey::Fault { account, class: fault.class });
        }

        let may_be_lost = matches!(fault.class, FaultClass::Unavailable | FaultClass::Unconfirmed);
        let has_no_reply = may_be_lost && fault.status.is_none() && fault.said.is_none();
        match find_outage(&self.event.detections) {
            Some(line) if has_no_reply => self.of_connection(line),
            _ => self.with_own_text(ProblemKey::ProviderOutage { account }),
        }
    }

    fn of_missing_address(self, family: Family) -> ResultCauses {
        let event = self.event;
        let source = event.entry.named_source.clone();
        let all = event.detections.iter().filter(|report| report.family() == family);
        let reports: Vec<&DetectionReport> = all.map(|report| &**report).collect();

        let is_gone = |report: &&DetectionReport| {
            report.is_absent() || (source.is_none() && !is_line_up(report))
        };
        let is_optional = !event.outcome.is_not_agreed();
        let is_lost = is_optional || (!reports.is_empty() && reports.iter().all(is_gone));

        let line = match reports.first() {
            Some(report) if source.is_some() => {
                self.lines.outage(None).filter(|_| is_lost || has_no_reply(report))
            }
            Some(report) if is_lost && family == Family::V4 => Some(*report),
            Some(report) if is_lost => self.lines.outage(report.uplink.as_deref()),
            Some(_) | None => None,
        };

        let alone = if is_lost {
            self.of_lost_version(ProblemKey::LostVersion { family, source }, family)
        } else {
            self.with_own_text(ProblemKey::UnknownAddress { source })
        };
        match line {
            None => ResultCauses { own: Some(alone), ..ResultCauses::default() },
            // A failing record is tried again within a minute, but an optional one is not.
            Some(line) => ResultCauses {
                own: Some(self.of_connection(line)),
                outage: None,
                after_outage: (is_optional && line.family() != family).then_some(alone),
            },
        }
    }

    /// During its grace period, a record has no text of its own.
    fn of_lost_version(self, key: ProblemKey, family: Family) -> ResultCause {
        if self.event.outcome.is_not_agreed() {
            return self.with_own_text(key);
        }

        let reason = self.cleaner.clean(&absence_reason(self.event, family));
        let explanation = match explain(self.event, self.cleaner) {
            Some(own) => Explanation { short_cause: Some(reason), ..own },
            None => Explanation::of_texts(&reason, None),
        };
        ResultCause { key, explanation }
    }

    /// The outage that this lookup shows.
    fn of_connection(self, line: &DetectionReport) -> ResultCause {
        let uplink = line.uplink.as_deref();
        let key = ProblemKey::Connection { uplink: uplink.map(str::to_owned) };

        let other = self.lines.get(line.family().other(), uplink).filter(|one| !is_line_up(one));
        let explanation = match (other, &self.event.outcome) {
            (Some(other), _) => explain_full_outage(line, other),
            // Its hint may say how to do without this IP version.
            (None, RecordOutcome::NotAgreed(family)) if *family == line.family() => {
                return self.with_own_text(key);
            }
            (None, RecordOutcome::LeftOver(family, ..))
                if *family == line.family() && LineState::of(line) == LineState::Missing =>
            {
                return self.of_lost_version(key, *family);
            }
            (None, _) => NetworkState::of(line).explain(line).unwrap_or_else(|| Explanation {
                cause: short_disagreement(line),
                short_cause: None,
                hint: detection_hint(line),
            }),
        };
        ResultCause { key, explanation: explanation.cleaned(self.cleaner) }
    }

    fn with_own_text(self, key: ProblemKey) -> ResultCause {
        ResultCause { key, explanation: explain(self.event, self.cleaner).unwrap_or_default() }
    }
}
