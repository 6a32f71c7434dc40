//! Whether the reader of the messages needs `sudo`.

use serde::{Deserialize, Serialize};

/// What messages call the user who has all rights.
pub const ADMINISTRATOR: &str = if cfg!(windows) { "an administrator" } else { "root" };

/// How the reader of the messages runs commands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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

impl CommandPrivileges {
    /// Those of this process's reader. `variable` returns the value of an environment variable.
    #[cfg(unix)]
    pub fn detect<'e>(variable: impl Fn(&str) -> Option<&'e str>) -> Self {
        if crate::container::current().is_some() {
            return Self::Root;
        }

        let has_sudo = SUDO_PROGRAMS.iter().any(|path| std::path::Path::new(path).exists());
        Self::new(variable, rustix::process::geteuid().is_root(), has_sudo)
    }

    /// On Windows, an elevated process has the rights of root.
    #[cfg(windows)]
    pub fn detect<'e>(_: impl Fn(&str) -> Option<&'e str>) -> Self {
        if dynflare_net::system::windows::service::is_administrator() {
            Self::Root
        } else {
            Self::User
        }
    }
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
}
