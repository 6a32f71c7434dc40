//! Decides which of several replicas may write, with a lease that all of them can read and replace.
//!
//! The writer renews its lease every [`RENEW_INTERVAL`]. Another replica takes it over when it has
//! not changed for its whole duration. That replica measures the time since it has seen the last
//! change, so the clocks of the machines need not agree. The writer stops earlier: [`WRITE_LIMIT`]
//! after it has started its last successful renewal. The difference is the time in which its last
//! requests reach the provider.
//!
//! Two replicas can try to take over at the same time. The store of the lease must therefore only
//! accept a change if the lease still has the version that the replica has read.
//!
//! All times must come from a monotonic clock that also counts suspend. Otherwise, a machine that
//! wakes up would take its old lease for valid.

use crate::pacing::MonotonicTime;
use alloc::string::String;
use core::time::Duration;

/// How long a lease is valid after a renewal.
pub const LEASE_DURATION: Duration = Duration::from_secs(15);

/// How long its owner may write after it has started a successful renewal.
pub const WRITE_LIMIT: Duration = Duration::from_secs(10);

/// The time between renewals.
pub const RENEW_INTERVAL: Duration = Duration::from_secs(3);

/// The time between attempts after a failure, and between two looks at the lease of another
/// replica.
pub const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// A lease as it is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredLease {
    /// Changes with each renewal.
    pub version: String,
    /// The replica that may write. Empty if the last one has released the lease.
    pub holder: String,
    /// How long it is valid after a renewal.
    pub duration: Duration,
}

/// What a replica does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseStep {
    /// There is no lease: create one.
    Create,
    /// Take over the lease that was read.
    TakeOver,
    /// The lease already belongs to this replica: renew it.
    Renew,
    /// Another replica may write.
    Wait,
}

/// What this replica is allowed to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseRole {
    /// It may write.
    Writer,
    /// Another replica may write.
    Standby,
    /// The lease could not be read, renewed or taken over in time, so no writer is known.
    Unknown,
}

/// The view of one replica.
#[derive(Debug)]
pub struct LeaseElection {
    /// The name of this replica in the lease. Each process needs its own.
    identity: String,
    /// The lease as last read or written, and when this version was first seen.
    known: Option<(StoredLease, MonotonicTime)>,
    /// When the lease was last read or written.
    checked: Option<MonotonicTime>,
    /// Until when this replica may write.
    write_until: Option<MonotonicTime>,
    /// How often this replica has become the writer.
    term: u64,
    /// Whether certainly no other replica has become the writer since the term began.
    is_term_current: bool,
}

impl LeaseElection {
    /// Creates the view of a replica that has not read the lease yet.
    pub fn new(identity: String) -> Self {
        Self {
            identity,
            known: None,
            checked: None,
            write_until: None,
            term: 0,
            is_term_current: false,
        }
    }

    /// The name of this replica.
    pub fn identity(&self) -> &str {
        &self.identity
    }

    /// The lease as last read or written.
    pub fn known(&self) -> Option<&StoredLease> {
        self.known.as_ref().map(|(lease, _)| lease)
    }

    /// Decides what to do after the lease was read. `None` if there is none. `now` is the time
    /// after the answer.
    pub fn note_read(&mut self, lease: Option<StoredLease>, now: MonotonicTime) -> LeaseStep {
        self.checked = Some(now);
        let Some(lease) = lease else {
            // After the lease has expired, another replica may have taken it over before it was
            // deleted.
            self.is_term_current &= self.write_until.is_some_and(|until| now < until);
            // If someone deletes the lease, its owner may write until it notices that.
            let is_valid = self.is_held_by_another(now, Duration::ZERO);
            return if is_valid { LeaseStep::Wait } else { LeaseStep::Create };
        };

        let is_own = lease.holder == self.identity;
        if self.known().is_none_or(|known| *known != lease) {
            self.known = Some((lease, now));
        }
        if is_own {
            // If the answer to a successful takeover was lost, the new term begins with the
            // renewal.
            return LeaseStep::Renew;
        }

        (self.write_until, self.is_term_current) = (None, false);
        if self.is_held_by_another(now, Duration::ZERO) {
            LeaseStep::Wait
        } else {
            LeaseStep::TakeOver
        }
    }

    /// Notes that this replica has created, taken over or renewed the lease, with a request that
    /// started at `began`.
    pub fn note_written(&mut self, lease: StoredLease, began: MonotonicTime) {
        // A late renewal continues the term: the store accepts it only if no other replica has
        // changed the lease.
        if !core::mem::replace(&mut self.is_term_current, true) {
            self.term += 1;
        }
        self.known = Some((lease, began));
        self.checked = Some(began);
        self.write_until = Some(began + WRITE_LIMIT);
    }

    /// Notes that this replica gives up the lease. Must be called before the request that releases
    /// it.
    pub fn note_release(&mut self) {
        self.write_until = None;
    }

    /// How often this replica has become the writer. Work that began in an earlier term must not
    /// continue, because another replica may have written in between.
    pub fn term(&self) -> u64 {
        self.term
    }

    /// Until when this replica may write. `None` if it is not the writer.
    pub fn write_until(&self) -> Option<MonotonicTime> {
        self.write_until
    }

    /// What this replica may do.
    pub fn role(&self, now: MonotonicTime) -> LeaseRole {
        if self.write_until.is_some_and(|until| now < until) {
            return LeaseRole::Writer;
        }
        let is_current = self.checked.is_some_and(|checked| now.since(checked) < WRITE_LIMIT);
        // A takeover needs a moment. If it keeps failing, no replica writes the records.
        let is_other = self.is_held_by_another(now, RENEW_INTERVAL);
        if is_current && is_other { LeaseRole::Standby } else { LeaseRole::Unknown }
    }

    /// Whether another replica has a lease that is valid, or has expired less than `grace` ago.
    fn is_held_by_another(&self, now: MonotonicTime, grace: Duration) -> bool {
        self.known.as_ref().is_some_and(|(lease, since)| {
            lease.holder != self.identity
                && !lease.holder.is_empty()
                && now.since(*since).saturating_sub(grace) < lease.duration
        })
    }
}

#[cfg(test)]
mod tests;
