//! The sentinel: a cheap question to one source between rounds. Its answer is only compared with
//! the agreed address.
//!
//! Each question goes to another operator, over UDP if possible. A built-in operator is asked at
//! most once a minute over UDP for each detection path, and otherwise once in five minutes. If all
//! were asked too recently, no question is sent. Each question uses a new socket, because an
//! existing entry in the router's translation table may keep an outdated address. Sources that read
//! this machine or its router are not asked, because they have triggers of their own. Tunnels are
//! too expensive.
//!
//! Some networks block UDP. If a question over UDP has no answer after a second, another operator
//! is asked over TCP, and the silent source is avoided for an hour.
//!
//! With `privacy = "provider-only"`, there are too few operators to take turns. If Cloudflare is a
//! provider, its STUN server therefore gets every question, even after it has been silent: a
//! connection is often down for a moment before it gets a new address. Only after five minutes of
//! silence is it asked as rarely as any other service.

use dynflare_config::{AddressDisclosure, ConfigNotice, Origin, Setting, Settings};
use dynflare_core::address::Family;
use dynflare_core::quorum::{Opinion, VotingRight, check_address};
use dynflare_engine::round::{DetectionPath, DetectionSetup};
use dynflare_net::Network;
use dynflare_report::network_state::is_unanswered;
use dynflare_report::words::group;
use dynflare_source::table::SOURCES;
use dynflare_source::{BuiltInSource, Source, SourceQuestion, detection, time_limits};
use itertools::Itertools;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::pin::pin;
use std::time::Duration;
use tokio::time::Instant;

/// The minimum interval between two questions to a built-in operator for one detection path: the
/// default interval of rounds.
const MIN_INTERVAL: Duration = Duration::from_mins(5);

/// The same for a question over UDP, which is one small packet to a large public service.
const MIN_UDP_INTERVAL: Duration = Duration::from_secs(60);

/// The built-in source that is meant for the users of another program.
const NOT_FOR_GENERAL_USE: &str = "stun-nextcloud";

/// The built-in source that Cloudflare's TURN FAQ calls free and unlimited. Cloudflare's name
/// server is no alternative, because many routers intercept port 53.
const UNLIMITED_SOURCE: &str = "stun-cloudflare";

/// How long to wait for an answer over UDP before a source is asked over TCP as well.
const UDP_WAIT: Duration = Duration::from_secs(1);

/// How long a source is avoided after it has not answered over UDP.
const UDP_PAUSE: Duration = Duration::from_hours(1);

/// What has become of a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SentinelAnswer {
    /// A source has reported this address.
    Address(IpAddr),
    /// A source has replied, but with an error or with an address that is not accepted.
    Unusable,
    /// A source has not replied over TCP.
    Silence,
    /// No source may be asked now, or this machine has no route. If only UDP could be tried, that
    /// shows nothing either, because many networks block it.
    NotAsked,
}

impl SentinelAnswer {
    /// The reported address, if there is one.
    pub fn address(self) -> Option<IpAddr> {
        if let Self::Address(address) = self { Some(address) } else { None }
    }
}

/// Selects and asks the sources.
pub struct Sentinel {
    operators: Vec<OperatorSources>,
    /// The source that gets every question, instead of the operators in turn.
    unlimited: Option<Source>,
    /// Since when no source has answered over UDP, for each detection path.
    udp_silent_since: Mutex<BTreeMap<DetectionPath, Instant>>,
    setup: DetectionSetup,
    /// When each operator was last asked for each detection path.
    last_asked: Mutex<BTreeMap<(DetectionPath, usize), Instant>>,
    /// When each source last did not answer over UDP, for each detection path.
    udp_failures: Mutex<BTreeMap<(DetectionPath, String), Instant>>,
}

/// An operator with its sources, the cheapest first.
#[derive(Debug)]
struct OperatorSources {
    sources: Vec<Source>,
    built_in: bool,
}

