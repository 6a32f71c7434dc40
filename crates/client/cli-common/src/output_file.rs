//! The way in which all commands save files: all of them or none. Replaced files can be restored.

mod metadata;
mod mode;
mod staged;

pub use dynflare_config::unused_name;
pub use dynflare_net::files::atomic_file::check_writable;
pub use mode::FileMode;
pub use staged::{FileError, StagedFiles};
use std::borrow::Cow;
use std::fs;
use std::path::{Path, PathBuf};

/// A file to write.
#[derive(Clone, derive_more::Debug)]
pub struct FileToWrite {
    /// Its directory is created if it is missing.
    pub path: PathBuf,
    /// It can contain secrets.
    #[debug(skip)]
    pub content: Vec<u8>,
    /// Who may read it.
    pub mode: FileMode,
    /// The file whose owner and permissions a new file gets instead.
    pub model: Option<PathBuf>,
    /// The group that can read a new file instead.
    pub group: Option<u32>,
    /// Whether the previous content is saved in `NAME.backup`.
    pub needs_backup: bool,
    /// The directory for this copy, if it is not that of the file.
    pub backup_dir: Option<PathBuf>,
}

impl FileToWrite {
    /// A file whose previous content is kept as a backup.
    pub fn new(path: PathBuf, content: impl Into<Vec<u8>>, mode: FileMode) -> Self {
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
    pub fn usual(path: PathBuf, content: impl Into<Vec<u8>>) -> Self {
        Self::new(path, content, FileMode::Usual)
    }

    /// A file with a secret in its only line.
    pub fn secret(path: PathBuf, secret: &str) -> Self {
        Self::new(path, format!("{secret}\n"), FileMode::Secret)
    }

    /// A program or a service definition with these permissions.
    pub fn installed(path: impl Into<PathBuf>, content: impl Into<Vec<u8>>, mode: u32) -> Self {
        Self::new(path.into(), content, FileMode::Installed(mode)).without_backup()
    }

    /// The same file, if its previous content need not be kept.
    #[must_use]
    pub fn without_backup(self) -> Self {
        Self { needs_backup: false, ..self }
    }

    /// Whether the file exists with this content, and with permissions that can stay.
    pub fn is_up_to_date(&self) -> bool {
        self.has_right_mode() && fs::read(&self.path).is_ok_and(|content| content == self.content)
    }

    fn has_right_mode(&self) -> bool {
        #[cfg(unix)]
        if let Ok(metadata) = fs::metadata(&self.path) {
            let found = std::os::unix::fs::MetadataExt::mode(&metadata) & 0o777;
            return match self.mode {
                FileMode::Usual | FileMode::Secret => true,
                FileMode::Private => found & 0o006 == 0,
                FileMode::Installed(mode) => found == mode,
            };
        }
        self.path.exists()
    }

    /// The content as text.
    pub fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(&self.content)
    }
}

/// Files that were written.
#[derive(Debug, Default)]
pub struct WrittenFiles {
    /// Those that did not exist.
    pub new_files: Vec<PathBuf>,
    /// The replaced files, and the copies with their previous content.
    pub backups: Vec<(PathBuf, PathBuf)>,
}

/// The paths in a directory. There are none if it cannot be read.
pub fn paths_in(directory: impl AsRef<Path>) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Writes all files, or none. The result can restore the previous ones.
pub fn write(files: &[FileToWrite]) -> Result<StagedFiles, FileError> {
    let mut staged = StagedFiles::prepare(files)?;
    staged.commit().inspect_err(|_| drop(staged.restore()))?;
    Ok(staged)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_a_copy_of_each_replaced_file_and_can_restore_it() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file = |name: &str, text: &str| {
            FileToWrite::new(folder.path().join(name), text, FileMode::Secret)
        };
        let read = |name: &str| fs::read_to_string(folder.path().join(name)).ok();
        for text in ["one", "two", "three"] {
            write(&[file("a", text), file("same", "x")]).expect("a file");
        }
        assert_eq!(
            ["a.backup", "a.backup-2"].map(read),
            ["one", "two"].map(|text| Some(text.to_owned()))
        );
        assert_eq!(read("same.backup"), None, "its content has not changed");

        let written = write(&[file("a", "four"), file("new", "x")]);
        written.expect("both files can be written").restore().expect("nothing has edited them");
        assert_eq!(
            (read("a").as_deref(), read("new"), read("a.backup-3")),
            (Some("three"), None, None)
        );

        // A file below another file cannot be written, so the first one stays.
        let FileError { path, .. } =
            write(&[file("a", "five"), file("a/b", "x")]).expect_err("`a` is not a directory");
        assert_eq!((path, read("a").as_deref()), (folder.path().join("a/b"), Some("three")));
    }

    #[cfg(unix)]
    #[test]
    fn private_and_installed_files_get_their_permissions_until_they_are_restored() {
        use std::os::unix::fs::{PermissionsExt, symlink};
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = |name: &str| folder.path().join(name);
        let mode =
            |name: &str| fs::metadata(path(name)).expect("a file").permissions().mode() & 0o777;
        let file = |name, text: &str, mode| FileToWrite::installed(path(name), text, mode);
        write(&["config", "other"].map(|name| file(name, "old", 0o644))).expect("files");
        symlink(path("other"), path("program")).expect("a link");

        let files = [
            FileToWrite::new(path("config"), "new", FileMode::Private),
            file("program", "new", 0o755),
        ];
        let mut written = write(&files).expect("files");
        assert_eq!(
            ["config", "config.backup", "program", "other"].map(mode),
            [0o600, 0o600, 0o755, 0o644]
        );
        assert_eq!(fs::read(path("other")).expect("a file"), b"old");

        // Another file in the same directory must not take away what the undo needs.
        write(&[FileToWrite::usual(path("list"), "")]).expect("a file");
        written.restore().expect("nothing has edited them");
        assert_eq!(mode("config"), 0o644);
        assert!(path("program").is_symlink());
    }
}
