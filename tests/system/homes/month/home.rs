//! The simulated home: its clock, its connection, and what happens there.

use super::provider::{self, ACCOUNTS};
use super::referee::{Referee, Situation};
use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::random::Random;
use dynflare_core::quorum::Opinion;
use dynflare_daemon::trigger::{ReloadCause, Trigger};
use dynflare_daemon::{LateResultSender, run_with_late_results};
use dynflare_engine::round::{Round, RoundOutcome};
use dynflare_report::status::DaemonStatus;
use dynflare_source::interface::local_network::LocalNetwork;
use dynflare_source::{Engine, Source, SourceError, SourceQuestion};
use parking_lot::{Mutex, MutexGuard};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::ready;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The address of the VPN's server.
pub(super) const VPN_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 200));

/// The address of the router's second line.
const BACKUP_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 1));

/// The address of the line that the router uses in addition.
const SECOND_LINE: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 2));

/// What follows an edit of the configuration.
pub(super) const RELOAD: Trigger = Trigger::Reload(ReloadCause::File);

thread_local! {
    /// The start of the simulation, and the system time at that moment. A paused runtime has one
    /// thread.
    static CLOCK: Cell<(Instant, Timestamp)> =
        Cell::new((Instant::now(), Timestamp::from_secs(1_800_000_000)));
}

/// The system time.
pub(super) fn now() -> Timestamp {
    let (start, time) = CLOCK.get();
    time.plus(start.elapsed())
}