impl Sentinel {
    /// Creates a sentinel that asks the [`sources`] for this pool, with the other settings of
    /// `setup`.
    pub fn for_pool(
        pool: &Setting<Vec<Source>>,
        privacy: AddressDisclosure,
        mut setup: DetectionSetup,
    ) -> Self {
        setup.sources = sources(pool, privacy).into();
        Self { unlimited: unlimited_source(pool, privacy), ..Self::new(&setup) }
    }

    /// Creates a sentinel that asks the remote sources in `setup` in turn. The seed determines
    /// which operator is first.
    fn new(setup: &DetectionSetup) -> Self {
        let operator_sources = |(_, mut sources): (&String, Vec<Source>)| {
            let built_in = sources[0].is_built_in();
            sources.sort_by_key(cost);
            OperatorSources { sources, built_in }
        };
        let suitable = setup.sources.iter().filter(|source| is_suitable(source));
        let sources = suitable.map(|source| (&source.operator, source.clone()));
        let mut operators: Vec<OperatorSources> =
            group(sources).into_iter().map(operator_sources).collect();
        // Different installations start with different operators.
        let first =
            usize::try_from(setup.seed % (operators.len().max(1) as u64)).unwrap_or_default();
        operators.rotate_left(first);
        Self {
            operators,
            unlimited: None,
            udp_silent_since: Mutex::default(),
            setup: setup.clone(),
            last_asked: Mutex::default(),
            udp_failures: Mutex::default(),
        }
    }

    /// Asks one source for this detection path, with the time limit of a detection.
    pub async fn ask(&self, path: &DetectionPath) -> SentinelAnswer {
        let Some(network) = self.network(path) else { return SentinelAnswer::NotAsked };
        let Some(source) = self.choose(path) else { return SentinelAnswer::NotAsked };
        if detection::is_out_of_reach(
            source,
            path.family,
            detection::system_route(path.family, network.socket_binding()),
        ) {
            return SentinelAnswer::NotAsked;
        }

        if uses_udp(source) {
            self.ask_over_udp(source, path, &network).await
        } else {
            self.ask_source(source, path.family, &network).await
        }
    }

    /// The network settings for the uplink of a detection path. `None` if the uplink does not
    /// exist.
    fn network(&self, path: &DetectionPath) -> Option<Network> {
        match &path.uplink {
            None => Some(self.setup.network.clone()),
            Some(name) => {
                Some(self.setup.network.with_socket_binding(self.setup.uplinks.get(name)?.binding))
            }
        }
    }

    /// The source that confirms the address in a regular check. It has a vote, so that forged
    /// answers over UDP cannot hide a change.
    pub fn next_voter(&self, path: &DetectionPath) -> Option<String> {
        let source = self.choose_among(path, |_, source, _| source.vote == VotingRight::Full)?;
        Some(source.id.clone())
    }

    /// Selects the next source. UDP needs a thirtieth of the traffic of TLS, so it comes first.
    fn choose(&self, path: &DetectionPath) -> Option<&Source> {
        if let Some(source) = &self.unlimited {
            if self.seems_blocked(source, path) {
                return self.choose_rested(path, |other| !uses_udp(other));
            }
            return Some(source);
        }

        let failures = self.udp_failures.lock().clone();
        let has_failed = |source: &Source| {
            failures
                .get(&(path.clone(), source.id.clone()))
                .is_some_and(|at| at.elapsed() < UDP_PAUSE)
        };

        // Otherwise, a wrong answer could be followed by another one of the same operator.
        let over_udp = self.choose_among(path, |operator, source, pause| {
            let is_rested = pause.is_none_or(|pause| pause >= MIN_UDP_INTERVAL);
            uses_udp(source) && !has_failed(source) && is_rested && !self.was_last(path, operator)
        });
        over_udp
            .or_else(|| self.choose_rested(path, |source| !has_failed(source)))
            .or_else(|| self.choose_rested(path, |_| true))
    }

    /// Whether UDP has been silent for minutes, and this source has been tried recently.
    fn seems_blocked(&self, source: &Source, path: &DetectionPath) -> bool {
        let silent_since = self.udp_silent_since.lock().get(path).copied();
        let last_failure =
            self.udp_failures.lock().get(&(path.clone(), source.id.clone())).copied();

        silent_since.is_some_and(|since| since.elapsed() >= MIN_INTERVAL)
            && last_failure.is_some_and(|at| at.elapsed() < MIN_INTERVAL)
    }

