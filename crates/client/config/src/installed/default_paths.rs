//! The default paths of configuration and state on each platform: XDG directories, macOS' Library,
//! Windows' `AppData`.
//!
//! Environment and platform are parameters, so that a test on any platform covers all of them.

use crate::values::environment::Environment;
use std::path::{Path, PathBuf};

/// A platform with its own conventions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Platform {
    Mac,
    Windows,
    /// Linux and similar systems.
    Other,
}

/// The platform of this program.
pub(crate) const CURRENT_PLATFORM: Platform = if cfg!(windows) {
    Platform::Windows
} else if cfg!(target_os = "macos") {
    Platform::Mac
} else {
    Platform::Other
};

/// The directory for application data on macOS, below the home directory.
const MACOS_LIBRARY: &str = "Library/Application Support/dynflare";

/// The system-wide configuration file, which the service uses. It is an error if it exists and
/// cannot be read.
pub const SERVICE_CONFIG: &str =
    if cfg!(windows) { r"C:\ProgramData\dynflare\dynflare.toml" } else { UNIX_SERVICE_CONFIG };

/// Its directory, which always belongs to root.
pub const SERVICE_CONFIG_DIR: &str =
    if cfg!(windows) { r"C:\ProgramData\dynflare" } else { UNIX_SERVICE_CONFIG_DIR };

/// [`SERVICE_CONFIG`] in the files for Unix systems, which can also be generated on Windows.
pub const UNIX_SERVICE_CONFIG: &str = "/etc/dynflare/dynflare.toml";

/// The same for [`SERVICE_CONFIG_DIR`].
pub const UNIX_SERVICE_CONFIG_DIR: &str = "/etc/dynflare";

/// Where the service saves new secrets and backups, once the page is on.
pub const MANAGED_DIR: &str = "/etc/dynflare/managed";

/// The state directory of the service (for systemd, `StateDirectory=dynflare`; systemd.exec(5)).
pub const SERVICE_STATE_DIR: &str =
    if cfg!(windows) { r"C:\ProgramData\dynflare\state" } else { "/var/lib/dynflare" };

/// Where systemd keeps the credentials of the running service.
pub const SERVICE_CREDENTIALS_DIR: &str = "/run/credentials/dynflare.service";

/// The default paths of the configuration file, in search order.
pub(crate) fn config_files(system: Platform, environment: &Environment) -> Vec<PathBuf> {
    let join_variable = |name: &str, relative: &str| {
        Some(Path::new(environment.get(name)?).join(relative).join("dynflare.toml"))
    };
    let mut paths = Vec::new();
    if system == Platform::Windows {
        paths.extend(join_variable("APPDATA", "dynflare"));
        paths.extend(program_data(environment).map(|folder| folder.join("dynflare.toml")));
        return paths;
    }

    paths.extend(join_variable("XDG_CONFIG_HOME", "dynflare"));
    paths.extend(join_variable("HOME", ".config/dynflare"));
    if system == Platform::Mac {
        paths.extend(join_variable("HOME", MACOS_LIBRARY));
    }
    paths.push(UNIX_SERVICE_CONFIG.into());
    paths
}

/// The default state directory, with the variable that defines it.
pub(crate) fn state_dir(
    system: Platform,
    environment: &Environment,
) -> Option<(&'static str, PathBuf)> {
    let join_variable = |name: &'static str, relative: &str| {
        Some((name, Path::new(environment.get(name)?).join(relative)))
    };
    // systemd separates several directories with colons. Dynflare uses the first one.
    let from_systemd = || {
        let first = environment.get("STATE_DIRECTORY")?.split(':').next()?;
        Some(("STATE_DIRECTORY", PathBuf::from(first)))
    };

    let in_home = match system {
        Platform::Windows => return join_variable("LOCALAPPDATA", "dynflare"),
        Platform::Mac => MACOS_LIBRARY,
        Platform::Other => ".local/state/dynflare",
    };
    from_systemd()
        .or_else(|| join_variable("XDG_STATE_HOME", "dynflare"))
        .or_else(|| join_variable("HOME", in_home))
}

