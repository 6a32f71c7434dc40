//! PCP (RFC 6887): reads the external address from a temporary port mapping, which is deleted
//! immediately.
//!
//! PCP has no request for the address alone, and ANNOUNCE (§14.1) only returns the uptime. Two
//! requests return the address. PEER (§12) needs a remote peer, and many routers do not support it,
//! so MAP (§11) is used with the smallest effect: a UDP mapping to the port that sends the request,
//! whose socket only accepts datagrams from the router. It has the shortest lifetime that routers
//! must not extend (§15: two minutes), and it is deleted with the same nonce as soon as the answer
//! arrives or the question is dropped.
//!
//! Only IPv4 is supported: IPv6 is not translated, and a mapping would open a port in the firewall.

use crate::failure::{unavailable, unexpected};
use crate::router::exchange::{RouterSocket, socket_fault};
use crate::router::{PORT, RouterClient, RouterError, private_address_fault};
use dynflare_core::address::check_publishable;
use dynflare_core::fault::Fault;
use socket2::{SockRef, Socket};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// The wait before the first repetition (RFC 6887 §8.1.1).
const FIRST_WAIT: Duration = Duration::from_secs(3);

/// The lifetime of the mapping in seconds, in case the deletion request is lost.
const LIFETIME: u32 = 120;

const VERSION: u8 = 2;
const MAP: u8 = 1;
const UDP: u8 = 17;
/// The header (RFC 6887 §7.1) and the MAP payload (§11.1).
const LENGTH: usize = 60;

/// Identifies a mapping.
#[derive(Clone, Copy)]
struct Mapping {
    client: Ipv4Addr,
    port: u16,
    nonce: [u8; 12],
}

/// Requests a mapping, reads the external address and deletes the mapping.
pub(super) async fn ask(
    gateway: Ipv4Addr,
    client: RouterClient<'_>,
) -> Result<Ipv4Addr, RouterError> {
    let router = RouterSocket::connect((gateway, PORT), client.route).await?;
    let mut nonce = [0; 12];
    getrandom::fill(&mut nonce)
        .map_err(|_| unavailable("cannot get random numbers from the operating system"))?;
    let mapping = Mapping { client: *router.local.ip(), port: router.local.port(), nonce };
    let sending_socket =
        SockRef::from(&router.socket).try_clone().map_err(|error| socket_fault(&error))?;
    // Created before the first request, so that the mapping is deleted even if the question is
    // dropped early.
    let _lease = Lease { socket: sending_socket, mapping };
    let request = mapping.request(LIFETIME);
    router.ask("PCP", &request, client.timing(FIRST_WAIT), |message| mapping.read(message)).await
}

/// Deletes the mapping when dropped, whether it was granted or not (RFC 6887 §15.1).
struct Lease {
    socket: Socket,
    mapping: Mapping,
}

impl Drop for Lease {
    fn drop(&mut self) {
        // If the request is lost or rejected, the mapping expires.
        let _sent = self.socket.send(&self.mapping.request(0));
    }
}

impl Mapping {
    /// A MAP request (RFC 6887 §7.1, §11.1) with a lifetime in seconds. Zero deletes the mapping.
    fn request(&self, lifetime: u32) -> Vec<u8> {
        let fields: &[&[u8]] = &[
            &[VERSION, MAP, 0, 0],
            &lifetime.to_be_bytes(),
            &self.client.to_ipv6_mapped().octets(),
            &self.nonce,
            &[UDP, 0, 0, 0],
            &self.port.to_be_bytes(),
            // The suggested external port and address: any port, and any IPv4 address (§5).
            &[0, 0],
            &Ipv4Addr::UNSPECIFIED.to_ipv6_mapped().octets(),
        ];
        fields.concat()
    }

    /// Parses an answer (RFC 6887 §7.2, §11.1). `None` if the datagram does not answer this
    /// request.
    fn read(&self, message: &[u8]) -> Option<Result<Ipv4Addr, RouterError>> {
        let [version, operation, second, result, ..] = message else { return None };
        // A router that only supports NAT-PMP answers with version 0 and the two-byte result 1 (RFC
        // 6887 appendix A).
        if *version == 0 && operation & 0x80 != 0 && [*second, *result] == [0, 1] {
            return Some(Err(refusal(1).into()));
        }
        if *operation != 0x80 | MAP {
            return None;
        }
        // A router that only supports other versions answers with the nearest one (§9).
        if *version != VERSION {
            return (*result == 1).then(|| Err(refusal(1).into()));
        }
        if message.len() < LENGTH || !message.len().is_multiple_of(4) {
            return None;
        }
        let is_ours = message[24..36] == self.nonce
            && message[36] == UDP
            && message[40..42] == self.port.to_be_bytes();
        if !is_ours {
            return None;
        }
        let octets: [u8; 16] = *message[44..].first_chunk()?;
        let external =
            Ipv6Addr::from(octets).to_ipv4_mapped().filter(|address| !address.is_unspecified());
        if *result == 0 {
            return Some(external.ok_or_else(|| crate::router::no_address("")));
        }
        // Some routers add their external address to a refusal, which explains it.
        if let Some(address) = external
            && let Err(special) = check_publishable(IpAddr::V4(address))
        {
            let fault =
                private_address_fault(address, special).with_status(format!("PCP result {result}"));
            return Some(Err(RouterError { external, ..fault.into() }));
        }
        Some(Err(refusal(*result).into()))
    }
}

