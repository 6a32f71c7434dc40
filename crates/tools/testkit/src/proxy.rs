//! Real reverse proxies and tunnel servers in front of a local port (nginx, haproxy, OpenSSH and
//! localtunnel), and real proxies for outgoing connections ([`forward`]).
//!
//! A proxy connects to the server behind it from [`PROXY`], which distinguishes it from its clients
//! at 127.0.0.1. Each program has its own process group and directory and ends when the value is
//! dropped. If a program is not installed, the test is skipped, or fails in CI.

use crate::folder::Folder;
use crate::port;
use crate::process::{capture_output, command};
use crate::requirements::{installed, ipv6_loopback};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

pub mod forward;
pub(crate) mod localtunnel;
pub(crate) mod ssh;

pub use localtunnel::LocaltunnelServer;
pub use ssh::SshServer;

/// The address from which a proxy connects to the server behind it.
pub const PROXY: &str = "127.0.0.2";

/// How long a program may take to start.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A running proxy.
#[derive(Debug)]
pub struct ReverseProxy {
    child: Child,
    port: u16,
    log: Arc<Mutex<String>>,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl ReverseProxy {
    /// Starts nginx in front of a port, with these lines in its `location` block. Returns `None` if
    /// it is not installed.
    pub fn nginx(to: u16, lines: &str) -> Option<Self> {
        if !ipv6_loopback() || !installed(&["nginx"]) {
            return None;
        }
        let directory = Folder::new();
        let port = port::free().expect("loopback has free ports");
        let path = directory.path().display();
        let text = format!(
            "daemon off; master_process off; pid {path}/pid; error_log stderr notice; events {{}}\n\
             http {{ access_log off;\n\
             client_body_temp_path {path}/a; proxy_temp_path {path}/b; fastcgi_temp_path \
             {path}/c;\n\
             uwsgi_temp_path {path}/d; scgi_temp_path {path}/e;\n\
             server {{ listen 127.0.0.1:{port}; listen [::1]:{port}; location / {{\n\
             proxy_pass http://127.0.0.1:{to}; proxy_bind {PROXY}; {lines}\n\
             }} }} }}\n"
        );
        std::fs::write(directory.path().join("conf"), text).expect("the file can be written");
        let mut program = command("nginx");
        program
            .args(["-e", "stderr", "-p"])
            .arg(directory.path())
            .arg("-c")
            .arg(directory.path().join("conf"));
        Some(Self::start(program, port, directory))
    }

    /// Starts haproxy in front of a port, with these options for its server. Returns `None` if it
    /// is not installed.
    pub fn haproxy(to: u16, mode: &str, options: &str) -> Option<Self> {
        if !installed(&["haproxy"]) {
            return None;
        }
        let directory = Folder::new();
        let port = port::free().expect("loopback has free ports");
        let text = format!(
            "defaults\n  mode {mode}\n  timeout connect 5s\n  timeout client 10s\n  timeout server \
             10s\n\
             frontend f\n  bind 127.0.0.1:{port}\n  default_backend b\n\
             backend b\n  server s 127.0.0.1:{to} source {PROXY} {options}\n"
        );
        std::fs::write(directory.path().join("conf"), text).expect("the file can be written");
        let mut program = command("haproxy");
        program.arg("-db").arg("-f").arg(directory.path().join("conf"));
        Some(Self::start(program, port, directory))
    }

    fn start(mut program: Command, port: u16, directory: Folder) -> Self {
        let program = program.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = program.spawn().expect("a program that is installed can be started");
        let (_, log) = capture_output(&mut child);
        let mut front = Self { child, port, log, _directory: directory };
        let log = Arc::clone(&front.log);
        wait(&mut front.child, port, &log);
        front
    }

    /// The base URL.
    pub fn base(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// The log of the proxy so far.
    pub fn log(&self) -> String {
        self.log.lock().map_or_default(|log| log.clone())
    }
}

impl Drop for ReverseProxy {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Waits until a port accepts connections, because these programs do not report that they are
/// ready.
fn wait(child: &mut Child, port: u16, log: &Mutex<String>) {
    let deadline = Instant::now() + TIMEOUT;
    let to = SocketAddr::from(([127, 0, 0, 1], port));
    while TcpStream::connect_timeout(&to, TIMEOUT).is_err() {
        let ended = child.try_wait().ok().flatten().is_some();
        assert!(
            !ended && Instant::now() < deadline,
            "the program does not start: {:?}",
            log.lock()
        );
        std::thread::sleep(Duration::from_millis(20));
    }
}
