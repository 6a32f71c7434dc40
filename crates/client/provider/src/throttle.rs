//! Slows down the requests of a credential after a provider has refused one without saying how long
//! to wait.
//!
//! Most providers do not document their limits. After such a refusal, requests are sent with a gap
//! that doubles with further refusals and shrinks with successes. A provider that keeps refusing is
//! probably down, so the throttle gives up.

use dynflare_core::pacing::MonotonicTime;
use dynflare_net::RequestEffect;
use std::time::Duration;

/// The gap after the first refusal. Writes never get a shorter one, because a refused write can be
/// unclear.
const FIRST_GAP: Duration = Duration::from_secs(1);
const MAX_GAP: Duration = Duration::from_secs(8);
/// A shorter gap ends the throttling.
const MIN_GAP: Duration = Duration::from_millis(250);

/// After this number of successes, a gap of at most [`FIRST_GAP`] is halved.
const SUCCESSES_TO_HALVE: usize = 16;

/// The throttle gives up after this number of refused requests in a row, of refused writes in a
/// row, or of unclear writes in all.
const MAX_REFUSALS: usize = 4;

/// The additional wait of reads. It lets a write go first, which must soon follow the read that it
/// is based on.
const READ_DELAY: Duration = Duration::from_millis(10);

/// The throttling ends after this time without a request, so that a later round starts at full
/// speed.
const IDLE_TIME: Duration = Duration::from_secs(60);

/// The pace of one credential. By default, it delays nothing.
#[derive(Default)]
pub(super) struct Throttle {
    slowdown: Option<Slowdown>,
    epoch: ThrottleEpoch,
    last_success: Option<MonotonicTime>,
    /// Includes the refusals that do not count because their requests were sent together.
    refusals_since_success: usize,
}

/// Changes with each counted refusal. Requests that were sent together are refused together, and
/// only count once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ThrottleEpoch(u64);

/// A request that the provider has refused.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RefusedRequest {
    Read,
    /// A write that had no effect.
    Write,
    /// A write that may have taken effect.
    UnclearWrite,
}

impl RefusedRequest {
    pub(super) fn without_effect(effect: RequestEffect) -> Self {
        match effect {
            RequestEffect::Read => Self::Read,
            RequestEffect::Write => Self::Write,
        }
    }
}

/// What follows a refusal.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ThrottleDecision {
    Continue,
    GiveUp,
}

#[derive(Default)]
struct Slowdown {
    gap: Duration,
    /// When a request was last sent or answered.
    last_activity: MonotonicTime,
    /// The successes since the gap last changed.
    successes: usize,
    refusals_in_a_row: usize,
    /// Only a successful write resets this, because a provider may refuse nothing but writes.
    refused_writes_in_a_row: usize,
    unclear_writes: usize,
}

impl Throttle {
    /// How long a request must wait before it asks again; `None` if it may be sent.
    pub(super) fn wait(&mut self, effect: RequestEffect, now: MonotonicTime) -> Option<Duration> {
        let slowdown = self.slowdown.as_ref()?;
        if now.since(slowdown.last_activity) >= IDLE_TIME {
            self.slowdown = None;
            return None;
        }

        let gap = match effect {
            RequestEffect::Read => slowdown.gap + READ_DELAY,
            RequestEffect::Write => slowdown.gap.max(FIRST_GAP),
        };
        let due = slowdown.last_activity + gap;

        // Meanwhile, the gap may shrink or the throttle may give up.
        if due > now { Some(now.until(due).min(FIRST_GAP)) } else { None }
    }

    /// Notes a request that is sent now.
    pub(super) fn note_sent(&mut self, now: MonotonicTime) -> ThrottleEpoch {
        if let Some(slowdown) = &mut self.slowdown {
            slowdown.last_activity = now;
        }
        self.epoch
    }

    /// Notes that the provider has processed a request that was sent in this epoch.
    pub(super) fn note_success(
        &mut self,
        effect: RequestEffect,
        sent: ThrottleEpoch,
        now: MonotonicTime,
    ) {
        self.last_success = Some(now);
        self.refusals_since_success = 0;

        let Some(slowdown) = &mut self.slowdown else { return };
        slowdown.last_activity = now;
        if effect == RequestEffect::Write {
            slowdown.refused_writes_in_a_row = 0;
        }
        if sent != self.epoch {
            return;
        }

        slowdown.refusals_in_a_row = 0;
        slowdown.shrink();
        if slowdown.gap < MIN_GAP {
            self.slowdown = None;
        }
    }

    /// Whether the provider has processed a request lately, and has since refused only one request.
    /// That request is attempted up to [`MAX_REFUSALS`] times.
    pub(super) fn is_single_fault(&self, now: MonotonicTime) -> bool {
        self.refusals_since_success <= MAX_REFUSALS
            && self.last_success.is_some_and(|success| now.since(success) < IDLE_TIME)
    }

    /// Notes that the provider has refused a request that was sent in this epoch.
    pub(super) fn note_refusal(
        &mut self,
        request: RefusedRequest,
        sent: ThrottleEpoch,
        now: MonotonicTime,
    ) -> ThrottleDecision {
        self.refusals_since_success += 1;
        let is_counted = sent == self.epoch;
        if is_counted {
            self.epoch.0 += 1;
            self.slowdown.get_or_insert_default().grow();
        }

        let Some(slowdown) = &mut self.slowdown else { return ThrottleDecision::Continue };
        slowdown.last_activity = now;
        // Each refused write counts, even if it was sent with others.
        if request != RefusedRequest::Read {
            slowdown.refused_writes_in_a_row += 1;
        }
        if request == RefusedRequest::UnclearWrite {
            slowdown.unclear_writes += 1;
        }

        if !slowdown.has_too_many_refusals() {
            return ThrottleDecision::Continue;
        }
        self.slowdown = None;
        ThrottleDecision::GiveUp
    }
}

impl Slowdown {
    fn has_too_many_refusals(&self) -> bool {
        let counts = [self.refusals_in_a_row, self.refused_writes_in_a_row, self.unclear_writes];
        counts.iter().any(|count| *count >= MAX_REFUSALS)
    }

    fn grow(&mut self) {
        self.gap = (self.gap * 2).clamp(FIRST_GAP, MAX_GAP);
        self.successes = 0;
        self.refusals_in_a_row += 1;
    }

    /// Returns quickly to [`FIRST_GAP`], and slowly tries shorter gaps.
    fn shrink(&mut self) {
        if self.gap > FIRST_GAP {
            self.gap = (self.gap * 3 / 4).max(FIRST_GAP);
            return;
        }

        self.successes += 1;
        if self.successes == SUCCESSES_TO_HALVE {
            self.gap /= 2;
            self.successes = 0;
        }
    }
}
