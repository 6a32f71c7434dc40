//! The planned changes in the form that the provider's API requires.

use crate::address::{is_local_address, parse_addresses};
use crate::plan::{PlanEffect, PushReason, PushStep, RecordChange, RrSetReplacement};
use crate::record::Record;
use crate::record::zone::{PlannedAddresses, ZoneView};
use alloc::string::String;
use alloc::vec::Vec;

/// The changes for one name and type, depending on the kind of provider API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Steps {
    /// Changes of individual records.
    Records(Vec<RecordChange>),
    /// A replacement of the whole record set.
    RrSet(RrSetReplacement),
    /// An update at a provider that does not return records.
    Push(PushStep),
}

impl Steps {
    /// The changes of individual records. Empty for the other kinds.
    pub fn changes(&self) -> &[RecordChange] {
        if let Self::Records(changes) = self { changes } else { &[] }
    }

    /// The replacement of a record set, if it is one.
    pub fn replace(&self) -> Option<&RrSetReplacement> {
        if let Self::RrSet(step) = self { Some(step) } else { None }
    }

    /// Whether the previous values are known.
    pub fn knows_previous(&self) -> bool {
        !matches!(self, Self::Push(PushStep { reason: PushReason::First, .. }))
    }

    /// Whether unchanged values are written again, so that they do not expire.
    pub fn is_refresh(&self) -> bool {
        match self {
            Self::Records(_) => false,
            Self::RrSet(step) => step.is_refresh(),
            Self::Push(step) => step.is_refresh(),
        }
    }

    /// What these changes do with an address record. `values` are its desired ones, and `proxy` is
    /// its option.
    pub fn planned_addresses(
        &self,
        effect: &PlanEffect,
        values: &[String],
        proxy: Option<bool>,
    ) -> PlannedAddresses {
        let mut planned = PlannedAddresses::unchanged(&effect.key.name, values, proxy);
        planned.replaced = parse_addresses(&effect.removed);

        let was_local =
            !planned.replaced.is_empty() && planned.replaced.iter().copied().all(is_local_address);
        planned.is_new = was_local && !self.changes().is_empty();
        for change in self.changes() {
            if let RecordChange::Create { attributes, .. } = change {
                planned.is_new = true;
                planned.proxy = attributes.proxied.filter(|is_on| *is_on).or(planned.proxy);
            }
        }
        planned
    }

    /// Makes these changes in the known part of a zone.
    pub fn apply_to(&self, zone: &mut ZoneView) {
        match self {
            Self::Records(changes) => {
                for change in changes {
                    apply_change(change, zone);
                }
            }
            Self::RrSet(step) => {
                let PlanEffect { key, added, removed, .. } = PlanEffect::of_replace(step);
                for value in &removed {
                    zone.remove(&Record::plain(&key, value));
                }
                for value in &added {
                    zone.add(Record::plain(&key, value));
                }
            }
            Self::Push(PushStep { key, values, .. }) => {
                for record in zone.rrset(key).unwrap_or_default() {
                    zone.remove(&record);
                }
                for value in values {
                    zone.add(Record::plain(key, value));
                }
            }
        }
    }
}

fn apply_change(change: &RecordChange, zone: &mut ZoneView) {
    match change {
        RecordChange::Create { key, content, attributes } => {
            zone.add(Record { attributes: attributes.clone(), ..Record::plain(key, content) });
        }
        RecordChange::Update { record, content, attributes } => {
            let mut updated = record.clone();
            updated.attributes.proxied = attributes.proxied.or(record.attributes.proxied);
            if let Some(content) = content {
                zone.remove(record);
                updated.content.clone_from(content);
            }
            zone.add(updated);
        }
        RecordChange::Delete { record } => zone.remove(record),
    }
}
