//! Standard output that cannot be written.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use std::fs::File;
use std::process::Stdio;

/// The exit code and the errors of a command with this output.
async fn run(lab: &Lab, command: &str, output: Stdio) -> (i32, String) {
    let config = lab.config("records = ['cloudflare:example.org:A:home']");
    let ended = lab.command(&config, &[]).args(command.split(' ')).stdout(output).run().await;
    (ended.code, ended.stderr)
}

#[dynflare_testkit::test]
async fn a_full_disk_fails_a_command_whose_result_is_its_output_and_a_closed_pipe_does_not() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let full = File::options().write(true).open("/dev/full").expect("Linux has this device");

    for (command, code) in [("update", 0), ("records", 1), ("history --json", 1), ("--help", 1)] {
        let (exit, errors) = run(&lab, command, full.try_clone().expect("a file").into()).await;
        assert_eq!(
            (exit, errors.contains("cannot write the output")),
            (code, code == 1),
            "{command}: {errors}"
        );
    }

    let (_, closed) = std::io::pipe().expect("a pipe");
    assert_eq!(run(&lab, "providers", closed.into()).await, (0, String::new()));
}
