//! The name server of `dynflare serve`: mistakes in its zones, and its file.

use crate::support::served_zones::config;
use crate::support::serving::{Serving, dynflare_in, write_config};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::signal::Signal;
use std::fs;

#[test]
fn check_reports_a_name_server_without_an_address() {
    let folder = Folder::new();
    let zone = |servers: &str| {
        format!(
            "version = 1\n\
             [serve]\n\
             addresses = [\"192.0.2.53\"]\n\
             dns = [\"127.0.0.1:0\"]\n\
             [serve.zones.\"dyn.example.org\"]\n\
             provider = \"local\"\n\
             name_servers = [\"ns1.dyn.example.org\", \"{servers}\"]\n"
        )
    };
    let check = |text: &str| {
        let file = write_config(&folder, text);
        let ran = dynflare_in(&folder, &["check", "--config", file.to_str().expect("UTF-8")])
            .run_blocking();
        (ran.code, ran.stderr)
    };
    let (code, errors) = check(&zone("ns2.dyn.example.org"));
    assert_eq!(code, 2, "{errors}");
    assert!(
        errors.contains(
            "the name server `ns2.dyn.example.org` of `dyn.example.org` has no IP address"
        ),
        "{errors}"
    );
    assert_eq!(check(&zone("ns2.example.net")).0, 0, "another server is responsible for this name");
    let account = "[serve.accounts.ns2]\n\
                   token = \
                   \"sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855\"\n\
                   names = [\"ns2.dyn.example.org\"]\n";
    let (code, errors) = check(&(zone("ns2.dyn.example.org") + account));
    assert_eq!(code, 0, "the account sets the address: {errors}");
    // A server that runs with such a configuration continues to do so.
    let mut serving = Serving::start(&folder, &zone("ns2.dyn.example.org"), &[]);
    serving.says("the name server `ns2.dyn.example.org` of `dyn.example.org` has no IP address");
}

#[test]
fn a_zone_file_of_a_newer_version_is_reported_as_a_permanent_error_and_not_changed() {
    let folder = Folder::new();
    let text = config("\"127.0.0.1:0\"", "");
    let mut serving = Serving::start(&folder, &text, &["web", "names"]);
    serving.signal(Signal::TERM);
    serving.process.finish_blocking().exits(0);
    let zones = folder.path().join("state/serve/zones.db");
    let mut octets = fs::read(&zones).expect("the file was written");
    octets[15] += 1;
    fs::write(&zones, &octets).expect("a file");
    let file = write_config(&folder, &text);
    let ran =
        dynflare_in(&folder, &["serve", "--config", file.to_str().expect("UTF-8")]).run_blocking();
    let errors = ran.stderr;
    assert_eq!(ran.code, 1, "another attempt would not help: {errors}");
    assert!(errors.contains("was written by a newer version of this program"), "{errors}");
    assert_eq!(fs::read(&zones).expect("the file exists"), octets);
}
