//! A server on loopback with an ACME certificate, and its clients.

use dynflare_core::name::DomainName;
use dynflare_ddns_server::acme::{
    self, AcmeDependencies, AcmeSettings, CertificateStatus, ChallengeKind, ManagedCertificate,
};
use dynflare_ddns_server::echo::EchoHandler;
use dynflare_ddns_server::event::ServerEvent;
use dynflare_ddns_server::handlers::{HttpHandlers, ListenerAccess, RoutingHandler};
use dynflare_net::http::{Client, HttpRequest, Method};
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::secret::Secret;
use dynflare_net::{BaseUrl, ConnectionRoute, Network, NetworkSettings};
use dynflare_server_settings::ExternalAccountBinding;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::pebble::{Pebble, PebbleOptions};
use dynflare_testkit::port;
use dynflare_testkit::tls::CertificateAuthority;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio::net::{TcpListener, TcpStream};

/// The name of the server. The authority resolves it to loopback.
pub(super) const NAME: &str = "ddns.example.org";

/// The ports, files and clock of a server, which stay the same when it restarts.
pub(super) struct Place {
    pub(super) tls_port: u16,
    pub(super) http_port: u16,
    /// The server creates this folder in `parent`.
    pub(super) folder: PathBuf,
    pub(super) authority: CertificateAuthority,
    ahead: Arc<AtomicU64>,
    parent: Folder,
}

/// A running server.
pub(super) struct Site {
    pub(super) acme: ManagedCertificate,
    news: Arc<Mutex<Vec<String>>>,
    servers: Vec<HttpServer>,
}

impl Place {
    pub(super) fn new() -> Self {
        let parent = Folder::new();
        let folder = parent.path().join("acme");
        let port = || port::free().expect("loopback has free ports");
        Self {
            tls_port: port(),
            http_port: port(),
            folder,
            authority: CertificateAuthority::new(),
            ahead: Arc::default(),
            parent,
        }
    }

    /// The options of an authority that validates challenges at this server's ports.
    pub(super) fn options(&self) -> PebbleOptions {
        PebbleOptions {
            tls_port: self.tls_port,
            http_port: self.http_port,
            ..PebbleOptions::default()
        }
    }

    pub(super) fn authority(&self, options: &PebbleOptions) -> Option<Pebble> {
        Pebble::start(options, &self.authority)
    }

    pub(super) fn settings(
        &self,
        pebble: &Pebble,
        name: &str,
        challenges: &[ChallengeKind],
    ) -> AcmeSettings {
        AcmeSettings {
            name: DomainName::parse(name).expect("a name"),
            directory: pebble.directory(),
            ca_file: Some(self.authority.file().to_owned()),
            contact: vec!["mailto:admin@example.org".to_owned()],
            binding: None,
            challenges: challenges.to_vec(),
            folder: self.folder.clone(),
        }
    }

    /// Starts a server on all its ports.
    pub(super) async fn open(&self, settings: AcmeSettings) -> Site {
        let mut site = self.keep(settings);
        let echo = || Arc::new(EchoHandler::default());
        for loopback in ["127.0.0.1", "::1"] {
            let loopback: IpAddr = loopback.parse().expect("an address");
            let listen = async |port| {
                let address = SocketAddr::new(loopback, port);
                port::wait_until_closed(address).await;
                TcpListener::bind(address).await.expect("the port is free")
            };
            let secure = listen(self.tls_port).await;
            let identity = Some(site.acme.tls_identity());
            let server = HttpServer::start(secure, identity, HttpServerLimits::default(), echo())
                .expect("the server starts");
            site.servers.push(server);
            let open = listen(self.http_port).await;
            let proofs = site.acme.challenge_lookup();
            let echo = EchoHandler::default();
            let handlers = Arc::new(
                Arc::new(HttpHandlers { echo, update: None, challenge_lookup: Some(proofs) })
                    .into(),
            );
            let gate = RoutingHandler { handlers, access: ListenerAccess::RedirectToTls };
            let server = HttpServer::start(open, None, HttpServerLimits::default(), Arc::new(gate))
                .expect("the server starts");
            site.servers.push(server);
        }
        site
    }

    /// Manages a certificate without a listener.
    pub(super) fn keep(&self, settings: AcmeSettings) -> Site {
        let news = Arc::new(Mutex::new(Vec::new()));
        let (events, ahead) = (Arc::clone(&news), Arc::clone(&self.ahead));
        let network = Network::new(NetworkSettings::default());
        let event_sink =
            Arc::new(move |(ServerEvent::Problem(text) | ServerEvent::Progress(text))| {
                events.lock().expect("the mutex is not poisoned").push(text);
            });
        let now = Arc::new(move || {
            SystemTime::now() + Duration::from_secs(ahead.load(Ordering::Relaxed))
        });
        let around = AcmeDependencies { network, event_sink, now };
        let acme = acme::start(settings, around).expect("these settings are fit");
        Site { acme, news, servers: Vec::new() }
    }

