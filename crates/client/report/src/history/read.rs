//! Reads the history from all its files, even if they are damaged.

use crate::history::{FILE_NAME, MAX_READ_SIZE, ROTATED_FILES};
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_net::files::atomic_file::{open_regular, read_at_most};
use dynflare_net::files::rotating_file::rotated_path;
use dynflare_net::text::quantity::format_size;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufRead, BufReader, ErrorKind, Read};
use std::path::Path;

/// The content of a history.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct HistoryContents {
    /// The events, in the order in which they were written.
    pub events: Vec<HistoryEvent>,
    /// The number of invalid lines: cut off by a crash, or written by another version.
    pub skipped: usize,
}

/// Whether the last message about the configuration says that it is invalid. Files that cannot be
/// read are ignored.
pub fn ends_with_invalid_config(folder: &Path) -> bool {
    /// Most lines are about records, so only their kind is read.
    #[derive(Deserialize)]
    struct Line {
        kind: String,
    }
    for file in open_files(folder).unwrap_or_default() {
        let Ok(text) = read_at_most(file, MAX_READ_SIZE) else { return false };
        let lines = text.rsplit(|byte| *byte == b'\n');
        let mut kinds = lines
            .filter_map(|line| serde_json::from_slice::<Line>(line).ok())
            .map(|line| line.kind);
        if let Some(kind) = kinds.find(|kind| matches!(kind.as_str(), "config" | "config-right")) {
            return kind == "config";
        }
    }
    false
}

/// Reads the history in `folder`. Without files, it is empty. Fails at the first file that exists
/// but cannot be read, and names it in the error.
pub fn read(folder: &Path) -> io::Result<HistoryContents> {
    let mut events = Vec::new();
    let skipped = read_each(folder, |event| events.push(event))?;
    Ok(HistoryContents { events, skipped })
}

/// Like [`read`], but passes on one event at a time. Returns the number of invalid lines.
pub fn read_each(folder: &Path, mut receive: impl FnMut(HistoryEvent)) -> io::Result<usize> {
    let mut changes = SeenChanges::default();
    let mut problems = BTreeSet::new();
    let mut skipped = 0;
    for file in open_files(folder)?.into_iter().rev() {
        for line in BufReader::new(file.take(MAX_READ_SIZE)).split(b'\n') {
            let line = line?;
            match serde_json::from_slice(&line) {
                Ok(event) if changes.is_repeated(&event) => {}
                Ok(event) if is_repeated_problem(&event, &mut problems) => {}
                Ok(event) => receive(event),
                Err(_) if line.is_empty() => {}
                Err(_) => skipped += 1,
            }
        }
    }
    Ok(skipped)
}

/// Two processes that share the state can both see a problem end. And a process that is killed
/// after saving the event leaves the problem in the state for the next one.
fn is_repeated_problem(event: &HistoryEvent, seen: &mut BTreeSet<(ProblemKey, Timestamp)>) -> bool {
    let (HistoryEventDetails::Problem { since, .. }, Some(key)) = (&event.details, &event.key)
    else {
        return false;
    };
    !seen.insert((key.clone(), *since))
}

/// The changes that were read so far, as hashes to save memory.
#[derive(Default)]
struct SeenChanges {
    hasher: RandomState,
    all: BTreeSet<u64>,
    /// Each record's last change, if that has the answers of the sources.
    last_written: BTreeMap<u64, HashedChange>,
}

#[derive(Clone, Copy)]
struct HashedChange {
    /// `None` if the previous values are unknown.
    from: Option<u64>,
    to: u64,
}

impl HashedChange {
    /// A change to the same values is another one if it has replaced something else.
    fn may_repeat(self, earlier: Self) -> bool {
        self.to == earlier.to && self.from.zip(earlier.from).is_none_or(|(one, other)| one == other)
    }
}

impl SeenChanges {
    /// A process that was killed after saving a change does not know that, so the next one saves it
    /// again, without the answers of the sources. If it has found the change at the provider, the
    /// time differs, too.
    fn is_repeated(&mut self, event: &HistoryEvent) -> bool {
        let HistoryEventDetails::Changed { from, to } = &event.details else { return false };
        let record = self.hasher.hash_one(&event.record);
        let change = HashedChange {
            from: from.as_ref().map(|values| self.hasher.hash_one(values)),
            to: self.hasher.hash_one(to),
        };
        let is_known = !self.all.insert(self.hasher.hash_one((event.at, record, change.to)));

        if event.ballots.is_empty() {
            let last = self.last_written.remove(&record);
            return is_known || last.is_some_and(|last| change.may_repeat(last));
        }
        self.last_written.insert(record, change);
        false
    }
}

/// Opens the files of the history, the newest first.
fn open_files(folder: &Path) -> io::Result<Vec<File>> {
    let current = folder.join(FILE_NAME);
    // The newest file is opened first. If it is rotated meanwhile, it is found again under its new
    // name and skipped.
    let mut files = Vec::new();
    for number in 0..=ROTATED_FILES {
        let path = if number == 0 { current.clone() } else { rotated_path(&current, number) };
        match open(&path) {
            Ok(file) if files.last().is_some_and(|newest| is_same(newest, &file)) => {}
            Ok(file) => files.push(file),
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
            Err(error) => {
                return Err(io::Error::new(error.kind(), format!("{}: {error}", path.display())));
            }
        }
    }
    Ok(files)
}

/// Opens a file, unless it is larger than any that Dynflare writes.
fn open(path: &Path) -> io::Result<File> {
    let file = open_regular(path)?;
    if file.metadata()?.len() > MAX_READ_SIZE {
        let reason = format!("it is larger than {}", format_size(MAX_READ_SIZE));
        return Err(io::Error::new(ErrorKind::FileTooLarge, reason));
    }
    Ok(file)
}

#[cfg(unix)]
fn is_same(file: &File, other: &File) -> bool {
    use std::os::unix::fs::MetadataExt;
    let identity =
        |file: &File| file.metadata().ok().map(|metadata| (metadata.dev(), metadata.ino()));
    identity(file).is_some_and(|first| Some(first) == identity(other))
}

#[cfg(not(unix))]
fn is_same(_: &File, _: &File) -> bool {
    false
}
