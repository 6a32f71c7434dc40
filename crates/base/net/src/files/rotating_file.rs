//! Files that grow line by line: lines are appended, the end is repaired after a crash, and large
//! files are rotated.
//!
//! `name` is the current file, and `name.1` the latest rotated one. The caller determines the
//! content of the lines.

use crate::files::atomic_file::{lock_file, make_directory, open_or_create};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

/// The options for a file of lines.
#[derive(Clone, Copy, Debug)]
pub struct FileRotationPolicy {
    /// The size from which the file is rotated, in bytes.
    pub max_size: u64,
    /// The number of rotated files that are kept.
    pub rotated_files: usize,
    /// Whether a last line without a line break is complete.
    pub is_complete: fn(&[u8]) -> bool,
}

/// Appends complete lines, and returns the locked file. The caller synchronizes it if they must
/// survive a power failure.
pub fn append(path: &Path, policy: &FileRotationPolicy, text: &[u8]) -> io::Result<File> {
    make_directory(path.parent().unwrap_or(Path::new(".")))?;
    let (mut file, mut has_lock) = open_and_lock(path)?;
    if has_lock {
        let length = repair_last_line(&mut file, path, policy.is_complete)?;
        if length > 0 && length + text.len() as u64 > policy.max_size {
            rotate(path, policy.rotated_files)?;
            (file, has_lock) = open_and_lock(path)?;
        }
    }
    write_lines(&mut file, text, has_lock)?;
    Ok(file)
}

/// Opens the current file and locks it. Without the lock, because another process keeps it for too
/// long or the file system has none, the caller may only append.
fn open_and_lock(path: &Path) -> io::Result<(File, bool)> {
    loop {
        let file = open_private(path)?;
        // On Windows, a lock would also stop readers, so the file is treated as locked.
        let has_lock = !cfg!(unix) || lock_file(&file);
        // Another process may have rotated the file before it was locked.
        if !has_lock || is_at(&file, path) {
            return Ok((file, has_lock));
        }
    }
}

fn write_lines(file: &mut File, text: &[u8], has_lock: bool) -> io::Result<()> {
    let length = file.metadata()?.len();
    if !has_lock && !ends_with_line_break(file, length)? {
        // The last line may be incomplete, and must not continue with this text.
        return file.write_all(&[b"\n", text].concat());
    }
    // A single write, so that the lines of two processes do not mix (O_APPEND).
    let result = file.write_all(text);
    if result.is_err() && has_lock {
        // The incomplete line is useless. If it cannot be removed, the next call repairs the file.
        file.set_len(length).ok();
    }
    result
}

fn open_private(path: &Path) -> io::Result<File> {
    open_or_create(path, OpenOptions::new().read(true).append(true))
}

/// Whether this file is still at the path.
#[cfg(unix)]
fn is_at(file: &File, path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    let id =
        |metadata: io::Result<fs::Metadata>| metadata.ok().map(|found| (found.dev(), found.ino()));
    id(file.metadata()) == id(fs::metadata(path))
}

/// Without locks, there is no time in which it could have been renamed.
#[cfg(not(unix))]
fn is_at(_: &File, _: &Path) -> bool {
    true
}

/// Whether the next line can follow. An empty file counts as well.
fn ends_with_line_break(file: &mut File, length: u64) -> io::Result<bool> {
    let Some(last_offset) = length.checked_sub(1) else { return Ok(true) };
    file.seek(SeekFrom::Start(last_offset))?;
    let mut last_byte = [0];
    file.read_exact(&mut last_byte)?;
    Ok(last_byte == *b"\n")
}

/// Completes a last line that only lacks its line break, or removes an incomplete one. Returns the
/// new length.
fn repair_last_line(
    file: &mut File,
    path: &Path,
    is_complete: fn(&[u8]) -> bool,
) -> io::Result<u64> {
    let length = file.metadata()?.len();
    if ends_with_line_break(file, length)? {
        return Ok(length);
    }
    let mut text = Vec::new();
    file.seek(SeekFrom::Start(0))?;
    file.read_to_end(&mut text)?;
    let start = text.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
    if is_complete(&text[start..]) {
        file.write_all(b"\n")?;
        return Ok(length + 1);
    }
    if cfg!(windows) {
        // Windows cannot shorten a file that is open for appending.
        OpenOptions::new().write(true).open(path)?.set_len(start as u64)?;
    } else {
        file.set_len(start as u64)?;
    }
    Ok(start as u64)
}

/// Renames every rotated file to the next number, and replaces the oldest one.
fn rotate(path: &Path, count: usize) -> io::Result<()> {
    for number in (1..count).rev() {
        if let Err(error) = fs::rename(rotated_path(path, number), rotated_path(path, number + 1))
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(error);
        }
    }
    fs::rename(path, rotated_path(path, 1))
}

/// The path of the rotated file with this number.
pub fn rotated_path(path: &Path, number: usize) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{number}"));
    PathBuf::from(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    const POLICY: FileRotationPolicy = FileRotationPolicy {
        max_size: 100,
        rotated_files: 3,
        is_complete: |line| line.ends_with(b"."),
    };

    fn file_in(directory: &tempfile::TempDir) -> PathBuf {
        directory.path().join("lines")
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_writer_that_waits_while_another_one_rotates_uses_the_new_file() {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let path = file_in(&directory);
        let old = "old.\n".repeat(20);
        fs::write(&path, &old).expect("written");
        let other = open_private(&path).expect("the file");
        assert!(lock_file(&other));
        std::thread::scope(|scope| {
            let writer = scope.spawn(|| append(&path, &POLICY, b"new.\n"));
            // The writer has opened the file when it waits for the lock.
            while fs::read_dir("/proc/self/fd").is_ok_and(|open| {
                let links = open.flatten().filter_map(|entry| fs::read_link(entry.path()).ok());
                links.filter(|link| *link == path).count() < 2
            }) {
                std::thread::yield_now();
            }
            rotate(&path, POLICY.rotated_files).expect("renamed");
            fs::write(&path, "first.\n").expect("written");
            drop(other);
            writer.join().expect("no panic").expect("written");
        });
        assert_eq!(fs::read_to_string(&path).expect("the new file"), "first.\nnew.\n");
        assert_eq!(fs::read_to_string(rotated_path(&path, 1)).expect("the old file"), old);
        assert!(!rotated_path(&path, 2).exists(), "the file is only rotated once");
    }

    #[test]
    fn an_incomplete_line_does_not_damage_the_next_one_even_without_the_lock() {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let path = file_in(&directory);
        fs::write(&path, "one.\ntw").expect("written");
        write_lines(&mut open_private(&path).expect("the file"), b"three.\n", false)
            .expect("written");
        assert_eq!(fs::read_to_string(&path).expect("the file"), "one.\ntw\nthree.\n");
        write_lines(&mut open_private(&path).expect("the file"), b"four.\n", false)
            .expect("written");
        assert_eq!(fs::read_to_string(&path).expect("the file"), "one.\ntw\nthree.\nfour.\n");
    }
}
