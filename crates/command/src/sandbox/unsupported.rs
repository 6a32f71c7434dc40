//! The systems without Landlock.

use super::PathRule;
use dynflare_config::Environment;

const REASON: &str = "it needs Linux";

#[expect(clippy::unnecessary_wraps, reason = "the same interface as on Linux")]
pub(super) fn obstacle(_: &Environment) -> Option<&'static str> {
    Some(REASON)
}

pub(super) fn can_limit_sockets() -> bool {
    false
}

pub(super) fn enforce(_: &[PathRule]) -> Result<(), String> {
    Err(REASON.to_owned())
}
