//! Runs Pebble, a certificate authority for tests, with pebble-challtestsrv as its name server.
//!
//! All names resolve to loopback. The state is in memory, so a restarted authority has no accounts.

use crate::folder::Folder;
use crate::lab::{LabHost, NetworkLab};
use crate::port;
use crate::process::{capture_output, command};
use crate::requirements::{find, installed, ipv6_loopback};
use crate::tls::{CertificateAuthority, CertificateValidity};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The external account for an authority with [`PebbleOptions::binding`]: key identifier and key.
pub const BINDING: (&str, &str) =
    ("kid-1", "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W");

/// The address of the authority on the Internet of a lab.
const LAB_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 80);

/// How long the programs may take to start.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The options of the authority.
#[derive(Clone, Debug)]
pub struct PebbleOptions {
    /// The port on which it validates TLS-ALPN-01.
    pub tls_port: u16,
    /// The port on which it validates HTTP-01.
    pub http_port: u16,
    /// The IPv4 address of all names, or an empty string for none.
    pub v4: &'static str,
    /// The IPv6 address of all names, or an empty string for none.
    pub v6: &'static str,
    /// The validity of certificates in seconds.
    pub validity: u32,
    /// Whether accounts must be bound to the external account [`BINDING`].
    pub binding: bool,
    /// The maximum delay before a validation, in seconds.
    pub slowness: u8,
    /// The percentage of valid nonces that are refused.
    pub refused_nonces: u8,
    /// The percentage of valid authorizations that are reused.
    pub reused_authorizations: u8,
}

impl Default for PebbleOptions {
    fn default() -> Self {
        Self {
            tls_port: 1,
            http_port: 1,
            v4: "127.0.0.1",
            v6: "::1",
            validity: 90 * 86_400,
            binding: false,
            slowness: 0,
            refused_nonces: 5,
            reused_authorizations: 50,
        }
    }
}

/// A running authority.
#[derive(Debug)]
pub struct Pebble {
    address: SocketAddr,
    management: SocketAddr,
    children: Vec<Child>,
    lines: Receiver<String>,
    log: Arc<Mutex<String>>,
    _directory: Folder,
}

/// The network of an authority: loopback, or the Internet of a lab with a resolver.
#[derive(Clone, Copy)]
enum Site<'s> {
    Loopback,
    NetworkLab(&'s NetworkLab, &'s str),
}

impl Site<'_> {
    fn host(self) -> IpAddr {
        match self {
            Self::Loopback => Ipv4Addr::LOCALHOST.into(),
            Self::NetworkLab(..) => LAB_ADDRESS.into(),
        }
    }

    fn command(self, program: &str) -> Command {
        match self {
            Self::Loopback => command(program),
            Self::NetworkLab(lab, _) => lab.command_in(LabHost::INTERNET, program),
        }
    }

    fn listens(self, address: SocketAddr) -> io::Result<TcpStream> {
        match self {
            Self::Loopback => TcpStream::connect(address),
            Self::NetworkLab(lab, _) => {
                lab.enter(LabHost::INTERNET, || TcpStream::connect(address))
            }
        }
    }
}

impl Pebble {
    /// Starts an authority whose own server has a certificate from `tls`. Returns `None` if it is
    /// not installed.
    pub fn start(options: &PebbleOptions, tls: &CertificateAuthority) -> Option<Self> {
        if !ipv6_loopback() || !installed(&["pebble", "pebble-challtestsrv"]) {
            return None;
        }
        let started =
            port::free().and_then(|port| Self::try_start(options, tls, port, Site::Loopback));
        Some(started.unwrap_or_else(|error| panic!("pebble does not start: {error}")))
    }

    /// Starts an authority on the Internet of a lab, at 198.51.100.80. It resolves names with this
    /// resolver, like a public authority.
    pub fn start_in(
        lab: &NetworkLab,
        resolver: &str,
        options: &PebbleOptions,
        tls: &CertificateAuthority,
    ) -> Option<Self> {
        if !installed(&["pebble", "pebble-challtestsrv"]) {
            return None;
        }
        let started = port::free()
            .and_then(|port| Self::try_start(options, tls, port, Site::NetworkLab(lab, resolver)));
        Some(started.unwrap_or_else(|error| panic!("pebble does not start: {error}")))
    }

    /// Starts another authority at the address of a previous one, without its state.
    pub fn start_again(
        options: &PebbleOptions,
        tls: &CertificateAuthority,
        address: SocketAddr,
    ) -> Option<Self> {
        find("pebble")?;
        let started = Self::try_start(options, tls, address.port(), Site::Loopback);
        Some(started.unwrap_or_else(|error| panic!("pebble does not start: {error}")))
    }

