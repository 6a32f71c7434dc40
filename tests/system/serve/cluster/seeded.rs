//! Routers change their addresses while instances and name servers are killed and paused, and
//! tables are locked.
//!
//! The seed determines the faults, the addresses and their times.

use super::*;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::signal::Signal;
use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;
use std::thread::sleep;

const SEED: u64 = 1;

/// Each router is only active for a short time, so that its later updates cannot hide a lost one.
const ROUTERS: u8 = 60;
const UPDATES_PER_ROUTER: usize = 3;

/// The time within which the routers start, in seconds. The faults take about as long.
const DURATION: u64 = 26;

/// How long a router waits for a response.
const PATIENCE: Duration = Duration::from_secs(9);

/// A pause after which the routers have given up.
const LONG_PAUSE: Duration = Duration::from_secs(11);

struct Router<'a> {
    number: u8,
    balancer: std::net::SocketAddr,
    login: &'a str,
    /// The addresses that it has sent, each with the response.
    history: Vec<(String, String)>,
}

impl Router<'_> {
    fn host(&self) -> String {
        format!("r{}.{ZONE}", self.number)
    }

    fn request(&self, address: &str) -> io::Result<String> {
        let mut connection = TcpStream::connect(self.balancer)?;
        connection.set_read_timeout(Some(PATIENCE))?;
        let (path, login) = (update(&self.host(), address), self.login);
        write!(
            connection,
            "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{login}\r\n"
        )?;
        let mut response = String::new();
        connection.read_to_string(&mut response)?;
        Ok(response.split_once("\r\n\r\n").map_or("", |(_, body)| body.trim()).to_owned())
    }

    /// Sends one of its addresses, and returns whether that was acknowledged.
    fn send(&mut self, last: u64) -> bool {
        let address = format!("198.18.{}.{last}", self.number);
        let answer = self.request(&address).unwrap_or_else(|error| error.to_string());
        let is_success = is_acknowledged(&answer);
        self.history.push((address, answer));
        is_success
    }

    fn send_until_acknowledged(&mut self, last: u64) {
        let start = Instant::now();
        while !self.send(last) {
            assert!(start.elapsed() < TIMEOUT, "{}: {:?}", self.host(), self.history.last());
            sleep(Duration::from_millis(500));
        }
    }

    /// Changes between three addresses, so it often returns to an earlier one.
    fn run(&mut self, mut random: Random) {
        wait_up_to(DURATION, &mut random);
        let mut last = 0;
        for _ in 0..UPDATES_PER_ROUTER {
            last = (last + 1 + random.below(2)) % 3;
            if self.send(last) && random.chance(1, 3) {
                return;
            }
            wait_up_to(1, &mut random);
        }
        if random.chance(1, 3) {
            self.send_until_acknowledged(last);
        }
    }

    /// Whether DNS has only the last acknowledged address, or only that of a later request.
    fn accepts(&self, published: &[&str]) -> bool {
        let last = self.history.iter().rposition(|(_, answer)| is_acknowledged(answer));
        self.history[last.expect("the first update")..]
            .iter()
            .any(|(address, _)| published == [address])
    }
}

fn wait_up_to(seconds: u64, random: &mut Random) {
    sleep(Duration::from_millis(random.below(seconds * 1000)));
}

/// The numbers from 0 to `N - 1` in a random order, each with a random machine.
fn shuffled<const N: usize>(random: &mut Random) -> [(usize, usize); N] {
    let mut faults = std::array::from_fn(|fault| (fault, usize::from(random.chance(1, 2))));
    faults.sort_by_cached_key(|_| random.next_u64());
    faults
}

fn disturb_instances(cluster: &ServerCluster, instances: &mut [Instance; 2], mut random: Random) {
    for (fault, index) in shuffled::<4>(&mut random) {
        wait_up_to(4, &mut random);
        let serving = &mut instances[index].serving;
        // The last kind of fault is a pause that ends with a kill.
        if fault >= 2 {
            serving.signal(Signal::STOP);
            sleep(LONG_PAUSE);
        }
        if fault == 2 {
            serving.signal(Signal::CONT);
            continue;
        }
        serving.process.kill();
        let Instance { folder, serving } = &mut instances[index];
        *serving = Serving::start(folder, &config(cluster, index), &["web", "status"]);
    }
}

fn disturb_name_servers(cluster: &ServerCluster, mut random: Random) {
    for (fault, index) in shuffled::<2>(&mut random) {
        wait_up_to(8, &mut random);
        if fault == 0 {
            cluster.with_paused_name_server(index, || sleep(LONG_PAUSE));
        } else {
            cluster.kill_name_server(index);
            wait_up_to(5, &mut random);
            cluster.start_name_server(index);
        }
    }
}

fn lock_tables(cluster: &ServerCluster, mut random: Random) {
    for (fault, _) in shuffled::<2>(&mut random) {
        wait_up_to(8, &mut random);
        let (database, table, seconds) =
            [("pdns", "records", 9), ("dynflare", "dynflare.record", 6)][fault];
        let _lock = cluster.lock_table(database, table);
        sleep(Duration::from_secs(seconds));
    }
}

/// The routers whose names have wrong addresses at a name server, with their histories.
fn wrong_names(cluster: &ServerCluster, index: usize, routers: &[Router<'_>]) -> Vec<String> {
    let hosts: Vec<String> = routers.iter().map(Router::host).collect();
    let queries = hosts.iter().flat_map(|host| [host.as_str(), "A"]);
    let arguments: Vec<&str> = ["+noall", "+answer"].into_iter().chain(queries).collect();
    let output = dig(cluster.name_server(index), &arguments);
    let check = |router: &Router<'_>| {
        let lines = output.lines().filter(|line| line.starts_with(&router.host()));
        let published: Vec<&str> =
            lines.filter_map(|line| line.split_whitespace().last()).collect();
        (!router.accepts(&published)).then(|| format!("{published:?} after {:?}", router.history))
    };
    routers.iter().filter_map(check).collect()
}

#[test]
fn every_name_ends_with_its_last_acknowledged_address_or_a_later_one() {
    let Some(cluster) = cluster() else { return };
    let mut seeds = Random::new(SEED);
    let mut random = || Random::new(seeds.next_u64());
    let mut instances = [0, 1].map(|index| Instance::start(&cluster, index));
    let login = instances[0].add_account("router", &format!("*.{ZONE}"));
    let router = |number| Router {
        number,
        balancer: cluster.balancer(),
        login: &login,
        history: Vec::new(),
    };
    let mut routers: Vec<Router<'_>> = (0..ROUTERS).map(router).collect();
    for router in &mut routers {
        router.send_until_acknowledged(0);
    }
    std::thread::scope(|scope| {
        for router in &mut routers {
            let random = random();
            scope.spawn(|| router.run(random));
        }
        let (for_name_servers, for_tables) = (random(), random());
        scope.spawn(|| disturb_name_servers(&cluster, for_name_servers));
        scope.spawn(|| lock_tables(&cluster, for_tables));
        disturb_instances(&cluster, &mut instances, random());
    });

    // No router sends anything from now on.
    wait_until_blocking("no update is open", || open_records(&cluster) == "0");
    let start = Instant::now();
    loop {
        let wrong = [0, 1].map(|index| wrong_names(&cluster, index, &routers)).concat();
        if wrong.is_empty() {
            break;
        }
        assert!(start.elapsed() < TIMEOUT, "{wrong:#?}");
        sleep(Duration::from_secs(1));
    }
}
