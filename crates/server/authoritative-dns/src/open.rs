//! Applies settings to the stored zones, at start and when the settings change.

use crate::change::{self, EncodedRrSetChange, ZoneRrSetChange};
use crate::delegation::ZoneDelegation;
use crate::draft::{PendingNames, ZoneDraft};
use crate::journal::{JournalError, JournalStore};
use crate::name::{self, NameKey, WireName};
use crate::rdata::code;
use crate::settings::{
    KeySettings, NameServerSettings, NameServerSetupError, ServedZoneSettings, Soa, StorageLocation,
};
use crate::state::{ZoneChanges, ZoneTable};
use crate::tsig;
use crate::zone::ZoneContents;
use dynflare_core::record::RrSet;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;

/// Opens the store and applies the settings to its zones. The result is durable when this returns.
/// Zones that are only in memory have no journal.
pub(crate) fn load_zones(
    settings: NameServerSettings,
) -> Result<(ZoneTable, Option<JournalStore>), NameServerSetupError> {
    let (mut journal, mut state) = match settings.store {
        StorageLocation::Memory => (None, ZoneTable::default()),
        StorageLocation::File(path) => {
            let (journal, state) = JournalStore::open(&path).map_err(|error| match error {
                JournalError::Unavailable(reason) => NameServerSetupError::Store { path, reason },
                JournalError::Invalid(reason) => {
                    NameServerSetupError::InvalidStore { path, reason }
                }
            })?;
            (Some(journal), state)
        }
    };
    let plan = ReconfigurationPlan::new(&state, settings.zones, settings.keys)?;
    plan.save(&state, journal.as_mut())?;
    plan.apply(&mut state);
    Ok((state, journal))
}

/// The changes that new settings require.
pub(crate) struct ReconfigurationPlan {
    zones: Vec<ServedZoneSettings>,
    /// Also for stored zones that are no longer served, and whose delegations are deleted.
    changes: ZoneChanges,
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
            if keys[..at].iter().any(|other| other.key.name == key.key.name) {
                return Err(NameServerSetupError::DuplicateKey(key.key.name.to_string()));
            }
        }
        let mut served = BTreeSet::new();
        for settings in &zones {
            if !served.insert(NameKey::from_name(&settings.name).to_vec()) {
                return Err(NameServerSetupError::DuplicateZone(settings.name.clone()));
            }
        }
        let mut inner_zones: BTreeMap<Box<[u8]>, InnerZones> = BTreeMap::new();
        let mut changes = ZoneChanges::new();
        let stored = state.zones.values().map(|zone| &zone.zone);
        for zone in stored.filter(|zone| !served.contains(zone.origin_key())) {
            let delegation = ZoneDelegation::to(zone, &PendingNames::new());
            if let Some(parent) = closest_above(zone.origin_key(), &served)
                && !delegation.is_empty()
            {
                inner_zones.entry(parent.into()).or_default().removed.push(delegation);
                changes.push((*zone.origin(), without_servers(zone)));
            }
        }
        // Inner zones come first, because the zones above them contain their delegations.
        zones.sort_by_key(|zone| Reverse(zone.name.labels().count()));
        for settings in &zones {
            let new_zone = ZoneContents::new(WireName::from_name(&settings.name));
            let zone =
                state.zones.get(new_zone.origin_key()).map_or(&new_zone, |stored| &stored.zone);
            let inner = inner_zones.remove(zone.origin_key()).unwrap_or_default();
            let pending = prepare(zone, settings, &inner)?;
            if let Some(parent) = closest_above(zone.origin_key(), &served) {
                let delegation = ZoneDelegation::to(zone, &pending);
                inner_zones.entry(parent.into()).or_default().served.push(delegation);
            }
            changes.push((*zone.origin(), pending));
        }
        changes.retain(|(_, names)| !names.is_empty());
        Ok(Self { zones, changes, keys })
    }

    /// Writes the changes to zone contents to the journal, if there is one. This must precede
    /// [`Self::apply`].
    pub(crate) fn save(
        &self,
        state: &ZoneTable,
        journal: Option<&mut JournalStore>,
    ) -> Result<(), NameServerSetupError> {
        let Some(journal) = journal.filter(|_| !self.changes.is_empty()) else { return Ok(()) };
        journal.commit(state, &self.changes).map_err(|error| NameServerSetupError::Store {
            path: journal.path.clone(),
            reason: format!("could not be written: {error}"),
        })
    }

    /// Applies the settings. Zones that are no longer in the settings stay in the store, but are
    /// not served.
    pub(crate) fn apply(self, state: &mut ZoneTable) {
        state.apply(&self.changes);
        for zone in state.zones.values_mut() {
            zone.name = None;
        }
        for settings in self.zones {
            let zone = state.get_or_add(WireName::from_name(&settings.name));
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
    name::ancestors(zone).skip(1).find(|above| served.contains(*above))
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
    let invalid = |rrset: &dyn Display, reason: &dyn Display| NameServerSetupError::InvalidRrSet {
        zone: settings.name.clone(),
        rrset: rrset.to_string(),
        reason: reason.to_string(),
    };
    let too_much = |rtype: &str| invalid(&rtype, &"it is too large");
    let serial = if known { zone.serial() } else { settings.first_serial.unwrap_or_else(clock) };
    let soa = soa(&settings.soa, serial);
    draft.replace_rrset(&[], code::SOA, settings.soa.ttl, &[soa]).map_err(|_| too_much("SOA"))?;
    let servers: Vec<Vec<u8>> =
        settings.servers.iter().map(|name| WireName::from_name(name).to_vec()).collect();
    draft.replace_rrset(&[], code::NS, settings.soa.ttl, &servers).map_err(|_| too_much("NS"))?;
    // Before the settings, which may define the same addresses.
    for delegation in &inner.removed {
        delegation.remove(&mut draft, zone.origin_key()).map_err(|_| too_much("NS"))?;
    }
    let initial: &[RrSet] = if known { &[] } else { &settings.initial };
    let encode = |set: &RrSet| {
        EncodedRrSetChange::encode(zone.origin_key(), ZoneRrSetChange::unconditional(set.clone()))
            .map_err(|error| invalid(&set.key, &error))
    };
    let changes: Vec<_> =
        initial.iter().chain(&settings.fixed).map(encode).collect::<Result<_, _>>()?;
    change::apply_to(&mut draft, &changes).map_err(|error| invalid(&settings.name, &error))?;
    for delegation in &inner.served {
        delegation.add(&mut draft, zone.origin_key()).map_err(|_| too_much("NS"))?;
    }
    Ok(draft.finish().map_err(|_| too_much("SOA"))?.names)
}

fn soa(soa: &Soa, serial: u32) -> Vec<u8> {
    let mut data =
        [&*WireName::from_name(&soa.primary), &*WireName::from_name(&soa.contact)].concat();
    for number in [serial, soa.refresh, soa.retry, soa.expire, soa.minimum] {
        data.extend(number.to_be_bytes());
    }
    data
}

/// A serial number from the clock: the seconds since 1970. They fit into 32 bits until 2106 and
/// then wrap around, which serial number arithmetic allows.
fn clock() -> u32 {
    let [.., a, b, c, d] = tsig::now().as_secs().to_be_bytes();
    u32::from_be_bytes([a, b, c, d]).max(1)
}
