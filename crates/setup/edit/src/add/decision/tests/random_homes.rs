//! After the setup of a random home and a change of address, every site still works.

use crate::add::AddAudience;
use crate::add::decision::tests::home::Home;
use crate::add::decision::tests::verdicts::needs_consent;
use crate::add::decision::{AddDecision, AddNote, ProxyDecision, decide};
use crate::add::facts::AddFacts;
use crate::add::questions::{AddAnswers, OfferDefault};
use dynflare_core::pacing::random::Random;
use dynflare_core::record::zone::{Exposure, PlannedAddresses};
use dynflare_testkit::home_zones::{describe, full_name};
use dynflare_testkit::ordinary_homes::{LAN_LABEL, OrdinaryHome};
use std::collections::BTreeSet;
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

fn typed_labels(label: &str, ordinary: &OrdinaryHome) -> String {
    if ordinary.adds_lan_hostname { format!("{label} {LAN_LABEL}") } else { label.to_owned() }
}

fn facts_for(label: &str, ordinary: &OrdinaryHome, home: &Home) -> AddFacts {
    home.facts(&typed_labels(label, ordinary))
}

/// The hostnames that the first update check refuses, once the decided entries are saved.
fn refused_by_update(decision: &AddDecision<'_>, facts: &AddFacts) -> BTreeSet<String> {
    let mut refused = BTreeSet::new();
    for zone in facts.zones.iter().map(|zone| &zone.listing.zone) {
        let mut planned = Vec::new();
        for entry in decision.entries.iter().filter(|one| one.hostname.name.is_within(zone.name()))
        {
            let is_saved = entry.proxy != ProxyDecision::AsTyped;
            let option = is_saved.then_some(entry.proxy == ProxyDecision::On);
            for update in entry.records().map(|record| &record.first_update) {
                planned.push(PlannedAddresses { proxy: option.or(update.proxy), ..update.clone() });
            }
        }

        for (name, exposure) in zone.exposures(&planned, &BTreeSet::new()) {
            if matches!(exposure, Exposure::Hidden(_)) {
                refused.insert(name.to_string());
            }
        }
    }
    refused
}

/// If an alias is refused, the user follows the hint, and types its target.
fn accepted_facts(ordinary: &OrdinaryHome, home: &Home) -> AddFacts {
    let facts = facts_for(&ordinary.typed, ordinary, home);
    match decide(&facts, AddAudience::Person, None).map(drop) {
        Ok(()) => facts,
        Err(refused) => {
            assert_eq!(refused.target.as_str(), full_name(ordinary.typed_target()));
            facts_for(ordinary.typed_target(), ordinary, home)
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

        assert_eq!(refused_by_update(&decision, &facts), BTreeSet::new(), "{ordinary:?}");
        answers.without_proxy.extend(questions.proxies.into_iter().map(|one| one.name));
        let declined = decide(&facts, AddAudience::Person, Some(&answers)).expect("accepted");
        assert_eq!(refused_by_update(&declined, &facts), BTreeSet::new(), "{ordinary:?}");
    }
}

#[test]
fn in_one_zone_a_script_is_refused_or_reveals_nothing() {
    let mut refused_homes = 0;
    for (ordinary, mut home) in SEEDS.map(generate) {
        if ordinary.records.contains(".net") {
            continue;
        }
        let label = ordinary.typed_target();
        let facts = facts_for(label, &ordinary, &home);

        let decision = decide(&facts, AddAudience::Script, None).expect("accepted");
        // The review plans the entries again, with the types that they have got.
        if needs_consent(&decision) || !refused_by_update(&decision, &facts).is_empty() {
            assert_eq!(ordinary.values_of(label), "", "{ordinary:?}");
            refused_homes += 1;
            continue;
        }

        // The proxy has not hidden the IPv6 address of a LAN hostname if the zone only has IPv4.
        home.change_addresses(&decision);
        let hides_ipv6 = ["=6+", ",6+"].iter().any(|value| ordinary.records.contains(value));
        if !ordinary.adds_lan_hostname || hides_ipv6 {
            assert!(!ordinary.is_revealed_by(&home.records), "{ordinary:?}");
        }
    }
    assert!(refused_homes > 20, "only {refused_homes} homes test the refusal");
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
