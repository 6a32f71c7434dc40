//! Single situations in such homes.

use super::home::Operation::{Cron, Daemon};
use super::home::{HOUR, SimulatedHome};
use super::network::HomeNetwork;
use super::provider::NAME;
use super::provider::ProviderKind::{Direct, Proxied, WriteOnly};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::lab::LabHost;

#[dynflare_testkit::test(multi_thread)]
async fn detect_and_doctor_name_the_missing_ipv6_route() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::OnlyIpv4, Direct, Cron) else { return };
    home.add_name();

    for (command, expected) in [
        ("detect", "IPv6: none (no IPv6 connection)"),
        ("doctor", "no IPv6 route, so records that need it are skipped"),
        ("doctor", "plain DNS queries are not intercepted"),
    ] {
        let output = home.run(&[command, "-v"]);
        assert!(output.code == 0 && output.text().contains(expected), "{}", output.text());
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn tailscale_is_not_blamed_if_the_router_withdraws_its_prefix() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::Tailscale, Direct, Cron) else { return };
    home.add_name();
    home.check();

    home.lab
        .ip(LabHost::HOME, &format!("addr change {}/64 dev lan0 preferred_lft 0", home.lab.wan6()));
    let update = home.run(&["update"]);
    assert_eq!(update.code, 0, "{}", update.text());
}

#[dynflare_testkit::test(multi_thread)]
async fn an_update_asks_no_name_server_and_another_check_asks_once_for_each_record() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::BothFamilies, Direct, Cron) else {
        return;
    };
    home.add_name();
    home.lab.set_wan([11, 22, 33, 2].into());
    assert_eq!(home.count_queries(SimulatedHome::check), 0);
    assert_eq!(home.provider.records()[0].content, "11.22.33.2");

    let Some(mut home) = SimulatedHome::new(HomeNetwork::BothFamilies, WriteOnly, Daemon) else {
        return;
    };
    home.add_name();
    // On a busy machine, a query can be repeated.
    assert_eq!((0..3).map(|_| home.count_queries(SimulatedHome::check)).min(), Some(2));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_name_is_proxied_as_long_as_one_of_its_records_is() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::BothFamilies, Proxied, Cron) else {
        return;
    };
    home.provider.add_record(FakeRecord::new("AAAA", NAME, &home.lab.wan6().to_string()));
    home.add_name();
    home.check();
    let is_proxied = |home: &SimulatedHome| {
        home.provider.records().iter().map(|record| record.proxied).collect::<Vec<_>>()
    };

    let status = home.run(&["status"]).text();
    assert_eq!(is_proxied(&home), [true, false], "existing records stay as they are");
    assert!(
        status.starts_with("up to date") && status.matches("(proxied)").count() == 2,
        "{status}"
    );

    // A new record follows the user's option, and not the other record.
    home.provider.delete_records(&home.lab);
    home.provider.add_record(FakeRecord::new("A", NAME, &home.lab.wan().to_string()).proxied());
    assert_eq!(home.run(&["set", NAME, "proxied=false", "--yes"]).code, 0);

    let status = home.run(&["status"]).text();
    assert_eq!(is_proxied(&home), [false, false]);
    assert!(!status.contains("prox"), "{status}");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_follows_at_once_what_a_single_run_finds_in_dns() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::OnlyIpv4, Direct, Daemon) else { return };
    home.add_name();
    home.check();
    let rounds = home.wait_for_daemon(0);

    // A single run only looks if the last agreement is an hour old.
    home.state.move_times(-i64::from(HOUR));
    home.provider.unpublish(&home.lab);
    assert_eq!(home.run(&["update"]).code, 75);
    home.wait_for_daemon(rounds + 1);
    assert_eq!(home.run(&["status", "--check"]).code, 1);

    home.provider.publish(&home.lab);
    assert_eq!(home.run(&["update"]).code, 0);
    home.wait_for_daemon(rounds + 2);
    assert_eq!(home.run(&["status", "--check"]).code, 0);
    assert_eq!(home.provider.alarms(), 1);

    // A check after a long pause reads the provider, and still looks at DNS.
    home.provider.unpublish(&home.lab);
    home.check_after(2 * HOUR);
    assert_eq!(home.run(&["status", "--check"]).code, 1);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_port_check_recognizes_the_entry_of_a_router_that_answers_all_queries() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::DnsRedirected, Direct, Cron) else {
        return;
    };
    home.add_name();

    let output = home.run(&["doctor", &format!("{NAME}:443"), "-v"]).text();
    assert!(output.contains("has its own entry for the home network: 192.168.77.50"), "{output}");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_is_unhealthy_at_once_if_it_cannot_restore_a_lost_record() {
    let Some(mut home) = SimulatedHome::new(HomeNetwork::OnlyIpv4, Direct, Daemon) else { return };
    home.add_name();

    home.provider.delete_records(&home.lab);
    home.provider.go_down();
    home.check();
    assert_eq!(home.run(&["status", "--check"]).code, 1, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn add_and_doctor_name_the_ipv6_address_of_a_web_host() {
    for kind in [Direct, WriteOnly] {
        let Some(home) = SimulatedHome::new(HomeNetwork::OnlyIpv4, kind, Cron) else { return };
        home.provider.add_record(FakeRecord::new("A", NAME, "198.51.100.80"));
        home.provider.add_record(FakeRecord::new("AAAA", NAME, "2001:db8::80"));
        home.provider.publish(&home.lab);

        let warning = "also has the AAAA record 2001:db8::80";
        let added = home.run(&["add", NAME, "--yes"]);
        assert!(
            added.code == 0
                && added.text().contains(warning)
                && added.text().contains("198.51.100.80")
                && !added.text().contains("no longer point to 198.51.100.80 and"),
            "{}",
            added.text()
        );

        home.provider.publish(&home.lab);
        let doctor = home.run(&["doctor"]);
        assert!(doctor.code == 5 && doctor.text().contains(warning), "{}", doctor.text());
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn add_warns_about_an_alias_at_a_write_only_provider() {
    let Some(home) = SimulatedHome::new(HomeNetwork::OnlyIpv4, WriteOnly, Cron) else { return };
    home.provider.add_record(FakeRecord::new("CNAME", NAME, "host.example.net"));
    home.provider.publish(&home.lab);

    let preview = home.run(&["add", NAME, "--dry-run"]);
    assert!(preview.text().contains("is an alias for host.example.net"), "{}", preview.text());
}
