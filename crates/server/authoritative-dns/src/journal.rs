//! The file that stores all zones: a snapshot, then one record per commit, appended and synced.
//!
//! The checksum of a record covers a random seed of the file, the offset of the record, and its
//! contents. A record from another file or at another offset is therefore rejected. An incomplete
//! record at the end of the file was being written when the machine stopped. It was never reported
//! as durable, so it is removed. An invalid record with valid ones after it means that the file is
//! damaged, which is reported.
//!
//! When the commits have grown as large as the snapshot, a new file is written, synced, and renamed
//! over the old one.
//!
//! Why no database: `redb` 4 (cache of 1 MiB, 100,000 names) wrote 5,200 bytes per change in
//! commits of 64, where this journal writes 110, and 33 kB for a single change, where this journal
//! writes 4 kB. Fewer writes wear out flash memory less. It also made the program 640 kB larger.
//! All zones are in memory, so the file is never searched.

use crate::counted::{push, take, take_fixed};
use crate::draft::PendingNames;
use crate::name::{self, WireName};
use crate::rrsets;
use crate::state::{Difference, NameChange, ZoneChanges, ZoneTable};
use ring::digest;
use ring::rand::{SecureRandom, SystemRandom};
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

/// Start of the file: its format and version.
const MAGIC: &[u8; 16] = b"dynflare zones\0\x01";
/// Size of the seed, in bytes.
const SEED_SIZE: usize = 16;
/// Bytes before the first record.
const HEADER_SIZE: usize = 40;
/// Size of a checksum, in bytes.
const CHECKSUM_SIZE: usize = 8;
/// Size of a record header, in bytes: length and checksum.
const RECORD_HEADER_SIZE: usize = 4 + CHECKSUM_SIZE;
/// Approximate size of a record in the snapshot, in bytes.
const RECORD_SIZE: usize = 64 * 1024;
/// The file is not rewritten while the commits take less than this, in bytes.
const MIN_REWRITE_SIZE: u64 = 4 * 1024 * 1024;

/// Kinds of records.
const COMMIT: u8 = 1;
const NAMES: u8 = 2;
const DIFFERENCE: u8 = 3;

/// Why a file cannot be opened. The text completes a sentence that begins with the path.
pub(crate) enum JournalError {
    /// Another attempt may succeed.
    Unavailable(String),
    /// The contents cannot be used. The file was not changed.
    Invalid(String),
}

/// An open file.
pub(crate) struct JournalStore {
    pub(crate) path: PathBuf,
    file: File,
    seed: [u8; SEED_SIZE],
    /// Offset at which the snapshot ends.
    snapshot: u64,
    /// Offset of the next record.
    end: u64,
    /// Set after a failed write or sync: the contents of the file are unknown.
    needs_rewrite: bool,
    /// Keeps the lock file locked while the journal is open.
    _lock: File,
}

