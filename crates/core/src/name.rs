//! Domain names (RFC 1034 §3.1, RFC 9499 §2): absolute, in lower case, with A-labels only.
//!
//! The caller converts Unicode names to A-labels first. The first label can be a wildcard (RFC
//! 4592). There is no public suffix list: a name belongs to a zone if it ends with the labels of
//! the zone.

use alloc::borrow::ToOwned;
use alloc::format;
use alloc::string::String;
use core::fmt;

/// An absolute domain name without the trailing dot, lower-case, in A-label form.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DomainName(String);

/// Why a text is not a valid name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DomainNameError {
    /// The text is empty or only the root.
    Empty,
    /// Two dots in a row, or a leading one.
    EmptyLabel,
    /// A label of more than 63 octets (RFC 1035 §2.3.4).
    LabelTooLong,
    /// More than 253 characters (255 octets on the wire, RFC 1035 §2.3.4).
    TooLong,
    /// A character other than letters, digits, `-` and `_`, or a `*` that is not the whole first
    /// label.
    Character(char),
    /// An absolute name is outside the given zone.
    OutsideZone,
}

impl fmt::Display for DomainNameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => f.write_str("the name is empty"),
            Self::EmptyLabel => f.write_str("a label between two dots is empty"),
            Self::LabelTooLong => f.write_str("a label is longer than 63 characters"),
            Self::TooLong => f.write_str("the name is longer than 253 characters"),
            Self::Character('*') => f.write_str("`*` is only allowed as the whole first label"),
            Self::Character(c) => write!(f, "the character {c:?} is not allowed in a name"),
            Self::OutsideZone => f.write_str("the name is not in the zone"),
        }
    }
}

impl core::error::Error for DomainNameError {}

impl DomainName {
    /// Parses an absolute name. A trailing dot is allowed, and upper case is converted to lower
    /// case.
    pub fn parse(text: &str) -> Result<Self, DomainNameError> {
        let text = text.strip_suffix('.').unwrap_or(text);
        if text.is_empty() {
            return Err(DomainNameError::Empty);
        }
        for (position, label) in text.split('.').enumerate() {
            check_label(label, position == 0)?;
        }
        if text.len() > 253 {
            return Err(DomainNameError::TooLong);
        }
        Ok(Self(text.to_ascii_lowercase()))
    }

    /// Parses a name as written by a user for a zone. `@` or an empty text is the apex. A name that
    /// ends in the zone or in a dot is absolute, and any other name is relative.
    pub fn parse_in(text: &str, zone: &Self) -> Result<Self, DomainNameError> {
        if text.is_empty() || text == "@" {
            return Ok(zone.clone());
        }
        let absolute = text.ends_with('.');
        let name = Self::parse(text)?;
        if name.is_within(zone) {
            Ok(name)
        } else if absolute {
            Err(DomainNameError::OutsideZone)
        } else {
            name.with_suffix(zone)
        }
    }

    /// Appends `zone` to this name: `www` below `example.org` is `www.example.org`.
    pub fn with_suffix(&self, zone: &Self) -> Result<Self, DomainNameError> {
        Self::parse(&format!("{self}.{zone}"))
    }

    /// The name as text, without the trailing dot.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether this name equals `zone` or is below it. Only whole labels are compared.
    pub fn is_within(&self, zone: &Self) -> bool {
        self.0
            .strip_suffix(zone.0.as_str())
            .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    }

    /// The part before `zone`. `None` for the apex and for names outside the zone.
    pub fn relative_to(&self, zone: &Self) -> Option<&str> {
        let rest = self.0.strip_suffix(zone.0.as_str())?.strip_suffix('.')?;
        (!rest.is_empty()).then_some(rest)
    }

    /// The name without its first label; `None` for a single label.
    pub fn parent(&self) -> Option<Self> {
        self.0.split_once('.').map(|(_, rest)| Self(rest.to_owned()))
    }

    /// Whether the first label is `*` (RFC 4592 §2.1.1).
    pub fn is_wildcard(&self) -> bool {
        self.0 == "*" || self.0.starts_with("*.")
    }

    /// The labels, leftmost first.
    pub fn labels(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.0.split('.')
    }

    /// The longest of `zones` that contains this name.
    pub fn longest_zone<'z>(&self, zones: impl IntoIterator<Item = &'z Self>) -> Option<&'z Self> {
        zones.into_iter().filter(|zone| self.is_within(zone)).max_by_key(|zone| zone.0.len())
    }
}

fn check_label(label: &str, first: bool) -> Result<(), DomainNameError> {
    if label.is_empty() {
        return Err(DomainNameError::EmptyLabel);
    }
    if label == "*" {
        return if first { Ok(()) } else { Err(DomainNameError::Character('*')) };
    }
    if let Some(bad) =
        label.chars().find(|c| !(c.is_ascii_alphanumeric() || matches!(c, '-' | '_')))
    {
        return Err(DomainNameError::Character(bad));
    }
    if label.len() > 63 { Err(DomainNameError::LabelTooLong) } else { Ok(()) }
}

impl fmt::Display for DomainName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl fmt::Debug for DomainName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

#[cfg(test)]
mod tests;