    /// Whether this operator got the last question.
    fn was_last(&self, path: &DetectionPath, operator: usize) -> bool {
        let last_asked = self.last_asked.lock();
        let of_path = last_asked.iter().filter(|((other, _), _)| other == path);
        of_path.max_by_key(|(_, at)| **at).is_some_and(|((_, last), _)| *last == operator)
    }

    /// Like [`Self::choose_among`], without the built-in operators that were asked recently.
    fn choose_rested(
        &self,
        path: &DetectionPath,
        is_allowed: impl Fn(&Source) -> bool,
    ) -> Option<&Source> {
        self.choose_among(path, |operator, source, pause| {
            is_allowed(source)
                && (!self.operators[operator].built_in
                    || pause.is_none_or(|pause| pause >= MIN_INTERVAL))
        })
    }

    /// Selects the operator that was asked least recently, with its cheapest allowed source, and
    /// marks it as asked. `is_allowed` receives the index of the operator, the source, and the time
    /// since the operator's last question.
    fn choose_among(
        &self,
        path: &DetectionPath,
        is_allowed: impl Fn(usize, &Source, Option<Duration>) -> bool,
    ) -> Option<&Source> {
        let candidates = self.operators.iter().enumerate().filter_map(|(index, operator)| {
            let last = self.last_asked.lock().get(&(path.clone(), index)).copied();
            let mut sources =
                operator.sources.iter().filter(|source| source.supports_family(path.family));
            let source = sources
                .find(|source| is_allowed(index, source, last.map(|last| last.elapsed())))?;
            Some((index, last, source))
        });

        let (index, _, source) =
            candidates.min_by_key(|(_, last, source)| (*last, cost(source)))?;
        self.last_asked.lock().insert((path.clone(), index), Instant::now());
        Some(source)
    }

    /// Asks a source over UDP, and another one over TCP if it fails or is late. Returns the first
    /// address.
    async fn ask_over_udp(
        &self,
        source: &Source,
        path: &DetectionPath,
        network: &Network,
    ) -> SentinelAnswer {
        let ask = async {
            self.udp_silent_since.lock().entry(path.clone()).or_insert_with(Instant::now);
            let address = self.ask_source(source, path.family, network).await.address()?;
            self.udp_silent_since.lock().remove(path);
            Some(address)
        };

        let mut over_udp = pin!(ask);
        let is_pending = match tokio::time::timeout(UDP_WAIT, &mut over_udp).await {
            Ok(Some(address)) => return SentinelAnswer::Address(address),
            Ok(None) => false,
            Err(_) => true,
        };
        self.udp_failures.lock().insert((path.clone(), source.id.clone()), Instant::now());

        let mut tcp_answer = SentinelAnswer::NotAsked;
        let over_tcp = async {
            let other = self.choose_rested(path, |other| !uses_udp(other))?;
            tcp_answer = self.ask_source(other, path.family, network).await;
            tcp_answer.address()
        };
        let address = tokio::select! {
            Some(address) = over_udp, if is_pending => Some(address),
            Some(address) = over_tcp => Some(address),
            else => None,
        };
        address.map_or(tcp_answer, SentinelAnswer::Address)
    }

    async fn ask_source(
        &self,
        source: &Source,
        family: Family,
        network: &Network,
    ) -> SentinelAnswer {
        let details = parking_lot::Mutex::default();
        let route = detection::route(family, network.socket_binding()).await;
        let filters = &self.setup.filters;
        let times = self.setup.rules.times();
        let network = &network.with_connection_log(time_limits::connection_log(times));
        let timeout = times.source_timeout;
        let question =
            SourceQuestion { family, route, network, timeout, filters, details: &details };
        // Enforces the time limit even if the source does not.
        let result = network.timeout(timeout, source.ask(question)).await;
        let address = match result {
            Ok(Ok(Opinion::Address(address))) => address,
            Ok(Err(error)) if is_unanswered(&error.fault) => return SentinelAnswer::Silence,
            Ok(_) => return SentinelAnswer::Unusable,
            Err(_) => return SentinelAnswer::Silence,
        };

        let has_family = Family::of(address) == family;
        let is_allowed = check_address(address, &filters.allow, &filters.deny).is_ok();
        if has_family && is_allowed {
            SentinelAnswer::Address(address)
        } else {
            SentinelAnswer::Unusable
        }
    }
}

