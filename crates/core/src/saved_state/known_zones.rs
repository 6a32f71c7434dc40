//! The zones of records, as the providers identify them. With them, a run can start with reading
//! the records.

use crate::Timestamp;
use crate::name::DomainName;
use crate::record::zone::ZoneQuery;
use crate::serialization::map_changes::apply_changes;
#[cfg(feature = "serde")]
use crate::serialization::rows;
use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;
use core::time::Duration;

/// How long a zone is used without asking the provider. A longer zone could contain the
/// record by then.
const MAX_AGE: Duration = Duration::from_hours(24);

/// The zones that were found in the last 24 hours.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct KnownZones(
    #[cfg_attr(feature = "serde", serde(with = "rows"))] BTreeMap<ZoneQuery, KnownZone>,
);

/// A zone that a provider has reported.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct KnownZone {
    /// Its name.
    pub zone: DomainName,
    /// The provider's identifier.
    pub id: String,
    /// When it was found.
    pub found: Timestamp,
}

impl KnownZones {
    /// The zone of a name, if it was found recently.
    pub fn find(&self, query: &ZoneQuery, now: Timestamp) -> Option<&KnownZone> {
        self.0.get(query).filter(|zone| zone.found.distance(now) < MAX_AGE)
    }

    /// Notes the zone of a name.
    pub fn note(&mut self, query: ZoneQuery, zone: KnownZone) {
        self.0.insert(query, zone);
    }

    /// Removes the zones that are too old to be used.
    pub fn prune(&mut self, now: Timestamp) {
        self.0.retain(|_, zone| zone.found.distance(now) < MAX_AGE);
    }

    /// Applies the changes between `before` and `after`.
    pub fn merge(&mut self, before: &Self, after: &Self) {
        apply_changes(&mut self.0, &before.0, &after.0);
    }
}

impl ZoneQuery {
    /// Asks for the zone of a name in an account.
    pub fn new(account: &str, name: &DomainName) -> Self {
        Self { account: account.to_owned(), name: name.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

    fn query(name: &str) -> ZoneQuery {
        ZoneQuery::new("home", &DomainName::parse(name).expect("a name"))
    }

    fn zone(id: &str, found: Timestamp) -> KnownZone {
        KnownZone { zone: query("example.org").name, id: id.to_owned(), found }
    }

    #[test]
    fn a_zone_is_used_for_a_day() {
        let mut zones = KnownZones::default();
        zones.note(query("www.example.org"), zone("1", NOW));
        assert_eq!(
            zones.find(
                &query("www.example.org"),
                NOW.plus(MAX_AGE.saturating_sub(Duration::from_secs(1)))
            ),
            Some(&zone("1", NOW))
        );
        assert_eq!(zones.find(&query("www.example.org"), NOW.plus(MAX_AGE)), None);
        assert_eq!(zones.find(&query("mail.example.org"), NOW), None);
        zones.prune(NOW.plus(MAX_AGE));
        assert_eq!(zones, KnownZones::default());
    }

    #[test]
    fn merging_applies_the_changes_of_another_process() {
        let mut before = KnownZones::default();
        before.note(query("a.example.org"), zone("1", NOW));
        before.note(query("b.example.org"), zone("1", NOW));
        let (mut merged, mut after) = (before.clone(), before.clone());
        merged.note(query("c.example.org"), zone("1", NOW));
        after.0.remove(&query("a.example.org"));
        after.note(query("b.example.org"), zone("2", NOW.plus(Duration::from_secs(1))));
        merged.merge(&before, &after);
        let ids = ["a", "b", "c"].map(|name| {
            merged
                .find(&query(&(name.to_owned() + ".example.org")), NOW)
                .map(|zone| zone.id.clone())
        });
        assert_eq!(ids, [None, Some("2".to_owned()), Some("1".to_owned())]);
    }
}
