//! Decides whether a record is outdated while its updates fail, and since when.
//!
//! A revoked token does no harm until the IP address changes. Alarms, health checks, pings and the
//! status all treat that change differently from the failure itself, and all take it from here.
//! The verdict needs no request: it compares the address with the record's last known values, which
//! the user may have changed in the provider's dashboard since.

use crate::Timestamp;
use crate::desired::DesiredRrSet;
use crate::failure::incident::{Incident, IncidentEntry};
use alloc::string::String;
use core::time::Duration;

/// How long a record must be outdated before a temporary failure causes a further alarm. A
/// connection often returns with a new address, and the first attempt may still fail.
///
/// Only a check can raise the alarm, so this is shorter than the time between two regular checks.
/// By default, they are at least 261 seconds apart.
const ALARM_DELAY: Duration = Duration::from_mins(4);

/// What a failing A or AAAA record contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(tag = "result", rename_all = "kebab-case")
)]
pub enum FailureImpact {
    /// It lacks the address that it should have.
    WrongAddress {
        /// When that was first seen.
        since: Timestamp,
        /// Whether it may have begun earlier, for example between two runs from cron.
        #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "core::ops::Not::not"))]
        or_earlier: bool,
    },
    /// Its last known values are the right ones.
    RightAddress,
    /// The right address is unknown, or the values of the record are.
    #[cfg_attr(feature = "serde", serde(other))]
    Unknown,
}

impl FailureImpact {
    /// Whether the record is known to lack its address.
    pub fn is_wrong_address(self) -> bool {
        matches!(self, Self::WrongAddress { .. })
    }
}

/// How the last known values of a record compare with those that it should have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ValueVerdict {
    /// They are the same.
    Same,
    /// Nothing is missing, but there is more to it, such as the address of a second server.
    NothingMissing,
    /// The record has none of the values that it should have.
    Outdated,
    /// The same, but that may not be so any more, or may not matter. For example, the provider may
    /// have stored the new address without confirming it.
    ProbablyOutdated,
    /// The address is unknown, for example while the machine is offline, or the values are.
    #[default]
    Unknown,
}

impl ValueVerdict {
    /// Compares the last known values of a record with the desired ones. `is_conclusive` is whether
    /// those values still say what Dynflare has published.
    pub fn compare(desired: &DesiredRrSet, values: &[String], is_conclusive: bool) -> Self {
        let matching = values.iter().filter(|value| desired.contains_value(value)).count();

        if desired.values.is_empty() {
            Self::NothingMissing
        } else if matching == 0 && is_conclusive {
            Self::Outdated
        } else if matching == 0 {
            Self::ProbablyOutdated
        } else if matching < desired.values.len() {
            Self::Unknown
        } else if matching == values.len() && is_conclusive {
            Self::Same
        } else {
            Self::NothingMissing
        }
    }
}

/// The time for which a record has been outdated. An outage in between does not end it.
#[derive(Clone, Copy, Debug)]
struct OutdatedPeriod {
    since: Timestamp,
    /// Whether it may have begun earlier, for example between two runs from cron.
    or_earlier: bool,
    /// Whether the last result that could compare the values has left no doubt.
    is_certain: bool,
}

impl OutdatedPeriod {
    fn wrong_address(self) -> FailureImpact {
        FailureImpact::WrongAddress { since: self.since, or_earlier: self.or_earlier }
    }
}

/// What the results of one record have shown.
#[derive(Debug, Default)]
pub struct ImpactTracker {
    /// The verdict on the latest result.
    verdict: ValueVerdict,
    outdated: Option<OutdatedPeriod>,
    /// The length of the earlier such periods in the current failure.
    earlier_seconds: u64,
    /// When the record first became outdated in its current failure. The old address may have
    /// returned since, but only a successful check makes the daemon healthy again.
    first_outdated: Option<Timestamp>,
}

impl ImpactTracker {
    /// Continues with what an earlier process has saved, unless this one knows better.
    pub fn resume(&mut self, saved: Option<&IncidentEntry>) {
        let Some(saved) = saved else { return };
        if self.outdated.is_some() || self.verdict == ValueVerdict::Same {
            return;
        }

        self.earlier_seconds = saved.earlier_outdated_seconds;
        self.outdated = match saved.impact {
            Some(FailureImpact::WrongAddress { since, or_earlier }) => {
                Some(OutdatedPeriod { since, or_earlier, is_certain: true })
            }
            _ => saved.probably_outdated_since.map(|since| OutdatedPeriod {
                since,
                or_earlier: true,
                is_certain: false,
            }),
        };
    }

