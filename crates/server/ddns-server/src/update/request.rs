//! Parses update requests from query and form, with the parameter names that real clients use.
//!
//! Sources: "Perform Update" of the Dyn Remote Access API (<https://help.dyn.com/perform-update/>)
//! and, for the second address family, the names used by `FritzBox`, inadyn, `OpenWrt` and their
//! services. Obsolete parameters (`wildcard`, `mx`, `backmx`, `system`, `url`) and unknown ones are
//! ignored. The IPv6 prefix of the home network has a parameter of its own, or is next to an
//! address.

use crate::update::lan_prefix::LanPrefix;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_net::secret::Secret;
use dynflare_net::text::idn;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// The maximum number of names in a request ("numhost: Too many hosts (more than 20) specified").
pub const MOST_NAMES: usize = 20;

/// The maximum number of characters of the client's text that an error message quotes.
const MAX_QUOTED: usize = 48;

/// The parameters of a request.
#[derive(Debug, Default)]
pub struct Dyndns2Request {
    /// The host names in their order.
    pub names: Vec<String>,
    /// The values for IPv4.
    v4: Vec<String>,
    /// The values for IPv6.
    v6: Vec<String>,
    /// The prefix of the home network.
    prefix: Option<String>,
    /// The families whose addresses are to be removed.
    offline: Option<Result<&'static [Family], Dyndns2RequestError>>,
    /// The user name, if the request contains it.
    pub user: Option<String>,
    /// The password, if the request contains it.
    pub password: Option<Secret>,
    /// The token, if the request contains it.
    pub token: Option<Secret>,
}

/// The address of one family, if the request contains one.
pub type SentAddress<A> = Option<Result<A, Dyndns2RequestError>>;

/// The requested addresses, which apply to all names.
#[derive(Debug, PartialEq, Eq)]
pub enum RequestedAddresses {
    /// These addresses. A missing or invalid family stays unchanged. At least one is present.
    Addresses(SentAddress<Ipv4Addr>, SentAddress<Ipv6Addr>),
    /// Remove the addresses of these families.
    Offline(&'static [Family]),
    /// Use the client's own address.
    Sender,
    /// None: the request only contains the prefix of the home network.
    None,
}

/// Why a request is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Dyndns2RequestError {
    /// A value is not an address, or not of the parameter's family.
    #[error("invalid address {0}")]
    NoAddress(String),
    /// The prefix of the home network is invalid or too long.
    #[error("{0} is not an IPv6 prefix with a length of up to 64")]
    NoLanPrefix(String),
    /// There are two different addresses of the same family.
    #[error("{0} and {1} cannot both be set")]
    Conflict(IpAddr, IpAddr),
    /// The value of `offline` is unknown.
    #[error("offline must be YES or NO")]
    Offline,
}

impl Dyndns2Request {
    /// Parses a query and a posted form (`application/x-www-form-urlencoded`). Their parameters are
    /// combined.
    pub fn read(query: Option<&str>, body: &[u8]) -> Self {
        let mut request = Self::default();
        let pairs = form_urlencoded::parse(query.unwrap_or_default().as_bytes());
        for (key, value) in pairs.chain(form_urlencoded::parse(body)) {
            let values =
                || value.split(',').map(str::trim).filter(|one| !one.is_empty()).map(str::to_owned);
            match key.to_ascii_lowercase().as_str() {
                "hostname" | "hostnames" | "host" | "domain" => request.names.extend(values()),
                "myip" | "ip" | "ipaddr" | "address" => request.add_addresses(None, values()),
                "myipv4" | "myip4" | "ipv4" | "ip4" => {
                    request.add_addresses(Some(Family::V4), values());
                }
                "myipv6" | "myip6" | "ipv6" | "ip6" | "ip6addr" => {
                    request.add_addresses(Some(Family::V6), values());
                }
                "ip6lanprefix" | "ipv6prefix" | "ip6prefix" => request.prefix = values().next(),
                "offline" => request.offline = offline(value.trim()),
                "username" | "user" => request.user = Some(value.into_owned()),
                "password" | "pass" | "passwd" => request.password = Some(Secret::new(value)),
                "token" => request.token = Some(Secret::new(value)),
                _ => {}
            }
        }
        request
    }

