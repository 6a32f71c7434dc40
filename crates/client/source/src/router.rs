//! Asks the home router for its external address by PCP, NAT-PMP and UPnP.
//!
//! The router's address comes from the routing table or from the user. Its answer is easy to forge
//! on the local network, so the router has no vote unless the user trusts it. [`query_router`]
//! serves the report about address translation, so it also returns addresses that are not public.
//! Only IPv4 is supported: IPv6 is not translated, and the machine's own interfaces show the IPv6
//! address.

pub mod announce;
pub mod events;
mod exchange;
mod forwarding;
mod gateway;
mod nat_pmp;
mod pcp;
mod ssdp;
mod upnp;
mod xml;

pub use forwarding::{RouterForwarding, query_forwarding};
pub use gateway::all as gateways;

/// Exports for the fuzz targets.
pub(super) mod fuzzing {
    pub use super::nat_pmp::fuzz as nat_pmp;
    pub use super::pcp::fuzz as pcp;
    pub use super::ssdp::fuzz as ssdp;
    pub use super::upnp::fuzz as upnp;
}

use crate::failure::{unavailable, unexpected};
use crate::refusal::allow_hint;
use crate::text::split_spec;
use crate::{Engine, Source, SourceError, SourceQuestion};
use async_trait::async_trait;
use dynflare_core::address::{Family, SpecialPurposeBlock};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::quorum::Opinion;
use dynflare_net::connection::udp::RetransmitTiming;
use dynflare_net::http::{BaseUrl, BaseUrlError};
use dynflare_net::resource::Resource;
use dynflare_net::{ConnectionRoute, Network, SocketBinding};
use parking_lot::Mutex;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;
use tokio::time::Instant;

/// The port on which routers accept PCP and NAT-PMP (RFC 6886 §3.1, RFC 6887 §19.1).
const PORT: u16 = 5351;

/// The protocols for asking a router.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RouterProtocol {
    /// RFC 6887.
    Pcp,
    /// RFC 6886.
    NatPmp,
    /// UPnP IGD, versions 1 and 2.
    Upnp,
}

impl RouterProtocol {
    /// All protocols, the one with the best protection against forgery first.
    pub const ALL: [Self; 3] = [Self::Pcp, Self::NatPmp, Self::Upnp];

    /// The name in specs, tables and machine-readable output.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// The operator name of all router sources, whatever the protocol.
pub(super) const OPERATOR: &str = "router";

/// Describes the default gateway in lists of hosts.
pub const DEFAULT_HOST: &str = "your router";

/// What the router reported.
#[derive(Debug, Default)]
pub struct RouterReport {
    /// The gateway of the default route. `None` if there is no default route.
    pub gateway: Option<IpAddr>,
    /// The external address of the router, public or not.
    pub external: Option<IpAddr>,
    /// The same, or `0.0.0.0` if the router reports that it has no address.
    pub reported: Option<IpAddr>,
    /// The protocol that returned the address.
    pub protocol: Option<RouterProtocol>,
    /// The errors of the protocols that failed before an address was found.
    pub faults: Vec<(RouterProtocol, Fault)>,
}

/// Asks the router by all protocols in parallel and stops at the first that returns its address.
pub async fn query_router(
    network: &Network,
    route: ConnectionRoute,
    timeout: Duration,
) -> RouterReport {
    let mut report = RouterReport::default();
    let client = RouterClient::new(network, route, timeout);
    let gateway = match client.default_gateway() {
        Ok(Some(gateway)) => gateway,
        Ok(None) => return report,
        Err(fault) => {
            report.faults = RouterProtocol::ALL.map(|protocol| (protocol, fault.clone())).to_vec();
            return report;
        }
    };
    report.gateway = Some(IpAddr::V4(gateway));
    let (endpoint, errors) = (&RouterEndpoint::Gateway(gateway), Mutex::new(Vec::new()));
    let note_error = |protocol, error| errors.lock().push((protocol, error));
    let attempt = |protocol| async move {
        // The future is large, and exists three times.
        let answer = Box::pin(client.ask(protocol, endpoint)).await;
        answer.map(|external| (protocol, external)).map_err(|error| note_error(protocol, error))
    };
    let found = tokio::select! {
        biased;
        Ok(found) = attempt(RouterProtocol::Pcp) => Some(found),
        Ok(found) = attempt(RouterProtocol::NatPmp) => Some(found),
        Ok(found) = attempt(RouterProtocol::Upnp) => Some(found),
        else => None,
    };
    let errors: Vec<(_, RouterError)> = errors.into_inner();
    let unusable = errors.iter().filter_map(|(protocol, error)| Some((*protocol, error.external?)));
    if let Some((protocol, address)) = best_answer(found.into_iter().chain(unusable)) {
        report.reported = Some(address);
        if !address.is_unspecified() {
            report.protocol = Some(protocol);
            report.external = Some(address);
        }
    }
    report.faults =
        errors.into_iter().map(|(protocol, error)| (protocol, error.failure.fault)).collect();
    report
}

/// The first answer with an address, or else the first [empty one](RouterError::empty_answer).
fn best_answer(
    answers: impl Iterator<Item = (RouterProtocol, Ipv4Addr)>,
) -> Option<(RouterProtocol, IpAddr)> {
    let (protocol, address) = answers.min_by_key(|(_, address)| address.is_unspecified())?;
    Some((protocol, address.into()))
}

/// Why a protocol returned no usable address. `external` is the router's address if that address is
/// the reason.
#[derive(Debug)]
struct RouterError {
    failure: Box<SourceError>,
    external: Option<Ipv4Addr>,
}

impl RouterError {
    /// The router reports that it has no address, which counts as `0.0.0.0`. Many routers give this
    /// answer instead of an address that is not public.
    fn empty_answer(fault: Fault) -> Self {
        Self { external: Some(Ipv4Addr::UNSPECIFIED), ..fault.into() }
    }
}

impl<E: Into<SourceError>> From<E> for RouterError {
    fn from(error: E) -> Self {
        Self { failure: Box::new(error.into()), external: None }
    }
}

/// The device to ask.
#[derive(Clone, Debug)]
enum RouterEndpoint {
    /// The router at this address.
    Gateway(Ipv4Addr),
    /// The UPnP device with this description URL, from the configuration.
    Described(ssdp::DescriptionUrl),
}

/// How the router is reached, and until when it may answer.
#[derive(Clone, Copy)]
struct RouterClient<'a> {
    network: &'a Network,
    route: ConnectionRoute,
    end: Instant,
}

