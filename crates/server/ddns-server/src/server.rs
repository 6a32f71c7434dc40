//! Runs all parts of `dynflare serve`, and applies other options without interrupting the parts
//! that they do not change.

use crate::acme::ManagedCertificate;
use crate::connect_back::ConnectBackHandler;
use crate::database::Database;
use crate::echo::EchoHandler;
use crate::event::{ServerEvent, ServerEventSink};
use crate::handlers::{HttpHandlers, ListenerAccess, RoutingHandler};
use crate::health::{HealthInputs, HealthPages};
use crate::https_identity::{HTTP_PORT, HttpsIdentity, HttpsIdentityInputs};
use crate::name_server::{CurrentNameServer, RunningNameServer};
use crate::options::ServerOptions;
use crate::sockets::{InheritedSockets, listen_error, open_each};
use crate::start_error::ServerStartError;
use crate::stun::StunResponder;
use crate::update::audit::AuditLog;
use crate::update::counters::UpdateCounters;
use crate::update::endpoint::{UpdateEndpoint, UpdateEndpointSettings};
use crate::update::handler::ZoneWriter;
use crate::update::permissions::UpdatePermissions;
use arc_swap::ArcSwap;
use dynflare_net::echo::echo_signature::EchoSigner;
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

/// All parts.
pub struct Server {
    inherited: InheritedSockets,
    event_sink: ServerEventSink,
    writer: Arc<dyn ZoneWriter>,
    audit_log: Weak<AuditLog>,
    endpoint: Arc<UpdateEndpoint>,
    handlers: Arc<ArcSwap<HttpHandlers>>,
    web: BTreeMap<SocketAddr, WebListener>,
    status: BTreeMap<SocketAddr, HttpServer>,
    name_server: Option<RunningNameServer>,
    database: Option<Arc<Database>>,
    identity: Option<Arc<HttpsIdentity>>,
    health: Arc<HealthPages>,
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

/// The parts for new options whose creation can fail. They are not in use yet.
struct NewParts {
    identity: Option<Arc<HttpsIdentity>>,
    database: Option<Arc<Database>>,
    endpoint_settings: UpdateEndpointSettings,
    echo: EchoHandler,
    /// The sockets of the listeners that are missing or must be replaced.
    web: Vec<(SocketAddr, std::net::TcpListener)>,
    status: Vec<(SocketAddr, std::net::TcpListener)>,
    stun: Vec<(SocketAddr, StunResponder)>,
}

/// A web listener, and how clients reach it.
struct WebListener {
    server: HttpServer,
    /// Another handle of the same socket, for a server that replaces this one.
    listener: std::net::TcpListener,
    mode: ListenerMode,
}

/// How clients reach a web listener, and what determines its certificate if it uses TLS.
type ListenerMode = (ListenerAccess, Option<HttpsIdentityInputs>);

impl Server {
    /// Starts all parts. Calls `configure_writer` before it accepts requests. Needs a tokio
    /// runtime.
    pub fn start(
        options: &ServerOptions,
        mut inherited: InheritedSockets,
        event_sink: ServerEventSink,
        writer: Arc<dyn ZoneWriter>,
        configure_writer: impl FnOnce(ZoneWriterInputs),
    ) -> Result<Self, ServerStartError> {
        let name_server = RunningNameServer::open(options, &mut inherited)?;
        let counters = Arc::new(UpdateCounters::default());
        let directory = options.directory.as_deref();
        let audit_log = directory
            .map(|directory| open_audit_log(directory, &counters, &event_sink))
            .transpose()?;
        let weak_audit_log = audit_log.as_ref().map_or_default(Arc::downgrade);
        // `apply` adds the database.
        let settings = options.endpoint_settings(None)?;
        let endpoint = UpdateEndpoint::new(settings, writer.clone(), audit_log, counters.clone());
        let mut server = Self {
            inherited,
            event_sink,
            health: Arc::new(HealthPages::new(Arc::clone(&writer), counters)),
            writer,
            audit_log: weak_audit_log,
            endpoint: Arc::new(endpoint.map_err(no_random_numbers)?.refusing_after_pauses()),
            handlers: Arc::default(),
            web: BTreeMap::new(),
            status: BTreeMap::new(),
            stun: BTreeMap::new(),
            name_server,
            database: None,
            identity: None,
        };
        let parts = server.prepare(options)?;
        let mut problems = server.apply(options, parts, configure_writer);
        problems.pop().map_or(Ok(server), Err)
    }

    /// Messages about sockets from the service manager that are not used.
    pub fn unused_socket_warnings(&self) -> Vec<String> {
        self.inherited.unused()
    }

