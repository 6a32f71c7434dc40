//! `[discovery]`: platforms whose services request names, such as Docker, and the domains in which they may do so.
//!
//! A service can only request a name in a domain of the list, and never one of the configured records. Its record is
//! created like one that is written as a name: [`DiscoveryDomain`] contains an example that was checked with the
//! configuration, and [`Settings::set_services`] replaces its name.

use super::cluster::{ClusterSettings, SERVICE_ACCOUNT, cluster};
use super::diagnostic::Diagnostic;
use super::environment::Environment;
use super::key::{self, declare_keys};
use super::layers::{ConfigTable, Layers};
use super::names;
use super::origin::{ConfigInput, ConfigLocation, ConfigText};
use super::provider_support::check_provider_support;
use super::record::{self, RecordSettings};
use super::settings::Settings;
use super::value::LocatedValue;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_core::service_names::{ServiceNames, ServiceNeed, ServiceRequest};
use dynflare_net::base_url::{BaseUrl, BaseUrlError};
use dynflare_net::resource::Resource;
use dynflare_net::streamed_response::ServerAddress;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

#[cfg(test)]
mod tests;

declare_keys! {
    /// The keys of `[discovery]`. Each is also an environment variable, such as `DYNFLARE_DISCOVERY_DOCKER`.
    pub const DISCOVERY_KEYS;
    pub(super) struct DiscoveryValues;
    fn read(table, errors, environment: &Environment);

    caddy: Vec<PlatformSettings> {
        parse: |value| parse_platform(value, PlatformSettings::Caddy),
        description: "URL of Caddy's admin API, such as `http://127.0.0.1:2019`: the hosts of its sites get \
            records",
    }
    docker: Vec<PlatformSettings> {
        parse: |value| match value.boolean() {
            Ok(true) => Ok(vec![PlatformSettings::Docker(docker_server(environment, value)?)]),
            Ok(false) | Err(_) => parse_platform(value, PlatformSettings::Docker),
        },
        description: "`true`, or the URL of the API, such as `http://socket-proxy:2375`: containers of Docker or \
            Podman with the label `dynflare.name` get records",
    }
    domains: Vec<LocatedValue> {
        parse: LocatedValue::items,
        description: "domains in which services may have records, such as `example.org`; if you have several \
            accounts, write `ACCOUNT:example.org`; required",
    }
    exclude: Vec<LocatedValue> {
        parse: LocatedValue::items,
        description: "names that get no record although a service has them, such as `admin.example.org`; \
            `*.vpn.example.org` stands for all names below `vpn.example.org`",
    }
    grace: Duration {
        parse: |value| value.duration(Duration::ZERO..=Duration::from_secs(7 * 24 * 60 * 60)),
        default: "10m",
        description: "how long a service must have stopped before its record is deleted, up to 7d (default: \
            `{default}`); records that existed before are kept",
    }
    kubernetes: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: Ingresses, routes of the Gateway API and annotated Services of the cluster in which \
            Dynflare runs get records",
    }
    take_over: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: also update existing records that Dynflare did not create, and names that a wildcard \
            answers (default: `{default}`)",
    }
    traefik: Vec<PlatformSettings> {
        parse: |value| parse_platform(value, PlatformSettings::Traefik),
        description: "URL of Traefik's API, such as `http://127.0.0.1:8080`: the hosts of its routers get records",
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
    /// The identifier of the platform for the saved state. It contains the address, because another server has other
    /// services.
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
            Self::Caddy(server) | Self::Docker(server) | Self::Traefik(server) => vec![match server {
                ServerAddress::Url(url) => Resource::host(url.host()),
                ServerAddress::Socket(path) => Resource::Socket(path.clone()),
            }],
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
    /// The provider of its account.
    pub(super) provider: &'static str,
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
        self.excluded.iter().any(|excluded| match excluded.parent().filter(|_| excluded.is_wildcard()) {
            Some(parent) => name.is_within(&parent) && *name != parent,
            None => name == excluded,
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
    fn domain_of(&self, name: &DomainName) -> Option<&DiscoveryDomain> {
        let domain = name.longest_zone(self.domains.iter().map(|domain| &domain.name))?;
        self.domains.iter().find(|other| other.name == *domain)
    }
}

impl Settings {
    /// The names of the records in the configuration.
    fn configured_names(&self) -> BTreeSet<&DomainName> {
        let configured = self.all_records().filter(|record| record.service.is_none());
        configured.map(|record| &record.key().name).collect()
    }

    /// Forgets the names that services cannot request any more. The name of a stopped service is also forgotten if it is
    /// configured: its record must stay when it is removed from the configuration.
    pub fn retain_service_names(&self, names: &mut ServiceNames) {
        let platforms = self.discovery.iter().flat_map(|discovery| &discovery.platforms);
        let platforms: Vec<String> = platforms.map(PlatformSettings::id).collect();
        let configured = self.configured_names();
        names.retain(&platforms, |name, is_running| {
            let domain = self.discovery.as_ref().and_then(|discovery| discovery.domain_of(name));
            domain.is_some() && (is_running || !configured.contains(name))
        });
    }

    /// Replaces the records of services. Those of stopped services are paused, because another machine may use their names
    /// now. Returns a message for each invalid option, which is ignored. A name with an invalid `source` gets no record.
    pub fn set_services(&mut self, requests: &BTreeMap<DomainName, ServiceRequest>) -> Vec<String> {
        self.records.retain(|record| record.service.is_none());
        self.paused.retain(|record| record.service.is_none());
        let Some(discovery) = &self.discovery else { return Vec::new() };
        let configured = self.configured_names();
        let (mut records, mut problems) = (Vec::new(), Vec::new());
        for (name, request) in requests.iter().filter(|(name, _)| !configured.contains(name)) {
            let Some(domain) = discovery.domain_of(name) else { continue };
            let (options, of_options) = domain.valid_options(name, request);
            problems.extend(of_options);
            let created = domain.records(name, &ServiceRequest { options, ..request.clone() });
            // Without its source, a name that is meant for a private network would get the public address.
            let created = created.and_then(|mut created| match self.record_sources.assign(&mut created) {
                errors if errors.is_empty() => Ok(created),
                errors => Err(errors),
            });
            match created {
                Ok(created) => records.extend(created),
                Err(errors) => {
                    let service = &request.service;
                    problems.extend(errors.iter().map(|error| format!("{service}: {}", error.message)));
                }
            }
        }
        for mut record in records {
            record.template = record.template.with_takeover(discovery.takeover).for_service();
            if record.is_paused { &mut self.paused } else { &mut self.records }.push(record);
        }
        problems.sort();
        problems.dedup();
        problems
    }
}

impl DiscoveryDomain {
    /// The options of a name that are valid, and a message for each of the others. If the name itself is invalid, there are
    /// no options.
    fn valid_options(
        &self,
        name: &DomainName,
        request: &ServiceRequest,
    ) -> (BTreeMap<String, String>, Vec<String>) {
        let with = |options| self.records(name, &ServiceRequest { options, ..request.clone() });
        let (mut valid, mut problems) = (BTreeMap::new(), Vec::new());
        if with(BTreeMap::new()).is_err() {
            return (valid, problems);
        }
        for (key, value) in &request.options {
            match with(BTreeMap::from([(key.clone(), value.clone())])) {
                Ok(_) => drop(valid.insert(key.clone(), value.clone())),
                Err(errors) => problems.extend(errors.into_iter().map(|error| {
                    let is_named = error.message.contains(&format!("`{key}`"));
                    let error = if is_named { error } else { super::layers::with_key_name(key, error) };
                    format!("{}: {}", request.service, error.message)
                })),
            }
        }
        (valid, problems)
    }

    /// Creates the records of a name.
    fn records(
        &self,
        name: &DomainName,
        request: &ServiceRequest,
    ) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
        let Some(example) = self.examples.first() else { return Ok(Vec::new()) };
        let location = example.location.clone().into_indivisible();
        let text = |text: &str| LocatedValue::new_untyped(text, location.clone());
        let options: Vec<_> = request.options.iter().map(|(key, value)| (text(key), text(value))).collect();
        let record = self.record_text(example, name);
        let parsed = record::parse_record_settings(&text(&record), &options, example.template.owner())?;
        let mut need = request.need;
        if need == ServiceNeed::Ended && !self.can_delete {
            need = ServiceNeed::Stopped;
        }
        let mut records = Vec::new();
        for mut record in parsed {
            let of_type = |example: &&RecordSettings| example.key().rtype == record.key().rtype;
            let Some(example) = self.examples.iter().find(of_type) else { continue };
            record.family_requirement = example.family_requirement;
            record.policy = example.policy;
            record.is_paused = need == ServiceNeed::Stopped;
            if need == ServiceNeed::Ended {
                // The grace period is over.
                (record.policy.on_no_address, record.policy.grace) = (CleanupPolicy::Delete, 0);
            }
            record.service = Some(ServiceRequest { need, ..request.clone() });
            let errors = check_provider_support(&record, self.provider);
            if !errors.is_empty() {
                return Err(errors);
            }
            records.push(record);
        }
        Ok(records)
    }

    /// The name as a record, in the form of the example.
    fn record_text(&self, example: &RecordSettings, name: &DomainName) -> String {
        match &example.zone {
            None => format!("{}:{name}", example.account),
            Some(zone) => {
                let types: Vec<&str> =
                    self.examples.iter().map(|example| example.key().rtype.as_str()).collect();
                let host = name.relative_to(zone).unwrap_or("@");
                format!("{}:{zone}:{}:{host}", example.account, types.join("+"))
            }
        }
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
        let Some(value) = environment.get(&variable) else { continue };
        let text = ConfigText::new(ConfigInput::Variable(variable.into()), value);
        let location = ConfigLocation::new(&text, 0..value.len());
        let new_table = || ConfigTable { location: location.clone(), entries: Vec::new() };
        let table = layers.discovery.get_or_insert_with(new_table);
        table.entries.retain(|(name, _)| name.text().ok() != Some(key));
        let name = LocatedValue::new_untyped(key, location.clone());
        table.entries.push((name, LocatedValue::new_untyped(value, location)));
    }
}

impl DiscoveryValues {
    /// The platforms that are turned on.
    pub(super) fn platforms(&self, environment: &Environment) -> Vec<PlatformSettings> {
        let servers = [&self.caddy, &self.docker, &self.traefik].into_iter().flatten().flatten().cloned();
        let cluster = self.kubernetes.value.then(|| PlatformSettings::Kubernetes(cluster(environment)));
        servers.chain(cluster).collect()
    }
}

/// Parses the address of a platform. `false` results in no platform.
fn parse_platform(
    value: &LocatedValue,
    create: fn(ServerAddress) -> PlatformSettings,
) -> Result<Vec<PlatformSettings>, Diagnostic> {
    if value.boolean() == Ok(false) { Ok(Vec::new()) } else { Ok(vec![create(parse_address(value)?)]) }
}

fn parse_address(value: &LocatedValue) -> Result<ServerAddress, Diagnostic> {
    let text = value.text()?.trim();
    if text.starts_with('/') {
        return Ok(ServerAddress::Socket(PathBuf::from(text)));
    }
    parse_docker_host(text).map_err(|error| Diagnostic::error(error.to_string(), &value.location))
}

/// Parses a URL in the notation of `DOCKER_HOST`, which uses `tcp://` for HTTP.
fn parse_docker_host(text: &str) -> Result<ServerAddress, BaseUrlError> {
    match text.strip_prefix("tcp://") {
        Some(server) => format!("http://{server}").parse(),
        None => text.parse(),
    }
}

/// The API of Docker on this machine: `DOCKER_HOST`, or the first socket of Docker or Podman that exists. `value` is the
/// setting that requests it.
fn docker_server(environment: &Environment, value: &LocatedValue) -> Result<ServerAddress, Diagnostic> {
    if let Some(host) = environment.get("DOCKER_HOST") {
        return parse_docker_host(host).map_err(|error| {
            Diagnostic::error(format!("cannot use `DOCKER_HOST`: {error}"), &value.location).with_hint(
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

/// The types of records that services get.
pub(super) const SERVICE_TYPES: [RecordType; 2] = [RecordType::A, RecordType::Aaaa];
