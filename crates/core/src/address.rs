//! Addresses: families, prefixes, host identifiers, and which addresses can be published.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use core::str::FromStr;

mod local;
mod placeholder;
mod special;
pub use local::{has_only_local_addresses, is_local_address};
pub use placeholder::{is_placeholder, is_public_address, is_unused_placeholder};
pub(crate) use special::is_proxy_address;
pub use special::{SpecialPurposeBlock, check_publishable, proxy_blocks};

/// The addresses among the values of a record.
pub fn parse_addresses(values: &[String]) -> BTreeSet<IpAddr> {
    values.iter().filter_map(|value| value.parse().ok()).collect()
}

/// One of the two address families. Each is detected, decided and reported separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Family {
    /// IPv4.
    V4,
    /// IPv6.
    V6,
}

impl Family {
    /// Both families, IPv4 first.
    pub const BOTH: [Self; 2] = [Self::V4, Self::V6];

    /// The family of an address.
    pub fn of(address: IpAddr) -> Self {
        match address {
            IpAddr::V4(_) => Self::V4,
            IpAddr::V6(_) => Self::V6,
        }
    }

    /// The other family.
    #[must_use]
    pub fn other(self) -> Self {
        if self == Self::V4 { Self::V6 } else { Self::V4 }
    }

    /// The length of an address in bits.
    pub fn bits(self) -> u8 {
        match self {
            Self::V4 => 32,
            Self::V6 => 128,
        }
    }

    /// `IPv4` or `IPv6`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::V4 => "IPv4",
            Self::V6 => "IPv6",
        }
    }
}

impl fmt::Display for Family {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// An address block in CIDR notation (RFC 4632 §3.1, RFC 4291 §2.3). Bits after the prefix length
/// are zero.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Prefix {
    address: IpAddr,
    length: u8,
}

/// Why a text is not a prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrefixError {
    /// The text does not have the form `ADDRESS/LENGTH`.
    Form,
    /// The length exceeds that of an address of the family.
    Length,
    /// Bits after the prefix length are set.
    HostBits,
}

impl fmt::Display for PrefixError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Form => "expected ADDRESS/LENGTH, such as 198.51.100.0/24 or 2001:db8::/32",
            Self::Length => "the prefix length is longer than an address",
            Self::HostBits => "bits are set beyond the prefix length",
        })
    }
}

impl core::error::Error for PrefixError {}

impl Prefix {
    /// Creates a prefix. Fails if bits after the prefix length are set.
    pub fn new(address: IpAddr, length: u8) -> Result<Self, PrefixError> {
        let prefix = Self::covering(address, length)?;
        if prefix.address == address { Ok(prefix) } else { Err(PrefixError::HostBits) }
    }

    /// The prefix of this length that contains `address`.
    pub fn covering(address: IpAddr, length: u8) -> Result<Self, PrefixError> {
        let bits = Family::of(address).bits();
        if length > bits {
            return Err(PrefixError::Length);
        }
        let address = match address {
            IpAddr::V4(v4) => IpAddr::V4(Ipv4Addr::from_bits(v4.to_bits() & mask32(length))),
            IpAddr::V6(v6) => IpAddr::V6(Ipv6Addr::from_bits(v6.to_bits() & mask128(length))),
        };
        Ok(Self { address, length })
    }

    /// The addresses that belong to the same Internet connection as this one: an IPv4 address
    /// alone, or the /64 network of an IPv6 address.
    pub fn of_connection(address: IpAddr) -> Self {
        let length = if address.is_ipv6() { 64 } else { 32 };
        Self::covering(address, length).expect("invariant: the length fits the family")
    }

    /// Whether the prefix contains an address. Never true for an address of the other family.
    pub fn contains(&self, address: IpAddr) -> bool {
        Self::covering(address, self.length) == Ok(*self)
    }

    /// The first address.
    pub fn address(&self) -> IpAddr {
        self.address
    }

    /// The prefix length in bits.
    pub fn length(&self) -> u8 {
        self.length
    }

