//! Decides what happens to the records of one name and type.
//!
//! Every command that updates records, shows pending changes or examines records calls
//! [`decide_record`], so they always agree. It lists all rules in their order. The central one is
//! [`decide`], which combines the plans with the saved state, the policies of the record and the
//! safety checks:
//!
//! * A record **may be updated** if its comment has the mark of this instance, or if the saved
//!   state knows its value. If neither applies to any record and there is only one, Dynflare takes
//!   it over. If there are several, the user must decide.
//! * A record **may be deleted** only if Dynflare created it. The saved state proves that: it lists
//!   each value whose creation the provider has confirmed. An updated record keeps its origin. At
//!   Cloudflare, the record must also have the mark. Without proof, the record is kept, and a note
//!   says so.
//! * If a replacement was interrupted after it had created the new value, it is completed: the old
//!   value is deleted.
//! * Write-only providers do not return records. There, Dynflare deletes only the address that it
//!   sent last. It sends an unchanged address again after an outage, or if the name servers return
//!   another one or none, but at most once an hour. After each update without effect, it waits
//!   twice as long, up to a day.

use crate::Timestamp;
use crate::decision::safety::{SafetyLimits, SafetyRefusal};
use crate::desired::DesiredRrSet;
use crate::desired::record_policy::{CleanupPolicy, RecordPolicy};
use crate::plan::{
    KnownValues, ObservedRecords, PlanEffect, PlanNote, PlanRefusal, PlannedChange, RefreshState,
    RepeatCause, Steps, plan_forced_push, plan_push, plan_record_changes, plan_replacement,
};
use crate::record::{AccountRrSetKey, Record, RrSet};
use crate::saved_state::{PushCertainty, SavedState};
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

pub mod admission;
pub mod app_names;
pub mod dns_rule;
pub mod listed_alias;
pub mod new_name_proxy;
mod options;
mod other_owner;
mod restoration;
mod rules;
pub mod safety;
mod takeover;
#[cfg(test)]
mod tests;

pub use options::decide_with_changed_options;
pub use rules::{RecordDecision, RecordFacts, RecordRole, decide_record};
pub use takeover::{ExistingAddress, may_change_for_app, refuse_shared_name};

/// How long name servers may need to publish an update, in addition to the TTL.
pub const PUBLICATION_TIME: Duration = Duration::from_mins(5);

/// Whether name servers must return the values of an update that was accepted at `written`.
pub fn is_published(written: Option<Timestamp>, ttl: u32, now: Timestamp) -> bool {
    let delay = PUBLICATION_TIME + Duration::from_secs(ttl.into());
    written.is_some_and(|written| now.distance(written) >= delay)
}

/// Why a name should have no values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemovalCause {
    /// The machine certainly has no address for them.
    NoAddress,
    /// The program stops.
    Stop,
}

/// Everything that [`decide`] depends on.
#[derive(Clone, Copy, Debug)]
pub struct DecisionInput<'a> {
    /// The account, name and type.
    pub key: &'a AccountRrSetKey,
    /// The existing records.
    pub observed: ObservedRecords<'a>,
    /// The values that the name should have.
    pub desired: &'a DesiredRrSet,
    /// Why `desired` has no values. `None` if it has some.
    pub removal: Option<RemovalCause>,
    /// The state of earlier rounds.
    pub state: &'a SavedState,
    /// When managed values are deleted or written again.
    pub policy: RecordPolicy,
    /// The limits of the safety checks.
    pub limits: &'a SafetyLimits,
    /// The last attempt to update the records in this round, if its result is unknown.
    pub last_attempt: Option<&'a PlannedChange>,
    /// The current time.
    pub now: Timestamp,
}

/// What happens to the records of one name and type.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "there is only one at a time")]
pub enum UpdateDecision {
    /// They are kept.
    Keep(KeptRecords),
    /// They are changed.
    Change(PlannedChange),
    /// They are deleted after this time, unless an address reappears.
    DeleteLater(Duration),
    /// They do not allow an update.
    Refuse(PlanRefusal),
    /// A safety check prevents the change.
    Block(SafetyRefusal),
}

/// Records that are not changed, because they are as desired or may not be deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeptRecords {
    /// The managed values that exist.
    pub current: KnownValues,
    /// Additional information.
    pub notes: Vec<PlanNote>,
}

impl UpdateDecision {
    pub(crate) fn keep(current: KnownValues) -> Self {
        Self::Keep(KeptRecords { current, notes: Vec::new() })
    }
}

/// Plans the changes of one name and type, and runs the safety checks. [`decide_record`] adds the
/// other rules.
pub fn decide(input: &DecisionInput) -> UpdateDecision {
    let DecisionInput { key, removal, state, policy, now, limits, .. } = *input;
    let planned = match input.observed {
        ObservedRecords::Records(records) => plan_for_records(input, records),
        ObservedRecords::RrSet(set) => plan_for_rrset(input, set),
        ObservedRecords::Accepted { values, in_dns } => Ok(plan_for_push(input, values, in_dns)),
    };
    let planned = planned.unwrap_or_else(UpdateDecision::Refuse);
    let UpdateDecision::Change(change) = planned else { return planned };

    if removal == Some(RemovalCause::NoAddress) {
        let remaining = state.absence_left(key, now, policy.grace);
        if !remaining.is_zero() {
            return UpdateDecision::DeleteLater(remaining);
        }
    }

    match safety::check(&change.effect, state.changes(key), now, limits) {
        Ok(()) => UpdateDecision::Change(change),
        Err(refusal) => UpdateDecision::Block(refusal),
    }
}

