//! Failing records: since when, how often in a row, and whether the user was notified.
//!
//! The scheduler keeps incidents between rounds, and the saved state keeps them between processes,
//! such as successive cron runs or a daemon. The user is therefore notified once per incident,
//! regardless of which process detects its start or end.

use crate::incident::impact::FailureImpact;
use crate::record::AccountRrSetKey;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, null_as_default, rows};
use alloc::collections::BTreeMap;
use alloc::string::String;

pub mod impact;

/// After how long an incident is forgotten if the record is no longer checked, in seconds. It may
/// have been removed from the configuration.
pub const FORGOTTEN_AFTER: u64 = 30 * 24 * 60 * 60;

/// The state of a failing record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Deserialize))]
pub struct Incident {
    /// When the first failure was detected, in seconds since 1970-01-01 UTC.
    pub since: u64,
    /// The number of successive failures.
    pub times: u32,
    /// Which notification was sent.
    #[cfg_attr(
        feature = "serde",
        serde(rename = "told", default, deserialize_with = "null_as_default")
    )]
    pub known: SentNotification,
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
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Deserialize))]
pub struct IncidentEntry {
    /// The state of the record.
    #[cfg_attr(feature = "serde", serde(flatten))]
    pub incident: Incident,
    /// When the record last failed, in seconds since 1970-01-01 UTC.
    pub last: u64,
    /// The reason, in one line and without secrets.
    pub cause: String,
}

/// Not derived, because the file format has `last` between the fields of the incident.
#[cfg(feature = "serde")]
impl serde::Serialize for IncidentEntry {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        use serde::ser::SerializeStruct;
        let Self { incident: Incident { since, times, known }, last, cause } = self;
        let mut fields = serializer.serialize_struct("Trouble", 5)?;
        fields.serialize_field("since", since)?;
        fields.serialize_field("last", last)?;
        fields.serialize_field("times", times)?;
        if *known != SentNotification::Nothing {
            fields.serialize_field("told", known)?;
        }
        fields.serialize_field("cause", cause)?;
        fields.end()
    }
}

/// An incident with what the scheduler knows about it in addition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrackedIncident {
    /// The incident.
    pub incident: Incident,
    /// Whether the user was notified of a problem that may end without any action.
    pub is_known_as_temporary: bool,
    /// Whether the last attempt has failed for a reason that only the user can remove.
    pub needs_user: bool,
}

impl From<Incident> for TrackedIncident {
    fn from(incident: Incident) -> Self {
        Self { incident, is_known_as_temporary: false, needs_user: false }
    }
}

/// What the last check has found out about the values of a failing record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct SavedImpact {
    /// What the reports say about an A or AAAA record.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub impact: Option<FailureImpact>,
    /// Since when the record has lacked its values, if `impact` does not say that. In seconds since
    /// 1970-01-01 UTC.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub probably_outdated_since: Option<u64>,
}

/// An entry with the fields that [`IncidentEntry`] cannot get, because it is released.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct SavedIncident {
    #[cfg_attr(feature = "serde", serde(flatten))]
    entry: IncidentEntry,
    /// Version 0.10 does not save this. Its alarm may have asked the user to act, and must then
    /// not be repeated.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    is_known_as_temporary: bool,
    /// The cause of the incident, if only the last attempt has failed for another reason.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    main_cause: Option<String>,
    #[cfg_attr(feature = "serde", serde(flatten))]
    effect: SavedImpact,
    /// Whether an alarm was sent while the record was outdated. Versions before 0.13 do not save
    /// this.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    has_reported_outdated: Option<bool>,
    /// Whether a task has updated the record since. A task sends no notifications, so the incident
    /// stays until the next check has reported its end.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    is_repaired: bool,
}

impl From<IncidentEntry> for SavedIncident {
    fn from(entry: IncidentEntry) -> Self {
        Self {
            entry,
            is_known_as_temporary: false,
            main_cause: None,
            effect: SavedImpact::default(),
            has_reported_outdated: None,
            is_repaired: false,
        }
    }
}

