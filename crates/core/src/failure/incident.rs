//! Failing records: since when, how often in a row, and what the user was notified of.
//!
//! An *incident* lasts from the first failure of a record to its recovery. The
//! [`scheduler`](crate::scheduler) starts, counts and ends an [`Incident`], and raises its first
//! alarm: at once if the user must act, and otherwise when the failure has lasted. [`Incidents`]
//! stores it as an [`IncidentEntry`] for other processes, such as the next run from cron. The user
//! is therefore notified once, regardless of which process sees the start or the end.
//!
//! If a token was revoked, the sites still work at the first alarm, so the user may put off the
//! repair. They break days later, when the IP address changes, although the error is the same.
//! [`impact`] decides whether a failing record is outdated, and [`ImpactTracker::is_alarm_due`]
//! whether that deserves a further alarm. The user may then enter the address by hand, so each
//! further address gets another one, but at most one in six hours.

use crate::Timestamp;
use crate::failure::incident::impact::{FailureImpact, ImpactTracker};
use crate::record::AccountRrSetKey;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, null_as_default, rows};
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

pub mod impact;

/// After how long an incident is forgotten if the record is no longer checked. It may
/// have been removed from the configuration.
pub const FORGOTTEN_AFTER: Duration = Duration::from_hours(30 * 24);

/// The shortest time between two further alarms about a record.
const FURTHER_ALARM_INTERVAL: Duration = Duration::from_hours(6);

/// The state of a failing record in the scheduler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incident {
    /// When the first failure was detected.
    pub since: Timestamp,
    /// The number of successive failures.
    pub times: u32,
    /// Which notification was sent.
    pub known: SentNotification,
    /// Whether the user was notified of a problem that may end without any action.
    pub is_known_as_temporary: bool,
    /// Whether the last attempt of this process has failed for a reason that only the user can
    /// remove.
    pub needs_user: bool,
}

impl Incident {
    /// An incident with a single failure at this time, of which the user does not know.
    pub fn begin(since: Timestamp) -> Self {
        Self {
            since,
            times: 1,
            known: SentNotification::Nothing,
            is_known_as_temporary: false,
            needs_user: false,
        }
    }
}

/// The notification that was sent about a failing record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum SentNotification {
    /// None.
    #[default]
    #[cfg_attr(feature = "serde", serde(skip))]
    Nothing,
    /// That the record fails.
    Failing,
    /// That the user must act.
    Refused,
}

/// An incident as stored between processes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct IncidentEntry {
    /// When the first failure was detected.
    pub since: Timestamp,
    /// When the record last failed.
    pub last: Timestamp,
    /// The number of successive failures.
    pub times: u32,
    /// Which notification was sent.
    #[cfg_attr(
        feature = "serde",
        serde(rename = "told", default, skip_serializing_if = "is_default"),
        serde(deserialize_with = "null_as_default")
    )]
    pub known: SentNotification,
    /// The reason for the last failure, in one line and without secrets.
    pub cause: String,
    /// See [`Incident::is_known_as_temporary`]. Version 0.10 does not save this. Its alarm may have
    /// asked the user to act, and must then not be repeated.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub is_known_as_temporary: bool,
    /// The cause of the incident, if only the last attempt has failed for another reason.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub main_cause: Option<String>,
    /// Whether an A or AAAA record had the right address at its last check.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub impact: Option<FailureImpact>,
    /// Since when the record has lacked its values, if `impact` does not say that.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub probably_outdated_since: Option<Timestamp>,
    /// For how many seconds the record has lacked its address in periods that are over.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub earlier_outdated_seconds: u64,
    /// Whether an alarm was sent while the record was outdated. Versions before 0.13 do not save
    /// this.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub has_reported_outdated: Option<bool>,
    /// The addresses that the record should have had at the last such alarm. Empty if they are
    /// unknown.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub reported_addresses: Vec<String>,
    /// When the last further alarm was sent.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub last_further_alarm: Option<Timestamp>,
    /// Whether a task has updated the record since. A task sends no notifications, so the incident
    /// stays until the next check has reported its end.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub is_repaired: bool,
}

