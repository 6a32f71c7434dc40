//! The daemon of `dynflare run`.
//!
//! `dynflare_core::scheduler` decides what happens next. [`run`](run()) is the loop that executes
//! it, [`trigger`] watches for changes, and [`service`] notifies the service manager. The crate
//! `dynflare_check` closes each check, and creates the status report for the [`control`] socket,
//! the web UI and `dynflare status`. The caller provides the [`DaemonDependencies`].
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod actions;
mod clock;
mod confirmation;
pub mod control;
mod dependencies;
pub mod discovery;
mod kubernetes;
mod late_results;
mod lease;
pub mod nat_facts;
mod run;
pub mod service;
mod sign_of_life;
pub mod trigger;

pub use actions::{
    ConfigLoadError, ConfigLoadResult, ConfigLoader, DaemonActions, DefaultDaemonActions,
};
pub use confirmation::confirmation_request;
pub use dependencies::{DaemonDependencies, DaemonHost, RoundEvent};
use dynflare_config::Settings;
use dynflare_report::status::DaemonStatus;
pub use late_results::{LateResultSender, run_with_late_results};
pub use lease::Replica;
use std::sync::Arc;
use tokio::sync::watch;

/// Creates the daemon, which runs until it is stopped, and a receiver for its status reports.
pub fn run(
    settings: Settings,
    dependencies: DaemonDependencies,
) -> (impl Future<Output = ()>, watch::Receiver<Arc<DaemonStatus>>) {
    let (daemon, status) = run::Daemon::new(settings, dependencies);
    (daemon.run(), status)
}
