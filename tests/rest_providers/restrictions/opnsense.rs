//! A wildcard and a hostname below it stop Unbound, in whichever way and order they are created.

use super::{HOST, Lan, NEW, OLD, WILDCARD, existing};
use crate::fake::with;
use crate::fakes::opnsense::Firewall;
use crate::intercepted::intercepted;
use crate::interrupted::find_fake;
use crate::running_fake::{Trouble, With, key};
use crate::store::FakeRecord;
use dynflare_core::record::RecordType::{A, Aaaa};
use dynflare_testkit::folder::write_program;
use serde_json::json;

const ORDERS: [[&str; 2]; 2] = [[WILDCARD, HOST], [HOST, WILDCARD]];
const INNER_WILDCARD: &str = "*.nas.example.org";
const STOPS_UNBOUND: &str = "would stop Unbound";
const DIAGNOSTICS: With = With::Path("/diagnostics/");
const BOTH_ARE_NEW: &str = "both this wildcard and nas.example.org";

async fn firewall(records: &[FakeRecord]) -> Lan {
    Lan::new(find_fake("opnsense"), records).await
}

/// An existing A record that already has the new address.
fn current(name: &str) -> FakeRecord {
    FakeRecord { value: NEW.to_owned(), ..existing(name) }
}

/// Configures these names, and an app with the hostname [`HOST`].
fn configure_with_app(lan: &Lan, names: &[&str]) {
    set_app(lan, HOST);

    let entries: Vec<String> = names.iter().map(|name| lan.entry(name)).collect();
    lan.write_config(&format!(
        "records = {entries:?}\n\
         [discovery]\n\
         nginx = 'nginx'\n\
         domains = ['opnsense:example.org?source={NEW}']\n\
         grace = '0s'"
    ));
}

fn set_app(lan: &Lan, hostname: &str) {
    std::fs::create_dir_all(lan.folder.path().join("nginx")).expect("a new folder");
    lan.folder.file("nginx/app.conf", &format!("server {{ server_name {hostname}; }}"));
}

#[dynflare_testkit::test]
async fn the_existing_half_follows_the_address_and_the_other_is_refused() {
    let deeper = [[WILDCARD, "a.b.example.org"], ["a.b.example.org", WILDCARD]];
    for [first, second] in ORDERS.into_iter().chain(deeper) {
        let lan = firewall(&[existing(first)]).await;
        lan.configure(&[second, first]);

        lan.assert_fails("plan", STOPS_UNBOUND).await;
        lan.assert_fails("update", STOPS_UNBOUND).await;
        assert_eq!(lan.names(), [first]);
        assert_eq!(lan.world.values(first, "A"), [NEW]);

        lan.assert_succeeds(&format!("remove {second} --delete-records --yes")).await;
    }
}

#[dynflare_testkit::test]
async fn the_hostname_wins_if_both_are_new() {
    for names in ORDERS {
        let lan = firewall(&[]).await;
        lan.configure(&names);

        lan.assert_fails("plan", BOTH_ARE_NEW).await;
        lan.assert_fails("update", BOTH_ARE_NEW).await;
        assert_eq!(lan.names(), [HOST]);
    }
}

#[dynflare_testkit::test]
async fn add_refuses_the_pair_and_its_second_half() {
    for names in ORDERS {
        let lan = firewall(&[]).await;
        lan.configure(&[]);
        let [first, second] = names.map(|name| lan.entry(name));

        lan.assert_fails(&format!("add {first} {second} --yes"), BOTH_ARE_NEW).await;
        assert_eq!(lan.world.writes(), 0);

        lan.assert_succeeds(&format!("add {first} --yes")).await;
        lan.assert_fails(&format!("add {second} --yes"), STOPS_UNBOUND).await;
        assert_eq!(lan.names(), names[..1]);
    }
}

#[dynflare_testkit::test]
async fn an_app_below_an_existing_wildcard_gets_no_override() {
    for (address, configured) in [(NEW, &[][..]), (OLD, &[]), (OLD, &[WILDCARD])] {
        let lan = firewall(&[FakeRecord { value: address.to_owned(), ..existing(WILDCARD) }]).await;
        configure_with_app(&lan, configured);

        let (_, text) = lan.run("update").await;
        assert!(text.contains(&format!("{HOST} at opnsense: left alone ({WILDCARD}")), "{text}");
        lan.assert_succeeds("update").await;
        assert_eq!(lan.names(), [WILDCARD]);
    }
}

