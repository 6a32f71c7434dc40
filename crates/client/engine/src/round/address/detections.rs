//! The address detections of a round. There is one for each family and uplink or named source,
//! shared by all zones that need it.

use crate::detection::{DetectionKey, DetectionReport};
use crate::round::address::detection_history::DetectionHistory;
use crate::round::address::detours::NetworkSnapshots;
use crate::round::address::review::ReviewSetup;
use crate::round::address::vote_scope::VoteScope;
use crate::round::interrupt::Interrupt;
use crate::round::managed_record::ManagedRecord;
use dynflare_core::address::{Family, Prefix};
pub use dynflare_core::quorum::uplink::DetectionPath;
use dynflare_core::quorum::uplink::detour::DetourDecision;
use dynflare_core::quorum::uplink::new_vpn::VpnVerdict;
use dynflare_core::quorum::{AddressPart, Opinion, QuorumRules};
use dynflare_net::{BoxFuture, Network, SocketBinding};
use dynflare_source::{AddressFilters, Detection, DetectionContext, Source};
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long to wait for the second address family after the first one, so that both can be written
/// together.
const GROUPING_DELAY: Duration = Duration::from_millis(250);

/// How long a single source has to confirm the address, before all vote.
const CONFIRMATION_LIMIT: Duration = Duration::from_secs(2);

/// The settings for address detection.
#[derive(Clone)]
pub struct DetectionSetup {
    /// The source pool.
    pub sources: Arc<[Source]>,
    /// The rules for the quorum.
    pub rules: QuorumRules,
    /// Whether further operators can correct the panel.
    pub scope: VoteScope,
    /// Which addresses are accepted.
    pub filters: AddressFilters,
    /// The network settings with the default route.
    pub network: Network,
    /// The uplinks by name.
    pub uplinks: BTreeMap<Arc<str>, Uplink>,
    /// The random seed for selecting sources.
    pub seed: u64,
    /// What happens to the addresses of VPNs and to temporary ones.
    pub review: ReviewSetup,
}

/// A named uplink.
#[derive(Clone, Copy, Debug)]
pub struct Uplink {
    /// How sockets are bound to the uplink.
    pub binding: SocketBinding,
    /// How long the uplink must work before a record switches back to it.
    pub hold_down: Duration,
}

