//! The name server in `dynflare serve`: its zones, keys and sockets.
//!
//! New options do not interrupt it: zones and keys change in the open store, and a new listener
//! continues with the existing sockets and the requests that wait in them.

use crate::options::{LocalZoneOptions, ServerOptions};
use crate::sockets::{InheritedSockets, listen_error};
use crate::start_error::ServerStartError;
use arc_swap::ArcSwap;
use dynflare_authoritative_dns::net::{
    self, DnsCounters, DnsListener, DnsListenerSettings, ResponseRateLimits, SecondaryServer,
    Sockets, TcpLimits,
};
use dynflare_authoritative_dns::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServer, NameServerSettings, NameServerSetupError,
    ServedZoneInfo, ServedZoneSettings, StorageLocation, TransferPermission, TsigHmacKey,
};
use dynflare_core::address::{Family, Prefix};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_server_settings::{DnsKey, DnsKeyOptions, NamePattern};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

/// The TTL of the records of the server itself, in seconds.
const HOST_TTL: u32 = 3600;

/// The current name server. New options can replace it. Cheap to clone.
pub type CurrentNameServer = Arc<ArcSwap<NameServer>>;

/// The running name server.
pub(crate) struct RunningNameServer {
    pub(crate) server: CurrentNameServer,
    /// Replaced if the name server listens on other addresses.
    pub(crate) listener: Arc<DnsListener>,
    /// Handles of its sockets, for a listener that replaces it.
    sockets: Vec<(SocketAddr, Sockets)>,
    settings: NameServerSettings,
}

/// The numbers of the name server for the metrics.
pub(crate) struct NameServerStats {
    pub(crate) zones: Vec<ServedZoneInfo>,
    pub(crate) counters: DnsCounters,
}

/// Returns the current numbers.
pub(crate) type NameServerStatsFn = Arc<dyn Fn() -> NameServerStats + Send + Sync>;

impl RunningNameServer {
    /// Starts the name server, if one is configured.
    pub(crate) fn open(
        options: &ServerOptions,
        inherited: &mut InheritedSockets,
    ) -> Result<Option<Self>, ServerStartError> {
        if options.dns.is_empty() {
            return Ok(None);
        }
        let settings = name_server_settings(options)?;
        let sockets = sockets(options, &[], inherited)?;
        let server = open(&settings)?;
        let listener = Arc::new(start(server.clone(), &sockets, options)?);
        Ok(Some(Self {
            server: Arc::new(ArcSwap::from_pointee(server)),
            listener,
            sockets,
            settings,
        }))
    }

    /// Applies other options without interrupting the service. After an error, the previous server
    /// continues.
    pub(crate) async fn reconfigure(
        &mut self,
        options: &ServerOptions,
        inherited: &mut InheritedSockets,
    ) -> Result<(), ServerStartError> {
        let mut settings = name_server_settings(options)?;
        if settings.store == StorageLocation::Memory {
            // The file stays open without zones, too.
            settings.store.clone_from(&self.settings.store);
        }
        // Sockets come first, because opening them is the most likely step to fail.
        let sockets = sockets(options, &self.sockets, inherited)?;
        if settings.store != self.settings.store {
            // The zones move to another file.
            self.server.store(Arc::new(open(&settings)?));
        } else if settings != self.settings {
            let result = self
                .server
                .load_full()
                .reconfigure(settings.zones.clone(), settings.keys.clone())
                .await;
            result.map_err(|error| {
                ServerStartError::with_cause("cannot change the name server", error)
            })?;
        }
        self.settings = settings;
        let server = NameServer::clone(&self.server.load());
        if sockets
            .iter()
            .map(|(address, _)| address)
            .eq(self.sockets.iter().map(|(address, _)| address))
        {
            self.listener.replace_name_server(server, listener_settings(options));
        } else {
            self.listener = Arc::new(start(server, &sockets, options)?);
            self.sockets = sockets;
        }
        Ok(())
    }

    /// The zones and the counters, for the metrics.
    pub(crate) fn stats_fn(&self) -> NameServerStatsFn {
        let server = self.server.clone();
        let listener = Arc::downgrade(&self.listener);
        Arc::new(move || {
            let counters = listener.upgrade().map_or_default(|listener| listener.counters());
            NameServerStats { zones: server.load().zones(), counters }
        })
    }
}

