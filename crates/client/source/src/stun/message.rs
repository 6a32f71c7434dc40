//! Builds the Binding request and parses the response (RFC 8489 §5, §14).
//!
//! A [`StunRequest`] only accepts a message with its magic cookie and transaction ID. Only
//! XOR-MAPPED-ADDRESS is read, because some routers rewrite the address in MAPPED-ADDRESS (§14.2).

use crate::LIMIT;
use crate::failure::{unavailable, unexpected};
use crate::server::{AddressRequest, AddressResult, ServerResponseMatch};
use crate::text::require_family;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_net::echo::stun::{
    self, COOKIE, ERROR, ERROR_CODE, FINGERPRINT, HEADER, MESSAGE_INTEGRITY,
    MESSAGE_INTEGRITY_SHA256, REQUEST, SUCCESS, XOR_MAPPED_ADDRESS, body_length,
};
use dynflare_net::{ByteStream, Endpoint, NetError};
use std::net::IpAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// One transaction.
pub(super) struct StunRequest {
    octets: [u8; HEADER],
    family: Family,
}

impl StunRequest {
    /// Creates a transaction with a random ID (§5: 96 bits, cryptographically random).
    pub(super) fn new(family: Family) -> Self {
        let mut id = [0; 12];
        getrandom::fill(&mut id).expect("the operating system provides random bytes");
        Self::with(family, id)
    }

    fn with(family: Family, id: [u8; 12]) -> Self {
        let mut octets = [0; HEADER];
        octets[..2].copy_from_slice(&REQUEST.to_be_bytes());
        octets[4..8].copy_from_slice(&COOKIE);
        octets[8..].copy_from_slice(&id);
        Self { octets, family }
    }

    fn mapped(&self, attributes: &Attributes<'_>) -> Result<IpAddr, Fault> {
        // §6.3.3: a response with an unknown mandatory attribute must be ignored.
        if let Some(unknown) = attributes.unknown {
            let fault = unexpected("answered with an unknown mandatory attribute");
            return Err(fault.with_status(format!("attribute {unknown:#06x}")));
        }
        let value =
            attributes.mapped.ok_or_else(|| unexpected("answered without XOR-MAPPED-ADDRESS"))?;
        let address =
            self.unxor(value).ok_or_else(|| unexpected("the XOR-MAPPED-ADDRESS is invalid"))?;
        require_family(address, self.family, "answered with")
    }

    /// Decodes XOR-MAPPED-ADDRESS (§14.2): an IPv4 address is combined with the magic cookie, an
    /// IPv6 address also with the transaction ID.
    fn unxor(&self, value: &[u8]) -> Option<IpAddr> {
        let (head, address) = value.split_first_chunk::<4>()?;
        let address: Vec<u8> =
            address.iter().zip(&self.octets[4..]).map(|(octet, key)| octet ^ key).collect();
        // The first byte is reserved, the second is the address family.
        match (head[1], value.len()) {
            (0x01, 8) => <[u8; 4]>::try_from(address).ok().map(IpAddr::from),
            (0x02, 20) => <[u8; 16]>::try_from(address).ok().map(IpAddr::from),
            _ => None,
        }
    }
}

impl AddressRequest for StunRequest {
    const PROTOCOL: &str = "STUN";
    /// §6.2.1: RTO is at least 500 ms.
    const FIRST_WAIT: Duration = Duration::from_millis(500);
    /// §6.2.1: seven transmissions (Rc) within 31.5 s, and then 16 RTOs (Rm).
    const MAX_WAIT: Duration = Duration::from_millis(39_500);

    /// A header without attributes.
    fn octets(&self) -> &[u8] {
        &self.octets
    }

    fn match_response(&self, octets: &[u8]) -> ServerResponseMatch {
        let Some((header, body)) = octets.split_first_chunk::<HEADER>() else {
            return ServerResponseMatch::Foreign;
        };
        let kind = u16::from_be_bytes([header[0], header[1]]);
        let is_ours = header[4..] == self.octets[4..] && body_length(header) == Some(body.len());
        if !is_ours || !matches!(kind, SUCCESS | ERROR) {
            return ServerResponseMatch::Foreign;
        }
        let Some(attributes) = Attributes::read(octets) else {
            return ServerResponseMatch::Foreign;
        };
        ServerResponseMatch::Answer(if kind == ERROR {
            Err(attributes.error())
        } else {
            self.mapped(&attributes)
        })
    }

