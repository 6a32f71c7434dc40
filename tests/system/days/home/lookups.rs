//! The IP lookup services that a home can use, and their settings.

use crate::days::servers::{Servers, WebService};
use dynflare_core::address::Family;

/// The address of the services for IPv6. Unlike `::1`, it has no route while the home has no IPv6.
pub(super) const IPV6_SERVICE: &str = "2001:db8:cafe::6";

/// An address that seems to be on the Internet. The lab must redirect it to the servers.
pub(crate) const DISTANT_SERVICE: &str = "198.51.100.10";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LookupServices {
    /// It answers with the address of the machine that has this name.
    One(String),
    /// With fewer silent services, the program does not blame the connection.
    Three,
    /// Three built-in ones, for IPv4. A lookup only fails after all of them.
    BuiltIn,
    /// Five at [`DISTANT_SERVICE`], because a VPN does not affect local ones.
    Distant,
}

impl LookupServices {
    fn ids(&self) -> &'static [&'static str] {
        match self {
            Self::One(_) => &["service"],
            Self::Three => &["one", "two", "three"],
            Self::BuiltIn => &["akamai", "amazon", "ipify"],
            Self::Distant => &["one", "two", "three", "four", "five"],
        }
    }

    /// The paths at which the servers answer for them.
    pub(crate) fn paths(&self) -> Vec<&str> {
        match self {
            Self::One(machine) => vec![machine],
            Self::BuiltIn => vec![""],
            Self::Three | Self::Distant => self.ids().into(),
        }
    }

    /// The lines for the top of the configuration.
    pub(super) fn pool(&self) -> String {
        let pool = format!("pool = {:?}", self.ids());
        match self {
            Self::One(_) | Self::BuiltIn => format!("{pool}\nquorum = 1"),
            Self::Three | Self::Distant => pool,
        }
    }

    pub(super) fn tables(&self, servers: &Servers) -> Vec<String> {
        let [ipv4_port, ipv6_port] =
            Family::BOTH.map(|family| servers.address_of(WebService::Address(family)).port());
        let dual_stack = |path: &str| {
            format!(
                "spec = 'url:{}'\nipv6 = 'http://[{IPV6_SERVICE}]:{ipv6_port}/{path}'\n\
                 trust = 'vote'",
                servers.address_url(path, Family::V4)
            )
        };

        let table = |id: &&str| {
            let settings = match self {
                Self::One(machine) => dual_stack(machine),
                Self::Three => format!("{}\noperator = '{id}'", dual_stack(id)),
                Self::BuiltIn => format!("url = '{}'", servers.address_url("", Family::V4)),
                Self::Distant => format!(
                    "spec = 'url:http://{DISTANT_SERVICE}:{ipv4_port}/{id}'\noperator = '{id}'"
                ),
            };
            format!("[sources.{id}]\n{settings}")
        };
        self.ids().iter().map(table).collect()
    }
}
