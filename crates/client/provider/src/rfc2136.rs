//! DNS UPDATE (RFC 2136) with TSIG signatures (RFC 8945), for BIND, Knot DNS, PowerDNS and every
//! other primary server that accepts updates.
//!
//! RRsets are read from the primary server directly. One message replaces an RRset atomically, on
//! condition that it still has the values that were read. If another client changed it in the
//! meantime, the fault is `Unconfirmed`, so that the caller reads it again.
//!
//! Two cases need additional requests. A response that comes from a wildcard (RFC 4592) looks like
//! an RRset or an alias of the name itself. So if the wildcard has the same values, an update that
//! only contains prerequisites checks the name. And a server may answer NOERROR to an update that
//! its policy ignores (PowerDNS) or that conflicts with a CNAME (RFC 2136 §3.4.2.2), so the RRset
//! is read again after a change.

mod attempt_error;
mod batch;
mod connections;
mod message;
mod refusal;
pub mod settings;
mod transport;

use self::connections::IdleConnections;
use self::message::{Rfc2136Request, Rfc2136Response, WireReplacement, WireRrSet};
use self::settings::{Rfc2136Server, Rfc2136Settings, Rfc2136SettingsError, Rfc2136Transport};
use crate::blocking_aliases::BlockingAliases;
use crate::info::{ALL_TYPES, ProviderInfo, ProviderTestEvidence};
use crate::{ProviderZone, RrSetAdapter, alias_hint};
use async_trait::async_trait;
use domain::base::Rtype;
use domain::base::iana::Rcode;
use domain::tsig::Key;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_net::BoxFuture;
use dynflare_net::dns::{EncodedName, PAYLOAD, answer_values, delegated_zone, encode_name};
use dynflare_net::{ConnectionRoute, Endpoint, Network, RequestEffect};
use itertools::Itertools;
use message::encoded;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The maximum number of simultaneous requests. Each has its own socket, and PowerDNS accepts 20
/// connections by default.
const MAX_PARALLEL: usize = 16;

/// The provider's row in the registry.
pub const INFO: ProviderInfo = ProviderInfo {
    id: "rfc2136",
    name: "RFC 2136 (DNS UPDATE)",
    types: ALL_TYPES,
    docs: "https://www.rfc-editor.org/rfc/rfc2136",
    env: settings::VARIABLES,
    setup_fields: Some(settings::SETUP_FIELDS),
    example_account: Some(settings::EXAMPLE),
    evidence: ProviderTestEvidence::Servers("BIND 9, Knot DNS and PowerDNS"),
    ..ProviderInfo::DEFAULT
};

/// Adapter for one primary server.
pub struct Rfc2136 {
    server: Endpoint,
    signer: Option<Arc<Key>>,
    transport: Rfc2136Transport,
    route: ConnectionRoute,
    network: Network,
    connections: IdleConnections,
    permits: Semaphore,
    aliases: BlockingAliases,
}

impl Rfc2136 {
    /// Checks the settings, without connecting to the server.
    pub fn new(settings: Rfc2136Settings, network: &Network) -> Result<Self, Rfc2136SettingsError> {
        let Rfc2136Settings { server, key, transport } = settings;
        let signer = key.map(|key| key.signer()).transpose()?;
        Ok(Self {
            server: Rfc2136Server::parse(&server, transport.default_port())?.0,
            signer,
            transport,
            route: ConnectionRoute {
                binding: network.socket_binding(),
                ..ConnectionRoute::default()
            },
            network: network.clone(),
            connections: IdleConnections::default(),
            permits: Semaphore::new(MAX_PARALLEL),
            aliases: BlockingAliases::default(),
        })
    }

    async fn update(
        &self,
        zone: &ProviderZone,
        sets: &[WireReplacement],
    ) -> Result<Rfc2136Response, Fault> {
        let request = Rfc2136Request::replace(&encode_name(&zone.name), sets, self.signer.as_ref());
        self.send(&request, RequestEffect::Write).await
    }

    async fn query(&self, name: &EncodedName, rtype: Rtype) -> Result<Rfc2136Response, Fault> {
        let query = async |payload| {
            let request = Rfc2136Request::question(name, rtype, payload, self.signer.as_ref());
            self.send(&request, RequestEffect::Read).await
        };
        let mut response = query(Some(PAYLOAD)).await?;
        // A server without EDNS (RFC 6891 §7).
        if matches!(response.rcode, Rcode::FORMERR | Rcode::NOTIMP) {
            response = query(None).await?;
        }
        match response.rcode {
            Rcode::NOERROR | Rcode::NXDOMAIN => Ok(response),
            _ => Err(response.refusal(RequestEffect::Read)),
        }
    }

