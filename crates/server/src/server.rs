//! Runs all services of `dynflare serve`, and applies other options without interrupting the services that they do not
//! change.

use crate::connect_back::ConnectBackService;
use crate::database::Database;
use crate::echo::EchoService;
use crate::event::{ServerEvent, ServerEventSink};
use crate::health::{HealthInputs, serve_health};
use crate::https_identity::{HTTP_PORT, HttpsIdentity, HttpsIdentityInputs};
use crate::name_server::{CurrentNameServer, NameServerService};
use crate::options::ServerOptions;
use crate::services::{HttpServices, ListenerAccess, ServiceRouter};
use crate::sockets::{InheritedSockets, listen_error, open_each};
use crate::start_error::ServerStartError;
#[cfg(unix)]
use crate::stun::StunResponder;
use crate::update::audit::AuditLog;
use crate::update::counters::UpdateCounters;
use crate::update::endpoint::{UpdateEndpoint, UpdateEndpointSettings};
use crate::update::handler::{UpdateHandler, ZoneWriter};
use crate::update::permissions::UpdatePermissions;
use arc_swap::ArcSwap;
use dynflare_net::echo_signature::EchoSigner;
use dynflare_net::http_server::HttpService;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::net::TcpListener;

/// How long requests and updates in progress may take when a server stops.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// All services.
pub struct Server {
    inherited: InheritedSockets,
    event_sink: ServerEventSink,
    writer: Arc<dyn ZoneWriter>,
    audit_log: Weak<AuditLog>,
    counters: Arc<UpdateCounters>,
    endpoint: Arc<UpdateEndpoint>,
    services: Arc<ArcSwap<HttpServices>>,
    web: BTreeMap<SocketAddr, WebListener>,
    status: BTreeMap<SocketAddr, HttpServer>,
    name_server: Option<NameServerService>,
    database: Option<Arc<Database>>,
    identity: Option<HttpsIdentity>,
    health: Arc<ArcSwap<HealthInputs>>,
    #[cfg(unix)]
    stun: BTreeMap<SocketAddr, StunResponder>,
}

/// What the program needs from the server to write records. It depends on the options.
pub struct ZoneWriterInputs {
    /// The name server, if there is one.
    pub name_server: Option<CurrentNameServer>,
    /// The database that several instances share, if there is one.
    pub database: Option<Arc<Database>>,
    /// The permissions of the accounts.
    pub permissions: UpdatePermissions,
    /// The audit log, for updates whose client has disconnected. The server closes it.
    pub audit_log: Weak<AuditLog>,
}

/// The sockets that the options require and that are not open yet.
struct NewListeners {
    web: Vec<(SocketAddr, std::net::TcpListener)>,
    status: Vec<(SocketAddr, std::net::TcpListener)>,
    #[cfg(unix)]
    stun: Vec<(SocketAddr, StunResponder)>,
}

/// A web listener, and how clients reach it.
struct WebListener {
    server: HttpServer,
    /// Another handle of the same socket, for a server that replaces this one.
    listener: std::net::TcpListener,
    access: ListenerAccess,
    /// What determines its certificate, if it uses TLS.
    identity: Option<HttpsIdentityInputs>,
}

impl WebListener {
    /// Whether the listener already matches the options.
    fn matches(&self, (access, identity): &(ListenerAccess, Option<HttpsIdentityInputs>)) -> bool {
        self.access == *access && self.identity == *identity
    }
}