    fn try_start(
        options: &PebbleOptions,
        tls: &CertificateAuthority,
        port: u16,
        site: Site<'_>,
    ) -> io::Result<Self> {
        let directory = Folder::new();
        let host = site.host();
        let own = match site {
            Site::Loopback => tls.loopback(),
            Site::NetworkLab(..) => tls.issue(&[&host.to_string()], CertificateValidity::Current),
        };
        let pem = own.pem().clone();
        let (management, dns) = (port::free()?, port::free()?);
        let mut config = format!(
            r#"{{ "pebble": {{ "listenAddress": "{host}:{port}", "managementListenAddress": "{host}:{management}",
            "certificate": "{}", "privateKey": "{}", "httpPort": {}, "tlsPort": {},
            "certificateValidityPeriod": {}, "externalAccountBindingRequired": {}"#,
            directory.file("cert.pem", &pem.certificate).display(),
            directory.file("key.pem", &pem.key).display(),
            options.http_port,
            options.tls_port,
            options.validity,
            options.binding,
        );
        if options.binding {
            let (id, key) = BINDING;
            config.extend([r#", "externalAccountMACKeys": { ""#, id, r#"": ""#, key, r#"" }"#]);
        }
        let config = directory.file("config.json", &(config + " } }")).display().to_string();
        let mut children = Vec::new();
        let resolver = match site {
            Site::NetworkLab(_, resolver) => format!("{resolver}:53"),
            Site::Loopback => {
                children.push(names(options, dns)?);
                format!("127.0.0.1:{dns}")
            }
        };
        let mut pebble = site.command("pebble");
        pebble.args(["-strict", "-config", &config, "-dnsserver", &resolver]);
        match options.slowness {
            0 => pebble.env("PEBBLE_VA_NOSLEEP", "1"),
            seconds => pebble.env("PEBBLE_VA_SLEEPTIME", seconds.to_string()),
        };
        pebble.env("PEBBLE_WFE_NONCEREJECT", options.refused_nonces.to_string());
        pebble.env("PEBBLE_AUTHZREUSE", options.reused_authorizations.to_string());
        let mut child = quiet(&mut pebble).spawn()?;
        let (lines, log) = capture_output(&mut child);
        let pebble = Self {
            address: SocketAddr::new(host, port),
            management: SocketAddr::new(host, management),
            children: children.into_iter().chain([child]).collect(),
            lines,
            log,
            _directory: directory,
        };
        wait(&pebble.lines, "ACME directory available at")
            .ok_or_else(|| io::Error::other(pebble.log()))?;
        // Pebble prints this message just before it listens.
        for listens in [pebble.management, pebble.address] {
            let deadline = Instant::now() + TIMEOUT;
            while let Err(error) = site.listens(listens) {
                if Instant::now() > deadline {
                    return Err(error);
                }
                std::thread::sleep(Duration::from_millis(5));
            }
        }
        Ok(pebble)
    }

    /// The address of the ACME server.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The address of the management server, which returns the root certificate over HTTPS at
    /// `/roots/0`.
    pub fn management(&self) -> SocketAddr {
        self.management
    }

    /// The URL of the ACME directory.
    pub fn directory(&self) -> String {
        format!("https://{}/dir", self.address)
    }

    /// Waits for a line that contains this text. Blocks the thread.
    #[track_caller]
    pub fn wait(&self, words: &str) {
        assert!(wait(&self.lines, words).is_some(), "Pebble never printed {words}: {}", self.log());
    }

    /// The log of the authority so far.
    pub fn log(&self) -> String {
        text(&self.log)
    }

    /// The number of orders so far.
    pub fn orders(&self) -> usize {
        self.log().matches("Added order").count()
    }
}

impl Drop for Pebble {
    fn drop(&mut self) {
        for child in &mut self.children {
            // An error means that the process has already ended.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// Starts the name server that resolves all names to the addresses in `options`.
fn names(options: &PebbleOptions, port: u16) -> io::Result<Child> {
    let mut names = command("pebble-challtestsrv");
    names.args([
        "-http01",
        "",
        "-https01",
        "",
        "-tlsalpn01",
        "",
        "-dns01",
        &format!("127.0.0.1:{port}"),
    ]);
    names.args(["-defaultIPv4", options.v4, "-defaultIPv6", options.v6]);
    names.args(["-management", &format!("127.0.0.1:{}", port::free()?)]);
    let mut child = quiet(&mut names).spawn()?;
    let (lines, log) = capture_output(&mut child);
    if wait(&lines, "Starting management server").is_none() {
        // An error means that the process has already ended.
        let _ = child.kill();
        let _ = child.wait();
        return Err(io::Error::other(text(&log)));
    }
    Ok(child)
}

fn quiet(command: &mut Command) -> &mut Command {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped())
}

fn text(log: &Mutex<String>) -> String {
    log.lock().map_or_default(|log| log.clone())
}

fn wait(lines: &Receiver<String>, ready: &str) -> Option<()> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        if lines.recv_timeout(left).ok()?.contains(ready) {
            return Some(());
        }
    }
}
