//! The state directory of a home, and what can happen to it.

use crate::support::state::move_times;
use std::fs;
use std::path::{Path, PathBuf};

pub(super) struct StateDirectory {
    path: PathBuf,
    is_read_only: bool,
}

impl StateDirectory {
    pub(super) fn new(parent: &Path) -> Self {
        Self { path: parent.join("state"), is_read_only: false }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Leaves it empty, as in a new container.
    pub(super) fn clear(&self) {
        fs::remove_dir_all(&self.path).expect("the directory exists");
        fs::create_dir(&self.path).expect("the directory can be created");
    }

    pub(super) fn delete_history(&self) {
        fs::remove_file(self.path.join("history.jsonl")).expect("the file exists");
    }

    pub(super) fn make_read_only(&mut self) {
        self.is_read_only = true;
    }

    /// The start of a command line. A read-only directory is a mount, because permissions do not
    /// stop root.
    pub(super) fn wrapper(&self) -> Vec<String> {
        if !self.is_read_only {
            return Vec::new();
        }

        let script = "mount --bind -o ro \"$0\" \"$0\" && exec \"$@\"";
        ["unshare", "--mount", "sh", "-c", script, self.path.to_str().expect("UTF-8")]
            .map(String::from)
            .into()
    }

    /// Replaces the state file.
    pub(super) fn write(&self, text: &str) {
        fs::write(self.file(), text).expect("the file can be written");
    }

    /// Adds these seconds to all times in the state file.
    pub(super) fn move_times(&self, seconds: i64) {
        move_times(&self.path, seconds);
    }

    fn file(&self) -> PathBuf {
        self.path.join("memory.json")
    }
}
