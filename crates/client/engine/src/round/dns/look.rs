//! Asks the public name servers for a record, and collects the facts with which their answers are
//! judged. One look is enough, unless it would start or end an alarm.

use crate::confirm::DnsQuestion;
use crate::round::input::DnsView;
use crate::round::isolation::run_all;
use crate::round::record::RoundRecord;
use dynflare_core::Timestamp;
use dynflare_core::decision::dns_rule::{DnsFacts, DnsProvider};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_core::saved_state::dns_state::DnsState;
use dynflare_core::whole_seconds;
use dynflare_provider::Adapter;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

/// How many records a round looks up without a special reason.
pub(super) const MAX_RECORDS: usize = 50;

/// The time limit for finding the name servers and for their answers.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(4);

/// How many records are looked up at the same time, because the resolvers of home routers are slow.
const MAX_LOOKUPS: usize = 8;

/// The time limit for further looks at a record, whose servers are known by then.
const FURTHER_LOOK_LIMIT: Duration = Duration::from_secs(2);

/// How often further looks are started, because their answers can be lost, too.
const MAX_FURTHER_ATTEMPTS: usize = 2;

impl RoundRecord<'_> {
    /// Where the record appears, or why it is not looked up.
    pub(crate) fn dns_view(self) -> Result<DnsView, DnsObstacle> {
        let access = self.round().dns.as_ref().filter(|_| self.is_compared_with_dns);
        let access = access.ok_or(DnsObstacle::NotAsked)?;

        let view = access.views.get(&self.account).copied().unwrap_or_default();
        let is_hidden = view == DnsView::Hidden
            || matches!(self.adapter(), Adapter::Push(adapter) if !adapter.is_in_dns(self.name()));
        if is_hidden { Err(DnsObstacle::NotPublic) } else { Ok(view) }
    }

    /// Asks the public name servers for the record, as often as the rule needs it.
    pub(crate) async fn look(
        self,
        zone: Option<&DomainName>,
        facts: DnsFacts<'_>,
        deadline: Instant,
    ) -> Vec<DnsAnswers> {
        let earlier = self.dns_state();
        let mut looks = vec![self.look_once(zone, facts, deadline).await];

        for _ in 0..MAX_FURTHER_ATTEMPTS {
            let deadline = Instant::now() + FURTHER_LOOK_LIMIT;
            let missing = facts.missing_looks(&earlier, &looks);
            let further = (0..missing).map(|_| self.look_once(zone, facts, deadline));
            looks.extend(join_all(further).await);
        }
        looks
    }

    /// Asks them once.
    pub(super) async fn look_once(
        self,
        zone: Option<&DomainName>,
        facts: DnsFacts<'_>,
        deadline: Instant,
    ) -> DnsAnswers {
        let access = self.round().dns.as_ref().ok_or(DnsObstacle::NotAsked)?;
        let key = self.key();
        // A write-only provider does not confirm the configured zone.
        let zone = if self.is_write_only() { None } else { zone };

        let question = DnsQuestion { zone, key, expected: facts.values, deadline };
        let answers = access.name_servers.look_up(question).await?;

        // The first resolver may have an internal copy of the zone. If it was slow, the next one
        // has named the public servers, where such a record is not meant to appear.
        let has_record = answers.iter().any(|answer| answer.contains_all(facts.values));
        let is_public =
            || facts.provider == DnsProvider::Cloudflare || self.dns_state().is_proven();
        if !has_record && access.name_servers.is_fallback(&key.name) && !is_public() {
            return Err(DnsObstacle::NoServers);
        }

        // The proxy hides aliases, and its IPv6 can be turned off. But it has IPv4 addresses for
        // each of its names.
        let is_missing = answers.iter().all(|answer| answer.values.is_empty());
        if is_missing && key.rtype != RecordType::A && facts.is_proxied {
            let key = &RrSetKey { name: key.name.clone(), rtype: RecordType::A };
            return access.name_servers.look_up(DnsQuestion { key, ..question }).await;
        }
        Ok(answers)
    }

    /// Asks them once for any record of this name at a write-only provider.
    pub(crate) async fn look_at_name(
        self,
        key: &RrSetKey,
        expected: &[String],
        deadline: Instant,
    ) -> DnsAnswers {
        let access = self.round().dns.as_ref().ok_or(DnsObstacle::NotAsked)?;
        access.name_servers.look_up(DnsQuestion { zone: None, key, expected, deadline }).await
    }

    /// Whether the provider's proxy answered for the record when it was last read.
    pub(super) fn was_proxied(self) -> bool {
        self.state().details(&self.account_rrset_key()).is_some_and(|details| details.proxied)
    }

    /// What earlier checks have seen of the record in DNS.
    pub(crate) fn dns_state(self) -> DnsState {
        self.state().dns_state(&self.account_rrset_key())
    }

    /// Whether a write-only provider gets these values again, because of what the looks show.
    pub(crate) fn needs_correction(self, values: &[String], looks: &[DnsAnswers]) -> bool {
        let repeats = self.state().push_repeats(&self.account_rrset_key());
        self.dns_facts(values, None).needs_repeat(&self.dns_state(), looks, repeats)
    }

    /// What is known about the record with these values. `is_proxied` is `None` if it was not read.
    pub(crate) fn dns_facts(self, values: &[String], is_proxied: Option<bool>) -> DnsFacts<'_> {
        let is_proxied = is_proxied.unwrap_or_else(|| self.was_proxied());
        let (provider, has_routing_lines) = match self.adapter() {
            Adapter::Records(adapter) if adapter.info().capabilities.cloudflare_dns => {
                (DnsProvider::Cloudflare, false)
            }
            Adapter::Records(_) => (DnsProvider::Readable, false),
            Adapter::RrSets(adapter) => {
                // Like a routing line, a CDN makes the name servers return other values.
                let key = self.key();
                (
                    DnsProvider::Readable,
                    adapter.has_routing_lines(key) || adapter.is_behind_cdn(key),
                )
            }
            Adapter::Push(_) => (DnsProvider::WriteOnly, false),
        };

        let state = self.state();
        DnsFacts {
            values,
            provider,
            is_proxied,
            has_routing_lines,
            has_working_ipv4: false,
            publication_time: self.publication_time(&state),
            written: self.written_at(values, &state),
            now: self.now(),
        }
    }

    /// When these values were last written, if the state knows that.
    pub(super) fn written_at(self, values: &[String], state: &SavedState) -> Option<Timestamp> {
        let key = self.account_rrset_key();
        let saved = state.published(&key)?;
        let written = state.last_written(&key)?;

        let has_values = values.iter().all(|value| saved.contains(value));
        // Without a usable state, each run would take the values for new.
        let only_seems_new = !self.round().state.is_usable() && written == self.now();
        (has_values && !only_seems_new).then_some(written)
    }

    /// The unusually long time that a provider may need for new values. A repeat does not start it
    /// again, because a lost name would count as healthy meanwhile.
    fn publication_time(self, state: &SavedState) -> Option<Duration> {
        let Adapter::Push(adapter) = self.adapter() else { return None };
        let time = whole_seconds(adapter.publication_time()?);

        let key = self.account_rrset_key();
        let changed = state.changes(&key).iter().rfind(|change| !change.to.is_empty())?.at;
        let is_last_write = state.last_written(&key) == Some(changed);
        (is_last_write || changed.distance(self.now()) < time).then_some(time)
    }
}

