//! The binary with its default sources, of which a minority lies.

mod network;

use dynflare_core::address::Family;
use dynflare_core::pacing::random::Random;
use dynflare_source::{BuiltInSource, SOURCES, SharedRiskGroup};
use dynflare_testkit::harness::{wait_for_blocking, wait_until_blocking};
use dynflare_testkit::lab::LabHost;
use network::ScriptedNetwork;
use serde_json::Value;

const ADDRESS: &str = "203.0.113.7";

/// Draws the largest minority, such that the other operators share no risk group.
fn draw_liars(family: Family, random: &mut Random) -> Vec<&'static str> {
    let is_operator = |row: &&BuiltInSource| {
        row.in_default_pool && row.id == row.operator && row.source().supports_family(family)
    };
    let mut operators: Vec<_> = SOURCES.iter().filter(is_operator).collect();
    loop {
        operators.sort_by_cached_key(|_| random.next_u64());
        let (honest, liars) = operators.split_at(7);
        let is_shared = |group| honest.iter().all(|row| row.groups.contains(group));
        if !SharedRiskGroup::ALL.iter().any(is_shared) {
            return liars.iter().map(|row| row.operator).collect();
        }
    }
}

/// Changes the address several times, each time with other liars: without state, with state, and
/// with a daemon. `addresses` returns what the honest services see, and what the record must get.
fn check_changes(family: Family, record: &str, addresses: fn(u8) -> [String; 2]) {
    let Some(home) = ScriptedNetwork::new() else { return };
    home.configure(record, "sentinel = 'off'");
    let rtype = record.split(':').next().expect("a type");
    let contents = || home.world.fake.contents("example.com", "home.example.com", rtype);

    let mut random = Random::new(1);
    let mut change = |number, command: &str| {
        let [seen, expected] = addresses(number);
        let liars = draw_liars(family, &mut random);
        let before = contents();
        home.report(&seen, &liars);

        home.run(&[command]).exits(0);
        let after = wait_for_blocking(contents, |after| *after != before);
        assert_eq!(after, [expected], "change {number}, liars {liars:?}");
    };

    for number in 1..=8 {
        change(number, "update");
        std::fs::remove_dir_all(home.state_dir()).expect("the run has saved its state");
    }
    for number in 9..=17 {
        change(number, "update");
    }

    let _daemon = home.world.lab.spawn(LabHost::HOME, home.patient_command(&["run"]));
    wait_until_blocking("the first check has ended", || !status(&home)["round"].is_null());
    for number in 18..=20 {
        change(number, "kick");
    }
}

fn status(home: &ScriptedNetwork) -> Value {
    let output = home.run(&["status", "--json"]);
    serde_json::from_str::<Value>(&output.stdout).unwrap_or_default()["status"].clone()
}

#[dynflare_testkit::test(multi_thread)]
async fn six_liars_cannot_choose_an_ipv4_address() {
    check_changes(Family::V4, "A:home", |number| {
        [number; 2].map(|host| format!("203.0.113.{host}"))
    });
}

#[dynflare_testkit::test(multi_thread)]
async fn five_liars_cannot_choose_an_ipv6_prefix() {
    check_changes(Family::V6, "AAAA:home?host_id=::1234&prefix_len=56", |number| {
        [format!("2001:db8:{number}::7"), format!("2001:db8:{number}::1234")]
    });
}