fn name_server_settings(options: &ServerOptions) -> Result<NameServerSettings, ServerStartError> {
    let store = match &options.directory {
        _ if options.local_zones.is_empty() => StorageLocation::Memory,
        Some(directory) => StorageLocation::File(directory.join("zones.db")),
        None => {
            return Err(ServerStartError::with_hint(
                "there is no directory for the zones",
                "set `state_dir`",
            ));
        }
    };
    let zones = options
        .local_zones
        .iter()
        .map(|zone| served_zone(options, zone))
        .chain(whoami_zone(options));
    let own_names = options.own_names();
    let keys = options.keys.values().map(|key| key_settings(key, &own_names));
    Ok(NameServerSettings { zones: zones.collect(), keys: keys.collect(), store })
}

fn open(settings: &NameServerSettings) -> Result<NameServer, ServerStartError> {
    if let StorageLocation::File(file) = &settings.store {
        let folder = file.parent().unwrap_or(Path::new("."));
        dynflare_net::files::atomic_file::make_directory(folder).map_err(|error| {
            ServerStartError::with_cause(
                format!("cannot create the directory {}", folder.display()),
                error,
            )
        })?;
    }
    NameServer::open(settings.clone()).map_err(|error| ServerStartError {
        is_temporary: !matches!(error, NameServerSetupError::InvalidStore { .. }),
        ..ServerStartError::with_cause("cannot open the name server", error)
    })
}

fn served_zone(options: &ServerOptions, zone: &LocalZoneOptions) -> ServedZoneSettings {
    let primary = zone.servers.first().unwrap_or(&zone.name).clone();
    let mut served = ServedZoneSettings::new(zone.name.clone(), primary);
    served.servers.clone_from(&zone.servers);
    served.fixed = zone.own_hosts.iter().flat_map(|host| host_addresses(options, host)).collect();
    let transfer_keys = options.keys.values().filter(|key| key.transfer);
    served.transfer.extend(
        transfer_keys.map(|key| TransferPermission { key: Some(key.key.name.clone()), from: None }),
    );
    for secondary in options.secondaries.values().filter(|secondary| secondary.key.is_none()) {
        let address = secondary.address.ip().to_canonical();
        let from = Prefix::covering(address, Family::of(address).bits()).ok();
        served.transfer.push(TransferPermission { key: None, from });
    }
    served
}

/// The address records of a host name of this server. An empty record set deletes the addresses of
/// an earlier configuration.
fn host_addresses(options: &ServerOptions, host: &DomainName) -> [RrSet; 2] {
    Family::BOTH.map(|family| {
        let of_family = |address: &&IpAddr| Family::of(**address) == family;
        let values = options.addresses.iter().filter(of_family).map(ToString::to_string).collect();
        let key = RrSetKey { name: host.clone(), rtype: RecordType::from(family) };
        RrSet { key, ttl: Some(HOST_TTL), values }
    })
}

/// The zone that contains only the `whoami` name. Because it is a zone of its own, the secondaries
/// of the zone around it delegate it to this server. Only this server can answer with the address
/// of the client.
fn whoami_zone(options: &ServerOptions) -> Option<ServedZoneSettings> {
    let name = options.whoami.as_ref()?;
    if options.local_zones.iter().any(|zone| zone.name == *name) {
        return None;
    }
    let parent = name.longest_zone(options.local_zones.iter().map(|zone| &zone.name));
    let parent = options.local_zones.iter().find(|zone| Some(&zone.name) == parent);
    let parent_server = parent.and_then(|zone| zone.servers.first().cloned());
    let server = parent_server
        .or_else(|| options.name.clone().filter(|server| server != name))
        .or_else(|| DomainName::parse_in("ns", name).ok())?;
    let mut zone = ServedZoneSettings::new(name.clone(), server.clone());
    // Empty answers cannot be cached, because the next client may use the other address family.
    zone.soa.minimum = 0;
    if server.is_within(name) {
        zone.fixed.extend(host_addresses(options, &server));
    }
    Some(zone)
}

