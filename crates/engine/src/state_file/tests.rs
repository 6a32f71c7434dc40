//! Tests of the state file on a real file system.

use super::{LoadedState, StateFile, StateFileParseError, StateFileWarning};
use dynflare_core::address::Family;
use dynflare_core::breaker::SourceRequestOutcome;
use dynflare_core::fault::FaultClass;
use dynflare_core::incident::{self, Incident};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::record_policy::Absence;
use dynflare_core::saved_state::{
    LastPush, PastChange, PushCertainty, PushRepeats, SavedRrSetState, SavedState, SettingsFingerprint,
};
use dynflare_core::suspension::{Suspension, SuspensionScope};
use dynflare_net::atomic_file::{MAX_TEMPORARY_AGE, write_and_sync};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

mod format;
mod idle;

/// An empty directory that is deleted when the test ends.
struct Directory(PathBuf);

impl Directory {
    fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        let path = std::env::temp_dir().join(format!("dynflare-memory-{}-{count}", std::process::id()));
        fs::create_dir_all(&path).expect("the temporary directory can be written");
        Self(path)
    }

    fn file(&self) -> PathBuf {
        self.0.join("memory.json")
    }

    fn names(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.0).expect("the directory");
        let mut names: Vec<String> = entries
            .map(|entry| entry.expect("an entry").file_name().into_string().expect("a plain name"))
            .filter(|name| name != "lock")
            .collect();
        names.sort();
        names
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).ok();
    }
}

fn place() -> AccountRrSetKey {
    let name = DomainName::parse("www.example.org").expect("a name");
    AccountRrSetKey { account: "home".to_owned(), key: RrSetKey { name, rtype: RecordType::A } }
}

fn remembered() -> SavedState {
    let mut saved_state = SavedState::default();
    let change = PastChange {
        at: 1_800_000_000,
        from: vec![],
        to: vec!["192.0.2.1".to_owned(), "192.0.2.2".to_owned()],
    };
    let entry = SavedRrSetState {
        published: vec!["192.0.2.1".to_owned()],
        intended: vec!["192.0.2.2".to_owned()],
        written: Some(1_800_000_000),
        changes: vec![change],
        absence: Some(Absence { seen: 1_800_000_300, lasted: 300 }),
        left_over: Some(Absence { seen: 1_800_000_400, lasted: 200 }),
        sent: Some(LastPush { at: 1_800_000_005, outcome: PushCertainty::No }),
        repeats: PushRepeats { was_offline: true, last: Some(1_800_000_004), without_effect: 2 },
        taken_by: Some(SettingsFingerprint { salt: 8, mark: [4, 5, 6] }),
        taken_over: true,
        created: vec!["192.0.2.1".to_owned()],
        unreported: 1,
    };
    saved_state.restore(place(), entry);
    let txt = RrSetKey { rtype: RecordType::Txt, ..place().key };
    saved_state
        .restore(AccountRrSetKey { account: "other".to_owned(), key: txt }, SavedRrSetState::default());
    let suspension = Suspension {
        class: FaultClass::NoSuchName,
        what: "it is not there".to_owned(),
        said: Some("nohost".to_owned()),
        since: 1_800_000_010,
        until: None,
        salt: 7,
        mark: [1, 2, 3],
    };
    saved_state
        .stops
        .put(SuspensionScope { account: "noip".to_owned(), name: Some(place().key.name) }, suspension);
    let incident = Incident { since: 1_800_000_020, times: 2, known: incident::SentNotification::Failing };
    saved_state.troubles.note(&place(), incident, "it was refused", 1_800_000_080);
    saved_state.notices.put("everybody can read it".to_owned(), 1_800_000_000);
    saved_state
}

fn load(directory: &Path) -> (StateFile, SavedState, Option<StateFileWarning>) {
    let LoadedState { file, saved_state, warning } = StateFile::open(directory);
    (file.expect("a store"), saved_state, warning)
}

fn open(directory: &Path) -> (StateFile, SavedState) {
    let (store, saved_state, warning) = load(directory);
    assert!(warning.is_none(), "{warning:?}");
    (store, saved_state)
}

