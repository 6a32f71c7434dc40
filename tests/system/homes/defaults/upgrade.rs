//! A running installation notices nothing of an upgrade.
//!
//! An earlier version sets up a random home and runs it for a while. From that moment, the home
//! continues once with the earlier version, and once with this one, from cron and as a daemon: with
//! checks without a change, and with a new address. This version must cause no further error,
//! warning, notification or write, and no further request in a check without a change.
//!
//! `saved/installations.jsonl` has such homes from the versions 0.13.0, 0.15.0 and 0.16.0, with
//! what these did next. Only a long run upgrades all of them. If `DYNFLARE_TEST_EARLIER_PROGRAM` is
//! the path of an earlier build, the test runs that build instead. `DYNFLARE_WRITE_SAMPLES=1` then
//! also adds its homes to the file.

use super::installation::{Installation, Job};
use super::network::{Connection, new_labs, run_at_home};
use super::paths::SetupPath;
use super::random_home::RandomHome;
use super::{selected_homes, tested_program};
use crate::days::labs::DayLabs;
use crate::days::variable;
use crate::homes::clock::FakeClock;
use crate::homes::home::INTERVAL;
use crate::support::state::move_times;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::home_zones::{ZONES, describe, full_name};
use dynflare_testkit::lab::NetworkLab;
use dynflare_testkit::length::length;
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::Mutex;

const SAVED: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/homes/saved/installations.jsonl");

/// The other paths leave the same files as one of these.
const PATHS: [SetupPath; 5] = [
    SetupPath::Variable,
    SetupPath::AddWithYes,
    SetupPath::InitAtTerminal,
    SetupPath::Nginx,
    SetupPath::Import,
];

/// The files that a later run reads. An installation need not have all of them.
const FILES: [&str; 5] =
    ["dynflare.toml", "cloudflare-token", SITES, "state/memory.json", "state/notifications.json"];

const SITES: &str = "nginx/sites.conf";

/// A usual run upgrades one in so many of the saved installations, and all unusual ones.
const USUAL_STRIDE: usize = 4;

/// Stands for the installation's folder in its files.
const FOLDER: &str = "/FOLDER";

/// An installation at the moment of the upgrade.
#[derive(Deserialize, Serialize)]
struct SavedInstallation {
    description: String,
    /// In seconds since 1970.
    time: i64,
    connection: Connection,
    job: Job,
    files: BTreeMap<String, String>,
    records: Vec<SavedRecord>,
    /// What the earlier version did next, from cron and as a daemon.
    sequels: Vec<Sequel>,
}

#[derive(Deserialize, Serialize)]
struct SavedRecord {
    name: String,
    rtype: String,
    content: String,
    ttl: u32,
    proxied: bool,
    comment: Option<String>,
}

/// What can be seen of a home after the moment of the upgrade.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
struct Sequel {
    is_daemon: bool,
    /// The failed runs, and the hostnames with an error or a warning.
    problems: BTreeSet<String>,
    /// The number of writes, and of each kind of notification.
    effects: BTreeMap<String, usize>,
    /// The number of requests in each check without a change.
    requests: BTreeMap<String, usize>,
    /// The records after the change of address.
    zone: String,
    /// The kind of each notification about a record, with its hostname.
    #[serde(skip)]
    notifications: Vec<(String, String)>,
}

