//! The writes of a task that no check makes: deleting records, and undoing changes.

use super::lookup::{self, FoundRecords, PARALLEL_REQUESTS, RecordPlace};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{DEFAULT_TTL, PlanEffect, RecordChange, RrSetReplacement, Steps};
use dynflare_core::record::{Record, RecordAttributes, RecordType, comparison_form};
use dynflare_provider::{Adapter, ProviderZone, RecordAdapter, RrSetAdapter};
use futures_util::{StreamExt as _, stream};
use itertools::{EitherOrBoth, Itertools as _};

/// A record set as it was read, and the records that it gets.
pub(super) type RecordWrite<'w> = (&'w FoundRecords, Vec<Record>);

/// What a task has done to one record set, or may have done.
#[derive(Clone)]
pub(super) struct DnsChange {
    pub(super) place: RecordPlace,
    /// The records that it has changed or deleted, as they were before.
    pub(super) earlier: Vec<Record>,
    /// The values that it has added.
    pub(super) added: Vec<String>,
    /// Whether an undo keeps the values, because a check with the previous configuration would also have written them.
    pub(super) keeps_values: bool,
    /// Whether the provider has not answered a write, which it may still apply.
    pub(super) is_unclear: bool,
}

impl DnsChange {
    /// The change that the steps of a round make.
    pub(super) fn of_steps(place: RecordPlace, steps: &Steps, effect: &PlanEffect) -> Self {
        let earlier_record = |change: &RecordChange| match change {
            RecordChange::Update { record, .. } | RecordChange::Delete { record } => Some(record.clone()),
            RecordChange::Create { .. } => None,
        };
        let mut earlier = steps.changes().iter().filter_map(earlier_record).collect_vec();
        earlier.extend(steps.replace().iter().flat_map(|step| lookup::records_of(&step.expect)));

        Self { place, earlier, added: effect.added.clone(), keeps_values: false, is_unclear: false }
    }

    /// The records that the set has after an undo.
    fn undone(&self, current: &[Record]) -> Vec<Record> {
        if self.keeps_values {
            let with_earlier_options = |record: &Record| {
                let earlier = self.earlier.iter().find(|earlier| earlier.id == record.id).unwrap_or(record);
                Record { attributes: earlier.attributes.clone(), ..record.clone() }
            };
            return current.iter().map(with_earlier_options).collect();
        }

        let is_untouched = |record: &&Record| {
            !has_content(&self.added, record)
                && self.earlier.iter().all(|earlier| earlier.content != record.content)
        };
        self.earlier.iter().chain(current.iter().filter(is_untouched)).cloned().collect()
    }
}

/// Whether a record has one of these contents. A provider can return another spelling than it was given.
pub(super) fn has_content(contents: &[String], record: &Record) -> bool {
    is_among(record.key.rtype, &record.content, contents)
}

pub(super) fn is_among(rtype: RecordType, content: &str, contents: &[String]) -> bool {
    contents.iter().any(|other| comparison_form(rtype, other) == comparison_form(rtype, content))
}

/// Undoes changes, and returns their results.
pub(super) async fn undo(changes: &[DnsChange]) -> Vec<Result<(), Fault>> {
    let found = lookup::records(&changes.iter().map(|change| change.place.clone()).collect_vec()).await;
    let found = found.into_iter().map(|found| found?.ok_or_else(write_only_fault)).collect_vec();

    let readable =
        found.iter().zip(changes).filter_map(|(found, change)| Some((found.as_ref().ok()?, change)));
    let writes = readable.map(|(found, change)| (found, change.undone(&found.records))).collect_vec();
    let mut written = write(&writes).await.into_iter();
    found
        .into_iter()
        .map(|found| found.and_then(|_| written.next().expect("each write has a result")))
        .collect()
}

/// The fault of a provider that neither shows nor deletes records.
pub(super) fn write_only_fault() -> Fault {
    Fault::new(FaultClass::Invalid, "the provider only accepts new addresses")
}

