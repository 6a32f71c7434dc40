//! Runs the start script of the app for Home Assistant, which passes the user's options on.

use crate::install::root;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use std::fs;
use std::process::Command;

/// Starts the app with these options and a program in place of Dynflare, and returns what this
/// program prints.
fn start(options: &str, program: &str) -> String {
    let folder = Folder::new();
    let path = folder.path().join("options.json");
    fs::write(&path, options).expect("the file can be written");
    let script =
        fs::read_to_string(root().join("etc/home-assistant/run.sh")).expect("the script exists");
    assert!(
        script.contains("/data/options.json") && script.contains(r#""/usr/bin/dynflare", "run""#)
    );
    let script = script
        .replace("/data/options.json", &format!("'{}'", path.display()))
        .replace(r#""/usr/bin/dynflare", "run""#, program);
    let ran = TestOutput::of(Command::new("/bin/sh").args(["-c", &script])).exits(0);
    ran.stdout
}

#[test]
fn the_app_for_home_assistant_passes_all_values_on_unchanged() {
    if !installed(&["jq"]) {
        return;
    }
    let options = r#"{
        "names": ["home.example.org", "*.lab.example.org?ttl=300"],
        "cloudflare_api_token": "a  b\"c$HOME`id`'*\\d",
        "env": ["DYNFLARE_NOTIFY=one\ntwo"]
    }"#;
    let arguments = start(options, r#""printf", "[%s]""#);
    assert_eq!(arguments, "[--record=home.example.org][--record=*.lab.example.org?ttl=300]");
    let print = r#""sh", "-c", "printf \"%s|%s|\" \"$CLOUDFLARE_API_TOKEN\" \"$DYNFLARE_NOTIFY\"""#;
    assert_eq!(start(options, print), "a  b\"c$HOME`id`'*\\d|one\ntwo|");
    // An empty token would hide one from another place.
    let unset = r#""sh", "-c", "printf %s \"${CLOUDFLARE_API_TOKEN-unset}\"""#;
    assert_eq!(start(r#"{"names": [], "cloudflare_api_token": ""}"#, unset), "unset");
}
