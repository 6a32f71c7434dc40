//! Standard output that cannot be written.

use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::FakeZone;
use std::fs::File;
use std::process::Stdio;
use tokio::process::Command;

/// The exit code and the errors of a command with this output.
async fn run(lab: &Lab, command: &str, output: Stdio) -> (Option<i32>, String) {
    let config = lab
        .folder
        .file("dynflare.toml", &lab.config("records = ['cloudflare:example.org:A:home']"));
    let mut program = Command::new(env!("CARGO_BIN_EXE_dynflare"));
    program
        .env_clear()
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .env("STATE_DIRECTORY", lab.folder.path());
    program
        .arg("--config")
        .arg(config)
        .args(command.split(' '))
        .stdout(output)
        .stderr(Stdio::piped());

    let ended =
        program.spawn().expect("the program starts").wait_with_output().await.expect("it ends");
    (ended.status.code(), String::from_utf8_lossy(&ended.stderr).into_owned())
}

#[tokio::test]
async fn a_full_disk_fails_a_command_whose_result_is_its_output_and_a_closed_pipe_does_not() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let full = File::options().write(true).open("/dev/full").expect("Linux has this device");

    for (command, code) in [("update", 0), ("records", 1), ("history --json", 1), ("--help", 1)] {
        let (exit, errors) = run(&lab, command, full.try_clone().expect("a file").into()).await;
        assert_eq!(
            (exit, errors.contains("cannot write the output")),
            (Some(code), code == 1),
            "{command}: {errors}"
        );
    }

    let (_, closed) = std::io::pipe().expect("a pipe");
    assert_eq!(run(&lab, "providers", closed.into()).await, (Some(0), String::new()));
}
