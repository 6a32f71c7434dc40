#!/bin/sh
# Installs or upgrades Dynflare: downloads the binary for this machine, verifies its checksum, and saves it in
# /usr/local/bin, and its licence notices in /usr/local/share/doc. A running service is restarted with it.
#
# usage: sudo sh install.sh [URL]
# URL is the folder with the files of a release. The default is the latest release.

set -eu
directory=/usr/local/bin
licenses=/usr/local/share/doc/dynflare/copyright

fail() {
	printf 'error: %s\n  hint: %s\n' "$1" "$2" >&2
	exit 1
}

warn() { printf 'warning: %s\n' "$1" >&2; }

has() { command -v "$1" > /dev/null; }

# Prints the last part of the name of the download, or nothing if no download runs here.
platform() {
	# A Raspberry Pi 4 or 5 runs the 32-bit system on a 64-bit kernel, which is what `uname` describes. The Docker
	# and systemd of such a system can forbid the system calls of a 64-bit binary.
	case "$(uname -s) $(uname -m) $(getconf LONG_BIT 2> /dev/null)" in
		'Linux aarch64 32') echo armv7l-linux && return ;;
		'Linux x86_64 32') echo i686-linux && return ;;
	esac
	case "$(uname -s) $(uname -m)" in
		'Linux x86_64' | 'Linux aarch64' | 'Linux riscv64') echo "$(uname -m)-linux" ;;
		# The binary for ARMv7 needs floating-point registers, which some of these processors do not have.
		'Linux armv'[78]*) if grep -q vfpv3 /proc/cpuinfo; then echo armv7l-linux; else echo armv6l-linux; fi ;;
		'Linux armv6'*) echo armv6l-linux ;;
		'Linux i'?86) if grep -qw sse2 /proc/cpuinfo; then echo i686-linux; fi ;;
		'Darwin '*) echo macos ;;
		'FreeBSD amd64') echo x86_64-freebsd ;;
	esac
}

download() {
	if has curl; then curl -fsSL -o "$2" "$url/$1"; else wget -q -O "$2" "$url/$1"; fi ||
		fail "cannot download $url/$1; nothing was changed" 'check the URL and the connection'
}

checksum() {
	if has sha256sum; then sha256sum; else shasum -a 256; fi < "$1" | cut -d ' ' -f 1
}

download_verified() {
	grep -q "  $1\$" "$temporary/SHA256SUMS" || fail "$url/SHA256SUMS does not list $1" 'build Dynflare from source'
	download "$1" "$2"
	grep -qxF "$(checksum "$2")  $1" "$temporary/SHA256SUMS" ||
		fail "$url/$1 has a wrong checksum; nothing was changed" 'the download is damaged; try again'
}

# The shell reads a function completely before it runs it, so an interrupted download of this script has no effect.
main() {
	url=${1:-https://github.com/dynflare/dynflare/releases/latest/download}
	url=${url%/}
	case "$#:$url" in
		[01]:http://* | [01]:https://*) ;;
		*) fail 'expected at most one argument, the URL of a release' 'run: sudo sh install.sh [URL]' ;;
	esac
	name=dynflare-$(platform)
	[ "$name" != dynflare- ] || fail "there is no download for this machine ($(uname -s) $(uname -m))" 'build Dynflare from source'
	case $name in
		dynflare-x86_64-linux | dynflare-aarch64-linux | dynflare-armv7l-linux) ;;
		*) warn "$name is experimental: it has only passed a short check, and a release may lack it" ;;
	esac
	[ ! -e /etc/openwrt_release ] || fail 'this script is not for OpenWrt' "install the package (.ipk) from $url"
	[ ! -e /usr/bin/dynflare ] || fail '/usr/bin/dynflare exists, probably from a package' 'upgrade the package, or remove it first'
	has curl || has wget || fail 'found neither curl nor wget' 'install one of them'
	has sha256sum || has shasum || fail 'found neither sha256sum nor shasum' 'install one of them'

	umask 022
	# In the same directory, the binary can be replaced in one step. /tmp may not allow running programs.
	{ mkdir -p $directory && temporary=$(mktemp -d $directory/.dynflare.XXXXXX); } ||
		fail "cannot write to $directory" 'run this script as root, for example with sudo'
	trap 'rm -rf "$temporary"' EXIT
	trap 'exit 1' HUP INT TERM
	new=$temporary/dynflare
	download SHA256SUMS "$temporary/SHA256SUMS"
	download_verified "$name" "$new"
	download_verified LICENSES.txt "$temporary/LICENSES.txt"
	chmod 755 "$new"
	version=$("$new" --version) || fail "$name does not run on this machine; nothing was changed" 'build Dynflare from source'

	# The user has not stopped a service that has failed.
	if "$new" --json service status > /dev/null 2>&1 || systemctl --quiet is-failed dynflare.service 2> /dev/null; then
		# This copies the binary, and restores the previous one if the service does not start.
		# It also fails after a successful upgrade if a record cannot be updated, which the user has then read.
		"$new" service install || { cmp -s "$new" $directory/dynflare && "$new" --json service status > /dev/null; } ||
			fail "cannot upgrade the service to $version" 'see the messages above'
		echo "upgraded the service to $version"
	else
		[ -e $directory/dynflare ] || next='; to set it up, run: dynflare init'
		mv -f "$new" $directory/dynflare
		echo "installed $version in $directory${next-}"
	fi
	{ mkdir -p ${licenses%/*} && mv -f "$temporary/LICENSES.txt" $licenses; } ||
		warn "cannot save the licence notices; they are at $url/LICENSES.txt"
	if has systemctl && systemctl --quiet is-active dynflare-serve.service 2> /dev/null; then
		systemctl restart dynflare-serve.service || fail 'cannot restart the server' 'run: journalctl --unit dynflare-serve'
		echo 'restarted dynflare-serve.service'
	fi
}

# With `curl | sh`, standard input is this script.
main "$@" < /dev/null
