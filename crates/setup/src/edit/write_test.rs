//! Finds out whether new credentials can write. Updating records that are already correct only reads them.

use super::EditError;
use super::lookup::{self, FoundRecords};
use dynflare_config::open_adapters::OpenAdapters;
use dynflare_config::{Settings, round_setup};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::RecordAttributes;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_provider::Adapter;
use dynflare_report::words::join_some;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names that are written for the test. Providers limit the number of writes.
const MAX_WRITES: usize = 10;

/// Fails if the credentials of an account cannot write. `events` are the results of updating its records with them.
/// Returns a note about what could not be tested.
pub(super) async fn run(
    account: &str,
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Result<Option<String>, EditError> {
    let events = events.iter().filter(|event| event.account == account).collect_vec();
    let adapter = adapters.get(settings, account, None, &round_setup::network(settings));
    let permissions = zone_permissions(adapter.as_ref()).await;

    // A provider that reports permissions has one for the whole zone. Others can limit credentials to names.
    let is_written = |event: &&&RecordEvent| matches!(event.outcome, RecordOutcome::Changed(..));
    let written_zones: BTreeSet<_> =
        events.iter().filter(is_written).filter_map(|event| event.zone.as_ref()).collect();
    let permission = |event: &RecordEvent| {
        let zone = event.zone.as_ref()?;
        permissions.get(zone).map(|can_write| *can_write || written_zones.contains(zone))
    };
    let mut untested: BTreeSet<&DomainName> =
        events.iter().filter(|event| permission(event) != Some(true)).map(|event| &event.key.name).collect();
    for event in events.iter().filter(is_written) {
        untested.remove(&event.key.name);
    }

    let has_values = |event: &&RecordEvent| match &event.outcome {
        RecordOutcome::Unchanged(values) => !values.is_empty(),
        _ => false,
    };
    let candidates =
        events.iter().copied().filter(has_values).filter(|event| untested.contains(&event.key.name));
    let first_of_zones = candidates.clone().unique_by(|event| &event.zone);
    let sample = first_of_zones.chain(candidates).unique_by(|event| &event.key.name).take(MAX_WRITES);
    let sample: BTreeSet<_> = sample.map(RecordEvent::account_rrset_key).collect();

    let records = settings.records.iter().filter(|record| sample.contains(&record.account_rrset_key()));
    let places = lookup::places(records, settings, adapters);
    for (place, found) in places.iter().zip(lookup::records(&places).await) {
        let name = &place.key.key.name;
        let result = match found {
            Ok(Some(found)) => rewrite(&found).await,
            unreadable => unreadable.map(|_| false),
        };

        let error = |head: String, fault| Err(EditError::of_fault(&head, fault, settings));
        match &result {
            Ok(true) => drop(untested.remove(name)),
            Err(fault) if fault.class == FaultClass::Denied => {
                return error(format!("the new credentials can read {name}, but cannot change it"), fault);
            }
            Err(fault) if fault.class.policy().is_temporary() || fault.class == FaultClass::Unconfirmed => {
                return error(format!("could not confirm that the new credentials can change {name}"), fault);
            }
            // The provider has no such write, or does not accept one that changes nothing.
            Ok(false) | Err(_) => {}
        }
    }

    let untested = untested.into_iter().collect_vec();
    Ok((!untested.is_empty()).then(|| {
        format!(
            "writing was not tested for {}; the next change of the address shows whether it works",
            join_some(&untested)
        )
    }))
}

/// For each zone, whether the provider says that the credentials can write there.
async fn zone_permissions(adapter: Option<&Adapter>) -> BTreeMap<DomainName, bool> {
    let Some(Adapter::Records(records)) = adapter else { return BTreeMap::new() };
    let Some(request) = records.permissions() else { return BTreeMap::new() };
    let zones = request.await.zones.unwrap_or_default();
    zones.into_iter().filter_map(|zone| Some((zone.name, zone.can_write?))).collect()
}

/// Writes a record with the value that it has. Returns `false` if that is not possible.
async fn rewrite(found: &FoundRecords) -> Result<bool, Fault> {
    match (&found.adapter, found.records.first()) {
        (Adapter::Records(adapter), Some(record)) => {
            let content = Some(record.content.clone());
            let change = RecordChange::Update {
                record: record.clone(),
                content,
                attributes: RecordAttributes::default(),
            };
            adapter.apply(&found.zone, &[change]).await.into_iter().collect::<Result<(), _>>().map(|()| true)
        }
        (Adapter::RrSets(adapter), Some(_)) => adapter.rewrite(&found.zone, &found.rrset()).await,
        (Adapter::Push(_), _) | (_, None) => Ok(false),
    }
}
