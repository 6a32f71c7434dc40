//! What failing updates mean for the IP address in DNS.
//!
//! An expired token does no harm until the IP address changes. The error is the same before and
//! after that, so alarms, `status` and the web UI also say which case it is. They only say what
//! Dynflare has seen, and nothing about visitors: while Dynflare cannot read a record, the user may
//! correct it in the dashboard, or the registrar may park the domain. A record is also outdated if
//! another client has overwritten it, so no sentence says that the address has changed.

use crate::words::{group, join_some, pluralize};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::failure::incident::impact::FailureImpact;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::text::idn::to_unicode;
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::mem::discriminant;
use std::time::Duration;

/// How far the results of one check can be apart.
const ONE_CHECK: Duration = Duration::from_mins(1);

/// For how many groups of hostnames a sentence names the addresses. With `host_id`, each hostname
/// has its own.
const MAX_CLAUSES: usize = 5;

/// An A or AAAA record with its impact.
#[derive(Clone, Debug)]
pub struct RecordImpact<'a> {
    /// The record.
    pub record: &'a RecordIdentity,
    /// Whether it is outdated.
    pub impact: FailureImpact,
    /// The addresses of an outdated record, if they are known.
    pub mismatch: Option<AddressMismatch>,
    /// Whether Dynflare has refused to create it. There is nothing to say about its address then.
    pub lacks_record: bool,
}

impl<'a> RecordImpact<'a> {
    pub(crate) fn new(record: &'a RecordIdentity, impact: FailureImpact) -> Self {
        Self { record, impact, mismatch: None, lacks_record: false }
    }
}

/// The addresses of an outdated record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddressMismatch {
    /// Those that it should have.
    pub desired: Vec<String>,
    /// Those that Dynflare has last seen in it.
    pub last: Vec<String>,
}

/// Hostnames that should have the same addresses.
#[derive(Debug)]
struct OutdatedNames<'a> {
    names: Vec<&'a str>,
    addresses: AddressMismatch,
}

impl<'a> OutdatedNames<'a> {
    /// The groups of these records. There are none unless the addresses of all records are known.
    fn of_records(records: &[RecordImpact<'a>]) -> Vec<Self> {
        let known: Option<Vec<_>> =
            records.iter().map(|one| Some((one.record, one.mismatch.as_ref()?))).collect();
        let by_desired = group(known.into_iter().flatten().map(|one| (&one.1.desired, one)));

        // If the same hostnames lack an IPv4 and an IPv6 address, they are only named once.
        let by_names = group(by_desired.into_iter().map(|(_, members)| {
            let names = members.iter().map(|(record, _)| record.name.as_str());
            (names.unique().collect_vec(), members)
        }));

        let mut groups = Vec::new();
        for (names, members) in by_names {
            let mismatches = members.iter().flatten().map(|(_, mismatch)| *mismatch);
            let desired = mismatches.clone().flat_map(|one| &one.desired).unique().cloned();
            let last = mismatches.flat_map(|one| &one.last).unique().cloned();
            let addresses = AddressMismatch { desired: desired.collect(), last: last.collect() };
            groups.push(Self { names, addresses });
        }
        groups
    }

    fn clause(&self, subject: &str) -> String {
        let AddressMismatch { desired, last } = &self.addresses;
        let last = if last.is_empty() { "no address".to_owned() } else { join_some(last) };
        format!("{subject} should have {}, but last had {last}", join_some(desired))
    }

    fn listed_names(&self) -> String {
        join_some(&self.names.iter().map(|name| to_unicode(name)).collect_vec())
    }
}

/// Sorts the worst first: the address that has been wrong for longest.
fn rank(impact: FailureImpact) -> (u8, Timestamp) {
    match impact {
        FailureImpact::WrongAddress { since, .. } => (0, since),
        FailureImpact::Unknown => (1, Timestamp::EPOCH),
        FailureImpact::RightAddress => (2, Timestamp::EPOCH),
    }
}

fn is_same_kind(one: FailureImpact, other: FailureImpact) -> bool {
    discriminant(&one) == discriminant(&other)
}

/// Which IP versions the user has. Without IPv6, the IPv4 address is simply "your IP address".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IpVersions {
    /// Only IPv4.
    OnlyIpv4,
    /// IPv6 too, or it is unknown.
    Both,
}

impl IpVersions {
    /// The IP version of all these records, if it is worth naming.
    pub fn only_version<'a>(
        self,
        records: impl IntoIterator<Item = &'a RecordIdentity>,
    ) -> Option<Family> {
        match records.into_iter().map(|record| record.rtype.as_str()).all_equal_value() {
            Ok("A") if self == Self::Both => Some(Family::V4),
            Ok("AAAA") => Some(Family::V6),
            _ => None,
        }
    }
}

/// The failing hostnames whose worst records have the same kind of impact.
#[derive(Debug)]
pub struct ImpactGroup<'a> {
    /// If their addresses are wrong, this has the time since which all of them are.
    pub impact: FailureImpact,
    /// The IP version, if the impact only concerns one.
    pub version: Option<Family>,
    /// The hostnames.
    pub names: Vec<&'a str>,
    /// Whether there are other hostnames, so that the sentence must say which ones it means.
    pub(crate) has_others: bool,
    /// The hostnames by the addresses that they lack. Empty if those are unknown.
    outdated: Vec<OutdatedNames<'a>>,
}

