//! After the setup of a random home and a change of address, every site still works.

use crate::add::AddAudience;
use crate::add::decision::tests::home::Home;
use crate::add::decision::{AddDecision, AddNote, decide};
use crate::add::facts::AddFacts;
use crate::add::questions::{AddAnswers, OfferDefault};
use dynflare_core::random::Random;
use dynflare_testkit::home_zones::{describe, full_name};
use dynflare_testkit::ordinary_homes::OrdinaryHome;
use std::ops::Range;

const SEEDS: Range<u64> = 0..2000;

fn generate(seed: u64) -> (OrdinaryHome, Home) {
    let mut random = Random::new(seed);
    let ordinary = OrdinaryHome::generate(&mut |bound| random.below(bound));
    let home = Home {
        has_ipv6: ordinary.has_ipv6,
        is_behind_cgnat: ordinary.is_behind_cgnat,
        ..Home::new(&ordinary.records)
    };
    (ordinary, home)
}

/// If an alias is refused, the user follows the hint, and types its target.
fn accepted_facts(ordinary: &OrdinaryHome, home: &Home) -> AddFacts {
    let facts = home.facts(&ordinary.typed);
    match decide(&facts, AddAudience::Person, None).map(drop) {
        Ok(()) => facts,
        Err(refused) => {
            assert_eq!(refused.target.as_str(), full_name(ordinary.typed_target()));
            home.facts(ordinary.typed_target())
        }
    }
}

fn names_left_out(decision: &AddDecision<'_>) -> Vec<String> {
    let mut names = Vec::new();
    for note in &decision.notes {
        if let AddNote::Unlisted(unlisted) = note {
            names.extend(unlisted.iter().map(|one| one.name.to_string()));
        }
    }
    names
}

#[test]
fn every_site_follows_the_address_if_the_user_accepts_the_defaults_and_otherwise_says_yes() {
    for seed in SEEDS {
        let (ordinary, mut home) = generate(seed);
        let facts = accepted_facts(&ordinary, &home);
        let questions = decide(&facts, AddAudience::Person, None).expect("accepted").questions;

        let mut answers = AddAnswers::default();
        if questions.offer_default != Some(OfferDefault::Nothing) {
            answers.selected.extend(questions.offered.iter().map(|one| one.name().clone()));
        }
        let decision = decide(&facts, AddAudience::Person, Some(&answers)).expect("accepted");
        home.change_addresses(&decision);

        ordinary.check(&home.records, &names_left_out(&decision));
    }
}

#[test]
fn a_laptop_that_answers_no_takes_nothing_along_and_is_told_what_stays_behind() {
    for seed in SEEDS.take(300) {
        let (ordinary, mut home) = generate(seed);
        let before = describe(&home.records);
        let facts = home.facts("laptop");

        let answers = AddAnswers::default();
        let decision = decide(&facts, AddAudience::Person, Some(&answers)).expect("accepted");
        let questions = &decision.questions;
        let offered: Vec<_> = questions.offered.iter().map(|one| one.name().to_string()).collect();
        assert!(offered.is_empty() || questions.offer_default != Some(OfferDefault::All));
        assert_eq!(names_left_out(&decision), offered, "{ordinary:?}");

        home.change_addresses(&decision);
        home.records.retain(|record| record.name != full_name("laptop"));
        assert_eq!(describe(&home.records), before, "{ordinary:?}");
    }
}
