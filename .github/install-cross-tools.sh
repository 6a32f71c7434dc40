#!/bin/sh
# Installs the tools of `cargo xtask build` and `emulate` on a runner of GitHub.
set -eu
sudo apt-get update -qq
sudo apt-get install -y --no-install-recommends qemu-user
# Building the standard library is an unstable feature, so the version is the one with which it was tested.
rustup toolchain install 1.100.1 --profile minimal --component rust-src
rustup default 1.100.1
python3 -m venv "$RUNNER_TEMP/zig"
"$RUNNER_TEMP/zig/bin/pip" install cargo-zigbuild==0.24.1 ziglang==0.17.1
echo "$RUNNER_TEMP/zig/bin" >> "$GITHUB_PATH"
