//! Tests which prefixes are stale, with the times at which real systems create and renew addresses.

use super::*;

/// `IFA_F_MANAGETEMPADDR`, as set by the kernel.
const ADVERTISED: u32 = 0x100;
/// `IFA_F_NOPREFIXROUTE`, as set by network managers.
const MANAGED: u32 = 0x200;
const TEMPORARY: u32 = 0x1;
const DEPRECATED: u32 = 0x20;
const STATIC: u32 = 0x80;

/// The text of an address, its flags, and when it was created and renewed, in seconds.
type Sample<'a> = (&'a str, u32, u32, u32);

fn snapshot(addresses: &[Sample]) -> NetworkSnapshot {
    let texts: Vec<_> = addresses.iter().map(|(text, flags, ..)| (*text, *flags, 3600)).collect();
    let times: Vec<_> =
        addresses.iter().map(|(.., created, renewed)| (*created, *renewed)).collect();
    NetworkSnapshot::sample(&texts).with_times(&times)
}

fn texts(stale: BTreeSet<(u32, IpAddr)>) -> Vec<String> {
    stale.into_iter().map(|(_, address)| address.to_string()).collect()
}

fn stale(addresses: &[Sample]) -> Vec<String> {
    texts(stale_addresses(&snapshot(addresses)))
}

fn stale_with_two_routers(addresses: &[Sample]) -> Vec<String> {
    let mut snapshot = snapshot(addresses);
    let mut second = *snapshot.routes.last().expect("the route for IPv6");
    second.gateway = "fe80::2".parse().ok();
    snapshot.routes.push(second);

    texts(stale_addresses(&snapshot))
}

#[test]
fn the_old_prefix_of_a_restarted_router_is_stale() {
    for flags in [ADVERTISED, MANAGED, ADVERTISED | MANAGED] {
        let old = ("2001:db8:1::5/64", flags, 0, 600);
        // The new prefix exists from its first advertisement on.
        assert_eq!(
            stale(&[old, ("2001:db8:2::5/64", flags, 690, 690)]),
            ["2001:db8:1::5"],
            "{flags:#x}"
        );
        // The router had just advertised the old prefix. The next advertisement proves the change.
        assert_eq!(stale(&[old, ("2001:db8:2::5/64", flags, 605, 605)]), [""; 0], "{flags:#x}");
        assert_eq!(
            stale(&[old, ("2001:db8:2::5/64", flags, 605, 805)]),
            ["2001:db8:1::5"],
            "{flags:#x}"
        );
    }
}

#[test]
fn a_network_manager_that_creates_all_addresses_again_only_delays_the_result() {
    let old = ("2001:db8:1::5/64", MANAGED, 690, 690);
    assert_eq!(stale(&[old, ("2001:db8:2::5/64", MANAGED, 690, 690)]), [""; 0]);
    assert_eq!(stale(&[old, ("2001:db8:2::5/64", MANAGED, 690, 890)]), ["2001:db8:1::5"]);
}

#[test]
fn all_prefixes_in_the_same_advertisement_are_current() {
    let both =
        [("2001:db8:1::5/64", ADVERTISED, 0, 9000), ("2001:db8:2::5/64", ADVERTISED, 5000, 9001)];
    assert_eq!(stale(&both), [""; 0]);
}

#[test]
fn two_routers_with_independent_schedules_never_make_a_prefix_stale() {
    for seconds in 1..20_000 {
        // The last advertisements of two routers that advertise as rarely as allowed, and one of
        // them was lost.
        let (one, other) = (seconds - seconds % 1800, seconds - seconds % 3500);
        let both =
            [("2001:db8:1::5/64", ADVERTISED, 0, one), ("2001:db8:2::5/64", ADVERTISED, 0, other)];
        assert_eq!(stale_with_two_routers(&both), [""; 0], "after {seconds} s");
    }
    let silent =
        [("2001:db8:1::5/64", ADVERTISED, 0, 600), ("2001:db8:2::5/64", ADVERTISED, 900, 4201)];
    assert_eq!(
        stale_with_two_routers(&silent),
        ["2001:db8:1::5"],
        "no advertisement for more than an hour"
    );
}

