//! The name servers return an address that the provider's listing lacks, as they do for a
//! registrar's forwarding. Slow name servers look similar, and must get no note.

use super::home::Operation::{self, Cron, Daemon};
use super::home::{HOUR, INTERVAL, SimulatedHome};
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::ProviderKind::{Direct, Namecheap, Proxied};
use super::provider::{NAME, OTHER_ADDRESS};
use dynflare_testkit::cloudflare::FakeRecord;

const HINT: &str = "look for a forwarding, an alias or a template at your DNS provider";

/// The addresses of a second machine that has its own record.
const NEIGHBOUR: [&str; 2] = ["11.22.44.1", "11.22.44.2"];

/// Lets the name server return the home's address and these.
fn publish_with(home: &SimulatedHome, others: &[&str]) {
    let own = home.lab.wan().to_string();
    home.provider.publish_addresses(&home.lab, &[&[own.as_str()], others].concat());
}

#[track_caller]
fn assert_note(home: &SimulatedHome) {
    let status = home.run(&["status"]).text();
    let message = format!("{NAME} also has the IP address {OTHER_ADDRESS}, which");
    assert!(status.contains(&message) && status.contains(HINT), "{status}");
}

/// `plan` always compares the listing with DNS, and `status` shows what checks have saved.
#[track_caller]
fn assert_no_note(home: &SimulatedHome) {
    for command in ["status", "plan"] {
        let text = home.run(&[command]).text();
        assert!(!text.contains("also has"), "{command}: {text}");
    }
}

fn the_note_lasts_as_long_as_the_address(operation: Operation) {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, operation) else { return };
    home.add_name();
    publish_with(&home, &[OTHER_ADDRESS]);
    let doctor = home.run(&["doctor"]);
    assert!(doctor.code == 0 && doctor.text().contains(HINT), "{}", doctor.text());

    home.check();
    assert_note(&home);

    // Some of these checks only ask the provider, and others only DNS.
    for seconds in [INTERVAL, HOUR, INTERVAL] {
        home.check_after(seconds);
        assert_note(&home);
    }
    home.reconnect(2);
    home.check();
    assert_note(&home);

    publish_with(&home, &[]);
    home.check_after(HOUR);
    assert_no_note(&home);

    let log = home.log();
    assert_eq!(log.matches(HINT).count(), usize::from(operation == Daemon), "{log}");
    assert_eq!(home.provider.alarms(), 0, "{log}");
    assert!(!home.provider.pings().contains(&false));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_notes_an_unlisted_address_until_it_is_gone() {
    the_note_lasts_as_long_as_the_address(Daemon);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_cron_job_notes_an_unlisted_address_until_it_is_gone() {
    the_note_lasts_as_long_as_the_address(Cron);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_previous_address_only_gets_a_note_after_half_an_hour() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();
    let previous = home.lab.wan().to_string();
    home.reconnect(2);
    home.check();

    publish_with(&home, &[&previous]);
    home.check();
    assert_no_note(&home);

    home.check_after(HOUR);
    let status = home.run(&["status"]).text();
    assert!(status.contains(&format!("also has the IP address {previous},")), "{status}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_second_machine_gets_no_note_while_its_new_address_is_published() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();
    home.provider.add_record(FakeRecord::new("A", NAME, NEIGHBOUR[1]).comment("dynflare:other"));

    for address in NEIGHBOUR {
        publish_with(&home, &[address]);
        home.check_after(HOUR);
        assert_no_note(&home);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_proxied_hostname_has_no_unlisted_addresses() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Proxied, Cron) else { return };
    home.add_name();
    publish_with(&home, &[OTHER_ADDRESS]);
    home.check_after(HOUR);
    assert_no_note(&home);
}

#[dynflare_testkit::test(multi_thread)]
async fn namecheaps_forwarding_is_neither_called_an_a_record_nor_expected_to_go_away() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Namecheap, Cron) else { return };
    let record = "namecheap-dynamic:example.org:A:home";
    home.set_records(&[]);
    home.provider.publish_other_address(&home.lab);

    let added = home.run(&["add", record, "--yes"]).exits(0).text();
    let doubt = format!("{OTHER_ADDRESS}, unless that address belongs to a URL Redirect Record");
    assert!(added.contains(&doubt), "{added}");

    publish_with(&home, &[OTHER_ADDRESS]);
    let doctor = home.run(&["doctor"]).exits(0).text();
    home.check();
    for text in [doctor, home.run(&["status"]).text()] {
        assert!(text.contains(&format!("also has the IP address {OTHER_ADDRESS}")), "{text}");
        assert!(text.contains("delete the hostname's URL Redirect Record"), "{text}");
    }
}
