//! The writes of a task that no check makes: deleting records, shortening a TTL in the setup, and
//! undoing changes.

use crate::lookup::{
    self, FoundRecords, LookupResult, PARALLEL_REQUESTS, PARALLEL_ZONES, RecordPlace,
};
use crate::name_answer::values_of;
use dynflare_core::fault::Fault;
use dynflare_core::plan::{DEFAULT_TTL, PlanEffect, RecordChange, RrSetReplacement, Steps};
use dynflare_core::record::{Record, RecordAttributes, contains_content};
use dynflare_provider::{Adapter, ProviderZone, RecordAdapter, RrSetAdapter};
use futures_util::{StreamExt as _, stream};
use itertools::{EitherOrBoth, Itertools as _};

/// A record set as it was read, and the records that it gets.
pub(super) struct RrSetWrite<'w> {
    pub(super) found: &'w FoundRecords,
    pub(super) wanted: Vec<Record>,
}

impl RrSetWrite<'_> {
    /// The steps for a provider that changes single records. A record is changed rather than
    /// replaced.
    fn changes(&self) -> Vec<RecordChange> {
        let current = &self.found.records;
        let mut changes = Vec::new();
        let mut unwanted = Vec::new();
        for record in current {
            match find_same_content(&self.wanted, record) {
                Some(target) => changes.extend(update(record, target)),
                None => unwanted.push(record),
            }
        }

        let missing =
            self.wanted.iter().filter(|record| find_same_content(current, record).is_none());
        for pair in unwanted.into_iter().zip_longest(missing) {
            match pair {
                EitherOrBoth::Both(record, target) => changes.extend(update(record, target)),
                EitherOrBoth::Left(record) => {
                    changes.push(RecordChange::Delete { record: record.clone() });
                }
                EitherOrBoth::Right(target) => {
                    let Record { key, content, attributes, .. } = target.clone();
                    changes.push(RecordChange::Create { key, content, attributes });
                }
            }
        }
        changes
    }

    /// The step for a provider that replaces whole sets.
    fn replacement(&self) -> RrSetReplacement {
        let ttl =
            self.wanted.iter().chain(&self.found.records).find_map(|record| record.attributes.ttl);
        RrSetReplacement {
            expect: self.found.rrset(),
            values: values_of(&self.wanted).values,
            ttl: ttl.unwrap_or(DEFAULT_TTL),
        }
    }
}

/// What a task has done to one record set, or may have done.
pub(super) struct DnsChange {
    pub(super) place: RecordPlace,
    /// The records that it has changed or deleted, as they were before.
    pub(super) earlier: Vec<Record>,
    /// The values that it has added.
    pub(super) added: Vec<String>,
    /// Whether an undo keeps the values, because a check with the previous configuration would also
    /// have written them.
    pub(super) keeps_values: bool,
    /// Whether the provider has not answered a write, which it may still apply.
    pub(super) is_unclear: bool,
}

impl DnsChange {
    /// The change that the steps of a round make.
    pub(super) fn of_steps(place: RecordPlace, steps: &Steps, effect: &PlanEffect) -> Self {
        let mut earlier = Vec::new();
        for change in steps.changes() {
            if let RecordChange::Update { record, .. } | RecordChange::Delete { record } = change {
                earlier.push(record.clone());
            }
        }
        if let Some(step) = steps.replace() {
            earlier.extend(lookup::records_of(&step.expect));
        }

        Self { place, earlier, added: effect.added.clone(), keeps_values: false, is_unclear: false }
    }

    pub(super) fn unconfirmed_deletion(place: RecordPlace, deleted: Vec<Record>) -> Self {
        Self { place, earlier: deleted, added: Vec::new(), keeps_values: false, is_unclear: true }
    }

    /// The records that the set has after an undo.
    fn undone(&self, current: &[Record]) -> Vec<Record> {
        if self.keeps_values {
            return current.iter().map(|record| self.with_earlier_options(record)).collect();
        }

        let mut records = self.earlier.clone();
        for record in current {
            if !has_content(&self.added, record)
                && find_same_content(&self.earlier, record).is_none()
            {
                records.push(record.clone());
            }
        }
        records
    }

    fn with_earlier_options(&self, record: &Record) -> Record {
        let earlier = self.earlier.iter().find(|earlier| earlier.id == record.id).unwrap_or(record);
        Record { attributes: earlier.attributes.clone(), ..record.clone() }
    }
}

/// Whether a record has one of these contents. A provider can return another spelling than it was
/// given.
pub(super) fn has_content(contents: &[String], record: &Record) -> bool {
    contains_content(record.key.rtype, contents, &record.content)
}

