//! Asks platforms such as Docker which names their services request.
//!
//! A [`ServicePlatform`] translates between its API and [`ServiceGroup`]. It decides nothing:
//! [`dynflare_core::service_names`] decides which records exist, and [`Settings::set_services`] creates them like
//! configured records. The daemon watches the platforms in `daemon::trigger::services`, and a single run asks them once
//! ([`find_services`]).
//!
//! To add a platform, add a variant to [`PlatformSettings`], and a file here that implements [`ServicePlatform`].
//!
//! [`Settings::set_services`]: dynflare_config::Settings::set_services

mod caddy;
mod docker;
mod kubernetes;
pub mod labels;
mod single_run;
mod traefik;

use dynflare_config::{DiscoverySettings, PlatformSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_core::service_names::{RequestedName, ServiceNameList};
use dynflare_net::streamed_response::{self, ServerAddress};
use dynflare_net::{BoxFuture, Network};
use dynflare_report::clean::Cleaner;
use serde_json::Value;
pub use single_run::{find_services, forget_deleted_names};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How long a request to a platform may take.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a list of services in bytes, enough for thousands of them.
const MAX_SIZE: usize = 64 * 1024 * 1024;

/// How often a platform without events is asked.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// A service, and the names that it requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Service {
    /// The service, for messages: `container web`.
    pub title: String,
    /// The names, as the user wrote them.
    pub names: Vec<String>,
    /// Record options such as `ttl`, as text.
    pub options: BTreeMap<String, String>,
    /// Whether the names were written for a DNS client. The other ones, such as the hosts of a reverse proxy, may also be
    /// outside of the allowed domains.
    pub is_explicit: bool,
    /// Messages about invalid labels.
    pub problems: Vec<String>,
}

/// All running services of a platform, or of one part of it. One that is missing has certainly stopped.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceGroup {
    /// The part that the list covers, such as a kind of objects. Empty for the whole platform.
    pub part: String,
    /// The running services.
    pub services: Vec<Service>,
}

/// The connection to a platform. It is dropped after an error, and opened again later.
pub trait ServicePlatform: Send {
    /// Returns all services: at once in the first call, and later after a change, or after `longest_wait` without one. A
    /// group that is missing is unknown, so nothing happens to its records. If there are no services at all right after
    /// connecting, their group is unknown, because the platform may still be starting.
    fn next(&mut self, longest_wait: Duration) -> BoxFuture<'_, Result<Vec<ServiceGroup>, String>>;
}

/// Prepares the connection to a platform.
pub(crate) fn open(settings: &PlatformSettings, network: &Network) -> Box<dyn ServicePlatform> {
    let network = network.clone();
    match settings {
        PlatformSettings::Caddy(server) => Box::new(caddy::Caddy::new(network, server.clone())),
        PlatformSettings::Docker(server) => Box::new(docker::Docker::new(network, server.clone())),
        PlatformSettings::Kubernetes(cluster) => Box::new(kubernetes::Kubernetes::new(&network, cluster)),
        PlatformSettings::Traefik(server) => Box::new(traefik::Traefik::new(network, server.clone())),
    }
}

/// Notes the answer of a platform in the saved state, without any groups if it does not answer. Returns a message for each
/// problem. `platform` is its identifier, and `now` the time of the answer in seconds since 1970-01-01 UTC.
pub(crate) fn note_groups(
    settings: &Settings,
    state: &mut SavedState,
    (platform, groups): (&str, &[ServiceGroup]),
    now: u64,
) -> Vec<String> {
    let Some(discovery) = &settings.discovery else { return Vec::new() };
    let (mut lists, mut problems) = (Vec::new(), Vec::new());
    for group in groups {
        let (names, of_group) = requested_names(discovery, &group.services);
        lists.push(ServiceNameList { part: group.part.clone(), names });
        problems.extend(of_group);
    }
    state.services.note_lists(platform, &lists, now, discovery.grace);
    settings.retain_service_names(&mut state.services);
    state.forget_ended_services(discovery.grace);
    let requested = state.services.requests(discovery.grace);
    let configured: BTreeSet<&DomainName> = settings.all_records().map(|record| &record.key().name).collect();
    state.forget_deleted_records(now, |name| configured.contains(name) || requested.contains_key(name));
    problems
}

/// The names that services request, and a message for each problem.
fn requested_names(settings: &DiscoverySettings, services: &[Service]) -> (Vec<RequestedName>, Vec<String>) {
    let (mut names, mut problems) = (Vec::new(), Vec::new());
    for service in services {
        let title = Cleaner::default().excerpt(&service.title);
        problems.extend(service.problems.iter().map(|problem| format!("{title}: {problem}")));
        for text in &service.names {
            match settings.parse_name(text) {
                Ok(Some(name)) => names.push(RequestedName {
                    name,
                    service: title.clone(),
                    options: service.options.clone(),
                }),
                Ok(None) if service.is_explicit => problems.push(format!(
                    "{title}: `{text}` gets no record, because `[discovery]` only allows names in {}",
                    settings.domain_names().join(", ")
                )),
                Err(reason) if service.is_explicit => {
                    problems.push(format!("{title}: `{text}` is not a valid name: {reason}"));
                }
                Ok(None) | Err(_) => {}
            }
        }
    }
    (names, problems)
}

/// Reads a JSON document from the API of a platform.
async fn read_json(network: &Network, server: &ServerAddress, path: &str) -> Result<Value, String> {
    let read = async {
        let response = streamed_response::get(network, server, path, &[]).await?;
        let status = response.status;
        response.read_all(MAX_SIZE).await.map(|body| (status, body))
    };
    let (status, body) = match tokio::time::timeout(TIMEOUT, read).await {
        Ok(result) => result.map_err(|error| error.to_string())?,
        Err(_) => return Err(format!("{server} did not answer within {} s", TIMEOUT.as_secs())),
    };
    if status != 200 {
        let text = Cleaner::default().excerpt(&String::from_utf8_lossy(&body));
        return Err(format!("{server} refused the request (HTTP {status}): {text}"));
    }
    serde_json::from_slice(&body).map_err(|error| format!("{server} sent an invalid answer: {error}"))
}
