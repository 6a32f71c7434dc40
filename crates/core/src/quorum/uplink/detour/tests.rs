//! Tests the decisions about detours with sequences of checks.

use super::DetourDecision::{Allow, Hold, Warn};
use super::PublishedMatch::{Different, Nothing, OtherFamily, Same};
use super::*;
use crate::Timestamp;

/// In seconds.
const DAY: u64 = super::DAY.as_secs();

const V4: DetectionPath = DetectionPath { family: Family::V4, uplink: None };
const V6: DetectionPath = DetectionPath { family: Family::V6, uplink: None };

fn vpn(interface: &str) -> Detour {
    Detour::Vpn(interface.to_owned())
}

/// Decides about an IPv4 address from behind `wg0`, and notes the result.
fn check(history: &mut RouteHistory, published: PublishedMatch, now: Timestamp) -> DetourDecision {
    let decision = history.decide(&V4, &vpn("wg0"), published);
    history.note_detour(&V4, (&vpn("wg0"), published), decision, now);
    decision
}

fn direct() -> RouteHistory {
    let mut history = RouteHistory::default();
    history.note_direct(&V4, Timestamp::EPOCH);
    history
}

#[test]
fn a_new_detour_is_held_however_long_it_lasts() {
    let mut history = direct();
    for now in [1, DAY, 100 * DAY] {
        assert_eq!(check(&mut history, Different, Timestamp::from_secs(now)), Hold);
        assert_eq!(check(&mut history, Nothing, Timestamp::from_secs(now)), Hold, "a new name");
    }
    assert_eq!(history.decide(&V6, &vpn("wg0"), OtherFamily), Hold, "only the VPN has IPv6");
}

#[test]
fn a_detour_with_the_published_address_does_not_become_usual() {
    let mut history = direct();
    assert_eq!(check(&mut history, Same, Timestamp::from_secs(1)), Warn);
    assert_eq!(check(&mut history, Different, Timestamp::from_secs(2)), Hold);
}

#[test]
fn without_a_history_the_published_addresses_decide() {
    for (published, decision) in
        [(Nothing, Warn), (Same, Warn), (Different, Hold), (OtherFamily, Hold)]
    {
        let mut history = RouteHistory::default();
        assert_eq!(
            check(&mut history, published, Timestamp::from_secs(1)),
            decision,
            "{published:?}"
        );
        assert_eq!(
            check(&mut history, Different, Timestamp::from_secs(2)),
            decision,
            "the next address after {published:?}"
        );
        assert_eq!(
            history.decide(&V6, &vpn("wg0"), OtherFamily),
            decision,
            "IPv6 after {published:?}"
        );
    }
}

#[test]
fn a_vpn_that_was_only_on_at_the_first_check_is_held_when_it_returns() {
    let mut history = RouteHistory::default();
    assert_eq!(check(&mut history, Nothing, Timestamp::EPOCH), Warn);
    assert_eq!(check(&mut history, Same, Timestamp::from_secs(DAY - 1)), Warn);
    history.note_direct(&V4, Timestamp::from_secs(DAY));
    assert_eq!(check(&mut history, Different, Timestamp::from_secs(DAY + 1)), Hold);
}

#[test]
fn the_records_decide_about_a_vpn_unless_a_saved_route_does() {
    let is_new = |history: &RouteHistory, path, published, has_published| {
        history.is_new_vpn(path, (&vpn("wg0"), published), has_published)
    };
    assert!(is_new(&RouteHistory::default(), &V4, Nothing, false));
    assert!(!is_new(&direct(), &V4, Nothing, true));
    assert!(is_new(&direct(), &V4, Same, true), "another hostname may have been held back");
    assert!(is_new(&direct(), &V6, OtherFamily, true), "the VPN may only carry one IP version");

    let mut through_vpn = RouteHistory::default();
    check(&mut through_vpn, Nothing, Timestamp::EPOCH);
    assert!(!is_new(&through_vpn, &V4, Different, true));
    assert!(is_new(&through_vpn, &V4, Nothing, false), "that round has published nothing");
}

