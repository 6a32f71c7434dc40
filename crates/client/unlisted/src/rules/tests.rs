//! The rules that the random weeks do not vary.

use super::{
    AddressFacts, ConfigFacts, note_addresses, note_finished, note_refused, note_setting, plan_zone,
};
use dynflare_core::address::Family;
use dynflare_core::desired::OwnerMark;
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordAttributes, RrSetKey};
use dynflare_core::saved_state::{HostnameWatch, SavedState};
use dynflare_round_setup::zone_listing::ZoneListing;
use std::net::{IpAddr, Ipv4Addr};

pub(super) const ACCOUNT: &str = "cloudflare";

const NOW: u64 = 1_800_000_000;
const OLD: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 5));
const NEW: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 6));
const THIRD: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 7));

pub(super) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

pub(super) fn record(hostname: &str, address: IpAddr, comment: &str) -> Record {
    Record {
        id: format!("{hostname} {address}"),
        key: RrSetKey { name: name(hostname), rtype: Family::of(address).into() },
        content: address.to_string(),
        attributes: RecordAttributes {
            comment: Some(comment.to_owned()).filter(|comment| !comment.is_empty()),
            ..RecordAttributes::default()
        },
    }
}

impl AddressFacts {
    pub(super) fn publishing(address: IpAddr) -> Self {
        Self { detected: [address].into(), published: [address].into(), ..Self::default() }
    }
}

fn zone() -> ZoneQuery {
    ZoneQuery::new(ACCOUNT, &name("example.org"))
}

fn set(watch: &mut HostnameWatch, job: &str, is_on: bool) {
    note_setting(watch.following_mut(), is_on, [name(job)].iter(), NOW);
}

/// A check of a zone with these records. Returns the hostnames that follow.
fn check(watch: &mut HostnameWatch, facts: &AddressFacts, records: Vec<Record>) -> Vec<String> {
    let targets = note_addresses(watch, facts, NOW);
    let listing = ZoneListing::new(ACCOUNT, &zone().name, records);
    let owner = OwnerMark::of("home").expect("an owner");
    let is_claimed = |name: &DomainName| name.as_str() == "paused.example.org";
    let config = ConfigFacts { is_claimed: &is_claimed, is_listed: &|_| false, owner: &owner };

    let plan = plan_zone(watch, &listing, &targets, &config, NOW);
    note_finished(watch.following_mut(), &zone(), &plan.sources);
    plan.replacements.iter().map(|one| one.key.name.to_string()).collect()
}

/// Whether a site with this address follows in a check.
fn follows(watch: &mut HostnameWatch, from: IpAddr, facts: &AddressFacts) -> bool {
    !check(watch, facts, vec![record("site.example.org", from, "")]).is_empty()
}

fn started_at(address: IpAddr) -> HostnameWatch {
    let mut watch = HostnameWatch::default();
    set(&mut watch, "example.org", true);
    assert!(!follows(&mut watch, address, &AddressFacts::publishing(address)));
    watch
}

#[test]
fn a_hostname_follows_with_its_only_record_unless_a_mark_names_another_owner() {
    let ipv6 = "2001:db8::1".parse().expect("an address");
    let records = vec![
        record("a.example.org", OLD, ""),
        record("b.example.org", OLD, "dynflare"),
        record("c.example.org", OLD, "NAS dynflare:home"),
        record("other.example.org", OLD, "dynflare:other"),
        record("other-ipv6.example.org", OLD, ""),
        record("other-ipv6.example.org", ipv6, "dynflare:other"),
        record("paused.example.org", OLD, ""),
        record("two.example.org", OLD, ""),
        record("two.example.org", THIRD, ""),
        record("vps.example.org", THIRD, ""),
    ];

    let following = check(&mut started_at(OLD), &AddressFacts::publishing(NEW), records);
    assert_eq!(following, ["a.example.org", "b.example.org", "c.example.org"]);
}

#[test]
fn nothing_follows_to_an_address_that_may_be_one_of_several() {
    let to_new = || AddressFacts::publishing(NEW);
    for facts in [
        AddressFacts { doubtful: [Family::V4].into(), ..to_new() },
        AddressFacts { with_two_lines: [Family::V4].into(), ..to_new() },
        AddressFacts { of_other_jobs: [OLD].into(), ..to_new() },
        AddressFacts { detected: [OLD, NEW].into(), ..to_new() },
        AddressFacts { published: [].into(), ..to_new() },
    ] {
        assert!(!follows(&mut started_at(OLD), OLD, &facts), "{facts:?}");
    }
}

#[test]
fn a_static_address_neither_takes_hostnames_nor_holds_them_back() {
    let fixed = AddressFacts { doubtful: [Family::V4].into(), ..AddressFacts::publishing(THIRD) };
    let mut watch = started_at(OLD);

    assert!(!follows(&mut watch, OLD, &fixed));
    assert!(!follows(&mut watch, THIRD, &AddressFacts::publishing(OLD)));
    assert!(follows(&mut watch, OLD, &AddressFacts::publishing(NEW)));
}

#[test]
fn the_first_address_needs_a_list_if_the_first_check_has_replaced_a_value() {
    for (replaced_at, is_following) in [(NOW - 600, false), (NOW, false), (NOW + 600, true)] {
        let replacing = [(OLD, replaced_at)].into();
        let mut watch = started_at(OLD);
        follows(&mut watch, OLD, &AddressFacts { replacing, ..AddressFacts::publishing(OLD) });

        assert_eq!(follows(&mut watch, OLD, &AddressFacts::publishing(NEW)), is_following);
    }
}

#[test]
fn a_zone_that_was_not_listed_does_not_follow_from_that_address() {
    for is_refused in [false, true] {
        let mut watch = started_at(OLD);
        note_addresses(&mut watch, &AddressFacts::publishing(NEW), NOW);
        if is_refused {
            note_refused(watch.following_mut(), &zone(), NEW);
        }

        let records = vec![record("home.example.org", OLD, ""), record("vps.example.org", NEW, "")];
        let following = check(&mut watch, &AddressFacts::publishing(THIRD), records);
        assert_eq!(following, if is_refused { vec![] } else { vec!["home.example.org"] });
    }
}

#[test]
fn only_the_job_with_the_setting_turns_it_off() {
    for (job, is_following) in [("example.net", true), ("example.org", false)] {
        let mut watch = started_at(OLD);
        set(&mut watch, job, false);
        note_addresses(&mut watch, &AddressFacts::publishing(NEW), NOW);

        set(&mut watch, "example.org", true);
        assert_eq!(follows(&mut watch, OLD, &AddressFacts::publishing(NEW)), is_following, "{job}");
    }
}

#[test]
fn a_job_that_notices_the_same_change_keeps_the_list_of_the_other_one() {
    let mut before = SavedState::default();
    *before.watch_mut() = started_at(OLD);
    let [mut first, mut second] = [before.clone(), before.clone()];

    let to_vps = AddressFacts::publishing(NEW);
    check(first.watch_mut(), &to_vps, vec![record("vps.example.org", NEW, "")]);
    note_addresses(second.watch_mut(), &to_vps, NOW + 1);
    first.merge(&before, &second);

    let records = vec![record("home.example.org", NEW, ""), record("vps.example.org", NEW, "")];
    let following = check(first.watch_mut(), &AddressFacts::publishing(OLD), records);
    assert_eq!(following, ["home.example.org"]);
}
