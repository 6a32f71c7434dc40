//! Collects both addresses of an app for one of its two records.

use crate::round::desired::absence::may_get_address;
use crate::round::desired::evidence::{KnownAddresses, UplinkSelector};
use crate::round::desired::waiting_records::{WaitingRecords, preferred_addresses};
use crate::round::readable::apps::admission::rules;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::decision::app_names::{AppAddress, AppDecision};
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_provider::Adapter;

/// The addresses of an app, as far as they are known now.
pub(super) struct NameAddresses {
    /// The family of the record for which they were collected.
    pub(super) family: Family,
    pub(super) ipv4: AppAddress,
    pub(super) ipv6: AppAddress,
}

impl NameAddresses {
    /// `known` is the result of the record's own detection.
    pub(super) fn of(
        record: RoundRecord,
        known: &KnownAddresses,
        listing: &ExistingRecords,
    ) -> Self {
        let family = family_of(record);
        let own = address(record, known);
        let other = other_address(record, listing);

        match family {
            Family::V4 => Self { family, ipv4: own, ipv6: other },
            Family::V6 => Self { family, ipv4: other, ipv6: own },
        }
    }

    pub(super) fn of_family(&self, family: Family) -> &AppAddress {
        match family {
            Family::V4 => &self.ipv4,
            Family::V6 => &self.ipv6,
        }
    }

    pub(super) fn own(&self) -> &AppAddress {
        self.of_family(self.family)
    }

    fn other(&self) -> &AppAddress {
        self.of_family(self.family.other())
    }

    /// Whether a decision stays the same when the other family becomes known. An interface can have
    /// a public IPv6 address and a private IPv4 address, which the proxy cannot reach.
    pub(super) fn are_sufficient_for(&self, record: RoundRecord, decision: &AppDecision) -> bool {
        let may_be_private =
            record.named_source().is_some() && *self.other() == AppAddress::Unknown;
        let is_new = matches!(decision, AppDecision::Create(_));
        matches!(self.own(), AppAddress::Known(_)) && !(is_new && may_be_private)
    }

    /// Whether the app has got a source that only has the other family, such as the interface of a
    /// VPN. The record that Dynflare has created would keep the public address forever.
    pub(super) fn has_lost_family_with_source(&self, record: RoundRecord) -> bool {
        let has_only_other =
            *self.own() == AppAddress::Absent && matches!(self.other(), AppAddress::Known(_));
        if !has_only_other || !rules(record).can_delete {
            return false;
        }

        let key = record.account_rrset_key();
        let state = record.state();
        let known = match record.adapter() {
            Adapter::RrSets(_) => state.known_rrset_values(&key),
            Adapter::Records(_) | Adapter::Push(_) => state.known_values(&key),
        };

        let source = record.named_source().map(|source| &source.id);
        !known.created.is_empty()
            && state.details(&key).is_some_and(|details| details.source.as_ref() != source)
    }
}

/// Waits until the detection for the app's other record has ended.
pub(super) async fn wait_for_other_family(record: RoundRecord<'_>) {
    let mut waiting = WaitingRecords::new(other_record(record).as_slice());
    while waiting.next().await.is_some() {}
}

fn family_of(record: RoundRecord) -> Family {
    record.key().rtype.family().expect("invariant: apps only have address records")
}

/// The app's record of the other family, if this round has it. The two are next to each other.
fn other_record(record: RoundRecord<'_>) -> Option<RoundRecord<'_>> {
    let neighbours = [record.index.checked_sub(1), Some(record.index + 1)].into_iter().flatten();
    neighbours
        .filter(|index| *index < record.round().records.len())
        .map(|index| RoundRecord { index, ..record })
        .find(|other| other.account == record.account && other.name() == record.name())
}

fn address(record: RoundRecord, known: &KnownAddresses) -> AppAddress {
    match record.template.derive_for_uplinks(&known.addresses) {
        DesiredRrSetOutcome::Desired(desired) => AppAddress::Known(desired.values),
        DesiredRrSetOutcome::Unknown(family) if may_get_address(record, family, &known.reports) => {
            AppAddress::Unknown
        }
        DesiredRrSetOutcome::Unknown(_) | DesiredRrSetOutcome::Absent(_) => AppAddress::Absent,
    }
}

fn other_address(record: RoundRecord, listing: &ExistingRecords) -> AppAddress {
    let Some(other) = other_record(record) else { return address_outside_of_round(record) };

    let listed = listing.values(&other.template).map(|existing| existing.values);
    let selector = UplinkSelector { record: other, preferred: &preferred_addresses(other, listed) };
    selector.known_addresses().map_or(AppAddress::Unknown, |known| address(other, &known))
}

/// A retry only has the records that have failed, so the last result of the other one counts.
fn address_outside_of_round(record: RoundRecord) -> AppAddress {
    let mut key = record.account_rrset_key();
    key.key.rtype = family_of(record).other().into();

    let was_skipped = record.state().details(&key).is_some_and(|details| details.skipped);
    if was_skipped || !record.round().listed_records.contains(&key) {
        AppAddress::Absent
    } else {
        AppAddress::Unknown
    }
}
