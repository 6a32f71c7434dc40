//! Collects the facts about the way to a service, in two steps: first the addresses, then the ports at these addresses.
//! The questions of each step run concurrently. What has not answered in time stays unknown.

use super::ServiceTarget;
use dynflare_command::detection::detect_nat;
use dynflare_config::round_setup::time_limit;
use dynflare_config::{RecordSettings, Settings, round_setup};
use dynflare_core::address::{Family, check_publishable};
use dynflare_core::fault::Fault;
use dynflare_core::record::RrSetKey;
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer, ResolverAnswer};
use dynflare_engine::round::ExpectedAddresses;
use dynflare_net::interfaces::network_snapshot;
use dynflare_net::local_address::{self, is_in_local_network};
use dynflare_net::port_probe::{PortProtocol, PortState, probe};
use dynflare_net::suggest::nearest;
use dynflare_net::{Network, SocketBinding};
use dynflare_report::clean::Cleaner;
use dynflare_report::nat::{NatReport, Reachability};
use dynflare_report::words::fault_cause;
use dynflare_source::router::{RouterForwarding, query_forwarding};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The time for the router, which may delay its answer to the search by a second.
const ROUTER_TIME: Duration = Duration::from_secs(2);

/// The time for the first step.
const ADDRESS_TIME: Duration = Duration::from_millis(2500);

/// The time for both steps.
const TOTAL_TIME: Duration = Duration::from_millis(4500);

/// What is known about one address family of the name.
pub(super) struct VisitorFacts {
    pub(super) family: Family,
    /// The record with the addresses. If the name is an alias, this is its target.
    pub(super) key: RrSetKey,
    /// Its settings, if it is in the configuration.
    pub(super) record: Option<RecordSettings>,
    /// Otherwise, the configured name that the user may have meant.
    pub(super) similar_name: Option<String>,
    /// The addresses at each name server that has answered.
    pub(super) published: Vec<Vec<IpAddr>>,
    /// The answer of the resolver, or its error. `None` if it could not be asked in time.
    pub(super) resolved: Option<Result<ResolverAnswer, String>>,
    pub(super) expected: ExpectedAddresses,
    /// `None` if there is no address to test.
    pub(super) port: Option<PortFacts>,
}

/// What is known about the port.
pub(super) struct PortFacts {
    /// The address at which visitors should find the service.
    pub(super) address: IpAddr,
    /// Whether the user has chosen an address that is not public.
    pub(super) is_private: bool,
    /// How the default connection reaches the Internet, if the record uses it.
    pub(super) nat: Option<NatReport>,
    /// Where the service should listen, and whether it does.
    pub(super) device: (SocketAddr, PortState),
    /// Whether the router has reported that it forwards the port there.
    pub(super) is_forwarded: bool,
    /// Another address of this machine at which a program has the port.
    pub(super) elsewhere: Option<IpAddr>,
    /// Whether the user's server could connect, or why it has not tried.
    pub(super) outside: Result<bool, String>,
    /// The address that devices at home use, and whether the port answers there.
    pub(super) inside: (IpAddr, PortState),
    /// The interface with the address of the device, if that is this machine.
    pub(super) interface: Option<String>,
}

impl VisitorFacts {
    /// The addresses that the name servers return, or else those of the resolver.
    pub(super) fn addresses(&self) -> Vec<IpAddr> {
        if self.published.is_empty() { self.resolved_addresses().to_vec() } else { self.published.concat() }
    }

    fn resolved_addresses(&self) -> &[IpAddr] {
        if let Some(Ok(answer)) = &self.resolved { &answer.addresses } else { &[] }
    }

    /// The address in the home network that the resolver returns instead of the published one.
    pub(super) fn home_address(&self) -> Option<IpAddr> {
        // Without an answer of the name servers, the published addresses are probably the expected ones.
        let published = match &self.expected.addresses {
            Some(expected) if self.published.is_empty() => expected.clone(),
            _ => self.addresses(),
        };
        let is_own_entry = |address: &IpAddr| is_in_local_network(*address) && !published.contains(address);
        self.resolved_addresses().iter().copied().find(is_own_entry)
    }

