//! A cron job with a read-only or full disk cannot save what it has sent. Each further run would
//! send the same update again, and write-only providers ban users for that.
//!
//! This module limits the updates of a single run that cannot save its state.
//!
//! With `confirm=false`, such a run sends nothing if the address returns to the saved one.
//!
//! A record with `refresh_after`, or at a provider that deletes unused hostnames, is still sent in
//! every run, so that it does not expire.

use crate::event::RepeatObstacle;
use crate::round::dns::look::look_once_at;
use crate::round::write_only::pass::{PendingPush, PushPass, PushTarget, from_saved_state};

/// Finishes the updates whose values were accepted before, or are in DNS. Another address in DNS is
/// replaced, because the state cannot know whether an earlier run has sent it. That must not
/// restore an outdated address of the other family.
pub(super) async fn drop_repeats(pass: &mut PushPass<'_, '_>) {
    let account = pass.account;

    let mut to_look_up = Vec::new();
    for PendingPush { target, step, .. } in &pass.due {
        let has_new_values = !step.values.is_empty() && !step.reason.can_wait();
        if has_new_values && !may_expire(target) && target.record.dns_view().is_ok() {
            to_look_up.push((target.record, step.values.as_slice()));
        }
    }
    let looks = look_once_at(&to_look_up).await;

    for push in std::mem::take(&mut pass.due) {
        let mut answers = looks.get(&push.target.record).into_iter().flatten().flatten();
        let is_in_dns = answers.any(|answer| answer.contains_all(&push.step.values));
        let is_needless = push.step.reason.can_wait() || is_in_dns;
        let has_other_address = pass
            .input
            .in_dns
            .get(&push.target.record)
            .is_some_and(|answer| !answer.values.is_empty());
        let is_repair =
            has_other_address && !pass.input.with_unconfirmed_family.contains(&push.target.record);
        if !is_needless || is_repair || may_expire(&push.target) {
            pass.due.push(push);
            continue;
        }

        let mut event = from_saved_state(push.target.unchanged_event());
        let mut state = account.state();
        state.note_push_not_sent(&push.target.key, push.previous);
        if is_in_dns {
            // An update of the other family may have to include these values.
            let fingerprint = account.fingerprint(None);
            state.note_accepted_push(
                &push.target.key,
                &push.step.values,
                account.now(),
                fingerprint,
            );
        } else {
            event.provider.note_repeat_obstacle(RepeatObstacle::UnsavedState);
        }
        pass.events.insert(push.target.record, event);
    }
}

/// Whether the provider may delete the name unless it gets this update.
fn may_expire(PushTarget { record, .. }: &PushTarget) -> bool {
    record.round().is_refresh_due(record, &record.state())
}