#[test]
fn prefixes_that_were_both_renewed_may_come_from_a_router_without_a_default_route() {
    for (one, other) in [(600, 1200), (1800, 1200), (1800, 2400), (3600, 2400)] {
        let both =
            [("2001:db8:1::5/64", ADVERTISED, 0, one), ("2001:db8:2::5/64", ADVERTISED, 0, other)];
        assert_eq!(stale(&both), [""; 0], "{one} {other}");
    }
}

#[test]
fn dhcpv6_addresses_follow_the_advertisements_of_their_prefix() {
    let (dhcp, other) =
        (("2001:db8:1::dc/128", 0, 0, 0), ("2001:db8:2::5/64", ADVERTISED, 0, 9000));
    assert_eq!(
        stale(&[dhcp, other]),
        [""; 0],
        "only DHCPv6 uses this prefix, with a schedule of its own"
    );
    assert_eq!(stale(&[dhcp, other, ("2001:db8:1::5/64", ADVERTISED, 0, 9000)]), [""; 0]);
    let new = ("2001:db8:2::5/64", ADVERTISED, 9000, 9000);
    let old = ("2001:db8:1::5/64", ADVERTISED, 0, 8000);
    assert_eq!(stale(&[dhcp, new, old]), ["2001:db8:1::5", "2001:db8:1::dc"]);
    let renewed = ("2001:db8:1::dc/128", MANAGED, 0, 9000);
    assert_eq!(stale(&[renewed, new, old]), ["2001:db8:1::5"], "the server still knows the prefix");
}

#[test]
fn a_renewal_by_dhcpv6_proves_nothing_about_other_prefixes() {
    let slaac = ("2001:db8:1::5/64", ADVERTISED, 0, 600);
    for dhcp in [("2001:db8:2::dc/128", MANAGED, 9000, 9000), ("2001:db8:2::dc/64", 0, 9000, 9000)]
    {
        assert_eq!(stale(&[slaac, dhcp]), [""; 0], "{dhcp:?}");
    }
}

#[test]
fn temporary_and_static_addresses_have_the_stale_prefix_too() {
    let addresses = [
        ("2001:db8:1::5/64", ADVERTISED, 0, 600),
        ("2001:db8:1::7e57/64", TEMPORARY, 0, 600),
        ("2001:db8:1::50/64", STATIC, 0, 0),
        ("2001:db8:3::50/64", STATIC | MANAGED, 0, 0),
        ("2001:db8:2::5/64", ADVERTISED, 690, 690),
        ("2001:db8:2::7e57/64", TEMPORARY, 690, 690),
    ];
    assert_eq!(stale(&addresses), ["2001:db8:1::5", "2001:db8:1::50", "2001:db8:1::7e57"]);
}

#[test]
fn unique_local_and_deprecated_prefixes_do_not_replace_others() {
    let public = ("2001:db8:1::5/64", ADVERTISED, 0, 600);
    assert_eq!(stale(&[public, ("fd5e::5/64", ADVERTISED, 690, 690)]), [""; 0]);
    assert_eq!(
        stale(&[("fd5e::5/64", ADVERTISED, 0, 600), ("2001:db8:2::5/64", ADVERTISED, 690, 690)]),
        [""; 0]
    );
    assert_eq!(stale(&[public, ("2001:db8:2::5/64", ADVERTISED | DEPRECATED, 690, 690)]), [""; 0]);
}

#[test]
fn times_are_compared_correctly_when_the_clock_starts_again() {
    let end = u32::MAX / 100;
    let old = ("2001:db8:1::5/64", ADVERTISED, 0, end - 20);
    assert_eq!(
        stale(&[old, ("2001:db8:2::5/64", ADVERTISED, end + 20, end + 20)]),
        ["2001:db8:1::5"]
    );
}

#[test]
fn without_times_no_preferred_prefix_is_stale() {
    let both = [("2001:db8:1::5/64", ADVERTISED, 60), ("2001:db8:2::5/64", ADVERTISED, 3600)];
    assert_eq!(stale_addresses(&NetworkSnapshot::sample(&both)), BTreeSet::new());
}

/// The router still advertises the old prefix, as deprecated.
const WITHDRAWN: Sample = ("2001:db8:1::5/64", ADVERTISED | DEPRECATED, 0, 9000);
const LEASED: Sample = ("2001:db8:1::dc/128", MANAGED, 0, 8000);
const RENEWED_LEASE: Sample = ("2001:db8:1::dc/128", MANAGED, 0, 9500);
const CURRENT: Sample = ("2001:db8:2::5/64", ADVERTISED, 9000, 9000);

