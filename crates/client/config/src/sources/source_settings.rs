//! The keys in the table of a source, and the kinds of sources that support them.

use crate::keys::key::declare_keys;
use crate::keys::proxies::parse_proxy;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::values::diagnostic::Diagnostic;
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_net::BaseUrl;
use dynflare_net::connection::proxy::Proxy;
use dynflare_net::echo::echo_signature::{EchoVerifier, SigningKeyError};
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::text::suggest;
use dynflare_source::settings::KEYS;
use dynflare_source::{BuiltInSource, LinePattern, Source, SourceSettings};
use std::num::NonZeroUsize;

declare_keys! {
    /// The keys of a source.
    pub const SOURCE_KEYS;
    /// The values that complete the `spec` of a custom source.
    struct SourceTable;
    fn read(table, reader, spec: &str);

    agent: BaseUrl {
        parse: LocatedValue::parse,
        description: "`tunnel:ngrok`: URL of the ngrok agent (default: http://127.0.0.1:4040)",
    }
    allow_private {
        description: "`false`: a record that names this source in `source` only accepts public \
                      addresses (default: true)",
    }
    client: ForwardingMethod {
        parse: |value| value.one_of(ForwardingMethod::WORDS),
        description: "`tunnel:`: how the tunnel reports the client's address: `x-forwarded-for` \
                      (default), `forwarded`, `cf-connecting-ip` (default for cloudflared) or \
                      `proxy-protocol`",
    }
    command: String {
        parse: LocatedValue::parse,
        visibility: Secret,
        description: "`tunnel:URL`: program that opens the tunnel, with `{port}` for the local \
                      port; runs without a shell",
    }
    family { description:
        "`ipv4` or `ipv6`: only use the source for this IP version (default: both)" }
    headers { visibility: Secret, description:
        "`url:`: table of HTTP headers; a secret value can be given as `file:PATH` or `env:NAME`" }
    hops: usize {
        parse: |value| value.integer(1..=16),
        description: "`tunnel:`: number of the tunnel's own proxies, each of which appends an \
                      address to the header, 1 (default) to 16",
    }
    ipv4: String {
        parse: LocatedValue::parse,
        description: "built-in source: base URL for IPv4; `echo:` and `url:`: separate URL for \
                      IPv4",
    }
    ipv6: String {
        parse: LocatedValue::parse,
        description: "built-in source: base URL for IPv6; `echo:` and `url:`: separate URL for \
                      IPv6",
    }
    key { visibility: Secret, description: "`echo:`: key shared with the server (a secret)" }
    line: (String, String) {
        parse: parse_line,
        description: "`url:`: complete line that contains the address, with `{ip}` in its place, \
                      such as `WAN address: {ip}`",
    }
    r#match: LinePattern {
        parse: |value| parse_pattern(value, line.is_some(), spec),
        description: "`url:`: regular expression for the complete line that contains the address, \
                      with one group for the address, such as `WAN (?:IP|address): (.+)`",
    }
    operator {
        description:
            "custom source: who runs it, `self` for yourself; sources with the same `operator` \
             count as one",
    }
    port: u16 {
        parse: |value| value.integer(1..=65_535),
        description: "`tunnel:`: local port that the tunnel forwards to",
    }
    proxy: Option<Proxy> {
        parse: parse_proxy,
        description: "`url:`: proxy for the request, such as `socks5h://127.0.0.1:1080` (default: \
                      none)",
    }
    public_key { description: "`echo:`: public Ed25519 key of the server" }
    spec {
        description: "custom source: url:…, static:…, file:…, command:…, dns:…, stun:…, echo:…, \
                      tunnel:… or interface[:NAME][?prefix=2001:db8::/32&temporary=allow]",
    }
    trust { description: "`vote` (default), or `witness`: its answers are shown but not counted" }
    url { description: "built-in source: base URL for both IPv4 and IPv6" }
    url_contains: String {
        parse: LocatedValue::parse,
        description: "`tunnel:PROGRAM …`: text in the tunnel's URL, if the program prints several \
                      URLs",
    }
}

