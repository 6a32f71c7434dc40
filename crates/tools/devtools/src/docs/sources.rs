//! Generates the reference page about the sources: the built-in services, and the forms for other
//! ones.

use crate::docs::configuration::add_keys;
use crate::docs::{add_table, start_page};
use dynflare::config;
use dynflare_core::quorum::VotingRight;
use dynflare_source::{BuiltInSource, SOURCES};

const INTRODUCTION: &str = "\
A source reports your public IP address. For each lookup, Dynflare chooses sources at random and \
accepts the address on which most of them agree. Sources of the same operator share one vote. \
`dynflare sources` shows their past results.

Dynflare has no agreement with these operators.

## Default sources";

const OTHERS: &str = "
## Other built-in sources

To use one of these, add its ID to `pool`, or use `--source ID`. If an answer could be forged on \
its way, it is shown, but not counted. Unless you set `pool` or `privacy`, the daemon also \
[asks](../guide/how-it-works.md#how-often-dynflare-checks) those with UDP between its \
checks, except `stun-nextcloud`. With `privacy = \"provider-only\"` at Cloudflare, it asks \
`stun-cloudflare`.
";

const CUSTOM: &str = r#"
## Your own sources

Use one of these forms with `--source`, in `pool`, or as `spec` in a table:

```toml
[sources.office]
spec = "url:https://ip.example.org/"
family = "ipv4"
```

Add the name of the table, here `office`, to `pool`.

| form | reads the address from | counted |
|---|---|---|
| [`url:URL`](#web-service) | a web service | yes |
| [`dns:TRANSPORT://SERVER/NAME`](#name-server) | a name server | if encrypted |
| [`stun:SERVER`](#stun-server) | a STUN server | if encrypted |
| [`router`](#router) | your router | no |
| [`interface`](#network-interface) | a network interface of this machine | yes |
| [`tunnel:URL`](#tunnel) | a tunnel to this machine | with HTTPS |
| [`echo:URL`](#your-own-server) | your own server | with HTTPS or signed answers |
| [`static:ADDRESS`, `file:/PATH`, `command:PROGRAM`](#fixed-address-file-or-program) | the configuration, a file, or a program | yes |

With `trust`, you decide yourself whether the answers of a source are counted.

### Web service

`url:https://ip.example.org/` must return status 200 and only the address.

* If the answer is JSON, append a JSON Pointer to the address: `url:https://ip.example.org/json#/data/ip`.
* If it is a longer text, set `line` or `match`. It can have up to 4096 bytes.
* Redirects are not followed. Only a `proxy` in the table of this source is used.

### Name server

`dns:tls://192.0.2.53#dns.example.org/whoami.example.org` asks a name server that returns the address of the client.

| form | protocol | port |
|---|---|---|
| `dns:https://HOST/PATH?name=NAME&type=TYPE&class=CLASS` | DNS over HTTPS | 443 |
| `dns:tls://ADDRESS[#HOST]/NAME[/TYPE[/CLASS]]` | DNS over TLS | 853 |
| `dns:udp://SERVER/NAME[/TYPE[/CLASS]]`, `dns:tcp://…` | plain DNS; not counted | 53 |

The type is `A`, `AAAA` or `TXT`, and the class `IN` or `CH`. The answer must contain exactly one address.

### STUN server

`stun:HOST` uses UDP and `stun:tcp://HOST` TCP (port 3478), and `stun:tls://HOST` TLS (port 5349). Only answers over TLS are
counted.

### Router

`upnp`, `nat-pmp` and `pcp` use one protocol, and `router` tries all three. They only report an IPv4 address.

* The router is the default gateway. To ask another one, append its address, such as `pcp:192.0.2.1` or `upnp:URL`.
* Its answer is easy to forge in the local network. It is only counted with `trust = "vote"` or
  `privacy = "provider-only"`.

### Network interface

`interface` uses the interface of the default route, and `interface:eth0` a certain one. Private, deprecated and temporary
addresses are skipped, and `dynflare detect` shows the reasons. If several addresses remain, Dynflare uses the one with the
longest lifetime, and keeps it published as long as it is valid and its prefix is in use. Options follow after `?` and are
separated by `&`:

| option | meaning |
|---|---|
| `prefix=2001:db8::/32` | only use addresses in this network; can be repeated |
| `temporary=allow` | also use temporary addresses |
| `all` | publish all addresses; in `pool`, this must be the only source |

### Tunnel

Dynflare sends itself a request through a tunnel, and the tunnel's server reports where the request came from. There is
[a complete example with `ssh -R`](../guide/original-wishes.md#find-your-address-through-a-tunnel).

| form | tunnel |
|---|---|
| `tunnel:URL#port=PORT` | already open, and forwards to this local port |
| `tunnel:ngrok` | of the running ngrok agent |
| `tunnel:PROGRAM ARGUMENT …` | opened by this program, which prints the URL; `{port}` is the local port |

### Your own server

`echo:https://ip.example.org` asks a machine on which `dynflare serve --echo` runs. If its answers are signed, they can be
the only source. Set `public_key` or `key` for this.

Such a server can also test your TCP ports from outside for `doctor`. Create a key with `dynflare serve --new-key hmac-sha256`, and save
the second line of the output as `/etc/dynflare/echo.key` on both machines. On the server, run:

```sh
dynflare serve --echo --connect-back --key file:/etc/dynflare/echo.key --listen '[::]:8053'
```

A [complete server](serve.md) needs `echo_key` and `connect_back = true` instead. At home, add this table, which need not be in `pool`:

```toml
[sources.vps]
spec = "echo:http://vps.example.org:8053"
key = "file:/etc/dynflare/echo.key"
```

### Fixed address, file or program

* `static:192.0.2.1,2001:db8::1` is a fixed address, at most one for each IP version.
* `file:/run/address` is a file that contains the addresses. If it is empty, there is no address; if it is missing, the address
  is unknown.
* `command:/usr/local/bin/address --family {family}` is a program that prints them. `{family}` is `4` or `6`. It runs
  without a shell, and its environment contains no credentials.

## Settings

The settings of a table `[sources.NAME]`. With the ID of a built-in source as the name, the table changes this source.
"#;

/// Generates the page.
pub(super) fn page() -> String {
    let mut page = start_page("Sources", INTRODUCTION);
    add_built_in(&mut page, |source| source.in_default_pool);
    page.push_str(OTHERS);
    add_built_in(&mut page, |source| !source.in_default_pool);
    page.push_str(CUSTOM);
    add_keys(&mut page, "setting", config::SOURCE_KEYS, &[]);
    page
}

/// Adds a table of the built-in sources that fulfil the condition.
fn add_built_in(page: &mut String, condition: fn(&BuiltInSource) -> bool) {
    let rows = SOURCES.iter().filter(|row| condition(row)).map(|row| {
        let source = row.source();
        let families = [("IPv4", row.v4), ("IPv6", row.v6)];
        let families: Vec<&str> =
            families.into_iter().filter_map(|(name, endpoint)| endpoint.map(|_| name)).collect();
        let is_counted = match source.vote {
            // All default sources are counted.
            _ if row.in_default_pool => "",
            VotingRight::Full => "yes",
            VotingRight::Witness => "no",
        };
        vec![
            format!("`{}`", row.id),
            row.owner.to_owned(),
            row.country.unwrap_or_default().to_owned(),
            source.kind().to_owned(),
            families.join(", "),
            is_counted.to_owned(),
            row.privacy.map_or_default(|url| format!("[privacy policy]({url})")),
        ]
    });
    let headings = ["ID", "operator", "country", "protocol", "addresses", "counted", "privacy"];
    add_table(page, &headings, rows);
}
