//! The input of a round, and what follows from it without a request.

pub(super) mod sightings;
pub(super) mod unsaved_failures;

use crate::confirm::NameServers;
use crate::round::address::detection_history::AddressConfirmations;
use crate::round::address::detections::DetectionSetup;
use crate::round::interrupt::Interrupt;
use crate::round::managed_record::{AddressInput, ManagedRecord};
use crate::state::StateHandle;
use crate::zone_listing::ZoneListings;
use dynflare_core::Timestamp;
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::record_policy::{CleanupPolicy, RecordPolicy};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RefreshState;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::whole_seconds;
use dynflare_provider::Adapter;
use dynflare_provider::credential_source::CredentialSource;
use dynflare_provider::push::PushLimits;
use sightings::DnsSightings;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use unsaved_failures::UnsavedFailures;

/// What a round does with the required changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundMode {
    /// Apply them.
    Apply,
    /// Only show them.
    Plan,
}

impl RoundMode {
    /// Whether the round changes records.
    pub(super) fn writes(self) -> bool {
        self == Self::Apply
    }
}

/// The input of a round.
pub struct Round {
    /// The records.
    pub records: Vec<ManagedRecord>,
    /// All configured records, also those that this round leaves out.
    pub listed_records: Arc<BTreeSet<AccountRrSetKey>>,
    /// The adapters of the provider accounts, by [`ManagedRecord::adapter_key`].
    pub accounts: Arc<BTreeMap<String, Adapter>>,
    /// For each account, a sentence that says where its credentials are set, for hints.
    pub credential_sources: Arc<BTreeMap<String, CredentialSource>>,
    /// The settings for address detection.
    pub detection: DetectionSetup,
    /// The limits of the safety checks.
    pub limits: SafetyLimits,
    /// The state of earlier rounds. The round changes it, and saves it around each write. Its store
    /// may forbid writes.
    pub state: StateHandle,
    /// The current time.
    pub now: Timestamp,
    /// Whether to apply the changes.
    pub mode: RoundMode,
    /// Interrupts the detections.
    pub interrupt: Interrupt,
    /// Shows whether visitors get the records, and whether a zone delegates a new name. Without it,
    /// the providers' answers count, and no name counts as delegated.
    pub dns: Option<DnsAccess>,
    /// Whether write-only providers get unchanged values again, at most hourly, unless DNS has
    /// them.
    pub is_forced: bool,
    /// The daemon's failures at providers that can be read.
    pub failures: UnsavedFailures,
    /// Only for a regular check of the daemon.
    pub regular_check: Option<RegularCheck>,
    /// What the verdicts about new records need besides the records themselves.
    pub admission: AdmissionInput,
}

/// The input of the [admission](dynflare_core::decision::admission) of new records.
#[derive(Clone, Default)]
pub struct AdmissionInput {
    /// All configured records, also those that this round leaves out.
    pub configured: Arc<[ManagedRecord]>,
    /// The whole zones that have been listed. The rounds of a task share them.
    pub zone_listings: ZoneListings,
    /// The records about which a task can ask the user. If one is not admitted, a plan also shows
    /// what it would get [with their consent](crate::event::RecordEvent::with_consent).
    pub previewed: BTreeSet<AccountRrSetKey>,
}

/// What a round needs to look at DNS.
pub struct DnsAccess {
    /// Asks the public name servers.
    pub name_servers: Arc<dyn NameServers>,
    /// Where the records of each account appear. The default is [`DnsView::Public`].
    pub views: BTreeMap<String, DnsView>,
}

/// Where the records of an account appear.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DnsView {
    /// At the public name servers of their zone.
    #[default]
    Public,
    /// There, and at the account's server, which is a name server itself.
    OwnServer,
    /// Not in public DNS.
    Hidden,
}

/// The additional input of a regular check of the daemon.
pub struct RegularCheck {
    /// The known zones of the records, by their index in the round.
    pub zones: BTreeMap<usize, DomainName>,
    /// What the name servers have returned in earlier checks. The round updates it.
    pub sightings: DnsSightings,
    /// For each path, the address of the last vote, and the source whose turn it is to confirm it.
    pub confirmations: AddressConfirmations,
}

impl Round {
    /// Converts this to the last round before the process ends, which deletes managed records with
    /// `on_stop = delete`. `None` if there are none.
    pub fn for_shutdown(mut self) -> Option<Self> {
        self.records.retain(|managed| managed.policy.on_stop == CleanupPolicy::Delete);
        for managed in &mut self.records {
            managed.addresses = AddressInput::Withdrawn;
            managed.up_to_date_rrset = None;
        }
        (!self.records.is_empty()).then_some(self)
    }

    /// Removes Dynflare's own waiting times, because the user wants the current address now. Those
    /// that a provider requires stay, and so does the time before a record is deleted.
    pub fn skip_waiting_times(&mut self) {
        self.limits.flap_window = Duration::ZERO;
        self.limits.changes_per_hour = usize::MAX;
        for uplink in self.detection.uplinks.values_mut() {
            uplink.hold_down = Duration::ZERO;
        }
    }

    /// Whether the provider need not be asked about a record unless its desired values change.
    pub(super) fn is_settled(&self, managed: &ManagedRecord) -> bool {
        managed.up_to_date_rrset.is_some() && !self.is_refresh_due(managed, &self.state.lock())
    }

    /// Whether unchanged values must be written again, as configured by the user or required by the
    /// provider.
    pub(super) fn is_refresh_due(&self, managed: &ManagedRecord, state: &SavedState) -> bool {
        let has_values =
            managed.up_to_date_rrset.as_ref().is_none_or(|rrset| !rrset.values.is_empty());
        let after = if has_values { self.policy(managed).refresh_after } else { None };
        let last_written = state.last_written(&managed.account_rrset_key());
        RefreshState::of(after, last_written, self.now) == RefreshState::Due
    }

    /// The policy of a record, with the refresh interval that the provider requires.
    pub(super) fn policy(&self, managed: &ManagedRecord) -> RecordPolicy {
        let by_provider = self.push_limits(managed).and_then(|limits| limits.refresh);
        let refresh_after = managed.policy.refresh_after.or(by_provider.map(whole_seconds));
        RecordPolicy { refresh_after, ..managed.policy }
    }

    /// The limits of a record's provider, if that is write-only.
    pub(super) fn push_limits(&self, managed: &ManagedRecord) -> Option<PushLimits> {
        let Adapter::Push(adapter) = self.accounts.get(&managed.adapter_key())? else {
            return None;
        };
        Some(adapter.limits())
    }

    /// Whether this is an update from cron, which waits an hour if a look is unlikely to show
    /// something new. With `--force`, the user asks for a look.
    pub(super) fn spares_looks(&self) -> bool {
        self.state.is_single_run && self.mode.writes() && !self.is_forced
    }
}
