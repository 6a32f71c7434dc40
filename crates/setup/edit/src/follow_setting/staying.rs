//! Explains why a record with this machine's address would not follow it.

use dynflare_config::{ClaimedNames, RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_report::hostname_search::comment_of;
use std::collections::{BTreeMap, BTreeSet};

/// Why such a record keeps its address. The rules are those of `dynflare-unlisted`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum StayReason {
    /// The hostname is listed in this account, but paused.
    Paused(String),
    /// The hostname is listed in this account, but only with the other IP version.
    OtherVersionListed(String),
    /// The user has removed the hostname, and has kept its records.
    Kept,
    /// The hostname belongs to an app, or discovery excludes it.
    Discovery,
    /// A comment names another owner.
    OtherOwner,
    /// The hostname has further records of this type.
    SeveralRecords(RecordType),
    /// No listed hostname gets an address of this family.
    UnusedFamily(Family),
    /// The setting has no effect on this address.
    Blocked,
    /// Dynflare cannot tell that the hostname has got the address because of this machine.
    HeldBack,
}

/// What the reasons follow from.
pub(super) struct StayFacts<'f> {
    settings: &'f Settings,
    claimed: ClaimedNames<'f>,
    /// The account of each listed hostname.
    listed: BTreeMap<&'f DomainName, &'f String>,
    paused: BTreeSet<&'f RrSetKey>,
    kept: BTreeSet<&'f DomainName>,
    /// The families for which a listed hostname gets the public address.
    pub(super) used_families: BTreeSet<Family>,
    /// Those of them whose hostnames cannot follow.
    pub(super) blocked_families: BTreeSet<Family>,
}

impl<'f> StayFacts<'f> {
    pub(super) fn new(settings: &'f Settings, state: &'f SavedState) -> Self {
        let listed = settings.all_records().filter(|record| record.key().rtype.is_address());
        Self {
            settings,
            claimed: ClaimedNames::decided(Some(settings), state),
            listed: listed.map(|record| (record.name(), &record.account)).collect(),
            paused: settings.paused.iter().map(RecordSettings::key).collect(),
            kept: state.kept_records().map(|(key, _)| &key.key.name).collect(),
            used_families: BTreeSet::new(),
            blocked_families: BTreeSet::new(),
        }
    }

    pub(super) fn is_claimed(&self, account: &str, name: &DomainName) -> bool {
        self.claimed.contains(account, name)
    }

    /// The reason for the record with this key. `records` are all of its hostname.
    pub(super) fn reason(
        &self,
        account: &str,
        key: &RrSetKey,
        family: Family,
        records: &[Record],
    ) -> StayReason {
        let owner = &self.settings.owner.value;
        match self.listed.get(&key.name) {
            Some(&listed) if self.paused.contains(key) => StayReason::Paused(listed.clone()),
            Some(&listed) => StayReason::OtherVersionListed(listed.clone()),
            None if self.kept.contains(&key.name) => StayReason::Kept,
            None if self.is_claimed(account, &key.name) => StayReason::Discovery,
            None if records.iter().any(|one| owner.is_other_owner_named(comment_of(one))) => {
                StayReason::OtherOwner
            }
            None if records.iter().filter(|one| one.key == *key).count() > 1 => {
                StayReason::SeveralRecords(key.rtype)
            }
            None if !self.used_families.contains(&family) => StayReason::UnusedFamily(family),
            None if self.blocked_families.contains(&family) => StayReason::Blocked,
            None => StayReason::HeldBack,
        }
    }
}
