//! Finds the URL of the router's device description (SSDP, UPnP Device Architecture 2.0 §1.3). The
//! search is sent to the router and to the multicast group, but only the router's answer is
//! accepted.

use crate::failure::{unavailable, unexpected};
use crate::router::exchange::{RouterSocket, socket_fault};
use crate::router::{RouterClient, RouterError};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_net::SocketBinding;
use dynflare_net::http::BaseUrl;
use itertools::Itertools;
use socket2::{Domain, Protocol, SockRef, Socket, Type};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout_at};

/// The multicast group and port of SSDP (§1.3.2).
const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 255, 250);
const PORT: u16 = 1900;

/// The wait before the search is repeated.
const FIRST_WAIT: Duration = Duration::from_millis(500);

/// The device type of a router. Most version 2 routers also answer a search for version 1, but not
/// all.
const TARGET: &str = "urn:schemas-upnp-org:device:InternetGatewayDevice:";

/// The URL of a device description, as base URL and path.
pub(super) type DescriptionUrl = (BaseUrl, String);

/// Searches until the router at `gateway` returns the URL of its description.
pub(super) async fn search(
    gateway: Ipv4Addr,
    client: RouterClient<'_>,
) -> Result<DescriptionUrl, RouterError> {
    // The kernel selects the local address that reaches the router.
    let local_address = *RouterSocket::connect((gateway, PORT), client.route).await?.local.ip();
    let socket =
        bind_socket(local_address, client.route.binding).map_err(|error| socket_fault(&error))?;
    let mut wait = FIRST_WAIT;
    let mut ignored = IgnoredReplies::default();
    let mut buffer = [0; 2048];
    while Instant::now() < client.end {
        for version in [1, 2] {
            for to in [gateway, GROUP] {
                // One of the two destinations may be blocked, so errors are ignored.
                let _sent = socket.send_to(request(to, version).as_bytes(), (to, PORT)).await;
            }
        }
        let next = client.end.min(Instant::now() + wait);
        while let Ok(received) = timeout_at(next, socket.recv_from(&mut buffer)).await {
            // An ICMP error for an earlier datagram is reported here. The search continues.
            let Ok((length, from)) = received else { continue };
            let Some(location) = buffer.get(..length).and_then(location) else { continue };
            if from.ip() != IpAddr::V4(gateway) {
                ignored.stranger = Some(from.ip());
            } else if is_url_at(&location.0, gateway) {
                return Ok(location);
            } else {
                ignored.other_host = true;
            }
        }
        wait = wait.saturating_mul(2);
    }
    Err(ignored.fault(gateway).into())
}

/// Answers that were not accepted, for the error message.
#[derive(Default)]
struct IgnoredReplies {
    stranger: Option<IpAddr>,
    other_host: bool,
}

impl IgnoredReplies {
    fn fault(&self, gateway: Ipv4Addr) -> Fault {
        if self.other_host {
            let description =
                format!("{gateway} has its UPnP description on another host, which is not allowed");
            return unexpected(description);
        }
        let fault = unavailable(format!("{gateway} does not respond to UPnP"));
        match self.stranger {
            Some(stranger) => fault.with_hint(format!(
                "{stranger} responds as a router, but is not the gateway; if it is yours, set the \
                 URL of its description: upnp:http://{stranger}…"
            )),
            None => fault,
        }
    }
}

/// Whether the host of a URL is this IP address. Host names are rejected, because resolving them
/// would require trust in the answer.
fn is_url_at(base: &BaseUrl, address: Ipv4Addr) -> bool {
    base.host().parse() == Ok(address)
}

/// A socket on the router's network that receives answers from any sender and port. It uses
/// `binding`, or else `local_address`, also for multicasts.
fn bind_socket(local_address: Ipv4Addr, binding: SocketBinding) -> std::io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    binding.bind(&SockRef::from(&socket), Family::V4)?;
    if binding.v4.is_none() {
        socket.bind(&SocketAddr::from((local_address, 0)).into())?;
    }
    socket.set_multicast_if_v4(&local_address)?;
    // The recommended TTL limits multicasts to the local network (§1.3.2).
    socket.set_multicast_ttl_v4(2)?;
    UdpSocket::from_std(socket.into())
}

