//! The fields that decide which addresses a name gets.

use crate::layout::FormPage;
use dynflare_messages::container;
use dynflare_net::interfaces::network_snapshot;
use maud::Html;

/// The values for the types of a name, with their texts.
pub(super) const TYPES: [(&str, &str); 3] =
    [("A+AAAA", "IPv4 and IPv6"), ("A", "Only IPv4"), ("AAAA", "Only IPv6")];

/// The choice between the public address and those of this machine's interfaces. Its values are
/// those of the option `source`.
pub(super) fn source_field(page: &FormPage) -> Html {
    let mut options = vec![(String::new(), "Public IP address".to_owned())];

    let snapshot = network_snapshot().unwrap_or_default();
    for link in snapshot.links.iter().filter(|link| link.is_up() && !link.is_loopback()) {
        let addresses =
            snapshot.addresses.iter().filter(|one| one.index == link.index).map(|one| one.address);
        let usable = addresses.filter(
            |address| !matches!(address, std::net::IpAddr::V6(v6) if v6.is_unicast_link_local()),
        );
        if let Some(address) = usable.min() {
            let remark = if container::is_engine_address(address) {
                ", probably only reachable from containers"
            } else {
                ""
            };
            let text = format!("{} ({address}{remark})", link.name);
            options.push((format!("interface:{}", link.name), text));
        }
    }

    page.select("source", "IP address", &options)
}
