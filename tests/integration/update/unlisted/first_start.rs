//! The first check with `update_unlisted`, which cannot know what happened before.

use super::{Home, NEW, OLD, SETTINGS, THIRD, VPS, say};
use crate::support::daemon::{Daemon, Start};
use crate::support::receiver::{receiver, wait_for_request};
use crate::support::state::{move_times, pass_time};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::wait_for;
use serde_json::{Value, json};
use std::fs;

const WITHOUT_SETTING: &str = "records = ['cloudflare:example.org:A:home']";

const DAY: u64 = 24 * 60 * 60;
const HOLD: &str = "will only follow your IP address once it has stayed the same for a day";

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

/// A home in which only the listed hostname is outdated.
async fn with_outdated_record() -> Home {
    let home = Home::with(&["cloud.example.org", "shop.example.net"]).await;
    home.set("home.example.org", THIRD);
    home.add(FakeRecord::new("A", "phone.example.org", OLD).comment("dynflare:other"));
    home
}

#[dynflare_testkit::test]
async fn correct_sites_follow_a_day_after_the_first_run_has_replaced_an_outdated_address() {
    const ENTRIES: &str = "cloudflare:example.org:A:cloud cloudflare:example.net:A:shop";
    let home = with_outdated_record().await;
    let (phone, messages) = receiver().await;
    let config = home.lab.config(&format!(
        "{SETTINGS}\nnotify.ntfy = {{ base_url = '{}', topic = 'phone', on = ['refused'] }}",
        phone.base()
    ));

    let note = home.update(&config, OLD).await.stderr;
    for text in [note, home.report(&config, "status").await, home.report(&config, "doctor").await] {
        assert!(text.contains(&format!("cloud.example.org and shop.example.net {HOLD}")), "{text}");
        assert!(text.contains(&format!(" add {ENTRIES} --config ")), "{text}");
    }

    pass_time(&home.state(), DAY);
    home.update(&config, OLD).await.warns("");
    assert!(!home.report(&config, "status").await.contains("except"));

    home.update(&config, NEW).await;
    let hostnames = ["cloud.example.org", "shop.example.net", "phone.example.org"];
    assert_eq!(home.addresses(hostnames), [NEW, NEW, OLD]);
    assert_eq!(messages.len(), 1);
}

#[dynflare_testkit::test]
async fn the_daemon_announces_the_held_sites_and_its_command_lets_them_follow_at_once() {
    let home = with_outdated_record().await;
    let (phone, mut messages) = receiver().await;
    let config = home.lab.config(&format!(
        "{SETTINGS}\nnotify.ntfy = {{ base_url = '{}', topic = 'phone' }}",
        phone.base()
    ));
    let daemon = Daemon::start_in(home.lab, &Start { config: &config, ..Start::default() });

    let message = wait_for_request(&mut messages, HOLD).await;
    daemon.shows(HOLD).await;

    let (_, command) = message.split_once(" add ").expect("a command");
    let entries = command.split(' ').take_while(|word| word.starts_with("cloudflare:"));
    let words: Vec<&str> = ["add", "--yes"].into_iter().chain(entries).collect();
    daemon.task(&words).await.exits(0);
    assert!(!daemon.shows("up to date: 3 hostnames").await.contains(HOLD));
}

#[dynflare_testkit::test]
async fn a_first_run_that_holds_no_hostname_back_sends_no_message() {
    let home = Home::with(&[]).await;
    home.add(FakeRecord::new("A", "phone.example.org", NEW).comment("dynflare:other"));
    home.update(&home.lab.config(SETTINGS), NEW).await.warns("");
}

#[dynflare_testkit::test]
async fn the_sites_of_a_vps_stay_if_the_home_returns_after_a_long_first_detour() {
    let home = turned_on_during_detour().await;
    let config = home.lab.config(SETTINGS);
    pass_time(&home.state(), 2 * DAY);
    home.update(&config, VPS).await;

    home.update(&config, OLD).await;
    assert_eq!(home.addresses(["shop.example.org"]), [VPS]);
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

        let note = home.update(&config, VPS).await.stderr;
        assert!(note.starts_with(&format!("note: shop.example.org {HOLD}")), "{note}");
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
    move_times(
        &home.state(),
        i64::try_from(dynflare_engine::now().as_secs()).expect("a time") - since,
    );
    let config = home.lab.config(SETTINGS);
    home.update(&config, VPS).await.says("").warns("");
    assert_eq!(home.lab.cloudflare.writes(), []);
    assert!(home.report(&config, "status").await.contains("except shop.example.net, and"));

    home.update(&config, THIRD).await;
    assert_eq!(home.addresses(["nas.example.org", "shop.example.net"]), [THIRD, VPS]);
}
