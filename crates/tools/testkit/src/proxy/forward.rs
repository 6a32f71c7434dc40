//! Real proxies for outgoing connections: squid, tinyproxy and microsocks. All require [`LOGIN`]
//! and connect from [`PROXY`].

use crate::folder::Folder;
use crate::port;
use crate::process::{capture_output, command};
use crate::proxy::{PROXY, wait};
use crate::requirements::installed;
use crate::tls::TestCertificate;
use std::fmt::Write as _;
use std::process::{Child, Command, Stdio};

/// The user name and password that the proxies accept.
pub const LOGIN: (&str, &str) = ("me", "s3cretOfTheProxy");

/// The same as a line of a password file (`openssl passwd -apr1`).
const PASSWORD_LINE: &str = "me:$apr1$dynflare$cuPIX5jMI.LcU7E45LPP91\n";

/// A name that only squid can resolve, to 127.0.0.1.
pub const NAME_AT_PROXY: &str = "api.invalid";

/// The port that a proxy connects to with CONNECT.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TunnelPorts {
    /// Every port.
    All,
    /// Only port 443, as by default.
    HttpsOnly,
}

/// A running proxy.
#[derive(Debug)]
pub struct ForwardProxy {
    child: Child,
    port: u16,
    /// The port for encrypted connections to the proxy.
    tls_port: Option<u16>,
    /// Dropped after the process has ended.
    directory: Folder,
}

impl ForwardProxy {
    /// Starts squid. With a certificate, it also accepts encrypted connections. Returns `None` if
    /// it is not installed.
    pub fn squid(tunnel_ports: TunnelPorts, certificate: Option<&TestCertificate>) -> Option<Self> {
        if !installed(&["squid"]) {
            return None;
        }
        let directory = Folder::new();
        let port = port::free().expect("loopback has free ports");
        let passwords = directory.file("passwords", PASSWORD_LINE).display().to_string();
        let hosts =
            directory.file("hosts", &format!("127.0.0.1 {NAME_AT_PROXY}\n")).display().to_string();
        let tunnels = match tunnel_ports {
            TunnelPorts::All => "1-65535",
            TunnelPorts::HttpsOnly => "443",
        };
        let mut text = format!(
            "http_port 127.0.0.1:{port}\n\
             pid_filename none\n\
             hosts_file {hosts}\n\
             dns_nameservers 127.0.0.1\n\
             tcp_outgoing_address {PROXY}\n\
             cache_log /dev/null\n\
             access_log none\n\
             coredump_dir none\n\
             netdb_filename none\n\
             pinger_enable off\n\
             cache deny all\n\
             cache_mem 0\n\
             shutdown_lifetime 0 seconds\n\
             visible_hostname proxy.example.org\n\
             auth_param basic program /usr/lib/squid/basic_ncsa_auth {passwords}\n\
             auth_param basic children 1\n\
             acl known proxy_auth REQUIRED\n\
             acl tunnels port {tunnels}\n\
             http_access deny !known\n\
             http_access deny CONNECT !tunnels\n\
             http_access allow all\n"
        );
        let tls_port = certificate.map(|identity| {
            let port = port::free().expect("loopback has free ports");
            let certificate =
                directory.file("certificate", &identity.pem().certificate).display().to_string();
            let key = directory.file("key", &identity.pem().key).display().to_string();
            writeln!(text, "https_port 127.0.0.1:{port} tls-cert={certificate} tls-key={key}")
                .expect("writing to a String");
            port
        });
        let mut program = command("squid");
        program
            .args(["-n", &instance_name(&directory), "-N", "-d", "1", "-f"])
            .arg(directory.file("conf", &text));
        let mut squid = Self::start(program, port, directory);
        squid.tls_port = tls_port;
        Some(squid)
    }

    /// Starts tinyproxy. Returns `None` if it is not installed.
    pub fn tinyproxy(tunnel_ports: TunnelPorts) -> Option<Self> {
        if !installed(&["tinyproxy"]) {
            return None;
        }
        let directory = Folder::new();
        let port = port::free().expect("loopback has free ports");
        let tunnels = match tunnel_ports {
            TunnelPorts::All => "",
            TunnelPorts::HttpsOnly => "ConnectPort 443\n",
        };
        let (user, password) = LOGIN;
        let text = format!(
            "Port {port}\n\
             Listen 127.0.0.1\n\
             Bind {PROXY}\n\
             Timeout 60\n\
             BasicAuth {user} {password}\n\
             {tunnels}"
        );
        let mut program = command("tinyproxy");
        program.args(["-d", "-c"]).arg(directory.file("conf", &text));
        Some(Self::start(program, port, directory))
    }

    /// Starts microsocks, a SOCKS 5 server. Returns `None` if it is not installed.
    pub fn microsocks() -> Option<Self> {
        if !installed(&["microsocks"]) {
            return None;
        }
        let directory = Folder::new();
        let port = port::free().expect("loopback has free ports");
        let mut program = command("microsocks");
        program.args(["-i", "127.0.0.1", "-p", &port.to_string(), "-b", PROXY]);
        program.args(["-u", LOGIN.0, "-P", LOGIN.1]);
        Some(Self::start(program, port, directory))
    }

    fn start(mut program: Command, port: u16, directory: Folder) -> Self {
        let program = program.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = program.spawn().expect("a program that is installed can be started");
        let (_, log) = capture_output(&mut child);
        let mut proxy = Self { child, port, tls_port: None, directory };
        wait(&mut proxy.child, port, &log);
        proxy
    }

    /// The URL of the proxy with [`LOGIN`], for this scheme.
    pub fn url(&self, scheme: &str) -> String {
        let (user, password) = LOGIN;
        format!("{scheme}://{user}:{password}@{}", self.server(scheme))
    }

    /// The URL of the proxy without a login, for this scheme.
    pub fn url_without_login(&self, scheme: &str) -> String {
        format!("{scheme}://{}", self.server(scheme))
    }

    fn server(&self, scheme: &str) -> String {
        let port = if scheme == "https" {
            self.tls_port.expect("a certificate is set")
        } else {
            self.port
        };
        format!("127.0.0.1:{port}")
    }
}

/// The name of squid's shared memory. With the default, it would collide with that of another user
/// or an installed squid.
fn instance_name(directory: &Folder) -> String {
    directory.path().file_name().unwrap_or_default().to_string_lossy().replace('-', "")
}

impl Drop for ForwardProxy {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();

        let name = instance_name(&self.directory);
        for segment in std::fs::read_dir("/dev/shm").into_iter().flatten().flatten() {
            if segment.file_name().to_string_lossy().starts_with(&name) {
                std::fs::remove_file(segment.path()).ok();
            }
        }
    }
}