#[dynflare_testkit::test]
async fn a_new_or_existing_app_wins_over_a_new_wildcard() {
    let lan = firewall(&[]).await;
    configure_with_app(&lan, &[WILDCARD]);

    for cause in [BOTH_ARE_NEW, STOPS_UNBOUND, "for an app, use `exclude`"] {
        lan.assert_fails("update", cause).await;
        assert_eq!(lan.names(), [HOST]);
    }
}

#[dynflare_testkit::test]
async fn the_write_test_only_runs_before_the_wildcard_exists() {
    let lan = firewall(&[]).await;
    lan.configure(&[WILDCARD]);
    lan.assert_succeeds("doctor --write --yes").await;
    lan.assert_succeeds("update").await;

    lan.assert_fails("doctor --write --yes", "not tested, because a wildcard").await;
    assert_eq!(lan.names(), [WILDCARD]);

    let state = lan.world.state.lock().expect("the mutex is not poisoned");
    let created = state.asked.iter().filter(|(asked, _)| asked.path.ends_with("/addHostOverride"));
    let hosts: Vec<&str> = created.map(|(asked, _)| asked.text("/host/hostname")).collect();
    assert_eq!(hosts, ["dynflare-write-test", "*"]);
}

#[dynflare_testkit::test]
async fn only_one_of_two_simultaneous_writes_is_sent_even_for_different_types() {
    for [first, second] in ORDERS {
        let lan = firewall(&[]).await;
        let keys = [key(first, A), key(second, Aaaa)];

        let (ipv4, ipv6) = tokio::join!(
            lan.world.change(&keys[0], &[NEW]),
            lan.world.change(&keys[1], &["fd00::2"])
        );
        assert_ne!(ipv4.is_ok(), ipv6.is_ok());
        assert_eq!(lan.names().len(), 1);
    }
}

#[dynflare_testkit::test]
async fn enabled_aliases_count_like_overrides() {
    for (alias, new) in [("nas", WILDCARD), ("", WILDCARD), ("*", HOST)] {
        for enabled in ["0", "1"] {
            let child = json!({ "enabled": enabled, "hostname": alias, "domain": "example.org" });
            let extra = json!({ "_children": [child] });
            let lan = firewall(&[FakeRecord { extra, ..current("example.org") }]).await;

            let result = lan.world.change(&key(new, A), &[NEW]).await;
            assert_eq!(result.is_ok(), enabled == "0", "{alias}: {result:?}");
        }
    }
}

#[dynflare_testkit::test]
async fn overrides_that_unbound_accepts_are_created() {
    let disabled = |name| FakeRecord { is_disabled: true, ..existing(name) };
    let ipv6 = FakeRecord { rtype: "AAAA".into(), value: "fd00::1".into(), ..existing(WILDCARD) };
    for (records, names) in [
        (vec![disabled(WILDCARD)], vec![HOST]),
        (vec![disabled(HOST)], vec![WILDCARD]),
        (vec![], vec![WILDCARD, "example.org", "*.apps.example.org"]),
        (vec![existing("*.s.example.org")], vec![HOST]),
        (vec![existing(WILDCARD), current(INNER_WILDCARD)], vec![HOST]),
        (vec![existing(HOST), existing(INNER_WILDCARD)], vec![WILDCARD]),
        (vec![existing(WILDCARD)], vec![HOST, INNER_WILDCARD]),
        (vec![current(HOST)], vec![WILDCARD, INNER_WILDCARD]),
        (vec![existing(WILDCARD)], vec!["lan.example.org", "a.b.lan.example.org"]),
        (vec![existing("tv.lan.example.org")], vec![WILDCARD]),
        (vec![], vec![WILDCARD, "tv.lan.example.org"]),
        (vec![ipv6, existing("tv.lan.example.org")], vec![WILDCARD, "nas.lan.example.org"]),
    ] {
        let lan = firewall(&records).await;
        lan.configure(&names);

        lan.assert_succeeds("update").await;
        for name in names {
            assert_eq!(lan.world.values(name, "A"), [NEW], "{name}");
        }
    }
}

