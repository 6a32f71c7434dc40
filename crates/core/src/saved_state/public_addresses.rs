//! The public addresses that update checks have last used, so that the history gets each change
//! once.
//!
//! Jobs that share a state can have different sources. Each address is therefore saved with the
//! records of its job, whether they have received it or not.

use crate::Timestamp;
use crate::address::Family;
use crate::quorum::uplink::DetectionPath;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;

/// The public address of one uplink and IP version.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct PublicAddress {
    /// The address.
    pub address: IpAddr,
    /// The uplink. `None` stands for the default route.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "Option::is_none"))]
    pub uplink: Option<String>,
    /// When a check has first used it.
    pub since: Timestamp,
    /// Whether the connection has lost it, and has got no other one yet.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "core::ops::Not::not"))]
    pub is_lost: bool,
}

impl PublicAddress {
    fn is_on(&self, family: Family, uplink: Option<&str>) -> bool {
        Family::of(self.address) == family && self.uplink.as_deref() == uplink
    }
}

/// Those of one record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct SavedPublicAddresses {
    addresses: Vec<PublicAddress>,
}

impl SavedState {
    /// The address that the job of a record has last used on this path.
    pub fn public_address(
        &self,
        key: &AccountRrSetKey,
        path: &DetectionPath,
    ) -> Option<&PublicAddress> {
        let mut addresses = self.shared.public_addresses.get(key)?.addresses.iter();
        addresses.find(|saved| saved.is_on(path.family, path.uplink.as_deref()))
    }

    /// Replaces it.
    pub fn note_public_address(&mut self, key: AccountRrSetKey, used: &PublicAddress) {
        let addresses = &mut self.shared.public_addresses.entry(key).or_default().addresses;
        let (family, uplink) = (Family::of(used.address), used.uplink.as_deref());

        if let Some(saved) = addresses.iter_mut().find(|saved| saved.is_on(family, uplink)) {
            saved.clone_from(used);
        } else {
            addresses.reserve_exact(1);
            addresses.push(used.clone());
        }
    }
}
