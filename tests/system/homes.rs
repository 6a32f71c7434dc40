//! Ordinary homes: the real program with its default settings and sources, in the networks that
//! people have.
//!
//! Each home sets up a name, gets a new address, loses the record at the provider, and has its
//! token revoked. A resolver outside the home says what is true, and all reports must agree with
//! it, or say that they cannot tell.
//!
//! The usual run has each network and provider at least once. A long run has all combinations.

mod aliases;
mod bad_days;
mod cgnat;
mod clock;
mod defaults;
mod diagnosis;
mod home;
mod lost_ipv6;
mod month;
mod name_servers;
mod network;
mod new_vpn;
mod other_addresses;
mod pings;
mod provider;
mod repeats;
mod reports;
mod silence;
mod situations;
mod state;
mod unlisted_addresses;
mod upgrade;
mod waits;
mod warnings;
mod web_ui;

use dynflare_testkit::length::is_long_run;
use home::{HOUR, Operation, SimulatedHome};
use network::HomeNetwork;
use provider::ProviderKind;

use Operation::{Cron, Daemon};
use ProviderKind::{Direct, NameServer, Proxied, WriteOnly};

/// Defines a test for each network, with the homes of the usual run.
macro_rules! homes {
    ($($test:ident: $network:ident, $usual:expr;)*) => {$(
        #[dynflare_testkit::test(multi_thread)]
        async fn $test() {
            visit(HomeNetwork::$network, &$usual);
        }
    )*};
}

homes! {
    all_reports_are_true_with_only_ipv4: OnlyIpv4, [(WriteOnly, Cron), (Direct, Daemon)];
    all_reports_are_true_with_both_families: BothFamilies, [(Proxied, Daemon), (WriteOnly, Daemon)];
    all_reports_are_true_with_only_ipv6: OnlyIpv6, [(NameServer, Daemon)];
    all_reports_are_true_behind_carrier_grade_nat: CarrierGradeNat, [(Direct, Cron)];
    all_reports_are_true_if_port_53_is_blocked: DnsBlocked, [(Direct, Daemon)];
    all_reports_are_true_if_port_53_is_redirected: DnsRedirected, [(WriteOnly, Daemon)];
    all_reports_are_true_with_tailscale: Tailscale, [(NameServer, Cron)];
}

#[expect(clippy::print_stderr, reason = "a failure needs the home in which it happened")]
fn visit(network: HomeNetwork, usual: &[(ProviderKind, Operation)]) {
    for provider in [Direct, Proxied, WriteOnly, NameServer] {
        for operation in [Daemon, Cron] {
            if is_long_run() || usual.contains(&(provider, operation)) {
                eprintln!("home: {network:?}, {provider:?}, {operation:?}");
                let Some(mut home) = SimulatedHome::new(network, provider, operation) else {
                    return;
                };
                sets_up_a_name(&mut home);
                gets_a_new_address(&mut home);
                loses_the_record(&mut home);
                waits_for_a_provider_that_does_not_publish(&mut home);
                has_its_token_revoked(&mut home);
            }
        }
    }
}

fn sets_up_a_name(home: &mut SimulatedHome) {
    home.add_name();
    stays_healthy(home);
}

fn gets_a_new_address(home: &mut SimulatedHome) {
    home.reconnect(2);
    home.check_and_publish();
    stays_healthy(home);

    assert_eq!(home.provider.alarms(), 0, "{}", home.log());
    assert!(!home.log().contains("warning") && !home.log().contains("error"), "{}", home.log());
}

/// The name works, and a further check sends no update.
fn stays_healthy(home: &mut SimulatedHome) {
    let writes = home.provider.writes();
    home.check_and_publish();

    assert_eq!(home.provider.writes(), writes, "{}", home.log());
    assert!(home.is_reachable(), "{}", home.log());
    home.assert_reports_are_true();
}

fn loses_the_record(home: &mut SimulatedHome) {
    home.provider.delete_records(&home.lab);
    assert!(!home.is_reachable());

    let is_write_only = home.provider.kind == WriteOnly;
    if is_write_only && !home.can_see_loss_in_dns() {
        home.check_and_publish();
        home.assert_reports_are_true();
        assert_eq!(home.run(&["update", "--force"]).code, 0);
        home.provider.publish(&home.lab);
    } else {
        assert_eq!(home.run(&["plan"]).code, 4);
        assert_ne!(home.doctor().code, 0);

        if !home.can_see_loss_in_dns() {
            // The daemon reads all records once an hour.
            home.check_after(HOUR);
        }
        home.check_and_publish();
    }
    stays_healthy(home);
}

/// The provider accepts everything, but its name servers do not have the name.
fn waits_for_a_provider_that_does_not_publish(home: &mut SimulatedHome) {
    if home.provider.kind == NameServer {
        return;
    }

    let alarms = home.provider.alarms();
    home.provider.unpublish(&home.lab);
    if home.operation == Cron && home.provider.kind != WriteOnly {
        // Single runs look at most hourly while DNS agrees with a provider that can be read.
        home.check_after(HOUR);
    } else {
        home.check();
    }
    assert!(!home.is_reachable());
    home.assert_reports_are_true();
    assert_eq!(home.provider.alarms() > alarms, home.can_see_loss_in_dns(), "{}", home.log());

    home.provider.publish(&home.lab);
    stays_healthy(home);
}

fn has_its_token_revoked(home: &mut SimulatedHome) {
    let alarms = home.provider.alarms();
    home.provider.revoke_token();
    home.reconnect(3);

    // The daemon takes the first refusal for a temporary failure.
    home.check_now();
    home.check_now();
    home.provider.publish(&home.lab);

    assert!(!home.is_reachable());
    home.assert_no_report_is_green();
    assert!(home.provider.alarms() > alarms, "{}", home.log());
}
