//! Differences in DNS that do not prove that a name has stopped working.

use super::home::Operation::Cron;
use super::home::{DAY, HOUR, INTERVAL, SimulatedHome, has_warning};
use super::name_servers::{Reaction, ScriptedServer};
use super::network::HomeNetwork::{BothFamilies, OnlyIpv4};
use super::provider::ProviderKind::{Direct, Failover, NameServer, Proxied};
use super::provider::{NAME, OTHER_ADDRESS};
use dynflare_testkit::cloudflare::FakeRecord;

/// The next run succeeds, and prints a warning if it is new.
#[track_caller]
fn expect_success(home: &mut SimulatedHome, seconds: u32, warns: bool) {
    let run = home.expect_run(seconds, 0);
    assert_eq!(has_warning(&run), warns, "{}\nall runs:\n{}", run.text(), home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn an_internal_zone_is_a_warning_until_the_name_has_confirm_false() {
    let Some(mut home) = SimulatedHome::new(BothFamilies, NameServer, Cron) else { return };
    let [public] = ScriptedServer::start_name_servers(&home);
    public.always(Reaction::NoSuchName);
    home.add_name();

    expect_success(&mut home, HOUR, true);
    home.assert_reports_warn("confirm=false");
    let alarms = home.provider.alarms();
    assert!(alarms > 0, "{}", home.log());

    expect_success(&mut home, 2 * DAY, false);
    assert_eq!(home.provider.alarms(), alarms, "{}", home.log());

    let set = home.run(&["set", NAME, "confirm=false", "--yes"]);
    assert_eq!(set.code, 0, "{}", set.text());
    expect_success(&mut home, INTERVAL, false);
    let status = home.run(&["status"]).text();
    assert!(status.starts_with("up to date") && !status.contains("not confirmed"), "{status}");
    let doctor = home.doctor();
    assert_eq!(doctor.code, 0, "{}", doctor.text());
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (alarms, 0), "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_stale_server_is_reported_once_and_again_only_after_a_good_day() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    let [_current, stale] = ScriptedServer::start_name_servers(&home);
    home.add_name();

    stale.always(Reaction::OtherAddress);
    expect_success(&mut home, INTERVAL, true);
    home.assert_reports_warn(OTHER_ADDRESS);
    expect_success(&mut home, 2 * DAY, false);

    // A good hour is not enough.
    stale.always(Reaction::Forward);
    expect_success(&mut home, HOUR, false);
    stale.always(Reaction::OtherAddress);
    expect_success(&mut home, HOUR, false);
    assert_eq!(home.provider.alarms(), 1, "{}", home.log());

    stale.always(Reaction::Forward);
    for pause in [HOUR, DAY / 2, DAY / 2 + HOUR] {
        expect_success(&mut home, pause, false);
    }
    stale.always(Reaction::OtherAddress);
    expect_success(&mut home, HOUR, true);
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (2, 0), "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn an_error_needs_three_wrong_answers_from_all_servers_and_becomes_a_warning_if_one_is_right()
{
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    let [stale, anycast] = ScriptedServer::start_name_servers(&home);
    home.add_name();

    stale.always(Reaction::OtherAddress);
    anycast.cycle(&[Reaction::OtherAddress, Reaction::OtherAddress, Reaction::Forward]);
    home.expect_run(INTERVAL, 0);

    anycast.always(Reaction::OtherAddress);
    let run = home.expect_run(HOUR, 75);
    assert!(run.text().contains("DNS is wrong for"), "{}", run.text());
    home.assert_no_report_is_green();

    anycast.always(Reaction::Forward);
    home.expect_run(INTERVAL, 0);
    home.assert_reports_warn(OTHER_ADDRESS);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_proxied_name_with_an_address_of_another_company_is_a_warning() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Proxied, Cron) else { return };
    home.add_name();
    expect_success(&mut home, INTERVAL, false);

    // The domain is parked, or the customer has brought its own addresses to Cloudflare.
    home.provider.publish_other_address(&home.lab);
    expect_success(&mut home, HOUR, true);
    home.assert_reports_warn(OTHER_ADDRESS);

    expect_success(&mut home, 2 * DAY, false);
    assert_eq!(home.provider.alarms(), 1, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn dns_cannot_tell_about_the_secondary_of_a_failover() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Failover, Cron) else { return };
    let [public] = ScriptedServer::start_name_servers(&home);
    home.provider.add_record(FakeRecord::new("A", NAME, "11.22.33.1"));
    home.add_name();

    // Even a record that DNS has shown is no error while the primary answers.
    expect_success(&mut home, HOUR, false);
    public.always(Reaction::OtherAddress);
    expect_success(&mut home, HOUR, false);

    home.assert_all_reports_are_green(true);
    assert_eq!(home.provider.alarms(), 0, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn with_an_empty_state_all_commands_warn_of_a_difference_and_none_notifies() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();
    home.provider.publish_other_address(&home.lab);

    // Without the time of the update, a run cannot distinguish these two.
    for pause in [20, 3 * HOUR] {
        home.state.clear();
        expect_success(&mut home, pause, true);

        home.state.clear();
        let plan = home.run(&["plan"]);
        assert!(plan.code == 0 && has_warning(&plan), "{}", plan.text());

        home.state.clear();
        let doctor = home.doctor();
        assert!(doctor.code == 5 && doctor.text().contains(OTHER_ADDRESS), "{}", doctor.text());
    }
    assert_eq!((home.provider.writes(), home.provider.alarms()), (1, 0), "{}", home.log());
}
