//! Watches the network with the kernel's notifications on Linux.

use crate::trigger::Trigger;
use crate::trigger::interfaces::read_interfaces;
use crate::trigger::watcher::{WatcherOutcome, WatcherReporter};
use dynflare_net::connection::local_address;
use dynflare_net::interfaces::{NetworkChangeReport, NetworkWatcher};

/// Watches until an error occurs.
pub(in super::super) async fn watch(reporter: WatcherReporter) -> WatcherOutcome {
    // Subscribe before reading the state, so that no change is missed in between.
    let events = NetworkWatcher::subscribe()?;
    let mut last_sources = local_address::for_both_families();
    let mut last = read_interfaces().await?;
    if reporter.report_watching() {
        reporter.fire(Trigger::Interfaces).await;
    }
    loop {
        let report = events.next().await?;
        let is_relevant = match &report {
            NetworkChangeReport::Missed => true,
            NetworkChangeReport::Changes(changes) => {
                changes.iter().any(|change| last.is_affected_by(change))
            }
        };
        if !is_relevant && local_address::for_both_families() == last_sources {
            continue;
        }
        let current = read_interfaces().await?;
        let sources = local_address::for_both_families();
        if report == NetworkChangeReport::Missed || current != last || sources != last_sources {
            (last, last_sources) = (current, sources);
            reporter.fire(Trigger::Interfaces).await;
        }
    }
}