impl<'a> RouterClient<'a> {
    fn new(network: &'a Network, route: ConnectionRoute, timeout: Duration) -> Self {
        Self { network, route, end: Instant::now() + timeout }
    }

    /// The gateway of the default route, for the socket binding of the route or else that of the
    /// network.
    fn default_gateway(self) -> Result<Option<Ipv4Addr>, Fault> {
        let is_bound = self.route.binding != SocketBinding::default();
        gateway::default(if is_bound { self.route.binding } else { self.network.socket_binding() })
    }

    /// The time that is left.
    fn remaining(self) -> Duration {
        self.end.saturating_duration_since(Instant::now())
    }

    /// Repeats a request after this wait for the first time, and then until the time is up.
    fn timing(self, first: Duration) -> RetransmitTiming {
        RetransmitTiming { first, end: self.end }
    }

    async fn ask(
        self,
        protocol: RouterProtocol,
        endpoint: &RouterEndpoint,
    ) -> Result<Ipv4Addr, RouterError> {
        match (protocol, endpoint) {
            (RouterProtocol::Pcp, RouterEndpoint::Gateway(gateway)) => {
                pcp::ask(*gateway, self).await
            }
            (RouterProtocol::NatPmp, RouterEndpoint::Gateway(gateway)) => {
                nat_pmp::ask(*gateway, self).await
            }
            (RouterProtocol::Upnp, _) | (_, RouterEndpoint::Described(_)) => {
                upnp::ask(endpoint, self).await
            }
        }
    }
}

/// The router as an address source.
#[derive(Debug)]
struct RouterEngine {
    /// One protocol, or all if `None`.
    protocol: Option<RouterProtocol>,
    /// The device that the user configured. The default is the gateway.
    endpoint: Option<RouterEndpoint>,
}

