//! The state that all threads read: the zones with their recent differences, and the keys. Only the commit
//! thread writes it, and only after a change is durable.

use crate::draft::PendingNames;
use crate::name;
use crate::settings::{KeySettings, TransferPermission};
use crate::zone::{ZoneContents, is_newer};
use dynflare_core::name::DomainName;
use std::collections::{BTreeMap, VecDeque};
use std::iter;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};
use tokio::sync::watch;

/// Differences of a zone are kept at least up to this size, in bytes.
const MIN_HISTORY_SIZE: usize = 64 * 1024;
/// Approximate memory overhead of a name in a difference, in bytes.
const NAME_COST: usize = 48;

/// The serial number of each zone.
pub type ZoneSerials = BTreeMap<DomainName, u32>;

/// The zones and keys, shared by all threads.
pub(crate) struct SharedZoneTable {
    state: RwLock<ZoneTable>,
    serials: watch::Sender<ZoneSerials>,
}

/// All zones and keys.
pub(crate) struct ZoneTable {
    /// Sorted by key, so that the zone of a name is found by removing labels.
    pub(crate) zones: Vec<AuthoritativeZone>,
    pub(crate) keys: Vec<Arc<KeySettings>>,
}

/// A zone and how it is served.
pub(crate) struct AuthoritativeZone {
    pub(crate) zone: ZoneContents,
    /// Its name if it is in the settings. Zones that are only in the store are kept, but not served.
    pub(crate) name: Option<DomainName>,
    pub(crate) transfer: Vec<TransferPermission>,
    /// The differences between successive serial numbers, without gaps. The last one leads to the current
    /// contents.
    pub(crate) differences: VecDeque<Difference>,
    /// Approximate size of the differences, in bytes.
    differences_size: usize,
}

/// The effect of one commit on a zone.
pub(crate) struct Difference {
    pub(crate) from: u32,
    pub(crate) to: u32,
    pub(crate) names: Box<[NameChange]>,
}

/// The effect of one commit on a name: its sets before and after.
pub(crate) struct NameChange {
    pub(crate) key: Box<[u8]>,
    pub(crate) old: Box<[u8]>,
    pub(crate) new: Box<[u8]>,
}

impl SharedZoneTable {
    pub(crate) fn new(state: ZoneTable) -> Self {
        let serials = watch::Sender::new(state.serials());
        Self { state: RwLock::new(state), serials }
    }

    pub(crate) fn read(&self) -> RwLockReadGuard<'_, ZoneTable> {
        // The lock is only poisoned by a panic. A panicking reader leaves the state unchanged.
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// The serial numbers of all served zones. The receiver is notified when one of them changes.
    pub(crate) fn subscribe(&self) -> watch::Receiver<ZoneSerials> {
        self.serials.subscribe()
    }

    /// Makes durable changes visible to readers.
    pub(crate) fn apply(&self, pending: &BTreeMap<Box<[u8]>, PendingNames>) {
        let mut changed = Vec::with_capacity(pending.len());
        {
            let mut state = self.state.write().unwrap_or_else(PoisonError::into_inner);
            for (zone, names) in pending {
                let Some(index) = state.zone_index(zone) else { continue };
                let served_zone = &mut state.zones[index];
                served_zone.apply(names);
                changed.extend(served_zone.name.clone().map(|name| (name, served_zone.zone.serial())));
            }
        }
        self.serials.send_modify(|serials| serials.extend(changed));
    }

    /// Applies new settings, whose changes must be durable.
    pub(crate) fn reconfigure(&self, apply_settings: impl FnOnce(&mut ZoneTable)) {
        let serials = {
            let mut state = self.state.write().unwrap_or_else(PoisonError::into_inner);
            apply_settings(&mut state);
            state.serials()
        };
        self.serials.send_replace(serials);
    }
}

impl Difference {
    pub(crate) fn size(&self) -> usize {
        let size = |name: &NameChange| NAME_COST + name.key.len() + name.old.len() + name.new.len();
        self.names.iter().map(size).sum()
    }
}

impl ZoneTable {
    /// The closest served zone that contains a name. Returns its contents and the key of the name
    /// relative to it.
    pub(crate) fn closest_zone<'k>(&self, key: &'k [u8]) -> Option<(&ZoneContents, &'k [u8])> {
        let zone = match self.zones.as_slice() {
            [zone] => zone.name.as_ref().map(|_| zone)?,
            _ => {
                iter::successors(Some(key), |key| name::parent(key)).find_map(|key| self.served_zone(key))?
            }
        };
        Some((&zone.zone, name::relative(key, zone.zone.origin_key())?))
    }

    /// The serial number of each served zone.
    pub(crate) fn serials(&self) -> ZoneSerials {
        let zone = self.zones.iter();
        zone.filter_map(|zone| Some((zone.name.clone()?, zone.zone.serial()))).collect()
    }

    /// The zone with exactly this key, if it is served.
    pub(crate) fn served_zone(&self, key: &[u8]) -> Option<&AuthoritativeZone> {
        self.zone_index(key).map(|index| &self.zones[index]).filter(|zone| zone.name.is_some())
    }

    /// The index of the zone with exactly this key.
    pub(crate) fn zone_index(&self, key: &[u8]) -> Option<usize> {
        self.zones.binary_search_by(|zone| zone.zone.origin_key().cmp(key)).ok()
    }
}

impl AuthoritativeZone {
    pub(crate) fn new(zone: ZoneContents) -> Self {
        Self { zone, name: None, transfer: Vec::new(), differences: VecDeque::new(), differences_size: 0 }
    }

    /// Makes written changes visible to readers, and keeps the difference for incremental transfers.
    pub(crate) fn apply(&mut self, pending: &PendingNames) {
        let is_new = self.zone.soa().is_none();
        let from = self.zone.serial();
        let mut names = Vec::with_capacity(pending.len());
        for (key, new) in pending {
            let old = self.zone.sets(key).unwrap_or_default().into();
            self.zone.replace_name_records(key, new);
            names.push(NameChange { key: key.clone(), old, new: new.as_slice().into() });
        }
        if !is_new {
            self.add_difference(Difference { from, to: self.zone.serial(), names: names.into() });
        }
    }

    /// Adds a difference. Drops the oldest ones when all differences are larger than the zone: a full
    /// transfer is then cheaper.
    pub(crate) fn add_difference(&mut self, difference: Difference) {
        let is_next = self.differences.back().is_none_or(|last| last.to == difference.from);
        if !is_next || !is_newer(difference.to, difference.from) {
            // A secondary that received differences with a gap would have wrong records.
            self.differences.clear();
            self.differences_size = 0;
        }
        if is_newer(difference.to, difference.from) {
            self.differences_size += difference.size();
            self.differences.push_back(difference);
        }
        while self.differences_size > self.zone.size().max(MIN_HISTORY_SIZE) {
            let Some(oldest) = self.differences.pop_front() else { break };
            self.differences_size -= oldest.size();
        }
    }
}
