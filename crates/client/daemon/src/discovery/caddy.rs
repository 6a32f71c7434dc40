//! Caddy: the hosts of its sites, read from its admin API (<https://caddyserver.com/docs/api>). A
//! Caddyfile results in the same configuration as JSON.

use crate::discovery::{App, AppGroup, AppListing, AppPlatform, PlatformApi, items};
use async_trait::async_trait;
use dynflare_core::desired::apps::PlatformProcess;
use serde_json::Value;
use std::collections::BTreeSet;

/// The metric that contains when Caddy was started. Some versions and systems do not have it.
const START_METRIC: &str = "process_start_time_seconds ";

/// The metric that contains when Caddy has last loaded a configuration. Old versions lack it.
const RELOAD_METRIC: &str = "caddy_config_last_reload_success_timestamp_seconds ";

/// How deep the routes of a configuration may be nested. The JSON parser has a lower limit.
const MAX_DEPTH: usize = 128;

/// The connection to the API.
pub(super) struct Caddy {
    api: PlatformApi,
    /// The values of both metrics before the configuration was last read, and its hosts.
    last_read: Option<([Option<String>; 2], Vec<String>)>,
}

impl Caddy {
    pub(super) fn new(api: PlatformApi) -> Self {
        Self { api, last_read: None }
    }

    /// Caddy logs each request for its configuration, so that is only read again after a reload.
    async fn hosts(&mut self, times: [Option<String>; 2]) -> Result<Vec<String>, String> {
        if let Some((earlier @ [_, Some(_)], hosts)) = &self.last_read
            && *earlier == times
        {
            return Ok(hosts.clone());
        }

        let config: Value = self.api.read("/config/").await?;
        let mut hosts = BTreeSet::new();
        let servers = config["apps"]["http"]["servers"].as_object();
        for server in servers.into_iter().flat_map(|servers| servers.values()) {
            add_hosts(&server["routes"], 0, &mut hosts);
        }

        let hosts: Vec<String> = hosts.into_iter().map(str::to_owned).collect();
        self.last_read = Some((times, hosts.clone()));
        Ok(hosts)
    }
}

#[async_trait]
impl AppPlatform for Caddy {
    async fn list(&mut self) -> Result<AppListing, String> {
        // Read first, so that no site of an earlier process counts as loaded by this one.
        let metrics = self.api.get("/metrics").await?.body;
        let metrics = String::from_utf8_lossy(&metrics);
        let value = |name| metrics.lines().find_map(|line| line.strip_prefix(name));
        let start = value(START_METRIC).map(str::to_owned);
        let reload = value(RELOAD_METRIC).filter(|time| *time != "0").map(str::to_owned);

        let hosts = self.hosts([start.clone(), reload]).await?;
        let process =
            PlatformProcess { may_have_restarted: start.is_none() && hosts.is_empty(), start };
        let mut groups = Vec::new();
        if !hosts.is_empty() {
            let app = App { title: "Caddy".to_owned(), names: hosts, ..App::default() };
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
    use dynflare_net::Network;
    use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
    use parking_lot::Mutex;
    use serde_json::json;
    use std::sync::Arc;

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

    #[dynflare_testkit::test]
    async fn the_configuration_is_only_read_again_if_the_reload_time_is_new_or_unknown() {
        let state = Arc::new(Mutex::new((String::new(), 0)));
        let shared = Arc::clone(&state);
        let server = TestHttpServer::http(handler(move |request| {
            let (metrics, reads) = &mut *shared.lock();
            let is_config = request.uri().path() == "/config/";
            *reads += usize::from(is_config);
            std::future::ready(reply(
                200,
                if is_config { "{}".to_owned() } else { metrics.clone() },
            ))
        }))
        .await;
        let address = server.base().parse().expect("a URL");
        let mut caddy = Caddy::new(PlatformApi::new(&Network::default(), &address));

        for (reload, reads) in [("1.5", 1), ("1.5", 1), ("2.5", 2), ("0", 3), ("0", 4)] {
            state.lock().0 = format!("{START_METRIC}1\n{RELOAD_METRIC}{reload}\n");
            caddy.list().await.expect("a listing");
            assert_eq!(state.lock().1, reads, "{reload}");
        }
    }
}
