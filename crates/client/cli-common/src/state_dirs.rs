//! Finds the state directories in which a daemon may have its control socket.

use crate::options::OutputFormat;
use crate::output::Output;
use dynflare_config::{self as config, Diagnostic, Environment};
#[cfg(windows)]
use dynflare_net::system::windows::service::is_installed;
use std::fs;
use std::path::{Path, PathBuf};

/// The list of the files that `dynflare service install` has created. Only root can change it,
/// because it decides what is deleted.
pub const SERVICE_FILE_LIST: &str = if cfg!(windows) {
    r"C:\ProgramData\dynflare\service-files"
} else {
    "/etc/dynflare/service-files"
};

/// An installed service has one of these. The list alone also stays after `service uninstall`.
#[cfg(unix)]
const SERVICE_DEFINITIONS: [&str; 3] = [
    "/etc/init.d/dynflare",
    "/etc/systemd/system/dynflare.service",
    "/etc/systemd/system/dynflare.service.d/service-install.conf",
];

/// The directories in which to look for a daemon.
#[derive(Debug)]
pub struct StateDirs {
    /// The state directories, the configured one first.
    pub all: Vec<PathBuf>,
    /// Errors in the configuration. A running daemon may use an older one, so it is asked anyway.
    pub mistakes: Vec<Diagnostic>,
    /// Whether the system service has a state directory that this user cannot read.
    is_service_hidden: bool,
}

impl StateDirs {
    /// The configured state directory and, if it is the default one, that of the system service.
    pub fn find(environment: &Environment, arguments: &config::ConfigArguments) -> Self {
        let (configured, errors) = config::state_dir(environment, arguments);
        Self { mistakes: errors, ..Self::of(&configured) }
    }

    /// Like [`StateDirs::find`], for settings that are already loaded.
    pub fn of(configured: &config::Setting<Option<PathBuf>>) -> Self {
        Self::with_service(configured, Path::new(config::SERVICE_STATE_DIR))
    }

    fn with_service(configured: &config::Setting<Option<PathBuf>>, service: &Path) -> Self {
        let mut directories: Vec<PathBuf> = configured.value.iter().cloned().collect();
        let is_default = match &configured.origin {
            config::Origin::Default => true,
            config::Origin::Variable(name) => {
                matches!(&**name, "HOME" | "LOCALAPPDATA" | "XDG_STATE_HOME")
            }
            config::Origin::File { .. } | config::Origin::Argument(_) => false,
        };
        // In earlier versions, this is a link that only root can follow.
        let has_service = is_default
            && !directories.iter().any(|directory| directory == service)
            && service.symlink_metadata().is_ok();
        if has_service {
            directories.push(service.to_owned());
        }
        let is_service_hidden = has_service && fs::read_dir(service).is_err();
        Self { all: directories, mistakes: Vec::new(), is_service_hidden }
    }

    /// Whether `dynflare service install` has installed a service whose state this user can read.
    pub fn have_installed_service(&self) -> bool {
        !self.is_service_hidden
            && self.all.iter().any(|directory| directory == Path::new(config::SERVICE_STATE_DIR))
            && is_installed()
    }

    /// Whether the system service is running, and its state hidden from this user. What this user
    /// did before the service existed is then out of date.
    pub fn hide_running_service(&self) -> bool {
        self.is_service_hidden && config::is_service_running()
    }

    /// Prints how to run a command for the system service, if this user cannot.
    pub fn show_service_hint(&self, command: &str, output: &Output) {
        let hint = self.service_hint(command).filter(|_| output.format == OutputFormat::Text);
        if let Some(hint) = hint {
            output.hint(&hint);
        }
    }

    /// How to run a command for the system service, if this user cannot.
    pub fn service_hint(&self, command: &str) -> Option<String> {
        self.is_service_hidden
            .then(|| format!("for the system service, run `sudo dynflare {command}`"))
    }
}

#[cfg(unix)]
fn is_installed() -> bool {
    Path::new(SERVICE_FILE_LIST).exists()
        && SERVICE_DEFINITIONS.iter().any(|path| Path::new(path).exists())
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use dynflare_config::{Origin, Setting};

    #[test]
    fn suggests_sudo_if_only_root_can_read_the_state_of_the_system_service() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let hidden = folder.path().join("hidden");
        std::os::unix::fs::symlink("private/dynflare", &hidden).expect("a link");
        let default = Setting {
            value: Some(PathBuf::from("/home/a")),
            origin: Origin::Variable("HOME".into()),
        };
        let hint =
            |service: &Path| StateDirs::with_service(&default, service).service_hint("status");
        let expected = "for the system service, run `sudo dynflare status`";
        assert_eq!(hint(&hidden).as_deref(), Some(expected));
        assert_eq!(hint(folder.path()), None, "this user can read it");
        assert_eq!(hint(&folder.path().join("missing")), None);
        let chosen = Setting {
            value: default.value.clone(),
            origin: Origin::Argument("--state-dir".into()),
        };
        assert_eq!(StateDirs::with_service(&chosen, &hidden).service_hint("status"), None);
    }
}
