//! The triggers that start a round besides the schedule.
//!
//! Each trigger is a task that watches one thing and reports changes. The scheduler decides how
//! long to wait for further changes and what to do. A trigger only starts a round: the address is
//! always determined by the quorum, never by the trigger. [`TriggerWatchers`] starts and restarts
//! the tasks and reports their status. [`Sentinel`] is not a task, because the loop calls it when
//! the scheduler requests it.

mod apps;
pub mod clock;
mod files;
mod interfaces;
mod router;
pub mod sentinel;
mod signals;
mod watcher;

pub use apps::AppReport;
pub use dynflare_source::router::events::RouterEventMode;
pub use sentinel::{Sentinel, SentinelAnswer};
pub use signals::install_early_handlers;
#[cfg(windows)]
pub use signals::request_stop;

use dynflare_config::{PlatformSettings, Settings};
use dynflare_net::Network;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use watcher::{WatcherOutcome, WatcherReporter, supervise};

/// A reported change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// Addresses, interfaces or routes of this machine have changed.
    Interfaces,
    /// The router reported a new external address or a restart. Contains the address, if known.
    Router(Option<IpAddr>),
    /// The file of a source that records name has another content.
    SourceFile,
    /// The machine was suspended.
    Resumed,
    /// The clock was set.
    ClockSet,
    /// The user requested a round, with `dynflare kick` or SIGUSR1.
    Kick,
    /// The configuration must be reloaded, because it changed on disk or the process received
    /// SIGHUP.
    Reload(ReloadCause),
    /// The apps of a platform such as Docker. They may be the same as before.
    Apps(Arc<AppReport>),
    /// Something that the host adds to the status has changed.
    HostStatus,
    /// The process must end: SIGTERM or SIGINT.
    Stop,
}

/// Why the configuration is reloaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReloadCause {
    /// A file has changed.
    File,
    /// A task has saved the files, and waits for the result.
    Task,
    /// The user requested it.
    Requested,
}

/// Sends triggers to the loop.
pub type TriggerSender = mpsc::Sender<Trigger>;

/// Whether a trigger is active, or the reason in one line why not.
pub type WatcherState = Result<(), String>;

/// The triggers, with the names that `dynflare status` shows, and in its alphabetical order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub enum TriggerKind {
    /// The sites of Caddy.
    Caddy,
    /// The configuration files.
    Config,
    /// The containers of Docker or Podman.
    Docker,
    /// This machine's interfaces, addresses and routes.
    Interfaces,
    /// Signals.
    Kick,
    /// The objects of a Kubernetes cluster.
    Kubernetes,
    /// The files of nginx.
    Nginx,
    /// The clocks.
    Resume,
    /// Announcements and UPnP events of the router.
    Router,
    /// The files of the sources that records name.
    SourceFiles,
    /// The routers of Traefik.
    Traefik,
}

impl TriggerKind {
    /// Whether it reports apps, and not changes of the network or of this process.
    pub fn is_platform(self) -> bool {
        matches!(self, Self::Caddy | Self::Docker | Self::Kubernetes | Self::Nginx | Self::Traefik)
    }
}

impl Trigger {
    /// The watcher that sends this trigger, if it reports a change. [`Self::Apps`] may not.
    pub fn kind(&self) -> Option<TriggerKind> {
        match self {
            Self::Interfaces => Some(TriggerKind::Interfaces),
            Self::Router(_) => Some(TriggerKind::Router),
            Self::SourceFile => Some(TriggerKind::SourceFiles),
            Self::Resumed | Self::ClockSet => Some(TriggerKind::Resume),
            Self::Kick | Self::Reload(ReloadCause::Requested) => Some(TriggerKind::Kick),
            Self::Reload(ReloadCause::File | ReloadCause::Task) => Some(TriggerKind::Config),
            Self::Apps(_) | Self::HostStatus | Self::Stop => None,
        }
    }
}

/// What to watch.
#[derive(Clone, Debug)]
pub struct WatchTargets {
    /// The network settings for requests to the router.
    pub network: Network,
    /// The configuration files. May be empty.
    pub files: Vec<PathBuf>,
    /// How to learn about changes from the router.
    pub router: RouterEventMode,
}

/// The status of the triggers that were started.
pub type WatcherStates = BTreeMap<TriggerKind, WatcherState>;

/// The running watchers. Dropping this ends them.
#[derive(Debug)]
pub struct TriggerWatchers {
    /// The channels that all watchers share.
    reporter: WatcherReporter,
    running: BTreeMap<TriggerKind, JoinSet<()>>,
    router_stop: watch::Sender<bool>,
    targets: WatchTargets,
    /// The platforms whose apps are watched, with the interval between their reports.
    platforms: BTreeMap<TriggerKind, (PlatformSettings, Duration)>,
    app_reports: Arc<apps::ReportQueue>,
}

