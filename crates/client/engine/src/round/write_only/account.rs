//! An account at a write-only provider, and what the saved state knows about its settings.
//!
//! Each success and each failure is saved with a digest of the settings. It only counts while that
//! matches, so changed settings end a pause and make every record *new*.

use crate::round::context::RoundContext;
use crate::round::input::Round;
use crate::round::record::RoundRecord;
use crate::round::write_only::other_family::{FamilyAddress, OtherFamily};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::failure::suspension::Suspension;
use dynflare_core::failure::suspension::waits::FailureKind;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{SavedState, SettingsFingerprint};
use dynflare_provider::push::{self, PushAdapter, PushFamilyScope};
use parking_lot::MutexGuard;
use std::collections::BTreeSet;

/// An account at a provider that does not return records.
#[derive(Clone, Copy)]
pub(super) struct WriteOnlyAccount<'a> {
    pub(super) context: &'a RoundContext,
    pub(super) adapter: &'a dyn PushAdapter,
    /// Its name in the saved state.
    pub(super) name: &'a str,
}

impl<'a> WriteOnlyAccount<'a> {
    /// The account of this record.
    pub(super) fn new(adapter: &'a dyn PushAdapter, record: RoundRecord<'a>) -> Self {
        Self { context: record.context, adapter, name: &record.settings().account }
    }

    pub(super) fn round(self) -> &'a Round {
        &self.context.round
    }

    pub(super) fn now(self) -> Timestamp {
        self.round().now
    }

    /// Locks the saved state.
    pub(super) fn state(self) -> MutexGuard<'a, SavedState> {
        self.context.state()
    }

    /// Whether one request can contain both address families of a name.
    pub(super) fn joins_families(self) -> bool {
        self.adapter.limits().per_call != PushFamilyScope::OneFamily
    }

    /// The values that the provider last accepted for a record, with the current settings.
    pub(super) fn accepted_values<'s>(
        self,
        key: &AccountRrSetKey,
        state: &'s SavedState,
    ) -> Option<&'s [String]> {
        push::accepted_values(self.adapter, key, state)
    }

    /// Whether the provider has accepted no update of this record with the current settings.
    pub(super) fn is_new(self, key: &AccountRrSetKey, state: &SavedState) -> bool {
        self.accepted_values(key, state).is_none()
    }

    /// The facts about a record, if the other family of its name gets a request.
    pub(super) fn family_facts<'s>(
        self,
        key: &AccountRrSetKey,
        address: FamilyAddress,
        state: &'s SavedState,
    ) -> OtherFamily<'s> {
        OtherFamily {
            rtype: key.key.rtype,
            omitted: self.adapter.omitted_family(),
            address,
            saved: state.published(key),

            is_unclear: state.has_unclear_push(key),
        }
    }

    /// Whether the provider has accepted an update of any record with the current settings.
    pub(super) fn has_worked(self, state: &SavedState) -> bool {
        let entries = state.entries().filter(|(key, _)| key.account == self.name);
        let fingerprints = entries.filter_map(|(_, entry)| entry.taken_by);
        let distinct: BTreeSet<_> =
            fingerprints.map(|accepted| (accepted.salt, accepted.mark)).collect();
        distinct.into_iter().any(|(salt, mark)| self.digest(salt, None) == mark)
    }

    /// What a refusal means for the next request.
    pub(super) fn kind_of_refusal(self, fault: &Fault, state: &SavedState) -> FailureKind {
        FailureKind::of_refusal(self.adapter.refusal_kind(fault), self.has_worked(state))
    }

    /// Whether a saved refusal waits for the user. That ends if the credentials work for another
    /// name, unless the provider forbids a repeat.
    pub(super) fn is_final(self, refusal: &Suspension, state: &SavedState) -> bool {
        refusal.until.is_none()
            && self.kind_of_refusal(&refusal.fault(), state) == FailureKind::Final
    }

    /// The fingerprint of the current settings. A failure of one record includes its `zone`.
    pub(super) fn fingerprint(self, zone: Option<&DomainName>) -> SettingsFingerprint {
        let salt = self.round().detection.seed;
        SettingsFingerprint { salt, mark: self.digest(salt, zone) }
    }

    /// Whether the account, or one of its names, still has the settings that have failed.
    pub(super) fn has_same_settings(self, failure: &Suspension, name: Option<&DomainName>) -> bool {
        let Some(name) = name else { return self.digest(failure.salt, None) == failure.mark };

        // A name that is not in this round is checked later.
        let record = RoundRecord::first(self.context, self.name, name);
        record.is_none_or(|record| self.digest(failure.salt, record.zone.as_ref()) == failure.mark)
    }

    /// Whether this job updates the hostname of a record, in this round or another one. Other jobs
    /// can share the state and the account's name, and have other credentials.
    pub(super) fn has_hostname(self, key: &AccountRrSetKey) -> bool {
        self.round().listed_records.contains(key)
            || RoundRecord::first(self.context, self.name, &key.key.name).is_some()
    }

    fn digest(self, salt: u64, zone: Option<&DomainName>) -> [u8; 3] {
        let salted = zone.map_or(salt, |zone| {
            // FNV-1a is sufficient: the hash only has to differ for different zones.
            zone.as_str().bytes().fold(salt ^ 0xcbf2_9ce4_8422_2325, |hash, octet| {
                (hash ^ u64::from(octet)).wrapping_mul(0x0100_0000_01b3)
            })
        });
        self.adapter.settings_digest(salted)
    }
}

/// The record with the same name in the other address family.
pub(super) fn other_family(key: &AccountRrSetKey) -> Option<(Family, AccountRrSetKey)> {
    let family = key.key.rtype.family()?.other();
    let mut other = key.clone();
    other.key.rtype = family.into();
    Some((family, other))
}
