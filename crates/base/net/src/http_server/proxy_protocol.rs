//! The PROXY protocol, versions 1 and 2, with which a proxy sends the client's address at the start
//! of a connection.
//!
//! Source: "The PROXY protocol", W. Tarreau, haproxy's doc/proxy-protocol.txt (2020/03/05). The
//! parser has no I/O, and [`read`] reads exactly as many bytes as the header has. The caller must
//! check that the peer is a trusted proxy.
//!
//! Dynflare has its own parser, because the maintained crates reject a `LOCAL` header if they do
//! not understand its address block. A receiver must skip that block (§2.2).

use crate::text::encoding::is_decimal;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;
use tokio::io::{AsyncRead, AsyncReadExt};

/// The content of a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProxyHeader {
    /// The address of the client.
    From(IpAddr),
    /// The proxy opened the connection itself, for example for a health check (`LOCAL`).
    Local,
    /// The proxy does not know the client's address, or the client did not use TCP (`UNKNOWN`,
    /// `UNSPEC`, Unix sockets).
    Unknown,
}

/// The result of parsing the bytes received so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProxyHeaderParse {
    /// A complete header and its length in bytes.
    Complete(ProxyHeader, usize),
    /// At least this many more bytes are needed.
    Incomplete(usize),
    /// The connection does not start with a PROXY header.
    Invalid,
}

/// §2.1: the start of version 1.
const LINE_START: &[u8] = b"PROXY ";

/// §2.2: the signature of version 2, which no other protocol starts with.
const SIGNATURE: &[u8; 12] = b"\r\n\r\n\0\r\nQUIT\n";

/// §2.1: the maximum length of a version 1 header, including the line end.
const MAX_LINE_LENGTH: usize = 107;

/// The maximum accepted length of a version 2 header. It has room for addresses and TLVs such as a
/// TLS name. The format allows 64 KiB.
const MAX_LENGTH: usize = 16 + 2048;

/// Parses a header at the start of `bytes`.
pub fn parse(bytes: &[u8]) -> ProxyHeaderParse {
    // The start may still be incomplete.
    let may_start_with = |start: &[u8]| bytes.iter().zip(start).all(|(one, other)| one == other);
    if may_start_with(LINE_START) {
        version_1(bytes)
    } else if may_start_with(SIGNATURE) {
        version_2(bytes)
    } else {
        ProxyHeaderParse::Invalid
    }
}

fn version_1(bytes: &[u8]) -> ProxyHeaderParse {
    let start = &bytes[..bytes.len().min(MAX_LINE_LENGTH)];
    let Some(end) = start.windows(2).position(|pair| pair == b"\r\n") else {
        // Request single bytes, because the data after the line belongs to the next protocol.
        return if bytes.len() < MAX_LINE_LENGTH {
            ProxyHeaderParse::Incomplete(1)
        } else {
            ProxyHeaderParse::Invalid
        };
    };
    let Ok(line) = std::str::from_utf8(&bytes[LINE_START.len()..end]) else {
        return ProxyHeaderParse::Invalid;
    };
    let header = match line.split(' ').collect::<Vec<_>>().as_slice() {
        ["UNKNOWN", ..] => Some(ProxyHeader::Unknown),
        ["TCP4", from, to, from_port, to_port] if ports([from_port, to_port]) => {
            source::<Ipv4Addr>(from, to)
        }
        ["TCP6", from, to, from_port, to_port] if ports([from_port, to_port]) => {
            source::<Ipv6Addr>(from, to)
        }
        _ => None,
    };
    header.map_or(ProxyHeaderParse::Invalid, |header| ProxyHeaderParse::Complete(header, end + 2))
}

/// The header with the source address, if both addresses belong to the family `A`.
fn source<A: FromStr + Into<IpAddr>>(from: &str, to: &str) -> Option<ProxyHeader> {
    let (Ok(from), Ok(_)) = (from.parse::<A>(), to.parse::<A>()) else { return None };

    Some(ProxyHeader::From(from.into().to_canonical()))
}

