//! Remembers the aliases that have made a read fail.
//!
//! For a configured record, such a fault is the result. The hostname of an app is left alone
//! instead, and the round can learn its target here without a further request.

use dynflare_core::record::RrSetKey;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// The target of each alias that the last read of a record has found in its place.
#[derive(Default)]
pub(crate) struct BlockingAliases(Mutex<BTreeMap<RrSetKey, String>>);

impl BlockingAliases {
    pub(crate) fn note(&self, key: &RrSetKey, target: Option<&str>) {
        match target {
            Some(target) => self.0.lock().insert(key.clone(), target.to_owned()),
            None => self.0.lock().remove(key),
        };
    }

    pub(crate) fn target(&self, key: &RrSetKey) -> Option<String> {
        self.0.lock().get(key).cloned()
    }
}
