//! `dynflare add`, `set`, `remove`, `login`, `notify add` and `page`, against a fake Cloudflare.

use crate::support::configured_user::{
    ADDRESS, ConfiguredUser, NET_TOKEN, NEW_TOKEN, ORG_TOKEN, ntfy,
};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakePermissions;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::atomic::Ordering;

#[dynflare_testkit::test]
async fn a_new_name_is_created_with_a_short_ttl_and_the_file_keeps_its_comments() {
    let home = ConfiguredUser::new().await;
    fs::set_permissions(home.path("dynflare.toml"), fs::Permissions::from_mode(0o640))
        .expect("a file");
    let before = home.everything();
    let ran = home.run(&["add", "nas.example.org", "--dry-run"]).await.exits(0);
    assert!(ran.stdout.contains("nas.example.org A: create 203.0.113.7"), "{ran:?}");
    assert_eq!(home.everything(), before);

    let ran = home.run(&["add", "nas.example.org,git.example.org", "--type", "A"]).await.exits(0);
    assert!(ran.stdout.contains("nas.example.org A: created 203.0.113.7"), "{ran:?}");
    for name in ["nas.example.org", "git.example.org"] {
        assert_eq!(
            home.record(name).map(|record| (record.content, record.ttl)),
            Some((ADDRESS.to_owned(), 60))
        );
    }
    let text = home.read("dynflare.toml");
    assert!(
        text.contains("  \"home.example.org\", # my router\n  \"")
            && text.contains("nas?ttl=60\",\n"),
        "{text}"
    );
    assert_eq!(
        fs::metadata(home.path("dynflare.toml")).expect("a file").permissions().mode() & 0o777,
        0o640
    );
    // The next check adds the changes to the history.
    home.run(&["update"]).await;
    let history = home.run(&["history", "nas.example.org"]).await.exits(0).stdout;
    assert!(
        history.contains("nas.example.org") && !history.contains("git.example.org"),
        "{history}"
    );

    let before = home.everything();
    let ran = home.run(&["add", "NAS.example.org."]).await.exits(0);
    assert!(ran.stderr.contains("nas.example.org is already in the configuration"), "{ran:?}");
    assert_eq!(home.everything(), before);
}

#[dynflare_testkit::test]
async fn the_proxy_for_new_hostnames_is_saved_and_leaves_an_existing_one_direct() {
    let home = ConfiguredUser::new().await;
    home.type_in("update").await.exits(0);

    let set = home.type_in("set home.example.org proxied=new").await.exits(0).text();
    assert!(set.contains("the proxy stays off, because this hostname is not new"), "{set}");
    home.type_in("add nas.example.org proxied=new").await.exits(0);

    assert_eq!(home.read("dynflare.toml").matches("proxied=new").count(), 2);
    let is_proxied = |name| home.record(name).expect("a record").proxied;
    assert_eq!(["home.example.org", "nas.example.org"].map(is_proxied), [false, true]);
}

#[dynflare_testkit::test]
async fn a_script_confirms_with_an_option_and_keeps_the_ttl() {
    let home = ConfiguredUser::new().await;
    let ttl = home.record("www.example.org").expect("a record").ttl;
    let ran = home.run(&["add", "www.example.org", "--yes", "--json"]).await.exits(0);
    let value: Value = serde_json::from_str(&ran.stdout).expect("one JSON value");
    assert_eq!(value["changes"][0], json!("www.example.org A: 198.51.100.4 -> 203.0.113.7"));
    assert!(value["notes"].to_string().contains("dynflare set www.example.org ttl=60"), "{value}");
    assert_eq!(home.record("www.example.org").expect("a record").ttl, ttl);
}

#[dynflare_testkit::test]
async fn the_json_only_reports_a_change_the_first_time() {
    let home = ConfiguredUser::new().await;
    let changed = async |line: &str| {
        let ran = home.type_in(&format!("{line} --json")).await.exits(0);
        serde_json::from_str::<Value>(&ran.stdout).expect("one JSON value")["changed"].clone()
    };

    let login = format!("login {}", home.token_option(NEW_TOKEN));
    let remove = "remove nas.example.org --yes";
    for line in ["add nas.example.org", "set nas.example.org ttl=120", &login, remove] {
        assert_eq!([changed(line).await, changed(line).await], [true, false], "{line}");
    }
    assert_eq!(changed("remove nas.example.org --delete-records --yes").await, true);
}

#[dynflare_testkit::test]
async fn nothing_is_saved_if_the_token_cannot_write() {
    let home = ConfiguredUser::new().await;
    let read_only = FakePermissions::all().read_only();
    home.lab.cloudflare.add_token(ORG_TOKEN, read_only);
    let (files, _) = home.everything();
    let ran = home.run(&["add", "nas.example.org"]).await.exits(1);
    assert!(ran.stderr.ends_with("the configuration was not changed\n"), "{ran:?}");
    assert_eq!((home.everything().0, home.record("nas.example.org").is_some()), (files, false));
}

