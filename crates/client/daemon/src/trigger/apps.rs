//! Watches a platform such as Docker for apps that request names.
//!
//! Several platforms can have the same name, such as a container with options and its router
//! without any. So no answer is reported while another platform is being asked. Otherwise, the
//! faster one would decide how the record is created.

use crate::discovery::{self, AppListing};
use crate::trigger::watcher::{WatcherOutcome, WatcherReporter};
use crate::trigger::{Trigger, TriggerKind, TriggerWatchers};
use dynflare_config::{PlatformSettings, Settings};
use dynflare_net::Network;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, RwLock};
use tokio::time::{Instant, sleep, timeout};

/// The wait before a platform that does not answer is asked again for the first time, and the
/// longest wait. A platform that is restarted is soon available again.
const FIRST_RETRY: Duration = Duration::from_secs(1);
const LONGEST_RETRY: Duration = Duration::from_secs(15);

/// The wait between a change and the next list, so that it includes more of them, as from
/// `docker compose up`.
const QUIET: Duration = Duration::from_millis(100);

/// The apps of a platform.
#[derive(Debug, PartialEq, Eq)]
pub struct AppReport {
    /// The platform, as a trigger.
    pub kind: TriggerKind,
    /// The identifier of the platform in the saved state.
    pub platform: String,
    /// Its last answer.
    pub listing: AppListing,
}

/// The answers that wait for other platforms. A watcher holds the read lock while it asks its
/// platform.
pub(super) type ReportQueue = RwLock<Mutex<Vec<AppReport>>>;

/// The shortest and the longest time between two reports without a change.
const SHORTEST_INTERVAL: Duration = Duration::from_millis(500);
const LONGEST_INTERVAL: Duration = Duration::from_secs(30);

impl TriggerKind {
    /// The trigger that watches a platform.
    pub(crate) fn of_platform(settings: &PlatformSettings) -> Self {
        match settings {
            PlatformSettings::Caddy(_) => Self::Caddy,
            PlatformSettings::Docker(_) => Self::Docker,
            PlatformSettings::Kubernetes(_) => Self::Kubernetes,
            PlatformSettings::Nginx(_) => Self::Nginx,
            PlatformSettings::Traefik(_) => Self::Traefik,
        }
    }
}

impl TriggerWatchers {
    /// Watches the configured platforms, and no others. Unchanged watchers continue.
    pub(super) fn watch_apps(&mut self, settings: &Settings) {
        // The end of a grace period needs at least three reports.
        let grace = settings.app_grace();
        let interval = (grace / 4).clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);
        let mut targets = BTreeMap::new();
        for platform in settings.platforms() {
            targets.insert(TriggerKind::of_platform(platform), (platform.clone(), interval));
        }

        let previous = std::mem::replace(&mut self.platforms, targets.clone());
        for kind in previous.keys().filter(|kind| !targets.contains_key(kind)) {
            self.remove(*kind);
        }
        for (kind, target) in targets {
            if previous.get(&kind) == Some(&target) {
                continue;
            }

            let (settings, interval) = target;
            let network = self.targets.network.clone();
            let queue = Arc::clone(&self.app_reports);
            self.run(kind, move |reporter| {
                let watcher = PlatformWatcher {
                    reporter,
                    settings: settings.clone(),
                    network: network.clone(),
                    interval,
                    queue: Arc::clone(&queue),
                    last: None,
                };
                watcher.run()
            });
        }
    }
}

/// Reports the apps after each change, and after `interval` without one, because the end of a grace
/// period needs several reports. Also reports when the platform does not answer any more.
struct PlatformWatcher {
    reporter: WatcherReporter,
    settings: PlatformSettings,
    network: Network,
    interval: Duration,
    queue: Arc<ReportQueue>,
    /// The last answer of this connection that was reported, and when.
    last: Option<(AppListing, Instant)>,
}

impl PlatformWatcher {
    async fn run(mut self) -> WatcherOutcome {
        let (mut wait, mut has_failed) = (FIRST_RETRY, false);
        loop {
            let Err(reason) = self.follow(has_failed).await;
            has_failed = true;
            self.reporter.report_not_watching(reason);
            if let Some((listing, _)) = self.last.take() {
                wait = FIRST_RETRY;
                let report = self.report(AppListing { is_outdated: true, ..listing });
                self.reporter.fire(Trigger::Apps(Arc::new(report))).await;
            }
            sleep(wait).await;
            wait = LONGEST_RETRY.min(wait * 2);
        }
    }

    /// Connects to the platform and reports its apps until it fails. The others do not wait for one
    /// that `has_failed`.
    async fn follow(&mut self, has_failed: bool) -> Result<Infallible, String> {
        let mut platform = discovery::open(&self.settings, &self.network)?;
        let mut asking = if has_failed { None } else { Some(self.queue.read().await) };
        loop {
            let mut listing = platform.list().await?;
            self.reporter.report_watching();
            listing.process.may_have_restarted |=
                self.last.is_none() && listing.can_hide_restart(&self.settings);
            let is_known =
                |(known, at): &(_, Instant)| *known == listing && at.elapsed() < self.interval;
            if !self.last.as_ref().is_some_and(is_known) {
                self.last = Some((listing.clone(), Instant::now()));
                let queue = match asking.take() {
                    Some(queue) => queue,
                    None => self.queue.read().await,
                };
                queue.lock().await.push(self.report(listing));
                drop(queue);
                self.send_queued().await;
            }
            drop(asking);
            let _unchanged = timeout(self.interval, platform.changed()).await;
            asking = Some(self.queue.read().await);
            sleep(QUIET).await;
        }
    }

    fn report(&self, listing: AppListing) -> AppReport {
        AppReport {
            kind: TriggerKind::of_platform(&self.settings),
            platform: self.settings.id(),
            listing,
        }
    }

    /// Waits until no platform is being asked, and sends the answers of all.
    async fn send_queued(&self) {
        let mut queue = self.queue.write().await;
        // A target also applies to the names in the other answers.
        queue.get_mut().sort_by_key(|report| report.listing.redirected_names().next().is_none());
        for report in std::mem::take(queue.get_mut()) {
            self.reporter.fire(Trigger::Apps(Arc::new(report))).await;
        }
    }
}
