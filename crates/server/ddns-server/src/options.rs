//! The options of the server. The program creates them from its configuration.

use crate::update::account::UpdateAccount;
use crate::update::endpoint::UpdateEndpointSettings;
use crate::update::rate::ClientRateLimit;
use crate::update::shared_logins::SharedLoginStore;
use dynflare_core::address::Prefix;
use dynflare_core::name::DomainName;
use dynflare_login::password::{HashedPassword, HashedToken};
use dynflare_net::Network;
use dynflare_net::http_server::client_address::TrustedProxies;
use dynflare_net::secret::Secret;
use dynflare_server_settings::{
    DnsKeyOptions, ServeLimits, ServeSecondarySettings, ServeTlsSettings, UpdateAccountOptions,
};
use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

/// The default addresses of the web listeners: loopback, for both address families.
pub const DEFAULT_LISTEN: [SocketAddr; 2] = [
    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 8053),
    SocketAddr::new(IpAddr::V6(Ipv6Addr::LOCALHOST), 8053),
];

/// All options of the server.
#[derive(Debug)]
pub struct ServerOptions {
    /// The server's own name, for its certificate and for the name server records of its zones.
    pub name: Option<DomainName>,
    /// The addresses of the web listeners. `None` means [`DEFAULT_LISTEN`], except for an address
    /// that this machine does not have.
    pub listen: Option<Vec<SocketAddr>>,
    /// The addresses of the name server, for UDP and TCP.
    pub dns: Vec<SocketAddr>,
    /// The addresses of the STUN responder, for UDP and TCP.
    pub stun: Vec<SocketAddr>,
    /// The addresses of the listeners for `/healthz` and `/metrics`.
    pub status: Vec<SocketAddr>,
    /// The addresses of this server, for the records of its zones.
    pub addresses: Vec<IpAddr>,
    /// The proxies that are trusted to report the address of a client.
    pub trusted_proxies: TrustedProxies,
    /// The name for which the name server returns the client's address.
    pub whoami: Option<DomainName>,
    /// The key that signs echo responses.
    pub echo_key: Option<Secret>,
    /// Whether the echo service connects back to clients that ask for it.
    pub connects_back: bool,
    /// The source of the certificate.
    pub tls: Option<ServeTlsSettings>,
    /// The URL of the database that several instances share.
    pub database: Option<Secret>,
    /// The zones of the name server.
    pub local_zones: Vec<LocalZoneOptions>,
    /// The accounts that may update names, by name.
    pub accounts: BTreeMap<String, UpdateAccountOptions>,
    /// The keys that sign DNS updates and transfers, by the name of their table.
    pub keys: BTreeMap<String, DnsKeyOptions>,
    /// The secondary name servers, by the name of their table.
    pub secondaries: BTreeMap<String, ServeSecondarySettings>,
    /// The limits for connections and requests.
    pub limits: ServeLimits,
    /// Special-purpose prefixes whose addresses may be published.
    pub allow: Vec<Prefix>,
    /// The directory for the audit log, the zones and the certificates.
    pub directory: Option<PathBuf>,
    /// The network settings for requests to the certificate authority.
    pub network: Network,
}

/// A zone of the name server.
#[derive(Debug)]
pub struct LocalZoneOptions {
    /// Its name.
    pub name: DomainName,
    /// Its name servers, starting with this one.
    pub servers: Vec<DomainName>,
    /// The host names in the zone whose addresses are those of this server.
    pub own_hosts: Vec<DomainName>,
}

impl ServerOptions {
    /// The addresses of the web listeners.
    pub(crate) fn web_addresses(&self) -> &[SocketAddr] {
        self.listen.as_deref().unwrap_or(&DEFAULT_LISTEN)
    }

    /// The names of this server and of the name servers of its zones. A wildcard permission does
    /// not include them, because a change would redirect all clients of the server.
    pub(crate) fn own_names(&self) -> Vec<DomainName> {
        let servers = self.local_zones.iter().flat_map(|zone| &zone.servers);
        self.name.iter().chain(servers).cloned().collect()
    }

    /// The settings of the update endpoint.
    pub(crate) fn endpoint_settings(
        &self,
        shared_logins: Option<Arc<dyn SharedLoginStore>>,
    ) -> Result<UpdateEndpointSettings, String> {
        let own_names: Arc<[DomainName]> = self.own_names().into();
        let accounts = self
            .accounts
            .iter()
            .map(|(name, account)| to_update_account(account, name, &own_names));
        Ok(UpdateEndpointSettings {
            accounts: accounts.collect::<Result<_, _>>()?,
            shared_logins,
            trusted_proxies: self.trusted_proxies.clone(),
            allow: self.allow.clone(),
            per_account: ClientRateLimit::per_minute(self.limits.updates_per_minute),
            per_address: ClientRateLimit::per_minute(self.limits.requests_per_minute),
        })
    }
}

pub(crate) fn to_update_account(
    account: &UpdateAccountOptions,
    name: &str,
    own_names: &Arc<[DomainName]>,
) -> Result<UpdateAccount, String> {
    let describe = |noun: &str, error: &dyn fmt::Display| {
        format!("the {noun} of the account `{name}` {error}")
    };
    let password = account.password.as_ref().map(|text| HashedPassword::parse(text.expose()));
    let token = account.token.as_ref().map(|text| HashedToken::parse(text.expose()));
    Ok(UpdateAccount {
        name: name.into(),
        password: password.transpose().map_err(|error| describe("password", &error))?,
        token: token.transpose().map_err(|error| describe("token", &error))?,
        names: account.names.clone(),
        reserved_names: Arc::clone(own_names),
        families: account.types.iter().filter_map(|rtype| rtype.family()).collect(),
    })
}
