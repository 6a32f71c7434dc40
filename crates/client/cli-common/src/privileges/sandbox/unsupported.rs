//! The systems without Landlock.

use crate::privileges::sandbox::SandboxPolicy;

const REASON: &str = "it needs Linux";

#[expect(clippy::unnecessary_wraps, reason = "the same interface as on Linux")]
pub(super) fn obstacle() -> Option<&'static str> {
    Some(REASON)
}

pub(super) fn can_limit_sockets() -> bool {
    false
}

pub(super) fn enforce(_: &SandboxPolicy, _: bool) -> Result<(), String> {
    Err(REASON.to_owned())
}
