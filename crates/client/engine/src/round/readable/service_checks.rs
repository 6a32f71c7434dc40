//! Reads the records that show whether the new name of a service already leads elsewhere, and
//! explains why the record of a service is not changed.

use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::reconcile::ZoneReconciler;
use dynflare_core::decision::RecordDecision;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::ObservedRecords;
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use std::collections::BTreeSet;

impl ZoneReconciler<'_> {
    /// Reads the covering records that these decisions need. `None` if they need none.
    pub(crate) async fn read_covering_records(
        &self,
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
        Some(self.read(all_keys.into_iter().collect()).await)
    }

    /// The names of the records in the configuration.
    pub(crate) fn configured_names(&self) -> BTreeSet<&DomainName> {
        let templates = self.context.round.records.iter().map(|managed| &managed.template);
        templates
            .filter(|template| !template.is_for_service())
            .map(|template| &template.key().name)
            .collect()
    }
}

/// The records with these names and types, in this order.
pub(crate) fn covering_records(
    listing: &ExistingRecords,
    keys: &[RrSetKey],
) -> Result<Vec<Record>, Fault> {
    let mut found = Vec::new();
    for key in keys {
        match listing.observed(key) {
            Some(Ok(ObservedRecords::Records(records))) => {
                found.extend(records.iter().filter(|record| record.key == *key).cloned());
            }
            Some(Ok(ObservedRecords::RrSet(set))) => {
                found.extend(set.values.iter().map(|content| Record {
                    id: String::new(),
                    key: key.clone(),
                    content: content.clone(),
                    attributes: RecordAttributes::default(),
                }));
            }
            Some(Err(fault)) if !is_unsupported(key, &fault) => return Err(fault),
            Some(Ok(ObservedRecords::Accepted { .. }) | Err(_)) | None => {}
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

/// The fault of a record whose service may have moved to another machine.
pub(crate) fn unconfirmed_service_fault() -> Fault {
    let what = "its service is not known to run, and the record was deleted or changed elsewhere";
    Fault::new(FaultClass::Unavailable, what)
        .with_hint("check that the platform in `[discovery]` answers and lists the service")
}

/// The fault of a new name that would hide this record of a wildcard.
pub(crate) fn hidden_wildcard_fault(Record { key, content, .. }: &Record) -> Fault {
    Fault::new(
        FaultClass::Invalid,
        format!("the name already leads to {content} through the wildcard {key}"),
    )
    .with_hint(
        "add the name to `exclude` in `[discovery]`, or to `records` if it should lead to this \
         machine",
    )
}
