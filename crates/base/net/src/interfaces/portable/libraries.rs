//! Reads interfaces and their changes with system libraries.

use crate::connection::local_address;
use crate::interfaces::NetworkSnapshot;
use crate::interfaces::portable::{
    DEPRECATED, DUPLICATE, LOOPBACK, RawInterface, RawInterfaceAddress, TEMPORARY, TENTATIVE, UP,
    build_snapshot,
};
use netdev::Interface;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use tokio::sync::Notify;

/// Reads all interfaces. Blocks for milliseconds in most cases. On Windows, it can take seconds if
/// the system must first find a gateway on the link.
pub fn network_snapshot() -> io::Result<NetworkSnapshot> {
    let interfaces: Vec<RawInterface> =
        netdev::interfaces().map(|interface| raw_interface(&interface)).collect();
    if interfaces.is_empty() {
        // Every machine has a loopback interface, so an empty list is the only sign of an error.
        return Err(io::Error::other("the system reports no network interfaces"));
    }
    let source_addresses: Vec<IpAddr> =
        local_address::for_both_families().into_iter().flatten().collect();
    Ok(build_snapshot(&interfaces, &source_addresses))
}

fn raw_interface(interface: &Interface) -> RawInterface {
    let flags = match (interface.is_loopback(), interface.is_up() && interface.is_running()) {
        (true, _) => UP | LOOPBACK,
        (false, true) => UP,
        (false, false) => 0,
    };
    let v4 = interface.ipv4.iter().map(|net| RawInterfaceAddress {
        ip: net.addr().into(),
        length: net.prefix_len(),
        flags: 0,
    });
    let v6 = interface.ipv6.iter().enumerate().map(|(index, net)| {
        let reported = interface.ipv6_addr_flags.get(index).copied().unwrap_or_default();
        let flags = [
            (reported.deprecated, DEPRECATED),
            (reported.duplicated, DUPLICATE),
            (reported.temporary, TEMPORARY),
            (reported.tentative, TENTATIVE),
        ];
        let flags = flags.into_iter().filter_map(|(is_set, flag)| is_set.then_some(flag)).sum();
        RawInterfaceAddress { ip: net.addr().into(), length: net.prefix_len(), flags }
    });
    let gateways = interface.gateway.iter().flat_map(|gateway| {
        let v4 = gateway.ipv4.iter().copied().map(IpAddr::from);
        v4.chain(gateway.ipv6.iter().copied().map(IpAddr::from))
    });
    // The technical names of Windows interfaces are numbers, so the name that Windows displays is
    // used.
    let display_name = interface.friendly_name.clone().filter(|_| cfg!(windows));
    RawInterface {
        index: interface.index,
        name: display_name.unwrap_or_else(|| interface.name.clone()),
        description: interface.description.clone(),
        flags,
        addresses: v4.chain(v6).collect(),
        gateways: gateways.collect(),
    }
}

/// A subscription to changes of addresses.
#[derive(derive_more::Debug)]
#[debug("NetworkWatcher")]
pub struct NetworkWatcher {
    changed: Arc<Notify>,
    /// Dropping it ends the subscription.
    _watch: netwatcher::WatchHandle,
}

impl NetworkWatcher {
    /// Starts a subscription.
    pub fn subscribe() -> io::Result<Self> {
        let changed = Arc::new(Notify::new());
        let notifier = Arc::clone(&changed);
        let watch = netwatcher::watch_interfaces_with_callback(move |_| notifier.notify_one());
        let watch = watch.map_err(|error| {
            io::Error::other(format!("the system does not report network changes: {error}"))
        })?;
        Ok(Self { changed, _watch: watch })
    }

    /// Waits for the next change. The first call returns immediately. The future may be dropped at
    /// any time.
    pub async fn next(&mut self) {
        self.changed.notified().await;
    }
}
