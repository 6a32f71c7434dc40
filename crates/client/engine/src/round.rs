//! Runs a round: detects the addresses, compares them with the records and updates them.
//!
//! Detecting addresses and listing records start at the same time. Each zone runs independently and
//! only waits for the address families that its records need. Problems with IPv4 therefore never
//! affect AAAA records, and a panic in a provider's adapter only affects its own records. This
//! module coordinates the steps. The vote and the rules about records are in `dynflare_core`.

mod address;
mod desired;
mod dns;
mod input;
mod interrupt;
mod isolation;
mod managed_record;
mod readable;
mod results;
mod shared;
mod write_only;

use crate::detection::DetectionReport;
use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::state::StateHandle;
pub use address::breakers::OpenBreaker;
use address::detection_history::AddressConfirmations;
pub use address::detection_history::DetectionHistory;
pub use address::detections::{DetectionPath, DetectionSetup, Uplink};
use address::detections::{DetectionTasks, RunningDetections};
pub use address::expected_addresses::ExpectedAddresses;
pub use address::review::{LocalNetworkReader, ReviewSetup};
use address::{breakers, detours};
use desired::evidence::UplinkSelector;
pub use dns::look::{DnsAccess, DnsView};
use dns::regular_check::FirstLook;
pub use dns::regular_check::{DnsSighting, DnsSightings, RegularCheck};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RefreshState;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_core::safety::SafetyLimits;
use dynflare_core::saved_state::SavedState;
use dynflare_core::uplink::UplinkHistory;
use dynflare_provider::credential_source::CredentialSource;
use dynflare_provider::push::PushFamilyScope;
use dynflare_provider::{Adapter, ProviderZone};
pub use input::unsaved_failures::UnsavedFailures;
pub use interrupt::Interrupt;
use isolation::isolate;
pub use managed_record::{AddressInput, ManagedRecord};
use parking_lot::MutexGuard;
use readable::zone_lookup;
pub use results::RecordResults;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::Instant;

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
    fn writes(self) -> bool {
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
    /// The current time, in seconds since 1970.
    pub now: u64,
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
}

/// The result of a round.
pub struct RoundOutcome {
    /// The outcomes of the records, in the order of the input.
    pub records: Vec<RecordEvent>,
    /// The results of the detections: those of the pool first, and IPv4 before IPv6.
    pub detections: Vec<Arc<DetectionReport>>,
    /// Sources that have failed so often that they are now asked last for a while.
    pub open_breakers: Vec<OpenBreaker>,
}

/// Events by the index of their record.
type IndexedRecordEvents = BTreeMap<usize, RecordEvent>;

/// The shared data of a running round.
struct RoundContext {
    round: Round,
    /// The moment of [`Round::now`].
    started: Instant,
    detections: RunningDetections,
    first_look: FirstLook,
    /// How many records were looked up in DNS after their provider had listed them.
    dns_lookups: AtomicUsize,
    /// How many groups only wait for name servers.
    groups_asking_dns: AtomicUsize,
    /// The results of earlier rounds for each uplink.
    uplink_history: UplinkHistory,
    /// The index of the first record with each account and name.
    first_records: BTreeMap<(String, DomainName), usize>,
    /// Limits how many zones of an account are updated at the same time.
    zone_permits: BTreeMap<String, Semaphore>,
    /// How many searches for the correct zone of a record had no result.
    failed_zone_searches: tokio::sync::Mutex<usize>,
}

impl RoundContext {
    fn new(round: Round, detections: RunningDetections) -> Self {
        let mut first_records = BTreeMap::new();
        for (index, managed) in round.records.iter().enumerate() {
            first_records.entry(managed.account_and_name()).or_insert(index);
        }

        let uplink_history = round.state.lock().uplinks.clone();
        Self {
            zone_permits: zone_lookup::zone_permits(&round.accounts),
            round,
            started: Instant::now(),
            detections,
            first_look: FirstLook::default(),
            dns_lookups: AtomicUsize::default(),
            groups_asking_dns: AtomicUsize::default(),
            uplink_history,
            first_records,
            failed_zone_searches: tokio::sync::Mutex::default(),
        }
    }