    /// There are no retransmissions on a connection (§6.2.2).
    async fn over_stream(
        &self,
        mut stream: Box<dyn ByteStream>,
        server: &Endpoint,
    ) -> AddressResult {
        let to_cut_error = |_| NetError::ConnectionClosed { to: server.to_string() };
        stream.write_all(&self.octets).await.map_err(to_cut_error)?;
        stream.flush().await.map_err(to_cut_error)?;
        let mut header = [0; HEADER];
        stream.read_exact(&mut header).await.map_err(to_cut_error)?;
        let length = body_length(&header)
            .ok_or_else(|| unexpected("answered with something other than STUN"))?;
        if length > LIMIT {
            return Err(NetError::TooLarge { to: server.to_string(), limit: LIMIT }.into());
        }
        let mut message = header.to_vec();
        message.resize(HEADER + length, 0);
        stream.read_exact(&mut message[HEADER..]).await.map_err(to_cut_error)?;
        let ServerResponseMatch::Answer(result) = self.match_response(&message) else {
            return Err(unexpected("the answer does not match the request").into());
        };
        Ok(result?)
    }
}

/// The relevant attributes. The first one of each type counts (§14).
#[derive(Default)]
struct Attributes<'a> {
    mapped: Option<&'a [u8]>,
    error: Option<&'a [u8]>,
    unknown: Option<u16>,
}

impl<'a> Attributes<'a> {
    /// Reads the attributes. `None` if they do not fill the message exactly, contradict each other,
    /// or do not match the FINGERPRINT.
    fn read(octets: &'a [u8]) -> Option<Self> {
        let mut found = Self::default();
        let mut signed = false;
        for attribute in stun::attributes(octets) {
            let stun::StunAttribute { kind, value } = attribute.ok()?;
            match kind {
                FINGERPRINT => {}
                MESSAGE_INTEGRITY | MESSAGE_INTEGRITY_SHA256 => signed = true,
                // Attributes after the message integrity are not covered by it and must be ignored
                // (§14.5).
                _ if signed => {}
                XOR_MAPPED_ADDRESS => match found.mapped {
                    Some(first) if first != value => return None,
                    _ => found.mapped = Some(value),
                },
                ERROR_CODE => found.error = found.error.or(Some(value)),
                _ if is_unknown_and_mandatory(kind) => found.unknown = found.unknown.or(Some(kind)),
                _ => {}
            }
        }
        Some(found)
    }

    /// Converts an error response to a fault (§14.8).
    fn error(&self) -> Fault {
        let Some((head, reason)) = self.error.and_then(|value| value.split_first_chunk::<4>())
        else {
            return unexpected("answered with an error without a code");
        };
        let code = u16::from(head[2] & 0x07) * 100 + u16::from(head[3].min(99));
        let fault = match code {
            // The alternate server was not chosen by the user.
            300..=399 => unavailable("answered with a redirect, which is not followed"),
            401 | 438 => unavailable("requires authentication"),
            500..=599 => unavailable("temporarily unavailable"),
            _ => unexpected("rejected the request"),
        };
        let fault = fault.with_status(format!("STUN {code}"));
        let reason: String = String::from_utf8_lossy(reason).chars().take(128).collect();
        if reason.is_empty() { fault } else { fault.with_reply(reason) }
    }
}

/// Whether the client must understand an attribute of this type (§14) but does not. Known types
/// include those that only matter for other methods or with credentials, and those of RFC 3489,
/// which are obsolete (§18.3).
fn is_unknown_and_mandatory(kind: u16) -> bool {
    kind < 0x8000
        && !matches!(
            kind, 0x01..=0x07 | 0x09..=0x0b | 0x14 | 0x15 | 0x1d | 0x1e | XOR_MAPPED_ADDRESS
        )
}

/// Entry point of the fuzz target. It checks that an address has the requested family, and that the
/// same message does not match another transaction.
pub fn fuzz(octets: &[u8]) {
    let mut id: [u8; 12] =
        octets.get(8..HEADER).and_then(|id| id.try_into().ok()).unwrap_or_default();
    for family in Family::BOTH {
        if let ServerResponseMatch::Answer(Ok(address)) =
            StunRequest::with(family, id).match_response(octets)
        {
            assert_eq!(Family::of(address), family);
        }
    }
    id[11] ^= 1;
    assert_eq!(
        StunRequest::with(Family::V4, id).match_response(octets),
        ServerResponseMatch::Foreign
    );
    if let Some(header) = octets.first_chunk() {
        let _length = body_length(header);
    }
}

#[cfg(test)]
mod tests;
