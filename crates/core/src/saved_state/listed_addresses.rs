//! The addresses of others that the provider has recently listed in a record.
//!
//! The user deletes a second A record, and slow name servers still return it for a while. Without
//! this memory, it would look like an address that the provider has never listed, such as that of a
//! forwarding.

use crate::Timestamp;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use alloc::collections::{BTreeMap, BTreeSet};
use core::net::IpAddr;
use core::time::Duration;

/// For how long slow name servers may still return an address that a record no longer has.
pub const NAME_SERVER_LAG: Duration = Duration::from_mins(30);

/// These addresses of one record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub(super) struct ListedAddresses {
    /// Those in the last listing.
    listed: BTreeSet<IpAddr>,
    /// The others, each with the time of the first listing that has lacked it.
    deleted: BTreeMap<IpAddr, Timestamp>,
}

impl SavedState {
    /// Notes the addresses of others in a listing of a record.
    pub fn note_listed_addresses(
        &mut self,
        key: &AccountRrSetKey,
        listed: BTreeSet<IpAddr>,
        now: Timestamp,
    ) {
        let earlier = self.local.listed_addresses.remove(key).unwrap_or_default();

        let mut deleted = earlier.deleted;
        deleted.extend(earlier.listed.into_iter().map(|address| (address, now)));
        deleted.retain(|address, at| !listed.contains(address) && is_recent(*at, now));

        if !listed.is_empty() || !deleted.is_empty() {
            self.local.listed_addresses.insert(key.clone(), ListedAddresses { listed, deleted });
        }
    }

    /// Those that the record has, or has had so recently that DNS may still return them.
    pub fn recently_listed_addresses(
        &self,
        key: &AccountRrSetKey,
        now: Timestamp,
    ) -> BTreeSet<IpAddr> {
        let Some(saved) = self.local.listed_addresses.get(key) else { return BTreeSet::new() };

        let recent = saved.deleted.iter().filter(|(_, at)| is_recent(**at, now));
        recent.map(|(address, _)| address).chain(&saved.listed).copied().collect()
    }
}

fn is_recent(at: Timestamp, now: Timestamp) -> bool {
    at.distance(now) < NAME_SERVER_LAG
}
