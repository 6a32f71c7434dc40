//! What makes a regular check of the daemon cheap: name servers instead of the provider, and one
//! source instead of a vote.
//!
//! Both can only show that nothing has changed. If a name server returns something else, the
//! provider is read, and only its answer leads to a write. As soon as any record is read, the
//! address gets a complete vote.
//!
//! The name servers and the source are asked at the same time, and a new address ends the wait for
//! the name servers.

use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::dns::look::{DnsView, MAX_RECORDS, TIME_LIMIT, run_lookups};
use crate::round::{DetectionPath, Round, RoundContext};
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};
use dynflare_core::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSet};
use dynflare_provider::Adapter;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::net::IpAddr;
use std::sync::Arc;
use tokio::time::{Instant, timeout_at};

/// How often in an hour name servers can make the daemon read a record that then needs no change.
const MAX_READS: usize = 3;
const HOUR: u64 = 60 * 60;

/// The additional input of such a check.
pub struct RegularCheck {
    /// The known zones of the records, by their index in the round.
    pub zones: BTreeMap<usize, DomainName>,
    /// What the name servers have returned in earlier checks. The round updates it.
    pub sightings: DnsSightings,
    /// For each path, the address of the last vote, and the source whose turn it is to confirm it.
    pub confirmations: BTreeMap<DetectionPath, (IpAddr, String)>,
}

/// What DNS shows at the start of such a check, by the index of each record.
#[derive(Default)]
pub(crate) struct FirstLook {
    /// Only those at public name servers.
    pub(crate) looks: BTreeMap<usize, Vec<DnsAnswers>>,
    /// The records that may have changed at the provider.
    pub(crate) doubted: BTreeSet<usize>,
}

/// What the name servers have returned for each record since it was last changed.
pub type DnsSightings = Arc<Mutex<BTreeMap<AccountRrSetKey, DnsSighting>>>;

/// The same for one record. Times are in seconds since 1970-01-01 UTC.
#[derive(Clone, Debug, Default)]
pub struct DnsSighting {
    asked: u64,
    /// The answers of the last check. `None` before the first one.
    answers: Option<Vec<RrSet>>,
    /// When unexpected answers have caused a read.
    reads: Vec<u64>,
}

impl DnsSighting {
    /// Forgets what was returned before the record was changed.
    pub fn reset(&mut self) {
        *self = Self { asked: self.asked, ..Self::default() };
    }

    /// Notes the answers of a check. Returns whether the provider should be read. That happens once
    /// for each new answer, because a server may lag for hours.
    fn note(&mut self, answers: &DnsAnswers, expected: &ExpectedAnswer, now: u64) -> bool {
        self.asked = now;
        let answers = match answers {
            Ok(answers) => answers.clone(),
            // An alias may have replaced the record.
            Err(DnsObstacle::Alias) => {
                vec![RrSet { key: expected.desired.key.clone(), ttl: None, values: Vec::new() }]
            }
            Err(_) => return false,
        };

        // The addresses of the proxy rarely change.
        let may_have_changed = expected.is_proxied && self.answers.is_some();
        let is_new = answers
            .iter()
            .filter(|answer| may_have_changed || !expected.matches(answer))
            .any(|answer| !self.answers.iter().flatten().any(|earlier| is_same(earlier, answer)));

        // An answer stays new until it may cause a read.
        self.reads.retain(|at| at.abs_diff(now) < HOUR);
        if is_new && self.reads.len() >= MAX_READS {
            return false;
        }

        self.answers = Some(answers);
        if is_new {
            self.reads.push(now);
        }
        is_new
    }
}

fn is_same(one: &RrSet, other: &RrSet) -> bool {
    one.ttl == other.ttl
        && one.values.len() == other.values.len()
        && one.contains_all(&other.values)
}

/// What the name servers should return for a record.
struct ExpectedAnswer<'a> {
    desired: &'a DesiredRrSet,
    /// The values of others that the record is known to have.
    unmanaged: &'a [String],
    is_proxied: bool,
}

impl ExpectedAnswer<'_> {
    fn has_values(&self, answer: &RrSet) -> bool {
        if self.is_proxied {
            !answer.values.is_empty()
        } else {
            answer.contains_all(&self.desired.values)
        }
    }

    fn matches(&self, answer: &RrSet) -> bool {
        let is_desired = |value: &String| self.desired.contains_value(value);
        if self.is_proxied {
            return self.has_values(answer) && !answer.values.iter().any(is_desired);
        }

        // A TTL of 1 stands for the provider's choice.
        let ttl = self.desired.attributes.ttl.filter(|ttl| *ttl > 1);
        let mut others = answer
            .values
            .iter()
            .filter(|value| !is_desired(value) && self.desired.could_replace(value));
        self.has_values(answer)
            && (ttl.is_none() || ttl == answer.ttl)
            && others.all(|value| self.unmanaged.contains(value))
    }
}

impl RoundContext {
    /// Looks up the records that would not be read otherwise. The result is empty if one of them
    /// needs a new address first.
    pub(crate) async fn look_first(&self, check: &RegularCheck) -> FirstLook {
        tokio::select! {
            first_look = self.round.look_at_settled(check) => first_look,
            () = self.wait_for_new_values() => FirstLook::default(),
            () = self.round.interrupt.wait() => FirstLook::default(),
        }
    }