/// Advances only the system time.
pub(super) fn skip_time(duration: Duration) {
    let (start, time) = CLOCK.get();
    CLOCK.set((start, time.plus(duration)));
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HomeEvent {
    Reconnect,
    Failover,
    UnstableLine,
    Vpn,
    NewPrefix,
    NoIpv6,
    Suspend,
    ProviderOutage,
    ConfigEdit,
    OptionEditInDashboard,
    AddressEditInDashboard,
    DeletionInDashboard,
    LaggingNameServer,
    /// The provider lists the names in a form that its adapter does not recognize.
    OtherNamesInList,
    /// The router spreads the connections over two lines.
    TwoLines,
}

/// Each event, the average minutes between two of them, and how many minutes it lasts at most.
pub(super) const EVENTS: [(HomeEvent, u64, u64); 15] = [
    (HomeEvent::Reconnect, 1_440, 0),
    (HomeEvent::Failover, 2_000, 30),
    (HomeEvent::UnstableLine, 5_000, 120),
    (HomeEvent::Vpn, 2_000, 90),
    (HomeEvent::NewPrefix, 3_000, 0),
    (HomeEvent::NoIpv6, 5_000, 180),
    (HomeEvent::Suspend, 2_500, 600),
    (HomeEvent::ProviderOutage, 2_500, 120),
    (HomeEvent::ConfigEdit, 2_500, 0),
    (HomeEvent::OptionEditInDashboard, 3_500, 0),
    (HomeEvent::AddressEditInDashboard, 2_500, 0),
    (HomeEvent::DeletionInDashboard, 2_500, 0),
    (HomeEvent::LaggingNameServer, 4_000, 300),
    (HomeEvent::OtherNamesInList, 5_000, 200),
    (HomeEvent::TwoLines, 5_000, 900),
];

/// For this many minutes after an event, others are more likely. Most defects need two of them at
/// once.
const BUSY_MINUTES: u64 = 15;

#[derive(Debug)]
pub(super) struct HomeState {
    pub(super) referee: Referee,
    random: Random,
    minute: u64,
    busy_until: u64,
    /// The minute at which each kind of event ends.
    ends: BTreeMap<HomeEvent, u64>,
    /// The last octet of the IPv4 address.
    host: u8,
    prefix: u16,
    /// The configured option of each account's name.
    options: [bool; 2],
    /// What the daemon has not noticed yet, because the machine is asleep.
    triggers: Vec<Trigger>,
}

impl HomeState {
    fn is_on(&self, event: HomeEvent) -> bool {
        self.ends.get(&event).is_some_and(|end| self.minute < *end)
    }

    pub(super) fn is_asleep(&self) -> bool {
        self.is_on(HomeEvent::Suspend)
    }

    pub(super) fn is_provider_down(&self) -> bool {
        self.is_on(HomeEvent::ProviderOutage)
    }

    pub(super) fn lists_other_names(&self) -> bool {
        self.is_on(HomeEvent::OtherNamesInList)
    }

    pub(super) fn has_lagging_server(&self) -> bool {
        self.is_on(HomeEvent::LaggingNameServer)
    }

    /// The records in the configuration.
    pub(super) fn records(&self) -> [String; 2] {
        let ([records, sets], [proxied, has_long_ttl]) = (ACCOUNTS, self.options);
        [
            format!("{records}:{records}.example.org?proxied={proxied}"),
            format!("{sets}:{sets}.example.org?ttl={}", provider::ttl(has_long_ttl)),
        ]
    }

    /// The address at which visitors reach the home.
    fn address(&self, family: Family) -> Option<IpAddr> {
        match family {
            Family::V4 if self.is_on(HomeEvent::Failover) => Some(BACKUP_ADDRESS),
            Family::V4 => Some(Ipv4Addr::new(203, 0, 113, self.host).into()),
            Family::V6 if self.is_on(HomeEvent::NoIpv6) => None,
            Family::V6 => Some(Ipv6Addr::new(0x2001, 0xdb8, self.prefix, 0, 0, 0, 0, 7).into()),
        }
    }

    /// The address that sources see. The VPN only carries IPv4.
    pub(super) fn seen_from_outside(&mut self, family: Family) -> Option<IpAddr> {
        if family == Family::V4 && self.is_on(HomeEvent::Vpn) {
            Some(VPN_ADDRESS)
        } else if family == Family::V4
            && self.is_on(HomeEvent::TwoLines)
            && self.random.chance(1, 2)
        {
            Some(SECOND_LINE)
        } else {
            self.address(family)
        }
    }

    fn situation(&self) -> Situation {
        Situation {
            addresses: Family::BOTH.map(|family| self.address(family)),
            options: self.options,
            has_vpn: self.is_on(HomeEvent::Vpn),
            is_provider_down: self.is_provider_down() || self.lists_other_names(),
            second_line: self.is_on(HomeEvent::TwoLines).then_some(SECOND_LINE),
        }
    }

    fn begin(&mut self, event: HomeEvent, longest: u64) {
        self.referee.note_home_event(event);
        self.busy_until = self.minute + BUSY_MINUTES;
        self.ends.insert(event, self.minute + 1 + self.random.below(longest));
        match event {
            HomeEvent::Reconnect => self.host = self.host % 250 + 1,
            HomeEvent::NewPrefix => self.prefix += 1,
            HomeEvent::ConfigEdit => {
                self.options[usize::from(self.random.chance(1, 2))] ^= true;
                self.triggers.push(RELOAD);
            }
            HomeEvent::OptionEditInDashboard => {
                self.referee.edit(&mut self.random, |record| record.option ^= true);
            }
            HomeEvent::AddressEditInDashboard => self.referee.edit(&mut self.random, |record| {
                let other =
                    if record.address.contains(':') { "2001:db8:ffff::1" } else { "198.51.100.99" };
                other.clone_into(&mut record.address);
            }),
            HomeEvent::DeletionInDashboard => {
                self.referee.edit(&mut self.random, |record| record.address.clear());
            }
            _ => {}
        }
    }
}

/// The home, shared by the simulated sources and providers.
#[derive(Clone, Debug)]
pub(super) struct MonthHome(Arc<Mutex<HomeState>>);

impl MonthHome {
    pub(super) fn new(seed: u64) -> Self {
        Self(Arc::new(Mutex::new(HomeState {
            referee: Referee::default(),
            random: Random::new(seed),
            minute: 0,
            busy_until: 0,
            ends: BTreeMap::new(),
            host: 1,
            prefix: 1,
            options: [false; 2],
            triggers: Vec::new(),
        })))
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, HomeState> {
        self.0.lock()
    }

    /// Lets the events of the next minute happen. Returns what the machine notices. It does not
    /// notice what the router does.
    pub(super) fn live_one_minute(&self) -> Vec<Trigger> {
        let mut home = self.lock();
        let interfaces = |home: &HomeState| (home.is_on(HomeEvent::Vpn), home.address(Family::V6));
        let (was_asleep, before) = (home.is_asleep(), interfaces(&home));
        home.minute += 1;
        let times = if home.minute < home.busy_until { 10 } else { 1 };
        for (event, average, longest) in EVENTS {
            if home.random.chance(times, average) {
                home.begin(event, longest);
            }
        }
        if home.is_on(HomeEvent::UnstableLine)
            && !home.is_on(HomeEvent::Failover)
            && home.random.chance(1, 4)
        {
            let end = home.minute + 1 + home.random.below(6);
            home.ends.insert(HomeEvent::Failover, end);
        }
        if interfaces(&home) != before && !home.triggers.contains(&Trigger::Interfaces) {
            home.triggers.push(Trigger::Interfaces);
        }
        if home.is_asleep() {
            return Vec::new();
        }
        let resumed = was_asleep.then_some(Trigger::Resumed);
        std::mem::take(&mut home.triggers).into_iter().chain(resumed).collect()
    }

    /// Runs a round with the simulated sources and providers, and lets the referee judge it. Only
    /// the daemon has `late`.
    pub(super) async fn check(
        self,
        mut round: Round,
        late: Option<LateResultSender>,
    ) -> RoundOutcome {
        let situation = self.lock().situation();
        let vpn = situation.has_vpn.then(|| (Family::V4, "tun0".to_owned()));
        let network =
            LocalNetwork { vpn_interfaces: vpn.into_iter().collect(), ..LocalNetwork::default() };
        round.detection.review.local_network =
            Some(Arc::new(move || Box::pin(ready(network.clone()))));
        // Built-in services would not be asked on a machine without an IPv6 route.
        round.detection.sources =
            ["one", "two", "three"].map(|id| Source::new(id.to_owned(), self.clone())).into();
        if let Some(dns) = &mut round.dns {
            dns.name_servers = Arc::new(self.clone());
        }
        round.detection.seed = self.lock().minute;
        (round.accounts, round.now) = (Arc::new(provider::adapters(&self)), now());
        let duties = self.lock().referee.duties(&round.records, &situation);
        let outcome = match late {
            Some(sender) => run_with_late_results(round, sender).await,
            None => round.run().await,
        };
        self.lock().referee.judge_check(duties, &situation);
        outcome
    }

    /// Lets the referee judge the records and the status at the end of a minute.
    pub(super) fn judge_minute(&self, status: &DaemonStatus) {
        let mut home = self.lock();
        if !home.is_asleep() {
            let situation = home.situation();
            home.referee.judge_minute(&situation, status);
        }
    }
}

#[async_trait]
impl Engine for MonthHome {
    fn kind(&self) -> &'static str {
        "simulated"
    }

    fn supports_family(&self, _: Family) -> bool {
        true
    }

    fn is_remote(&self) -> bool {
        true
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let no_route = || SourceError {
            fault: Fault::new(FaultClass::Unavailable, "no route"),
            no_route: true,
        };
        self.lock().seen_from_outside(question.family).map(Opinion::Address).ok_or_else(no_route)
    }
}
