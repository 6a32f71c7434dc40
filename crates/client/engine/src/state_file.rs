//! Saves the [`SavedState`] between runs: `memory.json` in the state directory.
//!
//! The file is replaced atomically, and only its owner can read it. The state is not essential, so
//! an error does not fail a run. A missing file is an empty state, an invalid one is renamed to
//! `memory.json.bad`, and every other problem is a [`StateFileWarning`] for the report. A file that
//! cannot be read, or that a newer version has written, is never changed. As soon as it can be
//! read, new changes are added to it.

use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_net::error::plain_os_error_text;
use dynflare_net::files::atomic_file;
use dynflare_net::text::quantity::format_size;
use serde::{Deserialize, Serialize};
use std::fs;
use std::hash::{DefaultHasher, Hasher};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use thiserror::Error;

mod idle;
#[cfg(test)]
mod tests;

pub use idle::last_run;

/// The name of the file in the state directory.
pub const FILE_NAME: &str = dynflare_core::saved_state::STATE_FILE_NAME;

/// Whether a run may have saved its state in this directory. A file that cannot be accessed exists.
pub fn exists(directory: &Path) -> bool {
    let metadata = directory.join(FILE_NAME).symlink_metadata();
    !metadata.is_err_and(|error| error.kind() == ErrorKind::NotFound)
}

/// The version of the file format.
const VERSION: u32 = 1;

/// The maximum size of the file in bytes, enough for hundreds of thousands of records. A larger
/// file is neither read nor written.
const MAX_SIZE: u64 = 256 * 1024 * 1024;

/// A problem with the file. The run continues.
#[derive(Debug, Error)]
pub enum StateFileWarning {
    /// The file exists, but cannot be read. It is not changed, and nothing is saved until it can be
    /// read.
    #[error(
        "cannot read the state file {}: {}; continuing without it",
        path.display(),
        plain_os_error_text(error)
    )]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The error of the system.
        error: io::Error,
    },
    /// A newer version has written the file. It is not changed, and nothing is saved.
    #[error(
        "cannot use the state file {}: it is from a newer version of Dynflare (format {version}); \
         it stays unchanged, and nothing is saved",
        path.display()
    )]
    Newer {
        /// The file.
        path: PathBuf,
        /// The version of its format.
        version: u64,
    },
    /// The file is invalid. It is not changed, because the command only reads it.
    #[error("invalid state file {} ({reason}); continuing without it", path.display())]
    Invalid {
        /// The file.
        path: PathBuf,
        /// The reason why it is invalid.
        reason: StateFileParseError,
    },
    /// The file is invalid, and was renamed.
    #[error(
        "invalid state file {} ({reason}); it was renamed to {} and is not used",
        path.display(),
        aside.display()
    )]
    Renamed {
        /// The file.
        path: PathBuf,
        /// Its new path.
        aside: PathBuf,
        /// The reason why it is invalid.
        reason: StateFileParseError,
    },
    /// The file is invalid, and could not be renamed.
    #[error(
        "invalid state file {} ({reason}); it cannot be renamed ({}) and is not used",
        path.display(),
        plain_os_error_text(error)
    )]
    RenameFailed {
        /// The file.
        path: PathBuf,
        /// The reason why it is invalid.
        reason: StateFileParseError,
        /// The reason why it could not be renamed.
        error: io::Error,
    },
    /// The file could not be written, and has its previous content.
    #[error("cannot save the state file {}: {}", path.display(), plain_os_error_text(error))]
    Unwritable {
        /// The file.
        path: PathBuf,
        /// The error of the system.
        error: io::Error,
    },
}

/// The reason why the file is invalid.
#[derive(Debug, Error)]
pub enum StateFileParseError {
    /// It is larger than any file that Dynflare writes.
    #[error("larger than {}", format_size(MAX_SIZE))]
    TooLarge,
    /// It is not JSON, or it has another structure.
    #[error("{0}")]
    Syntax(serde_json::Error),
    /// It has a version that does not exist, or that only a newer version of the program knows.
    #[error("version {0}, but only version {VERSION} is supported")]
    Version(u64),
    /// It contains an invalid name, record type, fault class or address family.
    #[error("{0}")]
    Value(String),
}

impl StateFileParseError {
    /// Whether a newer version of the program has written the state.
    pub fn is_newer(&self) -> bool {
        matches!(self, Self::Version(version) if *version > u64::from(VERSION))
    }

    /// A message that starts with the invalid value does not need the position.
    fn of(error: serde_json::Error) -> Self {
        let text = error.to_string();
        let starts_with_value =
            |reason: &str| reason.starts_with(|c: char| c == '"' || c.is_ascii_digit());
        match text.rsplit_once(" at line ") {
            Some((reason, _)) if error.is_data() && starts_with_value(reason) => {
                Self::Value(reason.to_owned())
            }
            _ => Self::Syntax(error),
        }
    }
}

