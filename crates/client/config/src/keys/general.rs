//! The settings outside of tables. Each is declared once, in `declare_settings!` below.
//!
//! To add one, add its declaration to a group, and use it as `settings.general.KEY.value`. The
//! environment variable, the row in `dynflare config`, the reference and the JSON Schema follow
//! from the declaration.

use crate::installed::cluster;
use crate::keys::key::{ConfigKey, parse_default};
use crate::keys::page_address::{self, PageAddress};
use crate::keys::reader::ConfigReader;
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::Setting;
use crate::values::shown_value::{EffectiveSetting, ShownValue};
use crate::values::value::LocatedValue;
use dynflare_core::address::Prefix;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::quorum::VotingRule;
use dynflare_provider::registry::FieldVisibility;
use std::time::Duration;

/// Creates [`KEYS`] and [`GeneralSettings`] from declarations.
///
/// A declaration without a type only describes the setting. `load` reads it, because its value
/// depends on others.
macro_rules! declare_settings {
    ($($group:literal: $(
        $key:ident $(: $type:ty)? {
            $(parse: $parse:expr,)?
            default: $default:literal,
            $(argument: $argument:literal,)?
            $(variable: $variable:literal,)?
            $(visibility: $visibility:ident,)?
            description: $description:literal,
        }
    )*)*) => {
        /// All settings outside of tables, by group, most important first.
        pub const KEYS: &[ConfigKey] = &[$($(ConfigKey {
            group: $group,
            default: Some($default),
            $(argument: Some($argument),)?
            $(variables: &[$variable],)?
            $(visibility: FieldVisibility::$visibility,)?
            ..ConfigKey::plain(stringify!($key), $description)
        },)*)*];

        /// The settings whose values do not depend on others.
        #[derive(Clone, Debug)]
        pub struct GeneralSettings {
            $($($(#[doc = $description] pub $key: Setting<$type>,)?)*)*
        }

        impl GeneralSettings {
            /// Reads all values, and adds the errors.
            pub(crate) fn read(reader: &mut ConfigReader<'_>) -> Self {
                Self {
                    $(
                        $(
                            $(
                                $key: reader.setting(
                                    stringify!($key), parse_default($default, $parse), $parse
                                ),
                            )?
                        )*
                    )*
                }
            }

            /// The rows in the output of the command `config`.
            pub(crate) fn effective(&self) -> Vec<EffectiveSetting> {
                vec![$($($(EffectiveSetting::new(
                    stringify!($key),
                    <$type as ShownValue>::to_text(&self.$key.value),
                    &self.$key.origin,
                ),)?)*)*]
            }
        }
    };
}

declare_settings! {
    "Records":

    records {
        default: "none",
        argument: "--record",
        variable: "RECORDS",
        description:
            "hostnames to update, or records as PROVIDER:ZONE:TYPE:NAME; add options with \
             ?OPTION=VALUE&…",
    }
    owner {
        default: "none",
        argument: "--owner",
        description:
            "name of this instance, if several instances update the same hostname; Dynflare writes \
             it into the record's comment (Cloudflare only)",
    }

    "Detection":

    pool {
        default: "the built-in sources",
        argument: "--source",
        description:
            "IP lookup services and other sources of your IP address; Dynflare picks `panel` of \
             them at random; a single source decides alone, unless you set `panel` or `quorum`",
    }
    panel {
        default: "5",
        argument: "--panel",
        description:
            "how many IP lookup services are asked for your IP address; unless you set this, \
             `pool`, `quorum`, `rule` or `privacy`, a new address is checked with a majority of \
             all services",
    }
    quorum {
        default: "more than half of those asked",
        argument: "--quorum",
        description: "how many IP lookup services must report the same address",
    }
    rule: VotingRule {
        parse: |value| value.one_of(RULES),
        default: "majority",
        argument: "--rule",
        description:
            "`majority`: more than half of the IP lookup services that are asked must agree; \
             `plurality`: the most frequent address is accepted, unless there is a tie",
    }
    deadline: Duration {
        parse: |value| value.duration(SECOND..=5 * MINUTE),
        default: "12s",
        argument: "--deadline",
        description:
            "time limit for detecting your IP address, 1s to 5m; more than 12s also gives each \
             source and each request to a provider more time",
    }
    privacy: AddressDisclosure {
        parse: |value| value.one_of(AddressDisclosure::WORDS),
        default: "open",
        argument: "--privacy",
        description:
            "`provider-only`: only your own devices and servers and the DNS provider of the \
             records are asked for your IP address; `panel` and `quorum` then default to 1",
    }
    allow: Vec<Prefix> {
        parse: |value| value.list(LocatedValue::parse),
        default: "none",
        argument: "--allow",
        description: "IP address ranges to accept although they are not public",
    }
    deny: Vec<Prefix> {
        parse: |value| value.list(LocatedValue::parse),
        default: "none",
        argument: "--deny",
        description: "IP address ranges to reject; has priority over `allow`",
    }
    allow_vpn: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description:
            "whether to publish an IP address that was detected through a VPN or a transparent \
             proxy; otherwise, the records keep their address when you connect to one",
    }
    temporary_ipv6: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description:
            "whether to publish the temporary IPv6 address that IP lookup services see, instead of \
             the permanent one of the same interface and prefix",
    }
    update_unlisted: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description:
            "whether hostnames at Cloudflare that are not in `records` also get your new IP \
             address if they have the old one; only for a machine that stays at one Internet \
             connection",
    }

    "Daemon":

    interval {
        default: "5m",
        description:
            "time between the daemon's regular update checks, 10s to 7d; each check comes 3 to \
             13 % early, at random",
    }
    schedule {
        default: "none",
        description:
            "cron expression (minute, hour, day of the month, month, day of the week) that \
             replaces `interval`, or `on events only`; update checks are delayed at random by up \
             to 30 s to spread the load; as a day of the week, `5L` is the last Friday of the \
             month",
    }
    schedule_timezone {
        default: "the system's time zone",
        description: "time zone of `schedule`, such as `Europe/Berlin`",
    }
    sentinel: Option<Duration> {
        parse: parse_sentinel,
        default: "30s",
        description:
            "how often the daemon asks a single source for your IP address between update checks, \
             10s to 1d, or `off`; a different answer starts an update check",
    }
    audit_interval: Duration {
        parse: |value| value.duration(MINUTE..=7 * DAY),
        default: "1h",
        description:
            "how often the daemon reads records at the provider even if your IP address has not \
             changed, 1m to 7d",
    }
    router_events {
        default: "`subscribe` if `pool` contains the router, otherwise `listen`",
        description:
            "how the daemon learns from the router that your IP address has changed: `listen` \
             receives announcements (NAT-PMP and PCP, UDP port 5350), `subscribe` also requests \
             UPnP events. With both, the daemon asks the router for its address at the start and \
             after each new IPv4 address, to detect CGNAT. `off` does none of this, and also stops \
             plain `doctor`, `init` and `add` from asking the router",
    }
    confirm: bool {
        parse: LocatedValue::boolean,
        default: "true",
        description:
            "whether to verify the records at the zone's name servers: after a change until all of \
             them return the new value (daemon only), and in update checks that change nothing",
    }
    confirm_deadline: Duration {
        parse: |value| value.duration(SECOND..=HOUR),
        default: "60s",
        description:
            "how long the daemon waits for the name servers to return a new value, 1s to 1h",
    }
    lease: Option<String> {
        parse: cluster::parse_lease,
        default: "none",
        description: "name of a lease in Kubernetes, if several replicas of the daemon run there: \
                      only the replica that holds it changes records, and another one takes over \
                      within 20 s",
    }
    listen: Vec<PageAddress> {
        parse: page_address::parse_list,
        default: "none",
        argument: "--listen",
        description:
            "port of the web UI (plain HTTP), such as `:8001`, which needs `page_password`; with \
             full addresses instead, such as `127.0.0.1:9153`, /metrics and /status need no \
             login, except for public visitors at `0.0.0.0` or `[::]`; without a password, anyone \
             who can connect can read them and view the web UI",
    }
    listen_names: Vec<String> {
        parse: names::parse_hostnames,
        default: "none",
        description:
            "hostnames under which you open the web UI, such as `[\"nas.example.org\"]`; IP \
             addresses and local hostnames that cannot exist in public DNS always work, and others \
             are rejected to prevent DNS rebinding",
    }
    listen_proxies: Vec<Prefix> {
        parse: |value| value.list(LocatedValue::parse),
        default: "none",
        description:
            "IP address ranges of the reverse proxies in front of the web UI, such as \
             `[\"127.0.0.1/32\"]`; wrong passwords then count against the client named in \
             `X-Forwarded-For`",
    }
    page_password {
        default: "none",
        visibility: Secret,
        description:
            "password that turns on the web UI (a secret), or its hash as saved by `dynflare \
             page`; without `listen`, devices in your own network reach the web UI on port 9153",
    }

    "Proxy":

    proxy {
        default: "$HTTPS_PROXY, $HTTP_PROXY or $ALL_PROXY",
        description: "proxy for requests to providers and notification targets, such as \
            `http://USER:PASSWORD@proxy.example.org:3128`; or `none`",
    }

    "Encryption":

    post_quantum: bool {
        parse: LocatedValue::boolean,
        default: "true",
        description: "whether outgoing TLS connections offer the post-quantum key exchange \
                      (ML-KEM); turn it off if your network drops such handshakes",
    }

    "Safety limits":

    max_changes_per_hour: u32 {
        parse: |value| value.integer(1..=3_600),
        default: "10",
        description: "how often a record of one hostname may change within an hour",
    }
    flap_window: Duration {
        parse: |value| value.duration(Duration::ZERO..=DAY),
        default: "15m",
        description:
            "how long to delay updates of a hostname whose IP address keeps switching back and \
             forth, up to 1d; the first return to the previous address is always published at \
             once; `[serve]` has its own setting",
    }
    max_deletions: u32 {
        parse: |value| value.integer(0..=1_000),
        default: "1",
        description:
            "how many values of one hostname an update check may delete without adding a new one",
    }
    on_no_address: CleanupPolicy {
        parse: parse_cleanup_policy,
        default: "keep",
        description:
            "`delete`: delete the records that Dynflare created if a local source reports that \
             there is no IP address; records that existed before are kept",
    }
    no_address_grace: Duration {
        parse: |value| value.duration(Duration::ZERO..=7 * DAY),
        default: "10m",
        description:
            "how long the IP address must be missing before `on_no_address` deletes records, up to \
             7d",
    }
    on_stop: CleanupPolicy {
        parse: parse_cleanup_policy,
        default: "keep",
        description: "`delete`: delete the records that Dynflare created when the daemon stops, \
                      but not when it reloads its configuration; records that existed before are \
                      kept",
    }

    "Notifications":

    failing_after: u32 {
        parse: |value| value.integer(1..=1_000),
        default: "3",
        description: "number of consecutive failures of a record before you are notified",
    }

    "Files":

    state_dir {
        default: "$STATE_DIRECTORY, $XDG_STATE_HOME/dynflare or ~/.local/state/dynflare; on macOS \
                  in ~/Library/Application Support, on Windows in %LOCALAPPDATA%",
        argument: "--state-dir",
        description:
            "state directory, where Dynflare saves its data between runs; if root uses \
             /etc/dynflare/dynflare.toml, the default is the directory of the systemd service, \
             /var/lib/dynflare, if it exists",
    }
    ca_file {
        default: "none",
        argument: "--ca-file",
        variable: "SSL_CERT_FILE",
        description: "files with CA or self-signed certificates (PEM) to trust in addition to the \
                      system's",
    }
    sandbox: bool {
        parse: LocatedValue::boolean,
        default: "true",
        description: "whether Dynflare on Linux limits itself to the files that it needs; \
                      `dynflare check -v` shows them",
    }
}

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_hours(1);
const DAY: Duration = Duration::from_hours(24);

