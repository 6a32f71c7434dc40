//! What is known about a record in DNS from one check to the next, and what the user has been
//! notified of.

use crate::Timestamp;
use crate::saved_state::dns_finding::{DnsDifference, DnsFinding, DnsObstacle};
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

pub(crate) const HOUR: Duration = Duration::from_hours(1);

/// Why a difference is a warning, and not an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum DnsWarningKind {
    /// No public name server has ever returned an address of this record.
    NeverSeen,
    /// The same for an AAAA record whose name works with IPv4.
    OnlyIpv4Seen,
    /// A proxied name has an address that is not known to belong to the proxy.
    UnknownProxyAddress,
    /// It is unknown when the values were written, so they may still be being published.
    UnknownAge,
    /// Only some answers are wrong.
    #[cfg_attr(feature = "serde", serde(other))]
    SomeAnswers,
}

/// What the user should be notified of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DnsNews {
    /// There is a new error or warning.
    Problem,
    /// An error has ended with an agreement.
    Recovered {
        /// When it was first seen.
        since: Timestamp,
    },
}

/// The state of one record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct DnsState {
    /// It is saved on its own, where earlier versions expect it.
    #[cfg_attr(feature = "serde", serde(skip))]
    pub(crate) finding: Option<DnsFinding>,
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) warning: Option<DnsWarningKind>,
    /// The values that the finding is about. Empty if an earlier version has saved it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) expected: Vec<String>,
    /// The values before those. Only kept until the record is proven.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) previous: Vec<String>,
    /// Whether a public name server has ever returned the record's address, or its proxy's.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) is_proven: bool,
    /// When the current difference was first seen.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) differs_since: Option<Timestamp>,
    /// When an overdue difference was last seen, or has ended.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) last_difference: Option<Timestamp>,
    /// The time of a look that need not be repeated for an hour.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) last_look: Option<Timestamp>,
    /// When the user has last forced a repeat.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) last_forced: Option<Timestamp>,
    /// The start of the error that was notified, until it ends.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) notified_error: Option<Timestamp>,
    /// Whether a warning was notified since the last good day, and since the start of an error.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub(crate) is_warning_notified: bool,
}

impl DnsState {
    /// What DNS shows. `None` if it was not asked since the last change.
    pub fn finding(&self) -> Option<&DnsFinding> {
        self.finding.as_ref()
    }

    /// The difference, if it is an error.
    pub fn error(&self) -> Option<&DnsDifference> {
        self.finding.as_ref()?.difference()
    }

    /// Why the difference is a warning, if it is one.
    pub fn warning(&self) -> Option<DnsWarningKind> {
        self.warning
    }

    /// The values that the name servers should return.
    pub fn expected(&self) -> &[String] {
        &self.expected
    }

    /// Whether all answers had the record's address, or its proxy's.
    pub fn is_agreement(&self) -> bool {
        matches!(
            self.finding,
            Some(DnsFinding::Agrees | DnsFinding::Unknown { reason: DnsObstacle::Proxy })
        )
    }

    /// Whether a public name server has ever returned the record.
    pub fn is_proven(&self) -> bool {
        self.is_proven
    }

    /// Whether the record has appeared in DNS, and nothing shows that it has stopped working.
    pub fn is_working(&self) -> bool {
        self.is_proven && self.error().is_none()
    }

    /// Whether there is a difference although the time to publish has passed.
    pub(crate) fn is_overdue(&self) -> bool {
        self.error().is_some()
            || self.warning.is_some_and(|kind| kind != DnsWarningKind::UnknownAge)
    }

    /// Whether a run that spares needless looks makes one now. Only a look can end an alarm.
    pub fn is_look_due(&self, now: Timestamp) -> bool {
        self.finding.is_none()
            || self.is_overdue()
            || self.last_look.is_none_or(|at| at.distance(now) >= HOUR)
    }

    /// How long the user must wait before the next forced repeat.
    pub fn forced_repeat_wait(&self, now: Timestamp) -> Duration {
        self.last_forced.map_or(Duration::ZERO, |at| HOUR.saturating_sub(at.distance(now)))
    }

    /// Notes that the user has forced a repeat.
    pub fn note_forced_repeat(&mut self, now: Timestamp) {
        self.last_forced = Some(now);
    }

    /// Whether there is a warning that the user has not been notified of.
    pub fn has_new_warning(&self) -> bool {
        self.warning.is_some() && !self.is_warning_notified
    }

    /// Returns what the user should be notified of. From now on, it counts as notified.
    pub fn take_news(&mut self) -> Option<DnsNews> {
        if let Some(since) = self.error().map(|error| error.since) {
            let is_new = self.notified_error.is_none();
            self.notified_error.get_or_insert(since);
            // The return to a warning is news, but only once for each error.
            self.is_warning_notified &= !is_new;
            return is_new.then_some(DnsNews::Problem);
        }

        if self.is_overdue() {
            let is_new = self.has_new_warning();
            self.is_warning_notified = true;
            return is_new.then_some(DnsNews::Problem);
        }

        let since = self.notified_error.take()?;
        self.is_agreement().then_some(DnsNews::Recovered { since })
    }

    /// Keeps what the user has been told as it is in another version of this state.
    pub fn restore_news(&mut self, earlier: &Self) {
        self.notified_error = earlier.notified_error;
        self.is_warning_notified = earlier.is_warning_notified;
    }

    /// What a later process needs, in addition to the finding, to report and to limit repeats in
    /// the same way. The rest is not worth a write of its own.
    pub(crate) fn essence(&self) -> Option<impl PartialEq + use<>> {
        let essence =
            (self.warning, self.last_forced, self.notified_error, self.is_warning_notified);
        (essence != Default::default()).then_some(essence)
    }
}
