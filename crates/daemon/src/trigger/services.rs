//! Watches a platform such as Docker for services that request names.

use super::watcher::{WatcherOutcome, WatcherReporter};
use super::{Trigger, TriggerKind, TriggerWatchers};
use crate::discovery::{self, ServiceGroup};
use dynflare_config::{DiscoverySettings, PlatformSettings};
use dynflare_net::Network;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The wait before a platform that does not answer is asked again for the first time, and the longest wait. A platform
/// that is restarted is soon available again.
const FIRST_RETRY: Duration = Duration::from_secs(1);
const LONGEST_RETRY: Duration = Duration::from_secs(15);

/// The services of a platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceReport {
    /// The platform, as a trigger.
    pub kind: TriggerKind,
    /// The identifier of the platform in the saved state.
    pub platform: String,
    /// Its services. Empty if the platform does not answer.
    pub groups: Vec<ServiceGroup>,
}

/// The shortest and the longest time between two reports without a change.
const SHORTEST_INTERVAL: Duration = Duration::from_millis(500);
const LONGEST_INTERVAL: Duration = Duration::from_secs(30);

fn kind(settings: &PlatformSettings) -> TriggerKind {
    match settings {
        PlatformSettings::Caddy(_) => TriggerKind::Caddy,
        PlatformSettings::Docker(_) => TriggerKind::Docker,
        PlatformSettings::Kubernetes(_) => TriggerKind::Kubernetes,
        PlatformSettings::Traefik(_) => TriggerKind::Traefik,
    }
}

impl TriggerWatchers {
    /// Watches these platforms, and no others. Watchers whose settings have not changed continue.
    pub fn watch_services(&mut self, discovery: Option<&DiscoverySettings>) {
        let targets: BTreeMap<TriggerKind, (PlatformSettings, Duration)> = discovery
            .into_iter()
            .flat_map(|discovery| {
                // The end of a grace period needs at least three reports.
                let interval = Duration::from_secs(discovery.grace) / 4;
                let interval = interval.clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);
                discovery.platforms.iter().map(move |platform| (kind(platform), (platform.clone(), interval)))
            })
            .collect();
        let previous = std::mem::replace(&mut self.platforms, targets.clone());
        for kind in previous.keys().filter(|kind| !targets.contains_key(kind)) {
            self.remove(*kind);
        }
        for (kind, target) in targets.into_iter().filter(|(kind, target)| previous.get(kind) != Some(target))
        {
            let network = self.targets.network.clone();
            self.run(kind, move |reporter| watch(reporter, target.0.clone(), network.clone(), target.1));
        }
    }
}

/// Reports the services after each change, and after `interval` without one, because the end of a grace period needs
/// several reports. Also reports when the platform does not answer any more.
async fn watch(
    reporter: WatcherReporter,
    settings: PlatformSettings,
    network: Network,
    interval: Duration,
) -> WatcherOutcome {
    let report = |groups: Vec<ServiceGroup>| {
        let report = ServiceReport { kind: kind(&settings), platform: settings.id(), groups };
        reporter.fire(Trigger::Services(Arc::new(report)))
    };
    let mut wait = FIRST_RETRY;
    loop {
        let mut platform = discovery::open(&settings, &network);
        let mut last: Option<(Vec<ServiceGroup>, Instant)> = None;
        let reason = loop {
            let groups = match platform.next(interval).await {
                Ok(groups) => groups,
                Err(reason) => break reason,
            };
            reporter.report_watching();
            wait = FIRST_RETRY;
            let is_known =
                last.as_ref().is_some_and(|(known, at)| *known == groups && at.elapsed() < interval);
            if !is_known {
                last = Some((groups.clone(), Instant::now()));
                report(groups).await;
            }
        };
        reporter.report_not_watching(reason);
        if last.is_some() {
            report(Vec::new()).await;
        }
        sleep(wait).await;
        wait = LONGEST_RETRY.min(wait * 2);
    }
}
