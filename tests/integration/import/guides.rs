//! Runs the commands on the migration page with the sample file of each client, and those that the
//! program prints.

use crate::support::import::{VARIABLES, run, samples};
use crate::support::program::search_path;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestCommand;
use std::fs;
use std::path::Path;

/// The heading of each client on the page, its sample, and the name of the file on the page.
const CLIENTS: &[(&str, &str, &str)] = &[
    ("curl and wget", "curl.crontab", "crontab"),
    ("ddclient", "ddclient.conf", "ddclient.conf"),
    ("ddns-go", "ddns-go.yaml", ".ddns_go_config.yaml"),
    ("ddns-updater", "ddns-updater.json", "config.json"),
    ("dness", "dness.conf", "dness.conf"),
    ("Dynflare (the original)", "crontab", "crontab"),
    ("favonia/cloudflare-ddns", "favonia.yml", "docker-compose.yml"),
    ("GoDNS", "godns.json", "config.json"),
    ("Inadyn", "inadyn.conf", "inadyn.conf"),
    ("linuxserver/duckdns", "duckdns.yml", "docker-compose.yml"),
    ("NewFuture/DDNS", "newfuture.json", "config.json"),
    ("OpenWrt", "openwrt", "ddns"),
    ("oznu/cloudflare-ddns", "oznu.yml", "docker-compose.yml"),
    ("timothymiller/cloudflare-ddns", "timothymiller.json", "config.json"),
];

const GUIDE: &str = include_str!("../../../docs/guide/migrate.md");
const REFERENCE: &str = include_str!("../../../docs/reference/import.md");

#[test]
fn the_page_describes_every_client() {
    let headings: Vec<&str> =
        REFERENCE.lines().filter_map(|line| line.strip_prefix("## ")).collect();
    let clients: Vec<&str> = CLIENTS.iter().map(|client| client.0).collect();
    assert_eq!(headings, [&["Replacing the image"], &clients[..]].concat());
    assert_eq!(clients.len(), dynflare_import::Tool::ALL.len());
    for (client, _, file) in CLIENTS {
        let row = GUIDE
            .lines()
            .find(|line| line.starts_with(&format!("| [{client}](")))
            .expect("a row of the table");
        assert!(row.contains(&format!("`{file}`")), "{row}");
    }
}

/// The commands in the `sh` blocks of a text.
#[cfg(unix)]
fn commands(section: &str) -> Vec<&str> {
    let blocks = section.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.flat_map(str::lines).collect()
}

#[cfg(unix)]
#[test]
fn every_command_on_the_migration_page_works_for_every_client() {
    let page = [GUIDE, REFERENCE].concat();
    let section = |heading: &str| {
        let (_, rest) =
            page.split_once(&format!("\n{heading}\n")).expect("the page has the heading");
        rest.split("\n#").next().expect("a text has a beginning")
    };
    let usual = commands(section("## 1. Import the settings"));
    assert_eq!(usual.len(), 3, "an import, a check, and an import with root's file: {usual:?}");
    for (client, sample, file) in CLIENTS {
        let folder = Folder::new();
        fs::copy(samples().join(sample), folder.path().join(file)).expect("a copy");
        fs::copy(samples().join("ddns-updater.yml"), folder.path().join("ddns-updater.yml"))
            .expect("a copy");
        let section = section(&format!("## {client}"));
        let (own_import, further): (Vec<&str>, Vec<&str>) =
            commands(section).into_iter().partition(|line| line.starts_with("dynflare import"));
        let import = own_import
            .first()
            .map_or_else(|| usual[0].replace("ddclient.conf", file), |line| (*line).to_owned());
        // The secret for FreeDNS is still missing.
        let code = i32::from(*client == "Inadyn");
        let printed =
            run_line(folder.path(), &format!("code=0; {import} || code=$?; test $code = {code}"));
        assert!(printed.starts_with("wrote dynflare.toml\n"), "{client}: {printed}");
        for line in further.into_iter().chain([usual[1]]) {
            run_line(folder.path(), line);
        }
        // Other systems have a different `install` command and no systemd.
        if cfg!(target_os = "linux") {
            is_installed(
                client,
                folder.path(),
                &run_line(folder.path(), &format!("{import} --generate systemd --force")),
            );
        }
    }
}

#[cfg(unix)]
#[test]
fn a_file_that_only_root_can_read_is_imported_from_standard_input() {
    let command =
        commands(GUIDE).into_iter().find(|line| line.starts_with("sudo cat /etc/ddclient.conf | "));
    let folder = Folder::new();
    fs::copy(samples().join("ddclient.conf"), folder.path().join("ddclient.conf")).expect("a copy");
    let command = command.expect("the page shows it").replace("sudo cat /etc/", "cat ");
    let printed = run_line(folder.path(), &command);
    assert!(printed.starts_with("wrote dynflare.toml\n"), "{printed}");
    run_line(folder.path(), "dynflare check --config dynflare.toml");
}

#[cfg(unix)]
#[test]
fn the_import_names_the_command_of_the_page_that_starts_the_service() {
    let command = "dynflare service install --config dynflare.toml";
    assert!(commands(GUIDE).contains(&format!("sudo {command}").as_str()));
    let folder = Folder::new();
    fs::copy(samples().join("oznu.yml"), folder.path().join("oznu.yml")).expect("a copy");
    let output = crate::support::import::run(
        folder.path(),
        &["import", "oznu.yml", "--output", "dynflare.toml"],
    );
    assert!(output.stderr.ends_with(&format!("{command}`\n")), "{output:?}");
}

/// Runs a command line in a directory, and returns its output.
#[cfg(unix)]
#[track_caller]
fn run_line(folder: &Path, line: &str) -> String {
    let shell = TestCommand::new("/bin/sh").args(["-euc", line]).current_dir(folder);
    shell.env("PATH", search_path()).envs(VARIABLES).run_blocking().exits(0).stdout
}

/// Runs the printed commands that install the service, with another directory instead of the real
/// `/etc`. Checks that the service can read the configuration with its secrets.
#[cfg(unix)]
fn is_installed(client: &str, system: &Path, printed: &str) {
    // The program itself stays where it is.
    let is_file =
        |line: &&str| line.starts_with("install ") && !line.ends_with(" /usr/local/bin/dynflare");
    let install: Vec<&str> = printed.lines().map(str::trim).filter(is_file).collect();
    fs::create_dir_all(system.join("etc/systemd/system")).expect("the test owns the folder");
    assert!(!install.is_empty(), "{client}: {printed}");
    for line in install {
        run_line(
            system,
            &line
                .replace(" -g dynflare", "")
                .replace(" /etc/", &format!(" {}/etc/", system.display())),
        );
    }
    assert!(system.join("etc/systemd/system/dynflare.service").is_file(), "{client}: {printed}");
    run(system, &["check", "--config", "etc/dynflare/dynflare.toml"]).exits(0);
}
