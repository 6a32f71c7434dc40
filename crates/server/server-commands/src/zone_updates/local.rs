//! The provider `local`: zones of the built-in name server.
//!
//! All records of a round are written in one change, which causes one write to the disk and one new
//! serial number. The name server makes a change durable before it answers with it, so nothing is
//! saved here.

use async_trait::async_trait;
use dynflare_authoritative_dns::{ChangeError, ZoneRrSetChange};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RrSet, RrSetKey};
use dynflare_ddns_server::name_server::CurrentNameServer;
use dynflare_net::BoxFuture;
use dynflare_provider::{ProviderZone, RrSetAdapter};
use std::net::IpAddr;

/// The built-in name server.
#[derive(Clone)]
pub struct LocalProvider(pub CurrentNameServer);

impl LocalProvider {
    /// The addresses of a record.
    pub(super) fn addresses(&self, key: &RrSetKey) -> Vec<IpAddr> {
        let set = self.0.load().rrset(&key.name, key.rtype);
        set.map_or_default(|set| set.values.iter().filter_map(|value| value.parse().ok()).collect())
    }

    /// The number of names with records below this one, counted up to `limit`.
    pub(super) fn count_names_below(&self, parent: &DomainName, limit: usize) -> usize {
        self.0.load().count_names_below(parent, limit)
    }

    async fn change(
        &self,
        zone: &ProviderZone,
        changes: Vec<ZoneRrSetChange>,
    ) -> Result<(), Fault> {
        self.0
            .load_full()
            .change(&zone.name, changes)
            .await
            .map(drop)
            .map_err(|error| fault(&error))
    }
}

fn change(step: &RrSetReplacement) -> ZoneRrSetChange {
    let RrSetReplacement { expect, values, ttl } = step;
    ZoneRrSetChange {
        set: RrSet { key: expect.key.clone(), ttl: Some(*ttl), values: values.clone() },
        expect: Some(expect.values.clone()),
    }
}

fn fault(error: &ChangeError) -> Fault {
    let class = match error {
        ChangeError::NoZone(_) => FaultClass::NoSuchZone,
        ChangeError::OutsideZone(_) => FaultClass::NoSuchName,
        ChangeError::Malformed { .. }
        | ChangeError::CnameConflict(_)
        | ChangeError::TooManyRecords => FaultClass::Invalid,
        // Another client has changed the record. It is read again.
        ChangeError::Unexpected { .. } => FaultClass::Unconfirmed,
        ChangeError::Store(_) | ChangeError::Stopped => FaultClass::Unavailable,
    };
    Fault::new(class, error.to_string())
}

#[async_trait]
impl RrSetAdapter for LocalProvider {
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        // The records of a round always name their zone, so no zone is searched.
        let none = || {
            Fault::new(FaultClass::NoSuchZone, format!("{name} is not in a zone of this server"))
        };
        zone.map(|zone| ProviderZone { id: zone.to_string(), name: zone.clone() }).ok_or_else(none)
    }

    async fn get(&self, _: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        let set = self.0.load().rrset(&key.name, key.rtype);
        Ok(set.unwrap_or_else(|| RrSet { key: key.clone(), ttl: None, values: Vec::new() }))
    }

    async fn replace(&self, zone: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        self.change(zone, vec![change(step)]).await
    }

    fn replace_all<'a>(
        &'a self,
        zone: &'a ProviderZone,
        steps: &'a [RrSetReplacement],
    ) -> Option<BoxFuture<'a, Vec<Result<(), Fault>>>> {
        Some(Box::pin(async move {
            match self.change(zone, steps.iter().map(change).collect()).await {
                // One change made the whole batch fail. Applying them one by one shows which.
                Err(fault) if steps.len() != 1 && fault.class != FaultClass::Unavailable => {
                    let mut results = Vec::with_capacity(steps.len());
                    for step in steps {
                        results.push(self.replace(zone, step).await);
                    }
                    results
                }
                result => vec![result; steps.len()],
            }
        }))
    }
}
