//! Collects both addresses of an app for one of its two records.

use crate::round::desired::evidence::KnownAddresses;
use crate::round::readable::apps::admission::rules;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::other_family::{other_address, own_address};
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::decision::app_names::{AppAddress, AppDecision};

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
        let own = own_address(record, known);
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
        let source = record.named_source().map(|source| &source.id);
        !record.created_values(&key).is_empty()
            && record.state().details(&key).is_some_and(|details| details.source.as_ref() != source)
    }
}

fn family_of(record: RoundRecord) -> Family {
    record.key().rtype.family().expect("invariant: apps only have address records")
}
