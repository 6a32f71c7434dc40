//! Changes to a zone that are not durable yet: a few names layered over the current contents.
//!
//! A [`ZoneDraft`] belongs to one change. It either becomes part of the [`PendingNames`] of its
//! batch or is dropped without any effect.

use crate::rdata::{self, code};
use crate::rrsets::{self, RecordLimitError, RrSetRef};
use crate::zone::{self, ZoneContents};
use std::collections::{BTreeMap, BTreeSet};

/// The new contents of changed names, by their relative keys. The value is empty if the name is
/// deleted.
pub(crate) type PendingNames = BTreeMap<Box<[u8]>, Vec<u8>>;

/// The changes of a finished draft.
pub(crate) struct ZoneDraftOutcome {
    /// The changed names. Empty if nothing has changed.
    pub(crate) names: PendingNames,
    /// The serial number of the zone after the change.
    pub(crate) serial: u32,
}

/// One change being made.
pub(crate) struct ZoneDraft<'z> {
    zone: &'z ZoneContents,
    batch: &'z PendingNames,
    changes: PendingNames,
}

impl<'z> ZoneDraft<'z> {
    pub(crate) fn new(zone: &'z ZoneContents, batch: &'z PendingNames) -> Self {
        Self { zone, batch, changes: PendingNames::new() }
    }

    /// The sets of a name, including the change; empty if it has no records.
    pub(crate) fn sets(&self, key: &[u8]) -> &[u8] {
        match self.changes.get(key).or_else(|| self.batch.get(key)) {
            Some(sets) => sets,
            None => self.zone.sets(key).unwrap_or_default(),
        }
    }

    /// The set of a name and type.
    pub(crate) fn rrset(&self, key: &[u8], rtype: u16) -> Option<RrSetRef<'_>> {
        rrsets::find(self.sets(key), rtype)
    }

    /// Whether the set of a name and type contains exactly these values.
    pub(crate) fn has_exactly(&self, key: &[u8], rtype: u16, data: &[Vec<u8>]) -> bool {
        let Some(set) = self.rrset(key, rtype) else { return data.is_empty() };
        set.records().count() == data.len()
            && data.iter().all(|data| set.has(data))
            && data
                .iter()
                .enumerate()
                .all(|(at, one)| data[..at].iter().all(|other| !rdata::is_equal(rtype, one, other)))
    }

    /// Replaces the set of a name and type.
    pub(crate) fn replace_rrset(
        &mut self,
        key: &[u8],
        rtype: u16,
        ttl: u32,
        records: &[Vec<u8>],
    ) -> Result<(), RecordLimitError> {
        let records = records.iter().map(Vec::as_slice);
        let sets = rrsets::replace_set(self.sets(key), rtype, ttl, records)?;
        self.changes.insert(key.into(), sets);
        Ok(())
    }

    /// The serial number, including the change.
    pub(crate) fn serial(&self) -> u32 {
        self.rrset(&[], code::SOA).map_or(0, |soa| zone::serial_of(soa.first()))
    }

    /// Sets the serial number of the zone.
    fn set_serial(&mut self, serial: u32) -> Result<(), RecordLimitError> {
        let Some(soa) = self.rrset(&[], code::SOA) else { return Ok(()) };
        let (ttl, data) = (soa.ttl, zone::with_serial(soa.first(), serial));
        self.replace_rrset(&[], code::SOA, ttl, &[data])
    }

    /// Increases the serial number (RFC 2136 §3.6), unless nothing has changed or the client has
    /// increased it.
    pub(crate) fn finish(mut self) -> Result<ZoneDraftOutcome, RecordLimitError> {
        let before = Self::new(self.zone, self.batch);
        self.changes.retain(|key, sets| !is_same(before.sets(key), sets));
        let old = before.serial();
        if !self.changes.is_empty() && self.serial() == old {
            self.set_serial(zone::next_serial(old))?;
        }
        let serial = self.serial();
        Ok(ZoneDraftOutcome { names: self.changes, serial })
    }
}

/// Whether two pieces contain the same sets. The order of records does not matter.
fn is_same(one: &[u8], other: &[u8]) -> bool {
    let sorted = |piece| {
        let records = rrsets::iter(piece)
            .flat_map(|set| set.records().map(move |data| (set.rtype, set.ttl, data)));
        records.collect::<BTreeSet<_>>()
    };
    one == other || (one.len() == other.len() && sorted(one) == sorted(other))
}
