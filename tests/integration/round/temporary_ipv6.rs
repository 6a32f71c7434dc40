//! Services see a temporary IPv6 address of the machine.

use crate::round::fixture::{Account, Play, Says, key};
use dynflare_core::record::RecordType;
use dynflare_engine::round::ReviewSetup;
use dynflare_net::interfaces::NetworkSnapshot;
use dynflare_report::cause::address_warning;
use dynflare_source::interface::local_network::LocalNetwork;
use std::future::ready;
use std::sync::Arc;

const HOME: &str = "home.example.org";

/// Addresses with the kernel's flags and their lifetimes.
const TEMPORARY: (&str, u32, u32) = ("2001:db8::7e57/64", 0x1, 300);
const PERMANENT: (&str, u32, u32) = ("2001:db8::50/64", 0, 1800);

/// The published address and the warning, if the interface has these addresses and services see
/// `seen`.
async fn publish(
    addresses: &[(&str, u32, u32)],
    seen: &'static str,
    temporary_ipv6: bool,
) -> (String, Option<String>) {
    let network =
        LocalNetwork { snapshot: NetworkSnapshot::sample(addresses), ..LocalNetwork::default() };
    let review = ReviewSetup {
        temporary_ipv6,
        local_network: Some(Arc::new(move || Box::pin(ready(network.clone())))),
        ..ReviewSetup::default()
    };
    let account = Account::default();
    let play = Play { v6: Says::Address(seen), review, ..Play::new(&account) };
    let finished = play.records(&[key(HOME, RecordType::Aaaa)]).await;
    (
        account.contents(HOME).concat(),
        address_warning(&finished.detections[0]).map(|warning| warning.cause),
    )
}

#[dynflare_testkit::test(start_paused)]
async fn the_permanent_address_is_published_unless_the_user_wants_the_temporary_one() {
    let both = [TEMPORARY, PERMANENT];
    assert_eq!(publish(&both, "2001:db8::7e57", false).await, ("2001:db8::50".to_owned(), None));
    assert_eq!(publish(&both, "2001:db8::7e57", true).await, ("2001:db8::7e57".to_owned(), None));
    // A router translates the address.
    assert_eq!(publish(&both, "2001:db8::1", false).await, ("2001:db8::1".to_owned(), None));
}

#[dynflare_testkit::test(start_paused)]
async fn a_temporary_address_without_a_permanent_one_is_published_with_a_warning() {
    let addresses = [TEMPORARY, ("2001:db8:1::50/64", 0, 1800)];
    let warning = "the IPv6 address is temporary, because the interface has no permanent one in \
                   the same prefix";
    assert_eq!(
        publish(&addresses, "2001:db8::7e57", false).await,
        ("2001:db8::7e57".to_owned(), Some(warning.to_owned()))
    );
    assert_eq!(
        publish(&addresses, "2001:db8::7e57", true).await,
        ("2001:db8::7e57".to_owned(), None)
    );
}