fn is_suitable(source: &Source) -> bool {
    source.is_remote() && source.kind() != "tunnel"
}

fn uses_udp(source: &Source) -> bool {
    cost(source) == 0
}

/// The relative cost of a question: lowest for UDP, highest for TLS handshakes.
fn cost(source: &Source) -> u8 {
    match source.kind() {
        "stun" | "dns-udp" => 0,
        "stun-tcp" | "dns-tcp" => 1,
        "stun-tls" | "dot" => 2,
        _ => 3,
    }
}

/// The sources for the sentinel: the pool and, if the user has not changed it, the cheap built-in
/// sources outside of it that `privacy` allows. Their answers can be forged on the way, but the
/// sentinel makes no decision.
pub fn sources(pool: &Setting<Vec<Source>>, privacy: AddressDisclosure) -> Vec<Source> {
    let mut found = pool.value.clone();
    if (&pool.origin, privacy) == (&Origin::Default, AddressDisclosure::Open) {
        found.extend(udp_sources());
    }
    found.extend(unlimited_source(pool, privacy));
    found
}

/// Cloudflare's STUN server, if `privacy` has chosen the pool and allows Cloudflare.
fn unlimited_source(pool: &Setting<Vec<Source>>, privacy: AddressDisclosure) -> Option<Source> {
    if pool.origin != Origin::Default || privacy != AddressDisclosure::ProviderOnly {
        return None;
    }

    let row = BuiltInSource::find(UNLIMITED_SOURCE)?;
    let is_allowed = pool.value.iter().any(|source| source.operator == row.operator);
    is_allowed.then(|| row.source())
}

/// The longest time between two questions. It exceeds the setting `sentinel` if there are too few
/// operators to take turns. `None` if no source is asked.
pub fn longest_pause(settings: &Settings) -> Option<Duration> {
    let interval = settings.general.sentinel.value?;
    let privacy = settings.general.privacy.value;
    if unlimited_source(&settings.pool, privacy).is_some() {
        return Some(interval);
    }
    pause_among(sources(&settings.pool, privacy), interval)
}

fn pause_among(mut asked: Vec<Source>, interval: Duration) -> Option<Duration> {
    asked.retain(is_suitable);
    if asked.iter().any(|source| !source.is_built_in()) {
        return Some(interval);
    }

    // After each operator has had its turn, the first one must rest before it is asked again.
    let pause = |operators: usize, rest: Duration| {
        let others = u32::try_from(operators.checked_sub(1)?).unwrap_or(u32::MAX);
        Some(rest.saturating_sub(interval.saturating_mul(others)).max(interval))
    };
    let operators = asked.iter().unique_by(|source| &source.operator).count();
    let over_udp = asked.iter().filter(|source| uses_udp(source));
    let udp_operators = over_udp.unique_by(|source| &source.operator).count();

    let udp_pause = pause(udp_operators, MIN_UDP_INTERVAL).filter(|_| udp_operators > 1);
    pause(operators, MIN_INTERVAL).into_iter().chain(udp_pause).min()
}

