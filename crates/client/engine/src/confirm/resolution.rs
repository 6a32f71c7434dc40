//! Looks up a name as a visitor does: at the resolver, which may have cached an old answer.

use crate::confirm::Confirmer;
use crate::confirm::servers::addresses;
use domain::base::Rtype;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_net::dns::encode_name;
use futures_util::{StreamExt, stream};
use itertools::Itertools;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::sleep;

/// How many names are tested at the same time, because the resolvers of home routers are slow.
const MAX_TESTS: usize = 8;

/// How long the tests of all names may take.
const TEST_TIME: Duration = Duration::from_secs(5);

/// The answer of the resolver.
#[derive(Debug)]
pub struct ResolverAnswer {
    /// The name that has the addresses. It differs from the requested one if that is an alias.
    pub name: DomainName,
    /// The addresses. There may be none.
    pub addresses: Vec<IpAddr>,
    /// How many more seconds the resolver keeps this answer.
    pub ttl: u32,
}

impl Confirmer {
    /// Asks the system's resolvers for the addresses of a name. The error is a clause.
    pub async fn resolve(&self, key: &RrSetKey) -> Result<ResolverAnswer, String> {
        let rtype = Rtype::from_int(key.rtype.code());
        let message = self
            .ask_resolvers(&encode_name(&key.name), rtype)
            .await
            .map_err(|error| error.reason)?;
        let name =
            message.canonical_name().and_then(|name| DomainName::parse(&name.to_string()).ok());
        // The TTL of an answer without addresses is that of the SOA record (RFC 2308 §5).
        let records = message.iter().flatten().map(|(record, _)| record);
        let ttls = records
            .filter(|record| [rtype, Rtype::SOA].contains(&record.rtype()))
            .map(|record| record.ttl());
        Ok(ResolverAnswer {
            name: name.unwrap_or_else(|| key.name.clone()),
            addresses: addresses(&message),
            ttl: ttls.max().unwrap_or_default().as_secs(),
        })
    }

    /// Whether the resolvers return a record of this type, also through an alias. `None` if they do
    /// not answer.
    pub async fn has_record(&self, key: &RrSetKey) -> Option<bool> {
        let rtype = Rtype::from_int(key.rtype.code());
        let message = self.ask_resolvers(&encode_name(&key.name), rtype).await.ok()?;
        Some(message.answer().ok()?.flatten().any(|record| record.rtype() == rtype))
    }

    /// The names for which the resolvers return SERVFAIL although they work for other domains, in
    /// alphabetical order.
    pub async fn find_failing_names(&self, keys: &[RrSetKey]) -> Vec<DomainName> {
        let mut tests = Vec::new();
        for key in keys {
            tests.push(async move { self.is_failing(key).await.then(|| key.name.clone()) });
        }

        let results = stream::iter(tests).buffer_unordered(MAX_TESTS).take_until(sleep(TEST_TIME));
        let names: Vec<Option<DomainName>> = results.collect().await;
        names.into_iter().flatten().sorted().collect()
    }

    async fn is_failing(&self, key: &RrSetKey) -> bool {
        let response =
            self.ask_resolvers(&encode_name(&key.name), Rtype::from_int(key.rtype.code())).await;
        if !response.is_err_and(|error| error.is_server_failure) {
            return false;
        }

        // A resolver without a connection still answers from its cache, so the other domain is a
        // new one each time.
        let top_level = key.name.as_str().rsplit('.').next().unwrap_or_default();
        let Ok(other) =
            DomainName::parse(&format!("dynflare-test-{}.{top_level}", crate::now().as_secs()))
        else {
            return false;
        };
        self.ask_resolvers(&encode_name(&other), Rtype::A).await.is_ok()
    }
}
