//! Limits the connections of a listener, in total and for each client. A connection without a
//! complete request is closed when its slot is needed.
//!
//! An IPv6 client usually has at least a /64 (RFC 6177), so IPv6 addresses are counted by /64.

use parking_lot::Mutex;
use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicUsize, Ordering};
use tokio::sync::Notify;

/// Identifies a client: an IPv4 address, or the /64 of an IPv6 address.
pub fn client_prefix(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(v4) => IpAddr::V4(v4),
        IpAddr::V6(v6) => IpAddr::V6(Ipv6Addr::from_bits(v6.to_bits() & (u128::MAX << 64))),
    }
}

/// The connection slots of a listener. Clones share them.
#[derive(Clone, Debug)]
pub struct ConnectionSlots(Arc<SlotTable>);

#[derive(Debug, Default)]
struct SlotTable {
    max_total: usize,
    max_per_client: usize,
    used: AtomicUsize,
    released: Notify,
    /// The slots of each client, the oldest first.
    by_client: Mutex<HashMap<IpAddr, Vec<Arc<SlotState>>>>,
}

/// One slot of a client.
#[derive(Debug)]
struct SlotState {
    /// Whether the client already had as many connections as it can have.
    is_excess: bool,
    /// [`IDLE`], [`ACTIVE`] or [`EVICTED`]. Only an idle slot changes its phase, so a connection
    /// can never continue without being counted.
    phase: AtomicU8,
    evicted: Notify,
}

/// The client has not sent a complete request.
const IDLE: u8 = 0;

/// The client has sent a complete request.
const ACTIVE: u8 = 1;

/// The slot was needed for another connection, and this one ends.
const EVICTED: u8 = 2;

/// An occupied slot. Dropping it frees the slot.
#[derive(Debug)]
pub struct ConnectionSlot {
    table: Arc<SlotTable>,
    state: Option<(IpAddr, Arc<SlotState>)>,
}

impl SlotTable {
    /// How many connections above its limit a client can have. They only get an error. One client
    /// can never occupy all slots.
    fn max_excess(&self) -> usize {
        self.max_per_client.min(self.max_total.saturating_sub(self.max_per_client + 1))
    }
}

impl ConnectionSlots {
    /// Creates `max_total` slots, of which each client can use at most `max_per_client`.
    pub fn new(max_total: usize, max_per_client: usize) -> Self {
        Self(Arc::new(SlotTable { max_total, max_per_client, ..SlotTable::default() }))
    }

    /// Occupies a slot for a client. `None` as address means a proxy, which has no limit of its
    /// own. If the client has reached its limit, its oldest connection without a complete request
    /// is closed. If all have one, the new slot is marked as excess. Returns `None` if the client
    /// has too many of these, too.
    pub fn acquire(&self, address: Option<IpAddr>) -> Option<ConnectionSlot> {
        let state = match address.map(client_prefix) {
            Some(client) => Some((client, self.add_slot(client)?)),
            None => None,
        };
        self.0.used.fetch_add(1, Ordering::Relaxed);
        Some(ConnectionSlot { table: Arc::clone(&self.0), state })
    }

    /// Counts the connection of a proxy for its client, whose address is only known after the PROXY
    /// header. Returns false if the client has too many connections.
    pub(super) fn assign_client(&self, slot: &mut ConnectionSlot, address: IpAddr) -> bool {
        if slot.state.is_none() {
            let client = client_prefix(address);
            slot.state = self.add_slot(client).map(|state| (client, state));
        }
        slot.state.is_some()
    }

    fn add_slot(&self, client: IpAddr) -> Option<Arc<SlotState>> {
        let mut by_client = self.0.by_client.lock();
        let slots = by_client.entry(client).or_default();
        let count = |slots: &[Arc<SlotState>], is_excess| {
            slots.iter().filter(|slot| slot.is_excess == is_excess).count()
        };
        let max = self.0.max_per_client;
        let is_excess =
            count(slots, false) >= max && (!evict_idle(slots) || count(slots, false) >= max);
        if is_excess && count(slots, true) >= self.0.max_excess() {
            return None;
        }
        let slot =
            Arc::new(SlotState { is_excess, phase: AtomicU8::new(IDLE), evicted: Notify::new() });
        slots.push(Arc::clone(&slot));
        Some(slot)
    }

