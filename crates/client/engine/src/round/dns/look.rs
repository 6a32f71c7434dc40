//! The look at DNS. A round asks the public name servers for a record, and both the decision and
//! the status use these answers. One look is enough, unless it would start or end an alarm.
//!
//! A regular check of the daemon looks while it detects the address, to spare the provider
//! (`regular_check.rs`). Every other round looks last, and only at unchanged records
//! (`dns/check.rs`). No update waits for either.

use crate::confirm::{DnsQuestion, NameServers};
use crate::round::Round;
use crate::round::isolation::run_all;
use dynflare_core::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_core::dns_rule::{DnsFacts, DnsProvider};
use dynflare_core::dns_state::DnsState;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_provider::Adapter;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

/// How many records a round looks up without a special reason.
pub(crate) const MAX_RECORDS: usize = 50;

/// The time limit for finding the name servers and for their answers.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(4);

/// How many records are looked up at the same time, because the resolvers of home routers are slow.
const MAX_LOOKUPS: usize = 8;

/// The time limit for further looks at a record, whose servers are known by then.
const FURTHER_LOOK_LIMIT: Duration = Duration::from_secs(2);

/// How often further looks are started, because their answers can be lost, too.
const MAX_FURTHER_ATTEMPTS: usize = 2;

/// What a round needs to look at DNS.
#[derive(Clone)]
pub struct DnsAccess {
    /// Asks the public name servers.
    pub name_servers: Arc<dyn NameServers>,
    /// Where the records of each account appear. The default is [`DnsView::Public`].
    pub views: BTreeMap<String, DnsView>,
}

/// Where the records of an account appear.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DnsView {
    /// At the public name servers of their zone.
    #[default]
    Public,
    /// There, and at the account's server, which is a name server itself.
    OwnServer,
    /// Not in public DNS.
    Hidden,
}

impl Round {
    /// Where a record appears, or why it is not looked up.
    pub(crate) fn dns_view(&self, index: usize) -> Result<DnsView, DnsObstacle> {
        let managed = &self.records[index];
        let access = self
            .dns
            .as_ref()
            .filter(|_| managed.is_compared_with_dns)
            .ok_or(DnsObstacle::NotAsked)?;

        match (
            access.views.get(&managed.account).copied().unwrap_or_default(),
            self.adapter_of(index),
        ) {
            (DnsView::Hidden, _) => Err(DnsObstacle::NotPublic),
            (_, Some(Adapter::Push(adapter)))
                if !adapter.is_in_dns(&managed.template.key().name) =>
            {
                Err(DnsObstacle::NotPublic)
            }
            (view, _) => Ok(view),
        }
    }

    pub(crate) fn adapter_of(&self, index: usize) -> Option<&Adapter> {
        self.accounts.get(&self.records[index].adapter_key())
    }

    /// Whether the provider of a record does not return records.
    pub(crate) fn is_write_only(&self, index: usize) -> bool {
        matches!(self.adapter_of(index), Some(Adapter::Push(_)))
    }

    /// Asks the public name servers for a record, as often as the rule needs it.
    pub(crate) async fn look(
        &self,
        index: usize,
        zone: Option<&DomainName>,
        facts: DnsFacts<'_>,
        deadline: Instant,
    ) -> Vec<DnsAnswers> {
        let earlier = self.dns_state(index);
        let mut looks = vec![self.look_once(index, zone, facts, deadline).await];

        for _ in 0..MAX_FURTHER_ATTEMPTS {
            let deadline = Instant::now() + FURTHER_LOOK_LIMIT;
            let missing = facts.missing_looks(&earlier, &looks);
            looks.extend(
                join_all((0..missing).map(|_| self.look_once(index, zone, facts, deadline))).await,
            );
        }
        looks
    }

