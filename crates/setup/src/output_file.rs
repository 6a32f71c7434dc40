//! Writes the files that a command creates. A replaced file can be restored.

mod metadata;
mod staged;

use dynflare_command::file_mode::FileMode;
pub(crate) use dynflare_command::sandbox::is_root;
pub(crate) use dynflare_net::atomic_file::check_writable;
pub(crate) use staged::{FileError, StagedFiles};
use std::borrow::Cow;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A file to write.
#[derive(Clone)]
pub(crate) struct FileToWrite {
    pub(crate) path: PathBuf,
    pub(crate) content: Vec<u8>,
    /// The permissions of a new file. An existing one keeps its own.
    pub(crate) mode: FileMode,
    /// The file whose owner and permissions a new file gets instead.
    pub(crate) model: Option<PathBuf>,
    /// The group that can read a new file instead.
    pub(crate) group: Option<u32>,
    /// Whether the previous content is saved in `NAME.backup`.
    pub(crate) needs_backup: bool,
    /// The directory for this copy, if it is not that of the file.
    pub(crate) backup_dir: Option<PathBuf>,
}

impl FileToWrite {
    pub(crate) fn new(path: PathBuf, content: impl Into<Vec<u8>>, mode: FileMode) -> Self {
        Self {
            path,
            content: content.into(),
            mode,
            model: None,
            group: None,
            needs_backup: true,
            backup_dir: None,
        }
    }

    /// A file with the usual permissions.
    pub(crate) fn usual(path: PathBuf, content: impl Into<Vec<u8>>) -> Self {
        Self::new(path, content, FileMode::Usual)
    }

    /// A file with a secret in its only line.
    pub(crate) fn secret(path: PathBuf, secret: &str) -> Self {
        Self::new(path, format!("{secret}\n"), FileMode::Secret)
    }

    pub(crate) fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(&self.content)
    }
}

/// Files that were written, which can be undone.
#[derive(Clone, Debug, Default)]
pub(crate) struct WrittenFiles {
    pub(crate) new_files: Vec<PathBuf>,
    /// The replaced files, and the copies with their previous content.
    pub(crate) backups: Vec<(PathBuf, PathBuf)>,
}

impl WrittenFiles {
    /// Restores the replaced files, and removes the new ones.
    pub(crate) fn undo(&self) {
        // Errors are ignored: the caller already reports the first one, and the copies are kept.
        for (path, backup) in self.backups.iter().rev() {
            let _restored = fs::rename(backup, path);
        }
        for path in self.new_files.iter().rev() {
            let _gone = fs::remove_file(path);
        }
    }
}

/// The name if it is free, or else the same name with the first free number.
pub(crate) fn unused_name(name: &str, is_free: impl Fn(&str) -> bool) -> String {
    let mut names =
        std::iter::once(name.to_owned()).chain((2_u32..).map(|number| format!("{name}-{number}")));
    names.find(|name| is_free(name)).expect("there is always a free number")
}

/// The paths in a directory. There are none if it cannot be read.
pub(crate) fn paths_in(directory: impl AsRef<Path>) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Writes all files, or none.
pub(crate) fn write(files: &[FileToWrite]) -> Result<WrittenFiles, FileError> {
    let mut staged = StagedFiles::prepare(files)?;
    staged.commit().inspect_err(|_| drop(staged.restore()))
}

/// Writes one file. If it contains secrets, it becomes private first, and the previous one is kept as a backup.
pub(crate) fn replace(file: &FileToWrite) -> io::Result<()> {
    #[cfg(unix)]
    if file.mode == FileMode::Secret && file.path.is_file() {
        fs::set_permissions(&file.path, std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
    }
    write(&[FileToWrite { needs_backup: file.mode == FileMode::Secret, ..file.clone() }])
        .map(drop)
        .map_err(|failure| failure.error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_a_copy_of_each_replaced_file_and_can_restore_it() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file =
            |name: &str, text: &str| FileToWrite::new(folder.path().join(name), text, FileMode::Secret);
        let read = |name: &str| fs::read_to_string(folder.path().join(name)).ok();
        for text in ["one", "two", "three"] {
            write(&[file("a", text), file("same", "x")]).expect("a file");
        }
        assert_eq!(["a.backup", "a.backup-2"].map(read), ["one", "two"].map(|text| Some(text.to_owned())));
        assert_eq!(read("same.backup"), None, "its content has not changed");

        let written = write(&[file("a", "four"), file("new", "x")]);
        written.expect("both files can be written").undo();
        assert_eq!((read("a").as_deref(), read("new"), read("a.backup-3")), (Some("three"), None, None));

        // A file below another file cannot be written, so the first one stays.
        let FileError { path, .. } =
            write(&[file("a", "five"), file("a/b", "x")]).expect_err("`a` is not a directory");
        assert_eq!((path, read("a").as_deref()), (folder.path().join("a/b"), Some("three")));
    }
}
