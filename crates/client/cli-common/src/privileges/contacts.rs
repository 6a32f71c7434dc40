//! The hosts that the client may contact with a configuration, and what they learn. No kernel
//! enforces this list.

use dynflare_config::{PlatformSettings, Settings};
use dynflare_daemon::trigger::sentinel;
use dynflare_net::resource::Resource;
use dynflare_net::system::resolv_conf;
use dynflare_source::Source;
use dynflare_source::router::{self, events::RouterEventMode};
use itertools::Itertools;

/// Why hosts are contacted, and what they learn.
#[derive(Debug, serde::Serialize)]
pub(crate) struct ContactGroup {
    pub(crate) purpose: String,
    pub(crate) learns: &'static str,
    /// Names, addresses or descriptions, sorted.
    pub(crate) hosts: Vec<String>,
}

/// All groups that have a host.
pub(crate) fn contacts(settings: &Settings) -> Vec<ContactGroup> {
    let mut groups = Vec::new();
    let mut add = |purpose: &str, learns, resources: Vec<Resource>| {
        let host = |resource| if let Resource::Host(host) = resource { Some(host) } else { None };
        let hosts = resources.into_iter().filter_map(host).sorted().dedup().collect_vec();
        if !hosts.is_empty() {
            groups.push(ContactGroup { purpose: purpose.to_owned(), learns, hosts });
        }
    };
    let general = &settings.general;
    let sources = settings.all_sources().flat_map(Source::resources).collect_vec();
    let mut of_daemon = Vec::new();
    if general.sentinel.value.is_some() {
        let sentinels = sentinel::sources(&settings.pool, general.privacy.value);
        of_daemon.extend(sentinels.iter().flat_map(Source::resources));
    }
    // Without a subscription, the daemon still asks the router whether it is behind CGNAT.
    if settings.router_events.value != RouterEventMode::Off {
        of_daemon.push(Resource::host(router::DEFAULT_HOST));
    }
    of_daemon.retain(|resource| !sources.contains(resource));
    add("address detection", "your IP address", sources);
    add("address detection, only by the daemon", "your IP address", of_daemon);
    let mut proxies = Vec::new();
    for (name, account) in &settings.accounts {
        let hosts = account.hosts().into_iter().map(Resource::Host).collect();
        add(
            &format!("account {name}"),
            "your IP address, your records and the account's credentials",
            hosts,
        );
        proxies.extend(settings.proxies.for_account(name).proxies().map(Resource::proxy));
    }
    for (name, target) in &settings.notify {
        let learns = "your IP address, the messages and the target's credentials";
        add(
            &format!("notification target {name}"),
            learns,
            target.resource().into_iter().collect(),
        );
        proxies
            .extend(target.proxies.iter().flat_map(|rules| rules.proxies()).map(Resource::proxy));
    }
    add(
        "proxy",
        "your IP address, the hosts of accounts and notification targets, and all that is sent \
         without TLS",
        proxies,
    );
    let platforms = settings.platforms().iter().flat_map(PlatformSettings::resources).collect();
    add("`[discovery]`", "that Dynflare is looking for apps", platforms);
    if general.lease.value.is_some() {
        let server = vec![Resource::host("the API server of the cluster")];
        add(
            "`lease`, only by the daemon",
            "the saved state, with your IP address and your records",
            server,
        );
    }
    // The label of an app can turn `confirm` on.
    if settings.records.iter().any(|record| record.is_compared_with_dns)
        || settings.discovery.is_some()
    {
        let servers = vec![Resource::host("the name servers of your zones")];
        add("`confirm`", "your IP address and your hostnames", servers);
    }
    let mut resolvers = resolv_conf::name_servers().into_iter().map(Resource::Host).collect_vec();
    if resolvers.is_empty() {
        resolvers.push(Resource::host("the system's resolver"));
    }
    add("name lookups", "your IP address, your hostnames and the names of these hosts", resolvers);
    groups
}