    /// Whether the name may have an address of this family, or should have one.
    pub(super) fn is_used(&self) -> bool {
        let is_answered = !self.published.is_empty() || matches!(self.resolved, Some(Ok(_)));
        let is_expected = self.expected.addresses.as_ref().is_some_and(|addresses| !addresses.is_empty());
        !is_answered
            || !self.addresses().is_empty()
            || !self.resolved_addresses().is_empty()
            || self.record.is_some() && is_expected
    }

    pub(super) fn is_proxied(&self) -> bool {
        self.addresses().iter().any(|address| is_proxy(*address))
    }

    /// The address whose port is tested. If the record is wrong, this is the correct address, which reveals further problems.
    fn service_address(&self) -> Option<IpAddr> {
        // The proxy answers for both families, and a name that Dynflare does not update may lead to a tunnel.
        if !self.is_used() || self.is_proxied() && self.record.is_none() {
            return None;
        }
        let published = self.addresses();
        match &self.expected.addresses {
            Some(expected) => {
                expected.iter().find(|address| published.contains(address)).or(expected.first()).copied()
            }
            None => published.into_iter().find(|address| !is_proxy(*address)),
        }
    }
}

/// Whether an address belongs to Cloudflare's proxy.
pub(super) fn is_proxy(address: IpAddr) -> bool {
    check_publishable(address).is_err_and(|special| special.purpose == "Cloudflare")
}

/// What the checks of both families share.
struct Survey<'s> {
    target: &'s ServiceTarget,
    settings: &'s Settings,
    network: Network,
    confirmer: Confirmer,
    start: Instant,
}

/// The facts for IPv4 and IPv6.
pub(super) async fn gather(target: &ServiceTarget, settings: &Settings) -> [VisitorFacts; 2] {
    let network = round_setup::network(settings);
    let confirmer = Confirmer::new(network.clone(), ConfirmationSettings::default());
    let survey = Survey { target, settings, network, confirmer, start: Instant::now() };
    let ipv4 = async {
        let port = Some((target.port, target.protocol));
        let router = query_forwarding(&survey.network, port, time_limit(settings, ROUTER_TIME));
        let (facts, router) = tokio::join!(survey.find_addresses(Family::V4), router);
        Box::pin(survey.add_port(facts, router)).await
    };
    let ipv6 = async {
        let facts = survey.find_addresses(Family::V6).await;
        Box::pin(survey.add_port(facts, RouterForwarding::default())).await
    };
    tokio::join!(ipv4, ipv6).into()
}

