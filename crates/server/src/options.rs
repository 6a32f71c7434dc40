//! The options of the server. The program creates them from its configuration.
//!
//! Some of these types are also the settings of the table `[serve]`, because they are plain values.

use crate::acme::ExternalAccountBinding;
pub use crate::update::account::NamePattern;
use crate::update::account::UpdateAccount;
use crate::update::endpoint::UpdateEndpointSettings;
use crate::update::password::{HashedPassword, HashedToken};
use crate::update::rate::ClientRateLimit;
use crate::update::shared_logins::SharedLoginStore;
use dynflare_core::address::Prefix;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_nameserver::TsigHmacKey;
use dynflare_net::Network;
use dynflare_net::http_server::client_address::TrustedProxies;
use dynflare_net::secret::Secret;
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
#[derive(Clone, Debug)]
pub struct ServerOptions {
    /// The server's own name, for its certificate and for the name server records of its zones.
    pub name: Option<DomainName>,
    /// The addresses of the web listeners. `None` means [`DEFAULT_LISTEN`], except for an address that this
    /// machine does not have.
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
#[derive(Clone, Debug)]
pub struct LocalZoneOptions {
    /// Its name.
    pub name: DomainName,
    /// Its name servers, starting with this one.
    pub servers: Vec<DomainName>,
    /// The host names in the zone whose addresses are those of this server.
    pub own_hosts: Vec<DomainName>,
}

/// An account of the update endpoint.
#[derive(Clone, Debug)]
pub struct UpdateAccountOptions {
    /// The hash of its password.
    pub password: Option<Secret>,
    /// The hash of its token.
    pub token: Option<Secret>,
    /// The names it may update.
    pub names: Vec<NamePattern>,
    /// The types it may update.
    pub types: Vec<RecordType>,
}

/// A key that signs DNS messages.
#[derive(Clone, Debug)]
pub struct DnsKeyOptions {
    /// The key.
    pub key: TsigHmacKey,
    /// The names it may update, or none if it only transfers zones.
    pub names: Vec<NamePattern>,
    /// The types it may update. An empty list means all types.
    pub types: Vec<RecordType>,
    /// Whether it may transfer zones.
    pub transfer: bool,
}

/// A secondary name server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServeSecondarySettings {
    /// The address for notifications about changes (NOTIFY).
    pub address: SocketAddr,
    /// The table of the key that signs the messages in both directions.
    pub key: Option<String>,
}

/// The source of the certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServeTlsSettings {
    /// Files, which are read again when they change.
    Files {
        /// The chain, PEM.
        certificate: PathBuf,
        /// Its private key, PEM.
        key: PathBuf,
    },
    /// A certificate authority that supports ACME.
    Acme(ServeAcmeSettings),
}

/// How to get a certificate by ACME.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServeAcmeSettings {
    /// The contacts for the certificate authority, as `mailto:` URLs.
    pub contact: Vec<String>,
    /// The URL of the authority's directory, if it is not the default.
    pub directory: Option<String>,
    /// Certificate authorities to trust for the directory itself, in addition to the system's.
    pub ca_file: Option<PathBuf>,
    /// The existing account at the authority, if it requires one.
    pub binding: Option<ExternalAccountBinding>,
}

/// The limits for connections and requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServeLimits {
    /// Simultaneous connections to the web listeners.
    pub connections: u32,
    /// Simultaneous connections from one address, or from one /64 in IPv6.
    pub connections_per_address: u32,
    /// Updates per minute of one account.
    pub updates_per_minute: u32,
    /// Requests per minute from one address, or from one /64 in IPv6.
    pub requests_per_minute: u32,
    /// Identical DNS responses per second to one network. Further responses are dropped or truncated.
    pub dns_responses_per_second: u32,
}

impl Default for ServeLimits {
    fn default() -> Self {
        Self {
            connections: 1024,
            connections_per_address: 32,
            updates_per_minute: 60,
            requests_per_minute: 120,
            dns_responses_per_second: 20,
        }
    }
}

impl ServerOptions {
    /// The addresses of the web listeners.
    pub(crate) fn web_addresses(&self) -> &[SocketAddr] {
        self.listen.as_deref().unwrap_or(&DEFAULT_LISTEN)
    }

    /// The names of this server and of the name servers of its zones. A wildcard permission does not include
    /// them, because a change would redirect all clients of the server.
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
        let accounts =
            self.accounts.iter().map(|(name, account)| account.to_update_account(name, &own_names));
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

impl UpdateAccountOptions {
    pub(crate) fn to_update_account(
        &self,
        name: &str,
        own_names: &Arc<[DomainName]>,
    ) -> Result<UpdateAccount, String> {
        let describe =
            |noun: &str, error: &dyn fmt::Display| format!("the {noun} of the account `{name}` {error}");
        let password = self.password.as_ref().map(|text| HashedPassword::parse(text.expose()));
        let token = self.token.as_ref().map(|text| HashedToken::parse(text.expose()));
        Ok(UpdateAccount {
            name: name.into(),
            password: password.transpose().map_err(|error| describe("password", &error))?,
            token: token.transpose().map_err(|error| describe("token", &error))?,
            names: self.names.clone(),
            reserved_names: Arc::clone(own_names),
            families: self.types.iter().filter_map(|rtype| rtype.family()).collect(),
        })
    }
}
