//! The settings of `dynflare serve`: plain, checked values, with their locations for later errors.

use crate::keys::key::declare_keys;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::serve::access::{self, ServeAccountSettings};
use crate::serve::zones::{self, LocalZoneSettings, ServeZoneSettings, ZoneBackend};
use crate::serve::{limits, parse_name, tls};
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::value::LocatedValue;
use dynflare_core::address::Prefix;
use dynflare_core::name::DomainName;
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::secret::Secret;
use dynflare_net::text::suggest;
use dynflare_server_settings::database_url;
use dynflare_server_settings::{
    DnsKeyOptions, ServeLimits, ServeSecondarySettings, ServeTlsSettings,
};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

declare_keys! {
    /// The keys of `[serve]`, including its subtables.
    pub const SERVE_KEYS;
    /// The table `[serve]`.
    #[derive(Clone, Debug)]
    pub struct ServeSettings;
    fn read(table, reader, secret_access: SecretAccess);

    accounts: BTreeMap<String, ServeAccountSettings> {
        read: access::accounts(table, secret_access, reader),
        description: "accounts for updates: tables `[serve.accounts.NAME]`",
    }
    addresses: Vec<IpAddr> {
        parse: |value| value.list(parse_address),
        default: "none",
        description:
            "public IP addresses of this server, for the records of zones with `provider = \
             \"local\"`",
    }
    client_from: ForwardingMethod {
        parse: |value| value.one_of(ForwardingMethod::WORDS),
        default: "x-forwarded-for",
        description: "how trusted proxies report the client's address: `x-forwarded-for` \
                      (default), `forwarded`, `cf-connecting-ip` or `proxy-protocol`",
    }
    connect_back: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: connect back to clients that test a port with `dynflare doctor \
                      NAME:PORT`; requires an `echo_key` of the kind `hmac-sha256`",
    }
    database: Secret {
        parse: |value| read_database(value, secret_access, reader),
        visibility: Secret,
        description: "URL of a PostgreSQL database that several instances share (a secret), such \
                      as `postgres://dynflare:PASSWORD@db.example.org/dynflare`; TLS is required \
                      for other machines, unless the URL ends with `?sslmode=disable`",
    }
    dns: Vec<SocketAddr> {
        parse: |value| socket_addresses(value, &["[::]:53"]),
        default: "none",
        description: "addresses of the name server (UDP and TCP), such as `[::]:53`",
    }
    echo_key: Secret {
        parse: |value| reader.secret(value, "the key that signs echoes", secret_access),
        visibility: Secret,
        description: "key that signs echo responses (a secret); create one with `dynflare serve \
                      --echo --new-key`",
    }
    // This is shorter than for detected addresses, because clients know their own address. It only
    // prevents two clients of one name from replacing each other's address all the time.
    flap_window: Duration {
        parse: |value| value.duration(Duration::ZERO..=Duration::from_hours(24)),
        default: "1m",
        description:
            "how long a hostname cannot return to its previous IP address (default: {default})",
    }
    keys: BTreeMap<String, DnsKeyOptions> {
        read: access::keys(table, secret_access, reader),
        description: "TSIG keys for updates and zone transfers: tables `[serve.keys.NAME]`",
    }
    limits: ServeLimits {
        read: limits::read(table, reader),
        description: "limits for connections and requests: the table `[serve.limits]`",
    }
    listen: Vec<SocketAddr> {
        parse: |value| socket_addresses(value, &["127.0.0.1:8053"]),
        default: "127.0.0.1:8053, [::1]:8053",
        description: "addresses of the web server for echo requests and updates (default: \
                      `127.0.0.1:8053` and `[::1]:8053`); addresses other than loopback require \
                      `[serve.tls]` or `trusted_proxies`; with `[serve.tls]`, port 80 only \
                      redirects to HTTPS",
    }
    name: DomainName {
        parse: parse_name,
        description:
            "hostname of this server, for its certificate and the name server records of its zones",
    }
    secondaries: BTreeMap<String, ServeSecondarySettings> {
        read: access::secondaries(
            table, (secret_access == SecretAccess::Read).then_some(&keys), reader
        ),
        description: "secondary name servers that copy the zones: tables \
                      `[serve.secondaries.NAME]`",
    }
    status: Vec<SocketAddr> {
        parse: |value| socket_addresses(value, &["127.0.0.1:9354"]),
        default: "none",
        description: "addresses for /healthz and /metrics, without authentication, such as \
                      `127.0.0.1:9354`",
    }
    stun: Vec<SocketAddr> {
        parse: |value| socket_addresses(value, &["[::]:3478"]),
        default: "none",
        description: "addresses of the STUN server (UDP and TCP), such as `[::]:3478`",
    }
    tls: Option<ServeTlsSettings> {
        read: tls::read(table, secret_access, reader),
        description: "certificate of the web server: the table `[serve.tls]`",
    }
    trusted_proxies: Vec<Prefix> {
        parse: |value| value.list(LocatedValue::parse),
        default: "none",
        description:
            "IP address ranges of the proxies that are trusted to report the client's address; \
             only they can use plain HTTP",
    }
    whoami: DomainName {
        parse: parse_name,
        description: "hostname for which the name server returns the client's IP address",
    }
    zones: BTreeMap<DomainName, ServeZoneSettings> {
        read: zones::read(table, name.as_ref(), reader),
        description: "zones whose hostnames can be updated: tables `[serve.zones.\"NAME\"]`",
    }
}

