#!/bin/sh
# Runs `cargo xtask test`, or the command in the arguments, on a copy of the repository in a container with Debian 12.
#
# Many tests create networks, mounts, machines or containers. With Podman without root, the container gets the rights for
# that, because they end at its user namespace. Otherwise, they would reach the host: Docker, for example, writes kernel
# settings and AppArmor profiles. These tests are then skipped.
set -eu
cd "$(dirname "$0")/.."

[ $# -gt 0 ] || set -- cargo xtask test
set -- docker.io/library/rust:1.100-bookworm bash -eo pipefail -c '
    # With cgroup v2, a group that contains processes cannot pass controllers on to Docker and systemd.
    if [ -f /sys/fs/cgroup/cgroup.controllers ] && mkdir /sys/fs/cgroup/tests 2> /dev/null; then
        for process in $(cat /sys/fs/cgroup/cgroup.procs); do
            echo "$process" > /sys/fs/cgroup/tests/cgroup.procs 2> /dev/null || true
        done
    fi

    # `ip netns exec` replaces /sys, which a user namespace only allows while another mount shows all of it.
    mkdir /mnt/sys
    mount -t sysfs sysfs /mnt/sys 2> /dev/null || true

    tar --create --directory /source --anchored --exclude ./target . | tar --extract --no-same-owner
    rustup component add clippy rustfmt
    exec "$@"' bash "$@"

if [ "$(podman info --format '{{.Host.Security.Rootless}}' 2> /dev/null)" = true ]; then
    engine=podman
    # Containers in the container need folders that are no overlay.
    set -- --privileged --pids-limit -1 --volume /tmp --volume /var/tmp "$@"
elif engine=$(command -v docker || command -v podman); then
    echo "note: tests with networks, mounts, machines or containers are skipped; they need Podman without root" >&2
else
    echo "error: this script needs Podman or Docker" >&2
    exit 1
fi

# Debian does not have micromamba.
if micromamba=$(command -v micromamba); then
    set -- --volume "$micromamba:/usr/local/bin/micromamba:ro" "$@"
fi

# With SELinux, a confined container could only read the source after a change of the files' labels.
exec "$engine" run --rm --init --security-opt label=disable --env DYNFLARE_TEST_LONG \
    --volume "$PWD:/source:ro" --volume /dynflare --workdir /dynflare "$@"
