//! What a service such as Healthchecks learns when the provider, DNS or the sources fail.

use super::home::Operation::{Cron, Daemon};
use super::home::{HOUR, INTERVAL, SimulatedHome};
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::API_V4;
use super::provider::ProviderKind::{Direct, Namecheap};
use dynflare_testkit::lab::{LabBind, LabHost, PacketAction};

/// Makes a check, and returns whether its ping has reported a success.
#[track_caller]
fn ping_after(home: &mut SimulatedHome, seconds: u32) -> bool {
    let earlier = home.provider.pings().len();
    home.check_after(seconds);

    home.wait_until("a ping arrives", || home.provider.pings().len() > earlier);
    home.provider.pings()[earlier]
}

/// The same for a run from cron that must fail.
#[track_caller]
fn ping_of_failed_run(home: &mut SimulatedHome) -> bool {
    let is_success = ping_after(home, INTERVAL);
    assert_ne!(home.cron_runs.last().expect("a run").code, 0, "{}", home.log());
    is_success
}

fn recover(home: &mut SimulatedHome) {
    home.provider.come_back();
    assert!(ping_after(home, INTERVAL), "{}", home.log());
    home.provider.publish(&home.lab);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_pings_of_the_daemon_follow_its_health_check() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Daemon) else { return };
    home.add_name();
    // The daemon must not try again before the test moves its clocks.
    home.clock.slow_down();

    // Only the hourly read fails. The checks before it rely on DNS.
    home.check_after(HOUR - 2 * INTERVAL);
    home.provider.go_down();
    let has_failed_read = (0..4).any(|_| {
        assert!(ping_after(&mut home, INTERVAL), "{}", home.log());
        home.provider.failed_requests() > 0
    });
    assert!(has_failed_read, "{}", home.log());
    assert_eq!(home.run(&["status", "--check"]).code, 0, "{}", home.log());
    recover(&mut home);

    // A new address may take five minutes.
    home.provider.go_down();
    home.reconnect(2);
    for (pause, is_healthy) in [(INTERVAL, true), (HOUR, false)] {
        assert_eq!(ping_after(&mut home, pause), is_healthy, "{}", home.log());
        assert_eq!(home.run(&["status", "--check"]).code == 0, is_healthy, "{}", home.log());
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_failed_run_pings_success_only_for_a_quiet_temporary_fault_that_delays_no_address() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();

    home.provider.go_down();
    assert!(ping_of_failed_run(&mut home), "one failed read: {}", home.log());
    for _ in 0..3 {
        let is_success = ping_of_failed_run(&mut home);
        assert_eq!(is_success, home.provider.alarms() == 0, "{}", home.log());
    }
    assert_eq!(home.provider.alarms(), 1, "{}", home.log());
    recover(&mut home);

    home.provider.go_down();
    home.reconnect(2);
    assert!(!ping_of_failed_run(&mut home), "a new address: {}", home.log());
    recover(&mut home);

    home.provider.go_down();
    home.state.clear();
    assert!(!ping_of_failed_run(&mut home), "an empty state: {}", home.log());
    recover(&mut home);

    let to_sources =
        format!("ip saddr {} ip daddr != {{ {API_V4}, {} }}", home.lab.wan(), LabBind::RESOLVER);
    home.lab.block(LabHost::INTERNET, &to_sources, PacketAction::Reject);
    assert!(!ping_of_failed_run(&mut home), "no address: {}", home.log());
    home.lab.unblock(LabHost::INTERNET);
    home.provider.go_down();
    assert!(!ping_of_failed_run(&mut home), "no recovery in between: {}", home.log());
    recover(&mut home);

    home.provider.revoke_token();
    assert!(!ping_of_failed_run(&mut home), "a lasting fault: {}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_failed_run_with_a_read_only_state_pings_the_failure() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();

    // Such runs cannot count their failures.
    home.state.make_read_only();
    home.provider.go_down();
    assert!(!ping_of_failed_run(&mut home), "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn only_a_new_address_gets_the_hour_that_namecheap_needs_to_publish() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Namecheap, Cron) else { return };
    home.add_name();
    home.expect_run(INTERVAL, 0);

    home.reconnect(2);
    assert!(ping_after(&mut home, INTERVAL) && ping_after(&mut home, HOUR), "{}", home.log());
    home.provider.publish(&home.lab);
    home.expect_run(INTERVAL, 0);

    home.provider.unpublish(&home.lab);
    home.expect_run(INTERVAL, 0);
    assert_eq!(home.provider.updates_with(home.lab.wan()), 2, "{}", home.log());
    assert!(!ping_of_failed_run(&mut home), "{}", home.log());
}
