# Runs a command in a new control group, and removes that group when the command has ended.
# It needs its own mounts, and its own view of the control groups, whose root is then the group of the test.
#
# The group is of version 2, which Linux also offers next to version 1. Its parent passes on no controllers, so the node
# finds the same conditions on every machine, and stays within the limits of the test.
set -eu
mount -t cgroup2 none /sys/fs/cgroup
parent=$(mktemp -d /sys/fs/cgroup/dynflare-test-XXXXXX)
trap 'find "$parent" -depth -type d -delete' EXIT
mkdir "$parent/node"

# With its own process IDs, no process outlives the command.
sh -ec 'echo $$ > "$0/cgroup.procs"; exec "$@"' "$parent/node" \
    unshare --cgroup --ipc --uts --mount --pid --fork --kill-child --mount-proc "$@"
