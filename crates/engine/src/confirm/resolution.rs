//! Looks up a name as a visitor does: at the resolver, which may have cached an old answer.

use super::Confirmer;
use super::servers::addresses;
use domain::base::Rtype;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_net::dns::encode_name;
use std::net::IpAddr;

/// The answer of the resolver.
#[derive(Clone, Debug, PartialEq, Eq)]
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
        let message = self.ask_resolvers(&encode_name(&key.name), rtype).await?;
        let name = message.canonical_name().and_then(|name| DomainName::parse(&name.to_string()).ok());
        // The TTL of an answer without addresses is that of the SOA record (RFC 2308 §5).
        let records = message.iter().flatten().map(|(record, _)| record);
        let ttls =
            records.filter(|record| [rtype, Rtype::SOA].contains(&record.rtype())).map(|record| record.ttl());
        Ok(ResolverAnswer {
            name: name.unwrap_or_else(|| key.name.clone()),
            addresses: addresses(&message),
            ttl: ttls.max().unwrap_or_default().as_secs(),
        })
    }
}