#[test]
fn a_missing_file_is_an_empty_state_and_is_not_created() {
    let directory = Directory::new();
    let (mut store, saved_state) = open(&directory.0);
    assert_eq!(saved_state, SavedState::default());
    assert!(store.save(&saved_state).is_none());
    assert_eq!(directory.names(), Vec::<String>::new());
}

#[test]
fn saved_state_is_read_back_from_a_single_file() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    assert_eq!(open(&directory.0).1, remembered());
    assert_eq!(directory.names(), ["memory.json"]);
}

#[test]
fn the_file_has_the_expected_format() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    let text = fs::read_to_string(directory.file()).expect("the file");
    let json: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let expected = serde_json::json!({
        "version": 1,
        "places": [
            {
                "account": "home", "name": "www.example.org", "type": "A",
                "published": ["192.0.2.1"], "intended": ["192.0.2.2"], "written": 1_800_000_000,
                "changes": [{ "at": 1_800_000_000, "from": [], "to": ["192.0.2.1", "192.0.2.2"] }],
                "absence": { "seen": 1_800_000_300, "lasted": 300 },
                "left_over": { "seen": 1_800_000_400, "lasted": 200 },
                "sent": { "at": 1_800_000_005, "unclear": true },
                "repeats": { "was_offline": true, "last": 1_800_000_004, "without_effect": 2 },
                "taken_by": { "salt": 8, "mark": [4, 5, 6] }, "taken_over": true,
                "created": ["192.0.2.1"], "unreported": 1,
            },
            { "account": "other", "name": "www.example.org", "type": "TXT" },
        ],
        "stops": [{
            "account": "noip", "name": "www.example.org", "class": "no-such-name", "what": "it is not there",
            "said": "nohost", "since": 1_800_000_010, "salt": 7, "mark": [1, 2, 3],
        }],
        "troubles": [{
            "account": "home", "name": "www.example.org", "type": "A", "since": 1_800_000_020, "last": 1_800_000_080,
            "times": 2, "told": "failing", "cause": "it was refused",
        }],
        "notices": [{ "text": "everybody can read it", "last": 1_800_000_000 }],
    });
    assert_eq!(json, expected);
}

#[test]
fn unchanged_state_is_not_written_again() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    fs::remove_file(directory.file()).expect("removed");
    assert!(store.save(&remembered()).is_none());
    assert_eq!(directory.names(), Vec::<String>::new());
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_the_file() {
    use std::os::unix::fs::PermissionsExt;
    let directory = Directory::new();
    let state = directory.0.join("made/for/us");
    let (mut store, _) = open(&state);
    assert!(store.save(&remembered()).is_none());
    let mode = |path: &Path| fs::metadata(path).expect("the path exists").permissions().mode() & 0o777;
    assert_eq!(mode(&state.join("memory.json")), 0o600);
    assert_eq!(mode(&state), 0o700);
}

#[test]
fn a_corrupt_file_is_renamed_and_the_run_continues() {
    for content in
        ["", "{", "[]", "{\"version\": 1}", "{\"version\": \"1\", \"places\": []}", "\u{0}\u{0}\u{0}"]
    {
        let directory = Directory::new();
        fs::write(directory.file(), content).expect("written");
        let (mut store, saved_state, warning) = load(&directory.0);
        assert_eq!(saved_state, SavedState::default());
        assert!(
            matches!(
                &warning,
                Some(StateFileWarning::Renamed { reason: StateFileParseError::Syntax(_), .. })
            ),
            "{content:?}: {warning:?}"
        );
        assert_eq!(directory.names(), ["memory.json.bad"]);
        let renamed = fs::read_to_string(directory.0.join("memory.json.bad")).expect("the renamed file");
        assert_eq!(renamed, content);
        assert!(store.save(&remembered()).is_none());
        assert_eq!(open(&directory.0).1, remembered());
    }
}

