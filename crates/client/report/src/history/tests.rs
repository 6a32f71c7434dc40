//! Tests of the history on a real file system, including the effects of crashes and write errors.

use super::*;
use crate::history_event::{HistoryEventDetails, StoredBallot};
use dynflare_core::Timestamp;
use dynflare_messages::record::RecordIdentity;
use std::fs;
use tempfile::TempDir;

mod format;

/// A temporary folder, and the path of a folder in it that does not exist yet.
fn missing_folder() -> (TempDir, PathBuf) {
    let parent = tempfile::tempdir().expect("a temporary folder");
    let folder = parent.path().join("state");
    (parent, folder)
}

fn saved_text(folder: &Path) -> String {
    fs::read_to_string(folder.join(FILE_NAME)).expect("the file exists")
}

fn saved_times(folder: &Path) -> Vec<u64> {
    read(folder)
        .expect("the history can be read")
        .events
        .iter()
        .map(|event| event.at.as_secs())
        .collect()
}

fn event(at: Timestamp) -> HistoryEvent {
    let record = RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    };
    let details = HistoryEventDetails::Changed {
        from: Some(vec!["192.0.2.1".into()]),
        to: vec!["203.0.113.7".into()],
    };
    HistoryEvent::new(at, Some(record), details)
}

#[test]
fn a_change_that_the_next_run_finds_at_the_provider_is_read_once() {
    let (_parent, folder) = missing_folder();
    let (source, said) = ("ipify".to_owned(), "203.0.113.7".to_owned());
    let ballot = StoredBallot { operator: source.clone(), source, family: 4, said, took_ms: None };
    let written = |at| HistoryEvent { ballots: vec![ballot.clone()], ..event(at) };
    let found = event;
    assert!(
        History::open(&folder)
            .extend([
                written(Timestamp::from_secs(1)),
                found(Timestamp::from_secs(300)),
                written(Timestamp::from_secs(600)),
                written(Timestamp::from_secs(900))
            ])
            .is_none()
    );
    assert_eq!(saved_times(&folder), [1, 600, 900], "a record can be corrected several times");
}

#[test]
fn events_are_read_in_the_order_in_which_they_were_written() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    assert!(!folder.exists(), "opening creates no folder");
    assert_eq!(read(&folder).expect("a missing history is empty"), HistoryContents::default());
    for at in [1, 2, 3] {
        assert!(history.extend([event(Timestamp::from_secs(at))]).is_none());
    }
    let history = read(&folder).expect("the history can be read");
    assert_eq!(
        history,
        HistoryContents {
            events: vec![
                event(Timestamp::from_secs(1)),
                event(Timestamp::from_secs(2)),
                event(Timestamp::from_secs(3))
            ],
            skipped: 0
        }
    );
    let first = r#"{"at":1,"record":{"account":"cloudflare","name":"home.example.org","type":"A"},"kind":"changed","from":["192.0.2.1"],"to":["203.0.113.7"]}"#;
    assert_eq!(saved_text(&folder).lines().next(), Some(first));
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_the_history() {
    use std::os::unix::fs::PermissionsExt;
    let (_parent, folder) = missing_folder();
    History::open(&folder).extend([event(Timestamp::from_secs(1))]);
    let mode =
        |path: &Path| fs::metadata(path).expect("the path exists").permissions().mode() & 0o777;
    assert_eq!((mode(&folder), mode(&folder.join(FILE_NAME))), (0o700, 0o600));
}

#[test]
fn the_next_write_removes_an_incomplete_line() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    history.extend([event(Timestamp::from_secs(1))]);
    history.extend([event(Timestamp::from_secs(2))]);
    let complete = saved_text(&folder);
    let second = complete.find('\n').expect("two lines") + 1;
    for length in second..=complete.len() {
        fs::write(folder.join(FILE_NAME), &complete[..length]).expect("the file can be written");
        // A line is complete if only its line break is missing.
        let expected = if length + 1 >= complete.len() { vec![1, 2] } else { vec![1] };
        assert_eq!(saved_times(&folder), expected, "before the repair, cut at {length}");
        assert!(History::open(&folder).extend([event(Timestamp::from_secs(3))]).is_none());
        assert_eq!(saved_times(&folder), [expected, vec![3]].concat(), "cut at {length}");
        assert_eq!(read(&folder).expect("the history can be read").skipped, 0, "cut at {length}");
    }
}

