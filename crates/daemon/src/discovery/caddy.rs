//! Caddy: the hosts of its sites, read from its admin API (<https://caddyserver.com/docs/api>). A Caddyfile results in
//! the same configuration as JSON.

use super::{POLL_INTERVAL, Service, ServiceGroup, ServicePlatform, read_json};
use dynflare_net::streamed_response::ServerAddress;
use dynflare_net::{BoxFuture, Network};
use serde_json::Value;
use std::time::Duration;
use tokio::time::sleep;

/// How deep the routes of a configuration may be nested. The JSON parser has a lower limit.
const MAX_DEPTH: usize = 128;

/// The connection to the API.
pub(super) struct Caddy {
    network: Network,
    server: ServerAddress,
    is_started: bool,
}

impl Caddy {
    pub(super) fn new(network: Network, server: ServerAddress) -> Self {
        Self { network, server, is_started: false }
    }

    async fn list(&self) -> Result<Vec<ServiceGroup>, String> {
        let config = read_json(&self.network, &self.server, "/config/").await?;
        if !config["apps"].is_object() {
            // Without a configuration, Caddy waits for one.
            return Ok(Vec::new());
        }
        let mut hosts = Vec::new();
        let servers = config["apps"]["http"]["servers"].as_object();
        for server in servers.into_iter().flat_map(|servers| servers.values()) {
            add_hosts(&server["routes"], 0, &mut hosts);
        }
        let service = Service { title: "Caddy".to_owned(), names: hosts, ..Service::default() };
        Ok(vec![ServiceGroup { part: String::new(), services: vec![service] }])
    }
}

/// Adds the hosts of these routes, and of the routes inside them.
fn add_hosts(routes: &Value, depth: usize, hosts: &mut Vec<String>) {
    if depth > MAX_DEPTH {
        return;
    }
    let items = |value: &Value| value.as_array().cloned().unwrap_or_default();
    for route in items(routes) {
        // `not` contains matchers as well, but this only reads the direct ones.
        let of_route = items(&route["match"]).into_iter().flat_map(|matcher| items(&matcher["host"]));
        for host in of_route.filter_map(|host| host.as_str().map(str::to_owned)) {
            // A placeholder such as `{env.HOST}` is only known to Caddy.
            if !host.contains('{') && !hosts.contains(&host) {
                hosts.push(host);
            }
        }
        for handler in items(&route["handle"]) {
            add_hosts(&handler["routes"], depth + 1, hosts);
        }
    }
}

impl ServicePlatform for Caddy {
    fn next(&mut self, longest_wait: Duration) -> BoxFuture<'_, Result<Vec<ServiceGroup>, String>> {
        Box::pin(async move {
            if std::mem::replace(&mut self.is_started, true) {
                sleep(POLL_INTERVAL.min(longest_wait)).await;
            }
            self.list().await
        })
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
        let routes = json!([of_site, { "match": [{ "host": ["a.example.org"] }] }, { "handle": [] }]);
        let mut hosts = Vec::new();
        add_hosts(&routes, 0, &mut hosts);
        assert_eq!(hosts, ["*.example.org", "a.example.org"]);
    }
}