impl<'a> ImpactGroup<'a> {
    /// The groups of these records, the worst first.
    pub fn of_records(
        impacts: impl IntoIterator<Item = RecordImpact<'a>>,
        versions: IpVersions,
    ) -> Vec<Self> {
        let existing = impacts.into_iter().filter(|one| !one.lacks_record);
        let by_name = group(existing.map(|one| (one.record.name.as_str(), one)));

        let mut worst = Vec::new();
        for (_, mut records) in by_name {
            records.sort_by_key(|one| rank(one.impact));
            let first = records[0].impact;
            worst.extend(records.into_iter().filter(|one| is_same_kind(one.impact, first)));
        }
        worst.sort_by_key(|one| rank(one.impact));

        let kinds =
            worst.chunk_by(|one, other| is_same_kind(one.impact, other.impact)).collect_vec();
        let has_others = kinds.len() > 1;
        kinds.into_iter().map(|members| Self::new(members, versions, has_others)).collect()
    }

    /// `members` are sorted, and there is at least one.
    fn new(members: &[RecordImpact<'a>], versions: IpVersions, has_others: bool) -> Self {
        let first = members[0].impact;
        let mut impact = members[members.len() - 1].impact;
        if let FailureImpact::WrongAddress { since, or_earlier } = &mut impact
            && let FailureImpact::WrongAddress { since: earliest, .. } = first
        {
            *or_earlier |= since.since(earliest) > ONE_CHECK;
        }

        let records = members.iter().map(|one| one.record);
        let names = records.clone().map(|record| record.name.as_str()).unique().collect();
        let outdated = OutdatedNames::of_records(members);
        Self { impact, version: versions.only_version(records), names, has_others, outdated }
    }

    /// `IP address`, or `IPv6 address` if the impact only concerns that one.
    pub fn address(&self) -> String {
        match self.version {
            Some(version) => format!("{version} address"),
            None => "IP address".to_owned(),
        }
    }

    /// `home.example.org`, or `3 hostnames`.
    pub fn subject(&self) -> String {
        match self.names.as_slice() {
            [name] => to_unicode(name).into_owned(),
            names => pluralize(names.len(), "hostname"),
        }
    }

    /// For how long the address has been wrong, after a space. Empty in the first minute.
    fn duration(&self, now: Timestamp) -> String {
        let FailureImpact::WrongAddress { since, or_earlier } = self.impact else {
            return String::new();
        };
        let duration = now.since(since);
        if duration < ONE_CHECK {
            return String::new();
        }

        let at_least = if or_earlier { "at least " } else { "" };
        format!(" for {at_least}{}", format_rounded_duration(duration))
    }

    /// The impact for the row of a hostname: `IP address not published for 25 minutes`.
    pub fn label(&self, now: Timestamp) -> String {
        let address = self.address();
        match self.impact {
            FailureImpact::WrongAddress { .. } => {
                format!("{address} not published{}", self.duration(now))
            }
            FailureImpact::RightAddress => format!("same {address}"),
            FailureImpact::Unknown => format!("{address} may be wrong"),
        }
    }

    /// What Dynflare has seen, as a sentence without a final period.
    pub fn sentence(&self, now: Timestamp) -> String {
        self.sentence_with("is", now)
    }

    /// The same without the addresses, so that its length does not depend on their number.
    pub fn summary(&self, now: Timestamp) -> String {
        if !self.impact.is_wrong_address() {
            return self.sentence(now);
        }

        let has = if self.names.len() == 1 { "has" } else { "have" };
        match self.duration(now).as_str() {
            "" => format!("{} {has} an outdated {}", self.subject(), self.address()),
            duration => format!("{} {has} been outdated{duration}", self.subject()),
        }
    }

    /// The same for a saved result. Without a daemon, nothing watches the address, so it may have
    /// changed since.
    pub fn saved_sentence(&self, now: Timestamp) -> String {
        self.sentence_with("was", now)
    }

    /// The addresses that the hostnames should have, and those that they last had.
    fn outdated_clauses(&self) -> String {
        let subject = self.subject();
        match self.outdated.as_slice() {
            [] => {
                let pronoun = if self.names.len() == 1 { "it" } else { "they" };
                format!("{subject} should have another {} than {pronoun} last had", self.address())
            }
            [only] if !self.has_others => only.clause(&subject),
            groups => {
                let (shown, others) = groups.split_at(groups.len().min(MAX_CLAUSES));
                let mut clauses =
                    shown.iter().map(|group| group.clause(&group.listed_names())).collect_vec();

                let count = others.iter().flat_map(|group| &group.names).unique().count();
                if count > 0 {
                    let names = pluralize(count, "more hostname");
                    clauses.push(format!("`dynflare status --json` has the addresses of {names}"));
                }
                clauses.join("; ")
            }
        }
    }

    fn sentence_with(&self, is: &str, now: Timestamp) -> String {
        let address = self.address();
        let subject = self.subject();
        let scope = if self.has_others { format!("for {subject}, ") } else { String::new() };

        match self.impact {
            FailureImpact::WrongAddress { .. } => match self.duration(now).as_str() {
                "" => self.outdated_clauses(),
                duration => format!("{} (outdated{duration})", self.outdated_clauses()),
            },
            FailureImpact::RightAddress => {
                format!("{scope}your {address} {is} the same as at the last update")
            }
            FailureImpact::Unknown => {
                let has = if self.names.len() == 1 { "has" } else { "have" };
                format!("Dynflare cannot tell whether {subject} {has} the right {address}")
            }
        }
    }
}