/// The detections of a round.
impl DetectionSetup {
    /// Prepares the detections of these records, each with the parts of the address that any record
    /// needs. The caller must spawn the returned tasks.
    pub(crate) fn prepare<'r>(
        &self,
        records: impl Iterator<Item = &'r ManagedRecord>,
        history: DetectionHistory,
        interrupt: &Interrupt,
    ) -> (RunningDetections, DetectionTasks) {
        let history = Arc::new(history);
        let mut tasks = DetectionTasks::new();
        let mut running = BTreeMap::new();
        for (key, (source, parts)) in needed_detections(records) {
            let (sender, receiver) = watch::channel(None);
            running.insert(key.clone(), receiver);
            let named = source.map(|source| self.for_single_source(source));
            // The configuration check rejects records with unknown uplinks.
            let Some(setup) = named.as_ref().unwrap_or(self).for_key(&key, &history) else {
                continue;
            };

            let history = Arc::clone(&history);
            let interrupt = interrupt.clone();
            tasks.push(Box::pin(async move {
                let report = tokio::select! {
                    report = setup.detect_one(&key, &parts, &history) => report,
                    () = interrupt.wait() => None,
                };
                if let Some(report) = report {
                    // All zones that needed the result may have failed.
                    let _unheard = sender.send(Some(Arc::new(report)));
                }
            }));
        }
        (RunningDetections { running, decided: watch::Sender::default() }, tasks)
    }

    /// The settings for one detection. `None` if its uplink does not exist.
    fn for_key(&self, key: &DetectionKey, history: &DetectionHistory) -> Option<Self> {
        let published = history.addresses(key);
        let sources =
            self.sources.iter().map(|source| source.clone().with_published_addresses(&published));
        let mut setup = Self { sources: sources.collect(), ..self.clone() };
        if let Some(name) = &key.path.uplink {
            setup.network = self.network.with_socket_binding(self.uplinks.get(name)?.binding);
            // Each uplink uses another selection of sources. Otherwise, the same operators would
            // get several questions at once.
            setup.seed =
                name.bytes().fold(self.seed, |seed, byte| seed.rotate_left(5) ^ u64::from(byte));
        }
        Some(setup)
    }

    /// Runs one of the detections of a round.
    async fn detect_one(
        &self,
        key: &DetectionKey,
        parts: &[AddressPart],
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        if let Some(report) = history.reused.iter().find(|report| report.key() == *key) {
            return Some(DetectionReport::clone(report));
        }
        if key.named_source.is_some() {
            let detection = self.ask_named_source(key.path.family, parts);
            return self.run_and_review(detection, key, parts, history).await;
        }
        if let Some(report) = self.confirm(key, parts, history).await {
            return Some(report);
        }
        self.ask_pool(key, parts, history).await
    }

    /// Asks one source whether the address of the last vote is still the current one. `None` unless
    /// it agrees in time.
    async fn confirm(
        &self,
        key: &DetectionKey,
        parts: &[AddressPart],
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        if history.has_two_lines(key) {
            return None;
        }
        let (address, id) = history.confirmations.get(&key.path)?;
        let setup = self.for_single_source(self.sources.iter().find(|source| source.id == *id)?);

        let answer = async {
            let detection = timeout(CONFIRMATION_LIMIT, setup.ask_panel(key.path.family, parts))
                .await
                .ok()??;
            (detection.verdict.outcome.agreed() == Some(Opinion::Address(*address)))
                .then_some(detection)
        };
        let report = setup.run_and_review(answer, key, parts, history).await?;
        Some(DetectionReport { is_confirmation: true, ..report })
    }

    /// Lets the pool vote, and keeps the published address if that still works.
    async fn ask_pool(
        &self,
        key: &DetectionKey,
        parts: &[AddressPart],
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        let context = self.detection_context();
        let widening = self.scope.widening(&key.path, history);
        let published = history.addresses(key);

        // The next round compares its vote with this result. The review may replace it in the
        // report, for example a temporary IPv6 address by the stable one.
        let mut result_before_review = None;
        let vote = async {
            let voted = context.vote(key.path.family, parts, self.seed, widening).await.ok()?;
            let detection =
                context.prefer_published(voted, &published, history.has_two_lines(key)).await;

            result_before_review = longest_agreed_prefix(&detection, parts);
            Some(detection)
        };
        let mut report = self.run_and_review(vote, key, parts, history).await?;

        if self.scope != VoteScope::Panel {
            report.wide_vote_result = result_before_review;
        }
        Some(report)
    }

    /// Runs a detection, and compares its result with this machine's interfaces and routes.
    async fn run_and_review(
        &self,
        detection: impl Future<Output = Option<Detection>>,
        key: &DetectionKey,
        parts: &[AddressPart],
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        let (before, detection) = tokio::join!(self.review.read_network(), detection);
        let mut report =
            DetectionReport::new(detection?, Arc::clone(&self.sources), key.path.uplink.clone());
        report.named_source.clone_from(&key.named_source);
        report.binding = self.network.socket_binding();
        report.local_route = self.review.find_local_route(&report);

        let after = self.review.read_network().await;
        self.review.replace_temporary_address(&mut report, parts, &after, &self.filters, history);
        self.review.note_other_addresses(&mut report, &after, &self.filters);
        let snapshots = NetworkSnapshots { before: &before, after: &after };
        report.detour = self.review.find_detour(&report, snapshots, history);

        // Behind a router that balances two lines, services see two addresses. That is remembered
        // as long as the published address stays, because a vote may use only one line by chance.
        report.has_two_lines = history.keeps_address(&report)
            && (history.has_two_lines(key) || report.has_second_address());
        Some(report)
    }

    /// Asks a panel until its vote is decided. `None` if too few support the family, which the
    /// configuration check only accepts if no record requires it.
    pub(super) async fn ask_panel(
        &self,
        family: Family,
        parts: &[AddressPart],
    ) -> Option<Detection> {
        self.detection_context().detect_parts(family, parts, self.seed).await.ok()
    }

    /// The parameters for a detection.
    pub fn detection_context(&self) -> DetectionContext<'_> {
        let Self { sources, rules, filters, network, .. } = self;
        DetectionContext { sources, rules, filters, network }
    }
}

