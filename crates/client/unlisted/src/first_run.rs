//! A Kubernetes job without a volume starts each run without a state, and so does OpenWrt after a
//! restart. If such a run replaces an address, it cannot know whether that address was this
//! machine's, so no hostname follows, and none is reported later. A user who relies on
//! `update_unlisted` would not notice that, so this module names the hostnames at once.

use crate::address_facts::{addresses, desired_address};
use crate::zones::{MAX_USED_ZONES, PARALLEL_LISTINGS, RecordZones, TIME_LIMIT, UnlistedContext};
use dynflare_config::ClaimedNames;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::address::is_placeholder;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::PreviousNetworks;
use dynflare_engine::event::RecordEvent;
use dynflare_report::hostname_search::notes::{UnlistedNote, previous_address_note};
use dynflare_report::hostname_search::{self, SearchedAddresses};
use dynflare_round_setup::listable_zones::ListableZone;
use dynflare_round_setup::time_limit;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use tokio::time::sleep;

/// The changes that were made without knowing this machine's earlier address.
#[derive(Default)]
pub(crate) struct FirstChanges {
    zones: BTreeSet<ZoneQuery>,
    current: BTreeSet<IpAddr>,
    replaced: BTreeSet<IpAddr>,
}

impl FirstChanges {
    /// Adds the changes of a round. Call this before its addresses are saved.
    pub(crate) fn note(&mut self, context: UnlistedContext<'_>, events: &[&RecordEvent]) {
        let UnlistedContext { settings, state, .. } = context;
        if !settings.general.update_unlisted.value {
            return;
        }

        // A file that cannot be written may have an address, but the next run forgets this one.
        let mut known_families = BTreeSet::new();
        if state.is_usable() {
            let current = state.lock().unlisted().current_addresses();
            known_families.extend(current.into_iter().map(Family::of));
        }

        for event in events {
            let Some(address) = desired_address(event) else { continue };
            self.current.insert(address);
            if !event.outcome.is_changed() || known_families.contains(&Family::of(address)) {
                continue;
            }

            let (Some(zone), Some(existing)) = (&event.zone, &event.existing) else { continue };
            for old in addresses(&existing.values) {
                if old != address && !is_placeholder(old, &settings.general.allow.value) {
                    self.zones.insert(ZoneQuery::new(&event.account, zone));
                    self.replaced.insert(old);
                }
            }
        }
    }

    /// The zones of these changes. Usually, there are none.
    pub(crate) fn zones(
        &self,
        context: UnlistedContext<'_>,
        zones: &RecordZones<'_>,
        now: Timestamp,
    ) -> Vec<ListableZone> {
        if self.zones.is_empty() {
            return Vec::new();
        }

        let is_changed = |zone: &ZoneQuery| self.zones.contains(zone);
        let mut changed = context.used_zones(zones, &context.state.lock(), is_changed, now);
        changed.truncate(MAX_USED_ZONES);
        changed
    }

    /// Lists these zones, and returns the note about the hostnames that still have a replaced
    /// address. No update depends on the listings, so a failed one is not reported.
    pub(crate) async fn describe(
        &self,
        context: UnlistedContext<'_>,
        zones: &[ListableZone],
    ) -> Option<UnlistedNote> {
        let UnlistedContext { settings, state, .. } = context;
        if zones.is_empty() {
            return None;
        }

        let requests = zones.iter().map(ListableZone::list).collect_vec();
        let results = stream::iter(requests).buffered(PARALLEL_LISTINGS);
        let deadline = sleep(time_limit(settings, TIME_LIMIT));
        let results: Vec<_> = results.take_until(deadline).collect().await;
        let listings = results.into_iter().flatten().collect_vec();

        let claimed = ClaimedNames::new(Some(settings), &state.lock());
        let Self { current, replaced, .. } = self;
        let previous_networks = &PreviousNetworks::new();
        let searched = SearchedAddresses {
            current,
            previous: replaced,
            previous_networks,
            includes_marked: true,
        };
        let found = hostname_search::find(&listings, searched, &claimed, settings).collect_vec();

        let outdated = found.iter().filter(|one| !one.previous.is_empty()).collect_vec();
        (!outdated.is_empty()).then(|| previous_address_note(&outdated, settings))
    }
}
