//! All configured A and AAAA records, also those that a round leaves out. The verdict about one
//! hostname can depend on any of them.

use crate::round::managed_record::ManagedRecord;
use dynflare_core::decision::admission::{ListedRecordFacts, ListedVisibility};
use dynflare_core::decision::new_name_proxy::starts_proxied;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneView;
use dynflare_core::saved_state::{HiddenAddressKey, SavedProxy, SavedState};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

/// The records, with what the state knew about them before the round wrote anything. In the middle
/// of a round, a new proxied record looks direct, and a new source is not saved yet.
pub(super) struct ConfiguredIndex {
    records: Arc<[ManagedRecord]>,
    /// One entry for each record.
    saved: Vec<SavedProxy>,
    /// See [`SavedState::earlier_addresses`].
    pub(super) earlier_addresses: BTreeSet<IpAddr>,
    /// See [`SavedState::hidden_addresses`].
    pub(super) hidden_addresses: Vec<(HiddenAddressKey, DomainName)>,
    /// Few rounds need this, so it is built on demand.
    index: OnceLock<NameIndex>,
}

/// The positions of the records.
#[derive(Default)]
struct NameIndex {
    by_name: BTreeMap<DomainName, Vec<usize>>,
    /// By their hostname and by each domain above it.
    by_domain: BTreeMap<DomainName, Vec<usize>>,
}

/// One of the records.
#[derive(Clone, Copy)]
pub(super) struct ConfiguredRecord<'c> {
    pub(super) settings: &'c ManagedRecord,
    saved: SavedProxy,
}

/// What the zones of all these records, and the remembered zones, show and hide.
#[derive(Default)]
pub(super) struct AllZones {
    /// The zones that were worth listing, and have answered in time.
    pub(super) listings: Vec<Arc<ZoneView>>,
    pub(super) visibility: ListedVisibility,
}

impl ConfiguredIndex {
    pub(super) fn new(records: &Arc<[ManagedRecord]>, state: &SavedState) -> Self {
        let saved_proxy = |record: &ManagedRecord| {
            let key = record.account_rrset_key();
            state.saved_proxy(&key, starts_proxied(&key, &record.template.empty_rrset(), state))
        };
        let hidden = state.hidden_addresses().map(|(key, name)| (key.clone(), name.clone()));

        Self {
            records: Arc::clone(records),
            saved: records.iter().map(saved_proxy).collect(),
            earlier_addresses: state.earlier_addresses(),
            hidden_addresses: hidden.collect(),
            index: OnceLock::new(),
        }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = ConfiguredRecord<'_>> {
        let all = (0..self.records.len()).map(|position| self.at(position));
        all.filter(|record| record.settings.template.key().rtype.is_address())
    }

    /// The records of a hostname, at any account.
    pub(super) fn of_name(&self, name: &DomainName) -> impl Iterator<Item = ConfiguredRecord<'_>> {
        self.index().by_name.get(name).into_iter().flatten().map(|position| self.at(*position))
    }

    /// The records of a domain and of the hostnames below it, at any account.
    pub(super) fn within(&self, domain: &DomainName) -> impl Iterator<Item = ConfiguredRecord<'_>> {
        self.index().by_domain.get(domain).into_iter().flatten().map(|position| self.at(*position))
    }

    fn at(&self, position: usize) -> ConfiguredRecord<'_> {
        ConfiguredRecord { settings: &self.records[position], saved: self.saved[position] }
    }

    fn index(&self) -> &NameIndex {
        self.index.get_or_init(|| {
            let mut index = NameIndex::default();
            for (position, record) in self.records.iter().enumerate() {
                let key = record.template.key();
                if !key.rtype.is_address() {
                    continue;
                }

                index.by_name.entry(key.name.clone()).or_default().push(position);
                for domain in successors(Some(key.name.clone()), DomainName::parent) {
                    index.by_domain.entry(domain).or_default().push(position);
                }
            }
            index
        })
    }
}

impl ConfiguredRecord<'_> {
    /// Adds whether it shows or hides its address. `zone` is the listing of its zone, if there is
    /// one.
    pub(super) fn add_to(self, visibility: &mut ListedVisibility, zone: Option<&ZoneView>) {
        let record = ListedRecordFacts {
            template: &self.settings.template,
            origin: &self.settings.origin(),
            has_automatic_types: self.settings.has_automatic_types,
            saved: self.saved,
        };
        visibility.add_record(&record, zone);
    }

    /// Whether its option or the state says that it is proxied.
    pub(super) fn is_proxied(self) -> bool {
        self.settings.template.asks_for_proxy() || self.saved.is_proxied == Some(true)
    }

    /// Whether the state knows nothing about its hostname.
    pub(super) fn is_unknown(self) -> bool {
        !self.saved.is_hostname_known
    }
}
