//! What is stored so that hostnames which are not configured can follow this machine's address. The
//! rules that change it are in the crate `dynflare-unlisted`.
//!

use crate::Timestamp;
use crate::address::Family;
use crate::name::DomainName;
use crate::record::zone::ZoneQuery;
use crate::saved_state::RecordListKind;
use crate::serialization::map_changes::apply_changes;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use core::net::IpAddr;

/// The state of the setting `update_unlisted`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct FollowState {
    /// One hostname of each job that has the setting, with a day on which that job has run.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub jobs: BTreeMap<DomainName, Timestamp>,
    /// The families that have had their first address since the setting was turned on.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub families: BTreeSet<Family>,
    /// The current addresses, and those that hostnames may still follow from.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub stays: BTreeMap<IpAddr, AddressStay>,
    /// Whether the setting has ever been on. The history may then have records of no job.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub was_on: bool,
}

/// One period in which this machine has an address. If the address returns, a new one begins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct AddressStay {
    /// When it began.
    pub since: Timestamp,
    /// Whether the machine already had the address when the setting was turned on. All hostnames
    /// with this address then count as its own.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_first: bool,
    /// While its lists only apply because the first check has replaced other addresses: those of
    /// them to which the machine may return.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub replaced_at_start: Option<BTreeSet<IpAddr>>,
    /// Whether a later stay has begun.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub has_ended: bool,
    /// The zones that were listed when it began, or that are finished.
    #[cfg_attr(feature = "serde", serde(with = "rows", skip_serializing_if = "is_default"))]
    pub zones: BTreeMap<ZoneQuery, ZoneProgress>,
    /// What each job's search for further zones has found when it began.
    #[cfg_attr(feature = "serde", serde(with = "rows", skip_serializing_if = "is_default"))]
    pub searches: BTreeMap<ZoneQuery, FoundZones>,
}

/// What is known about one zone and one address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct ZoneProgress {
    /// The hostnames that had the address before this machine, and may belong to another one.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub earlier_hostnames: BTreeSet<DomainName>,
    /// Whether no hostname follows from the address any more.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_closed: bool,
    /// The earlier hostnames that follow once the first address has lasted for a day.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub waiting: WaitingHostnames,
}

/// Such hostnames of one zone, with what is needed to tell the user how to add them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct WaitingHostnames {
    /// The hostnames.
    pub names: BTreeSet<DomainName>,
    /// The option `zone_id`, if the user's entries need it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub zone_id: Option<String>,
    /// Where the user adds them. `dynflare status` may lack the variables of a cron job.
    pub list: RecordListKind,
}

/// The result of a search for further zones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct FoundZones {
    /// Their names.
    pub zones: BTreeSet<DomainName>,
}

impl AddressStay {
    /// Whether any hostname of a zone may follow when the machine leaves the address.
    pub fn is_open(&self, zone: &ZoneQuery) -> bool {
        self.zones.get(zone).map_or(self.is_first, |progress| !progress.is_closed)
    }

    /// Whether this hostname of the zone may do so.
    pub fn lets_follow(&self, zone: &ZoneQuery, name: &DomainName) -> bool {
        let was_there = |progress: &ZoneProgress| progress.earlier_hostnames.contains(name);
        self.is_open(zone) && !self.zones.get(zone).is_some_and(was_there)
    }

    fn merge(&mut self, before: &Self, after: &Self) {
        let Self { since, is_first, replaced_at_start, has_ended, zones, searches } = self;
        if before.since != after.since {
            *since = after.since;
        }
        if before.has_ended != after.has_ended {
            *has_ended = after.has_ended;
        }
        if before.replaced_at_start != after.replaced_at_start {
            replaced_at_start.clone_from(&after.replaced_at_start);
        }
        *is_first &= after.is_first;
        apply_changes(zones, &before.zones, &after.zones);
        apply_changes(searches, &before.searches, &after.searches);
    }
}

impl FollowState {
    /// Whether a job has the setting.
    pub fn is_on(&self) -> bool {
        !self.jobs.is_empty()
    }

    /// Applies the changes between `before` and `after`. Two jobs can notice the same new address,
    /// and then work on different zones.
    pub(super) fn merge(&mut self, before: &Self, after: &Self) {
        let Self { jobs, families, stays, was_on } = self;
        apply_changes(jobs, &before.jobs, &after.jobs);
        families.retain(|one| after.families.contains(one) || !before.families.contains(one));
        families.extend(after.families.difference(&before.families));
        *was_on |= after.was_on;

        let unknown = AddressStay::default();
        stays.retain(|key, _| after.stays.contains_key(key) || !before.stays.contains_key(key));
        for (address, new) in &after.stays {
            let old = before.stays.get(address);
            match stays.get_mut(address) {
                Some(own) if old != Some(new) => own.merge(old.unwrap_or(&unknown), new),
                // A stay that has expired here must not return with a late change.
                None if old.is_none_or(|old| old.since != new.since) => {
                    stays.insert(*address, new.clone());
                }
                Some(_) | None => {}
            }
        }
    }
}