#[test]
fn a_dhcpv6_address_is_stale_once_the_router_has_deprecated_and_replaced_its_prefix() {
    assert_eq!(stale(&[WITHDRAWN, LEASED, CURRENT]), ["2001:db8:1::dc"]);
    assert_eq!(stale_with_two_routers(&[WITHDRAWN, LEASED, CURRENT]), ["2001:db8:1::dc"]);

    let without_times = [WITHDRAWN, LEASED, CURRENT].map(|(text, flags, ..)| (text, flags, 3600));
    assert_eq!(
        texts(stale_addresses(&NetworkSnapshot::sample(&without_times))),
        ["2001:db8:1::dc"]
    );
}

#[test]
fn a_dhcpv6_address_stays_stale_after_the_autoconfigured_one_has_expired() {
    assert_eq!(stale(&[LEASED, CURRENT]), ["2001:db8:1::dc"]);
    assert_eq!(stale(&[RENEWED_LEASE, CURRENT]), [""; 0]);
    assert_eq!(stale(&[("2001:db8:1::50/64", STATIC, 0, 0), CURRENT]), [""; 0]);

    let (old, temporary) =
        (("2001:db8:2::5/64", ADVERTISED, 0, 9000), ("2001:db8:2::1/64", TEMPORARY, 9000, 9000));
    assert_eq!(stale(&[LEASED, old, temporary]), [""; 0]);
}

#[test]
fn a_network_with_only_dhcpv6_follows_the_new_lease() {
    let new = ("2001:db8:2::dc/128", MANAGED, 9000, 9000);
    assert_eq!(replaced(&[LEASED, new]), "2001:db8:2::dc");
}

#[test]
fn a_deprecated_prefix_is_not_stale_without_a_new_public_one() {
    for other in [
        ("fd5e::5/64", ADVERTISED, 9000, 9000),
        ("fe80::5/64", MANAGED, 9000, 9000),
        ("2001:db8:2::5/64", ADVERTISED | DEPRECATED, 9000, 9000),
        ("2001:db8:2::50/64", STATIC, 9000, 9000),
        ("2001:db8:2::dc/128", MANAGED, 9000, 9000),
    ] {
        assert_eq!(stale(&[WITHDRAWN, LEASED, other]), [""; 0], "{other:?}");
    }
}

#[test]
fn one_preferred_autoconfigured_address_keeps_its_prefix() {
    assert_eq!(
        stale(&[WITHDRAWN, ("2001:db8:1::6/64", ADVERTISED, 0, 9000), LEASED, CURRENT]),
        [""; 0]
    );
}

/// What replaces the first of these addresses as the source address.
fn replaced(addresses: &[Sample]) -> String {
    let snapshot = snapshot(addresses);
    replacement(&snapshot, snapshot.addresses[0].address).map_or_default(|new| new.to_string())
}

#[test]
fn a_source_address_with_a_stale_prefix_is_replaced_by_a_current_one_of_its_kind() {
    let temporary = ("2001:db8:2::1/64", TEMPORARY, 9000, 9000);
    assert_eq!(replaced(&[LEASED, WITHDRAWN, temporary, CURRENT]), "2001:db8:2::5");

    let forgotten =
        [("2001:db8:1::1/64", TEMPORARY, 0, 600), ("2001:db8:1::5/64", ADVERTISED, 0, 600)];
    assert_eq!(replaced(&[forgotten[0], forgotten[1], CURRENT, temporary]), "2001:db8:2::1");
    assert_eq!(replaced(&[forgotten[0], forgotten[1], CURRENT]), "2001:db8:2::5");
}

#[test]
fn a_source_address_stays_if_it_is_static_or_current_or_has_no_usable_replacement() {
    const TENTATIVE: u32 = 0x40;
    assert_eq!(replaced(&[("2001:db8:1::50/64", STATIC, 0, 0), WITHDRAWN, CURRENT]), "");
    assert_eq!(replaced(&[RENEWED_LEASE, CURRENT]), "");
    assert_eq!(replaced(&[LEASED, WITHDRAWN]), "");

    let unchecked = ("2001:db8:2::5/64", ADVERTISED | TENTATIVE, 9000, 9000);
    assert_eq!(replaced(&[LEASED, WITHDRAWN, unchecked, ("fd5e::5/64", ADVERTISED, 0, 9000)]), "");
}
