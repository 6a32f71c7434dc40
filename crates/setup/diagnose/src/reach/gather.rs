//! Collects the facts about the way to a service, in two steps: first the addresses, then the ports
//! at these addresses. The questions of each step run concurrently. What has not answered in time
//! stays unknown.

use crate::coverage::{AppCoverage, NameCoverage};
use crate::reach::ReachTarget;
use crate::reach::facts::{PortFacts, VisitorFacts};
use crate::reach::provider::{ProviderAnswer, ProviderQuery};
use crate::reach::saved::SavedFacts;
use dynflare_cli_common::detection::detect_nat;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::address::{Family, check_publishable};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_daemon::discovery::find_apps;
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer, ResolverAnswer};
use dynflare_engine::round::ExpectedAddresses;
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_net::connection::local_address;
use dynflare_net::connection::port_probe::{PortProtocol, PortState, probe};
use dynflare_net::interfaces::interface_with;
use dynflare_net::{Network, SocketBinding};
use dynflare_report::nat::{NatReport, Reachability};
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_round_setup::{self as round_setup, time_limit};
use dynflare_source::router::{RouterForwarding, query_forwarding};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// The time for the router, which may delay its answer to the search by a second.
const ROUTER_TIME: Duration = Duration::from_secs(2);

/// The time for the first step.
const ADDRESS_TIME: Duration = Duration::from_millis(2500);

/// The time for both steps.
const TOTAL_TIME: Duration = Duration::from_millis(4500);

/// The time for the provider, which is asked between these steps.
const PROVIDER_TIME: Duration = Duration::from_secs(3);

/// What the checks of both families share.
struct Survey<'s> {
    target: &'s ReachTarget,
    settings: &'s Settings,
    coverage: NameCoverage<'s>,
    network: Network,
    confirmer: Confirmer,
    adapters: OpenAdapters,
    start: Instant,
}

/// The facts for IPv4 and IPv6.
pub(super) async fn gather(target: &ReachTarget, settings: &Settings) -> [VisitorFacts; 2] {
    let network = round_setup::network(settings);

    let mut with_apps = settings.clone();
    let mut state = round_setup::read_saved_state(settings).saved_state;
    let problems = find_apps(&mut with_apps, &network, &mut state, dynflare_engine::now()).await;
    let settings = &with_apps;
    let has_silent_platform = !problems.failures.is_empty();
    let coverage = NameCoverage { settings, state: &state, has_silent_platform };

    let confirmer = Confirmer::new(network.clone(), ConfirmationSettings::default());
    let adapters = OpenAdapters::default();
    let start = Instant::now();
    let survey = Survey { target, settings, coverage, network, confirmer, adapters, start };

    let (ipv4, ipv6) = tokio::join!(survey.gather(Family::V4), survey.gather(Family::V6));
    survey.adapters.close().await;
    [ipv4, ipv6]
}

