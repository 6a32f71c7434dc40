//! Kills the process under load (`kill -9`): every acknowledged change must survive, and no serial
//! number may decrease.
//!
//! The test starts itself again as the process that is killed. If [`ZONES`] is set, it changes a
//! zone in that file as fast as it can, from many tasks at once, and writes one line for each
//! durable change.

use dynflare_authoritative_dns::{
    NameServer, NameServerSettings, ServedZoneSettings, StorageLocation, ZoneRrSetChange,
};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, io};

/// Environment variable with the path of the store, set for the process that is killed.
const ZONES: &str = "DYNFLARE_TEST_ZONES";

/// How many tasks change the zone at the same time. Each task has its own name.
const TASKS: u32 = 64;

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn open(path: &Path) -> NameServer {
    let zones = vec![ServedZoneSettings {
        first_serial: Some(1),
        ..ServedZoneSettings::new(name("example.org"), name("ns.example.org"))
    }];
    NameServer::open(NameServerSettings {
        zones,
        keys: Vec::new(),
        store: StorageLocation::File(path.to_owned()),
    })
    .expect("it opens")
}

fn owner(task: u32) -> DomainName {
    name(&format!("n{task}.example.org"))
}

/// The current value of a task's name as a number; 0 at first.
fn found(server: &NameServer, task: u32) -> u32 {
    let value = server.rrset(&owner(task), RecordType::A).map(|set| set.values.concat());
    value.map_or(0, |text| text.parse::<Ipv4Addr>().expect("an address").to_bits())
}

/// Changes the zone until the process is killed.
fn change(path: &Path) {
    let server = open(path);
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
    runtime.block_on(async {
        let tasks: Vec<_> = (0..TASKS)
            .map(|task| {
                let server = server.clone();
                tokio::spawn(async move {
                    for number in found(&server, task) + 1..=u32::MAX {
                        let key = RrSetKey { name: owner(task), rtype: RecordType::A };
                        let values = vec![Ipv4Addr::from_bits(number).to_string()];
                        let change =
                            ZoneRrSetChange::unconditional(RrSet { key, ttl: Some(60), values });
                        let serial = server
                            .change(&name("example.org"), vec![change])
                            .await
                            .expect("the change is valid");
                        let line = format!("{task} {number} {serial}\n");
                        io::stdout()
                            .write_all(line.as_bytes())
                            .expect("the parent process reads the output");
                    }
                })
            })
            .collect();
        for task in tasks {
            task.await.expect("the tasks never end");
        }
    });
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test passes the path to its own child process")]
fn acknowledged_changes_survive_kill_9() {
    if let Some(path) = env::var_os(ZONES) {
        change(Path::new(&path));
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("zones");
    let mut highest = 0;
    for round in 0..6_usize {
        let victim = Command::new(env::current_exe().expect("this program"))
            .args(["--exact", "acknowledged_changes_survive_kill_9"])
            .env(ZONES, &path)
            .stdout(Stdio::piped())
            .spawn();
        let mut victim = victim.expect("it starts");
        let mut lines = BufReader::new(victim.stdout.take().expect("a pipe")).lines();
        let mut acknowledged: BTreeMap<u32, u32> = BTreeMap::new();
        let mut answers = 0;
        while let Some(Ok(line)) = lines.next() {
            answers += 1;
            // Each round stops at another moment of writing and syncing. Lines that are already in
            // the pipe count as well.
            if answers == 300 + 1237 * round {
                victim.kill().expect("it runs");
            }
            let numbers: Vec<u32> = line.split(' ').filter_map(|word| word.parse().ok()).collect();
            // The last line may be incomplete.
            let [task, number, serial] = numbers[..] else { continue };
            acknowledged.insert(task, number);
            highest = highest.max(serial);
        }
        victim.wait().expect("the process has ended");
        assert!(answers >= 300 + 1237 * round, "the process ended before it was killed: {answers}");
        let server = open(&path);
        for (task, number) in acknowledged {
            let current = found(&server, task);
            // One more change may have been written before it was acknowledged.
            assert!(
                current == number || current == number + 1,
                "task {task}: {number} acknowledged, {current} found"
            );
        }
        let serial = server.zones()[0].serial;
        assert!(serial >= highest, "round {round}: {highest} acknowledged, {serial} found");
        highest = serial;
    }
}