/// The file in a state directory.
#[derive(Debug)]
pub struct StateFile {
    path: PathBuf,
    /// The content of the file when it was last read or written, or `None` if it exists but was
    /// never read.
    base: Option<SavedState>,
    /// The hash of a file that contains exactly `base`. Such a file is not parsed again, which
    /// needs much memory.
    base_hash: Option<u64>,
    /// Why reading or writing has failed, until writing works again.
    pub(crate) failure: Option<String>,
}

/// The state of earlier runs.
#[derive(Debug, Default)]
pub struct LoadedState {
    /// The file for saving the new state. `None` if no state is saved.
    pub file: Option<StateFile>,
    /// The saved state. It is empty if there is none or if it cannot be read.
    pub saved_state: SavedState,
    /// Why it could not be read.
    pub warning: Option<StateFileWarning>,
}

impl StateFile {
    /// Reads the saved state in `directory`, to save it there later. An invalid file is renamed.
    pub fn open(directory: &Path) -> LoadedState {
        let path = directory.join(FILE_NAME);
        // If another process replaces the file in between, the hash is outdated and has no effect.
        let hash = hash_file(&path);
        let (base, warning) = match load_or_move_aside(&path) {
            Ok((state, warning)) => (Some(state.unwrap_or_default()), warning),
            Err(warning) => (None, Some(warning)),
        };

        let state = base.clone().unwrap_or_default();
        let failure = if base.is_none() { warning.as_ref().map(ToString::to_string) } else { None };
        let base_hash = if warning.is_none() { hash } else { None };
        LoadedState {
            file: Some(Self { path, base, base_hash, failure }),
            saved_state: state,
            warning,
        }
    }

    /// Writes `saved_state` if it has changed since it was read. Changed entries are merged into
    /// the current content of the file. Creates the directory if it is missing. Only the first
    /// error returns a warning, until writing works again.
    pub fn save(&mut self, saved_state: &SavedState) -> Option<StateFileWarning> {
        self.write(saved_state, atomic_file::replace)
    }

    /// Writes the state at the end of a single run, unless the run was idle. It need not be
    /// durable: no request depends on it, and the next run can continue with the previous state.
    pub fn save_after_run(
        &mut self,
        saved_state: &SavedState,
        now: Timestamp,
    ) -> Option<StateFileWarning> {
        match (&self.base, self.path.parent()) {
            (Some(base), Some(directory)) if idle::is_idle(base, saved_state, now) => {
                idle::note_run(directory, now);
                None
            }
            _ => self.write(saved_state, atomic_file::replace_eventually),
        }
    }

    fn write(
        &mut self,
        saved_state: &SavedState,
        replace: fn(&Path, &[u8]) -> io::Result<()>,
    ) -> Option<StateFileWarning> {
        let unread = SavedState::default();
        let base = self.base.as_ref().unwrap_or(&unread);
        if base == saved_state {
            return None;
        }
        // No other process may replace the file between reading and writing, or its changes would
        // be lost.
        let _alone = self.path.parent().and_then(atomic_file::lock_directory);
        let loaded =
            if self.contains_base() { Ok((None, None)) } else { load_or_move_aside(&self.path) };
        let (changed_file, warning) = match loaded {
            Ok(loaded) => loaded,
            // The file may contain changes of other processes, so it is not overwritten.
            Err(warning) => return first_warning(&mut self.failure, warning),
        };

        let (bytes, is_unmerged) = match changed_file {
            // Two cron jobs may run at the same time, so only the changes since the file was read
            // are applied.
            Some(mut merged) => {
                merged.merge(base, saved_state);
                (render(&merged), merged == *saved_state)
            }
            None => (render(saved_state), true),
        };

        let written = if bytes.len() as u64 > MAX_SIZE {
            let reason = format!("it would be larger than {}", format_size(MAX_SIZE));
            Err(io::Error::new(ErrorKind::FileTooLarge, reason))
        } else {
            replace(&self.path, &bytes)
        };
        match written {
            Ok(()) => {
                self.base_hash = is_unmerged.then(|| hash(&bytes));
                // Both are as large as the state, so they are freed before it is copied.
                drop((bytes, self.base.take()));

                // The entries of other processes are not included, because this run does not know
                // them.
                self.base = Some(saved_state.clone());
                self.failure = None;
                warning
            }
            // Lost results of sources need no warning. A failing record does, because otherwise the
            // user would never be notified.
            Err(_)
                if base.is_equivalent_to(saved_state)
                    && base.incidents() == saved_state.incidents() =>
            {
                None
            }
            Err(error) => {
                let warning = StateFileWarning::Unwritable { path: self.path.clone(), error };
                first_warning(&mut self.failure, warning)
            }
        }
    }