/// Detections for commands and pages that run no round.
impl DetectionSetup {
    /// Asks every source that serves the family, over an uplink or the default route.
    pub async fn ask_all(
        &self,
        path: &DetectionPath,
        parts: &[AddressPart],
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        let key = DetectionKey { named_source: None, path: path.clone() };
        let setup = self.for_key(&key, history)?;
        let detection = async {
            let context = setup.detection_context();
            let mut detection = context.ask_all_for_parts(path.family, parts).await;
            if self.scope != VoteScope::Panel {
                context.apply_majority(&mut detection);
            }
            Some(detection)
        };
        setup.run_and_review(detection, &key, parts, history).await
    }

    /// Detects the address of the default route, although no record needs it. It is only shown, so
    /// a panel is enough.
    pub async fn detect_family(&self, family: Family) -> Option<DetectionReport> {
        let key = DetectionKey { named_source: None, path: DetectionPath { family, uplink: None } };
        let setup = Self { scope: VoteScope::Panel, ..self.clone() };
        setup.detect_one(&key, &[AddressPart::Whole], &DetectionHistory::default()).await
    }

    /// Asks the sources that these records name, as a round does.
    pub async fn ask_named_sources(
        &self,
        records: &[ManagedRecord],
        history: DetectionHistory,
    ) -> Vec<DetectionReport> {
        let named = records.iter().filter(|managed| managed.named_source().is_some());
        self.detect(named.collect(), history).await
    }

    /// Runs the detections of these records without a round.
    pub(super) async fn detect(
        &self,
        records: Vec<&ManagedRecord>,
        history: DetectionHistory,
    ) -> Vec<DetectionReport> {
        let (running, tasks) = self.prepare(records.into_iter(), history, &Interrupt::default());
        let _running: JoinSet<()> = tasks.into_iter().collect();
        running.wait_for_votes().await.into_iter().map(Arc::unwrap_or_clone).collect()
    }
}

/// For each detection, its named source, if any, and the needed parts of the address.
type NeededDetections<'r> = BTreeMap<DetectionKey, (Option<&'r Source>, Vec<AddressPart>)>;

/// Records that get their address in the same way share one detection.
fn needed_detections<'r>(records: impl Iterator<Item = &'r ManagedRecord>) -> NeededDetections<'r> {
    let mut needs: NeededDetections = BTreeMap::new();
    for managed in records {
        for key in managed.detection_keys() {
            let family = key.path.family;
            let (_, parts) = needs.entry(key).or_insert((managed.named_source(), Vec::new()));
            for (other, part) in managed.template.needs() {
                if other == family && !parts.contains(&part) {
                    parts.push(part);
                }
            }
        }
    }
    needs
}

/// The most exact result of a vote: the whole address, or else a network.
fn longest_agreed_prefix(detection: &Detection, parts: &[AddressPart]) -> Option<Prefix> {
    let agreed = parts.iter().filter_map(|part| detection.verdict.agreed_prefix(*part));
    agreed.max_by_key(Prefix::length)
}

/// Detections that have not been started.
pub(crate) type DetectionTasks = Vec<BoxFuture<'static, ()>>;

/// The running detections.
pub(crate) struct RunningDetections {
    running: BTreeMap<DetectionKey, watch::Receiver<Option<Arc<DetectionReport>>>>,
    /// The results that have gone through a new VPN, once the round has decided about it.
    decided: watch::Sender<BTreeMap<DetectionKey, Arc<DetectionReport>>>,
}

