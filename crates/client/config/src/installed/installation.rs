//! How Dynflare is installed on this machine. Commands ask this type instead of looking at paths
//! and users themselves.

use crate::installed::default_paths::{SERVICE_CONFIG, SERVICE_STATE_DIR, is_service_running};
#[cfg(unix)]
use crate::installed::service_user::ServiceUser;
use dynflare_messages::container::{self, ContainerUser};
use parking_lot::Mutex;
use std::path::Path;

static CURRENT: Mutex<Option<Installation>> = Mutex::new(None);

/// What runs Dynflare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstallationKind {
    /// The service of this machine.
    Service,
    /// A container with these IDs. It has no service, whatever is mounted there.
    Container(ContainerUser),
    /// The user, by hand or from cron.
    User,
}

/// The installation, with its paths and its user.
#[derive(Clone, Copy, Debug)]
pub struct Installation {
    /// What runs Dynflare.
    pub kind: InstallationKind,
    /// The configuration for the whole machine, if it exists.
    pub system_config: Option<&'static Path>,
    /// The state directory for the whole machine, if it exists or the running service has lost it.
    pub system_state_dir: Option<&'static Path>,
    /// The user of the service. A package creates it before the service first starts.
    #[cfg(unix)]
    pub service_user: Option<ServiceUser>,
}

impl Installation {
    /// Looks at the machine. A command does that at its start, before the sandbox hides files, and
    /// after it has installed the service.
    pub fn detect() -> Self {
        let config = Path::new(SERVICE_CONFIG);
        let state_dir = Path::new(SERVICE_STATE_DIR);
        // For earlier versions, this is a link that only root can follow.
        let has_state = state_dir.symlink_metadata().is_ok() || is_service_running();

        let kind = match container::current() {
            Some(user) => InstallationKind::Container(user),
            None if config.exists() && has_state => InstallationKind::Service,
            None => InstallationKind::User,
        };
        *CURRENT.lock().insert(Self {
            kind,
            system_config: config.exists().then_some(config),
            system_state_dir: has_state.then_some(state_dir),
            #[cfg(unix)]
            service_user: ServiceUser::find(ServiceUser::NAME),
        })
    }

    /// What was found then.
    pub fn current() -> Self {
        let known = *CURRENT.lock();
        known.unwrap_or_else(Self::detect)
    }

    /// The IDs of the container, if Dynflare runs in one.
    pub fn container(self) -> Option<ContainerUser> {
        if let InstallationKind::Container(user) = self.kind { Some(user) } else { None }
    }

    /// What the user calls the daemon to which this process belongs or talks.
    pub fn daemon_name(self) -> &'static str {
        if self.reaches_service() { "the service" } else { "the daemon" }
    }

    /// How to restart that daemon.
    pub fn restart_hint(self) -> &'static str {
        if self.reaches_service() {
            "restart the service with `sudo dynflare service install`"
        } else if self.container().is_some() {
            "restart the container"
        } else {
            "restart the daemon"
        }
    }

    /// Other users than root and that of the service can only reach a daemon of their own.
    fn reaches_service(self) -> bool {
        #[cfg(unix)]
        let is_service_user =
            self.service_user.is_some_and(|user| user.id == rustix::process::geteuid().as_raw());
        #[cfg(windows)]
        let is_service_user = dynflare_net::system::windows::access::is_service_account();

        self.kind == InstallationKind::Service && (is_root() || is_service_user)
    }

    /// Whether the service uses this file, or will once it is installed.
    pub fn is_service_config(self, path: &Path) -> bool {
        self.container().is_none()
            && std::path::absolute(path).is_ok_and(|path| path == Path::new(SERVICE_CONFIG))
    }
}

/// Whether this process has root's rights, so that `sudo` would add nothing. On Windows, whether it
/// runs as administrator.
pub fn is_root() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root();
    #[cfg(windows)]
    dynflare_net::system::windows::service::is_administrator()
}
