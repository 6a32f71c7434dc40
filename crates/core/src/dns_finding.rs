//! Compares the answers of the name servers with a record: they agree, they differ, or DNS cannot tell.
//!
//! Only [`DnsFinding::Differs`] causes an alarm or another update. In all other cases, the provider's answer counts.

use crate::record::{RecordType, RrSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;

/// The answers of the public name servers for one record. An answer without values means that the record is missing.
pub type DnsAnswers = Result<Vec<RrSet>, DnsObstacle>;

/// Why DNS cannot tell what visitors get.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "kebab-case"))]
pub enum DnsObstacle {
    /// The user has turned off the queries.
    NotAsked,
    /// The provider's proxy answers for the name.
    Proxy,
    /// The name is an alias.
    Alias,
    /// Public DNS need not show this record, such as a group of names or a record in a private zone.
    NotPublic,
    /// The local network has answered in place of the name servers.
    LocalAnswer,
    /// The resolver has not named any servers.
    NoServers,
    /// No name server has answered for the zone.
    #[cfg_attr(feature = "serde", serde(other))]
    Silence,
}

/// What DNS shows about a record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(tag = "result", rename_all = "kebab-case")
)]
pub enum DnsFinding {
    /// All servers that have answered return its values.
    Agrees,
    /// A server returns something else, but the update is recent, or another server has it already.
    Publishing {
        /// What that server returns.
        values: Vec<String>,
    },
    /// No server returns its values, although the provider has had time to publish them.
    Differs(DnsDifference),
    /// DNS cannot tell.
    Unknown {
        /// Why not.
        reason: DnsObstacle,
    },
}

/// What visitors get instead of the values of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct DnsDifference {
    /// The values in DNS. Empty if the record is missing.
    pub values: Vec<String>,
    /// When this was first seen, in seconds since 1970-01-01 UTC.
    pub since: u64,
    /// Whether Dynflare sends the update again, because the provider does not return records.
    pub is_sent_again: bool,
}

impl DnsFinding {
    /// The difference, if visitors get a wrong value or none.
    pub fn difference(&self) -> Option<&DnsDifference> {
        if let Self::Differs(difference) = self { Some(difference) } else { None }
    }

    /// What a server returns instead of the record's values.
    pub fn other_values(&self) -> Option<&[String]> {
        match self {
            Self::Publishing { values } | Self::Differs(DnsDifference { values, .. }) => Some(values),
            Self::Agrees | Self::Unknown { .. } => None,
        }
    }
}

impl From<DnsObstacle> for DnsFinding {
    fn from(reason: DnsObstacle) -> Self {
        Self::Unknown { reason }
    }
}

/// What the name servers should return for a record, and from when. Times are in seconds since 1970-01-01 UTC.
#[derive(Clone, Copy, Debug)]
pub struct DnsExpectation<'a> {
    /// The values that the provider has.
    pub values: &'a [String],
    /// Whether the provider's proxy answers for the name.
    pub is_proxied: bool,
    /// Whether the provider does not return records.
    pub is_write_only: bool,
    /// When the values were written. `None` if there is nothing to wait for.
    pub written: Option<u64>,
    /// How many seconds the provider may need to publish them.
    pub publication_time: u64,
    /// The previous finding.
    pub earlier: Option<&'a DnsFinding>,
    /// The current time.
    pub now: u64,
}

impl DnsExpectation<'_> {
    /// What these answers show.
    pub fn compare(&self, answers: &DnsAnswers) -> DnsFinding {
        let answers = match answers {
            Ok(answers) if answers.is_empty() => return DnsObstacle::Silence.into(),
            Ok(answers) => answers,
            Err(obstacle) => return (*obstacle).into(),
        };

        let Some(other) = answers.iter().find(|answer| !self.is_met_by(answer)) else {
            return if self.is_proxied { DnsObstacle::Proxy.into() } else { DnsFinding::Agrees };
        };
        if self.may_be_hidden(other) {
            return DnsObstacle::NotPublic.into();
        }

        let values = other.values.clone();
        if answers.iter().any(|answer| self.is_met_by(answer)) || !self.is_overdue(other) {
            return DnsFinding::Publishing { values };
        }

        let since = self.earlier.and_then(DnsFinding::difference).map_or(self.now, |earlier| earlier.since);
        DnsFinding::Differs(DnsDifference { values, since, is_sent_again: self.is_write_only })
    }

    fn is_met_by(&self, answer: &RrSet) -> bool {
        if self.is_proxied {
            // The proxy always has IPv4 addresses. It hides aliases, and its IPv6 can be turned off.
            return !answer.values.is_empty() || answer.key.rtype != RecordType::A;
        }
        answer.contains_all(self.values)
    }

    /// Whether a record that the provider lists can be correct without appearing in public DNS. Providers resolve aliases
    /// and add records of their own, and private addresses are often in private zones.
    fn may_be_hidden(&self, answer: &RrSet) -> bool {
        !self.is_write_only && (answer.key.rtype.family().is_none() || has_only_local_addresses(self.values))
    }

    fn is_overdue(&self, answer: &RrSet) -> bool {
        // The name servers of some write-only providers are caches.
        let ttl = if self.is_write_only { answer.ttl.unwrap_or_default() } else { 0 };
        self.written.is_none_or(|at| self.now.abs_diff(at) >= self.publication_time + u64::from(ttl))
    }
}

