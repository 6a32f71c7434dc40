//! Tests the selection of addresses. Documentation prefixes in `allow` take the place of public
//! ones.

use super::*;
use proptest::prelude::*;

const TEMPORARY: u32 = 0x1;
const OPTIMISTIC: u32 = 0x4;
const DUPLICATE: u32 = 0x8;
const DEPRECATED: u32 = 0x20;
const TENTATIVE: u32 = 0x40;
const STATIC: u32 = 0x80;
const FOREVER: u32 = u32::MAX;

fn filters() -> AddressFilters {
    let blocks = ["2001:db8::/32", "203.0.113.0/24"].map(|block| block.parse().expect("a prefix"));
    AddressFilters { allow: blocks.to_vec(), deny: Vec::new() }
}

fn judged(
    criteria: &AddressCriteria,
    family: Family,
    addresses: &[(&str, u32, u32)],
) -> AddressSelection {
    criteria.judge(&NetworkSnapshot::sample(addresses), family, &filters()).expect("an interface")
}

fn chosen(criteria: &AddressCriteria, addresses: &[(&str, u32, u32)]) -> Option<String> {
    judged(criteria, Family::V6, addresses).chosen.map(|candidate| candidate.address.to_string())
}

fn losses(selection: &AddressSelection) -> Vec<(String, String)> {
    selection
        .unselected
        .iter()
        .map(|(candidate, reason)| (candidate.address.to_string(), reason.to_string()))
        .collect()
}

fn pair(address: &str, reason: &str) -> (String, String) {
    (address.to_owned(), reason.to_owned())
}

#[test]
fn selects_the_stable_global_address_and_explains_the_others() {
    let selection = judged(
        &AddressCriteria::default(),
        Family::V6,
        &[
            ("fe80::50/64", STATIC, FOREVER),
            ("fd5e::50/64", 0, 1800),
            ("2001:db8:1:100::dead/64", DEPRECATED, 0),
            ("2001:db8:1:200::7e57/64", TEMPORARY, 280),
            ("2001:db8:1:200::1/64", TENTATIVE, 300),
            ("2001:db8:1:200::2/64", TENTATIVE | DUPLICATE, 300),
            ("2001:db8:1:200::3/64", OPTIMISTIC, 300),
            ("2001:db8:1:200::50/64", 0x100, 300),
            ("203.0.113.9/24", STATIC, FOREVER),
        ],
    );
    assert_eq!(selection.link, "lan0");
    assert_eq!(
        selection.chosen.map(|candidate| (candidate.address.to_string(), candidate.length)),
        Some(("2001:db8:1:200::50".into(), 64))
    );
    assert_eq!(
        losses(&selection),
        [
            pair("2001:db8:1:100::dead", "deprecated"),
            pair("2001:db8:1:200::1", "still being checked for duplicates (tentative)"),
            pair("2001:db8:1:200::2", "another machine on this network uses it, too (duplicate)"),
            pair("2001:db8:1:200::3", "still being checked for duplicates (tentative)"),
            pair("2001:db8:1:200::7e57", "temporary"),
            pair("fd5e::50", "unique local (RFC 4193) (fc00::/7)"),
            pair("fe80::50", "link-local (RFC 4291) (fe80::/10)"),
        ]
    );
}

#[test]
fn prefers_the_longest_lifetime_and_then_the_lowest_address() {
    let criteria = AddressCriteria::default();
    let three =
        [("2001:db8::3/64", 0, 600), ("2001:db8::2/64", 0, 900), ("2001:db8::1/128", 0, 900)];
    let found = judged(&criteria, Family::V6, &three);
    assert_eq!(
        found.chosen.map(|candidate| candidate.address.to_string()),
        Some("2001:db8::1".to_owned())
    );
    assert_eq!(
        losses(&found),
        [
            pair("2001:db8::2", "2001:db8::1 comes first because it is lower"),
            pair("2001:db8::3", "preferred for 600 s, but 2001:db8::1 for 900 s"),
        ]
    );
    assert_eq!(
        chosen(&criteria, &[three[0], ("2001:db8::9/64", STATIC, FOREVER)]).as_deref(),
        Some("2001:db8::9")
    );
}