#[test]
fn a_file_with_an_invalid_name_or_type_is_corrupt() {
    let document = |name: &str, rtype: &str| {
        let directory = Directory::new();
        let record_key = serde_json::json!({ "account": "home", "name": name, "type": rtype });
        let text = serde_json::json!({ "version": 1, "places": [record_key] }).to_string();
        fs::write(directory.file(), text).expect("written");
        let (_, _, warning) = load(&directory.0);
        warning.expect("a warning").to_string()
    };
    assert!(document("a..b", "A").contains("(\"a..b\" is not a valid name)"), "{}", document("a..b", "A"));
    assert!(
        document("example.org", "B").contains("(\"B\" is not a valid record type)"),
        "{}",
        document("example.org", "B")
    );
}

const NEWER: &str = "{\"version\": 2, \"something\": \"new\"}";

#[test]
fn a_file_of_a_newer_version_is_reported_and_never_changed() {
    let directory = Directory::new();
    fs::write(directory.file(), NEWER).expect("written");
    let (mut store, saved_state, warning) = load(&directory.0);
    assert_eq!(saved_state, SavedState::default());
    let expected = format!(
        "cannot use the state file {}: it is from a newer version of Dynflare (format 2); it stays unchanged, and \
         nothing is saved",
        directory.file().display()
    );
    assert_eq!(warning.map(|warning| warning.to_string()), Some(expected));
    assert!(store.save(&remembered()).is_none());
    assert_eq!(directory.names(), ["memory.json"]);
    assert_eq!(fs::read_to_string(directory.file()).expect("the file"), NEWER);
}

#[test]
fn a_file_that_a_newer_version_has_replaced_is_not_overwritten() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    fs::write(directory.file(), NEWER).expect("written");
    let warning = store.save(&SavedState::default());
    assert!(matches!(warning, Some(StateFileWarning::Newer { version: 2, .. })), "{warning:?}");
    assert!(store.save(&SavedState::default()).is_none(), "it is only reported once");
    assert_eq!(fs::read_to_string(directory.file()).expect("the file"), NEWER);
}

#[test]
fn a_deleted_file_is_written_again_completely() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    fs::remove_file(directory.file()).expect("the file");
    assert_eq!(store.refresh(remembered()), remembered());
    let mut changed = remembered();
    changed.note_published(&place(), &["192.0.2.9".to_owned()], 1_800_000_500);
    assert!(store.save(&changed).is_none());
    assert_eq!(open(&directory.0).1, changed);
}

#[test]
fn a_command_that_only_reads_does_not_rename_an_invalid_file() {
    let directory = Directory::new();
    fs::write(directory.file(), "{").expect("written");
    let LoadedState { file, saved_state, warning } = super::load_read_only(&directory.0);
    assert!(file.is_none() && saved_state == SavedState::default());
    assert!(matches!(warning, Some(StateFileWarning::Invalid { .. })), "{warning:?}");
    assert_eq!(directory.names(), ["memory.json"]);
}

/// Ten thousand records with nine changes each within a day.
#[test]
fn a_large_state_can_be_read_again() {
    let directory = Directory::new();
    let mut large = SavedState::default();
    let change = |at: u64| PastChange {
        at: 1_800_000_000 + at,
        from: vec![format!("2001:db8:1234:5678::{at}")],
        to: vec![format!("2001:db8:1234:5678::{}", at + 1)],
    };
    let entry = remembered().entries().next().expect("an entry").1.clone();
    let entry = SavedRrSetState { changes: (0..9).map(change).collect(), ..entry };
    for number in 0..10_000 {
        let name = DomainName::parse(&format!("host-{number}.example.org")).expect("a name");
        let key = RrSetKey { name, rtype: RecordType::Aaaa };
        large.restore(AccountRrSetKey { account: "home".to_owned(), key }, entry.clone());
    }
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&large).is_none());
    assert!(fs::metadata(directory.file()).expect("the file").len() > 16 * 1024 * 1024);
    assert!(open(&directory.0).1 == large, "the state is complete");
}

