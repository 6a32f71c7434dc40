//! Single situations in the home of the random days.

use super::reports::{Cause, Line};
use super::script::Hostnames;
use super::{HistoryHome, config, run_day};
use crate::days::accounts::{DUCK_DNS, HOME};
use crate::days::clock::{HOUR, MINUTE, SECOND};
use crate::days::home::config::NameConfig;
use crate::days::home::{HomeReport, MAIN, UNLISTED};
use crate::days::program::Operation;
use crate::days::servers::{DnsBehavior, WebService};
use crate::days::step::Step::{
    Begin, CheckNow, CorrectListed, CorrectUnlisted, End, NewAddresses, PowerCut, Restart, Stop,
    Wait, WaitSeconds,
};
use crate::days::step::Trouble::{
    FullOutage, Ipv6Loss, ProviderOutage, ReadOnlyDomain, RevokedToken,
};
use crate::days::suite::run_scripted;
use dynflare_testkit::cloudflare::FakeRecord;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::SystemTime;

fn in_home(
    operation: Operation,
    hostnames: Hostnames,
    settings: &str,
    test: impl Fn(&mut HistoryHome) + Sync,
) {
    run_scripted(&[operation], |day| run_day(day, config(hostnames, settings), &test));
}

fn in_both_operations(
    hostnames: Hostnames,
    settings: &str,
    test: impl Fn(&mut HistoryHome) + Sync,
) {
    for operation in Operation::ALL {
        in_home(operation, hostnames, settings, &test);
    }
}

impl HistoryHome<'_> {
    /// The alarms and warnings about this hostname since the last call.
    fn take_alarms(&mut self, name: &str) -> Vec<Value> {
        let mut events = std::mem::take(&mut self.referee.notifications);
        events.retain(|event| event["kind"] == "failing" || event["kind"] == "refused");
        events.retain(|event| event["record"]["name"] == name);
        events
    }

    /// The addresses that the alarms since the last call have called unpublished.
    fn take_unpublished(&mut self) -> Vec<Value> {
        let alarms = self.take_alarms(&HOME.to_string()).into_iter();
        let addresses = alarms.map(|alarm| alarm["outdated"]["desired"][0].clone());
        addresses.filter(|address| !address.is_null()).collect()
    }

    /// The lines of the history about problems, without their times.
    fn problems(&mut self) -> Vec<String> {
        let history = self.command(&["history"]);
        let lines = history.lines().map(Line::parse).filter(|line| line.problem().is_some());
        lines.map(|line| line.text.to_owned()).collect()
    }

    /// Lets the clock jump in steps that are too short for a gap.
    fn skip_hours(&mut self, hours: u64) {
        for _ in 0..hours {
            self.now += HOUR - MINUTE;
            self.pass(MINUTE);
        }
    }

    fn modification_times(&self) -> BTreeMap<String, SystemTime> {
        let files = self.installation().state_directory().read_dir().expect("a state directory");
        let time = |file: std::fs::DirEntry| {
            let modified = file.metadata().and_then(|metadata| metadata.modified());
            (file.file_name().to_string_lossy().into_owned(), modified.expect("a time"))
        };
        files.flatten().map(time).collect()
    }
}

/// No server has the port of this STUN source, as if a firewall blocked UDP.
const BLOCKED_UDP: &str = "pool = ['one', 'two', 'three', 'stun:127.0.0.1:3478']";

#[test]
fn a_nightly_reconnect_between_two_checks_only_turns_the_banner_amber() {
    for settings in ["", BLOCKED_UDP] {
        in_home(Operation::Daemon, Hostnames::Ipv4, settings, |home| {
            home.take(&[Wait(10)]);
            assert!(home.page("/").contains("banner is-good"), "{settings}");

            for (seconds, banner) in [(30, "is-good"), (100, "is-warning"), (200, "is-warning")] {
                home.take(&[CheckNow, Begin(FullOutage)]);
                home.pass(seconds * SECOND);
                assert!(home.page("/").contains(&format!("banner {banner}")), "{seconds}");

                home.take(&[End(FullOutage), NewAddresses, Wait(1)]);
                assert!(home.page("/").contains("banner is-good"), "{seconds}");
            }

            assert_eq!(home.problems(), [""; 0]);
            let referee = &home.referee;
            assert!(referee.notifications.iter().all(|event| event["kind"] == "changed"));
            assert!(
                !referee.pings.is_empty()
                    && !referee.pings.iter().any(|ping| ping.contains("fail"))
            );
        });
    }
}

