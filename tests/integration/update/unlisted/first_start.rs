//! The first check with `update_unlisted`, which cannot know what happened before.

use super::{Home, NEW, OLD, SETTINGS, THIRD, VPS, say};
use crate::support::daemon::{Daemon, Start};
use crate::support::state::move_times;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::wait_for;
use serde_json::{Value, json};
use std::fs;

const WITHOUT_SETTING: &str = "records = ['cloudflare:example.org:A:home']";

#[dynflare_testkit::test]
async fn the_sites_of_a_newcomer_follow_although_the_listed_record_had_a_placeholder() {
    for placeholder in ["1.1.1.1", "192.168.1.1"] {
        let home = Home::with(&["cloud.example.org", "shop.example.net"]).await;
        home.set("home.example.org", placeholder);
        home.add(FakeRecord::new("A", "redirect.example.org", placeholder));
        let config = home.lab.config(SETTINGS);

        home.update(&config, OLD).await.warns("");
        home.update(&config, NEW).await;
        let hostnames = ["cloud.example.org", "shop.example.net", "redirect.example.org"];
        assert_eq!(home.addresses(hostnames), [NEW, NEW, placeholder]);
    }
}

/// A home whose traffic leaves through the VPS when the user turns the setting on.
async fn turned_on_during_detour() -> Home {
    let home = Home::with(&[]).await;
    home.add(FakeRecord::new("A", "shop.example.org", VPS));
    for address in [OLD, VPS] {
        home.update(&home.lab.config(WITHOUT_SETTING), address).await;
    }

    home.update(&home.lab.config(SETTINGS), VPS).await;
    home
}

#[dynflare_testkit::test]
async fn the_sites_of_a_vps_stay_if_the_setting_is_turned_on_during_a_detour() {
    for next in [OLD, NEW] {
        let home = turned_on_during_detour().await;
        let config = home.lab.config(SETTINGS);
        assert!(home.report(&config, "status").await.contains("except shop.example.org"));

        home.update(&config, next).await;
        assert_eq!(home.addresses(["shop.example.org"]), [VPS]);
    }
}

/// Version 0.13.0 has taken such sites for the home's, repaired by hand after a change.
#[dynflare_testkit::test]
async fn sites_that_a_saved_state_lets_follow_still_do_unless_the_old_address_returns() {
    for (next, expected) in [(NEW, NEW), (OLD, VPS)] {
        let home = turned_on_during_detour().await;
        let file = home.state().join("memory.json");
        let text = fs::read_to_string(&file).expect("a state file");
        let mut saved: Value = serde_json::from_str(&text).expect("JSON");
        saved["watch"]["addresses"][VPS]["ignores_lists_until"] = json!([OLD]);
        fs::write(file, saved.to_string()).expect("the file can be written");

        home.update(&home.lab.config(SETTINGS), next).await;
        assert_eq!(home.addresses(["shop.example.org"]), [expected]);
    }
}

#[dynflare_testkit::test]
async fn a_first_start_through_a_vps_does_not_take_its_sites_and_the_reports_say_so() {
    for next in [OLD, NEW] {
        let home = Home::with(&[]).await;
        for hostname in ["paused.example.org", "shop.example.org"] {
            home.add(FakeRecord::new("A", hostname, VPS));
        }
        let paused = SETTINGS.replace("']", "', 'cloudflare:example.org:A:paused?paused=true']");
        let config = home.lab.config(&paused);

        home.update(&config, VPS).await.warns("");
        for command in ["status", "plan"] {
            let shown = home.report(&config, command).await;
            let exception = "too, except shop.example.org, and domains added since the last change";
            assert!(shown.contains(exception), "{shown}");
        }

        say(&home.lab, next);
        let plan = home.report(&config, "plan").await;
        assert!(plan.contains("too, except shop.example.org"), "the change is pending: {plan}");

        home.add(FakeRecord::new("A", "later.example.org", VPS));
        home.update(&config, next).await;
        assert_eq!(home.addresses(["shop.example.org", "later.example.org"]), [VPS, next]);
        assert!(!home.report(&config, "status").await.contains("except"));
    }
}

#[dynflare_testkit::test]
async fn a_run_without_a_state_names_the_hostnames_that_it_leaves_behind() {
    const NOTE: &str = "cloud.example.org still points to 203.0.113.7, as your hostnames did";

    for (settings, has_note) in [(SETTINGS, true), (WITHOUT_SETTING, false)] {
        let home = Home::with(&["cloud.example.org"]).await;
        home.add(FakeRecord::new("A", "phone.example.org", OLD).comment("Dynflare:other"));
        let config = home.lab.config(settings);

        let note = home.update(&config, NEW).await.stderr;
        assert!(if has_note { note.contains(NOTE) } else { note.is_empty() }, "{note}");
        assert_eq!(home.addresses(["cloud.example.org"]), [OLD]);

        fs::remove_dir_all(home.state()).expect("a state directory");
        home.update(&config, NEW).await.warns("");
    }

    let home = Home::with(&["cloud.example.org"]).await;
    say(&home.lab, NEW);
    let config = home.lab.config(SETTINGS);
    let daemon = Daemon::start_in(home.lab, &Start { config: &config, ..Start::default() });
    wait_for(async || daemon.process.log(), |log| log.contains(NOTE)).await;
}

/// Version 0.12.0 has written this file. It has reported a hostname after an earlier change, and
/// the machine has just begun a detour through the VPS, on which `shop.example.net` runs.
#[dynflare_testkit::test]
async fn the_state_of_the_previous_version_is_read_whole_and_its_lists_keep_their_effect() {
    const SAVED: &str = include_str!("../../state/released/following-0.12.json");
    let home = Home::with(&[]).await;
    for hostname in ["home.example.org", "nas.example.org", "shop.example.net"] {
        home.set(hostname, VPS);
    }
    fs::create_dir(home.state()).expect("a new folder");
    fs::write(home.state().join("memory.json"), SAVED).expect("a new file");

    let mut read = json!(dynflare_engine::state_file::StateFile::open(&home.state()).saved_state);
    read["version"] = json!(1);
    let saved: Value = serde_json::from_str(SAVED).expect("JSON");
    assert_eq!(read, saved);

    let since = saved["watch"]["following"]["stays"][VPS]["since"].as_i64().expect("a time");
    move_times(&home.state(), i64::try_from(dynflare_engine::now()).expect("a time") - since);
    let config = home.lab.config(SETTINGS);
    home.update(&config, VPS).await.says("").warns("");
    assert_eq!(home.lab.cloudflare.writes(), []);
    assert!(home.report(&config, "status").await.contains("except shop.example.net, and"));

    home.update(&config, THIRD).await;
    assert_eq!(home.addresses(["nas.example.org", "shop.example.net"]), [THIRD, VPS]);
}
