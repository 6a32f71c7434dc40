//! What commands say about records that only the saved state has.

use crate::support::configured_user::ConfiguredUser;
use crate::support::program::dynflare;
use std::fs;

const NOTE: &str = "is no longer updated, and was last set to";

async fn status(home: &ConfiguredUser) -> String {
    home.run(&["status"]).await.exits(0).stdout
}

#[dynflare_testkit::test]
async fn a_record_of_another_configuration_gets_no_note() {
    let home = ConfiguredUser::new().await;
    let text = home.read("dynflare.toml").replace("home.example.org", "nas.example.org");
    let other = home.lab.folder.file("other.toml", &text);
    let [config, state] = [&other, &home.path("state")].map(|path| path.display().to_string());
    dynflare(["--config", &config, "--state-dir", &state]).run().await.exits(0);

    // A job can create its file for each run.
    fs::remove_file(other).expect("a file");
    let shown = status(&home).await;
    assert!(shown.contains("not configured") && !shown.contains(NOTE), "{shown}");
}

#[dynflare_testkit::test]
async fn a_paused_record_of_another_configuration_gets_no_note() {
    let home = ConfiguredUser::new().await;
    let before = home.read("dynflare.toml");
    home.run(&["add", "nas.example.org"]).await.exits(0);
    let paused = home.read("dynflare.toml").replace("?ttl=60", "?paused=true");
    home.lab.folder.file("other.toml", &paused);
    home.lab.folder.file("dynflare.toml", &before);
    assert!(status(&home).await.contains(NOTE));

    let words = home.words(&["update"]).into_iter();
    dynflare(words.map(|word| word.replace("dynflare.toml", "other.toml"))).run().await.exits(0);
    assert!(!status(&home).await.contains(NOTE));
}

#[dynflare_testkit::test]
async fn a_kept_record_gets_no_note_while_another_job_with_variables_updates_it() {
    let home = ConfiguredUser::new().await;
    let own = [("RECORDS", "home.example.org")];
    let other = [("RECORDS", "nas.example.org")];
    home.run_with(&["update"], &own).await.exits(0);
    home.run_with(&["update"], &other).await.exits(0);
    assert!(home.run_with(&["status"], &own).await.stdout.contains(NOTE));

    home.run_with(&["remove", "nas.example.org:A", "--keep-records"], &own).await.exits(0);
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    home.run_with(&["update"], &other).await.exits(0);

    assert_eq!(home.addresses("nas.example.org"), ["203.0.113.8"]);
    let shown = home.run_with(&["status"], &own).await.stdout;
    assert!(!shown.contains(NOTE), "{shown}");
}

#[dynflare_testkit::test]
async fn only_a_name_that_this_configuration_has_had_gets_a_note() {
    let home = ConfiguredUser::new().await;
    let before = home.read("dynflare.toml");
    std::os::unix::fs::symlink("dynflare.toml", home.path("link.toml")).expect("a folder");
    home.run(&["add", "added.example.org"]).await.exits(0);
    home.run(&["update", "added.example.org", "argument.example.org"]).await.exits(0);
    home.lab.folder.file("dynflare.toml", &before);

    let shown = status(&home).await;
    assert!(shown.contains(&format!("added.example.org A {NOTE}")), "{shown}");
    assert_eq!(shown.matches(NOTE).count(), 1, "{shown}");

    let words = home.words(&["status"]).into_iter();
    assert!(
        dynflare(words.map(|word| word.replace("dynflare.toml", "link.toml")))
            .run()
            .await
            .stdout
            .contains(NOTE)
    );
}

#[dynflare_testkit::test]
async fn a_family_that_the_user_keeps_gets_no_advice_to_delete_it() {
    let home = ConfiguredUser::new().await;
    let ran = home.run(&["set", "home.example.org", "type=A", "--keep-records"]).await.exits(0);
    assert!(ran.stderr.contains("AAAA record, it stays at Cloudflare"), "{ran:?}");
    assert_eq!(ran.stderr.matches("note:").count(), 1, "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_removal_that_only_changes_the_state_fails_if_that_cannot_be_saved() {
    let home = ConfiguredUser::new().await;
    home.run(&["update", "nas.example.org"]).await.exits(0);

    // Unlike the rights of a folder, this limit also applies to root.
    let without_files = "trap '' XFSZ; ulimit -f 0; exec \"$0\" \"$@\"";
    let remove = dynflare(home.words(&["remove", "nas.example.org", "--keep-records"]));
    let output = remove.behind(["sh", "-c", without_files]).run().await.exits(1).says("");
    assert!(output.stderr.contains("cannot save the state file"), "{output:?}");
}

#[dynflare_testkit::test]
async fn a_task_that_also_changes_the_file_says_once_that_the_state_cannot_be_saved() {
    let home = ConfiguredUser::new().await;
    let config = home.path("dynflare.toml").display().to_string();
    let below_a_file = format!("{config}/state");

    for task in ["add nas.example.org", "remove nas.example.org --keep-records"] {
        let words = task.split(' ').chain(["--config", &config, "--state-dir", &below_a_file]);
        let ran = dynflare(words).run().await.exits(0);
        assert_eq!(ran.stderr.matches("cannot save the state file").count(), 1, "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_kept_record_gets_a_note_after_the_configuration_has_had_it_again() {
    let home = ConfiguredUser::new().await;
    home.run(&["add", "nas.example.org"]).await.exits(0);
    let with_name = home.read("dynflare.toml");
    home.run(&["remove", "nas.example.org", "--keep-records"]).await.exits(0);

    for text in [with_name, home.read("dynflare.toml")] {
        home.lab.folder.file("dynflare.toml", &text);
        home.run(&["update"]).await.exits(0);
    }
    assert!(status(&home).await.contains(NOTE));
}

#[dynflare_testkit::test]
async fn remove_uses_the_given_source_to_recognize_a_value_that_the_state_lacks() {
    let home = ConfiguredUser::new().await;
    home.edit("\"home.example.org\"", "\"home.example.org\", \"www.example.org\"");

    let line = "remove www.example.org --delete-records --source static:198.51.100.4 --panel 1 \
                --allow 198.51.100.0/24 -v";
    let ran = home.type_in(line).await.exits(0);
    assert_eq!(home.record("www.example.org"), None, "{ran:?}");
    assert!(!ran.stderr.contains("no effect"), "{ran:?}");
}
