//! Converts the result of a round to the outcome for the client, and decides when to retry.

use dynflare_core::decision::safety;
use dynflare_core::failure::suspension::waits::Wait;
use dynflare_core::fault::{Fault, FaultClass, RetryCondition};
use dynflare_ddns_server::update::handler::{UpdateOutcome, UpdateRefusal};
use dynflare_messages::clean::Cleaner;
use dynflare_report::cause::{guard_cause, undeleted_values};
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::words;
use std::time::Duration;

/// The result for one record.
#[derive(Debug)]
pub(super) enum WriteOutcome {
    /// The record is up to date.
    Done(UpdateOutcome),
    /// The update is refused permanently.
    Refused(UpdateRefusal),
    /// The update must be retried.
    Retry(RetryReason),
}

impl WriteOutcome {
    /// The outcome for the client.
    pub(super) fn answer(&self) -> UpdateOutcome {
        match self {
            Self::Done(outcome) => outcome.clone(),
            Self::Refused(refusal) => UpdateOutcome::Refused(refusal.clone()),
            Self::Retry(reason) => UpdateOutcome::Postponed(reason.fault.clone()),
        }
    }

    /// The outcome for a fault that only delays the updates of this name.
    pub(super) fn retry_name(fault: Fault) -> Self {
        Self::Retry(RetryReason { min_wait: fault.retry_after, fault, scope: RetryScope::Name })
    }

    /// The outcome of an update that is no longer permitted.
    pub(super) fn no_permission() -> Self {
        let reason =
            "the account was removed, has new credentials, or may no longer update this hostname";
        Self::Refused(UpdateRefusal::Rejected(reason.to_owned()))
    }
}

/// Why an update must be retried.
#[derive(Clone, Debug)]
pub(super) struct RetryReason {
    /// The fault that delays it.
    pub(super) fault: Fault,
    /// Which updates have to wait.
    pub(super) scope: RetryScope,
    /// The minimum delay, if one is specified. Otherwise it depends on the number of failures.
    pub(super) min_wait: Option<Duration>,
}

impl RetryReason {
    /// Whether the cause may be on this machine: its network, its name server or its credentials.
    /// Limits of the provider apply to all machines.
    pub(super) fn may_be_local(&self) -> bool {
        self.fault.retry_after.is_none()
            && !matches!(self.fault.class, FaultClass::RateLimited | FaultClass::Barred)
    }
}

/// Which updates have to wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RetryScope {
    /// Only those of this name.
    Name,
    /// Those of the whole zone, because its provider cannot be reached or refuses requests.
    Zone,
}

/// The delay if a retry only helps after the user has changed something. The update is still
/// retried occasionally, because the change may be made at the provider. New settings cause an
/// immediate retry.
const AFTER_CHANGE: Duration = Duration::from_hours(1);

/// The delay if the provider has blocked the account, because further requests would extend the
/// block.
const AFTER_HUMAN: Duration = Duration::from_hours(6);

/// Converts the event of a record to its result.
pub(super) fn to_write_outcome(event: &RecordEvent) -> WriteOutcome {
    match &event.outcome {
        RecordOutcome::Changed(..) => WriteOutcome::Done(UpdateOutcome::Changed),
        RecordOutcome::Unchanged(_) => {
            match undeleted_values(event, &Cleaner::default()).into_iter().next() {
                Some(reason) => WriteOutcome::Refused(UpdateRefusal::Foreign(reason)),
                None => WriteOutcome::Done(UpdateOutcome::Unchanged),
            }
        }
        RecordOutcome::Refused(refusal) => {
            let text = words::refusal_cause(refusal, &Cleaner::default());
            WriteOutcome::Refused(UpdateRefusal::Foreign(text))
        }
        RecordOutcome::Guarded(refusal) => safety_outcome(refusal, event),
        RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => {
            let mut reason = retry_reason(fault, event.existing.is_some());
            if let Some(Wait::Timed { remaining, .. }) = event.retry.wait {
                // A round sends nothing to a write-only provider before that.
                reason.min_wait = Some(remaining);
            }
            WriteOutcome::Retry(reason)
        }
        RecordOutcome::Pending(..)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftAlone(_)
        | RecordOutcome::LeftOver(..)
        | RecordOutcome::Grace(..)
        | RecordOutcome::NotAgreed(_) => {
            WriteOutcome::retry_name(Fault::unexpected("the record was not updated"))
        }
    }
}

fn safety_outcome(refusal: &safety::SafetyRefusal, event: &RecordEvent) -> WriteOutcome {
    let cause = guard_cause(refusal, event).cause;
    match refusal.wait() {
        None => WriteOutcome::Refused(UpdateRefusal::Rejected(cause)),
        min_wait @ Some(_) => {
            let fault = Fault::new(FaultClass::RateLimited, cause).with_retry_after(min_wait);
            WriteOutcome::retry_name(fault)
        }
    }
}

/// `was_read` is whether the provider has returned the record before the fault.
fn retry_reason(fault: &Fault, was_read: bool) -> RetryReason {
    let scope = match fault.class {
        // A key may be limited to some names, or to one address family.
        FaultClass::Denied if was_read => RetryScope::Name,
        FaultClass::Denied
        | FaultClass::NoSuchZone
        | FaultClass::RateLimited
        | FaultClass::Barred
        | FaultClass::Unavailable => RetryScope::Zone,
        FaultClass::NoSuchName
        | FaultClass::Invalid
        | FaultClass::Unconfirmed
        | FaultClass::Unexpected => RetryScope::Name,
    };
    let min_wait = match fault.class.policy().again {
        RetryCondition::Later => fault.retry_after,
        RetryCondition::AfterChange => Some(AFTER_CHANGE),
        RetryCondition::AfterHuman => Some(AFTER_HUMAN),
    };
    RetryReason { fault: fault.clone(), scope, min_wait }
}

/// Combines the outcomes of the two families of a name into the one that is reported.
pub(super) fn worse(one: UpdateOutcome, other: UpdateOutcome) -> UpdateOutcome {
    let rank = |outcome: &UpdateOutcome| match outcome {
        UpdateOutcome::Unchanged => 0,
        UpdateOutcome::Changed => 1,
        UpdateOutcome::Refused(_) => 2,
        UpdateOutcome::Postponed(_) => 3,
    };
    if rank(&other) > rank(&one) { other } else { one }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_core::failure::suspension::waits::WaitReason;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{RecordType, RrSetKey};
    use dynflare_report::event::ApplyProgress;

    #[test]
    fn the_wait_at_a_write_only_provider_replaces_the_delay_of_the_server() {
        let name = DomainName::parse("home.example.org").expect("a name");
        let key = RrSetKey { name, rtype: RecordType::A };
        let refusal = Fault::new(FaultClass::Denied, "no reason");
        let mut event = RecordEvent::new(
            "account",
            key,
            RecordOutcome::Failed(refusal, ApplyProgress::Nothing),
        );
        event.retry.wait = Some(Wait::Timed {
            until: Timestamp::from_secs(1_120),
            remaining: Duration::from_mins(2),
            reason: WaitReason::Failure,
        });

        let WriteOutcome::Retry(reason) = to_write_outcome(&event) else { panic!("no retry") };
        assert_eq!(reason.min_wait, Some(Duration::from_secs(120)));
    }
}
