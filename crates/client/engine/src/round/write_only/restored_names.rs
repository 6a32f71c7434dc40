//! Free names expire, and the provider then refuses their updates, which pauses them. The user
//! confirms the name at the provider without thinking of Dynflare, so the pause would never end.
//!
//! This module resumes such a name once DNS has lacked it and has it again, or once the provider
//! has accepted its other family.

use crate::event::RecordEvent;
use crate::round::desired::target::RecordTarget;
use crate::round::dns::look::look_once_at;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::write_only::account::{WriteOnlyAccount, other_family};
use crate::round::write_only::pass::PassInput;
use dynflare_core::decision::dns_rule::DnsObservation;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::dns_finding::DnsAnswers;
use dynflare_core::saved_state::{MIN_REPEAT_INTERVAL, SavedState};
use std::collections::BTreeSet;

/// Ends the pause of the other family after an accepted update. Requests for the name would
/// otherwise keep its old address. A family that has never worked may be the cause of its refusal.
pub(super) fn resume_other_family(
    account: WriteOnlyAccount,
    accepted: &AccountRrSetKey,
    state: &mut SavedState,
) {
    let Some((_, other)) = other_family(accepted) else { return };
    if account.joins_families() && has_unknown_name(&other, state) && !account.is_new(&other, state)
    {
        state.lift_refusal(&other);
    }
}

/// Looks up the records whose names the provider has not known. Ends the pauses of those that are
/// back, and returns them for a second pass, with those that this round has already resumed.
pub(super) async fn find<'a>(
    account: WriteOnlyAccount<'a>,
    events: &mut RecordEvents<'a>,
) -> PassInput<'a> {
    let mut unknown = Vec::new();
    for (&record, event) in &*events {
        let Some(desired) = &event.desired else { continue };
        let is_too_soon =
            account.round().spares_looks() && !record.dns_state().is_look_due(account.now());
        if is_unknown_name(record, event) && record.dns_view().is_ok() && !is_too_soon {
            unknown.push((record, desired.values.as_slice()));
        }
    }

    let mut restored = BTreeSet::new();
    for (record, answers) in account.context.wait_for_dns(look_once_at(&unknown)).await {
        let Some(event) = events.get_mut(&record) else { continue };
        if note_presence(record, event, answers) {
            restored.insert(record.name());
        }
    }

    let mut input = PassInput::default();
    for (&record, event) in &*events {
        let Some(desired) = &event.desired else { continue };
        if restored.contains(record.name()) && is_unknown_name(record, event) {
            account.state().lift_refusal(&record.account_rrset_key());
        }
        if is_resumed(record, event) {
            input.targets.push(RecordTarget::new(record, desired.clone()));
        }
    }
    input
}

/// Notes whether DNS has a record. Returns whether its updates may resume.
fn note_presence(record: RoundRecord, event: &mut RecordEvent, answers: DnsAnswers) -> bool {
    let key = event.account_rrset_key();
    let Ok(answers) = answers else {
        // The next runs need not wait for DNS.
        let earlier = record.dns_state();
        let facts = record.dns_facts(earlier.expected(), None);
        event.dns.set_state(facts.judge(&earlier, DnsObservation::Unchanged(&[answers])));
        return false;
    };

    if answers.iter().all(|answer| answer.values.is_empty()) {
        record.context.note(|state| state.note_refused_record_missing(&key));
        return false;
    }

    record.state().failed_update(&key).is_some_and(|refusal| {
        refusal.was_missing
            && refusal.suspension.since.distance(record.now()) >= MIN_REPEAT_INTERVAL
    })
}

fn is_unknown_name(record: RoundRecord, event: &RecordEvent) -> bool {
    event.provider.is_suspended() && has_unknown_name(&event.account_rrset_key(), &record.state())
}

fn has_unknown_name(key: &AccountRrSetKey, state: &SavedState) -> bool {
    state
        .failed_update(key)
        .is_some_and(|refusal| refusal.suspension.class == FaultClass::NoSuchName)
}

/// Whether the event reports an unknown name, and that pause has ended since.
fn is_resumed(record: RoundRecord, event: &RecordEvent) -> bool {
    let is_for_unknown_name =
        event.outcome.fault().is_some_and(|fault| fault.class == FaultClass::NoSuchName);
    event.provider.is_suspended()
        && is_for_unknown_name
        && record.state().failed_update(&event.account_rrset_key()).is_none()
}