/// Whether there are values, and all of them are addresses that only work in a local network.
pub fn has_only_local_addresses(values: &[String]) -> bool {
    !values.is_empty() && values.iter().all(|value| value.parse().is_ok_and(is_local_address))
}

/// Whether an address only works on this machine, in a private network, or in a VPN such as Tailscale.
pub fn is_local_address(address: IpAddr) -> bool {
    let is_private = match address {
        // Also the blocks of RFC 6598, and of RFC 2544, from which transparent proxies invent addresses.
        IpAddr::V4(address) => {
            address.is_private()
                || address.is_link_local()
                || matches!(address.octets(), [100, 64..=127, ..] | [198, 18 | 19, ..])
        }
        IpAddr::V6(address) => address.is_unique_local() || address.is_unicast_link_local(),
    };
    is_private || address.is_loopback() || address.is_unspecified()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::name::DomainName;
    use crate::record::RrSetKey;
    use alloc::vec;

    const OWN: &str = "203.0.113.7";
    const OTHER: &str = "198.51.100.4";

    /// The finding ten minutes after a write. Each answer is a list of values, separated by spaces.
    fn find(own: &str, answers: &[&str], change: fn(&mut DnsExpectation)) -> DnsFinding {
        let rtype = if own.contains(':') { RecordType::Aaaa } else { RecordType::A };
        let key = RrSetKey { name: DomainName::parse("example.org").expect("a name"), rtype };
        let answer = |values: &&str| RrSet {
            key: key.clone(),
            ttl: Some(60),
            values: values.split_whitespace().map(String::from).collect(),
        };

        let mut expectation = DnsExpectation {
            values: &[own.into()],
            is_proxied: false,
            is_write_only: false,
            written: Some(400),
            publication_time: 600,
            earlier: None,
            now: 1_000,
        };
        change(&mut expectation);
        expectation.compare(&Ok(answers.iter().map(answer).collect()))
    }

    fn differs(values: Vec<String>) -> DnsFinding {
        DnsFinding::Differs(DnsDifference { values, since: 1_000, is_sent_again: false })
    }

    #[test]
    fn another_value_and_a_missing_record_differ_but_an_additional_value_does_not() {
        assert_eq!(find(OWN, &[OTHER], |_| {}), differs(vec![OTHER.into()]));
        assert_eq!(find(OWN, &[""], |_| {}), differs(vec![]));
        assert_eq!(find(OWN, &[OWN, "198.51.100.4 203.0.113.7"], |_| {}), DnsFinding::Agrees);
    }

    #[test]
    fn a_recent_update_and_a_single_late_server_cause_no_alarm() {
        let publishing = DnsFinding::Publishing { values: vec![OTHER.into()] };
        assert_eq!(find(OWN, &[OTHER], |expected| expected.now -= 1), publishing);
        assert_eq!(find(OWN, &[OTHER], |expected| expected.is_write_only = true), publishing);
        assert_eq!(find(OWN, &[OWN, OTHER], |_| {}), publishing);
    }

    #[test]
    fn a_proxied_name_only_differs_if_it_has_no_ipv4_address() {
        let proxied: fn(&mut DnsExpectation) = |expected| expected.is_proxied = true;
        assert_eq!(find(OWN, &[OTHER], proxied), DnsObstacle::Proxy.into());
        assert_eq!(find("2001:db8::7", &[""], proxied), DnsObstacle::Proxy.into());
        assert_eq!(find(OWN, &[""], proxied), differs(vec![]));
    }

    #[test]
    fn a_private_address_need_not_be_in_public_dns() {
        assert_eq!(find("192.168.1.2", &[""], |_| {}), DnsObstacle::NotPublic.into());
        assert_eq!(find("192.168.1.2", &["192.168.1.2"], |_| {}), DnsFinding::Agrees);
    }
}
