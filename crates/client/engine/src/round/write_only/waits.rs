//! Says when the next request for a record of a write-only provider may go out. [`decide_wait`]
//! takes the latest end of three waits:
//!
//! | wait | starts with | ends |
//! |---|---|---|
//! | requested | a reply that names a time | at that time |
//! | minimum interval | any request for the record | after the provider's interval |
//! | pause (`pauses.rs`) | a failed request | as its `FailureKind` says, or with a new address |
//!
//! Two pauses outlast a new address: that after a final refusal, which has no end, and that of a
//! new record after the failure of another one.

use crate::round::write_only::account::other_family;
use crate::round::write_only::pass::{PushPass, PushTarget};
use crate::round::write_only::pauses::find_pause;
use dynflare_core::failure::suspension::Suspension;
use dynflare_core::failure::suspension::waits::{Wait, WaitFacts, WaitPeriod, decide_wait};
use dynflare_core::saved_state::SavedState;
use dynflare_core::whole_seconds;

/// Why and until when the values of a record must wait. `None` if they may be sent now.
pub(super) fn find_wait(target: &PushTarget) -> Option<Wait> {
    let PushTarget { account, record, values, .. } = target;
    let state = account.state();
    let requested = state.suspensions.requested(account.name, record.name(), account.now());
    let pause = find_pause(target, &state);

    decide_wait(&WaitFacts {
        values,
        requested: requested.and_then(Suspension::period),
        minimum_interval: minimum_interval(target, &state),
        failure: pause.as_ref().map(|pause| &pause.attempt),
        now: account.now(),
    })
}

/// The provider's minimum interval. It starts with the last request for the record, or for its name
/// if one request can contain both families.
pub(super) fn minimum_interval(target: &PushTarget, state: &SavedState) -> Option<WaitPeriod> {
    let PushTarget { account, key, .. } = target;
    let mut last = state.last_push(key).map(|push| push.at);
    if account.joins_families()
        && let Some((_, other)) = other_family(key)
    {
        last = last.max(state.last_push(&other).map(|push| push.at));
    }

    // If the time is in the future, the clock was set back, and the interval is unknown.
    let start = last.filter(|last| *last <= account.now())?;
    Some(WaitPeriod { start, length: whole_seconds(account.adapter.limits().cooldown) })
}

/// Adds its wait to the event of each failed record.
pub(super) fn add_to_events(pass: &mut PushPass) {
    let is_saved = pass.account.round().state.is_usable();
    for target in &pass.input.targets {
        let Some(event) = pass.events.get_mut(&target.record) else { continue };
        let has_failed = event.outcome.fault().is_some() && !event.write.is_superseded;

        // The next run only knows a new wait if the state is saved. A held record has an old one.
        if has_failed && (is_saved || event.retry.was_held) {
            event.retry.wait = find_wait(&PushTarget::new(pass.account, target));
        }
    }
}
