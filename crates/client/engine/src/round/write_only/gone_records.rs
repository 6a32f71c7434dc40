//! Some providers delete a name's AAAA record if a request only has an IPv4 address. So while the
//! machine has no IPv6, Dynflare repeats the saved IPv6 address in each request. If the user then
//! deletes that record by hand, the next request would bring it back, and the warning about it
//! would never end.
//!
//! This module forgets the saved address of such a family once no name server returns it.
//!
//! A wrong decision loses the record, so [`guards`] must allow it. DNS only ever makes Dynflare
//! forget a saved address. Its answers are never saved, because they can be forged.

mod guards;

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::dns::check::{UnchangedRecord, UnchangedRecords};
use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::write_only::account::{WriteOnlyAccount, other_family};
use crate::round::write_only::other_family::DnsReplacement;
use crate::round::write_only::pass::PushPass;
use dynflare_core::Timestamp;
use dynflare_core::record::{AccountRrSetKey, RrSet, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsFinding};
use dynflare_core::whole_seconds;
use dynflare_provider::push::{OmittedFamily, PushAdapter};
pub(super) use guards::follows_provider;
use guards::{LookFacts, SentValues};
use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use tokio::time::Instant;

/// A record with a saved address, and without a current one.
struct SavedRecord<'a> {
    key: AccountRrSetKey,
    values: Vec<String>,
    /// What this round has already seen of it in DNS.
    known_answers: Option<DnsAnswers>,
    /// The record of the other family, which shows whether DNS follows the provider.
    witness: RoundRecord<'a>,
    /// The current address of that record.
    witness_values: Vec<String>,
}

/// The gone records whose saved addresses the due requests would contain.
pub(super) async fn find_in_requests(
    pass: &PushPass<'_, '_>,
) -> BTreeMap<AccountRrSetKey, DnsReplacement> {
    let account = pass.account;
    let due: BTreeSet<&RrSetKey> = pass.due.iter().map(|push| &push.step.key).collect();
    let mut saved = Vec::new();
    for push in &pass.due {
        let Some((_, key)) = other_family(&push.target.key) else { continue };
        let state = account.state();

        // A refused address does not count, because the request has the saved one instead.
        let has_address =
            pass.input.with_address.contains(&key.key) && state.failed_update(&key).is_none();
        if has_address || due.contains(&key.key) {
            continue;
        }

        let other = pass.family_facts(&key, &state);
        if other.needs_look() {
            saved.push(SavedRecord {
                key,
                values: other.values_to_keep(None).to_vec(),
                known_answers: None,
                witness: push.target.record,
                witness_values: push.target.values.clone(),
            });
        }
    }

    // An interrupt does not end this wait, because the request goes out in any case.
    find_gone(account, &saved).await
}

/// Ends the warnings about leftover records that are gone.
pub(super) async fn end_warnings<'a>(
    account: WriteOnlyAccount<'a>,
    events: &mut RecordEvents<'a>,
    unchanged: &UnchangedRecords<'a>,
) {
    if !events.values().any(|event| event.outcome.is_left_over()) {
        return;
    }

    let by_key: BTreeMap<_, _> = events.iter().map(|entry| (entry.0.key(), entry)).collect();
    let mut saved: Vec<SavedRecord> =
        events.iter().filter_map(|(record, event)| left_over(*record, event, &by_key)).collect();
    saved.retain(|record| can_be_omitted(account.adapter, &record.key));
    saved.retain(|record| !unchanged.get(&record.witness).is_some_and(has_only_failed_looks));
    let mut gone = account.context.wait_for_dns(find_gone(account, &saved)).await;

    // The next request may delete another address, and only says so if it still has the saved one.
    if account.adapter.omitted_family() != OmittedFamily::Kept {
        gone.retain(|_, replacement| *replacement == DnsReplacement::Nothing);
    }
    for key in gone.keys() {
        account.context.note(|state| state.note_record_gone(key));
    }

    for event in events.values_mut() {
        let RecordOutcome::LeftOver(family, ..) = event.outcome else { continue };
        let key = event.account_rrset_key();
        let was_forgotten_earlier = account.state().managed_values(&key).is_empty();
        if gone.contains_key(&key) || was_forgotten_earlier {
            event.outcome = RecordOutcome::Absent(family);
            event.notes.clear();
        }
    }
}

/// Whether this round has asked for a record in vain. Another lookup would only wait again.
fn has_only_failed_looks(record: &UnchangedRecord) -> bool {
    !record.looks.is_empty() && record.looks.iter().all(Result::is_err)
}

