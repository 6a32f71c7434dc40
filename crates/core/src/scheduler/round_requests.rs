//! Requests for rounds outside the regular schedule. They are combined and limited in rate.

use crate::pacing::{Debounce, MonotonicTime, TokenBucket};
use crate::scheduler::events::RoundCause;
use crate::scheduler::timing::{INTERFACE_LIMIT, INTERFACE_QUIET, ROUND_BURST, ROUND_INTERVAL};

/// The pending requests, and when the next round can start.
#[derive(Debug)]
pub(super) struct RoundRequests {
    /// The most important reason among the requests.
    cause: Option<RoundCause>,
    /// When the first request was made, before rate limiting.
    requested: Option<MonotonicTime>,
    interfaces: Debounce,
    bucket: TokenBucket,
    /// Whether the requested round neither needs nor uses a token.
    is_exempt: bool,
}

impl RoundRequests {
    pub(super) fn new() -> Self {
        Self {
            cause: None,
            requested: None,
            interfaces: Debounce::new(INTERFACE_QUIET, INTERFACE_LIMIT),
            bucket: TokenBucket::new(ROUND_BURST, ROUND_INTERVAL),
            is_exempt: false,
        }
    }

    /// Requests a round. Interface changes occur in several steps, so their requests are delayed to
    /// combine them.
    pub(super) fn ask(&mut self, cause: RoundCause, now: MonotonicTime) {
        if cause == RoundCause::Interfaces {
            self.interfaces.note(now);
        } else {
            self.requested.get_or_insert(now);
        }
        self.cause = self.cause.max(Some(cause));
    }

    /// Lets the requested round start at once, and leaves the tokens for other requests.
    pub(super) fn exempt_from_limit(&mut self) {
        self.is_exempt = true;
    }

    /// When a requested round can start.
    pub(super) fn due(&self) -> Option<MonotonicTime> {
        let first = [self.requested, self.interfaces.due()].into_iter().flatten().min()?;
        // A request by the user is not delayed, and neither is the first round of a new writer.
        let is_urgent = matches!(self.cause, Some(RoundCause::Kick | RoundCause::WriterChanged));
        Some(if is_urgent || self.is_exempt { first } else { first.max(self.bucket.ready()) })
    }

    /// When a requested round can start, and its reason.
    pub(super) fn next_round(&self) -> Option<(MonotonicTime, RoundCause)> {
        self.due().zip(self.cause)
    }

    /// Whether a requested round can start now.
    pub(super) fn is_due(&self, now: MonotonicTime) -> bool {
        self.due().is_some_and(|due| due <= now)
    }

    /// Starts a requested round and removes all requests.
    pub(super) fn start_due_round(&mut self, now: MonotonicTime) -> Option<RoundCause> {
        if !self.is_due(now) {
            return None;
        }
        // A round requested by the user also uses a token, if there is one.
        if !self.is_exempt {
            let _paced = self.bucket.take(now);
        }
        let cause = self.cause;
        self.clear();
        cause
    }

    /// Removes all requests, because a full round starts.
    pub(super) fn clear(&mut self) {
        self.interfaces.clear();
        self.requested = None;
        self.cause = None;
        self.is_exempt = false;
    }
}