impl IncidentEntry {
    /// The incident for the scheduler of another process.
    pub(crate) fn incident(&self) -> Incident {
        let Self { since, times, known, is_known_as_temporary, .. } = *self;
        Incident { since, times, known, is_known_as_temporary, needs_user: false }
    }

    /// The cause that describes the whole incident. If the connection returns during a check, that
    /// check fails in its own way. So a temporary problem only counts once it has occurred twice in
    /// a row, whereas a permanent one counts at once.
    pub fn overall_cause(&self) -> &str {
        self.main_cause.as_ref().unwrap_or(&self.cause)
    }

    /// For how many seconds of the incident the record is known to have lacked its address.
    pub fn outdated_seconds(&self, now: Timestamp) -> u64 {
        let current = match self.impact {
            Some(FailureImpact::WrongAddress { since, .. }) => now.since(since).as_secs(),
            Some(FailureImpact::RightAddress | FailureImpact::Unknown) | None => 0,
        };
        self.earlier_outdated_seconds.saturating_add(current)
    }

    /// Whether the user has received an alarm while the record was outdated. In doubt, they have.
    pub fn is_known_as_outdated(&self) -> bool {
        self.known != SentNotification::Nothing && self.reported_outdated() != Some(false)
    }

    /// Whether the user has yet to learn that the record lacks these addresses, and may be told
    /// now.
    pub fn needs_further_alarm(&self, desired: &[String], now: Timestamp) -> bool {
        let reported = &self.reported_addresses;
        let has_other_addresses =
            !reported.is_empty() && !desired.is_empty() && reported != desired;
        let is_postponed =
            self.last_further_alarm.is_some_and(|at| at.distance(now) < FURTHER_ALARM_INTERVAL);

        (!self.is_known_as_outdated() || has_other_addresses) && !is_postponed
    }

    /// What the user has been told.
    pub fn sent_alarms(&self) -> impl PartialEq {
        (self.known, self.is_known_as_outdated(), &self.reported_addresses)
    }

    /// Whether an alarm was sent while the record was outdated. An upgrade must not repeat an
    /// alarm, so a wrong address that an earlier version has saved counts as reported. `None` until
    /// the impact of such an incident is known.
    fn reported_outdated(&self) -> Option<bool> {
        if self.known == SentNotification::Nothing {
            return None;
        }

        self.has_reported_outdated.or(match self.impact {
            Some(FailureImpact::WrongAddress { .. }) => Some(true),
            Some(FailureImpact::RightAddress) => Some(false),
            Some(FailureImpact::Unknown) | None => None,
        })
    }
}

/// The part of a cause that stays the same while a problem lasts. Numbers and the details in
/// parentheses differ between attempts: times, request IDs, the sources that were drawn.
pub fn cause_without_details(cause: &str) -> String {
    cause.chars().take_while(|c| *c != '(').filter(|c| !c.is_ascii_digit()).collect()
}

/// The same without what follows a colon, such as the answers of the services that were drawn.
fn summary(cause: &str) -> String {
    cause_without_details(cause.split_once(": ").map_or(cause, |(start, _)| start))
}

/// The incidents of all records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Incidents(
    #[cfg_attr(feature = "serde", serde(with = "rows"))]
    pub(crate)  BTreeMap<AccountRrSetKey, IncidentEntry>,
);

impl Incidents {
    /// The incident of a record; `None` if it is not known to fail.
    pub fn of(&self, key: &AccountRrSetKey) -> Option<&IncidentEntry> {
        self.0.get(key)
    }

    /// Notes the current incident of a record, with the reason for its last failure.
    pub fn note(&mut self, key: &AccountRrSetKey, incident: Incident, cause: &str, now: Timestamp) {
        let Incident { since, times, known, is_known_as_temporary, needs_user } = incident;
        let earlier = self.of(key);
        let continued = earlier.filter(|earlier| earlier.since == since);

        // An unchanged incident means that the record was not checked since.
        if continued.is_some_and(|earlier| earlier.times == times && earlier.known == known) {
            return;
        }

        let interrupted =
            continued.filter(|earlier| !needs_user && summary(&earlier.cause) != summary(cause));
        let entry = IncidentEntry {
            since,
            last: now,
            times,
            known,
            cause: cause.into(),
            is_known_as_temporary,
            main_cause: interrupted.map(|earlier| earlier.overall_cause().into()),
            impact: earlier.and_then(|earlier| earlier.impact),
            probably_outdated_since: earlier.and_then(|earlier| earlier.probably_outdated_since),
            earlier_outdated_seconds: continued.map_or(0, |one| one.earlier_outdated_seconds),
            has_reported_outdated: earlier.and_then(IncidentEntry::reported_outdated),
            reported_addresses: earlier
                .map_or_default(|earlier| earlier.reported_addresses.clone()),
            last_further_alarm: earlier.and_then(|earlier| earlier.last_further_alarm),
            is_repaired: false,
        };
        self.put(key.clone(), entry);
    }

