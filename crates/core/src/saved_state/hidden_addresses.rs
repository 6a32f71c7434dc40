//! A user deletes their only proxied hostname, and adds it again without the option. No record
//! shows any more that they hide their address, so the state remembers that for each zone.

use crate::address::Family;
use crate::name::DomainName;
use crate::saved_state::SavedState;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;

/// An address that a zone hides.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct HiddenAddressKey {
    /// The account, as in the configuration.
    pub account: String,
    /// The zone.
    pub zone: DomainName,
    /// See [`HostnameFacts::origin`](crate::decision::admission::HostnameFacts::origin).
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub origin: String,
    /// The IP version.
    pub family: Family,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct HiddenAddress {
    /// The first proxied hostname that Dynflare has updated there.
    hostname: DomainName,
}

impl SavedState {
    /// The addresses that zones hide, each with a hostname that has had the proxy.
    pub fn hidden_addresses(&self) -> impl Iterator<Item = (&HiddenAddressKey, &DomainName)> {
        self.shared.hidden_addresses.iter().map(|(key, hidden)| (key, &hidden.hostname))
    }

    /// Notes that Dynflare has updated this proxied hostname.
    pub fn note_hidden_address(&mut self, key: HiddenAddressKey, hostname: &DomainName) {
        let hidden = || HiddenAddress { hostname: hostname.clone() };
        self.shared.hidden_addresses.entry(key).or_insert_with(hidden);
    }

    /// Notes that Dynflare has published an address directly. That shows where the connection is,
    /// so the zone no longer hides its other IP version either.
    pub fn note_shown_address(&mut self, key: &HiddenAddressKey) {
        for family in Family::BOTH {
            self.shared.hidden_addresses.remove(&HiddenAddressKey { family, ..key.clone() });
        }
    }
}