/// Undoes changes, and returns their results.
pub(super) async fn undo(changes: &[DnsChange]) -> Vec<Result<(), Fault>> {
    let places = changes.iter().map(|change| change.place.clone()).collect_vec();
    let lookups = lookup::records(&places).await;

    let mut writes = Vec::new();
    for (lookup, change) in lookups.iter().zip(changes) {
        if let Ok(Some(found)) = lookup {
            writes.push(RrSetWrite { found, wanted: change.undone(&found.records) });
        }
    }
    let mut written = write(&writes).await.into_iter();

    let result_of = |lookup: LookupResult| match lookup? {
        Some(_) => written.next().expect("each write has a result"),
        None => Err(write_only_fault()),
    };
    lookups.into_iter().map(result_of).collect()
}

/// The fault of a provider that does not show its records. Even if it can delete them, a task could
/// neither check whose values they have nor restore them.
pub(super) fn write_only_fault() -> Fault {
    Fault::invalid("this provider cannot list its records, so Dynflare cannot check them first")
}

/// Gives record sets other records, and returns the results in the same order. A zone needs as few
/// requests as possible.
pub(super) async fn write(writes: &[RrSetWrite<'_>]) -> Vec<Result<(), Fault>> {
    let with_changes = writes.iter().positions(|write| !write.changes().is_empty());
    let indices_by_zone = with_changes.into_group_map_by(|index| {
        let found = writes[*index].found;
        (&found.account, &found.zone)
    });

    let requests = indices_by_zone.into_values().map(|indices| async move {
        let in_zone = indices.iter().map(|index| &writes[*index]).collect_vec();
        indices.into_iter().zip(write_zone(&in_zone).await).collect_vec()
    });

    let mut results = vec![Ok(()); writes.len()];
    for (index, result) in stream::iter(requests).buffer_unordered(PARALLEL_ZONES).concat().await {
        results[index] = result;
    }
    results
}

async fn write_zone(writes: &[&RrSetWrite<'_>]) -> Vec<Result<(), Fault>> {
    let FoundRecords { adapter, zone, .. } = writes[0].found;
    match adapter {
        Adapter::Records(adapter) => write_records(adapter.as_ref(), zone, writes).await,
        Adapter::RrSets(adapter) => write_sets(adapter.as_ref(), zone, writes).await,
        Adapter::Push(_) => vec![Err(write_only_fault()); writes.len()],
    }
}

async fn write_records(
    adapter: &dyn RecordAdapter,
    zone: &ProviderZone,
    writes: &[&RrSetWrite<'_>],
) -> Vec<Result<(), Fault>> {
    let steps_by_write = writes.iter().map(|write| write.changes()).collect_vec();
    let mut step_results = adapter.apply(zone, &steps_by_write.concat()).await.into_iter();

    let mut results = Vec::new();
    for steps in &steps_by_write {
        // Takes all results of this write, so that none is left for the next one after a fault.
        let own_results = step_results.by_ref().take(steps.len()).collect_vec();
        results.push(own_results.into_iter().collect());
    }
    results
}

async fn write_sets(
    adapter: &dyn RrSetAdapter,
    zone: &ProviderZone,
    writes: &[&RrSetWrite<'_>],
) -> Vec<Result<(), Fault>> {
    let steps = writes.iter().map(|write| write.replacement()).collect_vec();
    let results: Vec<_> = match adapter.replace_all(zone, &steps) {
        Some(request) => request.await,
        None => {
            stream::iter(&steps)
                .map(|step| adapter.replace(zone, step))
                .buffered(PARALLEL_REQUESTS)
                .collect()
                .await
        }
    };

    let published =
        if adapter.needs_publication(zone) { adapter.publish(zone).await } else { Ok(()) };
    results.into_iter().map(|result| result.and_then(|()| published.clone())).collect()
}

fn find_same_content<'r>(records: &'r [Record], other: &Record) -> Option<&'r Record> {
    records.iter().find(|record| record.content == other.content)
}

/// The step that gives a record the content and the attributes of `target`. `None` if it has them.
fn update(record: &Record, target: &Record) -> Option<RecordChange> {
    let attributes = with_defaults(target.attributes.clone()).drift_from(&record.attributes);
    let content = (target.content != record.content).then(|| target.content.clone());
    if content.is_none() && attributes.is_empty() {
        return None;
    }
    Some(RecordChange::Update { record: record.clone(), content, attributes })
}

/// The attributes of a record that was read, in which a missing comment means an empty one.
fn with_defaults(attributes: RecordAttributes) -> RecordAttributes {
    RecordAttributes {
        comment: Some(attributes.comment.unwrap_or_default()),
        tags: Some(attributes.tags.unwrap_or_default()),
        ..attributes
    }
}
