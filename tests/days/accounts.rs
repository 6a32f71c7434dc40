//! The accounts of the home, with the rules of their providers.

use super::clock::{MINUTE, Time};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Account {
    Cloudflare,
    DuckDns,
    HurricaneElectric,
    NoIp,
    Dynv6,
    EasyDns,
}

/// A name that can have address records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Name {
    pub(super) account: Account,
    pub(super) label: &'static str,
}

impl Name {
    pub(super) fn find(text: &str) -> Option<Self> {
        all_names().find(|name| name.to_string() == text)
    }
}

impl std::fmt::Display for Name {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}.{}", self.label, self.account.zone())
    }
}

pub(super) const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

impl Account {
    pub(super) const ALL: [Self; 6] = [
        Self::Cloudflare,
        Self::DuckDns,
        Self::HurricaneElectric,
        Self::NoIp,
        Self::Dynv6,
        Self::EasyDns,
    ];

    pub(super) fn provider(self) -> &'static str {
        match self {
            Self::Cloudflare => "cloudflare",
            Self::DuckDns => "duckdns",
            Self::HurricaneElectric => "he",
            Self::NoIp => "noip",
            Self::Dynv6 => "dynv6",
            Self::EasyDns => "easydns-dyndns",
        }
    }

    pub(super) fn zone(self) -> &'static str {
        match self {
            Self::Cloudflare => "example.org",
            Self::DuckDns => "duckdns.org",
            Self::HurricaneElectric => "he.example.net",
            Self::NoIp => "noip.example.net",
            Self::Dynv6 => "dynv6.example.net",
            Self::EasyDns => "easydns.example.net",
        }
    }

    /// The lines for its table in the configuration.
    pub(super) fn credentials(self) -> String {
        match self {
            Self::Cloudflare | Self::DuckDns | Self::Dynv6 => format!("token = \"{TOKEN}\""),
            Self::HurricaneElectric => format!("key = \"{TOKEN}\""),
            Self::NoIp => format!("username = \"user@example.org\"\npassword = \"{TOKEN}\""),
            Self::EasyDns => format!("username = \"user\"\ntoken = \"{TOKEN}\""),
        }
    }

    pub(super) fn names(self) -> impl Iterator<Item = Name> {
        let count = if self == Self::HurricaneElectric { 3 } else { 2 };
        let labels = ["home", "nas", "www"].into_iter().take(count);
        labels.map(move |label| Name { account: self, label })
    }

    pub(super) fn is_readable(self) -> bool {
        self == Self::Cloudflare
    }

    /// Whether one request updates several names.
    pub(super) fn has_batches(self) -> bool {
        matches!(self, Self::Cloudflare | Self::DuckDns)
    }

    /// The time that must pass between two requests for a name.
    pub(super) fn minimum_interval(self) -> Time {
        if self == Self::EasyDns { 10 * MINUTE } else { 0 }
    }
}

pub(super) fn all_names() -> impl Iterator<Item = Name> {
    Account::ALL.into_iter().flat_map(Account::names)
}