impl JournalStore {
    /// Opens the file or creates it, and returns the zones in it.
    pub(crate) fn open(path: &Path) -> Result<(Self, ZoneTable), JournalError> {
        let error_text = |description: &'static str| {
            move |error: io::Error| {
                JournalError::Unavailable(format!("cannot be {description}: {error}"))
            }
        };
        let lock = lock(&with_ending(path, ".lock"))?;
        match fs::metadata(path) {
            Ok(found) if !found.is_file() => {
                return Err(JournalError::Invalid("is not a file".to_owned()));
            }
            Ok(_) => {}
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let created =
                    write_whole(path, &ZoneTable::default()).and_then(|_| sync_folder(path));
                created.map_err(error_text("created"))?;
            }
            Err(error) => return Err(error_text("opened")(error)),
        }
        let mut file =
            OpenOptions::new().read(true).write(true).open(path).map_err(error_text("opened"))?;
        let seed = read_head(&mut file)?;
        let length = file.metadata().map_err(error_text("read"))?.len();
        let mut records =
            Records { file: io::BufReader::new(&mut file), seed, at: HEADER_SIZE as u64, length };
        let mut state = ZoneTable::default();
        let mut snapshot = HEADER_SIZE as u64;
        while let Some(record) = records.next().map_err(error_text("read"))? {
            let kind = replay(&mut state, &record).ok_or_else(|| {
                JournalError::Invalid(format!(
                    "is damaged: invalid record before byte {}",
                    records.at
                ))
            })?;
            if kind != COMMIT {
                snapshot = records.at;
            }
        }
        let end = records.at;
        if end < length {
            if let Some(at) = records.check_tail().map_err(error_text("read"))? {
                return Err(JournalError::Invalid(format!(
                    "is damaged at byte {end}, but has valid records from byte {at} on; restore it \
                     from a backup"
                )));
            }
            file.set_len(end).and_then(|()| file.sync_all()).map_err(error_text("repaired"))?;
        }
        if let Some(without_soa) = state.zones.values().find(|zone| zone.zone.soa().is_none()) {
            let zone = without_soa.zone.origin();
            return Err(JournalError::Invalid(format!(
                "is damaged: the zone {zone} has no SOA record"
            )));
        }
        let path = path.to_owned();
        Ok((Self { path, file, seed, snapshot, end, needs_rewrite: false, _lock: lock }, state))
    }

    /// Appends the new contents of changed names as one record, and syncs. `state` is the current
    /// state, without the changes.
    pub(crate) fn commit(&mut self, state: &ZoneTable, changes: &ZoneChanges) -> io::Result<()> {
        if self.needs_rewrite || self.end - self.snapshot > MIN_REWRITE_SIZE.max(self.snapshot) {
            match self.renew(state) {
                Err(error) if self.needs_rewrite => return Err(error),
                // If renewing fails, the old file is still valid, and the next commit tries again.
                Ok(()) | Err(_) => {}
            }
        }
        let mut payload = vec![COMMIT];
        for (zone, pending) in changes {
            push_names(
                &mut payload,
                zone,
                pending.iter().map(|(key, sets)| (&**key, sets.as_slice())),
            );
        }
        let record = record(&self.seed, self.end, &payload);
        let written = self
            .file
            .seek(SeekFrom::Start(self.end))
            .and_then(|_| self.file.write_all(&record))
            .and_then(|()| self.file.sync_data());
        match written {
            Ok(()) => {
                self.end += record.len() as u64;
                Ok(())
            }
            Err(error) => {
                // After a failed sync, the contents of the disk are unknown, even if a later sync
                // succeeds. The next commit writes a new file.
                self.needs_rewrite = true;
                self.file.set_len(self.end).ok();
                Err(error)
            }
        }
    }

    /// Writes the current state to a new file, which replaces the old one.
    fn renew(&mut self, state: &ZoneTable) -> io::Result<()> {
        let NewFile { file, seed, length } = write_whole(&self.path, state)?;

        // The old file has no name from here on, so nothing more may be written to it.
        self.file = file;
        self.seed = seed;
        self.snapshot = length;
        self.end = length;

        // Until the rename is durable, a commit to the new file could be lost.
        self.needs_rewrite = true;
        sync_folder(&self.path)?;
        self.needs_rewrite = false;
        Ok(())
    }
}

/// The path with `ending` appended to the file name.
fn with_ending(path: &Path, ending: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(ending);
    PathBuf::from(name)
}

fn lock(path: &Path) -> Result<File, JournalError> {
    let failed = |error| {
        JournalError::Unavailable(format!("cannot be locked with {}: {error}", path.display()))
    };
    let file =
        OpenOptions::new().create(true).truncate(false).write(true).open(path).map_err(failed)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => {
            Err(JournalError::Unavailable("is in use by another process".to_owned()))
        }
        Err(TryLockError::Error(error)) => Err(failed(error)),
    }
}