    /// Adds the values of a parameter for one family, or for both. A prefix can be between them.
    fn add_addresses(&mut self, family: Option<Family>, values: impl Iterator<Item = String>) {
        let (prefixes, addresses): (Vec<String>, Vec<String>) =
            values.partition(|text| family != Some(Family::V4) && is_ipv6_prefix(text));
        self.prefix = self.prefix.take().or(prefixes.into_iter().next());
        // Without a colon, an invalid value such as `<ip6addr>` is only meant for IPv6 if it is
        // next to an IPv4 address.
        let is_v4 = |text: &String| text.parse::<Ipv4Addr>().is_ok();
        let has_v4 = addresses.iter().any(is_v4);
        for text in addresses {
            let guess = if text.contains(':') || (has_v4 && !is_v4(&text)) {
                Family::V6
            } else {
                Family::V4
            };
            match family.unwrap_or(guess) {
                Family::V4 => self.v4.push(text),
                Family::V6 => self.v6.push(text),
            }
        }
    }

    /// The prefix of the home network, if the request contains one.
    pub fn lan_prefix(&self) -> Option<Result<LanPrefix, Dyndns2RequestError>> {
        let text = self.prefix.as_ref().filter(|_| self.offline.is_none())?;
        Some(LanPrefix::parse(text).ok_or_else(|| Dyndns2RequestError::NoLanPrefix(quote(text))))
    }

    /// The requested addresses. If there is none, the client's own address is used. If there is an
    /// address of one family, the other family stays unchanged.
    pub fn requested_addresses(&self) -> Result<RequestedAddresses, Dyndns2RequestError> {
        if let Some(families) = self.offline.clone() {
            return families.map(RequestedAddresses::Offline);
        }
        Ok(match (single_address(&self.v4), single_address(&self.v6), &self.prefix) {
            // The client expects its prefix to be used, so its own address would be a surprise.
            (None, None, Some(_)) => RequestedAddresses::None,
            (None, None, None) => RequestedAddresses::Sender,
            (v4, v6, _) => RequestedAddresses::Addresses(v4, v6),
        })
    }
}

/// Whether the text is an IPv6 prefix such as `2001:db8:1::/64`.
fn is_ipv6_prefix(text: &str) -> bool {
    text.split_once('/').is_some_and(|(address, length)| {
        address.parse::<Ipv6Addr>().is_ok()
            && length.parse::<u8>().is_ok_and(|length| length <= 128)
    })
}

/// The address that all values of one family contain. `None` if there are no values.
fn single_address<A: FromStr + Copy + PartialEq + Into<IpAddr>>(
    texts: &[String],
) -> SentAddress<A> {
    let parse =
        |text: &String| text.parse::<A>().map_err(|_| Dyndns2RequestError::NoAddress(quote(text)));
    texts.iter().map(parse).reduce(|one, other| match (one?, other?) {
        (one, other) if one == other => Ok(one),
        (one, other) => Err(Dyndns2RequestError::Conflict(one.into(), other.into())),
    })
}

fn offline(word: &str) -> Option<Result<&'static [Family], Dyndns2RequestError>> {
    match word.to_ascii_lowercase().as_str() {
        // Clients send NOCHG if an obsolete parameter should keep its value.
        "" | "no" | "nochg" | "0" | "false" | "off" => None,
        "yes" | "1" | "true" | "on" => Some(Ok(&Family::BOTH)),
        "ipv4" => Some(Ok(&[Family::V4])),
        "ipv6" => Some(Ok(&[Family::V6])),
        _ => Some(Err(Dyndns2RequestError::Offline)),
    }
}

/// Quotes a client's text in a safe form: only letters, digits and the punctuation of addresses.
fn quote(text: &str) -> String {
    let to_safe =
        |c: char| if c.is_ascii_alphanumeric() || ".:-_%/[]".contains(c) { c } else { '?' };
    text.chars().take(MAX_QUOTED).map(to_safe).collect()
}

/// Parses a host name: in any script and case, with or without a trailing dot, but with at least
/// two labels.
pub fn parse_hostname(text: &str) -> Option<DomainName> {
    let name = DomainName::parse(&idn::to_ascii(text)?).ok()?;
    let complete = name.labels().nth(1).is_some();
    complete.then_some(name)
}

