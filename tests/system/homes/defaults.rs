//! Safe defaults: in random homes, the user asks for the same hostnames on every [`SetupPath`].
//! Then the address changes, at first with the saved state, and later without it. Unless the user
//! has chosen it, or the [`referee`] lists it as an exception:
//!
//! 1. No direct record gets an address that only proxied records had.
//! 2. No hand-made hostname gains an IP version, gains or loses the proxy, or gets a VPN's address.
//!    A transparent proxy counts as a VPN, unless the first run finds no address that it would
//!    replace.
//! 3. No record that is marked for another owner changes.
//!
//! Every other wish must be carried out, and `plan` must show each refusal in advance.
//!
//! The examples take all paths. The random homes only do so in a long run.
//!
//! `DYNFLARE_TEST_SEEDS=0..50` selects other homes, and `DYNFLARE_TEST_PROGRAM` is the path of
//! another build to test. [`upgrade`] continues such homes after an earlier version, and
//! [`lives`] lets the user change their mind.

mod alarms;
mod installation;
mod lives;
mod network;
mod paths;
mod random_home;
mod referee;
mod upgrade;
mod zone;

use crate::days::{selected_seeds, variable};
use crate::support::program::BINARY;
use dynflare_testkit::lab::NetworkLab;
use dynflare_testkit::length::length;
use installation::Installation;
use itertools::Itertools as _;
use network::{new_labs, run_at_home};
use paths::SetupPath;
use random_home::RandomHome;
use referee::{Findings, Promise, StepReferee, VERSION_NOTE};
use std::collections::BTreeSet;

/// How many failures are printed with all their commands.
const FULL_REPORTS: usize = 3;

/// In a usual run, a random home takes one in so many paths. That includes one with a person.
const PATH_STRIDE: usize = 3;

fn tested_program() -> String {
    variable("DYNFLARE_TEST_PROGRAM").unwrap_or_else(|| BINARY.to_owned())
}

/// The homes of `DYNFLARE_TEST_SEEDS`, or else the examples and this many random ones.
fn selected_homes(count: u64) -> Vec<RandomHome> {
    let mut homes = if selected_seeds().is_some() { Vec::new() } else { RandomHome::examples() };
    homes.extend(selected_seeds().unwrap_or(0..count).map(RandomHome::generate));
    homes
}

/// Each home with its paths. The next random home starts at the next path, so that all are taken.
fn selected_trials(homes: &[RandomHome]) -> Vec<(&RandomHome, SetupPath)> {
    let complete_homes = match selected_seeds() {
        Some(_) => homes.len(),
        None => length(RandomHome::examples().len(), homes.len()),
    };

    let mut trials = Vec::new();
    for (number, home) in homes.iter().enumerate() {
        let stride = if number < complete_homes { 1 } else { PATH_STRIDE };
        let paths = SetupPath::ALL.into_iter().skip(number % stride).step_by(stride);
        trials.extend(paths.map(|path| (home, path)));
    }
    trials
}

#[test]
#[expect(clippy::print_stdout, reason = "a failure needs its seed, its home and its path")]
fn no_path_does_harm_that_the_user_has_not_chosen() {
    let Some(labs) = new_labs() else { return };
    let homes = selected_homes(length(10, 300));
    let trials = selected_trials(&homes);

    let results = labs.run_all(&trials, |&(home, path), lab| {
        run_at_home(lab, &home.describe(path), async || live_through(lab, home, path).await)
    });

    let failures = results.iter().filter(|(_, (findings, _))| !findings.breaches.is_empty());
    for (number, ((home, path), (findings, transcript))) in failures.enumerate() {
        println!("{}", home.describe(*path));
        for (promise, text) in &findings.breaches {
            println!("  {promise:?}: {text}");
        }
        if number < FULL_REPORTS {
            println!("{transcript}");
        }
    }

    let findings = || results.iter().map(|(_, (findings, _))| findings);
    let broken = findings().flat_map(|one| &one.breaches).counts_by(|(promise, _)| *promise);
    assert!(broken.is_empty(), "broken promises: {:?}", broken.iter().sorted().collect_vec());

    let tested: BTreeSet<_> = findings().flat_map(|one| one.tested.iter().copied()).collect();
    let untested = Promise::ALL.into_iter().filter(|one| !tested.contains(one)).collect_vec();
    assert!(selected_seeds().is_some() || untested.is_empty(), "no home tests {untested:?}");
}

/// Sets the home up, and goes through its steps. Returns the findings and the transcript.
async fn live_through(lab: &NetworkLab, home: &RandomHome, path: SetupPath) -> (Findings, String) {
    let mut installation = Installation::new(lab, &tested_program(), &home.records());
    let mut findings = Findings::default();

    for (index, step) in home.steps(path).iter().enumerate() {
        let before = installation.records();
        installation.begin(step).await;

        if index == 0
            && let Err(refusal) = installation.set_up(home, path).await
        {
            let after = installation.records();
            StepReferee::new(home, path, index, &before, &after)
                .judge_refused_setup(&refusal, &mut findings);
            break;
        }

        let plan = installation.plan().await;
        let planned_from = installation.records();
        let mut check = installation.check().await;
        let after = installation.records();

        let referee = StepReferee::new(home, path, index, &before, &after);
        if installation.has_daemon() && referee.expects_version_note() {
            check.text = installation.wait_for_log(VERSION_NOTE).await;
        }
        referee.judge_check(&check, &mut findings);
        if let Some(plan) = plan {
            referee.judge_plan(&plan, &planned_from, &mut findings);
        }
    }
    (findings, installation.finish().await)
}