    /// Manages a certificate with an unreachable authority.
    pub(super) fn without_an_authority(&self) -> Site {
        self.keep(AcmeSettings {
            name: DomainName::parse(NAME).expect("a name"),
            directory: format!("https://127.0.0.1:{}/dir", self.http_port),
            ca_file: None,
            contact: Vec::new(),
            binding: None,
            challenges: vec![ChallengeKind::TlsAlpn],
            folder: self.folder.clone(),
        })
    }

    /// Moves the clock ahead.
    pub(super) fn days_pass(&self, days: u64) {
        self.ahead.fetch_add(days * 86_400, Ordering::Relaxed);
    }

    /// Requests the server's certificate over TLS as a client that trusts the authority.
    pub(super) async fn ask(
        &self,
        pebble: &Pebble,
        name: &str,
        at: &str,
    ) -> Result<Vec<u8>, String> {
        let root = self.parent.path().join("root.pem");
        if !root.exists() {
            let pem = self.fetch(pebble.management(), "/roots/0").await;
            std::fs::write(&root, pem).expect("the directory can be written");
        }
        let network = Network::new(NetworkSettings::default()).with_ca_file(root);
        let at: IpAddr = at.parse().expect("an address");
        let tcp =
            TcpStream::connect((at, self.tls_port)).await.map_err(|error| error.to_string())?;
        let secured = network.trust_store().handshake(Box::new(tcp), name, &[b"http/1.1"]).await;
        let stream = secured.map_err(|error| error.to_string())?;
        let chain = stream.get_ref().1.peer_certificates().expect("a server shows one");
        Ok(chain[0].to_vec())
    }

    /// Writes a certificate for loopback and its key to files.
    pub(super) fn own_files(&self) -> (PathBuf, PathBuf) {
        let pem = self.authority.loopback().pem().clone();
        let files = (self.folder.join("own.pem"), self.folder.join("own.key"));
        std::fs::create_dir_all(&self.folder).expect("the temporary directory can be written");
        std::fs::write(&files.0, pem.certificate).expect("the temporary directory can be written");
        std::fs::write(&files.1, pem.key).expect("the temporary directory can be written");
        files
    }

    /// Sends a request to one of Pebble's two servers.
    pub(super) async fn fetch(&self, at: SocketAddr, path: &str) -> Vec<u8> {
        let network =
            Network::new(NetworkSettings::default()).with_ca_file(self.authority.file().to_owned());
        let base: BaseUrl = format!("https://{at}").parse().expect("a URL");
        let asked = HttpRequest {
            method: Method::GET,
            path: path.to_owned(),
            headers: Vec::new(),
            body: None,
            timeout: Duration::from_secs(30),
            limit: 65_536,
        };
        Client::new(&network, base, ConnectionRoute::default())
            .send(asked)
            .await
            .expect("pebble answers")
            .body
    }
}

impl Site {
    /// Waits until the status meets a condition.
    pub(super) async fn until(
        &self,
        what: &str,
        so: impl FnMut(&CertificateStatus) -> bool,
    ) -> CertificateStatus {
        let mut standing = self.acme.status();
        let found = tokio::time::timeout(Duration::from_secs(120), standing.wait_for(so)).await;
        let Ok(found) = found else {
            panic!("{what}: {:?}; {}", self.acme.status().borrow(), self.told());
        };
        found.unwrap_or_else(|_| panic!("{what}: it ended; {}", self.told())).clone()
    }

    pub(super) async fn issued(&self, count: u64) -> CertificateStatus {
        self.until("a certificate is issued", |standing| standing.issued == count).await
    }

    pub(super) async fn failed(&self, count: u64) -> String {
        let standing = self.until("an attempt fails", |standing| standing.failed >= count).await;
        standing.last_error.expect("a failure has a reason")
    }

    /// Everything that was reported, one event per line.
    pub(super) fn told(&self) -> String {
        let news = self.news.lock().expect("the mutex is not poisoned");
        news.join("\n")
    }

    /// Stops the server and releases its ports.
    pub(super) async fn close(self) {
        for server in self.servers {
            server.finish(Duration::from_secs(5)).await;
        }
    }
}

pub(super) fn binding(key_id: &str, key: &str) -> ExternalAccountBinding {
    ExternalAccountBinding { key_id: key_id.to_owned(), key: Secret::new(key) }
}

/// The saved ACME state.
pub(super) fn notes(folder: &Path) -> serde_json::Value {
    let text = std::fs::read(folder.join("acme.json")).expect("the file was written");
    serde_json::from_slice(&text).expect("the state is JSON")
}
