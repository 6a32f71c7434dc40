//! Tests of the state file on a real file system.

use super::{LoadedState, StateFile, StateFileParseError, StateFileWarning};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::Absence;
use dynflare_core::failure::incident::{self, Incident};
use dynflare_core::failure::suspension::{Suspension, SuspensionScope};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::quorum::breaker::SourceRequestOutcome;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::saved_state::{
    LastPush, PastChange, PushCertainty, PushRepeats, SavedRrSetState, SavedState,
    SettingsFingerprint,
};
use dynflare_net::files::atomic_file::{MAX_TEMPORARY_AGE, write_and_sync};
use std::assert_matches;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;

mod format;
mod idle;

#[expect(clippy::disallowed_methods, reason = "the test stands in for the crate `check`")]
fn incidents(state: &mut SavedState) -> &mut incident::Incidents {
    &mut state.health_mut().incidents
}

fn state_path(directory: &TempDir) -> PathBuf {
    directory.path().join("memory.json")
}

fn file_names(directory: &TempDir) -> Vec<String> {
    let entries = fs::read_dir(directory.path()).expect("the directory");
    let mut names: Vec<String> = entries
        .map(|entry| entry.expect("an entry").file_name().into_string().expect("a plain name"))
        .filter(|name| name != "lock")
        .collect();
    names.sort();
    names
}

fn place() -> AccountRrSetKey {
    let name = DomainName::parse("www.example.org").expect("a name");
    AccountRrSetKey { account: "home".to_owned(), key: RrSetKey { name, rtype: RecordType::A } }
}

fn remembered() -> SavedState {
    let mut saved_state = SavedState::default();
    let change = PastChange {
        at: Timestamp::from_secs(1_800_000_000),
        from: vec![],
        to: vec!["192.0.2.1".to_owned(), "192.0.2.2".to_owned()],
    };
    let entry = SavedRrSetState {
        published: vec!["192.0.2.1".to_owned()],
        intended: vec!["192.0.2.2".to_owned()],
        written: Some(Timestamp::from_secs(1_800_000_000)),
        changes: vec![change],
        absence: Some(Absence { seen: Timestamp::from_secs(1_800_000_300), lasted: 300 }),
        left_over: Some(Absence { seen: Timestamp::from_secs(1_800_000_400), lasted: 200 }),
        left_over_since: None,
        sent: Some(LastPush {
            at: Timestamp::from_secs(1_800_000_005),
            outcome: PushCertainty::No,
        }),
        repeats: PushRepeats {
            is_due: true,
            last: Some(Timestamp::from_secs(1_800_000_004)),
            without_effect: 2,
            is_never_listed: false,
        },
        taken_by: Some(SettingsFingerprint { salt: 8, mark: [4, 5, 6] }),
        taken_over: true,
        created: vec!["192.0.2.1".to_owned()],
        unreported: 1,
    };
    saved_state.restore(place(), entry);
    let txt = RrSetKey { rtype: RecordType::Txt, ..place().key };
    saved_state.restore(
        AccountRrSetKey { account: "other".to_owned(), key: txt },
        SavedRrSetState::default(),
    );
    let suspension = Suspension {
        class: FaultClass::NoSuchName,
        what: "it is not there".to_owned(),
        said: Some("nohost".to_owned()),
        since: Timestamp::from_secs(1_800_000_010),
        until: None,
        salt: 7,
        mark: [1, 2, 3],
    };
    saved_state.suspensions.put(
        SuspensionScope { account: "noip".to_owned(), name: Some(place().key.name) },
        suspension,
    );
    let incident = Incident {
        times: 2,
        known: incident::SentNotification::Failing,
        ..Incident::begin(Timestamp::from_secs(1_800_000_020))
    };
    incidents(&mut saved_state).note(
        &place(),
        incident,
        "it was refused",
        Timestamp::from_secs(1_800_000_080),
    );
    saved_state
        .notices
        .put("everybody can read it".to_owned(), Timestamp::from_secs(1_800_000_000));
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
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, saved_state) = open(directory.path());
    assert_eq!(saved_state, SavedState::default());
    assert!(store.save(&saved_state).is_none());
    assert_eq!(file_names(&directory), Vec::<String>::new());
}