/// Cloudflare's requests from the outage only time out after Duck DNS has been tried again.
#[test]
fn an_outage_stays_one_error_if_one_account_sees_its_end_before_the_other() {
    let mut config = config(Hostnames::DualStack, "");
    config.names.push(NameConfig::new(DUCK_DNS));

    run_scripted(&[Operation::Daemon], |day| {
        run_day(day, config.clone(), |home| {
            home.take(&[Wait(5)]);
            home.reports = &[HomeReport::StatusText];

            for seconds in 9..=16 {
                home.take(&[Begin(FullOutage), CheckNow, WaitSeconds(seconds), End(FullOutage)]);
                home.take(&[Wait(2)]);
            }
            assert_eq!(home.problems(), [""; 0]);
        })
    });
}

/// Requests fall back to IPv4, so a broken IPv6 does not excuse the provider.
#[test]
fn an_outage_of_the_provider_is_not_blamed_on_a_missing_ipv6() {
    in_home(Operation::Cron, Hostnames::DualStack, "", |home| {
        home.take(&[Wait(5), Begin(Ipv6Loss), Wait(20), Begin(ProviderOutage), NewAddresses]);
        home.take(&[Wait(20), End(ProviderOutage), End(Ipv6Loss), Wait(5)]);

        let causes: Vec<_> = home.problems().iter().map(|text| Cause::of(text)).collect();
        assert_eq!(causes, [Cause::LostIpv6, Cause::Provider]);
    });
}

#[test]
fn an_idle_daemon_only_writes_its_hourly_sign_of_life() {
    in_home(Operation::Daemon, Hostnames::DualStack, "", |home| {
        home.take(&[Wait(20)]);
        let mut before = home.modification_times();

        home.take(&[Wait(110)]);
        let mut after = home.modification_times();

        let [first, last] = [&mut before, &mut after].map(|times| times.remove("alive"));
        assert_eq!(after, before);
        let age = last.zip(first).and_then(|(last, first)| last.duration_since(first).ok());
        assert_eq!(age.map(|age| age.as_secs() / 60), Some(120));
    });
}

#[test]
fn a_daemon_that_was_suspended_has_a_gap_and_repeats_no_alarm() {
    in_home(Operation::Daemon, Hostnames::Ipv4, "", |home| {
        home.take(&[Wait(5), Begin(RevokedToken), CheckNow, Wait(70)]);
        assert_eq!(home.take_alarms(&HOME.to_string()).len(), 1);

        home.now += 30 * HOUR;
        home.take(&[Wait(5), PowerCut(5), Wait(5), End(RevokedToken), Wait(1)]);
        assert_eq!(home.take_alarms(&HOME.to_string()), [Value::Null; 0]);

        let history = home.command(&["history"]);
        let lines = history.lines().map(Line::parse);
        let entries = lines.filter(|line| line.is_gap() || line.problem().is_some());
        let causes: Vec<_> = entries.map(|line| line.problem()).collect();
        let token = Some(Cause::Token);
        assert_eq!(causes, [token, None, token, None, token], "{history}");
    });
}

#[test]
fn each_further_address_causes_an_alarm_but_only_one_in_six_hours() {
    in_both_operations(Hostnames::Ipv4, "", |home| {
        home.take(&[Wait(15), Begin(RevokedToken), CheckNow, Wait(6), NewAddresses, Wait(6)]);
        assert_eq!(home.take_unpublished(), ["203.0.113.2"]);

        home.take(&[CorrectListed(HOME), NewAddresses, Wait(6), NewAddresses]);
        home.skip_hours(5);
        assert_eq!(home.take_unpublished(), [""; 0]);
        let status = home.command(&["status", &HOME.to_string()]);
        assert!(status.contains("should have 203.0.113.4, but last had 203.0.113.2"), "{status}");

        home.skip_hours(1);
        assert_eq!(home.take_unpublished(), ["203.0.113.4"]);
        home.skip_hours(7);
        assert_eq!(home.take_unpublished(), [""; 0]);
    });
}

/// These name servers do not show the record, so their answer must not make it outdated.
#[test]
fn a_lagging_or_private_zone_does_not_make_a_failing_record_outdated() {
    for (dns, steps) in [
        (DnsBehavior::Delayed(4 * MINUTE), &[NewAddresses, Wait(5), NewAddresses, CheckNow][..]),
        (DnsBehavior::Parked, &[Wait(10)]),
    ] {
        in_home(Operation::Cron, Hostnames::Ipv4, "", |home| {
            home.servers.dns_behavior = dns;
            home.take(steps);

            home.take(&[Begin(RevokedToken), CheckNow]);
            let status = home.command(&["status", "--json", &HOME.to_string()]);
            let status: Value = serde_json::from_str(&status).expect("JSON");
            assert_eq!(status["records"][0]["impact"]["result"], "right-address", "{dns:?}");
        });
    }
}

