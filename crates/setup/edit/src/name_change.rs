//! Compares what visitors get for each name of a task before and afterwards.

use crate::EditError;
use crate::deletion::RecordDeletion;
use crate::lookup::{self, RecordPlace};
use crate::name_answer::{ANSWERING_TYPES, KnownRecords, NameAnswer, values_of};
use crate::prepared::{PreparedEdit, TaskKind};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{PlanNote, RecordChange, Steps};
use dynflare_core::record::{AccountRrSetKey, contains_content};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// One name in one account. An answer is `None` if neither the provider nor DNS can tell.
pub(super) struct AnswerChange {
    /// One of its record sets.
    pub(super) place: RecordPlace,
    pub(super) before: Option<NameAnswer>,
    pub(super) after: Option<NameAnswer>,
    /// The local addresses that DNS returns now, and that the task replaces. The answers lack them.
    pub(super) lost_local_addresses: Vec<IpAddr>,
}

impl AnswerChange {
    pub(super) fn name(&self) -> &DomainName {
        &self.place.key.key.name
    }

    /// Whether the proxy answers for the name now, and none of its own records has it afterwards.
    pub(super) fn loses_proxy(&self) -> bool {
        self.before.as_ref().is_some_and(NameAnswer::is_proxied)
            && !self
                .after
                .as_ref()
                .is_some_and(|after| after.is_proxied() && after.wildcard.is_none())
    }

    /// The line of the preview, if visitors get something else afterwards that the lines about the
    /// records do not show: a proxy, a wildcard, or the previous address at a write-only provider.
    pub(super) fn line(&self) -> Option<String> {
        let before = self.before.as_ref()?;
        let after = self.after.as_ref()?;
        let is_indirect = |answer: &NameAnswer| answer.is_proxied() || answer.wildcard.is_some();
        let hides_previous = self.place.is_write_only() && !before.is_empty();
        if !is_indirect(before) && !is_indirect(after) && !hides_previous {
            return None;
        }

        let name = self.name();
        match (before.is_empty(), after.is_empty()) {
            (false, true) => return Some(format!("after this change, {name} will stop resolving")),
            (true, false) => return Some(format!("{name} will point to {after}")),
            _ => {}
        }
        if before.values() != after.values() || before.is_proxied() != after.is_proxied() {
            return Some(format!("{name} now points to {before}, and will point to {after}"));
        }

        let falls_back = before.wildcard.is_none() && after.wildcard.is_some();
        falls_back.then(|| format!("{name} will still point to {after}"))
    }
}

/// The names for which a task can change the answer. `events` and `deletions` are its planned
/// steps.
pub(super) async fn find(
    edit: &PreparedEdit,
    events: &[RecordEvent],
    deletions: &[RecordDeletion],
) -> Result<Vec<AnswerChange>, EditError> {
    let settings = if edit.updates_records() {
        edit.round_settings()?
    } else if let Some(request) = &edit.deletion {
        request.settings.clone()
    } else {
        edit.draft.settings_without_secrets()?
    };
    let error = |fault| {
        EditError::of_fault("cannot read the current records of the hostname", &fault, &settings)
    };

    let named = settings
        .all_records()
        .filter(|record| can_change_answer(edit, &record.account_rrset_key()));
    let mut places = lookup::places(named, &settings, &edit.draft.adapters);
    let mut before = add_planned_reads(&mut places, events, deletions);
    places.retain(|place| ANSWERING_TYPES.contains(&place.key.key.rtype));
    let name_of = |place: &RecordPlace| (place.key.account.clone(), place.key.key.name.clone());
    let places = places.into_iter().unique_by(name_of).collect_vec();

    before.read_names(&places, &edit.draft, &settings).await.map_err(error)?;

    // Wildcards only matter for a name that has no records, before the task or afterwards.
    let after = with_steps(before.clone(), events, deletions);
    let is_empty =
        |records: &KnownRecords, place| records.own_answer(place).is_some_and(|own| own.is_empty());
    let without_records = places
        .iter()
        .filter(|place| is_empty(&before, place) || is_empty(&after, place))
        .collect_vec();
    before.read_wildcards(&without_records, &edit.draft).await.map_err(error)?;

    let after = with_steps(before.clone(), events, deletions);
    let local = KnownRecords { sets: before.local_answers.clone(), ..KnownRecords::default() };
    let local_after = with_steps(local.clone(), events, deletions);

    let mut changes = Vec::new();
    for place in places {
        let previous_answer = match edit.moved.get(&place.key.key.name) {
            Some(in_previous_account) => in_previous_account.clone(),
            None => before.answer(&place),
        };
        changes.push(AnswerChange {
            before: previous_answer,
            after: after.answer(&place),
            lost_local_addresses: lost_addresses(&place, &local, &local_after),
            place,
        });
    }
    Ok(changes)
}