    /// Waits until a slot is free. If necessary, closes a connection without a complete request:
    /// the oldest of the client that has most of them.
    pub async fn wait_for_free_slot(&self) {
        let mut has_evicted = false;
        loop {
            let released = self.0.released.notified();
            if self.0.used.load(Ordering::Relaxed) < self.0.max_total {
                return;
            }
            if !has_evicted {
                let idle = |slots: &Vec<Arc<SlotState>>| {
                    slots.iter().filter(|slot| slot.is_idle()).count()
                };
                if let Some(slots) =
                    self.0.by_client.lock().values_mut().max_by_key(|slots| idle(slots))
                {
                    evict_idle(slots);
                }
                has_evicted = true;
            }
            released.await;
        }
    }

    /// Whether less than a quarter of the slots is free.
    pub(super) fn is_nearly_full(&self) -> bool {
        let free = self.0.max_total.saturating_sub(self.0.used.load(Ordering::Relaxed));
        free.saturating_mul(4) < self.0.max_total
    }
}

/// Closes the oldest connection without a complete request, preferably one that counts towards the
/// client's limit. Returns false if there is none.
fn evict_idle(slots: &mut Vec<Arc<SlotState>>) -> bool {
    let find =
        |is_excess| slots.iter().position(|slot| slot.is_excess == is_excess && slot.evict());
    let evicted = find(false).or_else(|| find(true));
    if let Some(evicted) = evicted {
        slots.remove(evicted);
    }
    evicted.is_some()
}

impl SlotState {
    fn is_idle(&self) -> bool {
        self.phase.load(Ordering::Relaxed) == IDLE
    }

    /// Ends the connection if it is idle.
    fn evict(&self) -> bool {
        let evicted = self
            .phase
            .compare_exchange(IDLE, EVICTED, Ordering::Relaxed, Ordering::Relaxed)
            .is_ok();
        if evicted {
            self.evicted.notify_one();
        }
        evicted
    }
}

impl ConnectionSlot {
    /// Whether the client has too many connections, so that its requests are rejected.
    pub fn is_excess(&self) -> bool {
        self.state.as_ref().is_some_and(|(_, slot)| slot.is_excess)
    }

    /// Marks the slot as active after a complete request, so that it is no longer evicted. Returns
    /// false if that has already happened. The connection must end then.
    pub fn mark_active(&self) -> bool {
        let Some((_, slot)) = &self.state else { return true };
        let previous =
            slot.phase.compare_exchange(IDLE, ACTIVE, Ordering::Relaxed, Ordering::Relaxed);
        previous != Err(EVICTED)
    }

