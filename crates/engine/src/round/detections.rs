//! The address detections of a round. There is one for each family and uplink, shared by all zones that need
//! it.

use super::{DetectionHistory, Interrupt, ReviewSetup};
use crate::detection::DetectionReport;
use dynflare_core::address::DetectedAddress;
use dynflare_core::quorum::{AddressPart, Opinion, QuorumOutcome, QuorumRules};
pub use dynflare_core::uplink::DetectionPath;
use dynflare_net::{BoxFuture, Network, SocketBinding};
use dynflare_source::{AddressFilters, Detection, DetectionContext, Source};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// How long to wait for the second address family after the first one, so that both can be written together.
const GROUPING_DELAY: Duration = Duration::from_millis(250);

/// The settings for address detection.
#[derive(Clone)]
pub struct DetectionSetup {
    /// The source pool.
    pub sources: Arc<[Source]>,
    /// The rules for the quorum.
    pub rules: QuorumRules,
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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Uplink {
    /// How sockets are bound to the uplink.
    pub binding: SocketBinding,
    /// How long the uplink must work before a record switches back to it.
    pub hold_down: Duration,
}

impl DetectionSetup {
    /// The parameters for a detection.
    pub fn detection_context(&self) -> DetectionContext<'_> {
        let Self { sources, rules, filters, network, uplinks: _, seed: _, review: _ } = self;
        DetectionContext { sources, rules, filters, network }
    }

    /// The settings for one uplink. `None` if the uplink does not exist.
    fn for_uplink(&self, uplink: Option<&Arc<str>>) -> Option<Self> {
        let Some(name) = uplink else { return Some(self.clone()) };
        let network = self.network.with_socket_binding(self.uplinks.get(name)?.binding);
        // Each uplink uses another selection of sources. Otherwise, the same operators would get several
        // questions at once.
        let seed = name.bytes().fold(self.seed, |seed, byte| seed.rotate_left(5) ^ u64::from(byte));
        Some(Self { network, seed, ..self.clone() })
    }

    /// Asks every source that serves the family, over an uplink or the default route.
    pub async fn ask_all(
        &self,
        path: &DetectionPath,
        parts: &[AddressPart],
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        let setup = self.for_uplink(path.uplink.as_ref())?;
        let detection = async { Some(setup.detection_context().ask_all_for_parts(path.family, parts).await) };
        setup.run_and_review(detection, (path, parts), history).await
    }

    /// Runs a detection and reviews its result.
    async fn run_and_review(
        &self,
        detection: impl Future<Output = Option<Detection>>,
        (path, parts): (&DetectionPath, &[AddressPart]),
        history: &DetectionHistory,
    ) -> Option<DetectionReport> {
        let (before, detection) = tokio::join!(self.review.read_network(), detection);
        let mut report = DetectionReport::new(detection?, Arc::clone(&self.sources), path.uplink.clone());
        let after = self.review.read_network().await;
        self.review.replace_temporary_address(&mut report, parts, (&after, &self.filters), history);
        report.detour = self.review.find_detour(&report, [&before, &after], history);
        Some(report)
    }

    /// Prepares one detection for each path, with the parts of the address that any record needs. The caller must spawn
    /// the returned tasks.
    pub(super) fn prepare(
        &self,
        needs: &[(DetectionPath, AddressPart)],
        history: &Arc<DetectionHistory>,
        interrupt: &Interrupt,
    ) -> (RunningDetections, Vec<BoxFuture<'static, ()>>) {
        let mut tasks: Vec<BoxFuture<'static, ()>> = Vec::new();
        let mut running: BTreeMap<DetectionPath, watch::Receiver<Option<Arc<DetectionReport>>>> =
            BTreeMap::new();
        for (path, _) in needs {
            if running.contains_key(path) {
                continue;
            }
            let for_path = needs.iter().filter(|(other, _)| other == path);
            let parts: Vec<AddressPart> = for_path.map(|(_, part)| *part).collect();
            let (sender, receiver) = watch::channel(None);
            // The configuration check rejects records with unknown uplinks.
            if let Some(setup) = self.for_uplink(path.uplink.as_ref()) {
                let (path, history) = (path.clone(), Arc::clone(history));
                let interrupted = interrupt.clone().wait();
                tasks.push(Box::pin(async move {
                    let context = setup.detection_context();
                    // The configuration check rejects sources that cannot reach the quorum, except for
                    // families that no record requires.
                    let detection =
                        async { context.detect_parts(path.family, &parts, setup.seed).await.ok() };
                    let result = tokio::select! {
                        result = setup.run_and_review(detection, (&path, &parts), &history) => result,
                        () = interrupted => return,
                    };
                    if let Some(report) = result {
                        // All zones that needed the result may have failed.
                        let _unheard = sender.send(Some(Arc::new(report)));
                    }
                }));
            }
            running.insert(path.clone(), receiver);
        }
        (RunningDetections { running }, tasks)
    }
}

