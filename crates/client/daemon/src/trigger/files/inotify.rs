//! Watches folders with inotify(7).

use crate::trigger::files::FileChanges;
use crate::trigger::files::folders::find_watch_folders;
use dynflare_net::error::os_error_text;
use dynflare_net::system::descriptor::Descriptor;
use rustix::fs::inotify::{CreateFlags, WatchFlags, add_watch, init, remove_watch};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The events in a folder that cause a comparison of the files.
const EVENTS: WatchFlags = WatchFlags::ATTRIB
    .union(WatchFlags::CLOSE_WRITE)
    .union(WatchFlags::CREATE)
    .union(WatchFlags::DELETE)
    .union(WatchFlags::DELETE_SELF)
    .union(WatchFlags::MOVE)
    .union(WatchFlags::MOVE_SELF)
    .union(WatchFlags::ONLYDIR);

/// Identifies a version of a file: device, inode, size, modification time in seconds and
/// nanoseconds, mode, and owners. `None` if the file does not exist.
type FileFingerprint = Option<([u64; 3], [i64; 2], [u32; 3])>;

pub(super) async fn watch_files(
    mut changes: FileChanges,
    files: &[PathBuf],
) -> io::Result<Infallible> {
    let descriptor = init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)?;
    // A second handle to the same instance, for adding folders.
    let handle = descriptor.try_clone()?;
    let descriptor = Descriptor::new(descriptor)?;
    let mut watched = BTreeSet::new();
    watch_folders(&handle, files, &mut watched)?;
    let mut last = fingerprints(files);
    if changes.reporter.report_watching() {
        changes.report(files).await;
    }
    loop {
        descriptor.read(drain).await?;
        // Symbolic links may have changed. Watch the new folders first, so that the comparison
        // misses no change.
        let watching = watch_folders(&handle, files, &mut watched);
        let current = fingerprints(files);
        if current != last {
            last = current;
            changes.report(files).await;
        }
        // A new link to a folder that cannot be watched is a change, too.
        watching?;
    }
}

fn fingerprints(files: &[PathBuf]) -> Vec<FileFingerprint> {
    files.iter().map(|file| fingerprint(file)).collect()
}

fn fingerprint(file: &Path) -> FileFingerprint {
    let metadata = std::fs::metadata(file).ok()?;
    let modified = [metadata.mtime(), metadata.mtime_nsec()];
    let access = [metadata.mode(), metadata.uid(), metadata.gid()];
    Some(([metadata.dev(), metadata.ino(), metadata.size()], modified, access))
}

/// How often the path is checked again if it changes during the check.
const MAX_ATTEMPTS: u32 = 8;

/// Watches all folders that the files depend on, and stops watching the others.
fn watch_folders(
    handle: &OwnedFd,
    files: &[PathBuf],
    watched: &mut BTreeSet<i32>,
) -> io::Result<()> {
    let folders = || files.iter().flat_map(|file| find_watch_folders(file)).collect();
    let mut folders_to_watch: BTreeSet<PathBuf> = folders();
    let mut current = BTreeSet::new();
    for _ in 0..MAX_ATTEMPTS {
        current.clear();
        for folder in &folders_to_watch {
            // A folder that is watched already keeps its number.
            match add_watch(handle, folder, EVENTS) {
                Ok(descriptor) => drop(current.insert(descriptor)),
                // The folder was removed in the meantime, or is hidden, like that of systemd's
                // credentials. The other files must still be watched.
                Err(Errno::NOENT | Errno::NOTDIR | Errno::ACCESS) => {}
                Err(error) => return Err(watch_error(folder, error)),
            }
        }
        // Folders that were created before the watch started caused no event, so check again.
        let latest = folders();
        if latest == folders_to_watch {
            break;
        }
        folders_to_watch = latest;
    }
    for descriptor in watched.difference(&current) {
        // The watch of a removed folder has already ended.
        let _gone = remove_watch(handle.as_fd(), *descriptor);
    }
    *watched = current;
    Ok(())
}

fn watch_error(folder: &Path, error: Errno) -> io::Error {
    io::Error::other(format!("cannot watch {}: {}", folder.display(), os_error_text(&error.into())))
}

/// Reads and discards all events. The comparison of the files shows what has changed.
fn drain(descriptor: &OwnedFd) -> io::Result<()> {
    let mut buffer = [0; 4096];
    let mut has_read = false;
    loop {
        match rustix::io::read(descriptor, &mut buffer) {
            Ok(_) => has_read = true,
            Err(Errno::INTR) => {}
            Err(Errno::AGAIN) if has_read => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }
}
