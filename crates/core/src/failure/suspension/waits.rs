//! Decides whether values may be sent to a provider now, and if not, why and until when. Single
//! runs and the daemon both ask [`decide_wait`]. The section "Retries" in
//! `docs/reference/retries.md` describes the same rules for users.
//!
//! 1. A request fails, and the caller chooses its [`FailureKind`].
//! 2. The caller remembers it as a [`FailedAttempt`]. Only a request that was sent starts a wait.
//! 3. Before the next request, [`decide_wait`] combines the wait after that failure with those
//!    that the provider demands. The last end counts.
//!
//! Changed settings, `--retry-stopped`, a reload and, at most once an hour, `--force` end the wait
//! after a failure. At a provider that can list its records, `dynflare kick` also ends a timed one.
//! None of them shortens a wait that the provider demands, or that between repeats of an accepted
//! update.

use crate::Timestamp;
use crate::fault::FaultClass;
use crate::pacing::Backoff;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::RangeInclusive;
use core::time::Duration;

#[cfg(test)]
mod tests;

const MINUTE: Duration = Duration::from_mins(1);
const HOUR: Duration = Duration::from_hours(1);

/// The longest waits are shorter by this much. After a full hour's wait, an hourly cron job
/// could start a moment too early, and miss every second attempt.
const CRON_MARGIN: Duration = Duration::from_secs(10);

/// The longest wait that counts as brief: a minute, and a second for rounding.
const BRIEF_WAIT: Duration = Duration::from_secs(61);

/// When the daemon tries again during an outage, in addition to its checks.
pub(crate) const OUTAGE_BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(2), cap: Duration::from_mins(5) };

/// What a refusal of a write-only provider says about retries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusalKind {
    /// The provider's rules forbid retries until the user has acted.
    Final,
    /// The provider gives a reason, and allows retries.
    Explained,
    /// The provider sends the same reply for temporary problems, or for every problem.
    Unexplained,
}

/// What a failed request means for the next one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum FailureKind {
    /// It must not be repeated until the user acts.
    Final,
    /// A refusal that probably needs the user.
    LastingRefusal,
    /// Any other refusal or block.
    Refusal,
    /// A write-only provider's reply that Dynflare does not understand.
    UnknownReply,
    /// The provider does not work. It may be asked in any check.
    #[cfg_attr(feature = "serde", serde(other))]
    Outage,
}

impl FailureKind {
    /// The kind of a refusal that a write-only provider is known to send. `has_worked` is whether
    /// it has ever accepted the credentials.
    pub fn of_refusal(refusal: RefusalKind, has_worked: bool) -> Self {
        match (refusal, has_worked) {
            (RefusalKind::Final, _) | (RefusalKind::Explained, false) => Self::Final,
            (RefusalKind::Explained, true) | (RefusalKind::Unexplained, false) => {
                Self::LastingRefusal
            }
            (RefusalKind::Unexplained, true) => Self::Refusal,
        }
    }

    /// The kind of any other failure at a write-only provider.
    pub fn at_write_only(class: FaultClass) -> Self {
        if is_outage(class) { Self::Outage } else { Self::UnknownReply }
    }

    /// The kind of a failure at a provider that can be read. APIs and the firewalls before them
    /// sometimes refuse a single request with credentials that have worked until then.
    pub fn at_readable(class: FaultClass, has_just_worked: bool) -> Self {
        let is_first_refusal = class == FaultClass::Denied && has_just_worked;
        if is_outage(class) || class == FaultClass::Unexpected || is_first_refusal {
            Self::Outage
        } else {
            Self::Refusal
        }
    }

    /// The shortest and the longest wait. `None` if there is no end.
    fn limits(self) -> Option<RangeInclusive<Duration>> {
        match self {
            Self::Final => None,
            // With half a day, every schedule that runs at least daily also retries at least daily.
            Self::LastingRefusal => Some(HOUR..=(12 * HOUR).saturating_sub(CRON_MARGIN)),
            Self::Refusal | Self::UnknownReply => {
                Some(2 * MINUTE..=HOUR.saturating_sub(CRON_MARGIN))
            }
            Self::Outage => Some(Duration::ZERO..=Duration::ZERO),
        }
    }
}

fn is_outage(class: FaultClass) -> bool {
    matches!(class, FaultClass::Unavailable | FaultClass::Unconfirmed | FaultClass::RateLimited)
}

/// How many values of earlier requests a [`FailedAttempt`] keeps.
const MAX_OTHER_VALUES: usize = 32;

/// The last request for a record, if it has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct FailedAttempt {
    /// How it has failed.
    pub kind: FailureKind,
    /// The values that it was to publish.
    pub values: Vec<String>,
    /// When it was sent.
    pub at: Timestamp,
    /// For how many seconds the provider had refused these values by then, without outages.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub refused_for: u64,
    /// When a request with other values has last failed, since the last success. It changes no
    /// wait, but shows that the provider may have got those values in between.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub other_values_at: Option<Timestamp>,
    /// The values of such requests, newest first.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub other_values: Vec<String>,
    /// Whether its wait was ended early. If the next request fails, the waits continue to grow.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub is_released: bool,
}

