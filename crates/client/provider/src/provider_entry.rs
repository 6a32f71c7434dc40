//! Entries of a zone that give visitors further addresses, although they are no ordinary address
//! records. A new domain at Namecheap has a forwarding, for example, whose address the name servers
//! return next to the one that Dynflare writes. Dynflare never changes these entries, but its
//! reports name them.

use dynflare_core::record::RrSetKey;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// One such entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProviderEntry {
    /// What the provider's website calls it, such as "URL Redirect Record".
    pub term: &'static str,
    /// Its IP address, or else the URL or hostname that it leads to.
    pub value: String,
    /// What the user does to remove it, as a clause.
    pub removal: String,
}

/// The entries that the last read of each record has shown.
#[derive(Default)]
pub(crate) struct ProviderEntries(Mutex<BTreeMap<RrSetKey, Vec<ProviderEntry>>>);

impl ProviderEntries {
    pub(crate) fn note(&self, key: &RrSetKey, entries: Vec<ProviderEntry>) {
        if entries.is_empty() {
            self.0.lock().remove(key);
        } else {
            self.0.lock().insert(key.clone(), entries);
        }
    }

    pub(crate) fn get(&self, key: &RrSetKey) -> Vec<ProviderEntry> {
        self.0.lock().get(key).cloned().unwrap_or_default()
    }
}
