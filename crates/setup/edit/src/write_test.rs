//! A new token may be allowed to read but not to write. If the records are already correct, an
//! update only reads them, so the user would learn of the mistake at the next change of address.
//!
//! This module finds out at once whether new credentials can write. It writes records again with
//! the values that they have, so it needs no review.

use crate::EditError;
use crate::entries::list_names;
use crate::lookup::{self, LookupResult, RecordPlace};
use dynflare_config::Settings;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{AccountRrSetKey, RecordAttributes};
use dynflare_engine::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_provider::Adapter;
use dynflare_provider::permissions::{CredentialPermissions, ZonePermissions};
use dynflare_report::credential_text::expiry_warning;
use dynflare_round_setup as round_setup;
use dynflare_round_setup::open_adapters::OpenAdapters;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names that are written for the test. Providers limit the number of writes.
const MAX_WRITES: usize = 10;

/// What the provider reports about the credentials of an account, if it can.
pub(super) async fn read_permissions(
    account: &str,
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Option<CredentialPermissions> {
    let adapter = adapters.get(settings, account, None, &round_setup::network(settings));
    lookup::permissions(adapter.as_ref()).await
}

/// Fails if the credentials of an account cannot write. `events` are the results of updating its
/// records with them, or the plan for that. Returns notes, such as what could not be tested.
pub(super) async fn run(
    account: &str,
    permissions: Option<CredentialPermissions>,
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Result<Vec<String>, EditError> {
    let events = events.iter().filter(|event| event.account == account).collect_vec();
    let expiry = permissions
        .as_ref()
        .and_then(|permissions| expiry_warning(permissions, dynflare_engine::now()));
    let zones = permissions.and_then(|permissions| permissions.zones.ok()).unwrap_or_default();
    let mut untested = untested_names(&events, &zones, settings)?;

    let sample = choose_sample(&events, &untested);
    let records =
        settings.records.iter().filter(|record| sample.contains(&record.account_rrset_key()));
    let places = lookup::places(records, settings, adapters);
    for (place, found) in places.iter().zip(lookup::records(&places).await) {
        let name = &place.key.key.name;
        if test_name(name, found, settings).await? {
            untested.remove(name);
        }
    }

    let used_zones = events.iter().filter_map(|event| event.zone.as_ref());
    let mut notes = inactive_zone_notes(&zones, used_zones);
    notes.extend(expiry.map(|warning| format!("{}; {}", warning.cause, warning.hint)));
    if !untested.is_empty() {
        let names = list_names(untested);
        notes.push(format!(
            "write access was not tested for {names}; the next change of your IP address will show \
             whether updates work"
        ));
    }
    Ok(notes)
}

/// The names that neither the permissions nor an update can confirm. Fails if an update is planned
/// in a read-only zone.
fn untested_names<'e>(
    events: &[&'e RecordEvent],
    zones: &[ZonePermissions],
    settings: &Settings,
) -> Result<BTreeSet<&'e DomainName>, EditError> {
    let permissions = write_permissions(zones, events);

    let mut without_permission = BTreeSet::new();
    let mut updated = BTreeSet::new();
    for event in events {
        let name = &event.key.name;
        let can_write = event.zone.as_ref().and_then(|zone| permissions.get(zone)).copied();
        if can_write != Some(true) {
            without_permission.insert(name);
        }

        match event.outcome {
            RecordOutcome::Pending(..) if can_write == Some(false) => {
                let cause =
                    "the provider reports that these credentials have read-only access to the zone";
                let fault = Fault::new(FaultClass::Denied, cause)
                    .with_hint("allow them to edit DNS records");
                return Err(read_only_error(name, &fault, settings));
            }
            // The provider has answered an update with `nochg`.
            RecordOutcome::Unchanged(_)
                if event.provider.is_write_only()
                    && event.knowledge_origin == KnowledgeOrigin::Provider =>
            {
                updated.insert(name);
            }
            // A pending name is tested by its first update.
            RecordOutcome::Changed(..) | RecordOutcome::Pending(..) => {
                updated.insert(name);
            }
            _ => {}
        }
    }
    Ok(&without_permission - &updated)
}

/// Whether each zone can be written, as far as the provider reports permissions. Such a provider
/// has one for the whole zone, so one successful write proves it. Other providers can limit
/// credentials to names.
fn write_permissions<'z>(
    zones: &'z [ZonePermissions],
    events: &[&RecordEvent],
) -> BTreeMap<&'z DomainName, bool> {
    let written = events.iter().filter(|event| event.outcome.is_changed());
    let written_zones: BTreeSet<_> = written.filter_map(|event| event.zone.as_ref()).collect();

    let mut permissions = BTreeMap::new();
    for zone in zones {
        if let Some(can_write) = zone.can_write {
            permissions.insert(&zone.name, can_write || written_zones.contains(&zone.name));
        }
    }
    permissions
}

