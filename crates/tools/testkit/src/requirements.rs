//! Checks that this machine has the programs, files, rights and addresses that a test needs, and
//! skips the test otherwise.
//!
//! A test can only ask for what `cargo xtask install` installs. Anything else is a failure, even on
//! a machine that has it.

mod debian;

use crate::downloads;
use crate::skipped::{MachineLimit, assert_system_test, note_skipped, skip};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

pub use debian::{FILES, PROGRAMS};

/// Whether all of these are installed: programs by their name, or programs and files by their path.
/// Otherwise the test is reported as skipped.
#[track_caller]
pub fn installed(required: &[&str]) -> bool {
    let packages: Vec<&str> = required.iter().map(|name| required_package(name)).collect();
    assert_system_test();

    let missing = required.iter().zip(packages).find(|(name, _)| find(name).is_none());
    if let Some((name, package)) = missing {
        note_skipped(&format!("{name} is not installed (apt-get install {package})"));
    }
    missing.is_none()
}

/// Whether this process is root and may create namespaces and mounts, which an unprivileged
/// container forbids.
pub fn is_privileged() -> bool {
    static IS_PRIVILEGED: LazyLock<bool> = LazyLock::new(|| {
        let trial = ["--mount", "--net", "mount", "-n", "-t", "tmpfs", "none", "/dev"];
        rustix::process::geteuid().is_root()
            && Command::new("unshare").args(trial).output().is_ok_and(|ran| ran.status.success())
    });
    *IS_PRIVILEGED
}

/// The same, but otherwise the test is reported as skipped.
pub fn privileged() -> bool {
    assert_system_test();
    if !is_privileged() {
        skip(MachineLimit::NotPrivileged);
    }
    is_privileged()
}

/// Whether all user IDs exist. Otherwise the test is reported as skipped.
pub fn all_user_ids() -> bool {
    let mapping = std::fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
    let has_all = mapping.split_whitespace().eq(["0", "0", "4294967295"]);
    if !has_all {
        skip(MachineLimit::FewUserIds);
    }
    has_all
}

/// The loopback addresses of this machine. Some containers lack `::1`.
pub fn loopback_addresses() -> Vec<IpAddr> {
    let mut addresses = vec![Ipv4Addr::LOCALHOST.into()];
    if UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).is_ok() {
        addresses.push(Ipv6Addr::LOCALHOST.into());
    }
    addresses
}

/// Whether this machine has the address `::1`. Otherwise the test is reported as skipped.
pub fn ipv6_loopback() -> bool {
    let exists = loopback_addresses().iter().any(IpAddr::is_ipv6);
    if !exists {
        skip(MachineLimit::NoIpv6Loopback);
    }
    exists
}

/// The directory of a package from Debian, npm, `PyPI` or conda-forge. If it is missing, the test
/// is reported as skipped.
pub fn downloaded(name: &str) -> Option<PathBuf> {
    downloads::folder(name).inspect_err(|reason| note_skipped(reason)).ok()
}

/// The Debian package with this path, or with a program of this name. `None` if it is not installed
/// for the tests.
pub fn package(name: &str) -> Option<&'static str> {
    // In Debian, `/bin` is a link to `/usr/bin`.
    let is_match =
        |path: &str| path.strip_prefix("/usr") == Some(name) || Path::new(path).ends_with(name);
    PROGRAMS.iter().chain(FILES).find(|(path, _)| is_match(path)).map(|(_, package)| *package)
}

/// The same, but an unknown name fails the test.
#[track_caller]
pub(crate) fn required_package(name: &str) -> &'static str {
    package(name)
        .unwrap_or_else(|| panic!("add {name} to crates/tools/testkit/src/requirements/debian.rs"))
}

/// The full path of a program or file. Also searches the directories for system daemons.
#[expect(clippy::disallowed_methods, reason = "`PATH` is not a setting of Dynflare")]
pub(crate) fn find(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let directories =
        std::env::split_paths(&path).chain(["/usr/sbin".into(), "/usr/local/sbin".into()]);
    directories.map(|directory| directory.join(name)).find(|file| file.is_file())
}

#[cfg(test)]
mod tests {
    use super::{installed, package};

    #[test]
    fn finds_the_package_by_name_or_path() {
        assert_eq!(package("busybox"), Some("busybox-static"));
        assert_eq!(package("/usr/sbin/named"), Some("bind9"));
        assert_eq!(package("/bin/sh"), Some("dash"));
        assert_eq!(package("box"), None);
        assert_eq!(package("/opt/busybox"), None);
    }

    #[test]
    #[should_panic(expected = "add cargo to crates/tools/testkit/src/requirements/debian.rs")]
    fn a_program_outside_of_the_list_fails_although_this_machine_has_it() {
        installed(&["sh", "cargo"]);
    }
}
