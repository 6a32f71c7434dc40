//! Collects the keys that the other modules declare.

use crate::discovery::DISCOVERY_KEYS;
use crate::keys::general::KEYS;
use crate::keys::key::key_names;
use crate::keys::key_index::KeyIndex;
use crate::records::options::OPTIONS;
use crate::records::uplinks::UPLINK_KEYS;
use crate::sources::source_settings::SOURCE_KEYS;
use crate::{accounts, serve};
use dynflare_notification_services::kinds::KINDS;
use dynflare_provider::registry::FieldVisibility;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The keys of all tables.
pub(crate) static KNOWN_KEYS: LazyLock<KeyIndex> = LazyLock::new(|| KeyIndex {
    settings: key_names(KEYS),
    accounts: accounts::usual_key_names(),
    sources: key_names(SOURCE_KEYS),
    uplinks: key_names(UPLINK_KEYS),
    record_options: OPTIONS.iter().map(|option| option.key).collect(),
    visibility: visibility(),
});

/// Whether the value of each key may be shown. A key that is secret in one table is hidden in all
/// of them.
fn visibility() -> BTreeMap<&'static str, FieldVisibility> {
    let mut keys = Vec::new();
    let others = ["on", "pointer", "record", "version"];
    for name in OPTIONS.iter().map(|option| option.key).chain(others) {
        keys.push((name, FieldVisibility::Plain));
    }
    for table in [KEYS, DISCOVERY_KEYS, SOURCE_KEYS, UPLINK_KEYS].iter().chain(serve::TABLES) {
        keys.extend(table.iter().map(|key| (key.name, key.visibility)));
    }
    keys.extend(accounts::all_keys().map(|key| (key.name, key.visibility)));
    for kind in KINDS {
        keys.extend(kind.fields.iter().map(|field| (field.key, field.kind.visibility())));
    }

    let mut by_name = BTreeMap::new();
    for (name, visibility) in keys {
        if by_name.get(name) != Some(&FieldVisibility::Secret) {
            by_name.insert(name, visibility);
        }
    }
    by_name
}
