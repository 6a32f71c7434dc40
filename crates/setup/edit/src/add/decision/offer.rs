//! A user types `home.example.org`, and further hostnames have the same address. Those would break
//! at the next change of address, so a person is offered to add them.

use crate::add::decision::{AddDecision, AddNote};
use crate::add::facts::AddFacts;
use crate::add::questions::{AddAnswers, OfferedName};
use crate::unlisted_names::{MAX_OFFERED, UnlistedName};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Adds the offer, and the hostnames that the user has selected from it.
pub(super) fn ask<'f>(
    decision: &mut AddDecision<'f>,
    facts: &'f AddFacts,
    answers: Option<&AddAnswers>,
) {
    if facts.unlisted.len() > MAX_OFFERED {
        decision.notes.push(AddNote::Unlisted(facts.unlisted.iter().collect()));
        return;
    }

    let typed = addresses_of_typed_hostnames(facts);
    for unlisted in &facts.unlisted {
        let is_preselected = is_preselected(unlisted, &typed, facts);
        decision.questions.offered.push(OfferedName { unlisted: unlisted.clone(), is_preselected });
    }

    if let Some(answers) = answers {
        let is_selected = |unlisted: &&UnlistedName| answers.selected.contains(&unlisted.name);
        decision.further = facts.unlisted.iter().filter(is_selected).collect();
    }
}

fn addresses_of_typed_hostnames(facts: &AddFacts) -> BTreeSet<IpAddr> {
    let records = facts.hostnames.iter().flat_map(|hostname| hostname.records.values());
    let public = records.filter(|record| record.has_public_address);
    public.flat_map(|record| record.existing.iter().copied()).collect()
}

/// Only preselects the hostnames that already share an address with a typed one. Otherwise, a
/// laptop that gets its own hostname would take those of the home along.
fn is_preselected(unlisted: &UnlistedName, typed: &BTreeSet<IpAddr>, facts: &AddFacts) -> bool {
    !facts.is_address_shared
        && unlisted.previous.is_empty()
        && unlisted.current.iter().any(|address| typed.contains(address))
}
