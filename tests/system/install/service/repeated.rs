//! `dynflare service install` on a system that already has the files of the service.

use super::{FakeSystem, RESTARTED, TOKEN};
use std::os::unix::fs::MetadataExt as _;

#[test]
fn names_the_given_settings_that_the_service_does_not_get() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let install = |config: &str| {
        system.write("root/home.toml", config);
        let (_, notes) = system.service(&[], &["install", "--config", "/root/home.toml"]);
        let ignored = |note: &String| {
            Some(note.strip_prefix("ignored ")?.split_once(", because")?.0.to_owned())
        };
        notes.iter().find_map(ignored)
    };
    let config = format!(
        "version = 1\nrecords = [\"home.example.org\"]\npanel = 7\n\
         [providers.cloudflare]\ntoken = \"{TOKEN}\"\n[notify.ntfy]\ntopic = \"first-topic\"\n"
    );
    assert_eq!(install(&config), None);
    assert_eq!(install(&config.replace('"', "'")), None, "only the notation differs");

    let changed = config
        .replace("panel = 7", "panel = 5\ninterval = \"10m\"")
        .replace("token =", "base_url = \"http://127.0.0.1:1\"\ntoken =")
        .replace("first-topic", "second-topic");
    let expected = "`interval`, `notify.ntfy.topic`, `panel` and `providers.cloudflare.base_url`";
    assert_eq!(install(&changed).as_deref(), Some(expected));
    assert_eq!(
        install("version = 1\npanel = 5\n").as_deref(),
        Some("`panel`"),
        "a file without names"
    );

    let ran = system
        .run(&[], &["/opt/dynflare", "--panel", "5", "service", "install", "nas.example.org"]);
    let note = "note: ignored `panel`, because the service keeps its settings; to change them, \
                edit /etc/dynflare/dynflare.toml";
    assert!(ran.stderr.contains(note), "{ran:?}");
}

#[test]
fn takes_its_own_secrets_from_another_group_and_names_those_of_the_user() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    system.service(&[&format!("CLOUDFLARE_API_TOKEN={TOKEN}")], &["install", "home.example.org"]);
    let restore = "cd /etc/dynflare; cp -p cloudflare-token own; chgrp 1234 cloudflare-token \
                   dynflare.toml own";
    assert_eq!(system.run(&[], &["sh", "-ec", restore]).code, 0);
    let group = |name| {
        system
            .root
            .path()
            .join("etc/dynflare")
            .join(name)
            .metadata()
            .expect("the file exists")
            .gid()
    };

    let (steps, notes) = system.service(&[], &["install"]);
    assert_eq!(steps, ["corrected the group of /etc/dynflare/cloudflare-token", RESTARTED]);
    assert_eq!(["cloudflare-token", "own"].map(group), [990, 1234]);
    assert!(
        notes.len() == 1 && notes[0].starts_with("another group can read /etc/dynflare/own;"),
        "{notes:?}"
    );

    assert_eq!(system.run(&[], &["sh", "-ec", restore]).code, 0);
    let (_, notes) = system.service(&[], &["upgrade"]);
    assert_eq!(
        (group("cloudflare-token"), notes.len()),
        (1234, 2),
        "a package only names them: {notes:?}"
    );

    assert_eq!(
        system.run(&[], &["ln", "/etc/dynflare/cloudflare-token", "/etc/other-name"]).code,
        0
    );
    system.service(&[], &["install"]);
    assert_eq!(group("cloudflare-token"), 1234, "a file with another name keeps its group");
}
