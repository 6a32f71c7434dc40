//! The connection of a home, with or without IPv6, and a VPN or a transparent proxy.
//!
//! The routes are real. The public addresses only exist in the answers of the IP lookup service, as
//! behind NAT, so both IP versions change at the same instant, and a daemon gets no event for that.

use crate::days::labs::{DayLabs, set_ipv6};
use dynflare_testkit::home_zones::value;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply, serve_http};
use dynflare_testkit::lab::{LabHost, NetworkLab};
use dynflare_testkit::requirements::installed;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::IpAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::sync::watch;

pub(super) const PYTHON: &str = "/usr/bin/python3";

/// The IP lookup service, for IPv4 and for IPv6.
const LOOKUP_SERVERS: [&str; 2] = ["198.51.100.10:80", "[2001:db8:cafe::10]:80"];

/// The addresses that a transparent proxy invents for that service.
const FAKE_SERVERS: [&str; 2] = ["198.18.0.4:80", "[fc00::4]:80"];

/// The home's IPv4 and IPv6 address at first, and after each change.
pub(super) const HOME_ADDRESSES: [[&str; 2]; 3] = [["4", "6"], ["44", "66"], ["444", "666"]];
pub(super) const VPN_ADDRESSES: [&str; 2] = ["VPN4", "VPN6"];

/// The machine's addresses at `wg0`.
const INSIDE_VPN: [&str; 2] = ["10.66.0.2", "fd66::2"];

/// As with OpenVPN, the default routes stay.
const VPN_ROUTES: [&str; 3] =
    ["0.0.0.0/1 via 10.66.0.1", "128.0.0.0/1 via 10.66.0.1", "::/1 via fd66::1 src fd66::2"];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Connection {
    /// How often the addresses have changed.
    pub(super) changes: usize,
    pub(super) has_ipv6: bool,
    pub(super) has_vpn: bool,
    /// The kind of that VPN.
    #[serde(default)]
    pub(super) detour: DetourKind,
    pub(super) fails_ipv4_lookup: bool,
}

/// How the program can recognize that the IP lookup service sees [`VPN_ADDRESSES`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) enum DetourKind {
    /// The routes lead through `wg0`.
    #[default]
    Vpn,
    /// The service is reached at [`FAKE_SERVERS`].
    TransparentProxy,
}

impl Connection {
    pub(super) fn is_through(self, detour: DetourKind) -> bool {
        self.has_vpn && self.detour == detour
    }

    /// The record types for which the machine has an address.
    pub(super) fn types(self) -> &'static [&'static str] {
        if self.has_ipv6 { &["A", "AAAA"] } else { &["A"] }
    }

    /// The address that the IP lookup service sees.
    pub(super) fn address(self, rtype: &str) -> &'static str {
        let pair = if self.has_vpn { VPN_ADDRESSES } else { HOME_ADDRESSES[self.changes] };
        value(pair[usize::from(rtype == "AAAA")])
    }
}

impl fmt::Display for Connection {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let versions = if self.has_ipv6 { "dual stack" } else { "only IPv4" };
        let vpn = match (self.has_vpn, self.detour) {
            (true, DetourKind::Vpn) => " through a VPN",
            (true, DetourKind::TransparentProxy) => " through a transparent proxy",
            (false, DetourKind::TransparentProxy) => " before a transparent proxy starts",
            (false, DetourKind::Vpn) => "",
        };
        let failure = if self.fails_ipv4_lookup { " with a failed IPv4 lookup" } else { "" };
        write!(formatter, "{versions}{vpn}{failure}")
    }
}

/// Machines with a LAN address, and with the interface `wg0`, which has no routes yet.
pub(super) fn new_labs() -> Option<DayLabs> {
    let labs = DayLabs::new().filter(|_| installed(&[PYTHON]))?;
    labs.prepare(|lab| {
        lab.set_wan([192, 168, 77, 50].into());
        lab.ip(
            LabHost::INTERNET,
            "addr add 198.18.0.4/32 dev lo\naddr add fc00::4/128 dev lo nodad",
        );
        lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
        for (host, device, number) in [(LabHost::INTERNET, "vpn0", 1), (LabHost::HOME, "wg0", 2)] {
            let lines = format!(
                "addr add 10.66.0.{number}/24 dev {device}
                 addr add fd66::{number}/64 dev {device} nodad
                 link set {device} up"
            );
            lab.ip(host, &lines);
        }
    });
    Some(labs)
}

