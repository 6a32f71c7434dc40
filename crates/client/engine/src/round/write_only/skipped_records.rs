//! A user moves a hostname at Duck DNS to a machine without IPv6. Its old AAAA record stays, and
//! visitors who prefer IPv6 cannot connect. The provider has no listing that would show this.
//!
//! This module looks up such a skipped record, so that it gets a note. It only does so after an
//! update of the name's other family, and in checks that the user has caused, such as the daemon's
//! first one. Idle checks send no further query, and keep the saved note.

use crate::event::{OtherAddresses, RecordEvent, RecordOutcome};
use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::other_addresses;
use crate::round::write_only::account::{WriteOnlyAccount, other_family};
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::dns_finding::DnsFinding;
use dynflare_provider::push::OmittedFamily;
use std::collections::BTreeMap;
use tokio::time::Instant;

/// Adds to the events of skipped records the addresses that DNS has for them.
pub(super) async fn add_addresses<'a>(
    account: WriteOnlyAccount<'a>,
    events: &mut RecordEvents<'a>,
) {
    // At other providers, an update may delete the record, which DNS would only show later.
    if account.adapter.omitted_family() != OmittedFamily::Kept {
        return;
    }

    let deadline = Instant::now() + TIME_LIMIT;
    let by_key: BTreeMap<_, _> = events.iter().map(|entry| (entry.0.key(), entry)).collect();
    let mut lookups = Vec::new();
    for (&record, event) in &*events {
        if is_skipped(record, event) && needs_look(record, &by_key) {
            let look = async move { Some(record.look_at_name(record.key(), &[], deadline).await) };
            lookups.push((record, look));
        }
    }

    let mut looks = BTreeMap::new();
    if !lookups.is_empty() {
        looks = account.context.wait_for_dns(run_lookups(lookups, deadline)).await;
    }

    for (record, event) in events {
        if let Some(look) = looks.remove(record) {
            event.other_addresses = other_addresses::in_dns(&[], &[look]);
        } else if is_note_outdated(*record, event) {
            event.other_addresses = Some(OtherAddresses::default());
        }
    }
}

/// A record that Dynflare has written itself gets a warning instead of a note.
fn is_skipped(record: RoundRecord, event: &RecordEvent) -> bool {
    matches!(event.outcome, RecordOutcome::Absent(_))
        && record.state().managed_values(&record.account_rrset_key()).is_empty()
}

fn needs_look(
    record: RoundRecord,
    by_key: &BTreeMap<&RrSetKey, (&RoundRecord, &RecordEvent)>,
) -> bool {
    let round = record.round();
    let is_plan_of_task = round.state.is_for_task && !round.mode.writes();
    if record.dns_view().is_err() || is_plan_of_task {
        return false;
    }

    let Some((_, key)) = other_family(&record.account_rrset_key()) else { return false };
    let Some((other, other_event)) = by_key.get(&key.key) else { return false };

    // Behind a firewall, each update would otherwise wait for the name servers.
    let has_met_obstacle = matches!(other.dns_state().finding(), Some(DnsFinding::Unknown { .. }));
    let is_idle = round.regular_check.is_some() || round.spares_looks();
    let is_checked_on_request = !is_idle && other_event.outcome.is_unchanged();
    !has_met_obstacle && (other_event.outcome.is_changed() || is_checked_on_request)
}

/// Whether an update has replaced the noted addresses, or no look can show that they are gone.
fn is_note_outdated(record: RoundRecord, event: &RecordEvent) -> bool {
    let key = record.account_rrset_key();
    let has_note = record.state().seen_addresses_of(&key).is_some_and(|seen| seen.is_skipped);
    has_note && (event.outcome.is_changed() || record.dns_view().is_err())
}
