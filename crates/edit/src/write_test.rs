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
use dynflare_provider::permissions::ZonePermissions;
use dynflare_report::words::join_some;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names that are written for the test. Providers limit the number of writes.
const MAX_WRITES: usize = 10;

/// Fails if the credentials of an account cannot write. `events` are the results of updating its records with them, or
/// the plan for that. Returns notes, such as what could not be tested.
pub(super) async fn run(
    account: &str,
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Result<Vec<String>, EditError> {
    let events = events.iter().filter(|event| event.account == account).collect_vec();
    let adapter = adapters.get(settings, account, None, &round_setup::network(settings));
    let zones = zone_permissions(adapter.as_ref()).await;
    let permissions: BTreeMap<_, _> =
        zones.iter().filter_map(|zone| Some((&zone.name, zone.can_write?))).collect();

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

    // The first update tests these names.
    for event in events.iter().filter(|event| matches!(event.outcome, RecordOutcome::Pending(..))) {
        if permission(event) == Some(false) {
            let fault =
                Fault::new(FaultClass::Denied, "the provider reports that they may only read its zone");
            return Err(read_only_error(
                &event.key.name,
                &fault.with_hint("allow them to edit DNS records"),
                settings,
            ));
        }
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

        match &result {
            Ok(true) => drop(untested.remove(name)),
            Err(fault) if fault.class == FaultClass::Denied => {
                return Err(read_only_error(name, fault, settings));
            }
            Err(fault) if fault.class.policy().is_temporary() || fault.class == FaultClass::Unconfirmed => {
                let head = format!("could not confirm that the new credentials can change {name}");
                return Err(EditError::of_fault(&head, fault, settings));
            }
            // The provider has no such write, or does not accept one that changes nothing.
            Ok(false) | Err(_) => {}
        }
    }

    let mut notes = inactive_zone_notes(&zones, &events);
    if !untested.is_empty() {
        let names = join_some(&untested.into_iter().collect_vec());
        notes.push(format!(
            "writing was not tested for {names}; the next change of the address shows whether it works"
        ));
    }
    Ok(notes)
}

fn read_only_error(name: &DomainName, fault: &Fault, settings: &Settings) -> EditError {
    EditError::of_fault(
        &format!("the new credentials can read {name}, but cannot change it"),
        fault,
        settings,
    )
}

/// What the provider says about each zone of the credentials.
async fn zone_permissions(adapter: Option<&Adapter>) -> Vec<ZonePermissions> {
    let Some(Adapter::Records(records)) = adapter else { return Vec::new() };
    let Some(request) = records.permissions() else { return Vec::new() };
    request.await.zones.unwrap_or_default()
}

/// A note for each zone of these records in which writes succeed without an effect.
fn inactive_zone_notes(zones: &[ZonePermissions], events: &[&RecordEvent]) -> Vec<String> {
    let by_name = zones.iter().into_group_map_by(|zone| &zone.name);
    let mut notes = Vec::new();
    for name in events.iter().filter_map(|event| event.zone.as_ref()).unique() {
        if by_name.get(name).is_some_and(|copies| copies.iter().all(|zone| zone.inactive_status.is_some())) {
            notes.push(format!(
                "the zone {name} is not active yet; enter the provider's name servers at your registrar"
            ));
        }
    }
    notes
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
