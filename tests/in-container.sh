#!/bin/sh
# Runs `cargo xtask test`, or the command in the arguments, on a copy of the repository in a container with Debian 12.
#
# The container gets no further rights, because they would reach the host's kernel: Docker and the simulated networks of
# the tests make it load modules, and Docker writes kernel settings and AppArmor profiles. Tests that need rights are skipped.
set -eu
cd "$(dirname "$0")/.."

[ $# -gt 0 ] || set -- cargo xtask test
engine=$(command -v docker || command -v podman) || {
    echo "error: this script needs Docker or Podman" >&2
    exit 1
}

# With SELinux, a confined container could only read the source after a change of the files' labels.
exec "$engine" run --rm --init --security-opt label=disable --env DYNFLARE_TEST_LONG \
    --volume "$PWD:/source:ro" --volume /dynflare --workdir /dynflare \
    docker.io/library/rust:1.95-bookworm bash -eo pipefail -c '
        tar --create --directory /source --anchored --exclude ./target . | tar --extract --no-same-owner
        rustup component add clippy rustfmt
        exec "$@"' bash "$@"
