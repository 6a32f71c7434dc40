//! The records, their providers, and the failures that the daemon remembers. As in a real round,
//! [`decide_wait`] decides whether a request is sent.

use dynflare_core::Timestamp;
use dynflare_core::failure::suspension::waits::{
    FailedAttempt, FailureKind, RefusalKind, Wait, WaitFacts, WaitPeriod, WaitReason, decide_wait,
};
use dynflare_core::fault::FaultClass;
use dynflare_core::scheduler::{AttemptOutcome, CurrentTime, WaitOutcome};
use std::net::IpAddr;
use std::time::Duration;

/// Each of the two accounts has two records.
pub(crate) const RECORDS: usize = 4;
/// The first record at the provider that can be read.
pub(crate) const READABLE: usize = 0;
/// The first record at the write-only provider.
pub(crate) const WRITE_ONLY: usize = 2;
/// The only record with a minimum interval between requests.
const WITH_MINIMUM_INTERVAL: usize = 3;

pub(crate) fn is_readable(index: usize) -> bool {
    index < WRITE_ONLY
}

/// All records of the account that has this one.
pub(crate) fn of_same_account(index: usize) -> [usize; 2] {
    if is_readable(index) { [READABLE, READABLE + 1] } else { [WRITE_ONLY, WRITE_ONLY + 1] }
}

/// What a provider answers to the requests for a record.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reply {
    Success,
    Error(FaultClass),
    Refusal(RefusalKind),
    RetryAfter { seconds: u64 },
}

/// The result of a round for one record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecordResult {
    pub(crate) index: usize,
    pub(crate) outcome: AttemptOutcome,
}

impl RecordResult {
    pub(crate) fn new(index: usize, outcome: AttemptOutcome) -> Self {
        Self { index, outcome }
    }

    /// The wait, if the record has failed.
    pub(crate) fn wait(&self) -> Option<WaitOutcome> {
        if let AttemptOutcome::Failed(_, wait) = self.outcome { Some(wait) } else { None }
    }
}

pub(crate) struct Records {
    pub(crate) replies: [Reply; RECORDS],
    pub(crate) published: [Option<IpAddr>; RECORDS],
    /// When the requests for each record were sent.
    pub(crate) requests: [Vec<u64>; RECORDS],
    failures: [Option<(FailedAttempt, FaultClass)>; RECORDS],
    requested_waits: [Option<WaitPeriod>; RECORDS],
    minimum_intervals: [Option<WaitPeriod>; RECORDS],
}

impl Records {
    pub(crate) fn new() -> Self {
        Self {
            replies: [Reply::Success; RECORDS],
            published: [None; RECORDS],
            requests: Default::default(),
            failures: Default::default(),
            requested_waits: [None; RECORDS],
            minimum_intervals: [None; RECORDS],
        }
    }

    /// Ends the wait after the failure of a record. One that the provider demands stays.
    pub(crate) fn release(&mut self, index: usize) {
        if let Some((attempt, _)) = &mut self.failures[index] {
            attempt.is_released = true;
        }
    }

    /// Forgets the failures at the write-only provider, as after a reload.
    pub(crate) fn lift_suspensions(&mut self) {
        self.failures[WRITE_ONLY..].fill(None);
    }

    /// The result for a record that gets no request, because it is up to date or has to wait.
    pub(crate) fn skip(
        &self,
        index: usize,
        address: IpAddr,
        now: Timestamp,
    ) -> Option<RecordResult> {
        if self.published[index] == Some(address) && self.failures[index].is_none() {
            return Some(RecordResult::new(index, AttemptOutcome::AsBefore));
        }

        let wait = self.wait(index, address, now)?;
        let class = match wait.reason() {
            Some(WaitReason::Requested | WaitReason::MinimumInterval) => FaultClass::RateLimited,
            Some(WaitReason::Failure) | None => {
                self.failures[index].as_ref().expect("it waits for a failure").1
            }
        };
        Some(RecordResult::new(index, AttemptOutcome::Failed(class, WaitOutcome::Held(wait))))
    }

    /// Sends a request, and remembers its result.
    pub(crate) fn send(&mut self, index: usize, address: IpAddr, now: CurrentTime) -> RecordResult {
        self.requests[index].push(now.at.millis());
        if index == WITH_MINIMUM_INTERVAL {
            self.minimum_intervals[index] =
                Some(WaitPeriod { start: now.wall, length: Duration::from_mins(10) });
        }

        let reply = self.replies[index];
        let (class, kind) = match reply {
            Reply::Success => {
                self.published[index] = Some(address);
                self.failures[index] = None;
                return RecordResult::new(index, AttemptOutcome::Changed);
            }
            Reply::Error(class) if is_readable(index) => {
                (class, FailureKind::at_readable(class, false))
            }
            Reply::Error(class) => (class, FailureKind::at_write_only(class)),
            Reply::Refusal(_) if is_readable(index) => (FaultClass::Denied, FailureKind::Refusal),
            Reply::Refusal(refusal) => {
                let has_worked = self.published[index].is_some();
                (FaultClass::Denied, FailureKind::of_refusal(refusal, has_worked))
            }
            Reply::RetryAfter { seconds } => {
                self.note_requested_wait(
                    index,
                    WaitPeriod { start: now.wall, length: Duration::from_secs(seconds) },
                );
                (FaultClass::RateLimited, FailureKind::Outage)
            }
        };

        let earlier = self.failures[index].as_ref().map(|(attempt, _)| attempt);
        let attempt = FailedAttempt::new(kind, &[address.to_string()], earlier, now.wall);
        self.failures[index] = Some((attempt, class));

        let wait = WaitOutcome::Failed(self.wait(index, address, now.wall));
        RecordResult::new(index, AttemptOutcome::Failed(class, wait))
    }

    /// The provider that can be read limits the whole account, and the other one a single name.
    fn note_requested_wait(&mut self, index: usize, period: WaitPeriod) {
        if is_readable(index) {
            self.requested_waits[..WRITE_ONLY].fill(Some(period));
        } else {
            self.requested_waits[index] = Some(period);
        }
    }

    fn wait(&self, index: usize, address: IpAddr, now: Timestamp) -> Option<Wait> {
        decide_wait(&WaitFacts {
            values: &[address.to_string()],
            requested: self.requested_waits[index],
            minimum_interval: self.minimum_intervals[index],
            failure: self.failures[index].as_ref().map(|(attempt, _)| attempt),
            now,
        })
    }
}
