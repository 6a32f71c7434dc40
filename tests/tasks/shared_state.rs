//! What commands say about records that only the saved state has.

use crate::support::lab::program;
use crate::tasks::everyday::Home;
use std::fs;

const NOTE: &str = "is not in this configuration, and was last written";

async fn status(home: &Home) -> String {
    home.run(&["status"]).await.exits(0).stdout
}

#[tokio::test]
async fn a_record_of_another_configuration_gets_no_note_while_that_exists() {
    let home = Home::new().await;
    let text = home.read("dynflare.toml").replace("home.example.org", "nas.example.org");
    let other = home.lab.folder.file("other.toml", &text);
    let [config, state] = [&other, &home.path("state")].map(|path| path.display().to_string());
    let update = ["--config", &config, "--state-dir", &state].map(str::to_owned);
    program(update.to_vec(), Vec::new()).await.exits(0);

    let shown = status(&home).await;
    assert!(shown.contains("not configured") && !shown.contains(NOTE), "{shown}");

    fs::remove_file(other).expect("a file");
    assert!(status(&home).await.contains(&format!("nas.example.org A {NOTE}")));
}

#[tokio::test]
async fn only_a_name_that_this_configuration_has_had_gets_a_note() {
    let home = Home::new().await;
    let before = home.read("dynflare.toml");
    home.run(&["add", "added.example.org"]).await.exits(0);
    home.run(&["update", "added.example.org", "argument.example.org"]).await.exits(0);
    home.lab.folder.file("dynflare.toml", &before);

    let shown = status(&home).await;
    assert!(shown.contains(&format!("added.example.org A {NOTE}")), "{shown}");
    assert_eq!(shown.matches(NOTE).count(), 1, "{shown}");
}

#[tokio::test]
async fn a_family_that_the_user_keeps_gets_no_advice_to_delete_it() {
    let home = Home::new().await;
    let ran = home.run(&["set", "home.example.org", "type=A", "--keep-records"]).await.exits(0);
    assert!(ran.stderr.contains("AAAA record, it stays at Cloudflare"), "{ran:?}");
}
