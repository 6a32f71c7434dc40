//! Content templates: text with placeholders for the accepted addresses.

use crate::address::{DetectedAddress, Family};
use crate::desired::AgreedAddresses;
use crate::record::{RecordType, comparison_form};
use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;
use core::fmt;
use core::net::IpAddr;

/// Characters that replace the addresses when a template is compared with a content, in the order
/// of [`Family::BOTH`]. They cannot occur in a template or an address.
const MARKERS: [&str; 2] = ["\u{1}", "\u{2}"];

/// The longest possible address: `ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255`.
const MAX_ADDRESS_LENGTH: usize = 45;

/// The content of a record with placeholders: `v=spf1 ip4:{ipv4} -all`. `{{` and `}}` are literal
/// braces.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ContentTemplate(Vec<Part>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Part {
    Text(String),
    Address(Family),
}

/// Why a template is invalid. Positions are byte offsets into the text, from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ContentTemplateError {
    /// The text is empty.
    Empty,
    /// An unknown placeholder, with its position.
    Unknown(usize, String),
    /// A `{` without a `}`.
    Unclosed(usize),
    /// A `}` without a `{`.
    Stray(usize),
    /// A control character, such as a line break.
    Control(usize),
}

impl ContentTemplateError {
    /// The position of the error, as a byte offset from 0.
    pub fn position(&self) -> usize {
        match self {
            Self::Empty => 0,
            Self::Unknown(at, _) | Self::Unclosed(at) | Self::Stray(at) | Self::Control(at) => *at,
        }
    }
}

impl fmt::Display for ContentTemplateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => f.write_str("the content is empty"),
            Self::Unknown(_, name) => {
                write!(
                    f,
                    "{:?} is not a placeholder (use {{ipv4}} or {{ipv6}}, or write `{{{{` and \
                     `}}}}` for braces)",
                    name.as_str()
                )
            }
            Self::Unclosed(_) => f.write_str("`{` has no `}` (write `{{` for a brace)"),
            Self::Stray(_) => f.write_str("`}` has no `{` (write `}}` for a brace)"),
            Self::Control(_) => f.write_str("control characters are not allowed in the content"),
        }
    }
}

impl core::error::Error for ContentTemplateError {}

/// The result of inserting the known addresses into a template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FillOutcome {
    /// The text with the addresses.
    Filled(String),
    /// The template needs a family whose address is unknown.
    NeedsUnknown(Family),
    /// The template needs a family that certainly has no address.
    Absent(Family),
}

impl ContentTemplate {
    /// Parses a template.
    pub fn parse(text: &str) -> Result<Self, ContentTemplateError> {
        if text.trim().is_empty() {
            return Err(ContentTemplateError::Empty);
        }
        if let Some(at) = text.find(char::is_control) {
            return Err(ContentTemplateError::Control(at));
        }
        let mut parts = Vec::new();
        let mut literal = String::new();
        let mut at = 0;
        while let Some(c) = text[at..].chars().next() {
            let rest = &text[at + c.len_utf8()..];
            match c {
                '{' | '}' if rest.starts_with(c) => {
                    literal.push(c);
                    at += 2;
                }
                '{' => {
                    let (name, _) =
                        rest.split_once('}').ok_or(ContentTemplateError::Unclosed(at))?;
                    let family = match name {
                        "ipv4" => Family::V4,
                        "ipv6" => Family::V6,
                        _ => return Err(ContentTemplateError::Unknown(at, name.to_owned())),
                    };
                    push_text(&mut parts, &mut literal);
                    parts.push(Part::Address(family));
                    at += name.len() + 2;
                }
                '}' => return Err(ContentTemplateError::Stray(at)),
                _ => {
                    literal.push(c);
                    at += c.len_utf8();
                }
            }
        }
        push_text(&mut parts, &mut literal);
        Ok(Self(parts))
    }

    /// A template that consists only of the address.
    pub fn address(family: Family) -> Self {
        Self(vec![Part::Address(family)])
    }

