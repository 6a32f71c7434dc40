//! Files that are replaced completely or not at all, and that only their owner can read.
//!
//! This module defines how the files of the state directory are read and written. The caller
//! determines their content, and handles errors.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::path::Path;
use std::time::{Duration, Instant};

/// The age from which an unfinished file is abandoned, because no process needs a minute to write
/// it.
pub const MAX_TEMPORARY_AGE: Duration = Duration::from_secs(60);

/// How long to wait for another process that writes. If it takes longer, it was probably stopped,
/// and must not block this one.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// The name of the file that is locked for its directory.
pub const LOCK_FILE: &str = "lock";

/// Locks a directory until the result is dropped. Other processes that lock it have to wait.
/// Creates the directory if it is missing. If the file system has no locks, nothing is locked.
pub fn lock_directory(directory: &Path) -> Option<File> {
    make_directory(directory).ok()?;
    open_lock(&directory.join(LOCK_FILE)).ok().filter(lock_file)
}

/// Locks a file until it is closed, and returns whether that was possible. Other processes that
/// lock it have to wait.
pub(crate) fn lock_file(file: &File) -> bool {
    let start = Instant::now();
    while let Err(error) = file.try_lock() {
        if !matches!(error, TryLockError::WouldBlock) || start.elapsed() > LOCK_TIMEOUT {
            return false;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    true
}

/// Opens a file for reading. A named pipe or a device is an error, because reading it could block
/// forever.
pub fn open_regular(path: &Path) -> io::Result<File> {
    require_regular(path)?;
    without_foreign_links(path, OpenOptions::new().read(true)).open(path)
}

/// Reads the beginning of a file, so that a huge one cannot fill the memory.
pub fn read_at_most(file: impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Keeps root from following a link in the directory of another user, who could have put it in
/// place of the file.
fn without_foreign_links<'o>(path: &Path, options: &'o mut OpenOptions) -> &'o mut OpenOptions {
    #[cfg(unix)]
    if foreign_owner(path).is_some() {
        let flags = rustix::fs::OFlags::NOFOLLOW.bits().cast_signed();
        std::os::unix::fs::OpenOptionsExt::custom_flags(options, flags);
    }
    let _ = path;
    options
}

/// Fails if `path` is a named pipe, a socket or a device. It may be missing.
pub(crate) fn require_regular(path: &Path) -> io::Result<()> {
    if fs::metadata(path).is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir()) {
        return Err(io::Error::new(ErrorKind::InvalidInput, "it is not a regular file"));
    }
    Ok(())
}

/// Opens a lock file. Only its owner can open it, because a process that can open it can block
/// others.
pub fn open_lock(path: &Path) -> io::Result<File> {
    // With NFS, a shared lock needs the right to read, and an exclusive one the right to write.
    open_or_create(path, OpenOptions::new().read(true).write(true))
}

/// Opens a file for writing, and creates it if it is missing. Only its owner has access.
pub(crate) fn open_or_create(path: &Path, options: &mut OpenOptions) -> io::Result<File> {
    require_regular(path)?;
    match without_foreign_links(path, options).open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => match create_private(path, options) {
            // Another process has just created it, or it is a link to a missing file.
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                options.create_new(false).create(true).open(path)
            }
            created => created,
        },
        opened => opened,
    }
}

/// Replaces the content of `path`, so that a reader sees either the old or the new content, even
/// after a crash. Returns when the new content is durable. Creates the directory if it is missing.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_eventually(path, bytes)?;
    sync_directory_of(path);
    Ok(())
}

/// Makes the new name of a file durable, if the file system supports that.
pub fn sync_directory_of(path: &Path) {
    File::open(path.parent().unwrap_or(Path::new(".")))
        .and_then(|directory| directory.sync_all())
        .ok();
}

/// Like [`replace`], but a power failure in the next seconds can bring back the old content. This
/// waits for the disk only once. Without that wait, a power failure could leave an empty file.
pub fn replace_eventually(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("."));
    make_directory(directory)?;
    let name = path.file_name().and_then(|name| name.to_str()).ok_or(ErrorKind::InvalidFilename)?;
    let prefix = format!(".{name}.");
    // The name contains the process ID, so that two processes do not write to the same file.
    let temporary = path.with_file_name(format!("{prefix}{}", std::process::id()));
    if let Err(error) = fs::remove_file(&temporary)
        && error.kind() != ErrorKind::NotFound
    {
        return Err(error);
    }
    let written = create_private(&temporary, OpenOptions::new().write(true))
        .and_then(|file| write_and_sync(file, bytes));
    let result = written.and_then(|()| fs::rename(&temporary, path));
    if result.is_err() {
        // The unfinished file is useless, and it does no harm if it cannot be removed.
        fs::remove_file(&temporary).ok();
        return result;
    }
    remove_abandoned(directory, &prefix);
    Ok(())
}