/// A note if the user has set `sentinel`, but no source may be asked that often.
pub fn ineffective_setting_note(settings: &Settings) -> Option<ConfigNotice> {
    let Setting { value: Some(interval), origin } = &settings.general.sentinel else { return None };
    let privacy = settings.general.privacy.value;
    if *origin == Origin::Default || unlimited_source(&settings.pool, privacy).is_some() {
        return None;
    }

    let mut asked = sources(&settings.pool, privacy);
    asked.retain(is_suitable);
    let operators = asked.iter().unique_by(|source| &source.operator).count();
    let has_frequent_source =
        asked.iter().any(|source| !source.is_built_in() || (uses_udp(source) && operators > 1));
    let rotation = interval.saturating_mul(u32::try_from(operators).unwrap_or(u32::MAX));
    if has_frequent_source || rotation >= MIN_INTERVAL {
        return None;
    }

    let problem = if asked.is_empty() {
        "has no effect, because Dynflare does not ask routers, tunnels or sources on this machine \
         between update checks"
    } else {
        "is shorter than your sources allow, because Dynflare only asks each of these public \
         services every 5 minutes between update checks"
    };
    let note = ConfigNotice::new_note(format!("`sentinel` ({origin}) {problem}"), None);
    Some(note.with_hint("to notice a new IP address sooner, shorten `interval` instead"))
}

/// The built-in services that only the sentinel asks by default.
pub fn udp_sources() -> impl Iterator<Item = Source> {
    let rows = SOURCES.iter().filter(|row| !row.in_default_pool && row.id != NOT_FOR_GENERAL_USE);
    rows.map(BuiltInSource::source).filter(uses_udp)
}

#[cfg(test)]
mod tests {
    use super::*;
    use async_trait::async_trait;
    use dynflare_core::quorum::QuorumRules;
    use dynflare_engine::round::{ReviewSetup, VoteScope};
    use dynflare_net::NetworkSettings;
    use dynflare_source::{AddressFilters, Engine, SourceError};
    use std::collections::{BTreeSet, HashMap};

    fn sentinel(sources: Vec<Source>) -> Sentinel {
        Sentinel::new(&DetectionSetup {
            sources: sources.into(),
            rules: QuorumRules::default(),
            filters: AddressFilters::default(),
            network: Network::new(NetworkSettings::default()),
            uplinks: BTreeMap::new(),
            seed: 7,
            scope: VoteScope::Panel,
            review: ReviewSetup::default(),
        })
    }

    fn line(family: Family) -> DetectionPath {
        DetectionPath { family, uplink: None }
    }

    fn usual() -> Vec<Source> {
        let pool = Setting { value: Source::default_pool(), origin: Origin::Default };
        sources(&pool, AddressDisclosure::Open)
    }

    #[dynflare_testkit::test(start_paused)]
    async fn the_longest_pause_is_the_one_between_real_questions() {
        let interval = Duration::from_secs(30);
        let over_tls = |count| {
            let sources = Source::default_pool().into_iter().filter(|source| cost(source) == 3);
            sources.unique_by(|source| source.operator.clone()).take(count).collect_vec()
        };

        for (sources, expected) in [
            (usual(), Some(30)),
            (over_tls(1), Some(300)),
            (over_tls(3), Some(240)),
            (vec![], None),
        ] {
            let expected = expected.map(Duration::from_secs);
            assert_eq!(pause_among(sources.clone(), interval), expected);

            let sentinel = sentinel(sources);
            let mut questions = Vec::new();
            for _ in 0..40 {
                if sentinel.choose(&line(Family::V4)).is_some() {
                    questions.push(Instant::now());
                }
                tokio::time::advance(interval).await;
            }
            let pauses = questions.into_iter().tuple_windows().map(|(first, next)| next - first);
            assert_eq!(pauses.max(), expected);
        }
    }

    #[dynflare_testkit::test(start_paused)]
    async fn questions_between_checks_take_turns_among_the_general_services_with_udp() {
        let sentinel = sentinel(usual());
        for family in Family::BOTH {
            let mut last: HashMap<String, Instant> = HashMap::new();
            let mut count = 0;
            // Questions for one day.
            for _ in 0..2880 {
                if let Some(source) = sentinel.choose(&line(family)) {
                    count += 1;
                    assert!(source.supports_family(family) && uses_udp(source), "{}", source.id);
                    assert_ne!(source.operator, "nextcloud");
                    let before = last.insert(source.operator.clone(), Instant::now());
                    assert!(
                        before.is_none_or(|before| before.elapsed() >= Duration::from_secs(90)),
                        "{}",
                        source.operator
                    );
                }
                tokio::time::advance(Duration::from_secs(30)).await;
            }
            assert_eq!(count, 2880, "there are enough operators for a question every 30 s");
        }
    }

