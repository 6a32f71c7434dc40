//! Random lives: a user lists, adds and removes hostnames, apps come and go, and the dashboard, the
//! address and a VPN change in between. Each step ends with an update check, from cron or by a
//! daemon. Unless the user has chosen it, the [`referee`] must find:
//!
//! 1. no direct record with an address that only proxied records had
//! 2. no hand-made hostname, and no site below a wildcard, that gains an IP version
//! 3. no record with a VPN's address
//! 4. no site that visitors have reached through the proxy, and that leaves it
//! 5. no new record beside one with the comment `dynflare:other`
//!
//! `plan` must show each refusal in advance. At the end, the user writes the option that each
//! refusal has named, which must end it.
//!
//! In further lives, a [`person`] runs the tasks at a terminal and in the web UI. Their answers can
//! allow each of the first four, and after each success:
//!
//! 6. Every hostname that they have accepted is in the configuration, and has the address.
//! 7. The result's first sentence is true of the provider's records.

mod entry;
mod life;
mod person;
mod referee;
mod user;

use super::installation::Installation;
use super::network::{new_labs, run_at_home};
use super::tested_program;
use crate::days::selected_seeds;
use dynflare_testkit::home_zones;
use dynflare_testkit::lab::NetworkLab;
use dynflare_testkit::length::length;
use itertools::Itertools as _;
use life::{Life, LifeStep};
use person::Person;
use referee::{Invariant, LifeReferee};
use serde_json::Value;
use std::collections::BTreeSet;
use user::User;

/// How many failures are printed with all their commands.
const FULL_REPORTS: usize = 2;

#[test]
fn no_life_does_harm_that_the_user_has_not_chosen() {
    let mut lives = if selected_seeds().is_some() { Vec::new() } else { Life::examples() };
    lives.extend(selected_seeds().unwrap_or(0..length(10, 400)).map(Life::generate));

    judge_lives(&lives, &[Invariant::OtherOwner, Invariant::Plan, Invariant::Hint]);
}

#[test]
fn a_person_gets_what_they_have_answered_and_a_true_result() {
    // The examples run in the web UI with seed 1, and at a terminal with seed 2.
    let seeds = |usual, long| selected_seeds().unwrap_or(length(usual, long));
    let mut lives = seeds(1..3, 0..30).flat_map(Life::examples_with_person).collect_vec();
    lives.extend(seeds(0..3, 0..200).map(Life::with_person));

    judge_lives(&lives, &[Invariant::Accepted, Invariant::Result]);
}

/// Fails if a life breaks any invariant, or if none tests one of the harms or of the `further` ones.
#[expect(clippy::print_stdout, reason = "a failure needs its seed and its steps")]
fn judge_lives(lives: &[Life], further: &[Invariant]) {
    let Some(labs) = new_labs() else { return };
    let results = labs.run_all(lives, |life, lab| {
        run_at_home(lab, &format!("{life:?}"), async || live(lab, life).await)
    });

    let failures = results.iter().filter(|(_, (referee, _))| !referee.breaches.is_empty());
    for (number, (life, (referee, transcript))) in failures.enumerate() {
        println!("{life:?}");
        for (invariant, text) in &referee.breaches {
            println!("  {invariant:?}: {text}");
        }
        if number < FULL_REPORTS {
            println!("{transcript}");
        }
    }

    let referees = || results.iter().map(|(_, (referee, _))| referee);
    let broken = referees().flat_map(|one| &one.breaches).counts_by(|(invariant, _)| *invariant);
    assert!(broken.is_empty(), "broken: {:?}", broken.iter().sorted().collect_vec());

    let tested: BTreeSet<_> = referees().flat_map(|one| one.tested.iter().copied()).collect();
    let untested = Invariant::HARMS.iter().chain(further).filter(|one| !tested.contains(one));
    let untested = untested.collect_vec();
    assert!(selected_seeds().is_some() || untested.is_empty(), "no life tests {untested:?}");
}

/// Returns the referee with its findings, and the transcript.
async fn live(lab: &NetworkLab, life: &Life) -> (LifeReferee, String) {
    let records = home_zones::parse(&life.zones);
    let mut installation = Installation::new(lab, &tested_program(), &records);
    let mut user = User::move_in(life, &mut installation).await;
    let mut referee = LifeReferee::new(&records);

    for step in &life.steps {
        installation.note(format!("--- {step:?}"));
        if let LifeStep::EditDashboard(hostname) = step {
            User::edit_dashboard(hostname, &installation);
            referee.note_dashboard(hostname);
        }
        if let LifeStep::Errand(errand) = step {
            Person::run_errand(errand, &mut user, &mut referee, &mut installation).await;
        }

        let before = installation.records();
        user.act(step, &mut installation).await;
        let has_failure = matches!(step, LifeStep::Fail(..));
        let planned = if has_failure { None } else { refused_in_plan(&mut installation).await };

        let check = installation.check_everything().await;
        installation.fail_request(0);
        referee.judge(&user, has_failure, &before, &installation.records());
        if let Some(planned) = planned {
            referee.judge_plan(&planned, &check.text, &user);
        }

        // Otherwise, a daemon would try again in the middle of the next step.
        if has_failure {
            let before = installation.records();
            installation.check_everything().await;
            referee.judge(&user, false, &before, &installation.records());
        }
    }

    follow_hints(&mut user, &mut referee, &mut installation).await;
    (referee, installation.finish().await)
}

/// The hostnames that a plan refuses, each with the text of its record. `None` while a daemon runs.
async fn refused_in_plan(installation: &mut Installation<'_>) -> Option<Vec<(String, String)>> {
    let report: Value = serde_json::from_str(&installation.plan().await?.stdout).ok()?;

    let mut refused = Vec::new();
    for record in report["records"].as_array()? {
        let text = record.to_string();
        let is_refused = record["outcome"] == "refused" || record["outcome"] == "not-agreed";
        if is_refused && referee::OPTIONS.iter().any(|option| text.contains(option)) {
            refused.push((record["name"].as_str()?.to_owned(), text));
        }
    }
    Some(refused)
}

/// Takes the way out that each refusal names, until none is left. Allowing the VPN can bring out a
/// hidden address, so that takes up to two turns.
async fn follow_hints(
    user: &mut User,
    referee: &mut LifeReferee,
    installation: &mut Installation<'_>,
) {
    installation.stop_daemon().await;
    installation.job.is_daemon = false;

    let mut followed = BTreeSet::new();
    loop {
        let refused = refused_in_plan(installation).await.unwrap_or_default();
        let Some((name, text)) = refused.first() else { return };

        let option = referee::OPTIONS.into_iter().find(|option| text.contains(option));
        let option = option.expect("only such refusals are returned");
        let is_new = followed.insert((name.clone(), option));
        referee.expect(Invariant::Hint, is_new, &format!("{option} does not help {name}"));
        if !is_new {
            return;
        }

        user.write_option(name, option, installation);
        installation.check().await;
    }
}
