//! One zone in memory: an ordered set of names, each with its sets in one allocation.
//!
//! This module finds the data for a name, including empty non-terminals, delegations and wildcards.
//! It does not know about messages.

use crate::name::{self, WireName};
use crate::rdata::code;
use crate::rrsets::{self, RrSetRef};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::ops::Bound;

/// A name and all its sets: the length of its key in two bytes, the key relative to the zone, then
/// the sets.
pub(crate) struct ZoneNode(Box<[u8]>);

impl ZoneNode {
    fn new(key: &[u8], sets: &[u8]) -> Self {
        let length = u16::try_from(key.len()).expect("invariant: a key has 510 octets at most");
        Self([&length.to_be_bytes(), key, sets].concat().into_boxed_slice())
    }

    fn split(&self) -> (&[u8], &[u8]) {
        let (length, rest) = self.0.split_first_chunk::<2>().expect("invariant: made by `new`");
        rest.split_at(usize::from(u16::from_be_bytes(*length)))
    }

    /// The key of the name, relative to the zone.
    fn key(&self) -> &[u8] {
        self.split().0
    }

    /// Its sets; never empty.
    fn sets(&self) -> &[u8] {
        self.split().1
    }
}

impl Borrow<[u8]> for ZoneNode {
    fn borrow(&self) -> &[u8] {
        self.key()
    }
}

impl PartialEq for ZoneNode {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for ZoneNode {}

impl PartialOrd for ZoneNode {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for ZoneNode {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(other.key())
    }
}

/// The contents of a zone.
pub(crate) struct ZoneContents {
    /// Its name in wire form, in lower case.
    origin: WireName,
    /// The key of its name.
    key: Box<[u8]>,
    names: BTreeSet<ZoneNode>,
    /// How many names below the apex are delegated. While there are none, lookups skip the search
    /// for delegations.
    cuts: usize,
    /// How many names have a wildcard label. While there are none, lookups skip the search for
    /// wildcards.
    wildcards: usize,
    /// Size of all names and sets, in bytes.
    size: usize,
}

/// The data that answers for a name.
pub(crate) enum ZoneLookupOutcome<'z> {
    /// The sets of the name or of a wildcard. Empty for an empty non-terminal.
    Sets(&'z [u8]),
    /// A delegation: the key of the delegated name, and its NS set.
    Cut(&'z [u8], RrSetRef<'z>),
    /// The name does not exist.
    NotFound,
}

impl ZoneContents {
    /// An empty zone.
    pub(crate) fn new(origin: WireName) -> Self {
        let origin = origin.lower();
        let key = name::NameKey::from_wire(&origin).as_ref().into();
        Self { origin, key, names: BTreeSet::new(), cuts: 0, wildcards: 0, size: 0 }
    }

    pub(crate) fn origin(&self) -> &WireName {
        &self.origin
    }

    pub(crate) fn origin_key(&self) -> &[u8] {
        &self.key
    }

    /// The sets of a name; `None` if it has no records.
    pub(crate) fn sets(&self, key: &[u8]) -> Option<&[u8]> {
        self.names.get(key).map(ZoneNode::sets)
    }

    /// The keys and sets of all names that have records, in canonical order.
    pub(crate) fn names(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.names.iter().map(ZoneNode::split)
    }

    /// How many names have records.
    pub(crate) fn name_count(&self) -> usize {
        self.names.len()
    }

    /// Size of all names and sets in bytes, without the overhead of the allocator.
    pub(crate) fn size(&self) -> usize {
        self.size
    }

    /// Replaces all sets of a name. Empty `sets` delete the name.
    pub(crate) fn replace_name_records(&mut self, key: &[u8], sets: &[u8]) {
        let old = if sets.is_empty() {
            self.names.take(key)
        } else {
            self.names.replace(ZoneNode::new(key, sets))
        };
        let marks = |sets: &[u8]| {
            let delegated = !key.is_empty() && rrsets::find(sets, code::NS).is_some();
            (usize::from(delegated), usize::from(!sets.is_empty() && has_wildcard_label(key)))
        };
        let before = marks(old.as_ref().map_or(&[], |old| old.sets()));
        let after = marks(sets);

        let new = if sets.is_empty() { 0 } else { 2 + key.len() + sets.len() };
        self.size = self.size + new - old.as_ref().map_or(0, |old| old.0.len());
        self.cuts = self.cuts + after.0 - before.0;
        self.wildcards = self.wildcards + after.1 - before.1;
    }

    /// The SOA record; `None` only while the zone is being created.
    pub(crate) fn soa(&self) -> Option<RrSetRef<'_>> {
        self.sets(&[]).and_then(|sets| rrsets::find(sets, code::SOA))
    }

