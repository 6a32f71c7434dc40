//! Traefik: the hosts of its routers, read from its API
//! (<https://doc.traefik.io/traefik/operations/api/>).
//!
//! Traefik has its routers from several providers, such as a file and Docker. After a start, it may
//! have those of one provider long before those of another, which may also fail. Therefore, the
//! routers of each provider are a group.

mod rule;

use crate::discovery::{App, AppGroup, AppListing, AppObstacle, AppPlatform, PlatformApi};
use async_trait::async_trait;
use dynflare_core::desired::apps::PlatformProcess;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// The maximum number of routers of each kind. Traefik returns only 100 without a limit.
const MAX_ROUTERS: usize = 10_000;

/// A router in the answer.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Router {
    name: String,
    provider: String,
    rule: String,
    /// `enabled`, `warning`, or `disabled` if the router has an error.
    status: String,
}

/// The connection to the API.
pub(super) struct Traefik(pub(super) PlatformApi);

#[async_trait]
impl AppPlatform for Traefik {
    async fn list(&mut self) -> Result<AppListing, String> {
        // Read first, so that no router of an earlier process counts as loaded by this one.
        let version: Value = self.0.read("/api/version").await?;
        let start = version["startDate"].as_str().map(str::to_owned);
        let mut routers = Vec::new();
        for kind in ["http", "tcp"] {
            let of_kind: Vec<Router> =
                self.0.read(&format!("/api/{kind}/routers?per_page={MAX_ROUTERS}")).await?;
            if of_kind.len() >= MAX_ROUTERS {
                return Err(format!(
                    "{} has {MAX_ROUTERS} routers or more, which is not supported",
                    self.0.server
                ));
            }
            routers.extend(of_kind);
        }
        Ok(AppListing::complete(
            group(routers),
            PlatformProcess { start, may_have_restarted: false },
        ))
    }
}

/// Groups the routers by their provider. Traefik's own routers are left out.
fn group(routers: Vec<Router>) -> Vec<AppGroup> {
    let mut groups: BTreeMap<String, Vec<App>> = BTreeMap::new();
    for router in routers.into_iter().filter(|router| router.provider != "internal") {
        let is_disabled = router.status == "disabled";
        groups.entry(router.provider).or_default().push(App {
            title: format!("Traefik router {}", router.name),
            names: rule::hosts(&router.rule),
            obstacle: is_disabled
                .then_some(AppObstacle::Inactive("Traefik has disabled the router")),
            ..App::default()
        });
    }
    groups.into_iter().map(|(part, apps)| AppGroup { part, apps }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_provider_is_a_group() {
        let router = |provider: &str| Router { provider: provider.to_owned(), ..Router::default() };
        let groups = group(["docker", "internal", "file", "docker"].map(router).into());
        let sizes: Vec<_> =
            groups.iter().map(|group| (group.part.as_str(), group.apps.len())).collect();
        assert_eq!(sizes, [("docker", 2), ("file", 1)]);
    }
}