impl ServeSettings {
    /// The names of its zones.
    pub fn zone_names(&self) -> Vec<DomainName> {
        self.zones.keys().cloned().collect()
    }

    /// All addresses on which the server listens.
    pub fn listen_addresses(&self) -> Vec<SocketAddr> {
        [self.listen.value.as_slice(), &self.dns.value, &self.status.value, &self.stun.value]
            .concat()
    }

    /// The zone that contains a name. If there are several, the longest.
    pub fn zone_of(&self, name: &DomainName) -> Option<&DomainName> {
        name.longest_zone(self.zones.keys())
    }

    /// The host names whose addresses are those of this server: its own name, and the first name
    /// server of each zone.
    pub fn hosts_with_own_addresses(&self) -> BTreeSet<&DomainName> {
        let servers = self.local_zones().filter_map(|(_, _, local)| local.servers.first());
        self.name.iter().chain(servers).collect()
    }

    /// The number of zones and accounts.
    pub fn count_zones_and_accounts(&self) -> (usize, usize) {
        (self.zones.len(), self.accounts.len())
    }

    /// The provider accounts that contain zones, each with the location of the zone.
    pub(crate) fn accounts_of_zones(&self) -> impl Iterator<Item = (&str, &ConfigLocation)> {
        self.zones.values().filter_map(|zone| match &zone.provider {
            ZoneBackend::Local(_) => None,
            ZoneBackend::Account(account) => Some((account.as_str(), &zone.location)),
        })
    }

    /// The zones in this program's name server.
    pub fn local_zones(
        &self,
    ) -> impl Iterator<Item = (&DomainName, &ServeZoneSettings, &LocalZoneSettings)> {
        self.zones.iter().filter_map(|(name, zone)| match &zone.provider {
            ZoneBackend::Local(local) => Some((name, zone, local)),
            ZoneBackend::Account(_) => None,
        })
    }
}

/// Reads the URL of the database.
fn read_database(
    value: &LocatedValue,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Result<Secret, Diagnostic> {
    let url = reader.secret(value, "the URL of the database", secret_access)?;
    // If secrets are not read, there is no URL to check.
    if secret_access == SecretAccess::Read {
        let password = database_url::password_in(&url).map_err(|error| value.error(error))?;
        reader.secrets.extend(password);
    }
    Ok(url)
}

fn parse_address(value: &LocatedValue) -> Result<IpAddr, Diagnostic> {
    let text = value.trimmed_text()?;
    text.parse().map_err(|_| value.error(format!("`{text}` is not an IP address")))
}

/// A list of addresses with ports. The hint contains the examples.
fn socket_addresses(
    value: &LocatedValue,
    examples: &[&str],
) -> Result<Vec<SocketAddr>, Diagnostic> {
    let parse = |item: &LocatedValue| {
        let text = item.trimmed_text()?;
        text.parse().map_err(|_| {
            let message = format!("expected an address and a port, found `{text}`");
            let examples = suggest::quoted_alternatives(examples.iter().copied());
            item.error(message).with_hint(format!("write it like {examples}"))
        })
    };
    value.list(parse)
}