/// Runs a trial on the home machine, and with it all programs that the trial starts.
#[expect(clippy::print_stdout, reason = "a panic needs the home in which it happened")]
pub(super) fn run_at_home<T: Send>(
    lab: &NetworkLab,
    description: &str,
    trial: impl AsyncFnOnce() -> T + Send,
) -> T {
    let run = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("a runtime").block_on(trial())
    };
    catch_unwind(AssertUnwindSafe(|| lab.enter(LabHost::HOME, run))).unwrap_or_else(|panic| {
        println!("{description}");
        std::panic::resume_unwind(panic)
    })
}

pub(super) struct HomeLine<'l> {
    lab: &'l NetworkLab,
    /// `None` while the lab still has the routes of an earlier trial.
    routed: Option<Connection>,
    connection: watch::Sender<Connection>,
    servers: Vec<TestHttpServer>,
}

impl<'l> HomeLine<'l> {
    pub(super) fn new(lab: &'l NetworkLab) -> Self {
        let connection = watch::Sender::new(Connection::default());
        let servers = LOOKUP_SERVERS.into_iter().chain(FAKE_SERVERS).map(|address| {
            let current = connection.subscribe();
            let listener = lab.listen(LabHost::INTERNET, address);
            TestHttpServer::with_connection_handler("http", listener, move |tcp| {
                let current = current.clone();
                async move {
                    let Ok(peer) = tcp.peer_addr() else { return };
                    let answer = handler(move |_| {
                        let (status, text) = look_up(*current.borrow(), peer.ip());
                        async move { reply(status, text) }
                    });
                    serve_http(tcp, answer).await;
                }
            })
        });
        let servers = servers.collect();
        Self { lab, routed: None, connection, servers }
    }

    pub(super) fn connect(&mut self, connection: Connection) {
        self.connection.send_replace(connection);

        let routed = self.routed.replace(connection);
        if routed.is_none_or(|old| old.has_ipv6 != connection.has_ipv6) {
            set_ipv6(self.lab, connection.has_ipv6);
        }

        let has_vpn_routes = connection.is_through(DetourKind::Vpn);
        if routed.is_none_or(|old| old.is_through(DetourKind::Vpn) != has_vpn_routes) {
            // Only a route that exists can be deleted.
            let mut lines = VPN_ROUTES.map(|route| format!("route replace {route}")).to_vec();
            let kept = match (has_vpn_routes, connection.has_ipv6) {
                (false, _) => 0,
                (true, false) => 2,
                (true, true) => 3,
            };
            lines.extend(VPN_ROUTES[kept..].iter().map(|route| format!("route del {route}")));
            self.lab.ip(LabHost::HOME, &lines.join("\n"));
        }
    }

    /// The sources that lead to the IP lookup service now.
    pub(super) fn pool(&self) -> String {
        let has_proxy = self.connection.borrow().is_through(DetourKind::TransparentProxy);
        let servers = if has_proxy { FAKE_SERVERS } else { LOOKUP_SERVERS };
        servers.map(|server| format!("url:http://{server}/")).join(",")
    }

    /// How many connections the IP lookup service has received.
    pub(super) fn lookups(&self) -> usize {
        self.servers.iter().map(TestHttpServer::connection_count).sum()
    }
}

/// The status and the text that the IP lookup service returns to this client.
fn look_up(connection: Connection, client: IpAddr) -> (u16, &'static str) {
    if client.is_ipv4() && connection.fails_ipv4_lookup {
        return (503, "unavailable");
    }

    let has_vpn = INSIDE_VPN.contains(&client.to_string().as_str())
        || connection.is_through(DetourKind::TransparentProxy);
    (200, Connection { has_vpn, ..connection }.address(if client.is_ipv4() { "A" } else { "AAAA" }))
}
