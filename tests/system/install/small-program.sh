#!/bin/sh
# Builds the program without optional features and without shared libraries, for the tests of the image and of OpenWrt.
# The argument is the target folder, in which the program becomes tmp/small/debug/dynflare.
#
# It reuses what was compiled for the tests. For that, the dependencies must have the same features and flags: it selects
# the packages of the small build and a test, and only the last step gets the flag for static linking.
set -eu

# Cargo calls this script again for each run of the compiler.
if [ -n "${IS_COMPILER_WRAPPER:-}" ]; then
    if [ "${CARGO_BIN_NAME:-}" = dynflare ]; then
        # Without relocations and symbols, the tests start, copy and compress it faster.
        set -- "$@" -Ctarget-feature=+crt-static -Crelocation-model=static -Cstrip=symbols
    fi
    exec "$@"
fi

IS_COMPILER_WRAPPER=true RUSTC_WRAPPER=$(realpath "$0") CARGO_BUILD_BUILD_DIR=$1 exec "${CARGO:-cargo}" build \
    --workspace --exclude devtools --exclude dynflare-diagnose --exclude dynflare-edit --exclude dynflare-install \
    --exclude dynflare-server-commands --exclude dynflare-terminal-ui --exclude dynflare-web-forms \
    --no-default-features --bin dynflare --test skipped --target-dir "$1/tmp/small"
