//! Sends updates in an order in which a failure costs little: failed records last, and otherwise
//! first the records that have worked, and first IPv4.
//!
//! An outage or a refusal of the credentials ends the requests of a round, so it must come as late
//! as possible. Failed records take turns, because one of them may always fail.

use crate::round::IndexedRecordEvents;
use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::write_only::{PendingPush, other_family};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::push::{
    PushFamilyScope, PushLimits, PushOutcome, PushUpdate, PushUpdateError,
};
use std::collections::{BTreeMap, BTreeSet};

/// The response to one update.
pub(super) type PushResult = Result<PushOutcome, PushUpdateError>;

/// The position of the updates that share a request. `None` and `false` come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    last_failure: Option<u64>,
    has_new_record: bool,
    has_only_new_records: bool,
    has_only_ipv6: bool,
}

impl ZoneReconciler<'_> {
    /// Removes the retries that would share a request with a record that was not refused. Returns
    /// their events.
    pub(super) fn postpone_retries(&self, pushes: &mut Vec<PendingPush>) -> IndexedRecordEvents {
        let PushLimits { per_call, cooldown, .. } = self.push().limits();
        if per_call == PushFamilyScope::OneFamily || cooldown.is_zero() {
            return IndexedRecordEvents::new();
        }

        let state = self.state();
        let may_be_refused = |push: &PendingPush| {
            let is_new = self.is_new(&self.account_rrset_key(&push.step.key), &state);
            let failure = push.last_failure.as_ref();
            failure.is_some_and(|last| last.is_known_refusal() || (is_new && !last.is_outage()))
        };
        let unrefused = pushes.iter().filter(|push| !may_be_refused(push));
        let names: BTreeSet<_> = unrefused.map(|push| push.step.key.name.clone()).collect();

        let postponed: Vec<PendingPush> = pushes
            .extract_if(.., |push| may_be_refused(push) && names.contains(&push.step.key.name))
            .collect();
        drop(state);

        let event = |push: &PendingPush| self.held_event(push.index, &push.step.values, None);
        postponed.iter().map(|push| (push.index, event(push))).collect()
    }

    /// Sends the updates, and returns the result of each. A `blocked` record keeps its previous
    /// value.
    pub(super) async fn send(
        &self,
        pushes: &[PendingPush],
        blocked: &BTreeSet<RrSetKey>,
    ) -> Vec<PushResult> {
        let mut results = BTreeMap::new();
        let mut ended: Option<PushUpdateError> = None;
        let mut earlier: BTreeMap<&RrSetKey, &Vec<String>> = BTreeMap::new();
        for positions in self.batches(pushes).into_values() {
            let mut updates = Vec::new();
            for push in positions.iter().map(|position| &pushes[*position]) {
                let mut update = self.update_of(push, blocked);
                // The state does not know yet what an earlier batch has sent for the other family.
                if let Some(values) =
                    other_family(&update.key).and_then(|(_, other)| earlier.get(&other))
                {
                    update.other_family_values.clone_from(values);
                }
                updates.push(update);
            }
            earlier.extend(
                positions
                    .iter()
                    .map(|position| (&pushes[*position].step.key, &pushes[*position].step.values)),
            );

            let batch = match &ended {
                Some(error) => vec![Err(error.clone()); updates.len()],
                None => self.send_batch(&updates).await,
            };

            ended = ended.or_else(|| {
                batch.iter().find_map(|result| result.as_ref().err()?.for_remaining_updates())
            });
            results.extend(positions.into_iter().zip(batch));
        }
        results.into_values().collect()
    }

    /// The positions of the updates by rank. Both families of a name share a request if the
    /// provider allows that. If only one of them is new, they only do so because a second request
    /// would come too soon.
    fn batches(&self, pushes: &[PendingPush]) -> BTreeMap<Rank, Vec<usize>> {
        let state = self.state();
        let key = |position: &usize| &pushes[*position].step.key;
        let is_new = |position: &usize| self.is_new(&self.account_rrset_key(key(position)), &state);

        let PushLimits { per_call, cooldown, .. } = self.push().limits();
        let mut requests: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for position in 0..pushes.len() {
            let RrSetKey { name, rtype } = key(&position);
            let rtype = (per_call == PushFamilyScope::OneFamily).then_some(rtype);
            let is_separate = cooldown.is_zero() && is_new(&position);
            requests.entry((name, rtype, is_separate)).or_default().push(position);
        }

        let mut batches: BTreeMap<Rank, Vec<usize>> = BTreeMap::new();
        for positions in requests.into_values() {
            let failed_at = |position: &usize| Some(pushes[*position].last_attempt()?.at);
            let rank = Rank {
                last_failure: positions.iter().map(failed_at).min().flatten(),
                has_new_record: positions.iter().any(is_new),
                has_only_new_records: positions.iter().all(is_new),
                has_only_ipv6: positions
                    .iter()
                    .all(|position| key(position).rtype == RecordType::Aaaa),
            };
            batches.entry(rank).or_default().extend(positions);
        }

        for positions in batches.values_mut() {
            positions.sort_unstable();
        }
        batches
    }

    fn update_of(
        &self,
        PendingPush { index, step, .. }: &PendingPush,
        blocked: &BTreeSet<RrSetKey>,
    ) -> PushUpdate {
        let other_values = |(_, key): (_, RrSetKey)| {
            let record_key = self.account_rrset_key(&key);
            let state = self.state();
            let known = if blocked.contains(&key) {
                state.published(&record_key)
            } else {
                self.accepted_values(&state, &record_key)
            };
            known.map(<[String]>::to_vec)
        };

        PushUpdate {
            zone: self.context.round.records[*index].zone.clone(),
            key: step.key.clone(),
            values: step.values.clone(),
            other_family_values: other_family(&step.key).and_then(other_values).unwrap_or_default(),
        }
    }

    async fn send_batch(&self, updates: &[PushUpdate]) -> Vec<PushResult> {
        let (mut results, rest) = match self.write(async { self.push().push(updates).await }).await
        {
            Ok(results) => {
                (results, PushUpdateError::unconfirmed("the result of this change is unknown"))
            }
            Err(fault) if fault.class == FaultClass::Unconfirmed => {
                (Vec::new(), PushUpdateError::retryable(fault))
            }
            // The permission had ended before the first request.
            Err(fault) => (Vec::new(), PushUpdateError::unsent(fault)),
        };
        results.resize(updates.len(), Err(rest));
        results
    }
}
