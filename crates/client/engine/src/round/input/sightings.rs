//! What the name servers have returned in the daemon's regular checks. An answer that is both
//! unexpected and new makes the daemon read the record at its provider.

use dynflare_core::Timestamp;
use dynflare_core::desired::{DesiredRrSet, DriftPolicy};
use dynflare_core::record::{AccountRrSetKey, RrSet};
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// How often in an hour name servers can make the daemon read a record that then needs no change.
const MAX_READS: usize = 3;
pub(crate) const HOUR: Duration = Duration::from_hours(1);

/// What the name servers have returned for each record since it was last changed.
pub type DnsSightings = Arc<Mutex<BTreeMap<AccountRrSetKey, DnsSighting>>>;

/// The same for one record.
#[derive(Debug, Default)]
pub struct DnsSighting {
    pub(crate) asked: Timestamp,
    /// The answers of the last check. `None` before the first one.
    answers: Option<Vec<RrSet>>,
    /// When unexpected answers have caused a read.
    reads: Vec<Timestamp>,
}

impl DnsSighting {
    /// Forgets what was returned before the record was changed.
    pub fn reset(&mut self) {
        *self = Self { asked: self.asked, ..Self::default() };
    }

    /// Notes the answers of a check. Returns whether the provider should be read. That happens once
    /// for each new answer, because a server may lag for hours.
    pub(crate) fn note(
        &mut self,
        answers: &DnsAnswers,
        expected: &ExpectedAnswer,
        now: Timestamp,
    ) -> bool {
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
        self.reads.retain(|at| at.distance(now) < HOUR);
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
pub(crate) struct ExpectedAnswer<'a> {
    pub(crate) desired: &'a DesiredRrSet,
    /// The values of others that the record is known to have.
    pub(crate) unmanaged: &'a [String],
    pub(crate) is_proxied: bool,
}

impl ExpectedAnswer<'_> {
    fn matches(&self, answer: &RrSet) -> bool {
        let is_desired = |value: &String| self.desired.contains_value(value);
        if self.is_proxied {
            return !answer.values.is_empty() && !answer.values.iter().any(is_desired);
        }

        // A TTL of 1 stands for the provider's choice.
        let ttl = self.desired.attributes.ttl.filter(|ttl| *ttl > 1);
        let is_ttl_free = ttl.is_none() || self.desired.on_drift == DriftPolicy::Ignore;
        let mut others = answer
            .values
            .iter()
            .filter(|value| !is_desired(value) && self.desired.could_replace(value));
        answer.contains_all(&self.desired.values)
            && (is_ttl_free || ttl == answer.ttl)
            && others.all(|value| self.unmanaged.contains(value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::desired::{OwnerMark, RecordTemplate};
    use dynflare_core::name::DomainName;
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
        let reads =
            [(1, 0), (1, 1), (2, 2), (3, 3), (4, 4), (4, HOUR.as_secs()), (4, 2 * HOUR.as_secs())]
                .map(|(host, now)| {
                    let answer = RrSet {
                        key: key.clone(),
                        values: vec![format!("192.0.2.{host}")],
                        ttl: Some(60),
                    };
                    sighting.note(&Ok(vec![answer]), &expected, Timestamp::from_secs(now))
                });
        assert_eq!(reads, [true, false, true, true, false, true, false]);
    }
}
