//! A temporary folder for tests and benchmarks. Callers must drop it after the processes that use
//! it: declare it before them in a function, and after them in a struct.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// A new folder in the system's temporary folder. It is deleted when the value is dropped.
///
/// All users can read it, whatever the umask, because some servers change to a user of their own.
#[derive(Debug)]
pub struct Folder(TempDir);

impl Folder {
    /// Creates an empty folder.
    #[track_caller]
    pub fn new() -> Self {
        let folder =
            TempDir::with_prefix("dynflare-").expect("the temporary folder can be written");
        set_mode(folder.path(), 0o755);
        Self(folder)
    }

    /// The absolute path of the folder.
    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Writes a file and returns its path. All users can read a new file; an existing one keeps its
    /// mode.
    #[track_caller]
    pub fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.path().join(name);
        let is_new = !path.exists();

        fs::write(&path, text).expect("the file can be written");
        if is_new {
            set_mode(&path, 0o644);
        }
        path
    }
}

impl Default for Folder {
    fn default() -> Self {
        Self::new()
    }
}

/// Writes a file that all users can run.
///
/// Another process writes it. If this one did, a child that another test starts at that moment
/// would inherit the open file, and the program could not start ("Text file busy").
#[track_caller]
pub fn write_program(path: &Path, content: impl AsRef<[u8]>) {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", "cat > \"$0\""]).arg(path).stdin(Stdio::piped());
    let mut child = shell.spawn().expect("there is a shell");

    child.stdin.take().expect("a pipe").write_all(content.as_ref()).expect("the shell reads");
    assert!(child.wait().expect("the shell ends").success(), "cannot write {}", path.display());
    set_mode(path, 0o755);
}

#[cfg(unix)]
fn set_mode(path: &Path, mode: u32) {
    use std::os::unix::fs::PermissionsExt as _;
    fs::set_permissions(path, fs::Permissions::from_mode(mode))
        .expect("this process has created the path");
}

#[cfg(not(unix))]
fn set_mode(_: &Path, _: u32) {}
