//! Converts URLs that update an address at a provider, as in commands and in the settings of
//! routers.

use crate::draft::{AddressSource, Families, ImportDraft};
use crate::ledger::{ImportedCredential, ImportedCredentials};
use crate::readers::custom;
use crate::record::{ImportedRecord, ImportedZone};
use crate::substitution::value_of_expanded;
use crate::text::split_pair;
use crate::tree::NamedScalar;
use crate::{mapping, source, url};
use dynflare_config::record::option_pairs;
use dynflare_net::text::url_parts::UrlParts;
use std::net::{IpAddr, Ipv6Addr};

/// The parameters that contain names, in order of priority.
const NAMES: &[&str] = &["hostname", "host", "domains", "domain", "zone", "subdomain"];
const USERS: &[&str] = &["username", "user", "login", "account"];
const PASSWORDS: &[&str] = &["password", "token", "key", "passwd", "pass", "pw"];
const V4_ADDRESSES: &[&str] =
    &["myip", "ip", "ipv4", "myipv4", "ipv4addr", "address", "ipaddress", "dnsto"];
const V6_ADDRESSES: &[&str] = &["ipv6", "myipv6", "ip6", "myip6", "ipv6addr"];

/// In place of an address, this leaves the record as it is.
const PRESERVE: &str = "preserve";

/// The parameters that select the format of the reply, or that leave other records as they are.
const HARMLESS: &[&str] =
    &["backmx", "clear", "format", "offline", "system", "verbose", "wildcard"];

/// Servers that expect the zone and the name relative to it.
const NAMECHEAP: &str = "dynamicdns.park-your-domain.com";

/// The parts of a URL. They are expanded texts, which can contain unknown variables.
#[derive(Clone)]
pub(super) struct UpdateUrl {
    pub(super) host: String,
    /// The scheme, the host and the port.
    server: String,
    pub(super) path: String,
    /// The decoded parameters, with names in lower case.
    parameters: Vec<(String, String)>,
    /// The user name and the password before the host.
    pub(super) login: Option<(String, String)>,
}

impl UpdateUrl {
    /// Finds a URL in a word such as `url=https://…`.
    pub(super) fn find(word: &str) -> Option<Self> {
        let start =
            ["https://", "http://"].into_iter().filter_map(|scheme| word.find(scheme)).min()?;
        let text = &word[start..];
        let parts = UrlParts::split(text);
        let scheme = parts.scheme?;
        let login = parts.login.map(|login| split_pair(login, ':'));

        let mut found = Self {
            host: url::host(text),
            server: format!("{scheme}://{}", url::server_and_path(text).0),
            path: parts.path().to_owned(),
            parameters: Vec::new(),
            login: login.map(|(user, password)| (decoded(user), decoded(password))),
        };
        found.add_parameters(parts.query().unwrap_or_default());
        Some(found)
    }

    /// Adds the parameters of a query or a form.
    pub(super) fn add_parameters(&mut self, query: &str) {
        for (key, value) in option_pairs(query) {
            self.parameters.push((decoded(key).to_lowercase(), decoded(value).trim().to_owned()));
        }
    }

    /// The parameters that the import does not use.
    fn unused_parameters(&self) -> Vec<&(String, String)> {
        let mut used: Vec<&str> = [V4_ADDRESSES, V6_ADDRESSES, HARMLESS].concat();
        for alternatives in [NAMES, USERS, PASSWORDS] {
            used.extend(alternatives.iter().find(|key| self.first_value(&[key]).is_some()));
        }
        if self.host == NAMECHEAP {
            used.push("domain");
        }

        let mut unused = Vec::new();
        for parameter @ (key, value) in &self.parameters {
            if let Some(position) = used.iter().position(|other| other == key) {
                // Of several parameters with the same name, only the first is used.
                used.swap_remove(position);
            } else if !value.eq_ignore_ascii_case("nochg") {
                unused.push(parameter);
            }
        }
        unused
    }

    /// Whether the URL updates an address at a known provider, or with a known protocol.
    pub(super) fn is_update(&self) -> bool {
        let is_known = mapping::find_server_row(&self.host).is_some();
        let has_name = self.first_value(NAMES).is_some() || self.login.is_some();
        // Other requests delete the address, or set a TXT record.
        let sets_address =
            self.first_value(&["txt"]).is_none() && !self.is_on("clear") && !self.is_on("offline");
        sets_address && (self.path == custom::SCRIPT || (is_known && has_name))
    }

    /// Whether a parameter is enabled.
    fn is_on(&self, key: &str) -> bool {
        let is_on =
            |value: &str| matches!(value.to_lowercase().as_str(), "1" | "on" | "true" | "yes");
        self.first_value(&[key]).is_some_and(is_on)
    }

    /// The value of the first of these parameters that exists.
    fn first_value(&self, keys: &[&str]) -> Option<&str> {
        let value = |key: &&str| self.parameters.iter().find(|(name, _)| name == key);
        keys.iter().find_map(value).map(|(_, value)| value.as_str())
    }

    /// The families that the request updates. Without an address, the provider uses that of the
    /// connection.
    pub(super) fn families(&self) -> Families {
        let has = |keys| self.addresses(keys).next().is_some();
        let has_ipv6_value =
            self.addresses(V4_ADDRESSES).any(|value| value.parse::<Ipv6Addr>().is_ok());
        let is_ipv6_host = source::families_of(&self.server) == Families::V6;

        match (has(V4_ADDRESSES), has(V6_ADDRESSES)) {
            (true, true) => Families::Both,
            (false, true) => Families::V6,
            _ if has_ipv6_value || is_ipv6_host => Families::V6,
            _ => Families::V4,
        }
    }

