//! A home network with everything that a visitor needs, and the means to break each part.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, Miniupnpd, NetworkLab};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;

/// An address that miniupnpd considers public. No packet can leave the lab, so its real owner is
/// never contacted.
pub(super) const WAN: &str = "11.22.33.44";
pub(super) const HOME: &str = "192.168.77.50";
pub(super) const HOME6: &str = "2001:db8:1:100::50";

/// The address of the host that [`Site::add_device`] adds.
pub(super) const OTHER_DEVICE: &str = "192.168.77.60";
pub(super) const DEVICE_HOST: LabHost = LabHost("device");

pub(super) const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
pub(super) const KEY: &str = "hmac-sha256:0123456789abcdef0123456789abcdef";

pub(super) struct Site {
    /// Whether the owner of the server has turned this on.
    pub(super) connects_back: bool,
    /// Whether the client has the key of the server.
    pub(super) has_key: bool,
    /// Whether the server is configured in `[serve]` instead of `--echo`.
    pub(super) is_complete_server: bool,
    /// Further tables of the configuration.
    pub(super) tables: String,
    router: Miniupnpd,
    name_server: LabBind,
    _resolver: TestProcess,
    folder: Folder,
    pub(super) lab: NetworkLab,
}

/// The result of the command.
pub(super) struct Diagnosis {
    pub(super) text: String,
    exit: i32,
}

impl Site {
    pub(super) fn new(topology: LabTopology) -> Option<Self> {
        let lab = NetworkLab::new(topology)?;
        lab.set_wan(WAN.parse().expect("an address"));
        let (router, name_server) = (Miniupnpd::start(&lab)?, LabBind::start(&lab)?);
        let resolver = name_server.start_resolver(&lab);
        lab.resolver(LabHost::HOME, LabBind::RESOLVER);
        let folder = Folder::new();
        let (connects_back, has_key, is_complete_server) = (true, true, false);
        Some(Self {
            connects_back,
            has_key,
            is_complete_server,
            tables: String::new(),
            router,
            name_server,
            _resolver: resolver,
            folder,
            lab,
        })
    }

