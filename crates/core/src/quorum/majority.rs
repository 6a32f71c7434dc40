//! The rule by which the majority of all answers corrects the result of a panel.

use crate::address::{Family, Prefix};
use crate::quorum::{
    AddressPart, Ballot, Opinion, Pool, QuorumOutcome, QuorumRules, Verdict, VoteTally,
};

impl Pool {
    /// The answer that overrules a panel: it has a quorum and more than half of all votes, and its
    /// operators do not all share one group. The order of the ballots does not matter.
    pub fn independent_majority(
        &self,
        ballots: &[Ballot],
        part: AddressPart,
        rules: &QuorumRules,
    ) -> Option<Opinion> {
        let tally = VoteTally::of_part(ballots, part);
        let (leader, votes) = *tally.votes.first()?;
        if votes < rules.quorum() || 2 * votes <= tally.voters() {
            return None;
        }

        let supporters = ballots.iter().filter(|ballot| ballot.opinion.masked_to(part) == leader);
        if self.has_shared_group(&supporters) { None } else { Some(leader) }
    }
}

impl Verdict {
    /// The accepted answer for a part of the address. A whole address is a prefix of full length.
    pub fn agreed_prefix(&self, part: AddressPart) -> Option<Prefix> {
        let QuorumOutcome::Agreed(Opinion::Address(address)) = self.outcome_for_part(part) else {
            return None;
        };

        let bits = Family::of(address).bits();
        let length = match part {
            AddressPart::Whole => bits,
            AddressPart::Network(length) => length.min(bits),
        };
        Prefix::covering(address, length).ok()
    }
}
