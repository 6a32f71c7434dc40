//! The state that all threads read: the zones with their recent differences, and the keys. Only the
//! commit thread writes it, and only after a change is durable.

use crate::draft::PendingNames;
use crate::name::{self, NameKey, WireName};
use crate::settings::{KeySettings, TransferPermission};
use crate::zone::{ZoneContents, is_newer};
use dynflare_core::name::DomainName;
use parking_lot::{RwLock, RwLockReadGuard};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tokio::sync::watch;

/// Differences of a zone are kept at least up to this size, in bytes.
const MIN_HISTORY_SIZE: usize = 64 * 1024;
/// Approximate memory overhead of a name in a difference, in bytes.
const NAME_COST: usize = 48;

/// The serial number of each zone.
pub type ZoneSerials = BTreeMap<DomainName, u32>;

/// The changed names of one commit, with the name of their zone.
pub(crate) type ZoneChanges = Vec<(WireName, PendingNames)>;

/// The zones and keys, shared by all threads.
pub(crate) struct SharedZoneTable {
    state: RwLock<ZoneTable>,
    serials: watch::Sender<ZoneSerials>,
}

/// All zones and keys.
#[derive(Default)]
pub(crate) struct ZoneTable {
    /// By the keys of their names, so that the zone of a name is found by removing labels.
    pub(crate) zones: BTreeMap<Box<[u8]>, AuthoritativeZone>,
    pub(crate) keys: Vec<Arc<KeySettings>>,
}

/// A zone and how it is served.
pub(crate) struct AuthoritativeZone {
    pub(crate) zone: ZoneContents,
    /// Its name if it is in the settings. Zones that are only in the store are kept, but not
    /// served.
    pub(crate) name: Option<DomainName>,
    pub(crate) transfer: Vec<TransferPermission>,
    /// The differences between successive serial numbers, without gaps. The last one leads to the
    /// current contents.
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
        self.state.read()
    }

    /// The serial numbers of all served zones. The receiver is notified when one of them changes.
    pub(crate) fn subscribe(&self) -> watch::Receiver<ZoneSerials> {
        self.serials.subscribe()
    }

    /// Makes changes visible to readers. They must be durable.
    pub(crate) fn update(&self, change: impl FnOnce(&mut ZoneTable)) {
        change(&mut self.state.write());
        let serials = self.read().serials();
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
        let zone = name::ancestors(key).find_map(|key| self.served_zone(key))?;
        Some((&zone.zone, name::relative(key, zone.zone.origin_key())?))
    }

    /// The serial number of each served zone.
    pub(crate) fn serials(&self) -> ZoneSerials {
        self.zones
            .values()
            .filter_map(|zone| Some((zone.name.clone()?, zone.zone.serial())))
            .collect()
    }

    /// The zone with exactly this key, if it is served.
    pub(crate) fn served_zone(&self, key: &[u8]) -> Option<&AuthoritativeZone> {
        self.zones.get(key).filter(|zone| zone.name.is_some())
    }

    /// The zone with this name. If it is missing, an empty one is added, which is not served.
    pub(crate) fn get_or_add(&mut self, origin: WireName) -> &mut AuthoritativeZone {
        let key = NameKey::from_wire(&origin).as_ref().into();
        self.zones.entry(key).or_insert_with(|| AuthoritativeZone {
            zone: ZoneContents::new(origin),
            name: None,
            transfer: Vec::new(),
            differences: VecDeque::new(),
            differences_size: 0,
        })
    }

    /// Applies changes that are durable.
    pub(crate) fn apply(&mut self, changes: &ZoneChanges) {
        for (origin, names) in changes {
            self.get_or_add(*origin).apply(names);
        }
    }
}

impl AuthoritativeZone {
    /// Makes written changes visible to readers, and keeps the difference for incremental
    /// transfers.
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

    /// Adds a difference. Drops the oldest ones when all differences are larger than the zone: a
    /// full transfer is then cheaper.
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
