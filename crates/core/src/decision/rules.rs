//! Applies all rules about one name and type, in their order.

use crate::decision::app_names::AppTreatment;
use crate::decision::restoration::{decide_and_restore, proxy_new_records};
use crate::decision::safety::{self, SafetyLimits};
use crate::decision::takeover::{ExistingAddress, may_change_for_app, refuse_shared_name};
use crate::decision::{DecisionInput, UpdateDecision, decide, other_owner};
use crate::desired::{DesiredRrSet, DriftPolicy, OwnerMark, TakeoverPolicy};
use crate::plan::{PlannedChange, Steps};
use crate::saved_state::PastChange;
use core::time::Duration;

/// Everything that [`decide_record`] depends on.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
pub struct RecordFacts<'a> {
    /// The existing and the desired records, the saved state and the configured limits.
    pub input: DecisionInput<'a>,
    /// The known address records of the name, of both types.
    pub addresses_of_name: &'a [ExistingAddress<'a>],
    /// Whether the configuration has both an A and an AAAA record for the name.
    pub lists_both_families: bool,
    /// Whether the values are requested, for example by a client of `dynflare serve`, and not
    /// detected.
    pub is_requested: bool,
    /// Whether the record follows one of several uplinks at a time.
    pub switches_uplinks: bool,
    /// How many values the record has if all its uplinks have an address.
    pub value_count: usize,
    /// The TTL of a new RRset in seconds, unless the user sets one. `None` keeps the TTL of the
    /// plan.
    pub new_rrset_ttl: Option<u32>,
    /// Whether the record needs values, and the provider has listed none.
    pub is_missing: bool,
    /// Why Dynflare updates the record.
    pub role: RecordRole,
}

/// Why Dynflare updates a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordRole {
    /// The user has listed it, or a client of `dynflare serve` requests it.
    Listed,
    /// The configuration does not list it, but it follows this machine's address.
    Unlisted,
    /// It belongs to an app, which [`admit`](crate::decision::admission::admit) has admitted.
    App(AppTreatment),
}

impl<'a> RecordFacts<'a> {
    /// The facts of a configured record with one detected value.
    pub fn new(input: DecisionInput<'a>) -> Self {
        Self {
            input,
            addresses_of_name: &[],
            lists_both_families: false,
            is_requested: false,
            switches_uplinks: false,
            value_count: 1,
            new_rrset_ttl: None,
            is_missing: false,
            role: RecordRole::Listed,
        }
    }
}

/// The result of [`decide_record`]. Only [`Self::Update`] can permit a change.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "nearly every decision is the large variant")]
pub enum RecordDecision {
    /// What happens to the records.
    Update(UpdateDecision),
    /// The record is not created again, because the provider has not listed it since its last
    /// creation.
    NeverListed,
    /// The record was deleted or changed elsewhere, and no running app is known to need it.
    UnconfirmedApp,
}

/// Decides what happens to the records of one name and type, with all rules:
///
/// 1. A record that the provider has accepted but never listed is not created again.
/// 2. If takeovers are forbidden, a name is refused whose addresses all belong to others
///    ([`refuse_shared_name`]).
/// 3. The limits are adjusted: a detected address may return once, a record may switch between its
///    uplinks, corrections do not delay a new address, and a deletion may remove all values of the
///    record.
/// 4. [`decide`] plans the changes and checks them. Options that the user has changed are applied,
///    unless the values are requested. A value that was deleted at the provider is created again as
///    it was, and a new address record gets the proxy of its name.
/// 5. A record whose values are all marked `dynflare:other` is refused, and so is a new record of
///    such a hostname.
/// 6. An app that is not known to run only replaces the values that the saved state knows, and so
///    does an unlisted record.
/// 7. The new record of an app gets the proxy of its wildcard, if its treatment says so.
///
/// A record that an app has adopted only follows the address, so it skips rules 1 and 2, and keeps
/// its options.
pub fn decide_record(facts: &RecordFacts) -> RecordDecision {
    let DecisionInput { key, desired, state, .. } = facts.input;
    let mut update = if facts.role == RecordRole::App(AppTreatment::AddressOnly) {
        plan_address_only(facts)
    } else if facts.is_missing && state.is_never_listed(key) {
        return RecordDecision::NeverListed;
    } else if let Some(refusal) =
        refuse_shared_name(&key.account, desired, facts.addresses_of_name, state)
    {
        UpdateDecision::Refuse(refusal)
    } else {
        plan_update(facts)
    };

    if let Some(refusal) = other_owner::refuse(facts, &update) {
        update = UpdateDecision::Refuse(refusal);
    }
    if let UpdateDecision::Change(change) = &mut update {
        if is_unconfirmed(facts, change) {
            return RecordDecision::UnconfirmedApp;
        }
        if facts.role == RecordRole::App(AppTreatment::InheritProxy) {
            proxy_new_records(change);
        }
    }
    RecordDecision::Update(update)
}

