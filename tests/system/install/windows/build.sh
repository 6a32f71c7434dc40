#!/bin/sh
# Builds the program for Windows. On a machine that cannot build it, this does nothing.
#
#   build.sh TARGET_FOLDER           builds the program, and prints its path
#   build.sh TARGET_FOLDER --check   only checks that it compiles
#   build.sh --fetch                 only downloads the crates
#
# It needs no rustup, because it compiles the standard library, with the compiler that `cargo xtask install` downloads for that.
set -eu

# That compiler is older than the project's, so it calls these parts of the standard library unstable.
features=result_option_map_or_default

# Cargo calls this script again for each crate of the project.
if [ -n "${IS_COMPILER_WRAPPER:-}" ]; then
    exec "$@" "-Zcrate-attr=feature($features)" --allow=unused-features
fi

rust=$PWD/target/testkit/windows-rust
[ -f "$rust/complete" ] && [ "$(uname -m)" = x86_64 ] && command -v x86_64-w64-mingw32-gcc > /dev/null || exit 0

export RUSTC="$rust/bin/rustc" RUSTC_BOOTSTRAP=1
options="--locked -Zbuild-std=std,panic_unwind --target x86_64-pc-windows-gnu"

if [ "$1" = --fetch ]; then
    exec "$rust/bin/cargo" fetch $options
fi

export IS_COMPILER_WRAPPER=true RUSTC_WORKSPACE_WRAPPER="$(realpath "$0")"
options="$options --ignore-rust-version --bin dynflare"

if [ "${2:-}" = --check ]; then
    exec "$rust/bin/cargo" check $options --target-dir "$1/tmp/windows"
fi

# Without symbols, the program has less than half the size.
"$rust/bin/cargo" rustc $options --target-dir "$1/tmp/windows" -- -Cstrip=symbols
echo "$1/tmp/windows/x86_64-pc-windows-gnu/debug/dynflare.exe"
