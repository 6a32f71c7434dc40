//! Updates the records of an [`account`] at a provider that does not return them. The saved state
//! stands in for a read: it shows what the provider has accepted, and what has failed.
//!
//! Each [`pass`] takes these steps:
//!
//! 1. [`outdated_failures`] forgets the failures that no longer apply.
//! 2. [`plan`] decides which records need an update. [`other_family`] says what their requests do
//!    to the other address of the name.
//! 3. [`hold_back`] removes the updates that must wait. [`waits`] says which these are, and until
//!    when.
//! 4. [`order`] sends the others. [`gone_records`] keeps deleted addresses out of them, and
//!    [`family_from_dns`] adds an address that the provider would otherwise replace.
//! 5. [`responses`] saves the results, and [`refusals`] the failures. Step 3 of later passes and
//!    rounds reads them.
//!
//! Apart from that step, the first pass does not wait for DNS, so that a new address goes out at
//! once. A record can then get a second pass: see [`unclear_updates`], [`restored_names`] and
//! [`corrections`].

mod account;
mod aliases;
mod corrections;
mod failure_events;
mod family_from_dns;
mod gone_records;
mod hold_back;
mod order;
mod other_family;
mod outdated_failures;
mod pass;
mod pauses;
mod plan;
mod refusals;
mod removed_records;
mod responses;
mod restored_names;
mod skipped_records;
mod unclear_updates;
mod unsaved_state;
mod waits;

use crate::event::RecordEvent;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::dns::check::{judge_looks, look_at_unchanged};
use crate::round::input::Round;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::batch::UpdateBatch;
use account::WriteOnlyAccount;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::record::RrSetKey;
use dynflare_provider::push::PushAdapter;
pub use gone_records::is_gone_without_witness;
use pass::{PassInput, PushPass};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long DNS may show old values after an update. It is generous, because a false
/// success or a lost record is worse than a repeat.
const MAX_DNS_LAG: Duration = Duration::from_hours(1);

/// Updates the records of one account.
pub(super) async fn update<'a>(
    adapter: &'a dyn PushAdapter,
    records: &[RoundRecord<'a>],
) -> RecordEvents<'a> {
    let account = WriteOnlyAccount::new(adapter, records[0]);
    let mut events = first_pass(account, records).await;

    let unclear = unclear_updates::find(account, &events).await;
    second_pass(account, unclear, &mut events).await;

    let restored = restored_names::find(account, &mut events).await;
    second_pass(account, restored, &mut events).await;

    let mut unchanged = look_at_unchanged(&events).await;
    let lost = corrections::find(account, &mut events, &unchanged);
    second_pass(account, lost, &mut events).await;
    corrections::look_for_effects(account, &events, &mut unchanged).await;

    judge_looks(&mut events, &unchanged);
    skipped_records::add_addresses(account, &mut events).await;
    gone_records::end_warnings(account, &mut events, &unchanged).await;
    events
}

/// Updates each record as soon as its addresses are known.
async fn first_pass<'a>(
    account: WriteOnlyAccount<'a>,
    records: &[RoundRecord<'a>],
) -> RecordEvents<'a> {
    let mut events = RecordEvents::new();
    let mut waiting = WaitingRecords::new(records);
    while let Some(mut ready) = waiting.next().await {
        // Both addresses of a name must be sent in one request, because a second one would come too
        // soon after the first.
        if account.joins_families() {
            while let Some(more) = waiting.next().await {
                ready.extend(more);
            }
        }

        let batch = UpdateBatch::new(ready, |basis| Ok(plan::decide(account, basis, None)));
        let undecided = batch.undecided.clone();
        let targets = batch.targets();
        let with_address = keys_with_values(targets.iter().map(|target| &target.desired));
        let input = PassInput { targets, undecided, with_address, ..PassInput::default() };
        events.extend(batch.finish(run_pass(account, &input).await));
    }
    events
}

/// Decides again about records that have an event, and replaces what that says about the update.
async fn second_pass<'a>(
    account: WriteOnlyAccount<'a>,
    mut input: PassInput<'a>,
    events: &mut RecordEvents<'a>,
) {
    if input.targets.is_empty() {
        return;
    }

    input.with_address = keys_with_values(events.values().flat_map(|event| &event.desired));
    for (record, mut second) in run_pass(account, &input).await {
        let Some(first) = events.remove(&record) else { continue };
        // Without a change, what the first pass and DNS have shown about the record still applies.
        if first.outcome.is_unchanged() && second.outcome.is_unchanged() {
            second.knowledge_origin = first.knowledge_origin;
        }

        let RecordEvent { detections, desired, existing, .. } = first;
        events.insert(record, RecordEvent { detections, desired, existing, ..second });
    }
}

fn keys_with_values<'d>(desired: impl Iterator<Item = &'d DesiredRrSet>) -> BTreeSet<RrSetKey> {
    desired.filter(|set| !set.values.is_empty()).map(|set| set.key.clone()).collect()
}

/// The steps at the top of this file.
async fn run_pass<'a>(account: WriteOnlyAccount<'a>, input: &PassInput<'a>) -> RecordEvents<'a> {
    outdated_failures::forget(account);

    let mut pass = PushPass::new(account, input);
    plan::plan_updates(&mut pass);
    hold_back::hold_back(&mut pass);
    plan::leave_out_gone_addresses(&mut pass).await;
    plan::add_families_from_dns(&mut pass).await;
    if !pass.due.is_empty() {
        send_and_save(&mut pass).await;
    }

    // This comes last, because each response can change the waits of other records.
    waits::add_to_events(&mut pass);
    pass.events
}

/// Sends the due updates, and saves the state before and afterwards.
async fn send_and_save(pass: &mut PushPass<'_, '_>) {
    let Round { state, now, .. } = pass.account.round();
    let lock = match state.guard.permit_write().await {
        Ok(lock) => lock,
        Err(fault) => return pass.finish_all(|push| push.target.record.unpermitted_event(&fault)),
    };

    // If the process ends before the response, the next one knows that the result is unclear.
    for push in &mut pass.due {
        push.previous = state.lock().last_push(&push.target.key);
        state.lock().note_push(&push.target.key, *now);
    }
    state.save().await;

    if !state.is_usable() {
        unsaved_state::drop_repeats(pass).await;
        if pass.due.is_empty() {
            return;
        }
    }

    let mut results = order::send(pass).await;
    aliases::accept(&pass.due, &mut results).await;
    aliases::explain(&pass.due, &mut results).await;
    responses::note(pass, results);
    state.save_results(lock).await;
}
