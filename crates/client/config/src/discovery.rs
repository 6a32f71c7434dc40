//! `[discovery]`: platforms whose services request names, such as Docker, and the domains in which
//! they may do so.
//!
//! A service can only request a name in a domain of the list, and never one of the configured
//! records. Its record is created like one that is written as a name: [`DiscoveryDomain`] contains
//! an example that was checked with the configuration, and
//! [`Settings::set_services`](crate::Settings::set_services) replaces its name.

use crate::cluster::{ClusterSettings, SERVICE_ACCOUNT, cluster};
use crate::diagnostic::Diagnostic;
use crate::environment::Environment;
use crate::key::{self, declare_keys};
use crate::layers::Layers;
use crate::names;
use crate::origin::{ConfigInput, ConfigLocation};
use crate::record::RecordSettings;
use crate::table::ConfigTable;
use crate::value::{LocatedValue, TableEntry};
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::name::DomainName;
use dynflare_net::base_url::{BaseUrl, BaseUrlError};
use dynflare_net::resource::Resource;
use dynflare_net::streamed_response::ServerAddress;
use dynflare_provider::registry::ProviderInfo;
use std::path::{Path, PathBuf};
use std::time::Duration;

declare_keys! {
    /// The keys of `[discovery]`. Each is also an environment variable, such as
    /// `DYNFLARE_DISCOVERY_DOCKER`.
    pub const DISCOVERY_KEYS;
    pub(super) struct DiscoveryValues;
    fn read(table, reader);

    caddy: Vec<PlatformSettings> {
        parse: |value| parse_platform(value, PlatformSettings::Caddy),
        description: "URL of Caddy's admin API, such as `http://127.0.0.1:2019`: the hosts of its \
                      sites get records",
    }
    docker: Vec<PlatformSettings> {
        parse: |value| match value.boolean() {
            Ok(true) => Ok(
                vec![PlatformSettings::Docker(docker_server(reader.environment, value)?)]
            ),
            Ok(false) | Err(_) => parse_platform(value, PlatformSettings::Docker),
        },
        description: "`true`, or the URL of the API, such as `http://socket-proxy:2375`: \
                      containers of Docker or Podman with the label `dynflare.name` get records",
    }
    domains: Vec<LocatedValue> {
        parse: LocatedValue::items,
        description: "domains in which services may have records, such as `example.org`; if you \
                      have several accounts, write `ACCOUNT:example.org`; required",
    }
    exclude: Vec<LocatedValue> {
        parse: LocatedValue::items,
        description: "names that get no record although a service has them, such as \
                      `admin.example.org`; `*.vpn.example.org` stands for all names below \
                      `vpn.example.org`",
    }
    grace: Duration {
        parse: |value| value.duration(Duration::ZERO..=Duration::from_secs(7 * 24 * 60 * 60)),
        default: "10m",
        description: "how long a service must have stopped before its record is deleted, up to 7d \
                      (default: `{default}`); records that existed before are kept",
    }
    kubernetes: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: Ingresses, routes of the Gateway API and annotated Services of the \
                      cluster in which Dynflare runs get records",
    }
    take_over: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: also update existing records that Dynflare did not create, and names \
                      that a wildcard answers (default: `{default}`)",
    }
    traefik: Vec<PlatformSettings> {
        parse: |value| parse_platform(value, PlatformSettings::Traefik),
        description: "URL of Traefik's API, such as `http://127.0.0.1:8080`: the hosts of its \
                      routers get records",
    }
}

/// The table `[discovery]`.
#[derive(Clone, Debug)]
pub struct DiscoverySettings {
    /// The platforms that report services.
    pub platforms: Vec<PlatformSettings>,
    /// The domains in which services may request names.
    pub(super) domains: Vec<DiscoveryDomain>,
    /// The names that get no records. A wildcard stands for all names below its parent.
    pub(super) excluded: Vec<DomainName>,
    /// Whether services may take names that lead elsewhere.
    pub takeover: TakeoverPolicy,
    /// How long a service must have stopped before its record is deleted, in seconds.
    pub grace: u64,
}

/// A platform that reports services.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlatformSettings {
    /// Caddy's admin API.
    Caddy(ServerAddress),
    /// The API of Docker, which Podman has as well.
    Docker(ServerAddress),
    /// The API server of the cluster in which this process runs, or why it cannot be used.
    Kubernetes(Result<ClusterSettings, String>),
    /// Traefik's API.
    Traefik(ServerAddress),
}

impl PlatformSettings {
    /// The identifier of the platform for the saved state. It contains the address, because another
    /// server has other services.
    pub fn id(&self) -> String {
        match self {
            Self::Caddy(server) => format!("caddy {server}"),
            Self::Docker(server) => format!("docker {server}"),
            Self::Kubernetes(_) => "kubernetes".to_owned(),
            Self::Traefik(server) => format!("traefik {server}"),
        }
    }

    /// Its server, and the files for the connection.
    pub fn resources(&self) -> Vec<Resource> {
        match self {
            Self::Caddy(server) | Self::Docker(server) | Self::Traefik(server) => {
                vec![match server {
                    ServerAddress::Url(url) => Resource::host(url.host()),
                    ServerAddress::Socket(path) => Resource::Socket(path.clone()),
                }]
            }
            Self::Kubernetes(Ok(cluster)) => {
                let host = cluster.server.parse::<BaseUrl>().map(|url| Resource::host(url.host()));
                // The cluster replaces the files in this directory.
                host.into_iter().chain([Resource::File(SERVICE_ACCOUNT.into())]).collect()
            }
            Self::Kubernetes(Err(_)) => Vec::new(),
        }
    }
}

