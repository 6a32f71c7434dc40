//! Asks one authoritative server whether it returns the new values.

use crate::confirm::origin::check_origin;
use domain::base::iana::{Class, Rcode};
use domain::base::{Message, Rtype};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::dns_finding::DnsObstacle;
use dynflare_net::connection::local_address::for_internet;
use dynflare_net::dns::exchange::{DnsTimeouts, ask};
use dynflare_net::dns::{
    CaseMatching, DnsLookup, DnsQuery, EncodedName, PAYLOAD, Recursion, answer_values,
    delegated_zone, encode_name,
};
use dynflare_net::{ConnectionRoute, NetError, SocketBinding};
use dynflare_record_data::canonical_rdata;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

/// Short limits, because an authoritative server answers from memory. Only the network takes time.
pub(super) const TIMEOUTS: DnsTimeouts = DnsTimeouts {
    first: Duration::from_millis(500),
    udp: Duration::from_millis(1500),
    tcp: Duration::from_secs(3),
};

/// The values that the servers must return. They are compared in their canonical form, because a
/// value can be written in several ways.
#[derive(Debug)]
pub(super) struct ExpectedValues {
    zone: DomainName,
    key: RrSetKey,
    values: BTreeSet<String>,
    removed: BTreeSet<String>,
}

impl ExpectedValues {
    /// Parses the values. The error is a clause that names a value which is invalid for the record
    /// type.
    pub(super) fn new(
        zone: DomainName,
        key: RrSetKey,
        values: &[String],
        removed: &[String],
    ) -> Result<Self, String> {
        let parse_values = |values: &[String]| -> Result<BTreeSet<String>, String> {
            let parse = |value: &String| {
                canonical_rdata(key.rtype, value).map_err(|error| {
                    format!("{value:?} is not a valid {} record: {error}", key.rtype)
                })
            };
            values.iter().map(parse).collect()
        };
        let values = parse_values(values)?;
        let removed = parse_values(removed)?.difference(&values).cloned().collect();
        Ok(Self { zone, key, values, removed })
    }

    /// Checks that an answer contains the values. The error continues a sentence that begins with
    /// the server.
    fn check(&self, message: &Message<Vec<u8>>) -> Result<(), String> {
        let header = message.header();
        let RrSetKey { name, rtype } = &self.key;
        if !matches!(header.rcode(), Rcode::NOERROR | Rcode::NXDOMAIN) {
            return Err(format!("refused the query ({})", header.rcode()));
        }
        // The server does not serve the zone, or another device has answered in its place.
        if !header.aa() {
            return Err("is not authoritative for the zone".to_owned());
        }
        let values = answer_values(message, &encode_name(name), *rtype).ok();
        let found = values.and_then(|all| {
            all.iter().map(|(_, text)| canonical_rdata(*rtype, text).ok()).collect()
        });
        let found: BTreeSet<String> = found.ok_or("returned an invalid response")?;
        let is_expected = if self.values.is_empty() && self.removed.is_empty() {
            found.is_empty()
        } else {
            self.values.is_subset(&found) && self.removed.is_disjoint(&found)
        };
        if is_expected { Ok(()) } else { Err("does not return the new values".to_owned()) }
    }
}

/// The answer of a server.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ConfirmationAnswer {
    /// It returns the new values.
    Confirmed,
    /// It does not. The reason continues a sentence that begins with the server.
    Unconfirmed(String),
    /// Its answer is missing, or the local network has made it. The reason has the same form.
    Unknown(String),
    /// This machine cannot ask it, because there is no route for its address family, or because it
    /// only answers signed queries.
    Unreachable,
}

/// Sends one query to an authoritative server, with a new ID, source port and letter case.
pub(super) async fn query_server(
    server: SocketAddr,
    binding: SocketBinding,
    key: &RrSetKey,
) -> Result<Message<Vec<u8>>, NetError> {
    let name = encode_name(&key.name);
    let lookup = DnsLookup {
        name: &name,
        rtype: Rtype::from_int(key.rtype.code()),
        class: Class::IN,
        recursion: Recursion::Unwanted,
        case: CaseMatching::Exact,
        payload: Some(PAYLOAD),
    };
    let family = Some(Family::of(server.ip()));
    let route = ConnectionRoute { family, binding, ..ConnectionRoute::default() };
    ask(server, route, &DnsQuery::new(&lookup), TIMEOUTS).await
}

/// Asks a resolver once.
pub(super) async fn query_resolver(
    resolver: SocketAddr,
    binding: SocketBinding,
    name: &EncodedName,
    rtype: Rtype,
    timeouts: DnsTimeouts,
) -> Result<Message<Vec<u8>>, NetError> {
    let lookup = DnsLookup {
        name,
        rtype,
        class: Class::IN,
        recursion: Recursion::Desired,
        // The resolvers of some home routers answer in lower case.
        case: CaseMatching::Any,
        payload: Some(PAYLOAD),
    };
    let route = ConnectionRoute { binding, ..ConnectionRoute::default() };
    ask(resolver, route, &DnsQuery::new(&lookup), timeouts).await
}

/// Asks one server for the expected values.
pub(super) struct ConfirmationProbe {
    pub(super) server: SocketAddr,
    /// Whether the server is one of the `extra_servers`, which may be missing in the NS records of
    /// the zone.
    pub(super) extra: bool,
    pub(super) binding: SocketBinding,
    pub(super) expected: Arc<ExpectedValues>,
}

impl ConfirmationProbe {
    /// Sends one query.
    pub(super) async fn ask(&self) -> ConfirmationAnswer {
        let family = Family::of(self.server.ip());
        let ExpectedValues { zone, key, .. } = &*self.expected;
        let message = match query_server(self.server, self.binding, key).await {
            Ok(message) => message,
            // The route may also be missing because the server is down. Only a machine without any
            // route for this address family cannot ask it.
            Err(NetError::NoRoute { .. }) if for_internet(family, self.binding).is_none() => {
                return ConfirmationAnswer::Unreachable;
            }
            Err(error) => {
                return ConfirmationAnswer::Unknown(format!("cannot be queried: {error}"));
            }
        };
        match (self.expected.check(&message), delegated_zone(&message, zone, &key.name)) {
            (Ok(()), _) => ConfirmationAnswer::Confirmed,
            (Err(_), Some(part)) => ConfirmationAnswer::Unconfirmed(format!(
                "delegates {part}, so this record has no effect; update the zone {part} itself, or \
                 delete its NS records"
            )),
            (Err(_), None) if self.extra && message.header().rcode() == Rcode::REFUSED => {
                ConfirmationAnswer::Unreachable
            }
            (Err(reason), None) if self.extra => ConfirmationAnswer::Unconfirmed(reason),
            (Err(reason), None) => match check_origin(self.server, &message) {
                Ok(()) => ConfirmationAnswer::Unconfirmed(reason),
                Err(DnsObstacle::LocalAnswer) => ConfirmationAnswer::Unknown(
                    "cannot be checked, because the local network intercepts DNS queries"
                        .to_owned(),
                ),
                Err(_) => ConfirmationAnswer::Unknown(reason),
            },
        }
    }
}
