//! The only way to change the saved failures. It is private to this crate.

use dynflare_core::failure::health::Health;
use dynflare_core::saved_state::SavedState;

#[expect(clippy::disallowed_methods, reason = "this crate owns the failures")]
pub(crate) fn health(state: &mut SavedState) -> &mut Health {
    state.health_mut()
}