#[dynflare_testkit::test]
async fn the_last_override_of_an_inner_wildcard_stays_while_the_host_at_its_top_needs_it() {
    let lan = firewall(&[WILDCARD, INNER_WILDCARD, HOST].map(existing)).await;
    let [ipv4, ipv6] = [A, Aaaa].map(|rtype| key(INNER_WILDCARD, rtype));

    lan.world.change(&ipv4, &[NEW]).await.expect("it follows the address");
    lan.world.change(&ipv6, &["fd00::2"]).await.expect("it gets a second override");
    lan.world.change(&ipv4, &[]).await.expect("the second override keeps the zone");

    let fault = lan.world.change(&ipv6, &[]).await.expect_err("the host needs the zone");
    assert!(fault.what.contains(STOPS_UNBOUND), "{fault}");

    lan.world.change(&key(HOST, A), &[]).await.expect("nothing needs the host");
    lan.world.change(&ipv6, &[]).await.expect("nothing needs the zone");
    assert_eq!(lan.names(), [WILDCARD]);
}

#[dynflare_testkit::test]
async fn the_top_of_an_inner_wildcard_does_not_prove_that_its_neighbours_are_allowed() {
    let lan = firewall(&[WILDCARD, "*.a.b.example.org", "a.b.example.org"].map(existing)).await;
    lan.configure(&["c.b.example.org"]);

    lan.assert_fails("update", STOPS_UNBOUND).await;
}

#[dynflare_testkit::test]
async fn nested_wildcards_and_the_top_of_the_inner_one_are_added_and_removed_in_every_order() {
    for [first, second] in ORDERS {
        for position in 0..3 {
            let mut names = vec![first, second];
            names.insert(position, INNER_WILDCARD);
            let lan = firewall(&[]).await;
            lan.configure(&[]);

            let entries: Vec<String> = names.iter().map(|name| lan.entry(name)).collect();
            lan.assert_succeeds(&format!("add {} --yes", entries.join(" "))).await;
            assert_eq!(lan.names().len(), 3, "{names:?}");

            lan.assert_succeeds(&format!(
                "remove {INNER_WILDCARD} {second} --delete-records --yes"
            ))
            .await;
            assert_eq!(lan.names(), [first]);
        }
    }
}

#[dynflare_testkit::test]
async fn remove_foresees_that_an_inner_wildcard_with_both_families_must_stay() {
    let lan = firewall(&[existing(WILDCARD)]).await;
    let ipv6 = format!("opnsense:example.org:AAAA:{INNER_WILDCARD}?source=fd00::2");
    lan.write_config(&format!(
        "records = {:?}",
        [lan.entry(HOST), lan.entry(INNER_WILDCARD), ipv6]
    ));
    lan.assert_succeeds("update").await;
    let writes = lan.world.writes();

    for option in ["--dry-run", "--yes"] {
        let command = format!("remove {INNER_WILDCARD} --delete-records {option}");
        lan.assert_fails(&command, STOPS_UNBOUND).await;
    }
    assert_eq!(lan.world.writes(), writes);
}

#[dynflare_testkit::test]
async fn an_inner_wildcard_can_change_from_ipv4_to_ipv6() {
    let lan = firewall(&[WILDCARD, INNER_WILDCARD, HOST].map(existing)).await;
    lan.write_config(&format!(
        "records = ['opnsense:example.org:A:{INNER_WILDCARD}?source=both']\n\
         sources.both.spec = 'static:{NEW},fd00::2'"
    ));
    lan.assert_succeeds("update").await;

    lan.assert_succeeds(&format!("set {INNER_WILDCARD} type=AAAA --yes")).await;
    assert_eq!(lan.world.values(INNER_WILDCARD, "AAAA"), ["fd00::2"]);
    assert_eq!(lan.world.values(INNER_WILDCARD, "A"), [""; 0]);
}

#[dynflare_testkit::test]
async fn an_app_that_is_left_to_an_outer_wildcard_does_not_prevent_an_inner_one() {
    let lan = firewall(&[existing(WILDCARD)]).await;
    configure_with_app(&lan, &["*.apps.example.org"]);
    set_app(&lan, "tv.apps.example.org");

    lan.assert_succeeds("update").await;
    assert_eq!(lan.names(), [WILDCARD, "*.apps.example.org"]);
}