fn ports(texts: [&str; 2]) -> bool {
    texts.into_iter().all(|text| is_decimal(text) && text.parse::<u16>().is_ok())
}

fn version_2(bytes: &[u8]) -> ProxyHeaderParse {
    let Some((head, rest)) = bytes.split_at_checked(16) else {
        return ProxyHeaderParse::Incomplete(16 - bytes.len());
    };
    let (version_and_command, family) = (head[12], head[13]);
    let length = usize::from(u16::from_be_bytes([head[14], head[15]]));
    if version_and_command >> 4 != 2 || 16 + length > MAX_LENGTH {
        return ProxyHeaderParse::Invalid;
    }
    let Some(block) = rest.get(..length) else {
        return ProxyHeaderParse::Incomplete(length - rest.len());
    };
    let header = match (version_and_command & 0xf, family) {
        // §2.2: the content of a LOCAL header must be ignored.
        (0, _) => Some(ProxyHeader::Local),
        // TCP over IPv4: two addresses and two ports. The same applies to IPv6.
        (1, 0x11) => block
            .first_chunk::<12>()
            .map(|&[a, b, c, d, ..]| ProxyHeader::From([a, b, c, d].into())),
        (1, 0x21) => block
            .first_chunk::<36>()
            .and_then(|block| block.first_chunk::<16>())
            .map(|source| ProxyHeader::From(IpAddr::from(*source).to_canonical())),
        (1, _) => Some(ProxyHeader::Unknown),
        _ => None,
    };
    header
        .map_or(ProxyHeaderParse::Invalid, |header| ProxyHeaderParse::Complete(header, 16 + length))
}

