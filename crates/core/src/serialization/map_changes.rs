//! Applies the changes between two versions of a map to a third one. Processes that have read the
//! same saved state combine their changes this way.

use alloc::collections::BTreeMap;

/// Copies the entries that were added or changed between `before` and `after`, and removes those
/// that were removed.
pub(crate) fn apply_changes<K: Clone + Ord, V: Clone + PartialEq>(
    map: &mut BTreeMap<K, V>,
    before: &BTreeMap<K, V>,
    after: &BTreeMap<K, V>,
) {
    for (key, value) in after {
        if before.get(key) != Some(value) {
            map.insert(key.clone(), value.clone());
        }
    }
    map.retain(|key, _| after.contains_key(key) || !before.contains_key(key));
}
