//! The results of the decision about the hostname of an app.

use crate::address::Family;
use crate::name::DomainName;
use crate::record::Record;
use crate::saved_state::left_name::LeftName;
use alloc::vec::Vec;

/// What happens to the A or the AAAA record of an app.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppDecision {
    /// It is updated like a configured record.
    Update,
    /// It is created.
    Create(WildcardProxy),
    /// It already has the app's address, and follows that from now on. It is never deleted.
    Adopt,
    /// An earlier round has adopted it.
    UpdateAdopted,
    /// It is not created, because the adopted hostname only has the other family. The app may not
    /// be reachable with this one.
    OmitFamily,
    /// Nothing is written, and that is no failure.
    Leave(LeftName),
    /// Nothing is written until the user resolves this conflict.
    Fail(NameConflict),
    /// The decision needs the app's address of this family.
    NeedsAddress(Family),
}

impl AppDecision {
    /// How the record's changes are planned. `None` if it gets none.
    pub fn treatment(&self) -> Option<AppTreatment> {
        match self {
            Self::Create(WildcardProxy::Inherited(_)) => Some(AppTreatment::InheritProxy),
            Self::Update | Self::Create(_) => Some(AppTreatment::Usual),
            Self::Adopt | Self::UpdateAdopted => Some(AppTreatment::AddressOnly),
            Self::OmitFamily | Self::Leave(_) | Self::Fail(_) | Self::NeedsAddress(_) => None,
        }
    }
}

/// How the changes of an app's record are planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AppTreatment {
    /// With the app's options.
    Usual,
    /// The same, but a new record gets the proxy.
    InheritProxy,
    /// Without options and without the mark.
    AddressOnly,
}

/// What a new hostname does with the proxy of the wildcard that has answered for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WildcardProxy {
    /// There is no such proxy, the user has set `proxied`, or the address is local.
    None,
    /// The hostname gets the proxy of this wildcard.
    Inherited(DomainName),
    /// The hostname leaves the proxy of this wildcard, so its address becomes public.
    Lost(DomainName),
}

/// The records that lead the hostname of an app elsewhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameConflict {
    /// Those of the hostname or of its wildcard. There is at least one.
    pub records: Vec<Record>,
    /// Whether the hostname would be adopted if it had the app's address.
    pub may_adopt: bool,
}