impl FailedAttempt {
    /// A request that has failed now. `earlier` is the one before it, if that has failed, too.
    pub fn new(
        kind: FailureKind,
        values: &[String],
        earlier: Option<&Self>,
        now: Timestamp,
    ) -> Self {
        let (refused_for, other_values_at, mut other_values) = match earlier {
            None => (0, None, Vec::new()),
            // New values start with the shortest wait.
            Some(earlier) if earlier.values != values => {
                (0, Some(earlier.at), [earlier.values.as_slice(), &earlier.other_values].concat())
            }
            Some(earlier) => (
                earlier.total_refusal_time(now),
                earlier.other_values_at,
                earlier.other_values.clone(),
            ),
        };
        other_values.truncate(MAX_OTHER_VALUES);

        let values = values.to_vec();
        Self {
            kind,
            values,
            at: now,
            refused_for,
            other_values_at,
            other_values,
            is_released: false,
        }
    }

    /// For how many seconds the provider has refused the values, if the next request fails `now`.
    fn total_refusal_time(&self, now: Timestamp) -> u64 {
        if self.kind == FailureKind::Outage {
            return self.refused_for;
        }
        self.refused_for.saturating_add(now.since(self.at).as_secs())
    }

    /// The wait after it. `None` if it has no end.
    ///
    /// It is as long as the provider has been refusing the values, within the limits of its kind.
    /// So it doubles: 2, 2, 4, 8 minutes and so on after a [`FailureKind::Refusal`].
    pub fn period(&self) -> Option<WaitPeriod> {
        let limits = self.kind.limits()?;
        let length = Duration::from_secs(self.refused_for).clamp(*limits.start(), *limits.end());
        let length = if self.is_released { Duration::ZERO } else { length };
        Some(WaitPeriod { start: self.at, length })
    }
}

/// A wait with an end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitPeriod {
    /// When it began.
    pub start: Timestamp,
    /// Its length.
    pub length: Duration,
}

impl WaitPeriod {
    /// When it is over.
    pub fn end(self) -> Timestamp {
        self.start.plus(self.length)
    }

    /// Whether it applies now. If the clock was set back by more than its length, it has ended.
    pub fn is_running(self, now: Timestamp) -> bool {
        now.distance(self.start) < self.length
    }
}

/// Everything that [`decide_wait`] depends on.
#[derive(Clone, Copy, Debug, Default)]
pub struct WaitFacts<'a> {
    /// The values to be sent.
    pub values: &'a [String],
    /// The wait that the provider has named for the name or its account.
    pub requested: Option<WaitPeriod>,
    /// The provider's minimum interval, from the last request.
    pub minimum_interval: Option<WaitPeriod>,
    /// The last failure that applies to the record.
    pub failure: Option<&'a FailedAttempt>,
    /// The current time.
    pub now: Timestamp,
}

/// Why and until when nothing is sent for a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Wait {
    /// Until a time.
    Timed {
        /// When the wait is over.
        until: Timestamp,
        /// How much time was left when this was decided.
        remaining: Duration,
        /// The most important of the reasons that apply.
        reason: WaitReason,
    },
    /// Until the user acts.
    ForUser,
}

/// Why a record waits until a time, the most important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WaitReason {
    /// The provider has asked for it.
    Requested,
    /// The last request has failed. The user can end this wait.
    Failure,
    /// The provider has a minimum interval.
    MinimumInterval,
}

impl Wait {
    /// Its end. `None` if it waits for the user.
    pub fn until(self) -> Option<Timestamp> {
        if let Self::Timed { until, .. } = self { Some(until) } else { None }
    }

    /// Its reason. `None` if it waits for the user.
    pub fn reason(self) -> Option<WaitReason> {
        if let Self::Timed { reason, .. } = self { Some(reason) } else { None }
    }

    /// Whether the user can end it.
    pub fn can_be_lifted(self) -> bool {
        matches!(self.reason(), None | Some(WaitReason::Failure))
    }

    /// Whether the provider demands it, and it lasts at most a minute. The daemon then also waits
    /// for [`OUTAGE_BACKOFF`]. A provider that keeps asking for a few seconds would otherwise get
    /// thousands of requests in a day.
    pub(crate) fn is_brief(self) -> bool {
        matches!(self, Self::Timed { remaining, .. } if remaining <= BRIEF_WAIT)
            && !self.can_be_lifted()
    }
}

/// Why and until when values must wait. `None` if they may be sent now.
pub fn decide_wait(facts: &WaitFacts) -> Option<Wait> {
    if facts.failure.is_some_and(|failure| failure.kind == FailureKind::Final) {
        return Some(Wait::ForUser);
    }

    // A new address does not wait for the failure of an old one.
    let failure = facts.failure.filter(|failure| failure.values == facts.values);
    let periods = [
        (WaitReason::Requested, facts.requested),
        (WaitReason::Failure, failure.and_then(FailedAttempt::period)),
        (WaitReason::MinimumInterval, facts.minimum_interval),
    ];

    let mut running = Vec::new();
    for (reason, period) in periods {
        if let Some(period) = period.filter(|period| period.is_running(facts.now)) {
            running.push((reason, period.end()));
        }
    }

    let (reason, _) = *running.first()?;
    let until = running.iter().map(|(_, end)| *end).max()?;
    Some(Wait::Timed { until, remaining: until.since(facts.now), reason })
}