    /// The RRset in the server's response, which may come from a wildcard. If the name is an alias,
    /// it is the CNAME RRset.
    async fn query_rrset(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        let owner = encode_name(&key.name);
        let response = self.query(&owner, Rtype::from_int(key.rtype.code())).await?;
        self.check_zone(&response, &zone.name, &key.name)?;

        let unreadable =
            |_| Fault::unexpected(format!("cannot read the server's response for {key}"));
        let aliases =
            answer_values(&response.message, &owner, RecordType::Cname).map_err(unreadable)?;
        self.aliases.note(key, aliases.first().map(|(_, target)| target.as_str()));
        let (rtype, records) = if aliases.is_empty() {
            (key.rtype, answer_values(&response.message, &owner, key.rtype).map_err(unreadable)?)
        } else {
            (RecordType::Cname, aliases)
        };

        let ttl = records.iter().map(|(ttl, _)| *ttl).min();
        let values = records.into_iter().map(|(_, text)| text).sorted().dedup().collect();
        Ok(RrSet { key: RrSetKey { name: key.name.clone(), rtype }, ttl, values })
    }

    /// Checks that a response about `name` comes from `zone`. An update of another zone would fail
    /// or have no effect.
    fn check_zone(
        &self,
        response: &Rfc2136Response,
        zone: &DomainName,
        name: &DomainName,
    ) -> Result<(), Fault> {
        let fault = |description: String, hint: &str| {
            Err(Fault::new(FaultClass::NoSuchZone, description).with_hint(hint))
        };
        if let Some(delegated) = delegated_zone(&response.message, zone, name) {
            let hint = format!(
                "update the zone {delegated} at its own servers, or delete its NS records in {zone}"
            );
            return fault(format!("{zone} delegates {delegated} to other name servers"), &hint);
        }

        let primary_hint = "set `server` to the zone's primary server";
        if !response.message.header().aa() {
            return fault(format!("{} is not authoritative for {zone}", self.server), primary_hint);
        }
        match response.soa_owner() {
            Some(owner) if owner != encode_name(zone) => {
                fault(format!("{} has no zone {zone}", self.server), primary_hint)
            }
            _ => Ok(()),
        }
    }

    /// Whether the name itself has these values, and not just a wildcard.
    async fn is_explicit(&self, zone: &ProviderZone, set: &RrSet) -> Result<bool, Fault> {
        let expect = WireRrSet::encode(set)?;
        let probe = Rfc2136Request::prerequisites_only(
            &encode_name(&zone.name),
            &expect,
            self.signer.as_ref(),
        );
        let response = self.send(&probe, RequestEffect::Read).await?;
        match response.rcode {
            Rcode::NOERROR => Ok(true),
            Rcode::NXRRSET | Rcode::NXDOMAIN => Ok(false),
            _ => Err(response.refusal(RequestEffect::Write)),
        }
    }

    /// Checks that the server returns the new values after an update.
    async fn confirm(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
        wanted: &[Vec<u8>],
    ) -> Result<(), Fault> {
        let shown = match self.read_back(zone, key, wanted.is_empty()).await {
            Ok(shown) => shown,
            Err(fault) if fault.class == FaultClass::Invalid => return Err(fault),
            Err(fault) => {
                let cause = &fault.what;
                let description = format!(
                    "the server accepted the update, but could not be queried afterwards: {cause}"
                );
                return Err(Fault { class: FaultClass::Unconfirmed, what: description, ..fault });
            }
        };

        let shown = encoded(key.rtype, &shown.values)?;
        let has_wanted_values = shown.iter().sorted().eq(wanted.iter().sorted().dedup());
        if has_wanted_values {
            return Ok(());
        }

        let description = "the server accepted the update, but does not return the new values";
        Err(Fault::new(FaultClass::Unconfirmed, description).with_hint(
            "in the server's update policy, allow this key to change this hostname and record \
             type, and set `server` to the primary server itself",
        ))
    }

