//! Reads the records that show whether the new name of a service already leads elsewhere.

use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::decision::RecordDecision;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::ObservedRecords;
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use std::collections::BTreeSet;

/// Reads the covering records that these decisions need. `None` if they need none.
pub(super) async fn read_covering_records(
    zone: &ReadableZone<'_>,
    decisions: &[Result<RecordDecision, Fault>],
) -> Option<ExistingRecords> {
    let mut all_keys = BTreeSet::new();
    for decision in decisions {
        if let Ok(RecordDecision::NeedsCoveringRecords(keys)) = decision {
            all_keys.extend(keys.iter().cloned());
        }
    }
    if all_keys.is_empty() {
        return None;
    }
    Some(zone.read(all_keys.into_iter().collect()).await)
}

/// The names that the configuration has at this account. A wildcard that Dynflare updates at
/// Cloudflare says nothing about the one with the same name at a local resolver.
pub(super) fn configured_names<'z>(zone: &ReadableZone<'z>) -> BTreeSet<&'z DomainName> {
    let records = zone.context.round.records.iter();
    let of_account = records.filter(|managed| managed.account == zone.account);
    let templates = of_account.map(|managed| &managed.template);
    templates
        .filter(|template| !template.is_for_service())
        .map(|template| &template.key().name)
        .collect()
}

/// The records with these names and types, in this order.
pub(super) fn covering_records(
    listing: &ExistingRecords,
    keys: &[RrSetKey],
) -> Result<Vec<Record>, Fault> {
    let mut found = Vec::new();
    for key in keys {
        match listing.observed(key) {
            Ok(ObservedRecords::Records(records)) => {
                found.extend(records.iter().filter(|record| record.key == *key).cloned());
            }
            Ok(ObservedRecords::RrSet(set)) => {
                found.extend(set.values.iter().map(|content| Record {
                    id: String::new(),
                    key: key.clone(),
                    content: content.clone(),
                    attributes: RecordAttributes::default(),
                }));
            }
            Err(fault) if !is_unsupported(key, &fault) => return Err(fault),
            Ok(ObservedRecords::Accepted { .. }) | Err(_) => {}
        }
    }
    Ok(found)
}

/// Whether a provider will never show these records: it has no wildcards or aliases, or the
/// credentials only cover some names. APIs and programs that users define fail in any way for a
/// type that they do not know.
fn is_unsupported(key: &RrSetKey, fault: &Fault) -> bool {
    !fault.class.policy().is_temporary()
        || (key.rtype == RecordType::Cname && fault.class == FaultClass::Unexpected)
}
