//! `dynflare serve init`: it creates usable files and does not overwrite existing ones.

use crate::support::serving::dynflare_in;
use dynflare_testkit::folder::Folder;
use std::fs;

fn init(folder: &Folder, more: &[&str]) -> (i32, String, String) {
    let into = folder.path().join("new");
    let into = into.to_str().expect("UTF-8");
    let mut arguments = vec!["serve", "init", "dyn.example.org", "--into", into];
    arguments.extend(more);
    let ran = dynflare_in(folder, &arguments).run_blocking();

    (ran.code, ran.stdout, ran.stderr)
}

const ADDRESSES: [&str; 4] = ["--address", "192.0.2.53", "--address", "2001:db8::53"];

#[test]
fn shows_the_records_for_the_parent_zone_and_the_settings_for_the_router() {
    let folder = Folder::new();
    let (code, output, wrong) = init(&folder, &ADDRESSES);
    assert_eq!(code, 0, "{wrong}");
    for line in [
        "This machine does not have 192.0.2.53 and 2001:db8::53 itself: forward ports 53 (UDP and \
         TCP), 80 and 443",
        "1. In the zone example.org, add these records:\n",
        "\ndyn.example.org. 3600 IN NS ns.dyn.example.org.\n",
        "\nns.dyn.example.org. 3600 IN A 192.0.2.53\n",
        "\nns.dyn.example.org. 3600 IN AAAA 2001:db8::53\n",
        "\nhost      home.dyn.example.org\n",
        "\nuser      router\n",
    ] {
        assert!(output.contains(line), "{line:?} in\n{output}");
    }
    let file = folder.path().join("new/serve.toml");
    let ran =
        dynflare_in(&folder, &["check", "--config", file.to_str().expect("UTF-8")]).run_blocking();
    let output_text = ran.stdout;
    assert!(
        output_text.contains("`serve` has 1 zone and 1 account"),
        "{output_text}{}",
        ran.stderr
    );
    let text = fs::read_to_string(&file).expect("the file was written");
    let password =
        output.lines().find_map(|line| line.strip_prefix("password  ")).expect("a password");
    assert!(!text.contains(password) && text.contains("$argon2id$"), "{text}");
}

#[test]
fn does_not_overwrite_files_without_force() {
    let folder = Folder::new();
    assert_eq!(init(&folder, &ADDRESSES).0, 0);
    let before = fs::read(folder.path().join("new/serve.toml")).expect("the file was written");
    let (code, _, wrong) = init(&folder, &ADDRESSES);
    assert_eq!(code, 1);
    assert!(
        wrong.contains("error: nothing was written\n  cause: ")
            && wrong.contains("serve.toml already exists"),
        "{wrong}"
    );
    assert_eq!(fs::read(folder.path().join("new/serve.toml")).expect("the file exists"), before);
    let (code, output, _) = init(&folder, &[&ADDRESSES[..], &["--force", "--json"]].concat());
    assert_eq!(code, 0);
    let output: serde_json::Value = serde_json::from_str(&output).expect("JSON");
    assert_eq!(output["delegation"][1], "ns.dyn.example.org. 3600 IN A 192.0.2.53");
    assert_ne!(fs::read(folder.path().join("new/serve.toml")).expect("the file exists"), before);
}

#[test]
fn refuses_an_invalid_zone_or_name_with_an_explanation() {
    let folder = Folder::new();
    for (arguments, expected) in [
        (vec!["serve", "init", "org"], "`org` is not a zone that can be delegated to you"),
        (vec!["serve", "init", "*.example.org"], "is not a zone that can be delegated to you"),
        (
            vec!["serve", "init", "dyn.example.org", "--address", "192.0.2.1", "--host", "a..b"],
            "`a..b`",
        ),
    ] {
        let ran = dynflare_in(&folder, &arguments).run_blocking();
        let output_text = ran.stderr;
        assert!(ran.code == 2 && output_text.contains(expected), "{output_text}");
    }
}