/// Removes the unfinished files of processes that were killed.
fn remove_abandoned(directory: &Path, prefix: &str) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let is_temporary = entry.file_name().to_str().is_some_and(|name| name.starts_with(prefix));
        let modified = entry.metadata().and_then(|metadata| metadata.modified());
        let age = modified.ok().and_then(|modified| modified.elapsed().ok());
        if is_temporary && age.is_some_and(|age| age > MAX_TEMPORARY_AGE) {
            // A file that cannot be removed does no harm.
            fs::remove_file(entry.path()).ok();
        }
    }
}

/// Fails if a file cannot be changed, or cannot be created.
pub fn check_writable(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    #[cfg(unix)]
    if let Some(existing) = path.ancestors().find(|path| path.exists()) {
        // The system reports missing permissions first, although they would not help then.
        let flags = rustix::fs::statvfs(existing).map(|file_system| file_system.f_flag);
        if flags.is_ok_and(|flags| flags.contains(rustix::fs::StatVfsMountFlags::RDONLY)) {
            return Err(rustix::io::Errno::ROFS.into());
        }
        rustix::fs::access(existing, rustix::fs::Access::WRITE_OK)?;
    }
    // Root can write such a file, but another program manages it.
    if fs::metadata(&path)
        .is_ok_and(|metadata| metadata.is_file() && metadata.permissions().readonly())
    {
        return Err(io::Error::other("its permissions do not allow writing"));
    }
    Ok(())
}

/// Creates a directory if it is missing. Only its owner has access.
pub fn make_directory(directory: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(directory).map_err(|error| {
        match directory.ancestors().find(|path| path.exists()) {
            // The system only reports "File exists".
            Some(path) if !path.is_dir() => io::Error::new(
                ErrorKind::NotADirectory,
                format!("{} is not a directory", path.display()),
            ),
            _ => error,
        }
    })
}

fn create_private(path: &Path, options: &mut OpenOptions) -> io::Result<File> {
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(options, 0o600);
    let file = options.create_new(true).open(path)?;
    #[cfg(unix)]
    if let Some((user, group)) = foreign_owner(path) {
        // Lets the other user read the file. Without the necessary privilege, it still belongs to
        // root.
        std::os::unix::fs::fchown(&file, Some(user), Some(group)).ok();
    }
    Ok(file)
}

/// The owner of a file's directory, if root writes to the directory of another user. A command that
/// runs next to the service does that, and must not create files that the service cannot read.
#[cfg(unix)]
pub fn foreign_owner(path: &Path) -> Option<(u32, u32)> {
    use std::os::unix::fs::MetadataExt;
    if !rustix::process::geteuid().is_root() {
        return None;
    }
    let directory = fs::metadata(path.parent()?).ok()?;
    (directory.uid() != 0).then(|| (directory.uid(), directory.gid()))
}

/// Writes a file, and returns when it is on disk.
pub fn write_and_sync(mut file: File, bytes: &[u8]) -> io::Result<()> {
    file.write_all(bytes)?;
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::assert_matches;

    #[test]
    fn a_directory_is_locked_until_the_lock_is_dropped() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let directory = parent.path().join("state");
        let lock = lock_directory(&directory).expect("the temporary directory can be written");
        let other = open_lock(&directory.join(LOCK_FILE)).expect("the file of the lock");
        assert_matches!(other.try_lock(), Err(TryLockError::WouldBlock));
        drop(lock);
        assert!(lock_file(&other));
    }

    #[cfg(unix)]
    #[test]
    #[ignore = "needs root"]
    fn root_creates_files_that_the_owner_of_the_directory_can_read() {
        use std::os::unix::fs::{MetadataExt, chown, symlink};
        if !dynflare_testkit::requirements::privileged() {
            return;
        }
        let directory = tempfile::tempdir().expect("a temporary folder");
        let [saved, lock, link, target] =
            ["saved", LOCK_FILE, "link", "target"].map(|name| directory.path().join(name));
        fs::write(&target, "").and_then(|()| symlink(&target, &link)).expect("new files");
        open_or_create(&link, OpenOptions::new().append(true)).expect("root trusts its own links");

        chown(directory.path(), Some(65534), Some(65533)).expect("root can change the owner");
        replace(&saved, b"new").expect("the directory can be written");
        drop(lock_directory(directory.path()).expect("the directory can be locked"));
        for path in [&saved, &lock] {
            let metadata = fs::metadata(path).expect("the file exists");
            assert_eq!(
                (metadata.uid(), metadata.gid(), metadata.mode() & 0o777),
                (65534, 65533, 0o600)
            );
        }
        let opened = open_or_create(&link, OpenOptions::new().append(true));
        assert!(
            opened.is_err() && open_regular(&link).is_err(),
            "the other user could have created the link"
        );
    }
}