#[test]
fn the_records_only_decide_about_a_transparent_proxy_that_the_history_knows_nothing_of() {
    let proxy = Detour::of_server([198, 18, 0, 4].into()).expect("a proxy's address");
    let is_new = |history: &RouteHistory, path, published, has_published| {
        history.is_new_vpn(path, (&proxy, published), has_published)
    };
    assert!(is_new(&RouteHistory::default(), &V4, Nothing, false));
    assert!(is_new(&RouteHistory::default(), &V4, Same, true), "a record could not be read");
    assert!(!is_new(&direct(), &V4, Same, true), "the proxy lets the lookups pass");
    assert!(!is_new(&direct(), &V6, OtherFamily, true), "only the proxy has IPv6");

    let mut through_proxy = RouteHistory::default();
    through_proxy.note_detour(&V4, (&proxy, Nothing), Warn, Timestamp::EPOCH);
    assert!(!is_new(&through_proxy, &V4, Different, true));
    assert!(is_new(&through_proxy, &V4, Nothing, false), "that round has published nothing");
}

#[test]
fn an_established_tunnel_may_be_interrupted_for_less_than_a_day() {
    let (mut upgraded, mut used) = (RouteHistory::default(), RouteHistory::default());
    check(&mut upgraded, Same, Timestamp::from_secs(DAY));
    check(&mut used, Nothing, Timestamp::EPOCH);
    check(&mut used, Same, Timestamp::from_secs(DAY));
    for mut history in [upgraded, used] {
        history.note_direct(&V4, Timestamp::from_secs(2 * DAY));
        history.note_direct(&V4, Timestamp::from_secs(3 * DAY - 1));
        assert_eq!(check(&mut history, Different, Timestamp::from_secs(3 * DAY)), Warn);
        history.note_direct(&V4, Timestamp::from_secs(4 * DAY));
        assert_eq!(
            history.decide(&V4, &vpn("wg0"), Different),
            Warn,
            "each interruption counts separately"
        );
        history.note_direct(&V4, Timestamp::from_secs(5 * DAY));
        assert_eq!(check(&mut history, Different, Timestamp::from_secs(5 * DAY)), Hold);
    }
}

#[test]
fn a_usual_tunnel_does_not_allow_other_detours_or_paths() {
    let mut history = direct();
    history.note_detour(&V6, (&vpn("wg0"), Same), Warn, Timestamp::EPOCH);
    assert_eq!(history.decide(&V6, &vpn("wg0"), Different), Warn);
    assert_eq!(history.decide(&V6, &vpn("tun0"), Different), Hold);
    assert_eq!(history.decide(&V4, &vpn("wg0"), Different), Hold);
    let uplink = DetectionPath { uplink: Some("lte".into()), ..V6 };
    assert_eq!(history.decide(&uplink, &vpn("wg0"), Different), Hold);
}

#[test]
fn a_detour_is_held_after_its_permission_was_removed() {
    let mut history = RouteHistory::default();
    history.note_detour(&V4, (&vpn("wg0"), Nothing), Allow, Timestamp::EPOCH);
    assert_eq!(check(&mut history, Same, Timestamp::from_secs(1)), Warn);
    assert_eq!(check(&mut history, Different, Timestamp::from_secs(2)), Hold);
}

#[test]
fn only_an_unusual_vpn_explains_that_a_published_family_is_missing() {
    let mut tunnel = RouteHistory::default();
    check(&mut tunnel, Same, Timestamp::EPOCH);
    assert!(direct().may_block_family(&vpn("wg0"), Different));
    assert!(!direct().may_block_family(&vpn("wg0"), OtherFamily));
    assert!(!tunnel.may_block_family(&vpn("wg0"), Different));
    assert!(tunnel.may_block_family(&vpn("tun0"), Different));
}

#[test]
fn recognizes_the_addresses_of_transparent_proxies() {
    let is_proxy = |text: &str| Detour::of_server(text.parse().expect("an address")).is_some();
    for text in ["198.18.0.0", "198.19.255.255", "fc00::7", "fdfe:dcba:9876::7"] {
        assert!(is_proxy(text), "{text}");
    }
    for text in
        ["198.17.255.255", "198.20.0.0", "198.51.100.1", "192.168.1.1", "fd5e::1", "2001:db8::1"]
    {
        assert!(!is_proxy(text), "{text}");
    }
}

#[test]
fn merging_keeps_the_changes_of_both_processes() {
    let base = direct();
    let (mut merged, mut current) = (RouteHistory::default(), base.clone());
    check(&mut merged, Same, Timestamp::EPOCH);
    current.note_direct(&V6, Timestamp::EPOCH);
    merged.merge(&base, &current);
    assert_eq!(merged.decide(&V4, &vpn("wg0"), Different), Warn);
    assert_eq!(merged.decide(&V6, &vpn("wg0"), Different), Hold);
}
