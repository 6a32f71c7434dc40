//! Converts between the types of the program and those of the scheduler. The scheduler identifies
//! records by their index.

use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::quorum::Opinion;
use dynflare_core::scheduler::{
    AttemptOutcome, CurrentTime, DetectionPath, ScheduledRecord, SchedulerSettings,
    SchedulerTiming, WaitOutcome,
};
use dynflare_engine::round::ManagedRecord;
use dynflare_report::detection::{DetectionReport, TemporaryAddress};
use dynflare_report::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_round_setup::RoundSetup;

/// The settings of the scheduler.
pub fn scheduler_settings(settings: &Settings, setup: &RoundSetup) -> SchedulerSettings {
    let scheduled_record = |managed: &ManagedRecord| ScheduledRecord {
        place: managed.account_rrset_key(),
        lines: managed.pool_paths().collect(),
        together: setup.sets_whole_names(managed),
    };
    let deletes_on_stop =
        setup.records.iter().any(|managed| managed.policy.on_stop == CleanupPolicy::Delete);
    let timing = SchedulerTiming {
        regular: settings.schedule.value.to_regular_schedule(),
        audit: settings.general.audit_interval.value,
        sentinel: settings.general.sentinel.value,
        failing_after: settings.general.failing_after.value,
        on_stop: if deletes_on_stop { CleanupPolicy::Delete } else { CleanupPolicy::Keep },
    };
    SchedulerSettings { records: setup.records.iter().map(scheduled_record).collect(), timing }
}

/// Converts the outcome of a record.
pub(crate) fn attempt_outcome(event: &RecordEvent, wait: WaitOutcome) -> AttemptOutcome {
    match &event.outcome {
        RecordOutcome::Unchanged(_) => match event.knowledge_origin {
            KnowledgeOrigin::Provider => AttemptOutcome::Right,
            KnowledgeOrigin::EarlierRound => AttemptOutcome::AsBefore,
        },
        RecordOutcome::Changed(..) => AttemptOutcome::Changed,
        RecordOutcome::Absent(_) | RecordOutcome::LeftAlone(_) => AttemptOutcome::Absent,
        RecordOutcome::LeftOver(..) | RecordOutcome::Grace(..) => AttemptOutcome::LeftOver,
        RecordOutcome::NotAgreed(_) => AttemptOutcome::NotAgreed,
        RecordOutcome::Refused(_) => AttemptOutcome::Refused(wait),
        RecordOutcome::Guarded(refusal) => AttemptOutcome::Guarded(refusal.wait()),
        // A daemon applies its plans, unless another replica writes the records.
        RecordOutcome::Pending(..) => AttemptOutcome::LeftToWriter,
        RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => {
            AttemptOutcome::Failed(fault.class, wait)
        }
    }
}

/// The wait that the round has found for a record, in case that has failed.
pub(crate) fn wait_outcome(event: &RecordEvent) -> WaitOutcome {
    match event.retry.wait {
        Some(wait) if event.retry.was_held => WaitOutcome::Held(wait),
        wait => WaitOutcome::Failed(wait),
    }
}

/// What the sources agree on, which is also the answer that the sentinel expects. This can be an
/// address that is not published: a temporary one, or that of a detour. `None` if there was no
/// agreement. The scheduler only follows the public address, and not the sources that records name.
pub(crate) fn agreed_opinion(report: &DetectionReport) -> Option<(DetectionPath, Opinion)> {
    let opinion = match report.temporary {
        Some(TemporaryAddress::Replaced(seen)) => Opinion::Address(seen),
        Some(TemporaryAddress::Chosen | TemporaryAddress::WithoutPermanent) | None => {
            report.verdict().outcome.agreed()?
        }
    };
    report.named_source.is_none().then(|| (report.path(), opinion))
}

/// The expected system time at a moment of the scheduler.
pub(crate) fn wall_time(now: CurrentTime, moment: MonotonicTime) -> Timestamp {
    let ahead = now.at.until(moment);
    let behind = moment.until(now.at);
    now.wall.plus(ahead).minus(behind)
}
