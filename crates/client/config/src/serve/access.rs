//! The permissions in `[serve]`: accounts of the update endpoint, keys of the name server, and its
//! secondaries.

use crate::keys::key::declare_keys;
use crate::keys::key_index::is_word_with;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::records::record::ADDRESS_TYPES;
use crate::secrets::tsig_key::parse_key;
use crate::serve::{display_name, named_tables};
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::ConfigLocation;
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_messages::shell::quote;
use dynflare_net::secret::Secret;
use dynflare_provider::rfc2136::settings::TsigKey;
use dynflare_server_settings::DnsKey;
use dynflare_server_settings::{
    DnsKeyOptions, NamePattern, ServeSecondarySettings, UpdateAccountOptions,
};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

declare_keys! {
    /// The keys of an account of the update endpoint.
    pub const SERVE_ACCOUNT_KEYS;
    struct AccountTable;
    fn read(table, reader, secret_access: SecretAccess);

    names: Vec<NamePattern> {
        parse: |value| value.non_empty_list(|item| parse_pattern(item, DevicePolicy::Allowed)),
        description:
            "hostnames that the account can update; `*.lab.dyn.example.org` includes all \
             subdomains of `lab.dyn.example.org`, at most 10,000 in a zone of the built-in name \
             server without a database, except the names of this server and of its zones' name \
             servers, which must be listed explicitly; `nas.dyn.example.org?host_id=::1234` is a \
             device behind the router",
    }
    password: Secret {
        parse: |value| reader.secret(value, "the hash of the password", secret_access),
        visibility: Secret,
        description: "argon2id hash of the password (a secret), created by `dynflare serve account \
                      add NAME`",
    }
    token: Secret {
        parse: |value| reader.secret(value, "the hash of the token", secret_access),
        visibility: Secret,
        description: "hash of the token (a secret), for the provider `dynflare`",
    }
    types: Vec<RecordType> {
        parse: |value| parse_types(value, ADDRESS_TYPES),
        default: "A, AAAA",
        description: "record types that the account can update: `A`, `AAAA` (default: both)",
    }
}

declare_keys! {
    /// The keys of a TSIG key of the name server.
    pub const SERVE_KEY_KEYS;
    struct KeyTable;
    fn read(table, reader, secret_access: SecretAccess);

    key: Secret {
        parse: |value| reader.key_file(value, "the TSIG key", secret_access),
        visibility: Secret,
        description: "TSIG key (a secret): the output of `tsig-keygen`, or ALGORITHM:NAME:SECRET",
    }
    names: Vec<NamePattern> {
        parse: |value| value.non_empty_list(|item| parse_pattern(item, DevicePolicy::Forbidden)),
        description:
            "hostnames that the key can update (RFC 2136), as for accounts, but without the limit \
             of 10,000 hostnames",
    }
    transfer: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: the key can transfer the zones",
    }
    types: Vec<RecordType> {
        parse: |value| parse_types(value, RecordType::all()),
        description: "record types that the key can update (default: all supported types)",
    }
}

declare_keys! {
    /// The keys of a secondary.
    pub const SERVE_SECONDARY_KEYS;
    struct SecondaryTable;
    fn read(table, reader, keys: Option<&BTreeMap<String, DnsKeyOptions>>);

    address: SocketAddr {
        parse: parse_server,
        description: "address for notifications about changes (NOTIFY), with `:PORT` if it is not \
                      53; can transfer the zones",
    }
    signed_by: String {
        parse: |value| parse_key_name(value, keys),
        description: "key in `[serve.keys]` that signs notifications and zone transfers",
    }
}

/// An account of the update endpoint.
#[derive(Clone, Debug)]
pub struct ServeAccountSettings {
    /// Its location.
    pub location: ConfigLocation,
    /// Its credentials and permissions.
    pub options: UpdateAccountOptions,
}