#[dynflare_testkit::test]
async fn a_write_that_depends_on_a_failed_one_reports_the_servers_error() {
    let lan = firewall(&[existing(WILDCARD)]).await;
    lan.configure(&[INNER_WILDCARD, HOST]);
    let assert_reports_outage = async |command: &str| {
        let (is_success, text) = lan.run(command).await;
        assert!(!is_success && text.contains("500") && !text.contains(STOPS_UNBOUND), "{text}");
        lan.world.at_peace();
    };

    lan.world.trouble(With::Path("/addHostOverride"), Trouble::Status(500));
    assert_reports_outage("update").await;
    lan.assert_succeeds("update").await;

    lan.world.trouble(With::Path("/delHostOverride"), Trouble::Status(500));
    assert_reports_outage(&format!("remove {INNER_WILDCARD} {HOST} --delete-records --yes")).await;
    assert_eq!(lan.names(), [WILDCARD, INNER_WILDCARD, HOST]);
}

#[dynflare_testkit::test]
async fn wildcards_in_the_firewalls_own_domain_follow_the_same_rules() {
    for (records, name) in [
        (vec![], "*.lan.example.org"),
        (vec![existing("*.apps.lan.example.org")], "tv.apps.lan.example.org"),
        (vec![existing("tv.apps.lan.example.org")], "*.apps.lan.example.org"),
    ] {
        let lan = firewall(&records).await;
        lan.configure(&[name]);

        lan.assert_fails("update", STOPS_UNBOUND).await;
        assert_eq!(lan.world.writes(), 0);
    }
}

#[dynflare_testkit::test]
async fn an_override_named_localhost_is_not_taken_for_the_firewalls_own_domain() {
    let localhost = FakeRecord { value: "127.0.0.1".into(), ..existing("localhost.a.example.org") };
    let lan = firewall(&[localhost]).await;

    for name in [WILDCARD, "*.lan.example.org"] {
        lan.configure(&[name]);
        lan.assert_fails("update", STOPS_UNBOUND).await;
    }
}

#[dynflare_testkit::test]
async fn a_host_from_dhcp_counts_like_an_override() {
    let lan = Lan::new(&Firewall::WithDhcpHost("cam.iot.example.org"), &[]).await;
    lan.configure(&["*.iot.example.org", "*.apps.example.org"]);

    // An override whose deletion is not applied looks the same, so the error covers both cases.
    for text in ["Unbound answers for cam.iot.example.org", "its override, press Apply"] {
        lan.assert_fails("update", text).await;
    }
    assert_eq!(lan.names(), ["*.apps.example.org"]);
}

#[dynflare_testkit::test]
async fn only_new_records_wait_for_the_end_of_an_outage_of_the_diagnostics() {
    let records = [WILDCARD, INNER_WILDCARD, HOST].map(existing);
    let lan = firewall(&records).await;
    lan.world.trouble(DIAGNOSTICS, Trouble::Broken);
    lan.configure(&["*.lan.example.org", INNER_WILDCARD]);

    lan.assert_fails("update", "cannot check whether this change is safe").await;
    assert_eq!(lan.names().len(), 3);
    assert_eq!(lan.world.values(INNER_WILDCARD, "A"), [NEW]);
}

#[dynflare_testkit::test]
async fn an_existing_record_follows_the_address_while_the_diagnostics_hang() {
    let lan = firewall(&[existing(HOST)]).await;
    lan.world.trouble(DIAGNOSTICS, Trouble::SilenceUntilWrite);
    lan.configure(&["*.apps.example.org", HOST]);

    lan.assert_succeeds("update").await;
    assert_eq!(lan.names(), [HOST, "*.apps.example.org"]);
}

#[dynflare_testkit::test]
async fn new_apps_without_a_wildcard_and_existing_wildcards_need_no_diagnostics() {
    let nested = [WILDCARD, INNER_WILDCARD, HOST];
    for names in [&[][..], &nested] {
        let lan = firewall(&names.iter().copied().map(existing).collect::<Vec<_>>()).await;
        if names.is_empty() {
            configure_with_app(&lan, names);
        } else {
            lan.configure(names);
        }

        lan.assert_succeeds("update").await;
        assert_eq!(lan.world.values(HOST, "A"), [NEW]);

        let state = lan.world.state.lock().expect("the mutex is not poisoned");
        let mut paths = state.asked.iter().map(|(asked, _)| &asked.path);
        assert_eq!(paths.find(|path| path.contains("/diagnostics/")), None);
    }
}

