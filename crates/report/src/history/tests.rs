//! Tests of the history on a real file system, including the effects of crashes and write errors.

use super::*;
use crate::history_event::{HistoryEventDetails, RecordIdentity, StoredBallot};
use std::fs;
use std::sync::atomic::{AtomicU32, Ordering};

mod format;

/// A separate folder for each test, which is deleted at its end.
struct Folder(PathBuf);

impl Folder {
    fn new() -> Self {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let name =
            format!("dynflare-history-{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        Self(std::env::temp_dir().join(name))
    }

    fn text(&self) -> String {
        fs::read_to_string(self.0.join(FILE_NAME)).expect("the file exists")
    }

    fn times(&self) -> Vec<u64> {
        read(&self.0).expect("the history can be read").events.iter().map(|event| event.at).collect()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).ok();
    }
}

fn event(at: u64) -> HistoryEvent {
    let record =
        RecordIdentity { account: "cloudflare".into(), name: "home.example.org".into(), rtype: "A".into() };
    let details =
        HistoryEventDetails::Changed { from: Some(vec!["192.0.2.1".into()]), to: vec!["203.0.113.7".into()] };
    HistoryEvent { at, record: Some(record), details, ballots: Vec::new() }
}

#[test]
fn a_change_that_the_next_run_finds_at_the_provider_is_read_once() {
    let folder = Folder::new();
    let (source, said) = ("ipify".to_owned(), "203.0.113.7".to_owned());
    let ballot = StoredBallot { operator: source.clone(), source, family: 4, said, took_ms: None };
    let written = |at| HistoryEvent { ballots: vec![ballot.clone()], ..event(at) };
    let found = event;
    assert!(History::open(&folder.0).extend([written(1), found(300), written(600), written(900)]).is_none());
    assert_eq!(folder.times(), [1, 600, 900], "a record can be corrected several times");
}

#[test]
fn events_are_read_in_the_order_in_which_they_were_written() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    assert!(!folder.0.exists(), "opening creates no folder");
    assert_eq!(read(&folder.0).expect("a missing history is empty"), HistoryContents::default());
    for at in [1, 2, 3] {
        assert!(history.append(&event(at)).is_none());
    }
    let history = read(&folder.0).expect("the history can be read");
    assert_eq!(history, HistoryContents { events: vec![event(1), event(2), event(3)], skipped: 0 });
    let first = r#"{"at":1,"record":{"account":"cloudflare","name":"home.example.org","type":"A"},"kind":"changed","from":["192.0.2.1"],"to":["203.0.113.7"]}"#;
    assert_eq!(folder.text().lines().next(), Some(first));
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_the_history() {
    use std::os::unix::fs::PermissionsExt;
    let folder = Folder::new();
    History::open(&folder.0).append(&event(1));
    let mode = |path: &Path| fs::metadata(path).expect("the path exists").permissions().mode() & 0o777;
    assert_eq!((mode(&folder.0), mode(&folder.0.join(FILE_NAME))), (0o700, 0o600));
}

#[test]
fn the_next_write_removes_an_incomplete_line() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    history.append(&event(1));
    history.append(&event(2));
    let complete = folder.text();
    let second = complete.find('\n').expect("two lines") + 1;
    for length in second..=complete.len() {
        fs::write(folder.0.join(FILE_NAME), &complete[..length]).expect("the file can be written");
        // A line is complete if only its line break is missing.
        let expected = if length + 1 >= complete.len() { vec![1, 2] } else { vec![1] };
        assert_eq!(folder.times(), expected, "before the repair, cut at {length}");
        assert!(History::open(&folder.0).append(&event(3)).is_none());
        assert_eq!(folder.times(), [expected, vec![3]].concat(), "cut at {length}");
        assert_eq!(read(&folder.0).expect("the history can be read").skipped, 0, "cut at {length}");
    }
}

#[test]
fn a_large_history_is_rotated_and_read_from_all_its_files() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    history.policy.max_size = 1000;
    for at in 0..100 {
        assert!(history.append(&event(at)).is_none());
    }
    let times = folder.times();
    assert_eq!(times.last(), Some(&99));
    assert!(times.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{times:?}");
    let files = fs::read_dir(&folder.0).expect("a folder").count();
    assert_eq!(files, ROTATED_FILES + 1, "the current file and the rotated ones");
    assert!(times.len() >= 6 * ROTATED_FILES, "only {} events are left", times.len());
}

#[test]
fn invalid_lines_are_skipped_and_counted() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    history.append(&event(1));
    let mut text = folder.text();
    text.push_str("{\"at\":5,\"kind\":\"of another version\"}\n\u{0}\u{0}\n");
    fs::write(folder.0.join(FILE_NAME), text).expect("the file can be written");
    history.append(&event(2));
    assert_eq!(folder.times(), [1, 2]);
    assert_eq!(read(&folder.0).expect("the history can be read").skipped, 2);
}

