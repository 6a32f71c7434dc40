//! The questions that the referee asks about the records at Cloudflare.

use super::random_home::{NAMED_OWNER, OTHER_MARKS, OWN_MARK};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{ZONES, value, zone_of};

/// The records at one moment.
#[derive(Clone, Copy)]
pub(super) struct Snapshot<'r>(pub(super) &'r [FakeRecord]);

impl<'r> Snapshot<'r> {
    /// The A and AAAA records in the zone of the wishes.
    pub(super) fn addresses(self) -> impl Iterator<Item = &'r FakeRecord> {
        let is_in_zone = |record: &FakeRecord| zone_of(&record.name) == Some(ZONES[0]);
        self.0.iter().filter(move |record| record.rtype != "CNAME" && is_in_zone(record))
    }

    /// All records of a hostname.
    pub(super) fn of(self, name: &str) -> Vec<&'r FakeRecord> {
        self.0.iter().filter(|record| record.name == name).collect()
    }

    pub(super) fn has_type(self, name: &str, rtype: &str) -> bool {
        self.of(name).iter().any(|record| record.rtype == rtype)
    }

    pub(super) fn has_value(self, name: &str, content: &str) -> bool {
        self.of(name).iter().any(|record| record.content == content)
    }

    /// One proxied record puts the whole hostname behind the proxy.
    pub(super) fn is_proxied(self, name: &str) -> bool {
        self.of(name).iter().any(|record| record.proxied)
    }

    pub(super) fn alias_target(self, name: &str) -> Option<&'r str> {
        let alias = self.of(name).into_iter().find(|record| record.rtype == "CNAME")?;
        Some(&alias.content)
    }

    /// Whether visitors of a hostname get the proxy, also through a wildcard or an alias.
    pub(super) fn leads_to_proxy(self, name: &str) -> bool {
        let zone = zone_of(name).expect("a zone");
        let wildcard = format!("*.{zone}");
        let owner = if name != zone && self.of(name).is_empty() { &wildcard } else { name };

        self.is_proxied(owner) || self.alias_target(owner).is_some_and(|one| self.is_proxied(one))
    }

    pub(super) fn is_hand_made(self, name: &str) -> bool {
        let records = self.of(name);
        !records.is_empty() && records.iter().all(|record| !has_mark(record))
    }

    /// The records whose addresses DNS shows.
    pub(super) fn direct(self) -> impl Iterator<Item = &'r FakeRecord> {
        self.addresses().filter(move |record| !self.is_proxied(&record.name))
    }

    pub(super) fn proxied(self) -> impl Iterator<Item = &'r FakeRecord> {
        self.addresses().filter(move |record| self.is_proxied(&record.name))
    }

    /// Whether the zone of the wishes has a proxied address or alias.
    pub(super) fn has_proxied_site(self) -> bool {
        self.0.iter().any(|record| record.proxied && zone_of(&record.name) == Some(ZONES[0]))
    }

    pub(super) fn shows_any(self, addresses: &[&str]) -> bool {
        self.direct().any(|record| addresses.contains(&record.content.as_str()))
    }

    pub(super) fn hides_any(self, addresses: &[&str]) -> bool {
        self.proxied().any(|record| addresses.contains(&record.content.as_str()))
    }

    /// The types of a hostname's direct records with a public address that Dynflare may replace.
    pub(super) fn public_types(self, name: &str) -> Vec<&'r str> {
        let own = self.direct().filter(|record| record.name == name && !has_other_owner(record));
        let public = own.filter(|record| record.content != value("LAN"));
        public.map(|record| record.rtype.as_str()).collect()
    }

    pub(super) fn wildcard(self) -> Option<&'r FakeRecord> {
        self.0.iter().find(|record| record.name.starts_with('*'))
    }
}

pub(super) fn is_marked_other(record: &FakeRecord) -> bool {
    record.comment.as_deref().is_some_and(|comment| OTHER_MARKS.contains(&comment))
}

pub(super) fn has_other_owner(record: &FakeRecord) -> bool {
    is_marked_other(record) || record.comment.as_deref() == Some(NAMED_OWNER)
}

pub(super) fn has_mark(record: &FakeRecord) -> bool {
    has_other_owner(record) || record.comment.as_deref() == Some(OWN_MARK)
}
