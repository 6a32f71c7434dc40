//! Converts the settings in `[serve]` to the options of the server.

use dynflare_config::serve::ServeSettings;
use dynflare_config::{Origin, Settings};
use dynflare_ddns_server::options::{LocalZoneOptions, ServerOptions};
use dynflare_net::http_server::client_address::TrustedProxies;
use dynflare_round_setup as round_setup;

pub(super) fn server_options(settings: &Settings, serve: &ServeSettings) -> ServerOptions {
    let own_hosts = serve.hosts_with_own_addresses();
    let local_zones = serve.local_zones().map(|(name, _, local)| LocalZoneOptions {
        name: name.clone(),
        servers: local.servers.clone(),
        own_hosts: own_hosts
            .iter()
            .filter(|host| serve.zone_of(host) == Some(name))
            .map(|host| (*host).clone())
            .collect(),
    });
    let accounts =
        serve.accounts.iter().map(|(name, account)| (name.clone(), account.options.clone()));
    ServerOptions {
        name: serve.name.clone(),
        listen: (serve.listen.origin != Origin::Default).then(|| serve.listen.value.clone()),
        dns: serve.dns.value.clone(),
        stun: serve.stun.value.clone(),
        status: serve.status.value.clone(),
        addresses: serve.addresses.value.clone(),
        trusted_proxies: TrustedProxies {
            proxies: serve.trusted_proxies.value.clone(),
            method: serve.client_from.value,
        },
        whoami: serve.whoami.clone(),
        echo_key: serve.echo_key.clone(),
        connects_back: serve.connect_back.value,
        tls: serve.tls.clone(),
        database: serve.database.clone(),
        local_zones: local_zones.collect(),
        accounts: accounts.collect(),
        keys: serve.keys.clone(),
        secondaries: serve.secondaries.clone(),
        limits: serve.limits,
        allow: settings.limits().allow,
        directory: settings.state_dir.value.as_ref().map(|directory| directory.join("serve")),
        network: round_setup::network(settings),
    }
}
