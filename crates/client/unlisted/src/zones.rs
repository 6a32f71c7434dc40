//! The zones that are searched for unlisted hostnames: those of the configured records, and the
//! further ones of their accounts.

use crate::zone_search::{self, CheckedRecord, FurtherSearch};
use dynflare_config::following::{FollowEffect, FollowObstacle};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::{SavedState, UnlistedState};
use dynflare_engine::state::StateHandle;
use dynflare_round_setup::listable_zones::{ListableZone, listing_adapter};
use dynflare_round_setup::{RoundSetup, managed_record};
use itertools::Itertools as _;
use std::time::Duration;

/// How long further listings are started after one round.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(30);

/// How many zones are listed at the same time. That includes all further zones of an account, so
/// that none of them waits for one that hangs.
pub(crate) const PARALLEL_LISTINGS: usize = zone_search::MAX_ZONES;

/// How many zones in use are listed after one round. The others follow after the next one, so that
/// most of Cloudflare's 1,200 requests in five minutes remain for updates.
pub(crate) const MAX_USED_ZONES: usize = 100;

/// What this crate shares with the rounds.
#[derive(Clone, Copy)]
pub struct UnlistedContext<'a> {
    /// The settings, including the records of apps.
    pub settings: &'a Settings,
    /// The adapters.
    pub setup: &'a RoundSetup,
    /// The state, with the guard of these settings.
    pub state: &'a StateHandle,
}

/// The zone of each configured record. `None` if it is unknown, or if the record fails: a provider
/// that refuses all updates in a zone gets no further requests for it.
pub(crate) type RecordZones<'a> = [Option<&'a str>];

impl UnlistedContext<'_> {
    /// The effect of `update_unlisted`. Only this process knows whether it can write the state.
    pub fn effect(self, unlisted: &UnlistedState) -> FollowEffect {
        match FollowEffect::of(self.settings, unlisted) {
            FollowEffect::Active if !self.state.is_durable() => {
                FollowEffect::Blocked(FollowObstacle::NoSavedState)
            }
            effect => effect,
        }
    }

    /// The zones in use that can be listed, as far as they are due.
    pub(crate) fn used_zones(
        self,
        zones: &RecordZones<'_>,
        state: &SavedState,
        is_due: impl Fn(&ZoneQuery) -> bool,
        now: Timestamp,
    ) -> Vec<ListableZone> {
        let Self { settings, setup, .. } = self;
        let located = zones.iter().enumerate().filter_map(|(index, zone)| Some((index, (*zone)?)));
        let one_for_each_zone =
            located.unique_by(|&(index, zone)| (&settings.records[index].account, zone));

        let mut used = Vec::new();
        for (index, zone) in one_for_each_zone {
            let record = &settings.records[index];
            if let Ok(zone) = DomainName::parse(zone)
                && is_due(&ZoneQuery::new(&record.account, &zone))
                && let Some(adapter) = setup.adapter(&setup.records[index])
                && let Some(listable) = ListableZone::new(&zone, record, adapter)
            {
                used.push(listable.with_saved_id(saved_id(record, &zone, state, now)));
            }
        }
        used
    }

    /// The searches for further zones that are due.
    pub(crate) fn searches(
        self,
        zones: &RecordZones<'_>,
        is_due: impl Fn(&ZoneQuery) -> bool,
    ) -> Vec<FurtherSearch> {
        let Self { settings, setup, .. } = self;
        let records = settings.records.iter().zip(zones).map(|(record, zone)| CheckedRecord {
            account: &record.account,
            name: record.name(),
            is_working: zone.is_some(),
        });

        zone_search::searches(settings, &records.collect_vec(), |job, record| {
            let managed = managed_record(settings, record);
            let can_list = setup.adapter(&managed).and_then(listing_adapter).is_some();
            if can_list && is_due(job) { setup.further_adapter(settings, &managed) } else { None }
        })
    }
}

/// The identifier of a record's zone, if a round has saved it.
fn saved_id(
    record: &RecordSettings,
    zone: &DomainName,
    state: &SavedState,
    now: Timestamp,
) -> Option<String> {
    let query = ZoneQuery::new(&record.account, record.zone.as_ref().unwrap_or(record.name()));
    let known = state.zones.find(&query, now).filter(|known| known.zone == *zone)?;
    Some(known.id.clone())
}