#[test]
fn a_large_history_is_rotated_and_read_from_all_its_files() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    history.policy.max_size = 1000;
    for at in 0..100 {
        assert!(history.extend([event(Timestamp::from_secs(at))]).is_none());
    }
    let times = saved_times(&folder);
    assert_eq!(times.last(), Some(&99));
    assert!(times.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{times:?}");
    let files = fs::read_dir(&folder).expect("a folder").count();
    assert_eq!(files, ROTATED_FILES + 1, "the current file and the rotated ones");
    assert!(times.len() >= 6 * ROTATED_FILES, "only {} events are left", times.len());
}

#[test]
fn invalid_lines_are_skipped_and_counted() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    history.extend([event(Timestamp::from_secs(1))]);
    let mut text = saved_text(&folder);
    text.push_str("{\"at\":5,\"kind\":\"of another version\"}\n\u{0}\u{0}\n");
    fs::write(folder.join(FILE_NAME), text).expect("the file can be written");
    history.extend([event(Timestamp::from_secs(2))]);
    assert_eq!(saved_times(&folder), [1, 2]);
    assert_eq!(read(&folder).expect("the history can be read").skipped, 2);
}

#[test]
fn a_failed_write_causes_one_warning_and_is_repeated() {
    let (_parent, folder) = missing_folder();
    // A directory in place of the file cannot be written by any user.
    let blocker = folder.join(FILE_NAME);
    fs::create_dir_all(&blocker).expect("a folder");
    let mut history = History::open(&folder);
    let warning = history.extend([event(Timestamp::from_secs(1))]).expect("a warning");
    assert!(warning.to_string().starts_with("cannot save the history to "), "{warning}");
    assert!(
        history.extend([event(Timestamp::from_secs(2))]).is_none(),
        "only the first error causes a warning"
    );
    fs::remove_dir(&blocker).expect("the path can be deleted");
    assert!(history.extend([event(Timestamp::from_secs(3))]).is_none());
    assert_eq!(saved_times(&folder), [1, 2, 3]);
    fs::remove_file(&blocker).expect("the path can be deleted");
    fs::create_dir(&blocker).expect("a folder");
    assert!(
        history.extend([event(Timestamp::from_secs(4))]).is_some(),
        "a new error causes another warning"
    );
}

#[test]
fn an_unusable_directory_is_only_reported_by_the_state_file() {
    let (_parent, folder) = missing_folder();
    fs::write(&folder, "a file where the directory should be").expect("the file can be written");
    assert!(History::open(&folder).extend([event(Timestamp::from_secs(1))]).is_none());
}

#[test]
fn a_limited_number_of_lines_waits_for_the_next_write() {
    let (_parent, folder) = missing_folder();
    fs::write(&folder, "a file where the directory should be").expect("the file can be written");
    let mut history = History::open(&folder);
    for at in 0..1000 {
        history.extend([event(Timestamp::from_secs(at))]);
    }
    assert_eq!(history.pending.len(), MAX_PENDING);
    fs::remove_file(&folder).expect("the path can be deleted");
    history.extend([event(Timestamp::from_secs(1000))]);
    assert_eq!(saved_times(&folder).first(), Some(&(1000 - MAX_PENDING as u64)));
}