#[test]
fn saved_state_is_read_back_from_a_single_file() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    assert_eq!(open(directory.path()).1, remembered());
    assert_eq!(file_names(&directory), ["memory.json"]);
}

#[test]
fn the_file_has_the_expected_format() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    let text = fs::read_to_string(state_path(&directory)).expect("the file");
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
            "account": "noip", "name": "www.example.org", "class": "no-such-name",
            "what": "it is not there",
            "said": "nohost", "since": 1_800_000_010, "salt": 7, "mark": [1, 2, 3],
        }],
        "troubles": [{
            "account": "home", "name": "www.example.org", "type": "A", "since": 1_800_000_020,
            "last": 1_800_000_080,
            "times": 2, "told": "failing", "cause": "it was refused",
        }],
        "notices": [{ "text": "everybody can read it", "last": 1_800_000_000 }],
    });
    assert_eq!(json, expected);
}

#[test]
fn unchanged_state_is_not_written_again() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    fs::remove_file(state_path(&directory)).expect("removed");
    assert!(store.save(&remembered()).is_none());
    assert_eq!(file_names(&directory), Vec::<String>::new());
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_the_file() {
    use std::os::unix::fs::PermissionsExt;
    let directory = tempfile::tempdir().expect("a temporary folder");
    let state = directory.path().join("made/for/us");
    let (mut store, _) = open(&state);
    assert!(store.save(&remembered()).is_none());
    let mode =
        |path: &Path| fs::metadata(path).expect("the path exists").permissions().mode() & 0o777;
    assert_eq!(mode(&state.join("memory.json")), 0o600);
    assert_eq!(mode(&state), 0o700);
}

#[test]
fn a_corrupt_file_is_renamed_and_the_run_continues() {
    for content in [
        "",
        "{",
        "[]",
        "{\"version\": 1}",
        "{\"version\": \"1\", \"places\": []}",
        "\u{0}\u{0}\u{0}",
    ] {
        let directory = tempfile::tempdir().expect("a temporary folder");
        fs::write(state_path(&directory), content).expect("written");
        let (mut store, saved_state, warning) = load(directory.path());
        assert_eq!(saved_state, SavedState::default());
        assert!(
            matches!(
                &warning,
                Some(StateFileWarning::Renamed { reason: StateFileParseError::Syntax(_), .. })
            ),
            "{content:?}: {warning:?}"
        );
        assert_eq!(file_names(&directory), ["memory.json.bad"]);
        let renamed =
            fs::read_to_string(directory.path().join("memory.json.bad")).expect("the renamed file");
        assert_eq!(renamed, content);
        assert!(store.save(&remembered()).is_none());
        assert_eq!(open(directory.path()).1, remembered());
    }
}

#[test]
fn a_file_with_an_invalid_name_or_type_is_corrupt() {
    let document = |name: &str, rtype: &str| {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let record_key = serde_json::json!({ "account": "home", "name": name, "type": rtype });
        let text = serde_json::json!({ "version": 1, "places": [record_key] }).to_string();
        fs::write(state_path(&directory), text).expect("written");
        let (_, _, warning) = load(directory.path());
        warning.expect("a warning").to_string()
    };
    assert!(
        document("a..b", "A").contains("(\"a..b\" is not a valid name)"),
        "{}",
        document("a..b", "A")
    );
    assert!(
        document("example.org", "B").contains("(\"B\" is not a valid record type)"),
        "{}",
        document("example.org", "B")
    );
}

const NEWER: &str = "{\"version\": 2, \"something\": \"new\"}";

