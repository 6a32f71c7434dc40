//! Set-ups in which the other family of a name must stay as it is, or must not get in the way.

use super::pace::FamilyDay;
use super::script::{foreign, ipv4, ipv6};
use super::{DUCK_DNS, DYNDNS2, INWX, NO_IP, run_scripted_day};
use crate::days::accounts::Name;
use crate::days::clock::{HOUR, MINUTE};
use crate::days::faults::{FaultKind, RefusedAddresses};
use crate::days::home::config::FamilyUsage::{Active, Paused, Removed};
use crate::days::home::config::HomeConfig;
use crate::days::home::{CHECK_TIME, STEP};
use crate::days::program::Operation;
use crate::days::servers::DnsBehavior;
use crate::days::step::Step::{Begin, Dns, Edit, NameFault, NewAddress, Replacement, Set};
use crate::days::step::Trouble::Ipv6Loss;
use dynflare_core::address::Family::{V4, V6};
use std::net::IpAddr;

#[test]
fn a_cron_line_for_each_family_keeps_the_other_one() {
    run_a_line_for_each_family(DnsBehavior::Current);
}

#[test]
fn a_cron_line_for_each_family_keeps_the_other_one_if_dns_is_slow() {
    run_a_line_for_each_family(DnsBehavior::Delayed(20 * MINUTE));
}

fn run_a_line_for_each_family(dns: DnsBehavior) {
    let config = HomeConfig { has_line_per_family: true, ..HomeConfig::new(&[DYNDNS2]) };
    run_scripted_day(&[Operation::Cron], &config, |day| {
        day.apply(Dns(dns));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(1), ipv6(1)]);

        day.advance(3 * STEP);
        day.advance(2 * HOUR);
        day.apply(NewAddress(ipv4(2)));
        day.apply(NewAddress(ipv6(2)));
        for _ in 0..3 {
            day.advance(STEP);
            day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(2)]);
        }
    });
}

#[test]
fn an_a_record_that_was_removed_from_the_file_keeps_its_address_at_inwx() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[INWX]), |day| {
        day.advance(STEP);
        day.apply(Edit(INWX, V4, Removed));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(1), ipv6(2)]);
    });
}

/// The address of a relay. Unlike [`foreign`], it counts as public.
const RELAY: IpAddr = ipv4(99);

#[test]
fn the_a_record_of_a_relay_keeps_its_address_at_inwx() {
    let mut config = HomeConfig::new(&[INWX]);
    config.names[0].ipv4 = Removed;
    run_scripted_day(&Operation::ALL, &config, |day| {
        day.apply(Replacement(INWX, RELAY));
        day.advance(STEP);
        day.assert_addresses(INWX, &[RELAY, ipv6(1)]);

        day.advance(2 * HOUR);
        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[RELAY, ipv6(2)]);
    });
}

#[test]
fn the_aaaa_record_of_another_device_keeps_its_address_at_inwx() {
    let mut config = HomeConfig::new(&[INWX]);
    config.names[0].ipv6 = Removed;
    run_scripted_day(&Operation::ALL, &config, |day| {
        day.apply(Replacement(INWX, foreign(V6)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(1), foreign(V6)]);

        day.advance(2 * HOUR);
        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(2), foreign(V6)]);
    });
}

#[test]
fn a_relay_that_has_replaced_the_saved_a_record_keeps_its_address_at_inwx() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[INWX]), |day| {
        day.advance(STEP);
        day.apply(Edit(INWX, V4, Removed));
        day.advance(STEP);
        day.apply(Replacement(INWX, RELAY));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[RELAY, ipv6(2)]);
    });
}

#[test]
fn the_aaaa_record_stays_if_ipv6_comes_later_than_ipv4() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);

        day.apply(Begin(Ipv6Loss));
        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(1)]);

        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(2)]);
        assert_eq!(day.referee.requests.len(), 3);
    });
}

#[test]
fn a_paused_aaaa_record_stays_without_confirm() {
    let config = HomeConfig { confirm: false, ..HomeConfig::new(&[DYNDNS2]) };
    run_scripted_day(&Operation::ALL, &config, |day| {
        keep_paused_record(day, DnsBehavior::Current);
        assert_eq!(day.referee.queries, []);
    });
}

#[test]
fn a_paused_aaaa_record_stays_in_a_private_zone() {
    let config = HomeConfig::new(&[DYNDNS2]);
    run_scripted_day(&Operation::ALL, &config, |day| keep_paused_record(day, DnsBehavior::Empty));
}

#[test]
fn a_paused_aaaa_record_stays_if_port_53_is_blocked() {
    let config = HomeConfig::new(&[DYNDNS2]);
    run_scripted_day(&Operation::ALL, &config, |day| keep_paused_record(day, DnsBehavior::Silent));
}

