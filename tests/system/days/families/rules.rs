//! When the program forgets the saved address of a family, and when it ends a `nohost`.

use super::pace::FamilyDay;
use super::referee::is_called_left_over;
use super::script::{foreign, ipv4, ipv6};
use super::{DUCK_DNS, DYNDNS2, INWX, NO_IP, run_scripted_day};
use crate::days::clock::{HOUR, MINUTE, Time};
use crate::days::faults::{FaultKind, RefusedAddresses};
use crate::days::home::STEP;
use crate::days::home::config::FamilyUsage::{Paused, Removed};
use crate::days::home::config::HomeConfig;
use crate::days::program::Operation;
use crate::days::servers::DnsBehavior;
use crate::days::step::Step::{
    Begin, Deletion, Dns, Edit, NameFault, NewAddress, ReadOnlyState, Replacement,
};
use crate::days::step::Trouble::Ipv6Loss;
use dynflare_core::address::Family::{self, V4, V6};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::requirements::installed;

#[test]
fn a_leftover_that_the_user_has_deleted_does_not_come_back() {
    let names = [NO_IP, DYNDNS2, INWX];
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&names), |day| {
        day.advance(STEP);
        day.apply(Begin(Ipv6Loss));
        day.advance(2 * HOUR);

        for name in names {
            day.apply(Deletion(name, V6));
        }
        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        for name in names {
            day.assert_addresses(name, &[ipv4(2)]);
        }
    });
}

#[test]
fn the_warning_about_a_leftover_ends_when_the_user_deletes_it() {
    let names = [DUCK_DNS, DYNDNS2];
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&names), |day| {
        day.advance(STEP);
        day.apply(Begin(Ipv6Loss));
        day.advance(2 * HOUR);
        assert_eq!(count_leftovers(day), 2);

        for name in names {
            day.apply(Deletion(name, V6));
        }
        day.advance(HOUR);
        assert_eq!(count_leftovers(day), 0);
        assert_eq!(day.referee.requests.len(), 2);
    });
}

#[test]
fn the_status_does_not_warn_of_a_leftover_that_was_removed_from_the_file_and_deleted() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DUCK_DNS]), |day| {
        day.advance(STEP);
        day.apply(Begin(Ipv6Loss));
        day.advance(STEP);

        day.apply(Edit(DUCK_DNS, V6, Removed));
        day.apply(Deletion(DUCK_DNS, V6));
        day.advance(2 * HOUR);
        assert_eq!(count_leftovers(day), 0);
    });
}

#[test]
fn a_deleted_record_whose_new_address_is_refused_does_not_get_its_old_one_back() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[NO_IP]), |day| {
        day.advance(STEP);
        let refusal = FaultKind::BadAddress(RefusedAddresses::Only(ipv6(2)), "nohost");
        day.apply(NameFault(NO_IP, refusal, 24 * HOUR));
        day.apply(NewAddress(ipv6(2)));
        day.advance(2 * HOUR);

        day.apply(Deletion(NO_IP, V6));
        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(NO_IP, &[ipv4(2)]);
    });
}

#[test]
fn a_paused_or_removed_record_is_not_restored_after_its_deletion() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[NO_IP, DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Edit(NO_IP, V6, Paused));
        day.apply(Edit(DYNDNS2, V4, Removed));
        day.apply(Deletion(NO_IP, V6));
        day.apply(Deletion(DYNDNS2, V4));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(NO_IP, &[ipv4(2)]);
        day.assert_addresses(DYNDNS2, &[ipv6(2)]);
    });
}

#[test]
fn a_foreign_address_of_a_paused_or_removed_record_is_neither_overwritten_nor_sent() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[NO_IP, DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Edit(NO_IP, V6, Removed));
        day.apply(Edit(DYNDNS2, V6, Paused));
        day.apply(Replacement(NO_IP, foreign(V6)));
        day.apply(Replacement(DYNDNS2, foreign(V6)));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(NO_IP, &[ipv4(2), foreign(V6)]);
        // This server deletes what is left out. Sending it would publish a forged answer, too.
        day.assert_addresses(DYNDNS2, &[ipv4(2)]);
    });
}

