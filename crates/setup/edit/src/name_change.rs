//! Compares what visitors get for each name of a task before and afterwards.

use crate::EditError;
use crate::deletion::RecordDeletion;
use crate::lookup::{self, RecordPlace};
use crate::name_answer::{KnownRecords, NameAnswer, deciding_names, to_records, values_of};
use crate::prepared::{PreparedEdit, TaskKind};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{PlanNote, RecordChange};
use dynflare_core::record::zone::{ANSWERING_TYPES, ZoneView, answering_keys};
use dynflare_core::record::{AccountRrSetKey, Record, RrSetKey};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::slice;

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
        self.place.name()
    }

    /// Whether the proxy answers for the name now, and none of its own records has it afterwards.
    pub(super) fn loses_proxy(&self) -> bool {
        self.before.as_ref().is_some_and(NameAnswer::is_proxied)
            && !self
                .after
                .as_ref()
                .is_some_and(|after| after.is_proxied() && after.wildcard.is_none())
    }

    /// Whether the name loses its own records, so that a wildcard answers for it.
    pub(super) fn falls_back_to_wildcard(&self) -> bool {
        self.before.as_ref().is_some_and(NameAnswer::has_own_records)
            && self.after.as_ref().is_some_and(|after| after.wildcard.is_some())
    }

    /// The line of the preview, if visitors get something else afterwards that the lines about the
    /// records do not show: a proxy that comes or goes, a wildcard, or the previous address at a
    /// write-only provider.
    pub(super) fn line(&self) -> Option<String> {
        let before = self.before.as_ref()?;
        let after = self.after.as_ref()?;
        let has_wildcard = before.wildcard.is_some() || after.wildcard.is_some();
        let changes_proxy = before.is_proxied() != after.is_proxied();
        let hides_previous = self.place.is_write_only() && !before.is_empty();
        if !has_wildcard && !changes_proxy && !hides_previous {
            return None;
        }

        let name = self.name();
        match (before.is_empty(), after.is_empty()) {
            (false, true) => return Some(format!("after this change, {name} will stop resolving")),
            (true, false) => return Some(format!("{name} will point to {after}")),
            _ => {}
        }

        // The user may still decide to keep the records.
        let condition = "if you delete its records";
        let falls_back = self.falls_back_to_wildcard();
        if before.values() == after.values() && !changes_proxy {
            return falls_back.then(|| format!("{condition}, {name} will still point to {after}"));
        }

        let path = if changes_proxy && !after.is_proxied() { " directly" } else { "" };
        Some(if falls_back {
            format!("{name} now points to {before}; {condition}, it will point{path} to {after}")
        } else {
            format!("{name} now points to {before}, and will point{path} to {after}")
        })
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
    let steps = TaskSteps::new(events, deletions);
    let is_ever_empty = |place: &&RecordPlace| {
        let zones = steps.before_and_after(&before, place);
        zones.iter().any(|zone| zone.own_records(place.name()).is_ok_and(<[Record]>::is_empty))
    };
    let without_records = places.iter().filter(is_ever_empty).collect_vec();
    before.read_wildcards(&without_records, &edit.draft).await.map_err(error)?;

    let local = KnownRecords { sets: before.local_answers.clone(), ..KnownRecords::default() };
    let mut changes = Vec::new();
    for place in places {
        let name = place.name();
        let [now, after] = steps.before_and_after(&before, &place);
        let previous_answer = match edit.moved.get(name) {
            Some(in_previous_account) => in_previous_account.clone(),
            None => NameAnswer::of(name, &now),
        };
        changes.push(AnswerChange {
            before: previous_answer,
            after: NameAnswer::of(name, &after),
            lost_local_addresses: lost_addresses(name, &steps.before_and_after(&local, &place)),
            place,
        });
    }
    Ok(changes)
}

fn lost_addresses(name: &DomainName, [before, after]: &[ZoneView; 2]) -> Vec<IpAddr> {
    let addresses = |zone: &ZoneView| -> Vec<IpAddr> {
        zone.hostnames().get(name).into_iter().flatten().filter_map(Record::address).collect()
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

/// What a task is going to do with each record set.
struct TaskSteps<'t> {
    events: BTreeMap<AccountRrSetKey, &'t RecordEvent>,
    deletions: BTreeMap<&'t AccountRrSetKey, &'t RecordDeletion>,
}

impl<'t> TaskSteps<'t> {
    fn new(events: &'t [RecordEvent], deletions: &'t [RecordDeletion]) -> Self {
        let deletions = deletions.iter().map(|deletion| (&deletion.place.key, deletion)).collect();
        Self { events: events_by_key(events), deletions }
    }

    /// The zone around a place, before the task and afterwards.
    fn before_and_after(&self, known: &KnownRecords, place: &RecordPlace) -> [ZoneView; 2] {
        let keys = deciding_names(place).into_iter().flat_map(|name| answering_keys(&name));
        let keys = keys.map(|key| place.with_key(key).key).collect_vec();

        let before = known.zone_around(place);
        let mut after = before.clone();
        for event in keys.iter().filter_map(|key| self.events.get(key)) {
            apply_event(&mut after, event);
        }
        for deletion in keys.iter().filter_map(|key| self.deletions.get(key)) {
            let key = &deletion.place.key.key;
            after.note_read(slice::from_ref(key), to_records(key, &values_of(&deletion.kept)));
        }
        [before, after]
    }
}

fn apply_event(zone: &mut ZoneView, event: &RecordEvent) {
    let RecordOutcome::Pending(steps, _) = &event.outcome else { return };
    if zone.rrset(&event.key).is_none() {
        return;
    }
    steps.apply_to(zone);

    // The plan does not show which other records of the set have the proxy. If they were assumed to
    // keep it, a revealed address could go unnoticed.
    for change in steps.changes() {
        if let RecordChange::Update { attributes, .. } = change
            && let Some(is_on) = attributes.proxied
        {
            zone.set_proxy(&event.key, is_on);
        }
    }

    for note in &event.notes {
        if let PlanNote::Replaces(family) = note {
            let replaced = RrSetKey { name: event.key.name.clone(), rtype: (*family).into() };
            zone.note_read(&[replaced], []);
        }
    }
}