#[test]
fn a_file_of_a_newer_version_is_reported_and_never_changed() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    fs::write(state_path(&directory), NEWER).expect("written");
    let (mut store, saved_state, warning) = load(directory.path());
    assert_eq!(saved_state, SavedState::default());
    let expected = format!(
        "cannot use the state file {}: it is from a newer version of Dynflare (format 2); it stays \
         unchanged, and nothing is saved",
        state_path(&directory).display()
    );
    assert_eq!(warning.map(|warning| warning.to_string()), Some(expected));
    assert!(store.save(&remembered()).is_none());
    assert_eq!(file_names(&directory), ["memory.json"]);
    assert_eq!(fs::read_to_string(state_path(&directory)).expect("the file"), NEWER);
}

#[test]
fn a_file_that_a_newer_version_has_replaced_is_not_overwritten() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    fs::write(state_path(&directory), NEWER).expect("written");
    let warning = store.save(&SavedState::default());
    assert_matches!(warning, Some(StateFileWarning::Newer { version: 2, .. }));
    assert!(store.save(&SavedState::default()).is_none(), "it is only reported once");
    assert_eq!(fs::read_to_string(state_path(&directory)).expect("the file"), NEWER);
}

#[test]
fn a_deleted_file_is_written_again_completely() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    fs::remove_file(state_path(&directory)).expect("the file");
    assert_eq!(store.refresh(remembered()), remembered());
    let mut changed = remembered();
    changed.note_published(
        &place(),
        &["192.0.2.9".to_owned()],
        Timestamp::from_secs(1_800_000_500),
    );
    assert!(store.save(&changed).is_none());
    assert_eq!(open(directory.path()).1, changed);
}

#[test]
fn a_command_that_only_reads_does_not_rename_an_invalid_file() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    fs::write(state_path(&directory), "{").expect("written");
    let LoadedState { file, saved_state, warning } = super::load_read_only(directory.path());
    assert!(file.is_none() && saved_state == SavedState::default());
    assert_matches!(warning, Some(StateFileWarning::Invalid { .. }));
    assert_eq!(file_names(&directory), ["memory.json"]);
}

/// Ten thousand records with nine changes each within a day.
#[test]
fn a_large_state_can_be_read_again() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let mut large = SavedState::default();
    let change = |offset: u64| PastChange {
        at: Timestamp::from_secs(1_800_000_000 + offset),
        from: vec![format!("2001:db8:1234:5678::{offset}")],
        to: vec![format!("2001:db8:1234:5678::{}", offset + 1)],
    };
    let entry = remembered().entries().next().expect("an entry").1.clone();
    let entry = SavedRrSetState { changes: (0..9).map(change).collect(), ..entry };
    for number in 0..10_000 {
        let name = DomainName::parse(&format!("host-{number}.example.org")).expect("a name");
        let key = RrSetKey { name, rtype: RecordType::Aaaa };
        large.restore(AccountRrSetKey { account: "home".to_owned(), key }, entry.clone());
    }
    let (mut store, _) = open(directory.path());
    assert!(store.save(&large).is_none());
    assert!(fs::metadata(state_path(&directory)).expect("the file").len() > 16 * 1024 * 1024);
    assert!(open(directory.path()).1 == large, "the state is complete");
}

#[cfg(target_os = "linux")]
#[test]
fn a_named_pipe_instead_of_the_file_does_not_block() {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let directory = tempfile::tempdir().expect("a temporary folder");
    mknodat(CWD, state_path(&directory), FileType::Fifo, Mode::RUSR | Mode::WUSR, 0)
        .expect("a pipe");
    let (sender, receiver) = std::sync::mpsc::channel();
    let path = directory.path().to_owned();
    std::thread::spawn(move || sender.send(load(&path).2.map(|warning| warning.to_string())));
    let warning = receiver.recv_timeout(std::time::Duration::from_secs(20)).expect("reading ends");
    let expected = format!(
        "cannot read the state file {}: it is not a regular file; continuing without it",
        state_path(&directory).display()
    );
    assert_eq!(warning, Some(expected));
}