#[test]
fn a_paused_aaaa_record_stays_if_the_domain_is_parked() {
    let config = HomeConfig::new(&[DYNDNS2]);
    run_scripted_day(&Operation::ALL, &config, |day| keep_paused_record(day, DnsBehavior::Parked));
}

fn keep_paused_record(day: &mut FamilyDay, dns: DnsBehavior) {
    day.apply(Dns(dns));
    day.advance(STEP);
    day.apply(Edit(DYNDNS2, V6, Paused));
    day.advance(2 * HOUR);

    day.apply(NewAddress(ipv4(2)));
    day.apply(NewAddress(ipv6(2)));
    day.advance(STEP);
    day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(1)]);
}

#[test]
fn the_aaaa_record_of_another_client_is_not_sent_to_a_server_that_refuses_two_addresses() {
    let mut config = HomeConfig::new(&[NO_IP]);
    config.names[0].ipv6 = Removed;
    run_scripted_day(&Operation::ALL, &config, |day| {
        refuse(day, &[NO_IP], RefusedAddresses::Two);
        day.apply(Replacement(NO_IP, foreign(V6)));
        day.advance(STEP);
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(NO_IP, &[ipv4(2), foreign(V6)]);
        assert_eq!(day.referee.requests.len(), 2);
    });
}

#[test]
fn the_next_update_after_set_type_a_deletes_the_aaaa_record() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Set(DYNDNS2, V6, Removed));

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2)]);
    });
}

#[test]
fn ipv4_follows_at_a_server_that_refuses_ipv6_from_the_start() {
    let names = [DUCK_DNS, NO_IP, DYNDNS2];
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&names), |day| {
        refuse(day, &names, RefusedAddresses::Ipv6);
        day.apply(Begin(Ipv6Loss));
        day.advance(STEP);
        day.apply(NewAddress(ipv6(1)));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.advance(HOUR);
        for name in names {
            day.assert_addresses(name, &[ipv4(2)]);
        }
        // The success of the A record is no reason to try a record that has never worked.
        assert_eq!(count_requests(day, DYNDNS2), 3);
    });
}

#[test]
fn ipv4_follows_at_a_server_that_begins_to_refuse_ipv6() {
    let names = [DUCK_DNS, DYNDNS2];
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&names), |day| {
        day.advance(STEP);
        refuse(day, &names, RefusedAddresses::Ipv6);
        day.apply(NewAddress(ipv6(2)));
        day.advance(2 * HOUR);

        // At this server, each request needs both families until the user gives up IPv6.
        day.apply(Set(DYNDNS2, V6, Removed));
        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DUCK_DNS, &[ipv4(2), ipv6(1)]);
        day.assert_addresses(DYNDNS2, &[ipv4(2)]);
    });
}

#[test]
fn ipv4_follows_at_a_server_that_only_refuses_the_new_ipv6_address() {
    let names = [DUCK_DNS, NO_IP, DYNDNS2];
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&names), |day| {
        day.advance(STEP);
        refuse(day, &names, RefusedAddresses::Only(ipv6(2)));
        day.apply(NewAddress(ipv6(2)));
        day.advance(2 * HOUR);

        for number in [2, 3] {
            day.apply(NewAddress(ipv4(number)));
            day.advance(STEP);
            for name in names {
                day.assert_addresses(name, &[ipv4(number), ipv6(1)]);
            }
        }
    });
}

fn count_requests(day: &FamilyDay, name: Name) -> usize {
    day.referee.requests.iter().filter(|request| request.names.contains(&name)).count()
}

fn refuse(day: &mut FamilyDay, names: &[Name], refused: RefusedAddresses) {
    for name in names {
        day.apply(NameFault(*name, FaultKind::BadAddress(refused, "nohost"), 24 * HOUR));
    }
}

#[test]
fn a_family_that_stays_at_duck_dns_after_set_has_a_note_until_it_is_kept_or_returns() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DUCK_DNS]), |day| {
        let noted = |day: &mut FamilyDay| day.status()["other_addresses"][0]["values"][0].clone();
        day.advance(STEP);

        for ending in [
            "remove home.duckdns.org:AAAA --keep-records",
            "set home.duckdns.org type=A --keep-records",
        ] {
            day.apply(Set(DUCK_DNS, V6, Removed));
            day.wait(CHECK_TIME);
            assert_eq!(noted(day), ipv6(1).to_string());
            day.advance(STEP);
            assert_eq!(noted(day), ipv6(1).to_string());

            assert_eq!(day.run_command(&ending.split(' ').collect::<Vec<_>>()), 0);
            day.advance(STEP);
            assert!(noted(day).is_null(), "{ending}");
            day.apply(Set(DUCK_DNS, V6, Active));
            day.advance(STEP);
        }

        day.apply(Set(DUCK_DNS, V6, Removed));
        day.apply(Set(DUCK_DNS, V6, Active));
        day.advance(STEP);
        assert!(noted(day).is_null());
    });
}