    /// Adds another device to the home network. The lab has no switch, so the home machine passes
    /// its packets on.
    pub(super) fn add_device(&mut self) {
        let lab = &mut self.lab;
        lab.add(DEVICE_HOST);
        lab.cable((LabHost::HOME, "lan1"), (DEVICE_HOST, "lan0"));
        lab.forward(LabHost::HOME);
        lab.ip(LabHost::HOME, &format!("link set lan1 up\nroute add {OTHER_DEVICE} dev lan1"));
        lab.ip(LabHost::ROUTER, &format!("route add {OTHER_DEVICE} via {HOME}"));
        let route = format!("route add default via {HOME} dev lan0 onlink");
        lab.ip(
            DEVICE_HOST,
            &format!("addr add {OTHER_DEVICE}/32 dev lan0\nlink set lan0 up\n{route}"),
        );
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    pub(super) fn file(&self, name: &str, text: &str) -> String {
        let path = self.path(name);
        std::fs::write(&path, text).expect("the file can be written");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600))
            .expect("the test owns the file");
        path
    }

    pub(super) fn change(&self, commands: &str) {
        self.name_server.change(&self.lab, commands);
    }

    /// Replaces the addresses of a name in `example.org`.
    pub(super) fn publish(&self, name: &str, addresses: &[&str]) {
        let add = |address: &&str| {
            let rtype = if address.contains(':') { "AAAA" } else { "A" };
            format!("\nupdate add {name}.example.org 600 {rtype} {address}")
        };
        self.change(&format!(
            "update delete {name}.example.org{}",
            addresses.iter().map(add).collect::<String>()
        ));
    }

    pub(super) fn listen(&self, address: &str) -> TcpListener {
        self.lab.enter(LabHost::HOME, || TcpListener::bind(address)).expect("the port is free")
    }

    /// A name with these addresses, and a service that the router forwards to from both sides.
    pub(super) fn working_service(&self, name: &str, port: u16, addresses: &[&str]) -> TcpListener {
        self.publish(name, addresses);
        self.add_nat_loopback(port, HOME);
        self.listen(&format!("[::]:{port}"))
    }

    /// Forwards a port from outside and from inside, without UPnP.
    pub(super) fn add_nat_loopback(&self, port: u16, to: &str) {
        let destination =
            format!("ip daddr != 192.168.77.0/24 meta l4proto {{ tcp, udp }} th dport {port}");
        let script = format!(
            "table ip manual {{\n\
             chain ports {{ type nat hook prerouting priority -90; {destination} dnat to {to}; }}\n\
             chain back {{ type nat hook postrouting priority 80; iifname lan0 oifname lan0 \
             masquerade; }}\n\
             }}"
        );
        self.lab.nft(LabHost::ROUTER, &script);
    }

    /// Lets a device ask miniupnpd to forward a TCP port to it. This only works from outside.
    pub(super) fn forward_by_upnp(&self, port: u16, device: &str, device_port: u16) {
        let service = "urn:schemas-upnp-org:service:WANIPConnection:1";
        let body = format!(
            "<s:Envelope \
             xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\"><s:Body><u:AddPortMapping \
             xmlns:u=\"{service}\"><NewRemoteHost></NewRemoteHost>\
             <NewExternalPort>{port}</NewExternalPort><NewProtocol>TCP</NewProtocol>\
             <NewInternalPort>{device_port}</NewInternalPort>\
             <NewInternalClient>{device}</NewInternalClient><NewEnabled>1</NewEnabled>\
             <NewPortMappingDescription>test</NewPortMappingDescription>\
             <NewLeaseDuration>0</NewLeaseDuration></u:AddPortMapping></s:Body></s:Envelope>"
        );
        let (action, url) = (
            format!("SOAPAction: \"{service}#AddPortMapping\""),
            "http://192.168.77.1:5000/ctl/IPConn",
        );
        let curl = ["curl", "--fail", "--noproxy", "*", "-H", &action, "--data", &body, url];
        let output =
            self.lab.run_in(if device == HOME { LabHost::HOME } else { DEVICE_HOST }, &curl);
        assert_eq!(output.code, 0, "{}{}", output.text(), self.router_log());
    }

    pub(super) fn router_rules(&self) -> String {
        self.lab.run_in(LabHost::ROUTER, &["nft", "list", "ruleset"]).text()
    }

    pub(super) fn router_log(&self) -> String {
        self.router.process.log()
    }

    /// Starts the user's server on the Internet. A new one has not counted any requests.
    pub(super) fn start_server(&self) -> TestProcess {
        let key = format!("file:{}", self.file("echo.key", KEY));
        let settings = format!(
            "version = 1\n\
             state_dir = {:?}\n\
             [serve]\n\
             listen = [\"[::]:8053\"]\n\
             trusted_proxies = [\"2001:db8:1::/48\"]\n\
             echo_key = {key:?}\n\
             connect_back = {}\n",
            self.path("server"),
            self.connects_back
        );
        let config = self.file("serve.toml", &settings);
        let mut words = vec!["serve"];
        if self.is_complete_server {
            words.extend(["--config", &config]);
        } else {
            words.extend(["--echo", "--key", &key, "--listen", "[::]:8053"]);
            words.extend(self.connects_back.then_some("--connect-back"));
        }
        let server = self.lab.spawn(LabHost::INTERNET, dynflare(words));
        self.lab.wait_until_listening(LabHost::INTERNET, "198.51.100.10:8053", &server);
        server
    }

    /// Writes a configuration with one record: a name in `example.org`, with its types unless it
    /// has both.
    pub(super) fn config(&self, record: &str) -> String {
        let types = if record.contains(':') { "" } else { "A+AAAA:" };
        let trust = if self.has_key {
            format!("key = \"file:{}\"", self.path("echo.key"))
        } else {
            "trust = \"vote\"".into()
        };
        // The long deadline is for busy machines.
        let text = format!(
            "version = 1\n\
             records = [\"cloudflare:example.org:{types}{record}\"]\n\
             pool = [\"vps\"]\n\
             quorum = 1\n\
             deadline = \"60s\"\n\
             allow = [\"2001:db8::/32\"]\n\
             state_dir = {:?}\n\
             [providers.cloudflare]\n\
             base_url = \"http://192.168.77.50/client/v4\"\n\
             token = \"file:{}\"\n\
             [sources.vps]\n\
             spec = \"echo:http://198.51.100.10:8053\"\n\
             ipv6 = \"http://[2001:db8:cafe::10]:8053\"\n\
             {trust}\n{}",
            self.path("state"),
            self.file("token", TOKEN),
            self.tables,
        );
        self.file("dynflare.toml", &text)
    }

    /// Runs the command at home, with this record in the configuration.
    pub(super) fn doctor(&self, record: &str, arguments: &str) -> Diagnosis {
        self.doctor_with(record, arguments, &[])
    }

    /// The same with environment variables.
    pub(super) fn doctor_with(
        &self,
        record: &str,
        arguments: &str,
        variables: &[(&str, &str)],
    ) -> Diagnosis {
        let (_server, config) = (self.start_server(), self.config(record));
        let words: Vec<&str> =
            ["doctor", "--config", &config].into_iter().chain(arguments.split(' ')).collect();
        let output = self.lab.run(LabHost::HOME, dynflare(words).envs(variables));
        Diagnosis { text: output.text(), exit: output.code }
    }
}

impl Diagnosis {
    /// Checks the exit code, and a part of the results for IPv4 and IPv6.
    #[track_caller]
    pub(super) fn reports(&self, exit: i32, expected: [&str; 2]) -> &Self {
        for (family, expected) in ["IPv4: ", "IPv6: "].into_iter().zip(expected) {
            let line = self.text.lines().find(|line| line.starts_with(family));
            assert!(
                line.is_some_and(|line| line.contains(expected)),
                "{family}{expected}\n{}",
                self.text
            );
        }
        assert_eq!(self.exit, exit, "{}", self.text);
        self
    }

    #[track_caller]
    pub(super) fn shows(&self, expected: &str) -> &Self {
        assert!(self.text.contains(expected), "{expected}\n{}", self.text);
        self
    }

    #[track_caller]
    pub(super) fn hints(&self, expected: &str) -> &Self {
        let has_hint =
            self.text.lines().any(|line| line.starts_with("  hint: ") && line.contains(expected));
        assert!(has_hint, "hint: {expected}\n{}", self.text);
        self
    }
}