#[test]
#[expect(clippy::print_stdout, reason = "a failure needs its seed, its home and its path")]
fn a_running_installation_notices_nothing_of_an_upgrade() {
    let Some(labs) = new_labs() else { return };
    // A daemon must not notice the time that passes in another lab.
    let clocks: Option<Vec<_>> = (0..DayLabs::COUNT).map(|_| FakeClock::new(false)).collect();
    let Some(clocks) = clocks.map(Mutex::new) else { return };

    let continue_home = |lab: &NetworkLab, saved: &SavedInstallation, program: &str, is_daemon| {
        let mut clock = clocks.lock().expect("no panic").pop().expect("one for each lab");
        let trial = async || saved.continue_with(lab, program, is_daemon, &mut clock).await;
        let result = run_at_home(lab, &saved.description, trial);
        clocks.lock().expect("no panic").push(clock);
        result
    };

    let installations = match variable("DYNFLARE_TEST_EARLIER_PROGRAM") {
        Some(earlier) => run_earlier_version(&labs, &earlier, continue_home),
        None => read_saved_installations(),
    };
    let trials = installations.iter().flat_map(|one| one.sequels.iter().map(move |old| (one, old)));
    let trials = trials.collect_vec();
    let results = labs.run_all(&trials, |(saved, old), lab| {
        continue_home(lab, saved, &tested_program(), old.is_daemon)
    });

    let mut failures = 0;
    for ((saved, old), (new, transcript)) in &results {
        let differences = saved.differences(old, new);
        if !differences.is_empty() {
            let operation = if old.is_daemon { "as a daemon" } else { "from cron" };
            println!("{}\n  {operation}: {differences:?}\n{transcript}\n", saved.description);
            failures += 1;
        }
    }
    println!("{} installations were upgraded", installations.len());
    assert!(!results.is_empty() && failures == 0, "{failures} of {} have noticed", results.len());
}

fn read_saved_installations() -> Vec<SavedInstallation> {
    let text = fs::read_to_string(SAVED).expect("the file exists");

    let mut selected = Vec::new();
    for (number, line) in text.lines().enumerate() {
        let saved: SavedInstallation = serde_json::from_str(line).expect("an installation");
        if number.is_multiple_of(length(USUAL_STRIDE, 1)) || saved.is_unusual() {
            selected.push(saved);
        }
    }
    selected
}

fn run_earlier_version(
    labs: &DayLabs,
    program: &str,
    continue_home: impl Fn(&NetworkLab, &SavedInstallation, &str, bool) -> (Sequel, String) + Sync,
) -> Vec<SavedInstallation> {
    let homes = selected_homes(length(10, 100));
    let trials = homes.iter().cartesian_product(PATHS).collect_vec();

    let results = labs.run_all(&trials, |&(home, path), lab| {
        let trial = async || SavedInstallation::run_home(lab, program, home, path).await;
        let mut saved = run_at_home(lab, &home.describe(path), trial)?;
        let sequels = [false, true].map(|is_daemon| continue_home(lab, &saved, program, is_daemon));
        saved.sequels.extend(sequels.map(|(sequel, _)| sequel));
        Some(saved)
    });
    let installations = results.into_iter().filter_map(|(_, saved)| saved).collect_vec();

    if variable("DYNFLARE_WRITE_SAMPLES").is_some() {
        // Every third one still has each home and each path.
        let sample = installations.iter().step_by(3);
        let lines = sample.map(|one| serde_json::to_string(one).expect("JSON"));
        let earlier = fs::read_to_string(SAVED).expect("the file exists");
        let text = earlier + &lines.map(|line| line + "\n").join("");
        fs::write(SAVED, text).expect("the file can be written");
    }
    installations
}

impl SavedInstallation {
    /// Runs a home up to its last change of address. `None` if the setup is refused.
    async fn run_home(
        lab: &NetworkLab,
        program: &str,
        home: &RandomHome,
        path: SetupPath,
    ) -> Option<Self> {
        let mut installation = Installation::new(lab, program, &home.records());
        let mut steps = home.steps(path);
        steps.pop();

        installation.line.connect(steps[0].connection);
        installation.set_up(home, path).await.ok()?;
        for step in &steps {
            installation.begin(step).await;
            installation.check().await;
        }

        let folder = installation.folder.path().display().to_string();
        let files = FILES.into_iter().filter_map(|name| {
            let text = fs::read_to_string(installation.path(name)).ok()?;
            Some((name.to_owned(), text.replace(&folder, FOLDER)))
        });
        let records = installation.records().into_iter().map(|record| {
            let FakeRecord { name, rtype, content, ttl, proxied, comment, .. } = record;
            SavedRecord { name, rtype, content, ttl, proxied, comment }
        });

        Some(Self {
            description: home.describe(path),
            time: jiff::Timestamp::now().as_second(),
            connection: steps.last()?.connection,
            job: installation.job.clone(),
            files: files.collect(),
            records: records.collect(),
            sequels: Vec::new(),
        })
    }

