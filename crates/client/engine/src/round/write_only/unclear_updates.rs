//! An update can time out, or get a reply that Dynflare does not understand. The provider has
//! usually applied it anyway, and would count a repeat as abuse.
//!
//! This module looks at DNS before such an update is sent again.
//!
//! The first pass of a round holds such an update back, so that no new address waits for the look.
//!
//! Slow DNS can still have an address from an earlier time. If the address has returned, two
//! servers must therefore answer, and the update in between must be an hour old, plus the
//! provider's time to publish. One false success remains until `corrections.rs` repairs it: an
//! address returns whose first update was unclear, and another one was accepted in between.

mod value_history;

use crate::round::desired::target::RecordTarget;
use crate::round::dns::look::look_once_at;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::write_only::account::WriteOnlyAccount;
use crate::round::write_only::pass::{PassInput, PushTarget};
use dynflare_core::record::RrSet;
use std::collections::BTreeSet;
use value_history::ValueHistory;

/// Looks up the unclear updates that the first pass has held back. The second one takes those for
/// accepted that all answers show, and sends the others if they are due.
pub(super) async fn find<'a>(
    account: WriteOnlyAccount<'a>,
    events: &RecordEvents<'a>,
) -> PassInput<'a> {
    let mut held = Vec::new();
    let mut unclear = Vec::new();
    for (&record, event) in events.iter().filter(|(_, event)| event.retry.was_held) {
        let Some(desired) = &event.desired else { continue };
        let target = RecordTarget::new(record, desired.clone());
        if can_settle_in_dns(&PushTarget::new(account, &target)) {
            unclear.push((record, desired.values.as_slice()));
        }
        held.push(target);
    }
    if unclear.is_empty() {
        return PassInput::default();
    }

    let looks = account.context.wait_for_dns(look_once_at(&unclear)).await;
    let mut applied = BTreeSet::new();
    for &(record, values) in &unclear {
        if let Some(Ok(answers)) = looks.get(&record)
            && answers.iter().all(|answer| answer.contains_all(values))
            && !may_be_stale(record, values, answers)
        {
            applied.insert(record);
        }
    }
    if account.round().interrupt.is_set() && applied.is_empty() {
        // Another round follows, and looks again.
        return PassInput::default();
    }

    // One request can contain both families of a name.
    let names: BTreeSet<_> = unclear.iter().map(|(record, _)| record.name()).collect();
    held.retain(|target| names.contains(target.record.name()));
    PassInput { targets: held, has_looked_up_unclear: true, applied, ..PassInput::default() }
}

/// Whether the last update had these values and an unclear result, and DNS can show that it was
/// applied.
pub(super) fn can_settle_in_dns(PushTarget { account, record, key, values }: &PushTarget) -> bool {
    // Another replica may have sent the address, and then it reports that.
    if account.round().state.write_refusal().is_some() {
        return false;
    }

    let state = account.state();
    let failure = state.failed_update(key).filter(|failure| !failure.is_known_refusal());
    let attempt = failure.and_then(|failure| failure.attempt.as_ref());
    let has_same_values = attempt.is_some_and(|attempt| attempt.values == *values);
    if !state.has_unclear_push(key) || !has_same_values || values.is_empty() {
        return false;
    }

    // After a first update, a wrong set-up would look healthy. And DNS cannot show a refresh.
    let Some(accepted) = account.accepted_values(key, &state) else { return false };
    let is_refresh = accepted == values && account.round().is_refresh_due(record, &state);
    !is_refresh && record.dns_view().is_ok()
}

/// Whether DNS may have these values from an earlier time. The answers prove nothing then.
fn may_be_stale(record: RoundRecord, values: &[String], answers: &[RrSet]) -> bool {
    let publication_time = record.dns_facts(values, None).publication_time.unwrap_or_default();

    let key = record.account_rrset_key();
    let state = record.state();
    let attempt = state.failed_update(&key).and_then(|update| update.attempt.as_ref());
    let Some(attempt) = attempt else { return true };

    let history = ValueHistory {
        values,
        accepted: state.published(&key),
        accepted_at: state.last_written(&key),
        accepted_changes: state.changes(&key),
        other_failed_values: &attempt.other_values,
        other_failure_at: attempt.other_values_at,
    };
    history.may_be_stale(answers.len(), publication_time, record.now())
}
