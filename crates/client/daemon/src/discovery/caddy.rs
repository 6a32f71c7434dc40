//! Caddy: the hosts of its sites, read from its admin API (<https://caddyserver.com/docs/api>). A
//! Caddyfile results in the same configuration as JSON.

use crate::discovery::{App, AppGroup, AppListing, AppPlatform, PlatformApi, items};
use async_trait::async_trait;
use dynflare_core::service_names::PlatformProcess;
use serde_json::Value;
use std::collections::BTreeSet;

/// The metric that contains when Caddy was started. Some versions and systems do not have it.
const START_METRIC: &str = "process_start_time_seconds ";

/// How deep the routes of a configuration may be nested. The JSON parser has a lower limit.
const MAX_DEPTH: usize = 128;

/// The connection to the API.
pub(super) struct Caddy(pub(super) PlatformApi);

#[async_trait]
impl AppPlatform for Caddy {
    async fn list(&mut self) -> Result<AppListing, String> {
        // Read first, so that no site of an earlier process counts as loaded by this one.
        let metrics = self.0.get("/metrics").await?.body;
        let metrics = String::from_utf8_lossy(&metrics);
        let start =
            metrics.lines().find_map(|line| line.strip_prefix(START_METRIC)).map(str::to_owned);
        let config: Value = self.0.read("/config/").await?;
        let mut hosts = BTreeSet::new();
        let servers = config["apps"]["http"]["servers"].as_object();
        for server in servers.into_iter().flat_map(|servers| servers.values()) {
            add_hosts(&server["routes"], 0, &mut hosts);
        }
        let process =
            PlatformProcess { may_have_restarted: start.is_none() && hosts.is_empty(), start };
        let mut groups = Vec::new();
        if !hosts.is_empty() {
            let names = hosts.into_iter().map(str::to_owned).collect();
            let app = App { title: "Caddy".to_owned(), names, ..App::default() };
            groups.push(AppGroup { part: String::new(), apps: vec![app] });
        }
        Ok(AppListing::complete(groups, process))
    }
}

/// Adds the hosts of these routes, and of the routes inside them.
fn add_hosts<'c>(routes: &'c Value, depth: usize, hosts: &mut BTreeSet<&'c str>) {
    if depth > MAX_DEPTH {
        return;
    }
    for route in items(routes) {
        // `not` contains matchers as well, but this only reads the direct ones.
        let of_route = items(&route["match"]).flat_map(|matcher| items(&matcher["host"]));
        // A placeholder such as `{env.HOST}` is only known to Caddy.
        hosts.extend(of_route.filter_map(Value::as_str).filter(|host| !host.contains('{')));
        for handler in items(&route["handle"]) {
            add_hosts(&handler["routes"], depth + 1, hosts);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn finds_the_hosts_of_nested_routes() {
        let of_site = json!({
            "match": [{ "host": ["*.example.org"] }],
            "handle": [{ "handler": "subroute", "routes": [
                { "match": [{ "host": ["a.example.org", "{env.HOST}"] }, { "path": ["/x"] }] },
                { "match": [{ "not": [{ "host": ["b.example.org"] }] }] },
            ] }],
        });
        let routes =
            json!([of_site, { "match": [{ "host": ["a.example.org"] }] }, { "handle": [] }]);
        let mut hosts = BTreeSet::new();
        add_hosts(&routes, 0, &mut hosts);
        assert_eq!(hosts, BTreeSet::from(["*.example.org", "a.example.org"]));
    }
}