#[async_trait]
impl Engine for RouterEngine {
    fn kind(&self) -> &'static str {
        self.protocol.map_or("router", RouterProtocol::as_str)
    }

    fn supports_family(&self, family: Family) -> bool {
        family == Family::V4
    }

    fn is_trusted(&self) -> bool {
        false
    }

    fn resources(&self) -> Vec<Resource> {
        vec![match &self.endpoint {
            Some(RouterEndpoint::Gateway(address)) => Resource::Host(address.to_string()),
            Some(RouterEndpoint::Described((url, _))) => Resource::host(url.host()),
            None => Resource::host(DEFAULT_HOST),
        }]
    }

    fn is_remote(&self) -> bool {
        false
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let SourceQuestion { route, network, timeout, .. } = question;
        let Some(protocol) = self.protocol else {
            let report = query_router(network, route, timeout).await;
            return external_address(report).map(Opinion::Address).map_err(|error| *error.failure);
        };
        let client = RouterClient::new(network, route, timeout);
        let endpoint = match &self.endpoint {
            Some(endpoint) => endpoint.clone(),
            None => RouterEndpoint::Gateway(client.default_gateway()?.ok_or_else(no_gateway)?),
        };
        let answer = client.ask(protocol, &endpoint).await;
        answer.map(|address| Opinion::Address(address.into())).map_err(|error| *error.failure)
    }

    fn explain_address_refusal(
        &self,
        address: IpAddr,
        special: SpecialPurposeBlock,
    ) -> Option<Fault> {
        let IpAddr::V4(address) = address else { return None };
        Some(private_address_fault(address, special))
    }
}

/// Combines the answers of all protocols into the address or the most informative fault.
fn external_address(report: RouterReport) -> Result<IpAddr, RouterError> {
    let RouterReport { gateway, external, protocol: answered_by, faults, .. } = report;
    let Some(gateway) = gateway else {
        return Err(faults
            .into_iter()
            .next()
            .map_or_else(no_gateway, |(_, fault)| fault.into())
            .into());
    };
    // If the address came with a fault, that fault explains why it is unusable.
    if let Some((_, fault)) = faults.iter().find(|(protocol, _)| Some(*protocol) == answered_by) {
        return Err(fault.clone().into());
    }
    if let Some(external) = external {
        return Ok(external);
    }
    let is_answer =
        |fault: &&Fault| fault.class != FaultClass::Unavailable || fault.status.is_some();
    let informative = faults.iter().map(|(_, fault)| fault).find(is_answer).cloned();
    Err(informative.unwrap_or_else(|| no_answer(gateway)).into())
}

fn no_answer(gateway: IpAddr) -> Fault {
    unavailable(format!("{gateway} does not respond to PCP, NAT-PMP or UPnP"))
        .with_hint("enable one of them on the router, or remove this source")
}

fn no_gateway() -> SourceError {
    SourceError::unroutable(unavailable(
        "no IPv4 router found: there is no default route with a gateway",
    ))
}

/// The error of a router without an external address. `status` is the UPnP connection status, or
/// empty.
fn no_address(status: &str) -> RouterError {
    let mut fault = unavailable("the router reports no external address");
    if !status.is_empty() {
        fault = fault.with_status(format!("UPnP status {status}"));
    }
    RouterError::empty_answer(fault)
}

/// The fault of a router whose external address is not public.
fn private_address_fault(address: Ipv4Addr, special: SpecialPurposeBlock) -> Fault {
    let description = format!("the router's external address {address} is not public: {special}");
    let hint = if special.purpose.contains("shared") {
        "your Internet provider uses CGNAT: ask for a public IPv4 address, or publish only IPv6"
    } else if address.is_private() {
        "there is another router in front of this one (double NAT): set it to bridge mode, or \
         query it instead"
    } else {
        &format!("to publish this address anyway, {}", allow_hint(address.into(), special))
    };
    unexpected(description).with_hint(hint)
}

/// Parses `router`, `pcp[:GATEWAY]`, `nat-pmp[:GATEWAY]` and `upnp[:URL]`. `None` for any other
/// text.
pub(super) fn parse_spec(text: &str) -> Option<Result<Source, RouterSpecError>> {
    let (word, rest) = split_spec(text, ':');
    let protocol = word.parse().ok();
    let endpoint = match (word, protocol, rest) {
        ("router", _, Some(_)) => Err(RouterSpecError::Router),
        ("router", _, None) | (_, Some(_), None) => Ok(None),
        (_, None, _) => return None,
        (_, Some(RouterProtocol::Upnp), Some(url)) => BaseUrl::split(url)
            .map(|location| Some(RouterEndpoint::Described(location)))
            .map_err(RouterSpecError::Url),
        (_, Some(RouterProtocol::Pcp | RouterProtocol::NatPmp), Some(address)) => address
            .parse()
            .map(|gateway| Some(RouterEndpoint::Gateway(gateway)))
            .map_err(|_| RouterSpecError::Gateway),
    };
    Some(endpoint.map(|endpoint| source(text, RouterEngine { protocol, endpoint })))
}

/// Creates the source. All protocols ask the same router, so all router sources belong to one
/// operator.
fn source(id: &str, router: RouterEngine) -> Source {
    // The id omits the query, which may contain a key.
    let id = id.split('?').next().unwrap_or_default();
    Source::new(id, router).with_operator(OPERATOR)
}

