//! Tests of when zones are listed, and when hostnames are announced.

use super::{
    LeftBehindName, MAX_AGE, MAX_WAITING, QUIET_TIME, RecordListKind, UnlistedState, WAIT,
    ZoneFindings,
};
use crate::Timestamp;
use crate::address::Family;
use crate::name::DomainName;
use crate::record::RecordType;
use crate::record::zone::ZoneQuery;
use crate::saved_state::SavedState;
use alloc::collections::BTreeSet;
use alloc::{format, vec};
use core::net::{IpAddr, Ipv4Addr};
use core::ops::Range;
use core::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);
const OLD: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 5));
const NEWER: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 6));

fn zone(name: &str) -> ZoneQuery {
    ZoneQuery::new("cloudflare", &DomainName::parse(name).expect("a name"))
}

fn replace(unlisted: &mut UnlistedState, address: IpAddr, at: Timestamp) {
    unlisted.note_published(address);
    unlisted.note_replaced(address, at);
}

fn after_change() -> UnlistedState {
    let mut unlisted = UnlistedState::default();
    replace(&mut unlisted, OLD, NOW);
    unlisted
}

/// Lists a zone whose hostnames with these numbers have the old address. Returns how many are named
/// in the announcement, and how many more it counts.
fn list(
    unlisted: &mut UnlistedState,
    name: &str,
    numbers: Range<u32>,
    at: Timestamp,
) -> (usize, usize) {
    let hostnames = numbers.map(|number| LeftBehindName {
        name: DomainName::parse(&format!("host{number}.{name}")).expect("a name"),
        types: vec![RecordType::A],
        addresses: vec![OLD],
        neighbour_of: None,
    });
    let found = ZoneFindings::new(hostnames.collect(), None, RecordListKind::File);

    unlisted.prune(at);
    unlisted.note_attempt(&zone(name), at);
    let news = unlisted.note_listing(&zone(name), found, at);
    (news.hostnames.len(), news.unsaved)
}

#[test]
fn each_address_waits_separately_and_a_zone_is_listed_at_most_hourly() {
    let org = zone("example.org");
    let mut unlisted = after_change();
    replace(&mut unlisted, NEWER, NOW.plus(Duration::from_mins(6)));

    assert!(!unlisted.is_due(&org, NOW.plus(WAIT.saturating_sub(Duration::from_secs(1)))));
    assert!(unlisted.is_due(&org, NOW.plus(WAIT)));
    assert_eq!(unlisted.sought_addresses(&org, NOW.plus(WAIT)), BTreeSet::from([OLD]));

    list(&mut unlisted, "example.org", 0..0, NOW.plus(WAIT));
    assert!(!unlisted.is_due(
        &org,
        NOW.plus((WAIT + Duration::from_hours(1)).saturating_sub(Duration::from_secs(1)))
    ));
    assert_eq!(
        unlisted.sought_addresses(&org, NOW.plus(WAIT + Duration::from_hours(1))),
        BTreeSet::from([NEWER])
    );

    list(&mut unlisted, "example.org", 0..0, NOW.plus(WAIT + Duration::from_hours(1)));
    assert!(!unlisted.is_due(&org, NOW.plus(Duration::from_hours(24))));
    assert!(
        unlisted.is_due(&zone("example.net"), NOW.plus(Duration::from_hours(24))),
        "another job has not looked yet"
    );
}

#[test]
fn an_address_waits_a_week_for_a_listing_and_stays_while_a_hostname_has_it() {
    let org = zone("example.org");
    let mut failing = after_change();
    failing.note_attempt(&org, NOW.plus(WAIT));
    assert!(failing.is_due(&org, NOW.plus(MAX_AGE.saturating_sub(Duration::from_secs(1)))));
    failing.prune(NOW.plus(MAX_AGE + WAIT));
    assert_eq!(failing, UnlistedState::default());

    let mut unlisted = after_change();
    for day in 1..40 {
        assert!(unlisted.is_due(&org, NOW.plus(Duration::from_hours(day * 24))), "day {day}");
        let (announced, _) =
            list(&mut unlisted, "example.org", 0..1, NOW.plus(Duration::from_hours(day * 24)));
        assert_eq!(announced, usize::from(day == 1), "day {day}");
    }
}

