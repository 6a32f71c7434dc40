//! A user types `home.example.org`, and further hostnames have the same address. Those would break
//! at the next change of address, so a person is offered to add them.
//!
//! The facts cannot tell a home server from a laptop that is only at home today. Pressing Enter must
//! neither leave the server's hostnames behind nor give them to the laptop, so the offer only has a
//! default if the right answer is clear.

use crate::add::decision::{AddDecision, AddNote};
use crate::add::facts::AddFacts;
use crate::add::questions::{AddAnswers, OfferDefault, OfferedName};
use crate::unlisted_names::{MAX_OFFERED, UnlistedName};
use dynflare_core::name::DomainName;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Adds the offer, the hostnames that the user has selected from it, and a note about the others.
pub(super) fn ask<'f>(
    decision: &mut AddDecision<'f>,
    facts: &'f AddFacts,
    answers: Option<&AddAnswers>,
) {
    let counts = facts.unlisted.iter().counts_by(|unlisted| &unlisted.zone);
    let (offered, mut left_out): (Vec<_>, Vec<_>) =
        facts.unlisted.iter().partition(|unlisted| counts[&unlisted.zone] <= MAX_OFFERED);

    let typed = TypedHostnames::of(facts);
    let questions = &mut decision.questions;
    for &unlisted in &offered {
        let is_preselected = !facts.is_address_shared && typed.share_address_with(unlisted);
        questions.offered.push(OfferedName { unlisted: unlisted.clone(), is_preselected });
    }
    questions.offer_default = choose_default(&questions.offered, facts);
    questions.offers_following = facts.can_follow && !facts.is_address_shared;

    if let Some(answers) = answers {
        decision.turns_following_on =
            questions.offers_following && answers.lets_future_sites_follow;
        for unlisted in offered.into_iter().filter(|one| !answers.unwritable.contains(&one.name)) {
            if answers.selected.contains(&unlisted.name) {
                decision.further.push(unlisted);
            } else {
                left_out.push(unlisted);
            }
        }
    }
    decision.notes.push(AddNote::Unlisted(left_out));
}

fn choose_default(offered: &[OfferedName], facts: &AddFacts) -> Option<OfferDefault> {
    if facts.is_address_shared {
        // The hostnames may lead to any other connection with this address.
        Some(OfferDefault::Nothing)
    } else if offered.iter().all(|offered| offered.is_preselected) {
        Some(OfferDefault::All)
    } else {
        None
    }
}

/// Where the typed hostnames are, and where they point now.
struct TypedHostnames<'f> {
    zones: BTreeSet<&'f DomainName>,
    addresses: BTreeSet<IpAddr>,
}

impl<'f> TypedHostnames<'f> {
    fn of(facts: &'f AddFacts) -> Self {
        let records = facts.hostnames.iter().flat_map(|hostname| hostname.records.values());
        let public = records.filter(|record| record.has_public_address);
        Self {
            zones: facts.hostnames.iter().filter_map(|hostname| hostname.zone.as_ref()).collect(),
            addresses: public.flat_map(|record| record.existing.iter().copied()).collect(),
        }
    }

    /// Whether a hostname of the same zone has the same current address. Both then lead to the same
    /// connection, and the user has said that this machine is responsible for one of them.
    fn share_address_with(&self, unlisted: &UnlistedName) -> bool {
        self.zones.contains(&unlisted.zone)
            && unlisted.previous.is_empty()
            && unlisted.current.iter().any(|address| self.addresses.contains(address))
    }
}
