//! Whether visitors notice that updates fail.
//!
//! An expired token does no harm until the IP address changes, and from then on the user's sites
//! are unreachable. The error is the same in both cases, so `status` and the web UI also say which
//! case it is. They only use what the checks have found out anyway.

use crate::status::{DaemonStatus, RecordCondition, RecordStatus};
use crate::words::{group, pluralize};
use dynflare_messages::duration::format_rounded_duration;
use dynflare_net::idn::to_unicode;
use serde::{Deserialize, Serialize};
use std::mem::discriminant;

#[cfg(test)]
mod tests;

/// What a failing A or AAAA record contains. Times are in seconds since 1970-01-01 UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub enum FailureImpact {
    /// It lacks the address that it should have.
    WrongAddress {
        /// When that was first seen.
        since: u64,
        /// Whether it may have begun earlier, for example before a restart.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        or_earlier: bool,
    },
    /// Its last known values are the right ones.
    RightAddress,
    /// The right address is unknown, or the values of the record are.
    #[serde(other)]
    Unknown,
}

impl FailureImpact {
    /// The impact for the row of a hostname: `wrong IP address for 25 minutes`.
    pub fn label(self, now: u64) -> String {
        match self {
            Self::WrongAddress { .. } => format!("wrong IP address {}", self.duration(now)),
            Self::RightAddress => "IP address is still right".to_owned(),
            Self::Unknown => "IP address may be wrong".to_owned(),
        }
    }

    fn duration(self, now: u64) -> String {
        let Self::WrongAddress { since, or_earlier } = self else { return String::new() };
        let at_least = if or_earlier { "at least " } else { "" };
        format!("for {at_least}{}", format_rounded_duration(now.saturating_sub(since)))
    }

    /// Sorts the worst first: the address that has been wrong for longest.
    fn rank(self) -> (u8, u64) {
        match self {
            Self::WrongAddress { since, .. } => (0, since),
            Self::Unknown => (1, 0),
            Self::RightAddress => (2, 0),
        }
    }

    /// The impact of all records of a hostname. `None` unless the update of an address fails.
    pub fn of_hostname(records: &[&RecordStatus]) -> Option<Self> {
        let addresses = records.iter().filter(|record| record.is_address());
        if !addresses.clone().any(|record| record.condition() == RecordCondition::Failing) {
            return None;
        }
        addresses.filter_map(|record| Self::of_record(record)).min_by_key(|impact| impact.rank())
    }

    fn of_record(record: &RecordStatus) -> Option<Self> {
        let difference = record.dns.as_ref().and_then(|finding| finding.difference());
        let in_dns =
            difference.map(|one| Self::WrongAddress { since: one.since, or_earlier: true });

        match (record.condition(), record.impact) {
            // It does not help visitors that the provider has the right address.
            (RecordCondition::Failing, Some(Self::RightAddress)) => in_dns.or(record.impact),
            (RecordCondition::Failing, impact) => Some(impact.unwrap_or(Self::Unknown)),
            (RecordCondition::WrongInDns, _) => in_dns,
            (RecordCondition::Outdated | RecordCondition::AddressGone, _) => Some(Self::Unknown),
            _ => None,
        }
    }
}

/// The failing hostnames that have the same kind of impact.
#[derive(Debug)]
pub struct ImpactGroup<'a> {
    /// If their addresses are wrong, this has the time since which all of them are.
    pub impact: FailureImpact,
    names: Vec<&'a str>,
}

impl<'a> ImpactGroup<'a> {
    /// The groups of a status, the worst first. There are none unless an update fails.
    pub fn all(status: &'a DaemonStatus) -> Vec<Self> {
        let by_name = group(status.records.iter().map(|one| (one.record.name.as_str(), one)));
        let mut impacts = Vec::new();
        for (name, records) in by_name {
            impacts.extend(FailureImpact::of_hostname(&records).map(|impact| (impact, name)));
        }
        impacts.sort_by_key(|(impact, _)| impact.rank());

        let kinds =
            impacts.chunk_by(|(one, _), (other, _)| discriminant(one) == discriminant(other));
        kinds.map(Self::new).collect()
    }

    /// `members` are sorted, and there is at least one.
    fn new(members: &[(FailureImpact, &'a str)]) -> Self {
        /// How many seconds the results of one check can be apart.
        const ONE_CHECK: u64 = 60;

        let (first, _) = members[0];
        let (mut impact, _) = members[members.len() - 1];
        if let FailureImpact::WrongAddress { since, or_earlier } = &mut impact
            && let FailureImpact::WrongAddress { since: earliest, .. } = first
        {
            *or_earlier |= *since - earliest > ONE_CHECK;
        }
        Self { impact, names: members.iter().map(|(_, name)| *name).collect() }
    }

    /// What visitors notice, as a sentence without a final period.
    pub fn sentence(&self, now: u64) -> String {
        let (subject, has, its) = match self.names.as_slice() {
            [name] => (to_unicode(name).into_owned(), "has", "its"),
            names => (pluralize(names.len(), "hostname"), "have", "their"),
        };

        match self.impact {
            FailureImpact::WrongAddress { .. } => format!(
                "visitors may not reach {subject}: {its} IP address has been wrong {}",
                self.impact.duration(now)
            ),
            FailureImpact::RightAddress => format!(
                "{subject} still {has} the right IP address, so {its} visitors are not affected"
            ),
            FailureImpact::Unknown => {
                format!("cannot tell whether {subject} still {has} the right IP address")
            }
        }
    }
}