#[test]
fn an_unreadable_file_is_not_changed() {
    // A directory in place of the file cannot be read by any user.
    let directory = tempfile::tempdir().expect("a temporary folder");
    fs::create_dir_all(state_path(&directory).join("inside")).expect("made");
    let (mut store, saved_state, warning) = load(directory.path());
    assert_eq!(saved_state, SavedState::default());
    assert_matches!(warning, Some(StateFileWarning::Unreadable { .. }));
    assert!(store.save(&remembered()).is_none());
    assert!(state_path(&directory).join("inside").is_dir());
}

/// A file that exists but cannot be read, like after an I/O error. Not even root can read a
/// directory as a file.
fn make_unreadable(directory: &TempDir) {
    fs::rename(state_path(directory), directory.path().join("hidden")).expect("the file");
    fs::create_dir_all(state_path(directory).join("inside")).expect("made");
}

fn make_readable(directory: &TempDir) {
    fs::remove_dir_all(state_path(directory)).expect("the directory");
    fs::rename(directory.path().join("hidden"), state_path(directory)).expect("the file");
}

fn other_key() -> AccountRrSetKey {
    let name = DomainName::parse("other.example.org").expect("a name");
    AccountRrSetKey { key: RrSetKey { name, ..place().key }, ..place() }
}

#[test]
fn a_file_that_becomes_unreadable_is_not_overwritten_and_gets_the_changes_later() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, mut saved_state) = open(directory.path());
    saved_state.note_published(&place(), &["192.0.2.1".to_owned()], Timestamp::from_secs(1));
    assert!(store.save(&saved_state).is_none());
    // Another process adds a record that this one does not know.
    let (mut other, mut other_state) = open(directory.path());
    other_state.note_published(&other_key(), &["192.0.2.2".to_owned()], Timestamp::from_secs(2));
    assert!(other.save(&other_state).is_none());

    make_unreadable(&directory);
    saved_state.note_published(&place(), &["192.0.2.9".to_owned()], Timestamp::from_secs(3));
    let warning = store.save(&saved_state);
    assert_matches!(warning, Some(StateFileWarning::Unreadable { .. }));
    assert!(store.save(&saved_state).is_none(), "it is only reported once");
    assert!(state_path(&directory).join("inside").is_dir());

    make_readable(&directory);
    assert!(store.save(&saved_state).is_none());
    let (_, merged) = open(directory.path());
    assert_eq!(merged.managed_values(&place()), ["192.0.2.9"]);
    assert_eq!(merged.managed_values(&other_key()), ["192.0.2.2"]);
}

#[test]
fn a_file_that_could_not_be_read_at_the_start_is_adopted_as_soon_as_it_can_be_read() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, mut earlier) = open(directory.path());
    earlier.note_published(&place(), &["192.0.2.1".to_owned()], Timestamp::from_secs(1));
    earlier.note_published(&other_key(), &["192.0.2.2".to_owned()], Timestamp::from_secs(1));
    assert!(store.save(&earlier).is_none());
    make_unreadable(&directory);
    let (mut store, mut saved_state, warning) = load(directory.path());
    assert_matches!(warning, Some(StateFileWarning::Unreadable { .. }));
    saved_state.note_published(&place(), &["192.0.2.9".to_owned()], Timestamp::from_secs(2));
    assert!(store.save(&saved_state).is_none(), "it is only reported once");

    make_readable(&directory);
    let saved_state = store.refresh(saved_state);
    assert_eq!(
        saved_state.managed_values(&place()),
        ["192.0.2.9"],
        "what this process knows is newer"
    );
    assert_eq!(saved_state.managed_values(&other_key()), ["192.0.2.2"]);
    assert!(store.save(&saved_state).is_none());
    assert_eq!(open(directory.path()).1, saved_state);
}

