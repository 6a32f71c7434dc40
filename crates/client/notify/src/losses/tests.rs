//! Tests how long a lost message is a warning, and when the other targets are told.

use super::*;
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_net::secret::Secret;
use std::fs;
use tempfile::TempDir;

/// 2026-11-23 08:00 UTC.
const THEN: Timestamp = Timestamp::from_secs(1_795_420_800);

fn refused(reply: &str) -> Fault {
    Fault::new(FaultClass::Denied, "the token was rejected")
        .with_reply(reply)
        .with_hint("replace it")
}

fn unreachable() -> Fault {
    Fault::new(FaultClass::Unavailable, "no answer")
}

/// The results as a new process reads them.
fn reopened(folder: &TempDir) -> MessageLosses {
    MessageLosses::read(Some(folder.path()))
}

fn kind(name: &str) -> &'static ChannelKind {
    dynflare_notification_services::kinds::find(name).expect("a kind")
}

fn lose(losses: &mut MessageLosses, fault: &Fault, now: Timestamp) -> bool {
    losses.note_loss(
        "phone",
        kind("ntfy"),
        fault,
        &Cleaner::new(vec![Secret::new("s3cret-s3cret")]),
        now,
    )
}

#[test]
fn a_refusal_is_a_warning_until_a_message_arrives() {
    let folder = TempDir::new().expect("a folder");
    assert!(!reopened(&folder).note_delivery("phone"));
    assert_eq!(fs::read_dir(&folder).expect("the folder").count(), 0);

    assert!(lose(&mut reopened(&folder), &refused("no s3cret-s3cret"), THEN));
    let [warning] = &reopened(&folder).warnings(THEN.plus(Duration::from_hours(365 * 24)))[..]
    else {
        panic!("one warning")
    };
    assert_eq!(
        warning.sentence(),
        "cannot notify phone (ntfy): the token was rejected, since 2026-11-23 08:00 UTC"
    );
    assert_eq!(warning.hint.as_deref(), Some("replace it; then run `dynflare notify test phone`"));
    assert!(!warning.is_failure);

    assert!(reopened(&folder).note_delivery("phone"));
    assert_eq!(reopened(&folder).warnings(THEN), []);
}

#[test]
fn a_repeated_failure_and_an_outage_after_a_refusal_change_nothing() {
    let folder = TempDir::new().expect("a folder");
    assert!(lose(&mut reopened(&folder), &unreachable(), THEN));
    assert!(!lose(&mut reopened(&folder), &unreachable(), THEN.plus(Duration::from_mins(5))));
    assert!(lose(
        &mut reopened(&folder),
        &refused("request 1"),
        THEN.plus(Duration::from_mins(10))
    ));
    assert!(!lose(
        &mut reopened(&folder),
        &refused("request 2"),
        THEN.plus(Duration::from_mins(15))
    ));
    assert!(!lose(&mut reopened(&folder), &unreachable(), THEN.plus(Duration::from_hours(2 * 24))));
}

#[test]
fn a_temporary_fault_is_shown_for_a_day_and_not_reported() {
    let folder = TempDir::new().expect("a folder");
    let mut losses = reopened(&folder);
    lose(&mut losses, &unreachable(), THEN);

    assert_eq!(losses.take_report("phone", kind("ntfy"), THEN), None);
    assert_eq!(
        [86_399, 86_400].map(|later| losses.warnings(THEN.plus(Duration::from_secs(later))).len()),
        [1, 0]
    );
    assert!(lose(&mut losses, &unreachable(), THEN.plus(Duration::from_hours(24))));
}

#[test]
fn a_refusal_is_reported_once_even_if_a_run_in_between_lacks_the_target() {
    let folder = TempDir::new().expect("a folder");
    lose(&mut reopened(&folder), &refused(""), THEN);
    assert!(reopened(&folder).take_report("phone", kind("ntfy"), THEN).is_some());

    reopened(&folder).note_targets(|_| false);
    assert_eq!(reopened(&folder).warnings(THEN), []);

    reopened(&folder).note_targets(|_| true);
    lose(&mut reopened(&folder), &refused(""), THEN);
    assert_eq!(reopened(&folder).warnings(THEN).len(), 1);
    assert_eq!(reopened(&folder).take_report("phone", kind("ntfy"), THEN), None);
}

#[test]
fn without_a_usable_file_a_refusal_is_shown_but_never_reported() {
    let folder = TempDir::new().expect("a folder");
    let file = folder.path().join(FILE_NAME);
    fs::write(&file, r#"{"version":2}"#).expect("the folder is writable");

    for directory in [None, Some(file.as_path()), Some(folder.path())] {
        let mut losses = MessageLosses::read(directory);
        lose(&mut losses, &refused(""), THEN);
        assert_eq!(losses.take_report("phone", kind("ntfy"), THEN), None);
        assert_eq!(losses.warnings(THEN).len(), 1);
    }
    assert_eq!(fs::read_to_string(&file).expect("the file"), r#"{"version":2}"#);
}

#[test]
fn the_reply_of_a_target_is_neither_saved_nor_sent_to_others() {
    let folder = TempDir::new().expect("a folder");
    let mut losses = reopened(&folder);
    lose(&mut losses, &refused("Cannot POST /send?key=123456"), THEN);

    let report = losses.take_report("phone", kind("ntfy"), THEN).expect("a report").sentence();
    let file = fs::read_to_string(folder.path().join(FILE_NAME)).expect("the file");
    assert!(!report.contains("123456") && !file.contains("123456"), "{report}\n{file}");
}

#[test]
fn a_monitor_is_only_reported_after_a_quarter_of_an_hour() {
    let folder = TempDir::new().expect("a folder");
    let mut losses = reopened(&folder);
    losses.note_loss(
        "monitor",
        kind("healthchecks"),
        &refused("not found"),
        &Cleaner::default(),
        THEN,
    );

    assert_eq!(
        losses.take_report("monitor", kind("healthchecks"), THEN.plus(Duration::from_secs(899))),
        None
    );
    assert!(
        losses
            .take_report("monitor", kind("healthchecks"), THEN.plus(Duration::from_mins(15)))
            .is_some()
    );
}

#[test]
fn a_program_is_only_reported_if_it_cannot_start() {
    let folder = TempDir::new().expect("a folder");
    let mut losses = reopened(&folder);
    let failed = Fault::new(FaultClass::Invalid, "`hook` failed");
    losses.note_loss(
        "ran",
        kind("program"),
        &failed.clone().with_status("exit status: 1"),
        &Cleaner::default(),
        THEN,
    );
    losses.note_loss("missing", kind("program"), &failed, &Cleaner::default(), THEN);

    assert_eq!(losses.take_report("ran", kind("program"), THEN), None);
    assert!(losses.warning("ran", THEN).is_some());
    assert!(losses.take_report("missing", kind("program"), THEN).is_some());
}
