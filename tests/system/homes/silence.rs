//! Name servers and resolvers that do not answer, or answer with an error.

use super::home::Operation::Cron;
use super::home::{DAY, HOUR, INTERVAL, SimulatedHome};
use super::name_servers::{Reaction, ScriptedServer};
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::ProviderKind::{Direct, NameServer, WriteOnly};
use super::provider::{API, NAME, OTHER_ADDRESS};
use domain::base::Rtype;
use dynflare_testkit::lab::{LabBind, LabHost};
use dynflare_testkit::nameserver::ZONE;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

#[dynflare_testkit::test(multi_thread)]
async fn servers_that_refuse_the_zone_keep_an_error_for_a_day_and_cause_no_recovery() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, NameServer, Cron) else { return };
    let [public] = ScriptedServer::start_name_servers(&home);
    home.add_name();
    home.expect_run(INTERVAL, 0);

    public.always(Reaction::OtherAddress);
    home.expect_run(HOUR, 75);

    public.always(Reaction::Refuse);
    home.expect_run(INTERVAL, 75);
    home.expect_run(DAY - HOUR, 75);
    home.assert_no_report_is_green();

    home.expect_run(2 * HOUR, 0);
    home.assert_all_reports_are_green(true);
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (1, 0), "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn lost_answers_neither_end_an_error_nor_repeat_its_notification() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    let [public] = ScriptedServer::start_name_servers(&home);
    home.add_name();

    public.cycle(&[Reaction::OtherAddress, Reaction::OtherAddress, Reaction::Ignore]);
    home.expect_run(INTERVAL, 75);
    for reaction in [Reaction::Ignore, Reaction::OtherAddress, Reaction::Ignore] {
        public.always(reaction);
        home.expect_run(HOUR, 75);
    }
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (1, 0), "{}", home.log());

    // After a silent look, the next one does not wait for an hour.
    public.always(Reaction::Forward);
    home.expect_run(INTERVAL, 0);
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (1, 1), "{}", home.log());

    // Silence does not keep an agreement.
    public.always(Reaction::Ignore);
    home.expect_run(HOUR, 0);
    let status = home.run(&["status"]).text();
    assert!(status.contains("cannot be verified in DNS"), "{status}");

    // Now it does, except with `--force`.
    public.always(Reaction::Forward);
    assert_eq!(home.run_from_cron(INTERVAL, &["update", "--force"]).code, 0);
    let status = home.run(&["status"]).text();
    assert!(!status.contains("cannot be verified in DNS"), "{status}");
}

#[dynflare_testkit::test(multi_thread)]
async fn status_and_doctor_show_that_the_resolver_fails_for_the_zone() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    let resolver = ScriptedServer::start_resolver(&home);
    resolver.follow(|query| {
        let is_in_zone = query.name.ends_with(ZONE) && query.name != API;
        if is_in_zone { Reaction::ServerFailure } else { Reaction::Forward }
    });
    home.add_name();
    home.expect_run(INTERVAL, 0);

    let status = home.run(&["status"]).text();
    assert!(status.contains("cannot be verified in DNS"), "{status}");
    let doctor = home.run(&["doctor"]).text();
    assert!(doctor.contains("SERVFAIL"), "{doctor}");
}

/// Duck DNS has nine slow servers, which answer queries for unusual types wrongly.
#[dynflare_testkit::test(multi_thread)]
async fn an_overwritten_address_is_restored_despite_failed_lookups_and_three_silent_servers() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, WriteOnly, Cron) else { return };
    let servers: [_; 9] = ScriptedServer::start_name_servers(&home);
    let resolver = ScriptedServer::start_resolver(&home);
    home.add_name();

    resolver.follow(|query| {
        let fails =
            (query.name == NAME && query.rtype == Rtype::NS) || query.name.starts_with("public4.");
        if fails { Reaction::ServerFailure } else { Reaction::Forward }
    });

    // The order of the NS records varies, so the servers that are asked first stay silent.
    let silent = Arc::new(Mutex::new(BTreeSet::new()));
    for (index, server) in servers.iter().enumerate() {
        let silent = Arc::clone(&silent);
        server.follow(move |_| {
            let mut silent = silent.lock().expect("the mutex is not poisoned");
            if silent.len() < 3 {
                silent.insert(index);
            }
            if silent.contains(&index) { Reaction::Ignore } else { Reaction::Forward }
        });
    }

    home.provider.publish_other_address(&home.lab);
    home.expect_run(INTERVAL, 0);
    assert_eq!(home.provider.updates_with(home.lab.wan()), 2, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_wrong_record_is_noticed_while_the_first_resolver_is_dead() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();

    // It receives all queries, and answers none.
    let dead = "198.51.100.50";
    let _socket = home.lab.udp(LabHost::INTERNET, &format!("{dead}:53"));
    let servers = format!("nameserver {dead}\nnameserver {}\n", LabBind::RESOLVER);
    home.lab.resolv_conf(LabHost::HOME, &format!("{servers}options timeout:1\n"));

    home.provider.publish_other_address(&home.lab);
    let run = home.expect_run(INTERVAL, 75);
    assert!(run.text().contains(OTHER_ADDRESS), "{}", run.text());
}