#[test]
fn a_failed_write_causes_one_warning_and_is_repeated() {
    let folder = Folder::new();
    // A directory in place of the file cannot be written by any user.
    let blocker = folder.0.join(FILE_NAME);
    fs::create_dir_all(&blocker).expect("a folder");
    let mut history = History::open(&folder.0);
    let warning = history.append(&event(1)).expect("a warning");
    assert!(warning.to_string().starts_with("cannot save the history to "), "{warning}");
    assert!(history.append(&event(2)).is_none(), "only the first error causes a warning");
    fs::remove_dir(&blocker).expect("the path can be deleted");
    assert!(history.append(&event(3)).is_none());
    assert_eq!(folder.times(), [1, 2, 3]);
    fs::remove_file(&blocker).expect("the path can be deleted");
    fs::create_dir(&blocker).expect("a folder");
    assert!(history.append(&event(4)).is_some(), "a new error causes another warning");
}

#[test]
fn an_unusable_directory_is_only_reported_by_the_state_file() {
    let folder = Folder::new();
    fs::write(&folder.0, "a file where the directory should be").expect("the file can be written");
    assert!(History::open(&folder.0).append(&event(1)).is_none());
    fs::remove_file(&folder.0).expect("the path can be deleted");
}

#[test]
fn a_limited_number_of_lines_waits_for_the_next_write() {
    let folder = Folder::new();
    fs::write(&folder.0, "a file where the directory should be").expect("the file can be written");
    let mut history = History::open(&folder.0);
    for at in 0..1000 {
        history.append(&event(at));
    }
    assert_eq!(history.pending.len(), MAX_PENDING);
    fs::remove_file(&folder.0).expect("the path can be deleted");
    history.append(&event(1000));
    assert_eq!(folder.times().first(), Some(&(1000 - MAX_PENDING as u64)));
}

#[test]
fn many_events_at_once_are_written_completely() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    assert!(history.extend(Vec::<HistoryEvent>::new()).is_none());
    assert!(!folder.0.join(FILE_NAME).exists(), "no file is created without events");
    let count = MAX_PENDING as u64 * 2;
    assert!(history.extend((0..count).map(event)).is_none());
    assert_eq!(folder.times(), (0..count).collect::<Vec<_>>());
}

#[test]
fn concurrent_writers_lose_no_events() {
    let folder = Folder::new();
    let writers: Vec<_> = (0..4)
        .map(|writer| {
            let path = folder.0.clone();
            std::thread::spawn(move || {
                let mut history = History::open(&path);
                for at in 0..50 {
                    assert!(history.append(&event(writer * 50 + at)).is_none());
                }
            })
        })
        .collect();
    for writer in writers {
        writer.join().expect("the thread does not panic");
    }
    let mut times = folder.times();
    times.sort_unstable();
    assert_eq!(times, (0..200).collect::<Vec<_>>());
}

#[test]
fn many_changes_at_once_are_read_completely() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    let ballot = |number: u32| StoredBallot {
        source: format!("source-{number}"),
        operator: "an operator with a long name".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: Some(123),
    };
    let changed = |at| HistoryEvent { ballots: (0..5).map(ballot).collect(), ..event(at) };
    assert!(history.extend((0..20_000).map(changed)).is_none());
    assert!(fs::metadata(folder.0.join(FILE_NAME)).expect("the file").len() > MAX_SIZE * 8);
    assert!(history.append(&changed(20_000)).is_none());
    assert!(folder.times().into_iter().eq(0..=20_000), "the history is complete");
}

#[test]
fn a_change_that_was_saved_twice_is_read_once() {
    let folder = Folder::new();
    let mut history = History::open(&folder.0);
    let ballot = StoredBallot {
        source: "ipify".into(),
        operator: "ipify".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: None,
    };
    // Other clients can cause the same change twice in a second.
    let complete = HistoryEvent { ballots: vec![ballot], ..event(1) };
    let saved = [complete.clone(), complete.clone(), event(1), event(2), event(2)];
    assert!(history.extend(&saved).is_none());
    let events = read(&folder.0).expect("the history can be read").events;
    assert_eq!(events, [complete.clone(), complete, event(2)]);
}

#[test]
fn an_event_of_a_newer_version_without_a_line_break_is_kept() {
    let folder = Folder::new();
    fs::create_dir_all(&folder.0).expect("a folder");
    fs::write(folder.0.join(FILE_NAME), "{\"at\":5,\"kind\":\"new\"}").expect("the file can be written");
    assert!(History::open(&folder.0).append(&event(6)).is_none());
    assert_eq!(folder.text().lines().next(), Some("{\"at\":5,\"kind\":\"new\"}"));
    assert_eq!(folder.times(), [6]);
}
