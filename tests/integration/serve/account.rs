//! `dynflare serve account add`: relative names belong to the user's own zone. Without a known
//! zone, no account is created.

use crate::support::serving::dynflare_in;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use std::fs;

fn add(folder: &Folder, more: &[&str]) -> TestOutput {
    let arguments = [&["serve", "account", "add"][..], more].concat();
    dynflare_in(folder, &arguments).run_blocking()
}

#[test]
fn completes_relative_names_with_the_served_zone() {
    let folder = Folder::new();
    let into = folder.path().display().to_string();
    let init = ["serve", "init", "dyn.example.net", "--address", "192.0.2.53", "--into", &into];
    assert_eq!(dynflare_in(&folder, &init).run_blocking().code, 0);
    let file = folder.path().join("serve.toml").display().to_string();
    for (more, names) in [
        (&["tv"][..], "[\"tv.dyn.example.net\"]"),
        (&["tv", "--server", "ddns.example.org"], "[\"tv.dyn.example.net\"]"),
        (
            &["tv", "--host", "lounge", "--host", "*"],
            "[\"lounge.dyn.example.net\", \"*.dyn.example.net\"]",
        ),
        (&["jane.doe", "--host", "home.dyn.example.net"], "[\"home.dyn.example.net\"]"),
    ] {
        let ran = add(&folder, &[more, &["--config", &file]].concat());
        let output = ran.stdout;
        assert!(
            output.contains(&format!("\nnames = {names}\n")),
            "{more:?}: {output}{}",
            ran.stderr
        );
    }
    let ran = add(&folder, &["tv", "--json", "--config", &file]);
    let made: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
    let before = fs::read_to_string(&file).expect("the file was written");
    let lines = made["lines"].as_str().expect("a text");
    fs::write(&file, format!("{before}\n{lines}")).expect("the file can be written");
    let ran = dynflare_in(&folder, &["check", "--config", &file]).run_blocking();
    let said = ran.stdout;
    assert!(said.contains("`serve` has 1 zone and 2 accounts"), "{said}{}", ran.stderr);
}

#[test]
fn without_a_configuration_uses_the_server_name_as_the_zone_or_reports_an_error() {
    let folder = Folder::new();
    let ran = add(&folder, &["tv", "--server", "ddns.example.net"]);
    let output = ran.stdout;
    assert!(output.contains("\nnames = [\"tv.ddns.example.net\"]\n"), "{output}{}", ran.stderr);
    for (more, why) in [
        (&["tv"][..], "the zone of `tv` is unknown"),
        (&["tv", "--host", "tv"], "the zone of `tv` is unknown"),
        (&["tv", "--server", "192.0.2.53"], "the zone of `tv` is unknown"),
        (
            &["jane.doe", "--server", "ddns.example.net"],
            "the hostname that the account may update is missing",
        ),
    ] {
        let ran = add(&folder, more);
        let said = ran.stderr;
        assert_eq!((ran.code, ran.stdout), (2, String::new()), "{more:?}");
        assert!(said.contains(why) && said.contains("`--host "), "{more:?}: {said}");
    }
}

#[test]
fn shows_the_server_field_for_both_kinds_of_unifi_gateways() {
    let output = add(&Folder::new(), &["tv", "--server", "ddns.example.net"]).stdout;
    let field = |heading| output.lines().skip_while(|line| !line.starts_with(heading)).nth(1);
    assert_eq!(field("# UniFi:"), Some("ddns.example.net/nic/update?hostname=%h&myip=%i"));
    assert_eq!(field("# UniFi Security Gateway"), Some("ddns.example.net"));
}