/// A domain in which services may request names.
#[derive(Clone, Debug)]
pub(super) struct DiscoveryDomain {
    pub(super) name: DomainName,
    /// The provider of its account, if it is known.
    pub(super) provider: Option<&'static ProviderInfo>,
    /// The records of an example name, one for each type.
    pub(super) examples: Vec<RecordSettings>,
    /// Whether records can and may be deleted.
    pub(super) can_delete: bool,
}

/// The first label of the example name in each domain.
pub(super) const EXAMPLE_LABEL: &str = "service";

impl DiscoverySettings {
    /// Parses a name as written by a user. `None` if it is outside of the domains.
    pub fn parse_name(&self, text: &str) -> Result<Option<DomainName>, String> {
        let name = names::parse_absolute(text)?;
        Ok(self.domain_of(&name).is_some().then_some(name))
    }

    /// Whether `exclude` contains a name.
    pub fn is_excluded(&self, name: &DomainName) -> bool {
        self.excluded.iter().any(|excluded| {
            if excluded.is_wildcard()
                && let Some(parent) = excluded.parent()
            {
                name.is_within(&parent) && *name != parent
            } else {
                name == excluded
            }
        })
    }

    /// The domains, for messages.
    pub fn domain_names(&self) -> Vec<&str> {
        self.domains.iter().map(|domain| domain.name.as_str()).collect()
    }

    /// Whether the records of a name can and may be deleted.
    pub fn can_delete(&self, name: &DomainName) -> bool {
        self.domain_of(name).is_some_and(|domain| domain.can_delete)
    }

    /// The longest domain that contains a name.
    pub(super) fn domain_of(&self, name: &DomainName) -> Option<&DiscoveryDomain> {
        let domain = name.longest_zone(self.domains.iter().map(|domain| &domain.name))?;
        self.domains.iter().find(|other| other.name == *domain)
    }
}

/// The environment variable of a key.
fn variable(key: &str) -> String {
    key::variable(&format!("discovery_{key}"))
}

/// The environment variables.
pub(super) fn variables() -> impl Iterator<Item = String> {
    DISCOVERY_KEYS.iter().map(|key| variable(key.name))
}

/// Adds the environment variables to the table. They replace the values of the file.
pub(super) fn read_variables(environment: &Environment, layers: &mut Layers) {
    for key in DISCOVERY_KEYS.iter().map(|key| key.name) {
        let variable = variable(key);
        let Some(value) = environment.setting(&variable) else { continue };
        let location = ConfigLocation::of_text(ConfigInput::Variable(variable.into()), value);

        let table = layers.discovery.get_or_insert_with(|| ConfigTable::empty(&location));
        table.entries.retain(|entry| entry.key != key);
        let value = LocatedValue::new_untyped(value, location.clone());
        table.entries.push(TableEntry { key: key.to_owned(), key_location: location, value });
    }
}

impl DiscoveryValues {
    /// The platforms that are turned on.
    pub(super) fn platforms(&self, environment: &Environment) -> Vec<PlatformSettings> {
        let mut platforms = Vec::new();
        for servers in [&self.caddy, &self.docker, &self.traefik].into_iter().flatten() {
            platforms.extend_from_slice(servers);
        }
        if self.kubernetes.value {
            platforms.push(PlatformSettings::Kubernetes(cluster(environment)));
        }
        platforms
    }
}

/// Parses the address of a platform. `false` results in no platform.
fn parse_platform(
    value: &LocatedValue,
    create: fn(ServerAddress) -> PlatformSettings,
) -> Result<Vec<PlatformSettings>, Diagnostic> {
    if value.boolean() == Ok(false) {
        Ok(Vec::new())
    } else {
        Ok(vec![create(parse_address(value)?)])
    }
}

fn parse_address(value: &LocatedValue) -> Result<ServerAddress, Diagnostic> {
    let text = value.trimmed_text()?;
    if text.starts_with('/') {
        return Ok(ServerAddress::Socket(PathBuf::from(text)));
    }
    parse_docker_host(text).map_err(|error| value.error(error))
}

/// Parses a URL in the notation of `DOCKER_HOST`, which uses `tcp://` for HTTP.
fn parse_docker_host(text: &str) -> Result<ServerAddress, BaseUrlError> {
    match text.strip_prefix("tcp://") {
        Some(server) => format!("http://{server}").parse(),
        None => text.parse(),
    }
}

/// The API of Docker on this machine: `DOCKER_HOST`, or the first socket of Docker or Podman that
/// exists. `value` is the setting that requests it.
fn docker_server(
    environment: &Environment,
    value: &LocatedValue,
) -> Result<ServerAddress, Diagnostic> {
    if let Some(host) = environment.setting("DOCKER_HOST") {
        return parse_docker_host(host).map_err(|error| {
            value.error(format!("cannot use `DOCKER_HOST`: {error}")).with_hint(
                "write the URL of the API instead of `true`, such as `unix:///var/run/docker.sock`",
            )
        });
    }

    let docker = Path::new("/var/run/docker.sock");
    let mut sockets = vec![docker.to_owned(), PathBuf::from("/run/podman/podman.sock")];
    if let Some(of_user) = environment.get("XDG_RUNTIME_DIR").map(Path::new) {
        sockets.extend([of_user.join("docker.sock"), of_user.join("podman/podman.sock")]);
    }
    let found = sockets.into_iter().find(|path| path.exists());
    Ok(ServerAddress::Socket(found.unwrap_or_else(|| docker.to_owned())))
}
