//! The runner `.cargo/isolate.sh` must recognize test programs. Otherwise, they would get the user's
//! network, home and tokens.

use dynflare_testkit::folder::{Folder, write_program};
use dynflare_testkit::harness::TestOutput;
use std::process::Command;

#[test]
#[expect(clippy::disallowed_methods, reason = "cargo and the runner set these variables")]
fn the_runner_has_recognized_this_program() {
    let is_started_by_cargo = std::env::var_os("CARGO").is_some();
    let is_recognized = std::env::var_os("TEST_RUN_FOLDER").is_some();
    assert!(
        is_recognized || !is_started_by_cargo,
        "the tests are not isolated: add the place of {:?} to .cargo/isolate.sh",
        std::env::current_exe()
    );
}

#[test]
fn the_runner_isolates_a_test_program_and_no_other_program() {
    let folder = Folder::new();
    let isolated = format!("{0} {0}/test-home\n", folder.path().display());

    for (place, expected) in
        [("build/one/0123/out/one-0123", isolated.as_str()), ("dynflare", "/home/ada secret\n")]
    {
        let program = folder.path().join(place);
        std::fs::create_dir_all(program.parent().expect("a folder")).expect("a new folder");
        write_program(&program, "#!/bin/sh\necho $TEST_RUN_FOLDER $HOME $CLOUDFLARE_API_TOKEN\n");

        let mut runner = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.cargo/isolate.sh"));
        runner.arg(program).env_remove("TEST_RUN_FOLDER");
        runner.env("HOME", "/home/ada").env("CLOUDFLARE_API_TOKEN", "secret");
        let output = runner.output().expect("the runner starts");
        assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{output:?}");
    }
}

#[test]
fn the_runner_ends_a_test_program_that_hangs_and_names_what_it_waits_for() {
    let folder = Folder::new();
    let program = folder.path().join("build/one/0123/out/one-0123");
    std::fs::create_dir_all(program.parent().expect("a folder")).expect("a new folder");
    write_program(&program, "#!/bin/sh\nsleep 1000\nexit\n");

    let mut runner = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.cargo/isolate.sh"));
    runner.arg(program).env("TEST_TIME_LIMIT", "3").env("TEST_ISOLATION", "off");
    let output = TestOutput::of(&mut runner).exits(-9);
    assert!(output.stderr.contains("a program has not ended: sleep 1000"), "{output:?}");
}

#[test]
fn every_async_test_has_the_time_limit_of_the_harness() {
    let mut sources = ["src", "crates", "tests"].map(|folder| crate::files(folder, "rs")).concat();
    sources.retain(|(_, text)| text.lines().any(|line| line.trim().starts_with("#[tokio::test")));

    let paths: Vec<&String> = sources.iter().map(|(path, _)| path).collect();
    assert!(paths.is_empty(), "use `#[dynflare_testkit::test]` in {paths:#?}");
}