    /// Notes the verdict on a result.
    pub fn note(&mut self, verdict: ValueVerdict, now: Timestamp) {
        self.note_verdict(verdict, now);
        self.first_outdated = self.first_outdated.or(self.outdated.map(|period| period.since));
    }

    fn note_verdict(&mut self, verdict: ValueVerdict, now: Timestamp) {
        let or_earlier = self.verdict != ValueVerdict::Same;
        self.verdict = verdict;

        match verdict {
            ValueVerdict::Same => {
                self.earlier_seconds = self.outdated_seconds(now);
                self.outdated = None;
            }
            ValueVerdict::Outdated | ValueVerdict::ProbablyOutdated => {
                let new = OutdatedPeriod { since: now, or_earlier, is_certain: false };
                self.outdated.get_or_insert(new).is_certain = verdict == ValueVerdict::Outdated;
            }
            ValueVerdict::NothingMissing => {
                if let Some(period) = &mut self.outdated {
                    period.is_certain = false;
                }
            }
            ValueVerdict::Unknown => {}
        }
    }

    /// Notes that the last result was no failure.
    pub fn note_end_of_failure(&mut self) {
        self.outdated = None;
        self.earlier_seconds = 0;
        self.first_outdated = None;
    }

    /// Notes that the public address which the record should have is unknown.
    pub fn note_unknown_address(&mut self) {
        self.verdict = ValueVerdict::Unknown;
    }

    /// Notes that this address has changed. While a provider does not answer, its records get no
    /// result, so the last one must not stand.
    pub fn note_new_address(&mut self, now: Timestamp) {
        if self.verdict == ValueVerdict::Same {
            self.note_verdict(ValueVerdict::Outdated, now);
        } else {
            // The old address may have returned.
            self.note_unknown_address();
        }
    }

    /// Whether the record is known to have all values that it should have.
    pub fn has_all_values(&self) -> bool {
        matches!(self.verdict, ValueVerdict::Same | ValueVerdict::NothingMissing)
    }

    /// Since when the record has been outdated, if the latest result has found it so, certainly or
    /// not.
    pub fn outdated_since(&self) -> Option<Timestamp> {
        let is_outdated =
            matches!(self.verdict, ValueVerdict::Outdated | ValueVerdict::ProbablyOutdated);
        self.outdated.filter(|_| is_outdated).map(|period| period.since)
    }

    /// Whether the record has certainly become outdated, and no result has cast doubt on that since.
    pub fn is_certainly_outdated(&self) -> bool {
        self.outdated.is_some_and(|period| period.is_certain)
    }

    /// For how many seconds of its current failure the record has certainly been outdated.
    pub fn outdated_seconds(&self, now: Timestamp) -> u64 {
        let certain = self.outdated.filter(|period| period.is_certain);
        let current = certain.map_or(0, |period| now.since(period.since).as_secs());
        self.earlier_seconds.saturating_add(current)
    }

    /// When the record first became outdated in its current failure.
    pub fn first_outdated(&self) -> Option<Timestamp> {
        self.first_outdated
    }

    /// What the reports say. They only state what is certain.
    pub fn impact(&self) -> FailureImpact {
        match (self.verdict, self.outdated) {
            (ValueVerdict::Same, _) => FailureImpact::RightAddress,
            (ValueVerdict::Outdated, Some(period)) => period.wrong_address(),
            _ => FailureImpact::Unknown,
        }
    }

    /// Whether a failing record has become so outdated that the user gets a further alarm, provided
    /// that the earlier ones have not said so.
    pub fn is_alarm_due(&self, incident: Incident, now: Timestamp) -> bool {
        let Some(since) = self.outdated_since() else { return false };

        if incident.needs_user {
            // Otherwise, the alarm would have the same text as the last one, as for a missing zone.
            self.impact().is_wrong_address()
        } else {
            now.since(since) >= ALARM_DELAY
        }
    }

    /// Stores what the next process needs. A run that is offline has published nothing, so a wrong
    /// address stays.
    pub(super) fn save(&self, shown: Option<FailureImpact>, entry: &mut IncidentEntry) {
        entry.earlier_outdated_seconds = entry.earlier_outdated_seconds.max(self.earlier_seconds);

        match self.outdated {
            Some(period) if period.is_certain && shown.is_some() => {
                entry.impact = Some(period.wrong_address());
                entry.probably_outdated_since = None;
            }
            period => {
                entry.impact = shown;
                entry.probably_outdated_since = period.map(|period| period.since);
            }
        }
    }
}
