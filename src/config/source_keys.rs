//! The keys of the tables `[sources.NAME]`.

use super::key::ConfigKey;
use dynflare_provider::registry::FieldVisibility::Secret;

/// The keys of a source.
pub const SOURCE_KEYS: &[ConfigKey] = &[
    ConfigKey::plain("agent", "`tunnel:ngrok`: URL of the ngrok agent (default: http://127.0.0.1:4040)"),
    ConfigKey::plain(
        "client",
        "`tunnel:`: how the tunnel reports the client's address: `x-forwarded-for` (default), `forwarded`, \
         `cf-connecting-ip` (default for cloudflared) or `proxy-protocol`",
    ),
    ConfigKey {
        visibility: Secret,
        ..ConfigKey::plain(
            "command",
            "`tunnel:URL`: program that opens the tunnel, with `{port}` for the local port; runs without a shell",
        )
    },
    ConfigKey::plain(
        "family",
        "`ipv4` or `ipv6`: only use the source for this address family (default: both)",
    ),
    ConfigKey {
        visibility: Secret,
        ..ConfigKey::plain("headers", "`url:`: table of HTTP headers; values can be references to secrets")
    },
    ConfigKey::plain(
        "hops",
        "`tunnel:`: number of the tunnel's own proxies, each of which appends an address to the header, 1 \
         (default) to 16",
    ),
    ConfigKey::plain("ipv4", "built-in source: base URL for IPv4; `echo:` and `url:`: separate URL for IPv4"),
    ConfigKey::plain("ipv6", "built-in source: base URL for IPv6; `echo:` and `url:`: separate URL for IPv6"),
    ConfigKey {
        visibility: Secret,
        ..ConfigKey::plain("key", "`echo:`: key shared with the server (a secret)")
    },
    ConfigKey::plain(
        "line",
        "`url:`: complete line that contains the address, with `{ip}` in its place, such as `WAN address: {ip}`",
    ),
    ConfigKey::plain(
        "match",
        "`url:`: regular expression for the complete line that contains the address, with one group for the \
         address, such as `WAN (?:IP|address): (.+)`",
    ),
    ConfigKey::plain(
        "operator",
        "custom source: its operator, `self` for yourself; sources of the same operator share one vote",
    ),
    ConfigKey::plain("port", "`tunnel:`: local port that the tunnel forwards to"),
    ConfigKey::plain(
        "proxy",
        "`url:`: proxy for the request, such as `socks5h://127.0.0.1:1080` (default: none)",
    ),
    ConfigKey::plain("public_key", "`echo:`: public Ed25519 key of the server"),
    ConfigKey::plain(
        "spec",
        "custom source: url:…, static:…, file:…, command:…, dns:…, stun:…, echo:…, tunnel:… or \
         interface[:NAME][?prefix=2001:db8::/32&temporary=allow]",
    ),
    ConfigKey::plain("trust", "`vote` (default), or `witness`: its answers are shown but not counted"),
    ConfigKey::plain("url", "built-in source: base URL for both address families"),
    ConfigKey::plain(
        "url_contains",
        "`tunnel:PROGRAM …`: text in the tunnel's URL, if the program prints several URLs",
    ),
];