impl DecisionInput<'_> {
    /// Whether values that are not needed may be deleted, provided that Dynflare created them.
    fn cleanup(&self) -> CleanupPolicy {
        match self.removal {
            // An update replaces all values that it can.
            None => CleanupPolicy::Delete,
            Some(RemovalCause::NoAddress) => self.policy.on_no_address,
            Some(RemovalCause::Stop) => self.policy.on_stop,
        }
    }

    /// Whether unchanged values must be written again. Those from the last attempt are recent.
    fn refresh(&self) -> RefreshState {
        if self.last_attempt.is_some_and(|attempt| !attempt.steps.is_refresh()) {
            return RefreshState::NotDue;
        }
        RefreshState::of(self.policy.refresh_after, self.state.last_written(self.key), self.now)
    }

    /// Whether the name servers return other values or none, although they must have published the
    /// last push.
    fn is_overwritten(&self, in_dns: &RrSet) -> bool {
        is_published(self.state.last_written(self.key), in_dns.ttl.unwrap_or_default(), self.now)
            && !in_dns.contains_all(&self.desired.values)
    }

    /// Why an unchanged push is sent again now, if it is.
    fn repeat_cause(&self, is_overwritten: bool) -> Option<RepeatCause> {
        if self.state.last_push(self.key).is_some_and(|push| push.outcome == PushCertainty::No) {
            return Some(RepeatCause::Unclear);
        }
        if self.desired.values.is_empty() {
            // Another client may use the name now.
            return None;
        }
        self.state.push_repeats(self.key).cause(is_overwritten, self.now)
    }
}

/// Plans for a provider that changes individual records.
fn plan_for_records(
    input: &DecisionInput,
    records: &[Record],
) -> Result<UpdateDecision, PlanRefusal> {
    let KnownValues { mut managed, mut created } = input.state.known_values(input.key);
    // A value of the last attempt that has the mark now comes from it.
    if let Some(PlannedChange { after, .. }) = input.last_attempt {
        managed.extend_from_slice(&after.managed);
        created.extend_from_slice(&after.created);
    }

    let plan = plan_record_changes(records, input.desired, &KnownValues::new(managed, created))?;
    if input.cleanup() == CleanupPolicy::Keep {
        return Ok(UpdateDecision::keep(plan.current));
    }
    if plan.steps.is_empty() {
        return Ok(UpdateDecision::Keep(KeptRecords { current: plan.current, notes: plan.notes }));
    }
    Ok(UpdateDecision::Change(PlannedChange::of_records(input.desired, plan)))
}

/// Plans for a provider that replaces all values of a name and type at once.
fn plan_for_rrset(input: &DecisionInput, set: &RrSet) -> Result<UpdateDecision, PlanRefusal> {
    // Values of the last attempt are managed, because they were saved before it. But another
    // program may have written the same ones at that time, so only a confirmed change proves that
    // Dynflare created them.
    let mut known = input.state.known_rrset_values(input.key);

    // An interrupted replacement leaves the old value next to the new one. One of them may be
    // deleted.
    let interrupted = input.state.half_replacement(input.key, set, input.desired);
    known.created.extend(interrupted.redundant);

    let plan = plan_replacement(set, input.desired, &known)?;
    if input.cleanup() == CleanupPolicy::Keep {
        return Ok(UpdateDecision::keep(plan.current));
    }

    let plan = plan.refreshed(set, input.desired, input.refresh());
    let Some(step) = plan.step else {
        return Ok(UpdateDecision::Keep(KeptRecords { current: plan.current, notes: plan.notes }));
    };

    // Completing a replacement counts as the whole replacement, so the new value does not count as
    // an old one.
    let mut old_values = set.values.clone();
    old_values.retain(|value| {
        !(interrupted.added.contains(value) && input.desired.contains_value(value))
    });

    let after = KnownValues { managed: plan.ours, created: plan.created };
    Ok(UpdateDecision::Change(PlannedChange {
        effect: PlanEffect::between(&set.key, &old_values, &step.values),
        steps: Steps::RrSet(step),
        notes: plan.notes,
        before: plan.current,
        // A set has no comment for the mark, so only the saved state shows which values are
        // managed.
        unmarked: after.managed.clone(),
        after,
    }))
}

/// Plans for a write-only provider. `accepted` are the values of the last update that it has
/// accepted.
fn plan_for_push(
    input: &DecisionInput,
    accepted: Option<&[String]>,
    in_dns: Option<&RrSet>,
) -> UpdateDecision {
    let desired = input.desired;
    let current = KnownValues::new(accepted.unwrap_or_default().to_vec(), Vec::new());
    if input.cleanup() == CleanupPolicy::Keep {
        return UpdateDecision::keep(current);
    }

    // Changed values are always sent. Unchanged ones are sent if a refresh is due, or if there is a
    // cause to repeat them.
    let overwritten_by = in_dns.filter(|in_dns| input.is_overwritten(in_dns));
    let refresh = if desired.values.is_empty() { RefreshState::NotDue } else { input.refresh() };
    let mut step = plan_push(desired, accepted, refresh);
    if step.is_none()
        && let Some(cause) = input.repeat_cause(overwritten_by.is_some())
    {
        step = Some(plan_forced_push(desired, accepted, cause));
    }

    let mut notes = Vec::new();
    if let Some(in_dns) = overwritten_by {
        notes.push(PlanNote::Overwritten { in_dns: in_dns.values.clone(), is_repeated: true });
    }

    let Some(step) = step else {
        return UpdateDecision::Keep(KeptRecords { current, notes });
    };
    UpdateDecision::Change(PlannedChange::of_push(step, current, notes))
}
