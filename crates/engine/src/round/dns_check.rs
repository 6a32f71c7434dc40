//! Checks whether the name servers still return the values that were sent to a write-only provider. Another client may
//! have updated the same name.

use super::IndexedRecordEvents;
use super::isolation::run_all;
use super::reconcile::{RecordTarget, ZoneReconciler};
use crate::event::{ExistingValues, KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::decision;
use dynflare_core::fault::Fault;
use dynflare_provider::Adapter;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

/// The time limit for all answers. If the round took a second longer, the provider would count as slow.
pub(super) const LIMIT: Duration = Duration::from_millis(900);

/// How many records are looked up at the same time, because the resolvers of home routers are slow.
const MAX_LOOKUPS: usize = 8;

/// Runs lookups at the name servers, and returns their answers. None starts after the deadline.
pub(super) async fn run_lookups<K: Ord, T>(
    lookups: Vec<(K, impl Future<Output = Option<T>>)>,
    deadline: Instant,
) -> BTreeMap<K, T> {
    let permits = &Semaphore::new(MAX_LOOKUPS);
    let limit = |lookup| async move {
        let _permit = timeout_at(deadline, permits.acquire()).await.ok()?;
        lookup.await
    };
    answers(run_all(lookups.into_iter().map(|(key, lookup)| (key, limit(lookup))).collect()).await)
}

/// The results of the lookups that have found something.
pub(super) fn answers<K: Ord, T>(results: Vec<(K, Result<Option<T>, Fault>)>) -> BTreeMap<K, T> {
    results.into_iter().filter_map(|(key, result)| Some((key, result.ok()??))).collect()
}

impl ZoneReconciler<'_> {
    /// Asks the name servers for the unchanged records, and sends the values again if they return others. Without an
    /// answer, nothing is sent.
    pub(super) async fn check_dns(&self, mut events: IndexedRecordEvents) -> IndexedRecordEvents {
        let Some(name_servers) = &self.context.round.name_servers else {
            // The last update is assumed to be in effect.
            for event in events.values_mut() {
                if let (RecordOutcome::Unchanged(values), None) = (&event.outcome, &event.existing) {
                    event.existing = Some(ExistingValues { values: values.clone(), ..Default::default() });
                }
            }
            return events;
        };

        let deadline = Instant::now() + LIMIT;
        let unchecked = events.iter().filter(|(index, event)| self.is_unchecked(**index, event));
        let lookups = unchecked.filter_map(|(index, event)| {
            let desired = event.desired.as_ref()?;
            Some((*index, name_servers.look_up(&desired.key, &desired.values, deadline)))
        });

        let mut in_dns = BTreeMap::new();
        let mut targets = Vec::new();
        for (index, rrset) in run_lookups(lookups.collect(), deadline).await {
            let Some(desired) = events[&index].desired.clone() else { continue };
            self.context.note(|state| state.note_rrset_in_dns(&self.account_rrset_key(&rrset.key), &rrset));
            in_dns.insert(rrset.key.clone(), rrset);
            targets.push(RecordTarget { index, desired, absent: None });
        }
        if targets.is_empty() {
            return events;
        }

        let reconciler = ZoneReconciler { in_dns, ..*self };
        for (index, mut checked) in reconciler.reconcile_push(targets, &BTreeSet::new()).await {
            if let RecordOutcome::Unchanged(_) = checked.outcome {
                // The next check is due after the audit interval.
                checked.knowledge_origin = KnowledgeOrigin::Provider;
            }
            let set = &reconciler.in_dns[&checked.key];
            let existing =
                Some(ExistingValues { values: set.values.clone(), is_proxied: false, ttl: set.ttl });
            let RecordEvent { detections, desired, .. } = events[&index].clone();
            events.insert(index, RecordEvent { detections, desired, existing, ..checked });
        }
        events
    }

    /// Whether the name servers can show that another client has updated a record.
    fn is_unchecked(&self, index: usize, event: &RecordEvent) -> bool {
        let RecordOutcome::Unchanged(values) = &event.outcome else { return false };
        let round = &self.context.round;
        let written = self.state().last_written(&self.account_rrset_key(&event.key));
        matches!(self.adapter, Adapter::Push(adapter) if adapter.is_in_dns(&event.key.name))
            && (round.records[index].up_to_date_rrset.is_none()
                || self.context.differs_in_dns.contains(&index))
            && event.knowledge_origin == KnowledgeOrigin::EarlierRound
            && !values.is_empty()
            && decision::is_published(written, 0, round.now)
    }
}
