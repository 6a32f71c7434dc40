//! Maintains UPnP subscriptions: subscribes, renews, subscribes again after a loss, and
//! unsubscribes at the end.

use crate::trigger::Trigger;
use crate::trigger::router::listener::{UpnpEvent, UpnpListener};
use crate::trigger::watcher::WatcherReporter;
use dynflare_core::fault::Fault;
use dynflare_net::Network;
use dynflare_source::router::events::{
    LocalGateway, UpnpEventService, UpnpSubscription, event_services, read_external_address,
};
use std::convert::Infallible;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// The time limit for finding the router and for each of its responses.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The time limit for unsubscribing, which delays the end of the process.
const UNSUBSCRIBE_TIMEOUT: Duration = Duration::from_millis(500);

/// The wait before subscribing again for the first time, and the longest wait. It doubles each
/// time.
const FIRST_WAIT: Duration = Duration::from_secs(2);
const LONGEST_WAIT: Duration = Duration::from_mins(30);

/// The status if the subscription succeeded but no event arrives.
const NO_EVENTS_WARNING: &str = "the router accepted the UPnP subscription but sends no events: a \
                                 firewall on this machine may block them (TCP from the router); \
                                 announcements are still received";

/// A subscription that lasted at least this long resets the wait.
const STABLE_AFTER: Duration = Duration::from_secs(60);

/// Why the subscriptions have ended.
enum SubscriptionEnd {
    /// The router has forgotten a subscription, an event was lost, or the router cannot be reached.
    Router(String),
    /// The gateway or this machine's local address has changed.
    NetworkChanged,
    /// The watcher must stop.
    Stop,
}

/// Receives the router's events until `stop` is set.
pub(super) async fn keep_subscribed(
    reporter: &WatcherReporter,
    network: &Network,
    mut stop: watch::Receiver<bool>,
) {
    let mut last_address = None;
    let mut wait = FIRST_WAIT;
    loop {
        let mut network_changes = reporter.network_changes.subscribe();
        let started = Instant::now();
        let result = tokio::select! {
            result = Subscriptions::open(network) => result,
            () = wait_for_stop(&mut stop) => return,
        };
        let end = match result {
            Ok(mut subscriptions) => {
                let events = subscriptions.process_events(
                    reporter,
                    &mut last_address,
                    &mut network_changes,
                    &mut stop,
                );
                let Err(end) = events.await;
                subscriptions.unsubscribe_all(&end).await;
                end
            }
            Err(fault) => SubscriptionEnd::Router(fault.what),
        };
        if started.elapsed() >= STABLE_AFTER {
            wait = FIRST_WAIT;
        }
        match end {
            SubscriptionEnd::Stop => return,
            SubscriptionEnd::NetworkChanged => wait = FIRST_WAIT,
            SubscriptionEnd::Router(reason) => {
                let reason = format!("no UPnP events: {reason}; announcements are still received");
                reporter.report_not_watching(reason);
                let changed = tokio::select! {
                    () = tokio::time::sleep(wait) => false,
                    _ = network_changes.changed() => true,
                    () = wait_for_stop(&mut stop) => return,
                };
                wait = if changed { FIRST_WAIT } else { LONGEST_WAIT.min(wait * 2) };
            }
        }
    }
}

/// Waits until `stop` is set.
async fn wait_for_stop(stop: &mut watch::Receiver<bool>) {
    // If the sender was dropped, the watcher must stop, too.
    drop(stop.wait_for(|stop| *stop).await);
}

/// The subscriptions to all WAN connections of the router.
struct Subscriptions<'a> {
    network: &'a Network,
    gateway: LocalGateway,
    listener: UpnpListener,
    subscriptions: Vec<Subscription>,
}

struct Subscription {
    service: UpnpEventService,
    /// The router's ID of the subscription.
    id: String,
    /// When it must be renewed.
    due: Instant,
    /// The expected sequence number of the next event.
    next_sequence: u32,
}

impl<'a> Subscriptions<'a> {
    async fn open(network: &'a Network) -> Result<Self, Fault> {
        let gateway = LocalGateway::find(network).await?;
        let services = event_services(gateway.gateway, network, TIMEOUT).await?;
        let listener = UpnpListener::open(gateway).await?;
        let (mut subscriptions, mut refused) = (Vec::new(), None);
        for service in services {
            // The number in the URL is the index in the list of successful subscriptions.
            let callback = listener.callback(subscriptions.len());
            match service.subscribe(&callback, TIMEOUT).await {
                Ok(UpnpSubscription { id, renew_after }) => {
                    let due = Instant::now() + renew_after;
                    subscriptions.push(Subscription { service, id, due, next_sequence: 0 });
                }
                Err(fault) => refused = Some(fault),
            }
        }
        match refused {
            Some(fault) if subscriptions.is_empty() => Err(fault),
            _ => Ok(Self { network, gateway, listener, subscriptions }),
        }
    }

