//! Scripted days at Cloudflare, which also count the messages that the phone gets.

use super::pace::MessageHome;
use super::statements::{Statement, Verdict, is_alarm};
use crate::days::accounts::Account::Cloudflare;
use crate::days::accounts::{HOME, NAS};
use crate::days::clock::{HOUR, MINUTE, SECOND};
use crate::days::faults::FaultKind;
use crate::days::home::FURTHER_ADDRESS;
use crate::days::program::Operation;
use crate::days::step::Step::{
    self, Break, Correction, Fault, Forwarding, Lock, NextAddress, OldAddress, Parking, Reconnect,
    Repair, Restart,
};
use crate::days::suite::run_scripted;
use crate::days::timeline::Promise;
use dynflare_core::address::Family::{V4, V6};
use serde_json::json;
use std::fs;
use std::path::Path;

const DEAD_TOKEN: Step = Fault(Cloudflare, FaultKind::Refusal);
const NEW_ADDRESSES: [Step; 2] = [NextAddress(V4), NextAddress(V6)];

/// Runs a day with the daemon and from cron. It must keep the promises that `is_judged` selects.
fn run_day(is_judged: fn(Promise) -> bool, script: impl Fn(&mut MessageHome) + Sync) {
    run_scripted(&Operation::ALL, |day| {
        let mut outcome = super::run_day(day, &[NAS], &script);
        outcome.breaches.retain(|(promise, _)| is_judged(*promise));
        outcome
    });
}

/// The same, after a first check that succeeds, and with all promises.
fn run_judged_day(script: impl Fn(&mut MessageHome) + Sync) {
    run_day(
        |_| true,
        |home| {
            home.live_through(&[], 5 * MINUTE);
            home.take_messages();
            script(home);
        },
    );
}

/// Checks the messages since the last call.
fn assert_messages(home: &mut MessageHome, expected: &[&str]) {
    let word = |message: &String| {
        let verdict = Statement::all_in(message).first().map(|statement| statement.verdict);
        match verdict.filter(|_| is_alarm(message)) {
            Some(Verdict::Same) => "harmless",
            Some(Verdict::Unpublished) => "unpublished",
            Some(Verdict::Unknown) => "unknown",
            None if message.contains("pdates work again") => "all-clear",
            None => "other",
        }
    };

    let messages = home.take_messages();
    assert_eq!(messages.iter().map(word).collect::<Vec<_>>(), expected, "{messages:#?}");
}

#[test]
fn a_week_with_a_dead_token_and_nightly_reconnects_gives_one_alarm_a_night_and_one_all_clear() {
    run_judged_day(|home| {
        home.live_through(&[DEAD_TOKEN], 24 * HOUR);
        home.live_through(&[Restart], 5 * MINUTE);
        assert_messages(home, &["harmless"]);

        for night in 1..=7 {
            home.live_through(&[Break(V4), Break(V6)], 5 * MINUTE);
            home.apply(Reconnect(V4));
            home.apply(Reconnect(V6));
            if night > 4 {
                home.apply(Restart);
            }
            home.live_through(&NEW_ADDRESSES, 24 * HOUR);
            assert_messages(home, &["unpublished"]);
        }

        home.live_through(&[Repair(Cloudflare)], 10 * MINUTE);
        assert_messages(home, &["all-clear"]);
    });
}

#[test]
fn new_addresses_that_arrive_shortly_after_each_other_share_an_alarm() {
    run_judged_day(|home| {
        home.live_through(&[DEAD_TOKEN], 3 * HOUR);
        assert_messages(home, &["harmless"]);

        home.apply(NextAddress(V4));
        home.wait(20 * SECOND);
        home.live_through(&[NextAddress(V6)], 10 * MINUTE);
        assert_messages(home, &["unpublished"]);
    });
}

#[test]
fn a_brief_failover_does_not_use_up_the_alarm_about_a_later_address() {
    run_judged_day(|home| {
        home.live_through(&[DEAD_TOKEN], 3 * HOUR);
        home.live_through(&[NextAddress(V4)], 5 * MINUTE);
        home.live_through(&[OldAddress(V4)], 48 * HOUR);
        assert_messages(home, &["harmless", "unpublished"]);

        // The first of these is the address of the failover.
        home.live_through(&[NextAddress(V4), NextAddress(V4)], 10 * MINUTE);
        assert_messages(home, &["unpublished"]);
    });
}

#[test]
fn the_return_of_the_old_address_does_not_claim_that_updates_work() {
    run_judged_day(|home| {
        home.live_through(&[Lock(HOME), NextAddress(V4)], 10 * MINUTE);
        home.take_messages();

        home.live_through(&[OldAddress(V4)], 10 * MINUTE);
        let messages = home.take_messages().join("\n");
        let title = "No update is needed now for the IPv4 address of home.example.org";
        assert!(messages.contains(title) && !messages.contains("work again"), "{messages}");
    });
}