#[test]
fn a_failing_record_is_not_looked_up_without_confirm() {
    in_home(Operation::Cron, Hostnames::Ipv4, "confirm = false", |home| {
        home.take(&[Wait(10), Begin(RevokedToken), NewAddresses, Wait(10)]);
        assert_eq!(home.take_unpublished(), ["203.0.113.2"]);
        assert_eq!(home.referee.dns_queries, 0);
    });
}

#[test]
fn doctor_knows_the_last_address_of_a_proxied_site_whose_token_has_expired() {
    in_home(Operation::Cron, Hostnames::Ipv4, "", |home| {
        home.take(&[Wait(10), Begin(RevokedToken), NewAddresses, Wait(5)]);

        for arguments in [&["doctor", "nas.example.org:443"][..], &["doctor"]] {
            let code = home.run_command(arguments);
            let output = home.installation().output() + &home.installation().errors();
            assert_eq!(code, 1, "{output}");
            assert!(
                output.contains("should have 203.0.113.2, but last had 203.0.113.1"),
                "{output}"
            );
        }
    });
}

#[test]
fn a_domain_that_cannot_be_written_has_a_problem_until_the_setting_is_turned_off() {
    in_both_operations(Hostnames::Ipv4, "update_unlisted = true", |home| {
        home.take(&[Wait(5), NewAddresses, Wait(6)]);
        let status = home.command(&["status", UNLISTED]);
        assert!(status.contains("A is not listed; Dynflare has set it to 203.0.113.2"), "{status}");

        home.take(&[Begin(ReadOnlyDomain), NewAddresses, Wait(6)]);
        assert!(!home.command(&["status"]).contains("given up"));
        home.skip_hours(2);
        let status = home.command(&["status"]);
        assert!(status.contains("cannot update the unlisted hostnames of example.com"), "{status}");
        assert!(status.contains("cause: Dynflare has given up"), "{status}");
        assert!(status.contains("hint: correct shop.example.com at Cloudflare"), "{status}");
        assert!(!status.contains("does not update"), "{status}");
        assert!(!home.referee.pings.iter().any(|ping| ping.contains("fail")));

        let config = home.installation().config().replace("unlisted = true", "unlisted = false");
        home.installation().write_config(&config);
        home.take(&[Wait(6)]);
        let end = "hostnames failed for 2 hours, until the setting was turned off";
        assert!(matches!(&home.problems()[..], [only] if only.contains(end)));
    });
}

#[test]
fn a_hostname_that_is_left_behind_again_is_in_the_history_without_a_second_message() {
    in_both_operations(Hostnames::Ipv4, "", |home| {
        home.take(&[Wait(5)]);
        for (alarms, warnings) in [(1, 1), (0, 2)] {
            home.take(&[NewAddresses, Wait(6)]);
            home.skip_hours(2);
            assert!(home.command(&["status"]).contains(UNLISTED));
            if home.has_daemon(MAIN) {
                let page = home.page("/");
                assert!(page.contains("banner is-warning"));
                assert!(page.contains("Not all hostnames have your current IP address"));
                assert!(page.contains("<title>Old IP address"));
            }
            assert_eq!(home.take_alarms(UNLISTED).len(), alarms);
            assert_eq!(home.command(&["history"]).matches("still points to").count(), warnings);

            home.take(&[CorrectUnlisted, CheckNow]);
            assert!(!home.command(&["status"]).contains(UNLISTED));
        }
    });
}

#[test]
fn a_refused_hostname_gets_one_alarm_even_if_ipv6_starts_late() {
    in_both_operations(Hostnames::Mixed, "", |home| {
        let config = home.installation().config().replace("A+AAAA:home", "A+AAAA:vpn");
        let server = home.servers.address_of(WebService::Webhook);
        let phone = format!("[notify.ntfy]\ntopic = 'phone'\nbase_url = 'http://{server}'");
        home.installation().write_config(&format!("{config}\n{phone}"));
        let cloudflare = home.servers.providers.cloudflare();
        cloudflare
            .add_record("example.org", FakeRecord::new("CNAME", "vpn.example.org", "example.net"));

        home.take(&[Begin(Ipv6Loss), Wait(5), End(Ipv6Loss), Wait(6)]);
        let mut messages = home.referee.notifications.clone();
        messages.retain(|one| one["topic"] == "phone" && one.to_string().contains("vpn"));
        assert_eq!(messages.len(), 1, "{messages:?}");
        assert!(!messages[0].to_string().contains("cannot tell"), "{messages:?}");
        assert_eq!(home.take_alarms("vpn.example.org").len(), 2, "programs get each record");

        let status = home.command(&["status"]);
        assert!(
            status.contains("vpn.example.org AAAA") && !status.contains("cannot tell"),
            "{status}"
        );
    });
}

