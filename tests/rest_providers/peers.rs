//! Tests of adapters with real servers, or with independent emulations of them.

mod openapi;
mod powerdns;
mod route53;

use crate::running_fake::{key, name};
use dynflare_core::fault::Fault;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet};
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{
    Adapter, ProviderAccount, ProviderZone, RequestBudgets, RrSetAdapter, registry, rest,
};
use std::sync::Arc;

/// An adapter for an account at such a server, with the real clock.
pub(crate) fn open(id: &str, base: Option<&str>, fields: &[(&str, &str)]) -> Arc<dyn RrSetAdapter> {
    let info = registry::find(id).expect("a provider of this id");
    let field = |key: &str| info.fields.iter().find(|field| field.key == key).expect("a field").key;
    let fields = fields.iter().map(|(key, value)| (field(key), Secret::new(*value))).collect();
    let base = base.map(|base| base.parse().expect("a base"));
    let account = ProviderAccount { provider: info, base, fields };
    let network = Network::new(NetworkSettings::default());
    let Some(Adapter::RrSets(adapter)) =
        rest::open(&account, &network, &RequestBudgets::new(), dynflare_engine::now)
    else {
        panic!("{id} is not a REST provider");
    };
    adapter
}

/// The zone with this name, or the zone that the adapter finds.
pub(crate) async fn zone(adapter: &dyn RrSetAdapter, told: Option<&str>) -> ProviderZone {
    let told = told.map(name);
    adapter.find_zone(told.as_ref(), &name("home.example.org")).await.expect("the zone is there")
}

pub(crate) async fn get(adapter: &dyn RrSetAdapter, text: &str, rtype: RecordType) -> RrSet {
    let zone = zone(adapter, Some("example.org")).await;
    adapter.get(&zone, &key(text, rtype)).await.expect("the set can be read")
}

/// Reads the RRset and replaces it with these values.
pub(crate) async fn put(
    adapter: &dyn RrSetAdapter,
    (text, rtype): (&str, RecordType),
    values: &[&str],
    ttl: u32,
) -> Result<(), Fault> {
    let zone = zone(adapter, Some("example.org")).await;
    let expect = adapter.get(&zone, &key(text, rtype)).await?;
    let mut values: Vec<String> = values.iter().map(|value| (*value).to_owned()).collect();
    values.sort();
    adapter.replace(&zone, &RrSetReplacement { expect, values, ttl }).await
}
