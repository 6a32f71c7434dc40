//! Credentials do not reach child processes, output or saved state.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::folder::{Folder, write_program};
use std::fs;

/// A program that saves its environment and prints an address.
fn nosy(folder: &Folder) -> String {
    let kept = folder.path().join("environment").display().to_string();
    let path = folder.path().join("nosy");
    write_program(&path, format!("#!/bin/sh\nenv > {kept}\necho 203.0.113.7\n"));
    path.display().to_string()
}

#[dynflare_testkit::test]
async fn does_not_pass_credentials_to_the_program_of_a_command_source() {
    let folder = Folder::new();
    let config = folder.file(
        "dynflare.toml",
        "version = 1\n[providers.other]\ntype = \"cloudflare\"\ntoken = \"env:OTHER_TOKEN\"\n",
    );
    let arguments =
        ["--config", &config.display().to_string(), "--panel", "1", "--allow", "203.0.113.0/24"];
    let mut arguments: Vec<String> = arguments.map(str::to_owned).into();
    arguments.extend([
        "--source".to_owned(),
        format!("command:{}", nosy(&folder)),
        "detect".to_owned(),
    ]);
    let secret = [
        ("CLOUDFLARE_API_TOKEN", TOKEN),
        ("CF_API_EMAIL", TOKEN),
        ("RFC2136_KEY", TOKEN),
        ("OTHER_TOKEN", TOKEN),
        ("CLOUDFLARE_API_KEY", "env:THIRD_TOKEN"),
        ("THIRD_TOKEN", TOKEN),
    ];
    let kept = [("PATH", "/usr/bin:/bin"), ("HOME", "/home/somebody"), ("ROUTER", "192.0.2.1")];
    let variables: Vec<_> = secret.iter().chain(&kept).copied().collect();
    dynflare(arguments).envs(&variables).run().await.exits(0);
    let environment =
        fs::read_to_string(folder.path().join("environment")).expect("kept by the program");
    assert!(!environment.contains(TOKEN), "{environment}");
    for (name, value) in kept {
        assert!(environment.contains(&format!("{name}={value}\n")), "{environment}");
    }
}

#[dynflare_testkit::test]
async fn no_output_and_no_saved_state_contains_the_token() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let record = "cloudflare:example.org:A:home";
    for arguments in [
        &["update", "-v"][..],
        &["update", "--json"],
        &["plan", "-vv"],
        &["records"],
        &["records", "--json"],
        &["detect", "-v"],
        &["check"],
        &["config"],
        &["config", "--json"],
        &["sources", "--json"],
        &["providers", "cloudflare"],
        &["update", "-v", "--record", TOKEN],
        &["update", "--json", "--source", TOKEN],
        &["update", "--quorum", TOKEN],
    ] {
        let ran = lab.update(&[record], arguments).await;
        // A token that the user passed as the value of a wrong argument is shown in the error
        // message.
        let mistaken = arguments.contains(&TOKEN);
        assert!(mistaken || !ran.text().contains(TOKEN), "{arguments:?}: {ran:?}");
        assert!(!ran.stdout.is_empty() || !ran.stderr.is_empty(), "{arguments:?}");
    }
    let memory =
        fs::read_to_string(lab.folder.path().join("state").join("memory.json")).expect("was saved");
    assert!(!memory.contains(TOKEN));
}

#[dynflare_testkit::test]
async fn names_the_file_of_a_rejected_token() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let table = "[providers.cloudflare]\n";
    let config = lab
        .config("records = [\"cloudflare:example.org:A:home\"]")
        .replace(table, &format!("{table}token = \"credential:cloudflare-token\"\n"));
    let config = lab.folder.file("dynflare.toml", &config).display().to_string();
    let unknown_token = "cfut_nobodyKnowsThisTokenAnyMore0123456789abcdefghijk";
    let file = lab.folder.file("cloudflare-token", unknown_token);
    let state = lab.folder.path().join("state").display().to_string();
    let hint = format!(
        "run `dynflare login cloudflare --config {config}` to enter new credentials; \
         create a token with \
         Zone.DNS:Edit for your domain (https://dash.cloudflare.com/profile/api-tokens); Dynflare \
         reads the token from `{}`",
        file.display()
    );
    for arguments in [&["update"][..], &["update", "--json"], &["doctor"]] {
        let all = [&["--config", config.as_str()], arguments].concat();
        let ran = dynflare(all).env("STATE_DIRECTORY", &state).run().await.exits(1);
        let output = ran.stdout + &ran.stderr;
        assert!(output.contains(&hint), "{arguments:?}: {output}");
        assert!(!output.contains(unknown_token), "{output}");
    }
}
