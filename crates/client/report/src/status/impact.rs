//! Whether visitors notice that updates fail.
//!
//! An expired token does no harm until the IP address changes, and from then on the user's sites
//! are unreachable. The error is the same in both cases, so `status` and the web UI also say which
//! case it is. They only use what the checks have found out anyway.

use crate::status::{DaemonStatus, RecordCondition, RecordStatus};
use crate::words::{group, pluralize};
use dynflare_core::failure_impact::FailureImpact;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_net::idn::to_unicode;
use std::mem::discriminant;

#[cfg(test)]
mod tests;

/// How many seconds the results of one check can be apart.
const ONE_CHECK: u64 = 60;

/// The impact for the row of a hostname: `wrong IP address for 25 minutes`.
pub fn impact_label(impact: FailureImpact, now: u64) -> String {
    match (impact, duration(impact, now)) {
        (_, Some(duration)) => format!("wrong IP address {duration}"),
        (FailureImpact::WrongAddress { .. }, None) => "wrong IP address".to_owned(),
        (FailureImpact::RightAddress, None) => "IP address is still right".to_owned(),
        (FailureImpact::Unknown, None) => "IP address may be wrong".to_owned(),
    }
}

/// For how long an address has been wrong. `None` if it is not, or if the check that has just ended
/// only found it that way.
fn duration(impact: FailureImpact, now: u64) -> Option<String> {
    let FailureImpact::WrongAddress { since, or_earlier } = impact else { return None };
    let seconds = now.saturating_sub(since);
    if or_earlier && seconds < ONE_CHECK {
        return None;
    }

    let at_least = if or_earlier { "at least " } else { "" };
    Some(format!("for {at_least}{}", format_rounded_duration(seconds)))
}

/// Sorts the worst first: the address that has been wrong for longest.
fn rank(impact: FailureImpact) -> (u8, u64) {
    match impact {
        FailureImpact::WrongAddress { since, .. } => (0, since),
        FailureImpact::Unknown => (1, 0),
        FailureImpact::RightAddress => (2, 0),
    }
}

/// The impact of all records of a hostname. `None` unless the update of an address fails.
pub fn hostname_impact(records: &[&RecordStatus]) -> Option<FailureImpact> {
    let addresses = records.iter().filter(|record| record.is_address());
    if !addresses.clone().any(|record| record.condition() == RecordCondition::Failing) {
        return None;
    }
    addresses.filter_map(|record| record_impact(record)).min_by_key(|impact| rank(*impact))
}

fn record_impact(record: &RecordStatus) -> Option<FailureImpact> {
    let difference = record.dns.as_ref().and_then(|finding| finding.difference());
    let in_dns =
        difference.map(|one| FailureImpact::WrongAddress { since: one.since, or_earlier: true });

    match (record.condition(), record.impact) {
        // It does not help visitors that the provider has the right address.
        (RecordCondition::Failing, Some(FailureImpact::RightAddress)) => in_dns.or(record.impact),
        (RecordCondition::Failing, impact) => Some(impact.unwrap_or(FailureImpact::Unknown)),
        (RecordCondition::WrongInDns, _) => in_dns,
        (RecordCondition::Outdated | RecordCondition::AddressGone, _) => {
            Some(FailureImpact::Unknown)
        }
        _ => None,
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
            impacts.extend(hostname_impact(&records).map(|impact| (impact, name)));
        }
        impacts.sort_by_key(|(impact, _)| rank(*impact));

        let kinds =
            impacts.chunk_by(|(one, _), (other, _)| discriminant(one) == discriminant(other));
        kinds.map(Self::new).collect()
    }

    /// `members` are sorted, and there is at least one.
    fn new(members: &[(FailureImpact, &'a str)]) -> Self {
        let (first, _) = members[0];
        let (mut impact, _) = members[members.len() - 1];
        if let FailureImpact::WrongAddress { since, or_earlier } = &mut impact
            && let FailureImpact::WrongAddress { since: earliest, .. } = first
        {
            *or_earlier |= *since - earliest > ONE_CHECK;
        }
        Self { impact, names: members.iter().map(|(_, name)| *name).collect() }
    }

    /// The subject of a sentence, with the verb and the pronoun that agree with it.
    fn subject(&self) -> (String, &'static str, &'static str) {
        match self.names.as_slice() {
            [name] => (to_unicode(name).into_owned(), "has", "its"),
            names => (pluralize(names.len(), "hostname"), "have", "their"),
        }
    }

    /// Like [`Self::sentence`], for a saved result. Without a daemon, nothing watches the address,
    /// so it may have changed since.
    pub fn saved_sentence(&self, now: u64) -> String {
        if self.impact != FailureImpact::RightAddress {
            return self.sentence(now);
        }

        let (subject, _, its) = self.subject();
        format!("{subject} still had the right IP address at {its} last check")
    }

    /// What visitors notice, as a sentence without a final period.
    pub fn sentence(&self, now: u64) -> String {
        let (subject, has, its) = self.subject();

        match self.impact {
            FailureImpact::WrongAddress { .. } => {
                let is_wrong = match duration(self.impact, now) {
                    Some(duration) => format!("has been wrong {duration}"),
                    None => "is wrong".to_owned(),
                };
                format!("visitors may not reach {subject}: {its} IP address {is_wrong}")
            }
            FailureImpact::RightAddress => format!(
                "{subject} still {has} the right IP address, so {its} visitors are not affected"
            ),
            FailureImpact::Unknown => {
                format!("cannot tell whether {subject} still {has} the right IP address")
            }
        }
    }
}
