//! The settings of containers that the import does not use, by their names in Compose files, in
//! Podman's units, and on the command lines of Docker and Podman.

use crate::finding::ImportRemark::{Lost, None, Uncertain};
use crate::ledger::{KnownSettings, simplified};
use crate::tree::{Node, NodeEntry};

/// The options of `docker run` and `podman run` that have no value.
pub(super) const FLAGS: &str = "-d -i -P -q -t --detach --env-host --init --interactive \
                                --no-healthcheck --no-hosts --oom-kill-disable --privileged \
                                --publish-all --quiet --read-only --read-only-tmpfs --replace --rm \
                                --sig-proxy --tty";

pub(super) const KNOWN: KnownSettings = &[
    (
        "command entrypoint exec",
        Lost,
        "arguments are not imported; if they select no hostnames or address sources, remove them",
    ),
    (
        "pod",
        Uncertain,
        "the container uses the network of its pod; if that has a VPN, Dynflare detects another \
         address",
    ),
    (
        "scale=false replicas=false",
        Uncertain,
        "the service is not started; remove its records if they are not needed",
    ),
    (
        // Names, life cycle, logs, resources, permissions, storage and local networks.
        "-d -h -i -l -m -p -P -q -t -u -w add-capability add-device add-host annotation* attach \
         auto-update blkio* build cap-add cap-drop cgroup* cidfile configs container-name cpu* \
         depends-on deploy detach develop device* dns* domainname drop-capability expose* \
         external-links extra-hosts gid-map gpus group* health* hostname init interactive ip ip6 \
         ipc isolation label* links log* mac-address mask mem* models mount name network-alias \
         networks no-healthcheck no-hosts no-new-privileges notify oom* pid* platform ports \
         post-start pre-stop privileged publish* pull* quiet read-only* replace restart rm \
         run-init runtime scale sdnotify seccomp* secret security* shm-size sig-proxy \
         start-with-pod stdin-open stop* storage-opt sysctl* timezone tmpfs tty tz uid-map ulimit* \
         unmask replicas user* uts version volumes* workdir working-dir",
        None,
        "",
    ),
];

/// Whether a setting turns on `no-new-privileges`.
pub(super) fn forbids_new_privileges(setting: &NodeEntry) -> bool {
    let wanted: &[&str] = match simplified(&setting.key).as_str() {
        "nonewprivileges" => &["true", "yes"],
        "securityopt" => &["no-new-privileges", "no-new-privileges:true", "no-new-privileges=true"],
        _ => return false,
    };
    let mut values = setting.node.items().iter().filter_map(Node::scalar);
    values.any(|value| wanted.contains(&value.as_str()))
}