#[test]
fn a_published_address_stays_selected_until_it_no_longer_qualifies() {
    let (dhcp, slaac) = ("2001:db8::dc/128", "2001:db8::51/64");
    let published = |text: &str| AddressCriteria {
        published: vec![
            "192.0.2.1".parse().expect("an address"),
            text.parse().expect("an address"),
        ],
        ..AddressCriteria::default()
    };
    for (address, other) in [("2001:db8::dc", "2001:db8::51"), ("2001:db8::51", "2001:db8::dc")] {
        // Renewals change which of the lifetimes is the longest.
        for lifetimes in [(7200, 3600), (3600, 7200), (1, FOREVER), (FOREVER, 1)] {
            let both = [(dhcp, 0, lifetimes.0), (slaac, 0, lifetimes.1)];
            let selection = judged(&published(address), Family::V6, &both);
            assert_eq!(
                chosen(&published(address), &both).as_deref(),
                Some(address),
                "{lifetimes:?}"
            );
            let reason = format!("{address} comes first because it matches the published address");
            assert_eq!(losses(&selection), [pair(other, &reason)]);
        }
    }
    for flags in [DEPRECATED, TENTATIVE, DUPLICATE, TEMPORARY] {
        let both = [(dhcp, flags, 7200), (slaac, 0, 3600)];
        assert_eq!(
            chosen(&published("2001:db8::dc"), &both).as_deref(),
            Some("2001:db8::51"),
            "{flags:#x}"
        );
    }
    let secondary =
        [("203.0.113.7/24", STATIC | 0x1, FOREVER), ("203.0.113.9/24", STATIC, FOREVER)];
    let selection = judged(&published("203.0.113.7"), Family::V4, &secondary);
    assert_eq!(selection.chosen.map(|candidate| candidate.address), "203.0.113.7".parse().ok());
}

#[test]
fn a_published_address_is_replaced_if_the_router_advertises_another_prefix() {
    const ADVERTISED: u32 = 0x100;
    let published = |text: &str| AddressCriteria {
        published: vec![text.parse().expect("an address")],
        ..AddressCriteria::default()
    };
    let select = |criteria: &AddressCriteria| {
        let addresses = [
            ("2001:db8:1::5/64", ADVERTISED, 9000),
            ("2001:db8:1::dc/128", 0, 9000),
            ("2001:db8:1::50/64", STATIC, FOREVER),
            ("2001:db8:2::5/64", ADVERTISED, 3600),
        ];
        let snapshot = NetworkSnapshot::sample(&addresses);
        let snapshot = snapshot.with_times(&[(0, 600), (0, 0), (0, 0), (690, 690)]);
        criteria.judge(&snapshot, Family::V6, &filters()).expect("an interface")
    };
    let address =
        |selection: &AddressSelection| selection.chosen.map(|chosen| chosen.address.to_string());
    let reason = "the router no longer advertises its prefix";
    for old in ["2001:db8:1::5", "2001:db8:1::dc"] {
        let selection = select(&published(old));
        assert_eq!(address(&selection).as_deref(), Some("2001:db8:2::5"), "{old}");
        let others = ["2001:db8:1::5", "2001:db8:1::50", "2001:db8:1::dc"];
        assert_eq!(losses(&selection), others.map(|other| pair(other, reason)));
    }
    let fixed = select(&published("2001:db8:1::50"));
    assert_eq!(address(&fixed).as_deref(), Some("2001:db8:1::50"), "static and published");
    let all = select(&AddressCriteria { selects_all: true, ..published("2001:db8:1::5") });
    assert_eq!((address(&all).as_deref(), all.additional), (Some("2001:db8:2::5"), Vec::new()));
    // If the user only accepts the stale prefix, its address is better than none.
    let prefixes = vec!["2001:db8:1::/48".parse().expect("a prefix")];
    let limited = select(&AddressCriteria { prefixes, ..published("2001:db8:1::5") });
    assert_eq!(address(&limited).as_deref(), Some("2001:db8:1::5"));
}

#[test]
fn temporary_addresses_come_last_and_only_if_allowed() {
    let temporary = ("2001:db8::7e57/64", TEMPORARY, 9000);
    let stable = ("2001:db8::50/64", 0, 10);
    let criteria = AddressCriteria { allows_temporary: true, ..AddressCriteria::default() };
    assert_eq!(chosen(&AddressCriteria::default(), &[temporary]), None);
    assert_eq!(chosen(&criteria, &[temporary]).as_deref(), Some("2001:db8::7e57"));
    assert_eq!(chosen(&criteria, &[temporary, stable]).as_deref(), Some("2001:db8::50"));
    let selection = judged(&criteria, Family::V6, &[temporary, stable]);
    assert_eq!(
        losses(&selection),
        [pair("2001:db8::7e57", "2001:db8::50 comes first because it is stable")]
    );
}

#[test]
fn a_prefix_only_limits_addresses_of_its_own_family() {
    let prefixes = vec!["2001:db8:2::/48".parse().expect("a prefix")];
    let criteria = AddressCriteria { prefixes, ..AddressCriteria::default() };
    let two = [
        ("2001:db8:1::50/64", STATIC, FOREVER),
        ("2001:db8:2::50/64", 0, 300),
        ("203.0.113.9/24", STATIC, FOREVER),
    ];
    assert_eq!(chosen(&criteria, &two).as_deref(), Some("2001:db8:2::50"));
    assert!(judged(&criteria, Family::V4, &two).chosen.is_some());
    assert_eq!(
        losses(&judged(&criteria, Family::V6, &two)),
        [pair("2001:db8:1::50", "not in the configured prefix")]
    );
}

