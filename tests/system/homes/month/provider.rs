//! Two simulated providers: one with single records, and one that replaces whole sets. Each name
//! has one option.

use super::home::MonthHome;
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{RecordChange, RrSetReplacement};
use dynflare_core::record::{Record, RecordAttributes, RrSet, RrSetKey};
use dynflare_core::saved_state::dns_finding::DnsAnswers;
use dynflare_engine::confirm::{DnsQuestion, NameServers};
use dynflare_net::BoxFuture;
use dynflare_provider::cloudflare;
use dynflare_provider::registry::ProviderInfo;
use dynflare_provider::{Adapter, ProviderZone, RecordAdapter, RecordFilter, RrSetAdapter};
use std::collections::BTreeMap;
use std::future::ready;
use std::sync::Arc;
use tokio::time::Instant;

/// The accounts. Each has the name `ACCOUNT.example.org`.
pub(super) const ACCOUNTS: [&str; 2] = ["records", "sets"];

/// A record at a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StoredRecord {
    /// Empty if the record was deleted.
    pub(super) address: String,
    /// `proxied=true` at the first provider, and the longer of two TTLs at the second.
    pub(super) option: bool,
}

pub(super) fn ttl(option: bool) -> u32 {
    if option { 600 } else { 300 }
}

/// The value of the option, if these attributes contain it.
pub(super) fn option_of(attributes: &RecordAttributes) -> Option<bool> {
    attributes.proxied.or(attributes.ttl.map(|seconds| seconds == ttl(true)))
}

pub(super) fn adapters(home: &MonthHome) -> BTreeMap<String, Adapter> {
    let adapters =
        [Adapter::Records(Arc::new(home.clone())), Adapter::RrSets(Arc::new(home.clone()))];
    ACCOUNTS.map(str::to_owned).into_iter().zip(adapters).collect()
}

impl MonthHome {
    fn answer<T: Send + 'static>(
        &self,
        answer: impl FnOnce() -> T,
    ) -> BoxFuture<'_, Result<T, Fault>> {
        let is_down = self.lock().is_provider_down();
        Box::pin(ready(if is_down {
            Err(Fault::new(FaultClass::Unavailable, "no answer"))
        } else {
            Ok(answer())
        }))
    }

    fn read(&self, key: &RrSetKey) -> Option<StoredRecord> {
        let mut home = self.lock();
        if home.lists_other_names() {
            home.referee.note_hidden(key);
            return None;
        }
        home.referee.read(key)
    }

    fn zone(&self) -> BoxFuture<'_, Result<ProviderZone, Fault>> {
        self.answer(|| ProviderZone {
            name: DomainName::parse("example.org").expect("a name"),
            id: "1".to_owned(),
        })
    }
}

#[async_trait]
impl RecordAdapter for MonthHome {
    fn info(&self) -> &'static ProviderInfo {
        &cloudflare::INFO
    }

    async fn preconnect(&self) {}

    async fn find_zone(
        &self,
        _: Option<&DomainName>,
        _: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        self.zone().await
    }

    async fn list_records(
        &self,
        _: &ProviderZone,
        filter: RecordFilter<'_>,
    ) -> Result<Vec<Record>, Fault> {
        // Before a deleted record is created again, the round may look for a wildcard.
        let name = DomainName::parse("records.example.org").expect("a name");
        let all = Family::BOTH.map(|family| RrSetKey { name: name.clone(), rtype: family.into() });
        let keys = match filter {
            RecordFilter::Keys(keys) => keys,
            RecordFilter::All => &all,
        };

        let record = |key: &RrSetKey| {
            let StoredRecord { address, option } = self.read(key)?;
            let comment = Some("dynflare".to_owned());
            let attributes =
                RecordAttributes { proxied: Some(option), comment, ..RecordAttributes::default() };
            Some(Record { id: key.to_string(), key: key.clone(), content: address, attributes })
        };
        self.answer(|| keys.iter().filter_map(record).collect()).await
    }

    async fn apply(&self, _: &ProviderZone, changes: &[RecordChange]) -> Vec<Result<(), Fault>> {
        for change in changes {
            let (key, address, option) = match change {
                RecordChange::Create { key, content, attributes } => {
                    (key, content, attributes.proxied)
                }
                RecordChange::Update { record, content, attributes } => (
                    &record.key,
                    content.as_ref().unwrap_or(&record.content),
                    attributes.proxied.or(record.attributes.proxied),
                ),
                RecordChange::Delete { record } => panic!("{} was deleted", record.key),
            };
            let stored = StoredRecord { address: address.clone(), option: option == Some(true) };
            self.lock().referee.write(key, stored, matches!(change, RecordChange::Create { .. }));
        }
        vec![Ok(()); changes.len()]
    }
}

#[async_trait]
impl RrSetAdapter for MonthHome {
    async fn find_zone(
        &self,
        _: Option<&DomainName>,
        _: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        self.zone().await
    }

    async fn get(&self, _: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        self.answer(|| {
            let stored = self.read(key);
            let ttl = stored.as_ref().map(|stored| ttl(stored.option));
            RrSet {
                key: key.clone(),
                ttl,
                values: stored.into_iter().map(|stored| stored.address).collect(),
            }
        })
        .await
    }

    async fn replace(&self, _: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        let [address] = step.values.as_slice() else { panic!("not exactly one address: {step:?}") };
        let stored = StoredRecord { address: address.clone(), option: step.ttl == ttl(true) };
        self.answer(|| {
            self.lock().referee.write(&step.expect.key, stored, step.expect.values.is_empty());
        })
        .await
    }
}

#[async_trait]
impl NameServers for MonthHome {
    async fn canonical_name(&self, key: &RrSetKey) -> Option<DomainName> {
        Some(key.name.clone())
    }

    async fn find_delegation(
        &self,
        _: &DomainName,
        _: &RrSetKey,
        _: Instant,
    ) -> Option<DomainName> {
        None
    }

    async fn look_up(&self, question: DnsQuestion<'_>) -> DnsAnswers {
        let key = question.key;
        let home = self.lock();
        let StoredRecord { address, option } = home.referee.in_dns(key);
        let answer = |address: &str| {
            let values = Some(address.to_owned()).filter(|address| !address.is_empty());
            RrSet { key: key.clone(), ttl: Some(ttl(option)), values: values.into_iter().collect() }
        };

        let is_proxied = home.referee.is_proxied(&key.name);
        let current = answer(if is_proxied { "104.16.0.1" } else { &address });
        let second = if home.has_lagging_server() { answer("192.0.2.98") } else { current.clone() };
        Ok(vec![current, second])
    }
}

/// Whether the option of this record is the proxy.
pub(super) fn has_proxy(key: &RrSetKey) -> bool {
    key.name.as_str().starts_with(ACCOUNTS[0])
}