impl Server {
    /// Starts all services. Calls `configure_writer` before it accepts requests. Needs a tokio runtime.
    pub fn start(
        options: &ServerOptions,
        mut inherited: InheritedSockets,
        event_sink: ServerEventSink,
        writer: Arc<dyn ZoneWriter>,
        configure_writer: impl FnOnce(ZoneWriterInputs),
    ) -> Result<Self, ServerStartError> {
        let name_server = NameServerService::open(options, &mut inherited)?;
        let database = open_database(options, None, &event_sink)?;
        let endpoint_settings = options.endpoint_settings(database.clone().map(|database| database as _))?;
        let counters = Arc::new(UpdateCounters::default());
        let directory = options.directory.as_deref();
        let audit_log =
            directory.map(|directory| open_audit_log(directory, &counters, &event_sink)).transpose()?;
        let weak_audit_log = audit_log.as_ref().map(Arc::downgrade).unwrap_or_default();
        configure_writer(writer_inputs(
            name_server.as_ref(),
            database.as_ref(),
            &endpoint_settings,
            &weak_audit_log,
        ));
        let identity = HttpsIdentityInputs::of(options)
            .map(|inputs| HttpsIdentity::new(inputs, options, &event_sink))
            .transpose()?;
        let handler = Arc::clone(&writer) as Arc<dyn UpdateHandler>;
        let endpoint = UpdateEndpoint::new(endpoint_settings, handler, audit_log, Arc::clone(&counters));
        let endpoint = Arc::new(endpoint.map_err(|error| no_random_numbers(&error))?.refusing_after_pauses());
        let services = http_services(options, identity.as_ref(), &endpoint)?;
        let health =
            health_inputs((&writer, database.as_ref()), &counters, name_server.as_ref(), identity.as_ref());
        let mut server = Self {
            inherited,
            event_sink,
            writer,
            audit_log: weak_audit_log,
            counters,
            endpoint,
            services: Arc::new(ArcSwap::from_pointee(services)),
            web: BTreeMap::new(),
            status: BTreeMap::new(),
            name_server,
            database,
            identity,
            health: Arc::new(ArcSwap::from_pointee(health)),
            #[cfg(unix)]
            stun: BTreeMap::new(),
        };
        let new_listeners = server.open_new(options)?;
        match server.listen(options, new_listeners).pop() {
            None => Ok(server),
            Some(reason) => Err(reason.into()),
        }
    }

    /// Messages about sockets from the service manager that are not used.
    pub fn unused_socket_warnings(&self) -> Vec<String> {
        self.inherited.unused()
    }

    /// The addresses of all services, by kind.
    pub fn listen_addresses(&self) -> Vec<(&'static str, Vec<String>)> {
        let scheme = |web: &WebListener| if web.identity.is_some() { "https" } else { "http" };
        let web = self.web.values().map(|web| format!("{}://{}", scheme(web), web.server.address()));
        let status = self.status.values().map(|server| format!("http://{}", server.address()));
        let names = self.name_server.iter().flat_map(|service| service.listener.addresses());
        vec![
            ("web", web.collect()),
            ("names", names.map(ToString::to_string).collect()),
            ("stun", self.stun_addresses()),
            ("status", status.collect()),
        ]
    }

    /// Applies other options and returns messages about the parts that failed. After an error, the previous
    /// services continue, and `configure_writer` is not called.
    pub async fn reconfigure(
        &mut self,
        options: &ServerOptions,
        configure_writer: impl FnOnce(ZoneWriterInputs),
    ) -> Result<Vec<String>, String> {
        // The steps that can fail are first, and they change nothing.
        let (new_identity, unchanged) = match (HttpsIdentityInputs::of(options), &self.identity) {
            (None, _) => (None, false),
            (Some(inputs), Some(identity)) if identity.inputs == inputs => (None, true),
            (Some(inputs), _) => (Some(HttpsIdentity::new(inputs, options, &self.event_sink)?), false),
        };
        let identity = if unchanged { self.identity.as_ref() } else { new_identity.as_ref() };
        let database = open_database(options, self.database.as_ref(), &self.event_sink)?;
        let endpoint_settings = options.endpoint_settings(database.clone().map(|database| database as _))?;
        let services = http_services(options, identity, &self.endpoint)?;
        let new_listeners = self.open_new(options)?;
        match &mut self.name_server {
            Some(service) if !options.dns.is_empty() => {
                service.reconfigure(options, &mut self.inherited).await?
            }
            other => {
                *other = NameServerService::open(options, &mut self.inherited).map_err(|error| error.text)?
            }
        }
        self.database = database;
        let database = self.database.as_ref();
        configure_writer(writer_inputs(
            self.name_server.as_ref(),
            database,
            &endpoint_settings,
            &self.audit_log,
        ));
        if !unchanged {
            self.identity = new_identity;
        }
        let endpoint = self.endpoint.reconfigure(endpoint_settings);
        let mut errors: Vec<String> =
            endpoint.map_err(|error| no_random_numbers(&error)).err().into_iter().collect();
        self.services.store(Arc::new(services));
        errors.extend(self.listen(options, new_listeners));
        let zones = (&self.writer, self.database.as_ref());
        self.health.store(Arc::new(health_inputs(
            zones,
            &self.counters,
            self.name_server.as_ref(),
            self.identity.as_ref(),
        )));
        Ok(errors)
    }

    #[cfg(unix)]
    fn stun_addresses(&self) -> Vec<String> {
        self.stun.values().flat_map(StunResponder::addresses).map(ToString::to_string).collect()
    }

