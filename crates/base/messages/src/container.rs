//! The hints that differ in a container. Its user has no `sudo` and no service there, and changes
//! variables, mounts and user IDs instead.

mod engine;
mod host_commands;
mod platform;

pub use host_commands::{DaemonContainer, HostCommands};
pub use platform::ContainerPlatform;

use crate::container::engine::ContainerEngine;
use dynflare_core::address::Family;
use std::net::IpAddr;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::Ordering;

/// The variable that Dynflare's images set. Other signs of a container also appear where Dynflare
/// is installed as usual.
pub const CONTAINER_VARIABLE: &str = "DYNFLARE_IN_CONTAINER";

/// Its value in the app of Home Assistant, whose users have no Docker commands.
const HOME_ASSISTANT: &str = "home-assistant";

/// Stands for an ID that cannot be found.
const UNKNOWN_ID: &str = "CONTAINER";

/// Why a directory is in the place of a mounted file.
pub const MISSING_FILE: &str = "Docker has created this directory for a missing file; delete it on \
                                the host, and mount the folder of the file";

/// The container of this process, if it has one.
static CONTAINER: OnceLock<Option<ContainerUser>> = OnceLock::new();

/// How the user reaches it from the host, if that is Docker or Podman.
static HOST: OnceLock<HostCommands> = OnceLock::new();

/// The IDs with which a container runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{ids}")]
pub struct ContainerUser {
    ids: Ids,
    engine: ContainerEngine,
    /// What manages the container.
    pub platform: ContainerPlatform,
}

/// A user and a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{user}:{group}")]
struct Ids {
    user: u32,
    group: u32,
}

/// Finds out once for the whole process whether it runs in a container. `variable` returns the
/// value of an environment variable.
pub fn detect<'e>(variable: impl Fn(&str) -> Option<&'e str>) {
    CONTAINER.get_or_init(|| {
        let mark = mark(&variable)?;

        // The sandbox hides the mapping of the IDs and the mounts later.
        let ids = Ids::of_process()?;
        let is_podman = variable("container") == Some("podman");
        let engine = ContainerEngine::detect(ids, is_podman);

        let platform = match (mark, variable("KUBERNETES_SERVICE_HOST")) {
            (HOME_ASSISTANT, _) => ContainerPlatform::HomeAssistant,
            (_, Some(_)) => ContainerPlatform::Kubernetes,
            (_, None) => ContainerPlatform::Docker,
        };
        if platform == ContainerPlatform::Docker {
            HOST.get_or_init(|| describe_for_host(engine, is_podman));
        }
        Some(ContainerUser { ids, engine, platform })
    });
}

/// The value with which our image marks its containers. `None` outside of them.
pub fn mark<'e>(variable: impl Fn(&str) -> Option<&'e str>) -> Option<&'e str> {
    variable(CONTAINER_VARIABLE).filter(|value| *value != "false")
}

fn describe_for_host(engine: ContainerEngine, is_podman: bool) -> HostCommands {
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
    let folder = std::env::current_dir().ok().filter(|folder| folder.parent().is_some());

    HostCommands {
        program: if is_podman { "podman" } else { "docker" },
        id: short_id(&mounts).unwrap_or(UNKNOWN_ID).to_owned(),
        is_rootless: engine != ContainerEngine::Rootful,
        work_folder: folder.map(|folder| folder.display().to_string()),
        keeps_running: is_started_by_exec().into(),
        variables: OnceLock::new(),
    }
}

/// Whether this process has joined a running container. Like the container's first process, it then
/// has no parent inside (`pid_namespaces(7)`).
fn is_started_by_exec() -> bool {
    cfg_select! {
        unix => rustix::process::getppid().is_none() && !rustix::process::getpid().is_init(),
        _ => false,
    }
}

/// How the user runs commands on the host. `None` unless that is Docker's or Podman's.
pub fn host() -> Option<&'static HostCommands> {
    HOST.get()
}

/// Notes that this process runs until it is stopped, so that later hints can enter its container.
pub fn note_daemon() {
    if let Some(host) = host() {
        host.keeps_running.store(true, Ordering::Relaxed);
    }
}

/// Whether the container runs a daemon, which is then the only job with its state.
pub fn has_daemon() -> bool {
    is_home_assistant() || host().is_some_and(HostCommands::keeps_running)
}