#[test]
fn a_file_that_is_damaged_during_a_run_is_renamed_before_the_next_save() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    fs::write(state_path(&directory), "{").expect("written");
    let mut changed = remembered();
    changed.note_published(
        &place(),
        &["192.0.2.9".to_owned()],
        Timestamp::from_secs(1_800_000_500),
    );
    let warning = store.save(&changed);
    assert_matches!(warning, Some(StateFileWarning::Renamed { .. }));
    assert_eq!(
        fs::read_to_string(directory.path().join("memory.json.bad")).expect("the renamed file"),
        "{"
    );
    assert_eq!(open(directory.path()).1, changed);
}

#[test]
fn warns_if_the_directory_cannot_be_created() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let file = directory.path().join("file");
    fs::write(&file, "").expect("written");
    let (mut store, _) = open(&file.join("State"));
    let warning = store.save(&remembered()).expect("a warning").to_string();
    assert!(
        warning.ends_with(&format!("memory.json: {} is not a directory", file.display())),
        "{warning}"
    );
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
    assert_matches!(warning, StateFileWarning::Unwritable { .. });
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
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    // A directory in place of the temporary file, which cannot be replaced because it is not empty.
    let blocker = directory.path().join(format!(".memory.json.{}", std::process::id()));
    fs::create_dir_all(blocker.join("inside")).expect("made");
    let warning = store.save(&SavedState::default()).expect("a warning");
    assert_matches!(warning, StateFileWarning::Unwritable { .. });
    assert_eq!(open(directory.path()).1, remembered());
}

#[test]
fn saves_despite_a_temporary_file_of_a_killed_run() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let abandoned = directory.path().join(format!(".memory.json.{}", std::process::id()));
    fs::write(abandoned, "half").expect("written");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    assert_eq!(file_names(&directory), ["memory.json"]);
}

#[test]
fn a_file_above_the_maximum_size_is_not_read() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let file = fs::File::create(state_path(&directory)).expect("made");
    file.set_len(super::MAX_SIZE + 1).expect("a sparse file");
    let (_, _, warning) = load(directory.path());
    assert_matches!(
        warning,
        Some(StateFileWarning::Renamed { reason: StateFileParseError::TooLarge, .. })
    );
}

#[test]
fn concurrent_runs_keep_the_changes_of_each_other() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let record_key = |name: &str| AccountRrSetKey {
        account: "rfc2136".to_owned(),
        key: RrSetKey { name: DomainName::parse(name).expect("a name"), rtype: RecordType::A },
    };
    let (mut first, mut first_state, _) = load(directory.path());
    first_state.note_published(
        &record_key("old.example.org"),
        &["203.0.113.1".to_owned()],
        Timestamp::from_secs(1),
    );
    first_state.note_published(
        &record_key("gone.example.org"),
        &["203.0.113.1".to_owned()],
        Timestamp::from_secs(1),
    );
    assert!(first.save(&first_state).is_none());

    let (mut second, mut second_state, _) = load(directory.path());
    first_state.note_published(
        &record_key("one.example.org"),
        &["203.0.113.7".to_owned()],
        Timestamp::from_secs(2),
    );
    first_state.forget(&record_key("gone.example.org"));
    assert!(first.save(&first_state).is_none());
    second_state.note_published(
        &record_key("two.example.org"),
        &["203.0.113.8".to_owned()],
        Timestamp::from_secs(3),
    );
    assert!(second.save(&second_state).is_none());

    let (_, merged, _) = load(directory.path());
    let names: Vec<String> = merged.entries().map(|(key, _)| key.key.name.to_string()).collect();
    assert_eq!(names, ["old.example.org", "one.example.org", "two.example.org"]);
}

#[test]
fn saving_several_times_keeps_the_changes_of_other_runs() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let record_key = |name: &str| AccountRrSetKey {
        key: RrSetKey { name: DomainName::parse(name).expect("a name"), ..place().key },
        ..place()
    };
    let (mut first, mut first_state) = open(directory.path());
    let (mut second, mut second_state) = open(directory.path());
    second_state.note_published(
        &record_key("second.example.org"),
        &["192.0.2.2".to_owned()],
        Timestamp::from_secs(5),
    );
    assert!(second.save(&second_state).is_none());
    for count in 1..=3 {
        first_state.note_published(
            &record_key("first.example.org"),
            &[format!("192.0.2.1{count}")],
            Timestamp::from_secs(count),
        );
        assert!(first.save(&first_state).is_none());
    }
    let (_, saved_state) = open(directory.path());
    assert_eq!(saved_state.managed_values(&record_key("first.example.org")), ["192.0.2.13"]);
    assert_eq!(saved_state.managed_values(&record_key("second.example.org")), ["192.0.2.2"]);
}