    /// Whether it has a detour, or has updated a record of another owner.
    fn is_unusual(&self) -> bool {
        self.connection.has_vpn || !self.hostnames_with_mark().is_empty()
    }

    /// The hostnames that the earlier version has updated despite the comment `dynflare:other`.
    fn hostnames_with_mark(&self) -> BTreeSet<&str> {
        let is_mark = |comment: &String| comment.to_lowercase().ends_with("other");
        let state = self.files.get("state/memory.json").map_or("", String::as_str);

        let marked = self.records.iter().filter(|one| one.comment.as_ref().is_some_and(is_mark));
        marked.filter(|one| state.contains(&one.content)).map(|one| one.name.as_str()).collect()
    }

    /// What the user notices, apart from the changelog's step for a mark that is now refused.
    fn differences(&self, old: &Sequel, new: &Sequel) -> Vec<String> {
        let mut compares_requests = self.has_regular_requests(old);
        let mut old = old.clone();
        let mut new = new.clone();

        for name in self.hostnames_with_mark() {
            let error = format!("error: {name}");
            if new.problems.contains(&error) && !old.problems.contains(&error) {
                new.forget_refusal(name);
                old.forget_records(name);
                // A daemon retries that hostname, so the requests are only compared from cron.
                compares_requests &= !old.is_daemon;
            }
        }
        new.differences_from(&old, compares_requests)
    }

    /// Brings the installation back, as it is one interval after its last check.
    fn restore<'l>(&self, lab: &'l NetworkLab, program: &str) -> Installation<'l> {
        let records = self.records.iter().map(|saved| FakeRecord {
            ttl: saved.ttl,
            proxied: saved.proxied,
            comment: saved.comment.clone(),
            ..FakeRecord::new(&saved.rtype, &saved.name, &saved.content)
        });
        let mut installation = Installation::new(lab, program, &records.collect_vec());
        installation.line.connect(self.connection);
        installation.job = self.job.clone();

        let folder = installation.folder.path().display().to_string();
        for (name, text) in &self.files {
            let path = installation.path(name);
            fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
            fs::write(path, text.replace(FOLDER, &folder)).expect("a new file");
        }

        let age = jiff::Timestamp::now().as_second() - self.time;
        move_times(&installation.path("state"), age - i64::from(INTERVAL));
        installation
    }

    /// The daemon's retries and its discovery start further checks, whose time depends on the
    /// machine's speed. The requests of such a home are only compared from cron. An alias that has
    /// failed needs a further request, to see whether it ends at a listed hostname.
    fn has_regular_requests(&self, old: &Sequel) -> bool {
        let mut aliases = self.records.iter().filter(|record| record.rtype == "CNAME");
        if aliases.any(|alias| old.problems.contains(&format!("error: {}", alias.name))) {
            return false;
        }
        !old.is_daemon || (old.problems.is_empty() && !self.files.contains_key(SITES))
    }

    /// Makes checks without a change, and one with new addresses.
    async fn continue_with(
        &self,
        lab: &NetworkLab,
        program: &str,
        is_daemon: bool,
        clock: &mut FakeClock,
    ) -> (Sequel, String) {
        let mut installation = self.restore(lab, program);
        let mut sequel = Sequel { is_daemon, ..Sequel::default() };
        let earlier_records = installation.records();

        // A jump of the daemon's clock after the change would interrupt its notifications.
        let changes =
            if is_daemon { [false, false, false, true] } else { [false, false, true, false] };
        for (index, has_change) in changes.into_iter().enumerate() {
            if has_change {
                let changes = self.connection.changes + 1;
                installation.line.connect(Connection { changes, ..self.connection });
            }
            installation.cloudflare.clear_log();
            let earlier_lookups = installation.line.lookups();

            if !is_daemon {
                let check = installation.check().await;
                sequel.note_messages(&check.text);
                if check.code != Some(0) {
                    sequel.problems.insert(format!("check {index} fails"));
                }
            } else if index == 0 {
                installation.start_daemon(&clock.variables()).await;
                installation.wait_for_checks(1).await;
            } else {
                // Unlike a regular check, `kick` would read all records.
                let checks = installation.wait_for_checks(1).await;
                installation.wait_until_quiet().await;
                clock.advance(INTERVAL);
                installation.wait_for_checks(checks + 1).await;
            }

            let writes = installation.cloudflare.writes().len();
            sequel.effects.insert(format!("writes in check {index}"), writes);
            if !has_change {
                // The daemon verifies its token some time after the first check.
                let log = installation.cloudflare.log();
                let requests = log.iter().filter(|one| !one.path.contains("/verify")).count();
                let lookups = installation.line.lookups() - earlier_lookups;
                sequel
                    .requests
                    .insert(format!("requests to Cloudflare in check {index}"), requests);
                sequel.requests.insert(format!("IP lookups in check {index}"), lookups);
            }
        }

        // A daemon that stops only has two seconds for its notifications.
        let records = installation.records();
        let changed = records.iter().filter(|record| !earlier_records.contains(record)).count();
        let notifications = installation.notifications.clone();
        wait_until("each change is reported", async || notifications.borrow().len() >= changed)
            .await;

        sequel.note_messages(&installation.stop_daemon().await);
        for notification in notifications.borrow().iter() {
            let kind = notification["kind"].as_str().expect("a kind");
            *sequel.effects.entry(format!("notifications `{kind}`")).or_default() += 1;
            if let Some(name) = notification["record"]["name"].as_str() {
                sequel.notifications.push((kind.to_owned(), name.to_owned()));
            }
        }
        sequel.zone = describe(&records);
        (sequel, installation.finish().await)
    }
}