    /// Starts a task for each group of records.
    fn spawn_groups(self: &Arc<Self>) -> JoinSet<IndexedRecordEvents> {
        self.note(|state| state.zones.prune(self.round.now));
        let groups = self.groups();
        self.announce_zone_lookups(&groups);

        let mut tasks = JoinSet::new();
        for (group, indices) in groups {
            let context = Arc::clone(self);
            tasks.spawn(async move {
                let events = isolate(context.update_group(&group, &indices)).await;
                events.unwrap_or_else(|fault| context.aborted_events(&indices, fault))
            });
        }
        tasks
    }

    /// Locks the state.
    fn state(&self) -> MutexGuard<'_, SavedState> {
        self.round.state.lock()
    }

    /// Changes the state, unless the round only shows its changes.
    fn note(&self, change: impl FnOnce(&mut SavedState)) {
        if self.round.mode.writes() {
            change(&mut self.state());
        }
    }

    /// The adapter for requests to an account.
    fn adapter(&self, key: &str) -> &Adapter {
        self.round.accounts.get(key).expect("invariant: every record has an adapter")
    }

    /// Saves what the detections showed about uplinks and sources.
    fn note_detections(&self, detections: &[Arc<DetectionReport>]) -> Vec<OpenBreaker> {
        self.note_outages(detections);

        let mut state = self.state();
        for managed in &self.round.records {
            UplinkSelector { context: self, managed, preferred: &[] }.remember(&mut state);
        }

        let mut opened = Vec::new();
        for report in detections {
            opened.extend(breakers::note(&mut state.tracks, report, self.round.now));
            detours::note_route(state.routes_mut(), report, self.round.now);
            note_uplink(&mut state.uplinks, report, self.round.now);
        }
        opened
    }

    /// Creates an event about a record.
    fn event(
        &self,
        index: usize,
        zone: Option<&ProviderZone>,
        outcome: RecordOutcome,
    ) -> RecordEvent {
        let managed = &self.round.records[index];
        let rejected_credentials = match outcome.fault() {
            Some(fault) if fault.class == FaultClass::Denied => {
                self.round.credential_sources.get(&managed.account).cloned()
            }
            Some(_) | None => None,
        };

        RecordEvent {
            rejected_credentials,
            zone: zone.map(|zone| zone.name.clone()).or_else(|| managed.zone.clone()),
            record_text: managed.text.clone(),
            is_write_only: self.round.is_write_only(index),
            named_source: managed.named_source().map(|source| source.id.clone()),
            ..RecordEvent::new(managed.account.clone(), managed.template.key().clone(), outcome)
        }
    }

    /// The same outcome for several records.
    fn events(&self, indices: &[usize], outcome: &RecordOutcome) -> IndexedRecordEvents {
        indices.iter().map(|index| (*index, self.event(*index, None, outcome.clone()))).collect()
    }

    /// The outcome of records whose update was interrupted. It is unknown what was already written.
    fn aborted_events(&self, indices: &[usize], fault: Fault) -> IndexedRecordEvents {
        let outcome = match self.round.mode {
            RoundMode::Apply => RecordOutcome::Unconfirmed(fault),
            RoundMode::Plan => RecordOutcome::Failed(fault, ApplyProgress::Nothing),
        };
        self.events(indices, &outcome)
    }

    /// The groups with the indexes of their records, in the order in which they are updated.
    fn groups(&self) -> Vec<(RecordGroup, Vec<usize>)> {
        let mut groups: BTreeMap<RecordGroup, Vec<usize>> = BTreeMap::new();
        for (index, managed) in self.round.records.iter().enumerate() {
            groups.entry(self.group_of(managed)).or_default().push(index);
        }
        self.oldest_first(groups)
    }

    /// The group in which a record is processed.
    fn group_of(&self, managed: &ManagedRecord) -> RecordGroup {
        let mut account = managed.adapter_key();
        let Some(limits) = self.round.push_limits(&account) else {
            return RecordGroup {
                account,
                zone: managed.zone.clone(),
                zone_id: managed.zone_id.clone(),
            };
        };

        if limits.per_call != PushFamilyScope::OneFamily {
            // Both address families of a name need the same adapter, even if they use different
            // uplinks.
            let first = self.first_records[&managed.account_and_name()];
            account = self.round.records[first].adapter_key();
        }
        // One call can contain names of several zones.
        RecordGroup { account, zone: None, zone_id: None }
    }
}

