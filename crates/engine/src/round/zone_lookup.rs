//! Where to find the zones of records, and in which order they are updated. Accounts can have a thousand zones, which
//! is more than the API's request limits allow in one run.

use super::zone::IndexedRecordEvents;
use super::{ManagedRecord, RecordGroup, RoundContext};
use crate::event::RecordOutcome;
use dynflare_core::fault::FaultClass;
use dynflare_core::known_zones::{KnownZone, ZoneQuery};
use dynflare_core::saved_state::SavedState;
use dynflare_provider::{Adapter, ProviderZone};
use std::collections::BTreeMap;
use tokio::sync::{Semaphore, SemaphorePermit};

/// How many zones of an account are updated at the same time. If the requests are used up, the first zones are then
/// finished, instead of all being read and none written.
const MAX_PARALLEL_ZONES: usize = 32;

/// After this number of searches without result, a round no longer searches for the correct zones of records. Each one
/// lists all zones of the account.
const MAX_FAILED_SEARCHES: usize = 3;

/// Where the identifier of a zone comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ZoneOrigin {
    /// From the configuration, or from the provider in this round.
    Current,
    /// From an earlier run, so that it may be outdated.
    Earlier,
}

/// The permits for each account.
pub(super) type ZonePermits = BTreeMap<String, Semaphore>;

pub(super) fn zone_permits(accounts: &BTreeMap<String, Adapter>) -> ZonePermits {
    accounts.keys().map(|key| (key.clone(), Semaphore::new(MAX_PARALLEL_ZONES))).collect()
}

/// When the first of these records was written last. The others are more likely to be up to date, so they can wait.
pub(super) fn oldest_write(records: &[ManagedRecord], indices: &[usize], state: &SavedState) -> Option<u64> {
    let written = |index: &usize| state.last_written(&records[*index].account_rrset_key());
    indices.iter().map(written).min().flatten()
}

fn query(record: &ManagedRecord) -> ZoneQuery {
    ZoneQuery::new(&record.account, record.zone.as_ref().unwrap_or(&record.template.key().name))
}

impl RoundContext {
    /// Tells the adapters how many zones they must look up by name.
    pub(super) fn announce_zone_lookups(&self, groups: &[(RecordGroup, Vec<usize>)]) {
        let mut lookups: BTreeMap<&str, usize> = BTreeMap::new();
        for (group, indices) in groups.iter().filter(|(group, _)| group.zone.is_some()) {
            if group.zone_id.is_none() && self.saved_zone(indices[0]).is_none() {
                *lookups.entry(&group.account).or_default() += 1;
            }
        }
        for (account, count) in lookups {
            if let Adapter::Records(records) = self.adapter(account) {
                records.expect_zone_lookups(count);
            }
        }
    }

    /// Waits until another zone of the account may be updated.
    pub(super) async fn zone_permit(&self, adapter: &str) -> Option<SemaphorePermit<'_>> {
        self.zone_permits.get(adapter)?.acquire().await.ok()
    }

    pub(super) fn oldest_write(&self, indices: &[usize]) -> Option<u64> {
        oldest_write(&self.round.records, indices, &self.state())
    }

    /// The zone of a record, if an earlier run has found it.
    pub(super) fn saved_zone(&self, index: usize) -> Option<ProviderZone> {
        let state = self.state();
        let KnownZone { zone, id, .. } =
            state.zones.find(&query(&self.round.records[index]), self.round.now)?;
        Some(ProviderZone { name: zone.clone(), id: id.clone() })
    }

    /// Explains failures of records whose configured zone does not exist, if their names are in another zone.
    pub(super) async fn explain_wrong_zone(&self, group: &RecordGroup, events: &mut IndexedRecordEvents) {
        let failed = events.iter_mut().filter_map(|(_, event)| match &mut event.outcome {
            RecordOutcome::Failed(fault, _) if fault.class == FaultClass::NoSuchZone => {
                Some((fault, &event.account, &event.key))
            }
            _ => None,
        });
        let failed: Vec<_> = failed.collect();
        let (Some(configured), Some((_, account, key))) = (&group.zone, failed.first()) else { return };
        let mut failed_searches = self.failed_zone_searches.lock().await;
        if *failed_searches == MAX_FAILED_SEARCHES {
            return;
        }
        let explained = self.adapter(&group.account).explain_wrong_zone(account, configured, key).await;
        let Some((zone, explanation)) = explained else {
            *failed_searches += 1;
            return;
        };
        drop(failed_searches);
        for (fault, _, _) in failed.into_iter().filter(|(_, _, key)| key.name.is_within(&zone)) {
            *fault = explanation.clone();
        }
    }

    /// Notes the zone of a record for later runs.
    pub(super) fn note_zone(&self, index: usize, zone: &ProviderZone) {
        if !self.round.mode.writes() {
            return;
        }
        let known = KnownZone { zone: zone.name.clone(), id: zone.id.clone(), found: self.round.now };
        self.state().zones.note(query(&self.round.records[index]), known);
    }
}