#[test]
fn the_first_ipv4_address_of_a_network_comes_before_secondary_ones() {
    let two = [("203.0.113.7/24", STATIC | 0x1, FOREVER), ("203.0.113.9/24", STATIC, FOREVER)];
    let selection = judged(&AddressCriteria::default(), Family::V4, &two);
    assert_eq!(
        selection.chosen.map(|candidate| candidate.address.to_string()),
        Some("203.0.113.9".to_owned())
    );
}

#[test]
fn there_is_certainly_no_address_only_if_none_can_ever_qualify() {
    let certain = |family, addresses: &[_]| {
        judged(&AddressCriteria::default(), family, addresses).is_certainly_none()
    };
    let link_local = ("fe80::50/64", STATIC, FOREVER);
    assert!(certain(Family::V6, &[]));
    assert!(certain(Family::V6, &[link_local, ("fd5e::50/64", 0, 1800)]));
    for passing in [TENTATIVE, DUPLICATE, DEPRECATED, TEMPORARY] {
        assert!(
            !certain(Family::V6, &[link_local, ("2001:db8::50/64", passing, 300)]),
            "{passing:#x}"
        );
    }
    assert!(!certain(Family::V6, &[("2001:db8::50/64", 0, 300)]));
    assert!(
        !certain(Family::V4, &[("192.168.77.50/24", STATIC, FOREVER)]),
        "a public address may exist behind address translation"
    );
    assert!(certain(Family::V4, &[("169.254.7.7/16", STATIC, FOREVER)]));
}

#[test]
fn a_missing_or_disabled_interface_is_an_error() {
    let snapshot = NetworkSnapshot::sample(&[("2001:db8::50/64", STATIC, FOREVER)]);
    let with_name =
        |name: &str| AddressCriteria { name: Some(name.to_owned()), ..AddressCriteria::default() };
    let select = |criteria: &AddressCriteria, snapshot: &NetworkSnapshot| {
        criteria.judge(snapshot, Family::V6, &filters())
    };
    let existing = vec!["lan0".to_owned(), "off0".to_owned()];
    assert_eq!(
        select(&with_name("wan7"), &snapshot),
        Err(NoInterface::NotFound("wan7".to_owned(), existing))
    );
    assert_eq!(select(&with_name("off0"), &snapshot), Err(NoInterface::Down("off0".to_owned())));
    let mut stranded = snapshot;
    stranded.routes.clear();
    assert_eq!(
        select(&AddressCriteria::default(), &stranded),
        Err(NoInterface::NoDefaultRoute(Family::V6))
    );
    assert!(select(&with_name("lan0"), &stranded).is_ok());
}

fn any_held() -> impl Strategy<Value = (String, u32, u32)> {
    let network = prop::sample::select(vec!["2001:db8:1::", "2001:db8:2::", "fd5e::", "fe80::"]);
    let flags =
        prop::sample::select(vec![0, 0, STATIC, TEMPORARY, DEPRECATED, TENTATIVE, DUPLICATE]);
    (network, 1_u16..40, flags, prop::sample::select(vec![0, 60, 600, FOREVER])).prop_map(
        |(network, host, flags, preferred)| (format!("{network}{host:x}/64"), flags, preferred),
    )
}

proptest! {
    /// For any addresses in any order: each address is either selected or has a reason, and the
    /// order does not influence the result.
    #[test]
    fn selection_is_independent_of_order_and_covers_every_address(
        held in prop::collection::vec(any_held(), 0..8),
        rotation in 0_usize..8,
    ) {
        let texts: Vec<(&str, u32, u32)> = held.iter().map(
            |(a, f, p)| (a.as_str(), *f, *p)
        ).collect();
        let mut rotated = texts.clone();
        rotated.rotate_left(if texts.is_empty() { 0 } else { rotation % texts.len() });
        let one = judged(&AddressCriteria::default(), Family::V6, &texts);
        let other = judged(&AddressCriteria::default(), Family::V6, &rotated);
        prop_assert_eq!(
            one.chosen.map(|candidate| candidate.address),
            other.chosen.map(|candidate| candidate.address)
        );
        prop_assert_eq!(one.unselected.len() + usize::from(one.chosen.is_some()), texts.len());
        if let Some(chosen) = one.chosen {
            prop_assert!(
                !chosen.flags.is_temporary() && !chosen.flags.is_deprecated() &&
                    !chosen.flags.is_tentative()
            );
            let documentation: Prefix = "2001:db8::/32".parse().expect("a prefix");
            prop_assert!(documentation.contains(chosen.address));
        }
    }
}
