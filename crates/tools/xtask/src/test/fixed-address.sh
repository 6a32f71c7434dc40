#!/bin/sh
# Wraps the compiler, and links the program for a fixed address. The tests start it thousands of times, and moving the
# unoptimized program to a random address takes a fifth of a short run.
if [ "${CARGO_BIN_NAME:-}" = dynflare ] && [ "$(uname)" = Linux ]; then
	set -- "$@" -Crelocation-model=static
fi
exec "$@"