    /// Notes what a check has found out about a record that still fails. `shown` is the impact in
    /// the status, which only an A or AAAA record has.
    pub fn note_values(
        &mut self,
        key: &AccountRrSetKey,
        tracker: &ImpactTracker,
        shown: Option<FailureImpact>,
    ) {
        if let Some(entry) = self.0.get_mut(key) {
            entry.has_reported_outdated = entry.reported_outdated();
            entry.is_repaired = false;
            tracker.save(shown, entry);
        }
    }

    /// Notes an alarm, with whether the record was outdated at this one or at an earlier one.
    pub fn note_alarm(&mut self, key: &AccountRrSetKey, was_outdated: bool) {
        if let Some(entry) = self.0.get_mut(key) {
            entry.has_reported_outdated = Some(was_outdated);
        }
    }

    /// Notes an alarm whose only news is the outdated address.
    pub fn note_further_alarm(&mut self, key: &AccountRrSetKey, now: Timestamp) {
        if let Some(entry) = self.0.get_mut(key) {
            entry.last_further_alarm = Some(now);
        }
    }

    /// Notes that the user knows that a record lacks these addresses.
    pub fn note_reported_addresses(&mut self, key: &AccountRrSetKey, desired: &[String]) {
        if let Some(entry) = self.0.get_mut(key) {
            entry.has_reported_outdated = Some(true);
            entry.reported_addresses = desired.to_vec();
        }
    }

    /// Notes that a task has updated a record, which may have an incident.
    pub fn note_repaired(&mut self, key: &AccountRrSetKey, now: Timestamp) {
        if let Some(entry) = self.0.get_mut(key) {
            entry.earlier_outdated_seconds = entry.outdated_seconds(now);
            entry.impact = None;
            entry.probably_outdated_since = None;
            entry.is_repaired = true;
        }
    }

    /// Removes the incident of a record.
    pub fn end(&mut self, key: &AccountRrSetKey) {
        self.0.remove(key);
    }

    /// Removes incidents of records that have not been checked for a long time.
    pub fn prune(&mut self, now: Timestamp) {
        self.0.retain(|_, entry| now.since(entry.last) < FORGOTTEN_AFTER);
    }

    /// Whether both contain the same notifications. Incidents without a notification are ignored.
    pub fn has_same_notifications(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|incidents| {
            let notified =
                incidents.all().filter(|(_, entry)| entry.known != SentNotification::Nothing);
            notified.map(|(key, entry)| (key, entry.since, entry.sent_alarms()))
        });
        own.eq(others)
    }

    /// Whether the same records lack their values in both, or probably do, since the same times.
    pub(crate) fn has_same_outdated_records(&self, other: &Self) -> bool {
        let is_outdated = |entry: &IncidentEntry| {
            entry.impact.is_some_and(FailureImpact::is_wrong_address)
                || entry.probably_outdated_since.is_some()
        };

        let [own, others] = [self, other].map(|incidents| {
            let outdated = incidents.all().filter(|(_, entry)| is_outdated(entry));
            outdated.map(|(key, entry)| (key, entry.impact, entry.probably_outdated_since))
        });
        own.eq(others)
    }

    /// All incidents in order.
    pub fn all(&self) -> impl Iterator<Item = (&AccountRrSetKey, &IncidentEntry)> {
        self.0.iter()
    }

    /// Restores a saved incident.
    pub fn put(&mut self, key: AccountRrSetKey, incident: IncidentEntry) {
        self.0.insert(key, incident);
    }
}