/// Why the spec of a router source is invalid.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum RouterSpecError {
    /// `router` with a parameter.
    #[error(
        "`router` takes no parameter; set a gateway with pcp:… or nat-pmp:…, or a description URL \
         with upnp:…"
    )]
    Router,
    /// The gateway is not an IPv4 address.
    #[error("expected the router's IPv4 address, such as nat-pmp:192.168.1.1")]
    Gateway,
    /// The URL of the device description is invalid.
    #[error("{0}")]
    Url(BaseUrlError),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random_input::{below, damage, noise};
    use dynflare_core::pacing::random::Random;
    use dynflare_core::quorum::VotingRight;

    /// Calls a parser with tens of thousands of inputs: truncated, extended and modified samples,
    /// and noise. The inputs are the same in every run.
    pub(super) fn each_garbled(samples: &[&[u8]], mut read: impl FnMut(&[u8])) {
        let mut random = Random::new(1);
        for _ in 0..20_000 {
            let mut bytes = samples[below(&mut random, samples.len())].to_vec();
            for _ in 0..=random.below(4) {
                damage(&mut random, &mut bytes);
            }
            bytes.truncate(8192);
            read(&bytes);
            read(&noise(&mut random, 80));
        }
    }

    fn view(external: Option<&str>, faults: &[(RouterProtocol, &str)]) -> RouterReport {
        let fault = |description: &str| Fault::new(FaultClass::Unavailable, description);
        RouterReport {
            gateway: Some(IpAddr::V4(Ipv4Addr::new(192, 168, 77, 1))),
            external: external.map(|address| address.parse().expect("an address")),
            protocol: external.map(|_| RouterProtocol::Pcp),
            faults: faults
                .iter()
                .map(|(protocol, description)| (*protocol, fault(description)))
                .collect(),
            ..RouterReport::default()
        }
    }

    #[test]
    fn an_empty_answer_only_counts_if_no_protocol_has_an_address() {
        let empty = (RouterProtocol::NatPmp, Ipv4Addr::UNSPECIFIED);
        let shared = (RouterProtocol::Pcp, Ipv4Addr::new(100, 64, 9, 2));
        assert_eq!(best_answer([empty, shared].into_iter()), Some((shared.0, shared.1.into())));
        assert_eq!(best_answer([empty].into_iter()), Some((empty.0, empty.1.into())));
    }

    #[test]
    fn one_address_is_enough_and_no_answer_is_reported_once() {
        let good = view(Some("203.0.113.7"), &[(RouterProtocol::Upnp, "closed")]);
        let address = "203.0.113.7".parse().expect("an address");
        assert_eq!(external_address(good).ok(), Some(address));
        let result = external_address(view(
            None,
            &[
                (RouterProtocol::Pcp, "a"),
                (RouterProtocol::NatPmp, "b"),
                (RouterProtocol::Upnp, "c"),
            ],
        ));
        let fault = result.expect_err("refused").failure.fault;
        assert_eq!(fault.what, "192.168.77.1 does not respond to PCP, NAT-PMP or UPnP");
        let behind = external_address(view(
            Some("100.64.9.2"),
            &[(RouterProtocol::Pcp, "the router's external address 100.64.9.2")],
        ));
        assert_eq!(
            behind.expect_err("refused").failure.fault.what,
            "the router's external address 100.64.9.2"
        );
    }

    #[test]
    fn parses_every_router_spec_and_none_has_a_vote() {
        for text in [
            "router",
            "pcp",
            "nat-pmp:192.168.1.1",
            "pcp:10.0.0.1",
            "upnp",
            "upnp:http://192.168.1.1/d.xml",
        ] {
            let source = parse_spec(text).expect("a kind of router").expect("a source");
            assert_eq!((source.id.as_str(), source.operator.as_str()), (text, "router"));
            assert_eq!(source.vote, VotingRight::Witness);
            assert!(source.supports_family(Family::V4) && !source.supports_family(Family::V6));
        }
        for (text, error) in [
            ("router:192.168.1.1", RouterSpecError::Router),
            ("pcp:gateway", RouterSpecError::Gateway),
            ("nat-pmp:", RouterSpecError::Gateway),
            ("nat-pmp:2001:db8::1", RouterSpecError::Gateway),
            ("upnp:192.168.1.1", RouterSpecError::Url(BaseUrlError::Scheme)),
        ] {
            assert_eq!(parse_spec(text).expect("a kind of router").err(), Some(error), "{text}");
        }
        assert!(parse_spec("routers").is_none() && parse_spec("url:x").is_none());
    }
}
