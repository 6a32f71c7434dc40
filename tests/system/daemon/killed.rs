//! Kills the daemon with SIGKILL at random moments. No value of another client may get lost, no
//! value may exist twice, and the next daemon must publish the correct address.
//!
//! A daemon publishes a new address at BIND and at the fake Cloudflare. Both names also have a
//! value of another client, and both servers respond with delays. The daemon is killed after a
//! random time, either just after its start or after some rounds. The next daemon is killed too or
//! may finish its round. Then the test checks all values, and the surviving daemon is the next one
//! to be killed. One in five killed processes is a single run. `DYNFLARE_TEST_KILLS` sets how many
//! daemons are killed (30, or 1,000 in a long run), `DYNFLARE_TEST_SEED` the seed of the random
//! numbers.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::cloudflare::{FakeRecord, FakeResponse, FakeZone};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::http_server::{TestHttpServer, handler};
use dynflare_testkit::length::length;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, ZONE};
use dynflare_testkit::signal::Signal;
use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::net::UdpSocket;
use tokio::time::sleep;

/// The value of another client.
const FOREIGN: &str = "198.51.100.200";

/// Random numbers that the test shares with its servers.
struct Dice(Mutex<Random>);

impl Dice {
    fn below(&self, bound: u64) -> u64 {
        self.0.lock().expect("the mutex is not poisoned").below(bound)
    }

    /// Up to 12 ms, usually less.
    fn pause(&self) -> Duration {
        Duration::from_micros(self.below(12_000).min(self.below(12_000)))
    }
}

#[expect(clippy::disallowed_methods, reason = "variables set the length and the seed of the test")]
fn number(variable: &str, usual: u64) -> u64 {
    std::env::var(variable).ok().map_or(usual, |text| text.parse().expect("a number"))
}

/// Servers with delayed responses. They finish a request even if the client has closed the
/// connection.
struct SlowProviders {
    lab: Lab,
    bind: TestNameServer,
    dice: Arc<Dice>,
    under_way: Arc<AtomicUsize>,
    relay: SocketAddr,
    state: PathBuf,
    _api: TestHttpServer,
}

/// A running process that will be killed.
struct Victim {
    process: TestProcess,
    /// When it started, or began its current round.
    before: Instant,
}

impl Victim {
    /// Makes the daemon start a round.
    fn kick(&mut self) {
        self.process.signal(Signal::USR1);
        self.before = Instant::now();
    }
}

/// Counts the requests in progress.
struct UnderWay(Arc<AtomicUsize>);

