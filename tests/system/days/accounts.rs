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
    Dyndns2,
    Inwx,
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

pub(super) const HOME: Name = Name { account: Account::Cloudflare, label: "home" };
pub(super) const NAS: Name = Name { account: Account::Cloudflare, label: "nas" };
pub(super) const DUCK_DNS: Name = Name { account: Account::DuckDns, label: "home" };
pub(super) const NO_IP: Name = Name { account: Account::NoIp, label: "home" };

pub(super) const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

impl Account {
    pub(super) const ALL: [Self; 8] = [
        Self::Cloudflare,
        Self::DuckDns,
        Self::HurricaneElectric,
        Self::NoIp,
        Self::Dynv6,
        Self::EasyDns,
        Self::Dyndns2,
        Self::Inwx,
    ];

    /// Those of the days with faults of providers. Another list would change the day of each seed.
    pub(super) const WITH_FAULTS: [Self; 6] = [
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
            Self::Dyndns2 => "dyndns2",
            Self::Inwx => "inwx-dyndns",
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
            Self::Dyndns2 => "dyn.example.net",
            Self::Inwx => "inwx.example.net",
        }
    }

    /// The lines for its table in the configuration.
    pub(super) fn credentials(self) -> String {
        match self {
            Self::Cloudflare | Self::DuckDns | Self::Dynv6 => format!("token = \"{TOKEN}\""),
            Self::HurricaneElectric => format!("key = \"{TOKEN}\""),
            Self::NoIp => format!("username = \"user@example.org\"\npassword = \"{TOKEN}\""),
            Self::EasyDns => format!("username = \"user\"\ntoken = \"{TOKEN}\""),
            Self::Dyndns2 => {
                format!("server = \"example.net\"\nusername = \"user\"\npassword = \"{TOKEN}\"")
            }
            Self::Inwx => format!("username = \"user\"\npassword = \"{TOKEN}\""),
        }
    }

    pub(super) fn names(self) -> impl Iterator<Item = Name> {
        let count = match self {
            Self::HurricaneElectric => 3,
            Self::Inwx => 1,
            _ => 2,
        };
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

    /// Whether an update removes the address of a family that it leaves out.
    pub(super) fn removes_omitted_family(self) -> bool {
        matches!(self, Self::Dyndns2 | Self::Inwx)
    }

    /// The time that must pass between two requests for a name.
    pub(super) fn minimum_interval(self) -> Time {
        if self == Self::EasyDns { 10 * MINUTE } else { 0 }
    }
}

pub(super) fn all_names() -> impl Iterator<Item = Name> {
    Account::ALL.into_iter().flat_map(Account::names)
}

pub(super) fn names_with_faults() -> impl Iterator<Item = Name> {
    Account::WITH_FAULTS.into_iter().flat_map(Account::names)
}