/// Whether this is the app of Home Assistant. It passes the hostnames of its Configuration tab to
/// the daemon as arguments.
pub fn is_home_assistant() -> bool {
    current().is_some_and(|container| container.platform == ContainerPlatform::HomeAssistant)
}

/// Whether this container belongs to a pod of Kubernetes.
pub fn is_pod() -> bool {
    current().is_some_and(|container| container.platform == ContainerPlatform::Kubernetes)
}

/// How to give the container the addresses and ports of its host, if it may lack them.
pub fn host_network_hint() -> Option<&'static str> {
    current()?.platform.host_network_hint()
}

/// Whether an address of this container is probably in the default network of Docker or Podman, so
/// that it is not the host's. A LAN can use the same range, so this is only good for messages.
pub fn is_engine_address(address: IpAddr) -> bool {
    let IpAddr::V4(address) = address else { return false };
    host_network_hint().is_some()
        && matches!(address.octets(), [172, 16..=31, ..] | [10, 88 | 89, ..])
}

/// The container of this process.
pub fn current() -> Option<ContainerUser> {
    CONTAINER.get().copied().flatten()
}

/// What messages call the system on which this process runs.
pub fn machine() -> &'static str {
    if current().is_some() { "this container" } else { "this machine" }
}

/// How to begin without any settings, if the page has this port.
pub fn first_step(port: u16) -> String {
    format!(
        "set the environment variable DYNFLARE_PAGE_PASSWORD, and add your hostnames in the web UI \
         on port {port}; or set RECORDS and the credentials of your provider, such as \
         CLOUDFLARE_API_TOKEN"
    )
}

/// What to do about a missing address family, if the container is the likely reason.
pub fn family_hint(family: Family) -> Option<&'static str> {
    if family == Family::V6 { host_network_hint() } else { None }
}

