//! An RFC 2136 account: server, TSIG key, transport. The key is a single text, or it consists of
//! three settings.

use crate::accounts::{AccountFormat, AccountReader, FIELDS, PROXY, TYPE, parse_credential};
use crate::keys::key::declare_keys;
use crate::secrets::secret::SecretReference;
use crate::secrets::tsig_key::{KEY_NOUN, check_key, parse_key};
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::ConfigLocation;
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_net::secret::Secret;
use dynflare_provider::AccountSettings;
use dynflare_provider::registry::FieldLines;
use dynflare_provider::rfc2136::INFO;
use dynflare_provider::rfc2136::settings::{
    Rfc2136Server, Rfc2136Settings, Rfc2136Transport, TsigKey,
};
use dynflare_record_data::TsigAlgorithm;

declare_keys! {
    pub(super) const KEYS;
    struct Rfc2136Table;
    fn read(table, reader);

    key: SecretReference {
        parse: |value| parse_credential(value, KEY_NOUN),
        visibility: Secret,
        variables: ["RFC2136_KEY"],
        noun: KEY_NOUN,
        description: "TSIG key (a secret): the output of `tsig-keygen`, or ALGORITHM:NAME:SECRET \
                      as for `nsupdate -y`",
    }
    key_algorithm: TsigAlgorithm {
        parse: parse_algorithm,
        default: "hmac-sha256",
        description: "`hmac-sha256` (default), `hmac-sha384`, `hmac-sha512`, or `hmac-sha1` for \
                      old servers",
    }
    key_name: String {
        parse: parse_key_name,
        description: "name of the TSIG key, with `key_secret`",
    }
    key_secret: SecretReference {
        parse: |value| parse_credential(value, "the secret of the TSIG key"),
        visibility: Secret,
        description: "secret of the TSIG key, in base64",
    }
    refresh_after {
        description: "time after which unchanged records are written again, 1h to 365d, for \
                      servers that delete old records (scavenging)",
    }
    server: String {
        parse: |value| value.parse::<Rfc2136Server>().and(value.text()).map(str::to_owned),
        variables: ["RFC2136_SERVER"],
        noun: "the server",
        description: "primary name server of the zone: NAME, ADDRESS, NAME:PORT, IPV4:PORT or \
                      [IPV6]:PORT; with TLS, ADDRESS#NAME verifies another name in the certificate",
    }
    transport: Rfc2136Transport {
        parse: |value| value.one_of(TRANSPORTS),
        default: "auto",
        description: "`auto` (default), `udp`, `tcp`, or `tls` (port 853); the certificate must be \
                      valid for the server's name (see `ca_file`)",
    }
}

/// The values of `transport`.
const TRANSPORTS: &[(&str, Rfc2136Transport)] = &[
    ("auto", Rfc2136Transport::Auto),
    ("tcp", Rfc2136Transport::Tcp),
    ("tls", Rfc2136Transport::Tls),
    ("udp", Rfc2136Transport::Udp),
];

/// The recommended values of `key_algorithm`.
const ALGORITHMS: &[(&str, TsigAlgorithm)] = &[
    ("hmac-sha256", TsigAlgorithm::Sha256),
    ("hmac-sha384", TsigAlgorithm::Sha384),
    ("hmac-sha512", TsigAlgorithm::Sha512),
];

pub(super) const FORMAT: AccountFormat =
    AccountFormat { provider: INFO.id, keys: KEYS, common_keys: &[PROXY, TYPE], read, ..FIELDS };

fn read(account: &mut AccountReader<'_, '_>) -> Option<AccountSettings> {
    let values = Rfc2136Table::read(account.table, account.reader);
    account.reader.add_all(check_key_parts(account.table));
    if !account.is_used {
        return None;
    }

    let server = read_server(&values, account);
    let transport = values.transport.value;
    let reference = account.variable("key").or(values.key.as_ref());
    let key = match (reference, &values.key_name, &values.key_secret) {
        (Some(reference), _, _) => {
            let to_key = |text: Secret| parse_key(text.expose(), &reference.location);
            Some(read_key(&reference.clone().with_lines(FieldLines::Several), account, to_key)?)
        }
        (None, Some(name), Some(reference)) => {
            let algorithm = values.key_algorithm.value;
            let to_key = |secret| {
                check_key(TsigKey { name: name.clone(), algorithm, secret }, &reference.location)
            };
            Some(read_key(reference, account, to_key)?)
        }
        (None, _, _) => None,
    };
    Some(AccountSettings::Rfc2136(Rfc2136Settings { server: server?, key, transport }))
}

