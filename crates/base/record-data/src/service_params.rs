//! Converts the service parameters of SVCB and HTTPS records (RFC 9460) between text and wire form.

use crate::{PresentationError, Token, number, octets, quoted, with_length};
use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, PAD};
use domain::base::wire::ParseError;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// Base64 as name servers read it, which accept bits that are left over.
const BASE64: GeneralPurpose =
    GeneralPurpose::new(&base64::alphabet::STANDARD, PAD.with_decode_allow_trailing_bits(true));

/// Names of the service parameters (IANA registry "Service Parameter Keys"). The index is the
/// number of the key.
const NAMES: [&str; 9] = [
    "mandatory",
    "alpn",
    "no-default-alpn",
    "port",
    "ipv4hint",
    "ech",
    "ipv6hint",
    "dohpath",
    "ohttp",
];

const MANDATORY: u16 = 0;
const ALPN: u16 = 1;
const NO_DEFAULT_ALPN: u16 = 2;
const PORT: u16 = 3;
const IPV4HINT: u16 = 4;
const ECH: u16 = 5;
const IPV6HINT: u16 = 6;
/// The path of DNS queries over HTTPS (RFC 9461 §5).
const DOHPATH: u16 = 7;
/// Support for Oblivious HTTP (RFC 9540 §4).
const OHTTP: u16 = 8;
/// The reserved key that marks invalid data (RFC 9460 §14.3.2).
const INVALID: u16 = 65_535;

/// Encodes fields of the form `KEY` or `KEY=VALUE`, sorted by key as RFC 9460 §2.2 requires.
pub(super) fn to_wire(fields: &[Token]) -> Result<Vec<u8>, PresentationError> {
    let mut parameters = BTreeMap::new();
    for field in fields {
        let (key, value) = field.split_once('=').unwrap_or((field, ""));
        let number = key_number(key)?;
        if parameters.insert(number, encode(number, value)?).is_some() {
            return Err(PresentationError(format!("the service parameter {key} is given twice")));
        }
    }
    if let Some(list) = parameters.get(&MANDATORY) {
        let missing = list.chunks(2).map(u16_of).find(|key| !parameters.contains_key(key));
        if let Some(key) = missing {
            return Err(PresentationError(format!(
                "the mandatory service parameter {} is missing",
                key_name(key)
            )));
        }
    }
    // The record would contradict itself (RFC 9460 §7.1.1).
    if parameters.contains_key(&NO_DEFAULT_ALPN) && !parameters.contains_key(&ALPN) {
        return Err(PresentationError::new("the service parameter no-default-alpn requires alpn"));
    }
    let mut wire = Vec::new();
    for (key, value) in parameters {
        let length = u16::try_from(value.len()).map_err(|_| {
            PresentationError(format!("the service parameter {} is too long", key_name(key)))
        })?;
        wire.extend_from_slice(&key.to_be_bytes());
        wire.extend_from_slice(&length.to_be_bytes());
        wire.extend_from_slice(&value);
    }
    Ok(wire)
}

/// Decodes parameters to fields, in their order.
pub(super) fn from_wire(mut wire: &[u8]) -> Result<Vec<String>, ParseError> {
    let mut fields = Vec::new();
    while let Some((head, rest)) = wire.split_at_checked(4) {
        let key = u16_of(&head[..2]);
        let (value, rest) =
            rest.split_at_checked(usize::from(u16_of(&head[2..]))).ok_or(ParseError::ShortInput)?;
        let name = key_name(key);
        fields.push(match decode(key, value) {
            Some(text) if text.is_empty() => name,
            Some(text) => format!("{name}={}", quoted(&text)),
            None => return Err(ParseError::form_error("malformed service parameter")),
        });
        wire = rest;
    }
    if wire.is_empty() { Ok(fields) } else { Err(ParseError::ShortInput) }
}

/// The name of a key, such as `alpn`, or `keyNNNNN` if it has none.
fn key_name(key: u16) -> String {
    NAMES.get(usize::from(key)).map_or_else(|| format!("key{key}"), ToString::to_string)
}

fn key_number(name: &str) -> Result<u16, PresentationError> {
    let known_number =
        NAMES.iter().position(|known| *known == name).and_then(|number| u16::try_from(number).ok());
    known_number
        .or_else(|| {
            name.strip_prefix("key")
                .filter(|digits| *digits == "0" || !digits.starts_with('0'))?
                .parse()
                .ok()
        })
        .filter(|number| *number != INVALID)
        .ok_or_else(|| PresentationError(format!("{name:?} is not a service parameter")))
}

