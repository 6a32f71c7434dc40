//! Addresses that were detected through a VPN or a transparent proxy.

use super::fixture::FinishedRound;
use crate::round::fixture::{Account, Play, Says, VOICES, key, outcomes};
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::{CleanupPolicy, FamilyRequirement, RecordPolicy};
use dynflare_core::quorum::uplink::detour::RouteHistory;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::{ReviewSetup, RoundMode};
use dynflare_messages::clean::Cleaner;
use dynflare_report::cause::address_warning;
use dynflare_report::cause::explain;
use dynflare_source::interface::local_network::LocalNetwork;
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

const HOME: &str = "home.example.org";
const OWN: [&str; 2] = ["2001:db8::7", "203.0.113.7"];
const EXIT: &str = "198.51.100.9";
const EXIT_V6: &str = "2001:db8:9::9";

/// A machine on which these families use `wg0`, for each time that it is asked. The last entry
/// repeats.
fn vpn(states: &'static [&'static [Family]]) -> ReviewSetup {
    let calls = AtomicUsize::new(0);
    let local_network = Arc::new(move || {
        let families = states[calls.fetch_add(1, Ordering::Relaxed).min(states.len() - 1)];
        let vpn_interfaces = families.iter().map(|family| (*family, "wg0".to_owned())).collect();
        Box::pin(ready(LocalNetwork { vpn_interfaces, ..LocalNetwork::default() })) as _
    });
    ReviewSetup { local_network: Some(local_network), ..ReviewSetup::default() }
}

/// A round in which both families use the VPN.
fn through_vpn(account: &Account, memory: SavedState) -> Play {
    let (v4, v6) = (Says::Address(EXIT), Says::Address(EXIT_V6));
    Play { v4, v6, memory, review: vpn(&[&Family::BOTH]), ..Play::new(account) }
}

async fn both(play: Play) -> FinishedRound {
    play.records(&[key(HOME, RecordType::A), key(HOME, RecordType::Aaaa)]).await
}

async fn only(rtype: RecordType, play: Play) -> FinishedRound {
    play.records(&[key(HOME, rtype)]).await
}

/// An account with both addresses of the normal connection.
async fn at_home() -> (Account, SavedState) {
    let account = Account::default();
    let first = both(Play::new(&account)).await;
    assert_eq!(account.contents(HOME), OWN);
    (account, first.saved_state)
}

/// The cause and the hint of a failing record.
fn problem(finished: &FinishedRound, record: usize) -> String {
    let explanation =
        explain(&finished.records[record], &Cleaner::default()).expect("the record fails");
    format!("{}; {}", explanation.cause, explanation.hint.expect("a hint"))
}

fn warnings(finished: &FinishedRound) -> Vec<String> {
    finished
        .detections
        .iter()
        .filter_map(|report| address_warning(report))
        .map(|warning| warning.cause)
        .collect()
}

/// The state as a version without the history of routes has saved it.
fn from_earlier_version(mut state: SavedState) -> SavedState {
    *state.routes_mut() = RouteHistory::default();
    state
}

