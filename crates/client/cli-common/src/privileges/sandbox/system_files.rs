//! The files of the system that a single run needs: libraries, certificates, time zones and all
//! that resolves names.
//!
//! A rule for a file ends when another program replaces the file, so most rules are for
//! directories.

use crate::privileges::sandbox::{PathAccess, PathRule};
use dynflare_config::Environment;
use dynflare_net::connection::tls;
use dynflare_net::system::resolv_conf::RESOLV_CONF;
use std::path::{Path, PathBuf};

/// What every run may read. The last four are those of NixOS, Guix and Entware.
const READABLE: [&str; 11] = [
    "/etc",
    "/usr",
    "/lib",
    "/lib64",
    "/proc/sys",
    // With a static glibc, as in the container image, the crate `getrandom` needs both.
    "/dev/random",
    "/dev/urandom",
    "/nix/store",
    "/gnu/store",
    "/opt/etc",
    "/opt/lib",
];

/// Files that are often links to other directories.
const LINKS: [&str; 4] = [RESOLV_CONF, "/etc/hosts", NSSWITCH_CONF, "/etc/localtime"];

/// The variables with paths that the C library reads when it resolves a name (hostname(7),
/// host.conf(5), ld.so(8)).
const VARIABLES: [&str; 3] = ["HOSTALIASES", "RESOLV_HOST_CONF", "LD_LIBRARY_PATH"];

const NSSWITCH_CONF: &str = "/etc/nsswitch.conf";

/// The name service modules that need nothing but [`READABLE`] and [`NAME_SERVICE_SOCKETS`]. `mdns`
/// has several variants.
const KNOWN_MODULES: [&str; 6] = ["dns", "files", "mdns", "myhostname", "mymachines", "resolve"];

const NAME_SERVICE_SOCKETS: [&str; 3] =
    ["/var/run/nscd", "/run/systemd/resolve", "/run/avahi-daemon"];

/// Where other modules, such as those of LDAP, NIS, Samba and libvirt, have their data and sockets.
const MODULE_DIRECTORIES: [&str; 5] = ["/run", "/var/run", "/var/lib", "/var/db", "/var/yp"];

/// The rules for the paths that exist, without links.
pub(super) fn rules(environment: &Environment) -> Vec<PathRule> {
    let mut rules: Vec<PathRule> = Vec::new();
    let mut allow = |access, path: &Path, purpose: &str| {
        let Ok(path) = path.canonicalize() else { return };
        if !rules.iter().any(|rule| rule.access == access && path.starts_with(&rule.path)) {
            rules.push(PathRule { access, path, purpose: purpose.to_owned() });
        }
    };
    let mut readable = Vec::from(READABLE.map(PathBuf::from));
    readable.extend(LINKS.into_iter().filter_map(|link| link_target(Path::new(link))));
    for path in tls::system_certificate_paths() {
        readable.extend(certificate_target(&path));
    }
    for path in readable {
        allow(PathAccess::Read, &path, "system");
    }
    for name in VARIABLES {
        for path in environment.get(name).into_iter().flat_map(|paths| paths.split(':')) {
            allow(PathAccess::Read, Path::new(path), &format!("${name}"));
        }
    }
    if let Some(module) =
        unknown_module(&std::fs::read_to_string(NSSWITCH_CONF).unwrap_or_default())
    {
        let purpose = format!("`{module}` in {NSSWITCH_CONF}");
        for path in MODULE_DIRECTORIES.map(Path::new) {
            allow(PathAccess::Read, path, &purpose);
            allow(PathAccess::Connect, path, &purpose);
        }
    }
    for path in NAME_SERVICE_SOCKETS.map(Path::new) {
        allow(PathAccess::Connect, path, "name lookups");
    }
    rules
}

/// The directory of a link's target, such as `/run/systemd/resolve`, because the target is replaced
/// when the network changes. Only the target itself if it is in a shared directory, such as `/run`,
/// `/tmp` or a home directory.
fn link_target(link: &Path) -> Option<PathBuf> {
    let target = link.canonicalize().ok()?;
    let is_dedicated = |directory: &&Path| {
        directory.parent() == Some(Path::new("/run")) || directory.starts_with("/run/systemd")
    };
    Some(target.parent().filter(is_dedicated).unwrap_or(&target).to_owned())
}

/// A certificate file, or its whole directory if that belongs to the package `ca-certificates`,
/// which replaces its files in an update. Other directories can also contain private keys.
fn certificate_target(path: &Path) -> Option<PathBuf> {
    let target = path.canonicalize().ok()?;
    let directory = target.parent().filter(|directory| directory.ends_with("ca-certificates"));
    Some(directory.unwrap_or(&target).to_owned())
}

/// The first module for host names that is not in [`KNOWN_MODULES`] (nsswitch.conf(5)).
fn unknown_module(text: &str) -> Option<&str> {
    let lines =
        text.lines().filter_map(|line| line.split('#').next()?.trim_start().strip_prefix("hosts"));
    // Actions are in brackets: `[NOTFOUND=return]`.
    let parts = lines.flat_map(|line| line.split('[').filter_map(|part| part.rsplit(']').next()));
    let mut modules =
        parts.flat_map(|part| part.split([':', ' ', '\t'])).filter(|module| !module.is_empty());
    modules.find(|module| !KNOWN_MODULES.iter().any(|known| module.starts_with(known)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_an_unknown_module_for_host_names() {
        let usual = "passwd: sss\n\
                     #hosts: ldap\n\
                     hosts:\tfiles mdns4_minimal [NOTFOUND=return] resolve [ !UNAVAIL=return ] dns \
                     # nis\n";
        assert_eq!(unknown_module(usual), None);
        assert_eq!(
            unknown_module("hosts: mymachines resolve [!UNAVAIL=return] files myhostname dns"),
            None
        );
        assert_eq!(unknown_module(""), None);
        assert_eq!(unknown_module(" hosts:files [SUCCESS=return]libvirt dns"), Some("libvirt"));
    }
}
