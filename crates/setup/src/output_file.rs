//! Writes the files that a command creates. A replaced file can be restored.

use dynflare_command::file_mode::FileMode;
use dynflare_net::atomic_file;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

/// A file to write.
#[derive(Clone, Debug)]
pub(crate) struct FileToWrite {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    pub(crate) mode: FileMode,
}

impl FileToWrite {
    /// A file with the usual permissions.
    pub(crate) fn usual(path: PathBuf, text: String) -> Self {
        Self { path, text, mode: FileMode::Usual }
    }

    /// A file with a secret in its only line.
    pub(crate) fn secret(path: PathBuf, secret: &str) -> Self {
        Self { path, text: format!("{secret}\n"), mode: FileMode::Secret }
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

/// Writes all files. The previous content of a replaced file is saved next to it. If a file cannot be written, everything
/// is undone, and the path and the error are returned.
pub(crate) fn write(files: &[FileToWrite]) -> Result<WrittenFiles, (PathBuf, io::Error)> {
    let mut written = WrittenFiles::default();
    for file in files {
        if let Err(error) = write_one(file, &mut written) {
            written.undo();
            return Err((file.path.clone(), error));
        }
    }
    Ok(written)
}

fn write_one(file: &FileToWrite, written: &mut WrittenFiles) -> io::Result<()> {
    let is_new = file.path.symlink_metadata().is_err();
    file.path.parent().map_or(Ok(()), fs::create_dir_all)?;
    written.backups.extend(back_up(file)?.map(|backup| (file.path.clone(), backup)));
    replace(file)?;
    written.new_files.extend(is_new.then(|| file.path.clone()));
    Ok(())
}

/// Saves the previous content of a file that is about to change, in `NAME.backup`. Returns the path of the copy.
fn back_up(file: &FileToWrite) -> io::Result<Option<PathBuf>> {
    match fs::read(&file.path) {
        Ok(previous) if previous == file.text.as_bytes() => return Ok(None),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
        Ok(_) => {}
    }
    let name = format!("{}.backup", file.path.file_name().unwrap_or_default().display());
    let is_free = |name: &str| file.path.with_file_name(name).symlink_metadata().is_err();
    let backup = file.path.with_file_name(unused_name(&name, is_free));
    // The copy has the same permissions.
    fs::copy(&file.path, &backup)?;
    Ok(Some(backup))
}

/// Replaces a file in one step. A link stays, and so do the owner and, unless the file is secret, the permissions.
pub(crate) fn replace(file: &FileToWrite) -> io::Result<()> {
    let path = file.path.canonicalize().unwrap_or_else(|_| file.path.clone());
    let previous = fs::metadata(&path).ok();
    // An existing file can contain secrets, so its replacement is private until it has the same permissions.
    let mode = if previous.is_some() { FileMode::Secret } else { file.mode };
    replace_content(&path, file.text.as_bytes(), mode, |new| {
        #[cfg(unix)]
        {
            use std::os::unix::fs::{MetadataExt as _, fchown};
            let owner = previous.as_ref().map(|previous| (previous.uid(), previous.gid()));
            if let Some((user, group)) = owner.or_else(|| atomic_file::foreign_owner(&path)) {
                // Only root can do this. The files of other users already have their owner.
                fchown(new, Some(user), Some(group)).ok();
            }
        }
        let previous = previous.filter(|_| file.mode == FileMode::Usual);
        previous.map_or(Ok(()), |previous| new.set_permissions(previous.permissions()))
    })
}

/// Replaces a file in one step. The new one starts with this mode, and `adjust` sets its owner and permissions.
/// [`atomic_file::replace`] only writes private files.
pub(crate) fn replace_content(
    path: &Path,
    content: &[u8],
    mode: FileMode,
    adjust: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    let name = path.file_name().unwrap_or_default().display();
    let temporary = path.with_file_name(format!(".{name}.{}", std::process::id()));
    let mut options = OpenOptions::new();
    mode.apply(&mut options);
    let written = options.write(true).create_new(true).open(&temporary).and_then(|file| {
        adjust(&file)?;
        atomic_file::write_and_sync(file, content)
    });
    written.and_then(|()| fs::rename(&temporary, path)).inspect_err(|_| {
        // It may also be left by a killed process with the same ID. The caller reports the first error.
        fs::remove_file(&temporary).ok();
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_temporary_file_of_a_killed_process_only_makes_one_attempt_fail() {
        let id = std::process::id();
        let folder = std::env::temp_dir().join(format!("dynflare-stale-file-{id}"));
        fs::create_dir_all(&folder).expect("the temporary directory can be written");
        fs::write(folder.join(format!(".a.{id}")), "stale").expect("a file");
        let replace = || replace_content(&folder.join("a"), b"new", FileMode::Secret, |_| Ok(())).is_ok();
        assert_eq!([replace(), replace()], [false, true]);
        assert_eq!(fs::read_to_string(folder.join("a")).expect("a file"), "new");
        fs::remove_dir_all(&folder).expect("the folder exists");
    }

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
            write(&[file("a", text), file("same", "x")]).expect("a file");
        }
        assert_eq!(["a.backup", "a.backup-2"].map(read), ["one", "two"].map(|text| Some(text.to_owned())));
        assert_eq!(read("same.backup"), None, "its content has not changed");

        let written = write(&[file("a", "four"), file("new", "x")]);
        written.expect("both files can be written").undo();
        assert_eq!((read("a").as_deref(), read("new"), read("a.backup-3")), (Some("three"), None, None));

        // A file below another file cannot be written, so the first one is restored.
        let (path, _) = write(&[file("a", "five"), file("a/b", "x")]).expect_err("`a` is not a directory");
        assert_eq!((path, read("a").as_deref()), (folder.join("a/b"), Some("three")));
        fs::remove_dir_all(&folder).expect("the directory exists");
    }
}