    #[cfg(not(unix))]
    #[expect(clippy::unused_self, reason = "same signature as on Unix")]
    fn stun_addresses(&self) -> Vec<String> {
        Vec::new()
    }

    /// Opens the missing sockets without changing a running service. Existing sockets are duplicated.
    fn open_new(&mut self, options: &ServerOptions) -> Result<NewListeners, String> {
        let Self { inherited, web, status, .. } = self;
        let addresses = inherited.distinct_addresses(options.web_addresses());
        let new_web = open_each(&addresses, options.listen.is_none(), |address| match web.get(&address) {
            Some(listener) if listener.matches(&listener_mode(options, address)) => Ok(None),
            Some(listener) => listener.listener.try_clone().map(Some),
            None => inherited.inherit_or_open_tcp(address).map(Some),
        })?;
        let mut addresses = inherited.distinct_addresses(&options.status);
        addresses.retain(|address| !status.contains_key(address));
        let new_status = open_each(&addresses, false, |address| inherited.inherit_or_open_tcp(address))?;
        #[cfg(unix)]
        let new_stun = {
            let mut addresses = inherited.distinct_addresses(&options.stun);
            addresses.retain(|address| !self.stun.contains_key(address));
            open_each(&addresses, false, |address| open_stun(address, inherited))?
        };
        #[cfg(not(unix))]
        if !options.stun.is_empty() {
            return Err("this system does not support the STUN service".to_owned());
        }
        Ok(NewListeners {
            web: new_web.into_iter().filter_map(|(address, listener)| Some((address, listener?))).collect(),
            status: new_status,
            #[cfg(unix)]
            stun: new_stun,
        })
    }

    /// Starts servers on the new sockets, keeps the unchanged servers and stops the others. Returns messages
    /// about the parts that failed.
    fn listen(&mut self, options: &ServerOptions, new_listeners: NewListeners) -> Vec<String> {
        let mut errors = Vec::new();
        let mut closed = Vec::new();
        for (address, web) in std::mem::take(&mut self.web) {
            if options.web_addresses().contains(&address) && web.matches(&listener_mode(options, address)) {
                self.web.insert(address, web);
            } else {
                closed.push(web.server);
            }
        }
        for (address, listener) in new_listeners.web {
            match self.open_web(options, address, listener) {
                Ok(web) => drop(self.web.insert(address, web)),
                Err(error) => errors.push(listen_error(address, &error)),
            }
        }
        // Requests in progress are still answered.
        for server in closed {
            tokio::spawn(server.finish(SHUTDOWN_TIMEOUT));
        }
        self.status.retain(|address, _| options.status.contains(address));
        for (address, listener) in new_listeners.status {
            match TcpListener::from_std(listener)
                .and_then(|listener| serve_health(self.health.clone(), listener))
            {
                Ok(server) => drop(self.status.insert(address, server)),
                Err(error) => errors.push(listen_error(address, &error)),
            }
        }
        #[cfg(unix)]
        self.stun.retain(|address, _| options.stun.contains(address));
        #[cfg(unix)]
        self.stun.extend(new_listeners.stun);
        errors
    }

    fn open_web(
        &self,
        options: &ServerOptions,
        address: SocketAddr,
        listener: std::net::TcpListener,
    ) -> io::Result<WebListener> {
        let (access, identity_inputs) = listener_mode(options, address);
        let socket = TcpListener::from_std(listener.try_clone()?)?;
        let identity = self
            .identity
            .as_ref()
            .filter(|_| identity_inputs.is_some())
            .map(|identity| Arc::clone(&identity.identity));
        let limits = HttpServerLimits {
            connections: options.limits.connections as usize,
            per_address: options.limits.connections_per_address as usize,
            ..HttpServerLimits::for_public_listener()
        };
        let service = Arc::new(ServiceRouter { services: Arc::clone(&self.services), access });
        let server = HttpServer::start(socket, identity, limits, service)?;
        Ok(WebListener { server, listener, access, identity: identity_inputs })
    }

    /// Stops all services. Requests in progress are still answered.
    pub async fn stop(self) {
        let servers = self.web.into_values().map(|web| web.server).chain(self.status.into_values());
        let tasks: Vec<_> = servers.map(|server| tokio::spawn(server.finish(SHUTDOWN_TIMEOUT))).collect();
        for task in tasks {
            let _ended = task.await;
        }
        self.writer.finish(SHUTDOWN_TIMEOUT).await;
        // Dropping the name server waits for its threads, which may take a moment.
        let _ended = tokio::task::spawn_blocking(move || {
            let _name_server = self.name_server;
        })
        .await;
    }
}

