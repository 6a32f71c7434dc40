//! Explains why the address in an answer is not accepted, and what the user can do.

use crate::failure::unexpected;
use dynflare_core::address::SpecialPurposeBlock;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::AddressRefusal;
use dynflare_messages::step::{HintStep, setting_name};
use std::net::IpAddr;

/// The hint if services see the address of Cloudflare's VPN.
pub(super) const WARP_HINT: &str =
    "turn off Cloudflare WARP, or exclude Dynflare from it; its addresses do not lead to you";

/// The hint that explains how to publish an address that is not public. Names for use within a
/// network often need one.
pub(super) fn allow_hint(address: IpAddr, special: SpecialPurposeBlock) -> String {
    let block = match special.block.length() {
        // Unassigned space has no block of its own.
        0 => format!("{address}/128"),
        _ => special.block.to_string(),
    };
    HintStep::Allow(block).current_words()
}

/// The failure of a source that has answered with this address.
pub(super) fn refusal_fault(address: IpAddr, refusal: AddressRefusal) -> Fault {
    let hint = match refusal {
        AddressRefusal::Special(special) if special.purpose == "Cloudflare WARP" => {
            WARP_HINT.to_owned()
        }
        AddressRefusal::Special(special) if special.purpose == "Cloudflare" => {
            "the IP lookup service sees a proxy of Cloudflare instead of this machine: turn off \
             that proxy, or use other services"
                .to_owned()
        }
        AddressRefusal::Special(_) if address.is_loopback() => {
            "if this source is a server behind a reverse proxy, let it trust that proxy; for \
             Dynflare's server, set `trusted_proxies`"
                .to_owned()
        }
        AddressRefusal::Special(special) => {
            format!("to publish this address anyway, {}", allow_hint(address, special))
        }
        AddressRefusal::Denied(block) => {
            format!("to publish this address anyway, remove {block} from {}", setting_name("deny"))
        }
    };
    let description = format!("answered with {address}, which is not accepted: {refusal}");
    unexpected(description).with_hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::address::check_publishable;

    #[test]
    fn advises_to_allow_a_private_address_but_no_loopback_address() {
        for (address, expected) in [
            ("127.0.0.1", "set `trusted_proxies`"),
            ("::1", "set `trusted_proxies`"),
            ("10.0.0.5", "`--allow 10.0.0.0/8`"),
        ] {
            let address = address.parse().expect("an address");
            let block = check_publishable(address).expect_err("the address is not public");
            let hint = refusal_fault(address, AddressRefusal::Special(block)).hint.expect("a hint");
            assert!(hint.contains(expected), "{hint}");
        }
    }
}
