//! Real reverse proxies, Traefik and Caddy, whose APIs report the hosts of their sites.
//! `cargo xtask test` downloads them.

use crate::folder::Folder;
use crate::process::capture_output;
use crate::skipped::note_skipped;
use crate::{downloads, port};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// How long a server may take to start on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// The server and its configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WebProxyKind {
    /// Caddy with a Caddyfile.
    Caddy,
    /// Traefik with a file that contains routers.
    Traefik,
}

/// A running reverse proxy. It ends when the value is dropped.
pub struct WebProxy {
    kind: WebProxyKind,
    program: PathBuf,
    ports: [u16; 2],
    directory: Folder,
    /// Further text for the Caddyfile.
    other_sites: String,
    process: Option<Child>,
    log: Arc<Mutex<String>>,
}

impl WebProxy {
    /// Starts a server for these hosts. Returns `None` if it is not installed.
    ///
    /// # Panics
    /// If the server does not work.
    pub fn start(kind: WebProxyKind, hosts: &[&str]) -> Option<Self> {
        let program = match downloads::folder("web-servers") {
            Ok(folder) => folder.join("bin").join(if kind == WebProxyKind::Caddy {
                "caddy"
            } else {
                "traefik"
            }),
            Err(reason) => {
                note_skipped(&format!("cannot start {kind:?}: {reason}"));
                return None;
            }
        };
        let ports = [port::free(), port::free()].map(|port| port.expect("a free port"));
        let directory = Folder::new();
        let mut proxy = Self {
            kind,
            program,
            ports,
            directory,
            other_sites: String::new(),
            process: None,
            log: Arc::default(),
        };
        proxy.write_hosts(hosts);
        proxy.launch();
        Some(proxy)
    }

    /// The URL of the API.
    pub fn api(&self) -> String {
        format!("http://127.0.0.1:{}", self.ports[0])
    }

    /// Adds a site to the Caddyfile. It is loaded with the next change of the hosts.
    pub fn add_site(&mut self, site: &str) {
        self.other_sites.push_str(site);
    }

    /// Changes the hosts of the running server.
    pub fn set_hosts(&self, hosts: &[&str]) {
        self.write_hosts(hosts);
        if self.kind == WebProxyKind::Caddy {
            let config = self.directory.path().join("Caddyfile");
            let mut reload = self.command(&["reload", "--config", &config.display().to_string()]);
            let output =
                reload.arg("--address").arg(format!("127.0.0.1:{}", self.ports[0])).output();
            let output = output.expect("caddy can be started");
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        }
    }

    /// Replaces the routers of a running Traefik. Each has a name, a rule and a service; only the
    /// service `site` exists.
    pub fn set_routers(&self, routers: &[(&str, &str, &str)]) {
        let routers: Vec<String> = routers
            .iter()
            .map(|(name, rule, service)| {
                format!("{name}: {{ rule: \"{rule}\", service: {service} }}")
            })
            .collect();
        let routers = if routers.is_empty() {
            String::new()
        } else {
            format!("  routers: {{ {} }}\n", routers.join(", "))
        };
        let service = format!(
            "{{ loadBalancer: {{ servers: [{{ url: \"http://127.0.0.1:{}\" }}] }} }}",
            self.ports[1]
        );
        // Traefik watches the file.
        self.directory
            .file("new.yml", &format!("http:\n{routers}  services:\n    site: {service}\n"));
        let (new, current) =
            (self.directory.path().join("new.yml"), self.directory.path().join("routers.yml"));
        std::fs::rename(new, current).expect("the file can be renamed");
    }

    /// Starts a new process with these hosts, as quickly as possible.
    pub fn restart(&mut self, hosts: &[&str]) {
        self.stop();
        self.write_hosts(hosts);
        self.launch();
    }

    /// Without hosts, Caddy has a site for all of them.
    fn write_hosts(&self, hosts: &[&str]) {
        let [api, web] = self.ports;
        match self.kind {
            WebProxyKind::Caddy => {
                let sites: Vec<String> = if hosts.is_empty() { &[""] } else { hosts }
                    .iter()
                    .map(|host| format!("http://{host}:{web} {{\n    respond ok\n}}\n"))
                    .collect();
                let text = format!(
                    "{{\n    admin 127.0.0.1:{api}\n    persist_config off\n}}\n{}{}",
                    sites.concat(),
                    self.other_sites
                );
                self.directory.file("Caddyfile", &text);
            }
            WebProxyKind::Traefik => {
                let rules: Vec<String> =
                    hosts.iter().map(|host| format!("Host(`{host}`)")).collect();
                let rule = rules.join(" || ");
                self.set_routers(
                    (!hosts.is_empty()).then_some(("sites", rule.as_str(), "site")).as_slice(),
                );
            }
        }
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command
            .args(arguments)
            .env("HOME", self.directory.path())
            .env("XDG_CONFIG_HOME", self.directory.path());
        command.stdin(Stdio::null());
        command
    }

    /// Starts the server again after [`WebProxy::stop`].
    pub fn launch(&mut self) {
        let path = |name: &str| self.directory.path().join(name).display().to_string();
        let [api, web] = self.ports;
        let arguments = match self.kind {
            WebProxyKind::Caddy => vec!["run".to_owned(), "--config".to_owned(), path("Caddyfile")],
            WebProxyKind::Traefik => vec![
                "--api.insecure=true".to_owned(),
                format!("--entrypoints.traefik.address=127.0.0.1:{api}"),
                format!("--entrypoints.web.address=127.0.0.1:{web}"),
                format!("--providers.file.filename={}", path("routers.yml")),
                "--global.checknewversion=false".to_owned(),
                "--global.sendanonymoususage=false".to_owned(),
            ],
        };
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let mut command = self.command(&arguments);
        let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut child = child.expect("the server can be started");
        (_, self.log) = capture_output(&mut child);
        self.process = Some(child);
        let start = Instant::now();
        while TcpStream::connect(("127.0.0.1", api)).is_err() {
            let log = || self.log.lock().map_or_default(|log| log.clone());
            assert!(start.elapsed() < START_TIMEOUT, "{:?} does not start:\n{}", self.kind, log());
            sleep(Duration::from_millis(20));
        }
    }

    /// Ends the server.
    pub fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            let _ended = process.kill().and_then(|()| process.wait());
        }
    }
}

impl Drop for WebProxy {
    fn drop(&mut self) {
        self.stop();
    }
}
