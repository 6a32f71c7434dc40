//! The rules that the random weeks do not vary.

use super::stays::{note_finished, note_refused};
use super::{AddressFacts, ConfigFacts, note_check, plan_zone};
use dynflare_config::following::{FollowEffect, FollowObstacle};
use dynflare_config::{ConfigArguments, Environment, SecretsToRead, Settings, load_text};
use dynflare_core::Timestamp;
use dynflare_core::address::{Family, is_placeholder};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::{Record, RecordAttributes, RrSetKey};
use dynflare_core::saved_state::{AddressDoubt, SavedState, UnlistedState};
use dynflare_engine::zone_listing::ZoneListing;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::sync::LazyLock;
use std::time::Duration;

pub(super) const ACCOUNT: &str = "cloudflare";

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);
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

    /// The facts of a check after this address has replaced another one in a record.
    pub(super) fn replacing(old: IpAddr, address: IpAddr, at: Timestamp) -> Self {
        let arrivals = [(address, at)].into();
        Self { arrivals, overwritten: [old].into(), ..Self::publishing(address) }
    }
}

fn zone() -> ZoneQuery {
    ZoneQuery::new(ACCOUNT, &name("example.org"))
}

/// The settings of a job that lists this hostname.
pub(super) fn job(hostname: &str, is_on: bool) -> Settings {
    let text = format!(
        "version = 1\n\
         records = ['cloudflare:{hostname}', 'cloudflare:paused.example.org?paused=true']\n\
         update_unlisted = {is_on}\n\
         owner = 'home'\n\
         allow = ['203.0.113.0/24', '2001:db8::/32']\n\
         providers.cloudflare.token = 'secret-token'\n"
    );
    let file = (Path::new("dynflare.toml"), text.as_str());
    let loaded =
        load_text(&Environment::default(), &ConfigArguments::default(), file, SecretsToRead::None);
    loaded.expect("a valid configuration").0
}

pub(super) static ON: LazyLock<Settings> = LazyLock::new(|| job("example.org", true));
pub(super) static OFF: LazyLock<Settings> = LazyLock::new(|| job("example.org", false));

/// A check of a zone with these records. Returns the hostnames that follow.
fn check(unlisted: &mut UnlistedState, facts: &AddressFacts, records: Vec<Record>) -> Vec<String> {
    let targets = note_check(unlisted, &ON, facts, NOW);
    let listing = ZoneListing::new(ACCOUNT, &zone().name, records);
    let config = ConfigFacts::new(&ON, &SavedState::default());

    let plan = plan_zone(unlisted, &listing, &targets, &config, NOW);
    note_finished(unlisted.following_mut(), &zone(), &plan.sources);
    plan.replacements.iter().map(|one| one.key.name.to_string()).collect()
}

/// Whether a site with this address follows in a check.
fn follows(unlisted: &mut UnlistedState, from: IpAddr, facts: &AddressFacts) -> bool {
    !check(unlisted, facts, vec![record("site.example.org", from, "")]).is_empty()
}

fn started_at(address: IpAddr) -> UnlistedState {
    let mut unlisted = UnlistedState::default();
    assert!(!follows(&mut unlisted, address, &AddressFacts::publishing(address)));
    unlisted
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
        record("phone.example.org", OLD, "Dynflare: other"),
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
        AddressFacts { doubts: [(Family::V4, AddressDoubt::Static)].into(), ..to_new() },
        AddressFacts { with_two_lines: [Family::V4].into(), ..to_new() },
        AddressFacts { of_other_jobs: [OLD].into(), ..to_new() },
        AddressFacts { detected: [OLD, NEW].into(), ..to_new() },
        AddressFacts { published: [].into(), ..to_new() },
    ] {
        assert!(!follows(&mut started_at(OLD), OLD, &facts), "{facts:?}");
    }
}

#[test]
fn the_setting_has_no_effect_while_checks_see_two_connections() {
    let mut unlisted = started_at(OLD);
    let doubts = [(Family::V4, AddressDoubt::OneOfSeveral)].into();
    note_check(&mut unlisted, &ON, &AddressFacts { doubts, ..AddressFacts::publishing(OLD) }, NOW);
    let blocked = FollowEffect::Blocked(FollowObstacle::Address(AddressDoubt::OneOfSeveral));
    assert_eq!(FollowEffect::of_saved_jobs(None, &unlisted), blocked);

    note_check(&mut unlisted, &ON, &AddressFacts::publishing(OLD), NOW);
    assert_eq!(FollowEffect::of_saved_jobs(None, &unlisted), FollowEffect::Active);
}

#[test]
fn a_static_address_neither_takes_hostnames_nor_holds_them_back() {
    let fixed = AddressFacts {
        doubts: [(Family::V4, AddressDoubt::Static)].into(),
        ..AddressFacts::publishing(THIRD)
    };
    let mut unlisted = started_at(OLD);

    assert!(!follows(&mut unlisted, OLD, &fixed));
    assert!(!follows(&mut unlisted, THIRD, &AddressFacts::publishing(OLD)));
    assert!(follows(&mut unlisted, OLD, &AddressFacts::publishing(NEW)));
}

#[test]
fn the_first_address_needs_a_list_if_the_first_check_has_replaced_a_value() {
    for (replaced_at, is_following) in [
        (NOW.minus(Duration::from_mins(10)), false),
        (NOW, false),
        (NOW.plus(Duration::from_mins(10)), true),
    ] {
        let mut unlisted = started_at(OLD);
        follows(&mut unlisted, OLD, &AddressFacts::replacing(THIRD, OLD, replaced_at));

        assert_eq!(follows(&mut unlisted, OLD, &AddressFacts::publishing(NEW)), is_following);
    }
}

