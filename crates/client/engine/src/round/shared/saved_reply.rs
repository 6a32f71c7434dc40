//! The form in which the saved state keeps a provider's refusal.

use dynflare_core::Timestamp;
use dynflare_core::failure::suspension::Suspension;
use dynflare_core::fault::Fault;
use dynflare_core::saved_state::SettingsFingerprint;

/// The maximum length of a saved provider message, in characters.
const MAX_REPLY_LENGTH: usize = 200;

/// A reply from this time, with the fingerprint of the settings that it is about.
pub(crate) fn saved_reply(
    fault: &Fault,
    settings: SettingsFingerprint,
    since: Timestamp,
) -> Suspension {
    let SettingsFingerprint { salt, mark } = settings;
    let Fault { class, what, said, .. } = fault;

    let shorten =
        |reply: &str| reply.chars().filter(|c| !c.is_control()).take(MAX_REPLY_LENGTH).collect();
    let said = said.as_deref().map(shorten);
    Suspension { class: *class, what: what.clone(), said, since, until: None, salt, mark }
}
