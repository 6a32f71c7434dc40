//! The route over which the sources are asked.

use crate::Source;
use crate::interface::current_source_address;
use dynflare_core::address::Family;
use dynflare_net::connection::local_address;
use dynflare_net::{ConnectionRoute, SocketBinding};

/// The route for all questions of a detection. The IPv6 source address is chosen once, because the
/// kernel may switch to another temporary address between two questions.
pub async fn route(family: Family, binding: SocketBinding) -> ConnectionRoute {
    let mut route = system_route(family, binding);
    if let Some(source) = route.source_address {
        route.source_address = Some(current_source_address(source).await);
    }
    route
}

/// The route with the IPv6 source address that the system selects, which may have a stale prefix.
pub fn system_route(family: Family, binding: SocketBinding) -> ConnectionRoute {
    let source_address =
        if family == Family::V6 { local_address::for_internet(family, binding) } else { None };
    ConnectionRoute { source_address, binding, ..ConnectionRoute::for_family(family) }
}

/// Whether a public service would be asked over IPv6 without a route. Even looking up its name is
/// then a waste of traffic.
pub fn is_out_of_reach(source: &Source, family: Family, route: ConnectionRoute) -> bool {
    family == Family::V6 && route.source_address.is_none() && source.is_built_in()
}
