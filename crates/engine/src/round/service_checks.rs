//! The checks before the record of a service is changed. A service may have moved to another machine, and the user has
//! not reviewed its name, which may already lead elsewhere.

use super::existing_records::ExistingRecords;
use super::reconcile::{RecordTarget, ZoneReconciler};
use dynflare_core::decision::{self, UpdateDecision};
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::ObservedRecords;
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use std::collections::BTreeSet;

impl ZoneReconciler<'_> {
    /// Replaces the changes that a service must not cause by a fault.
    pub(super) async fn check_services(
        &self,
        listing: &ExistingRecords,
        decisions: Vec<(&RecordTarget, &mut Result<UpdateDecision, Fault>)>,
    ) {
        let (records, mut new_names) = (&self.context.round.records, Vec::new());
        for (RecordTarget { index, desired, .. }, decision) in decisions {
            let (Ok(UpdateDecision::Change(change)), Some(zone)) = (&*decision, self.zone) else { continue };
            // A deletion only removes values that this instance has created.
            if !records[*index].template.is_for_service() || desired.values.is_empty() {
                continue;
            }
            let (key, name) = (self.account_rrset_key(&desired.key), &desired.key.name);
            if !decision::may_change_for_service(&key, change, &self.state()) {
                *decision = Err(unconfirmed_service());
            } else if desired.takeover == TakeoverPolicy::Forbidden && listing.addresses(name).is_empty() {
                new_names.push((desired, decision::covering_keys(name, &zone.name), decision));
            }
        }
        let keys: BTreeSet<RrSetKey> = new_names.iter().flat_map(|(_, keys, _)| keys.clone()).collect();
        if keys.is_empty() {
            return;
        }
        let listing = self.read(keys.into_iter().collect()).await;
        let configured = records.iter().filter(|record| !record.template.is_for_service());
        let configured: BTreeSet<&DomainName> =
            configured.map(|record| &record.template.key().name).collect();
        for (desired, keys, decision) in new_names {
            let fault = covering_records(&listing, &keys).map_or_else(Some, |covering| {
                decision::find_foreign_wildcard(self.account, desired, &covering, &configured, &self.state())
                    .map(hidden_wildcard)
            });
            if let Some(fault) = fault {
                *decision = Err(fault);
            }
        }
    }
}

/// The records with these names and types, in this order.
fn covering_records(listing: &ExistingRecords, keys: &[RrSetKey]) -> Result<Vec<Record>, Fault> {
    let mut found = Vec::new();
    for key in keys {
        match listing.observed(key) {
            Some(Ok(ObservedRecords::Records(records))) => {
                found.extend(records.iter().filter(|record| record.key == *key).cloned());
            }
            Some(Ok(ObservedRecords::RrSet(set))) => found.extend(set.values.iter().map(|content| Record {
                id: String::new(),
                key: key.clone(),
                content: content.clone(),
                attributes: RecordAttributes::default(),
            })),
            Some(Err(fault)) if !is_unsupported(key, &fault) => return Err(fault),
            Some(Ok(ObservedRecords::Accepted { .. }) | Err(_)) | None => {}
        }
    }
    Ok(found)
}

/// Whether a provider will never show these records: it has no wildcards or aliases, or the credentials only cover some
/// names. APIs and programs that users define fail in any way for a type that they do not know.
fn is_unsupported(key: &RrSetKey, fault: &Fault) -> bool {
    !fault.class.policy().is_temporary()
        || (key.rtype == RecordType::Cname && fault.class == FaultClass::Unexpected)
}

fn unconfirmed_service() -> Fault {
    let what = "its service is not known to run, and the record was deleted or changed elsewhere";
    Fault::new(FaultClass::Unavailable, what)
        .with_hint("check that the platform in `[discovery]` answers and lists the service")
}

fn hidden_wildcard(Record { key, content, .. }: &Record) -> Fault {
    Fault::new(FaultClass::Invalid, format!("the name already leads to {content} through the wildcard {key}"))
        .with_hint(
            "add the name to `exclude` in `[discovery]`, or to `records` if it should lead to this machine",
        )
}
