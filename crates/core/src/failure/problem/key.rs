//! What tells problems apart. The text of an error cannot do that, because it differs between
//! providers, between IP versions, and even between two attempts.

use crate::address::Family;
use crate::fault::FaultClass;
use crate::name::DomainName;
use crate::record::zone::ZoneQuery;
use alloc::string::String;

/// The cause of a problem. All failures with the same key are one problem.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(tag = "kind", rename_all = "kebab-case")
)]
pub enum ProblemKey {
    /// This machine cannot reach the Internet, or not over IPv4.
    Connection {
        /// The uplink. `None` stands for the default route.
        #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "Option::is_none"))]
        uplink: Option<String>,
    },
    /// The connection works, but the sources do not yield an address.
    UnknownAddress {
        /// The source that the records name. `None` stands for the IP lookup services.
        #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "Option::is_none"))]
        source: Option<String>,
    },
    /// A provider fails in a way that can end by itself.
    ProviderOutage {
        /// The account name in the configuration.
        account: String,
    },
    /// A provider fails until the user acts, for example because the token was revoked.
    Fault {
        /// The account name in the configuration.
        account: String,
        /// How it fails.
        class: FaultClass,
    },
    /// Dynflare itself refuses a change.
    Refusal {
        /// Why it does.
        reason: RefusalReason,
    },
    /// The address of one IP version is gone.
    LostVersion {
        /// That version.
        family: Family,
        /// The source that the records name. `None` stands for the IP lookup services.
        #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "Option::is_none"))]
        source: Option<String>,
    },
    /// The provider has accepted the values, but visitors get others.
    WrongDns,
    /// A platform such as Docker does not answer.
    Discovery,
    /// The unlisted hostnames of a zone cannot follow the address.
    UnlistedZone {
        /// The account name in the configuration.
        account: String,
        /// The zone.
        zone: DomainName,
    },
    /// A cause that only a newer version knows.
    #[cfg_attr(feature = "serde", serde(other))]
    Other,
}

impl ProblemKey {
    /// The key for the unlisted hostnames of a zone.
    pub fn of_zone(zone: &ZoneQuery) -> Self {
        Self::UnlistedZone { account: zone.account.clone(), zone: zone.name.clone() }
    }

    /// Whether configured records have such a problem, so that it ends with the last of them.
    pub fn is_about_records(&self) -> bool {
        !matches!(self, Self::Discovery | Self::UnlistedZone { .. })
    }
}

/// Why Dynflare refuses a change, without the details.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum RefusalReason {
    /// The hostname is an alias.
    Alias,
    /// The record would reveal an address that a proxy hides.
    RevealsAddress,
    /// The address must not be published.
    Address,
    /// Too many records would be deleted.
    Deletions,
    /// The address has changed back too soon.
    Flapping,
    /// The record was changed too often.
    Rate,
    /// The record has values that Dynflare may not replace. Also stands for the reasons of a newer
    /// version.
    #[cfg_attr(feature = "serde", serde(other))]
    OtherValues,
}

impl RefusalReason {
    /// Whether such a refusal ends by itself.
    pub fn is_temporary(self) -> bool {
        matches!(self, Self::Flapping | Self::Rate)
    }
}
