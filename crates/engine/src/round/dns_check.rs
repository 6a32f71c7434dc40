//! Checks whether the name servers still return the values that were sent to a write-only provider. Another client may
//! have updated the same name.

use super::isolated_tasks;
use super::reconcile::{RecordTarget, ZoneReconciler};
use super::zone::IndexedRecordEvents;
use crate::event::{ExistingValues, KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::decision;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

/// The time limit for all answers. If the round took a second longer, the provider would count as slow.
pub(super) const LIMIT: Duration = Duration::from_millis(900);

/// How many records are looked up at the same time, because the resolvers of home routers are slow.
pub(super) const MAX_LOOKUPS: usize = 8;

impl ZoneReconciler<'_> {
    /// Asks the name servers for the unchanged records, and sends the values again if they return others. Without an
    /// answer, nothing is sent.
    pub(super) async fn check_dns(&self, mut events: IndexedRecordEvents) -> IndexedRecordEvents {
        let Some(name_servers) = &self.context.round.name_servers else {
            // The last update is assumed to be in effect.
            for (_, event) in &mut events {
                if let RecordOutcome::Unchanged(values) = &event.outcome {
                    event.existing.get_or_insert_with(|| ExistingValues {
                        values: values.clone(),
                        ..ExistingValues::default()
                    });
                }
            }
            return events;
        };
        let unchecked =
            events.iter().enumerate().filter(|(_, (index, event))| self.is_unchecked(*index, event));
        let (permits, deadline) = (Arc::new(Semaphore::new(MAX_LOOKUPS)), Instant::now() + LIMIT);
        let lookups = unchecked.filter_map(|(position, (_, event))| {
            let (name_servers, permits) = (name_servers.clone(), Arc::clone(&permits));
            let desired = event.desired.clone()?;
            let lookup = async move {
                let _permit = timeout_at(deadline, permits.acquire()).await.ok()?;
                name_servers.look_up(&desired.key, &desired.values, deadline).await
            };
            Some((position, lookup))
        });
        let answers = isolated_tasks::run_all(lookups.collect::<Vec<_>>()).await;
        let mut in_dns = BTreeMap::new();
        let mut targets = Vec::new();
        for (position, answer) in answers {
            let (index, event) = &events[position];
            let (Ok(Some(rrset)), Some(desired)) = (answer, event.desired.clone()) else { continue };
            if self.context.round.mode.writes() {
                self.state().note_rrset_in_dns(&self.account_rrset_key(&rrset.key), &rrset);
            }
            in_dns.insert(rrset.key.clone(), rrset);
            targets.push(RecordTarget { index: *index, desired, absent: None });
        }
        if targets.is_empty() {
            return events;
        }
        let reconciler = ZoneReconciler { in_dns, ..*self };
        let checked = reconciler.reconcile_push(targets, &BTreeSet::new()).await;
        let mut checked: BTreeMap<usize, RecordEvent> = checked.into_iter().collect();
        for (index, event) in &mut events {
            if let Some(checked) = checked.remove(index) {
                let RecordEvent { detections, desired, .. } = event.clone();
                let is_unchanged = matches!(checked.outcome, RecordOutcome::Unchanged(_));
                // The next check is due after the audit interval.
                let knowledge_origin =
                    if is_unchanged { KnowledgeOrigin::Provider } else { checked.knowledge_origin };
                let in_dns = reconciler.in_dns.get(&event.key);
                let existing = in_dns.map(|set| ExistingValues {
                    values: set.values.clone(),
                    is_proxied: false,
                    ttl: set.ttl,
                });
                *event = RecordEvent { detections, desired, existing, knowledge_origin, ..checked };
            }
        }
        events
    }

    /// Whether the name servers can show that another client has updated a record.
    fn is_unchecked(&self, index: usize, event: &RecordEvent) -> bool {
        let RecordOutcome::Unchanged(values) = &event.outcome else { return false };
        let round = &self.context.round;
        let written = self.state().last_written(&self.account_rrset_key(&event.key));
        self.context.push_adapter(self.adapter).is_some_and(|adapter| adapter.is_in_dns(&event.key.name))
            && round.records[index].up_to_date_rrset.is_none()
            && event.knowledge_origin == KnowledgeOrigin::EarlierRound
            && !values.is_empty()
            && decision::is_published(written, 0, round.now)
    }
}
