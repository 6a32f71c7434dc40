//! The programs whose files can be imported.

use crate::text::has_word;
use crate::tree::NodeEntry;
use strum::{EnumString, IntoStaticStr, VariantArray};

/// Parts of the names of dynamic DNS clients and services, and of their requests.
const DYNAMIC_DNS_WORDS: &str = "cloudflare-dns ddclient ddns dns-update dns_records dnsexit \
                                 dnsomatic duckdns dyn-dns dynamic-dns dynamicdns dyndns dynip \
                                 dynu dynv6 freedns godns inadyn ip-update myip= nic/update no-ip \
                                 noip update-dns update-ip update_dns update_ip";

/// Whether a name or a word suggests that it belongs to a dynamic DNS client.
pub(crate) fn mentions_dynamic_dns(text: &str) -> bool {
    let text = text.to_lowercase();
    DYNAMIC_DNS_WORDS.split_whitespace().any(|word| text.contains(word))
}

/// A program whose files can be imported.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, EnumString, IntoStaticStr, VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Tool {
    /// `curl` or `wget`: scripts and crontabs.
    Curl,
    /// ddclient: `ddclient.conf`.
    Ddclient,
    /// `NewFuture`'s ddns: `config.json`.
    #[strum(serialize = "newfuture")]
    Ddns,
    /// ddns-go: `.ddns_go_config.yaml`.
    DdnsGo,
    /// qdm12's ddns-updater: `config.json`, and its variables.
    DdnsUpdater,
    /// dness: `dness.conf`.
    Dness,
    /// linuxserver's duckdns: variables.
    Duckdns,
    /// The original dynflare: a crontab line, variables.
    #[default]
    Dynflare,
    /// favonia's cloudflare-ddns: variables.
    Favonia,
    /// godns: `config.json` or `config.yaml`.
    Godns,
    /// inadyn: `inadyn.conf`.
    Inadyn,
    /// `OpenWrt`: `/etc/config/ddns`.
    Openwrt,
    /// oznu's docker-cloudflare-ddns: variables.
    Oznu,
    /// timothymiller's cloudflare-ddns: variables, or `config.json` of its first version.
    Timothymiller,
}

impl Tool {
    /// All programs.
    pub const ALL: &[Self] = Self::VARIANTS;

    /// The identifier for `--from`.
    pub fn word(self) -> &'static str {
        self.into()
    }

    /// Its usual name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Ddns => "NewFuture's ddns",
            Self::Duckdns => "linuxserver's duckdns",
            Self::Dynflare => "the original dynflare",
            Self::Favonia => "favonia's cloudflare-ddns",
            Self::Openwrt => "OpenWrt",
            Self::Oznu => "oznu's cloudflare-ddns",
            Self::Timothymiller => "timothymiller's cloudflare-ddns",
            _ => self.word(),
        }
    }

    /// The name of the file with all of its settings. `None` if these can only be variables or
    /// commands.
    pub(crate) fn settings_file(self) -> Option<&'static str> {
        match self {
            Self::Ddclient => Some("ddclient.conf"),
            Self::Ddns | Self::DdnsUpdater | Self::Godns | Self::Timothymiller => {
                Some("config.json")
            }
            Self::DdnsGo => Some(".ddns_go_config.yaml"),
            Self::Dness => Some("dness.conf"),
            Self::Inadyn => Some("inadyn.conf"),
            Self::Openwrt => Some("/etc/config/ddns"),
            Self::Curl | Self::Duckdns | Self::Dynflare | Self::Favonia | Self::Oznu => None,
        }
    }

    /// Whether it reads settings from environment variables.
    pub(crate) fn reads_variables(self) -> bool {
        matches!(
            self,
            Self::Ddns
                | Self::DdnsUpdater
                | Self::Duckdns
                | Self::Dynflare
                | Self::Favonia
                | Self::Oznu
                | Self::Timothymiller
        )
    }

    /// The program to which these variables belong.
    pub(crate) fn of_variables(variables: &[NodeEntry]) -> Option<Self> {
        // `names` are separated by spaces. Each variable can also have the suffix `_FILE`.
        let has_any = |names: &str| {
            let mut keys = variables.iter().map(|variable| variable.key.trim_end_matches("_FILE"));
            keys.any(|key| has_word(names, key))
        };

        if has_any("API_KEY") && has_any("ZONE") || has_any("CUSTOM_LOOKUP_CMD") {
            Some(Self::Oznu)
        } else if has_any("RECORDS DYNFLARE_RECORDS") {
            Some(Self::Dynflare)
        } else if has_any(
            "SHOUTRRR_ADDRESSES PUBLICIP_FETCHERS PUBLICIP_HTTP_PROVIDERS UPDATE_COOLDOWN_PERIOD \
             HEALTH_HEALTHCHECKSIO_UUID",
        ) {
            Some(Self::DdnsUpdater)
        } else if has_any("DDNS_IPV4 DDNS_IPV6 DDNS_TOKEN") {
            Some(Self::Ddns)
        } else if has_any("DOMAINS IP4_DOMAINS IP6_DOMAINS WAF_LISTS") {
            // Both programs named cloudflare-ddns have the same variables, except for this one.
            Some(if has_any("REJECT_CLOUDFLARE_IPS") { Self::Timothymiller } else { Self::Favonia })
        } else if has_any("SUBDOMAINS") && has_any("TOKEN FILE__TOKEN") {
            Some(Self::Duckdns)
        } else {
            None
        }
    }
}
