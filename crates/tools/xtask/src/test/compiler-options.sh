#!/bin/bash
# Wraps the compiler, and adds options that a profile cannot set for a single package.
# Debian's sh would drop cargo's variables with a hyphen in their names.

# The tests start the program thousands of times, and moving it to a random address takes a fifth of a short run.
# They also copy it often, so it gets no symbols.
if [ "${CARGO_BIN_NAME:-}" = dynflare ] && [ "$(uname)" = Linux ]; then
	set -- "$@" -Crelocation-model=static -Cstrip=symbols
fi

# The simulations spend most of their time in the core, and each start of the program needs the parsers.
# A second optimization pass takes longer than they gain from it.
case ${CARGO_PKG_NAME:-} in
dynflare-core | clap_builder | http | serde_json | tokio | toml | toml_parser | winnow)
	set -- "$@" -Copt-level=1 -Clto=off
	;;
esac

exec "$@"
