//! The note about an AAAA record at Duck DNS that a machine without IPv6 has never written.

use super::pace::FamilyDay;
use super::script::{foreign, ipv4, ipv6};
use super::{DUCK_DNS, DYNDNS2, run_scripted_day};
use crate::days::accounts::Name;
use crate::days::clock::HOUR;
use crate::days::home::STEP;
use crate::days::home::config::HomeConfig;
use crate::days::program::Operation;
use crate::days::servers::DnsBehavior;
use crate::days::step::Step::{Begin, Deletion, Dns, NewAddress, Replacement, Restart};
use crate::days::step::Trouble::Ipv6Loss;
use dynflare_core::address::Family::V6;
use serde_json::{Value, json};

fn run_without_ipv6(name: Name, script: impl Fn(&mut FamilyDay) + Sync) {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[name]), |home| {
        home.take(&[Begin(Ipv6Loss), Replacement(name, foreign(V6))]);
        script(home);
    });
}

/// The kind and the values of each note.
fn notes(home: &mut FamilyDay) -> Value {
    let status = home.status();
    let notes = status["other_addresses"].as_array().into_iter().flatten();
    notes.map(|note| json!([note["kind"], note["values"]])).collect()
}

fn count_aaaa_queries(home: &FamilyDay) -> usize {
    home.referee.queries.iter().filter(|(_, family)| *family == V6).count()
}

#[test]
fn an_outdated_aaaa_record_has_a_note_until_it_is_deleted() {
    run_without_ipv6(DUCK_DNS, |home| {
        home.advance(STEP);
        home.advance(2 * HOUR);
        assert_eq!(notes(home), json!([["skipped", [foreign(V6)]]]));

        home.apply(Deletion(DUCK_DNS, V6));
        match home.day.operation {
            Operation::Daemon => home.apply(Restart),
            Operation::Cron => _ = home.command(&["update", "--force"]),
        }
        home.advance(STEP);
        assert_eq!(notes(home), json!([]));
    });
}

#[test]
fn the_note_ends_when_the_machine_gets_ipv6() {
    run_without_ipv6(DUCK_DNS, |home| {
        home.advance(STEP);
        assert_ne!(notes(home), json!([]));

        home.apply(NewAddress(ipv6(2)));
        home.advance(STEP);
        assert_eq!(notes(home), json!([]));
    });
}

#[test]
fn the_aaaa_record_of_another_machine_stays_and_costs_no_request_in_idle_checks() {
    run_without_ipv6(DUCK_DNS, |home| {
        home.advance(STEP);
        let queries = count_aaaa_queries(home);

        home.advance(2 * HOUR);
        home.advance(2 * HOUR);
        assert_eq!(count_aaaa_queries(home), queries);
        assert_eq!(home.referee.requests.len(), 1);
        home.assert_addresses(DUCK_DNS, &[ipv4(1), foreign(V6)]);
    });
}

#[test]
fn an_update_does_not_ask_name_servers_that_were_silent() {
    run_without_ipv6(DUCK_DNS, |home| {
        home.apply(Dns(DnsBehavior::Silent));
        home.advance(STEP);
        home.advance(2 * HOUR);
        let queries = count_aaaa_queries(home);

        home.apply(NewAddress(ipv4(2)));
        home.advance(STEP);
        assert_eq!(count_aaaa_queries(home), queries);
        home.assert_addresses(DUCK_DNS, &[ipv4(2), foreign(V6)]);
    });
}

#[test]
fn a_provider_whose_update_deletes_the_record_is_not_asked_about_it() {
    run_without_ipv6(DYNDNS2, |home| {
        home.advance(STEP);
        home.assert_addresses(DYNDNS2, &[ipv4(1)]);
        assert_eq!(count_aaaa_queries(home), 0);
    });
}
