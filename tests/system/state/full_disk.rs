//! The file system of the state directory is full, and has free space again later.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::privileged;
use rustix::process::Signal;
use std::process::Command;

/// Mounts a file system of 64 KiB on `$1` that only the daemon sees, fills it, and executes the
/// remaining arguments.
const FILLED: &str = "mount -t tmpfs -o size=64k none \"$1\" && { head -c 1000000 /dev/zero > \
                      \"$1\"/filler; } 2> /dev/null; shift; exec \"$@\"";

/// Runs a command in the mount namespace of the daemon.
fn beside(pid: u32, argv: &[&str]) -> TestOutput {
    let mut command = Command::new("nsenter");
    TestOutput::of(command.args(["-t", &pid.to_string(), "-m"]).args(argv))
}

fn contents(lab: &Lab) -> Vec<String> {
    lab.cloudflare.contents("example.org", "home.example.org", "A")
}

#[dynflare_testkit::test]
async fn warns_about_a_full_disk_and_saves_the_state_once_there_is_room() {
    if !privileged() {
        return;
    }
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let config = lab.config(
        "records = [\"cloudflare:example.org:A:home\"]\nconfirm = false\nrouter_events = \"off\"",
    );
    let state = Daemon::state(&lab);
    std::fs::create_dir_all(&state).expect("the directory can be created");
    let folder = state.display().to_string();

    let behind = ["unshare", "-m", "sh", "-c", FILLED, "sh", &folder];
    let start = Start { config: &config, arguments: &["--json"], variables: &[], behind: &behind };
    let mut daemon = Daemon::start_in(lab, &start);
    let note = daemon.says("cannot save the state file").await;
    assert!(
        note.contains("memory.json") && note.to_lowercase().contains("no space left on device"),
        "{note}"
    );
    let deadline = LoopDeadline::start();
    // The record is updated although the state cannot be saved.
    while contents(&daemon.lab) != ["203.0.113.7"] {
        deadline.check();
        daemon.says("\"event\":\"record\"").await;
    }
    let pid = daemon.process.id();
    let half = beside(pid, &["cat", &format!("{folder}/memory.json")]);
    assert!(half.stdout.is_empty(), "no partial file is left: {half:?}");

    // There is free space again, so the next change is saved.
    assert_eq!(beside(pid, &["rm", &format!("{folder}/filler")]).code, 0);
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    daemon.says("203.0.113.8").await;
    assert_eq!(contents(&daemon.lab), ["203.0.113.8"]);
    let kept = beside(pid, &["cat", &format!("{folder}/memory.json")]);
    let memory: serde_json::Value =
        serde_json::from_str(&kept.stdout).expect("the state is complete JSON");
    assert!(memory.to_string().contains("203.0.113.8"), "{memory}");
    let history = beside(pid, &["cat", &format!("{folder}/history.jsonl")]).stdout;
    let last = history.lines().last().expect("a line");
    let last: serde_json::Value = serde_json::from_str(last).expect("a whole line");
    assert!(last.to_string().contains("203.0.113.8"), "{history}");
    daemon.stop().await;
}
