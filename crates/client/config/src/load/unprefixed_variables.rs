//! Variables that have the name of a setting, but lack Dynflare's prefix.
//!
//! `RECORDS` needs no prefix, so a user may expect `UPDATE_UNLISTED=true` to work as well. Such a
//! variable has no effect, and gets a note. A common name such as `INTERVAL` may belong to another
//! program, so it only counts in Dynflare's own container.

use crate::accounts::all_credential_variables;
use crate::keys::general::KEYS;
use crate::keys::key;
use crate::keys::layers::Layers;
use crate::values::diagnostic::ConfigNotice;
use crate::values::environment::Environment;
use dynflare_messages::container::CONTAINER_VARIABLE;

/// The names of several words that other programs use, too.
const COMMON_NAMES: [&str; 2] = ["CA_FILE", "STATE_DIR"];

/// A note for each of these variables, unless the configuration refers to it with `env:`.
pub(super) fn notices(environment: &Environment, layers: &Layers) -> Vec<ConfigNotice> {
    let is_own_container = environment.get(CONTAINER_VARIABLE).is_some();

    let mut notices = Vec::new();
    for variable in variables_of_unset_settings(layers) {
        let name = &variable[key::PREFIX.len()..];
        let is_common = !name.contains('_') || COMMON_NAMES.contains(&name);
        let is_meant = environment.get(name).is_some() && (is_own_container || !is_common);

        if is_meant && !all_credential_variables(layers).iter().any(|used| used == name) {
            let message =
                format!("${name} is ignored, because it lacks the prefix {}", key::PREFIX);
            let note = ConfigNotice::new_note(message, None);
            let hint = format!("if it is meant for Dynflare, rename it to {variable}");
            notices.push(note.with_hint(hint).before_changes());
        }
    }
    notices
}

/// The variables of the settings that have no value from anywhere else.
fn variables_of_unset_settings(layers: &Layers) -> Vec<String> {
    let mut keys: Vec<&str> = KEYS.iter().map(|key| key.name).collect();
    keys.retain(|key| *key != "records" && layers.location(key).is_none());
    if keys.contains(&"page_password") {
        keys.push("page_password_file");
    }
    if layers.notification_urls.is_none() && layers.notify.is_empty() {
        keys.extend(["notify", "notify_file"]);
    }

    let mut variables: Vec<String> = keys.into_iter().map(key::variable).collect();
    if layers.discovery.is_none() {
        variables.extend(crate::discovery::variables());
    }
    variables
}
