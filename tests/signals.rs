//! Signals as triggers. This is a separate test program, because a signal affects the whole
//! process.
#![cfg(unix)]

use dynflare_daemon::trigger::{
    ReloadCause, RouterEventMode, Trigger, TriggerKind, TriggerWatchers, WatchTargets,
};
use dynflare_net::{Network, NetworkSettings};
use rustix::process::{Signal, getpid, kill_process};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

#[dynflare_testkit::test]
async fn each_signal_causes_its_trigger() {
    let (sender, mut noticed) = mpsc::channel(8);
    let network = Network::new(NetworkSettings::default());
    let triggers = TriggerWatchers::start(
        WatchTargets { network, files: Vec::new(), router: RouterEventMode::Off },
        sender,
    );
    for (signal, trigger) in [
        (Signal::USR1, Trigger::Kick),
        (Signal::HUP, Trigger::Reload(ReloadCause::Requested)),
        (Signal::TERM, Trigger::Stop),
        (Signal::INT, Trigger::Stop),
    ] {
        // The triggers handle signals as soon as they are started, so the test does not have to
        // wait.
        kill_process(getpid(), signal).expect("a process may send signals to itself");
        let next = timeout(Duration::from_secs(20), noticed.recv()).await;
        assert_eq!(next.expect("a trigger arrives in time"), Some(trigger));
    }
    assert_eq!(triggers.states().borrow().get(&TriggerKind::Kick), Some(&Ok(())));
    triggers.stop().await;
    assert_eq!(noticed.recv().await, None);
}
