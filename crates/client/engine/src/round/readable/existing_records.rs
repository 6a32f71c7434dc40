//! The records of a zone as the provider has returned them.

use crate::event::ExistingValues;
use dynflare_core::address::Family;
use dynflare_core::decision::ExistingAddress;
use dynflare_core::desired::RecordTemplate;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::ObservedRecords;
use dynflare_core::record::{Record, RrSet, RrSetKey};
use std::collections::{BTreeMap, HashMap};

/// The existing records of the zone with the requested names and types.
pub(super) enum ExistingRecords {
    /// By name, because each decision only depends on the records with one name.
    Records(Result<HashMap<DomainName, Vec<Record>>, Fault>),
    RrSets(BTreeMap<RrSetKey, Result<RrSet, Fault>>),
}

impl ExistingRecords {
    /// The existing records with this name and type.
    pub(super) fn observed(&self, key: &RrSetKey) -> Result<ObservedRecords<'_>, Fault> {
        match self {
            Self::Records(Ok(records)) => {
                Ok(ObservedRecords::Records(records.get(&key.name).map_or(&[], Vec::as_slice)))
            }
            Self::Records(Err(fault)) => Err(fault.clone()),
            Self::RrSets(sets) => match sets.get(key) {
                Some(set) => set.as_ref().map(ObservedRecords::RrSet).map_err(Fault::clone),
                None => Err(Fault::unexpected("the record was not read")),
            },
        }
    }

    /// The values of a record. `None` if they were not read.
    pub(super) fn values(&self, template: &RecordTemplate) -> Option<ExistingValues> {
        let mut existing = ExistingValues::default();
        match self.observed(template.key()).ok()? {
            ObservedRecords::Records(records) => {
                for record in records.iter().filter(|record| record.key == *template.key()) {
                    existing.values.push(record.content.clone());
                    existing.is_proxied |= record.is_proxied();
                    existing.ttl = existing.ttl.max(record.attributes.ttl);
                }
            }
            ObservedRecords::RrSet(set) => {
                existing.values.clone_from(&set.values);
                existing.ttl = set.ttl;
            }
            ObservedRecords::Accepted { .. } => return None,
        }

        let kind = template.empty_rrset();
        existing.values.retain(|value| kind.could_replace(value));
        existing.values.sort();
        Some(existing)
    }

    /// The known address records of a name.
    pub(super) fn addresses(&self, name: &DomainName) -> Vec<ExistingAddress<'_>> {
        let mut addresses = Vec::new();
        match self {
            Self::Records(records) => {
                for record in records.iter().filter_map(|records| records.get(name)).flatten() {
                    let comment = record.attributes.comment.as_deref();
                    addresses.push(ExistingAddress {
                        key: &record.key,
                        content: &record.content,
                        comment,
                    });
                }
            }
            Self::RrSets(sets) => {
                let keys = Family::BOTH
                    .map(|family| RrSetKey { name: name.clone(), rtype: family.into() });
                for set in keys.iter().filter_map(|key| sets.get(key)).flatten() {
                    let address =
                        |content| ExistingAddress { key: &set.key, content, comment: None };
                    addresses.extend(set.values.iter().map(String::as_str).map(address));
                }
            }
        }
        addresses.retain(|address| address.key.rtype.is_address());
        addresses
    }

    /// Whether the provider did not accept the identifier of the zone.
    pub(super) fn is_zone_unknown(&self) -> bool {
        matches!(
            self,
            Self::Records(Err(Fault { class: FaultClass::NoSuchZone | FaultClass::Denied, .. }))
        )
    }
}
