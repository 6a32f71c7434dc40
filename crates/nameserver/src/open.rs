//! Applies settings to the stored zones, at start and when the settings change.

use crate::change::{EncodedRrSetChange, ZoneRrSetChange};
use crate::delegation::ZoneDelegation;
use crate::draft::{PendingNames, ZoneDraft};
use crate::journal::{JournalError, JournalStore};
use crate::name::{self, NameKey, WireName};
use crate::rdata::code;
use crate::settings::{
    KeySettings, NameServerSettings, NameServerSetupError, ServedZoneSettings, Soa, StorageLocation,
};
use crate::state::{AuthoritativeZone, ZoneTable};
use crate::tsig;
use crate::zone::ZoneContents;
use dynflare_core::record::RrSet;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Opens the store and applies the settings to its zones. The result is durable when this returns. Zones that
/// are only in memory have no journal.
pub(crate) fn load_zones(
    settings: NameServerSettings,
) -> Result<(ZoneTable, Option<JournalStore>), NameServerSetupError> {
    let (mut journal, mut zones) = match settings.store {
        StorageLocation::Memory => (None, Vec::new()),
        StorageLocation::File(path) => {
            let (journal, zones) = JournalStore::open(&path).map_err(|error| match error {
                JournalError::Unavailable(reason) => NameServerSetupError::Store { path, reason },
                JournalError::Invalid(reason) => NameServerSetupError::InvalidStore { path, reason },
            })?;
            (Some(journal), zones)
        }
    };
    zones.sort_by(|one, other| one.zone.origin_key().cmp(other.zone.origin_key()));
    let mut state = ZoneTable { zones, keys: Vec::new() };
    let plan = ReconfigurationPlan::new(&state, settings.zones, settings.keys)?;
    plan.save(&state, journal.as_mut())?;
    plan.apply(&mut state);
    Ok((state, journal))
}

/// The changes that new settings require.
pub(crate) struct ReconfigurationPlan {
    zones: Vec<(WireName, ServedZoneSettings, PendingNames)>,
    /// Stored zones that are no longer served, and whose delegations are deleted.
    removed: Vec<(WireName, PendingNames)>,
    keys: Vec<KeySettings>,
}

impl ReconfigurationPlan {
    /// Computes the changes without applying them.
    pub(crate) fn new(
        state: &ZoneTable,
        mut zones: Vec<ServedZoneSettings>,
        keys: Vec<KeySettings>,
    ) -> Result<Self, NameServerSetupError> {
        for (at, key) in keys.iter().enumerate() {
            if keys[..at].iter().any(|other| other.key.name() == key.key.name()) {
                return Err(NameServerSetupError::DuplicateKey(key.key.name().to_string()));
            }
        }
        let mut served = BTreeSet::new();
        for settings in &zones {
            if !served.insert(NameKey::from_wire(&WireName::from_name(&settings.name)).to_vec()) {
                return Err(NameServerSetupError::DuplicateZone(settings.name.clone()));
            }
        }
        let mut inner_zones: BTreeMap<Box<[u8]>, InnerZones> = BTreeMap::new();
        let mut removed = Vec::new();
        let stored = state.zones.iter().map(|zone| &zone.zone);
        for zone in stored.filter(|zone| !served.contains(zone.origin_key())) {
            let delegation = ZoneDelegation::to(zone, &PendingNames::new());
            if let Some(parent) = closest_above(zone.origin_key(), &served)
                && !delegation.is_empty()
            {
                inner_zones.entry(parent.into()).or_default().removed.push(delegation);
                removed.push((*zone.origin(), without_servers(zone)));
            }
        }
        // Inner zones come first, because the zones above them contain their delegations.
        zones.sort_by_key(|zone| Reverse(zone.name.labels().count()));
        let mut planned: Vec<(WireName, ServedZoneSettings, PendingNames)> = Vec::with_capacity(zones.len());
        for settings in zones {
            let origin = WireName::from_name(&settings.name);
            let new_zone;
            let zone = if let Some(index) = state.zone_index(&NameKey::from_wire(&origin)) {
                &state.zones[index].zone
            } else {
                new_zone = ZoneContents::new(origin);
                &new_zone
            };
            let inner = inner_zones.remove(zone.origin_key()).unwrap_or_default();
            let pending = prepare(zone, &settings, &inner)?;
            if let Some(parent) = closest_above(zone.origin_key(), &served) {
                let delegation = ZoneDelegation::to(zone, &pending);
                inner_zones.entry(parent.into()).or_default().served.push(delegation);
            }
            planned.push((origin, settings, pending));
        }
        Ok(Self { zones: planned, removed, keys })
    }

    /// Writes the changes to zone contents to the journal, if there is one. This must precede [`Self::apply`].
    pub(crate) fn save(
        &self,
        state: &ZoneTable,
        journal: Option<&mut JournalStore>,
    ) -> Result<(), NameServerSetupError> {
        let served = self.zones.iter().map(|(zone, _, pending)| (zone, pending));
        let changes = served.chain(self.removed.iter().map(|(zone, pending)| (zone, pending)));
        let changes: Vec<_> = changes.filter(|(_, pending)| !pending.is_empty()).collect();
        let Some(journal) = journal.filter(|_| !changes.is_empty()) else { return Ok(()) };
        journal.commit(state, &changes).map_err(|error| NameServerSetupError::Store {
            path: journal.path().to_owned(),
            reason: format!("could not be written: {error}"),
        })
    }