impl Sequel {
    /// The wording may change, so only the level and the first hostname of a message count.
    fn note_messages(&mut self, text: &str) {
        for (line, level) in text.lines().cartesian_product(["error: ", "warning: "]) {
            if line.contains(level) {
                let name = line.split([' ', ':', ',']).find(|word| word.ends_with(ZONES[0]));
                self.problems.insert(format!("{level}{}", name.unwrap_or("no hostname")));
            }
        }
    }

    /// Takes out what the refusal of one hostname causes. An exit code does not name its cause, but
    /// the errors of other hostnames stay.
    fn forget_refusal(&mut self, name: &str) {
        let error = format!("error: {name}");
        self.problems.retain(|problem| *problem != error && !problem.starts_with("check "));

        let is_refusal = |(kind, about): &&(String, String)| kind == "refused" && about == name;
        let refusals = self.notifications.iter().filter(is_refusal).count();
        *self.effects.entry("notifications `refused`".to_owned()).or_default() -= refusals;

        self.forget_records(name);
    }

    fn forget_records(&mut self, name: &str) {
        let is_other = |records: &&str| {
            records.split_once('=').is_none_or(|(label, _)| full_name(label) != name)
        };
        self.zone = self.zone.split(' ').filter(is_other).join(" ");
    }

    fn differences_from(&self, old: &Self, compares_requests: bool) -> Vec<String> {
        let mut differences = self.problems.difference(&old.problems).cloned().collect_vec();

        // A hostname that was already refused gets a further alarm for the new address.
        let mut allowed = old.effects.clone();
        if !old.problems.is_empty() {
            *allowed.entry("notifications `refused`".to_owned()).or_default() += 1;
        }

        differences.extend(increases(&allowed, &self.effects));
        if compares_requests {
            differences.extend(increases(&old.requests, &self.requests));
        }
        if self.zone != old.zone {
            differences.push(format!("the zone is `{}` instead of `{}`", self.zone, old.zone));
        }
        differences
    }
}

fn increases(old: &BTreeMap<String, usize>, new: &BTreeMap<String, usize>) -> Vec<String> {
    let mut increases = Vec::new();
    for (kind, &count) in new {
        let earlier = old.get(kind).copied().unwrap_or_default();
        if count > earlier {
            increases.push(format!("{kind}: {count} instead of {earlier}"));
        }
    }
    increases
}