    #[dynflare_testkit::test(start_paused)]
    async fn a_small_built_in_pool_is_asked_rarely_and_an_own_server_each_time() {
        let one = SOURCES.iter().find(|row| row.id == "ipify").expect("a built-in source").source();
        let few = sentinel(vec![one]);
        assert!(few.choose(&line(Family::V4)).is_some());
        tokio::time::advance(Duration::from_secs(299)).await;
        assert!(few.choose(&line(Family::V4)).is_none());
        assert!(few.choose(&line(Family::V6)).is_some(), "another detection path");
        tokio::time::advance(Duration::from_secs(1)).await;
        assert!(few.choose(&line(Family::V4)).is_some());
        let own = Source::parse_spec("url:https://ip.example.org/").expect("a source");
        let own = sentinel(vec![own]);
        assert!((0..9).all(|_| own.choose(&line(Family::V4)).is_some()));
    }

    /// The sentinel with `privacy = "provider-only"` and records at these providers.
    fn provider_only(operators: &[&str]) -> Sentinel {
        let pool = Setting::from_default(Source::pool_for_operators(operators));
        Sentinel::for_pool(&pool, AddressDisclosure::ProviderOnly, sentinel(Vec::new()).setup)
    }

    #[dynflare_testkit::test(start_paused)]
    async fn provider_only_asks_cloudflare_each_time_even_after_a_lost_packet() {
        let path = line(Family::V4);
        for operators in [&["cloudflare"][..], &["cloudflare", "desec"]] {
            let sentinel = provider_only(operators);
            let lost = (path.clone(), "stun-cloudflare".to_owned());
            sentinel.udp_failures.lock().insert(lost, Instant::now());

            for _ in 0..3 {
                assert_eq!(sentinel.choose(&path).expect("a source").id, "stun-cloudflare");
            }
            let over_tcp = sentinel.choose_rested(&path, |source| !uses_udp(source));
            assert!(over_tcp.is_some(), "HTTPS remains if UDP is blocked");
        }
    }

    #[dynflare_testkit::test(start_paused)]
    async fn provider_only_does_not_ask_cloudflare_for_another_provider() {
        let sentinel = provider_only(&["desec"]);
        assert_eq!(sentinel.choose(&line(Family::V4)).expect("a source").id, "desec");
        assert!(sentinel.choose(&line(Family::V4)).is_none());
    }

    #[test]
    fn every_operator_is_asked_once_before_repeating_and_cheap_ones_come_first() {
        let sentinel = sentinel(usual());
        let mut seen = BTreeSet::new();
        let mut costs = Vec::new();
        while let Some(source) = sentinel.choose(&line(Family::V4)) {
            assert!(seen.insert(source.operator.clone()), "{} twice", source.operator);
            costs.push(cost(source));
        }
        let all: BTreeSet<String> = usual()
            .into_iter()
            .filter(|source| source.supports_family(Family::V4))
            .map(|source| source.operator)
            .collect();
        assert_eq!(seen, all);
        assert!(costs.is_sorted() && costs.contains(&0));
    }