fn lost_addresses(place: &RecordPlace, before: &KnownRecords, after: &KnownRecords) -> Vec<IpAddr> {
    let addresses = |records: &KnownRecords| -> Vec<IpAddr> {
        let keys = ANSWERING_TYPES.map(|rtype| place.with_type(rtype).key);
        let values =
            keys.iter().filter_map(|key| records.sets.get(key)).flat_map(|set| &set.values);
        values.filter_map(|value| value.parse().ok()).collect()
    };

    let staying = addresses(after);
    addresses(before).into_iter().filter(|address| !staying.contains(address)).collect()
}

fn can_change_answer(edit: &PreparedEdit, key: &AccountRrSetKey) -> bool {
    let Some(named) = edit.named.get(key) else { return false };
    edit.kind == TaskKind::Add
        || !named.keeps_values
        || named.options.iter().any(|option| option == "proxied")
}

/// Returns the records that planning has read. `places` gets their zones, and the deleted records.
fn add_planned_reads(
    places: &mut Vec<RecordPlace>,
    events: &[RecordEvent],
    deletions: &[RecordDeletion],
) -> KnownRecords {
    let mut known = KnownRecords::default();

    let events = events_by_key(events);
    for place in places.iter_mut().filter(|place| !place.is_write_only()) {
        let Some(event) = events.get(&place.key) else { continue };
        if let (Some(zone), Some(existing)) = (&event.zone, &event.existing) {
            place.zone = Some(zone.clone());
            known.sets.insert(place.key.clone(), existing.clone());
        }
    }

    for RecordDeletion { place, found, .. } in deletions {
        places.push(RecordPlace { zone: Some(found.zone.name.clone()), ..place.clone() });
        known.sets.insert(place.key.clone(), values_of(&found.records));
    }
    known
}

pub(super) fn events_by_key(events: &[RecordEvent]) -> BTreeMap<AccountRrSetKey, &RecordEvent> {
    events.iter().map(|event| (event.account_rrset_key(), event)).collect()
}

/// The records after the task.
fn with_steps(
    mut records: KnownRecords,
    events: &[RecordEvent],
    deletions: &[RecordDeletion],
) -> KnownRecords {
    for event in events {
        apply_event(&mut records, event);
    }
    for deletion in deletions {
        records.sets.insert(deletion.place.key.clone(), values_of(&deletion.kept));
    }
    records
}

fn apply_event(records: &mut KnownRecords, event: &RecordEvent) {
    let RecordOutcome::Pending(steps, effect) = &event.outcome else { return };
    let mut key = event.account_rrset_key();
    let Some(set) = records.sets.get_mut(&key) else { return };

    if let Steps::Push(step) = steps {
        set.values.clone_from(&step.values);
    } else {
        set.values.retain(|value| !contains_content(event.key.rtype, &effect.removed, value));
        set.values.extend(effect.added.iter().cloned());
    }

    for change in steps.changes() {
        match change {
            RecordChange::Create { attributes, .. } => {
                set.is_proxied |= attributes.proxied == Some(true);
            }
            RecordChange::Update { attributes, .. } => {
                set.is_proxied = attributes.proxied.unwrap_or(set.is_proxied);
            }
            RecordChange::Delete { .. } => {}
        }
    }

    for note in &event.notes {
        if let PlanNote::Replaces(family) = note {
            key.key.rtype = (*family).into();
            records.sets.insert(key.clone(), values_of(&[]));
        }
    }
}