/// The running detections. Each clone can wait independently.
#[derive(Clone)]
pub(super) struct RunningDetections {
    running: BTreeMap<DetectionPath, watch::Receiver<Option<Arc<DetectionReport>>>>,
}

/// The progress of a detection.
#[derive(Clone)]
pub(super) enum DetectionProgress {
    /// It is still running.
    Pending,
    /// It ended without a result.
    Failed,
    /// It has finished with this result.
    Finished(Arc<DetectionReport>),
}

impl RunningDetections {
    /// Waits until one of the unknown detection paths has a result, and then briefly for the others.
    pub(super) async fn next(&self, paths: &[DetectionPath], known: &[DetectionPath]) {
        let mut receivers = JoinSet::new();
        for path in paths.iter().filter(|path| !known.contains(path)) {
            if let Some(mut receiver) = self.running.get(path).cloned() {
                receivers.spawn(async move {
                    // The channel closes if the detection panics. [`Self::progress`] then reports that.
                    drop(receiver.wait_for(Option::is_some).await);
                });
            }
        }
        if receivers.join_next().await.is_some() {
            // Slower detections are written later, separately.
            let rest = async { while receivers.join_next().await.is_some() {} };
            let _in_time = tokio::time::timeout(GROUPING_DELAY, rest).await;
        }
    }

    /// The progress of a detection.
    pub(super) fn progress(&self, path: &DetectionPath) -> DetectionProgress {
        let Some(receiver) = self.running.get(path) else { return DetectionProgress::Failed };
        if let Some(report) = receiver.borrow().clone() {
            return DetectionProgress::Finished(report);
        }
        // The sender may have sent a result just before it was dropped.
        match (receiver.has_changed().is_err(), receiver.borrow().clone()) {
            (_, Some(report)) => DetectionProgress::Finished(report),
            (true, None) => DetectionProgress::Failed,
            (false, None) => DetectionProgress::Pending,
        }
    }

    /// All results, IPv4 first.
    pub(super) async fn wait_for_all(&self) -> Vec<Arc<DetectionReport>> {
        let mut reports = Vec::new();
        for receiver in self.running.values() {
            let mut receiver = receiver.clone();
            if let Ok(found) = receiver.wait_for(Option::is_some).await {
                reports.extend(found.clone());
            }
        }
        reports
    }
}

/// Converts the result of a detection.
pub(super) fn detected_address(report: &DetectionReport) -> DetectedAddress {
    to_observation(report, report.verdict().outcome)
}

/// Converts the results for networks, with their prefix length.
pub(super) fn detected_networks(report: &DetectionReport) -> Vec<(u8, DetectedAddress)> {
    report
        .verdict()
        .networks
        .iter()
        .map(|(length, outcome)| (*length, to_observation(report, *outcome)))
        .collect()
}

fn to_observation(report: &DetectionReport, outcome: QuorumOutcome) -> DetectedAddress {
    match outcome {
        _ if report.is_held() => DetectedAddress::Unknown("detour".to_owned()),
        QuorumOutcome::Agreed(Opinion::Address(address)) => DetectedAddress::Address(address),
        QuorumOutcome::Agreed(Opinion::NoAddress) => DetectedAddress::NoAddress,
        QuorumOutcome::Split | QuorumOutcome::TooFew | QuorumOutcome::Unknown => {
            DetectedAddress::Unknown(outcome.as_str().to_owned())
        }
    }
}