#[test]
fn the_first_hold_ends_after_a_day_unless_the_replaced_address_returns() {
    const DAY: u64 = 24 * 60 * 60;

    // Whether the address is the first one, when a check last finds it, and the next address.
    for (is_first, last_seen, next, is_following) in [
        (true, DAY, THIRD, true),
        (true, DAY - 1, THIRD, false),
        (true, DAY, OLD, false),
        (false, DAY, THIRD, false),
    ] {
        let mut unlisted = if is_first { UnlistedState::default() } else { started_at(OLD) };
        follows(&mut unlisted, NEW, &AddressFacts::replacing(OLD, NEW, NOW));
        note_check(
            &mut unlisted,
            &ON,
            &AddressFacts::publishing(NEW),
            NOW.plus(Duration::from_secs(last_seen)),
        );

        note_check(
            &mut unlisted,
            &ON,
            &AddressFacts::publishing(next),
            NOW.plus(Duration::from_hours(2 * 24)),
        );
        let result = unlisted.lets_follow(NEW, &zone(), &name("site.example.org"));
        assert_eq!(result, is_following, "{is_first}, {last_seen}, {next}");
    }
}

#[test]
fn a_replaced_address_in_the_current_network_is_no_sign_of_a_return() {
    let [old_ipv6, ipv6] = ["2001:db8::1", "2001:db8::2"].map(|text| text.parse().expect("IPv6"));
    let only_ipv4 = AddressFacts {
        of_other_jobs: [ipv6].into(),
        overwritten: [OLD, old_ipv6].into(),
        ..AddressFacts::replacing(OLD, NEW, NOW)
    };

    let mut unlisted = started_at(ipv6);
    follows(&mut unlisted, NEW, &only_ipv4);
    for address in [ipv6, NEW] {
        note_check(
            &mut unlisted,
            &ON,
            &AddressFacts::publishing(address),
            NOW.plus(Duration::from_hours(24)),
        );
    }
    assert!(unlisted.lets_follow(NEW, &zone(), &name("site.example.org")));
}

#[test]
fn placeholders_are_the_usual_addresses_and_those_that_no_home_has() {
    let is_one =
        |text: &str| is_placeholder(text.parse().expect("an address"), &ON.general.allow.value);
    for text in ["1.1.1.1", "8.8.8.8", "192.0.2.1", "198.51.100.4", "0.0.0.0", "10.0.0.1", "100::"]
    {
        assert!(is_one(text), "{text}");
    }
    for text in ["1.1.1.2", "93.184.215.14", "203.0.113.1", "2001:db8::1"] {
        assert!(!is_one(text), "{text}");
    }
}

#[test]
fn after_replacing_its_own_address_the_lists_of_both_families_apply() {
    let [ipv6, next_ipv6] =
        ["2001:db8:1::1", "2001:db8:2::1"].map(|text| text.parse().expect("IPv6"));
    let sites = || vec![record("a.example.org", NEW, ""), record("aaaa.example.org", ipv6, "")];
    let both = |addresses: [IpAddr; 2]| AddressFacts {
        detected: addresses.into(),
        published: addresses.into(),
        ..AddressFacts::default()
    };

    for next in [THIRD, OLD] {
        let mut unlisted = UnlistedState::default();
        note_check(&mut unlisted, &OFF, &AddressFacts::publishing(OLD), NOW);

        // The first check with the setting replaces the A record, and creates the AAAA record.
        let arrivals = [(NEW, NOW), (ipv6, NOW)].into();
        let first = AddressFacts { arrivals, overwritten: [OLD].into(), ..both([NEW, ipv6]) };
        assert_eq!(check(&mut unlisted, &first, sites()).len(), 0);

        assert_eq!(check(&mut unlisted, &both([next, next_ipv6]), sites()).len(), 0, "{next}");
    }
}

#[test]
fn a_zone_that_was_not_listed_does_not_follow_from_that_address() {
    for is_refused in [false, true] {
        let mut unlisted = started_at(OLD);
        note_check(&mut unlisted, &ON, &AddressFacts::publishing(NEW), NOW);
        if is_refused {
            note_refused(unlisted.following_mut(), &zone(), NEW);
        }

        let records = vec![record("home.example.org", OLD, ""), record("vps.example.org", NEW, "")];
        let following = check(&mut unlisted, &AddressFacts::publishing(THIRD), records);
        assert_eq!(following, if is_refused { vec![] } else { vec!["home.example.org"] });
    }
}

#[test]
fn only_the_job_with_the_setting_turns_it_off() {
    for (hostname, is_following) in [("example.net", true), ("example.org", false)] {
        let mut unlisted = started_at(OLD);
        note_check(&mut unlisted, &job(hostname, false), &AddressFacts::publishing(NEW), NOW);

        assert_eq!(
            follows(&mut unlisted, OLD, &AddressFacts::publishing(NEW)),
            is_following,
            "{hostname}"
        );
    }
}

#[test]
fn a_job_that_notices_the_same_change_keeps_the_list_of_the_other_one() {
    let mut before = SavedState::default();
    *before.unlisted_mut() = started_at(OLD);
    let [mut first, mut second] = [before.clone(), before.clone()];

    let to_vps = AddressFacts::publishing(NEW);
    check(first.unlisted_mut(), &to_vps, vec![record("vps.example.org", NEW, "")]);
    note_check(second.unlisted_mut(), &ON, &to_vps, NOW.plus(Duration::from_secs(1)));
    first.merge(&before, &second);

    let records = vec![record("home.example.org", NEW, ""), record("vps.example.org", NEW, "")];
    let following = check(first.unlisted_mut(), &AddressFacts::publishing(OLD), records);
    assert_eq!(following, ["home.example.org"]);
}
