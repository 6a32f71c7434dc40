//! A small simulated Internet of network namespaces: a home network behind a router, optionally
//! carrier-grade NAT, and servers anywhere.
//!
//! The namespaces have no connection to the machine's network, so no packet can leave them.
//! Programs run inside with [`NetworkLab::run_in`] and [`NetworkLab::spawn_in`], and parts of a
//! test with [`NetworkLab::enter`]. Everything is removed when the lab is dropped. This needs root,
//! `ip` and `nft`. Without them, a test is skipped, or fails in CI.
//!
//! At `lan0`, the home machine has `192.168.77.50` and `2001:db8:1:100::50`, the router
//! `192.168.77.1` and `2001:db8:1:100::1`. The address at `wan0` and the public address depend on
//! the [`LabTopology`]. Servers at [`LabHost::INTERNET`] can use `198.51.100.10`, 20 and so on up
//! to 90, and `2001:db8:cafe::10`, 20 and so on up to 90. [`LabBind`] uses 60, [`DnsHierarchy`]
//! uses 60 and 70. [`NetworkLab::set_wan`] changes the public     addresses.

mod bind;
mod dns_hierarchy;
mod echo_source;
mod miniupnpd;
mod namespace;
mod public_services;
mod server;
mod topology;
mod tunnel;
mod wan;

pub use bind::LabBind;
pub use dns_hierarchy::DnsHierarchy;
pub use echo_source::{echo, echo_tls};
pub use miniupnpd::Miniupnpd;
pub use public_services::{LabUnbound, PublicServices, ServiceAnswer, ServiceScript};
pub use server::{LabServer, PemFiles};
pub use tunnel::{LabLocaltunnelServer, LabSshServer};

use crate::harness::{TestCommand, TestOutput, TestProcess};
use crate::requirements::{installed, ipv6_loopback, privileged};
use crate::skipped::{MachineLimit, skip};
use namespace::Namespace;
use parking_lot::Mutex;
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

/// How long a test waits for a line of a program. The daemon's sentinel needs 30 seconds, so it
/// cannot hide that the daemon has missed an event of the network.
const LINE_TIMEOUT: Duration = Duration::from_secs(20);

/// The network between the home machine and the Internet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LabTopology {
    /// A router with a public address, initially 203.0.113.5.
    Plain,
    /// A router with the private address 100.64.9.2, and carrier-grade NAT to 203.0.113.5.
    CarrierGrade,
    /// Like [`Self::CarrierGrade`], but each connection uses 203.0.113.200 or 203.0.113.201
    /// alternately.
    PoolNat,
    /// No router: the home machine is directly on the Internet with the device `wan0`, and has no
    /// `lan0`.
    Direct,
}

/// A host of the lab, which is a network namespace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LabHost(pub &'static str);

impl LabHost {
    /// The home machine, where Dynflare runs. Its device is `lan0`, or `wan0` with
    /// [`LabTopology::Direct`].
    pub const HOME: Self = Self("home");
    /// The home router with the devices `lan0` and `wan0`.
    pub const ROUTER: Self = Self("router");
    /// The carrier's NAT router with the devices `sub0` (towards the home router) and `pub0`.
    pub const CARRIER: Self = Self("carrier");
    /// The host of the servers. Its device is `isp0`.
    pub const INTERNET: Self = Self("internet");
}

/// What a firewall rule does with packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketAction {
    /// Discards them.
    Drop,
    /// Rejects them with an ICMP message or a TCP reset.
    Reject,
}

/// The simulated network. It is removed when the value is dropped.
pub struct NetworkLab {
    number: u32,
    namespaces: Vec<(LabHost, Namespace)>,
    edge: (LabHost, &'static str),
    wan: Mutex<wan::PublicAddresses>,
}

impl NetworkLab {
    /// Creates a lab. Returns `None` if that is not possible on this machine, which is an error in
    /// CI.
    pub fn new(topology: LabTopology) -> Option<Self> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        if !possible() {
            return None;
        }
        namespace::sweep();
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let plan = topology::plan(topology);
        let mut lab = Self {
            number,
            namespaces: Vec::new(),
            edge: plan.edge,
            wan: Mutex::new(plan.public_addresses),
        };
        for host in &plan.hosts {
            lab.add(*host);
        }
        for [one, other] in &plan.cables {
            lab.cable(*one, *other);
        }
        for (host, lines) in &plan.lines {
            lab.ip(*host, lines);
        }
        for (host, device, to) in &plan.nat {
            lab.nft(*host, &topology::translating(device, to));
            lab.forward(*host);
        }
        if topology != LabTopology::PoolNat {
            lab.set_wan(lab.wan());
        }
        Some(lab)
    }

