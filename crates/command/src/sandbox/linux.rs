//! Enforces rules with Landlock (<https://docs.kernel.org/userspace-api/landlock.html>). An older kernel enforces the part
//! that it knows.

use super::{PathAccess, PathRule};
use dynflare_config::Environment;
use landlock::{
    ABI, Access, AccessFs, BitFlags, CompatLevel, Compatible, RestrictSelfAttr, Ruleset, RulesetAttr,
    RulesetCreatedAttr, RulesetError, Scope, make_bitflags, path_beneath_rules,
};

/// The version whose kinds of access are denied unless a rule allows them.
const VERSION: ABI = ABI::V9;

/// Why Landlock cannot be used.
pub(super) fn obstacle(environment: &Environment) -> Option<&'static str> {
    // In systemd 252, `SystemCallFilter=@system-service` kills a process that only asks for the version of Landlock.
    let has_filter =
        || std::fs::read_to_string("/proc/self/status").is_ok_and(|status| status.contains("\nSeccomp:\t2"));
    if environment.get("INVOCATION_ID").is_some() && has_filter() {
        return Some("systemd runs this process with a filter for system calls");
    }
    (!can_limit(AccessFs::ReadFile)).then_some("Landlock is not available; it needs Linux 5.13 or later")
}

pub(super) fn can_limit_sockets() -> bool {
    can_limit(AccessFs::ResolveUnix)
}

fn can_limit(access: AccessFs) -> bool {
    Ruleset::default().set_compatibility(CompatLevel::HardRequirement).handle_access(access).is_ok()
}

/// Denies everything else, and sets `no_new_privs`. Before Linux 7.0, this only applies to the calling thread and to those
/// that it starts later, so call it before the runtime starts.
pub(super) fn enforce(rules: &[PathRule]) -> Result<(), String> {
    let restrict = || -> Result<_, RulesetError> {
        let denied = Ruleset::default().handle_access(AccessFs::from_all(VERSION))?;
        let mut ruleset = denied.scope(Scope::from_all(VERSION))?.create()?;
        for rule in rules {
            for allowed in path_beneath_rules([&rule.path], rights(rule.access)) {
                // The kernel refuses rules for pipes, such as /dev/stdin, but does not restrict them either.
                (&mut ruleset).add_rule(allowed?).ok();
            }
        }
        ruleset.all_threads(true)?.restrict_self()
    };
    restrict().map(drop).map_err(|error| error.to_string())
}

fn rights(access: PathAccess) -> BitFlags<AccessFs> {
    match access {
        PathAccess::Read => make_bitflags!(AccessFs::{ReadFile | ReadDir}),
        PathAccess::Write => {
            make_bitflags!(AccessFs::{ReadFile | ReadDir | WriteFile | Truncate | MakeReg | RemoveFile})
        }
        PathAccess::Connect => AccessFs::ResolveUnix.into(),
    }
}