/// Reads the header from a connection, and no further bytes. The caller sets a time limit.
pub async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<ProxyHeader> {
    let mut bytes = Vec::new();
    loop {
        match parse(&bytes) {
            ProxyHeaderParse::Complete(header, _) => return Ok(header),
            ProxyHeaderParse::Invalid => {
                return Err(io::Error::other("the connection does not begin with a PROXY header"));
            }
            ProxyHeaderParse::Incomplete(count) => {
                let from = bytes.len();
                bytes.resize(from + count, 0);
                stream.read_exact(&mut bytes[from..]).await?;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::pacing::random::Random;

    fn v2(command: u8, family: u8, block: &[u8]) -> Vec<u8> {
        let length = u16::try_from(block.len()).expect("short").to_be_bytes();
        [SIGNATURE.as_slice(), &[0x20 | command, family], &length, block].concat()
    }

    fn from(text: &str) -> ProxyHeader {
        ProxyHeader::From(text.parse().expect("an address"))
    }

    #[test]
    fn both_versions_contain_the_clients_address() {
        let v6 = "2001:db8::7".parse::<Ipv6Addr>().expect("an address").octets();
        let block6 = [v6.as_slice(), &[0; 16], &[0x12, 0x34, 1, 187]].concat();
        let block4 = [203, 0, 113, 7, 192, 0, 2, 1, 0x12, 0x34, 1, 187];
        let with_tlv = [block4.as_slice(), &[0x20, 0, 1, 9]].concat();
        for (bytes, header) in [
            (b"PROXY TCP4 203.0.113.7 192.0.2.1 4660 443\r\n".to_vec(), from("203.0.113.7")),
            (b"PROXY TCP6 2001:db8::7 2001:db8::1 4660 443\r\n".to_vec(), from("2001:db8::7")),
            (b"PROXY UNKNOWN\r\n".to_vec(), ProxyHeader::Unknown),
            (b"PROXY UNKNOWN ffff::1 ffff::2 65535 65535\r\n".to_vec(), ProxyHeader::Unknown),
            (v2(1, 0x11, &block4), from("203.0.113.7")),
            (v2(1, 0x11, &with_tlv), from("203.0.113.7")),
            (v2(1, 0x21, &block6), from("2001:db8::7")),
            (v2(0, 0x11, &block4), ProxyHeader::Local),
            (v2(0, 0, &[]), ProxyHeader::Local),
            (v2(1, 0, &[]), ProxyHeader::Unknown),
            (v2(1, 0x31, &[0; 216]), ProxyHeader::Unknown),
        ] {
            let length = bytes.len();
            assert_eq!(parse(&bytes), ProxyHeaderParse::Complete(header, length), "{bytes:?}");
            // With a request after the header, and truncated at any position.
            assert_eq!(
                parse(&[bytes.as_slice(), b"GET / HTTP/1.1\r\n\r\n"].concat()),
                ProxyHeaderParse::Complete(header, length)
            );
            for cut in 0..length {
                let ProxyHeaderParse::Incomplete(count) = parse(&bytes[..cut]) else {
                    panic!("cut at {cut}: {bytes:?}")
                };
                assert!(cut + count <= length, "requests bytes beyond the header");
            }
        }
    }

    #[test]
    fn rejects_invalid_headers() {
        for bytes in [
            b"GET / HTTP/1.1\r\n".as_slice(),
            b"PROXY TCP4 203.0.113.7 192.0.2.1 4660\r\n",
            b"PROXY TCP4 203.0.113.7 192.0.2.1 4660 +443\r\n",
            b"PROXY TCP4 203.0.113.7 192.0.2.1 4660 70000\r\n",
            b"PROXY TCP4 2001:db8::7 2001:db8::1 4660 443\r\n",
            b"PROXY TCP4  203.0.113.7 192.0.2.1 4660 443\r\n",
            b"PROXY TCP5 203.0.113.7 192.0.2.1 4660 443\r\n",
            b"PROXY UDP4 203.0.113.7 192.0.2.1 4660 443\r\n",
            b"PROXI",
            &[b'P'; 200],
            &v2(1, 0x11, &[1, 2, 3]),
            &v2(1, 0x21, &[0; 35]),
            &v2(2, 0x11, &[0; 12]),
            &v2(1, 0x11, &[0; 4000]),
        ] {
            assert_eq!(parse(bytes), ProxyHeaderParse::Invalid, "{bytes:?}");
        }
        let endless = [b"PROXY UNKNOWN ".as_slice(), &[b'x'; 200]].concat();
        assert_eq!(parse(&endless), ProxyHeaderParse::Invalid);
        let mut version_3 = v2(1, 0x11, &[0; 12]);
        version_3[12] = 0x31;
        assert_eq!(parse(&version_3), ProxyHeaderParse::Invalid);
    }

    #[test]
    fn mutated_headers_never_panic_or_parse_incompletely() {
        let mut random = Random::new(42);
        let mut next = || random.next_u64().to_be_bytes()[0];
        let seeds = [
            v2(1, 0x11, &[9; 12]),
            v2(1, 0x21, &[9; 40]),
            b"PROXY TCP4 1.2.3.4 5.6.7.8 1 2\r\n".to_vec(),
        ];
        for round in 0..60_000_usize {
            let mut bytes = seeds[round % seeds.len()].clone();
            for _ in 0..=next() % 4 {
                let at = usize::from(next()) % bytes.len();
                bytes[at] = next();
            }
            bytes.truncate(usize::from(next()) % (bytes.len() + 1));
            match parse(&bytes) {
                ProxyHeaderParse::Complete(_, length) => {
                    assert!(length <= bytes.len() && length >= 15, "{bytes:?}");
                }
                ProxyHeaderParse::Incomplete(count) => assert!(count > 0),
                ProxyHeaderParse::Invalid => {}
            }
        }
    }

    #[dynflare_testkit::test]
    async fn the_data_after_the_header_stays_in_the_stream() {
        let bytes = b"PROXY TCP4 203.0.113.7 192.0.2.1 4660 443\r\nGET".as_slice();
        let mut stream = bytes;
        assert_eq!(read(&mut stream).await.expect("a header"), from("203.0.113.7"));
        assert_eq!(stream, b"GET");
        assert!(read(&mut b"PROXY TCP4 203".as_slice()).await.is_err());
    }
}
