//! Tests of when zones are listed, and when hostnames are announced.

use super::{
    DAY, HOUR, HostnameWatch, LeftBehindName, MAX_AGE, MAX_WAITING, QUIET_TIME, RecordListKind,
    WAIT, ZoneFindings,
};
use crate::address::Family;
use crate::known_zones::ZoneQuery;
use crate::name::DomainName;
use crate::record::RecordType;
use crate::saved_state::SavedState;
use alloc::collections::BTreeSet;
use alloc::{format, vec};
use core::net::{IpAddr, Ipv4Addr};
use core::ops::Range;

const NOW: u64 = 1_800_000_000;
const OLD: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 5));
const NEWER: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 6));

fn zone(name: &str) -> ZoneQuery {
    ZoneQuery::new("cloudflare", &DomainName::parse(name).expect("a name"))
}

fn replace(watch: &mut HostnameWatch, address: IpAddr, at: u64) {
    watch.note_published(address);
    watch.note_replaced(address, at);
}

fn after_change() -> HostnameWatch {
    let mut watch = HostnameWatch::default();
    replace(&mut watch, OLD, NOW);
    watch
}

/// Lists a zone whose hostnames with these numbers have the old address. Returns how many are named
/// in the announcement, and how many more it counts.
fn list(watch: &mut HostnameWatch, name: &str, numbers: Range<u32>, at: u64) -> (usize, usize) {
    let hostnames = numbers.map(|number| LeftBehindName {
        name: DomainName::parse(&format!("host{number}.{name}")).expect("a name"),
        types: vec![RecordType::A],
        addresses: vec![OLD],
    });
    let found = ZoneFindings::new(hostnames.collect(), None, RecordListKind::File);

    watch.prune(at);
    watch.note_attempt(&zone(name), at);
    let news = watch.note_listing(&zone(name), found, at);
    (news.hostnames.len(), news.unsaved)
}

#[test]
fn each_address_waits_separately_and_a_zone_is_listed_at_most_hourly() {
    let org = zone("example.org");
    let mut watch = after_change();
    replace(&mut watch, NEWER, NOW + 360);

    assert!(!watch.is_due(&org, NOW + WAIT - 1));
    assert!(watch.is_due(&org, NOW + WAIT));
    assert_eq!(watch.sought_addresses(&org, NOW + WAIT), BTreeSet::from([OLD]));

    list(&mut watch, "example.org", 0..0, NOW + WAIT);
    assert!(!watch.is_due(&org, NOW + WAIT + HOUR - 1));
    assert_eq!(watch.sought_addresses(&org, NOW + WAIT + HOUR), BTreeSet::from([NEWER]));

    list(&mut watch, "example.org", 0..0, NOW + WAIT + HOUR);
    assert!(!watch.is_due(&org, NOW + DAY));
    assert!(watch.is_due(&zone("example.net"), NOW + DAY), "another job has not looked yet");
}

#[test]
fn an_address_waits_a_week_for_a_listing_and_stays_while_a_hostname_has_it() {
    let org = zone("example.org");
    let mut failing = after_change();
    failing.note_attempt(&org, NOW + WAIT);
    assert!(failing.is_due(&org, NOW + MAX_AGE - 1));
    failing.prune(NOW + MAX_AGE + WAIT);
    assert_eq!(failing, HostnameWatch::default());

    let mut watch = after_change();
    for day in 1..40 {
        assert!(watch.is_due(&org, NOW + day * DAY), "day {day}");
        let (announced, _) = list(&mut watch, "example.org", 0..1, NOW + day * DAY);
        assert_eq!(announced, usize::from(day == 1), "day {day}");
    }
}

#[test]
fn a_hostname_is_announced_again_after_30_days_without_being_found() {
    for (pause, expected) in [(QUIET_TIME - 1, 0), (QUIET_TIME, 1)] {
        let mut watch = after_change();
        list(&mut watch, "example.org", 0..1, NOW + WAIT);
        watch.note_detected(OLD);
        assert_eq!(watch.findings().count(), 0, "the address is ours again");

        assert_eq!(list(&mut watch, "example.org", 0..1, NOW + WAIT + pause), (expected, 0));
    }
}

#[test]
fn with_the_setting_a_hostname_is_announced_again_if_its_record_has_changed() {
    let org = zone("example.org");
    let ipv6: IpAddr = "2001:db8::5".parse().expect("an address");

    for is_on in [false, true] {
        let mut watch = after_change();
        if is_on {
            watch.following_mut().jobs.insert(org.name.clone(), NOW);
        }
        let mut is_announced = |addresses: &[IpAddr]| {
            let name = org.name.clone();
            let hostname = LeftBehindName { name, types: vec![], addresses: addresses.to_vec() };
            let found = ZoneFindings::new(vec![hostname], None, RecordListKind::File);
            let count = watch.note_listing(&org, found, NOW + WAIT).count();

            // The machine has the address again, as in each detour through a VPS.
            watch.note_listing(&org, ZoneFindings::default(), NOW + WAIT);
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
    let mut watch = after_change();
    assert_eq!(list(&mut watch, "example.org", 0..30, NOW + WAIT), (30, 0));
    assert_eq!(list(&mut watch, "example.net", 0..30, NOW + WAIT), (20, 10));
    assert_eq!(watch.findings().map(|(_, found)| found.count()).sum::<usize>(), 60);

    assert_eq!(list(&mut watch, "example.org", 0..0, NOW + DAY), (0, 0));
    assert_eq!(list(&mut watch, "example.net", 0..30, NOW + DAY), (10, 0));
}

#[test]
fn two_lines_only_drop_the_addresses_that_no_hostname_has() {
    let mut watch = after_change();
    list(&mut watch, "example.org", 0..1, NOW + WAIT);
    replace(&mut watch, NEWER, NOW + WAIT);

    watch.forget_waiting_addresses(Family::V6);
    assert_eq!(watch.previous_addresses(), BTreeSet::from([OLD, NEWER]));
    watch.forget_waiting_addresses(Family::V4);
    assert_eq!(watch.previous_addresses(), BTreeSet::from([OLD]));
}

#[test]
fn only_the_latest_addresses_are_kept() {
    let mut watch = HostnameWatch::default();
    for number in 0..=u8::MAX {
        replace(&mut watch, [198, 51, 100, number].into(), NOW + u64::from(number));
    }

    watch.prune(NOW + HOUR);
    assert_eq!(watch.previous_addresses().len(), MAX_WAITING);
    assert!(watch.previous_addresses().contains(&[198, 51, 100, u8::MAX].into()));
}

#[test]
fn the_watch_is_compared_shared_and_merged() {
    let mut before = SavedState::default();
    *before.watch_mut() = after_change();
    let [mut first, mut second] = [before.clone(), before.clone()];
    list(first.watch_mut(), "example.org", 0..1, NOW + WAIT);
    list(second.watch_mut(), "example.net", 0..1, NOW + WAIT);

    assert!(!first.is_equivalent_to(&before));
    assert_eq!(first.shared_part().watch(), first.watch());

    first.merge(&before, &second);
    assert_eq!(first.watch().findings().count(), 2);
    assert_eq!(list(first.watch_mut(), "example.net", 0..1, NOW + DAY), (0, 0));
}
