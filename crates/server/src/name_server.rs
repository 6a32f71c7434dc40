//! The name server in `dynflare serve`: its zones, keys and sockets.
//!
//! New options do not interrupt it: zones and keys change in the open store, and a new listener continues with
//! the existing sockets and the requests that wait in them.

use crate::options::{DnsKeyOptions, LocalZoneOptions, NamePattern, ServerOptions};
use crate::sockets::{InheritedSockets, listen_error};
use crate::start_error::ServerStartError;
use arc_swap::ArcSwap;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_nameserver::net::{
    self, DnsCounters, DnsListener, DnsListenerSettings, ResponseRateLimits, SecondaryServer, Sockets,
    TcpLimits,
};
use dynflare_nameserver::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServer, NameServerSettings, NameServerSetupError,
    ServedZoneInfo, ServedZoneSettings, StorageLocation, TransferPermission,
};
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The TTL of the records of the server itself, in seconds.
const HOST_TTL: u32 = 3600;

/// The current name server. New options can replace it. Cheap to clone.
pub type CurrentNameServer = Arc<ArcSwap<NameServer>>;

/// The name server, if one is configured.
pub(crate) struct NameServerService(Option<Instance>);

struct Instance {
    server: CurrentNameServer,
    /// Replaced if the name server listens on other addresses.
    listener: Arc<DnsListener>,
    /// Handles of its sockets, for a listener that replaces it.
    sockets: Vec<(SocketAddr, Sockets)>,
    contents: NameServerContents,
    /// The file of the zones. Without zones, the store is in memory.
    file: Option<PathBuf>,
}

/// The zones and keys of the name server.
#[derive(Clone, PartialEq, Eq)]
struct NameServerContents {
    zones: Vec<ServedZoneSettings>,
    keys: Vec<KeySettings>,
}

/// The settings of the name server and of its listener.
struct NameServerInputs {
    contents: NameServerContents,
    listener: (DnsListenerSettings, Vec<SecondaryServer>),
    file: Option<PathBuf>,
}

/// The numbers of the name server for the metrics.
pub(crate) struct NameServerStats {
    pub(crate) zones: Vec<ServedZoneInfo>,
    pub(crate) counters: DnsCounters,
}

/// Returns the current numbers.
pub(crate) type NameServerStatsFn = Arc<dyn Fn() -> NameServerStats + Send + Sync>;

impl NameServerService {
    /// Starts the name server, if one is configured.
    pub(crate) fn open(
        options: &ServerOptions,
        inherited: &mut InheritedSockets,
    ) -> Result<Self, ServerStartError> {
        if options.dns.is_empty() {
            return Ok(Self(None));
        }
        let NameServerInputs { contents, listener, file } = name_server_inputs(options)?;
        let sockets = sockets(options, &[], inherited)?;
        let server = open(contents.clone(), file.as_ref())?;
        let listener = Arc::new(start(server.clone(), &sockets, listener)?);
        Ok(Self(Some(Instance {
            server: Arc::new(ArcSwap::from_pointee(server)),
            listener,
            sockets,
            contents,
            file,
        })))
    }

    /// Applies other options without interrupting the service. After an error, the previous server continues.
    pub(crate) async fn reconfigure(
        &mut self,
        options: &ServerOptions,
        inherited: &mut InheritedSockets,
    ) -> Result<(), String> {
        if options.dns.is_empty() {
            self.0 = None;
            return Ok(());
        }
        let Some(instance) = &mut self.0 else {
            *self = Self::open(options, inherited).map_err(|error| error.text)?;
            return Ok(());
        };
        let NameServerInputs { contents, listener, file } = name_server_inputs(options)?;
        // Sockets come first, because opening them is the most likely step to fail.
        let addresses = inherited.distinct_addresses(&options.dns);
        let addresses_changed = !instance.sockets.iter().map(|(address, _)| address).eq(&addresses);
        let new_sockets =
            if addresses_changed { Some(sockets(options, &instance.sockets, inherited)?) } else { None };
        let server = if instance.file == file || file.is_none() {
            let server = NameServer::clone(&instance.server.load());
            if instance.contents != contents {
                let result = server.reconfigure(contents.zones.clone(), contents.keys.clone()).await;
                result.map_err(|error| format!("cannot change the name server\n  cause: {error}"))?;
            }
            server
        } else {
            // The zones move to another file.
            let server = open(contents.clone(), file.as_ref()).map_err(|error| error.text)?;
            instance.server.store(Arc::new(server.clone()));
            instance.file = file;
            server
        };
        instance.contents = contents;
        match new_sockets {
            None => instance.listener.replace_name_server(server, listener.0, listener.1),
            Some(sockets) => {
                instance.listener = Arc::new(start(server, &sockets, listener)?);
                instance.sockets = sockets;
            }
        }
        Ok(())
    }