/// The record of an event, if it is left over and the other family can be its witness.
fn left_over<'a>(
    record: RoundRecord<'a>,
    event: &RecordEvent,
    by_key: &BTreeMap<&RrSetKey, (&RoundRecord<'a>, &RecordEvent)>,
) -> Option<SavedRecord<'a>> {
    if !event.outcome.is_left_over() || record.dns_view().is_err() {
        return None;
    }

    // DNS needs time for a change. And without any address, this machine is probably offline.
    let key = event.account_rrset_key();
    let (witness, witness_event) = by_key.get(&other_family(&key)?.1.key)?;
    if witness_event.outcome.is_changed() || witness_event.desired_values().is_empty() {
        return None;
    }

    let first_looks = record.context.first_look.looks.get(&record.index);
    let values = record.state().managed_values(&key);
    Some(SavedRecord {
        key,
        values,
        known_answers: first_looks.and_then(|looks| looks.first()).cloned(),
        witness: **witness,
        witness_values: witness_event.desired_values().to_vec(),
    })
}

/// Looks up these records as far as the guards allow, and returns those that are gone.
async fn find_gone(
    account: WriteOnlyAccount<'_>,
    records: &[SavedRecord<'_>],
) -> BTreeMap<AccountRrSetKey, DnsReplacement> {
    let deadline = Instant::now() + TIME_LIMIT;
    let mut lookups = Vec::new();
    for record in records {
        if !record.values.is_empty() && guards::may_look(&look_facts(account, record)) {
            lookups.push((record.key.clone(), look_up(account, record, deadline)));
        }
    }

    let mut gone = run_lookups(lookups, deadline).await;
    if gone.is_empty() {
        return gone;
    }

    // A cron line for the other family may have just changed it. That run saves its request first.
    account.round().state.refresh();
    for record in records.iter().filter(|record| !guards::may_look(&look_facts(account, record))) {
        gone.remove(&record.key);
    }

    gone
}

/// A provider that resets an omitted family gives an A record a wrong address, and creates a
/// deleted one again. The saved address of such a record is therefore never forgotten.
fn can_be_omitted(adapter: &dyn PushAdapter, key: &AccountRrSetKey) -> bool {
    !adapter.omitted_family().gives_wrong_address(key.key.rtype)
}

/// Whether this answer shows that a record is gone, if its whole name was removed and so has no
/// witness. DNS must have returned the record before, which it never does for a private zone.
pub fn is_gone_without_witness(
    key: &AccountRrSetKey,
    answer: &RrSet,
    adapter: &dyn PushAdapter,
    state: &SavedState,
) -> bool {
    can_be_omitted(adapter, key)
        && state.dns_state(key).is_proven()
        && guards::may_look(&saved_facts(key, adapter, state, crate::now()))
        && has_no_sent_value(key, &state.managed_values(key), slice::from_ref(answer), state)
}

fn look_facts(account: WriteOnlyAccount, record: &SavedRecord) -> LookFacts {
    let has_met_obstacle =
        matches!(record.witness.dns_state().finding(), Some(DnsFinding::Unknown { .. }));
    let can_see_witness = record.witness.dns_view().is_ok() && !has_met_obstacle;

    let saved = saved_facts(&record.key, account.adapter, &account.state(), account.now());
    LookFacts { can_see_witness, ..saved }
}

/// The facts about the record itself, if nothing stands in the way of a lookup.
fn saved_facts(
    key: &AccountRrSetKey,
    adapter: &dyn PushAdapter,
    state: &SavedState,
    now: Timestamp,
) -> LookFacts {
    LookFacts {
        last_request: state.last_push(key).map(|push| push.at).max(state.last_written(key)),
        publication_time: whole_seconds(adapter.publication_time().unwrap_or_default()),
        has_never_appeared: state.push_repeats(key).without_effect > 0
            && !state.dns_state(key).is_proven(),
        can_see_witness: true,
        now,
    }
}

/// Whether there are answers, and none has one of these values, or another one that Dynflare may
/// have sent for the record.
pub(super) fn has_no_sent_value(
    key: &AccountRrSetKey,
    values: &[String],
    answers: &[RrSet],
    state: &SavedState,
) -> bool {
    let sent = if state.has_unclear_push(key) {
        SentValues::Any
    } else {
        let earlier = state.changes(key).iter().flat_map(|change| &change.from);
        SentValues::Known(values.iter().chain(earlier).cloned().collect())
    };
    guards::is_missing_everywhere(&sent, answers)
}

/// `None` unless the record is gone. The witness is only asked then, which is rare.
async fn look_up(
    account: WriteOnlyAccount<'_>,
    record: &SavedRecord<'_>,
    deadline: Instant,
) -> Option<DnsReplacement> {
    let SavedRecord { key, values, known_answers, witness, witness_values, .. } = record;
    let answers = match known_answers {
        Some(answers) => answers.clone().ok()?,
        None => witness.look_at_name(&key.key, values, deadline).await.ok()?,
    };
    if !has_no_sent_value(key, values, &answers, &account.state()) {
        return None;
    }

    let witness_key = witness.account_rrset_key();
    let accepted = account.state().published(&witness_key)?.to_vec();
    let witness_answers = witness.look_at_name(witness.key(), &accepted, deadline).await.ok()?;
    if !follows_provider(&accepted, witness_values, &witness_answers) {
        return None;
    }

    let is_empty = answers.iter().all(|answer| answer.values.is_empty());
    Some(if is_empty { DnsReplacement::Nothing } else { DnsReplacement::OtherAddress })
}