/// The name of a shared secret in messages.
const KEY_NOUN: &str = "the shared secret";

/// Reads the keys that complete the `spec` of a custom source.
pub(crate) fn read_source_settings(
    spec: &str,
    table: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> SourceSettings {
    let kind = spec.trim().split(':').next().unwrap_or_default();
    for (key, kinds) in KEYS.iter().filter(|(_, kinds)| !kinds.contains(&kind)) {
        let kinds = suggest::quoted_list(kinds.iter().copied());
        reader.add_all(
            table.forbid(key, &format!("is only supported by sources of the kind {kinds}")),
        );
    }

    let values = SourceTable::read(table, reader, spec);
    let verifier = read_verifier(table, secret_access, reader);
    let verifier = reader.report(verifier).flatten();
    SourceSettings {
        ipv4: values.ipv4,
        headers: reader.headers(table, secret_access),
        line: values.line,
        pattern: values.r#match,
        proxy: values.proxy.flatten(),
        ipv6: values.ipv6,
        verifier,
        agent: values.agent,
        client: values.client,
        command: values.command,
        hops: values.hops.and_then(NonZeroUsize::new),
        port: values.port,
        url_contains: values.url_contains,
    }
}

/// Parses a line into the texts before and after the address.
fn parse_line(value: &LocatedValue) -> Result<(String, String), Diagnostic> {
    match value.trimmed_text()?.split_once("{ip}") {
        Some((before, after)) if !after.contains("{ip}") => {
            Ok((before.to_owned(), after.to_owned()))
        }
        _ => Err(value.error("the text must contain `{ip}` exactly once")),
    }
}

fn parse_pattern(
    value: &LocatedValue,
    has_line: bool,
    spec: &str,
) -> Result<LinePattern, Diagnostic> {
    let pattern = value.text()?.parse::<LinePattern>().map_err(|error| value.error(error))?;
    match (has_line, spec.contains('#')) {
        (false, false) => Ok(pattern),
        (true, _) => Err(value.error("cannot be used together with `line`")),
        (false, true) => Err(value.error("cannot be used together with the pointer after `#`")),
    }
}

fn read_verifier(
    table: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Result<Option<EchoVerifier>, Diagnostic> {
    if let Some(error) = table.exclude("public_key", "key") {
        return Err(error);
    }
    if let Some(value) = table.get("public_key") {
        let text = value.text().map_err(|error| error.with_key("public_key"))?;
        return EchoVerifier::from_public_key(text)
            .map(Some)
            .map_err(|error| value.error(format!("`public_key`: the key {error}")));
    }

    let Some(value) = table.get("key") else { return Ok(None) };
    let secret = reader.secret(value, KEY_NOUN, secret_access)?;
    EchoVerifier::from_shared_secret(&secret).map(Some).map_err(|error| {
        let diagnostic = value.error(format!("{KEY_NOUN} {error}"));
        match error {
            SigningKeyError::PrivateKey => diagnostic,
            SigningKeyError::TooShort | SigningKeyError::InvalidHex => diagnostic
                .with_hint("create one with `dynflare serve --echo --new-key hmac-sha256`"),
        }
    })
}

pub(crate) fn is_built_in(name: &str) -> bool {
    BuiltInSource::find(name).is_some()
}

pub(crate) fn parse_spec(
    value: &LocatedValue,
    settings: &SourceSettings,
) -> Result<Source, Diagnostic> {
    Source::parse_with(value.text()?, settings).map_err(|error| {
        // In the library's message, a hint follows the semicolon.
        let text = error.to_string();
        match text.split_once("; ") {
            Some((message, hint)) => value.error(message).with_hint(hint),
            None => value.error(&text),
        }
    })
}
