//! Runs a round: detects the addresses, compares them with the records and updates them.
//!
//! | folder | step |
//! |---|---|
//! | [`address`] | finds the addresses of this machine |
//! | [`desired`] | derives the values of each record from them |
//! | [`readable`] | lists and updates the records at providers that can be read |
//! | [`write_only`] | sends updates to the other providers |
//! | [`shared`] | is the same for both kinds of providers |
//! | [`dns`] | looks at what the public name servers return |
//!
//! Detecting addresses and listing records start at the same time. Each group of records
//! ([`groups`]) runs independently and only waits for the address families that it needs. Problems
//! with IPv4 therefore never affect AAAA records, and a panic in a provider's adapter only affects
//! its own records. The vote and the rules about records are in `dynflare_core`.

#![expect(clippy::mutable_key_type, reason = "a `RoundRecord` is only compared by its index")]

mod address;
mod configured;
mod context;
mod desired;
mod dns;
mod groups;
mod input;
mod interrupt;
mod isolation;
mod managed_record;
mod new_vpn;
mod readable;
mod record;
mod results;
mod shared;
mod write_only;

use crate::detection::DetectionReport;
use crate::event::RecordEvent;
pub use address::breakers::OpenBreaker;
use address::detection_history::AddressConfirmations;
pub use address::detection_history::DetectionHistory;
pub use address::detections::{DetectionPath, DetectionSetup, Uplink};
use address::detections::{DetectionTasks, RunningDetections};
pub use address::expected_addresses::ExpectedAddresses;
pub use address::named_source::accepted_blocks;
pub use address::review::{LocalNetworkReader, ReviewSetup};
pub use address::vote_scope::VoteScope;
use address::{breakers, detours};
use context::RoundContext;
use desired::evidence::UplinkSelector;
use dynflare_core::Timestamp;
use dynflare_core::quorum::uplink::UplinkHistory;
pub use input::sightings::{DnsSighting, DnsSightings};
pub use input::unsaved_failures::UnsavedFailures;
pub use input::{AdmissionInput, DnsAccess, DnsView, RegularCheck, Round, RoundMode};
pub use interrupt::Interrupt;
pub use managed_record::{AddressInput, ManagedRecord};
use record::RoundRecord;
pub use results::RecordResults;
use std::collections::BTreeMap;
use std::sync::Arc;
pub use write_only::is_gone_without_witness;

/// The result of a round.
pub struct RoundOutcome {
    /// When the round began.
    pub started: Timestamp,
    /// The outcomes of the records, in the order of the input.
    pub records: Vec<RecordEvent>,
    /// The results of the detections: those of the pool first, and IPv4 before IPv6.
    pub detections: Vec<Arc<DetectionReport>>,
    /// Sources that have failed so often that they are now asked last for a while.
    pub open_breakers: Vec<OpenBreaker>,
}

impl Round {
    /// Runs the round until its detections have finished. Returns their outcome, which has no
    /// records yet, and the stream of the records' outcomes.
    pub async fn start(self) -> (RoundOutcome, RecordResults) {
        self.start_reusing(Vec::new()).await
    }

    async fn start_reusing(
        self,
        reused: Vec<Arc<DetectionReport>>,
    ) -> (RoundOutcome, RecordResults) {
        let (context, detection_tasks) = self.prepare(reused).await;
        let context = Arc::new(context);

        // The providers come first, because updating a record needs more round trips than detecting
        // the address.
        let tasks = groups::spawn_groups(&context);
        spawn_all(detection_tasks);

        new_vpn::judge(&context).await;
        let detections = context.detections.wait_for_all().await;
        let open_breakers = if context.round.mode.writes() {
            note_detections(&context, &detections)
        } else {
            Vec::new()
        };

        let started = context.round.now;
        let open = (0..context.round.records.len()).collect();
        let results = RecordResults { context, tasks, detections: detections.clone(), open };
        (RoundOutcome { started, records: Vec::new(), detections, open_breakers }, results)
    }

    /// Runs the round until every record has an outcome.
    pub async fn run(self) -> RoundOutcome {
        self.run_reusing(Vec::new()).await
    }

    /// The same, but the detections that have these earlier results are not repeated. A regular
    /// check of the daemon repeats all of them.
    pub async fn run_reusing(self, reused: Vec<Arc<DetectionReport>>) -> RoundOutcome {
        let (outcome, mut results) = self.start_reusing(reused).await;
        let mut records = BTreeMap::new();
        results.read_to_end(&mut records).await;
        RoundOutcome { records: records.into_values().collect(), ..outcome }
    }

    /// The context of the round, and the detections that are not running yet.
    async fn prepare(self, reused: Vec<Arc<DetectionReport>>) -> (RoundContext, DetectionTasks) {
        if self.regular_check.is_some() {
            return Box::pin(self.start_regular_check()).await;
        }

        let mut history = DetectionHistory::new(&self.records, &self.state.lock());
        history.reused = reused;
        let (detections, tasks) =
            self.detection.prepare(self.records.iter(), history, &self.interrupt);
        (RoundContext::new(self, detections), tasks)
    }

    /// The same for the daemon's regular check, which looks at DNS while its detections run.
    async fn start_regular_check(self) -> (RoundContext, DetectionTasks) {
        let confirmations = self.confirmations();
        let has_confirmations = !confirmations.is_empty();
        let (detections, tasks) = self.prepare_detections(confirmations);
        let mut context = RoundContext::new(self, detections);

        spawn_all(tasks);
        if let Some(check) = &context.round.regular_check {
            context.first_look = dns::regular_check::look_first(&context, check).await;
        }

        // If a record may need an update, one source's confirmation is no longer enough.
        let mut votes = DetectionTasks::new();
        if has_confirmations && !context.first_look.doubted.is_empty() {
            (context.detections, votes) =
                context.round.prepare_detections(AddressConfirmations::new());
        }
        (context, votes)
    }

    /// Prepares the detections of a regular check. Those with a confirmation ask a single source
    /// first. The caller must spawn the tasks.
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
        let reads_nothing = || self.records.iter().all(|managed| self.is_settled(managed));
        match &self.regular_check {
            Some(check) if reads_nothing() => check.confirmations.clone(),
            _ => AddressConfirmations::new(),
        }
    }
}

fn spawn_all(tasks: DetectionTasks) {
    for task in tasks {
        tokio::spawn(task);
    }
}

/// Saves what the detections showed about addresses, uplinks and sources.
fn note_detections(
    context: &RoundContext,
    detections: &[Arc<DetectionReport>],
) -> Vec<OpenBreaker> {
    desired::absence::note_outages(context, detections);

    let now = context.round.now;
    let mut state = context.state();
    for record in RoundRecord::all(context) {
        UplinkSelector { record, preferred: &[] }.remember(&mut state);
    }

    let mut opened = Vec::new();
    for report in detections {
        opened.extend(breakers::note(&mut state.breakers, report, now));
        detours::note_route(state.routes_mut(), report, now);
        note_uplink(&mut state.uplinks, report, now);
        if let Some(seen) = report.wide_vote_result {
            state.wide_votes_mut().note(&report.path(), seen);
        }
    }
    opened
}

/// Saves what a detection showed about its uplink. The result of a detour that is held back shows
/// nothing.
fn note_uplink(history: &mut UplinkHistory, report: &DetectionReport, now: Timestamp) {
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