/// The progress of a detection.
pub(crate) enum DetectionProgress {
    /// It is still running.
    Pending,
    /// It ended without a result.
    Failed,
    /// It has finished with this result.
    Finished(Arc<DetectionReport>),
}

impl RunningDetections {
    /// Waits until one of these detections has a result, and then briefly for the others.
    pub(crate) async fn next(&self, keys: &BTreeSet<DetectionKey>) {
        let mut results: FuturesUnordered<_> = keys.iter().map(|key| self.wait_for(key)).collect();
        if results.next().await.is_some() {
            // Slower detections are written later, separately.
            let _in_time = timeout(GROUPING_DELAY, results.count()).await;
        }
    }

    /// The result of a detection, with the verdict about its VPN.
    async fn wait_for(&self, key: &DetectionKey) -> Option<Arc<DetectionReport>> {
        let report = self.wait_for_vote(key).await?;
        if !is_through_new_vpn(&report) {
            return Some(report);
        }

        let mut decided = self.decided.subscribe();
        decided.wait_for(|decided| decided.contains_key(key)).await.ok()?.get(key).cloned()
    }

    /// The same without that verdict. `None` if the detection has panicked or was interrupted, which
    /// closes its channel.
    async fn wait_for_vote(&self, key: &DetectionKey) -> Option<Arc<DetectionReport>> {
        self.running.get(key)?.clone().wait_for(Option::is_some).await.ok()?.clone()
    }

    async fn wait_for_votes(&self) -> Vec<Arc<DetectionReport>> {
        let mut reports = Vec::new();
        for key in self.running.keys() {
            reports.extend(self.wait_for_vote(key).await);
        }
        reports
    }

    /// Waits for all detections, and returns the results that need a verdict about their VPN.
    pub(crate) async fn wait_for_undecided(&self) -> Vec<Arc<DetectionReport>> {
        let mut reports = self.wait_for_votes().await;
        reports.retain(|report| is_through_new_vpn(report));
        reports
    }

    /// Hands out these results with their verdict.
    pub(crate) fn decide(&self, reports: &[Arc<DetectionReport>], verdict: VpnVerdict) {
        let mut decided = BTreeMap::new();
        for report in reports {
            let mut report = DetectionReport::clone(report);
            if let Some(finding) = &mut report.detour {
                finding.decision =
                    if verdict.holds_back() { DetourDecision::Hold } else { DetourDecision::Warn };
                finding.new_vpn = (verdict != VpnVerdict::Usual).then_some(verdict);
            }
            decided.insert(report.key(), Arc::new(report));
        }
        self.decided.send_replace(decided);
    }

    /// The progress of a detection.
    pub(crate) fn progress(&self, key: &DetectionKey) -> DetectionProgress {
        let Some(receiver) = self.running.get(key) else { return DetectionProgress::Failed };
        // The channel is checked first, because the sender may send a result just before it is
        // dropped.
        match (receiver.has_changed().is_err(), receiver.borrow().clone()) {
            (_, Some(report)) if is_through_new_vpn(&report) => {
                let decided = self.decided.borrow().get(key).cloned();
                decided.map_or(DetectionProgress::Pending, DetectionProgress::Finished)
            }
            (_, Some(report)) => DetectionProgress::Finished(report),
            (true, None) => DetectionProgress::Failed,
            (false, None) => DetectionProgress::Pending,
        }
    }

    /// All results: those of the pool first, and IPv4 before IPv6.
    pub(crate) async fn wait_for_all(&self) -> Vec<Arc<DetectionReport>> {
        let mut reports = Vec::new();
        for key in self.running.keys() {
            reports.extend(self.wait_for(key).await);
        }
        reports
    }
}

fn is_through_new_vpn(report: &DetectionReport) -> bool {
    report.detour.as_ref().is_some_and(|finding| finding.new_vpn.is_some())
}
