//! Writes the files that a command creates. Existing files are only replaced on request.

use dynflare_command::file_mode::FileMode;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// A file to write.
#[derive(Clone, Debug)]
pub(crate) struct FileToWrite {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    pub(crate) mode: FileMode,
}

/// Whether existing files are kept or replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OverwriteProtection {
    /// They are kept.
    On,
    /// They are replaced.
    Off,
}

impl OverwriteProtection {
    /// The protection with the argument `--force`, or without it.
    pub(crate) fn from_force(force: bool) -> Self {
        if force { Self::Off } else { Self::On }
    }
}

/// Files that were written, which can be undone.
#[derive(Debug, Default)]
pub(crate) struct WrittenFiles {
    pub(crate) new_files: Vec<PathBuf>,
    /// The replaced files, and the copies with their previous content.
    pub(crate) backups: Vec<(PathBuf, PathBuf)>,
}

impl WrittenFiles {
    /// Deletes the copy of a replaced file, which then cannot be restored.
    pub(crate) fn delete_backup_of(&mut self, path: &Path) {
        self.backups.retain(|(replaced, backup)| replaced != path || fs::remove_file(backup).is_err());
    }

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

/// Whether this process may do everything.
pub(crate) fn is_root() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root();
    #[cfg(not(unix))]
    false
}

/// Fails if a file, or the one to which it is a link, cannot be replaced or created.
pub(crate) fn check_writable(path: &Path) -> io::Result<()> {
    let path = path.canonicalize().or_else(|_| std::path::absolute(path))?;
    #[cfg(unix)]
    for existing in path.ancestors().filter(|path| path.exists()).take(if path.exists() { 2 } else { 1 }) {
        rustix::fs::access(existing, rustix::fs::Access::WRITE_OK)?;
    }
    // Root can write such a file, but another program manages it.
    if fs::metadata(&path).is_ok_and(|metadata| metadata.permissions().readonly()) {
        return Err(io::ErrorKind::ReadOnlyFilesystem.into());
    }
    Ok(())
}

/// The first of these files that already exists.
pub(crate) fn find_existing(files: &[FileToWrite]) -> Option<&Path> {
    files.iter().map(|file| file.path.as_path()).find(|path| path.symlink_metadata().is_ok())
}

/// Writes all files. The previous content of a replaced file is saved next to it. If a file cannot be written, everything
/// is undone, and the path and the error are returned.
pub(crate) fn write(
    files: &[FileToWrite],
    protection: OverwriteProtection,
) -> Result<WrittenFiles, (PathBuf, io::Error)> {
    let mut written = WrittenFiles::default();
    for file in files {
        let is_new = file.path.symlink_metadata().is_err();
        let done = folder(&file.path).and_then(|()| match protection {
            OverwriteProtection::On => fill(&file.path, file),
            OverwriteProtection::Off => {
                written.backups.extend(back_up(file)?.map(|backup| (file.path.clone(), backup)));
                replace(file)
            }
        });
        match done {
            Ok(()) if is_new => written.new_files.push(file.path.clone()),
            Ok(()) => {}
            Err(error) => {
                written.undo();
                return Err((file.path.clone(), error));
            }
        }
    }
    Ok(written)
}

fn folder(path: &Path) -> io::Result<()> {
    match path.parent() {
        Some(folder) if folder != Path::new("") => fs::create_dir_all(folder),
        Some(_) | None => Ok(()),
    }
}

/// Creates a file that does not exist, completely or not at all.
fn fill(path: &Path, file: &FileToWrite) -> io::Result<()> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    file.mode.apply(&mut options);
    let mut open = options.open(path)?;
    open.write_all(file.text.as_bytes()).and_then(|()| open.sync_all()).inspect_err(|_| {
        let _gone = fs::remove_file(path);
    })
}

/// Saves the previous content of a file that is about to change, in `NAME.backup`. Returns the path of the copy.
fn back_up(file: &FileToWrite) -> io::Result<Option<PathBuf>> {
    match fs::read(&file.path) {
        Ok(previous) if previous == file.text.as_bytes() => return Ok(None),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
        Ok(_) => {}
    }
    let name = file.path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let numbered = (2_u32..).map(|number| format!("{name}.backup-{number}"));
    let names = std::iter::once(format!("{name}.backup")).chain(numbered);
    let is_free = |path: &PathBuf| path.symlink_metadata().is_err();
    let backup = names.map(|name| file.path.with_file_name(name)).find(is_free);
    let backup = backup.expect("there is always a free number");
    // The copy has the same permissions.
    fs::copy(&file.path, &backup)?;
    Ok(Some(backup))
}

/// Replaces a file in one step. A link stays, and so do the owner and, unless the file is secret, the permissions.
pub(crate) fn replace(file: &FileToWrite) -> io::Result<()> {
    let path = file.path.canonicalize().unwrap_or_else(|_| file.path.clone());
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let temporary = path.with_file_name(format!(".{name}.{}", std::process::id()));
    let previous = fs::metadata(&path).ok();
    // An existing file can contain secrets, so its replacement is private until it has the same permissions.
    let mode = if previous.is_some() { FileMode::Secret } else { file.mode };
    fill(&temporary, &FileToWrite { mode, ..file.clone() })?;
    let finish = || {
        #[cfg(unix)]
        {
            use std::os::unix::fs::{MetadataExt as _, lchown};
            let owner = previous.as_ref().map(|previous| (previous.uid(), previous.gid()));
            if let Some((user, group)) = owner.or_else(|| dynflare_net::atomic_file::foreign_owner(&path)) {
                // Only root can do this. The files of other users already have their owner.
                lchown(&temporary, Some(user), Some(group)).ok();
            }
        }
        if let Some(previous) = previous.as_ref().filter(|_| file.mode == FileMode::Usual) {
            fs::set_permissions(&temporary, previous.permissions())?;
        }
        fs::rename(&temporary, &path)
    };
    finish().inspect_err(|_| {
        let _gone = fs::remove_file(&temporary);
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_a_copy_of_each_replaced_file_and_can_restore_it() {
        let folder = std::env::temp_dir().join(format!("dynflare-output-file-{}", std::process::id()));
        fs::create_dir_all(&folder).expect("the temporary directory can be written");
        let file = |name: &str, text: &str| FileToWrite {
            path: folder.join(name),
            text: text.to_owned(),
            mode: FileMode::Secret,
        };
        let read = |name: &str| fs::read_to_string(folder.join(name)).ok();
        for text in ["one", "two", "three"] {
            write(&[file("a", text), file("same", "x")], OverwriteProtection::Off).expect("a file");
        }
        assert_eq!(["a.backup", "a.backup-2"].map(read), ["one", "two"].map(|text| Some(text.to_owned())));
        assert_eq!(read("same.backup"), None, "its content has not changed");

        let written = write(&[file("a", "four"), file("new", "x")], OverwriteProtection::Off);
        written.expect("both files can be written").undo();
        assert_eq!((read("a").as_deref(), read("new"), read("a.backup-3")), (Some("three"), None, None));

        // A file below another file cannot be written, so the first one is restored.
        let (path, _) = write(&[file("a", "five"), file("a/b", "x")], OverwriteProtection::Off)
            .expect_err("`a` is not a directory");
        assert_eq!((path, read("a").as_deref()), (folder.join("a/b"), Some("three")));
        fs::remove_dir_all(&folder).expect("the directory exists");
    }
}