/// The values of `rule`.
const RULES: &[(&str, VotingRule)] =
    &[("majority", VotingRule::Majority), ("plurality", VotingRule::Plurality)];

pub(crate) fn find_setting(key: &str) -> Option<&'static ConfigKey> {
    KEYS.iter().find(|row| row.name == key)
}

fn parse_sentinel(value: &LocatedValue) -> Result<Option<Duration>, Diagnostic> {
    if value.trimmed_text() == Ok("off") {
        return Ok(None);
    }
    value
        .duration(10 * SECOND..=DAY)
        .map(Some)
        .map_err(|error| error.with_hint("use a duration such as \"30s\", or \"off\""))
}

/// The values of `on_no_address` and `on_stop`.
const CLEANUP_POLICIES: &[(&str, CleanupPolicy)] =
    &[("delete", CleanupPolicy::Delete), ("keep", CleanupPolicy::Keep)];

/// Parses `keep` or `delete`.
pub(crate) fn parse_cleanup_policy(value: &LocatedValue) -> Result<CleanupPolicy, Diagnostic> {
    value.one_of(CLEANUP_POLICIES)
}

/// Which operators may learn the address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub enum AddressDisclosure {
    /// All operators in the pool.
    Open,
    /// Only those that receive it anyway.
    ProviderOnly,
}

impl AddressDisclosure {
    /// The values of the setting.
    const WORDS: &[(&str, Self)] = &[("open", Self::Open), ("provider-only", Self::ProviderOnly)];
}

impl ShownValue for AddressDisclosure {
    fn to_text(&self) -> String {
        self.to_string()
    }
}

impl ShownValue for CleanupPolicy {
    fn to_text(&self) -> String {
        word(CLEANUP_POLICIES, self)
    }
}

impl ShownValue for VotingRule {
    fn to_text(&self) -> String {
        word(RULES, self)
    }
}

/// The word for a value.
fn word<T: PartialEq>(words: &[(&str, T)], value: &T) -> String {
    words
        .iter()
        .find(|(_, other)| other == value)
        .map_or_else(String::new, |(word, _)| (*word).to_owned())
}
