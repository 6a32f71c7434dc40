//! Defines the trait for providers that accept addresses but cannot show them: dyndns2 and similar
//! services with one GET request.
//!
//! The caller compares the desired addresses with its saved state and passes the relevant part of
//! it to the adapter. The adapter reports how long a refusal applies, because such providers block
//! clients that repeat a rejected request.

use async_trait::async_trait;
use dynflare_core::failure::suspension::SuspensionPeriod;
pub use dynflare_core::failure::suspension::waits::RefusalKind;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::saved_state::{SavedState, SettingsFingerprint};
use dynflare_net::secret::SecretMasker;
use dynflare_net::{NetError, RequestEffect};
use std::time::Duration;

/// A provider that accepts addresses but cannot show them.
#[async_trait]
pub trait PushAdapter: Send + Sync {
    /// The limits that the provider sets for its clients.
    fn limits(&self) -> PushLimits;

    /// A digest of everything that defines the account: provider, base URL, credentials, settings.
    /// If it changes, earlier refusals end, and each address is sent again. A different salt gives
    /// a different digest.
    fn settings_digest(&self, salt: u64) -> ShortDigest;

    /// Whether the name servers return the accepted addresses for this name.
    fn is_in_dns(&self, _name: &DomainName) -> bool {
        true
    }

    /// What happens to a family that a request leaves out.
    fn omitted_family(&self) -> OmittedFamily {
        OmittedFamily::new(self.limits().per_call, false)
    }

    /// How long the name servers may need for an update, if that is unusually long.
    fn publication_time(&self) -> Option<Duration> {
        None
    }

    /// What a refusal that suspends updates until the settings change says about retries. The fault
    /// may be from the saved state of an earlier version, so only its class and the start of its
    /// reply are reliable.
    fn refusal_kind(&self, _refusal: &Fault) -> RefusalKind {
        RefusalKind::Final
    }

    /// What the provider has updated instead, if this is the refusal of a reply that only names
    /// other records.
    fn redirected_update(&self, _refusal: &Fault) -> Option<RedirectedUpdate> {
        None
    }

    /// Sends updates of one account, several names per call if the provider supports it. Returns
    /// one result per update, in order. After a refusal of the whole account, it sends nothing
    /// more, and the remaining updates get the same refusal.
    async fn push(&self, steps: &[PushUpdate]) -> Vec<Result<PushOutcome, PushUpdateError>>;
}

/// The values that the provider last accepted for a record, with the adapter's settings.
pub fn accepted_values<'s>(
    adapter: &dyn PushAdapter,
    key: &AccountRrSetKey,
    state: &'s SavedState,
) -> Option<&'s [String]> {
    let SettingsFingerprint { salt, mark } = state.accepting_account(key)?;
    if adapter.settings_digest(salt) == mark { state.published(key) } else { None }
}

/// Three octets of a salted digest: enough to detect changed settings, but too few to verify a
/// guessed password, because one in 16 million wrong guesses matches, too.
pub type ShortDigest = [u8; 3];

/// The limits that a provider sets for its clients.
#[derive(Clone, Copy, Debug)]
pub struct PushLimits {
    /// The minimum time between two updates of one name and type.
    pub cooldown: Duration,
    /// Time after which unchanged addresses are sent again, so that the name does not expire.
    /// `None` if names do not expire.
    pub refresh: Option<Duration>,
    /// The maximum number of names per call.
    pub names_per_call: usize,
    /// How one call affects the two address families of a name.
    pub per_call: PushFamilyScope,
}

/// How one call affects the two address families of a name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PushFamilyScope {
    /// It sets one address and keeps the other family.
    #[default]
    OneFamily,
    /// It sets one or both addresses and keeps a family that is not sent.
    BothFamilies,
    /// It replaces both families and deletes the one that is not sent.
    WholeName,
}

/// What a provider does with the family that a request leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OmittedFamily {
    /// It stays as it is.
    Kept,
    /// It may be deleted.
    MayBeDeleted,
    /// An AAAA record is deleted, and an A record gets an address that the provider chooses.
    /// Requests therefore contain the address that DNS shows.
    Reset,
}

impl OmittedFamily {
    /// `is_reset` is whether the provider is known to do that.
    pub(crate) fn new(scope: PushFamilyScope, is_reset: bool) -> Self {
        match scope {
            PushFamilyScope::OneFamily | PushFamilyScope::BothFamilies => Self::Kept,
            PushFamilyScope::WholeName if is_reset => Self::Reset,
            PushFamilyScope::WholeName => Self::MayBeDeleted,
        }
    }

