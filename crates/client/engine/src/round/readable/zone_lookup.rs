//! Where to find the zones of records, and in which order they are updated. Accounts can have a
//! thousand zones, which is more than the API's request limits allow in one run.

use crate::event::RecordOutcome;
use crate::round::isolation::read_all;
use crate::round::{IndexedRecordEvents, ManagedRecord, RecordGroup, RoundContext};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::known_zones::{KnownZone, ZoneQuery};
use dynflare_core::name::DomainName;
use dynflare_provider::{Adapter, ProviderZone};
use std::collections::BTreeMap;
use tokio::sync::Semaphore;

/// How many zones of an account are updated at the same time. If the requests are used up, the
/// first zones are then finished, instead of all being read and none written.
const MAX_PARALLEL_ZONES: usize = 32;

/// After this number of searches without result, a round no longer searches for the correct zones
/// of records. Each one lists all zones of the account.
const MAX_FAILED_SEARCHES: usize = 3;

/// Where the identifier of a zone comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ZoneOrigin {
    /// From the configuration, or from the provider in this round.
    Current,
    /// From an earlier run, so that it may be outdated.
    Earlier,
}

/// A zone with the origin of its identifier.
pub(crate) type LocatedZone = (ProviderZone, ZoneOrigin);

/// The permits for each account.
pub(crate) fn zone_permits(accounts: &BTreeMap<String, Adapter>) -> BTreeMap<String, Semaphore> {
    accounts.keys().map(|key| (key.clone(), Semaphore::new(MAX_PARALLEL_ZONES))).collect()
}

fn query(record: &ManagedRecord) -> ZoneQuery {
    ZoneQuery::new(&record.account, record.zone.as_ref().unwrap_or(&record.template.key().name))
}

impl RoundContext {
    /// Tells the adapters how many zones they must look up by name.
    pub(crate) fn announce_zone_lookups(&self, groups: &[(RecordGroup, Vec<usize>)]) {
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

    /// Sorts groups of records by their oldest write. The others are more likely to be up to date,
    /// so they can wait.
    pub(crate) fn oldest_first<K>(&self, groups: BTreeMap<K, Vec<usize>>) -> Vec<(K, Vec<usize>)> {
        let state = self.state();
        let written =
            |index: &usize| state.last_written(&self.round.records[*index].account_rrset_key());
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_cached_key(|(_, indices)| indices.iter().map(written).min().flatten());
        groups
    }

    /// Looks up the zones of a group: once if the zone is configured, otherwise for each name.
    pub(crate) async fn locate(
        &self,
        group: &RecordGroup,
        indices: &[usize],
        origin: ZoneOrigin,
    ) -> Vec<(Vec<usize>, Result<LocatedZone, Fault>)> {
        let mut names: BTreeMap<Option<&DomainName>, Vec<usize>> = BTreeMap::new();
        for index in indices {
            let name = &self.round.records[*index].template.key().name;
            names.entry(group.zone.is_none().then_some(name)).or_default().push(*index);
        }
        let lookup =
            |indices: Vec<usize>| (indices.clone(), self.find_zone(group, indices[0], origin));
        read_all(names.into_values().map(lookup).collect()).await
    }

    /// Looks up the zone of a record, and notes it for later runs. A saved zone needs no request.
    async fn find_zone(
        &self,
        group: &RecordGroup,
        index: usize,
        origin: ZoneOrigin,
    ) -> Result<LocatedZone, Fault> {
        if origin == ZoneOrigin::Earlier
            && let Some(zone) = self.saved_zone(index)
        {
            return Ok((zone, ZoneOrigin::Earlier));
        }

        let managed = &self.round.records[index];
        let configured = group.zone.as_ref();
        let name = &managed.template.key().name;
        let zone = match self.adapter(&group.account) {
            Adapter::Records(records) => {
                let zone = records.find_zone(configured, name).await?;
                let known = KnownZone {
                    zone: zone.name.clone(),
                    id: zone.id.clone(),
                    found: self.round.now,
                };
                self.note(|state| state.zones.note(query(managed), known));
                zone
            }
            Adapter::RrSets(rrsets) => rrsets.find_zone(configured, name).await?,
            Adapter::Push(_) => unreachable!("invariant: push providers have no zones"),
        };
        Ok((zone, ZoneOrigin::Current))
    }

    /// The zone of a record, if an earlier run has found it.
    fn saved_zone(&self, index: usize) -> Option<ProviderZone> {
        let state = self.state();
        let KnownZone { zone, id, .. } =
            state.zones.find(&query(&self.round.records[index]), self.round.now)?;
        Some(ProviderZone { name: zone.clone(), id: id.clone() })
    }

    /// Explains failures of records whose configured zone does not exist, if their names are in
    /// another zone.
    pub(crate) async fn explain_wrong_zone(
        &self,
        group: &RecordGroup,
        events: &mut IndexedRecordEvents,
    ) {
        let failed = events.values_mut().filter_map(|event| match &mut event.outcome {
            RecordOutcome::Failed(fault, _)
                if fault.class == FaultClass::NoSuchZone && !event.was_held =>
            {
                Some((fault, &event.account, &event.key))
            }
            _ => None,
        });
        let failed: Vec<_> = failed.collect();
        let Some(configured) = &group.zone else { return };
        let Some((_, account, key)) = failed.first() else { return };

        let mut failed_searches = self.failed_zone_searches.lock().await;
        if *failed_searches == MAX_FAILED_SEARCHES {
            return;
        }
        let explained =
            self.adapter(&group.account).explain_wrong_zone(account, configured, key).await;
        let Some((zone, explanation)) = explained else {
            *failed_searches += 1;
            return;
        };
        drop(failed_searches);

        for (fault, _, _) in failed.into_iter().filter(|(_, _, key)| key.name.is_within(&zone)) {
            *fault = explanation.clone();
        }
    }
}