/// Checks the start of the file and returns its seed.
fn read_head(file: &mut File) -> Result<[u8; SEED_SIZE], JournalError> {
    let mut head = Vec::new();
    let read = file.take(HEADER_SIZE as u64).read_to_end(&mut head);
    read.map_err(|error| JournalError::Unavailable(format!("cannot be read: {error}")))?;
    let invalid = |reason: &str| Err(JournalError::Invalid(reason.to_owned()));
    let same = MAGIC.iter().zip(&head).take_while(|(one, other)| one == other).count();
    if same < 15 {
        return invalid("is not a file of this program; set another path, or move the file away");
    }
    if same < 16 {
        return invalid(
            "was written by a newer version of this program; install that version, or move the \
             file away",
        );
    }
    match head[MAGIC.len()..].split_first_chunk() {
        Some((seed, checksum)) if checksum == check(seed, 0, MAGIC) => Ok(*seed),
        _ => invalid("is damaged at its beginning; restore it from a backup"),
    }
}

fn check(seed: &[u8; SEED_SIZE], at: u64, octets: &[u8]) -> [u8; CHECKSUM_SIZE] {
    let mut context = digest::Context::new(&digest::SHA256);
    context.update(seed);
    context.update(&at.to_be_bytes());
    context.update(octets);
    *context.finish().as_ref().first_chunk().expect("invariant: 32 octets")
}

/// Encodes a record for this offset.
fn record(seed: &[u8; SEED_SIZE], at: u64, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).expect("invariant: a commit is far below 4 GiB");
    [&length.to_be_bytes(), &check(seed, at, payload)[..], payload].concat()
}

/// A new journal file, which contains a snapshot and no commits.
struct NewFile {
    file: File,
    seed: [u8; SEED_SIZE],
    length: u64,
}

/// Writes a new file, syncs it, and renames it to `path`. If this fails, the previous file stays
/// unchanged.
fn write_whole(path: &Path, state: &ZoneTable) -> io::Result<NewFile> {
    let new = with_ending(path, ".new");
    let written =
        write_new(&new, state).and_then(|written| fs::rename(&new, path).map(|()| written));
    if written.is_err() {
        fs::remove_file(&new).ok();
    }
    written
}

/// Makes the rename durable: without this, the old file may reappear after a power failure.
fn sync_folder(path: &Path) -> io::Result<()> {
    let folder =
        path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if cfg!(unix) { File::open(folder)?.sync_all() } else { Ok(()) }
}

fn write_new(path: &Path, state: &ZoneTable) -> io::Result<NewFile> {
    let mut seed = [0; SEED_SIZE];
    SystemRandom::new()
        .fill(&mut seed)
        .map_err(|_| io::Error::other("cannot get random numbers from the operating system"))?;
    let file = OpenOptions::new().create(true).truncate(true).read(true).write(true).open(path)?;
    let mut out = io::BufWriter::new(file);
    out.write_all(&[&MAGIC[..], &seed, &check(&seed, 0, MAGIC)].concat())?;
    let mut at = HEADER_SIZE as u64;
    let mut write_record = |payload: &[u8]| {
        let record = record(&seed, at, payload);
        at += record.len() as u64;
        out.write_all(&record)
    };
    for zone in state.zones.values() {
        let mut names = zone.zone.names().peekable();
        while names.peek().is_some() {
            let mut size = 0;
            let piece = std::iter::from_fn(|| {
                let next = names.next_if(|_| size < RECORD_SIZE)?;
                size += next.0.len() + next.1.len();
                Some(next)
            });
            let mut payload = vec![NAMES];
            push_names(&mut payload, zone.zone.origin(), piece);
            write_record(&payload)?;
        }
        for difference in &zone.differences {
            let mut payload = vec![DIFFERENCE];
            payload.extend_from_slice(zone.zone.origin());
            payload.extend(difference.from.to_be_bytes());
            payload.extend(difference.to.to_be_bytes());
            for name in &difference.names {
                for octets in [&name.key, &name.old, &name.new] {
                    push(&mut payload, octets);
                }
            }
            write_record(&payload)?;
        }
    }
    let file = out.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.sync_all()?;
    Ok(NewFile { file, seed, length: at })
}

/// Appends the name of a zone, the number of names that follow, and each name with its sets.
fn push_names<'n>(
    payload: &mut Vec<u8>,
    zone: &[u8],
    names: impl Iterator<Item = (&'n [u8], &'n [u8])>,
) {
    payload.extend_from_slice(zone);
    let at = payload.len();
    payload.extend([0; 4]);
    let mut count: u32 = 0;
    for (key, sets) in names {
        push(payload, key);
        push(payload, sets);
        count += 1;
    }
    payload[at..at + 4].copy_from_slice(&count.to_be_bytes());
}