fn spawn_all(tasks: DetectionTasks) {
    for task in tasks {
        tokio::spawn(task);
    }
}

/// Saves what a detection showed about its uplink. The result of a detour that is held back shows
/// nothing.
fn note_uplink(history: &mut UplinkHistory, report: &DetectionReport, now: u64) {
    let Some(uplink) = &report.uplink else { return };
    if report.is_held() && report.has_result() {
        return;
    }

    let address = report.address();
    if address.is_none() && !report.agreed_networks().is_empty() {
        history.note_network_only(uplink, report.family(), now);
    } else {
        history.note(uplink, report.family(), address, now);
    }
}

/// Records that are processed together: those of one zone, or of an account whose zones must be
/// looked up.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RecordGroup {
    /// The key of the adapter.
    account: String,
    zone: Option<DomainName>,
    zone_id: Option<String>,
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
        self.limits.flap_window = 0;
        self.limits.changes_per_hour = usize::MAX;
        for uplink in self.detection.uplinks.values_mut() {
            uplink.hold_down = std::time::Duration::ZERO;
        }
    }

    /// Whether the provider need not be asked about a record unless its desired values change.
    fn is_settled(&self, index: usize) -> bool {
        let managed = &self.records[index];
        managed.up_to_date_rrset.is_some()
            && self.refresh_state(managed, &self.state.lock()) == RefreshState::NotDue
    }

    /// Prepares the detections. Those with a confirmation ask a single source first. The caller
    /// must spawn the tasks.
    fn prepare_detections(
        &self,
        confirmations: AddressConfirmations,
    ) -> (RunningDetections, DetectionTasks) {
        let mut history = DetectionHistory::new(&self.records, &self.state.lock());
        history.confirmations = confirmations;
        self.detection.prepare(self.records.iter(), history, &self.interrupt)
    }

    /// One source may only confirm the last address if no record is read in this round.
    fn confirmations(&self) -> AddressConfirmations {
        let reads_nothing = || (0..self.records.len()).all(|index| self.is_settled(index));
        match &self.regular_check {
            Some(check) if reads_nothing() => check.confirmations.clone(),
            Some(_) | None => AddressConfirmations::new(),
        }
    }

    /// The context of the round, and the detections that are not running yet. A regular check looks
    /// at DNS first.
    async fn prepare(self) -> (RoundContext, DetectionTasks) {
        let confirmations = self.confirmations();
        let has_confirmations = !confirmations.is_empty();
        let (detections, mut tasks) = self.prepare_detections(confirmations);
        let mut context = RoundContext::new(self, detections);

        if let Some(check) = &context.round.regular_check {
            spawn_all(std::mem::take(&mut tasks));
            context.first_look = context.look_first(check).await;
        }
        if has_confirmations && !context.first_look.doubted.is_empty() {
            (context.detections, tasks) =
                context.round.prepare_detections(AddressConfirmations::new());
        }
        (context, tasks)
    }

    /// Runs the round until its detections have finished. Returns their outcome, which has no
    /// records yet, and the stream of the records' outcomes.
    pub async fn start(self) -> (RoundOutcome, RecordResults) {
        let (context, detection_tasks) = self.prepare().await;
        let context = Arc::new(context);

        // The providers come first, because updating a record needs more round trips than detecting
        // the address.
        let tasks = context.spawn_groups();
        spawn_all(detection_tasks);

        let detections = context.detections.wait_for_all().await;
        let open_breakers = if context.round.mode.writes() {
            context.note_detections(&detections)
        } else {
            Vec::new()
        };

        let open = (0..context.round.records.len()).collect();
        let results = RecordResults { context, tasks, detections: detections.clone(), open };
        (RoundOutcome { records: Vec::new(), detections, open_breakers }, results)
    }

    /// Runs the round until every record has an outcome.
    pub async fn run(self) -> RoundOutcome {
        let (outcome, mut results) = self.start().await;
        let mut records = BTreeMap::new();
        results.read_to_end(&mut records).await;
        RoundOutcome { records: records.into_values().collect(), ..outcome }
    }
}