/// The records to write for the test: at most one per name, and in as many zones as possible.
fn choose_sample(
    events: &[&RecordEvent],
    untested: &BTreeSet<&DomainName>,
) -> BTreeSet<AccountRrSetKey> {
    let candidates = events.iter().copied().filter(|event| {
        let has_values =
            matches!(&event.outcome, RecordOutcome::Unchanged(values) if !values.is_empty());
        has_values && untested.contains(&event.key.name)
    });

    let first_of_zones = candidates.clone().unique_by(|event| &event.zone);
    let sample =
        first_of_zones.chain(candidates).unique_by(|event| &event.key.name).take(MAX_WRITES);
    sample.map(RecordEvent::account_rrset_key).collect()
}

/// Returns `true` if a write to this name has succeeded, and `false` if it cannot be tested.
async fn test_name(
    name: &DomainName,
    found: LookupResult,
    settings: &Settings,
) -> Result<bool, EditError> {
    match &rewrite(found).await {
        Ok(is_written) => Ok(*is_written),
        Err(fault) if fault.class == FaultClass::Denied => {
            Err(read_only_error(name, fault, settings))
        }
        Err(fault)
            if fault.class.policy().is_temporary() || fault.class == FaultClass::Unconfirmed =>
        {
            let head = format!("could not confirm that the new credentials can change {name}");
            Err(EditError::of_fault(&head, fault, settings))
        }
        // The provider does not accept a write that changes nothing.
        Err(_) => Ok(false),
    }
}

fn read_only_error(name: &DomainName, fault: &Fault, settings: &Settings) -> EditError {
    EditError::of_fault(
        &format!("the new credentials can read {name}, but cannot change it"),
        fault,
        settings,
    )
}

/// A note for each of the `used` zones in which writes succeed without an effect.
pub(super) fn inactive_zone_notes<'z>(
    zones: &[ZonePermissions],
    used: impl Iterator<Item = &'z DomainName>,
) -> Vec<String> {
    let by_name = zones.iter().into_group_map_by(|zone| &zone.name);
    let mut notes = Vec::new();
    for name in used.unique() {
        if by_name
            .get(name)
            .is_some_and(|copies| copies.iter().all(|zone| zone.inactive_status.is_some()))
        {
            notes.push(format!(
                "the zone {name} is not active yet; enter the provider's name servers at your \
                 registrar"
            ));
        }
    }
    notes
}

/// Writes one record with the value that it has, and returns why that has failed.
pub(super) async fn find_fault(place: RecordPlace) -> Option<Fault> {
    rewrite(lookup::records(&[place]).await.remove(0)).await.err()
}

/// Writes a record with the value that it has. Returns `false` if that is not possible.
async fn rewrite(found: LookupResult) -> Result<bool, Fault> {
    let Some(found) = found? else { return Ok(false) };
    let Some(record) = found.records.first() else { return Ok(false) };

    match &found.adapter {
        Adapter::Records(adapter) => {
            let content = Some(record.content.clone());
            let change = RecordChange::Update {
                record: record.clone(),
                content,
                attributes: RecordAttributes::default(),
            };
            for result in adapter.apply(&found.zone, &[change]).await {
                result?;
            }
            Ok(true)
        }
        Adapter::RrSets(adapter) => adapter.rewrite(&found.zone, &found.rrset()).await,
        Adapter::Push(_) => Ok(false),
    }
}