#[cfg(unix)]
fn open_stun(address: SocketAddr, inherited: &mut InheritedSockets) -> io::Result<StunResponder> {
    if let Some(listener) = inherited.inherit_tcp(address) {
        StunResponder::start(inherited.inherit_udp(address)?, vec![listener?])
    } else {
        StunResponder::bind(&[address])
    }
}

/// How clients reach a web listener, and what determines its certificate.
fn listener_mode(
    options: &ServerOptions,
    address: SocketAddr,
) -> (ListenerAccess, Option<HttpsIdentityInputs>) {
    match HttpsIdentityInputs::of(options) {
        Some(_) if address.port() == HTTP_PORT => (ListenerAccess::RedirectToTls, None),
        inputs @ Some(_) => (ListenerAccess::All, inputs),
        None if address.ip().to_canonical().is_loopback() => (ListenerAccess::All, None),
        None => (ListenerAccess::ProxiesOnly, None),
    }
}

fn http_services(
    options: &ServerOptions,
    identity: Option<&HttpsIdentity>,
    endpoint: &Arc<UpdateEndpoint>,
) -> Result<HttpServices, String> {
    let signer = options.echo_key.as_ref().map(EchoSigner::parse).transpose();
    let signer = signer.map_err(|error| format!("`echo_key` {error}"))?;
    let connect_back = options.connects_back.then(|| ConnectBackService::new(signer.as_ref())).transpose();
    let connect_back = connect_back.map_err(|error| format!("`connect_back` {error}"))?;
    Ok(HttpServices {
        echo: EchoService { trusted_proxies: options.trusted_proxies.clone(), signer, connect_back },
        update: Some(Arc::clone(endpoint) as Arc<dyn HttpService>),
        challenge_lookup: identity.and_then(HttpsIdentity::challenge_lookup),
    })
}

fn writer_inputs(
    name_server: Option<&NameServerService>,
    database: Option<&Arc<Database>>,
    endpoint_settings: &UpdateEndpointSettings,
    audit_log: &Weak<AuditLog>,
) -> ZoneWriterInputs {
    ZoneWriterInputs {
        name_server: name_server.map(|service| Arc::clone(&service.server)),
        database: database.cloned(),
        permissions: UpdatePermissions::of(&endpoint_settings.accounts),
        audit_log: Weak::clone(audit_log),
    }
}

/// Keeps the connection if its settings are unchanged.
fn open_database(
    options: &ServerOptions,
    current: Option<&Arc<Database>>,
    event_sink: &ServerEventSink,
) -> Result<Option<Arc<Database>>, String> {
    let Some(url) = &options.database else { return Ok(None) };
    let own_names = options.own_names();
    if let Some(current) = current.filter(|current| current.matches(url, &own_names)) {
        return Ok(Some(Arc::clone(current)));
    }
    let opened = Database::new(url, options.network.clone(), own_names, Arc::clone(event_sink));
    opened.map(Arc::new).map(Some).map_err(|error| format!("`database`: {error}"))
}

fn health_inputs(
    (writer, database): (&Arc<dyn ZoneWriter>, Option<&Arc<Database>>),
    counters: &Arc<UpdateCounters>,
    name_server: Option<&NameServerService>,
    identity: Option<&HttpsIdentity>,
) -> HealthInputs {
    HealthInputs {
        writer: Arc::clone(writer),
        database: database.cloned(),
        counters: Arc::clone(counters),
        name_server: name_server.map(NameServerService::stats_fn),
        certificate: identity.and_then(HttpsIdentity::certificate_status),
    }
}

fn open_audit_log(
    directory: &Path,
    counters: &Arc<UpdateCounters>,
    event_sink: &ServerEventSink,
) -> Result<Arc<AuditLog>, String> {
    dynflare_net::atomic_file::make_directory(directory)
        .map_err(|error| format!("cannot create the directory {}\n  cause: {error}", directory.display()))?;
    let event_sink = Arc::clone(event_sink);
    let log =
        AuditLog::open(directory, Arc::clone(counters), move |text| event_sink(ServerEvent::Problem(text)));
    log.map(Arc::new).map_err(|error| format!("cannot open the audit log\n  cause: {error}"))
}

fn no_random_numbers(error: &dyn std::fmt::Display) -> String {
    format!("the system provides no random numbers: {error}")
}
