//! Notifications by running a program: its input, its exit code, and the end of all its processes.

use crate::support::notifications::{WithValue, changed, deliver, network, of};
use crate::support::program_timeout::time_out_when_ready;
use dynflare_core::fault::FaultClass;
use dynflare_notification_services::settings::{ChannelFieldValue, NotificationSettings};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::signal::is_orphan_running;
use std::time::Duration;

/// The text of a file. It is empty if the file does not exist.
fn file_text(folder: &Folder, name: &str) -> String {
    std::fs::read_to_string(folder.path().join(name)).unwrap_or_default()
}

/// A shell script as the program. `HERE` stands for the folder.
fn shell_script(folder: &Folder, text: &str) -> NotificationSettings {
    let text = text.replace("HERE", &folder.path().display().to_string());
    of("program")
        .with_value("command", ChannelFieldValue::List(vec!["/bin/sh".into(), "-c".into(), text]))
}

#[dynflare_testkit::test]
async fn a_program_receives_the_event_as_json_and_in_variables_but_no_credentials() {
    let folder = Folder::new();
    let mut settings = shell_script(&folder, "cat > HERE/input; env > HERE/environment");
    settings.excluded_variables = vec!["CARGO_PKG_NAME".to_owned()];
    deliver(settings, &network(), &changed()).await.expect("the program succeeds");
    let input: serde_json::Value =
        serde_json::from_str(&file_text(&folder, "input")).expect("JSON");
    assert_eq!((&input["kind"], &input["to"][0]), (&"changed".into(), &"203.0.113.7".into()));
    let environment = file_text(&folder, "environment");
    for line in [
        "DYNFLARE_ACCOUNT=cloudflare",
        "DYNFLARE_FROM=203.0.113.5",
        "DYNFLARE_KIND=changed",
        "DYNFLARE_NAME=home.example.org",
        "DYNFLARE_TITLE=home.example.org A changed",
        "DYNFLARE_TO=203.0.113.7",
        "DYNFLARE_TYPE=A",
    ] {
        assert!(environment.lines().any(|other| other == line), "{line}\n{environment}");
    }
    // Cargo sets both variables for every test.
    assert!(
        environment.contains("CARGO_PKG_VERSION=") && !environment.contains("CARGO_PKG_NAME="),
        "{environment}"
    );
}

#[dynflare_testkit::test]
async fn passes_arguments_unchanged_and_without_a_shell() {
    let folder = Folder::new();
    let target = folder.path().join("$(x) ; * 'y'").display().to_string();
    let settings = of("program").with_value(
        "command",
        ChannelFieldValue::List(vec!["/usr/bin/touch".into(), "--".into(), target.clone()]),
    );
    deliver(settings, &network(), &changed()).await.expect("the program succeeds");
    assert!(std::fs::exists(target).expect("readable"));
}

#[dynflare_testkit::test]
async fn reports_a_failed_program_with_its_last_line_of_errors() {
    let folder = Folder::new();
    let fault = deliver(
        shell_script(&folder, "echo one >&2; echo no such phone >&2; exit 3"),
        &network(),
        &changed(),
    )
    .await;
    let fault = fault.expect_err("the program fails");
    assert_eq!(fault.to_string(), "/bin/sh failed (exit status: 3 \"no such phone\")");
    assert_eq!(fault.class, FaultClass::Invalid);
    let missing = of("program")
        .with_value("command", ChannelFieldValue::List(vec!["/nowhere/at/all".into()]));
    let fault =
        deliver(missing, &network(), &changed()).await.expect_err("the program does not exist");
    assert_eq!(fault.to_string(), "cannot start /nowhere/at/all: no such file or directory");
}

#[dynflare_testkit::test]
async fn repeats_a_program_that_exits_with_code_75() {
    let folder = Folder::new();
    let script = "if test -e HERE/tried; then exit 0; fi; touch HERE/tried; exit 75";
    deliver(shell_script(&folder, script), &network(), &changed()).await.expect("the second time");
}

#[dynflare_testkit::test(start_paused)]
async fn kills_a_program_and_its_child_processes_after_a_timeout_and_does_not_repeat_it() {
    let folder = Folder::new();
    let script = "echo start >> HERE/starts; sleep 1000 & echo $! > HERE/child; wait";
    let timeout = Duration::from_millis(300);
    let settings =
        shell_script(&folder, script).with_value("timeout", ChannelFieldValue::Duration(timeout));

    let delivery = async { deliver(settings, &network(), &changed()).await };
    let result = time_out_when_ready(timeout, folder.path().join("child"), delivery).await;
    let fault = result.expect_err("the program hangs");
    assert_eq!(fault.to_string(), "/bin/sh did not end within 0.3 s and was killed");
    assert_eq!(
        (fault.class, file_text(&folder, "starts").lines().count()),
        (FaultClass::Unconfirmed, 1)
    );

    let child = file_text(&folder, "child").trim().parse().expect("a process ID");
    wait_until_blocking("the child process has ended", || !is_orphan_running(child));
}

#[dynflare_testkit::test]
async fn a_background_process_does_not_delay_the_result() {
    let folder = Folder::new();
    // The background process keeps the pipes open until the end of the test deletes the folder.
    let settings = shell_script(&folder, "while test -d HERE; do sleep 0.1; done & exit 0");

    tokio::time::timeout(Duration::from_secs(60), deliver(settings, &network(), &changed()))
        .await
        .expect("the result does not wait for the background process")
        .expect("the program succeeds");
}
