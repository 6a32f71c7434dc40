#!/bin/bash
# Wraps the compiler, so that `cargo build` lints the crates of the workspace instead of compiling them. `cargo clippy`
# cannot use the dependencies that were built for the tests, and would check all of them again.
set -eu

# Cargo runs build scripts, and first asks the compiler about itself.
case ${CARGO_CRATE_NAME:-} in
'' | build_script_*) exec clippy-driver "$@" -Dwarnings ;;
esac

# Only write metadata, and only read that of other crates.
lint=("${@/#--emit=*/--emit=dep-info,metadata}")
clippy-driver "${lint[@]/%.rlib/.rmeta}" -Dwarnings

# Cargo would repeat a step whose library or program is missing, so it gets an empty one.
while [ $# -gt 0 ]; do
	case $1 in
	--out-dir) folder=$2 ;;
	extra-filename=*) name=$CARGO_CRATE_NAME${1#*=} ;;
	esac
	shift
done
touch "$folder/lib$name.rlib" "$folder/$name"