fn key_settings(key: &DnsKeyOptions, own_names: &[DomainName]) -> KeySettings {
    let types: Vec<u16> = key.types.iter().map(|rtype| rtype.code()).collect();
    let grants = key.names.iter().map(|pattern| DnsUpdateGrant {
        names: match pattern {
            NamePattern::Exact(name) | NamePattern::Device(name, _) => {
                NameMatcher::Exactly(name.clone())
            }
            NamePattern::Subdomains(name) => {
                NameMatcher::Below { above: name.clone(), except: own_names.to_vec() }
            }
        },
        types: (!types.is_empty()).then(|| types.clone()),
    });
    KeySettings { key: hmac_key(&key.key), grants: grants.collect() }
}

fn listener_settings(options: &ServerOptions) -> DnsListenerSettings {
    let per_question = options.limits.dns_responses_per_second;
    let rate = Some(ResponseRateLimits { per_question, ..ResponseRateLimits::default() });
    let zones: Vec<DomainName> = options.local_zones.iter().map(|zone| zone.name.clone()).collect();
    let secondaries = options.secondaries.values().map(|secondary| SecondaryServer {
        address: secondary.address,
        zones: zones.clone(),
        key: secondary
            .key
            .as_ref()
            .and_then(|name| options.keys.get(name))
            .map(|key| hmac_key(&key.key)),
    });
    DnsListenerSettings { rate, whoami: options.whoami.clone(), secondaries: secondaries.collect() }
}

/// The sockets for each address: existing ones, those from the service manager, or new ones.
fn sockets(
    options: &ServerOptions,
    existing: &[(SocketAddr, Sockets)],
    inherited: &mut InheritedSockets,
) -> Result<Vec<(SocketAddr, Sockets)>, ServerStartError> {
    let mut result = Vec::new();
    for address in inherited.distinct_addresses(&options.dns) {
        let sockets =
            match existing.iter().find(|(existing_address, _)| *existing_address == address) {
                Some((_, sockets)) => {
                    duplicate([sockets]).map_err(|error| listen_error(address, &error))?
                }
                None => open_sockets(address, inherited)?,
            };
        result.push((address, sockets));
    }
    Ok(result)
}

fn open_sockets(
    address: SocketAddr,
    inherited: &mut InheritedSockets,
) -> Result<Sockets, ServerStartError> {
    let describe = |error: io::Error| listen_error(address, &error);
    let udp = inherited.inherit_udp(address).map_err(describe)?;
    match (udp.is_empty(), inherited.inherit_tcp(address)) {
        (true, None) => net::bind(address).map_err(describe),
        (false, Some(tcp)) => Ok(Sockets { udp, tcp: vec![tcp.map_err(describe)?] }),
        (true, Some(_)) | (false, None) => Err(ServerStartError::with_hint(
            format!(
                "the service manager provides a socket for {address} over only one of UDP and TCP"
            ),
            "the socket unit needs both ListenStream= and ListenDatagram=",
        )),
    }
}

/// Duplicates the handles of the sockets. The first server that reads from them gets the waiting
/// requests.
fn duplicate<'s>(all: impl IntoIterator<Item = &'s Sockets>) -> io::Result<Sockets> {
    let mut copy = Sockets::default();
    for sockets in all {
        for socket in &sockets.udp {
            copy.udp.push(socket.try_clone()?);
        }
        for listener in &sockets.tcp {
            copy.tcp.push(listener.try_clone()?);
        }
    }

    Ok(copy)
}

fn start(
    server: NameServer,
    sockets: &[(SocketAddr, Sockets)],
    options: &ServerOptions,
) -> Result<DnsListener, ServerStartError> {
    duplicate(sockets.iter().map(|(_, sockets)| sockets))
        .and_then(|all| {
            DnsListener::start(server, all, TcpLimits::default(), listener_settings(options))
        })
        .map_err(|error| ServerStartError::with_cause("cannot start the name server", error))
}

fn hmac_key(key: &DnsKey) -> TsigHmacKey {
    TsigHmacKey::new(key.name.clone(), key.algorithm, &key.secret)
        .expect("invariant: a secret is not empty")
}
