//! Reads the resolvers of the system from `/etc/resolv.conf` (resolv.conf(5)), or on Windows from
//! the network adapters.

use dynflare_net::connection::resolve::resolve;
use dynflare_net::system::resolv_conf::{self, MAX_NAME_SERVERS, RESOLV_CONF, parse_name_servers};
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The resolvers that find the servers of a zone.
#[derive(Clone, Debug)]
pub enum Resolvers {
    /// Those of the system. They are read before each query.
    System,
    /// These, in this order.
    Addresses(Vec<SocketAddr>),
}

impl Resolvers {
    /// Their addresses. The error is a clause.
    pub(super) async fn addresses(&self) -> Result<Vec<SocketAddr>, String> {
        match self {
            Self::Addresses(addresses) => Ok(addresses.clone()),
            Self::System if cfg!(windows) => of_adapters().await,
            Self::System => match std::fs::read_to_string(RESOLV_CONF) {
                Ok(text) => Ok(parse_addresses(&text).await),
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(vec![fallback()]),
                Err(error) => Err(format!("cannot read {RESOLV_CONF}: {error}")),
            },
        }
    }
}

/// The default resolver, if the file contains none (resolv.conf(5)).
fn fallback() -> SocketAddr {
    (Ipv4Addr::LOCALHOST, 53).into()
}

/// The resolvers of Windows, which has no default one.
async fn of_adapters() -> Result<Vec<SocketAddr>, String> {
    let servers = tokio::task::spawn_blocking(resolv_conf::name_servers).await.unwrap_or_default();
    let addresses = to_addresses(servers.iter().map(String::as_str).collect()).await;
    if addresses.is_empty() {
        return Err("no connected network adapter has a name server".to_owned());
    }
    Ok(addresses)
}

async fn parse_addresses(text: &str) -> Vec<SocketAddr> {
    let addresses = to_addresses(parse_name_servers(text).take(MAX_NAME_SERVERS).collect()).await;
    if addresses.is_empty() { vec![fallback()] } else { addresses }
}

async fn to_addresses(servers: Vec<&str>) -> Vec<SocketAddr> {
    let mut addresses = Vec::new();
    for text in servers {
        match text.parse::<IpAddr>() {
            Ok(address) => addresses.push((address, 53).into()),
            // A link-local address with its interface (`fe80::1%eth0`). Only the system knows the
            // number of the interface.
            Err(_) if text.contains('%') => {
                addresses.extend(resolve(text, 53, None).await.unwrap_or_default());
            }
            Err(_) => {}
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test]
    async fn uses_the_valid_ones_of_the_first_three_name_servers() {
        let text = "# a comment\n\
                    search example.org\n\
                    nameserver 192.0.2.53\n nameserver\t2001:db8::53 # more\n\
                    options edns0\n\
                    nameserver nonsense\n\
                    nameserver 192.0.2.99\n\
                    #nameserver 192.0.2.7\n";
        let addresses: Vec<String> =
            parse_addresses(text).await.iter().map(ToString::to_string).collect();
        assert_eq!(addresses, ["192.0.2.53:53", "[2001:db8::53]:53"]);
    }

    #[dynflare_testkit::test]
    async fn uses_localhost_if_no_name_server_is_configured() {
        assert_eq!(parse_addresses("options timeout:1\n").await, [fallback()]);
    }

    #[dynflare_testkit::test]
    async fn a_link_local_name_server_keeps_its_interface() {
        let addresses = parse_addresses("nameserver fe80::1%lo\n").await;
        let [SocketAddr::V6(address)] = addresses.as_slice() else { panic!("{addresses:?}") };
        assert_ne!(address.scope_id(), 0);
    }
}