/// The ID of this container. Docker and Podman mount its `/etc/hostname` from a directory with that
/// name.
fn short_id(mounts: &str) -> Option<&str> {
    let line = mounts.lines().find(|line| line.contains(" /etc/hostname "))?;
    let id = line
        .split('/')
        .find(|part| part.len() == 64 && part.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
    id.get(..12)
}

impl Ids {
    /// What a user namespace shows for IDs that it does not map (`user_namespaces(7)`).
    const UNMAPPED: Self = Self { user: 65534, group: 65534 };

    #[cfg(unix)]
    #[expect(clippy::unnecessary_wraps, reason = "other systems have no such IDs")]
    fn of_process() -> Option<Self> {
        Some(Self {
            user: rustix::process::geteuid().as_raw(),
            group: rustix::process::getegid().as_raw(),
        })
    }

    #[cfg(not(unix))]
    fn of_process() -> Option<Self> {
        None
    }

    /// The IDs of the owner of a path, or of its directory if the path is hidden or missing.
    fn of_owner(path: &Path) -> Option<(&Path, Self)> {
        #[cfg(unix)]
        return path.ancestors().find_map(|path| {
            use std::os::unix::fs::MetadataExt as _;
            path.metadata()
                .ok()
                .map(|metadata| (path, Self { user: metadata.uid(), group: metadata.gid() }))
        });
        #[cfg(not(unix))]
        return Self::of_process().map(|owner| (path, owner));
    }
}

impl ContainerUser {
    /// How to get access to a path after "permission denied". The command changes the mount that
    /// contains the path.
    pub fn access_hint(self, path: &Path, quoted_mount: &str) -> String {
        if self.platform == ContainerPlatform::Kubernetes {
            return format!("set `fsGroup: {}` in the pod's `securityContext`", self.ids.group);
        }

        let id = host().map_or(UNKNOWN_ID, |host| &host.id);
        let (program, image, ids) = match self.engine {
            ContainerEngine::RootlessPodman(ids) => ("podman", "docker.io/library/busybox", ids),
            ContainerEngine::Rootful | ContainerEngine::Rootless(_) => {
                ("docker", "busybox", self.ids)
            }
        };
        let command =
            format!("{program} run --rm --volumes-from {id} {image} chown -R {ids} {quoted_mount}");

        match Ids::of_owner(path) {
            Some((_, owner)) if self.engine.is_unmapped(owner) => {
                self.unmapped_owner_hint(path, "the mounted folder")
            }
            Some((path, owner)) if owner.user == self.ids.user => {
                format!("correct the permissions of {} on the host", path.display())
            }
            Some((path, owner)) if owner.user != 0 => format!(
                "the container runs as {self}, but {} belongs to {owner}; set `user: \"{owner}\"`, \
                 or run `{command}`",
                path.display()
            ),
            _ => format!(
                "the container runs as {self}, but {} belongs to {}; on the host, run `{command}`",
                path.display(),
                if self.engine == ContainerEngine::Rootful {
                    "root"
                } else {
                    "the container's root"
                }
            ),
        }
    }

    /// The same for a single file, whose mount can be read-only.
    pub fn file_hint(self, path: &Path) -> String {
        if self.platform == ContainerPlatform::Kubernetes {
            return self.secret_volume_hint();
        }

        let (hidden, owner) = Ids::of_owner(path).unwrap_or((path, self.ids));
        if self.engine.is_unmapped(owner) {
            return self.unmapped_owner_hint(hidden, "it");
        }
        if self.ids.user == 0 && owner.user != 0 {
            return format!(
                "root has no special rights in this container; use the owner of {}, which is \
                 {owner}",
                hidden.display()
            );
        }

        format!(
            "the container runs as {self}, but {} belongs to {owner}; on the host, run {} for it",
            hidden.display(),
            self.chown_commands("chown -R", owner)
        )
    }

    /// How to hide a mounted file from other users.
    pub fn protect_hint(self, path: &Path) -> String {
        if self.platform == ContainerPlatform::Kubernetes {
            return self.secret_volume_hint();
        }

        let owner = Ids::of_owner(path).map_or(self.ids, |(_, owner)| owner);
        let chown = self.chown_commands("chown", owner);
        let chmod = self.engine.host_command("chmod 600");
        format!("run {chown} and {chmod} for this file on the host")
    }

    /// How to make a file readable only by the pod.
    fn secret_volume_hint(self) -> String {
        format!(
            "mount the file from a Secret with `defaultMode: 0440`, and set `fsGroup: {}` in the \
             pod's `securityContext`",
            self.ids.group
        )
    }

    /// The hint for a path whose owner has no ID in the container. No `user:` can select it, and no
    /// other container can change it.
    fn unmapped_owner_hint(self, path: &Path, on_host: &str) -> String {
        format!(
            "the container runs as {self}, but {} belongs to a user of the host that it does not \
             know; on the host, run {} for {on_host}",
            path.display(),
            self.chown_commands("chown -R", Ids::UNMAPPED)
        )
    }

    /// The commands on the host that give a file of `owner` to this user, in backquotes.
    fn chown_commands(self, chown: &str, owner: Ids) -> String {
        let ids = match self.engine {
            ContainerEngine::Rootful => self.ids,
            ContainerEngine::RootlessPodman(ids) | ContainerEngine::Rootless(ids) => ids,
        };
        let command = self.engine.host_command(&format!("{chown} {ids}"));

        // `podman unshare` has no rights over the files of other users.
        if matches!(self.engine, ContainerEngine::RootlessPodman(_))
            && self.engine.is_unmapped(owner)
        {
            return format!("`{chown} $USER:` with `sudo`, and then {command}");
        }
        command
    }

    /// The note and its hint if `PUID` or `PGID`, which the images of other projects read, name
    /// other IDs.
    pub fn ignored_ids<'e>(
        self,
        variable: impl Fn(&str) -> Option<&'e str>,
    ) -> Option<(String, String)> {
        let id = |name, own: u32| {
            variable(name).map_or_else(|| own.to_string(), |id| id.trim().to_owned())
        };
        let wanted = format!("{}:{}", id("PUID", self.ids.user), id("PGID", self.ids.group));

        (wanted != self.to_string()).then(|| {
            let note = format!("PUID and PGID have no effect, so the container runs as {self}");
            let hint = if self.platform == ContainerPlatform::Kubernetes {
                "set `runAsUser` and `runAsGroup` in the pod's `securityContext`".to_owned()
            } else {
                format!(
                    "set `user: \"{wanted}\"` in the Compose file, or `--user {wanted}` for \
                     `docker run`"
                )
            };
            (note, hint)
        })
    }
}
