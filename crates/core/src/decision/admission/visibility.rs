//! Finds out what the listed hostnames say about an address that no record has yet.
//!
//! The user's only proxied site has failed since the last change of address, so the listing of its
//! zone does not have the new one. But the site is going to get it, and the user wants it hidden.

use crate::address::{Family, is_local_address};
use crate::desired::RecordTemplate;
use crate::name::DomainName;
use crate::record::Record;
use crate::record::zone::{ZoneView, find_alias, has_proxy};
use crate::saved_state::{HiddenAddressKey, SavedProxy};
use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;

/// A configured A or AAAA record, including those of apps.
#[derive(Clone, Copy, Debug)]
pub struct ListedRecordFacts<'a> {
    /// Its settings.
    pub template: &'a RecordTemplate,
    /// See [`HostnameFacts::origin`](crate::decision::admission::HostnameFacts::origin).
    pub origin: &'a str,
    /// Whether the user has written no type.
    pub has_automatic_types: bool,
    /// What the state knew at the start of the round.
    pub saved: SavedProxy,
}

/// What hostnames do with the address of one origin and family.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Visibility {
    /// One of them is direct.
    Shown,
    /// This one is proxied.
    Hidden(DomainName),
    /// This one was proxied when Dynflare last updated it.
    Remembered(DomainName),
}

/// Which addresses some listed hostnames and remembered zones show or hide.
#[derive(Debug, Default)]
pub struct ListedVisibility(BTreeMap<(String, Family), Visibility>);

impl ListedVisibility {
    /// Adds a record. `zone` is the listing of its zone, if there is one. A hostname that shows an
    /// address wins over all that hide it.
    pub fn add_record(&mut self, record: &ListedRecordFacts, zone: Option<&ZoneView>) {
        let key = record.template.key();
        let (Some(family), Some(is_hidden)) = (key.rtype.family(), record.hides_address(zone))
        else {
            return;
        };

        let address = (record.origin.to_owned(), family);
        if is_hidden {
            self.0.entry(address).or_insert_with(|| Visibility::Hidden(key.name.clone()));
        } else {
            self.0.insert(address, Visibility::Shown);
        }
    }

    /// Adds that a zone has hidden an address behind this hostname. Call this after the records,
    /// which know better.
    pub fn add_remembered(&mut self, key: &HiddenAddressKey, proxied_name: &DomainName) {
        let remembered = || Visibility::Remembered(proxied_name.clone());
        self.0.entry((key.origin.clone(), key.family)).or_insert_with(remembered);
    }

    pub(super) fn of(&self, origin: &str, family: Family) -> Option<&Visibility> {
        self.0.get(&(origin.to_owned(), family))
    }

    pub(super) fn hides_any(&self) -> bool {
        self.0.values().any(|visibility| *visibility != Visibility::Shown)
    }
}

impl ListedRecordFacts<'_> {
    /// Whether it hides its address or shows it, by its option, or else by the listing, or else by
    /// the state. `None` if it does neither, as far as these tell.
    fn hides_address(&self, zone: Option<&ZoneView>) -> Option<bool> {
        let option = self.template.empty_rrset().attributes.proxied;
        let existing = zone.and_then(|zone| zone.hostnames().get(&self.template.key().name));
        if existing.is_some_and(|records| self.gets_no_address(records)) {
            return None;
        }
        if option == Some(true) {
            return Some(true);
        }

        // An app only gets its address once it has been admitted.
        if self.template.is_for_app() && self.saved.is_proxied.is_none() {
            return (existing.is_none() && self.saved.starts_proxied).then_some(true);
        }

        match existing {
            Some(records) if has_proxy(records) => Some(true),
            Some(records) if records.iter().any(|record| self.is_own_and_public(record)) => {
                Some(false)
            }
            Some(_) => option,
            None if self.saved.starts_proxied => Some(true),
            None => self.saved.is_proxied.or(option),
        }
    }

    /// Whether the hostname is an alias, or may keep only its other IP version.
    fn gets_no_address(&self, existing: &[Record]) -> bool {
        let has_own_type = existing.iter().any(|record| record.key == *self.template.key());
        let may_be_omitted = (self.has_automatic_types || self.template.is_for_app())
            && self.saved.is_proxied.is_none();
        find_alias(existing).is_some() || (may_be_omitted && !has_own_type)
    }

    /// Whether Dynflare would give this existing record the address, and DNS shows it so far.
    fn is_own_and_public(&self, record: &Record) -> bool {
        let comment = record.attributes.comment.as_deref().unwrap_or_default();
        record.key == *self.template.key()
            && record.address().is_some_and(|address| !is_local_address(address))
            && !self.template.owner().is_marked_as_other(comment)
            && !self.template.owner().is_other_owner_named(comment)
    }
}
