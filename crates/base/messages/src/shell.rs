//! Commands in messages, so that the reader can copy them to a shell.
//!
//! Messages contain commands as a normal user types them, in backquotes: `dynflare status`, or with
//! `sudo` if only root can run them. [`adapt_commands`] adapts them to the reader before a message
//! is shown.

#[cfg(any(unix, test))]
use dynflare_net::process_limits::UNIT_INPUT_VARIABLE;
use std::borrow::Cow;
use std::path::Path;
use std::sync::OnceLock;

/// How the reader of the messages runs commands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CommandPrivileges {
    /// As a normal user, with `sudo` only where it is necessary.
    #[default]
    User,
    /// Always with `sudo`: the messages are about what root sees, such as the configuration of the
    /// system service.
    Sudo,
    /// As root, who needs no `sudo`, or in a container. Many systems do not even have it.
    Root,
}

static PRIVILEGES: OnceLock<CommandPrivileges> = OnceLock::new();

/// Where systems install `sudo`. The last path is that of NixOS.
#[cfg(unix)]
const SUDO_PROGRAMS: [&str; 4] =
    ["/usr/bin/sudo", "/usr/local/bin/sudo", "/opt/homebrew/bin/sudo", "/run/wrappers/bin/sudo"];

#[cfg(any(unix, test))]
impl CommandPrivileges {
    /// The privileges of a reader, according to the environment of this process.
    fn new<'e>(variable: impl Fn(&str) -> Option<&'e str>, is_root: bool, has_sudo: bool) -> Self {
        // The services of a user have a socket in /run/user.
        let is_system_service =
            variable("NOTIFY_SOCKET").is_some_and(|socket| !socket.starts_with("/run/user/"));
        let is_root = is_root || variable(UNIT_INPUT_VARIABLE).is_some();
        if !is_root && !is_system_service {
            Self::User
        } else if has_sudo
            && (is_system_service || variable("SUDO_USER").is_some() || cfg!(target_os = "macos"))
        {
            Self::Sudo
        } else {
            Self::Root
        }
    }
}

/// Finds out once for the whole process how the reader of its messages runs commands. `variable`
/// returns the value of an environment variable.
pub fn read_privileges<'e>(variable: impl Fn(&str) -> Option<&'e str>) {
    #[cfg(unix)]
    PRIVILEGES.get_or_init(|| {
        if crate::container::current().is_some() {
            return CommandPrivileges::Root;
        }

        let has_sudo = SUDO_PROGRAMS.iter().any(|path| Path::new(path).exists());
        CommandPrivileges::new(variable, rustix::process::geteuid().is_root(), has_sudo)
    });
    #[cfg(not(unix))]
    let _ = variable;
}

/// Adapts the commands in a message to its reader. The result stays the same if this is repeated.
pub fn adapt_commands(message: &str) -> Cow<'_, str> {
    adapt(message, PRIVILEGES.get().copied().unwrap_or_default())
}

fn adapt(message: &str, privileges: CommandPrivileges) -> Cow<'_, str> {
    let (from, to) = match privileges {
        CommandPrivileges::User => return message.into(),
        CommandPrivileges::Sudo => ("`dynflare ", "`sudo dynflare "),
        CommandPrivileges::Root => ("`sudo ", "`"),
    };
    message.replace(from, to).into()
}

/// The command that changes the permissions of this file, in backquotes. Only its owner can do so
/// without `sudo`.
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

#[cfg(not(unix))]
fn is_owner(_: &Path) -> bool {
    true
}

/// A path as one word of a POSIX shell.
pub fn quote_path(path: &Path) -> String {
    quote(&path.display().to_string())
}

/// A text as one word of a POSIX shell.
pub fn quote(text: &str) -> String {
    if !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "/._-+:@,".contains(c)) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// A text as one word of a command in a crontab, where `%` ends the command (crontab(5)).
pub fn quote_for_crontab(text: &str) -> String {
    quote(text).replace('%', r"\%")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_out_how_the_reader_runs_commands() {
        use CommandPrivileges::{Root, Sudo, User};
        let system = ("NOTIFY_SOCKET", "/run/systemd/notify");
        let user_service = ("NOTIFY_SOCKET", "/run/user/1000/systemd/notify");
        let sudo = ("SUDO_USER", "ada");
        let other = ("HOME", "/root");
        for (variable, is_root, has_sudo, expected) in [
            (other, false, true, User),
            (user_service, false, true, User),
            (system, false, true, Sudo),
            (system, true, true, Sudo),
            (sudo, true, true, Sudo),
            // For example with `sudo -u`.
            (sudo, false, true, User),
            // In a container, and on many routers.
            (system, false, false, Root),
            (other, true, false, Root),
        ] {
            let value = |name: &str| (name == variable.0).then_some(variable.1);
            let privileges = CommandPrivileges::new(value, is_root, has_sudo);
            assert_eq!(privileges, expected, "{variable:?} {is_root} {has_sudo}");
        }
        let is_login_possible = !cfg!(target_os = "macos");
        assert_eq!(CommandPrivileges::new(|_| None, true, true) == Root, is_login_possible);
    }

    #[test]
    fn commands_in_messages_work_as_typed_for_their_reader() {
        let message =
            "run `dynflare plan`, or `sudo dynflare service install` and `sudo chmod 600 x`";
        for (privileges, expected) in [
            (CommandPrivileges::User, message),
            (
                CommandPrivileges::Sudo,
                "run `sudo dynflare plan`, or `sudo dynflare service install` and `sudo chmod 600 \
                 x`",
            ),
            (
                CommandPrivileges::Root,
                "run `dynflare plan`, or `dynflare service install` and `chmod 600 x`",
            ),
        ] {
            let adapted = adapt(message, privileges);
            assert_eq!(adapted, expected);
            assert_eq!(
                adapt(&adapted, privileges),
                expected,
                "the daemon and `dynflare status` adapt a message"
            );
        }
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

    #[cfg(unix)]
    #[test]
    fn a_shell_reads_every_quoted_text_as_one_unchanged_word() {
        for text in ["/usr/bin/dynflare", "/home/jürgen/x", "/a b/$(id)/it's;`x`/\"\\", "*", ""] {
            let script = format!("printf '%s|' {}", quote(text));
            let shell = std::process::Command::new("/bin/sh").args(["-c", &script]).output();
            let printed = shell.expect("there is a shell").stdout;
            assert_eq!(String::from_utf8(printed).as_deref(), Ok(format!("{text}|").as_str()));
        }
        assert_eq!(quote("/usr/bin/dynflare"), "/usr/bin/dynflare");
    }
}
