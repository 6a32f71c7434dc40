//! Describes a platform that does not answer. Its apps may request any names, so this is a failure.

use dynflare_config::{Installation, InstallationKind, PlatformSettings};
use dynflare_core::failure::problem::ProblemKey;
use dynflare_messages::shell::without_commands;
use dynflare_messages::step::{setting_name, uses_variables};
use dynflare_net::resource::Resource;
use dynflare_report::status::DaemonProblem;
use std::path::Path;

/// What Linux shows for a group outside the user namespace of this process.
const HIDDEN_GROUP: u32 = 65534;

/// The problem of a platform that has failed for this reason.
pub(crate) fn silent_platform(platform: &PlatformSettings, reason: &str) -> DaemonProblem {
    let (title, hint) = if let PlatformSettings::Nginx(folder) = platform {
        let title = "cannot read the sites of nginx, so their records are not deleted";
        (title.to_owned(), folder_hint(&folder.path).to_owned())
    } else {
        let id = platform.id();
        let name = id.split(' ').next().unwrap_or_default();
        let hint = match platform.resources().first() {
            Some(Resource::Socket(path)) => socket_hint(path),
            _ if uses_variables() => format!(
                "check that {name} is running, and that {} is correct",
                setting_name(&format!("discovery.{name}"))
            ),
            _ => format!(
                "check that {name} is running, and that its address in `[discovery]` is correct"
            ),
        };
        (format!("cannot ask {name} for its apps, so their records are not deleted"), hint)
    };
    let reason = without_commands(reason);
    let key = Some(ProblemKey::Discovery);
    DaemonProblem { is_failure: true, key, ..DaemonProblem::new(title, reason, Some(&hint)) }
}

fn folder_hint(folder: &Path) -> &'static str {
    let is_in_home = ["/home", "/root"].iter().any(|home| folder.starts_with(home));
    match Installation::current().kind {
        InstallationKind::Container(_) => {
            "correct the file, or check the mount and its permissions; absolute links, as in \
             Debian's /etc/nginx, only work if the folder is mounted at its original path"
        }
        InstallationKind::Service if is_in_home => {
            "the service cannot see home directories; move the folder, or run `sudo systemctl edit \
             dynflare`, and add `ProtectHome=read-only` below `[Service]`"
        }
        InstallationKind::Service | InstallationKind::User => {
            "correct the file, or check `nginx` in `[discovery]`, and that Dynflare's user may \
             read the path"
        }
    }
}

fn socket_hint(path: &Path) -> String {
    match refusing_group(path) {
        Some(HIDDEN_GROUP) => {
            "give Dynflare the socket's group; for the service, run `sudo systemctl edit \
             dynflare`, and add for example `SupplementaryGroups=docker` below `[Service]`"
                .to_owned()
        }
        Some(group) => format!(
            "add Dynflare's user to the group {group}, which the socket belongs to; for a \
             container, use `--group-add {group}`, or `group_add: [{group}]` in Compose"
        ),
        None => {
            "check that the socket exists and its server is running; if it is mounted, restart \
             this container"
                .to_owned()
        }
    }
}

/// The group of a socket that this process may not use.
#[cfg(unix)]
fn refusing_group(path: &Path) -> Option<u32> {
    use std::os::unix::fs::MetadataExt as _;
    let is_refused =
        rustix::fs::access(path, rustix::fs::Access::WRITE_OK) == Err(rustix::io::Errno::ACCESS);
    path.metadata().ok().filter(|_| is_refused).map(|metadata| metadata.gid())
}

/// This system has no such sockets.
#[cfg(not(unix))]
fn refusing_group(_: &Path) -> Option<u32> {
    None
}
