//! The machine loses IPv6, so the AAAA record of its name leads nowhere.

use super::home::Operation::{self, Cron, Daemon};
use super::home::{DAY, HOUR, SimulatedHome, has_warning};
use super::network::HomeNetwork::{BothFamilies, OnlyIpv4};
use super::provider::NAME;
use super::provider::ProviderKind::Direct;
use dynflare_testkit::lab::LabHost;

fn lose_ipv6(home: &mut SimulatedHome) {
    home.lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");
    home.check_now();
}

fn regain_ipv6(home: &mut SimulatedHome, number: u8) {
    home.network.reconnect(&home.lab, number);
    home.check_now();
    home.provider.publish(&home.lab);
    home.check();
    assert!(home.is_reachable(), "{}", home.log());
}

#[track_caller]
fn assert_alarms(home: &SimulatedHome, count: usize) {
    home.wait_until("the warning arrives", || home.provider.alarms() >= count);
    assert_eq!(home.provider.alarms(), count, "{:?}", home.provider.alarm_messages());
}

fn each_loss_is_reported_once(operation: Operation) {
    let Some(mut home) = SimulatedHome::new(BothFamilies, Direct, operation) else { return };
    home.add_name();

    // Two minutes are a router's restart.
    lose_ipv6(&mut home);
    home.wait_for_daemon(0);
    home.clock.advance(120);
    home.check_now();
    home.check_now();
    regain_ipv6(&mut home, 2);
    assert_alarms(&home, 0);

    for loss in [1, 2] {
        lose_ipv6(&mut home);
        home.check_after(HOUR);
        home.check();
        assert_alarms(&home, loss);

        // Neither a restart nor another hour repeats the warning.
        if operation == Daemon {
            home.stop_daemon();
            home.start_daemon();
        }
        home.check_after(HOUR);
        assert_alarms(&home, loss);
        regain_ipv6(&mut home, 2 + u8::try_from(loss).expect("a small number"));
    }

    let message = home.provider.alarm_messages()[0].to_string();
    assert!(message.contains("the published IPv6 address is probably outdated"), "{message}");
    assert!(message.contains(&format!("set {NAME} type=A")), "{message}");
    assert!(home.cron_runs.iter().all(|run| run.code == 0), "{}", home.log());
    assert!(!home.provider.pings().contains(&false));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_reports_each_loss_once() {
    each_loss_is_reported_once(Daemon);
}

#[dynflare_testkit::test(multi_thread)]
async fn cron_reports_each_loss_once() {
    each_loss_is_reported_once(Cron);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_machine_that_never_had_ipv6_causes_no_message() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();

    home.expect_run(HOUR, 0);
    home.expect_run(DAY, 0);
    assert_alarms(&home, 0);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_error_of_a_separate_entry_names_the_command_that_makes_ipv6_optional() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.set_records(&["cloudflare:example.org:A:home", "cloudflare:example.org:AAAA:home"]);
    let failed = home.expect_run(0, 75);
    assert!(failed.text().contains(&format!("set {NAME} type=A+AAAA")), "{}", failed.text());

    let set = home.run(&["set", NAME, "type=A+AAAA"]);
    assert_eq!(set.code, 0, "{}", set.text());
    home.provider.publish(&home.lab);
    home.expect_run(HOUR, 0);
}

#[dynflare_testkit::test(multi_thread)]
async fn add_does_not_warn_about_a_record_that_has_never_existed() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();

    let added = home.run(&["add", NAME, "--type", "A"]);
    assert!(added.code == 0 && !has_warning(&added), "{}", added.text());
}

#[dynflare_testkit::test(multi_thread)]
async fn the_host_network_is_only_recommended_to_a_container_with_its_own_network() {
    let Some(mut home) = SimulatedHome::new(BothFamilies, Direct, Cron) else { return };
    home.add_name();
    home.variables.push(("DYNFLARE_IN_CONTAINER", "true"));

    // The host has an address in Docker's network, too, but does not send from it.
    home.lab.ip(LabHost::HOME, "addr add 172.17.0.2/16 dev lan0");
    lose_ipv6(&mut home);
    home.check_after(HOUR);
    home.check();
    let status = home.run(&["status"]).text();
    assert!(status.contains(&format!("set {NAME} type=A")), "{status}");
    assert!(!status.contains("network_mode"), "{status}");

    home.lab.ip(LabHost::ROUTER, "addr add 172.17.0.1/16 dev lan0");
    home.lab.ip(LabHost::HOME, "route replace default via 172.17.0.1");
    home.check();
    let status = home.run(&["status"]).text();
    assert!(status.contains("hint: add `network_mode: host`"), "{status}");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_return_of_the_same_address_is_reported_once() {
    for operation in [Daemon, Cron] {
        let Some(mut home) = SimulatedHome::new(BothFamilies, Direct, operation) else { return };
        home.add_name();
        regain_ipv6(&mut home, 2);
        let writes = home.provider.writes();

        lose_ipv6(&mut home);
        home.check_after(HOUR);
        home.check();
        assert_alarms(&home, 1);

        regain_ipv6(&mut home, 2);
        home.wait_until("the recovery arrives", || home.provider.recoveries() > 0);
        home.check_after(HOUR);
        assert_eq!((home.provider.recoveries(), home.provider.writes()), (1, writes));

        let history = home.run(&["history"]).text();
        assert_eq!(history.matches("updates failed for ").count(), 1, "{history}");
    }
}
