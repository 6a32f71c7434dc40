//! How often a write-only provider gets the same address. Such providers ban clients that repeat
//! updates.

use super::home::Operation::{Cron, Daemon};
use super::home::{DAY, HOUR, INTERVAL, SimulatedHome, has_warning};
use super::name_servers::{Reaction, ScriptedServer};
use super::network::HomeNetwork::{BothFamilies, OnlyIpv4};
use super::provider::ProviderKind::{NoIp, WriteOnly};
use super::provider::{NAME, OTHER_ADDRESS};
use dynflare_testkit::cloudflare::FakeRecord;

/// How many updates these runs from cron send. Each one follows a pause of so many seconds.
fn count_updates(home: &mut SimulatedHome, pauses: &[u32], arguments: &[&str]) -> usize {
    let earlier = home.provider.writes();
    for pause in pauses {
        home.run_from_cron(*pause, arguments);
    }
    home.provider.writes() - earlier
}

#[dynflare_testkit::test(multi_thread)]
async fn no_option_in_a_crontab_lifts_the_limit_for_repeats() {
    // `--force` has one repeat in an hour, in addition to the automatic one.
    for (option, forced) in [("--force", 1), ("--retry-stopped", 0)] {
        let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
        let [_current, stale] = ScriptedServer::start_name_servers(&home);
        home.add_name();
        home.expect_run(INTERVAL, 0);
        let pauses = [HOUR, 600, 600, 600, 600];

        stale.always(Reaction::OtherAddress);
        let updates = count_updates(&mut home, &pauses, &["update", option]);
        assert!(
            (forced..=forced + 1).contains(&updates),
            "{option}, stale: {updates}\n{}",
            home.log()
        );

        stale.always(Reaction::Forward);
        home.provider.unpublish(&home.lab);
        let updates = count_updates(&mut home, &pauses, &["update", option]);
        assert!(
            (1..=forced + 1).contains(&updates),
            "{option}, missing: {updates}\n{}",
            home.log()
        );
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_lost_record_is_sent_at_once_and_then_at_intervals_that_grow_from_an_hour_to_a_day() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
    home.add_name();
    home.expect_run(INTERVAL, 0);

    // The first repeat gets its time to publish.
    home.provider.unpublish(&home.lab);
    home.expect_run(INTERVAL, 0);
    assert_eq!(home.provider.writes(), 2, "{}", home.log());
    home.expect_run(INTERVAL, 75);
    assert_eq!(home.provider.writes(), 2, "{}", home.log());
    let alarms = home.provider.alarms();

    let by_hour: Vec<usize> = (0..7).map(|_| count_updates(&mut home, &[HOUR], &[])).collect();
    assert!(by_hour[0] == 1 && (2..=3).contains(&by_hour.iter().sum::<usize>()), "{by_hour:?}");
    for _ in 0..4 {
        assert_eq!(count_updates(&mut home, &[DAY], &[]), 1, "{}", home.log());
    }

    // An automatic repeat does not use up the one of `--force`.
    assert_eq!(count_updates(&mut home, &[INTERVAL], &["update", "--force"]), 1, "{}", home.log());
    home.expect_run(60, 75);
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (alarms, 0), "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn one_name_server_does_not_prove_that_an_unclear_update_was_applied() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
    let [_outdated, current] = ScriptedServer::start_name_servers(&home);
    home.add_name();
    let first_address = home.lab.wan();

    // The first server never gets the second address.
    home.reconnect(2);
    home.expect_run(INTERVAL, 0);
    current.always(Reaction::OtherAddress);

    home.provider.go_down();
    home.reconnect(1);
    home.expect_run(INTERVAL, 75);
    home.expect_run(HOUR, 75);

    home.provider.come_back();
    home.expect_run(INTERVAL, 0);
    assert_eq!(home.provider.updates_with(first_address), 2, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_name_that_another_client_overwrites_from_the_start_is_still_sent_again() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
    home.add_name();
    home.provider.delete_records(&home.lab);
    home.provider.add_record(FakeRecord::new("A", NAME, OTHER_ADDRESS));
    home.provider.publish(&home.lab);

    assert_eq!(count_updates(&mut home, &[INTERVAL, INTERVAL], &[]), 1, "{}", home.log());
    home.assert_reports_warn(OTHER_ADDRESS);
    assert_eq!(count_updates(&mut home, &[HOUR], &[]), 1, "{}", home.log());

    home.provider.publish(&home.lab);
    home.expect_run(INTERVAL, 0);
    home.assert_all_reports_are_green(false);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_read_only_state_causes_no_notifications_and_only_repeats_to_replace_an_address() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
    home.add_name();
    home.expect_run(INTERVAL, 0);
    home.state.make_read_only();

    home.provider.delete_records(&home.lab);
    for pause in [INTERVAL, INTERVAL, HOUR] {
        let run = home.run_from_cron(pause, &[]);
        assert_eq!((home.provider.writes(), home.provider.alarms()), (1, 0), "{}", home.log());
        assert!(
            run.code == 75 && run.text().contains("make `state_dir` writable"),
            "{}",
            run.text()
        );
    }

    // The state never learns of the new address, but DNS has it.
    home.reconnect(2);
    for pause in [INTERVAL, INTERVAL, HOUR] {
        home.run_from_cron(pause, &[]);
        home.provider.publish(&home.lab);
        assert_eq!(home.provider.updates_with(home.lab.wan()), 1, "{}", home.log());
    }
    assert!(home.is_reachable());

    // The address in the state returns. A repeat is no success until DNS shows it.
    home.reconnect(1);
    let writes = home.provider.writes();
    home.expect_run(INTERVAL, 75);
    home.expect_run(INTERVAL, 75);
    home.provider.publish(&home.lab);
    home.expect_run(INTERVAL, 0);

    assert_eq!(home.provider.writes(), writes + 2, "{}", home.log());
    assert!(home.is_reachable());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_read_only_state_causes_no_repeat_with_an_unconfirmed_address_of_the_other_family() {
    let Some(mut home) = SimulatedHome::new(BothFamilies, NoIp, Cron) else { return };
    home.add_name();
    home.expect_run(INTERVAL, 0);
    home.state.make_read_only();
    home.provider.publish_other_address(&home.lab);
    assert_eq!(count_updates(&mut home, &[HOUR], &[]), 1, "{}", home.log());

    home.set_record("noip:example.org:A:home");
    let writes = home.provider.writes();
    let run = home.run_from_cron(HOUR, &[]);
    assert_eq!(home.provider.writes(), writes, "{}", home.log());
    assert!(run.text().contains("make `state_dir` writable"), "{}", run.text());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_run_with_a_read_only_state_says_that_it_cannot_wait_after_a_refusal() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, NoIp, Cron) else { return };
    home.add_name();
    home.expect_run(INTERVAL, 0);
    home.state.make_read_only();
    home.provider.revoke_token();
    home.reconnect(2);

    for _ in 0..2 {
        let text = home.expect_run(INTERVAL, 1).text();
        assert!(text.contains("badauth") && text.contains("each run sends a failed"), "{text}");
        assert!(!text.contains("next attempt") && !text.contains("until you fix this"), "{text}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_run_with_a_read_only_state_warns_if_only_one_server_has_the_address() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
    let [_current, stale] = ScriptedServer::start_name_servers(&home);
    home.add_name();
    home.state.make_read_only();
    stale.always(Reaction::OtherAddress);

    home.reconnect(2);
    home.expect_run(INTERVAL, 0);
    home.provider.publish(&home.lab);

    let run = home.run_from_cron(HOUR, &[]);
    assert!(has_warning(&run) && run.text().contains(OTHER_ADDRESS), "{}", run.text());
    assert_eq!(home.provider.updates_with(home.lab.wan()), 1, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_provider_that_keeps_only_ipv4_gets_one_repeat_per_address_and_the_daemon_stays_healthy()
{
    let Some(mut home) = SimulatedHome::new(BothFamilies, WriteOnly, Daemon) else { return };
    home.provider.keep_only_ipv4();
    home.add_name();

    for pause in [INTERVAL, INTERVAL, 2 * HOUR] {
        home.check_after(pause);
    }
    assert_eq!(home.provider.updates_with(home.lab.wan6()), 2, "{}", home.log());
    home.assert_reports_warn("type=A");

    home.reconnect(2);
    for pause in [INTERVAL, INTERVAL, 2 * HOUR] {
        home.check_after(pause);
    }
    assert_eq!(home.provider.updates_with(home.lab.wan6()), 2, "{}", home.log());
    assert_eq!(home.provider.alarms(), 1, "{}", home.log());
    assert!(!home.provider.pings().contains(&false), "{}", home.log());
}