#[test]
fn a_success_for_the_name_ends_the_nohost_of_the_other_family() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[NO_IP]), |day| {
        day.advance(STEP);
        day.apply(NameFault(NO_IP, FaultKind::Refusal, 2 * STEP));
        day.apply(NewAddress(ipv6(2)));
        day.advance(3 * STEP);
        day.assert_addresses(NO_IP, &[ipv4(1), ipv6(1)]);

        day.apply(NewAddress(ipv4(2)));
        day.advance(2 * STEP);
        day.assert_addresses(NO_IP, &[ipv4(2), ipv6(2)]);
        assert_eq!(day.referee.requests.len(), 4);
    });
}

#[test]
fn a_read_only_state_does_not_bring_back_an_old_prefix() {
    if !installed(&["mount", "unshare"]) {
        return;
    }

    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[NO_IP]), |day| {
        day.advance(2 * STEP);
        day.apply(ReadOnlyState);
        day.apply(NewAddress(ipv6(2)));
        day.advance(2 * HOUR);
        day.assert_addresses(NO_IP, &[ipv4(1), ipv6(2)]);

        day.apply(Begin(Ipv6Loss));
        day.apply(NewAddress(ipv4(2)));
        day.advance(2 * STEP);
        day.assert_addresses(NO_IP, &[ipv4(2), ipv6(2)]);
    });
}

#[test]
fn the_warning_stays_while_dns_has_an_earlier_address_of_this_machine() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DUCK_DNS]), |day| {
        day.advance(STEP);
        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);

        day.apply(Begin(Ipv6Loss));
        day.apply(Replacement(DUCK_DNS, ipv6(1)));
        day.advance(2 * HOUR);
        assert_eq!(count_leftovers(day), 1);

        day.apply(Replacement(DUCK_DNS, foreign(V6)));
        day.advance(HOUR);
        assert_eq!(count_leftovers(day), 0);

        // The record has existed all the time, so it is not "created".
        day.apply(NewAddress(ipv6(3)));
        assert_eq!(day.run_command(&["update"]), 0);
        assert!(
            day.installation().output().contains("AAAA: set to"),
            "{}",
            day.installation().output()
        );
    });
}

#[test]
fn two_cron_lines_at_once_do_not_delete_each_others_new_address() {
    let config = HomeConfig { has_line_per_family: true, ..HomeConfig::new(&[DYNDNS2]) };
    run_scripted_day(&[Operation::Cron], &config, |day| {
        day.advance(3 * STEP);
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.apply(NewAddress(ipv6(2)));
        day.run_lines_at_once();
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(2)]);
    });
}

#[test]
fn a_request_waits_if_the_router_has_changed_a_family_whose_detection_fails() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[INWX]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);

        day.break_ipv4_detection();
        day.apply(Replacement(INWX, ipv4(2)));
        day.apply(NewAddress(ipv6(2)));
        assert_eq!(day.run_command(&["update"]), 3);
        day.assert_addresses(INWX, &[ipv4(2), ipv6(1)]);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(2), ipv6(2)]);
    });
}

#[test]
fn such_a_request_does_not_wait_if_the_provider_invents_no_address() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[NO_IP]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);

        day.break_ipv4_detection();
        day.apply(Replacement(NO_IP, ipv4(2)));
        day.apply(NewAddress(ipv6(2)));
        day.run_command(&["update"]);
        day.assert_addresses(NO_IP, &[ipv4(2), ipv6(2)]);
    });
}

#[test]
fn the_warning_stays_while_the_next_request_may_delete_a_foreign_address() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[NO_IP]), |day| {
        day.advance(STEP);
        day.apply(Begin(Ipv6Loss));
        day.apply(Replacement(NO_IP, foreign(V6)));
        day.advance(2 * HOUR);
        assert_eq!(count_leftovers(day), 1);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(NO_IP, &[ipv4(2), foreign(V6)]);
        assert_eq!(count_leftovers(day), 0);
    });
}

#[test]
fn a_retry_also_says_that_it_may_delete_a_foreign_address() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Edit(DYNDNS2, V6, Paused));
        day.apply(Replacement(DYNDNS2, foreign(V6)));
        day.advance(2 * HOUR);

        day.apply(NameFault(DYNDNS2, FaultKind::Refusal, 2 * STEP));
        day.apply(NewAddress(ipv4(2)));
        day.advance(3 * STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(1), foreign(V6)]);

        assert_eq!(day.run_command(&["update", "--retry-stopped"]), 0);
        assert!(
            day.installation().errors().contains("an IPv6 address, the provider may delete it"),
            "{}",
            day.installation().errors()
        );
    });
}