/// The tables `[serve.accounts.NAME]`.
pub(super) fn accounts(
    serve: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> BTreeMap<String, ServeAccountSettings> {
    let mut accounts = BTreeMap::new();
    for (name, table) in named_tables(serve, "accounts", SERVE_ACCOUNT_KEYS, reader) {
        if !check_name("accounts", &name, &table, reader) {
            continue;
        }
        let AccountTable { names, password, token, types } =
            AccountTable::read(&table, reader, secret_access);

        let hint = format!(
            "run `dynflare serve account add {}` and copy the lines that it prints",
            quote(&name)
        );
        if !table.has("password") && !table.has("token") {
            let message = format!("the account `{name}` has neither a password nor a token");
            reader.add(table.error(message, &hint));
        }
        for (key, secret, prefix) in
            [("password", &password, "$argon2id$"), ("token", &token, "sha256:")]
        {
            // If secrets are not read, there is no hash to check.
            if secret_access == SecretAccess::Read
                && secret.as_ref().is_some_and(|hash| !hash.expose().starts_with(prefix))
            {
                let message =
                    format!("`{key}`: expected the hash of the {key}, not the {key} itself");
                reader.add_error(message, table.location_of(key), &hint);
            }
        }

        if !table.has("names") {
            let hint = "add `names`, for example `names = [\"home.dyn.example.org\", \
                        \"*.lab.dyn.example.org\"]`";
            reader.add(table.error(format!("the account `{name}` has no `names`"), hint));
        }

        let options = UpdateAccountOptions {
            password,
            token,
            names: names.unwrap_or_default(),
            types: types.value,
        };
        accounts.insert(name, ServeAccountSettings { location: table.location, options });
    }
    accounts
}

/// The tables `[serve.keys.NAME]`.
pub(super) fn keys(
    serve: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> BTreeMap<String, DnsKeyOptions> {
    let mut keys = BTreeMap::new();
    for (name, table) in named_tables(serve, "keys", SERVE_KEY_KEYS, reader) {
        if !check_name("keys", &name, &table, reader) {
            continue;
        }
        let KeyTable { key, names, transfer, types } =
            KeyTable::read(&table, reader, secret_access);

        if !table.has("key") {
            let hint = "copy the output of `tsig-keygen`, or write ALGORITHM:NAME:SECRET";
            reader.add(table.error(format!("`[serve.keys.{name}]` has no `key`"), hint));
        } else if !transfer.value && !table.has("names") {
            let hint = "add `names` that it may update, or `transfer = true`";
            reader.add(table.error(format!("the key `{name}` has no permissions"), hint));
        }
        // If secrets are not read, there is no key to check.
        if secret_access == SecretAccess::Skip {
            continue;
        }

        let Some(secret) = key else { continue };
        let parsed = parse_key(secret.expose(), table.location_of("key"));
        let Some(key) = reader.report_key("key", parsed) else { continue };
        reader.secrets.push(key.secret.clone());

        let (names, types) = (names.unwrap_or_default(), types.unwrap_or_default());
        keys.insert(
            name,
            DnsKeyOptions { key: to_dns_key(&key), names, types, transfer: transfer.value },
        );
    }
    keys
}

fn to_dns_key(key: &TsigKey) -> DnsKey {
    let name = DomainName::parse(&key.name).expect("invariant: a parsed key has a valid name");
    let secret = key.octets().expect("invariant: a parsed key has a valid secret");
    DnsKey { name, algorithm: key.algorithm, secret }
}

/// The tables `[serve.secondaries.NAME]`. `keys` is `None` if secrets are not read.
pub(super) fn secondaries(
    serve: &ConfigTable,
    keys: Option<&BTreeMap<String, DnsKeyOptions>>,
    reader: &mut ConfigReader<'_>,
) -> BTreeMap<String, ServeSecondarySettings> {
    let mut secondaries = BTreeMap::new();
    for (name, table) in named_tables(serve, "secondaries", SERVE_SECONDARY_KEYS, reader) {
        let SecondaryTable { address, signed_by } = SecondaryTable::read(&table, reader, keys);
        if !table.has("address") {
            let hint = "add `address = \"192.0.2.54\"`, with `:PORT` if it is not 53";
            let message = format!("the secondary `{}` has no `address`", display_name(&name));
            reader.add(table.error(message, hint));
        }

        if let (Some(keys), Some(key)) = (keys, &signed_by)
            && keys.get(key).is_some_and(|key| !key.transfer)
        {
            let hint = format!("add `transfer = true` to `[serve.keys.{key}]`");
            reader.add(table.error(format!("the key `{key}` may not transfer zones"), hint));
        }
        if let Some(address) = address {
            secondaries.insert(name, ServeSecondarySettings { address, key: signed_by });
        }
    }
    secondaries
}

/// Parses the name of one of the keys, if they are known.
fn parse_key_name(
    value: &LocatedValue,
    keys: Option<&BTreeMap<String, DnsKeyOptions>>,
) -> Result<String, Diagnostic> {
    let text = value.trimmed_text()?;
    if let Some(keys) = keys
        && !keys.contains_key(text)
    {
        let hint =
            format!("add a table `[serve.keys.{}]` with `transfer = true`", display_name(text));
        let error = value.error(format!("unknown key `{text}`")).with_hint(hint);
        return Err(error.with_suggestion(text, keys.keys().map(String::as_str)));
    }
    Ok(text.to_owned())
}

/// Parses an address with an optional port; the default is 53.
fn parse_server(value: &LocatedValue) -> Result<SocketAddr, Diagnostic> {
    let text = value.trimmed_text()?;
    let without_port = |_| text.parse::<IpAddr>().map(|address| SocketAddr::new(address, 53));
    text.parse().or_else(without_port).map_err(|_| {
        let hint = "write it like `192.0.2.54`, `192.0.2.54:5353` or `[2001:db8::54]:5353`";
        value.error(format!("`{text}` is not the address of a name server")).with_hint(hint)
    })
}

/// Whether names may have host IDs, for devices behind a router.
#[derive(Clone, Copy)]
enum DevicePolicy {
    Allowed,
    Forbidden,
}

fn parse_pattern(item: &LocatedValue, devices: DevicePolicy) -> Result<NamePattern, Diagnostic> {
    let text = item.trimmed_text()?;
    let parse_name = |name| names::parse_absolute(name).map_err(|message| item.error(message));
    if let Some((name, option)) = text.split_once('?') {
        let (Some(host_id), DevicePolicy::Allowed) = (option.strip_prefix("host_id="), devices)
        else {
            return Err(item.error(format!("unknown option `{option}`")));
        };
        let host_id = host_id.parse().map_err(|error| item.error(error))?;
        return match parse_name(name)? {
            name if name.is_wildcard() => Err(item.error("a wildcard cannot have a host ID")),
            name => Ok(NamePattern::Device(name, host_id)),
        };
    }

    match text.strip_prefix("*.") {
        Some(base) => parse_name(base).map(NamePattern::Subdomains),
        None => match parse_name(text)? {
            name if name.is_wildcard() => Err(item.error("a wildcard must have the form `*.NAME`")),
            name => Ok(NamePattern::Exact(name)),
        },
    }
}

fn parse_types(
    value: &LocatedValue,
    allowed: impl IntoIterator<Item = RecordType>,
) -> Result<Vec<RecordType>, Diagnostic> {
    let words: Vec<(&str, RecordType)> =
        allowed.into_iter().map(|rtype| (rtype.as_str(), rtype)).collect();
    value.non_empty_list(|item| item.one_of(&words))
}

/// Checks that the name of a table is a simple word, because it is used in logs and on command
/// lines.
fn check_name(
    section: &str,
    name: &str,
    table: &ConfigTable,
    reader: &mut ConfigReader<'_>,
) -> bool {
    if name.len() <= 64 && is_word_with(name, "-_.@") {
        return true;
    }
    let message = format!(
        "`{section}`: a name can only contain letters, digits, `-`, `_`, `.` and `@`, at most 64 \
         characters"
    );
    reader.add(Diagnostic::error(message, &table.location));
    false
}
