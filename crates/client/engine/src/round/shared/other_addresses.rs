//! Finds the addresses that visitors get from a record besides this machine's. It only uses the
//! listings and answers that the round has anyway.

use crate::event::{OtherAddresses, RecordEvent, RecordOutcome};
use crate::round::record::RoundRecord;
use dynflare_core::decision::ExistingAddress;
use dynflare_core::desired::Ownership;
use dynflare_core::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_core::record::RrSet;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Those among the listed addresses of the name that the record has after this event.
pub(crate) fn in_listing(
    record: RoundRecord,
    event: &RecordEvent,
    listed: &[ExistingAddress],
) -> Option<BTreeSet<IpAddr>> {
    let removed = match &event.outcome {
        RecordOutcome::Changed(_, effect) | RecordOutcome::Pending(_, effect) => {
            effect.removed.as_slice()
        }
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftOver(..)
        | RecordOutcome::Grace(..) => &[],
        // The outcome already says where the hostname leads.
        RecordOutcome::LeftAlone(_) => return Some(BTreeSet::new()),
        // It is unknown which of the values an update would replace.
        RecordOutcome::NotAgreed(_)
        | RecordOutcome::Refused(_)
        | RecordOutcome::Guarded(_)
        | RecordOutcome::Failed(..)
        | RecordOutcome::Unconfirmed(_) => return None,
    };

    let managed = record.state().managed_values(&record.account_rrset_key());
    let own = parse(event.desired_values().iter().chain(removed).chain(&managed));

    let has_no_mark = |address: &&ExistingAddress| {
        record.template.owner().ownership_of(address.comment.unwrap_or_default()) == Ownership::None
    };
    let of_record = listed.iter().filter(|address| *address.key == event.key);
    let unmarked = parse(of_record.filter(has_no_mark).map(|address| address.content));
    Some(&unmarked - &own)
}

/// Those that the name servers of a write-only provider return. `values` are the record's own.
pub(crate) fn in_dns(values: &[String], looks: &[DnsAnswers]) -> Option<OtherAddresses> {
    // No later look would show that the addresses are gone.
    let is_never_compared =
        |look: &DnsAnswers| matches!(look, Err(DnsObstacle::NotAsked | DnsObstacle::NotPublic));
    if looks.iter().any(is_never_compared) {
        return Some(OtherAddresses::default());
    }

    let returned = returned_with(values, looks)?;
    Some(OtherAddresses { values: &returned - &parse(values), can_be_marked: false })
}

/// Forgets the saved ones that DNS no longer returns, because the provider may not be read for an
/// hour. DNS adds none here, since it does not show their owner.
pub(crate) fn forget_deleted(record: RoundRecord, values: &[String], looks: &[DnsAnswers]) {
    let Some(returned) = returned_with(values, looks) else { return };

    let exists = |value: &str| value.parse().is_ok_and(|address| returned.contains(&address));
    record.state().retain_seen_addresses(&record.account_rrset_key(), exists);
}

/// All addresses in the answers that have these values. `None` without such an answer: the others
/// are outdated or wrong, and the rule about DNS reports that.
fn returned_with(values: &[String], looks: &[DnsAnswers]) -> Option<BTreeSet<IpAddr>> {
    let answers = looks.iter().flatten().flatten();
    let current: Vec<&RrSet> = answers.filter(|answer| answer.contains_all(values)).collect();
    if current.is_empty() {
        return None;
    }
    Some(parse(current.iter().flat_map(|answer| &answer.values)))
}

fn parse(values: impl IntoIterator<Item: AsRef<str>>) -> BTreeSet<IpAddr> {
    values.into_iter().filter_map(|value| value.as_ref().parse().ok()).collect()
}
