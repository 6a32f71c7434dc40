//! When the program waits for DNS.

use super::home::Operation::{Cron, Daemon};
use super::home::{HOUR, INTERVAL, SimulatedHome};
use super::name_servers::{Reaction, ScriptedServer};
use super::network::HomeNetwork::{DnsBlocked, OnlyIpv4};
use super::provider::ProviderKind::{Direct, WriteOnly};
use domain::base::Rtype;

#[dynflare_testkit::test(multi_thread)]
async fn single_runs_look_hourly_after_an_agreement_or_silence_but_plan_and_doctor_always_look() {
    for (network, kind) in [(OnlyIpv4, Direct), (DnsBlocked, Direct), (DnsBlocked, WriteOnly)] {
        let Some(mut home) = SimulatedHome::new(network, kind, Cron) else { return };
        home.add_name();

        let looks = [INTERVAL, INTERVAL, HOUR / 2, HOUR / 2, INTERVAL]
            .map(|pause| home.count_queries(|home| drop(home.expect_run(pause, 0))) > 0);
        assert_eq!(looks, [true, false, false, true, false], "{network:?}, {kind:?}");

        let status = home.run(&["status"]).text();
        assert_eq!(status.contains("cannot be verified in DNS"), network == DnsBlocked, "{status}");
        for command in ["plan", "doctor"] {
            assert!(
                home.count_queries(|home| drop(home.run(&[command]))) > 0,
                "{command}: {network:?}, {kind:?}"
            );
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_writes_a_new_address_while_its_dns_queries_are_unanswered() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Daemon) else { return };
    let [public] = ScriptedServer::start_name_servers(&home);
    let resolver = ScriptedServer::start_resolver(&home);
    home.add_name();
    home.check();

    public.always(Reaction::Ignore);
    resolver.follow(
        |query| if query.rtype == Rtype::NS { Reaction::Ignore } else { Reaction::Forward },
    );
    home.reconnect(2);

    // No query times out before the test ends, so a daemon that waits for one never writes.
    home.clock.slow_down();
    home.clock.advance(INTERVAL);
    home.wait_until("the provider gets the new address", || {
        home.provider.records().iter().any(|record| record.content == "11.22.33.2")
    });
}
