#!/bin/sh
# Builds the program for Windows, and prints its path. The argument is the target folder, or `--fetch` to only download the
# crates. On a machine that cannot build it, this does nothing.
#
# It compiles the standard library from the source code that `cargo xtask install` downloads, so it needs no rustup. That
# only works with the compiler of the same version.
set -eu

sources=target/testkit/rust-src
[ -f $sources/complete ] && [ "$(uname -m)" = x86_64 ] && command -v x86_64-w64-mingw32-gcc > /dev/null || exit 0

version=$(sed 's/rust-src=\([0-9]*\.[0-9]*\).*/\1/' $sources/complete)
case $(rustc --version) in
"rustc $version."*) ;;
*) exit 0 ;;
esac

__CARGO_TESTS_ONLY_SRC_ROOT=$(realpath $sources/lib/rustlib/src/rust/library)
export __CARGO_TESTS_ONLY_SRC_ROOT RUSTC_BOOTSTRAP=1
options="--locked -Zbuild-std=std,panic_unwind --target x86_64-pc-windows-gnu"

if [ "$1" = --fetch ]; then
    exec "${CARGO:-cargo}" fetch $options
fi

# Without symbols, the program has less than half the size.
"${CARGO:-cargo}" rustc $options --bin dynflare --target-dir "$1/tmp/windows" -- -Cstrip=symbols
echo "$1/tmp/windows/x86_64-pc-windows-gnu/debug/dynflare.exe"