fn encode(key: u16, value: &str) -> Result<Vec<u8>, PresentationError> {
    let name = || key_name(key);
    if matches!(key, NO_DEFAULT_ALPN | OHTTP) {
        return match value {
            "" => Ok(Vec::new()),
            _ => Err(PresentationError(format!("the service parameter {} takes no value", name()))),
        };
    }

    if value.is_empty() && key <= DOHPATH {
        return Err(PresentationError(format!("the service parameter {} needs a value", name())));
    }
    match key {
        MANDATORY => {
            let mut keys = value.split(',').map(key_number).collect::<Result<Vec<_>, _>>()?;
            keys.sort_unstable();
            // Each key may appear once, and this one not at all, because it is always mandatory
            // (RFC 9460 §8).
            let twice = keys.windows(2).find(|pair| pair[0] == pair[1]).map(|pair| pair[0]);
            if let Some(key) = twice.or_else(|| keys.contains(&MANDATORY).then_some(MANDATORY)) {
                let key = key_name(key);
                let reason =
                    if twice.is_some() { "twice" } else { "although it always is mandatory" };
                return Err(PresentationError(format!("mandatory lists {key} {reason}")));
            }
            Ok(keys.into_iter().flat_map(u16::to_be_bytes).collect())
        }
        ALPN => alpn(&octets(value)?),
        PORT => number::<u16>(value, "a port").map(|port| port.to_be_bytes().to_vec()),
        IPV4HINT => addresses(value, "an IPv4 address", |address: Ipv4Addr| address.octets()),
        IPV6HINT => addresses(value, "an IPv6 address", |address: Ipv6Addr| address.octets()),
        ECH => BASE64
            .decode(value)
            .map_err(|_| PresentationError::new("the service parameter ech is not base64")),
        _ => octets(value),
    }
}

/// Encodes a list of addresses of one family.
fn addresses<A: FromStr, const N: usize>(
    list: &str,
    kind: &str,
    octets: fn(A) -> [u8; N],
) -> Result<Vec<u8>, PresentationError> {
    let addresses: Result<Vec<_>, _> =
        list.split(',').map(|text| number(text, kind).map(octets)).collect();
    Ok(addresses?.concat())
}

/// Encodes a list of protocol identifiers, in which `\,` and `\\` stand for a comma and a backslash
/// (RFC 9460, appendix A.1).
fn alpn(list: &[u8]) -> Result<Vec<u8>, PresentationError> {
    let mut identifiers = vec![Vec::new()];
    let mut rest = list.iter();
    while let Some(&octet) = rest.next() {
        let current = identifiers.last_mut().expect("never empty");
        match octet {
            b',' => identifiers.push(Vec::new()),
            b'\\' => current.extend(rest.next()),
            octet => current.push(octet),
        }
    }
    let mut wire = Vec::new();
    for identifier in identifiers {
        let counted = with_length(&identifier).filter(|_| !identifier.is_empty());
        wire.extend(counted.ok_or_else(|| {
            PresentationError::new("an alpn identifier must have 1 to 255 bytes")
        })?);
    }
    Ok(wire)
}

/// The text of a value before it is quoted. `None` if the value is invalid for its key.
fn decode(key: u16, value: &[u8]) -> Option<Vec<u8>> {
    match key {
        MANDATORY => list_text(value, |key| key_name(u16::from_be_bytes(key))),
        ALPN => alpn_text(value),
        NO_DEFAULT_ALPN | OHTTP if value.is_empty() => Some(Vec::new()),
        PORT if value.len() == 2 => Some(u16_of(value).to_string().into_bytes()),
        IPV4HINT => list_text::<4>(value, |octets| Ipv4Addr::from(octets).to_string()),
        IPV6HINT => list_text::<16>(value, |octets| Ipv6Addr::from(octets).to_string()),
        ECH => Some(BASE64.encode(value).into_bytes()),
        NO_DEFAULT_ALPN | PORT | OHTTP => None,
        _ => Some(value.to_vec()),
    }
}

/// The text of a list whose items have `N` octets each. `None` if the last one is incomplete.
fn list_text<const N: usize>(value: &[u8], item_text: fn([u8; N]) -> String) -> Option<Vec<u8>> {
    let (items, []) = value.as_chunks() else { return None };
    Some(items.iter().copied().map(item_text).collect::<Vec<_>>().join(",").into_bytes())
}

fn alpn_text(mut wire: &[u8]) -> Option<Vec<u8>> {
    let mut text = Vec::new();
    while let Some((length, rest)) = wire.split_first() {
        let (identifier, rest) = rest.split_at_checked(usize::from(*length))?;
        if !text.is_empty() {
            text.push(b',');
        }
        for octet in identifier {
            if matches!(octet, b',' | b'\\') {
                text.push(b'\\');
            }
            text.push(*octet);
        }
        wire = rest;
    }
    Some(text)
}

/// Reads a number from two octets. Both callers pass exactly two.
fn u16_of(octets: &[u8]) -> u16 {
    octets.iter().fold(0, |number, octet| number << 8 | u16::from(*octet))
}
