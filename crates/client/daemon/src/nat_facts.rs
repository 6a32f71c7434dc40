//! Finds out what is between this machine and the Internet, for the daemon, the tasks and `doctor`.

use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_net::connection::local_address::is_in_local_network;
use dynflare_net::{ConnectionRoute, Network};
use dynflare_report::detection::DetectionReport;
use dynflare_report::nat;
use dynflare_source::router::events::RouterEventMode;
use dynflare_source::{interface, router};
use std::net::IpAddr;
use std::time::Duration;

/// The time for a router that the user has not asked for. It may delay its answer to the search by
/// a second.
const BRIEF_TIME: Duration = Duration::from_millis(1500);

/// The address that the router reports within a short time, unless `router_events` is `off`. This
/// never creates a port mapping.
pub fn ask_router_briefly(
    settings: &Settings,
    network: Network,
) -> impl Future<Output = Option<IpAddr>> + Send + use<> {
    let mode = settings.router_events.value;
    async move {
        match mode {
            RouterEventMode::Off => None,
            RouterEventMode::Listen | RouterEventMode::Subscribe => {
                router::query_forwarding(&network, None, BRIEF_TIME).await.external
            }
        }
    }
}

/// The same, but a router that reports no address is also asked with PCP. miniupnpd only names a
/// shared address when it refuses a port mapping. If a router grants one, it is deleted at once.
pub(crate) fn ask_for_shared_address(
    settings: &Settings,
    network: Network,
) -> impl Future<Output = Option<IpAddr>> + Send + use<> {
    let answer = ask_router_briefly(settings, network.clone());
    async move {
        let address = answer.await?;
        if !address.is_unspecified() {
            return Some(address);
        }

        let route = ConnectionRoute::for_family(Family::V4);
        router::query_router(&network, route, BRIEF_TIME).await.external
    }
}

/// Whether the interface with the IPv6 default route has an address that visitors can reach.
pub async fn has_public_ipv6_interface() -> bool {
    let addresses = interface::default_interface_addresses(Family::V6).await;
    addresses.iter().any(|(address, _)| nat::is_global(*address))
}

/// Whether a service on the Internet has answered. Only that sees the address behind all routers.
pub fn has_answer_from_internet(report: &DetectionReport) -> bool {
    let mut servers = report.detection.answers.iter().filter_map(|answer| answer.details.server);
    !servers.all(is_in_local_network)
}
