//! Sorts the records into groups, and updates each group in a task of its own. The kind of its
//! adapter decides whether `readable.rs` or `write_only.rs` does that.

use crate::event::RecordEvent;
use crate::round::context::RoundContext;
use crate::round::desired::absence::{skip_unneeded, skip_unread_aliases};
use crate::round::dns::failing::look_at_failing;
use crate::round::isolation::isolate;
use crate::round::readable::zone::ReadableAdapter;
use crate::round::readable::zone_lookup::{explain_wrong_zone, saved_zone};
use crate::round::record::{RecordEvents, RoundRecord, events_of, oldest_first};
use crate::round::shared::refused_ipv6::note_refused_ipv6;
use crate::round::{readable, write_only};
use dynflare_core::name::DomainName;
use dynflare_provider::Adapter;
use dynflare_provider::push::PushFamilyScope;
use std::collections::BTreeMap;
use std::iter::successors;
use std::sync::Arc;
use tokio::task::JoinSet;

/// Records that are processed together: those of one zone, of an account whose zones must be looked
/// up, or of a write-only account.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct RecordGroup {
    adapter_key: String,
    zone: Option<DomainName>,
}

type RecordGroups<'a> = BTreeMap<RecordGroup, Vec<RoundRecord<'a>>>;

/// Starts a task for each group. It returns the events by the index of their record.
pub(super) fn spawn_groups(context: &Arc<RoundContext>) -> JoinSet<BTreeMap<usize, RecordEvent>> {
    context.note(|state| state.prune_zones(context.round.now));

    let mut groups = RecordGroups::new();
    for record in RoundRecord::all(context) {
        groups.entry(RecordGroup::of(record)).or_default().push(record);
    }
    let groups = join_zones_with_proxy(groups);
    announce_zone_lookups(context, &groups);

    let mut tasks = JoinSet::new();
    for (group, records) in oldest_first(groups) {
        // A task cannot borrow the context, so it creates its own handles.
        let indices = records.iter().map(|record| record.index).collect();
        tasks.spawn(group.run(Arc::clone(context), indices));
    }
    tasks
}

/// Moves each record without a zone to the group of the zone that others name for its domain.
///
/// At a provider with a proxy, the verdict about a new site depends on what the round does with the
/// rest of its zone. In two groups, that would be a race.
fn join_zones_with_proxy(groups: RecordGroups) -> RecordGroups {
    let (mut joined, without_zone): (RecordGroups, RecordGroups) =
        groups.into_iter().partition(|(group, _)| group.zone.is_some());

    for (group, records) in without_zone {
        let adapter = ReadableAdapter::of(records[0].context, &group.adapter_key);
        if !adapter.is_some_and(ReadableAdapter::has_proxy) {
            joined.insert(group, records);
            continue;
        }

        for record in records {
            let domains = successors(Some(record.name().clone()), DomainName::parent);
            let mut candidates =
                domains.map(|domain| RecordGroup { zone: Some(domain), ..group.clone() });
            let closest = candidates.find(|candidate| joined.contains_key(candidate));
            joined.entry(closest.unwrap_or_else(|| group.clone())).or_default().push(record);
        }
    }
    joined
}

/// Tells the adapters how many zones they must look up by name.
fn announce_zone_lookups(context: &RoundContext, groups: &RecordGroups) {
    let mut lookups: BTreeMap<&str, usize> = BTreeMap::new();
    for (group, records) in groups {
        let by_name = records.iter().find(|one| one.zone.is_some() && one.zone_id.is_none());
        if by_name.is_some_and(|record| saved_zone(*record).is_none()) {
            *lookups.entry(&group.adapter_key).or_default() += 1;
        }
    }

    for (key, count) in lookups {
        if let Adapter::Records(adapter) = context.adapter(key) {
            adapter.expect_zone_lookups(count);
        }
    }
}

impl RecordGroup {
    fn of(record: RoundRecord) -> Self {
        let mut adapter_key = record.adapter_key();
        let Some(limits) = record.round().push_limits(&record) else {
            return Self { adapter_key, zone: record.zone.clone() };
        };

        // Both address families of a name need the same adapter, even if they use different
        // uplinks.
        if limits.per_call != PushFamilyScope::OneFamily
            && let Some(first) = RoundRecord::first(record.context, &record.account, record.name())
        {
            adapter_key = first.adapter_key();
        }
        // One call can contain names of several zones.
        Self { adapter_key, zone: None }
    }

    async fn run(
        self,
        context: Arc<RoundContext>,
        indices: Vec<usize>,
    ) -> BTreeMap<usize, RecordEvent> {
        let records: Vec<_> =
            indices.into_iter().map(|index| RoundRecord { context: &context, index }).collect();

        let events = match isolate(self.update(&records)).await {
            Ok(events) => events,
            Err(panic) => events_of(&records, |record| record.aborted_event(&panic)),
        };

        // `collect` would hold all events twice.
        let mut by_index = BTreeMap::new();
        by_index.extend(events.into_iter().map(|(record, event)| (record.index, event)));
        by_index
    }

    /// Errors are reported as events of the affected records.
    async fn update<'a>(&self, records: &[RoundRecord<'a>]) -> RecordEvents<'a> {
        let mut events = match records[0].context.adapter(&self.adapter_key) {
            Adapter::Records(adapter) => {
                readable::update(ReadableAdapter::Records(&**adapter), records).await
            }
            Adapter::RrSets(adapter) => {
                readable::update(ReadableAdapter::RrSets(&**adapter), records).await
            }
            Adapter::Push(adapter) => write_only::update(&**adapter, records).await,
        };

        skip_unneeded(&mut events).await;
        skip_unread_aliases(&mut events);
        note_refused_ipv6(&mut events);
        Box::pin(look_at_failing(&mut events)).await;
        if let Some(zone) = &self.zone {
            explain_wrong_zone(zone, &mut events).await;
        }
        events
    }
}