/// Entry point of the fuzz target. It checks properties that every request must have.
pub fn fuzz(octets: &[u8]) {
    let (query, body) =
        octets.split_at(octets.iter().position(|octet| *octet == b'\n').unwrap_or(octets.len()));
    let request = Dyndns2Request::read(std::str::from_utf8(query).ok(), body);
    assert!(request.names.len() <= octets.len(), "there are more names than input bytes");
    for text in &request.names {
        if let Some(read) = parse_hostname(text) {
            assert_eq!(
                parse_hostname(read.as_str()),
                Some(read.clone()),
                "a parsed name can be parsed again"
            );
        }
    }
    let errors = match request.requested_addresses() {
        Ok(RequestedAddresses::Addresses(v4, v6)) => {
            assert!(v4.is_some() || v6.is_some(), "at least one address is requested");
            [v4.and_then(Result::err), v6.and_then(Result::err)]
        }
        Ok(RequestedAddresses::Offline([])) => panic!("no family is requested"),
        other => [other.err(), None],
    };
    for text in errors.iter().flatten().map(ToString::to_string) {
        assert!(
            text.len() < 200 && !text.contains(['\r', '\n', '<']),
            "the message is short and safe: {text}"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::assert_matches;

    /// The requested addresses, or the first error of any family.
    fn asking(query: &str) -> Result<RequestedAddresses, Dyndns2RequestError> {
        match Dyndns2Request::read(Some(query), b"").requested_addresses()? {
            RequestedAddresses::Addresses(Some(Err(error)), _)
            | RequestedAddresses::Addresses(_, Some(Err(error))) => Err(error),
            valid => Ok(valid),
        }
    }

    #[expect(clippy::unnecessary_wraps, reason = "the callers need an option")]
    fn v4(text: &str) -> Option<Result<Ipv4Addr, Dyndns2RequestError>> {
        Some(Ok(text.parse().expect("an address")))
    }

    #[expect(clippy::unnecessary_wraps, reason = "the callers need an option")]
    fn v6(text: &str) -> Option<Result<Ipv6Addr, Dyndns2RequestError>> {
        Some(Ok(text.parse().expect("an address")))
    }

    #[test]
    fn reads_addresses_from_all_parameter_names_of_clients() {
        for (query, expected) in [
            ("myip=203.0.113.7", RequestedAddresses::Addresses(v4("203.0.113.7"), None)),
            ("myip=2001:db8::7", RequestedAddresses::Addresses(None, v6("2001:db8::7"))),
            (
                "myip=203.0.113.7,2001:db8::7",
                RequestedAddresses::Addresses(v4("203.0.113.7"), v6("2001:db8::7")),
            ),
            (
                "myip=2001%3Adb8%3A%3A7%2C+203.0.113.7",
                RequestedAddresses::Addresses(v4("203.0.113.7"), v6("2001:db8::7")),
            ),
            (
                "myip=203.0.113.7&myip6=2001:db8::7",
                RequestedAddresses::Addresses(v4("203.0.113.7"), v6("2001:db8::7")),
            ),
            (
                "myip=203.0.113.7&myipv6=2001:db8::7",
                RequestedAddresses::Addresses(v4("203.0.113.7"), v6("2001:db8::7")),
            ),
            (
                "ip=203.0.113.7&ip6=2001:db8::7",
                RequestedAddresses::Addresses(v4("203.0.113.7"), v6("2001:db8::7")),
            ),
            (
                "MyIP=203.0.113.7&myip=203.0.113.7",
                RequestedAddresses::Addresses(v4("203.0.113.7"), None),
            ),
            // A router behind DS-Lite has no IPv4 address to fill in.
            ("myip=&myip6=2001:db8::7", RequestedAddresses::Addresses(None, v6("2001:db8::7"))),
            ("myip=203.0.113.7,&myip6=", RequestedAddresses::Addresses(v4("203.0.113.7"), None)),
            (
                "myip=203.0.113.7&myip6=2001:db8::7,2001:db8::/64",
                RequestedAddresses::Addresses(v4("203.0.113.7"), v6("2001:db8::7")),
            ),
            (
                "myip=203.0.113.7,2001:db8:1:2::/64",
                RequestedAddresses::Addresses(v4("203.0.113.7"), None),
            ),
            (
                "myip=203.0.113.7&ip6lanprefix=2001:db8::/64",
                RequestedAddresses::Addresses(v4("203.0.113.7"), None),
            ),
            ("ip6lanprefix=2001:db8::/64", RequestedAddresses::None),
            ("myip6=2001:db8::/64", RequestedAddresses::None),
            ("myip=&ip6lanprefix=", RequestedAddresses::Sender),
            ("myip=", RequestedAddresses::Sender),
            ("hostname=home.example.org", RequestedAddresses::Sender),
            ("offline=YES&myip=203.0.113.7", RequestedAddresses::Offline(&Family::BOTH)),
            ("offline=ipv6", RequestedAddresses::Offline(&[Family::V6])),
            ("offline=NOCHG&wildcard=ON&mx=a.example.org&backmx=YES", RequestedAddresses::Sender),
        ] {
            assert_eq!(asking(query), Ok(expected), "{query}");
        }
    }

    #[test]
    fn reads_the_prefix_of_the_home_network_from_its_own_parameter_or_next_to_an_address() {
        let prefix = |query: &str| Dyndns2Request::read(Some(query), b"").lan_prefix();
        let expected = LanPrefix::parse("2001:db8:1::/56");
        for query in [
            "myip=203.0.113.7&ip6lanprefix=2001:db8:1::/56",
            "myip=203.0.113.7,2001:db8:1::/56",
            "myip6=2001:db8::7,2001:db8:1::/56",
            "ipv6prefix=2001%3Adb8%3A1%3A%3A%2F56",
        ] {
            assert_eq!(prefix(query).and_then(Result::ok), expected, "{query}");
        }
        for query in ["myip=203.0.113.7&ip6lanprefix=", "offline=YES&ip6lanprefix=2001:db8:1::/56"]
        {
            assert_eq!(prefix(query), None, "{query}");
        }
        let error = prefix("ip6lanprefix=2001:db8::/80")
            .and_then(Result::err)
            .map(|error| error.to_string());
        assert_eq!(
            error.as_deref(),
            Some("2001:db8::/80 is not an IPv6 prefix with a length of up to 64")
        );
    }

    #[test]
    fn an_invalid_address_is_an_error_and_never_replaced_by_the_clients() {
        for query in [
            "myip=<ipaddr>",
            "myip=home.example.org",
            "myip=203.0.113.07",
            "myip=203.0.113",
            "myip=203.0.113.7/24",
            "myip=203.0.113.7&myip6=2001:db8::/129",
            "myip=fe80::1%25eth0",
            "myip=[2001:db8::1]",
            "myip4=2001:db8::7",
            "myip6=203.0.113.7",
            "myip=203.0.113.7,x",
        ] {
            assert!(matches!(asking(query), Err(Dyndns2RequestError::NoAddress(_))), "{query}");
        }
        assert_matches!(
            asking("myip=203.0.113.7,203.0.113.8"),
            Err(Dyndns2RequestError::Conflict(_, _))
        );
        assert_matches!(
            asking("myip=203.0.113.7&ipv4=203.0.113.8"),
            Err(Dyndns2RequestError::Conflict(_, _))
        );
        assert_eq!(asking("offline=perhaps"), Err(Dyndns2RequestError::Offline));
        let message = asking("myip=%3Cscript%3E%0d%0agood").expect_err("no address").to_string();
        assert_eq!(message, "invalid address ?script???good");
    }

    #[test]
    fn reads_lists_of_names_in_any_script_and_case() {
        let request = Dyndns2Request::read(
            Some("hostname=a.example.org,,%20b.example.org&hostname=c.example.org"),
            b"host=d",
        );
        assert_eq!(request.names, ["a.example.org", "b.example.org", "c.example.org", "d"]);
        let read = |text| parse_hostname(text).map(|name| name.to_string());
        assert_eq!(read("HOME.Example.ORG.").as_deref(), Some("home.example.org"));
        assert_eq!(read("bücher.example.org").as_deref(), Some("xn--bcher-kva.example.org"));
        assert_eq!(read("*.home.example.org").as_deref(), Some("*.home.example.org"));
        for bad in [
            "home",
            "home.",
            "a..example.org",
            "<domain>",
            "a b.example.org",
            "\u{fffd}.example.org",
            "",
        ] {
            assert_eq!(parse_hostname(bad), None, "{bad}");
        }
    }

    #[test]
    fn a_posted_form_works_like_a_query_and_may_contain_credentials() {
        let request = Dyndns2Request::read(
            None,
            b"hostname=a.example.org&myip=203.0.113.7&username=u&password=p%26q",
        );
        assert_eq!(
            request.requested_addresses(),
            Ok(RequestedAddresses::Addresses(v4("203.0.113.7"), None))
        );
        assert_eq!(request.user.as_deref(), Some("u"));
        assert_eq!(request.password.as_ref().map(Secret::expose), Some("p&q"));
        assert!(!format!("{request:?}").contains("p&q"));
    }
}
