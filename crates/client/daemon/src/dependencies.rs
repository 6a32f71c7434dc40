//! The dependencies of the daemon, which the command line provides and tests can replace.

use crate::actions::{ConfigLoader, DaemonActions};
use crate::lease::Replica;
use crate::service::ServiceManager;
use crate::trigger::{Trigger, WatcherStates};
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::confirm;
use dynflare_engine::state::StateHandle;
use dynflare_messages::clean::Cleaner;
use dynflare_report::event::LogEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::DaemonStatus;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

/// The start or the end of a round.
#[derive(Debug)]
pub enum RoundEvent {
    /// A round has started.
    Began,
    /// A round has ended, or it is time for [`DaemonHost::next_report`]. Contains the new status.
    Ended(Arc<DaemonStatus>),
    /// The same, if the last known writer is another replica. That one sends the pings and the
    /// status: a success from here would hide its failure or its silence.
    EndedOnStandby(Arc<DaemonStatus>),
}

/// The other parts of the process in which the daemon runs: log, history, notifications, triggers
/// and status pages.
pub trait DaemonHost {
    /// Logs events that belong together, without the current secrets.
    fn log_events(&self, events: &[LogEvent], cleaner: &Cleaner);

    /// Forwards events to the history and the notifications. Returns when they are in the history.
    fn publish_events(&mut self, events: &[HistoryEvent], cleaner: &Cleaner);

    /// Is called before each round, so that messages can tell whether an address is new.
    fn note_known_addresses(&mut self, _settings: &Settings, _state: &SavedState) {}

    /// Receives the status with new results of records, before their incidents are published.
    fn note_results(&mut self, _status: &DaemonStatus) {}

    /// Applies a new configuration.
    fn reconfigure(&mut self, settings: &Settings);

    /// Receives the start and end of each round.
    fn notify_round(&mut self, event: &RoundEvent);

    /// When the host needs the status even if no round ends.
    fn next_report(&self) -> Option<Timestamp> {
        None
    }

    /// Whether the host is changing the configuration itself, and will log that change.
    fn is_changing_config(&self) -> bool {
        false
    }

    /// Adds what only the host knows to a status.
    fn complete_status(&mut self, status: &mut DaemonStatus);
}

/// The dependencies of the daemon.
pub struct DaemonDependencies {
    /// The slow actions.
    pub actions: Box<dyn DaemonActions>,
    /// Loads the configuration again.
    pub load_config: ConfigLoader,
    /// The other parts of the process. The caller may use them while the daemon waits.
    pub host: Rc<RefCell<dyn DaemonHost>>,
    /// Receives the triggers that start a round.
    pub triggers: mpsc::Receiver<Trigger>,
    /// The status of the triggers.
    pub watcher_states: watch::Receiver<WatcherStates>,
    /// The options for confirming changes. The time limit comes from the configuration.
    pub confirmation_settings: confirm::ConfirmationSettings,
    /// Notifies the service manager.
    pub service: ServiceManager,
    /// This process as one of several replicas. `None` if it is the only one.
    pub replica: Option<Replica>,
    /// The state of earlier runs.
    pub state: StateHandle,
    /// Reads the system clock.
    pub wall_clock: fn() -> Timestamp,
    /// The random seed for jitter and backoff.
    pub seed: u64,
}
