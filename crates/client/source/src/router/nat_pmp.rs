//! NAT-PMP (RFC 6886): a request of two bytes returns the external address and changes nothing on
//! the router.
//!
//! The request contains no secret, so a device that can forge the router's address on the local
//! network can forge the answer.

use crate::failure::{unavailable, unexpected};
use crate::router::exchange::RouterSocket;
use crate::router::{PORT, RouterClient, RouterError, no_address};
use dynflare_core::fault::Fault;
use std::net::Ipv4Addr;
use std::time::Duration;

/// The wait before the first repetition (RFC 6886 §3.1).
const FIRST_WAIT: Duration = Duration::from_millis(250);

/// Version 0, opcode 0: external address request (RFC 6886 §3.2).
const REQUEST: [u8; 2] = [0, 0];

/// The result of a router that has no external address (RFC 6886 §3.5).
const NETWORK_FAILURE: u16 = 3;

/// Asks the router for its external address.
pub(super) async fn ask(
    gateway: Ipv4Addr,
    client: RouterClient<'_>,
) -> Result<Ipv4Addr, RouterError> {
    let router = RouterSocket::connect((gateway, PORT), client.route).await?;
    router.ask("NAT-PMP", &REQUEST, client.timing(FIRST_WAIT), read).await
}

/// Parses an answer (RFC 6886 §3.2, §3.5). `None` if the datagram does not answer this request.
fn read(message: &[u8]) -> Option<Result<Ipv4Addr, RouterError>> {
    // The requested opcode with the response bit. A router that only supports another version
    // reports that in the same four bytes, with its own version (RFC 6886 §3.5, RFC 6887 §7.2 and
    // appendix A).
    let [version, 0x80, high, low, rest @ ..] = message else { return None };
    let code = match (version, u16::from_be_bytes([*high, *low])) {
        (0, code) => code,
        (2, _) => 1,
        (_, _) => return None,
    };
    if code == NETWORK_FAILURE {
        return Some(Err(RouterError::empty_answer(refusal(code))));
    }
    if code != 0 {
        return Some(Err(refusal(code).into()));
    }
    // The epoch in seconds, then the address, and nothing else.
    let [_, _, _, _, a, b, c, d] = rest else { return None };
    let address = Ipv4Addr::new(*a, *b, *c, *d);
    Some(if address.is_unspecified() { Err(no_address("")) } else { Ok(address) })
}

/// Result codes (RFC 6886 §3.5).
fn refusal(code: u16) -> Fault {
    let fault = match code {
        1 => unavailable("the router does not support NAT-PMP version 0"),
        2 => unavailable("the router refuses NAT-PMP"),
        NETWORK_FAILURE => unavailable("the router has no public address or no connection"),
        4 => unavailable("the router is temporarily out of resources"),
        5 => unavailable("the router does not support address requests over NAT-PMP"),
        _ => unexpected("the router answered with an unknown NAT-PMP result"),
    };
    fault.with_status(format!("NAT-PMP result {code}"))
}

/// Entry point of the fuzz target. It checks that only a message of twelve bytes with version 0
/// yields an address.
pub fn fuzz(message: &[u8]) {
    if let Some(Ok(_)) = read(message) {
        assert_eq!((message.len(), message[0], message[1]), (12, 0, 0x80));
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;

    const GOOD: [u8; 12] = [0, 128, 0, 0, 0, 0, 1, 44, 203, 0, 113, 7];

    fn interpret(message: &[u8]) -> Option<Result<String, String>> {
        let result = read(message)?;
        Some(result.map(|address| address.to_string()).map_err(|error| error.failure.fault.what))
    }

    #[test]
    fn reads_the_external_address() {
        assert_eq!(interpret(&GOOD), Some(Ok("203.0.113.7".to_owned())));
    }

    #[test]
    fn ignores_datagrams_that_do_not_answer_the_request() {
        let changed = |index: usize, value: u8| {
            let mut message = GOOD;
            message[index] = value;
            message.to_vec()
        };
        let mut longer = GOOD.to_vec();
        longer.push(0);
        // A request, the answer to another opcode, another version, a short, a long and an empty
        // datagram.
        for message in
            [changed(1, 0), changed(1, 129), changed(0, 1), GOOD[..11].to_vec(), longer, vec![]]
        {
            assert_eq!(interpret(&message), None, "{message:?}");
        }
    }

    #[test]
    fn every_result_code_has_a_message_and_a_zero_address_means_none() {
        for (code, words) in [
            (1, "does not support NAT-PMP"),
            (2, "refuses"),
            (3, "no public address"),
            (4, "out of resources"),
            (5, "does not support address requests"),
            (9, "unknown NAT-PMP result"),
        ] {
            let message = [0, 128, 0, code, 0, 0, 0, 1, 203, 0, 113, 7];
            let fault = interpret(&message).expect("an answer").expect_err("refused");
            assert!(fault.contains(words), "{code}: {fault}");
            assert_eq!(interpret(&message[..4]).expect("an answer").expect_err("refused"), fault);
        }
        let mut nothing = GOOD;
        nothing[8..].fill(0);
        assert_eq!(
            interpret(&nothing),
            Some(Err("the router reports no external address".to_owned()))
        );
    }

    #[test]
    fn garbled_input_never_yields_a_wrong_address() {
        each_garbled(&[&GOOD], |message| {
            if let Some(Ok(address)) = read(message) {
                assert_eq!((message.len(), &message[..4]), (12, [0, 128, 0, 0].as_slice()));
                assert_eq!(message[8..], address.octets());
            }
        });
    }
}