#[dynflare_testkit::test]
async fn options_are_applied_at_once_and_a_paused_name_keeps_its_address() {
    let home = ConfiguredUser::new().await;
    // Also without a saved state, which shows what the user has changed.
    fs::remove_dir_all(home.path("state")).expect("a folder");
    home.run(&["set", "home.example.org", "ttl=120", "comment=a&b dynflare"]).await.exits(0);
    let record = home.record("home.example.org").expect("a record");
    assert_eq!((record.ttl, record.comment.as_deref()), (120, Some("a&b dynflare")));
    home.run(&["set", "home.example.org", "proxied=true", "ttl=", "comment="]).await.exits(0);
    assert!(home.record("home.example.org").expect("a record").proxied);
    assert!(home.read("dynflare.toml").contains("\"home.example.org?proxied=true\", # my router"));

    home.run(&["set", "home.example.org", "paused=true"]).await.exits(0);
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    home.run(&["update"]).await.exits(0);
    assert_eq!(home.addresses("home.example.org"), [ADDRESS]);
    home.run(&["set", "home.example.org", "paused=false"]).await.exits(0);
    assert_eq!(home.addresses("home.example.org"), ["203.0.113.8"]);

    let before = home.everything();
    for (words, expected) in [
        (["hoem.example.org", "ttl=60"], "did you mean `home.example.org`?"),
        (["home.example.org", "proxy=true"], "there is no such option"),
        (["home.example.org", "proxied"], "it has no value"),
        (["home.example.org", "ttl=soon"], "`ttl`"),
    ] {
        let ran = home.run(&[&["set"], &words[..]].concat()).await.exits(2);
        assert!(ran.stderr.contains(expected), "{words:?}: {ran:?}");
    }
    assert_eq!(home.everything(), before);
}

#[dynflare_testkit::test]
async fn credentials_are_only_replaced_by_ones_that_can_update_all_names() {
    let home = ConfiguredUser::new().await;
    let before = home.everything();
    for wrong in ["cfut_mistyped", NET_TOKEN] {
        home.run_with(&["login"], &[("CLOUDFLARE_API_TOKEN", wrong)]).await.exits(1);
    }
    assert!(
        home.run(&["login", "duckdns"])
            .await
            .exits(2)
            .stderr
            .contains("the accounts are `cloudflare`")
    );
    assert_eq!(home.everything(), before);
    let text = home.read("dynflare.toml");
    home.run_with(&["login"], &[("CLOUDFLARE_API_TOKEN", NEW_TOKEN)]).await.exits(0);
    assert_eq!([home.read("token").trim(), &home.read("token.backup")], [NEW_TOKEN, ORG_TOKEN]);
    assert_eq!(home.read("dynflare.toml"), text);

    // This also works if the file is missing.
    fs::remove_file(home.path("token")).expect("a file");
    home.run_with(&["login"], &[("CLOUDFLARE_API_TOKEN", ORG_TOKEN)]).await.exits(0);
    assert_eq!(home.read("token").trim(), ORG_TOKEN);
}

#[dynflare_testkit::test]
async fn a_notification_is_only_saved_if_its_test_message_is_accepted() {
    let (home, (server, count)) = (ConfiguredUser::new().await, ntfy().await);
    let url = format!("{}/secret-topic?scheme=http", server.base().replace("http:", "ntfy:"));
    let before = home.everything();
    home.run(&["notify", "add", &url]).await.exits(1);
    assert_eq!(home.everything(), before);
    home.run(&["notify", "add", &url]).await.exits(0);
    assert!(!home.read("dynflare.toml").contains("secret-topic"));
    home.run(&["notify", "test", "ntfy"]).await.exits(0);
    assert_eq!(
        (count.load(Ordering::Relaxed), home.read("notify-ntfy-topic").as_str()),
        (3, "secret-topic\n")
    );
}

#[dynflare_testkit::test]
async fn a_configuration_that_cannot_be_written_gets_instructions() {
    let home = ConfiguredUser::new().await;
    let before = home.everything();
    let ran = home
        .run_with(&["add", "nas.example.org", "--type", "A"], &[("RECORDS", "home.example.org")])
        .await
        .exits(1);
    assert!(
        ran.stderr.contains("RECORDS=home.example.org,cloudflare:example.org:A:nas?ttl=60\n"),
        "{ran:?}"
    );
    fs::set_permissions(home.path("dynflare.toml"), fs::Permissions::from_mode(0o444))
        .expect("a file");
    let ran = home.run(&["set", "home.example.org", "ttl=60"]).await.exits(1);
    assert!(ran.stderr.contains("  +   \"home.example.org?ttl=60\", # my router\n"), "{ran:?}");
    assert_eq!(home.everything(), before);
}

