//! The permissions of a credential, as far as its provider reports them. They show missing and
//! excessive permissions, and an expiry date. Reading them changes nothing.

use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;

/// What the provider reports about one credential.
#[derive(Debug)]
pub struct CredentialPermissions {
    /// What it is called in a sentence: "token", "global API key".
    pub noun: &'static str,
    /// Whether its permissions can be limited.
    pub scope: PermissionScope,
    /// Whether it is valid, and until when.
    pub validity: Result<CredentialValidity, Fault>,
    /// The zones it can access, with its permissions there.
    pub zones: Result<Vec<ZonePermissions>, Fault>,
    /// The page where the user creates and edits it, for hints.
    pub page_url: &'static str,
}

/// Whether the permissions of a credential can be limited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PermissionScope {
    /// It only has the permissions that were selected for it.
    Limited,
    /// It has all permissions of its user.
    WholeUser,
}

/// Whether a credential is valid.
#[derive(Clone, Copy, Debug)]
pub enum CredentialValidity {
    /// It is valid, within these limits, if any.
    Valid {
        /// Start of the validity period.
        from: Option<Timestamp>,
        /// End of the validity period.
        until: Option<Timestamp>,
    },
    /// The user disabled it.
    Disabled,
    /// It has expired.
    Expired,
    /// The provider accepts it but reports no validity.
    Unknown,
}

/// The permissions of a credential in one zone.
#[derive(Debug)]
pub struct ZonePermissions {
    /// The zone.
    pub name: DomainName,
    /// The provider's word for why the zone is not served. `None` if it is served or the provider
    /// does not report it.
    pub inactive_status: Option<String>,
    /// Whether the credential may write records; `None` if the provider does not report it.
    pub can_write: Option<bool>,
    /// Permissions that updating records does not need, in the provider's words.
    pub unneeded: Vec<String>,
}
