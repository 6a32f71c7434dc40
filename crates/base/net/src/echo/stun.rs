//! The parts of STUN messages that client and server share (RFC 8489 §5, §14): header, attributes,
//! fingerprint and address.
//!
//! No I/O. The client (`source`) and the server (`server`) interpret the messages.

use std::net::{IpAddr, SocketAddr};

/// The length of the header in bytes.
pub const HEADER: usize = 20;

/// The magic cookie in each header (§5).
pub const COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];

/// Message type: method Binding, class request (§5).
pub const REQUEST: u16 = 0x0001;
/// Method Binding, class success.
pub const SUCCESS: u16 = 0x0101;
/// Method Binding, class error.
pub const ERROR: u16 = 0x0111;

/// Attribute types (§18.3). This one is the address without XOR.
pub const MAPPED_ADDRESS: u16 = 0x0001;
/// A message authentication code for the preceding attributes (§14.5).
pub const MESSAGE_INTEGRITY: u16 = 0x0008;
/// The code and reason of an error (§14.8).
pub const ERROR_CODE: u16 = 0x0009;
/// The attributes that the server did not understand (§14.13).
pub const UNKNOWN_ATTRIBUTES: u16 = 0x000a;
/// A message authentication code with SHA-256 (§14.6).
pub const MESSAGE_INTEGRITY_SHA256: u16 = 0x001c;
/// The client's address (§14.2).
pub const XOR_MAPPED_ADDRESS: u16 = 0x0020;
/// A checksum at the end of the message (§14.7).
pub const FINGERPRINT: u16 = 0x8028;

/// The value that the CRC of a FINGERPRINT is combined with (§14.7).
pub const FINGERPRINT_XOR: u32 = 0x5354_554e;

/// The length of the body in bytes. `None` if this is not a STUN header, which starts with two zero
/// bits, contains the magic cookie, and has a length that is a multiple of four (§5).
pub fn body_length(header: &[u8; HEADER]) -> Option<usize> {
    body_length_any_version(header).filter(|_| header[4..8] == COOKIE)
}

/// Like [`body_length`], but also accepts headers without the magic cookie, which RFC 3489 (§11.1)
/// does not have.
pub fn body_length_any_version(header: &[u8; HEADER]) -> Option<usize> {
    let length = u16::from_be_bytes([header[2], header[3]]);
    (header[0] & 0xc0 == 0 && length.is_multiple_of(4)).then_some(usize::from(length))
}

/// One attribute (§14).
#[derive(Clone, Copy, Debug)]
pub struct StunAttribute<'a> {
    /// The type.
    pub kind: u16,
    /// The value without padding.
    pub value: &'a [u8],
}

/// An attribute that exceeds the message, or a FINGERPRINT that is incorrect or not the last
/// attribute.
#[derive(Clone, Copy, Debug)]
pub struct InvalidStunAttribute;

/// The attributes of a complete message, up to the first invalid one.
pub fn attributes(
    octets: &[u8],
) -> impl Iterator<Item = Result<StunAttribute<'_>, InvalidStunAttribute>> {
    let mut offset = HEADER;
    std::iter::from_fn(move || {
        // If the padding of the last attribute is missing, the offset is after the end. That is an
        // error, too.
        (offset != octets.len()).then(|| {
            let read = attribute(octets, offset);
            offset = read.map_or(octets.len(), |(_, next)| next);
            read.map(|(attribute, _)| attribute).ok_or(InvalidStunAttribute)
        })
    })
}

fn attribute(octets: &[u8], offset: usize) -> Option<(StunAttribute<'_>, usize)> {
    let head = octets.get(offset..offset + 4)?;
    let kind = u16::from_be_bytes([head[0], head[1]]);
    let length = usize::from(u16::from_be_bytes([head[2], head[3]]));
    let value = octets.get(offset + 4..offset + 4 + length)?;
    let next = offset + 4 + length.next_multiple_of(4);
    if kind == FINGERPRINT {
        let sum = u32::from_be_bytes(value.try_into().ok()?);
        if sum != crc32(&octets[..offset]) ^ FINGERPRINT_XOR || next != octets.len() {
            return None;
        }
    }
    Some((StunAttribute { kind, value }, next))
}

/// Adds an attribute and updates the length in the header.
pub fn push(message: &mut Vec<u8>, kind: u16, value: &[u8]) {
    message.extend_from_slice(&kind.to_be_bytes());
    message.extend_from_slice(&u16::try_from(value.len()).unwrap_or_default().to_be_bytes());
    message.extend_from_slice(value);
    message.resize(message.len().next_multiple_of(4), 0);
    let length = message.len();
    set_length(message, length);
}

/// Adds the FINGERPRINT. Its checksum includes the length with the FINGERPRINT itself.
pub fn append_fingerprint(message: &mut Vec<u8>) {
    let length = message.len() + 8;
    set_length(message, length);
    let sum = crc32(message) ^ FINGERPRINT_XOR;
    push(message, FINGERPRINT, &sum.to_be_bytes());
}

fn set_length(message: &mut [u8], total: usize) {
    let length = u16::try_from(total.saturating_sub(HEADER)).unwrap_or_default();
    if let Some(field) = message.get_mut(2..4) {
        field.copy_from_slice(&length.to_be_bytes());
    }
}

/// The value of MAPPED-ADDRESS (§14.1). With a key, it is the value of XOR-MAPPED-ADDRESS (§14.2).
/// The key is the magic cookie followed by the transaction ID, with which port and address are
/// combined.
pub fn encode_address(address: SocketAddr, key: Option<&[u8; 16]>) -> Vec<u8> {
    let (family, octets) = match address.ip() {
        IpAddr::V4(address) => (1, address.octets().to_vec()),
        IpAddr::V6(address) => (2, address.octets().to_vec()),
    };
    let key = key.copied().unwrap_or_default();
    let mut value = vec![0, family];
    value.extend(address.port().to_be_bytes().iter().zip(&key).map(|(octet, key)| octet ^ key));
    value.extend(octets.iter().zip(&key).map(|(octet, key)| octet ^ key));
    value
}

/// The CRC-32 of ITU V.42 (§14.7).
pub fn crc32(octets: &[u8]) -> u32 {
    !octets.iter().fold(!0, |sum: u32, octet| {
        (0..8).fold(sum ^ u32::from(*octet), |sum, _| (sum >> 1) ^ (0xedb8_8320 * (sum & 1)))
    })
}
