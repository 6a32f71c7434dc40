//! A listed alias (CNAME) of another listed hostname is up to date. It is an error if the provider
//! cannot list it, and its hint then says why the name is not needed.

use super::home::Operation::{Cron, Daemon};
use super::home::SimulatedHome;
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::ProviderKind::{Direct, DuckDns, NameServer, NoIp};
use super::provider::{ALIAS, API, API_V4, DUCK_DNS_API, NAME};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::lab::LabHost;

#[track_caller]
fn assert_advises_removal(output: &TestOutput, code: i32, target: &str) {
    let reason = format!("already gets the IP address of {target}");
    let hints = [
        format!("from your configuration, because it {reason}"),
        format!("{reason}; if you want that, leave the alias out"),
    ];

    let has_hint = hints.iter().any(|hint| output.text().contains(hint));
    assert!(output.code == code && has_hint, "{output:?}");
}

#[dynflare_testkit::test(multi_thread)]
async fn all_commands_accept_an_alias_that_the_provider_lists() {
    for kind in [Direct, NameServer] {
        let Some(mut home) = SimulatedHome::new(OnlyIpv4, kind, Daemon) else { return };
        home.provider.add_alias(&home.lab, ALIAS, NAME);
        home.set_record(&format!("{NAME}\", \"{ALIAS}"));
        home.add_name();

        for command in [&["update"][..], &["plan"], &["status", "--check"]] {
            let output = home.run(command);
            assert_eq!(output.code, 0, "{kind:?}: {output:?}");
        }
        let status = home.run(&["status"]).text();
        assert!(status.contains(&format!("alias of {NAME}")), "{kind:?}: {status}");
        assert_ne!(home.run(&["doctor"]).code, 1, "{kind:?}");
        assert_eq!(home.provider.alarms(), 0);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn all_commands_say_that_another_alias_already_follows() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, NoIp, Daemon) else { return };
    home.provider.add_alias(&home.lab, ALIAS, NAME);

    home.set_record(&format!("{NAME}\", \"{ALIAS}"));
    assert_advises_removal(&home.run(&["update"]), 1, NAME);
    assert_advises_removal(&home.run(&["doctor"]), 1, NAME);

    home.start_daemon();
    assert_advises_removal(&home.run(&["status"]), 0, NAME);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_script_that_adds_an_alias_of_an_unlisted_hostname_is_told_that_it_follows() {
    for kind in [Direct, NameServer] {
        let Some(home) = SimulatedHome::new(OnlyIpv4, kind, Cron) else { return };
        home.provider.add_alias(&home.lab, ALIAS, NAME);
        home.set_records(&["other.example.org"]);
        assert_advises_removal(&home.run(&["add", ALIAS, "--yes"]), 1, NAME);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn an_alias_of_a_duck_dns_name_needs_no_other_account() {
    const TARGET: &str = "home.duckdns.org";
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, DuckDns, Cron) else { return };
    home.lab.hosts(LabHost::HOME, &[(DUCK_DNS_API, API_V4), (API, API_V4)]);
    home.provider.add_alias(&home.lab, ALIAS, TARGET);
    home.provider.add_alias(&home.lab, "shop.example.org", "shop.example.net");
    home.provider.add_alias(&home.lab, "*.lab.example.org", TARGET);

    assert_advises_removal(&home.run(&["add", ALIAS]), 2, TARGET);

    let run = home.run(&["run", TARGET, ALIAS]);
    let hint = "from your configuration, because it already gets the same IP address";
    assert!(run.code == 2 && run.text().contains(hint), "{run:?}");

    for name in ["shop.example.org", "app.lab.example.org"] {
        let output = home.run(&["add", name]);
        assert!(
            output.text().contains("--provider") && !output.text().contains("already gets"),
            "{output:?}"
        );
    }

    home.delete_config();
    home.variables.push(("DUCKDNS_TOKEN", "secret"));
    assert_advises_removal(&home.run(&["init", TARGET, ALIAS, "--provider", "duckdns"]), 2, TARGET);
}