impl SavedIncident {
    /// Whether an alarm was sent while the record was outdated. An upgrade must not repeat an
    /// alarm, so a wrong address that an earlier version has saved counts as reported. `None` until
    /// the impact of such an incident is known.
    fn reported_outdated(&self) -> Option<bool> {
        if self.entry.incident.known == SentNotification::Nothing {
            return None;
        }

        self.has_reported_outdated.or(match self.effect.impact {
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
    pub(crate)  BTreeMap<AccountRrSetKey, SavedIncident>,
);

impl Incidents {
    /// The incident of a record; `None` if it is not known to fail.
    pub fn of(&self, key: &AccountRrSetKey) -> Option<&IncidentEntry> {
        self.0.get(key).map(|saved| &saved.entry)
    }

    /// The same for the scheduler of another process.
    pub(crate) fn tracked(&self, key: &AccountRrSetKey) -> Option<TrackedIncident> {
        let SavedIncident { entry, is_known_as_temporary, .. } = self.0.get(key)?;
        let is_known_as_temporary = *is_known_as_temporary;
        Some(TrackedIncident { is_known_as_temporary, ..entry.incident.into() })
    }

    /// The cause that describes a whole incident. If the connection returns during a check, that
    /// check fails in its own way. So a temporary problem only counts once it has occurred twice in
    /// a row, whereas a permanent one counts at once.
    pub fn main_cause(&self, key: &AccountRrSetKey) -> Option<&str> {
        let saved = self.0.get(key)?;
        Some(saved.main_cause.as_ref().unwrap_or(&saved.entry.cause))
    }

    /// Notes the current incident of a record, with its reason.
    pub fn note(&mut self, key: &AccountRrSetKey, incident: Incident, cause: &str, now: u64) {
        // An unchanged incident means that the record was not checked since.
        if self.of(key).is_none_or(|known| known.incident != incident) {
            self.put(key.clone(), IncidentEntry { incident, last: now, cause: cause.into() });
        }
    }

    /// Like [`Self::note`], but also keeps the [main cause](Self::main_cause), and what the user
    /// was told.
    pub fn note_tracked(
        &mut self,
        key: &AccountRrSetKey,
        tracked: TrackedIncident,
        cause: &str,
        now: u64,
    ) {
        let TrackedIncident { incident, is_known_as_temporary, needs_user } = tracked;
        let previous = self.of(key).filter(|known| known.incident.since == incident.since);
        if previous.is_some_and(|known| known.incident == incident) {
            return;
        }

        let is_new_cause = previous.is_some_and(|known| summary(&known.cause) != summary(cause));
        let main_cause =
            if is_new_cause && !needs_user { self.main_cause(key).map(String::from) } else { None };

        let entry = IncidentEntry { incident, last: now, cause: cause.into() };
        let saved = SavedIncident {
            is_known_as_temporary,
            main_cause,
            effect: self.saved_impact(key),
            has_reported_outdated: self.0.get(key).and_then(SavedIncident::reported_outdated),
            ..entry.into()
        };
        self.0.insert(key.clone(), saved);
    }

    /// Whether a failing record had the right address at its last check.
    pub fn impact(&self, key: &AccountRrSetKey) -> Option<FailureImpact> {
        self.saved_impact(key).impact
    }

    /// The same with all that the next process needs to know.
    pub fn saved_impact(&self, key: &AccountRrSetKey) -> SavedImpact {
        self.0.get(key).map(|saved| saved.effect).unwrap_or_default()
    }

    /// Notes what a check has found out about a record that still fails.
    pub fn note_saved_impact(&mut self, key: &AccountRrSetKey, effect: SavedImpact) {
        if let Some(saved) = self.0.get_mut(key) {
            saved.has_reported_outdated = saved.reported_outdated();
            saved.effect = effect;
            saved.is_repaired = false;
        }
    }

    /// Whether the user has received an alarm while the record was outdated. In doubt, they have.
    pub fn has_reported_outdated(&self, key: &AccountRrSetKey) -> bool {
        self.0.get(key).is_some_and(|saved| {
            saved.entry.incident.known != SentNotification::Nothing
                && saved.reported_outdated() != Some(false)
        })
    }

    /// Notes an alarm, with whether the record was outdated at this one or at an earlier one.
    pub fn note_alarm(&mut self, key: &AccountRrSetKey, was_outdated: bool) {
        if let Some(saved) = self.0.get_mut(key) {
            saved.has_reported_outdated = Some(was_outdated);
        }
    }

    /// Whether a task has updated a record since its last failure.
    pub fn is_repaired(&self, key: &AccountRrSetKey) -> bool {
        self.0.get(key).is_some_and(|saved| saved.is_repaired)
    }

    /// Notes that a task has updated a record, which may have an incident.
    pub fn note_repaired(&mut self, key: &AccountRrSetKey) {
        if let Some(saved) = self.0.get_mut(key) {
            saved.effect = SavedImpact::default();
            saved.is_repaired = true;
        }
    }

    /// Removes the incident of a record.
    pub fn end(&mut self, key: &AccountRrSetKey) {
        self.0.remove(key);
    }

    /// Removes incidents of records that have not been checked for a long time.
    pub fn prune(&mut self, now: u64) {
        self.0.retain(|_, saved| now.saturating_sub(saved.entry.last) < FORGOTTEN_AFTER);
    }

    /// Whether both contain the same notifications. Incidents without a notification are ignored.
    pub fn has_same_notifications(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|incidents| {
            let all = incidents.all().map(|(key, IncidentEntry { incident, .. })| {
                (key, incident.since, incident.known, incidents.has_reported_outdated(key))
            });
            all.filter(|(_, _, known, _)| *known != SentNotification::Nothing)
        });
        own.eq(others)
    }

    /// The records that lack their values, or probably do, each with the time since when.
    pub(crate) fn wrong_addresses(&self) -> impl Iterator<Item = (&AccountRrSetKey, SavedImpact)> {
        self.0.iter().map(|(key, saved)| (key, saved.effect)).filter(|(_, effect)| {
            effect.impact.is_some_and(FailureImpact::is_wrong_address)
                || effect.probably_outdated_since.is_some()
        })
    }

    /// All incidents in order, for saving.
    pub fn all(&self) -> impl Iterator<Item = (&AccountRrSetKey, &IncidentEntry)> {
        self.0.iter().map(|(key, saved)| (key, &saved.entry))
    }

    /// Restores a saved incident.
    pub fn put(&mut self, key: AccountRrSetKey, incident: IncidentEntry) {
        self.0.insert(key, incident.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::name::DomainName;
    use crate::record::{RecordType, RrSetKey};

    const NOW: u64 = 1_800_000_000;

    fn home() -> AccountRrSetKey {
        let name = DomainName::parse("home.example.org").expect("a name");
        AccountRrSetKey { account: "home".into(), key: RrSetKey { name, rtype: RecordType::A } }
    }

    #[test]
    fn a_temporary_problem_becomes_the_main_cause_when_it_is_repeated() {
        let mut incidents = Incidents::default();
        for (times, (cause, needs_user, expected)) in (1..).zip([
            ("offline", false, "offline"),
            ("too few answers", false, "offline"),
            ("unavailable (HTTP 502)", false, "offline"),
            ("unavailable (HTTP 503)", false, "unavailable (HTTP 503)"),
            ("no majority: a, b", false, "unavailable (HTTP 503)"),
            ("no majority: b, c", false, "no majority: b, c"),
            ("wrong token", true, "wrong token"),
            ("offline", false, "wrong token"),
        ]) {
            let incident = Incident { since: NOW, times, known: SentNotification::Nothing };
            let tracked = TrackedIncident { needs_user, ..incident.into() };
            // The daemon also saves the incidents after a check of other records.
            for _ in 0..2 {
                incidents.note_tracked(&home(), tracked, cause, NOW);
            }

            assert_eq!(incidents.main_cause(&home()), Some(expected), "after {cause}");
            assert_eq!(incidents.of(&home()).map(|entry| entry.cause.as_str()), Some(cause));
        }
    }

    #[test]
    fn an_unchecked_incident_keeps_its_time_and_expires_after_a_month() {
        let key = home();
        let incident = Incident { since: NOW, times: 1, known: SentNotification::Nothing };
        let mut incidents = Incidents::default();
        incidents.note(&key, incident, "refused", NOW);
        incidents.note(&key, incident, "", NOW + 60);
        let first = incidents.clone();
        assert_eq!(
            incidents.of(&key).map(|one| (one.last, one.cause.as_str())),
            Some((NOW, "refused"))
        );
        incidents.note(&key, Incident { times: 2, ..incident }, "refused again", NOW + 120);
        assert_eq!(incidents.of(&key).map(|one| one.last), Some(NOW + 120));
        assert!(incidents.has_same_notifications(&first), "no notification was sent");
        incidents.note(
            &key,
            Incident { known: SentNotification::Failing, ..incident },
            "refused again",
            NOW + 180,
        );
        assert!(!incidents.has_same_notifications(&first));
        incidents.prune(NOW + 179 + FORGOTTEN_AFTER);
        assert!(incidents.of(&key).is_some());
        incidents.prune(NOW + 180 + FORGOTTEN_AFTER);
        assert_eq!(incidents, Incidents::default());
    }
}
