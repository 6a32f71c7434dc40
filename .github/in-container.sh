#!/bin/sh
# Runs a command as root in Debian 12, with the compiler that the project is tested with, in a copy of the repository.
# The runner's own Rust may be newer and have more lints, and its AppArmor would confine the servers of the tests.
#
# This changes the machine, so it is only for GitHub's runners. On your own machine, use tests/in-container.sh.
set -eu

# Debian does not have micromamba.
[ -d "$RUNNER_TEMP/conda" ] ||
    conda create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba

# AppArmor attaches profiles by path, also in a privileged container.
sudo aa-teardown || true
sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0

# The tests create networks, machines and containers, which needs all privileges and a /tmp that is no overlay.
# The tests with a Kubernetes node are not known to work here, so only a nightly job that may fail turns them on.
docker run --rm --privileged --init --env CI=true --env DYNFLARE_TEST_NODE=off --volume /tmp --volume /var/tmp \
    --volume "$PWD:/source:ro" --volume /dynflare --workdir /dynflare --volume "$RUNNER_TEMP/conda:/opt/conda:ro" \
    docker.io/library/rust:1.100-bookworm sh -ec '
        # With cgroup v2, a group that contains processes cannot pass controllers on to Docker and systemd.
        if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
            mkdir /sys/fs/cgroup/tests
            for process in $(cat /sys/fs/cgroup/cgroup.procs); do
                echo "$process" > /sys/fs/cgroup/tests/cgroup.procs 2> /dev/null || true
            done
        fi

        cp -R /source/. .
        ln -s /opt/conda/bin/micromamba /usr/local/bin/
        rustup component add clippy rustfmt
        exec "$@"' sh "$@"
