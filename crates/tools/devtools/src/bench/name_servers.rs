//! DNS for single runs: a resolver, and two name servers that return the records of the fake
//! Cloudflare.
//!
//! The program reads `/etc/resolv.conf`, only uses port 53, and distrusts name servers with local
//! addresses. So the measurement runs on a host of the lab.

use crate::bench::lookup_services;
use domain::base::iana::Rcode;
use domain::base::{Message, MessageBuilder, Name, Rtype};
use domain::rdata::{A, Ns, Txt};
use dynflare_testkit::cloudflare::FakeCloudflare;
use dynflare_testkit::lab::{LabHost, LabTopology, Miniupnpd, NetworkLab};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::UdpSocket;

const RESOLVER: Ipv4Addr = Ipv4Addr::LOCALHOST;
const SERVERS: [(&str, Ipv4Addr); 2] = [
    ("ns1.example.net", Ipv4Addr::new(192, 0, 2, 55)),
    ("ns2.example.net", Ipv4Addr::new(192, 0, 2, 54)),
];
const TTL: u32 = 60;

/// The servers of OpenDNS and Google with which `doctor` tests for intercepted queries.
const PROBED_SERVERS: [Ipv4Addr; 2] =
    [Ipv4Addr::new(208, 67, 222, 222), Ipv4Addr::new(216, 239, 32, 10)];

/// The address from which that test expects no answer.
const SILENT_SERVER: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 53);

/// What those servers report as the address of the machine.
pub(super) const OWN_ADDRESS: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 7);

/// Runs a task of this program on a host that has the addresses of the servers.
pub(super) fn run_in_lab(arguments: &[&str]) -> Result<(), String> {
    run_at_home(&prepare_lab()?, arguments)
}

/// The same behind a router that answers UPnP and NAT-PMP.
pub(super) fn run_behind_upnp_router(arguments: &[&str]) -> Result<(), String> {
    let lab = prepare_lab()?;
    let _router = Miniupnpd::start(&lab).ok_or("miniupnpd is not installed")?;
    run_at_home(&lab, arguments)
}

fn prepare_lab() -> Result<NetworkLab, String> {
    let lab = NetworkLab::new(LabTopology::Plain)
        .ok_or("cannot create network namespaces on this machine")?;
    lab.resolver(LabHost::HOME, &RESOLVER.to_string());
    for address in [SERVERS[0].1, SERVERS[1].1, PROBED_SERVERS[1], SILENT_SERVER] {
        lab.ip(LabHost::HOME, &format!("addr add {address}/32 dev lo"));
    }
    lookup_services::prepare_host(&lab);
    Ok(lab)
}

fn run_at_home(lab: &NetworkLab, arguments: &[&str]) -> Result<(), String> {
    let failed = |error: std::io::Error| format!("cannot start the measurement: {error}");
    let mut command = lab.command_in(LabHost::HOME, "env");
    let status = command
        .arg(std::env::current_exe().map_err(failed)?)
        .args(arguments)
        .status()
        .map_err(failed)?;
    if status.success() { Ok(()) } else { Err("the measurement failed".to_owned()) }
}

/// What the servers know.
#[derive(Clone)]
pub(super) struct BenchZones {
    pub(super) names: Vec<&'static str>,
    pub(super) cloudflare: FakeCloudflare,
}

impl BenchZones {
    /// Starts the servers, which run until the runtime ends. They delay each response by a round
    /// trip.
    pub(super) async fn serve(self, round_trip: Duration) -> Result<(), String> {
        let servers = SERVERS.map(|(_, address)| address);
        for address in [RESOLVER, SILENT_SERVER].into_iter().chain(servers).chain(PROBED_SERVERS) {
            let socket = UdpSocket::bind((address, 53)).await;
            let socket = socket.map_err(|error| format!("cannot listen at {address}: {error}"))?;
            if address == SILENT_SERVER {
                tokio::spawn(async move { while socket.recv(&mut [0; 1500]).await.is_ok() {} });
                continue;
            }
            tokio::spawn(self.clone().answer_queries(
                Arc::new(socket),
                address == RESOLVER,
                round_trip,
            ));
        }
        Ok(())
    }

    async fn answer_queries(self, socket: Arc<UdpSocket>, is_resolver: bool, round_trip: Duration) {
        let mut buffer = [0; 1500];
        while let Ok((length, client)) = socket.recv_from(&mut buffer).await {
            let due = Instant::now() + round_trip;
            let Some(response) = self.respond(&buffer[..length], is_resolver) else { continue };

            let socket = Arc::clone(&socket);
            tokio::spawn(async move {
                // The timers of the runtime take up to two milliseconds too long.
                let sleep =
                    move || std::thread::sleep(due.saturating_duration_since(Instant::now()));
                tokio::task::spawn_blocking(sleep).await?;
                socket.send_to(&response, client).await
            });
        }
    }

    fn respond(&self, query: &[u8], is_resolver: bool) -> Option<Vec<u8>> {
        let query = Message::from_octets(query).ok()?;
        let question = query.sole_question().ok()?;
        let owner = question.qname();
        let name = owner.to_string().to_lowercase();

        let mut response = MessageBuilder::new_vec().start_answer(&query, Rcode::NOERROR).ok()?;
        response.header_mut().set_ra(is_resolver);
        response.header_mut().set_aa(!is_resolver);
        if question.qtype() == Rtype::NS && self.names.contains(&name.as_str()) {
            for (server, _) in SERVERS {
                response.push((owner, TTL, Ns::new(Name::vec_from_str(server).ok()?))).ok()?;
            }
        } else if name == "myip.opendns.com" {
            response.push((owner, 0, A::new(OWN_ADDRESS))).ok()?;
        } else if name == "o-o.myaddr.l.google.com" {
            let text = Txt::<Vec<u8>>::build_from_slice(OWN_ADDRESS.to_string().as_bytes()).ok()?;
            response.push((owner, 0, text)).ok()?;
        } else if question.qtype() == Rtype::A {
            for address in self.addresses(&name) {
                response.push((owner, TTL, A::new(address))).ok()?;
            }
        }
        Some(response.finish())
    }

    fn addresses(&self, name: &str) -> Vec<Ipv4Addr> {
        let of_servers =
            SERVERS.into_iter().filter(|(server, _)| *server == name).map(|(_, address)| address);
        let zones = self.names.iter().filter(|zone| name.ends_with(**zone));
        let contents = zones.flat_map(|zone| self.cloudflare.contents(zone, name, "A"));
        of_servers.chain(contents.filter_map(|content| content.parse().ok())).collect()
    }
}
