//! Finds the addresses that visitors get from a record besides this machine's. It only uses the
//! listings and answers that the round has anyway.
//!
//! A provider's listing can lack such an address, for example that of a registrar's forwarding.
//! Only a check that has both the listing and answers from DNS can find these *unlisted* addresses.
//! Other checks keep the saved ones, so that the note does not come and go.

use crate::event::{OtherAddresses, RecordEvent, RecordOutcome};
use crate::round::record::RoundRecord;
use dynflare_core::decision::ExistingAddress;
use dynflare_core::desired::Ownership;
use dynflare_core::record::RrSet;
use dynflare_core::saved_state::NAME_SERVER_LAG;
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_provider::ProviderEntry;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Which name servers have answered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AnswerOrigin {
    Public,
    /// The account's own server, which only has what the provider lists.
    OwnServer,
}

/// Those that the record has after this event, according to the listing and to earlier checks.
pub(crate) fn in_listing(
    record: RoundRecord,
    event: &RecordEvent,
    listed: &[ExistingAddress],
    entries: Vec<ProviderEntry>,
) -> Option<OtherAddresses> {
    note_listing(record, event, listed);

    let removed = match &event.outcome {
        RecordOutcome::Changed(_, effect) | RecordOutcome::Pending(_, effect) => {
            effect.removed.as_slice()
        }
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftOver(..)
        | RecordOutcome::Grace(..) => &[],
        // The outcome already says where the hostname leads.
        RecordOutcome::LeftAlone(_) => return Some(OtherAddresses::default()),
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
    let unmarked = parse(of_record.clone().filter(has_no_mark).map(|address| address.content));

    let mut listed = parse(of_record.map(|address| address.content));
    listed.extend(parse(entries.iter().map(|entry| &entry.value)));
    let unlisted = &(&saved_unlisted(record, event) - &listed) - &own;
    Some(OtherAddresses {
        values: &unmarked - &own,
        unlisted,
        entries,
        listed,
        can_be_marked: false,
    })
}

/// Saves the listed addresses that are not the record's own, also if they prevent its update.
fn note_listing(record: RoundRecord, event: &RecordEvent, listed: &[ExistingAddress]) {
    let key = record.account_rrset_key();
    let of_record = listed.iter().filter(|address| *address.key == event.key);
    let mut others = parse(of_record.map(|address| address.content));

    let managed = record.state().managed_values(&key);
    let mut own = parse(event.desired_values().iter().chain(&managed));
    own.extend(recent_own_addresses(record));
    others.retain(|address| !own.contains(address));

    record.context.note(|state| state.note_listed_addresses(&key, others, record.now()));
}

/// The unlisted addresses that earlier checks have found, as long as a later look can show that
/// they are gone.
fn saved_unlisted(record: RoundRecord, event: &RecordEvent) -> BTreeSet<IpAddr> {
    let is_hidden = event.is_proxied() == Some(true) || record.dns_view().is_err();
    if is_hidden || event.desired_values().is_empty() {
        return BTreeSet::new();
    }

    let state = record.state();
    let seen = state.seen_addresses_of(&record.account_rrset_key());
    parse(seen.into_iter().flat_map(|seen| &seen.unlisted))
}

/// Compares the answers with the listing, if this check has both. `values` are the record's own.
pub(crate) fn add_unlisted(
    record: RoundRecord,
    event: &mut RecordEvent,
    values: &[String],
    looks: &[DnsAnswers],
) {
    let facts = record.dns_facts(values, event.is_proxied());
    let listed_records = parse(event.existing.iter().flat_map(|existing| &existing.values));
    let Some(other) = &mut event.other_addresses else { return };

    // The name servers are expected to return other addresses than the listed ones.
    if facts.is_proxied || facts.has_routing_lines {
        return other.unlisted.clear();
    }

    // If a second machine has just changed its record, slow servers still return its previous
    // address. Only an answer with all listed records shows that a server has caught up.
    let answers: Vec<_> = answers_with(values, looks).map(|answer| parse(&answer.values)).collect();
    let Some(current) = answers.iter().find(|answer| answer.is_superset(&listed_records)) else {
        return;
    };

    let mut recent = recent_own_addresses(record);
    let key = record.account_rrset_key();
    recent.extend(record.state().recently_listed_addresses(&key, record.now()));

    other.unlisted = current - &other.listed;
    other.unlisted.retain(|address| {
        !recent.contains(address) && answers.iter().all(|answer| answer.contains(address))
    });
}

/// The addresses that Dynflare has replaced or deleted so recently that DNS may still have them.
fn recent_own_addresses(record: RoundRecord) -> BTreeSet<IpAddr> {
    let state = record.state();
    let changes = state.changes(&record.account_rrset_key()).iter();
    let recent = changes.filter(|change| change.at.distance(record.now()) < NAME_SERVER_LAG);
    parse(recent.flat_map(|change| &change.from))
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
    Some(OtherAddresses { values: &returned - &parse(values), ..OtherAddresses::default() })
}

/// Forgets the saved ones that DNS no longer returns, because the provider may not be read for an
/// hour. DNS adds none here, since it does not show their owner.
pub(crate) fn forget_deleted(
    record: RoundRecord,
    values: &[String],
    looks: &[DnsAnswers],
    origin: AnswerOrigin,
) {
    let Some(mut returned) = returned_with(values, looks) else { return };
    let key = record.account_rrset_key();
    let mut state = record.state();

    if origin == AnswerOrigin::OwnServer {
        let seen = state.seen_addresses_of(&key);
        returned.extend(parse(seen.into_iter().flat_map(|seen| &seen.unlisted)));
    }

    // DNS cannot show whether the target of a forwarding still exists.
    let exists = |value: &str| value.parse().ok().is_none_or(|address| returned.contains(&address));
    state.retain_seen_addresses(&key, exists);
}

/// All addresses in the answers that have these values. `None` without such an answer: the others
/// are outdated or wrong, and the rule about DNS reports that.
fn returned_with(values: &[String], looks: &[DnsAnswers]) -> Option<BTreeSet<IpAddr>> {
    let current: Vec<&RrSet> = answers_with(values, looks).collect();
    if current.is_empty() {
        return None;
    }
    Some(parse(current.iter().flat_map(|answer| &answer.values)))
}

fn answers_with<'a>(values: &[String], looks: &'a [DnsAnswers]) -> impl Iterator<Item = &'a RrSet> {
    looks.iter().flatten().flatten().filter(|answer| answer.contains_all(values))
}

fn parse(values: impl IntoIterator<Item: AsRef<str>>) -> BTreeSet<IpAddr> {
    values.into_iter().filter_map(|value| value.as_ref().parse().ok()).collect()
}