#[dynflare_testkit::test]
async fn an_app_in_the_firewalls_own_domain_gets_an_override_next_to_an_outer_wildcard() {
    let lan = firewall(&[current(WILDCARD)]).await;
    configure_with_app(&lan, &[]);
    set_app(&lan, "tv.lan.example.org");

    // The wildcard does not answer for this hostname, so it must not be left alone.
    for (status, cause) in [(403, "may read its diagnostics"), (500, "cannot check whether")] {
        lan.world.trouble(DIAGNOSTICS, Trouble::Status(status));
        lan.assert_fails("update", cause).await;
    }

    lan.world.at_peace();
    lan.assert_succeeds("update").await;
    assert_eq!(lan.names(), [WILDCARD, "tv.lan.example.org"]);
}

#[dynflare_testkit::test]
async fn an_app_replaces_its_wildcard_with_a_hostname_or_the_reverse_in_one_run() {
    let names = ["*.apps.example.org", "tv.apps.example.org"];
    for [first, second] in [names, [names[1], names[0]]] {
        let lan = firewall(&[]).await;
        configure_with_app(&lan, &[]);
        set_app(&lan, first);
        lan.assert_succeeds("update").await;

        set_app(&lan, second);
        let (_, plan) = lan.run("plan").await;
        assert!(!plan.contains("error") && !plan.contains("left alone"), "{plan}");

        lan.assert_succeeds("update").await;
        assert_eq!(lan.names(), [second]);
    }
}

#[dynflare_testkit::test]
async fn one_run_is_enough_if_the_inner_wildcard_has_a_slower_source() {
    for [first, second] in ORDERS {
        let lan = firewall(&[current(first)]).await;
        let program = lan.folder.path().join("slow");
        write_program(&program, format!("#!/bin/sh\nsleep 1\necho {NEW}\n"));

        let inner = format!("opnsense:example.org:A:{INNER_WILDCARD}?source=slow");
        lan.write_config(&format!(
            "records = {:?}\nsources.slow.spec = 'command:{}'",
            [lan.entry(second), inner],
            program.display()
        ));

        lan.assert_succeeds("update").await;
        assert_eq!(lan.names(), [first, INNER_WILDCARD, second]);
    }
}

#[dynflare_testkit::test]
async fn the_overrides_alone_decide_if_the_diagnostics_are_forbidden() {
    let lan = firewall(&[]).await;
    lan.world.trouble(DIAGNOSTICS, Trouble::Status(403));
    lan.configure(&[WILDCARD]);
    lan.assert_succeeds("update").await;

    lan.configure(&["tv.lan.example.org"]);
    lan.assert_fails("update", "may read its diagnostics").await;
}

#[dynflare_testkit::test]
async fn no_wildcard_is_created_while_unbound_restarts() {
    for body in [json!({ "status": "failed" }), json!({ "status": "ok", "data": [] })] {
        let restarting = intercepted(find_fake("opnsense"), move |asked| {
            asked.path.contains("/diagnostics/").then(|| with(200, &body))
        });
        let lan = Lan::new(restarting, &[existing(HOST)]).await;
        lan.configure(&["*.lan.example.org", HOST]);

        lan.assert_fails("update", "check that the DNS server is running").await;
        assert_eq!(lan.names(), [HOST]);
        assert_eq!(lan.world.values(HOST, "A"), [NEW]);
    }
}

#[dynflare_testkit::test]
async fn overrides_that_share_an_answer_need_the_same_address() {
    let extra = json!({ "_children": [{ "enabled": "1", "hostname": "tv", "domain": "" }] });
    for (other, new) in [
        (existing(INNER_WILDCARD), HOST),
        (existing(HOST), INNER_WILDCARD),
        (FakeRecord { extra, ..existing(HOST) }, "tv.example.org"),
    ] {
        let other_name = other.name.clone();
        let lan = firewall(&[other]).await;
        let cause =
            format!("also return {OLD} for this hostname, from the override for {other_name}");

        lan.configure(&[new]);
        lan.assert_fails("plan", &cause).await;
        let fault = lan.world.change(&key(new, A), &[NEW]).await.expect_err("another address");
        assert!(fault.what.contains(&cause), "{fault}");

        lan.configure(&[new, &other_name]);
        lan.assert_succeeds("update").await;
        assert_eq!(lan.world.values(new, "A"), [NEW]);
        lan.world.change(&key(new, A), &[OLD]).await.expect("one of the two must change first");
    }
}
