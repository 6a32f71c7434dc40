#!/bin/bash
# Wraps the compiler, and links the program for a fixed address. The tests start it thousands of times, and moving the
# unoptimized program to a random address takes a fifth of a short run. They also copy it often, so it gets no symbols.
# Debian's sh would drop cargo's variables with a hyphen in their names.
if [ "${CARGO_BIN_NAME:-}" = dynflare ] && [ "$(uname)" = Linux ]; then
	set -- "$@" -Crelocation-model=static -Cstrip=symbols
fi
exec "$@"