#[dynflare_testkit::test(multi_thread)]
async fn only_a_new_address_needs_seven_services_and_only_with_the_default_settings() {
    let Some(home) = ScriptedNetwork::new() else { return };
    for (record, settings, address, expected) in [
        ("A:home", "", "203.0.113.1", 7),
        ("A:home", "", "203.0.113.1", 3),
        ("A:home", "privacy = 'open'", "203.0.113.2", 7),
        ("A:home", "panel = 5", "203.0.113.3", 3),
        ("A:home", "quorum = 3", "203.0.113.4", 3),
        ("A:home", "rule = 'majority'", "203.0.113.5", 3),
        ("A:home", "privacy = 'provider-only'", "203.0.113.6", 1),
        ("AAAA:home?host_id=::1234", "", "2001:db8:1::1", 7),
        ("AAAA:home?host_id=::1234", "", "2001:db8:1::2", 3),
    ] {
        home.configure(record, settings);
        home.report(address, &[]);
        home.run(&["update"]).exits(0);
        assert_eq!(home.asked().len(), expected, "{address} with {settings:?}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_services_on_the_rule_lists_of_proxies_do_not_win() {
    let Some(home) = ScriptedNetwork::new() else { return };
    home.configure("A:home", "");
    let diverted = ["akamai", "amazon", "hetzner", "ident.me", "ipify", "ipinfo", "myip.com"];
    home.report(ADDRESS, &diverted);

    home.run(&["update"]).exits(0);
    assert_eq!(home.world.contents(), [ADDRESS]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_panel_of_13_says_that_its_majority_is_related() {
    let Some(home) = ScriptedNetwork::new() else { return };
    home.configure("A:home", "");
    // Six of the others are in the USA, and three are behind Cloudflare.
    home.report(ADDRESS, &["amazon", "desec", "hetzner", "ident.me", "mullvad", "nsupdate.info"]);

    let refusal = home.run(&["update", "--panel", "13"]).exits(3).stderr;
    let reason = "7 independent services must agree, but some of the 7 in the majority are related";
    assert!(refusal.contains(reason), "{refusal}");
}

/// Version 0.9.0 has written the file, which has no result of a wide vote.
#[dynflare_testkit::test(multi_thread)]
async fn the_state_of_an_earlier_version_causes_one_wide_vote_and_no_write() {
    let Some(home) = ScriptedNetwork::new() else { return };
    home.configure("A:home", "");
    home.report(ADDRESS, &[]);
    home.run(&["update"]).exits(0);
    let state = include_str!("majority/memory-0.9.json");
    std::fs::write(home.state_dir().join("memory.json"), state).expect("the folder exists");
    home.world.fake.clear_log();

    for expected in [7, 3] {
        home.report(ADDRESS, &[]);
        home.run(&["update"]).exits(0).says("").warns("");
        assert_eq!((home.asked().len(), home.world.fake.writes().len()), (expected, 0));
    }
}

/// The sentinel sees another address over UDP. A panel would only confirm the known one.
#[dynflare_testkit::test(multi_thread)]
async fn a_check_that_the_sentinel_has_started_does_not_wait_for_a_panel() {
    let Some(home) = ScriptedNetwork::new() else { return };
    home.configure("A:home", "sentinel = '10s'");
    home.report(ADDRESS, &[]);
    let daemon = home.world.lab.spawn(LabHost::HOME, home.command(&["run"]));
    daemon.logs_blocking(ADDRESS);

    home.report(ADDRESS, &[]);
    wait_until_blocking("the sentinel asks", || !home.asked().is_empty());
    wait_for_blocking(|| status(&home), |status| status["round"]["cause"] == "sentinel");
    assert!(home.asked().len() >= 7, "{:?}", home.asked());
}

#[dynflare_testkit::test(multi_thread)]
async fn provider_only_notices_each_change_between_checks_and_only_asks_cloudflare() {
    let Some(home) = ScriptedNetwork::new() else { return };
    home.configure("A:home", "privacy = 'provider-only'\nsentinel = '10s'");
    let daemon = home.world.lab.spawn(LabHost::HOME, home.command(&["run"]));
    daemon.logs_blocking(&home.world.lab.wan().to_string());

    for address in ["203.0.113.21", "203.0.113.22"] {
        home.world.lab.set_wan(address.parse().expect("an address"));
        wait_for_blocking(|| home.world.contents(), |contents| *contents == [address]);
    }
    assert!(home.asked().iter().all(|operator| *operator == "cloudflare"), "{:?}", home.asked());
}