/// The error if the table has parts of a key in addition to a complete one, or not all of them.
fn check_key_parts(table: &ConfigTable) -> Option<Diagnostic> {
    if table.has("key") {
        return ["key_algorithm", "key_name", "key_secret"]
            .iter()
            .find_map(|part| table.exclude("key", part));
    }
    if table.has("key_name") || table.has("key_secret") {
        return table
            .require("key_name", "key_secret")
            .or_else(|| table.require("key_secret", "key_name"));
    }
    table.forbid("key_algorithm", "requires `key_name` and `key_secret`")
}

fn read_server(values: &Rfc2136Table, account: &mut AccountReader<'_, '_>) -> Option<String> {
    let transport = values.transport.value;
    let server = if let Some(reference) = account.variable("server") {
        check_server(account.read_value(reference)?.expose(), transport, &reference.location)
    } else if let Some(value) = account.table.get("server") {
        check_server(values.server.as_ref()?, transport, &value.location)
    } else {
        let hint = if account.is_built_in() {
            "set RFC2136_SERVER, or `server` in `[providers.rfc2136]`, to the zone's primary server"
                .to_owned()
        } else {
            format!("add `server = \"ns1.example.org\"` to `[providers.{}]`", account.name)
        };
        Err(account.table.error(format!("the account `{}` has no `server`", account.name), hint))
    };
    account.reader.report(server)
}

fn check_server(
    text: &str,
    transport: Rfc2136Transport,
    location: &ConfigLocation,
) -> Result<String, Diagnostic> {
    let server =
        text.parse::<Rfc2136Server>().map_err(|error| Diagnostic::error(error, location))?;
    match &server.certificate_name {
        // Without TLS, nothing would verify the name.
        Some(name) if transport != Rfc2136Transport::Tls => {
            let message = format!("`server`: the certificate name `{name}` requires TLS");
            Err(Diagnostic::error(message, location)
                .with_hint("set `transport = \"tls\"`, or remove the name after `#`"))
        }
        _ => Ok(text.trim().to_owned()),
    }
}

/// Reads a key or its secret, and notes an algorithm that is not recommended (RFC 8945 §6).
fn read_key(
    reference: &SecretReference,
    account: &mut AccountReader<'_, '_>,
    to_key: impl Fn(Secret) -> Result<TsigKey, Diagnostic>,
) -> Option<TsigKey> {
    let secret = account.read_credential(reference)?;
    let key = account.reader.report(to_key(secret))?;
    if key.algorithm == TsigAlgorithm::Sha1 {
        let message = format!("{KEY_NOUN} uses hmac-sha1, which is no longer recommended");
        let hint = "if the server supports it, create a key with `tsig-keygen -a hmac-sha256`";
        account.reader.add_note(message, &reference.location, hint);
    }
    Some(key)
}

/// Parses the value of `key_algorithm`. The error only suggests recommended algorithms.
fn parse_algorithm(value: &LocatedValue) -> Result<TsigAlgorithm, Diagnostic> {
    let sha1 = TsigAlgorithm::Sha1.to_string();
    if value.text().is_ok_and(|text| text.eq_ignore_ascii_case(&sha1)) {
        return Ok(TsigAlgorithm::Sha1);
    }
    value.one_of(ALGORITHMS)
}

fn parse_key_name(value: &LocatedValue) -> Result<String, Diagnostic> {
    let name = names::parse_absolute(value.trimmed_text()?);
    name.map(|name| name.to_string())
        .map_err(|error| value.error(format!("invalid key name: {error}")))
}
