//! The hostnames that the user has decided about. No search reports them as forgotten, and
//! `update_unlisted` never changes them.

use crate::discovery::DiscoverySettings;
use crate::records::record::RecordSettings;
use crate::settings::Settings;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use std::collections::BTreeSet;
use std::time::Duration;

/// The names that the user has decided about: Dynflare updates, pauses, keeps or excludes them.
pub struct ClaimedNames<'a> {
    configured: BTreeSet<&'a DomainName>,
    saved: BTreeSet<DomainName>,
    discovery: Option<&'a DiscoverySettings>,
}

impl<'a> ClaimedNames<'a> {
    /// These names, and those that are only in the state: they belong to another job, or have their
    /// own note. Without settings, only the state is used.
    pub fn new(settings: Option<&'a Settings>, state: &SavedState) -> Self {
        let unlisted = state.unlisted();
        // With `update_unlisted`, such a name should have followed.
        let has_not_followed = |value: &String| {
            unlisted.following().is_on()
                && value.parse().is_ok_and(|address| unlisted.replaced_at(address).is_some())
        };

        let mut claimed = Self::decided(settings, state);
        for (key, entry) in state.entries().filter(|(key, _)| key.key.rtype.is_address()) {
            let is_configured = claimed.configured.contains(&key.key.name);
            if !is_configured && !entry.published.iter().all(has_not_followed) {
                claimed.saved.insert(key.key.name.clone());
            }
        }
        claimed
    }

    /// The same without the names that are only in the state.
    pub fn decided(settings: Option<&'a Settings>, state: &SavedState) -> Self {
        let configured = settings.into_iter().flat_map(Settings::known_records);
        let configured = configured.map(RecordSettings::key).filter(|key| key.rtype.is_address());

        let kept = state.kept_records().filter(|(key, _)| key.key.rtype.is_address());
        let mut saved: BTreeSet<_> = kept.map(|(key, _)| key.key.name.clone()).collect();
        saved.extend(state.apps.requests(Duration::MAX).into_keys());

        Self {
            configured: configured.map(|key| &key.name).collect(),
            saved,
            discovery: settings.and_then(|settings| settings.discovery.as_ref()),
        }
    }

    /// Whether a hostname in a zone of this account is one of them.
    pub fn contains(&self, account: &str, name: &DomainName) -> bool {
        let is_excluded = self.discovery.is_some_and(|discovery| {
            discovery.is_excluded(name) || discovery.is_excluded_at(account, name)
        });
        is_excluded || self.configured.contains(name) || self.saved.contains(name)
    }
}