    /// Adds a host without a network connection.
    pub fn add(&mut self, host: LabHost) {
        let namespace = Namespace::new(self.number, host.0).expect("root may make a namespace");
        namespace.nft(&topology::hindering()).expect("nft accepts the rules of the lab");
        self.namespaces.push((host, namespace));
    }

    /// Connects two hosts by new devices, which are initially down.
    #[track_caller]
    pub fn cable(&self, one: (LabHost, &str), other: (LabHost, &str)) {
        let far = self.namespace(other.0).name();
        let line = format!("link add {} type veth peer name {} netns {far}", one.1, other.1);
        self.ip(one.0, &line);
    }

    /// Gives the home machine the interface and the routes of Tailscale without an exit node.
    pub fn add_tailscale(&self) {
        self.cable((LabHost::HOME, "tailscale0"), (LabHost::INTERNET, "tailnet0"));
        self.link(LabHost::INTERNET, "tailnet0", "up");
        self.ip(
            LabHost::HOME,
            "addr add 100.101.102.103/32 dev tailscale0
             addr add fd7a:115c:a1e0::1/128 dev tailscale0 nodad
             link set tailscale0 up
             route add 100.100.100.100/32 dev tailscale0
             route add fd7a:115c:a1e0::/48 dev tailscale0",
        );
    }

    /// Enables forwarding of IPv4 and IPv6 packets on a host.
    pub fn forward(&self, host: LabHost) {
        for file in ["net/ipv4/ip_forward", "net/ipv6/conf/all/forwarding"] {
            self.namespace(host)
                .proc(file, "1")
                .expect("a namespace's own settings can be changed");
        }
    }

    /// The name of a host's namespace, for tools such as `ip -n`.
    pub fn name(&self, host: LabHost) -> &str {
        self.namespace(host).name()
    }

    /// Runs lines of `ip` commands without the word `ip`, such as `addr add …`.
    #[track_caller]
    pub fn ip(&self, host: LabHost, lines: &str) {
        self.namespace(host)
            .batch(lines)
            .unwrap_or_else(|error| panic!("ip at {}: {error}", host.0));
    }

    /// Runs an `nft` script.
    #[track_caller]
    pub fn nft(&self, host: LabHost, script: &str) {
        self.namespace(host)
            .nft(script)
            .unwrap_or_else(|error| panic!("nft at {}: {error}", host.0));
    }

    /// Prepares a program that runs on a host, with the test's environment variables and no input.
    pub fn command_in(&self, host: LabHost, program: &str) -> Command {
        let mut command = self.namespace(host).command(program);
        command.stdin(Stdio::null());
        command
    }

    /// Runs a program to its end.
    #[track_caller]
    pub fn run_in(&self, host: LabHost, argv: &[&str]) -> TestOutput {
        let (program, arguments) = argv.split_first().expect("a program");
        TestOutput::of(self.command_in(host, program).args(arguments))
    }

    /// Starts a program. It is killed when the returned value is dropped.
    #[track_caller]
    pub fn spawn_in(&self, host: LabHost, argv: &[&str]) -> TestProcess {
        let (program, arguments) = argv.split_first().expect("a program");
        let mut command = self.command_in(host, program);
        command.args(arguments);
        start_process(command)
    }

    /// The wrapper that starts a command on a host, for [`TestCommand::behind`].
    pub fn wrapper(&self, host: LabHost) -> [&str; 4] {
        ["ip", "netns", "exec", self.namespace(host).name()]
    }

    /// Runs a command of the harness on a host to its end.
    #[track_caller]
    pub fn run(&self, host: LabHost, command: TestCommand) -> TestOutput {
        command.behind(self.wrapper(host)).run_blocking()
    }

    /// Starts a command of the harness on a host.
    #[track_caller]
    pub fn spawn(&self, host: LabHost, command: TestCommand) -> TestProcess {
        command.behind(self.wrapper(host)).spawn().with_patience(LINE_TIMEOUT)
    }

    /// Runs a closure on a thread inside a host's namespace and waits for it. Sockets created there
    /// stay in the namespace, so servers and clients in the test's own runtime can use them. A
    /// runtime that is started inside also runs there.
    pub fn enter<T: Send>(&self, host: LabHost, inside: impl FnOnce() -> T + Send) -> T {
        self.namespace(host).enter(inside)
    }

