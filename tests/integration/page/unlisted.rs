//! Turning `update_unlisted` on and off in the web UI.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, HOME, ORG_TOKEN};
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui, start_with_password};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord};
use dynflare_testkit::harness::wait_for;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;

const LINK: &str = "href=\"unlisted\"";

#[dynflare_testkit::test]
async fn the_setting_is_turned_on_and_off_after_a_forecast_and_changes_no_record() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_record("example.org", FakeRecord::new("A", "nas.example.org", ADDRESS));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    log_in(&mut visitor).await;
    let load = async || visitor.send("GET", "/", "", "").await;
    let page = wait_for(load, |page| page.body.contains("Last check")).await;
    page.shows(&["Unlisted hostnames at Cloudflare do not follow", LINK]);
    let before = home.everything();

    let question = visitor.get("/unlisted").await;
    question.shows(&[
        "<ul id=\"following\"><li>nas.example.org points to",
        "<ul id=\"staying\"><li>www.example.org points to",
        "stays at one Internet connection",
    ]);
    visitor.submit(&question, "/unlisted", "turn=maybe").await.shows(&["was not changed"]);
    assert_eq!(home.everything(), before);

    for (value, line, saved) in
        [("on", "follow your IP address, too", true), ("off", "do not follow", false)]
    {
        let result = visitor.submit(&question, "/unlisted", &format!("turn={value}")).await;
        result.shows(&[&format!("Unlisted hostnames at Cloudflare {line}"), LINK]);
        assert!(home.read("dynflare.toml").contains(&format!("update_unlisted = {saved}\n")));
    }
    assert_eq!(home.lab.cloudflare.writes().len(), before.1);
    assert!(home.run(&["history"]).await.stdout.contains("let your other hostnames follow"));
}

#[dynflare_testkit::test]
async fn each_hostname_with_the_address_that_would_not_follow_has_its_reason_and_a_link() {
    let home = ConfiguredUser::new().await;
    for line in [
        "add kept.example.org paused.example.org",
        "remove kept.example.org --keep-records",
        "set paused.example.org paused=true",
    ] {
        home.type_in(line).await.exits(0);
    }
    for record in [
        FakeRecord::new("A", "other.example.org", ADDRESS).comment("dynflare:other"),
        FakeRecord::new("A", "two.example.org", ADDRESS),
        FakeRecord::new("A", "two.example.org", "198.51.100.9"),
    ] {
        home.lab.cloudflare.add_record("example.org", record);
    }
    let (_daemon, mut visitor) = start_with_password(&home).await;
    log_in(&mut visitor).await;

    let page = visitor.get("/unlisted").await;
    page.shows(&["None today; the list below has the reasons"]);
    for (label, reason, link) in [
        ("kept", "you have removed it", "add?names=cloudflare%3Aexample.org%3AA%3Akept"),
        ("other", "the comment of its record", "add?names="),
        ("paused", "it is paused", "name?name="),
        ("two", "it has several A records", "add?names="),
    ] {
        let item = page.body.split("<li>").find(|item| item.starts_with(label)).expect(label);
        assert!(item.contains(&format!("your IPv4 address, but {reason}")), "{item}");
        assert!(item.contains(&format!("href=\"{link}")), "{item}");
    }

    home.lab.cloudflare.remove_token(ORG_TOKEN);
    visitor.get("/unlisted").await.shows(&["Unknown, because", "because updates fail: "]);
}

#[dynflare_testkit::test]
async fn pausing_or_removing_the_last_hostname_says_that_the_others_stop_following() {
    for (line, reason) in [
        ("set home.example.org paused=true", "all your listed hostnames at Cloudflare are paused"),
        ("remove home.example.org --keep-records", "none of your listed hostnames is at"),
    ] {
        let home = ConfiguredUser::new().await;
        home.edit("records = [", "update_unlisted = true\nrecords = [");
        let _daemon = home.start_daemon(&[]).await;

        let result = home.type_in(line).await.exits(0).text();
        assert!(result.contains(&format!("no longer follow your IP address, because {reason}")));
        let status = home.run(&["status"]).await.text();
        assert!(status.contains(&format!("because {reason}")), "{status}");
    }
}

#[dynflare_testkit::test]
async fn with_the_setting_the_diagnosis_does_not_advise_limiting_the_token() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_token(ORG_TOKEN, FakePermissions::all());
    let advises = async || home.run(&["doctor", "-v"]).await.text().contains("limit it to");

    assert!(advises().await);
    home.edit("records = [", "update_unlisted = true\nrecords = [");
    assert!(!advises().await);
}

#[dynflare_testkit::test]
async fn where_the_setting_cannot_be_saved_the_line_says_what_to_set() {
    let cases: [(&[(&str, &str)], &str); 3] = [
        (&[("RECORDS", HOME)], "DYNFLARE_UPDATE_UNLISTED=true"),
        (&[("DYNFLARE_UPDATE_UNLISTED", "true")], "DYNFLARE_UPDATE_UNLISTED=false"),
        (&[], "update_unlisted = true"),
    ];
    for (variables, setting) in cases {
        let home = ConfiguredUser::new().await;
        if variables.is_empty() {
            let read_only = fs::Permissions::from_mode(0o444);
            fs::set_permissions(home.path("dynflare.toml"), read_only).expect("a file");
        }
        let variables = [variables, &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)]].concat();
        let (_daemon, mut visitor) = start_web_ui(home.words(&["run"]), &variables).await;
        log_in(&mut visitor).await;

        let load = async || visitor.send("GET", "/", "", "").await;
        let page = wait_for(load, |page| page.body.contains("Last check")).await;
        let setting = format!("<code>{setting}</code>");
        page.shows(&[&setting]);
        assert!(!page.body.contains(LINK), "{setting}");
        visitor.get("/unlisted").await.shows(&["cannot save this setting", &setting]);

        let before = home.everything();
        for answer in ["turn=on", "turn=off"] {
            visitor.submit(&page, "/unlisted", answer).await.shows(&["was not changed"]);
        }
        assert_eq!(home.everything(), before);
    }
}

/// A container with `RECORDS` needs such a file for settings that have no variable.
#[dynflare_testkit::test]
async fn a_file_without_hostnames_is_no_reason_to_remove_the_variable() {
    let home = ConfiguredUser::new().await;
    home.edit("  \"home.example.org\", # my router\n", "");
    let variables = [("RECORDS", HOME), ("CLOUDFLARE_API_TOKEN", ORG_TOKEN)];
    let _daemon = home.start_daemon(&variables).await;

    let status = home.run(&["status"]).await.text();
    assert!(status.contains(HOME) && !status.contains("RECORDS"), "{status}");
}

#[dynflare_testkit::test]
async fn the_forecast_names_the_hostnames_that_follow_after_the_first_day() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_record("example.org", FakeRecord::new("A", "nas.example.org", ADDRESS));

    // The only listed hostname is outdated at the start.
    home.edit(HOME, "www.example.org");
    fs::remove_dir_all(home.path("state")).expect("the state directory");
    home.run(&["update"]).await.exits(0);
    let (_daemon, mut visitor) = start_with_password(&home).await;
    log_in(&mut visitor).await;

    let page = visitor.get("/unlisted").await;
    page.shows(&["These would follow after the first day"]);
    let waiting =
        page.body.split("<ul id=\"waiting\">").nth(1).and_then(|rest| rest.split("</ul>").next());
    assert!(waiting.is_some_and(|list| list.contains("nas.example.org")), "{}", page.body);
    assert!(!page.body.contains("would not follow"), "{}", page.body);
}
