//! Finds the [impact](crate::impact) of failing updates in a status.

use crate::impact::{AddressMismatch, ImpactGroup, IpVersions, RecordImpact};
use crate::status::{DaemonStatus, RecordCondition, RecordStatus};
use crate::words::group;
use dynflare_core::failure::incident::impact::FailureImpact;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_messages::record::RecordIdentity;
use std::collections::BTreeMap;

#[cfg(test)]
mod tests;

/// The impact of each record that matters for a hostname whose update fails.
pub fn record_impacts(status: &DaemonStatus) -> BTreeMap<&RecordIdentity, RecordImpact<'_>> {
    let by_name = group(status.records.iter().map(|one| (one.record.name.as_str(), one)));
    let impacts = by_name.iter().flat_map(|(_, records)| hostname_impacts(records));
    impacts.map(|impact| (impact.record, impact)).collect()
}

/// The same for the records of one hostname.
fn hostname_impacts<'a>(records: &[&'a RecordStatus]) -> Vec<RecordImpact<'a>> {
    let addresses = records.iter().copied().filter(|record| record.is_address());
    if !addresses.clone().any(|record| record.condition() == RecordCondition::Failing) {
        return Vec::new();
    }

    let mut impacts = Vec::new();
    let mut without_values = Vec::new();
    let mut up_to_date = Vec::new();
    for record in addresses {
        match record_impact(record) {
            Some(impact) if impact.impact == FailureImpact::Unknown && !record.has_values() => {
                let is_refusal = |key: &ProblemKey| matches!(key, ProblemKey::Refusal { .. });
                let lacks_record = record.problem_keys.iter().any(is_refusal);
                without_values.push(RecordImpact { lacks_record, ..impact });
            }
            Some(impact) => impacts.push(impact),
            None if record.condition().is_accepted() => {
                up_to_date.push(RecordImpact::new(&record.record, FailureImpact::RightAddress));
            }
            None => {}
        }
    }

    // If IPv6 is broken and there is no AAAA record, only the A record matters.
    [impacts, up_to_date, without_values]
        .into_iter()
        .find(|one| !one.is_empty())
        .unwrap_or_default()
}

fn record_impact(record: &RecordStatus) -> Option<RecordImpact<'_>> {
    let plain = |impact| RecordImpact::new(&record.record, impact);
    let outdated = |impact, desired: &[String], last: &[String]| {
        let mismatch = AddressMismatch { desired: desired.to_vec(), last: last.to_vec() };
        RecordImpact { mismatch: (!desired.is_empty()).then_some(mismatch), ..plain(impact) }
    };

    let values = record.values.as_deref().unwrap_or_default();
    let difference = record.dns.as_ref().and_then(|finding| finding.difference());
    let in_dns = difference.map(|one| {
        let impact = FailureImpact::WrongAddress { since: one.since, or_earlier: true };
        outdated(impact, values, &one.values)
    });

    match (record.condition(), record.impact) {
        // It does not help visitors that the provider has the right address.
        (RecordCondition::Failing, Some(FailureImpact::RightAddress)) => {
            in_dns.or(Some(plain(FailureImpact::RightAddress)))
        }
        (RecordCondition::Failing, Some(impact @ FailureImpact::WrongAddress { .. })) => {
            Some(outdated(impact, &record.desired, values))
        }
        (RecordCondition::WrongInDns, _) => in_dns,
        (
            RecordCondition::Failing | RecordCondition::Outdated | RecordCondition::AddressGone,
            _,
        ) => Some(plain(FailureImpact::Unknown)),
        _ => None,
    }
}

impl IpVersions {
    /// The versions that the records of a status use.
    pub fn of(status: &DaemonStatus) -> Self {
        let uses_ipv6 = |record: &RecordStatus| {
            record.record.rtype == "AAAA"
                && !matches!(record.condition(), RecordCondition::Skipped | RecordCondition::Paused)
        };
        if status.records.iter().any(uses_ipv6) { Self::Both } else { Self::OnlyIpv4 }
    }
}

impl<'a> ImpactGroup<'a> {
    /// The groups of a status, the worst first. There are none unless an update fails.
    pub fn all(status: &'a DaemonStatus) -> Vec<Self> {
        Self::among(record_impacts(status).into_values(), status)
    }

    /// The groups of some of the [impacts](record_impacts) of a status.
    pub fn among(
        impacts: impl IntoIterator<Item = RecordImpact<'a>>,
        status: &DaemonStatus,
    ) -> Vec<Self> {
        let mut groups = Self::of_records(impacts, IpVersions::of(status));

        let hostnames = status.name_conditions().len();
        for group in &mut groups {
            group.has_others |= group.names.len() < hostnames;
        }
        groups
    }

    /// The group of one hostname with these records.
    pub fn of_hostname(records: &[&'a RecordStatus], versions: IpVersions) -> Option<Self> {
        Self::of_records(hostname_impacts(records), versions).pop()
    }
}
