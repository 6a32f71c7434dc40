//! The triggers of the daemon with real kernels and routers: each reacts to relevant events and to
//! no others.

mod interfaces;
mod router;

use dynflare_daemon::trigger::{
    RouterEventMode, Trigger, TriggerKind, TriggerWatchers, WatchTargets,
};
use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::lab::{LabHost, NetworkLab};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// A generous time limit for busy machines.
const PATIENCE: Duration = Duration::from_secs(20);

/// How long the tests wait to make sure that no event follows.
const QUIET: Duration = Duration::from_millis(300);

/// Triggers that run at home, and their events.
struct Watched {
    triggers: TriggerWatchers,
    noticed: mpsc::Receiver<Trigger>,
}

impl Watched {
    /// Starts all triggers. Must be called inside a runtime.
    fn start(router: RouterEventMode) -> Self {
        let (sender, noticed) = mpsc::channel(64);
        let network = Network::new(NetworkSettings::default());
        let triggers =
            TriggerWatchers::start(WatchTargets { network, files: Vec::new(), router }, sender);
        Self { triggers, noticed }
    }

    /// Waits until a trigger is active.
    async fn watches(&self, name: TriggerKind) {
        let mut states = self.triggers.states();
        let watching = states.wait_for(|states| states.get(&name) == Some(&Ok(())));
        let watching = timeout(PATIENCE, watching).await;
        assert!(watching.is_ok(), "{name:?}: {:?}", self.triggers.states().borrow().get(&name));
    }

    /// Waits for the next event.
    async fn next(&mut self) -> Trigger {
        let next = timeout(PATIENCE, self.noticed.recv()).await;
        next.expect("a trigger arrives in time").expect("the triggers run")
    }

    /// Checks that no further event follows.
    async fn quiet(&mut self) {
        let next = timeout(QUIET, self.noticed.recv()).await;
        assert!(next.is_err(), "{next:?} was noticed");
    }
}

/// Runs a future on a host of the lab with its own runtime.
fn at<F: Future>(lab: &NetworkLab, place: LabHost, test: impl FnOnce() -> F + Send) -> F::Output
where
    F::Output: Send,
{
    lab.enter(place, || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("a runtime can be made").block_on(async { test().await })
    })
}
