//! The hints that differ in a container. Its user has no `sudo` and no service there, and changes
//! variables, mounts and user IDs instead.

use dynflare_core::address::Family;
use std::path::Path;
use std::sync::OnceLock;

/// The variable that Dynflare's images set. Other signs of a container also appear where Dynflare
/// is installed as usual.
pub const CONTAINER_VARIABLE: &str = "DYNFLARE_IN_CONTAINER";

/// How to create a configuration while the container cannot start.
pub const NEW_CONFIG: &str =
    "restore the configuration, or create a new one with `docker compose run --rm dynflare init`";

/// Why a directory is in the place of a mounted file.
pub const MISSING_FILE: &str = "Docker has created this directory for a missing file; delete it on \
                                the host, and mount the folder of the file";

/// The container of this process, if it has one.
static CONTAINER: OnceLock<Option<ContainerUser>> = OnceLock::new();

/// The IDs with which a container runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{user}:{group}")]
pub struct ContainerUser {
    user: u32,
    group: u32,
}

/// Finds out once for the whole process whether it runs in a container. `variable` returns the
/// value of an environment variable.
pub fn detect<'e>(variable: impl Fn(&str) -> Option<&'e str>) {
    CONTAINER.get_or_init(|| {
        variable(CONTAINER_VARIABLE)
            .filter(|value| *value != "false")
            .and(ContainerUser::of_process())
    });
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
        "set the variable DYNFLARE_PAGE_PASSWORD, and add your names in a browser at port {port}; \
         or set RECORDS and the credentials of your provider, such as CLOUDFLARE_API_TOKEN"
    )
}

/// What to do about a missing address family, if the container is the likely reason.
pub fn family_hint(family: Family) -> Option<&'static str> {
    (current().is_some() && family == Family::V6).then_some(
        "add `network_mode: host` to its Compose file, or start it with `--network host`",
    )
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

impl ContainerUser {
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

    /// How to get access to a path after "permission denied". The command changes the mount that
    /// contains the path.
    pub fn access_hint(self, path: &Path, quoted_mount: &str) -> String {
        let mounts = std::fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
        let id = short_id(&mounts).unwrap_or("CONTAINER");
        let command =
            format!("docker run --rm --volumes-from {id} busybox chown -R {self} {quoted_mount}");

        match Self::of_owner(path) {
            Some((path, owner)) if owner.user == self.user => {
                format!("correct the permissions of {} on the host", path.display())
            }
            Some((path, owner)) if owner.user != 0 => format!(
                "the container runs as {self}, but {} belongs to {owner}; set `user: \"{owner}\"`, \
                 or run `{command}`",
                path.display()
            ),
            _ => format!(
                "the container runs as {self}, but {} belongs to root; on the host, run \
                 `{command}`",
                path.display()
            ),
        }
    }

    /// The same for a single file, whose mount can be read-only.
    pub fn file_hint(self, path: &Path) -> String {
        let (hidden, owner) = Self::of_owner(path).unwrap_or((path, self));
        if self.user == 0 && owner.user != 0 {
            return format!(
                "root has no special rights in this container; use the owner of {}, which is \
                 {owner}",
                hidden.display()
            );
        }

        format!(
            "the container runs as {self}, but {} belongs to {owner}; on the host, run `chown -R \
             {self}` for it",
            hidden.display()
        )
    }

    /// The commands that hide a mounted file from other users, in backquotes.
    pub fn protect_commands(self) -> String {
        format!("`chown {self}` and `chmod 600` for this file on the host")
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
        let wanted = format!("{}:{}", id("PUID", self.user), id("PGID", self.group));

        (wanted != self.to_string()).then(|| {
            let note = format!("PUID and PGID have no effect, so the container runs as {self}");
            (
                note,
                format!(
                    "set `user: \"{wanted}\"` in the Compose file, or `--user {wanted}` for \
                     `docker run`"
                ),
            )
        })
    }
}
