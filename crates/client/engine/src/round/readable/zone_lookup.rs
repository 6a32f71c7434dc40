//! Finds the zones of records, with as few requests as possible. Accounts can have a thousand
//! zones, which is more than the API's request limits allow in one run.

use crate::event::RecordOutcome;
use crate::round::context::RoundContext;
use crate::round::isolation::read_all;
use crate::round::managed_record::ManagedRecord;
use crate::round::readable::zone::{ReadableAdapter, ReadableZone};
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::known_zones::KnownZone;
use dynflare_messages::step::HintStep;
use dynflare_provider::ProviderZone;
use std::collections::BTreeMap;

/// After this number of searches without result, a round no longer searches for the correct zones
/// of records. Each one lists all zones of the account.
const MAX_FAILED_SEARCHES: usize = 3;

/// Where the identifier of a zone comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ZoneOrigin {
    /// From the configuration, or from the provider in this round.
    Current,
    /// From an earlier run, so that it may be outdated.
    Earlier,
}

/// A zone with the origin of its identifier.
pub(super) type LocatedZone = (ProviderZone, ZoneOrigin);

/// What is known about the zone that is looked for.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ZoneFinder<'s> {
    pub(super) account: &'s str,
    pub(super) adapter_key: String,
    /// The name of the zone, or else that of a record in it.
    pub(super) name: &'s DomainName,
    is_zone_name: bool,
    id: Option<&'s str>,
}

impl<'s> ZoneFinder<'s> {
    pub(super) fn of(record: &'s ManagedRecord) -> Self {
        Self {
            account: &record.account,
            adapter_key: record.adapter_key(),
            name: record.zone.as_ref().unwrap_or(&record.template.key().name),
            is_zone_name: record.zone.is_some(),
            id: record.zone_id.as_deref(),
        }
    }

    pub(super) fn of_zone(account: &'s str, name: &'s DomainName) -> Self {
        Self { account, adapter_key: account.to_owned(), name, is_zone_name: true, id: None }
    }

    fn query(&self) -> ZoneQuery {
        ZoneQuery::new(self.account, self.name)
    }

    /// The zone, if an earlier run has found it.
    fn saved(&self, context: &RoundContext) -> Option<ProviderZone> {
        let state = context.state();
        let KnownZone { zone, id, .. } = state.zones.find(&self.query(), context.round.now)?;
        Some(ProviderZone { name: zone.clone(), id: id.clone() })
    }
}

impl<'a> ReadableZone<'a> {
    /// Finds a zone in which the round may have no record. `None` if its provider cannot be read.
    pub(super) async fn find(
        context: &'a RoundContext,
        search: &ZoneFinder<'_>,
    ) -> Option<Result<Self, Fault>> {
        let adapter = ReadableAdapter::of(context, &search.adapter_key)?;
        let found = find_zone(context, adapter, search, search.name, ZoneOrigin::Earlier).await;
        Some(found.map(|(identity, _)| Self::new(context, adapter, search.account, identity)))
    }
}

/// Looks up the zones of a group: once if the zone is configured, otherwise for each name.
pub(super) async fn locate<'a>(
    adapter: ReadableAdapter<'a>,
    records: &[RoundRecord<'a>],
    origin: ZoneOrigin,
) -> Vec<(Vec<RoundRecord<'a>>, Result<LocatedZone, Fault>)> {
    let mut searches: BTreeMap<ZoneFinder, Vec<RoundRecord>> = BTreeMap::new();
    for record in records {
        searches.entry(ZoneFinder::of(record.settings())).or_default().push(*record);
    }

    let mut lookups = Vec::new();
    for (search, records) in searches {
        let first = records[0];
        let lookup =
            async move { find_zone(first.context, adapter, &search, first.name(), origin).await };
        lookups.push((records, lookup));
    }
    read_all(lookups).await
}

/// Looks up the zone of a hostname, and notes it for later runs. A saved zone needs no request, and
/// neither does one whose identifier is configured.
async fn find_zone(
    context: &RoundContext,
    adapter: ReadableAdapter<'_>,
    search: &ZoneFinder<'_>,
    hostname: &DomainName,
    origin: ZoneOrigin,
) -> Result<LocatedZone, Fault> {
    if let Some(id) = search.id.filter(|_| search.is_zone_name) {
        let zone = ProviderZone { name: search.name.clone(), id: id.to_owned() };
        return Ok((zone, ZoneOrigin::Current));
    }
    if origin == ZoneOrigin::Earlier
        && let Some(zone) = search.saved(context)
    {
        return Ok((zone, ZoneOrigin::Earlier));
    }

    let configured = search.is_zone_name.then_some(search.name);
    let zone = match adapter {
        ReadableAdapter::Records(adapter) => {
            let zone = adapter.find_zone(configured, hostname).await?;
            let found = context.round.now;
            let known = KnownZone { zone: zone.name.clone(), id: zone.id.clone(), found };
            context.note(|state| state.zones.note(search.query(), known));
            zone
        }
        ReadableAdapter::RrSets(adapter) => adapter.find_zone(configured, hostname).await?,
    };
    Ok((zone, ZoneOrigin::Current))
}

/// The zone of a record, if an earlier run has found it.
pub(crate) fn saved_zone(record: RoundRecord) -> Option<ProviderZone> {
    ZoneFinder::of(record.settings()).saved(record.context)
}

/// Explains failures of records whose `configured` zone does not exist, if their names are in
/// another zone.
pub(crate) async fn explain_wrong_zone(configured: &DomainName, events: &mut RecordEvents<'_>) {
    let mut failed = Vec::new();
    for (&record, event) in events {
        if let RecordOutcome::Failed(fault, _) = &mut event.outcome
            && fault.class == FaultClass::NoSuchZone
            && !event.retry.was_held
            && record.zone.is_some()
        {
            failed.push((record, fault));
        }
    }
    let Some(&(first, _)) = failed.first() else { return };

    let mut failed_searches = first.context.failed_zone_searches.lock().await;
    if *failed_searches == MAX_FAILED_SEARCHES {
        return;
    }
    let explained = first.adapter().explain_wrong_zone(configured, first.key()).await;
    let Some((zone, explanation)) = explained else {
        *failed_searches += 1;
        return;
    };
    drop(failed_searches);

    let step = HintStep::write_zone(&first.account, &zone, first.key());
    let explanation = explanation.with_hint(step.current_words());

    for (_, fault) in failed.into_iter().filter(|(record, _)| record.name().is_within(&zone)) {
        *fault = explanation.clone();
    }
}