#[test]
fn temporary_files_of_killed_runs_are_deleted_after_a_minute() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (old, new) =
        (directory.path().join(".memory.json.1"), directory.path().join(".memory.json.2"));
    for path in [&old, &new] {
        fs::write(path, "{").expect("the file can be written");
    }
    let modified = std::time::SystemTime::now() - MAX_TEMPORARY_AGE * 2;
    File::options()
        .write(true)
        .open(&old)
        .and_then(|file| file.set_modified(modified))
        .expect("the file");
    let (mut store, _) = open(directory.path());
    assert!(store.save(&remembered()).is_none());
    assert_eq!(file_names(&directory), [".memory.json.2", "memory.json"]);
}

#[test]
fn many_runs_that_save_at_once_lose_no_changes() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let run = |number: u8| {
        let name = DomainName::parse(&format!("host{number}.example.org")).expect("a name");
        let (mut store, mut saved_state) = open(directory.path());
        saved_state.note_published(
            &AccountRrSetKey { key: RrSetKey { name, ..place().key }, ..place() },
            &["192.0.2.1".to_owned()],
            Timestamp::from_secs(5),
        );
        let uplink = format!("line{number}");
        saved_state.uplinks.note(
            &uplink,
            Family::V4,
            Some([192, 0, 2, number].into()),
            Timestamp::from_secs(5),
        );
        saved_state.breakers.note(
            &uplink,
            Family::V4,
            SourceRequestOutcome::Answered,
            Timestamp::from_secs(5),
        );
        assert!(store.save(&saved_state).is_none());
    };
    std::thread::scope(|scope| (0..16).for_each(|number| drop(scope.spawn(move || run(number)))));
    let (_, saved_state) = open(directory.path());
    let counts = [
        saved_state.entries().count(),
        saved_state.uplinks.observations().count(),
        saved_state.breakers.all().count(),
    ];
    assert_eq!((counts, file_names(&directory)), ([16; 3], vec!["memory.json".to_owned()]));
}

#[cfg(unix)]
#[test]
fn a_state_that_cannot_be_accessed_exists() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    assert!(!super::exists(directory.path()) && !super::exists(&directory.path().join("missing")));
    // Unlike missing permissions, this also prevents access by root.
    let cycle = directory.path().join("cycle");
    std::os::unix::fs::symlink(&cycle, &cycle).expect("a symbolic link");
    assert!(super::exists(&cycle));
    fs::write(state_path(&directory), "{}").expect("a file");
    assert!(super::exists(directory.path()));
}

/// Version 0.2 wrote this file after it had given up on a record. Only the addresses are replaced.
#[test]
fn corrections_that_version_0_2_has_stopped_continue() {
    let written = include_str!(
        "../../../../../tests/integration/state/released/memory-stopped-corrections.json"
    );
    let directory = TempDir::new().expect("a temporary folder");
    fs::write(state_path(&directory), written).expect("the file can be written");
    let (_, state) = open(directory.path());

    let mut read = serde_json::to_value(&state).expect("JSON");
    read["version"] = 1.into();
    assert_eq!(read, serde_json::from_str::<serde_json::Value>(written).expect("JSON"));

    let (_, entry) = state.entries().next().expect("one record");
    let last = entry.repeats.last.expect("three corrections");
    let is_due = |hours: u64| {
        entry.repeats.cause(true, last.plus(Duration::from_secs(hours * 3600))).is_some()
    };
    assert_eq!([is_due(3), is_due(4)], [false, true]);
}