impl Survey<'_> {
    async fn find_addresses(&self, family: Family) -> VisitorFacts {
        let deadline = self.start + time_limit(self.settings, ADDRESS_TIME);
        let mut key = RrSetKey { name: self.target.name.clone(), rtype: family.into() };
        // Only Unix lists its resolvers in a file, so an error on another system says nothing about the name.
        let resolved = timeout_at(deadline, self.confirmer.resolve(&key)).await.ok().filter(|_| cfg!(unix));
        let mut has_addresses = true;
        if let Some(Ok(answer)) = &resolved {
            (key.name, has_addresses) = (answer.name.clone(), !answer.addresses.is_empty());
        }
        let record = find_record(self.settings, &key);
        let detect = async {
            // The sources do not learn an address that is not in use.
            if record.is_none() && !has_addresses {
                return ExpectedAddresses::default();
            }
            let state = round_setup::read_saved_state(self.settings).saved_state;
            let setup = round_setup::detection_setup(self.settings, &self.network, &state);
            let managed = record.map(|record| round_setup::managed_record(self.settings, record));
            let detection =
                setup.expected_addresses(&key, managed, round_setup::detection_history(self.settings));
            timeout_at(deadline, detection).await.unwrap_or_default()
        };
        let (published, expected) = tokio::join!(self.confirmer.look_up_addresses(&key, deadline), detect);
        let names = self.settings.all_records().map(|record| record.key().name.as_str());
        let similar_name =
            nearest(key.name.as_str(), names).filter(|name| *name != key.name.as_str()).map(str::to_owned);
        VisitorFacts {
            family,
            key,
            record: record.cloned(),
            similar_name,
            published,
            resolved,
            expected,
            port: None,
        }
    }

    async fn add_port(&self, facts: VisitorFacts, router: RouterForwarding) -> VisitorFacts {
        let Some(address) = facts.service_address() else { return facts };
        let has_source = facts.record.as_ref().is_some_and(|record| record.source.is_some());
        let is_private = has_source && check_publishable(address).is_err();
        let nat = detect_nat(&facts.expected.reports, router.external).await.pop();
        let is_translated = !is_private
            && (address.is_ipv4()
                || nat.as_ref().is_some_and(|nat| nat.reachability == Reachability::Translated));
        let own = local_address::for_internet(facts.family, SocketBinding::default());
        let forwarded = router.destination.filter(|_| is_translated);
        let device =
            forwarded.unwrap_or((own.filter(|_| is_translated).unwrap_or(address), self.target.port).into());
        let inside = facts.home_address().unwrap_or(address);
        let (at_device, elsewhere, outside, at_inside) = tokio::join!(
            probe(device, self.target.protocol),
            self.find_listener(device),
            self.ask_own_server(address, is_private),
            probe((inside, self.target.port).into(), self.target.protocol),
        );
        let snapshot = network_snapshot().ok();
        let interface =
            snapshot.and_then(|snapshot| Some(snapshot.find_address(device.ip())?.0.name.clone()));
        let port = PortFacts {
            address,
            is_private,
            nat,
            device: (device, at_device),
            is_forwarded: forwarded.is_some(),
            elsewhere,
            outside,
            inside: (inside, at_inside),
            interface,
        };
        VisitorFacts { port: Some(port), ..facts }
    }

    /// Another address of this machine at which a program has the port. Loopback is the last choice.
    async fn find_listener(&self, device: SocketAddr) -> Option<IpAddr> {
        let check = async |address: Option<IpAddr>| {
            let address = address.filter(|address| *address != device.ip())?;
            let state = probe((address, device.port()).into(), self.target.protocol).await;
            matches!(state, PortState::Open | PortState::Silent).then_some(address)
        };
        let [v4, v6] = local_address::for_both_families();
        let (loopback_v4, loopback_v6) = (Some(Ipv4Addr::LOCALHOST.into()), Some(Ipv6Addr::LOCALHOST.into()));
        let found: [_; 4] = tokio::join!(check(v4), check(v6), check(loopback_v4), check(loopback_v6)).into();
        found.into_iter().flatten().next()
    }

    /// Whether the user's echo server can connect to the port. The error says why it has not tried.
    async fn ask_own_server(&self, address: IpAddr, is_private: bool) -> Result<bool, String> {
        if is_private {
            return Err(format!("{address} is not a public address"));
        }
        if self.target.protocol == PortProtocol::Udp {
            return Err("a UDP service cannot be confirmed without its own client".to_owned());
        }
        let family = Family::of(address);
        let mut servers = self.settings.all_sources();
        let (id, server) = servers
            .find_map(|source| Some((&source.id, source.connect_back_server(family)?)))
            .ok_or_else(|| {
                format!("only a server of your own can connect from outside, and none is set up for {family}")
            })?;
        let limit = time_limit(self.settings, TOTAL_TIME);
        let request = server.ask((address, self.target.port).into(), &self.network, limit);
        let describe =
            |fault: Fault| format!("{id}: {}", fault_cause(&fault, &Cleaner::new(self.settings.secrets())));
        let answer = timeout_at(self.start + limit, request).await;
        answer.map_err(|_| format!("{id} did not answer in time"))?.map_err(describe)
    }
}

/// The settings of a record, or else those of a wildcard above it.
fn find_record<'s>(settings: &'s Settings, key: &RrSetKey) -> Option<&'s RecordSettings> {
    let of_type = || settings.all_records().filter(|record| record.key().rtype == key.rtype);
    let covers_name = |record: &&RecordSettings| {
        let name = &record.key().name;
        name.is_wildcard()
            && name.parent().is_some_and(|parent| parent != key.name && key.name.is_within(&parent))
    };
    let closest_wildcard =
        of_type().filter(covers_name).max_by_key(|record| record.key().name.as_str().len());
    of_type().find(|record| record.key() == key).or(closest_wildcard)
}
