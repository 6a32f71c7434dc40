//! Finds out whether the container's engine runs without root. Its IDs then differ from those on
//! the host, as `/proc/self/uid_map` and `gid_map` show (`user_namespaces(7)`).
//!
//! A mapping that only shifts all IDs counts as an engine with root. It usually belongs to a system
//! container, such as LXC, in which both the engine and the user's shell run.

use crate::container::Ids;

/// The number of further IDs that `useradd` gives to a user.
const SUBORDINATE_IDS: u32 = 65536;

/// What decides how a command on the host names the container's user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ContainerEngine {
    /// The IDs are the same on the host.
    Rootful,
    /// Podman without root. The user has these IDs in `podman unshare`.
    RootlessPodman(Ids),
    /// Another engine without root, such as Docker. The user has these IDs on the host.
    Rootless(Ids),
}

/// A line of a mapping.
#[derive(Clone, Copy)]
struct IdRange {
    inside: u32,
    outside: u32,
    count: u32,
}

impl ContainerEngine {
    /// The engine of this process, which has these IDs.
    pub(super) fn detect(ids: Ids, is_podman: bool) -> Self {
        Self::detect_rootless(ids, is_podman).unwrap_or(Self::Rootful)
    }

    fn detect_rootless(ids: Ids, is_podman: bool) -> Option<Self> {
        let users = read_mapping("/proc/self/uid_map");
        let groups = read_mapping("/proc/self/gid_map");
        let root = users.iter().find(|range| range.inside == 0)?;
        let outside =
            Ids { user: outside_id(&users, ids.user)?, group: outside_id(&groups, ids.group)? };

        // The container's root is the user who runs the engine.
        if root.count == 1 {
            return Some(if is_podman {
                Self::RootlessPodman(ids)
            } else {
                Self::Rootless(outside)
            });
        }

        // With `--userns`, as in `keep-id`, the outside is the namespace of `podman unshare`.
        let is_nested = is_podman && (1..=SUBORDINATE_IDS).contains(&root.outside);
        is_nested.then_some(Self::RootlessPodman(outside))
    }

    /// Whether the owner of a file is a user of the host who has no ID in the container.
    pub(super) fn is_unmapped(self, owner: Ids) -> bool {
        self != Self::Rootful && owner.user == Ids::UNMAPPED.user
    }

    /// A command on the host that changes files of the container, in backquotes. Messages in a
    /// container lose a leading `sudo`, so it follows the command.
    pub(super) fn host_command(self, command: &str) -> String {
        match self {
            Self::Rootful => format!("`{command}`"),
            Self::RootlessPodman(_) => format!("`podman unshare {command}`"),
            Self::Rootless(_) => format!("`{command}` with `sudo`"),
        }
    }
}

fn read_mapping(path: &str) -> Vec<IdRange> {
    let parse = |line: &str| {
        let mut numbers = line.split_whitespace().map_while(|word| word.parse().ok());
        Some(IdRange { inside: numbers.next()?, outside: numbers.next()?, count: numbers.next()? })
    };
    std::fs::read_to_string(path).unwrap_or_default().lines().filter_map(parse).collect()
}

fn outside_id(mapping: &[IdRange], id: u32) -> Option<u32> {
    mapping.iter().find_map(|range| {
        let offset = id.checked_sub(range.inside).filter(|offset| *offset < range.count)?;
        range.outside.checked_add(offset)
    })
}
