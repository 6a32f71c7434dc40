//! A person adds a hostname behind CGNAT, where only IPv6 lets visitors in.

use super::home::Operation::Cron;
use super::home::SimulatedHome;
use super::network::HomeNetwork::{BothFamilies, OnlyIpv4};
use super::provider::NAME;
use super::provider::ProviderKind::Direct;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::lab::LabHost;
use dynflare_testkit::requirements::installed;

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_with_only_ipv4_gains_ipv6_and_the_hints_only_name_ipv6_if_it_exists() {
    if !installed(&["/usr/bin/python3"]) {
        return;
    }

    for (network, has_ipv6) in [(BothFamilies, true), (OnlyIpv4, false)] {
        let Some(mut home) = SimulatedHome::new(network, Direct, Cron) else { return };
        home.lab.ip(LabHost::HOME, "addr add 100.64.0.5/24 dev lan0");
        home.provider.add_record(FakeRecord::new("A", NAME, &home.lab.wan().to_string()).ttl(60));
        home.set_records(&[]);

        let added = home.run_at_terminal(300, &["add", NAME]);
        assert_eq!(added.contains("AAAA: created"), has_ipv6, "{added}");
        for text in [added, home.run(&["doctor"]).text()] {
            assert!(text.contains("CGNAT") && !text.contains("to add IPv6"), "{text}");
            assert_eq!(text.contains(&format!("set {NAME} type=AAAA")), has_ipv6, "{text}");
        }

        home.variables.push(("RECORDS", NAME));
        let report = home.run(&["doctor"]).text();
        assert_eq!(report.contains(&format!("auto:AAAA:{NAME}")), has_ipv6, "{report}");
    }
}