#[test]
fn a_paused_a_record_does_not_become_the_loopback_address_at_inwx() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[INWX]), |day| {
        day.advance(STEP);
        day.apply(Edit(INWX, V4, Paused));
        day.apply(Deletion(INWX, V4));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(1), ipv6(2)]);
    });
}

#[test]
fn rejected_credentials_are_not_blamed_on_a_family_that_returns() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[NO_IP]), |day| {
        day.advance(STEP);
        day.apply(Begin(Ipv6Loss));
        day.apply(Deletion(NO_IP, V6));
        day.advance(2 * HOUR);

        let refusal = FaultKind::BadAddress(RefusedAddresses::Only(ipv6(2)), "badauth");
        day.apply(NameFault(NO_IP, refusal, HOUR));
        day.apply(NewAddress(ipv6(2)));
        assert_eq!(day.run_command(&["update"]), 1);

        let errors = day.installation().errors();
        assert!(errors.contains("credentials") && !errors.contains("need IPv6"), "{errors}");
    });
}

#[test]
fn a_family_that_the_user_keeps_stays_in_the_requests() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[INWX, DYNDNS2]), |day| {
        day.advance(STEP);
        for command in [
            format!("set {INWX} type=A --keep-records"),
            format!("remove {DYNDNS2}:AAAA --keep-records"),
        ] {
            assert_eq!(day.run_command(&command.split(' ').collect::<Vec<_>>()), 0, "{command}");
        }
        day.apply(Edit(INWX, V6, Removed));
        day.apply(Edit(DYNDNS2, V6, Removed));

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(2), ipv6(1)]);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(1)]);

        // The user changes their mind.
        day.advance(2 * HOUR);
        day.apply(Deletion(INWX, V6));
        day.apply(NewAddress(ipv4(3)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(3)]);
    });
}

#[test]
fn a_leftover_a_record_does_not_become_the_loopback_address_at_inwx() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[INWX]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);
        day.apply(Deletion(INWX, V4));

        let folder = Folder::new();
        for address in [ipv6(1), ipv6(2)] {
            day.apply(NewAddress(address));
            let only_ipv6 = folder.file("address", &address.to_string());
            let source = format!("file:{}", only_ipv6.display());
            assert_eq!(day.run_command(&["update", "--source", &source, "--quorum", "1"]), 0);
        }
        day.assert_addresses(INWX, &[ipv4(1), ipv6(2)]);
    });
}

#[test]
fn a_script_can_remove_a_record_again_after_it_is_gone() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);
        let remove = ["remove", &format!("{DYNDNS2}:AAAA"), "--keep-records"];
        assert_eq!(day.run_command(&remove), 0);
        day.apply(Edit(DYNDNS2, V6, Removed));
        day.apply(Deletion(DYNDNS2, V6));

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2)]);
        assert_eq!(day.run_command(&remove), 0);
    });
}

#[test]
fn the_update_of_set_does_not_restore_the_family_that_it_drops() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Deletion(DYNDNS2, V6));
        day.apply(NewAddress(ipv4(2)));

        assert_eq!(day.run_command(&["set", &DYNDNS2.to_string(), "type=A"]), 0);
        day.assert_addresses(DYNDNS2, &[ipv4(2)]);
    });
}

#[test]
fn set_does_not_give_up_an_a_record_that_has_left_the_file_at_inwx() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[INWX]), |day| {
        day.advance(STEP);
        day.apply(Edit(INWX, V4, Removed));
        assert_eq!(day.run_command(&["set", &INWX.to_string(), "type=AAAA"]), 0);

        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.assert_addresses(INWX, &[ipv4(1), ipv6(2)]);
    });
}

#[test]
fn a_name_that_is_added_again_does_not_restore_an_address_that_is_gone() {
    for (age, change, types, expected) in [
        (2 * HOUR, Some(Deletion(DYNDNS2, V6)), "A", &[ipv4(2)][..]),
        (2 * HOUR, Some(Deletion(DYNDNS2, V6)), "A+AAAA", &[ipv4(2)]),
        (2 * HOUR, None, "A", &[ipv4(2), ipv6(1)]),
        // DNS may only be slow.
        (STEP, Some(Deletion(DYNDNS2, V6)), "A", &[ipv4(2), ipv6(1)]),
    ] {
        run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
            day.advance(STEP);
            day.advance(age);
            let name = format!("dyndns2:{DYNDNS2}");
            assert_eq!(day.run_command(&["remove", &name, "--keep-records"]), 0);

            day.apply(Deletion(DYNDNS2, V4));
            if let Some(change) = change {
                day.apply(change);
            }
            day.apply(Begin(Ipv6Loss));
            day.apply(NewAddress(ipv4(2)));

            assert_eq!(day.run_command(&["add", &name, "--type", types, "--yes"]), 0);
            day.assert_addresses(DYNDNS2, expected);
        });
    }
}

