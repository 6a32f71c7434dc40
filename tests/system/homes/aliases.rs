//! A name that is an alias (CNAME) of a configured one is an error, and its hint says why the name
//! is not needed.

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
async fn all_commands_say_that_the_alias_already_follows() {
    for kind in [Direct, NameServer, NoIp] {
        let Some(mut home) = SimulatedHome::new(OnlyIpv4, kind, Daemon) else { return };
        home.provider.add_alias(&home.lab, ALIAS, NAME);
        if kind != NoIp {
            assert_advises_removal(&home.run(&["add", ALIAS, "--yes"]), 1, NAME);
        }

        home.set_record(&format!("{NAME}\", \"{ALIAS}"));
        assert_advises_removal(&home.run(&["update"]), 1, NAME);
        assert_advises_removal(&home.run(&["doctor"]), 1, NAME);

        home.start_daemon();
        assert_advises_removal(&home.run(&["status"]), 0, NAME);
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