    /// Whether a record of this type gets a wrong address, even if it was deleted.
    pub fn gives_wrong_address(self, rtype: RecordType) -> bool {
        self == Self::Reset && rtype == RecordType::A
    }
}

/// One update: the new values of a name and type.
#[derive(Clone, Debug)]
pub struct PushUpdate {
    /// The zone, if the record contains it.
    pub zone: Option<DomainName>,
    /// Name and type.
    pub key: RrSetKey,
    /// The values in presentation form. Empty to remove the address from the name.
    pub values: Vec<String>,
    /// The name's address in the other family according to the saved state or DNS. Empty if it is
    /// unknown, even if there is one.
    pub other_family_values: Vec<String>,
}

/// The result of an accepted update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PushOutcome {
    /// The provider changed the values.
    Updated,
    /// The provider already had these values.
    Unchanged,
}

/// An update that the provider has applied to other names. It has succeeded if the requested name
/// is an alias of one of them.
#[derive(Debug)]
pub struct RedirectedUpdate {
    /// The names in the reply.
    pub names: Vec<DomainName>,
    /// The result for these names.
    pub outcome: PushOutcome,
}

/// An update that was not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PushUpdateError {
    /// The cause.
    pub fault: Box<Fault>,
    /// Whether the reply is about the account or one name.
    pub scope: ReplyScope,
    /// How long the same update must not be sent again; `None` if it may be repeated.
    pub suspension: Option<SuspensionPeriod>,
    /// Whether a request for this update was sent, or may have been. If not, the provider cannot
    /// have applied it.
    pub may_have_been_sent: bool,
}

/// Whether a reply is about the account or one name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplyScope {
    /// The whole account.
    Account,
    /// One name.
    Name,
}

impl PushUpdateError {
    /// A refusal of one name after a request was sent. The same update may be sent again.
    pub fn retryable(fault: Fault) -> Self {
        Self {
            fault: Box::new(fault),
            scope: ReplyScope::Name,
            suspension: None,
            may_have_been_sent: true,
        }
    }

    /// A failure before any request was sent.
    pub fn unsent(fault: Fault) -> Self {
        Self { may_have_been_sent: false, ..Self::retryable(fault) }
    }

    /// A request that got no reply.
    pub(crate) fn unanswered(error: NetError, effect: RequestEffect) -> Self {
        Self {
            may_have_been_sent: error.may_have_been_sent(),
            ..Self::retryable(error.into_fault(effect))
        }
    }

    /// Masks the secrets in its fault.
    pub(crate) fn masked(self, masker: &SecretMasker) -> Self {
        Self { fault: Box::new(masker.fault(&self.fault)), ..self }
    }

    /// Whether the provider may have applied the update anyway. A missing or incomprehensible reply
    /// leaves that open.
    pub fn may_have_been_taken(&self) -> bool {
        let is_unclear = match self.fault.class {
            FaultClass::Unconfirmed | FaultClass::Unexpected | FaultClass::Unavailable => true,
            FaultClass::Denied
            | FaultClass::NoSuchZone
            | FaultClass::NoSuchName
            | FaultClass::Invalid
            | FaultClass::RateLimited
            | FaultClass::Barred => false,
        };
        self.may_have_been_sent && is_unclear
    }

    /// The wait that the provider has named in its reply.
    pub fn requested_wait(&self) -> Option<Duration> {
        match self.suspension {
            Some(SuspensionPeriod::For(wait)) => Some(wait),
            Some(SuspensionPeriod::UntilChanged) | None => self.fault.retry_after,
        }
    }

    /// The result for the remaining updates, if this error ends the update of the account.
    pub fn for_remaining_updates(&self) -> Option<Self> {
        if self.scope == ReplyScope::Account {
            return Some(Self { may_have_been_sent: false, ..self.clone() });
        }

        // A provider that does not answer now will not answer the next call either, and each call
        // would wait for its timeout.
        if matches!(self.fault.class, FaultClass::Unavailable | FaultClass::Unconfirmed) {
            let description = "nothing was sent, because the previous request got no response";
            return Some(Self::unsent(Fault::new(FaultClass::Unavailable, description)));
        }
        None
    }

    /// The provider's reply does not show whether the update was applied.
    pub fn unconfirmed(description: impl Into<String>) -> Self {
        Self::retryable(Fault::new(FaultClass::Unconfirmed, description))
    }
}