    /// Applies the changes that other processes have made in the file since it was last read or
    /// written to `saved_state`.
    pub fn refresh(&mut self, mut saved_state: SavedState) -> SavedState {
        if self.contains_base() {
            return saved_state;
        }
        let Ok(Some(current)) = load(&self.path) else { return saved_state };
        if let Some(base) = &self.base {
            saved_state.merge(base, &current);
        } else {
            // The file can be read for the first time. What this process knows is newer.
            let own = std::mem::replace(&mut saved_state, current.clone());
            saved_state.merge(&SavedState::default(), &own);
        }
        self.base = Some(current);
        self.base_hash = None;
        saved_state
    }

    /// Whether no other process has changed the file.
    fn contains_base(&self) -> bool {
        self.base_hash.is_some() && self.base_hash == hash_file(&self.path)
    }

    /// Whether a later process would act and report in the same way with the file as with
    /// `saved_state`.
    pub fn decides_as(&self, saved_state: &SavedState) -> bool {
        self.base.as_ref().is_some_and(|base| idle::is_equivalent(base, saved_state))
    }
}

/// Returns the warning if it is the first one since reading and writing worked.
fn first_warning(
    failure: &mut Option<String>,
    warning: StateFileWarning,
) -> Option<StateFileWarning> {
    let is_first = failure.replace(warning.to_string()).is_none();
    is_first.then_some(warning)
}

/// Reads the state in `directory` for a command that changes nothing.
pub fn load_read_only(directory: &Path) -> LoadedState {
    match load(&directory.join(FILE_NAME)) {
        Ok(state) => {
            LoadedState { saved_state: state.unwrap_or_default(), ..LoadedState::default() }
        }
        Err(warning) => LoadedState { warning: Some(warning), ..LoadedState::default() },
    }
}

/// Reads and parses the file, to write it later. `None` if it is missing. An invalid file is
/// renamed. If that fails, it must not be overwritten, because the user may still need it.
fn load_or_move_aside(
    path: &Path,
) -> Result<(Option<SavedState>, Option<StateFileWarning>), StateFileWarning> {
    match load(path) {
        Err(StateFileWarning::Invalid { path, reason }) => {
            let aside = path.with_file_name("memory.json.bad");
            match fs::rename(&path, &aside) {
                Ok(()) => Ok((None, Some(StateFileWarning::Renamed { path, aside, reason }))),
                Err(error) => Err(StateFileWarning::RenameFailed { path, reason, error }),
            }
        }
        loaded => loaded.map(|state| (state, None)),
    }
}

/// Reads and parses the file. `None` if it is missing.
fn load(path: &Path) -> Result<Option<SavedState>, StateFileWarning> {
    let parsed = match read(path) {
        Ok(bytes) => parse(&bytes),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        Err(error) if error.kind() == ErrorKind::FileTooLarge => Err(StateFileParseError::TooLarge),
        Err(error) => return Err(StateFileWarning::Unreadable { path: path.to_owned(), error }),
    };
    parsed.map(Some).map_err(|reason| match reason {
        StateFileParseError::Version(version) if reason.is_newer() => {
            StateFileWarning::Newer { path: path.to_owned(), version }
        }
        reason => StateFileWarning::Invalid { path: path.to_owned(), reason },
    })
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let file = atomic_file::open_regular(path)?;
    if file.metadata()?.len() > MAX_SIZE {
        return Err(ErrorKind::FileTooLarge.into());
    }
    atomic_file::read_at_most(file, MAX_SIZE)
}

fn hash(bytes: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(bytes);
    hasher.finish()
}

fn hash_file(path: &Path) -> Option<u64> {
    read(path).ok().map(|bytes| hash(&bytes))
}

/// The version alone, to distinguish a file of another version from a damaged one.
#[derive(Deserialize)]
struct Header {
    version: u64,
}

#[derive(Serialize)]
struct Form<'a> {
    version: u32,
    #[serde(flatten)]
    saved_state: &'a SavedState,
}

/// The state as text in the format of the file, to store it elsewhere.
pub fn to_text(saved_state: &SavedState) -> String {
    let document = Form { version: VERSION, saved_state };
    serde_json::to_string(&document).expect("strings and numbers can be serialized")
}

/// Reads such a text.
pub fn from_text(text: &str) -> Result<SavedState, StateFileParseError> {
    parse(text.as_bytes())
}

fn parse(bytes: &[u8]) -> Result<SavedState, StateFileParseError> {
    let Header { version } = serde_json::from_slice(bytes).map_err(StateFileParseError::Syntax)?;
    if version != u64::from(VERSION) {
        return Err(StateFileParseError::Version(version));
    }
    serde_json::from_slice(bytes).map_err(StateFileParseError::of)
}

fn render(saved_state: &SavedState) -> Vec<u8> {
    let document = Form { version: VERSION, saved_state };
    let mut bytes =
        serde_json::to_vec_pretty(&document).expect("strings and numbers can be serialized");
    bytes.push(b'\n');
    bytes
}
