//! Generates the reference pages about the settings of the client and of `dynflare serve`.

use crate::docs::{add_table, start_page, write_to};
use dynflare::config::{self, ConfigKey, serve::keys};

const INTRODUCTION: &str = "\
The [guide](../guide/configuration.md) has an example with explanations. `dynflare config` shows \
all settings, and where each was set.

The file is in TOML format and starts with `version = 1`. Each setting in the groups from \
*Records* to *Files* is also an environment variable: `interval` is `DYNFLARE_INTERVAL`. Variables \
override the file, and options override both. `DYNFLARE_DEBUG` is no setting; it \
[prints the requests](../guide/troubleshooting.md#see-the-requests).";

/// The keys of `[serve]` that are tables with sections of their own.
const SERVE_TABLES: &[&str] = &["accounts", "keys", "limits", "secondaries", "tls", "zones"];

const RECORD_FORMAT: &str = "
A record is a hostname, such as `home.example.org` or `*.lab.example.org`. It gets the IPv4 \
address of this machine, and the IPv6 address if there is one. If you have several accounts, \
write the account in front of the hostname: `cloudflare:home.example.org`.

For other types, or if your provider cannot look up the zone, write `PROVIDER:ZONE:TYPE:NAME`, for \
example `cloudflare:example.org:A+AAAA:home`:

| part | value |
|---|---|
| `PROVIDER` | ID of the [provider](providers.md), or the name of your account in \
`[providers.NAME]` |
| `ZONE` | the domain at the provider; with `auto`, Dynflare looks it up there |
| `TYPE` | `A` (IPv4), `AAAA` (IPv6) or `A+AAAA` (both, if this machine has them); another type \
needs `content` |
| `NAME` | the name in the zone, such as `home` or `home.example.org`; `@` is the zone itself, and \
`*` or `*.lab` a wildcard |

Add options with `?` and `&`, or write the record as a table:

```toml
version = 1
records = [
    \"home.example.org?ttl=300&proxied=false\",
    { record = \"www.example.org\", ttl = 300, proxied = false },
]
```
";

const SECRETS: &str = "
## Secrets

In place of a secret, you can say [where to read it](../guide/configuration.md#secrets), such as \
`file:PATH`.

* A relative path is relative to the configuration file.
* A program (`cmd:`) can run for 10 seconds at most.
* Surrounding spaces, line breaks and quotes are removed, and a leading `Bearer `, too. A note \
tells you about it.
* A secret has one line. Only keys that come as a file can have several: PEM, JSON and the output \
of `tsig-keygen`, `ddns-confgen` or `keymgr -t`. Save or paste them as they are; a TSIG key may \
have comments.
* The environment variables of credentials are listed with each [provider](providers.md). With \
`_FILE` at the end, they contain the path of a file. An empty one counts as not set, also as \
`\"\"`.
";

/// Generates the page about the client.
pub(super) fn page() -> String {
    let mut page = start_page("Configuration", INTRODUCTION);
    for group in config::KEYS.chunk_by(|first, second| first.group == second.group) {
        let title = group[0].group;
        write_to(&mut page, format_args!("\n## {title}\n"));
        let rows = group.iter().map(|setting| {
            let option = setting.argument.map_or_default(|name| format!("`{name}`"));
            let variables =
                setting.variables.iter().map(|name| format!("; also the variable `{name}`"));
            let description = std::iter::once(setting.description()).chain(variables).collect();
            vec![
                format!("`{}`", setting.name),
                option,
                setting.default.unwrap_or_default().to_owned(),
                description,
            ]
        });
        add_table(&mut page, &["setting", "option", "default", "description"], rows);
        match title {
            "Records" => {
                page.push_str(RECORD_FORMAT);
                let rows = config::OPTIONS
                    .iter()
                    .map(|option| vec![format!("`{}`", option.key), option.description.to_owned()]);
                add_table(&mut page, &["record option", "description"], rows);
            }
            "Notifications" => {
                page.push_str(
                    "\nThe page [Notifications](notifications.md) describes `[notify.NAME]`.\n",
                );
            }
            _ => {}
        }
    }
    page.push_str("\n## Accounts: `[providers.NAME]`\n");
    let rows = config::ACCOUNT_KEYS.iter().map(|key| {
        let exception = if key.name == "refresh_after" { "; not for Cloudflare" } else { "" };
        vec![format!("`{}`", key.name), key.description() + exception]
    });
    add_table(&mut page, &["setting", "description"], rows);
    page.push_str(
        "\n\
         The other settings depend on the [provider](providers.md).\n\
         \n\
         ## Sources: `[sources.NAME]`\n\
         \n",
    );
    page.push_str("See [Sources](sources.md#settings).\n\n## Uplinks: `[uplink.NAME]`\n");
    add_keys(&mut page, "setting", config::UPLINK_KEYS, &[]);
    page.push_str(
        "\nThe guide [Multiple Internet connections](../guide/several-uplinks.md) has an \
         example.\n",
    );
    page.push_str("\n## Apps: `[discovery]`\n");
    add_keys(&mut page, "setting", config::DISCOVERY_KEYS, &[]);
    page.push_str(
        "\nEach of these settings is also an environment variable: `docker` is \
         `DYNFLARE_DISCOVERY_DOCKER`. The guide [Automatic discovery](../guide/services.md) has \
         examples.\n",
    );
    page.push_str(SECRETS);
    page
}

/// Generates the page about `dynflare serve`.
pub(super) fn server_page() -> String {
    let mut page = start_page(
        "Server configuration",
        "The settings of `dynflare serve`. The guide [Your own server](../guide/own-server.md) has \
         examples.",
    );
    let sections = [
        ("Server: `[serve]`", keys::SERVE_KEYS),
        ("Certificate: `[serve.tls]`", keys::SERVE_TLS_KEYS),
        ("Zones: `[serve.zones.\"NAME\"]`", keys::SERVE_ZONE_KEYS),
        ("Accounts: `[serve.accounts.NAME]`", keys::SERVE_ACCOUNT_KEYS),
        ("TSIG keys: `[serve.keys.NAME]`", keys::SERVE_KEY_KEYS),
        ("Secondary name servers: `[serve.secondaries.NAME]`", keys::SERVE_SECONDARY_KEYS),
        ("Limits: `[serve.limits]`", keys::SERVE_LIMIT_KEYS),
    ];
    for (title, table) in sections {
        write_to(&mut page, format_args!("\n## {title}\n"));
        add_keys(
            &mut page,
            "setting",
            table,
            if table == keys::SERVE_KEYS { SERVE_TABLES } else { &[] },
        );
    }
    page
}

/// Adds a table of keys, without some of them.
pub(super) fn add_keys(page: &mut String, heading: &str, keys: &[ConfigKey], without: &[&str]) {
    let rows = keys.iter().filter(|key| !without.contains(&key.name));
    let rows = rows.map(|key| vec![format!("`{}`", key.name), key.description()]);
    add_table(page, &[heading, "description"], rows);
}
