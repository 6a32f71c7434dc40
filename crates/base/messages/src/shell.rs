//! Commands in messages, so that the reader can copy them to a shell.
//!
//! A message has its command in backquotes, with each value [quoted](quote), and [`adapt_commands`]
//! completes it for the [`CommandReader`] before it is shown:
//!
//! | written as | meaning |
//! |---|---|
//! | `dynflare status` | it acts on the files of the running command |
//! | `sudo dynflare status` | it acts on the service |
//! | `dynflare plan --config FILE` | it names its own files |
//! | `status` | it is only named, and stays as it is |
//!
//! In our image, the reader is on the container's host, so a command also gets `docker exec`.
//! Windows has no `sudo`, so there the message says "as administrator" instead.

mod code_spans;
mod privileges;
mod program;
mod reader;

pub use crate::quoting::{quote, quote_for_crontab, quote_for_unix, quote_path};
pub use code_spans::unbroken_words;
pub use privileges::{ADMINISTRATOR, CommandPrivileges};
pub use program::{INSTALLED_PROGRAMS, ProgramNames, SUDO_PATH_MARKER};
pub use reader::{CommandReader, FileOption};
use std::path::Path;

/// Adapts the commands in a message to its reader. The result stays the same if this is repeated.
pub fn adapt_commands(message: &str) -> String {
    CommandReader::current().adapt(message)
}

/// Turns the backquotes around commands into apostrophes, for a text that has no advice but may
/// quote a value from outside. Other backquotes, such as those around a key, stay.
pub fn without_commands(text: &str) -> String {
    let mut plain = text.to_owned();
    for span in code_spans::code_spans(text) {
        let mut pipeline = text[span.clone()].split(" | ");
        if pipeline.any(|part| part.starts_with("dynflare ") || part.starts_with("sudo ")) {
            plain.replace_range(span.start - 1..span.start, "'");
            plain.replace_range(span.end..=span.end, "'");
        }
    }
    plain
}

/// The command that changes the permissions of this file, in backquotes. Only its owner can do so
/// without `sudo`.
#[cfg(unix)]
pub fn chmod_command(mode: &str, path: &Path) -> String {
    let sudo = if is_owner(path) { "" } else { "sudo " };
    format!("`{sudo}chmod {mode} {}`", quote_path(path))
}

#[cfg(unix)]
fn is_owner(path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    // If this process runs with `sudo`, the file may not belong to the user who reads the message.
    let user = rustix::process::geteuid();
    !user.is_root() && std::fs::metadata(path).is_ok_and(|metadata| metadata.uid() == user.as_raw())
}

/// The commands that take a file away from the groups that contain every user, in backquotes. The
/// first one turns inherited rights into the file's own, which the second one can remove.
#[cfg(windows)]
pub fn chmod_command(_: &str, path: &Path) -> String {
    use dynflare_net::system::windows::access::{PUBLIC_GROUPS, current_account};

    let path = quote_path(path);
    let groups = PUBLIC_GROUPS.join(" *");
    let grant = current_account().map_or_default(|user| format!(" /grant *{user}:F"));
    format!("`icacls {path} /inheritance:d{grant}`, then `icacls {path} /remove:g *{groups}`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_backquotes_around_commands_become_apostrophes() {
        assert_eq!(
            without_commands("`id` is `dynflare remove x`, not `a | sudo rm b`"),
            "`id` is 'dynflare remove x', not 'a | sudo rm b'"
        );
    }

    #[cfg(unix)]
    #[test]
    fn only_the_owner_of_a_file_needs_no_sudo_to_change_its_permissions() {
        // Every system has this file, and it belongs to root.
        assert_eq!(chmod_command("600", Path::new("/etc/passwd")), "`sudo chmod 600 /etc/passwd`");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let own = folder.path().join("own file");
        std::fs::write(&own, "").expect("a new file");
        let sudo = if rustix::process::geteuid().is_root() { "sudo " } else { "" };
        assert_eq!(chmod_command("600", &own), format!("`{sudo}chmod 600 '{}'`", own.display()));
    }
}
