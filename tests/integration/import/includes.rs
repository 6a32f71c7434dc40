//! The files that `inadyn.conf` includes are read, by `import` and with `--config`.

use crate::support::import::{private, run};
use dynflare_testkit::folder::Folder;
use std::fs;

/// Creates a folder with these files, and an `inadyn.conf` that includes `path`.
fn including(path: &str, files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new();
    let main =
        format!("provider noip.com {{\n  include(\"{path}\")\n  hostname = home.example.org\n}}\n");
    for (name, contents) in [&[("inadyn.conf", main.as_str())], files].concat() {
        fs::write(folder.path().join(name), contents).expect("a file");
        private(&folder.path().join(name));
    }
    folder
}

#[test]
fn included_settings_are_imported_with_their_places() {
    let files =
        [("login", "username = me\ninclude(\"secret\")\n"), ("secret", "\npassword = made\n")];
    let folder = including("login", &files);

    let output = run(folder.path(), &["import", "inadyn.conf"]);
    assert!(output.code == 0 && output.stdout.contains("username = \"me\""), "{output:?}");
    assert!(output.stderr.contains("noip-password: the value at secret:2"), "{output:?}");

    run(folder.path(), &["check", "--config", "inadyn.conf"]).exits(0);
}

#[test]
fn a_file_that_is_elsewhere_is_asked_for_and_can_be_passed() {
    for path in ["/nonexistent/login", "~/login"] {
        let folder = including(path, &[("login", "username = me\npassword = made\n")]);

        let output = run(folder.path(), &["import", "inadyn.conf"]).exits(1);
        assert!(output.stderr.contains("to `import` as well"), "{output:?}");

        for [first, second] in [["inadyn.conf", "login"], ["login", "inadyn.conf"]] {
            let output = run(folder.path(), &["import", first, second, "--include-secrets"]);
            assert!(output.code == 0 && output.stderr.is_empty(), "{output:?}");
            assert!(output.stdout.contains("password = \"made\""), "{output:?}");
        }
    }
}

#[test]
fn a_file_must_not_include_itself() {
    let folder = including("a", &[("a", "include(\"b\")"), ("b", "\ninclude(\"a\")")]);
    let output = run(folder.path(), &["import", "inadyn.conf"]).exits(2);
    assert!(
        output.stderr.contains("b`, line 2: with this `include`, a file includes itself"),
        "{output:?}"
    );
}

#[test]
fn files_that_are_included_many_times_count_towards_the_limit() {
    let large = format!("# {}\n", "x".repeat(1 << 20));
    let many = "include(\"large\")\n".repeat(20);
    let folder = including("many", &[("many", &many), ("large", &large)]);
    let output = run(folder.path(), &["import", "inadyn.conf"]);
    assert!(output.stderr.contains("more than 16 MiB of other files"), "{output:?}");
}

#[test]
fn a_missing_file_causes_the_same_warning_as_a_provider_that_is_not_imported() {
    let folder = Folder::new();
    let section = "provider duckdns.org {\nusername = made\nhostname = a.duckdns.org\n}\n";
    for (start, has_warning) in [
        ("include(\"/nonexistent/file\")", true),
        ("include(\"~/file\")", true),
        ("provider unknown.example {\nhostname = a.example.org\n}", true),
        ("fake-address = true", false),
    ] {
        fs::write(folder.path().join("inadyn.conf"), format!("{start}\n{section}"))
            .expect("a file");
        let output =
            run(folder.path(), &["import", "inadyn.conf", "--output", "dynflare.toml", "--force"])
                .exits(0);
        assert_eq!(
            output.stderr.contains("warning: records may be missing"),
            has_warning,
            "{output:?}"
        );
    }
}

#[test]
fn a_missing_file_with_all_sections_is_named() {
    let folder = Folder::new();
    fs::write(folder.path().join("inadyn.conf"), "include(\"/nonexistent/file\")\n")
        .expect("a file");
    let output = run(folder.path(), &["import", "inadyn.conf", "--from", "inadyn"]).exits(1);
    assert!(output.stderr.contains("cannot read `/nonexistent/file`"), "{output:?}");
}