    /// The serial number; 0 only while the zone is being created.
    pub(crate) fn serial(&self) -> u32 {
        self.soa().map_or(0, |soa| serial_of(soa.first()))
    }

    /// Finds the data for a name (RFC 1034 §4.3.2, step 3). For DS, the parent's side of a
    /// delegation answers (RFC 4035 §3.1.4.1).
    pub(crate) fn find<'z>(&'z self, key: &[u8], rtype: u16) -> ZoneLookupOutcome<'z> {
        let cut = if self.cuts > 0 { self.cut(key) } else { None };
        let is_in_parent = |cut: &[u8]| rtype == code::DS && cut.len() == key.len();
        if let Some((cut, servers)) = cut.filter(|(cut, _)| !is_in_parent(cut)) {
            return ZoneLookupOutcome::Cut(cut, servers);
        }
        if let Some(sets) = self.sets(key) {
            return ZoneLookupOutcome::Sets(sets);
        }
        if self.has_below(key) {
            return ZoneLookupOutcome::Sets(&[]);
        }
        if self.wildcards == 0 {
            return ZoneLookupOutcome::NotFound;
        }
        // Only the wildcard of the closest encloser applies (RFC 4592 §3.3.1).
        let exists = |above: &&[u8]| self.sets(above).is_some() || self.has_below(above);
        let wildcard = match name::ancestors(key).skip(1).find(exists) {
            Some([]) | None => b"*".to_vec(),
            Some(encloser) => [encloser, b"\0*"].concat(),
        };

        match self.sets(&wildcard) {
            Some(sets) => ZoneLookupOutcome::Sets(sets),
            // A wildcard without records that has names below it (§4.9).
            None if self.has_below(&wildcard) => ZoneLookupOutcome::Sets(&[]),
            None => ZoneLookupOutcome::NotFound,
        }
    }

    /// The topmost delegation above a name or at it.
    fn cut(&self, key: &[u8]) -> Option<(&[u8], RrSetRef<'_>)> {
        let ends = key.iter().enumerate().filter(|(_, octet)| **octet == 0).map(|(at, _)| at);
        ends.chain([key.len()]).filter(|end| *end > 0).find_map(|end| {
            let entry = self.names.get(&key[..end])?;
            Some((entry.key(), rrsets::find(entry.sets(), code::NS)?))
        })
    }

    /// All names below this one that have records, in canonical order.
    pub(crate) fn below(&self, key: &[u8]) -> impl Iterator<Item = &ZoneNode> {
        let after = self.names.range::<[u8], _>((Bound::Excluded(key), Bound::Unbounded));
        after.take_while(move |entry| name::is_below(entry.key(), key))
    }

    /// Whether there are names below this one.
    fn has_below(&self, key: &[u8]) -> bool {
        self.below(key).next().is_some()
    }
}

/// Whether the first label of a name is `*` alone (RFC 4592 §2.1.1).
pub(crate) fn is_wildcard(key: &[u8]) -> bool {
    key == b"*" || key.ends_with(b"\0*")
}

/// Whether a label of the name is `*` alone (RFC 4592 §2.1.1).
fn has_wildcard_label(key: &[u8]) -> bool {
    key.split(|octet| *octet == 0).any(|label| label == b"*")
}

/// The serial number in the data of an SOA record.
pub(crate) fn serial_of(soa: &[u8]) -> u32 {
    let octets = soa.last_chunk::<20>().and_then(|numbers| numbers.first_chunk());
    u32::from_be_bytes(*octets.expect("invariant: SOA data is checked before it is stored"))
}

/// For how long negative answers can be cached, in seconds (RFC 2308 §4).
pub(crate) fn minimum_of(soa: &[u8]) -> u32 {
    u32::from_be_bytes(
        *soa.last_chunk::<4>().expect("invariant: SOA data is checked before it is stored"),
    )
}

/// The data of an SOA record with another serial number.
pub(crate) fn with_serial(soa: &[u8], serial: u32) -> Vec<u8> {
    let mut soa = soa.to_vec();
    let at = soa.len() - 20;
    soa[at..at + 4].copy_from_slice(&serial.to_be_bytes());
    soa
}

/// Serial number arithmetic (RFC 1982 §3.2).
pub(crate) fn is_newer(new: u32, old: u32) -> bool {
    new != old && new.wrapping_sub(old) < 1 << 31
}

/// The next serial number. Zero is skipped, since some software treats it as unset.
pub(crate) fn next_serial(serial: u32) -> u32 {
    serial.checked_add(1).unwrap_or(1)
}