    /// Applies the settings. Zones that are no longer in the settings stay in the store, but are not served.
    pub(crate) fn apply(self, state: &mut ZoneTable) {
        for zone in &mut state.zones {
            zone.name = None;
        }
        for (origin, pending) in self.removed {
            if let Some(index) = state.zone_index(&NameKey::from_wire(&origin)) {
                state.zones[index].apply(&pending);
            }
        }
        for (origin, settings, pending) in self.zones {
            let key = NameKey::from_wire(&origin);
            let index = state
                .zones
                .binary_search_by(|zone| zone.zone.origin_key().cmp(&*key))
                .unwrap_or_else(|index| {
                    state.zones.insert(index, AuthoritativeZone::new(ZoneContents::new(origin)));
                    index
                });
            let zone = &mut state.zones[index];
            if !pending.is_empty() {
                zone.apply(&pending);
            }
            zone.name = Some(settings.name);
            zone.transfer = settings.transfer;
        }
        state.keys = self.keys.into_iter().map(Arc::new).collect();
    }
}

/// The stored zones directly inside a served one.
#[derive(Default)]
struct InnerZones {
    /// Those in the settings.
    served: Vec<ZoneDelegation>,
    /// Those that are not in the settings any more.
    removed: Vec<ZoneDelegation>,
}

/// Deletes the NS records of a zone. They are written again when it is served again.
fn without_servers(zone: &ZoneContents) -> PendingNames {
    let no_changes = PendingNames::new();
    let mut draft = ZoneDraft::new(zone, &no_changes);
    let deleted = draft.replace_rrset(&[], code::NS, 0, &[]).and_then(|()| draft.finish());
    deleted.map(|outcome| outcome.names).expect("invariant: deleting records exceeds no limit")
}

/// The closest of these zones above a zone, by their keys.
fn closest_above<'k>(zone: &'k [u8], served: &BTreeSet<Vec<u8>>) -> Option<&'k [u8]> {
    std::iter::successors(name::parent(zone), |above| name::parent(above))
        .find(|above| served.contains(*above))
}

/// Computes the changes that make a zone match its settings and the zones inside it.
fn prepare(
    zone: &ZoneContents,
    settings: &ServedZoneSettings,
    inner: &InnerZones,
) -> Result<PendingNames, NameServerSetupError> {
    let no_changes = PendingNames::new();
    let known = zone.soa().is_some();
    let mut draft = ZoneDraft::new(zone, &no_changes);
    let too_much = |description: &str| refuse(settings, description.to_owned(), "it is too large".to_owned());
    let serial = if known { zone.serial() } else { settings.first_serial.unwrap_or_else(clock) };
    let soa = soa(&settings.soa, serial);
    draft.replace_rrset(&[], code::SOA, settings.soa.ttl, &[&soa]).map_err(|_| too_much("SOA"))?;
    let servers: Vec<Vec<u8>> =
        settings.servers.iter().map(|name| WireName::from_name(name).to_vec()).collect();
    let servers: Vec<&[u8]> = servers.iter().map(Vec::as_slice).collect();
    draft.replace_rrset(&[], code::NS, settings.soa.ttl, &servers).map_err(|_| too_much("NS"))?;
    // Before the settings, which may define the same addresses.
    for delegation in &inner.removed {
        delegation.remove(&mut draft, zone.origin_key()).map_err(|_| too_much("NS"))?;
    }
    let initial: &[RrSet] = if known { &[] } else { &settings.initial };
    let sets = initial.iter().chain(&settings.fixed).cloned();
    let changes = sets
        .map(|set| {
            let description = set.key.to_string();
            EncodedRrSetChange::encode(zone.origin_key(), ZoneRrSetChange::unconditional(set))
                .map_err(|error| refuse(settings, description, error.to_string()))
        })
        .collect::<Result<Vec<_>, _>>()?;
    let full_name = settings.name.to_string();
    crate::change::apply_to(&mut draft, &changes)
        .map_err(|error| refuse(settings, full_name, error.to_string()))?;
    for delegation in &inner.served {
        delegation.add(&mut draft, zone.origin_key()).map_err(|_| too_much("NS"))?;
    }
    Ok(draft.finish().map_err(|_| too_much("SOA"))?.names)
}

fn refuse(settings: &ServedZoneSettings, description: String, reason: String) -> NameServerSetupError {
    NameServerSetupError::InvalidRrSet { zone: settings.name.clone(), rrset: description, reason }
}

fn soa(soa: &Soa, serial: u32) -> Vec<u8> {
    let mut data = [&*WireName::from_name(&soa.primary), &*WireName::from_name(&soa.contact)].concat();
    for number in [serial, soa.refresh, soa.retry, soa.expire, soa.minimum] {
        data.extend(number.to_be_bytes());
    }
    data
}

/// A serial number from the clock: the seconds since 1970. They fit into 32 bits until 2106 and then wrap
/// around, which serial number arithmetic allows.
fn clock() -> u32 {
    let [.., a, b, c, d] = tsig::now().to_be_bytes();
    u32::from_be_bytes([a, b, c, d]).max(1)
}
