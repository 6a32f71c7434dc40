//! `[discovery]`: platforms whose apps request names, such as Docker, and the domains in which they
//! may do so.
//!
//! An app can only request a name in a domain of the list, and never one of the configured records.
//! Its record is created like one that is written as a name: [`DiscoveryDomain`] contains an
//! example that was checked with the configuration, and
//! [`Settings::set_apps`](crate::Settings::set_apps) replaces its name.

mod nginx_folder;

pub use nginx_folder::NginxFolder;

use crate::installed::cluster::{ClusterSettings, SERVICE_ACCOUNT, cluster};
use crate::keys::key::{self, declare_keys};
use crate::keys::layers::Layers;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::names;
use crate::values::origin::{ConfigInput, ConfigLocation};
use crate::values::relative_path::{beside_config, expand_home};
use crate::values::table::ConfigTable;
use crate::values::value::{LocatedValue, TableEntry};
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::desired::app_rules::AppRules;
use dynflare_core::name::DomainName;
use dynflare_net::connection::base_url::{BaseUrl, BaseUrlError};
use dynflare_net::http::streamed_response::ServerAddress;
use dynflare_net::resource::Resource;
use dynflare_provider::registry::{self, ProviderInfo};
use itertools::Itertools as _;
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
        description:
            "URL of Caddy's admin API, such as `http://127.0.0.1:2019`: the hostnames of its sites \
             get records",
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
        description:
            "domains in which apps may have records, such as `example.org`; if you have several \
             accounts, write `ACCOUNT:example.org`, and list a domain once for each account that \
             gets its hostnames; an entry takes the options `source`, `proxied`, `ttl`, `confirm` \
             and `enforce`, as in `example.org?proxied=true`; required",
    }
    exclude: Vec<LocatedValue> {
        parse: LocatedValue::items,
        description:
            "hostnames that get no record even if an app uses them, such as `admin.example.org`; \
             `*.vpn.example.org` stands for all subdomains of `vpn.example.org`, and \
             `ACCOUNT:admin.example.org` only applies to one account",
    }
    grace: Duration {
        parse: |value| value.duration(Duration::ZERO..=Duration::from_hours(7 * 24)),
        default: "10m",
        description:
            "how long an app must be stopped before its record is deleted, up to 7d (default: \
             `{default}`); records that existed before are kept",
    }
    kubernetes: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: Ingresses, routes of the Gateway API and annotated Services of the \
                      cluster in which Dynflare runs get records",
    }
    nginx: Vec<PathBuf> {
        parse: |value| parse_folder(value, reader.environment),
        description:
            "folder with the configuration of nginx, such as `/etc/nginx`, `data/nginx` of Nginx \
             Proxy Manager, or `config/nginx` of SWAG: the hostnames in `server_name` get records",
    }
    take_over: bool {
        parse: LocatedValue::boolean,
        description:
            "whether apps may take over hostnames that already exist: by default, only if the \
             record already has the app's IP address; `true`: also if the hostname or a wildcard \
             points elsewhere; `false`: never",
    }
    traefik: Vec<PlatformSettings> {
        parse: |value| parse_platform(value, PlatformSettings::Traefik),
        description:
            "URL of Traefik's API, such as `http://127.0.0.1:8080`: the hostnames of its routers \
             get records",
    }
}

/// The table `[discovery]`.
#[derive(Clone, Debug)]
pub struct DiscoverySettings {
    /// The platforms that report apps.
    pub platforms: Vec<PlatformSettings>,
    /// The domains in which apps may request names, once for each of their accounts.
    pub(super) domains: Vec<DiscoveryDomain>,
    /// The names that get no records.
    pub(super) excluded: Vec<ExcludedName>,
    /// Whether apps may take names that lead elsewhere.
    pub takeover: TakeoverPolicy,
    /// The settings that all apps share.
    pub(super) app_rules: AppRules,
    /// How long an app must have stopped before its record is deleted.
    pub grace: Duration,
}

/// A platform that reports apps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlatformSettings {
    /// Caddy's admin API.
    Caddy(ServerAddress),
    /// The API of Docker, which Podman has as well.
    Docker(ServerAddress),
    /// The API server of the cluster in which this process runs, or why it cannot be used.
    Kubernetes(Result<ClusterSettings, String>),
    /// The configuration files of nginx.
    Nginx(NginxFolder),
    /// Traefik's API.
    Traefik(ServerAddress),
}

impl PlatformSettings {
    /// The identifier of the platform for the saved state. It contains the address, because another
    /// server has other apps.
    pub fn id(&self) -> String {
        match self {
            Self::Caddy(server) => format!("caddy {server}"),
            Self::Docker(server) => format!("docker {server}"),
            Self::Kubernetes(_) => "kubernetes".to_owned(),
            Self::Nginx(folder) => format!("nginx {}", folder.path.display()),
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
            Self::Nginx(folder) => folder.readable_paths().map(Resource::File).collect(),
        }
    }
}

/// An entry of `domains`: a domain in which apps may request names, at one account.
#[derive(Clone, Debug)]
pub(super) struct DiscoveryDomain {
    pub(super) name: DomainName,
    pub(super) account: String,
    /// The provider of the account, if it is known.
    pub(super) provider: Option<&'static ProviderInfo>,
    /// The records of an example name, one for each type. There is at least one.
    pub(super) examples: Vec<RecordSettings>,
    /// Whether records can and may be deleted.
    pub(super) can_delete: bool,
}

/// An entry of `exclude`.
#[derive(Clone, Debug)]
pub(super) struct ExcludedName {
    /// `None` stands for all accounts.
    pub(super) account: Option<String>,
    /// A wildcard stands for all names below its parent.
    pub(super) name: DomainName,
}