#[test]
fn many_events_at_once_are_written_completely() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    assert!(history.extend(Vec::<HistoryEvent>::new()).is_none());
    assert!(!folder.join(FILE_NAME).exists(), "no file is created without events");
    let count = MAX_PENDING as u64 * 2;
    assert!(history.extend((0..count).map(Timestamp::from_secs).map(event)).is_none());
    assert_eq!(saved_times(&folder), (0..count).collect::<Vec<_>>());
}

#[test]
fn concurrent_writers_lose_no_events() {
    let (_parent, folder) = missing_folder();
    let writers: Vec<_> = (0..4)
        .map(|writer| {
            let path = folder.clone();
            std::thread::spawn(move || {
                let mut history = History::open(&path);
                for at in 0..50 {
                    assert!(
                        history.extend([event(Timestamp::from_secs(writer * 50 + at))]).is_none()
                    );
                }
            })
        })
        .collect();
    for writer in writers {
        writer.join().expect("the thread does not panic");
    }
    let mut times = saved_times(&folder);
    times.sort_unstable();
    assert_eq!(times, (0..200).collect::<Vec<_>>());
}

#[test]
fn many_changes_at_once_are_read_completely() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    let ballot = |number: u32| StoredBallot {
        source: format!("source-{number}"),
        operator: "an operator with a long name".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: Some(123),
    };
    let changed = |at| HistoryEvent { ballots: (0..5).map(ballot).collect(), ..event(at) };
    assert!(history.extend((0..20_000).map(Timestamp::from_secs).map(changed)).is_none());
    assert!(fs::metadata(folder.join(FILE_NAME)).expect("the file").len() > MAX_SIZE * 8);
    assert!(history.extend([changed(Timestamp::from_secs(20_000))]).is_none());
    assert!(saved_times(&folder).into_iter().eq(0..=20_000), "the history is complete");
}

#[test]
fn a_change_that_was_saved_twice_is_read_once() {
    let (_parent, folder) = missing_folder();
    let mut history = History::open(&folder);
    let ballot = StoredBallot {
        source: "ipify".into(),
        operator: "ipify".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: None,
    };
    // Other clients can cause the same change twice in a second.
    let complete = HistoryEvent { ballots: vec![ballot], ..event(Timestamp::from_secs(1)) };
    let saved = [
        complete.clone(),
        complete.clone(),
        event(Timestamp::from_secs(1)),
        event(Timestamp::from_secs(2)),
        event(Timestamp::from_secs(2)),
    ];
    assert!(history.extend(&saved).is_none());
    let events = read(&folder).expect("the history can be read").events;
    assert_eq!(events, [complete.clone(), complete, event(Timestamp::from_secs(2))]);
}

#[test]
fn a_change_to_the_same_address_is_kept_if_it_has_replaced_another_one() {
    let (_parent, folder) = missing_folder();
    let change = |at, from: &str| {
        let to = vec!["203.0.113.7".to_owned()];
        let details = HistoryEventDetails::Changed { from: Some(vec![from.to_owned()]), to };
        HistoryEvent { details, ..event(at) }
    };
    let ballot = StoredBallot {
        source: "ipify".into(),
        operator: "ipify".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: None,
    };

    // A task saves its change without the answers of the sources.
    let by_check =
        HistoryEvent { ballots: vec![ballot], ..change(Timestamp::from_secs(1), "203.0.113.5") };
    let saved = [by_check, change(Timestamp::from_secs(2), "198.51.100.9")];
    assert!(History::open(&folder).extend(&saved).is_none());
    assert_eq!(read(&folder).expect("the history can be read").events, saved);
}

#[test]
fn an_event_of_a_newer_version_without_a_line_break_is_kept() {
    let (_parent, folder) = missing_folder();
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join(FILE_NAME), "{\"at\":5,\"kind\":\"new\"}")
        .expect("the file can be written");
    assert!(History::open(&folder).extend([event(Timestamp::from_secs(6))]).is_none());
    assert_eq!(saved_text(&folder).lines().next(), Some("{\"at\":5,\"kind\":\"new\"}"));
    assert_eq!(saved_times(&folder), [6]);
}