    /// Whether all addresses of this prefix are also in `outer`.
    pub(crate) fn is_within(&self, outer: Self) -> bool {
        self.length() >= outer.length() && outer.contains(self.address())
    }
}

const fn mask32(length: u8) -> u32 {
    u32::MAX.unbounded_shl(32 - length as u32)
}

const fn mask128(length: u8) -> u128 {
    u128::MAX.unbounded_shl(128 - length as u32)
}

impl FromStr for Prefix {
    type Err = PrefixError;

    fn from_str(text: &str) -> Result<Self, PrefixError> {
        let (address, length) = text.split_once('/').ok_or(PrefixError::Form)?;
        if length.is_empty() || length.len() > 3 || !length.bytes().all(|b| b.is_ascii_digit()) {
            return Err(PrefixError::Form);
        }
        let address = address.parse().map_err(|_| PrefixError::Form)?;
        Self::new(address, length.parse().map_err(|_| PrefixError::Length)?)
    }
}

impl fmt::Display for Prefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.length)
    }
}

impl fmt::Debug for Prefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The host part of an IPv6 address, which is combined with a changing prefix.
///
/// Written as an address with a zero prefix (`::1234`, or with subnet bits: `::3:0:0:0:1234`), or
/// as `mac(02:00:5e:00:53:01)`, which is converted to the modified EUI-64 identifier (RFC 4291,
/// appendix A).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HostId(Ipv6Addr);

/// Why a host identifier is invalid or does not fit a prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostIdError {
    /// The text is neither an IPv6 address nor `mac(…)`.
    Form,
    /// Bits inside the prefix are set.
    Overlap,
    /// The prefix is not an IPv6 prefix.
    Prefix,
}

impl fmt::Display for HostIdError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Form => "expected a host id such as ::1234 or mac(02:00:5e:00:53:01)",
            Self::Overlap => "the host id has bits set inside the prefix",
            Self::Prefix => "a host id needs an IPv6 prefix",
        })
    }
}

impl core::error::Error for HostIdError {}

impl HostId {
    /// The address of this host in `prefix`. Fails if the host identifier has bits inside the
    /// prefix.
    pub fn address_in(self, prefix: Prefix) -> Result<Ipv6Addr, HostIdError> {
        let IpAddr::V6(network) = prefix.address() else { return Err(HostIdError::Prefix) };
        if self.0.to_bits() & mask128(prefix.length()) != 0 {
            return Err(HostIdError::Overlap);
        }
        Ok(Ipv6Addr::from_bits(network.to_bits() | self.0.to_bits()))
    }
}

impl FromStr for HostId {
    type Err = HostIdError;

    fn from_str(text: &str) -> Result<Self, HostIdError> {
        let Some(mac) = text.strip_prefix("mac(").and_then(|rest| rest.strip_suffix(')')) else {
            return text.parse().map(Self).map_err(|_| HostIdError::Form);
        };
        let parse_octet = |part: &str| {
            // `from_str_radix` would also accept a sign.
            let is_valid = part.len() == 2 && part.bytes().all(|b| b.is_ascii_hexdigit());
            if is_valid { u8::from_str_radix(part, 16).ok() } else { None }
        };
        let octets: Option<Vec<u8>> = mac.split([':', '-']).map(parse_octet).collect();
        let Some(&[first, second, third, fourth, fifth, sixth]) = octets.as_deref() else {
            return Err(HostIdError::Form);
        };
        let eui64 =
            u64::from_be_bytes([first ^ 0x02, second, third, 0xff, 0xfe, fourth, fifth, sixth]);
        Ok(Self(Ipv6Addr::from_bits(u128::from(eui64))))
    }
}

impl fmt::Display for HostId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// What a source or a round knows about an address. Only deterministic sources can report
/// [`Self::NoAddress`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DetectedAddress {
    /// The address is known.
    Address(IpAddr),
    /// There is certainly no address.
    NoAddress,
    /// The address is unknown, for this reason. Nothing is ever written in this case.
    Unknown(String),
}

#[cfg(test)]
mod tests;