    /// Completes when the slot is needed for another connection. Never completes after a complete
    /// request.
    pub async fn evicted(&self) {
        match &self.state {
            Some((_, slot)) => slot.evicted.notified().await,
            None => std::future::pending().await,
        }
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.table.used.fetch_sub(1, Ordering::Relaxed);
        self.table.released.notify_one();
        let Some((client, state)) = &self.state else { return };
        let mut by_address = self.table.by_client.lock();
        if let Some(client_slots) = by_address.get_mut(client) {
            client_slots.retain(|slot| !Arc::ptr_eq(slot, state));
            if client_slots.is_empty() {
                by_address.remove(client);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ip(text: &str) -> IpAddr {
        text.parse().expect("an address")
    }

    /// Occupies a slot with a complete request.
    fn active(slots: &ConnectionSlots, address: &str) -> ConnectionSlot {
        let slot = slots.acquire(Some(ip(address))).expect("a free slot");
        assert!(slot.mark_active());
        slot
    }

    #[test]
    fn a_client_has_a_limit_and_ipv6_clients_are_counted_by_network() {
        let slots = ConnectionSlots::new(16, 2);
        let first = active(&slots, "2001:db8:0:1::1");
        let second = active(&slots, "2001:db8:0:1:ffff::2");
        let [third, fourth] =
            ["2001:db8:0:1::3", "2001:db8:0:1::4"].map(|address| active(&slots, address));
        assert_eq!(
            [&first, &second, &third, &fourth].map(ConnectionSlot::is_excess),
            [false, false, true, true]
        );
        assert!(slots.acquire(Some(ip("2001:db8:0:1::5"))).is_none());
        assert!(!active(&slots, "2001:db8:0:2::3").is_excess(), "another network");
        let _v4 = [active(&slots, "::ffff:192.0.2.1"), active(&slots, "192.0.2.1")];
        assert!(
            active(&slots, "192.0.2.1").is_excess() && !active(&slots, "192.0.2.2").is_excess()
        );
        drop(first);
        assert!(!active(&slots, "2001:db8:0:1::3").is_excess(), "a released slot is free again");
    }

    #[test]
    fn one_client_never_occupies_all_slots() {
        let slots = ConnectionSlots::new(8, 6);
        let occupied: Vec<ConnectionSlot> = (0..7).map(|_| active(&slots, "192.0.2.1")).collect();
        assert!(occupied.last().is_some_and(ConnectionSlot::is_excess));
        assert!(slots.acquire(Some(ip("192.0.2.1"))).is_none());
        assert!(!active(&slots, "192.0.2.2").is_excess());
    }

    #[dynflare_testkit::test]
    async fn a_new_connection_replaces_an_idle_one_of_the_same_client() {
        let slots = ConnectionSlots::new(8, 2);
        let client = Some(ip("192.0.2.1"));
        let first = active(&slots, "192.0.2.1");
        let second = slots.acquire(client).expect("a free slot");
        let third = slots.acquire(client).expect("the second one is evicted");
        second.evicted().await;
        assert!(!third.is_excess());
        drop((first, second, third));
        assert!(slots.0.by_client.lock().is_empty());
    }

    #[dynflare_testkit::test]
    async fn a_request_that_is_completed_too_late_does_not_keep_its_connection() {
        let slots = ConnectionSlots::new(8, 1);
        let client = Some(ip("192.0.2.1"));
        let first = slots.acquire(client).expect("a free slot");
        let second = slots.acquire(client).expect("the first one is evicted");
        assert!(
            !first.mark_active(),
            "otherwise, the client would have two connections but only one is counted"
        );
        first.evicted().await;
        assert!(second.mark_active() && second.mark_active());
    }

    #[test]
    fn evicting_makes_room_for_the_new_connection() {
        let slots = ConnectionSlots::new(4, 1);
        let client = Some(ip("192.0.2.1"));
        let _first = active(&slots, "192.0.2.1");
        let _excess =
            slots.acquire(client).filter(ConnectionSlot::is_excess).expect("an excess slot");
        assert!(
            slots.acquire(client).is_some_and(|slot| slot.is_excess()),
            "it replaces the idle one"
        );
    }

    #[test]
    fn clients_behind_a_proxy_have_a_limit_as_soon_as_they_are_known() {
        let slots = ConnectionSlots::new(16, 2);
        let through_proxy = |address: &str| {
            let mut slot = slots.acquire(None).expect("proxies have no limit");
            let is_assigned = slots.assign_client(&mut slot, ip(address));
            (is_assigned && slot.mark_active()).then_some(slot)
        };
        let occupied: Vec<ConnectionSlot> =
            (0..9).filter_map(|_| through_proxy("192.0.2.1")).collect();
        assert_eq!(
            occupied.iter().map(ConnectionSlot::is_excess).collect::<Vec<_>>(),
            [false, false, true, true]
        );
        assert!(through_proxy("192.0.2.2").is_some_and(|slot| !slot.is_excess()));
        drop(occupied);
        assert!(slots.0.by_client.lock().is_empty());
    }

    #[dynflare_testkit::test]
    async fn if_all_slots_are_in_use_the_client_with_most_idle_connections_loses_one() {
        let slots = ConnectionSlots::new(4, 2);
        let _active = active(&slots, "192.0.2.1");
        let [oldest, _newer, other] = ["192.0.2.2", "192.0.2.2", "192.0.2.3"]
            .map(|address| slots.acquire(Some(ip(address))).expect("a free slot"));
        let waiting = slots.clone();
        let waiting = tokio::spawn(async move { waiting.wait_for_free_slot().await });
        oldest.evicted().await;
        assert!(!waiting.is_finished());
        drop(oldest);
        waiting.await.expect("a slot is free");
        let is_evicted = tokio::time::timeout(std::time::Duration::ZERO, other.evicted()).await;
        assert!(is_evicted.is_err(), "one is enough");
    }

    #[test]
    fn proxies_have_no_limit_and_released_slots_leave_no_state() {
        let slots = ConnectionSlots::new(8, 1);
        let proxies: Vec<ConnectionSlot> = (0..6).filter_map(|_| slots.acquire(None)).collect();
        assert_eq!(proxies.len(), 6);
        assert!(!slots.is_nearly_full());
        let last = slots.acquire(Some(ip("192.0.2.1"))).expect("a free slot");
        assert!(slots.is_nearly_full());
        drop((proxies, last));
        assert!(!slots.is_nearly_full());
        assert!(slots.0.by_client.lock().is_empty());
    }
}