impl ExcludedName {
    fn covers(&self, name: &DomainName) -> bool {
        match self.name.parent().filter(|_| self.name.is_wildcard()) {
            Some(parent) => name.is_within(&parent) && *name != parent,
            None => *name == self.name,
        }
    }
}

/// The first label of the example name in each domain.
pub(super) const EXAMPLE_LABEL: &str = "service";

impl DiscoverySettings {
    /// Parses a name as written by a user. `None` if it is outside of the domains.
    pub fn parse_name(&self, text: &str) -> Result<Option<DomainName>, String> {
        let name = names::parse_absolute(text)?;
        Ok(self.has_domain_of(&name).then_some(name))
    }

    /// Whether `exclude` contains a name for all accounts.
    pub fn is_excluded(&self, name: &DomainName) -> bool {
        self.excluded.iter().any(|excluded| excluded.account.is_none() && excluded.covers(name))
    }

    /// Whether `exclude` contains a name for this account in particular.
    pub fn is_excluded_at(&self, account: &str, name: &DomainName) -> bool {
        let applies = |excluded: &ExcludedName| excluded.account.as_deref() == Some(account);
        self.excluded.iter().any(|excluded| applies(excluded) && excluded.covers(name))
    }

    /// The domains, for messages.
    pub fn domain_names(&self) -> Vec<&str> {
        self.domains.iter().map(|domain| domain.name.as_str()).unique().collect()
    }

    /// The account of each entry of `domains`.
    pub fn account_names(&self) -> impl Iterator<Item = &str> {
        self.domains.iter().map(|domain| domain.account.as_str())
    }

    /// The accounts that get a name, and whether its records can and may be deleted there.
    pub fn accounts_for(&self, name: &DomainName) -> Vec<(&str, bool)> {
        let mut entries = self.entries_for(name);
        entries.retain(|entry| !self.is_excluded_at(&entry.account, name));
        entries.iter().map(|entry| (entry.account.as_str(), entry.can_delete)).collect()
    }

    /// Whether an account in `domains` is a local DNS server such as Pi-hole.
    pub fn is_local_account(&self, account: &str) -> bool {
        let mut entries = self.domains.iter().filter(|entry| entry.account == account);
        entries.any(|entry| entry.provider.is_some_and(ProviderInfo::is_resolver))
    }

    /// Whether `exclude` keeps a name out of all public DNS providers of its domain.
    pub fn is_excluded_from_public_dns(&self, name: &DomainName) -> bool {
        let mut public = self.entries_for(name);
        public.retain(|entry| !self.is_local_account(&entry.account));

        let is_excluded_at_each =
            public.iter().all(|entry| self.is_excluded_at(&entry.account, name));
        self.is_excluded(name) || (!public.is_empty() && is_excluded_at_each)
    }

    /// Whether the user has taken this account out of the entries for a name, or has excluded the
    /// name there. An account that `is_known` no longer may also have been renamed; its provider
    /// then still has an entry.
    pub fn has_dropped_account(&self, account: &str, is_known: bool, name: &DomainName) -> bool {
        if self.is_excluded_at(account, name) {
            return true;
        }

        let entries = self.entries_for(name);
        let has_entry = entries.iter().any(|entry| [account, ""].contains(&&*entry.account));
        let has_provider =
            |id| entries.iter().any(|entry| entry.provider.is_none_or(|info| info.id == id));

        !has_entry
            && (is_known || registry::find(account).is_some_and(|info| !has_provider(info.id)))
    }

    /// Whether a name is in one of the domains.
    pub fn has_domain_of(&self, name: &DomainName) -> bool {
        self.domains.iter().any(|domain| name.is_within(&domain.name))
    }

    /// The entries with the longest domain that contains a name.
    pub(super) fn entries_for(&self, name: &DomainName) -> Vec<&DiscoveryDomain> {
        let longest = name.longest_zone(self.domains.iter().map(|domain| &domain.name));
        self.domains.iter().filter(|domain| Some(&domain.name) == longest).collect()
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
    /// The platforms that are turned on. `domains` are those of the valid entries.
    pub(super) fn platforms(
        &self,
        domains: &[DomainName],
        environment: &Environment,
    ) -> Vec<PlatformSettings> {
        let mut platforms = Vec::new();
        for servers in [&self.caddy, &self.docker, &self.traefik].into_iter().flatten() {
            platforms.extend_from_slice(servers);
        }
        if self.kubernetes.value {
            platforms.push(PlatformSettings::Kubernetes(cluster(environment)));
        }
        for path in self.nginx.iter().flatten() {
            let folder = NginxFolder { path: path.clone(), domains: domains.to_vec() };
            platforms.push(PlatformSettings::Nginx(folder));
        }
        platforms
    }
}

/// Parses the folder of a platform. `false` results in none.
fn parse_folder(
    value: &LocatedValue,
    environment: &Environment,
) -> Result<Vec<PathBuf>, Diagnostic> {
    let hint = "write the path of the folder, such as `/etc/nginx`";
    match value.boolean() {
        Ok(false) => return Ok(Vec::new()),
        Ok(true) => return Err(value.error("Dynflare does not guess the folder").with_hint(hint)),
        Err(_) => {}
    }

    let text = value.trimmed_text()?;
    let is_path = !text.is_empty() && !text.contains("://");
    let Some(path) = expand_home(text, environment).filter(|_| is_path) else {
        return Err(value.error("this is not the path of a folder").with_hint(hint));
    };

    // The path is part of the saved state, so it must not depend on how Dynflare was started.
    let path = beside_config(path, &value.location);
    Ok(vec![std::path::absolute(&path).unwrap_or(path).components().collect()])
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