/// Asks once for each of these records, which should have these values.
pub(crate) async fn look_once_at<'a>(
    records: &[(RoundRecord<'a>, &[String])],
) -> BTreeMap<RoundRecord<'a>, DnsAnswers> {
    let deadline = Instant::now() + TIME_LIMIT;

    let mut lookups = Vec::new();
    for &(record, values) in records {
        let facts = record.dns_facts(values, None);
        lookups.push((record, async move { Some(record.look_once(None, facts, deadline).await) }));
    }
    run_lookups(lookups, deadline).await
}

/// Runs lookups at the name servers, and returns their answers. None starts after the deadline.
pub(crate) async fn run_lookups<K: Ord, T>(
    lookups: Vec<(K, impl Future<Output = Option<T>>)>,
    deadline: Instant,
) -> BTreeMap<K, T> {
    let permits = &Semaphore::new(MAX_LOOKUPS);
    let limit = |lookup| async move {
        let _permit = timeout_at(deadline, permits.acquire()).await.ok()?;
        lookup.await
    };
    answers(run_all(lookups.into_iter().map(|(key, lookup)| (key, limit(lookup))).collect()).await)
}

/// The results of the lookups that have found something.
pub(crate) fn answers<K: Ord, T>(results: Vec<(K, Result<Option<T>, Fault>)>) -> BTreeMap<K, T> {
    results.into_iter().filter_map(|(key, result)| Some((key, result.ok()??))).collect()
}