/// Reads the records of a file up to the first invalid one.
struct Records<R> {
    file: R,
    seed: [u8; SEED_SIZE],
    /// Offset of the next record.
    at: u64,
    length: u64,
}

impl<R: Read + Seek> Records<R> {
    /// The next record. `None` at the end of the file or if the record is invalid.
    fn next(&mut self) -> io::Result<Option<Vec<u8>>> {
        let remaining = self.length - self.at;
        if remaining < RECORD_HEADER_SIZE as u64 {
            return Ok(None);
        }
        let mut before = [0; RECORD_HEADER_SIZE];
        self.file.read_exact(&mut before)?;
        let length = u32::from_be_bytes(*before.first_chunk().expect("invariant: twelve octets"));
        if length == 0 || u64::from(length) > remaining - RECORD_HEADER_SIZE as u64 {
            return Ok(None);
        }
        let mut payload = vec![0; length as usize];
        self.file.read_exact(&mut payload)?;
        if before[4..] != check(&self.seed, self.at, &payload) {
            return Ok(None);
        }
        self.at += RECORD_HEADER_SIZE as u64 + u64::from(length);
        Ok(Some(payload))
    }

    /// Searches for a valid record after an invalid one, and returns its offset.
    fn check_tail(&mut self) -> io::Result<Option<u64>> {
        let mut tail = Vec::new();
        self.file.seek(SeekFrom::Start(self.at))?;
        self.file.read_to_end(&mut tail)?;
        Ok((1..tail.len().saturating_sub(RECORD_HEADER_SIZE)).find_map(|from| {
            let (before, rest) = tail[from..].split_first_chunk::<RECORD_HEADER_SIZE>()?;
            let length = u32::from_be_bytes(*before.first_chunk()?) as usize;
            let payload = rest
                .get(..length)
                .filter(|payload| matches!(payload.first(), Some(COMMIT..=DIFFERENCE)))?;
            let at = self.at + from as u64;
            (before[4..] == check(&self.seed, at, payload)).then_some(at)
        }))
    }
}

/// Applies a stored record to the zones and returns its kind. `None` if its contents are invalid.
fn replay(state: &mut ZoneTable, payload: &[u8]) -> Option<u8> {
    let (&kind, mut rest) = payload.split_first()?;
    while !rest.is_empty() {
        let (origin, length) = WireName::read(rest, 0)?;
        rest = &rest[length..];
        let zone = state.get_or_add(origin);
        if kind == DIFFERENCE {
            let [from, to] =
                [take_fixed(&mut rest)?, take_fixed(&mut rest)?].map(u32::from_be_bytes);
            let mut names = Vec::new();
            while !rest.is_empty() {
                let (key, old, new) = (take(&mut rest)?, take(&mut rest)?, take(&mut rest)?);
                let is_valid =
                    name::is_valid_name_key(key) && rrsets::is_valid(old) && rrsets::is_valid(new);
                is_valid.then_some(())?;
                names.push(NameChange { key: key.into(), old: old.into(), new: new.into() });
            }
            zone.add_difference(Difference { from, to, names: names.into() });
            continue;
        }
        let count = u32::from_be_bytes(take_fixed(&mut rest)?);
        // The first names of a zone are stored in it directly: a second copy of all names would
        // take a lot of memory.
        let had_records = zone.zone.soa().is_some();
        let mut pending = PendingNames::new();
        for _ in 0..count {
            let (key, sets) = (take(&mut rest)?, take(&mut rest)?);
            (name::is_valid_name_key(key) && rrsets::is_valid(sets)).then_some(())?;
            match kind {
                COMMIT if had_records => drop(pending.insert(key.into(), sets.to_vec())),
                COMMIT | NAMES => zone.zone.replace_name_records(key, sets),
                _ => return None,
            }
        }
        if !pending.is_empty() {
            zone.apply(&pending);
        }
    }
    matches!(kind, COMMIT | NAMES | DIFFERENCE).then_some(kind)
}