#[cfg(target_os = "linux")]
#[test]
fn a_named_pipe_instead_of_the_file_does_not_block() {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let directory = Directory::new();
    mknodat(CWD, directory.file(), FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).expect("a pipe");
    let (sender, receiver) = std::sync::mpsc::channel();
    let path = directory.0.clone();
    std::thread::spawn(move || sender.send(load(&path).2.map(|warning| warning.to_string())));
    let warning = receiver.recv_timeout(std::time::Duration::from_secs(20)).expect("reading ends");
    let expected = format!(
        "cannot read state from {}: it is not a regular file; continuing without it",
        directory.file().display()
    );
    assert_eq!(warning, Some(expected));
}

#[test]
fn an_unreadable_file_is_not_changed() {
    // A directory in place of the file cannot be read by any user.
    let directory = Directory::new();
    fs::create_dir_all(directory.file().join("inside")).expect("made");
    let (mut store, saved_state, warning) = load(&directory.0);
    assert_eq!(saved_state, SavedState::default());
    assert!(matches!(warning, Some(StateFileWarning::Unreadable { .. })), "{warning:?}");
    assert!(store.save(&remembered()).is_none());
    assert!(directory.file().join("inside").is_dir());
}

/// A file that exists but cannot be read, like after an I/O error. Not even root can read a directory as a file.
fn make_unreadable(directory: &Directory) {
    fs::rename(directory.file(), directory.0.join("hidden")).expect("the file");
    fs::create_dir_all(directory.file().join("inside")).expect("made");
}

fn make_readable(directory: &Directory) {
    fs::remove_dir_all(directory.file()).expect("the directory");
    fs::rename(directory.0.join("hidden"), directory.file()).expect("the file");
}

fn other_key() -> AccountRrSetKey {
    let name = DomainName::parse("other.example.org").expect("a name");
    AccountRrSetKey { key: RrSetKey { name, ..place().key }, ..place() }
}

#[test]
fn a_file_that_becomes_unreadable_is_not_overwritten_and_gets_the_changes_later() {
    let directory = Directory::new();
    let (mut store, mut saved_state) = open(&directory.0);
    saved_state.note_published(&place(), &["192.0.2.1".to_owned()], 1);
    assert!(store.save(&saved_state).is_none());
    // Another process adds a record that this one does not know.
    let (mut other, mut other_state) = open(&directory.0);
    other_state.note_published(&other_key(), &["192.0.2.2".to_owned()], 2);
    assert!(other.save(&other_state).is_none());

    make_unreadable(&directory);
    saved_state.note_published(&place(), &["192.0.2.9".to_owned()], 3);
    let warning = store.save(&saved_state);
    assert!(matches!(warning, Some(StateFileWarning::Unreadable { .. })), "{warning:?}");
    assert!(store.save(&saved_state).is_none(), "it is only reported once");
    assert!(directory.file().join("inside").is_dir());

    make_readable(&directory);
    assert!(store.save(&saved_state).is_none());
    let (_, merged) = open(&directory.0);
    assert_eq!(merged.managed_values(&place()), ["192.0.2.9"]);
    assert_eq!(merged.managed_values(&other_key()), ["192.0.2.2"]);
}

#[test]
fn a_file_that_could_not_be_read_at_the_start_is_adopted_as_soon_as_it_can_be_read() {
    let directory = Directory::new();
    let (mut store, mut earlier) = open(&directory.0);
    earlier.note_published(&place(), &["192.0.2.1".to_owned()], 1);
    earlier.note_published(&other_key(), &["192.0.2.2".to_owned()], 1);
    assert!(store.save(&earlier).is_none());
    make_unreadable(&directory);
    let (mut store, mut saved_state, warning) = load(&directory.0);
    assert!(matches!(warning, Some(StateFileWarning::Unreadable { .. })), "{warning:?}");
    saved_state.note_published(&place(), &["192.0.2.9".to_owned()], 2);
    assert!(store.save(&saved_state).is_none(), "it is only reported once");

    make_readable(&directory);
    let saved_state = store.refresh(saved_state);
    assert_eq!(saved_state.managed_values(&place()), ["192.0.2.9"], "what this process knows is newer");
    assert_eq!(saved_state.managed_values(&other_key()), ["192.0.2.2"]);
    assert!(store.save(&saved_state).is_none());
    assert_eq!(open(&directory.0).1, saved_state);
}