    /// Completes when a record needs other values than it had in the last round, which may never
    /// happen.
    async fn wait_for_new_values(&self) {
        let records = &self.round.records;
        let indices: Vec<usize> = (0..records.len()).collect();

        let mut waiting = WaitingRecords::new(self, &indices, None);
        while let Some(ready) = waiting.next().await {
            for (index, known) in ready {
                let desired = records[index].template.derive_for_uplinks(&known.addresses);
                if let (DesiredRrSetOutcome::Desired(desired), Some(last_read)) =
                    (desired, &records[index].up_to_date_rrset)
                    && desired != *last_read
                {
                    return;
                }
            }
        }
        pending::<()>().await;
    }
}

impl Round {
    async fn look_at_settled(&self, check: &RegularCheck) -> FirstLook {
        let deadline = Instant::now() + TIME_LIMIT;
        let lookup = |index| (index, self.look_up_settled(index, check, deadline));
        let lookups = self.longest_unseen(check).into_iter().map(lookup).collect();

        let mut first_look = FirstLook::default();
        for (index, looks) in run_lookups(lookups, deadline).await {
            if self.note_sighting(index, &looks, check) {
                first_look.doubted.insert(index);
            }
            if !self.asks_own_server_first(index) {
                first_look.looks.insert(index, looks);
            }
        }
        first_look
    }

    /// Notes the answers about a record. Returns whether it may have changed at the provider.
    fn note_sighting(&self, index: usize, looks: &[DnsAnswers], check: &RegularCheck) -> bool {
        let managed = &self.records[index];
        let (Some(desired), Some(answers)) = (&managed.up_to_date_rrset, looks.first()) else {
            return false;
        };

        let key = managed.account_rrset_key();
        let unmanaged = self.state.lock().unmanaged_values(&key).to_vec();
        let expected =
            ExpectedAnswer { desired, unmanaged: &unmanaged, is_proxied: self.was_proxied(index) };
        let needs_read =
            check.sightings.lock().entry(key).or_default().note(answers, &expected, self.now);

        // There is nothing to read, and updates that are sent again have limits of their own.
        if self.is_write_only(index) {
            self.needs_correction(index, &desired.values, looks)
        } else {
            needs_read
        }
    }

    /// Whether this check asks the account's server for a record. That shows a change at the
    /// provider, but not what visitors get.
    pub(crate) fn asks_own_server_first(&self, index: usize) -> bool {
        self.regular_check.is_some() && self.dns_view(index) == Ok(DnsView::OwnServer)
    }

    /// Whether other regular checks look up a record at the public name servers, so that this one
    /// need not. With a long interval, they do not, because each of them reads the provider.
    pub(crate) fn has_turn_in_other_checks(&self, index: usize) -> bool {
        let Some(check) = &self.regular_check else { return false };
        if self.asks_own_server_first(index) {
            return false;
        }

        let managed = &self.records[index];
        let asked =
            check.sightings.lock().get(&managed.account_rrset_key()).map(|sighting| sighting.asked);
        managed.up_to_date_rrset.is_some()
            || asked.is_some_and(|asked| asked.abs_diff(self.now) < HOUR)
    }

    /// The records whose turn it is.
    fn longest_unseen(&self, check: &RegularCheck) -> Vec<usize> {
        let has_values = |index: &usize| {
            self.records[*index]
                .up_to_date_rrset
                .as_ref()
                .is_some_and(|known| !known.values.is_empty())
        };
        let mut indices: Vec<usize> = (0..self.records.len())
            .filter(|index| has_values(index) && self.dns_view(*index).is_ok())
            .collect();

        let sightings = check.sightings.lock();
        let asked = |index: &usize| {
            sightings.get(&self.records[*index].account_rrset_key()).map(|one| one.asked)
        };
        indices.sort_by_cached_key(asked);
        indices.truncate(MAX_RECORDS);
        indices
    }

    async fn look_up_settled(
        &self,
        index: usize,
        check: &RegularCheck,
        deadline: Instant,
    ) -> Option<Vec<DnsAnswers>> {
        let DesiredRrSet { key, values, .. } = self.records[index].up_to_date_rrset.as_ref()?;
        let zone = check.zones.get(&index);

        if let (Ok(DnsView::OwnServer), Some(Adapter::RrSets(adapter))) =
            (self.dns_view(index), self.adapter_of(index))
        {
            let read = async { adapter.get(&adapter.find_zone(zone, &key.name).await?, key).await };
            let answer = timeout_at(deadline, read).await.ok().and_then(Result::ok);
            return Some(vec![answer.map(|answer| vec![answer]).ok_or(DnsObstacle::Silence)]);
        }
        Some(self.look(index, zone, self.dns_facts(index, values, None), deadline).await)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::desired::{OwnerMark, RecordTemplate};
    use dynflare_core::record::{RecordType, RrSetKey};

    #[test]
    fn an_answer_above_the_limit_of_reads_causes_one_later() {
        let key = RrSetKey {
            name: DomainName::parse("example.org").expect("a name"),
            rtype: RecordType::A,
        };
        let template = RecordTemplate::new(key.clone(), OwnerMark::unnamed(), Vec::new());
        let mut desired = template.expect("an address record").empty_rrset();
        desired.values.push("192.0.2.9".to_owned());
        let expected = ExpectedAnswer { desired: &desired, unmanaged: &[], is_proxied: false };

        let mut sighting = DnsSighting::default();
        let reads = [(1, 0), (1, 1), (2, 2), (3, 3), (4, 4), (4, HOUR), (4, 2 * HOUR)].map(
            |(host, now)| {
                let answer = RrSet {
                    key: key.clone(),
                    values: vec![format!("192.0.2.{host}")],
                    ttl: Some(60),
                };
                sighting.note(&Ok(vec![answer]), &expected, now)
            },
        );
        assert_eq!(reads, [true, false, true, true, false, true, false]);
    }
}