/// A search request (§1.3.2). Only a multicast search contains MX.
fn request(to: Ipv4Addr, version: u8) -> String {
    let wait = if to.is_multicast() { "MX: 1\r\n" } else { "" };
    format!(
        "M-SEARCH * HTTP/1.1\r\n\
         HOST: {to}:{PORT}\r\n\
         MAN: \"ssdp:discover\"\r\n\
         {wait}ST: {TARGET}{version}\r\n\
         \r\n"
    )
}

/// Parses an answer (§1.3.3) and returns the URL of the router's description. `None` for any other
/// message.
fn location(message: &[u8]) -> Option<DescriptionUrl> {
    let text = std::str::from_utf8(message).ok()?;
    let mut lines = text.split("\r\n");
    let mut status = lines.next()?.split_ascii_whitespace();
    if !status.next()?.starts_with("HTTP/1.") || status.next()? != "200" {
        return None;
    }
    let fields = lines.take_while(|line| !line.is_empty()).map(|line| line.split_once(':'));
    let fields: Vec<(&str, &str)> = fields.collect::<Option<_>>()?;
    let single_field = |wanted: &str| {
        let found =
            fields.iter().filter(|(name, _)| name.trim_ascii().eq_ignore_ascii_case(wanted));
        found.exactly_one().ok().map(|(_, value)| value.trim_ascii())
    };
    single_field("ST").filter(|target| target.starts_with(TARGET))?;
    BaseUrl::split(single_field("LOCATION")?).ok()
}

/// Entry point of the fuzz target. It checks that a parsed URL can be formatted and parsed again.
pub fn fuzz(message: &[u8]) {
    if let Some((base, path)) = location(message) {
        assert!(path.starts_with('/'), "{path}");
        assert!(BaseUrl::split(&format!("{base}{path}")).is_ok());
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;

    const GOOD: &str = "HTTP/1.1 200 OK\r\nCACHE-CONTROL: max-age=120\r\n\
        ST: urn:schemas-upnp-org:device:InternetGatewayDevice:1\r\nEXT:\r\nSERVER: x UPnP/1.1\r\n\
        Location: http://192.168.77.1:5000/rootDesc.xml\r\n\r\n";

    fn read(text: &str) -> Option<String> {
        location(text.as_bytes()).map(|(base, path)| format!("{base}{path}"))
    }

    #[test]
    fn a_search_requests_routers_of_either_version() {
        let search = request(GROUP, 2);
        assert!(
            search.starts_with("M-SEARCH * HTTP/1.1\r\nHOST: 239.255.255.250:1900\r\n"),
            "{search}"
        );
        assert!(
            search.ends_with(
                "MX: 1\r\nST: urn:schemas-upnp-org:device:InternetGatewayDevice:2\r\n\r\n"
            )
        );
        assert!(!request(Ipv4Addr::new(192, 168, 77, 1), 1).contains("MX:"));
    }

    #[test]
    fn reads_the_url_of_the_description() {
        assert_eq!(read(GOOD).as_deref(), Some("http://192.168.77.1:5000/rootDesc.xml"));
    }

    #[test]
    fn ignores_answers_that_do_not_come_from_a_router() {
        for (from, to) in [
            ("200 OK", "404 Not Found"),
            ("HTTP/1.1 200", "NOTIFY * HTTP/1.1"),
            ("InternetGatewayDevice:1", "MediaServer:1"),
            ("Location:", "Elsewhere:"),
            ("http://", "ftp://"),
            ("EXT:", "EXT"),
            ("EXT:", "Location: http://192.168.77.9/"),
        ] {
            assert_eq!(read(&GOOD.replacen(from, to, 1)), None, "{to}");
        }
        assert_eq!(location(&[0xff; 40]), None);
        assert_eq!(read(""), None);
    }

    #[test]
    fn a_url_with_a_host_name_is_not_at_an_address() {
        let gateway = Ipv4Addr::new(192, 168, 77, 1);
        let at = |url: &str| is_url_at(&url.parse().expect("a base"), gateway);
        assert!(at("http://192.168.77.1:5000"));
        for url in
            ["http://192.168.77.2", "http://router.example.com", "http://[::ffff:192.168.77.1]"]
        {
            assert!(!at(url), "{url}");
        }
    }

    #[test]
    fn garbled_input_never_panics() {
        each_garbled(&[GOOD.as_bytes()], |message| {
            if location(message).is_some() {
                assert!(message.starts_with(b"HTTP/1."));
            }
        });
    }
}