#[test]
fn a_file_that_is_damaged_during_a_run_is_renamed_before_the_next_save() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    fs::write(directory.file(), "{").expect("written");
    let mut changed = remembered();
    changed.note_published(&place(), &["192.0.2.9".to_owned()], 1_800_000_500);
    let warning = store.save(&changed);
    assert!(matches!(warning, Some(StateFileWarning::Renamed { .. })), "{warning:?}");
    assert_eq!(fs::read_to_string(directory.0.join("memory.json.bad")).expect("the renamed file"), "{");
    assert_eq!(open(&directory.0).1, changed);
}

#[test]
fn warns_if_the_directory_cannot_be_created() {
    let directory = Directory::new();
    let file = directory.0.join("file");
    fs::write(&file, "").expect("written");
    let (mut store, _) = open(&file.join("State"));
    let warning = store.save(&remembered()).expect("a warning").to_string();
    assert!(warning.ends_with(&format!("memory.json: {} is not a directory", file.display())), "{warning}");
    assert!(store.save(&remembered()).is_none(), "only the first error is reported");
    // Each attempt tries again.
    fs::remove_file(&file).expect("the file");
    assert!(store.save(&remembered()).is_none());
    assert_eq!(open(&file.join("State")).1, remembered());
}

#[cfg(target_os = "linux")]
#[test]
fn warns_if_the_directory_is_read_only() {
    // Not even root can create files there.
    let (mut store, _) = open(Path::new("/proc"));
    let warning = store.save(&remembered()).expect("a warning");
    assert!(matches!(warning, StateFileWarning::Unwritable { .. }), "{warning:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn writing_to_a_full_disk_fails() {
    let device = fs::OpenOptions::new().write(true).open("/dev/full").expect("the device");
    let error = write_and_sync(device, b"memory").expect_err("no space");
    assert_eq!(error.kind(), std::io::ErrorKind::StorageFull);
}

#[test]
fn a_failed_write_keeps_the_previous_file() {
    let directory = Directory::new();
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    // A directory in place of the temporary file, which cannot be replaced because it is not empty.
    let blocker = directory.0.join(format!(".memory.json.{}", std::process::id()));
    fs::create_dir_all(blocker.join("inside")).expect("made");
    let warning = store.save(&SavedState::default()).expect("a warning");
    assert!(matches!(warning, StateFileWarning::Unwritable { .. }), "{warning:?}");
    assert_eq!(open(&directory.0).1, remembered());
}

#[test]
fn saves_despite_a_temporary_file_of_a_killed_run() {
    let directory = Directory::new();
    let abandoned = directory.0.join(format!(".memory.json.{}", std::process::id()));
    fs::write(abandoned, "half").expect("written");
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    assert_eq!(directory.names(), ["memory.json"]);
}

#[test]
fn a_file_above_the_maximum_size_is_not_read() {
    let directory = Directory::new();
    let file = fs::File::create(directory.file()).expect("made");
    file.set_len(super::MAX_SIZE + 1).expect("a sparse file");
    let (_, _, warning) = load(&directory.0);
    assert!(
        matches!(warning, Some(StateFileWarning::Renamed { reason: StateFileParseError::TooLarge, .. })),
        "{warning:?}"
    );
}

#[test]
fn concurrent_runs_keep_the_changes_of_each_other() {
    let directory = Directory::new();
    let record_key = |name: &str| AccountRrSetKey {
        account: "rfc2136".to_owned(),
        key: RrSetKey { name: DomainName::parse(name).expect("a name"), rtype: RecordType::A },
    };
    let (mut first, mut first_state, _) = load(&directory.0);
    first_state.note_published(&record_key("old.example.org"), &["203.0.113.1".to_owned()], 1);
    first_state.note_published(&record_key("gone.example.org"), &["203.0.113.1".to_owned()], 1);
    assert!(first.save(&first_state).is_none());

    let (mut second, mut second_state, _) = load(&directory.0);
    first_state.note_published(&record_key("one.example.org"), &["203.0.113.7".to_owned()], 2);
    first_state.forget(&record_key("gone.example.org"));
    assert!(first.save(&first_state).is_none());
    second_state.note_published(&record_key("two.example.org"), &["203.0.113.8".to_owned()], 3);
    assert!(second.save(&second_state).is_none());

    let (_, merged, _) = load(&directory.0);
    let names: Vec<String> = merged.entries().map(|(key, _)| key.key.name.to_string()).collect();
    assert_eq!(names, ["old.example.org", "one.example.org", "two.example.org"]);
}

#[test]
fn saving_several_times_keeps_the_changes_of_other_runs() {
    let directory = Directory::new();
    let record_key = |name: &str| AccountRrSetKey {
        key: RrSetKey { name: DomainName::parse(name).expect("a name"), ..place().key },
        ..place()
    };
    let (mut first, mut first_state) = open(&directory.0);
    let (mut second, mut second_state) = open(&directory.0);
    second_state.note_published(&record_key("second.example.org"), &["192.0.2.2".to_owned()], 5);
    assert!(second.save(&second_state).is_none());
    for count in 1..=3 {
        first_state.note_published(&record_key("first.example.org"), &[format!("192.0.2.1{count}")], count);
        assert!(first.save(&first_state).is_none());
    }
    let (_, saved_state) = open(&directory.0);
    assert_eq!(saved_state.managed_values(&record_key("first.example.org")), ["192.0.2.13"]);
    assert_eq!(saved_state.managed_values(&record_key("second.example.org")), ["192.0.2.2"]);
}

#[test]
fn temporary_files_of_killed_runs_are_deleted_after_a_minute() {
    let directory = Directory::new();
    let (old, new) = (directory.0.join(".memory.json.1"), directory.0.join(".memory.json.2"));
    for path in [&old, &new] {
        fs::write(path, "{").expect("the file can be written");
    }
    let modified = std::time::SystemTime::now() - MAX_TEMPORARY_AGE * 2;
    File::options().write(true).open(&old).and_then(|file| file.set_modified(modified)).expect("the file");
    let (mut store, _) = open(&directory.0);
    assert!(store.save(&remembered()).is_none());
    assert_eq!(directory.names(), [".memory.json.2", "memory.json"]);
}

#[test]
fn many_runs_that_save_at_once_lose_no_changes() {
    let directory = Directory::new();
    let run = |number: u8| {
        let name = DomainName::parse(&format!("host{number}.example.org")).expect("a name");
        let (mut store, mut saved_state) = open(&directory.0);
        saved_state.note_published(
            &AccountRrSetKey { key: RrSetKey { name, ..place().key }, ..place() },
            &["192.0.2.1".to_owned()],
            5,
        );
        let uplink = format!("line{number}");
        saved_state.uplinks.note(&uplink, Family::V4, Some([192, 0, 2, number].into()), 5);
        saved_state.tracks.note(&uplink, Family::V4, SourceRequestOutcome::Answered, 5);
        assert!(store.save(&saved_state).is_none());
    };
    std::thread::scope(|scope| (0..16).for_each(|number| drop(scope.spawn(move || run(number)))));
    let (_, saved_state) = open(&directory.0);
    let counts = [
        saved_state.entries().count(),
        saved_state.uplinks.observations().count(),
        saved_state.tracks.all().count(),
    ];
    assert_eq!((counts, directory.names()), ([16; 3], vec!["memory.json".to_owned()]));
}

#[cfg(unix)]
#[test]
fn a_state_that_cannot_be_accessed_exists() {
    let directory = Directory::new();
    assert!(!super::exists(&directory.0) && !super::exists(&directory.0.join("missing")));
    // Unlike missing permissions, this also prevents access by root.
    let cycle = directory.0.join("cycle");
    std::os::unix::fs::symlink(&cycle, &cycle).expect("a symbolic link");
    assert!(super::exists(&cycle));
    fs::write(directory.file(), "{}").expect("a file");
    assert!(super::exists(&directory.0));
}