/// The time limit for unsubscribing from the router at the end.
const UNSUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(1);

impl TriggerWatchers {
    /// Starts all watchers. Needs a tokio runtime.
    pub fn start(targets: WatchTargets, sender: TriggerSender) -> Self {
        let mut watchers = Self::new(targets, sender);
        watchers.run(TriggerKind::Interfaces, interfaces::watch);
        watchers.run(TriggerKind::Resume, clock::watch);
        watchers.run_files();
        watchers.run_router();
        watchers
    }

    /// Starts the watchers for `dynflare serve`: signals and these files. Needs a tokio runtime.
    pub fn of_files(network: Network, files: Vec<PathBuf>, sender: TriggerSender) -> Self {
        let mut watchers =
            Self::new(WatchTargets { network, files, router: RouterEventMode::Off }, sender);
        watchers.run_files();
        watchers
    }

    /// Replaces the list of watched files.
    pub fn set_files(&mut self, files: Vec<PathBuf>) {
        self.reconfigure(WatchTargets { files, ..self.targets.clone() });
    }

    fn new(targets: WatchTargets, sender: TriggerSender) -> Self {
        let mut watchers = Self {
            reporter: WatcherReporter::new(TriggerKind::Kick, sender),
            running: BTreeMap::new(),
            router_stop: watch::Sender::new(false),
            targets,
            platforms: BTreeMap::new(),
            app_reports: Arc::default(),
        };
        // This must happen first: a signal without a handler ends the process.
        let signals = Mutex::new(signals::ProcessSignals::register().ok());
        watchers.run(TriggerKind::Kick, move |reporter| {
            signals::watch(reporter, signals.lock().take())
        });
        watchers
    }

    fn run_router(&mut self) {
        self.router_stop = watch::Sender::new(false);
        let (network, events) = (self.targets.network.clone(), self.targets.router);
        let stop = self.router_stop.subscribe();
        self.run(TriggerKind::Router, move |reporter| {
            router::watch(reporter, network.clone(), events, stop.clone())
        });
    }

    fn run_files(&mut self) {
        self.watch_files(
            TriggerKind::Config,
            self.targets.files.clone(),
            Trigger::Reload(ReloadCause::File),
        );
    }

    fn watch_files(&mut self, kind: TriggerKind, files: Vec<PathBuf>, trigger: Trigger) {
        self.run(kind, move |reporter| files::watch(reporter, files.clone(), trigger.clone()));
    }

    /// Watches what the records of these settings depend on: the platforms of apps, and the files
    /// of sources.
    pub fn watch_records(&mut self, settings: &Settings) {
        self.watch_apps(settings);
        self.remove(TriggerKind::SourceFiles);
        let files = settings.source_files();
        if !files.is_empty() {
            self.watch_files(TriggerKind::SourceFiles, files, Trigger::SourceFile);
        }
    }

    /// Ends a watcher.
    fn remove(&mut self, kind: TriggerKind) {
        self.running.remove(&kind);
        self.reporter.states.send_if_modified(|states| states.remove(&kind).is_some());
    }

    /// Applies a changed configuration. Only the affected watchers are restarted.
    pub fn reconfigure(&mut self, targets: WatchTargets) {
        let previous = std::mem::replace(&mut self.targets, targets);
        if previous.files != self.targets.files {
            self.run_files();
        }
        if previous.router != self.targets.router {
            let (old, stop) = (self.running.remove(&TriggerKind::Router), self.router_stop.clone());
            // The old watcher unsubscribes while the new one starts.
            tokio::spawn(stop_router_watcher(old, stop));
            self.run_router();
        }
    }

    /// The status of the triggers, with notifications of changes. A trigger that has not finished
    /// starting is missing.
    pub fn states(&self) -> watch::Receiver<WatcherStates> {
        self.reporter.states.subscribe()
    }

    /// Ends all watchers within a second, and cancels the subscription at the router.
    pub async fn stop(mut self) {
        let router = self.running.remove(&TriggerKind::Router);
        self.running.clear();
        if self.targets.router == RouterEventMode::Subscribe {
            stop_router_watcher(router, self.router_stop).await;
        }
    }

    fn run<W>(&mut self, name: TriggerKind, watcher: impl Fn(WatcherReporter) -> W + Send + 'static)
    where
        W: Future<Output = WatcherOutcome> + Send + 'static,
    {
        let reporter = WatcherReporter { name, ..self.reporter.clone() };
        self.running.insert(name, JoinSet::from_iter([supervise(reporter, watcher)]));
    }
}

/// Stops the watcher of the router and waits up to a second for its end.
async fn stop_router_watcher(task: Option<JoinSet<()>>, stop: watch::Sender<bool>) {
    stop.send_replace(true);
    if let Some(mut task) = task {
        let _in_time = tokio::time::timeout(UNSUBSCRIBE_TIMEOUT, task.join_next()).await;
    }
}