    /// Processes events and renews the subscriptions until one is lost. `last_address` is the last
    /// reported address.
    async fn process_events(
        &mut self,
        reporter: &WatcherReporter,
        last_address: &mut Option<Ipv4Addr>,
        network_changes: &mut watch::Receiver<()>,
        stop: &mut watch::Receiver<bool>,
    ) -> Result<Infallible, SubscriptionEnd> {
        // The router sends a first event with the current values immediately (UPnP Device
        // Architecture 2.0 §4.3.2). Until it arrives, events may be blocked by a firewall. Some
        // routers also forget changes that happen before it.
        let mut first_event_due = Some(Instant::now() + TIMEOUT);
        loop {
            let due = self.subscriptions.iter().map(|subscription| subscription.due).min();
            let due = due.unwrap_or_else(Instant::now);
            tokio::select! {
                event = self.listener.events.recv() => {
                    let Some(event) = event else {
                        return Err(SubscriptionEnd::Router("the listener ended".to_owned()));
                    };
                    first_event_due = None;
                    reporter.report_watching();
                    self.handle_event(reporter, last_address, &event).await?;
                }
                () = sleep_until(first_event_due.unwrap_or(due)), if first_event_due.is_some() => {
                    first_event_due = None;
                    reporter.report_not_watching(NO_EVENTS_WARNING.to_owned());
                }
                () = sleep_until(due) => self.renew(|subscription| subscription.due <= due).await?,
                _ = network_changes.changed() => match LocalGateway::find(self.network).await {
                    // The router may have restarted. Renewing the subscriptions shows whether it
                    // still knows them.
                    Ok(gateway) if gateway == self.gateway => self.renew(|_| true).await?,
                    _ => return Err(SubscriptionEnd::NetworkChanged),
                },
                () = wait_for_stop(stop) => return Err(SubscriptionEnd::Stop),
            }
        }
    }

    async fn handle_event(
        &mut self,
        reporter: &WatcherReporter,
        last_address: &mut Option<Ipv4Addr>,
        event: &UpnpEvent,
    ) -> Result<(), SubscriptionEnd> {
        let subscription =
            self.subscriptions.get_mut(event.number).filter(|known| known.id == event.id);
        let Some(subscription) = subscription else { return Ok(()) };
        if let Some(address) = read_external_address(&event.body) {
            // The first address is not a change, unless another one was known from an earlier
            // subscription.
            let has_changed = last_address.replace(address).is_some_and(|before| before != address);
            if has_changed {
                reporter.fire(Trigger::Router(Some(IpAddr::V4(address)))).await;
            }
        }
        let expected = subscription.next_sequence;
        // After the maximum, the sequence continues with 1 (UPnP Device Architecture 2.0 §4.3.2).
        let sequence = event.sequence.unwrap_or(expected);
        subscription.next_sequence = sequence.checked_add(1).unwrap_or(1);
        if sequence == expected {
            Ok(())
        } else {
            Err(SubscriptionEnd::Router("an event was lost".to_owned()))
        }
    }

    async fn renew(
        &mut self,
        filter: impl Fn(&Subscription) -> bool,
    ) -> Result<(), SubscriptionEnd> {
        for entry in self.subscriptions.iter_mut().filter(|entry| filter(entry)) {
            let renewed = entry.service.renew(&entry.id, TIMEOUT).await;
            let renewed = renewed.map_err(|fault| SubscriptionEnd::Router(fault.what))?;
            entry.id = renewed.id;
            entry.due = Instant::now() + renewed.renew_after;
        }
        Ok(())
    }

    /// Cancels the subscriptions, unless the router is no longer the gateway.
    async fn unsubscribe_all(&self, end: &SubscriptionEnd) {
        if matches!(end, SubscriptionEnd::NetworkChanged) {
            return;
        }
        for subscription in &self.subscriptions {
            // If the request fails, the subscription expires.
            let _told =
                subscription.service.unsubscribe(&subscription.id, UNSUBSCRIBE_TIMEOUT).await;
        }
    }
}