impl UnderWay {
    fn new(count: &Arc<AtomicUsize>) -> Self {
        count.fetch_add(1, Ordering::SeqCst);
        Self(Arc::clone(count))
    }
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Forwards datagrams to BIND and back with delays.
async fn relay(bind: SocketAddr, dice: Arc<Dice>, under_way: Arc<AtomicUsize>) -> SocketAddr {
    let front = Arc::new(UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports"));
    let address = front.local_addr().expect("a bound socket has an address");
    tokio::spawn(async move {
        let mut buffer = [0; 4096];
        while let Ok((length, from)) = front.recv_from(&mut buffer).await {
            let (front, dice) = (Arc::clone(&front), Arc::clone(&dice));
            let (message, counted) = (buffer[..length].to_vec(), UnderWay::new(&under_way));
            tokio::spawn(async move {
                let _counted = counted;
                sleep(dice.pause()).await;
                let back = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
                back.connect(bind).await.expect("loopback connects");
                back.send(&message).await.expect("loopback delivers");
                let mut answer = [0; 4096];
                let length = back.recv(&mut answer).await.expect("BIND answers");
                sleep(dice.pause()).await;
                let _gone = front.send_to(&answer[..length], from).await;
            });
        }
    });
    address
}

impl SlowProviders {
    async fn new(bind: TestNameServer, seed: u64) -> Self {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        let (dice, under_way) =
            (Arc::new(Dice(Mutex::new(Random::new(seed)))), Arc::new(AtomicUsize::new(0)));
        let (fake, dice_of_fake, count) =
            (lab.cloudflare.clone(), Arc::clone(&dice), Arc::clone(&under_way));
        let api = TestHttpServer::http(handler(move |request| {
            let (fake, dice, counted) =
                (fake.clone(), Arc::clone(&dice_of_fake), UnderWay::new(&count));
            // A separate task, because the server finishes a request even if the client is gone.
            let work = tokio::spawn(async move {
                let _counted = counted;
                sleep(dice.pause()).await;
                let FakeResponse::Answer(response) = fake.reply(&request) else {
                    unreachable!("no failure is scripted")
                };
                sleep(dice.pause()).await;
                response
            });
            async move { work.await.expect("the fake answers") }
        }))
        .await;
        let relay = relay(bind.v4(), Arc::clone(&dice), Arc::clone(&under_way)).await;
        let more = format!(
            "records = [\"rfc2136:{ZONE}:A:home\", \"cloudflare:example.org:A:home\"]\n\
             max_changes_per_hour = 3600\n\
             confirm = false\n\
             router_events = \"off\"\n\
             sentinel = \"off\""
        );
        lab.folder.file("dynflare.toml", &lab.config_at(&more, api.base()));
        let state = lab.folder.path().join("killed-state");
        Self { lab, bind, dice, under_way, relay, state, _api: api }
    }

    /// Makes all sources report this address.
    fn say(&self, address: &str) {
        (0..5).for_each(|source| self.lab.say(source, address));
    }

    fn start(&self, what: &str) -> Victim {
        let key = &KEYS[0];
        let process = dynflare([what, "-v", "--config"])
            .arg(self.lab.folder.path().join("dynflare.toml"))
            .env("CLOUDFLARE_API_TOKEN", TOKEN)
            .env("RFC2136_SERVER", self.relay.to_string())
            .env("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret))
            .env("STATE_DIRECTORY", &self.state)
            .spawn();
        Victim { process, before: Instant::now() }
    }

    /// Kills the process after a while. Returns whether it was still running.
    async fn kill(&self, victim: &mut Victim, after: Duration) -> bool {
        sleep(after).await;
        let running = victim.process.is_running();
        victim.process.kill();
        self.quiet().await;
        running
    }

    /// Waits until the process reports this address for both records. Returns how long that took.
    async fn until_right(&self, victim: &mut Victim, address: &str) -> Duration {
        let mut waiting =
            vec!["home.example.org A at cloudflare: ", "home.example.org A at rfc2136: "];

        while !waiting.is_empty() {
            let line = victim.process.says(address).await;
            if line.split(|c: char| c != '.' && !c.is_ascii_digit()).any(|word| word == address) {
                waiting.retain(|record| !line.contains(record));
            }
        }

        victim.before.elapsed()
    }

    /// Waits until all requests have been processed. A request that is still in a socket buffer is
    /// counted after one of the next turns of the runtime, so the count must stay at zero for
    /// several turns.
    async fn quiet(&self) {
        let mut turns = 0;
        let deadline = LoopDeadline::start();
        while turns < 4 {
            deadline.check();
            sleep(Duration::from_millis(2)).await;
            turns = if self.under_way.load(Ordering::SeqCst) > 0 { 0 } else { turns + 1 };
        }
    }

    /// The values at BIND and at the fake Cloudflare.
    fn there(&self) -> [Vec<String>; 2] {
        let fake = self.lab.cloudflare.contents("example.org", "home.example.org", "A");
        [self.bind.read(&format!("home.{ZONE}"), "A"), fake]
    }

    /// The published and the intended values at BIND according to the saved state, which must be
    /// readable at any time.
    fn remembered(&self) -> (Vec<String>, Vec<String>) {
        assert!(!self.state.join("memory.json.bad").exists(), "the saved state was unreadable");
        let Ok(text) = fs::read_to_string(self.state.join("memory.json")) else {
            return Default::default();
        };
        let memory: serde_json::Value =
            serde_json::from_str(&text).expect("the saved state is always valid JSON");
        let place = memory["places"]
            .as_array()
            .and_then(|places| places.iter().find(|place| place["account"] == "rfc2136").cloned());
        let values = |key: &str| {
            let values =
                place.as_ref().and_then(|place| place[key].as_array().cloned()).unwrap_or_default();
            values.iter().filter_map(|value| value.as_str().map(ToOwned::to_owned)).collect()
        };
        (values("published"), values("intended"))
    }
}

fn both(address: &str) -> [Vec<String>; 2] {
    let mut values = vec![address.to_owned(), FOREIGN.to_owned()];
    values.sort();
    [values.clone(), values]
}

/// Counts the moments at which processes were killed: before the intention was saved, between the
/// intention and the final state, and after that. Each count distinguishes whether the RRset at
/// BIND was changed.
#[derive(Default)]
struct Hits([[u32; 2]; 3]);

impl Hits {
    /// Checks the values after a process was killed.
    fn look(&mut self, world: &SlowProviders, address: &str, before: &[String]) {
        let ((published, intended), there) = (world.remembered(), world.there());
        for values in &there {
            assert!(
                values.contains(&FOREIGN.to_owned()),
                "the value of the other client is missing: {there:?}"
            );
            assert_eq!(values.len(), 2, "{there:?}");
        }
        let holds = |values: &[String]| values.iter().any(|value| value == address);
        let stage = if holds(&published) { 2 } else { usize::from(holds(&intended)) };
        self.0[stage][usize::from(there[0] != before)] += 1;
        assert_eq!(self.0[0][1], 0, "the intention is saved before the RRset is written");
    }

    fn stage(&self, stage: usize) -> String {
        let [same, changed] = self.0[stage];
        format!("{} ({changed} changed)", same + changed)
    }
}

/// Which process is killed.
#[derive(Clone, Copy, Debug)]
enum Prey {
    /// A daemon that has just started.
    Started,
    /// A daemon that has finished some rounds.
    Kicked,
    /// A single run.
    Single,
}

#[dynflare_testkit::test]
#[expect(clippy::print_stderr, reason = "the counts are useful in the test's output")]
async fn a_daemon_killed_at_any_moment_loses_no_value_and_leaves_no_duplicate() {
    let Some(bind) = TestNameServer::start(NameServerKind::Bind) else { return };
    let world = SlowProviders::new(bind, number("DYNFLARE_TEST_SEED", 2136)).await;
    let mut addresses = (1..250_u32).map(|last| format!("203.0.113.{last}")).cycle();
    let mut next = || {
        let address = addresses.next().expect("the addresses repeat");
        world.say(&address);
        address
    };
    let first = next();
    let mut daemon = world.start("run");
    // How long a daemon needs for a round after its start, and after a signal.
    let mut usual = [world.until_right(&mut daemon, &first).await; 2];
    world.bind.change(&format!("update add home.{ZONE} 300 A {FOREIGN}\nsend\n"));
    world
        .lab
        .cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", FOREIGN));
    let mut living = Some(daemon);
    let (mut counts, mut over, mut looks, mut hits) = ([0_u64; 3], 0, 0, Hits::default());
    while counts[0] + counts[1] < number("DYNFLARE_TEST_KILLS", length(30, 1_000)) {
        let (address, before) = (next(), world.there()[0].clone());
        let (prey, mut victim) = match living.take() {
            Some(mut daemon) => {
                daemon.kick();
                (Prey::Kicked, daemon)
            }
            None if world.dice.below(5) == 0 => (Prey::Single, world.start("update")),
            None => (Prey::Started, world.start("run")),
        };
        let span = usual[usize::from(matches!(prey, Prey::Kicked))];
        let after = world.dice.below(u64::try_from(span.as_micros()).expect("short"));
        if world.kill(&mut victim, Duration::from_micros(after)).await {
            counts[prey as usize] += 1;
            hits.look(&world, &address, &before);
        } else {
            assert!(matches!(prey, Prey::Single), "only a single run ends by itself: {prey:?}");
            over += 1;
        }
        if world.dice.below(3) == 0 {
            continue;
        }
        let mut successor = world.start("run");
        let mut rounds = 0;
        while rounds == 0 || (rounds == 1 && world.dice.below(2) == 0) {
            let address = next();
            if rounds > 0 {
                successor.kick();
            }
            let took = world.until_right(&mut successor, &address).await;
            // The average follows changes in the load of the machine.
            usual[rounds] = usual[rounds].mul_f64(0.7) + took.mul_f64(0.3);
            assert_eq!(world.there(), both(&address), "after {counts:?}");
            assert_eq!(world.remembered(), (vec![address], Vec::new()), "after {counts:?}");
            (rounds, looks) = (rounds + 1, looks + 1);
        }
        if rounds > 1 {
            living = Some(successor);
        } else {
            world.kill(&mut successor, Duration::ZERO).await;
        }
    }
    let [started, kicked, single] = counts;
    eprintln!(
        "daemons killed within {} ms of their start: {started}, within {} ms of a kick: {kicked}; \
         single runs: {single} ({over} were over); {looks} looks between; of the set at BIND: \
         before the intention {}, with the intention {}, with the note {}",
        usual[0].as_millis(),
        usual[1].as_millis(),
        hits.stage(0),
        hits.stage(1),
        hits.stage(2)
    );
}