    /// The addresses in these parameters.
    fn addresses(&self, keys: &'static [&str]) -> impl Iterator<Item = &str> {
        keys.iter().filter_map(|key| self.first_value(&[key])).filter(|value| *value != PRESERVE)
    }

    /// Adds its user name and password as `login` and `password`.
    fn insert_login(&self, credentials: &mut ImportedCredentials, scalar: &NamedScalar) {
        let (user, password) = match &self.login {
            Some((user, password)) => (user.as_str(), password.as_str()),
            None => (
                self.first_value(USERS).unwrap_or_default(),
                self.first_value(PASSWORDS).unwrap_or_default(),
            ),
        };
        for (key, text) in [("login", user), ("password", password)] {
            if !text.is_empty() {
                let credential =
                    ImportedCredential { value: value_of_expanded(text), scalar: scalar.clone() };
                credentials.insert(key, credential);
            }
        }
    }

    /// The names, each with its zone if the URL contains it.
    fn names(&self) -> Vec<(String, ImportedZone)> {
        if self.host == NAMECHEAP {
            let zone = self.first_value(&["domain"]).unwrap_or_default();
            let name = self.first_value(&["host"]).unwrap_or("@");
            return vec![(name.to_owned(), ImportedZone::OfRelativeName(zone.to_owned()))];
        }

        // Some providers expect the name as the user.
        let user = self.login.as_ref().map(|(user, _)| user.as_str());
        let user = user.filter(|user| user.contains('.') && !user.contains('@'));

        let own_zone = match self.host.trim_start_matches("www.") {
            "duckdns.org" => ".duckdns.org",
            "freemyip.com" => ".freemyip.com",
            _ => "",
        };
        let names = self.first_value(NAMES).or(user).unwrap_or_default().split(',').map(str::trim);
        let absolute = |name: &str| {
            if name.contains('.') { name.to_owned() } else { format!("{name}{own_zone}") }
        };
        names
            .filter(|name| !name.is_empty())
            .map(|name| (absolute(name), ImportedZone::Unknown))
            .collect()
    }
}

/// Removes the percent-encoding of an expanded text.
fn decoded(text: &str) -> String {
    url::decoded(&text.replace("%24", "$$"))
}

/// Adds the records of a URL. Credentials that are not in the URL are in `credentials`, as `login`
/// and `password`. `is_public` says whether the text for an address comes from a public service.
pub(super) fn add(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    url: &UpdateUrl,
    families: Families,
    is_public: impl Fn(&str) -> bool,
    mut credentials: ImportedCredentials,
) {
    url.insert_login(&mut credentials, scalar);
    for (keys, family) in [(V4_ADDRESSES, Families::V4), (V6_ADDRESSES, Families::V6)] {
        // If it is the only one, a parameter such as `myip` can have either IP version.
        let family = if families == Families::Both { family } else { families };
        for value in url.addresses(keys) {
            add_address(draft, scalar, value, family, is_public(value));
        }
    }
    for (key, value) in url.unused_parameters() {
        draft.ledger.note_unread(NamedScalar::new(&format!("?{key}"), scalar.place, value).into());
    }

    let names = url.names();
    if names.is_empty() {
        draft.report_lost(scalar, "the URL contains no hostname, so there is no record");
    }
    for (name, zone) in names {
        if name.contains('$') {
            draft.report_lost(
                scalar,
                "the hostname is in a variable whose value is not known: add a record for it",
            );
            continue;
        }

        let name = scalar.with_text(&name);
        mapping::insert_host(&mut credentials, &name);
        let Some(account) =
            custom::account_of_server(draft, scalar, &url.server, None, &credentials)
        else {
            continue;
        };

        let record = ImportedRecord { name, zone, families, options: Vec::new() };
        if url.is_on("wildcard") {
            draft.add_record(account, record.wildcard());
        }
        draft.add_host(account, record);
    }
}

/// Adds the source of the address that a request sends for these families.
pub(super) fn add_address(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    value: &str,
    families: Families,
    is_public: bool,
) {
    // The provider then uses the address of the connection.
    if matches!(value, "" | "auto") {
        return;
    }

    if let Ok(address) = value.parse::<IpAddr>() {
        let families = if address.is_ipv4() { Families::V4 } else { Families::V6 };
        draft.add_source(families, AddressSource::Custom(format!("static:{address}")), scalar);
    } else if is_public {
        let reason = "instead of the address in this request, Dynflare publishes the one that most \
                      of several independent IP lookup services report";
        draft.report_changed(scalar, reason);
    } else {
        draft.add_unknown_source(families, value, scalar);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_requests_that_update_an_address() {
        for (url, expected) in [
            ("url=https://www.duckdns.org/update?domains=home&token=t&ip=", Some(Families::V4)),
            (
                "https://ipv6.dynv6.com/api/update?hostname=home.dynv6.net&token=t",
                Some(Families::V6),
            ),
            (
                "https://dynv6.com/api/update?hostname=home.dynv6.net&ipv4=auto&ipv6=auto",
                Some(Families::Both),
            ),
            ("https://home.dedyn.io:t@update.dedyn.io/", Some(Families::V4)),
            (
                "https://dns.example.net/nic/update?hostname=home.example.org&myip=2001:db8::1",
                Some(Families::V6),
            ),
            ("https://www.duckdns.org/update?domains=home&token=t&txt=challenge", None),
            ("https://www.duckdns.org/update?domains=home&token=t&clear=true", None),
            ("https://ddns.oray.com/checkip", None),
            ("https://api.ipify.org/?format=text", None),
        ] {
            let found = UpdateUrl::find(url).filter(UpdateUrl::is_update);
            assert_eq!(found.map(|url| url.families()), expected, "{url}");
        }
    }
}
