//! Resumes the updates of a name that a write-only provider did not know, once DNS has lacked it
//! and has it again. Free names expire, and their owners confirm them at the provider without
//! thinking of Dynflare.

use crate::event::RecordEvent;
use crate::round::desired::target::RecordTarget;
use crate::round::dns::look::look_once_at;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::write_only::account::WriteOnlyAccount;
use crate::round::write_only::pass::PassInput;
use dynflare_core::dns_finding::DnsAnswers;
use dynflare_core::dns_rule::DnsObservation;
use dynflare_core::fault::FaultClass;
use dynflare_core::saved_state::MIN_REPEAT_INTERVAL;
use std::collections::BTreeSet;

/// Looks up the records whose names the provider has not known. Ends the pauses of those that are
/// back, and returns them for a second pass.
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
        if let Some(desired) = &event.desired
            && restored.contains(record.name())
            && is_unknown_name(record, event)
        {
            account.state().lift_refusal(&record.account_rrset_key());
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
        event.dns = Some(facts.judge(&earlier, DnsObservation::Unchanged(&[answers])));
        return false;
    };

    if answers.iter().all(|answer| answer.values.is_empty()) {
        record.context.note(|state| state.note_refused_record_missing(&key));
        return false;
    }

    record.state().refusal(&key).is_some_and(|refusal| {
        refusal.was_missing
            && refusal.suspension.since.abs_diff(record.now()) >= MIN_REPEAT_INTERVAL
    })
}

fn is_unknown_name(record: RoundRecord, event: &RecordEvent) -> bool {
    let state = record.state();
    let refusal = state.refusal(&event.account_rrset_key());
    event.is_suspended
        && refusal.is_some_and(|refusal| refusal.suspension.class == FaultClass::NoSuchName)
}