#[dynflare_testkit::test]
async fn only_a_hash_of_the_password_is_saved() {
    let home = ConfiguredUser::new().await;
    let file = |text| home.lab.folder.file("given", text).display().to_string();
    assert!(
        home.run(&["page", "--password-file", &file("short")])
            .await
            .exits(2)
            .stderr
            .contains("8 characters")
    );
    let ran = home.run(&["page", "--password-file", &file("correct horse")]).await.exits(0);
    assert!(ran.stderr.contains(":9153/") && ran.stderr.contains("does not use HTTPS"), "{ran:?}");
    assert!(home.read("page-password").starts_with("$argon2id$"));
    let shown = home
        .run_with(&["config"], &[("DYNFLARE_PAGE_PASSWORD", "correct horse")])
        .await
        .exits(0)
        .stdout;
    assert!(shown.contains("page_password") && !shown.contains("horse"), "{shown}");
    let ran = home.run_with(&["check"], &[("DYNFLARE_PAGE_PASSWORD", "horse")]).await.exits(2);
    assert!(!ran.stderr.contains("horse"), "{ran:?}");
    home.run(&["page", "--off"]).await.exits(0);
    assert!(!home.read("dynflare.toml").contains("page_password"));
}

#[dynflare_testkit::test]
async fn the_help_is_short_and_guesses_lead_to_the_right_command() {
    let run = async |line: &str| dynflare(line.split(' ')).run().await;
    let help = run("--help").await.exits(0).stdout;
    let places = ["Examples:", "Set up:", "Every day:", "Find problems:", "Advanced:"]
        .map(|title| help.find(title));
    assert!(places[0].is_some() && places.is_sorted() && help.lines().count() <= 36, "{help}");
    let help = run("kick --help").await.exits(0).stdout;
    assert!(help.contains("--state-dir") && !help.contains("--quorum"), "{help}");
    assert!(run("detect --help").await.stdout.contains("--quorum"));
    let help = run("update --help").await.stdout;
    assert!(help.contains("--source") && help.contains("--privacy"), "{help}");
    for command in ["update --help", "doctor --help"] {
        let help = run(command).await.stdout;
        assert!(help.lines().count() <= 45, "{help}");
    }
    assert!(!run("service install --help").await.stdout.contains("--quorum"));
    run("providers --quorum 3").await.exits(0);
    for (line, command) in [
        ("list", "dynflare status"),
        ("logs", "dynflare service logs"),
        ("stop", "dynflare service uninstall"),
        ("uninstall", "dynflare service uninstall"),
        ("delete nas.example.org", "dynflare remove"),
        ("upgrade", "dynflare service install"),
        ("service restart", "dynflare service install"),
    ] {
        let ran = run(line).await.exits(2);
        assert!(ran.stderr.contains(command), "{line}: {ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_dry_run_of_remove_asks_nothing() {
    let home = ConfiguredUser::new().await;
    home.run(&["add", "nas.example.org"]).await.exits(0);
    let before = home.everything();

    let ran = home.run(&["remove", "nas.example.org", "--dry-run"]).await.exits(0);
    assert!(
        format!("{}{}", ran.stdout, ran.stderr).contains("to see them, add `--delete-records`"),
        "{ran:?}"
    );
    assert_eq!(home.everything(), before);
}

#[dynflare_testkit::test]
async fn remove_says_that_a_name_was_not_in_this_configuration() {
    let home = ConfiguredUser::new().await;
    let [missing, state] = ["typo.toml", "state"].map(|name| home.path(name).display().to_string());
    let words = ["remove", "home.example.org", "--yes", "-c", &missing, "--state-dir", &state];

    let ran = dynflare(words).run().await.exits(0);
    ran.says("forgot home.example.org\n").warns(&format!(
        "note: home.example.org was not in this configuration ({missing} does not exist); the DNS \
         records stay; another Dynflare job may still update it\n"
    ));
    assert!(!home.path("typo.toml").exists());
}

#[dynflare_testkit::test]
async fn the_removal_of_one_type_does_not_claim_that_the_name_is_removed() {
    let home = ConfiguredUser::new().await;
    let entries =
        "\"cloudflare:example.org:A:home\", \"cloudflare:example.org:AAAA:home?paused=true\"";
    let text = home.read("dynflare.toml").replace("\"home.example.org\"", entries);
    home.lab.folder.file("dynflare.toml", &text);

    let ran = home.run(&["remove", "home.example.org:AAAA", "--keep-records"]).await.exits(0);
    assert!(ran.stdout.contains("removed home.example.org AAAA"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn removing_a_mistyped_hostname_names_the_address_that_it_had() {
    let home = ConfiguredUser::new().await;
    let takeover = "pointed to 198.51.100.4 until Dynflare took it over on 2";
    let without_www = home.read("dynflare.toml");
    home.run(&["add", "www.example.org", "--type", "A", "--yes"]).await.exits(0);

    // The address outlasts the changes that follow.
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    home.run(&["update"]).await;
    assert_eq!(home.addresses("www.example.org"), ["203.0.113.8"]);

    home.lab.folder.file("dynflare.toml", &without_www);
    let status = home.run(&["status"]).await.exits(0);
    assert!(status.stdout.contains(&format!("203.0.113.8; it {takeover}")), "{status:?}");

    let removal = home.run(&["remove", "www.example.org", "--delete-records"]).await.exits(0);
    assert!(removal.stderr.contains(&format!("www.example.org {takeover}")), "{removal:?}");

    let own = home.run(&["remove", "home.example.org", "--keep-records"]).await.exits(0);
    assert!(!own.stderr.contains("pointed to"), "{own:?}");
}
