//! Saves [`HistoryEvent`]s in the state directory: `history.jsonl`, one JSON object per line,
//! oldest first.
//!
//! This module defines the format of the lines, and [`rotating_file`] writes them safely. The
//! history is not essential, so an error does not fail a run: lines that could not be written are
//! kept for the next attempt, and there is only one [`HistoryWarning`] until writing works again.
//! For the same reason, a run does not wait for the disk: a power failure can lose the events of
//! the last seconds.

use crate::history_event::HistoryEvent;
use dynflare_net::error::os_error_text;
use dynflare_net::files::rotating_file::{self, FileRotationPolicy};
use serde::de::IgnoredAny;
use std::borrow::Borrow;
use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use thiserror::Error;

mod read;
mod removals;
#[cfg(test)]
mod tests;

pub use read::{HistoryContents, ends_with_invalid_config, read, read_each};
pub use removals::TaskRemovals;

/// The name of the current file.
pub const FILE_NAME: &str = "history.jsonl";

/// The size from which a file is rotated, in bytes. Events that are written together are never
/// separated, so a file can be larger.
const MAX_SIZE: u64 = 1024 * 1024;

/// The maximum size of a file that is read, in bytes. It is enough for hundreds of thousands of
/// events that are written together.
const MAX_READ_SIZE: u64 = 256 * 1024 * 1024;

/// The number of rotated files.
const ROTATED_FILES: usize = 4;

/// How many lines are kept for the next attempt. If there are more, the oldest are dropped.
const MAX_PENDING: usize = 256;

/// The history could not be written. The run continues.
#[derive(Debug, Error)]
#[error("cannot save the history to {}: {}", path.display(), os_error_text(error))]
pub struct HistoryWarning {
    /// The file.
    pub path: PathBuf,
    /// The error of the system.
    pub error: io::Error,
}

/// The history in a state directory.
#[derive(Debug)]
pub struct History {
    path: PathBuf,
    policy: FileRotationPolicy,
    pending: VecDeque<String>,
    has_warned: bool,
}

impl History {
    /// The history in `folder`. No file is read or created before the first event.
    pub fn open(folder: &Path) -> Self {
        // An event of a newer version is complete, too.
        let is_complete = |line: &[u8]| serde_json::from_slice::<IgnoredAny>(line).is_ok();
        let policy =
            FileRotationPolicy { max_size: MAX_SIZE, rotated_files: ROTATED_FILES, is_complete };
        Self { path: folder.join(FILE_NAME), policy, pending: VecDeque::new(), has_warned: false }
    }

    /// Writes events. Only the first error returns a warning, until writing works again.
    pub fn extend<N: Borrow<HistoryEvent>>(
        &mut self,
        events: impl IntoIterator<Item = N>,
    ) -> Option<HistoryWarning> {
        let previous = self.pending.len();
        let line = |event: N| {
            serde_json::to_string(event.borrow()).expect("strings and numbers can be serialized")
                + "\n"
        };
        self.pending.extend(events.into_iter().map(line));
        if self.pending.len() == previous {
            return None;
        }
        let text = self.pending.make_contiguous().concat();
        match rotating_file::append(&self.path, &self.policy, text.as_bytes()) {
            Ok(_) => {
                self.pending.clear();
                self.has_warned = false;
                None
            }
            Err(error) => {
                self.pending.drain(..self.pending.len().saturating_sub(MAX_PENDING));
                let is_first = !std::mem::replace(&mut self.has_warned, true);
                (is_first && !self.concerns_directory(&error))
                    .then(|| HistoryWarning { path: self.path.clone(), error })
            }
        }
    }

    /// Whether the state file has the same problem, because it is in the same directory. One
    /// warning is enough then.
    fn concerns_directory(&self, error: &io::Error) -> bool {
        match error.kind() {
            ErrorKind::NotADirectory
            | ErrorKind::QuotaExceeded
            | ErrorKind::ReadOnlyFilesystem
            | ErrorKind::StorageFull => true,
            ErrorKind::NotFound | ErrorKind::PermissionDenied => !self.path.exists(),
            _ => false,
        }
    }
}
