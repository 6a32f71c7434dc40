//! One problem: its times, its latest text, and whether the history will have it.

use crate::Timestamp;
use crate::failure::problem::{EARLIEST_TIME, GAP_TIME};
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::collections::BTreeSet;
use alloc::string::String;

/// A problem that has begun.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct OpenProblem {
    /// When it began.
    pub since: Timestamp,
    /// When a check has last seen it, or has seen a record leave it.
    pub last_seen: Timestamp,
    /// What that check has said about it.
    #[cfg_attr(feature = "serde", serde(flatten))]
    pub text: ProblemText,
    /// Whether it gets an entry in the history.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub stage: ProblemStage,
    /// The hostnames that it concerns or has concerned, apart from those of its current records.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub hostnames: BTreeSet<String>,
    /// For how long one of its records has had an old address.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub outdated: OutdatedTime,
    /// Why it is over, unless it still has records. Each check that sees it clears this.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub end: Option<ProblemEnd>,
    /// Whether Dynflare no longer tries to update its hostnames. Its cause may then be long gone.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_given_up: bool,
    /// Whether its records have only left it because another failure hides it, so that it may
    /// continue.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(super) may_return: bool,
    /// How many checks have seen it while it was brief, if it is not about records.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(super) checks: u32,
}

/// The words about a problem, each in one line and without secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct ProblemText {
    /// The reason.
    pub cause: String,
    /// The same without technical details, if it has any.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub short_cause: Option<String>,
    /// What the user can do.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub hint: Option<String>,
    /// The advice about less likely causes.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub hint_details: String,
}

/// Whether a problem gets an entry in the history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum ProblemStage {
    /// No, because it has not lasted long enough for an alarm.
    #[default]
    Brief,
    /// Its part before a gap has an entry. It gets another one if a check sees it again.
    Interrupted,
    /// Yes, because it has caused an alarm or a warning, or has lasted long enough for one.
    #[cfg_attr(feature = "serde", serde(other))]
    Reported,
}

/// What has ended a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum ProblemEnd {
    /// The user has paused the record.
    Paused,
    /// The record has left the configuration.
    Removed,
    /// The app that has requested the record has stopped.
    AppStopped,
    /// The user has turned off the setting that it concerns.
    Disabled,
    /// Dynflare has stopped running, so the real end is unknown.
    Stopped,
    /// A check has no longer found it. Also stands for the reasons of a newer version.
    #[cfg_attr(feature = "serde", serde(other))]
    Resolved,
}

/// The time in which at least one record of a problem has had an old address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct OutdatedTime {
    /// The start of the current period.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(super) since: Option<Timestamp>,
    /// The start of a gap before which a record was outdated, until a check has looked again.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    gap_start: Option<Timestamp>,
    /// The length of the periods that are over.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(super) earlier_seconds: u64,
    /// Whether a period has ended without an update. The user may have corrected the record long
    /// before a check saw that.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub may_be_shorter: bool,
}

impl OutdatedTime {
    /// The length of all periods until this time.
    pub fn seconds(self, now: Timestamp) -> u64 {
        let current = self.since.map_or(0, |since| now.since(since).as_secs());
        self.earlier_seconds.saturating_add(current)
    }

    pub(super) fn note(&mut self, is_outdated: bool, now: Timestamp) {
        let gap_start = self.gap_start.take();
        if is_outdated {
            self.since.get_or_insert(gap_start.unwrap_or(now));
        } else {
            self.earlier_seconds = self.seconds(now);
            self.since = None;
        }
    }
}

impl OpenProblem {
    /// Notes that a check has seen it.
    pub(super) fn note_seen(&mut self, text: ProblemText, now: Timestamp) {
        if is_before_clock_was_set(self.since, now) {
            self.restart(now);
        }
        if self.stage == ProblemStage::Interrupted {
            self.stage = ProblemStage::Reported;
        }

        self.last_seen = now;
        self.text = text;
        self.end = None;
        self.may_return = false;
        self.is_given_up = false;
    }

    /// Returns its part before a gap, and lets the rest start at the end of the gap. If the checks
    /// before and after the gap both find a record outdated, the rest counts the gap as such time.
    pub(super) fn split(&mut self, gap_start: Timestamp, gap_end: Timestamp) -> Self {
        // Dynflare may have run for long without checking it, if it belongs to another job.
        let has_lasted = gap_start.since(self.last_seen) <= GAP_TIME;
        let last_seen = if has_lasted { gap_start.max(self.last_seen) } else { self.last_seen };
        let earlier = Self { last_seen, end: Some(ProblemEnd::Stopped), ..self.clone() };

        let was_outdated = has_lasted && self.outdated.since.is_some();
        let outdated_gap = self.outdated.gap_start.or(was_outdated.then_some(last_seen));

        self.restart(gap_end);
        self.outdated.gap_start = outdated_gap;
        if self.stage == ProblemStage::Reported {
            self.stage = ProblemStage::Interrupted;
        }
        earlier
    }

    fn restart(&mut self, now: Timestamp) {
        self.since = now;
        self.last_seen = now;
        self.outdated = OutdatedTime::default();
    }

    /// The fields that stay the same while one check after another fails.
    pub(super) fn essence(&self) -> impl PartialEq {
        (
            self.since,
            self.stage,
            &self.hostnames,
            self.outdated,
            self.end,
            self.may_return,
            self.is_given_up,
        )
    }

    /// Whether the history gets an entry if it ends now.
    pub(super) fn needs_entry(&self) -> bool {
        self.stage == ProblemStage::Reported && !is_before_clock_was_set(self.since, self.last_seen)
    }
}

/// A machine without a battery for its clock starts in 1970, and only learns the time once it is
/// online. Its outage has not lasted for decades.
pub(super) fn is_before_clock_was_set(time: Timestamp, now: Timestamp) -> bool {
    time < EARLIEST_TIME && now >= EARLIEST_TIME
}
