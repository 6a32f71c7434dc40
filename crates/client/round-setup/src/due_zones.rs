//! Lists the zones in which a change of address may have left hostnames behind.
//!
//! The saved state decides when a zone is due, and `dynflare_report::left_behind` examines the
//! listings. A failure is not reported, because no update depends on it.

use crate::zone_listing::{UsedZone, ZoneListing, listing_adapter};
use crate::{RoundSetup, time_limit};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_core::saved_state::SavedState;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::sleep;

/// How long the listings of all zones may take together.
const TIME_LIMIT: Duration = Duration::from_secs(30);

/// How many zones are listed at the same time.
const PARALLEL_LISTINGS: usize = 4;

/// How many zones are listed after one round. The others follow after the next one, so that most
/// of Cloudflare's 1,200 requests in five minutes remain for updates.
const MAX_ZONES: usize = 100;

impl RoundSetup {
    /// Whether any of the accounts can list its zones.
    pub fn can_list_zones(&self) -> bool {
        self.accounts.values().any(|adapter| listing_adapter(adapter).is_some())
    }
}

/// The zones that should be listed now.
pub struct DueZones {
    zones: Vec<(ZoneQuery, UsedZone)>,
    previous_addresses: BTreeSet<IpAddr>,
    time_limit: Duration,
}

impl DueZones {
    /// `None` if no zone is due. `zone_names` has the zone of each record, if a round has found it.
    pub fn find<'a>(
        settings: &Settings,
        setup: &RoundSetup,
        zone_names: impl Iterator<Item = Option<&'a str>>,
        state: &SavedState,
        now: u64,
    ) -> Option<Self> {
        let watch = state.watch();
        if !watch.has_previous_addresses() {
            return None;
        }

        let located = zone_names.enumerate().filter_map(|(index, zone)| Some((index, zone?)));
        let one_for_each_zone =
            located.unique_by(|&(index, zone)| (&settings.records[index].account, zone));

        let mut zones = Vec::new();
        for (index, zone) in one_for_each_zone {
            let record = &settings.records[index];
            let Ok(zone) = DomainName::parse(zone) else { continue };
            let query = ZoneQuery::new(&record.account, &zone);
            if watch.is_due(&query, now)
                && let Some(adapter) = setup.adapter(&setup.records[index])
                && let Some(used) = UsedZone::new(&zone, record, adapter)
            {
                zones.push((query, used.with_saved_id(saved_id(record, &zone, state, now))));
            }
        }
        if zones.is_empty() {
            return None;
        }

        zones.sort_by_key(|(query, _)| watch.last_attempt(query));
        zones.truncate(MAX_ZONES);
        let previous_addresses = watch.previous_addresses();
        Some(Self { zones, previous_addresses, time_limit: time_limit(settings, TIME_LIMIT) })
    }

    /// Notes that the zones are listed now, so that they are not due again for an hour.
    pub fn note_attempt(&self, state: &mut SavedState, now: u64) {
        for (query, _) in &self.zones {
            state.watch_mut().note_attempt(query, now);
        }
    }

    /// The listings that succeed in time. They only have the hostnames with a previous address.
    pub async fn list(self) -> Vec<ZoneListing> {
        let mut requests = Vec::new();
        for (_, zone) in &self.zones {
            requests.push(self.list_one(zone));
        }

        let results = stream::iter(requests).buffer_unordered(PARALLEL_LISTINGS);
        let results: Vec<_> = results.take_until(sleep(self.time_limit)).collect().await;

        let mut listings = results.into_iter().flatten().collect_vec();
        listings
            .sort_by(|one, other| (&one.zone, &one.account).cmp(&(&other.zone, &other.account)));
        listings
    }

    async fn list_one(&self, zone: &UsedZone) -> Option<ZoneListing> {
        let has_previous_address = |record: &Record| {
            record.content.parse().is_ok_and(|address| self.previous_addresses.contains(&address))
        };

        let mut listing = zone.list().await.ok()?;
        listing.names.retain(|_, records| records.iter().any(has_previous_address));
        Some(listing)
    }
}

/// The identifier of a record's zone, if a round has saved it.
fn saved_id(
    record: &RecordSettings,
    zone: &DomainName,
    state: &SavedState,
    now: u64,
) -> Option<String> {
    let query = ZoneQuery::new(&record.account, record.zone.as_ref().unwrap_or(record.name()));
    let known = state.zones.find(&query, now).filter(|known| known.zone == *zone)?;
    Some(known.id.clone())
}
