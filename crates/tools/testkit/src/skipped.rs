//! Tests that cannot run on this machine. Each is reported at once, and `cargo test` ends with a
//! list of them.
//!
//! `cargo xtask test` sets these variables:
//!
//! | variable | effect |
//! |---|---|
//! | `TEST_LEVEL=complete` | a skipped test fails, as in CI |
//! | `TEST_ONLY_RUST=true` | a test fails if it asks for an installed program or for root |
//! | `TEST_RUN_ID` | several calls of `cargo test` share one list |

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::PathBuf;

/// What a machine can lack for a test, although everything is installed. For programs and files,
/// see [`crate::requirements`].
#[derive(Clone, Copy, Debug)]
pub enum MachineLimit {
    /// The test needs root with the right to create namespaces and mounts.
    NotPrivileged,
    /// The test needs all user IDs, which a user namespace lacks.
    FewUserIds,
    /// The test needs the address `::1`.
    NoIpv6Loopback,
    /// The test needs a machine without IPv6.
    HasIpv6,
    /// The test needs a kernel with Landlock.
    NoLandlock,
    /// The test needs network namespaces.
    NoNamespaces,
    /// The test needs a kernel that supports the preference of routers (RFC 4191).
    NoRouterPreference,
    /// The test needs a kernel that sends a datagram from the address in `IP_PKTINFO`.
    NoSourceAddress,
    /// The test needs a kernel that reports the peer of a Unix socket in `SO_PEERCRED`.
    NoPeerProcess,
    /// The test needs an x86-64 processor.
    NoWindowsBuild,
}

/// Reports that the running test is skipped.
pub fn skip(limit: MachineLimit) {
    note_skipped(match limit {
        MachineLimit::NotPrivileged => "the test needs root, and in a container `--privileged`",
        MachineLimit::FewUserIds => "this container has only some of the user IDs",
        MachineLimit::NoIpv6Loopback => "this machine does not have the address ::1",
        MachineLimit::HasIpv6 => "this machine has an IPv6 address",
        MachineLimit::NoLandlock => "the kernel has no Landlock",
        MachineLimit::NoNamespaces => "this machine does not allow network namespaces",
        MachineLimit::NoRouterPreference => "the kernel ignores the preference of routers",
        MachineLimit::NoSourceAddress => "the kernel ignores the source address of a datagram",
        MachineLimit::NoPeerProcess => "the kernel does not report the process behind a socket",
        MachineLimit::NoWindowsBuild => "the build for Windows needs x86-64",
    });
}

/// The same with any reason, for what is not installed or does not start.
pub(crate) fn note_skipped(reason: &str) {
    let may_skip = variable("TEST_LEVEL").is_none_or(|level| level != "complete");
    assert!(may_skip, "no test may be skipped in CI: {reason}");
    note_optional(reason);
}

/// Fails a test of plain `cargo test`, which must not depend on what is installed.
#[track_caller]
pub(crate) fn assert_system_test() {
    assert!(
        variable("TEST_ONLY_RUST").is_none_or(|value| value != "true"),
        "this test needs more than Rust, so move it to tests/system"
    );
}

#[expect(clippy::disallowed_methods, reason = "these variables are settings of the tests")]
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Reports that the running test is skipped, because it needs a file that is in no clone and no
/// package.
pub(crate) fn note_optional(reason: &str) {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    // A filtered run does not end with the list. Not `eprint!`, whose output the test harness
    // hides.
    let _ = std::io::stderr().write_all(format!("skipped {test}: {reason}\n").as_bytes());

    // One write per line, so that lines of several processes do not mix.
    let line = format!("{}\t{test}\n", reason.replace(['\t', '\n'], " "));
    if let Ok(mut file) = OpenOptions::new().create(true).append(true).open(list()) {
        let _ = file.write_all(line.as_bytes());
    }
}

/// Prints the tests that this run of `cargo test` has skipped so far, grouped by reason.
pub fn print_report() {
    let path = list();
    let text = fs::read_to_string(&path).unwrap_or_default();
    // The next call reports only what is skipped after this one.
    let _ = fs::remove_file(path);

    let mut summary = format!("\n{}", report(&text));
    if variable("TEST_RUN_ID").is_none() {
        summary.push_str("to run the system tests and the ignored tests, too: cargo xtask test\n");
    }
    // Not `print!`, whose output the test harness hides.
    let _ = std::io::stdout().write_all(summary.as_bytes());
}

/// The file that all test programs of one run share.
#[expect(clippy::disallowed_methods, reason = "the runner of the tests sets this variable")]
fn list() -> PathBuf {
    let run = variable("TEST_RUN_ID").unwrap_or_else(|| {
        // Process IDs repeat, above all in containers. Field 22 is the start time
        // (proc_pid_stat(5)).
        let cargo = std::os::unix::process::parent_id();
        let fields = fs::read_to_string(format!("/proc/{cargo}/stat")).unwrap_or_default();
        format!("{cargo}-{}", fields.split(' ').nth(21).unwrap_or_default())
    });

    let folder = std::env::var_os("TEST_RUN_FOLDER").map_or_else(std::env::temp_dir, PathBuf::from);
    folder.join(format!("dynflare-skipped-{run}"))
}

fn report(list: &str) -> String {
    let mut reasons: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (reason, test) in list.lines().filter_map(|line| line.split_once('\t')) {
        let tests = reasons.entry(reason).or_default();
        if !tests.contains(&test) {
            tests.push(test);
        }
    }
    let count = reasons.values().flatten().collect::<BTreeSet<_>>().len();
    if count == 0 {
        return "no test was skipped for lack of a program or permission\n".to_owned();
    }
    let mut text = format!("{count} tests were skipped:\n");
    for (reason, tests) in reasons {
        let _ = writeln!(text, "  {reason}\n    {}", tests.join(", "));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::report;

    #[test]
    fn groups_skipped_tests_by_reason_and_names_each_once() {
        let list = "needs root\tlab::a\nno dig\tdns::b\nneeds root\tlab::c\nneeds root\tlab::a\n";
        let expected = "3 tests were skipped:\n  \
                        needs root\n    lab::a, lab::c\n  no dig\n    dns::b\n";
        assert_eq!(report(list), expected);
    }

    #[test]
    fn says_so_if_no_test_was_skipped() {
        assert_eq!(report(""), "no test was skipped for lack of a program or permission\n");
    }
}