    /// The addresses of all parts, by kind.
    pub fn listen_addresses(&self) -> Vec<(&'static str, Vec<String>)> {
        let scheme = |web: &WebListener| if web.mode.1.is_some() { "https" } else { "http" };
        let web =
            self.web.values().map(|web| format!("{}://{}", scheme(web), web.server.address()));
        let stun = self.stun.values().flat_map(StunResponder::addresses);
        let status = self.status.values().map(|server| format!("http://{}", server.address()));
        let names = self.name_server.iter().flat_map(|running| running.listener.addresses());
        vec![
            ("web", web.collect()),
            ("names", names.map(ToString::to_string).collect()),
            ("stun", stun.map(ToString::to_string).collect()),
            ("status", status.collect()),
        ]
    }

    /// Applies other options and returns messages about the parts that failed. After an error, the
    /// previous parts continue, and `configure_writer` is not called.
    pub async fn reconfigure(
        &mut self,
        options: &ServerOptions,
        configure_writer: impl FnOnce(ZoneWriterInputs),
    ) -> Result<Vec<ServerStartError>, ServerStartError> {
        // The steps that can fail are first, and they change nothing.
        let parts = self.prepare(options)?;
        match &mut self.name_server {
            Some(running) if !options.dns.is_empty() => {
                running.reconfigure(options, &mut self.inherited).await?;
            }
            other => {
                *other = RunningNameServer::open(options, &mut self.inherited)?;
            }
        }
        let errors = self.apply(options, parts, configure_writer);

        // The user may have corrected the delegation or the zone, too.
        if let Some(certificate) =
            self.identity.as_ref().and_then(|identity| identity.acme.as_ref())
        {
            certificate.retry_now();
        }
        Ok(errors)
    }

    /// Creates the parts for these options without changing a running one. Existing sockets are
    /// duplicated.
    fn prepare(&mut self, options: &ServerOptions) -> Result<NewParts, ServerStartError> {
        let identity = match (HttpsIdentityInputs::of(options), &self.identity) {
            (None, _) => None,
            (Some(inputs), Some(current)) if current.inputs == inputs => Some(Arc::clone(current)),
            (Some(inputs), _) => {
                Some(Arc::new(HttpsIdentity::new(inputs, options, &self.event_sink)?))
            }
        };
        let database = self.open_database(options)?;
        let endpoint_settings =
            options.endpoint_settings(database.clone().map(|database| database as _))?;
        let echo = echo_handler(options)?;
        let inherited = &mut self.inherited;
        let addresses = inherited.distinct_addresses(options.web_addresses());
        let web = open_each(&addresses, options.listen.is_none(), |address| {
            match self.web.get(&address) {
                Some(web) if web.mode == listener_mode(options, address) => Ok(None),
                Some(web) => web.listener.try_clone().map(Some),
                None => inherited.inherit_or_open_tcp(address).map(Some),
            }
        })?;
        let web =
            web.into_iter().filter_map(|(address, listener)| Some((address, listener?))).collect();
        let mut addresses = inherited.distinct_addresses(&options.status);
        addresses.retain(|address| !self.status.contains_key(address));
        let status =
            open_each(&addresses, false, |address| inherited.inherit_or_open_tcp(address))?;
        if !cfg!(unix) && !options.stun.is_empty() {
            return Err("this system does not support the STUN service".to_owned().into());
        }
        let mut addresses = inherited.distinct_addresses(&options.stun);
        addresses.retain(|address| !self.stun.contains_key(address));
        let stun = open_each(&addresses, false, |address| open_stun(address, inherited))?;
        Ok(NewParts { identity, database, endpoint_settings, echo, web, status, stun })
    }

    /// Keeps the connection if its settings are unchanged.
    fn open_database(&self, options: &ServerOptions) -> Result<Option<Arc<Database>>, String> {
        let Some(url) = &options.database else { return Ok(None) };
        let own_names = options.own_names();
        if self.database.as_ref().is_some_and(|current| current.matches(url, &own_names)) {
            return Ok(self.database.clone());
        }
        let opened =
            Database::new(url, options.network.clone(), own_names, Arc::clone(&self.event_sink));
        opened.map(Arc::new).map(Some).map_err(|error| format!("`database`: {error}"))
    }

