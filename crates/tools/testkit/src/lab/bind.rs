//! Runs BIND 9 on the Internet of a lab with the zones of [`crate::nameserver`].

use crate::folder::Folder;
use crate::harness::TestProcess;
use crate::lab::{LabHost, NetworkLab, start_process};
use crate::nameserver::{KEYS, TestTsigKey, ZONE, bind, client};
use crate::requirements::installed;
use crate::signal::{Signal, send_signal};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// A running name server at [`LabBind::V4`] and [`LabBind::V6`], on port 53 over UDP and TCP. It
/// has the zones and keys of [`TestNameServer`](crate::nameserver::TestNameServer).
pub struct LabBind {
    process: TestProcess,
    /// Dropped after the process has ended.
    directory: Folder,
}

impl LabBind {
    /// The IPv4 address, which all hosts can reach.
    pub const V4: &str = "198.51.100.60";

    /// The IPv6 address, which all hosts can reach.
    pub const V6: &str = "2001:db8:cafe::60";

    /// The address of the resolver that [`Self::start_resolver`] starts.
    pub const RESOLVER: &str = "198.51.100.70";

    /// Starts the server and waits until it answers. Returns `None` if BIND is not installed.
    pub fn start(lab: &NetworkLab) -> Option<Self> {
        if !client::installed() || !installed(bind::PROGRAMS) {
            return None;
        }
        let directory = Folder::new();
        let launch = bind::prepare_at(directory.path(), [Self::V4, Self::V6])
            .expect("the files can be written");
        let mut command = lab.command_in(LabHost::INTERNET, "named");
        command.args(launch.command.get_args()).current_dir(directory.path());
        let process = start_process(command);
        process.logs_blocking(launch.ready);
        Some(Self { process, directory })
    }

    /// Starts a second BIND, which caches the answers of this one for their whole TTL. The NS
    /// record of the zone then leads to this server.
    pub fn start_resolver(&self, lab: &NetworkLab) -> TestProcess {
        let (server, resolver, path) = (Self::V4, Self::RESOLVER, self.directory.path().display());
        self.change(
            lab,
            &format!("update delete ns1.{ZONE} A\nupdate add ns1.{ZONE} 3600 A {server}"),
        );
        let settings = format!(
            "options {{ directory \"{path}\"; pid-file none; lock-file none; session-keyfile \
             none;\n\
             listen-on {{ {resolver}; }}; listen-on-v6 {{ none; }}; dnssec-validation no; \
             empty-zones-enable no;\n\
             allow-recursion {{ any; }}; forward only; forwarders {{ {server}; }}; }};\n\
             controls {{ }};\n"
        );
        let file = self.directory.file("resolver.conf", &settings).display().to_string();
        let process =
            lab.spawn_in(LabHost::INTERNET, &["named", "-4", "-g", "-n", "1", "-c", &file]);
        process.logs_blocking("all zones loaded");
        process
    }

    /// The sorted data of the records with this name and type, queried with `dig` from a host.
    pub fn read(
        &self,
        lab: &NetworkLab,
        host: LabHost,
        (name, rtype): (&str, &str),
    ) -> Vec<String> {
        let dig = lab.command_in(host, "dig");
        client::read_by(dig, address(), name, rtype).into_iter().map(|(_, data)| data).collect()
    }

    /// Changes the zone like another client. `commands` are lines for `nsupdate` without `server`
    /// and `send`.
    #[track_caller]
    pub fn change(&self, lab: &NetworkLab, commands: &str) {
        let nsupdate = lab.command_in(LabHost::INTERNET, "nsupdate");
        let commands = format!("zone {ZONE}\n{commands}");
        let output = client::nsupdate_by(nsupdate, address(), Some(KEYS[0]), &commands);
        assert!(output.is_empty(), "nsupdate: {output}{}", self.process.log());
    }

    /// Gives a key another secret, so that its users are refused.
    pub fn revoke(&self, key: TestTsigKey) {
        let settings = std::fs::read_to_string(self.directory.path().join("named.conf"))
            .expect("the file exists");
        let revoke = |line: &str| {
            let is_of_key = line.starts_with(&format!("key \"{}.\"", key.name));
            if is_of_key { line.replace(key.secret, "cmV2b2tlZA==") } else { line.to_owned() }
        };
        self.directory
            .file("named.conf", &settings.lines().map(revoke).collect::<Vec<_>>().join("\n"));

        send_signal(self.process.id(), Signal::HUP);
        self.process.logs_blocking("reloading zones succeeded");
    }

    /// The log of the server so far.
    pub fn log(&self) -> String {
        self.process.log()
    }
}

impl NetworkLab {
    /// Runs `dig` without recursion on a host against port 53 of a server, and returns the output.
    #[track_caller]
    pub fn dig(&self, host: LabHost, server: &str, arguments: &[&str]) -> String {
        let server: IpAddr = server.parse().expect("an address");
        client::dig_by(self.command_in(host, "dig"), SocketAddr::new(server, 53), arguments)
    }
}

fn address() -> SocketAddr {
    let v4: Ipv4Addr = LabBind::V4.parse().expect("an address");
    SocketAddr::new(v4.into(), 53)
}
