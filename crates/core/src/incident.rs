//! Failing records: since when, how often in a row, and whether the user was notified.
//!
//! The scheduler keeps incidents between rounds, and the saved state keeps them between processes,
//! such as successive cron runs or a daemon. The user is therefore notified once per incident,
//! regardless of which process detects its start or end.

use crate::record::AccountRrSetKey;
#[cfg(feature = "serde")]
use crate::serialization::{null_as_default, rows};
use alloc::collections::BTreeMap;
use alloc::string::String;

#[doc(hidden)]
pub use crate::renamed::incident::*;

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

    /// Notes the current incident of a record, with its reason.
    pub fn note(&mut self, key: &AccountRrSetKey, incident: Incident, cause: &str, now: u64) {
        // An unchanged incident means that the record was not checked since.
        if self.of(key).is_none_or(|known| known.incident != incident) {
            self.put(key.clone(), IncidentEntry { incident, last: now, cause: cause.into() });
        }
    }

    /// Removes the incident of a record.
    pub fn end(&mut self, key: &AccountRrSetKey) {
        self.0.remove(key);
    }

    /// Removes incidents of records that have not been checked for a long time.
    pub fn prune(&mut self, now: u64) {
        self.0.retain(|_, incident| now.saturating_sub(incident.last) < FORGOTTEN_AFTER);
    }

    /// Whether both contain the same notifications. Incidents without a notification are ignored.
    pub fn has_same_notifications(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|incidents| {
            let all = incidents
                .all()
                .map(|(key, IncidentEntry { incident, .. })| (key, incident.since, incident.known));
            all.filter(|(_, _, known)| *known != SentNotification::Nothing)
        });
        own.eq(others)
    }

    /// All incidents in order, for saving.
    pub fn all(&self) -> impl Iterator<Item = (&AccountRrSetKey, &IncidentEntry)> {
        self.0.iter()
    }

    /// Restores a saved incident.
    pub fn put(&mut self, key: AccountRrSetKey, incident: IncidentEntry) {
        self.0.insert(key, incident);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::name::DomainName;
    use crate::record::{RecordType, RrSetKey};

    const NOW: u64 = 1_800_000_000;

    #[test]
    fn an_unchecked_incident_keeps_its_time_and_expires_after_a_month() {
        let name = DomainName::parse("home.example.org").expect("a name");
        let key = AccountRrSetKey {
            account: "home".into(),
            key: RrSetKey { name, rtype: RecordType::A },
        };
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