#[dynflare_testkit::test(start_paused)]
async fn the_records_keep_their_addresses_while_a_vpn_is_on() {
    let (account, state) = at_home().await;
    for state in [state.clone(), from_earlier_version(state)] {
        let planned =
            both(Play { mode: RoundMode::Plan, ..through_vpn(&account, state.clone()) }).await;
        let first = both(through_vpn(&account, state)).await;
        let second = both(through_vpn(&account, first.saved_state.clone())).await;
        for finished in [&planned, &first, &second] {
            assert_eq!(outcomes(finished), ["not-agreed", "not-agreed"]);
            assert_eq!(
                problem(finished, 0),
                "198.51.100.9 probably belongs to your VPN on the interface `wg0`; turn off the \
                 VPN, or set `allow_vpn = true` if visitors should connect to that address; to \
                 keep the VPN, define an uplink for the normal interface"
            );
            assert_eq!(warnings(finished), [""; 0]);
        }
        assert_eq!(account.contents(HOME), OWN);
        let ended = both(Play { memory: second.saved_state, ..Play::new(&account) }).await;
        assert_eq!(outcomes(&ended), ["unchanged", "unchanged"]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_allowed_vpn_is_published_without_a_warning() {
    let (account, state) = at_home().await;
    let mut play = through_vpn(&account, state);
    play.review.allow_vpn = true;
    let finished = both(play).await;
    assert_eq!(account.contents(HOME), [EXIT, EXIT_V6]);
    assert_eq!(warnings(&finished), [""; 0]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_user_of_a_tunnel_keeps_publishing_it_with_a_warning() {
    let account = made_by_hand(EXIT);
    let warning = "the IPv4 address probably belongs to your VPN on the interface `wg0`";
    let first = only(RecordType::A, through_vpn(&account, SavedState::default())).await;
    assert_eq!((outcomes(&first), warnings(&first)), (vec!["unchanged"], vec![warning.to_owned()]));
    let upgraded =
        only(RecordType::A, through_vpn(&account, from_earlier_version(first.saved_state))).await;
    assert_eq!(
        (outcomes(&upgraded), warnings(&upgraded)),
        (vec!["unchanged"], vec![warning.to_owned()])
    );
    // The machine restarts, and the first check comes before the tunnel.
    let direct =
        only(RecordType::A, Play { memory: upgraded.saved_state, ..Play::new(&account) }).await;
    let play =
        Play { v4: Says::Address("198.51.100.10"), ..through_vpn(&account, direct.saved_state) };
    let moved = only(RecordType::A, play).await;
    assert_eq!(
        (account.contents(HOME), warnings(&moved)),
        (vec!["198.51.100.10".to_owned()], vec![warning.to_owned()])
    );
}

#[dynflare_testkit::test(start_paused)]
async fn the_family_outside_of_the_vpn_is_still_updated() {
    let (account, state) = at_home().await;
    let play = Play {
        v6: Says::Address("2001:db8:1::7"),
        review: vpn(&[&[Family::V4]]),
        ..through_vpn(&account, state)
    };
    assert_eq!(outcomes(&both(play).await), ["not-agreed", "changed"]);
    assert_eq!(account.contents(HOME), ["2001:db8:1::7", "203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_family_that_only_the_vpn_has_gets_no_record() {
    let account = Account::default();
    let first =
        both(Play { v6: Says::NoRoute, need: FamilyRequirement::IfPresent, ..Play::new(&account) })
            .await;
    for state in [first.saved_state.clone(), from_earlier_version(first.saved_state)] {
        let play =
            Play { need: FamilyRequirement::IfPresent, ..through_vpn(&account, state.clone()) };
        assert_eq!(outcomes(&both(play).await), ["not-agreed", "not-agreed"]);
        assert_eq!(account.contents(HOME), ["203.0.113.7"]);
        let play = Play {
            v6: Says::NoRoute,
            need: FamilyRequirement::IfPresent,
            ..through_vpn(&account, state)
        };
        assert_eq!(
            outcomes(&both(play).await),
            ["not-agreed", "absent"],
            "there is nothing that the VPN could block"
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_vpn_that_blocks_ipv6_does_not_delete_the_record() {
    let (account, state) = at_home().await;
    let blocked = |v6, review| Play {
        v6,
        review,
        need: FamilyRequirement::IfPresent,
        conditions: RecordPolicy {
            on_no_address: CleanupPolicy::Delete,
            grace: Duration::ZERO,
            ..RecordPolicy::default()
        },
        ..through_vpn(&account, state.clone())
    };
    for v6 in [Says::NoAddress, Says::NoRoute] {
        let finished = only(RecordType::Aaaa, blocked(v6, vpn(&[&[Family::V4]]))).await;
        assert_eq!(outcomes(&finished), ["not-agreed"], "{v6:?}");
        let problem = problem(&finished, 0);
        assert!(
            problem.starts_with(
                "IPv6 is missing, probably because the VPN on the interface `wg0` blocks it"
            ),
            "{problem}"
        );
        assert_eq!(account.contents(HOME), OWN);
    }
    let uplinks = vec![("normal", [Says::NoAddress; VOICES])];
    let over_uplink = Play { uplinks, ..blocked(Says::NoAddress, vpn(&[&[Family::V4]])) };
    assert_eq!(outcomes(&only(RecordType::Aaaa, over_uplink).await), ["not-agreed"]);
    only(RecordType::Aaaa, blocked(Says::NoAddress, ReviewSetup::default())).await;
    assert_eq!(account.contents(HOME), ["203.0.113.7"], "without the VPN, the record is deleted");
}

#[dynflare_testkit::test(start_paused)]
async fn a_vpn_that_starts_or_ends_during_a_check_is_not_published() {
    let (account, state) = at_home().await;
    for review in [vpn(&[&[], &[Family::V4]]), vpn(&[&[Family::V4], &[]])] {
        let finished =
            only(RecordType::A, Play { review, ..through_vpn(&account, state.clone()) }).await;
        assert_eq!(outcomes(&finished), ["not-agreed"]);
    }
    // The services have answered just before the VPN started. That does not make it the usual way.
    let early = Play {
        memory: from_earlier_version(state),
        review: vpn(&[&[], &[Family::V4]]),
        ..Play::new(&account)
    };
    let early = only(RecordType::A, early).await;
    assert_eq!(outcomes(&early), ["unchanged"]);
    assert_eq!(
        outcomes(&only(RecordType::A, through_vpn(&account, early.saved_state)).await),
        ["not-agreed"]
    );
}

#[dynflare_testkit::test(start_paused)]
async fn an_uplink_and_a_server_in_the_local_network_are_not_affected_by_a_vpn() {
    let (account, state) = at_home().await;
    let router =
        Play { v4: Says::FromServer("203.0.113.8", "192.168.1.1"), ..through_vpn(&account, state) };
    let router = only(RecordType::A, router).await;
    assert_eq!((outcomes(&router), warnings(&router)), (vec!["changed"], Vec::new()));
    let uplinks =
        vec![("fibre", [Says::NoRoute; VOICES]), ("lte", [Says::Address("203.0.113.9"); VOICES])];
    let uplink =
        only(RecordType::A, Play { uplinks, ..through_vpn(&account, router.saved_state) }).await;
    assert_eq!((outcomes(&uplink), warnings(&uplink)), (vec!["changed"], Vec::new()));
}

#[dynflare_testkit::test(start_paused)]
async fn a_transparent_proxy_is_not_published_and_does_not_cause_a_change_of_the_uplink() {
    let account = Account::default();
    let play = |fibre, memory| {
        let uplinks = vec![("fibre", fibre), ("lte", [Says::Address("198.51.100.7"); VOICES])];
        Play { uplinks, memory, ..Play::new(&account) }
    };
    let first =
        only(RecordType::A, play([Says::Address("203.0.113.7"); VOICES], SavedState::default()))
            .await;
    // A service without a name is reached at its real address.
    let proxied =
        ["198.18.0.4", "198.19.0.5", "192.0.2.53"].map(|server| Says::FromServer(EXIT, server));
    let finished = only(RecordType::A, play(proxied, first.saved_state)).await;
    assert_eq!(
        problem(&finished, 0),
        "fibre: 198.51.100.9 probably belongs to a transparent proxy, because IP lookup services \
         are reached at addresses in 198.18.0.0/15; exclude this machine from the proxy and from \
         its DNS server, or set `allow_vpn = true` if visitors should connect to that address"
    );
    assert_eq!(account.contents(HOME), ["203.0.113.7"]);
}

/// An account whose record for `home` has this address, and was made by hand.
fn made_by_hand(address: &str) -> Account {
    let account = Account::default();
    account.record(HOME, address);

    let mut held = account.held();
    held.records[0].attributes.comment = None;
    held.records[0].key.rtype = Family::of(address.parse().expect("an address")).into();
    drop(held);
    account
}

#[dynflare_testkit::test(start_paused)]
async fn a_vpn_at_the_first_run_does_not_replace_an_address_or_add_the_other_family() {
    for (address, v4) in [(OWN[1], Says::Late(EXIT)), (OWN[0], Says::Address(EXIT))] {
        let account = made_by_hand(address);
        let play = |memory| Play { v4, ..through_vpn(&account, memory) };

        let planned = both(Play { mode: RoundMode::Plan, ..play(SavedState::default()) }).await;
        let first = both(play(SavedState::default())).await;
        let second = both(play(first.saved_state.clone())).await;
        for finished in [&planned, &first, &second] {
            assert_eq!(outcomes(finished), ["not-agreed", "not-agreed"]);
            assert_eq!(problem(finished, 0), problem(&second, 0));
        }
        assert!(problem(&first, 0).contains("set `allow_vpn = true`"));
        assert_eq!(account.contents(HOME), [address]);

        let mut allowed = play(second.saved_state);
        allowed.review.allow_vpn = true;
        both(allowed).await;
        assert_eq!(account.contents(HOME), [EXIT, EXIT_V6]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_new_hostname_does_not_get_the_address_of_a_new_vpn() {
    const NEW: &str = "new.example.org";
    let keys = [HOME, NEW].map(|name| [key(name, RecordType::A), key(name, RecordType::Aaaa)]);
    let account = made_by_hand(OWN[1]);

    let mut state = SavedState::default();
    for _ in 0..3 {
        let finished = through_vpn(&account, state).records(&keys.concat()).await;
        assert_eq!(outcomes(&finished), ["not-agreed"; 4]);
        state = finished.saved_state;
    }
    assert_eq!(account.contents(HOME), [OWN[1]]);
    assert_eq!(account.contents(NEW), [""; 0]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_first_run_that_cannot_read_the_record_does_not_make_the_vpn_usual() {
    let account = made_by_hand(OWN[1]);
    account.held().lists_that_panic.push("example.org".to_owned());
    let first = only(RecordType::A, through_vpn(&account, SavedState::default())).await;

    account.held().lists_that_panic.clear();
    let second = only(RecordType::A, through_vpn(&account, first.saved_state)).await;
    assert_eq!(outcomes(&second), ["not-agreed"]);
    assert_eq!(account.contents(HOME), [OWN[1]]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_vpn_at_the_first_run_only_replaces_an_address_of_its_own_network() {
    for (address, rtype, expected) in [
        ("1.1.1.1", RecordType::A, "1.1.1.1"),
        ("192.168.1.1", RecordType::A, "192.168.1.1"),
        ("2001:db8:9::1", RecordType::Aaaa, EXIT_V6),
    ] {
        let account = made_by_hand(address);
        only(rtype, through_vpn(&account, SavedState::default())).await;
        assert_eq!(account.contents(HOME), [expected], "{address}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_record_with_the_address_of_the_vpn_only_counts_if_no_other_would_lose_its_own() {
    let keys = [HOME, "other.example.org"].map(|name| key(name, RecordType::A));
    for (address, expected) in [("1.1.1.1", EXIT), (OWN[1], OWN[1])] {
        let account = made_by_hand(address);
        account.record("other.example.org", EXIT);

        let first = through_vpn(&account, SavedState::default()).records(&keys).await;
        through_vpn(&account, first.saved_state).records(&keys).await;
        assert_eq!(account.contents(HOME), [expected], "{address}");
    }
}

/// A round in which the services are reached through a transparent proxy, and see this address.
fn through_proxy(address: &'static str, account: &Account, memory: SavedState) -> Play {
    Play { v4: Says::FromServer(address, "198.18.0.4"), memory, ..Play::new(account) }
}

#[dynflare_testkit::test(start_paused)]
async fn a_transparent_proxy_at_the_first_run_only_replaces_a_public_address_if_it_is_allowed() {
    let account = made_by_hand(OWN[1]);
    account.held().lists_that_panic.push("example.org".to_owned());
    let unread = only(RecordType::A, through_proxy(EXIT, &account, SavedState::default())).await;
    account.held().lists_that_panic.clear();

    let mut state = unread.saved_state;
    for _ in 0..2 {
        let held = only(RecordType::A, through_proxy(EXIT, &account, state)).await;
        let problem = problem(&held, 0);
        assert!(problem.contains("a transparent proxy") && problem.contains("`allow_vpn = true`"));
        assert_eq!(account.contents(HOME), [OWN[1]]);
        state = held.saved_state;
    }

    let mut allowed = through_proxy(EXIT, &account, state);
    allowed.review.allow_vpn = true;
    only(RecordType::A, allowed).await;
    assert_eq!(account.contents(HOME), [EXIT]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_transparent_proxy_that_replaces_no_public_address_is_published_and_followed() {
    for account in [Account::default(), made_by_hand("1.1.1.1"), made_by_hand(EXIT)] {
        let mut state = SavedState::default();
        for address in [EXIT, "198.51.100.10"] {
            let finished = only(RecordType::A, through_proxy(address, &account, state)).await;
            assert_eq!(account.contents(HOME), [address]);
            assert_eq!(warnings(&finished).len(), 1);
            state = finished.saved_state;
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_later_transparent_proxy_that_lets_the_lookups_pass_holds_no_record_back() {
    const OTHER: &str = "other.example.org";
    let (account, state) = at_home().await;
    account.record(OTHER, "203.0.113.5");

    let keys = [HOME, OTHER].map(|name| key(name, RecordType::A));
    let finished = through_proxy(OWN[1], &account, state).records(&keys).await;
    assert_eq!(outcomes(&finished), ["unchanged", "changed"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_family_that_only_a_later_transparent_proxy_has_gets_no_record() {
    let account = Account::default();
    let need = FamilyRequirement::IfPresent;
    let first = both(Play { v6: Says::NoRoute, need, ..Play::new(&account) }).await;

    let v6 = Says::FromServer(EXIT_V6, "fc00::4");
    let finished =
        both(Play { v6, need, ..through_proxy(EXIT, &account, first.saved_state) }).await;
    assert_eq!(outcomes(&finished), ["not-agreed", "not-agreed"]);
    assert_eq!(account.contents(HOME), [OWN[1]]);
}

#[dynflare_testkit::test(start_paused)]
async fn the_usual_tunnel_replaces_the_address_of_a_further_hostname() {
    let account = made_by_hand(OWN[1]);
    account.record("other.example.org", EXIT);
    let other = [key("other.example.org", RecordType::A)];
    let first = through_vpn(&account, SavedState::default()).records(&other).await;

    only(RecordType::A, through_vpn(&account, first.saved_state)).await;
    assert_eq!(account.contents(HOME), [EXIT]);
}