/// Gives record sets other records, and returns the results in the same order. A zone needs as few requests as possible.
pub(super) async fn write(writes: &[RecordWrite<'_>]) -> Vec<Result<(), Fault>> {
    let mut results = vec![Ok(()); writes.len()];
    let necessary =
        writes.iter().enumerate().filter(|(_, (found, wanted))| !changes(&found.records, wanted).is_empty());

    for group in necessary.into_group_map_by(|(_, (found, _))| (&found.account, &found.zone)).into_values() {
        let (indices, in_zone): (Vec<usize>, Vec<&RecordWrite<'_>>) = group.into_iter().unzip();
        let FoundRecords { adapter, zone, .. } = in_zone[0].0;
        let written = match adapter {
            Adapter::Records(adapter) => write_records(adapter.as_ref(), zone, &in_zone).await,
            Adapter::RrSets(adapter) => write_sets(adapter.as_ref(), zone, &in_zone).await,
            Adapter::Push(_) => vec![Err(write_only_fault()); in_zone.len()],
        };
        for (index, result) in indices.into_iter().zip(written) {
            results[index] = result;
        }
    }
    results
}

async fn write_records(
    adapter: &dyn RecordAdapter,
    zone: &ProviderZone,
    writes: &[&RecordWrite<'_>],
) -> Vec<Result<(), Fault>> {
    let steps = writes.iter().map(|(found, wanted)| changes(&found.records, wanted)).collect_vec();
    let mut results = adapter.apply(zone, &steps.concat()).await.into_iter();
    steps.iter().map(|steps| results.by_ref().take(steps.len()).collect_vec().into_iter().collect()).collect()
}

async fn write_sets(
    adapter: &dyn RrSetAdapter,
    zone: &ProviderZone,
    writes: &[&RecordWrite<'_>],
) -> Vec<Result<(), Fault>> {
    let step = |(found, wanted): &&RecordWrite<'_>| RrSetReplacement {
        expect: found.rrset(),
        values: wanted.iter().map(|record| record.content.clone()).sorted().collect(),
        ttl: wanted
            .iter()
            .chain(&found.records)
            .find_map(|record| record.attributes.ttl)
            .unwrap_or(DEFAULT_TTL),
    };
    let steps = writes.iter().map(step).collect_vec();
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

    let published = if adapter.needs_publication(zone) { adapter.publish(zone).await } else { Ok(()) };
    results.into_iter().map(|result| result.and_then(|()| published.clone())).collect()
}

/// The steps from the current records to the wanted ones. A record is changed rather than replaced.
fn changes(current: &[Record], wanted: &[Record]) -> Vec<RecordChange> {
    let find = |records: &[Record], other: &Record| {
        records.iter().find(|record| record.content == other.content).cloned()
    };
    let staying = current.iter().filter_map(|record| Some(EitherOrBoth::Both(record, find(wanted, record)?)));
    let unwanted = current.iter().filter(|record| find(wanted, record).is_none());
    let missing = wanted.iter().filter(|record| find(current, record).is_none()).cloned();

    let change = |pair: EitherOrBoth<&Record, Record>| match pair {
        EitherOrBoth::Left(record) => Some(RecordChange::Delete { record: record.clone() }),
        EitherOrBoth::Right(Record { key, content, attributes, .. }) => {
            Some(RecordChange::Create { key, content, attributes })
        }
        EitherOrBoth::Both(record, wanted) => {
            let attributes = with_defaults(wanted.attributes).drift_from(&record.attributes);
            let content = Some(wanted.content).filter(|content| *content != record.content);
            (content.is_some() || !attributes.is_empty()).then(|| RecordChange::Update {
                record: record.clone(),
                content,
                attributes,
            })
        }
    };
    staying.chain(unwanted.zip_longest(missing)).filter_map(change).collect()
}

/// The attributes of a record that was read, in which a missing comment means an empty one.
fn with_defaults(attributes: RecordAttributes) -> RecordAttributes {
    RecordAttributes {
        comment: Some(attributes.comment.unwrap_or_default()),
        tags: Some(attributes.tags.unwrap_or_default()),
        ..attributes
    }
}
