//! Enforces rules with Landlock (<https://docs.kernel.org/userspace-api/landlock.html>). An older
//! kernel enforces the part that it knows.

use crate::privileges::sandbox::{PathAccess, SandboxPolicy, is_root};
use landlock::{
    ABI, Access, AccessFs, BitFlags, CompatLevel, Compatible, RestrictSelfAttr, Ruleset,
    RulesetAttr, RulesetCreatedAttr, RulesetError, Scope, make_bitflags, path_beneath_rules,
};
use rustix::thread::{CapabilitySet, CapabilitySets, capabilities, set_capabilities};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// The version whose kinds of access are denied unless a rule allows them.
const VERSION: ABI = ABI::V9;

/// Why Landlock cannot be used.
pub(super) fn obstacle() -> Option<&'static str> {
    // In systemd 252, `SystemCallFilter=@system-service` kills a process that only asks for the
    // version of Landlock. The filter of a container, which its first process also has, does not.
    if count_filters("self") > count_filters("1") {
        return Some("a service manager runs this process with a filter for system calls");
    }
    (!can_limit(AccessFs::ReadFile)).then_some(
        "Landlock is not available; it needs Linux 5.13 or later, and a kernel that has it turned \
         on",
    )
}

/// The number of filters for system calls, or zero if the process is hidden (`proc_pid_status(5)`).
fn count_filters(process: &str) -> u32 {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    status
        .lines()
        .find_map(|line| line.strip_prefix("Seccomp_filters:")?.trim().parse().ok())
        .unwrap_or(0)
}

pub(super) fn can_limit_sockets() -> bool {
    can_limit(AccessFs::ResolveUnix)
}

fn can_limit(access: AccessFs) -> bool {
    Ruleset::default().set_compatibility(CompatLevel::HardRequirement).handle_access(access).is_ok()
}

/// Denies everything else, and sets `no_new_privs`. Before Linux 7.0, this only applies to the
/// calling thread and to those that it starts later, so call it before the runtime starts.
pub(super) fn enforce(policy: &SandboxPolicy, is_for_all_threads: bool) -> Result<(), String> {
    let restrict = || -> Result<_, RulesetError> {
        let denied = Ruleset::default().handle_access(AccessFs::from_all(VERSION))?;
        let scopes =
            if policy.asks_daemon { Scope::Signal.into() } else { Scope::from_all(VERSION) };
        let mut ruleset = denied.scope(scopes)?.create()?;
        for rule in &policy.rules {
            for allowed in path_beneath_rules([&rule.path], rights(rule.access)) {
                // The kernel refuses rules for pipes, such as /dev/stdin, but does not restrict
                // them either.
                (&mut ruleset).add_rule(allowed?).ok();
            }
        }
        ruleset.all_threads(is_for_all_threads)?.restrict_self()
    };
    restrict().map_err(|error| error.to_string())?;
    dynflare_net::system::process_limits::note_confinement();

    if is_root() { drop_capabilities(policy).map_err(|error| error.to_string()) } else { Ok(()) }
}

/// Gives up the privileges of root that the policy does not need (capabilities(7)).
fn drop_capabilities(policy: &SandboxPolicy) -> rustix::io::Result<()> {
    let mut needed = CapabilitySet::NET_BIND_SERVICE;
    if policy.binds_sockets {
        needed |= CapabilitySet::NET_ADMIN | CapabilitySet::NET_RAW;
    }
    for rule in policy.rules.iter().filter(|rule| is_of_other_user(&rule.path)) {
        needed |= match rule.access {
            PathAccess::Read => CapabilitySet::DAC_READ_SEARCH,
            PathAccess::Connect => CapabilitySet::DAC_OVERRIDE,
            // New files get the owner of their directory.
            PathAccess::Write => {
                CapabilitySet::DAC_OVERRIDE | CapabilitySet::CHOWN | CapabilitySet::FOWNER
            }
        };
    }

    // Containers have the right to write, but not the smaller one to read.
    let current = capabilities(None)?.permitted;
    if !current.contains(CapabilitySet::DAC_READ_SEARCH)
        && needed.contains(CapabilitySet::DAC_READ_SEARCH)
    {
        needed |= CapabilitySet::DAC_OVERRIDE;
    }
    let kept = current & needed;
    set_capabilities(
        None,
        CapabilitySets { effective: kept, permitted: kept, inheritable: CapabilitySet::empty() },
    )
}

/// Whether another user than root owns the path, or a directory above it.
fn is_of_other_user(path: &Path) -> bool {
    let real = path.canonicalize().unwrap_or_default();
    let is_foreign = |path: &Path| path.metadata().is_ok_and(|metadata| metadata.uid() != 0);
    path.ancestors().chain(real.ancestors()).any(is_foreign)
}

fn rights(access: PathAccess) -> BitFlags<AccessFs> {
    match access {
        PathAccess::Read => make_bitflags!(AccessFs::{ReadFile | ReadDir}),
        PathAccess::Write => {
            make_bitflags!(AccessFs::{
                ReadFile | ReadDir | WriteFile | Truncate | MakeReg | MakeSock | RemoveFile
            })
        }
        PathAccess::Connect => AccessFs::ResolveUnix.into(),
    }
}
