//! Limits the updates of a single run that cannot save its state. Each further run would send the
//! same again, and providers ban users for that.

use crate::event::{RecordEvent, RecordOutcome, RepeatObstacle};
use crate::round::IndexedRecordEvents;
use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::write_only::{PendingPush, from_saved_state};
use dynflare_core::plan::RefreshState;
use std::collections::BTreeSet;

impl ZoneReconciler<'_> {
    /// Removes the updates whose values were accepted before, or are in DNS. Returns the events of
    /// their records. Another address in DNS is always replaced, because the state cannot know
    /// whether an earlier run has sent it.
    pub(super) async fn drop_repeats(&self, pushes: &mut Vec<PendingPush>) -> IndexedRecordEvents {
        let in_dns = self.find_in_dns(pushes).await;
        let is_repeat = |push: &mut PendingPush| {
            let answer = self.repeats.in_dns.get(&push.step.key);
            let has_other_address = answer.is_some_and(|answer| !answer.values.is_empty());
            let is_needless = push.step.reason.can_wait() || in_dns.contains(&push.index);
            is_needless && !has_other_address && !self.may_expire(push)
        };

        let mut events = IndexedRecordEvents::new();
        for PendingPush { index, step, previous, .. } in pushes.extract_if(.., is_repeat) {
            let record_key = self.account_rrset_key(&step.key);
            self.state().note_push_not_sent(&record_key, previous);

            let mut repeat_obstacle = Some(RepeatObstacle::UnsavedState);
            if in_dns.contains(&index) {
                // An update of the other family may have to include these values.
                let fingerprint = self.fingerprint();
                self.state().note_accepted_push(
                    &record_key,
                    &step.values,
                    self.context.round.now,
                    fingerprint,
                );
                repeat_obstacle = None;
            }

            let event = from_saved_state(self.event(index, RecordOutcome::Unchanged(step.values)));
            events.insert(index, RecordEvent { repeat_obstacle, ..event });
        }
        events
    }

    /// Whether the provider may delete the name unless it gets this update.
    fn may_expire(&self, push: &PendingPush) -> bool {
        let round = &self.context.round;
        round.refresh_state(&round.records[push.index], &self.state()) == RefreshState::Due
    }

    /// The records for which a name server returns values that the state does not know as accepted.
    async fn find_in_dns(&self, pushes: &[PendingPush]) -> BTreeSet<usize> {
        let round = &self.context.round;

        let mut records = Vec::new();
        for push @ PendingPush { index, step, .. } in pushes {
            let can_be_dropped =
                !step.values.is_empty() && !step.reason.can_wait() && !self.may_expire(push);
            if can_be_dropped && round.dns_view(*index).is_ok() {
                records.push((*index, step.values.as_slice()));
            }
        }
        round.find_in_dns(&records).await.into_keys().collect()
    }
}
