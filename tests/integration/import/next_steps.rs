//! An import in Dynflare's container ends with the steps that start the daemon.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use std::fs;
use std::os::unix::fs::MetadataExt as _;

const COMPOSE_FILE: &str = "services:
  ddns:
    image: favonia/cloudflare-ddns
    environment: [CLOUDFLARE_API_TOKEN=test-token, DOMAINS=home.example.org]
";

/// Imports the text into the file `config`, and returns the messages.
fn import_in_container(folder: &Folder, text: &str, config: &str) -> String {
    fs::write(folder.path().join("old"), text).expect("a file");
    let command = dynflare(["import", "old", "--output", config]).current_dir(folder.path());
    command.env("DYNFLARE_IN_CONTAINER", "true").run_blocking().exits(0).stderr
}

#[test]
fn a_user_of_compose_gets_a_service_that_can_read_the_new_files() {
    let folder = Folder::new();
    let printed = import_in_container(&folder, COMPOSE_FILE, "it's $new.toml");

    let file = fs::metadata(folder.path().join("it's $new.toml")).expect("the configuration");
    let path = folder.path().canonicalize().expect("the folder exists");
    for expected in [
        "`docker compose up --detach`",
        "\nservices:\n  dynflare:\n    image: dynflare\n",
        &format!("\n    user: '{}:", file.uid()),
        &format!("\n      DYNFLARE_CONFIG: '{}/it''s $$new.toml'\n", path.display()),
        &format!("\n      - '.:{}'\n", path.display()),
        "without Compose, run `docker run --detach ",
    ] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
}

#[test]
fn the_new_container_is_confined_and_only_sees_its_own_files() {
    let folder = Folder::new();
    folder.file("token", "test-token");
    let file = COMPOSE_FILE
        .replace("TOKEN=test-token", "TOKEN_FILE=/run/secrets/token, TZ=Europe/Berlin")
        + "    security_opt: [no-new-privileges:true]\n"
        + "    secrets: [token]\nsecrets: {token: {file: ./token}}\n";
    let printed = import_in_container(&folder, &file, "dynflare-config/dynflare.toml");

    let path = folder.path().canonicalize().expect("the folder exists");
    let config = format!("/dynflare-config:{}/dynflare-config", path.display());
    let token = format!("/token:{}/token:ro", path.display());
    let (_, start) = printed.split_once("\nservices:").expect(&printed);
    for expected in [
        "\n    read_only: true\n    cap_drop: [ALL]\n",
        "\n    security_opt: ['no-new-privileges:true']\n",
        "\n      TZ: 'Europe/Berlin'\n",
        &format!("\n    volumes:\n      - '.{config}'\n      - '.{token}'\n      - dynflare:/"),
        " --read-only --cap-drop ALL ",
        &format!(" --volume \"$PWD\"{config} --volume \"$PWD\"{token} --workdir "),
        " --env TZ=Europe/Berlin ",
        " --security-opt no-new-privileges:true dynflare`",
    ] {
        assert!(start.contains(expected), "{expected}: {printed}");
    }
    assert_eq!(start.matches("$PWD").count(), 2, "{printed}");
}

#[test]
fn the_new_container_only_gets_the_options_that_it_needs() {
    let printed = import_in_container(&Folder::new(), COMPOSE_FILE, "dynflare.toml");

    assert!(!printed.contains("no-new-privileges"), "{printed}");
    assert_eq!(printed.contains("cap_add: [DAC_OVERRIDE]"), printed.contains("user: '0:"));
}

#[test]
fn the_start_follows_the_steps_that_are_still_needed() {
    let file = COMPOSE_FILE.replace("DOMAINS", "INTERVAL=5, DOMAINS");
    let printed = import_in_container(&Folder::new(), &file, "dynflare.toml");

    let (_, later_steps) = printed.split_once("fix the problems listed above").expect(&printed);
    assert!(later_steps.contains("\nservices:\n  dynflare:\n"), "{printed}");
}

#[test]
fn all_printed_commands_pass_on_a_variable_from_outside() {
    let folder = Folder::new();
    folder.file("old", &COMPOSE_FILE.replace("test-token", "$CF_TOKEN"));
    let command = dynflare(["import", "old", "--output", "new.toml"]).current_dir(folder.path());
    let printed = command.env("DYNFLARE_IN_CONTAINER", "true").run_blocking().exits(1).stderr;

    for expected in [
        "`export CF_TOKEN=…`",
        " --env CF_TOKEN dynflare check ",
        " --env CF_TOKEN dynflare plan ",
        "\n      CF_TOKEN: ${CF_TOKEN}\n",
        " --env CF_TOKEN --env DYNFLARE_CONFIG=",
    ] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
}

#[test]
fn a_user_of_docker_run_only_gets_that_command() {
    let script = "docker run -e CLOUDFLARE_API_TOKEN=test-token -e DOMAINS=home.example.org \
                  favonia/cloudflare-ddns";
    let printed = import_in_container(&Folder::new(), script, "dynflare.toml");

    assert!(printed.contains("to start Dynflare, run `docker run --detach "), "{printed}");
    assert!(!printed.contains("Compose"), "{printed}");
}

#[test]
fn a_command_in_the_report_acts_on_the_imported_file() {
    let folder = Folder::new();
    let updater = "services:
  ddns:
    image: qmcgaw/ddns-updater
    environment:
      LISTENING_ADDRESS: ':8000'
      CONFIG: '{\"settings\": [{\"provider\": \"duckdns\", \"domain\": \"a.duckdns.org\", \"token\": \"t\"}]}'
";
    let printed = import_in_container(&folder, updater, "new.toml");

    let path = folder.path().canonicalize().expect("the folder exists").join("new.toml");
    let command = format!("dynflare page --config {}`", path.display());
    assert!(printed.contains(&command), "{printed}");

    let import = |options: &[&str]| {
        let command = dynflare([&["import", "old"], options].concat());
        command.current_dir(folder.path()).run_blocking().exits(0)
    };
    let json = import(&["--output", "new.toml", "--force", "--json", "--report", "report"]).stdout;
    let report = fs::read_to_string(folder.path().join("report")).expect("the report");
    assert!(json.contains(&command) && report.contains(&command), "{json}{report}");

    let preview = import(&[]).stderr;
    assert!(preview.contains("dynflare page --config FILE`"), "{preview}");
}
