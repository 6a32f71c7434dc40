//! Checks whether the settings in `[serve]` are consistent.

use crate::keys::reader::ConfigReader;
use crate::serve::access::ServeAccountSettings;
use crate::serve::settings::ServeSettings;
use crate::serve::zones::{ServeZoneSettings, ZoneBackend};
use crate::values::diagnostic::Diagnostic;
use crate::values::table::ConfigTable;
use dynflare_core::name::DomainName;
use dynflare_server_settings::{NamePattern, ServeTlsSettings};

/// Reports all combinations that do not work.
pub(super) fn check(serve: &ServeSettings, table: &ConfigTable, reader: &mut ConfigReader<'_>) {
    check_encryption(serve, table, reader);
    check_name_server(serve, table, reader);

    if serve.connect_back.value && !table.has("echo_key") {
        let hint = "create one with `dynflare serve --new-key hmac-sha256`";
        let location = table.location_of("connect_back");
        reader.add_error("`connect_back` requires `echo_key`", location, hint);
    }
    if serve.whoami.is_some() && serve.dns.value.is_empty() {
        reader.add(table.error("`whoami` requires `dns`", "add `dns = [\"[::]:53\"]`"));
    }

    check_permitted_names(serve, table, reader);
    if !serve.secondaries.is_empty() && serve.local_zones().next().is_none() {
        let hint = "add a zone with `provider = \"local\"`";
        reader.add(table.error("`secondaries`: there is no zone to copy", hint));
    }
}

fn check_encryption(serve: &ServeSettings, table: &ConfigTable, reader: &mut ConfigReader<'_>) {
    // Without TLS or a proxy, such a listener would receive unencrypted passwords from other
    // machines.
    let public_listener =
        serve.listen.value.iter().find(|address| !address.ip().to_canonical().is_loopback());
    let is_encrypted = serve.tls.is_some() || !serve.trusted_proxies.value.is_empty();
    if !is_encrypted && let Some(address) = public_listener {
        let message = format!("`listen`: passwords sent to {address} would not be encrypted");
        let hint = "add `[serve.tls]` with `acme = true`, or with `certificate` and \
                    `certificate_key`; if a proxy handles TLS, add it to `trusted_proxies`; or \
                    listen only on 127.0.0.1 and [::1]";
        reader.add(table.error(message, hint));
    }

    if matches!(serve.tls, Some(ServeTlsSettings::Acme(_))) && serve.name.is_none() {
        let message = "a certificate requires the hostname of the server";
        let hint = "add `name` to `[serve]`, for example `name = \"ddns.example.org\"`";
        reader.add_error(message, table.location_of("tls"), hint);
    }
}

/// Local zones require the name server, and the name server requires something to answer.
fn check_name_server(serve: &ServeSettings, table: &ConfigTable, reader: &mut ConfigReader<'_>) {
    let Some((zone, ServeZoneSettings { location, .. }, _)) = serve.local_zones().next() else {
        if !serve.dns.value.is_empty() && serve.whoami.is_none() {
            let hint = "add a zone with `provider = \"local\"`, set `whoami`, or remove `dns`";
            reader.add(table.error("`dns`: the name server has no zones", hint));
        }
        return;
    };

    if serve.dns.value.is_empty() {
        let message = format!("the zone `{zone}` requires a name server, but `dns` is not set");
        let hint = "add `dns = [\"[::]:53\"]` to `[serve]`";
        reader.add_error(message, location, hint);
    }
    if serve.addresses.value.is_empty() {
        let message = format!("the name server of `{zone}` has no IP address");
        let hint =
            "add `addresses = [\"…\"]` with the public addresses of this server to `[serve]`";
        reader.add_error(message, location, hint);
    }
    if serve.database.is_some() {
        let message = format!(
            "`database` cannot be used with `{zone}`, because `provider = \"local\"` stores it on \
             this machine"
        );
        let hint = "use a name server that all instances can update, or remove `database`";
        reader.add_error(message, location, hint);
    }
}

/// The names of an account must be in a served zone, and those of a key in a local one.
fn check_permitted_names(
    serve: &ServeSettings,
    table: &ConfigTable,
    reader: &mut ConfigReader<'_>,
) {
    for (account, ServeAccountSettings { location, options }) in &serve.accounts {
        for pattern in &options.names {
            if serve.zone_of(pattern.base()).is_none() {
                let message = outside_zones_message(pattern, &format!("the account `{account}`"));
                reader.add_error(message, location, zones_hint(serve));
            }
        }
    }

    for (name, key) in &serve.keys {
        for pattern in &key.names {
            if !serve.local_zones().any(|(zone, ..)| pattern.base().is_within(zone)) {
                let message = outside_zones_message(pattern, &format!("the key `{name}`"));
                reader.add(
                    table.error(message, "use hostnames in zones with `provider = \"local\"`"),
                );
            }
        }
    }
}

impl ServeSettings {
    /// Errors for name servers whose names are in a local zone, but have no address there. The
    /// server works without these addresses, so only `dynflare check` reports the errors.
    pub fn missing_addresses(&self) -> Vec<Diagnostic> {
        let own_hosts = self.hosts_with_own_addresses();
        let is_local_zone =
            |zone: &DomainName| matches!(self.zones[zone].provider, ZoneBackend::Local(_));
        let is_local = |host: &DomainName| self.zone_of(host).is_some_and(is_local_zone);

        let mut errors = Vec::new();
        for (zone, settings, local) in self.local_zones() {
            for host in local.servers.iter().filter(|host| is_local(host)) {
                if own_hosts.contains(host) || self.has_client_for(host) {
                    continue;
                }
                let message = format!("the name server `{host}` of `{zone}` has no IP address");
                let hint = format!(
                    "use a hostname outside of your zones, or add an account or key with `names = \
                     [\"{host}\"]` that sets it"
                );
                errors.push(Diagnostic::error(message, &settings.location).with_hint(hint));
            }
        }
        errors
    }

    /// Whether a client can set the address of a name server. That needs an explicit permission.
    fn has_client_for(&self, host: &DomainName) -> bool {
        let of_accounts = self.accounts.values().flat_map(|account| &account.options.names);
        let of_keys = self.keys.values().flat_map(|key| &key.names);
        of_accounts
            .chain(of_keys)
            .any(|pattern| !matches!(pattern, NamePattern::Subdomains(_)) && pattern.base() == host)
    }
}

fn outside_zones_message(pattern: &NamePattern, subject: &str) -> String {
    format!("{subject} may update `{pattern}`, which is not in a served zone")
}

fn zones_hint(serve: &ServeSettings) -> String {
    if serve.zones.is_empty() {
        return "add the zone: `[serve.zones.\"dyn.example.org\"]`".to_owned();
    }
    let names = serve.zones.keys().map(DomainName::as_str);
    format!("the zones are {}", dynflare_net::text::suggest::quoted_list(names))
}
