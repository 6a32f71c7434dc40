# Packages an existing build; `cargo xtask package rpm` replaces the words in braces.
Name:           dynflare
Version:        {package_version}
Release:        1
Summary:        Dynamic DNS client that checks your IP address with several services
License:        MIT
URL:            https://github.com/dynflare/dynflare
Requires(post): systemd
Requires(preun): systemd

%define _build_id_links none
%global debug_package %{nil}
%global __os_install_post %{nil}

%description
Detects this machine's public IP address with several IP lookup services,
accepts it only if a majority agrees, and updates DNS records at Cloudflare
and many other providers. Runs from cron or as a service, and can also
provide dynamic DNS for other machines.

%install
cp -a "{tree}/." "%{buildroot}/"

%post
# The temporary user of an earlier version has the same name, and must not count as existing.
SYSTEMD_NSS_DYNAMIC_BYPASS=1 systemd-sysusers dynflare.conf
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    if [ "$1" -gt 1 ]; then
        dynflare service upgrade || echo 'the service was not upgraded; correct this, and run: dynflare service install' >&2
    fi
fi

%preun
if [ -d /run/systemd/system ] && [ "$1" -eq 0 ]; then
    # The service may have its own unit and its own copy of the binary, and then needs nothing from the package.
    if [ -e /etc/systemd/system/dynflare.service ] && systemctl show --property=ExecStart dynflare.service | grep -q path=/usr/local/; then
        exit 0
    fi
    /usr/bin/dynflare service uninstall > /dev/null
    systemctl disable --now dynflare.service dynflare.socket
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi

%files
{files}
