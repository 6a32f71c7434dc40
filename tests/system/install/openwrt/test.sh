#!/bin/sh
# Installs, uses and removes the package /package.ipk like opkg, in a system that only contains BusyBox. Prints what the
# test expects, and fails at the first unexpected result.

set -eu
mkdir -p /control /etc /run /tmp
touch /log /etc/group /etc/passwd
# In OpenWrt, this is a link to the memory.
mkdir -p /tmp/lib && ln -s tmp /var

files() { find /etc /lib/upgrade /usr /var/ -type f 2> /dev/null | sort; }
before=$(files)

tar -xzOf /package.ipk ./control.tar.gz | tar -xzC /control
/control/preinst install
sed "s/' $(uname -m) '/' other '/" /control/preinst > /other
if sh /other 2>&1; then exit 1; fi
tar -xzOf /package.ipk ./data.tar.gz | tar -xzC /
/control/postinst configure
[ -L /etc/rc.d/S95dynflare ]
echo 'installed, and waits for a name'
[ ! -e /run/service ]

cat > /etc/config/dynflare << 'END'
config dynflare 'main'
	list name 'home.example.org'
	list name '*.lab.example.org?ttl=300'
	list env 'CLOUDFLARE_API_TOKEN=b"c$HOME`id`'\''*\d'
	list env 'REMARK=a  b'
	option enabled '1'
END
/etc/init.d/dynflare restart
echo "command: $(tr '\n' '|' < /run/service/command)"
echo "environment: $(tr '\n' '|' < /run/service/env)"

# An update without opkg, as in the documentation, keeps the configuration.
tar -xzOf /package.ipk ./data.tar.gz | tar -xzC / ./usr
grep -q home.example.org /etc/config/dynflare

# Starts the program as procd does.
start() {
	set --
	while IFS= read -r line; do set -- "$@" "$line"; done < /run/service/env
	while IFS= read -r line; do set -- "$@" "$line"; done < /run/service/command
	env -i "$@" > /log 2>&1 &
	process=$!
	while ! grep -q "$expected" /log; do
		kill -0 "$process" || { cat /log; exit 1; }
		sleep 0.1
	done
	user=$(awk '/^Uid:/ { print $2 }' "/proc/$process/status")
	kill "$process"
	wait "$process" || true
}
expected='managing 2 hostnames' start
echo "the service has started as the user $user"

# A single value may be an option.
sed -i -e "/list name '\*/d" -e '/REMARK/d' -e 's/list/option/' /etc/config/dynflare
/etc/init.d/dynflare restart
echo "command: $(tr '\n' '|' < /run/service/command)"

# The names are in the configuration file, and the token is in the other one.
mkdir /etc/dynflare
printf 'version = 1\nrecords = ["a.example.org", "b.example.org", "c.example.org"]\n' > /etc/dynflare/dynflare.toml
chmod go= /etc/dynflare /etc/dynflare/dynflare.toml
sed -i '/name/d' /etc/config/dynflare
/etc/init.d/dynflare restart
expected='managing 3 hostnames' start
echo "the configuration file is used by the user $user"

sed -i "s/enabled '1'/enabled '0'/" /etc/config/dynflare
/etc/init.d/dynflare restart
[ ! -e /run/service ]
echo 'disabled'

/control/prerm remove
# opkg deletes the files of the package. The configuration belongs to the user.
tar -xzOf /package.ipk ./data.tar.gz | tar -tz | while read -r file; do [ -d "/$file" ] || rm "/$file"; done
rm -r /etc/dynflare
[ "$(files)" = "$before" ]
[ ! -e /var/lib/dynflare ]
[ ! -e /etc/rc.d/S95dynflare ]
echo 'removed'