impl Survey<'_> {
    async fn gather(&self, family: Family) -> VisitorFacts {
        let (mut facts, router) =
            tokio::join!(self.find_addresses(family), self.ask_router(family));

        // A slow provider must not use up the time for the ports.
        let asked = Instant::now();
        facts.provider = Box::pin(self.ask_provider(&facts)).await;
        if Box::pin(self.is_rightly_missing(&facts)).await {
            facts.record = None;
        }
        let deadline = self.start + time_limit(self.settings, TOTAL_TIME) + asked.elapsed();

        let (port, proxied_zone) = tokio::join!(
            Box::pin(self.check_port(&facts, router, deadline)),
            Box::pin(self.find_proxied_zone(&facts, deadline))
        );
        VisitorFacts { proxied_zone, port, ..facts }
    }

    /// The provider is only asked about a configured hostname for which DNS is not enough.
    async fn ask_provider(&self, facts: &VisitorFacts) -> ProviderAnswer {
        let Some(record) = facts.record.as_ref().or(facts.other_family.as_ref()) else {
            return ProviderAnswer::Nothing;
        };
        let query = ProviderQuery { record, settings: self.settings, adapters: &self.adapters };
        let request = async {
            if facts.is_proxied() {
                query.read_behind_proxy(&facts.key.name).await
            } else if facts.record.is_some() && facts.is_used() && facts.is_outdated_in_dns() {
                query.test_access().await
            } else {
                ProviderAnswer::Nothing
            }
        };

        timeout(time_limit(self.settings, PROVIDER_TIME), request).await.unwrap_or_else(|_| {
            let cause = "the provider did not answer in time";
            ProviderAnswer::Unreadable(Explanation::new(cause, "try again later"))
        })
    }

    /// Whether the hostname lacks this IP version on purpose, although its entry has it.
    async fn is_rightly_missing(&self, facts: &VisitorFacts) -> bool {
        let Some(record) = facts.record.as_ref().filter(|_| facts.lacks_record()) else {
            return false;
        };

        let query = ProviderQuery { record, settings: self.settings, adapters: &self.adapters };
        let verdict = query.is_left_out(&facts.key.name, self.coverage.state, &self.network);
        timeout(time_limit(self.settings, TOTAL_TIME), verdict).await.unwrap_or(false)
    }

    async fn find_proxied_zone(
        &self,
        facts: &VisitorFacts,
        deadline: Instant,
    ) -> Option<DomainName> {
        if !facts.is_proxied() {
            return None;
        }

        let search = self.confirmer.find_zone(self.target.name.clone());
        let (zone, _) = timeout_at(deadline, search).await.ok()??;
        Some(zone)
    }

    /// The router is only asked about IPv4, during the first step.
    async fn ask_router(&self, family: Family) -> RouterForwarding {
        if family == Family::V6 {
            return RouterForwarding::default();
        }

        let port = Some((self.target.port, self.target.protocol));
        query_forwarding(&self.network, port, time_limit(self.settings, ROUTER_TIME)).await
    }

    /// The first step: which addresses the name has, and which it should have.
    async fn find_addresses(&self, family: Family) -> VisitorFacts {
        let deadline = self.start + time_limit(self.settings, ADDRESS_TIME);
        let mut key = RrSetKey { name: self.target.name.clone(), rtype: family.into() };

        let resolved = self.resolve(&key, deadline).await;
        let mut may_have_addresses = true;
        if let Some(Ok(answer)) = &resolved {
            // The resolver has followed aliases.
            key.name = answer.name.clone();
            may_have_addresses = !answer.addresses.is_empty();
        }

        let record = self.coverage.record(&key);
        let detection = async {
            if record.is_some() || may_have_addresses {
                self.detect_addresses(&key, record, deadline).await
            } else {
                // A query would reveal an unused address to the sources.
                ExpectedAddresses::default()
            }
        };
        let (published, expected) =
            tokio::join!(self.confirmer.look_up_addresses(&key, deadline), detection);

        let other_key = RrSetKey { name: key.name.clone(), rtype: family.other().into() };
        let other_family = self.coverage.record(&other_key);
        let similar_name = self.coverage.similar_name(&key.name);
        let app = self.find_app(&key);
        let saved = SavedFacts::find(&key, record, self.coverage.state);
        VisitorFacts {
            family,
            key,
            record: record.cloned(),
            other_family: other_family.cloned(),
            app,
            similar_name,
            published,
            resolved,
            expected,
            provider: ProviderAnswer::Nothing,
            saved,
            proxied_zone: None,
            port: None,
        }
    }

    /// What discovery does with the record that has the addresses, or else with the alias that
    /// leads there.
    fn find_app(&self, key: &RrSetKey) -> Option<AppCoverage> {
        if self.coverage.is_configured(&key.name) {
            return None;
        }

        let entered = RrSetKey { name: self.target.name.clone(), rtype: key.rtype };
        self.coverage.app(key).or_else(|| self.coverage.app(&entered))
    }

    /// Asks this machine's resolver. `None` if it cannot be asked in time.
    async fn resolve(
        &self,
        key: &RrSetKey,
        deadline: Instant,
    ) -> Option<Result<ResolverAnswer, String>> {
        let answer = timeout_at(deadline, self.confirmer.resolve(key)).await.ok();
        // Only Unix lists its resolvers in a file, so an error on another system says nothing about
        // the name.
        if cfg!(unix) { answer } else { None }
    }

    /// Asks the sources which addresses the record should have.
    async fn detect_addresses(
        &self,
        key: &RrSetKey,
        record: Option<&RecordSettings>,
        deadline: Instant,
    ) -> ExpectedAddresses {
        let setup = round_setup::detection_setup(self.settings, &self.network, self.coverage.state);
        let managed = record.map(|record| round_setup::managed_record(self.settings, record));
        let history = round_setup::detection_history(self.settings);

        timeout_at(deadline, setup.expected_addresses(key, managed, history))
            .await
            .unwrap_or_default()
    }

    /// The second step: where the port answers. `None` if there is no address to test.
    async fn check_port(
        &self,
        facts: &VisitorFacts,
        router: RouterForwarding,
        deadline: Instant,
    ) -> Option<PortFacts> {
        let address = facts.service_address()?;
        let has_own_source = facts.record.as_ref().is_some_and(|record| record.source.is_some());
        let is_private = has_own_source && check_publishable(address).is_err();

        let nat = detect_nat(&facts.expected.reports, router.external).await.pop();
        let is_behind_nat = !is_private && may_be_translated(address, nat.as_ref());
        let is_forwarded = is_behind_nat && router.destination.is_some();

        // Behind NAT, the service is where the router forwards the port, or else on this machine.
        let this_machine =
            local_address::for_internet(facts.family, SocketBinding::default()).unwrap_or(address);
        let device = if is_behind_nat {
            router.destination.unwrap_or(self.with_port(this_machine))
        } else {
            self.with_port(address)
        };
        let inside = facts.home_address().unwrap_or(address);

        // An answer at the public address shows that further routers forward the port, too.
        let needs_public_probe =
            inside != address && nat.as_ref().is_some_and(NatReport::is_obstructed);
        let public_probe = async {
            needs_public_probe
                && probe(self.with_port(address), self.target.protocol).await == PortState::Open
        };

        let (device_state, elsewhere, outside, inside_state, is_public_open) = tokio::join!(
            probe(device, self.target.protocol),
            self.find_other_listener(device),
            self.ask_own_server(address, is_private, deadline),
            probe(self.with_port(inside), self.target.protocol),
            public_probe,
        );
        let answers_at_address =
            if inside == address { inside_state == PortState::Open } else { is_public_open };

        Some(PortFacts {
            address,
            is_private,
            nat,
            device,
            device_state,
            is_forwarded,
            elsewhere,
            outside,
            answers_at_address,
            inside,
            inside_state,
            interface: interface_with(device.ip()),
        })
    }

    fn with_port(&self, address: IpAddr) -> SocketAddr {
        SocketAddr::new(address, self.target.port)
    }

    /// Another address of this machine at which a program has the port. Loopback is the last
    /// choice.
    async fn find_other_listener(&self, device: SocketAddr) -> Option<IpAddr> {
        let [own_v4, own_v6] = local_address::for_both_families();
        let (v4, v6, loopback_v4, loopback_v6) = tokio::join!(
            self.probe_other_address(own_v4, device),
            self.probe_other_address(own_v6, device),
            self.probe_other_address(Some(Ipv4Addr::LOCALHOST.into()), device),
            self.probe_other_address(Some(Ipv6Addr::LOCALHOST.into()), device),
        );
        v4.or(v6).or(loopback_v4).or(loopback_v6)
    }

    /// Returns the address if it differs from that of `device`, and a program has the same port
    /// there.
    async fn probe_other_address(
        &self,
        address: Option<IpAddr>,
        device: SocketAddr,
    ) -> Option<IpAddr> {
        let address = address?;
        if address == device.ip() {
            return None;
        }

        match probe(SocketAddr::new(address, device.port()), self.target.protocol).await {
            PortState::Open | PortState::Silent => Some(address),
            PortState::Closed | PortState::Unknown => None,
        }
    }

    /// Whether the user's echo server can connect to the port. The error says why it has not tried.
    async fn ask_own_server(
        &self,
        address: IpAddr,
        is_private: bool,
        deadline: Instant,
    ) -> Result<bool, String> {
        if is_private {
            return Err(format!("{address} is not a public IP address"));
        }
        if self.target.protocol == PortProtocol::Udp {
            return Err("a UDP app can only be tested with its own client".to_owned());
        }

        let family = Family::of(address);
        let mut sources = self.settings.all_sources();
        let first_server =
            sources.find_map(|source| Some((&source.id, source.connect_back_server(family)?)));
        let Some((id, server)) = first_server else {
            return Err(format!(
                "this test needs a second Dynflare as a server, for example on a VPS with {family}"
            ));
        };

        let limit = time_limit(self.settings, TOTAL_TIME);
        let request = server.ask(self.with_port(address), &self.network, limit);
        match timeout_at(deadline, request).await {
            Ok(Ok(has_connected)) => Ok(has_connected),
            Ok(Err(fault)) => {
                let cleaner = self.settings.cleaner();
                Err(format!("{id}: {}", fault_cause(&fault, &cleaner)))
            }
            Err(_elapsed) => Err(format!("{id} did not answer in time")),
        }
    }
}

/// NAT is assumed for IPv4. For IPv6, it must have been detected.
fn may_be_translated(address: IpAddr, nat: Option<&NatReport>) -> bool {
    address.is_ipv4() || nat.is_some_and(|nat| nat.reachability == Reachability::Translated)
}
