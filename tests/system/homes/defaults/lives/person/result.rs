//! Compares what a task has reported with the configuration and the provider's records.

use super::Situation;
use super::choices::{Choices, Consent};
use crate::homes::defaults::lives::entry::Entry;
use crate::homes::defaults::lives::referee::{Invariant, LifeReferee};
use crate::homes::defaults::lives::user::User;
use crate::homes::defaults::random_home::BOTH_TYPES;
use crate::homes::defaults::zone::Snapshot;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{describe, value, zone_of};
use itertools::Itertools as _;

/// What a result says about a hostname.
#[derive(Clone, Copy, Debug)]
enum Claim {
    HasAddress,
    IsProxied(bool),
    IsRemoved,
    IsUnchanged,
}

/// The words of the terminal and of the web UI for each claim, in lower case.
const CLAIMS: [(&str, Claim); 14] = [
    ("added ", Claim::HasAddress),
    ("resumed ", Claim::HasAddress),
    ("updates are on again", Claim::HasAddress),
    ("set type=", Claim::HasAddress),
    (" is updated", Claim::HasAddress),
    (" are updated", Claim::HasAddress),
    ("removed `source`", Claim::HasAddress),
    ("gets the public ip address", Claim::HasAddress),
    ("set proxied=true", Claim::IsProxied(true)),
    ("proxy is on", Claim::IsProxied(true)),
    ("set proxied=false", Claim::IsProxied(false)),
    ("proxy is off", Claim::IsProxied(false)),
    ("removed ", Claim::IsRemoved),
    ("was not changed", Claim::IsUnchanged),
];

/// What the person reads after a success.
#[derive(Clone, Copy)]
pub(super) struct Report<'r> {
    /// The sentence that sums up the task.
    pub(super) sentence: &'r str,
    /// Whether they have learnt by its end that a deletion has left a record in place.
    pub(super) admits_remains: bool,
}

/// A task that has reported no error.
pub(super) struct Success<'s> {
    pub(super) report: Report<'s>,
    pub(super) choices: &'s Choices,
    pub(super) user: &'s User,
    pub(super) before: &'s Situation,
    pub(super) after: &'s Situation,
}

impl Success<'_> {
    pub(super) fn judge(&self, referee: &mut LifeReferee) {
        let entries = self.after.entries.iter().map(|entry| &entry.text).collect_vec();
        let records = describe(&self.after.records);
        let facts = format!("\"{}\" with {entries:?} and `{records}`", self.report.sentence);

        for name in &self.choices.accepted {
            let problem = format!("{name} was accepted: {facts}");
            referee.expect(Invariant::Accepted, self.has_address(name), &problem);
        }

        for (claim, name) in self.claims().into_iter().cartesian_product(self.hostnames()) {
            let problem = format!("{claim:?} is not true of {name}: {facts}");
            referee.expect(Invariant::Result, self.is_true(claim, &name), &problem);
        }
    }

    fn claims(&self) -> Vec<Claim> {
        let sentence = self.report.sentence.to_lowercase();
        let mut claims = CLAIMS.to_vec();
        claims.retain(|(words, _)| sentence.contains(words));

        // The terminal has the same verb for an option.
        if sentence.starts_with("removed `") {
            claims.retain(|(_, claim)| !matches!(claim, Claim::IsRemoved));
        }
        claims.into_iter().map(|(_, claim)| claim).collect()
    }

    /// The hostnames in the sentence. If it has none, it is about those of the task.
    fn hostnames(&self) -> Vec<String> {
        let words = self.report.sentence.split([' ', ',', ':', ';']);
        let named = words.filter(|word| zone_of(word).is_some()).map(str::to_lowercase);

        let named = named.unique().collect_vec();
        if named.is_empty() { self.choices.hostnames().into_iter().collect() } else { named }
    }

    fn is_true(&self, claim: Claim, name: &str) -> bool {
        match claim {
            Claim::HasAddress => self.has_address(name),
            Claim::IsProxied(is_proxied) => {
                let is_paused = self.after.entry(name).is_some_and(Entry::is_paused);
                is_paused || self.updated_records(name).all(|record| record.proxied == is_proxied)
            }
            Claim::IsRemoved => self.after.entry(name).is_none() && self.tells_what_remains(name),
            Claim::IsUnchanged => {
                self.before.entries == self.after.entries && self.has_same_records(name)
            }
        }
    }

    /// Whether a hostname is listed, and has the address in each written type that the machine has.
    /// Without written types, one is enough.
    fn has_address(&self, name: &str) -> bool {
        let Some(entry) = self.after.entry(name) else { return false };
        if entry.is_paused() {
            return true;
        }
        if entry.is_for_lan() {
            let wants_ipv4 = entry.types != Some(&["AAAA"]);
            return !wants_ipv4 || Snapshot(&self.after.records).has_value(name, value("LAN"));
        }

        let updated = self.updated_records(name).map(|record| record.rtype.as_str()).collect_vec();
        let Some(written) = entry.types else { return !updated.is_empty() };

        let mut possible = self.user.connection.types().iter();
        possible.all(|rtype| !written.contains(rtype) || updated.contains(rtype))
    }

    /// The records of a hostname's listed types that have the current address.
    fn updated_records(&self, name: &str) -> impl Iterator<Item = &FakeRecord> {
        let types = self.after.listed_types(name);
        Snapshot(&self.after.records).of(name).into_iter().filter(move |record| {
            types.contains(&record.rtype.as_str())
                && record.content == self.user.connection.address(&record.rtype)
        })
    }

    /// After a deletion, the report admits remains exactly if one of the records is left.
    fn tells_what_remains(&self, name: &str) -> bool {
        // An app takes its hostname over as soon as the entry has gone.
        if self.user.apps.contains(name) {
            return true;
        }
        if !self.choices.allows(Consent::Deletion) {
            return self.has_same_records(name);
        }

        let has_remains = !Snapshot(&self.after.records).of(name).is_empty();
        self.report.admits_remains == has_remains
    }

    fn has_same_records(&self, name: &str) -> bool {
        let records_in = |situation: &Situation| {
            describe(&Snapshot(&situation.records).of(name).into_iter().cloned().collect_vec())
        };
        records_in(self.before) == records_in(self.after)
    }
}

impl Situation {
    fn entry(&self, name: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.name == name)
    }

    fn listed_types(&self, name: &str) -> &'static [&'static str] {
        self.entry(name).map_or(&[], |entry| entry.types.unwrap_or(BOTH_TYPES))
    }
}