    /// Creates a TCP listener on a host, for the servers of this crate. Must be called inside a
    /// tokio runtime.
    #[track_caller]
    pub fn listen(&self, host: LabHost, address: &str) -> tokio::net::TcpListener {
        let address: SocketAddr = address.parse().expect("a socket address");
        let listener = self.enter(host, || bind(|| TcpListener::bind(address)));
        listener.set_nonblocking(true).expect("a socket can be set up");
        tokio::net::TcpListener::from_std(listener).expect("a runtime")
    }

    /// Creates a blocking UDP socket on a host.
    #[track_caller]
    pub fn udp(&self, host: LabHost, address: &str) -> UdpSocket {
        let address: SocketAddr = address.parse().expect("a socket address");
        self.enter(host, || bind(|| UdpSocket::bind(address)))
    }

    /// Sets a device up or down. This deletes its routes, which do not come back automatically.
    #[track_caller]
    pub fn link(&self, host: LabHost, device: &str, state: &str) {
        self.ip(host, &format!("link set {device} {state}"));
    }

    /// Blocks packets that a host sends, receives or forwards, such as
    /// `ip daddr 198.51.100.10 tcp dport 443`.
    #[track_caller]
    pub fn block(&self, host: LabHost, packets: &str, action: PacketAction) {
        let word = match action {
            PacketAction::Drop => "drop",
            PacketAction::Reject => "reject",
        };
        let rules: Vec<String> = ["coming", "passing", "leaving"]
            .iter()
            .map(|chain| format!("add rule inet lab {chain} {packets} {word}"))
            .collect();
        self.nft(host, &rules.join("\n"));
    }

    /// Removes all rules that block packets on a host.
    #[track_caller]
    pub fn unblock(&self, host: LabHost) {
        self.nft(host, "flush table inet lab");
    }

    /// Sets the entries of `/etc/hosts` for programs on a host. Running programs do not see the
    /// change.
    #[track_caller]
    pub fn hosts(&self, host: LabHost, names: &[(&str, &str)]) {
        let lines = names.iter().map(|(name, address)| format!("{address} {name}\n"));
        self.etc(host, "hosts", &format!("127.0.0.1 localhost\n{}", lines.collect::<String>()));
    }

    /// Sets the resolver for programs on a host. Running programs see the change only if there was
    /// another resolver when they started.
    #[track_caller]
    pub fn resolver(&self, host: LabHost, address: &str) {
        self.resolv_conf(host, &format!("nameserver {address}\noptions timeout:1 attempts:2\n"));
    }

    /// Like [`NetworkLab::resolver`], with the complete text of `/etc/resolv.conf`.
    #[track_caller]
    pub fn resolv_conf(&self, host: LabHost, text: &str) {
        self.etc(host, "resolv.conf", text);
    }

    #[track_caller]
    fn etc(&self, host: LabHost, file: &str, text: &str) {
        self.namespace(host).etc(file, text).unwrap_or_else(|error| panic!("{error}"));
    }

    #[track_caller]
    fn namespace(&self, host: LabHost) -> &Namespace {
        let found = self.namespaces.iter().find(|(other, _)| *other == host);
        &found.unwrap_or_else(|| panic!("this lab has no {}", host.0)).1
    }
}

/// Binds a socket, and waits until its address is ready. While another test starts a program, the
/// new process briefly has copies of sockets that this one has closed. And the kernel needs a
/// moment to activate a new IPv6 address.
#[track_caller]
fn bind<T>(socket: impl Fn() -> io::Result<T>) -> T {
    let deadline = Instant::now() + Duration::from_secs(10);
    let is_not_ready = |error: &io::Error| {
        matches!(error.kind(), ErrorKind::AddrInUse | ErrorKind::AddrNotAvailable)
    };
    loop {
        match socket() {
            Err(error) if is_not_ready(&error) && Instant::now() < deadline => {
                std::thread::sleep(Duration::from_millis(10));
            }
            result => return result.expect("the host has the address"),
        }
    }
}

fn possible() -> bool {
    // Checked only once, because tests run in parallel and the check uses a fixed name.
    static IS_AVAILABLE: OnceLock<bool> = OnceLock::new();
    if !privileged() || !installed(&["ip", "nft"]) || !ipv6_loopback() {
        return false;
    }
    let is_available = *IS_AVAILABLE.get_or_init(namespace::can_be_made);
    if !is_available {
        skip(MachineLimit::NoNamespaces);
    }
    is_available
}

#[track_caller]
fn start_process(mut command: Command) -> TestProcess {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    TestProcess::start(command).with_patience(LINE_TIMEOUT)
}
