//! Recognizes a new AAAA record that the provider refuses. The default publishes IPv6 as soon as
//! the machine has it, but not every provider or name supports that.

use crate::event::{OutcomeSeverity, RecordEvent};
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use std::collections::BTreeMap;

pub(crate) fn note_refused_ipv6(events: &mut RecordEvents) {
    let ipv4 = events.values().filter(|event| event.key.rtype == RecordType::A);
    let ipv4_failures: BTreeMap<DomainName, bool> =
        ipv4.map(|event| (event.key.name.clone(), event.outcome.fault().is_some())).collect();

    for (&record, event) in events {
        let has_ipv4_failed = ipv4_failures.get(&event.key.name).copied();
        event.refusal.may_be_for_ipv6 =
            is_new_refused_ipv6(record, event) && may_be_cause(record, event, has_ipv4_failed);
    }
}

fn is_new_refused_ipv6(record: RoundRecord, event: &RecordEvent) -> bool {
    let key = event.account_rrset_key();
    let state = record.state();

    // If the account could write the record before it was deleted, IPv6 is not what it lacks.
    let is_denied = event.outcome.fault().is_some_and(|fault| fault.class == FaultClass::Denied);
    if is_denied && state.accepting_account(&key).is_some() {
        return false;
    }

    event.key.rtype == RecordType::Aaaa
        // A block is for the whole name, so leaving out IPv6 would not end it.
        && event.outcome.fault().is_some_and(|fault| fault.class != FaultClass::Barred)
        && event.outcome.severity() == OutcomeSeverity::Failed
        && state.published(&key).is_none_or(<[String]>::is_empty)
}

/// Whether the name works with IPv4, or one invalid request may have had both addresses.
/// `has_ipv4_failed` is `None` if the A record is not in this round.
fn may_be_cause(record: RoundRecord, event: &RecordEvent, has_ipv4_failed: Option<bool>) -> bool {
    let is_invalid = event.outcome.fault().is_some_and(|fault| fault.class == FaultClass::Invalid);
    if is_invalid && has_ipv4_failed.is_some() && event.provider.is_write_only() {
        return true;
    }

    let mut ipv4 = event.account_rrset_key();
    ipv4.key.rtype = RecordType::A;
    let state = record.state();
    let is_failing = has_ipv4_failed.unwrap_or_else(|| state.incidents().of(&ipv4).is_some());
    !is_failing && state.published(&ipv4).is_some_and(|values| !values.is_empty())
}