    /// The name server, for writing and reading records.
    pub(crate) fn current(&self) -> Option<CurrentNameServer> {
        self.0.as_ref().map(|instance| instance.server.clone())
    }

    /// The addresses on which it listens.
    pub(crate) fn listen_addresses(&self) -> Vec<String> {
        let addresses = self.0.iter().flat_map(|instance| instance.listener.addresses());
        addresses.map(ToString::to_string).collect()
    }

    /// The zones and the counters, for the metrics.
    pub(crate) fn stats_fn(&self) -> Option<NameServerStatsFn> {
        let instance = self.0.as_ref()?;
        let (server, listener) = (instance.server.clone(), Arc::downgrade(&instance.listener));
        Some(Arc::new(move || {
            let counters = listener.upgrade().map(|listener| listener.counters()).unwrap_or_default();
            NameServerStats { zones: server.load().zones(), counters }
        }))
    }
}

fn name_server_inputs(options: &ServerOptions) -> Result<NameServerInputs, String> {
    let file = match &options.directory {
        _ if options.local_zones.is_empty() => None,
        Some(directory) => Some(directory.join("zones.db")),
        None => return Err("there is no directory for the zones\n  hint: set `state_dir`".to_owned()),
    };
    let zones = options.local_zones.iter().map(|zone| served_zone(options, zone)).chain(whoami_zone(options));
    let own_names = options.own_names();
    let contents = NameServerContents {
        zones: zones.collect(),
        keys: options.keys.values().map(|key| key_settings(key, &own_names)).collect(),
    };
    Ok(NameServerInputs { contents, listener: (listener_settings(options), secondaries(options)), file })
}

fn open(contents: NameServerContents, file: Option<&PathBuf>) -> Result<NameServer, ServerStartError> {
    let store = match file {
        None => StorageLocation::Memory,
        Some(file) => {
            let folder = file.parent().unwrap_or(Path::new("."));
            dynflare_net::atomic_file::make_directory(folder).map_err(|error| {
                format!("cannot create the directory {}\n  cause: {error}", folder.display())
            })?;
            StorageLocation::File(file.clone())
        }
    };
    let NameServerContents { zones, keys } = contents;
    NameServer::open(NameServerSettings { zones, keys, store }).map_err(|error| ServerStartError {
        text: format!("cannot open the name server\n  cause: {error}"),
        is_temporary: !matches!(error, NameServerSetupError::InvalidStore { .. }),
    })
}

fn served_zone(options: &ServerOptions, zone: &LocalZoneOptions) -> ServedZoneSettings {
    let primary = zone.servers.first().unwrap_or(&zone.name).clone();
    let mut served = ServedZoneSettings::new(zone.name.clone(), primary);
    served.servers.clone_from(&zone.servers);
    served.fixed = zone.own_hosts.iter().flat_map(|host| host_addresses(options, host)).collect();
    let transfer_keys = options.keys.values().filter(|key| key.transfer);
    served.transfer.extend(
        transfer_keys.map(|key| TransferPermission { key: Some(key.key.name().clone()), from: None }),
    );
    for secondary in options.secondaries.values().filter(|secondary| secondary.key.is_none()) {
        let address = secondary.address.ip().to_canonical();
        let from = Prefix::covering(address, Family::of(address).bits()).ok();
        served.transfer.push(TransferPermission { key: None, from });
    }
    served
}

/// The address records of a host name of this server. An empty record set deletes the addresses of an earlier
/// configuration.
fn host_addresses(options: &ServerOptions, host: &DomainName) -> [RrSet; 2] {
    Family::BOTH.map(|family| {
        let of_family = |address: &&IpAddr| Family::of(**address) == family;
        let values = options.addresses.iter().filter(of_family).map(ToString::to_string).collect();
        let key = RrSetKey { name: host.clone(), rtype: RecordType::from(family) };
        RrSet { key, ttl: Some(HOST_TTL), values }
    })
}