#[test]
fn a_lost_ipv6_address_ends_its_period_after_the_grace_period() {
    in_both_operations(Hostnames::DualStack, "", |home| {
        let losses =
            |home: &HistoryHome| home.installation().history().matches("address-lost").count();

        home.take(&[Wait(5), Begin(Ipv6Loss), Wait(6), End(Ipv6Loss), Wait(6)]);
        assert_eq!(losses(home), 0);

        home.take(&[Begin(Ipv6Loss), Wait(25), Restart, Wait(6)]);
        assert_eq!(losses(home), 1);

        home.take(&[End(Ipv6Loss), Wait(6)]);
        let history = home.command(&["history"]);
        assert_eq!(history.matches("IPv6 address: 2001:db8:1::50").count(), 2, "{history}");
    });
}

#[test]
fn a_listed_alias_adds_no_message_and_no_ping_to_an_outage() {
    in_both_operations(Hostnames::Ipv4, "", |home| {
        let entries = "records = ['cloudflare:example.org:A:www', ";
        home.installation()
            .write_config(&home.installation().config().replace("records = [", entries));
        let alias = FakeRecord::new("CNAME", "www.example.org", &HOME.to_string());
        home.servers.providers.cloudflare().add_record("example.org", alias);

        home.take(&[Wait(6), Begin(ProviderOutage), CheckNow, End(ProviderOutage), Wait(6)]);
        assert!(!home.referee.pings.iter().any(|ping| ping.contains("fail")));

        for trouble in [ProviderOutage, FullOutage] {
            home.take(&[Begin(trouble), CheckNow, Wait(16), End(trouble), Wait(11)]);
            let events = home.referee.notifications.iter();
            let mut names = events.map(|event| &event["record"]["name"]);
            assert!(names.all(|name| name != "www.example.org"), "{trouble:?}");
            assert_eq!(home.take_alarms(&HOME.to_string()).len(), 1, "{trouble:?}");
        }
    });
}

#[test]
fn a_cron_line_for_a_proxied_hostname_and_one_for_a_direct_one_leave_the_state_alone() {
    in_home(Operation::Cron, Hostnames::Ipv4, "", |home| {
        let direct = "cloudflare:example.org:A:home";
        home.add_job(direct);
        let config = home.installation().config().replace(&format!("{direct:?}, "), "");
        home.installation().write_config(&config);

        home.take(&[Wait(20)]);
        let before = home.modification_times()["memory.json"];
        home.take(&[Wait(20)]);
        assert_eq!(home.modification_times()["memory.json"], before);
    });
}

/// Version 0.14.0 has written these files in this home, at its fourth address.
#[test]
fn an_upgrade_during_a_failure_repeats_no_alarm_and_keeps_the_past() {
    in_both_operations(Hostnames::DualStack, "", |home| {
        home.take(&[Wait(1), NewAddresses, Wait(5), NewAddresses, Wait(5), Stop, NewAddresses]);
        let config = home.installation().error_file();
        let config = config.parent().expect("a folder").to_string_lossy();
        let state = include_str!("../../../integration/state/released/failing-0.14.json");
        let history = include_str!("../../../integration/state/released/failing-0.14.jsonl");

        home.installation().write_state(&state.replace("CONFIG", &config));
        let folder = home.installation().state_directory();
        std::fs::write(folder.join("history.jsonl"), history).expect("a writable folder");
        // The saved failure began in the first seconds of minute 106.
        home.now = 126 * MINUTE + 10 * SECOND;

        let past = [Cause::Line, Cause::Provider, Cause::LostIpv6, Cause::Token];
        for (step, words) in [
            (Begin(RevokedToken), "have been failing for 30 minutes"),
            (End(RevokedToken), "failed for 30 minutes"),
        ] {
            home.take(&[step, Wait(10)]);
            let problems = home.problems();
            assert_eq!(problems.iter().map(|text| Cause::of(text)).collect::<Vec<_>>(), past);
            assert!(problems[3].contains(words), "{problems:?}");
            assert_eq!(home.take_alarms(&HOME.to_string()), [Value::Null; 0]);
        }
        if home.has_daemon(MAIN) {
            assert!(home.page("/").contains("4 problems reported"));
        }
    });
}
