//! `status` without a daemon, if the configuration cannot be loaded.

use crate::advice::user::{Files, HOME, User, assert_has, assert_lacks, write_private};
use crate::support::lab::TOKEN;
use serde_json::Value;
use std::fs::{self, File};
use std::time::{Duration, SystemTime};

#[dynflare_testkit::test]
async fn the_error_comes_first_and_nothing_claims_a_success() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    user.set_records(&[HOME, "cloudflare:exmaple.org:A:nas"]);
    assert_ne!(user.run("update").await.1, 0);

    for (from, to) in [(":home", ":home?proxyed=true"), ("token =", "tokn ="), ("= 1", "= [")] {
        user.set_records(&[HOME]);
        user.edit(from, to);

        let (screen, code) = user.run("status").await;
        assert!(screen.starts_with("error: the configuration is invalid\n"), "{screen}");
        assert_has(&screen, "\nno hostname is updated until this is corrected · last run");
        assert_lacks(&screen, "up to date");
        assert_lacks(&screen, "exmaple");
        assert_eq!(code, 0);

        let json: Value = serde_json::from_str(&user.run("status --json").await.0).expect("JSON");
        assert_eq!(json["problems"][0]["title"], "the configuration is invalid");
    }
}

#[dynflare_testkit::test]
async fn what_only_the_crontab_has_is_no_error() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    user.edit(TOKEN, "env:OF_CRON");
    user.edit(":home", ":nas?comment=dynflare:me");
    user.add_setting("panel = 2\nquorum = 3");
    assert_eq!(user.type_in(&format!("OF_CRON={TOKEN} dynflare --panel 5 --owner me")).await.1, 0);

    let status = user.read("status").await;
    assert!(status.starts_with("up to date"), "{status}");
    assert_lacks(&status, "configuration");
    assert_lacks(&status, "no daemon is running");

    // No run has shown that a changed file works.
    let later = SystemTime::now() + Duration::from_secs(60);
    File::open(user.file()).and_then(|file| file.set_modified(later)).expect("an own file");
    assert_has(&user.read("status").await, "warning: the changed configuration only works with");
}

#[dynflare_testkit::test]
async fn a_file_that_cannot_be_opened_and_the_own_variables_are_no_error() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    for line in ["dynflare status --config missing.toml", "DYNFLARE_PANEL=many dynflare status"] {
        let (screen, _) = user.type_in(line).await;
        assert!(screen.starts_with("up to date: 1 hostname"), "{screen}");
    }
}

#[dynflare_testkit::test]
async fn a_missing_token_file_is_reported_without_reading_any_secret() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let key = user.file().with_file_name("my-key.txt");
    write_private(&key, TOKEN);
    user.edit(TOKEN, "file:my-key.txt");
    assert_eq!(user.run("update").await.1, 0);
    assert!(user.read("status").await.starts_with("up to date"));

    fs::remove_file(&key).expect("an own file");
    let (screen, code) = user.run("status").await;
    assert!(screen.starts_with("error: a file with a token or password is missing"), "{screen}");
    assert_has(&screen, "my-key.txt");
    assert_lacks(&screen, "up to date");
    assert_eq!(code, 0);

    // A later run shows that the crontab has the token.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    assert_eq!(user.type_in(&format!("CLOUDFLARE_API_TOKEN={TOKEN} dynflare")).await.1, 0);
    assert_lacks(&user.read("status").await, "is missing");

    // Only the job has these secrets, and `status` starts no program.
    let trace = user.path("started");
    let program = format!("cmd:touch {}", trace.display());
    let mut current = "file:my-key.txt";
    for reference in ["env:OF_CRON", "credential:token", &program] {
        user.edit(current, reference);
        current = reference;
        assert_lacks(&user.read("status").await, "is missing");
    }
    assert!(!trace.exists());
}