    /// Reads an RRset after an update, with a single query if possible.
    async fn read_back(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
        is_deleted: bool,
    ) -> Result<RrSet, Fault> {
        if !is_deleted {
            let set = self.query_rrset(zone, key).await?;
            if set.key == *key {
                return Ok(set);
            }
        }

        // A wildcard may answer for the name if it was deleted, or if the server ignored the
        // update. Only `get` detects that.
        self.get(zone, key).await
    }
}

/// The RRset, if the name is no alias. An alias excludes other records (RFC 1034 §3.6.2).
fn without_alias(set: RrSet, key: &RrSetKey) -> Result<RrSet, Fault> {
    let is_alias = set.key != *key;
    if is_alias && let Some(target) = set.values.first() {
        let description = format!(
            "{} has a CNAME record to {target}, which conflicts with other records",
            key.name
        );
        let hint = alias_hint::for_target(target).filter(|_| key.rtype.is_address());
        let hint = hint.as_deref().unwrap_or("delete the CNAME record, or use another hostname");
        return Err(Fault::invalid(description).with_hint(hint));
    }
    Ok(set)
}

/// The name of a query that shows the wildcard which would answer for `name`; `None` if that is
/// outside of the zone.
///
/// If the name does not exist, a query for `*` below its parent is answered by the same wildcard.
/// For a name that is a wildcard itself, that is the next one above it.
fn covering_wildcard(name: &DomainName, zone: &DomainName) -> Option<DomainName> {
    let mut parent = name.parent()?;
    if name.is_wildcard() {
        parent = parent.parent()?;
    }

    if !parent.is_within(zone) {
        return None;
    }
    DomainName::parse(&format!("*.{parent}")).ok()
}

#[async_trait]
impl RrSetAdapter for Rfc2136 {
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        if let Some(zone) = zone {
            return Ok(ProviderZone::named(zone));
        }

        let mut next_name = Some(name.clone());
        while let Some(asked) = next_name {
            let response = self.query(&encode_name(&asked), Rtype::SOA).await?;
            if !response.message.header().aa() {
                break;
            }
            let owner =
                response.soa_owner().and_then(|owner| DomainName::parse(&owner.to_string()).ok());
            if let Some(zone) = owner.filter(|zone| name.is_within(zone)) {
                return Ok(ProviderZone::named(&zone));
            }
            // If the name is an alias, its parent is in the same zone, because an apex cannot be
            // one.
            next_name = asked.parent();
        }
        let description = format!("{} is not authoritative for this domain", self.server);
        Err(Fault::new(FaultClass::NoSuchZone, description)
            .with_hint("set `server` to the zone's primary server, or set the zone in the record"))
    }

    async fn get(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        let Some(wildcard) = covering_wildcard(&key.name, &zone.name) else {
            return without_alias(self.query_rrset(zone, key).await?, key);
        };

        let wildcard = RrSetKey { name: wildcard, rtype: key.rtype };
        let (set, wildcard_set) =
            tokio::join!(self.query_rrset(zone, key), self.query_rrset(zone, &wildcard));
        let set = set?;
        if set.values.is_empty() {
            return Ok(set);
        }

        let wildcard_set = wildcard_set?;
        let may_be_from_wildcard =
            wildcard_set.key.rtype == set.key.rtype && wildcard_set.values == set.values;
        if !may_be_from_wildcard || self.is_explicit(zone, &set).await? {
            return without_alias(set, key);
        }

        // The wildcard is not a record of this name (RFC 4592 §3.3.1), so the name can have its
        // own.
        Ok(RrSet { key: key.clone(), ttl: None, values: Vec::new() })
    }

    fn blocking_alias(&self, key: &RrSetKey) -> Option<String> {
        self.aliases.target(key)
    }

    async fn replace(&self, zone: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        let replacement = WireReplacement::encode(step)?;
        let response = self.update(zone, std::slice::from_ref(&replacement)).await?;
        if response.rcode != Rcode::NOERROR {
            return Err(response.refusal(RequestEffect::Write));
        }
        self.confirm(zone, &step.expect.key, &replacement.values).await
    }

    fn replace_all<'a>(
        &'a self,
        zone: &'a ProviderZone,
        steps: &'a [RrSetReplacement],
    ) -> Option<BoxFuture<'a, Vec<Result<(), Fault>>>> {
        // Several RRsets need a larger message.
        if self.transport == Rfc2136Transport::Udp {
            return None;
        }
        Some(Box::pin(self.replace_in_batches(zone, steps)))
    }
}
