//! Why the hostname of an app, or one IP version of any hostname, is left alone. This is saved, so
//! that the user only reads it once.

use crate::name::DomainName;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;

/// Where a hostname leads that Dynflare leaves alone.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LeftName {
    /// Why it is left alone.
    pub reason: LeftReason,
    /// The target of the alias, or the address.
    pub target: String,
    /// The wildcard that answers, if the hostname has no record of its own.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub wildcard: Option<DomainName>,
    /// Whether the provider's proxy answers for the hostname.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub is_proxied: bool,
    /// Whether Dynflare updates the alias's target, or else the wildcard. The caller sets this,
    /// because the target may be an app of the same round.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub is_target_updated: bool,
}

impl LeftName {
    /// The result for the family that a hand-made hostname does not have.
    pub const OMITTED_FAMILY: Self = Self {
        reason: LeftReason::OmittedFamily,
        target: String::new(),
        wildcard: None,
        is_proxied: false,
        is_target_updated: false,
    };

    /// The result for the public address of a hostname that is meant for the LAN.
    pub fn hidden_address() -> Self {
        Self { reason: LeftReason::HiddenAddress, ..Self::OMITTED_FAMILY }
    }

    /// Whether only one IP version is left out, and the other one is updated.
    pub fn is_single_family(&self) -> bool {
        matches!(self.reason, LeftReason::OmittedFamily | LeftReason::HiddenAddress)
    }

    /// The other name whose addresses visitors get.
    pub fn followed_name(&self) -> Option<DomainName> {
        match self.reason {
            LeftReason::Alias => DomainName::parse(&self.target).ok(),
            _ => self.wildcard.clone(),
        }
    }
}

/// Why Dynflare writes no record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum LeftReason {
    /// The hostname or its wildcard is an alias.
    Alias,
    /// The hostname or its wildcard has an address of a LAN or a VPN.
    LocalAddress,
    /// The provider cannot have a record below the wildcard.
    ExclusiveWildcard,
    /// The hostname was made by hand, and only has the other family.
    OmittedFamily,
    /// The other family has a LAN address, and this one would reveal what the proxy hides.
    HiddenAddress,
}