    /// Asks them once.
    pub(crate) async fn look_once(
        &self,
        index: usize,
        zone: Option<&DomainName>,
        facts: DnsFacts<'_>,
        deadline: Instant,
    ) -> DnsAnswers {
        let access = self.dns.as_ref().ok_or(DnsObstacle::NotAsked)?;
        let key = self.records[index].template.key();
        // A write-only provider does not confirm the configured zone.
        let zone = if self.is_write_only(index) { None } else { zone };

        let question = DnsQuestion { zone, key, expected: facts.values, deadline };
        let answers = access.name_servers.look_up(question).await?;

        // The proxy hides aliases, and its IPv6 can be turned off. But it has IPv4 addresses for
        // each of its names.
        let is_missing = answers.iter().all(|answer| answer.values.is_empty());
        if is_missing && key.rtype != RecordType::A && facts.is_proxied {
            let key = &RrSetKey { name: key.name.clone(), rtype: RecordType::A };
            return access.name_servers.look_up(DnsQuestion { key, ..question }).await;
        }
        Ok(answers)
    }

    /// Whether the provider's proxy answered for a record when it was last read.
    pub(crate) fn was_proxied(&self, index: usize) -> bool {
        self.state
            .lock()
            .details(&self.records[index].account_rrset_key())
            .is_some_and(|details| details.proxied)
    }

    /// Whether this is an update from cron, which waits an hour if a look is unlikely to show
    /// something new. With `--force`, the user asks for a look.
    pub(crate) fn spares_looks(&self) -> bool {
        self.state.is_single_run() && self.mode.writes() && !self.is_forced
    }

    /// What earlier checks have seen of a record in DNS.
    pub(crate) fn dns_state(&self, index: usize) -> DnsState {
        self.state.lock().dns_state(&self.records[index].account_rrset_key())
    }

    /// What is known about a record with these values. `is_proxied` is `None` if it was not read.
    pub(crate) fn dns_facts<'a>(
        &self,
        index: usize,
        values: &'a [String],
        is_proxied: Option<bool>,
    ) -> DnsFacts<'a> {
        let key = self.records[index].account_rrset_key();
        let is_proxied = is_proxied.unwrap_or_else(|| self.was_proxied(index));
        let has_routing_lines = matches!(
            self.adapter_of(index), Some(Adapter::RrSets(adapter)) if
                adapter.has_routing_lines(&key.key)
        );

        let state = self.state.lock();
        let is_saved = state
            .published(&key)
            .is_some_and(|saved| values.iter().all(|value| saved.contains(value)));
        let mut written = if is_saved { state.last_written(&key) } else { None };
        if !self.state.is_usable() {
            // Each run would take the values for new.
            written.take_if(|at| *at == self.now);
        }

        let provider = self.dns_provider(index);
        DnsFacts {
            values,
            provider,
            is_proxied,
            has_routing_lines,
            has_working_ipv4: false,
            publication_time: self.publication_time(index, &state),
            written,
            now: self.now,
        }
    }

    /// The unusually long time that a provider may need for new values. A repeat does not start it
    /// again, because a lost name would count as healthy meanwhile.
    fn publication_time(&self, index: usize, state: &SavedState) -> Option<u64> {
        let Adapter::Push(adapter) = self.adapter_of(index)? else { return None };
        let seconds = adapter.publication_time()?.as_secs();

        let key = self.records[index].account_rrset_key();
        let changed = state.changes(&key).iter().rfind(|change| !change.to.is_empty())?.at;
        let is_last_write = state.last_written(&key) == Some(changed);
        (is_last_write || changed.abs_diff(self.now) < seconds).then_some(seconds)
    }

    fn dns_provider(&self, index: usize) -> DnsProvider {
        match self.adapter_of(index) {
            Some(Adapter::Records(_)) => DnsProvider::Cloudflare,
            Some(Adapter::Push(_)) => DnsProvider::WriteOnly,
            Some(Adapter::RrSets(_)) | None => DnsProvider::Readable,
        }
    }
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