/// Whether systemd or `OpenRC` runs the service. systemd creates a link that every user can see.
#[cfg(unix)]
pub fn is_service_running() -> bool {
    Path::new("/run/systemd/units/invocation:dynflare.service").symlink_metadata().is_ok()
        || is_supervised_process_alive() == Some(true)
}

/// Whether the daemon has ended, and `OpenRC` waits before it starts the next one. `rc-service`
/// calls the service "started" during that time.
pub fn is_service_restarting() -> bool {
    is_supervised_process_alive() == Some(false)
}

/// Whether the process that `supervise-daemon` has started last still exists. `None` if there is no
/// such service, or this user cannot see it.
fn is_supervised_process_alive() -> Option<bool> {
    #[cfg(unix)]
    {
        use rustix::process::{Pid, test_kill_process};
        let text = std::fs::read_to_string("/run/openrc/options/dynflare/child_pid").ok()?;
        let id: u32 = text.trim().parse().ok()?;
        let process = Pid::from_raw(id.try_into().ok()?)?;
        Some(test_kill_process(process) != Err(rustix::io::Errno::SRCH))
    }
    #[cfg(not(unix))]
    None
}

#[cfg(windows)]
pub use dynflare_net::system::windows::service::is_running as is_service_running;

/// Whether this user can share the state of the service. Otherwise, the user has a separate state.
#[cfg(unix)]
pub(crate) fn can_use_service_state() -> bool {
    use rustix::fs::{Access, access};
    match access(SERVICE_STATE_DIR, Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK) {
        Ok(()) => Path::new(SERVICE_STATE_DIR).is_dir(),
        // The directory was deleted, but the daemon still answers under its name.
        Err(rustix::io::Errno::NOENT) => {
            rustix::process::geteuid().is_root() && is_service_running()
        }
        Err(_) => false,
    }
}

/// On Windows, only administrators and the service can list the directory.
#[cfg(windows)]
pub(crate) fn can_use_service_state() -> bool {
    std::fs::read_dir(SERVICE_STATE_DIR).is_ok()
}

/// The directory for all users on Windows. Unix-like shells write the name of its variable in
/// capitals.
fn program_data(environment: &Environment) -> Option<PathBuf> {
    let folder = environment.get("ProgramData").or_else(|| environment.get("PROGRAMDATA"))?;
    Some(Path::new(folder).join("dynflare"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(paths: &[PathBuf]) -> Vec<String> {
        // Paths are joined with the separator of the system that runs the test.
        paths.iter().map(|path| path.display().to_string().replace('\\', "/")).collect()
    }

    #[test]
    fn windows_uses_appdata_and_programdata() {
        let environment = Environment::from([
            ("APPDATA", "C:/Users/a/AppData/Roaming"),
            ("LOCALAPPDATA", "C:/Users/a/AppData/Local"),
            ("ProgramData", "C:/ProgramData"),
            ("HOME", "/c/Users/a"),
        ]);
        assert_eq!(
            shown(&config_files(Platform::Windows, &environment)),
            [
                "C:/Users/a/AppData/Roaming/dynflare/dynflare.toml",
                "C:/ProgramData/dynflare/dynflare.toml"
            ]
        );
        let (variable, folder) =
            state_dir(Platform::Windows, &environment).expect("a state directory");
        assert_eq!(variable, "LOCALAPPDATA");
        assert_eq!(shown(&[folder]), ["C:/Users/a/AppData/Local/dynflare"]);
        let uppercase = Environment::from([("PROGRAMDATA", "D:/All")]);
        assert_eq!(
            shown(&config_files(Platform::Windows, &uppercase)),
            ["D:/All/dynflare/dynflare.toml"]
        );
        assert_eq!(state_dir(Platform::Windows, &uppercase), None);
    }

    #[test]
    fn macos_uses_its_library_and_dot_config() {
        let environment = Environment::from([("HOME", "/Users/a")]);
        assert_eq!(
            shown(&config_files(Platform::Mac, &environment)),
            [
                "/Users/a/.config/dynflare/dynflare.toml",
                "/Users/a/Library/Application Support/dynflare/dynflare.toml",
                SERVICE_CONFIG,
            ]
        );
        let folder = PathBuf::from("/Users/a/Library/Application Support/dynflare");
        assert_eq!(state_dir(Platform::Mac, &environment), Some(("HOME", folder)));
    }
}