/// Plans for an adopted record. Options that differ only become notes.
fn plan_address_only(facts: &RecordFacts) -> UpdateDecision {
    let DecisionInput { key, desired, .. } = facts.input;

    // A plan does not save the adoption, so only the address shows that the record is the app's.
    let mut existing = facts.addresses_of_name.iter().filter(|address| *address.key == key.key);
    let has_address = existing.all(|address| desired.contains_value(address.content));

    let desired = &DesiredRrSet {
        on_drift: DriftPolicy::Leave,
        takeover: if has_address { TakeoverPolicy::Allowed } else { TakeoverPolicy::Forbidden },
        // An instance with a name would write its mark into the comment.
        owner: OwnerMark::unnamed(),
        ..desired.clone()
    };
    decide(&DecisionInput { desired, limits: &adjusted_limits(facts), ..facts.input })
}

/// The limits of the safety checks for this record.
fn adjusted_limits(facts: &RecordFacts) -> SafetyLimits {
    let mut limits = facts.input.limits.clone();
    if may_return_to_recent_address(facts) {
        limits.flap_window = Duration::ZERO;
    }

    let allows_changes = limits.changes_per_hour > 0;
    if allows_changes {
        limits.changes_per_hour =
            limits.changes_per_hour.saturating_add(uncounted_corrections(&facts.input));
    }

    let is_deletion = facts.input.desired.values.is_empty();
    if is_deletion { limits.for_record_deletion(facts.value_count) } else { limits }
}

/// Whether the record may get an address that it has recently had. A detected address may return
/// once: A, B, A is allowed, and a further change to B must wait.
fn may_return_to_recent_address(facts: &RecordFacts) -> bool {
    let DecisionInput { key, desired, state, limits, .. } = facts.input;
    if facts.switches_uplinks {
        // Switching between uplinks is intended, and is limited by their hold-down time instead.
        return true;
    }
    if facts.is_requested {
        // The window of `dynflare serve` is short, and applies to every return.
        return false;
    }
    !safety::has_returned(desired.key.rtype, state.changes(key), limits.flap_window)
}

/// How many recent corrections of other programs' changes do not count toward the hourly limit,
/// because they must not delay a new address. Those to the current address do count, which ends a
/// fight with another program.
fn uncounted_corrections(input: &DecisionInput) -> usize {
    let recent = input.state.changes(input.key);
    let is_to_old_address =
        |change: &PastChange| change.to.iter().any(|value| !input.desired.contains_value(value));
    let corrections = safety::corrections(recent, input.now);

    let has_new_address = recent.last().is_some_and(is_to_old_address);
    if has_new_address {
        return corrections.count();
    }
    corrections.filter(|change| is_to_old_address(change)).count()
}

/// The result of [`decide`], with changed options, restored values and the TTL of a new RRset.
fn plan_update(facts: &RecordFacts) -> UpdateDecision {
    let input = DecisionInput { limits: &adjusted_limits(facts), ..facts.input };
    let mut update = decide_and_restore(&input, facts.is_requested);

    if let UpdateDecision::Change(PlannedChange { steps: Steps::RrSet(step), .. }) = &mut update
        && step.expect.ttl.or(input.desired.attributes.ttl).is_none()
        && let Some(ttl) = facts.new_rrset_ttl
    {
        step.ttl = ttl;
    }
    update
}

/// Whether rule 6 prevents a change. The app may have moved to another machine.
fn is_unconfirmed(facts: &RecordFacts, change: &PlannedChange) -> bool {
    let DecisionInput { key, desired, state, .. } = facts.input;
    let needs_confirmation = facts.role != RecordRole::Listed;
    // A deletion only removes values that this instance has created.
    let is_deletion = desired.values.is_empty();
    needs_confirmation && !is_deletion && !may_change_for_app(key, change, state)
}
