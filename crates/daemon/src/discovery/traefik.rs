//! Traefik: the hosts of its routers, read from its API (<https://doc.traefik.io/traefik/operations/api/>).
//!
//! Traefik has its routers from several providers, such as a file and Docker. After a start, it may have those of one
//! provider long before those of another, which may also fail. Therefore, the routers of each provider are a group, which is
//! unknown until Traefik has listed the first of them.

mod rule;

use super::{POLL_INTERVAL, Service, ServiceGroup, ServicePlatform, read_json};
use dynflare_net::streamed_response::ServerAddress;
use dynflare_net::{BoxFuture, Network};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::sleep;

/// The maximum number of routers of each kind. Traefik returns only 100 without a limit.
const MAX_ROUTERS: usize = 10_000;

/// A router in the answer.
#[derive(Deserialize)]
struct Router {
    #[serde(default)]
    name: String,
    #[serde(default)]
    provider: String,
    #[serde(default)]
    rule: String,
}

/// The connection to the API.
pub(super) struct Traefik {
    network: Network,
    server: ServerAddress,
    /// When Traefik was started, as it reports it.
    started: Option<String>,
    /// The providers that have listed any router since then.
    providers: BTreeSet<String>,
}

impl Traefik {
    pub(super) fn new(network: Network, server: ServerAddress) -> Self {
        Self { network, server, started: None, providers: BTreeSet::new() }
    }

    async fn list(&mut self) -> Result<Vec<ServiceGroup>, String> {
        let mut routers = Vec::new();
        for kind in ["http", "tcp"] {
            let path = format!("/api/{kind}/routers?per_page={MAX_ROUTERS}");
            let of_kind = read_json(&self.network, &self.server, &path).await?;
            let of_kind: Vec<Router> = serde_json::from_value(of_kind)
                .map_err(|error| format!("{} sent an invalid list of routers: {error}", self.server))?;
            if of_kind.len() >= MAX_ROUTERS {
                return Err(format!(
                    "{} has {MAX_ROUTERS} routers or more, which is not supported",
                    self.server
                ));
            }
            routers.extend(of_kind);
        }
        // Read last: if it is still the same, Traefik was not restarted while it listed the routers.
        let version = read_json(&self.network, &self.server, "/api/version").await?;
        let started = version["startDate"].as_str().unwrap_or_default().to_owned();
        if self.started.replace(started.clone()).is_some_and(|before| before != started) {
            return Err("Traefik was restarted, and is loading its routers".to_owned());
        }
        Ok(self.group(routers))
    }

    /// Groups the routers by their provider.
    fn group(&mut self, mut routers: Vec<Router>) -> Vec<ServiceGroup> {
        // Traefik's own routers exist before it has loaded any others.
        routers.retain(|router| router.provider != "internal");
        self.providers.extend(routers.iter().map(|router| router.provider.clone()));
        let mut groups: BTreeMap<String, Vec<Service>> =
            self.providers.iter().map(|provider| (provider.clone(), Vec::new())).collect();
        for router in routers {
            groups.entry(router.provider.clone()).or_default().push(router.into());
        }
        groups.into_iter().map(|(part, services)| ServiceGroup { part, services }).collect()
    }
}

impl From<Router> for Service {
    fn from(router: Router) -> Self {
        Self {
            title: format!("Traefik router {}", router.name),
            names: rule::hosts(&router.rule),
            ..Self::default()
        }
    }
}

impl ServicePlatform for Traefik {
    fn next(&mut self, longest_wait: Duration) -> BoxFuture<'_, Result<Vec<ServiceGroup>, String>> {
        Box::pin(async move {
            if self.started.is_some() {
                sleep(POLL_INTERVAL.min(longest_wait)).await;
            }
            self.list().await
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::NetworkSettings;

    #[test]
    fn a_provider_is_unknown_until_it_has_listed_a_router() {
        let server = "http://192.0.2.1".parse().expect("a URL");
        let mut traefik = Traefik::new(Network::new(NetworkSettings::default()), server);
        let mut parts = |providers: &[&str]| -> Vec<(String, usize)> {
            let router = |provider: &&str| Router {
                name: "web".to_owned(),
                provider: (*provider).to_owned(),
                rule: "Host(`web.example.org`)".to_owned(),
            };
            let groups = traefik.group(providers.iter().map(router).collect());
            groups.into_iter().map(|group| (group.part, group.services.len())).collect()
        };
        let part = |provider: &str, count| (provider.to_owned(), count);
        assert_eq!(parts(&["internal"]), []);
        assert_eq!(parts(&["internal", "file"]), [part("file", 1)]);
        assert_eq!(parts(&["docker", "file", "docker"]), [part("docker", 2), part("file", 1)]);
        assert_eq!(parts(&["file"]), [part("docker", 0), part("file", 1)], "the containers have stopped");
    }
}