#[test]
fn a_hostname_is_announced_again_after_30_days_without_being_found() {
    for (pause, expected) in [(QUIET_TIME.as_secs() - 1, 0), (QUIET_TIME.as_secs(), 1)] {
        let mut unlisted = after_change();
        list(&mut unlisted, "example.org", 0..1, NOW.plus(WAIT));
        unlisted.note_detected(OLD);
        assert_eq!(unlisted.findings().count(), 0, "the address is ours again");

        assert_eq!(
            list(&mut unlisted, "example.org", 0..1, NOW.plus(WAIT + Duration::from_secs(pause))),
            (expected, 0)
        );
    }
}

#[test]
fn with_the_setting_a_hostname_is_announced_again_if_its_record_has_changed() {
    let org = zone("example.org");
    let ipv6: IpAddr = "2001:db8::5".parse().expect("an address");

    for is_on in [false, true] {
        let mut unlisted = after_change();
        if is_on {
            unlisted.following_mut().jobs.insert(org.name.clone(), NOW);
        }
        let mut is_announced = |addresses: &[IpAddr]| {
            let name = org.name.clone();
            let hostname = LeftBehindName {
                name,
                types: vec![],
                addresses: addresses.to_vec(),
                neighbour_of: None,
            };
            let found = ZoneFindings::new(vec![hostname], None, RecordListKind::File);
            let count = unlisted.note_listing(&org, found, NOW.plus(WAIT)).count();

            // The machine has the address again, as in each detour through a VPS.
            unlisted.note_listing(&org, ZoneFindings::default(), NOW.plus(WAIT));
            count == 1
        };

        assert!(is_announced(&[OLD]));
        assert!(!is_announced(&[OLD]));
        assert!(!is_announced(&[OLD, ipv6]), "IPv6 has changed later");
        assert_eq!(is_announced(&[NEWER]), is_on);
        assert!(!is_announced(&[NEWER, ipv6]));
    }
}

#[test]
fn fifty_hostnames_are_saved_for_all_zones_and_the_others_follow_later() {
    let mut unlisted = after_change();
    assert_eq!(list(&mut unlisted, "example.org", 0..30, NOW.plus(WAIT)), (30, 0));
    assert_eq!(list(&mut unlisted, "example.net", 0..30, NOW.plus(WAIT)), (20, 10));
    assert_eq!(unlisted.findings().map(|(_, found)| found.count()).sum::<usize>(), 60);

    assert_eq!(
        list(&mut unlisted, "example.org", 0..0, NOW.plus(Duration::from_hours(24))),
        (0, 0)
    );
    assert_eq!(
        list(&mut unlisted, "example.net", 0..30, NOW.plus(Duration::from_hours(24))),
        (10, 0)
    );
}

#[test]
fn two_lines_only_drop_the_addresses_that_no_hostname_has() {
    let mut unlisted = after_change();
    list(&mut unlisted, "example.org", 0..1, NOW.plus(WAIT));
    replace(&mut unlisted, NEWER, NOW.plus(WAIT));

    unlisted.forget_waiting_addresses(Family::V6);
    assert_eq!(unlisted.previous_addresses(), BTreeSet::from([OLD, NEWER]));
    unlisted.forget_waiting_addresses(Family::V4);
    assert_eq!(unlisted.previous_addresses(), BTreeSet::from([OLD]));
}

#[test]
fn only_the_latest_addresses_are_kept() {
    let mut unlisted = UnlistedState::default();
    for number in 0..=u8::MAX {
        replace(
            &mut unlisted,
            [198, 51, 100, number].into(),
            NOW.plus(Duration::from_secs(u64::from(number))),
        );
    }

    unlisted.prune(NOW.plus(Duration::from_hours(1)));
    assert_eq!(unlisted.previous_addresses().len(), MAX_WAITING);
    assert!(unlisted.previous_addresses().contains(&[198, 51, 100, u8::MAX].into()));
}

#[test]
fn the_unlisted_state_is_compared_shared_and_merged() {
    let mut before = SavedState::default();
    *before.unlisted_mut() = after_change();
    let [mut first, mut second] = [before.clone(), before.clone()];
    list(first.unlisted_mut(), "example.org", 0..1, NOW.plus(WAIT));
    list(second.unlisted_mut(), "example.net", 0..1, NOW.plus(WAIT));

    assert!(!first.is_equivalent_to(&before));
    assert_eq!(first.shared_part().unlisted(), first.unlisted());

    first.merge(&before, &second);
    assert_eq!(first.unlisted().findings().count(), 2);
    assert_eq!(
        list(first.unlisted_mut(), "example.net", 0..1, NOW.plus(Duration::from_hours(24))),
        (0, 0)
    );
}
