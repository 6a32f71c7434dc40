//! The data that all tasks of a running round share.

use crate::round::address::detections::RunningDetections;
use crate::round::configured::{AllZones, ConfiguredIndex};
use crate::round::input::Round;
use crate::round::managed_record::ManagedRecord;
use dynflare_core::name::DomainName;
use dynflare_core::quorum::uplink::UplinkHistory;
use dynflare_core::quorum::uplink::new_vpn::ExistingAddresses;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::DnsAnswers;
use dynflare_provider::Adapter;
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::{OnceCell, Semaphore, watch};
use tokio::time::Instant;

/// How many zones of an account are updated at the same time. If the requests are used up, the
/// first zones are then finished, instead of all being read and none written.
const MAX_PARALLEL_ZONES: usize = 32;

/// The shared data of a running round.
pub(super) struct RoundContext {
    pub(super) round: Round,
    /// The moment of [`Round::now`].
    pub(super) started: Instant,
    pub(super) detections: RunningDetections,
    pub(super) first_look: FirstLook,
    /// How many records were looked up in DNS after their provider had listed them.
    pub(super) dns_lookups: AtomicUsize,
    /// How many groups only wait for name servers.
    pub(super) groups_asking_dns: AtomicUsize,
    /// The results of earlier rounds for each uplink.
    pub(super) uplink_history: UplinkHistory,
    /// The index of the first record with each account and name.
    pub(super) first_records: BTreeMap<(String, DomainName), usize>,
    /// The index of each record. Few rounds need it, so it is built on demand.
    indices: OnceLock<BTreeMap<AccountRrSetKey, usize>>,
    /// Whether a record is left out, for those that this round has read. A plan saves nothing, so
    /// the state does not show this.
    pub(super) omissions: Mutex<BTreeMap<AccountRrSetKey, bool>>,
    configured: OnceLock<ConfiguredIndex>,
    /// They are read once, if the verdict about a new record needs them.
    pub(super) all_zones: OnceCell<AllZones>,
    /// What the records contained before the round, by their index, as far as that is known yet.
    pub(super) existing_addresses: watch::Sender<BTreeMap<usize, ExistingAddresses>>,
    /// Limits how many zones of an account are updated at the same time.
    pub(super) zone_permits: BTreeMap<String, Semaphore>,
    /// How many searches for the correct zone of a record had no result.
    pub(super) failed_zone_searches: tokio::sync::Mutex<usize>,
}

/// What DNS shows at the start of a regular check, by the index of each record.
#[derive(Default)]
pub(super) struct FirstLook {
    /// The answers of public name servers.
    pub(super) looks: BTreeMap<usize, Vec<DnsAnswers>>,
    /// The records that may have changed at the provider.
    pub(super) doubted: BTreeSet<usize>,
}

impl RoundContext {
    pub(super) fn new(round: Round, detections: RunningDetections) -> Self {
        let mut first_records = BTreeMap::new();
        for (index, managed) in round.records.iter().enumerate() {
            first_records.entry(managed.account_and_name()).or_insert(index);
        }

        let uplink_history = round.state.lock().uplinks.clone();
        let permits = |key: &String| (key.clone(), Semaphore::new(MAX_PARALLEL_ZONES));
        Self {
            zone_permits: round.accounts.keys().map(permits).collect(),
            round,
            started: Instant::now(),
            detections,
            first_look: FirstLook::default(),
            dns_lookups: AtomicUsize::default(),
            groups_asking_dns: AtomicUsize::default(),
            uplink_history,
            first_records,
            indices: OnceLock::new(),
            omissions: Mutex::default(),
            configured: OnceLock::new(),
            all_zones: OnceCell::new(),
            existing_addresses: watch::Sender::default(),
            failed_zone_searches: tokio::sync::Mutex::default(),
        }
    }

    /// Locks the state.
    pub(super) fn state(&self) -> MutexGuard<'_, SavedState> {
        self.round.state.lock()
    }

    /// Changes the state, unless the round only shows its changes.
    pub(super) fn note(&self, change: impl FnOnce(&mut SavedState)) {
        if self.round.mode.writes() {
            change(&mut self.state());
        }
    }

    /// The configured records. The first call takes what the state knows about them, so it must
    /// precede the writes.
    pub(super) fn configured(&self) -> &ConfiguredIndex {
        let records = &self.round.admission.configured;
        self.configured.get_or_init(|| ConfiguredIndex::new(records, &self.state()))
    }

    /// Whether a record is left out. What this round has read counts, or else what an earlier one
    /// has saved.
    pub(super) fn has_omitted(&self, key: &AccountRrSetKey) -> bool {
        let read = self.omissions.lock().get(key).copied();
        read.unwrap_or_else(|| self.state().details(key).is_some_and(|details| details.omitted))
    }

    /// The index of a record, if this round has it.
    pub(super) fn index_of(&self, key: &AccountRrSetKey) -> Option<usize> {
        let indices = self.indices.get_or_init(|| {
            self.round.records.iter().map(ManagedRecord::account_rrset_key).zip(0..).collect()
        });
        indices.get(key).copied()
    }

    /// The adapter for requests to an account.
    pub(super) fn adapter(&self, key: &str) -> &Adapter {
        self.round.accounts.get(key).expect("invariant: every record has an adapter")
    }

    /// Waits for lookups, unless the round is interrupted.
    pub(super) async fn wait_for_dns<T: Default>(&self, lookups: impl Future<Output = T>) -> T {
        self.groups_asking_dns.fetch_add(1, Ordering::Relaxed);
        let answers = tokio::select! {
            answers = lookups => answers,
            () = self.round.interrupt.wait() => T::default(),
        };
        self.groups_asking_dns.fetch_sub(1, Ordering::Relaxed);
        answers
    }
}