/// Result codes (RFC 6887 §7.4).
fn refusal(code: u8) -> Fault {
    let fault = match code {
        1 => unavailable("the router does not support PCP version 2"),
        2 => unavailable("the router does not allow this machine to use PCP"),
        3 | 6 => unexpected("the router rejected the request as malformed"),
        4 | 5 | 9 => unavailable("the router does not support port mappings over PCP"),
        7 => unavailable("the router has no public address or no connection"),
        8 | 10 => unavailable("the router has no free port mappings"),
        11 => unavailable("the router cannot provide the requested external address"),
        12 => unexpected("there is another NAT device between this machine and the router"),
        13 => unexpected("the router rejected the request because of too many remote peers"),
        _ => unexpected("the router answered with an unknown PCP result"),
    };
    fault.with_status(format!("PCP result {code}"))
}

/// Entry point of the fuzz target. It checks that an address is only accepted with the nonce and
/// port of the request.
pub fn fuzz(message: &[u8]) {
    let nonce = message.get(24..36).and_then(|nonce| nonce.try_into().ok()).unwrap_or_default();
    let port =
        message.get(40..42).and_then(|port| port.try_into().ok()).map_or(0, u16::from_be_bytes);
    let mut mapping = Mapping { client: Ipv4Addr::LOCALHOST, port, nonce };
    let _read = mapping.read(message);
    mapping.nonce[0] ^= 1;
    assert!(!matches!(mapping.read(message), Some(Ok(_))));
    mapping.nonce[0] ^= 1;
    mapping.port ^= 1;
    assert!(!matches!(mapping.read(message), Some(Ok(_))));
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;

    const OURS: Mapping =
        Mapping { client: Ipv4Addr::new(192, 168, 77, 50), port: 40123, nonce: [7; 12] };

    /// An answer to the request of `OURS`.
    fn answer(result: u8, external: &str) -> Vec<u8> {
        let mut message = OURS.request(LIFETIME);
        message[1] |= 0x80;
        message[3] = result;
        message[8..24].fill(0);
        message[42..44].copy_from_slice(&1024_u16.to_be_bytes());
        let external: Ipv4Addr = external.parse().expect("an address");
        message[44..60].copy_from_slice(&external.to_ipv6_mapped().octets());
        message
    }

    fn interpret(message: &[u8]) -> Option<Result<String, String>> {
        let result = OURS.read(message)?;
        Some(result.map(|address| address.to_string()).map_err(|error| error.failure.fault.what))
    }

    #[test]
    fn reads_the_assigned_address() {
        assert_eq!(interpret(&answer(0, "203.0.113.7")), Some(Ok("203.0.113.7".to_owned())));
        // Options may follow (RFC 6887 §7.3).
        let mut longer = answer(0, "203.0.113.7");
        longer.extend([2, 0, 0, 0]);
        assert_eq!(interpret(&longer), Some(Ok("203.0.113.7".to_owned())));
    }

    #[test]
    fn ignores_answers_with_another_nonce_port_or_protocol() {
        let changed = |index: usize| {
            let mut message = answer(0, "203.0.113.7");
            message[index] ^= 0xff;
            message
        };
        for index in (24..37).chain([40, 41, 0, 1]) {
            assert_eq!(interpret(&changed(index)), None, "byte {index}");
        }
        assert_eq!(interpret(&answer(0, "203.0.113.7")[..59]), None);
        let mut longer = answer(0, "203.0.113.7");
        longer.push(0);
        assert_eq!(interpret(&longer), None);
        assert_eq!(interpret(&OURS.request(LIFETIME)), None);
    }

    #[test]
    fn a_refusal_has_a_message_and_keeps_the_address_that_explains_it() {
        let fault = interpret(&answer(8, "0.0.0.0")).expect("an answer").expect_err("refused");
        assert_eq!(fault, "the router has no free port mappings");
        let error = OURS.read(&answer(8, "100.64.9.2")).expect("an answer").expect_err("refused");
        assert!(error.failure.fault.what.starts_with("the router's external address 100.64.9.2"));
        assert_eq!(error.external, Some(Ipv4Addr::new(100, 64, 9, 2)));
        let older = [0, 129, 0, 1, 0, 0, 0, 9];
        assert_eq!(
            interpret(&older),
            Some(Err("the router does not support PCP version 2".to_owned()))
        );
        for code in 1..=20 {
            assert!(
                interpret(&answer(code, "203.0.113.7")).is_some_and(|result| result.is_err()),
                "{code}"
            );
        }
    }

    #[test]
    fn rejects_an_external_address_that_is_not_ipv4() {
        let mut message = answer(0, "203.0.113.7");
        let v6: Ipv6Addr = "2001:db8::7".parse().expect("an address");
        message[44..60].copy_from_slice(&v6.octets());
        assert!(interpret(&message).is_some_and(|result| result.is_err()));
        assert!(interpret(&answer(0, "0.0.0.0")).is_some_and(|result| result.is_err()));
    }

    #[test]
    fn a_deletion_only_differs_in_the_lifetime() {
        let (request, deletion) = (OURS.request(LIFETIME), OURS.request(0));
        assert_eq!((&request[..4], &request[8..]), (&deletion[..4], &deletion[8..]));
        assert_eq!(deletion[4..8], [0; 4]);
    }

    #[test]
    fn garbled_input_never_yields_a_wrong_address() {
        each_garbled(&[&answer(0, "203.0.113.7"), &answer(8, "100.64.9.2")], |message| {
            if let Some(Ok(address)) = OURS.read(message) {
                assert_eq!(
                    (message[0], message[1], message[3], &message[24..36]),
                    (2, 0x81, 0, OURS.nonce.as_slice())
                );
                assert_eq!(message[56..60], address.octets());
            }
        });
    }
}