    const ADDRESS: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 7));

    /// A service that answers after these seconds of name resolution. Over UDP, it never answers.
    #[derive(Debug)]
    struct BehindFirewall(&'static str, u64);

    #[async_trait]
    impl Engine for BehindFirewall {
        fn kind(&self) -> &'static str {
            self.0
        }

        fn supports_family(&self, _: Family) -> bool {
            true
        }

        fn is_remote(&self) -> bool {
            true
        }

        async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
            question.network.note_lookup("ip.example.net");
            tokio::time::sleep(Duration::from_secs(self.1)).await;
            question.network.note_lookup_end();
            if matches!(self.0, "stun" | "dns-udp") {
                std::future::pending::<()>().await;
            }
            Ok(Opinion::Address(ADDRESS))
        }
    }

    /// The usual operators behind a firewall that blocks UDP.
    fn behind_firewall(lookup_seconds: u64) -> Sentinel {
        let fake = |source: Source| {
            Source::new(&source.id, BehindFirewall(source.kind(), lookup_seconds))
                .with_operator(source.operator)
        };
        let mut sentinel = sentinel(usual().into_iter().map(fake).collect());
        sentinel.setup.filters.allow.push("203.0.113.0/24".parse().expect("a prefix"));
        sentinel
    }

    #[dynflare_testkit::test(start_paused)]
    async fn every_question_has_an_answer_if_udp_is_blocked() {
        let sentinel = behind_firewall(0);
        let mut delayed = Vec::new();
        // Questions for more than two hours.
        for question in 0..260 {
            let start = Instant::now();
            assert_eq!(
                sentinel.ask(&line(Family::V4)).await.address(),
                Some(ADDRESS),
                "question {question}"
            );
            delayed.extend(Some(start.elapsed()).filter(|delay| !delay.is_zero()));
            tokio::time::sleep_until(start + Duration::from_secs(30)).await;
        }
        assert_eq!(
            delayed,
            [Duration::from_secs(1); 3 * 6],
            "each source with UDP is tried once an hour"
        );
    }

    #[dynflare_testkit::test(start_paused)]
    async fn provider_only_tries_blocked_udp_for_five_minutes_and_then_rarely() {
        let stun = Source::new("stun-cloudflare", BehindFirewall("stun", 0));
        let sentinel = Sentinel { unlimited: Some(stun), ..behind_firewall(0) };

        // The seconds at which a question has first waited for an answer over UDP.
        let mut delayed = Vec::new();
        for second in (0..20 * 60).step_by(30) {
            let start = Instant::now();
            assert_eq!(sentinel.ask(&line(Family::V4)).await.address(), Some(ADDRESS));
            if !start.elapsed().is_zero() {
                assert_eq!(start.elapsed(), Duration::from_secs(1));
                delayed.push(second);
            }
            tokio::time::sleep_until(start + Duration::from_secs(30)).await;
        }

        let (first, later) = delayed.split_at(10);
        assert_eq!(first, [0, 30, 60, 90, 120, 150, 180, 210, 240, 270], "every question");
        assert_eq!(later, [600, 930], "more than five minutes apart");
    }

    #[dynflare_testkit::test(start_paused)]
    async fn only_a_question_without_an_answer_over_tcp_is_silence() {
        let ipv4 = &line(Family::V4);
        assert_eq!(behind_firewall(3600).ask(ipv4).await, SentinelAnswer::Silence);

        let only_udp = sentinel(vec![Source::new("stun", BehindFirewall("stun", 0))]);
        assert_eq!(only_udp.ask(ipv4).await, SentinelAnswer::NotAsked);

        let refused_address = sentinel(vec![Source::new("web", BehindFirewall("url", 0))]);
        assert_eq!(refused_address.ask(ipv4).await, SentinelAnswer::Unusable);
    }

    #[dynflare_testkit::test(start_paused)]
    async fn waits_for_a_second_name_server() {
        assert_eq!(behind_firewall(6).ask(&line(Family::V4)).await.address(), Some(ADDRESS));
    }

    #[dynflare_testkit::test]
    async fn sources_on_this_machine_are_not_asked() {
        let sources = ["interface", "router", "static:192.0.2.1", "file:/nowhere"];
        let sentinel =
            sentinel(sources.map(|spec| Source::parse_spec(spec).expect("a source")).to_vec());
        assert!(sentinel.choose(&line(Family::V4)).is_none());
    }

    #[dynflare_testkit::test]
    async fn an_unknown_uplink_has_no_address() {
        let source = Source::parse_spec("url:http://127.0.0.1:9/").expect("a source");
        let path = DetectionPath { family: Family::V4, uplink: Some("wan2".into()) };
        assert_eq!(sentinel(vec![source]).ask(&path).await, SentinelAnswer::NotAsked);
    }
}