    /// Starts to use the new parts. Keeps the unchanged listeners, and stops the others. Returns
    /// messages about the parts that failed.
    fn apply(
        &mut self,
        options: &ServerOptions,
        parts: NewParts,
        configure_writer: impl FnOnce(ZoneWriterInputs),
    ) -> Vec<ServerStartError> {
        self.identity = parts.identity;
        self.database = parts.database;
        configure_writer(ZoneWriterInputs {
            name_server: self.name_server.as_ref().map(|running| Arc::clone(&running.server)),
            database: self.database.clone(),
            permissions: UpdatePermissions::of(&parts.endpoint_settings.accounts),
            audit_log: Weak::clone(&self.audit_log),
        });
        let mut errors = Vec::new();
        errors.extend(
            self.endpoint.reconfigure(parts.endpoint_settings).err().map(no_random_numbers),
        );
        let acme = self.identity.as_ref().and_then(|identity| identity.acme.as_ref());
        self.handlers.store(Arc::new(HttpHandlers {
            echo: parts.echo,
            update: Some(Arc::clone(&self.endpoint)),
            challenge_lookup: acme.map(ManagedCertificate::challenge_lookup),
        }));
        self.health.inputs.store(Arc::new(HealthInputs {
            database: self.database.clone(),
            name_server: self.name_server.as_ref().map(RunningNameServer::stats_fn),
            certificate: acme.map(ManagedCertificate::status),
        }));
        for (address, web) in std::mem::take(&mut self.web) {
            if options.web_addresses().contains(&address)
                && web.mode == listener_mode(options, address)
            {
                self.web.insert(address, web);
            } else {
                // Requests in progress are still answered.
                tokio::spawn(web.server.finish(SHUTDOWN_TIMEOUT));
            }
        }
        for (address, listener) in parts.web {
            match self.open_web(options, address, listener) {
                Ok(web) => drop(self.web.insert(address, web)),
                Err(error) => errors.push(listen_error(address, &error)),
            }
        }
        self.status.retain(|address, _| options.status.contains(address));
        for (address, listener) in parts.status {
            match self.health.serve(listener) {
                Ok(server) => drop(self.status.insert(address, server)),
                Err(error) => errors.push(listen_error(address, &error)),
            }
        }
        self.stun.retain(|address, _| options.stun.contains(address));
        self.stun.extend(parts.stun);
        errors
    }

    fn open_web(
        &self,
        options: &ServerOptions,
        address: SocketAddr,
        listener: std::net::TcpListener,
    ) -> io::Result<WebListener> {
        let (access, inputs) = listener_mode(options, address);
        let socket = TcpListener::from_std(listener.try_clone()?)?;
        let identity =
            inputs.as_ref().and(self.identity.as_ref()).map(|https| Arc::clone(&https.identity));
        let limits = HttpServerLimits {
            connections: options.limits.connections as usize,
            per_address: options.limits.connections_per_address as usize,
            ..HttpServerLimits::for_public_listener()
        };
        let handler = Arc::new(RoutingHandler { handlers: Arc::clone(&self.handlers), access });
        let server = HttpServer::start(socket, identity, limits, handler)?;
        Ok(WebListener { server, listener, mode: (access, inputs) })
    }

    /// Stops all parts. Requests in progress are still answered.
    pub async fn stop(self) {
        let servers = self.web.into_values().map(|web| web.server).chain(self.status.into_values());
        let tasks: Vec<_> =
            servers.map(|server| tokio::spawn(server.finish(SHUTDOWN_TIMEOUT))).collect();
        for task in tasks {
            let _ended = task.await;
        }
        self.writer.finish(SHUTDOWN_TIMEOUT).await;
        // Dropping the name server waits for its threads, which may take a moment.
        let _ended = tokio::task::spawn_blocking(move || drop(self.name_server)).await;
    }
}

fn open_stun(address: SocketAddr, inherited: &mut InheritedSockets) -> io::Result<StunResponder> {
    if let Some(listener) = inherited.inherit_tcp(address) {
        StunResponder::start(inherited.inherit_udp(address)?, listener?)
    } else {
        StunResponder::bind(address)
    }
}

fn listener_mode(options: &ServerOptions, address: SocketAddr) -> ListenerMode {
    match HttpsIdentityInputs::of(options) {
        Some(_) if address.port() == HTTP_PORT => (ListenerAccess::RedirectToTls, None),
        inputs @ Some(_) => (ListenerAccess::All, inputs),
        None if address.ip().to_canonical().is_loopback() => (ListenerAccess::All, None),
        None => (ListenerAccess::ProxiesOnly, None),
    }
}

fn echo_handler(options: &ServerOptions) -> Result<EchoHandler, String> {
    let signer = options.echo_key.as_ref().map(EchoSigner::parse).transpose();
    let signer = signer.map_err(|error| format!("`echo_key` {error}"))?;
    let connect_back =
        options.connects_back.then(|| ConnectBackHandler::new(signer.as_ref())).transpose();
    let connect_back = connect_back.map_err(|error| format!("`connect_back` {error}"))?;
    Ok(EchoHandler { trusted_proxies: options.trusted_proxies.clone(), signer, connect_back })
}

fn open_audit_log(
    directory: &Path,
    counters: &Arc<UpdateCounters>,
    event_sink: &ServerEventSink,
) -> Result<Arc<AuditLog>, ServerStartError> {
    dynflare_net::files::atomic_file::make_directory(directory).map_err(|error| {
        ServerStartError::with_cause(
            format!("cannot create the directory {}", directory.display()),
            error,
        )
    })?;
    let event_sink = Arc::clone(event_sink);
    let log = AuditLog::open(directory, Arc::clone(counters), move |text| {
        event_sink(ServerEvent::Problem(text));
    });
    log.map(Arc::new)
        .map_err(|error| ServerStartError::with_cause("cannot open the audit log", error))
}

fn no_random_numbers(error: getrandom::Error) -> ServerStartError {
    format!("the system provides no random numbers: {error}").into()
}
