//! A record at a write-only provider can expire, or another client can replace it. Dynflare's saved
//! state then still says that the address was accepted, so no update would be sent.
//!
//! This module sends the update again if DNS shows another value, or if the user forces it.

use crate::event::{ExistingValues, KnowledgeOrigin, RecordEvent, RepeatObstacle};
use crate::round::desired::target::RecordTarget;
use crate::round::dns::check::{UnchangedRecord, UnchangedRecords};
use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::write_only::account::{WriteOnlyAccount, other_family};
use crate::round::write_only::other_family::FamilyAddress;
use crate::round::write_only::pass::PassInput;
use dynflare_core::decision::dns_rule::DnsObservation;
use dynflare_core::record::{RrSet, RrSetKey};
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsFinding, DnsObstacle};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long after a correction the name servers are asked for its effect.
const EFFECT_DELAY: Duration = Duration::from_secs(1);

/// The unchanged records that get a second pass, because the provider seems to have lost their
/// values, and the limits allow a repeat.
pub(super) fn find<'a>(
    account: WriteOnlyAccount<'a>,
    events: &mut RecordEvents<'a>,
    unchanged: &UnchangedRecords<'a>,
) -> PassInput<'a> {
    let confirmed: BTreeSet<&RrSetKey> = unchanged.keys().map(|record| record.key()).collect();

    let mut input = PassInput::default();
    for (&record, event) in events {
        let (Some(seen), Some(desired)) = (unchanged.get(&record), event.desired.clone()) else {
            continue;
        };
        let answer = seen.looks.iter().flatten().flatten().next();

        if should_force(record, event, seen) {
            let wait = record.dns_state().forced_repeat_wait(record.now());
            if wait.is_zero() {
                input.forced.insert(record);
            } else {
                event.provider.note_repeat_obstacle(RepeatObstacle::RecentlyForced(wait));
            }
        }
        if let Some(answer) = answer
            && record.needs_correction(&seen.values, &seen.looks)
        {
            input.in_dns.insert(record, answer.clone());
            if let Some((_, other)) = other_family(&event.account_rrset_key())
                && !confirmed.contains(&other.key)
                && account
                    .family_facts(&other, FamilyAddress::Missing, &account.state())
                    .is_in_request()
            {
                input.with_unconfirmed_family.insert(record);
            }
        }

        note_answer(record, event, &desired.values, answer);
        if input.forced.contains(&record) || input.in_dns.contains_key(&record) {
            input.targets.push(RecordTarget::new(record, desired));
        }
    }
    input
}

/// Whether `update --force` has a reason to send a record again: DNS lacks it, or cannot tell.
fn should_force(record: RoundRecord, event: &RecordEvent, seen: &UnchangedRecord) -> bool {
    let was_just_sent = event.knowledge_origin == KnowledgeOrigin::Provider;
    if !record.round().is_forced || was_just_sent {
        return false;
    }

    let facts = record.dns_facts(&seen.values, None);
    match facts.judge(&record.dns_state(), DnsObservation::Unchanged(&seen.looks)).finding() {
        Some(DnsFinding::Agrees | DnsFinding::Unknown { reason: DnsObstacle::NotPublic }) => false,
        finding => finding.is_some(),
    }
}

/// Lets the answer of a name server stand in for a read. Without one, the last update counts as
/// in effect.
fn note_answer(
    record: RoundRecord,
    event: &mut RecordEvent,
    sent: &[String],
    answer: Option<&RrSet>,
) {
    let Some(answer) = answer else {
        event.existing =
            Some(ExistingValues { values: sent.to_vec(), ..ExistingValues::default() });
        return;
    };

    record.context.note(|state| state.note_rrset_in_dns(&event.account_rrset_key(), answer));
    event.existing =
        Some(ExistingValues { values: answer.values.clone(), is_proxied: false, ttl: answer.ttl });
    if record.up_to_date_rrset.is_none() {
        // The next complete check is due after the audit interval.
        event.knowledge_origin = KnowledgeOrigin::Provider;
    }
}

/// Looks at the corrected records again, so that an alarm ends at once if the provider is quick.
pub(super) async fn look_for_effects<'a>(
    account: WriteOnlyAccount<'a>,
    events: &RecordEvents<'a>,
    unchanged: &mut UnchangedRecords<'a>,
) {
    let deadline = Instant::now() + EFFECT_DELAY + TIME_LIMIT;
    let mut lookups = Vec::new();
    for (&record, seen) in &*unchanged {
        if events[&record].outcome.is_changed() && has_answer(&seen.looks) {
            let facts = seen.facts(record, None);
            lookups.push((record, async move { Some(record.look(None, facts, deadline).await) }));
        }
    }
    if lookups.is_empty() {
        return;
    }

    let delayed = async {
        sleep(EFFECT_DELAY).await;
        run_lookups(lookups, deadline).await
    };
    for (record, looks) in account.context.wait_for_dns(delayed).await {
        if has_answer(&looks) {
            unchanged.entry(record).and_modify(|seen| seen.looks = looks);
        }
    }
}

fn has_answer(looks: &[DnsAnswers]) -> bool {
    looks.iter().any(Result::is_ok)
}
