//! Asks the router how connections from outside reach the home network. Nothing changes on the
//! router, so PCP is not used: it only reports the address together with a new port mapping.

use crate::router::{RouterClient, RouterEndpoint, RouterProtocol, best_answer, nat_pmp, upnp};
use dynflare_core::address::Family;
use dynflare_net::connection::port_probe::PortProtocol;
use dynflare_net::{BoxFuture, ConnectionRoute, Network};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::time::timeout;

/// What the router reports about connections from outside.
#[derive(Clone, Copy, Debug, Default)]
pub struct RouterForwarding {
    /// Its external address. It is `0.0.0.0` if the router reports that it has none, which is also
    /// what many routers report instead of an address that is not public.
    pub external: Option<IpAddr>,
    /// Where it forwards the port. Most routers only report forwardings that were made by UPnP.
    pub destination: Option<SocketAddr>,
}

/// Asks the router for its address, and for the forwarding of a port.
pub fn query_forwarding(
    network: &Network,
    port: Option<(u16, PortProtocol)>,
    limit: Duration,
) -> BoxFuture<'_, RouterForwarding> {
    Box::pin(async move {
        let client = RouterClient::new(network, ConnectionRoute::for_family(Family::V4), limit);
        let Ok(Some(gateway)) = client.default_gateway() else {
            return RouterForwarding::default();
        };
        let (by_upnp, by_nat_pmp) = tokio::join!(
            timeout(limit, ask_upnp(gateway, port, client)),
            nat_pmp::ask(gateway, client)
        );
        let (by_upnp, destination) = by_upnp.unwrap_or_default();
        let by_nat_pmp = by_nat_pmp.map_or_else(|error| error.external, Some);

        let answers = [(RouterProtocol::NatPmp, by_nat_pmp), (RouterProtocol::Upnp, by_upnp)];
        let answers = answers.into_iter().filter_map(|(protocol, found)| Some((protocol, found?)));
        RouterForwarding { external: best_answer(answers).map(|(_, address)| address), destination }
    })
}

/// The router's address, and where it forwards the port.
async fn ask_upnp(
    gateway: Ipv4Addr,
    port: Option<(u16, PortProtocol)>,
    client: RouterClient<'_>,
) -> (Option<Ipv4Addr>, Option<SocketAddr>) {
    match (upnp::find_connection(&RouterEndpoint::Gateway(gateway), client).await, port) {
        (Ok((service, address)), Some(port)) => {
            (Some(address), service.port_mapping(port, client).await)
        }
        (Ok((_, address)), None) => (Some(address), None),
        (Err(error), _) => (error.external, None),
    }
}