/// The zone that contains only the `whoami` name. Because it is a zone of its own, the secondaries of the zone around
/// it delegate it to this server. Only this server can answer with the address of the client.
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
            NamePattern::Exact(name) | NamePattern::Device(name, _) => NameMatcher::Exactly(name.clone()),
            NamePattern::Subdomains(name) => {
                NameMatcher::Below { above: name.clone(), except: own_names.to_vec() }
            }
        },
        types: (!types.is_empty()).then(|| types.clone()),
    });
    KeySettings { key: key.key.clone(), grants: grants.collect() }
}

fn listener_settings(options: &ServerOptions) -> DnsListenerSettings {
    let rate = ResponseRateLimits {
        per_question: options.limits.dns_responses_per_second,
        ..ResponseRateLimits::default()
    };
    DnsListenerSettings { rate: Some(rate), whoami: options.whoami.iter().cloned().collect() }
}

fn secondaries(options: &ServerOptions) -> Vec<SecondaryServer> {
    let zones: Vec<DomainName> = options.local_zones.iter().map(|zone| zone.name.clone()).collect();
    let servers = options.secondaries.values().map(|secondary| SecondaryServer {
        address: secondary.address,
        zones: zones.clone(),
        key: secondary.key.as_ref().and_then(|name| options.keys.get(name)).map(|key| key.key.clone()),
    });
    servers.collect()
}

/// The sockets for each address: existing ones, those from the service manager, or new ones.
fn sockets(
    options: &ServerOptions,
    existing: &[(SocketAddr, Sockets)],
    inherited: &mut InheritedSockets,
) -> Result<Vec<(SocketAddr, Sockets)>, String> {
    let addresses = inherited.distinct_addresses(&options.dns);
    let mut result = Vec::with_capacity(addresses.len());
    for address in &addresses {
        let sockets = match existing.iter().find(|(existing_address, _)| existing_address == address) {
            Some((_, sockets)) => clone_sockets(sockets).map_err(|error| listen_error(*address, &error))?,
            None => open_sockets(*address, inherited)?,
        };
        result.push((*address, sockets));
    }
    Ok(result)
}

fn open_sockets(address: SocketAddr, inherited: &mut InheritedSockets) -> Result<Sockets, String> {
    let describe = |error: io::Error| listen_error(address, &error);
    let (udp, tcp) = (inherited.inherit_udp(address).map_err(describe)?, inherited.inherit_tcp(address));
    if udp.is_empty() && tcp.is_none() {
        return net::bind(&[address]).map_err(describe);
    }
    if udp.is_empty() || tcp.is_none() {
        return Err(format!(
            "the service manager provides a socket for {address} over only one of UDP and TCP\n  hint: the socket unit needs both \
             ListenStream= and ListenDatagram="
        ));
    }
    Ok(Sockets { udp, tcp: tcp.transpose().map_err(describe)?.into_iter().collect() })
}

/// Duplicates the handles of the sockets. The first server that reads from them gets the waiting requests.
fn clone_sockets(sockets: &Sockets) -> io::Result<Sockets> {
    Ok(Sockets {
        udp: sockets.udp.iter().map(UdpSocket::try_clone).collect::<io::Result<_>>()?,
        tcp: sockets.tcp.iter().map(TcpListener::try_clone).collect::<io::Result<_>>()?,
    })
}

fn start(
    server: NameServer,
    sockets: &[(SocketAddr, Sockets)],
    settings: (DnsListenerSettings, Vec<SecondaryServer>),
) -> Result<DnsListener, String> {
    let start_error = |error: io::Error| format!("cannot start the name server\n  cause: {error}");
    let mut all_sockets = Sockets::default();
    for (_, sockets) in sockets {
        let Sockets { udp, tcp } = clone_sockets(sockets).map_err(start_error)?;
        all_sockets.udp.extend(udp);
        all_sockets.tcp.extend(tcp);
    }
    DnsListener::start(server, all_sockets, TcpLimits::default(), settings).map_err(start_error)
}
