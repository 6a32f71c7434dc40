//! The zones that are searched for unlisted hostnames: those of the configured records, and the
//! further ones of their accounts.

use crate::further_zones::{self, SearchOutcome};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::Fault;
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state::StateHandle;
use dynflare_provider::Adapter;
use dynflare_round_setup::RoundSetup;
use dynflare_round_setup::zone_listing::{ListableZone, listing_adapter};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long further listings are started after one round.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(30);

/// How many zones are listed at the same time. That includes all further zones of an account, so
/// that none of them waits for one that hangs.
pub(crate) const PARALLEL_LISTINGS: usize = further_zones::MAX_ZONES;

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

/// All that is needed to find the further zones of an account.
pub(crate) struct FurtherSearch {
    /// The key in the saved state.
    pub(crate) job: ZoneQuery,
    adapter: Adapter,
    hostnames: BTreeSet<DomainName>,
}

impl FurtherSearch {
    pub(crate) async fn find_zones(&self) -> Result<Vec<ListableZone>, Fault> {
        match further_zones::search(&self.job.account, &self.adapter, &self.hostnames).await? {
            SearchOutcome::Zones(zones) => Ok(zones),
            SearchOutcome::TooManyZones => Ok(Vec::new()),
        }
    }
}

impl UnlistedContext<'_> {
    /// The zones in use that can be listed, as far as they are due.
    pub(crate) fn used_zones(
        self,
        zones: &RecordZones<'_>,
        state: &SavedState,
        is_due: impl Fn(&ZoneQuery) -> bool,
        now: u64,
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

    /// The searches that are due, for the accounts that work and publish the public address.
    pub(crate) fn searches(
        self,
        zones: &RecordZones<'_>,
        is_due: impl Fn(&ZoneQuery) -> bool,
    ) -> Vec<FurtherSearch> {
        let Self { settings, setup, .. } = self;
        let records = || settings.records.iter().zip(&setup.records).zip(zones);
        let working = records().filter(|(_, zone)| zone.is_some());
        let working: BTreeSet<_> = working.map(|((record, _), _)| &record.account).collect();

        let public = records().map(|(pair, _)| pair).filter(|(record, _)| is_public(record));
        let mut searches = Vec::new();
        for (record, managed) in public.unique_by(|(record, _)| &record.account) {
            let job = ZoneQuery::new(&record.account, record.name());
            if working.contains(&record.account)
                && setup.adapter(managed).and_then(listing_adapter).is_some()
                && is_due(&job)
                && further_zones::is_searchable(&record.account, settings)
                && let Some(adapter) = setup.further_adapter(settings, managed)
            {
                let own = settings.records.iter().filter(|other| other.account == record.account);
                let hostnames = own.map(|other| other.name().clone()).collect();
                searches.push(FurtherSearch { job, adapter, hostnames });
            }
        }
        searches
    }
}

/// Whether a record gets the public address of the default route.
pub(crate) fn is_public(record: &RecordSettings) -> bool {
    record.key().rtype.is_address()
        && !record.template.families().is_empty()
        && record.source.is_none()
        && record.uplink_selection.names().is_empty()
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