#[test]
fn a_new_token_after_a_correction_in_the_dashboard_is_a_recovery() {
    run_judged_day(|home| {
        home.live_through(&[DEAD_TOKEN, NextAddress(V4), NextAddress(V6)], 20 * MINUTE);
        home.live_through(&[Correction(Cloudflare)], 20 * MINUTE);
        home.take_messages();

        home.live_through(&[Repair(Cloudflare)], 10 * MINUTE);
        let messages = home.take_messages().join("\n");
        assert!(messages.contains("work again") && !messages.contains("may fail"), "{messages}");
    });
}

#[test]
fn a_reverted_edit_in_the_dashboard_is_called_that() {
    run_day(
        |promise| promise == Promise::DayCanBeJudged,
        |home| {
            home.live_through(&[], 5 * MINUTE);
            home.take_messages();

            home.live_through(&[Parking(HOME)], 20 * MINUTE);
            let messages = home.take_messages();
            let [message] = &messages[..] else { panic!("{messages:#?}") };
            assert!(message.starts_with("Put your IP address back for home."), "{message}");
        },
    );
}

#[test]
fn a_deleted_zone_is_not_called_harmless() {
    run_judged_day(|home| {
        home.live_through(&[Fault(Cloudflare, FaultKind::DeletedZone)], 3 * HOUR);
        home.live_through(&[], 10 * MINUTE);
        assert_messages(home, &["unknown"]);
    });
}

#[test]
fn a_new_address_causes_an_alarm_although_an_earlier_one_was_about_an_overwritten_record() {
    run_judged_day(|home| {
        home.live_through(&[DEAD_TOKEN, Parking(HOME)], 20 * MINUTE);
        home.live_through(&[Correction(Cloudflare)], 20 * MINUTE);
        home.take_messages();

        home.live_through(&[NextAddress(V4)], 15 * MINUTE);
        let messages = home.take_messages();
        let [alarm] = &messages[..] else { panic!("{messages:#?}") };
        let start = "Cannot publish your IPv4 address for 2 hostnames: 2 hostnames should have \
                     203.0.113.2, but last had 203.0.113.1";
        assert!(alarm.starts_with(start), "{alarm}");
    });
}

/// The referee would expect a sentence about the failing record itself.
#[test]
fn broken_ipv6_without_an_aaaa_record_casts_no_doubt_on_the_hostname() {
    run_day(
        |promise| promise != Promise::StatementsAreTrue,
        |home| {
            home.live_through(&[Break(V6)], 20 * MINUTE);
            let text = home.command(&["status"]);
            let statements = Statement::all_in(&text);
            let verdicts: Vec<Verdict> = statements.iter().map(|one| one.verdict).collect();
            assert_eq!(verdicts, [Verdict::Same], "{text}");
        },
    );
}

#[test]
fn a_further_address_gets_a_lasting_note_and_no_message() {
    run_judged_day(|home| {
        home.live_through(&[Forwarding(HOME)], 3 * HOUR);
        for events in [&[][..], &[Restart], &[]] {
            home.live_through(events, 2 * HOUR);
            let notes = &home.status()["other_addresses"];
            assert_eq!(notes[0]["values"], json!([FURTHER_ADDRESS]), "{notes}");
        }
        assert_messages(home, &[]);
    });
}

/// Continues with the state that an earlier version has saved in this home, after it has sent its
/// alarm about a dead token. The referee has not seen that part of the day, and cannot judge.
fn run_after_upgrade(sample: &str, script: impl Fn(&mut MessageHome) + Sync) {
    run_day(
        |promise| promise == Promise::DayCanBeJudged,
        |home| {
            let operation = format!("{:?}", home.day.operation).to_lowercase();
            let file = format!("tests/system/days/messages/samples/{sample}.{operation}.json");
            let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
            home.installation().write_state(&fs::read_to_string(file).expect("a sample"));

            home.now += 3 * HOUR;
            home.apply(DEAD_TOKEN);
            script(home);

            home.live_through(&[Repair(Cloudflare)], 10 * MINUTE);
            assert_messages(home, &["all-clear"]);
        },
    );
}

/// Version 0.12.0 has saved the first sample, and version 0.15.0 the second one.
#[test]
fn an_upgrade_repeats_no_alarm_about_an_unpublished_address() {
    for sample in ["new-address", "open-problem"] {
        run_after_upgrade(sample, |home| {
            home.live_through(&NEW_ADDRESSES, 20 * MINUTE);
            home.live_through(&[Restart], 20 * MINUTE);
            assert_messages(home, &[]);

            home.live_through(&[NextAddress(V4)], 20 * MINUTE);
            assert_messages(home, &["unpublished"]);
        });
    }
}

/// Version 0.12.0 has saved the sample.
#[test]
fn after_an_upgrade_a_harmless_failure_only_causes_an_alarm_when_the_address_changes() {
    run_after_upgrade("same-address", |home| {
        home.live_through(&[], 20 * MINUTE);
        assert_messages(home, &[]);

        home.live_through(&NEW_ADDRESSES, 15 * MINUTE);
        assert_messages(home, &["unpublished"]);
    });
}