#[test]
fn a_name_that_is_added_again_keeps_its_other_family_in_a_private_zone() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.apply(Dns(DnsBehavior::Empty));
        day.advance(STEP);
        let name = format!("dyndns2:{DYNDNS2}");
        day.advance(2 * HOUR);
        day.advance(2 * HOUR);
        assert_eq!(day.run_command(&["remove", &name, "--keep-records"]), 0);

        day.apply(NewAddress(ipv4(2)));
        assert_eq!(day.run_command(&["add", &name, "--type", "A", "--yes"]), 0);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(1)]);
    });
}

#[test]
fn an_address_that_was_sent_within_the_hour_is_not_gone() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);

        day.apply(Dns(DnsBehavior::Delayed(55 * MINUTE)));
        day.apply(NewAddress(ipv6(2)));
        day.advance(STEP);
        day.apply(Edit(DYNDNS2, V6, Paused));
        day.advance(3 * STEP);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(2)]);
    });
}

#[test]
fn an_address_is_not_gone_if_dns_also_lacks_the_other_family() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Edit(DYNDNS2, V6, Paused));
        day.advance(2 * HOUR);

        // Until now, each look has found the A record.
        day.apply(Dns(DnsBehavior::Empty));
        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(1)]);
    });
}

#[test]
fn an_update_does_not_wait_for_name_servers_that_were_silent() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.apply(Dns(DnsBehavior::Silent));
        day.advance(STEP);
        day.apply(Edit(DYNDNS2, V6, Paused));
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        let last = day.referee.requests.last().expect("a request");
        assert_eq!(last.addresses, [ipv4(2), ipv6(1)]);
        assert_eq!(last.at, day.step());
    });
}

#[test]
fn a_warning_does_not_wait_a_second_time_for_silent_name_servers() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Begin(Ipv6Loss));
        day.advance(4 * HOUR);
        assert!(count_queries(day, V6, day.step()) > 0);

        day.apply(Dns(DnsBehavior::Silent));
        day.advance(STEP);
        assert!(count_queries(day, V4, day.step()) > 0);
        assert_eq!(count_queries(day, V6, day.step()), 0);
    });
}

#[test]
fn an_update_whose_families_both_have_an_address_needs_no_further_lookup() {
    run_scripted_day(&[Operation::Cron], &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.advance(2 * HOUR);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        day.assert_addresses(DYNDNS2, &[ipv4(2), ipv6(1)]);

        // Each run looks at the unchanged record.
        assert_eq!([V4, V6].map(|family| count_queries(day, family, day.step())), [0, 1]);
    });
}

#[test]
fn a_record_that_is_gone_loses_its_note_but_the_note_causes_no_lookup() {
    run_scripted_day(&Operation::ALL, &HomeConfig::new(&[DYNDNS2]), |day| {
        day.advance(STEP);
        day.apply(Edit(DYNDNS2, V6, Removed));
        day.apply(Deletion(DYNDNS2, V6));
        day.advance(STEP);
        let start = day.step();
        day.advance(2 * HOUR);
        let status = day.status();
        assert_eq!(status["other_addresses"][0]["values"][0], ipv6(1).to_string(), "{status}");
        assert_eq!(count_queries(day, V6, start), 0);

        day.apply(NewAddress(ipv4(2)));
        day.advance(STEP);
        let status = day.status();
        assert!(status["other_addresses"][0].is_null(), "{status}");
    });
}

fn count_leftovers(day: &mut FamilyDay) -> usize {
    let status = day.status();
    let entries = status["records"].as_array().expect("a status has records");
    entries.iter().filter(|entry| is_called_left_over(entry)).count()
}

fn count_queries(day: &FamilyDay, family: Family, since: Time) -> usize {
    day.referee.queries.iter().filter(|(at, own)| *at >= since && *own == family).count()
}