    /// Converts the domain names in a record of this type to ASCII with `convert`. Other texts are
    /// not changed.
    pub fn with_ascii_names<E>(
        &self,
        rtype: RecordType,
        convert: impl Fn(&str) -> Result<String, E>,
    ) -> Result<Self, E> {
        let has_names = matches!(
            rtype,
            RecordType::Cname
                | RecordType::Https
                | RecordType::Mx
                | RecordType::Srv
                | RecordType::Svcb
        );
        let convert_field = |field: &str| {
            // Service parameters contain no names.
            if field.is_ascii() || field.contains('=') {
                Ok(field.to_owned())
            } else {
                convert(field)
            }
        };
        let convert_part = |part: &Part| match part {
            Part::Text(text) if has_names => {
                let fields = text.split(' ').map(convert_field).collect::<Result<Vec<_>, E>>()?;
                Ok(Part::Text(fields.join(" ")))
            }
            Part::Text(_) | Part::Address(_) => Ok(part.clone()),
        };
        self.0.iter().map(convert_part).collect::<Result<_, E>>().map(Self)
    }

    /// The families whose address the template contains, IPv4 first.
    pub fn families(&self) -> impl Iterator<Item = Family> {
        Family::BOTH.into_iter().filter(|family| self.has_placeholder(*family))
    }

    /// Whether the template contains an address of `family`.
    pub fn has_placeholder(&self, family: Family) -> bool {
        self.0.contains(&Part::Address(family))
    }

    /// Inserts the accepted addresses. Unknown has priority over absent.
    pub fn fill(&self, agreed: &AgreedAddresses) -> FillOutcome {
        let mut absent = None;
        let mut text = String::new();
        for part in &self.0 {
            match part {
                Part::Text(literal) => text.push_str(literal),
                Part::Address(family) => match agreed.for_family(*family) {
                    DetectedAddress::Address(address) => text.push_str(&address.to_string()),
                    DetectedAddress::NoAddress => absent = absent.or(Some(*family)),
                    DetectedAddress::Unknown(_) => return FillOutcome::NeedsUnknown(*family),
                },
            }
        }
        absent.map_or(FillOutcome::Filled(text), FillOutcome::Absent)
    }

    /// Whether this template could have produced `content`, as returned by a provider, with some
    /// addresses. All placeholders of a family must match the same address.
    pub fn matches_content(&self, rtype: RecordType, content: &str) -> bool {
        let pattern = comparison_form(rtype, &self.with_texts(MARKERS));
        matches(&pattern, &comparison_form(rtype, content), [None, None])
    }

    /// The text with example addresses, to determine the kind of content.
    pub(super) fn sample(&self) -> String {
        self.with_texts(["192.0.2.1", "2001:db8::1"])
    }

    /// The text with these replacements for its placeholders.
    fn with_texts(&self, [ipv4, ipv6]: [&str; 2]) -> String {
        self.0
            .iter()
            .map(|part| match part {
                Part::Text(literal) => literal.as_str(),
                Part::Address(Family::V4) => ipv4,
                Part::Address(Family::V6) => ipv6,
            })
            .collect()
    }
}

fn push_text(parts: &mut Vec<Part>, literal: &mut String) {
    if !literal.is_empty() {
        parts.push(Part::Text(core::mem::take(literal)));
    }
}

/// Whether `text` matches `pattern` with an address in place of each marker. `found` contains the
/// addresses so far, in the order of [`MARKERS`].
fn matches(pattern: &str, text: &str, found: [Option<IpAddr>; 2]) -> bool {
    let positions =
        (0..MARKERS.len()).filter_map(|marker| Some((pattern.find(MARKERS[marker])?, marker)));
    let Some((at, marker)) = positions.min() else { return pattern == text };
    let Some(rest) = text.strip_prefix(&pattern[..at]) else { return false };
    let longest = rest.bytes().take(MAX_ADDRESS_LENGTH).take_while(|b| is_address(*b)).count();
    (2..=longest).rev().any(|length| {
        let Ok(address) = rest[..length].parse::<IpAddr>() else { return false };
        if Family::of(address) != Family::BOTH[marker]
            || found[marker].is_some_and(|other| other != address)
        {
            return false;
        }
        let mut found = found;
        found[marker] = Some(address);
        matches(&pattern[at + 1..], &rest[length..], found)
    })
}

fn is_address(byte: u8) -> bool {
    byte.is_ascii_hexdigit() || matches!(byte, b'.' | b':')
}

#[cfg(test)]
mod tests;
