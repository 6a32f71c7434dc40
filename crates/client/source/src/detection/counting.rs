//! Turns sources into the candidates of a vote, and their answers into ballots. It sends nothing.

use crate::SharedRiskGroup;
use crate::detection::{Detection, DetectionContext, SourceAnswer};
use dynflare_core::address::Family;
use dynflare_core::quorum::{
    AddressPart, Ballot, OperatorGroups, Pool, PoolError, QuorumOutcome, SourceCandidate, Verdict,
    VotingRight, count_votes_for_part,
};

/// Identifies an operator, by the index of its first source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct OperatorId(usize);

impl DetectionContext<'_> {
    /// All sources as candidates, with the same indexes. Those that do not serve the family have no
    /// vote, so they are never drawn.
    pub(super) fn pool(&self, family: Family) -> Result<Pool, PoolError> {
        let candidates = (0..self.sources.len()).map(|index| self.candidate(index, family));
        let limits = SharedRiskGroup::ALL.map(|group| group.max_panel_members(self.rules));
        let priorities = self.sources.iter().map(|source| source.priority(family)).collect();
        Ok(Pool::new(candidates.collect(), &limits, self.rules)?.with_priorities(priorities))
    }

    fn candidate(&self, index: usize, family: Family) -> SourceCandidate {
        let source = &self.sources[index];
        let vote = if source.supports_family(family) { source.vote } else { VotingRight::Witness };
        let groups =
            source.groups.iter().fold(OperatorGroups::NONE, |set, group| set.with(group.number()));
        SourceCandidate { operator: self.operator(index).0, vote, groups }
    }

    /// The operator of the source with this index.
    pub(super) fn operator(&self, index: usize) -> OperatorId {
        let operator = &self.sources[index].operator;
        let first = self.sources.iter().position(|other| other.operator == *operator);
        OperatorId(first.unwrap_or(index))
    }

    /// The ballot for an answer. `None` if the source has failed or has no vote.
    pub(super) fn ballot(&self, answer: &SourceAnswer) -> Option<Ballot> {
        let source = answer.source;
        if self.sources[source].vote != VotingRight::Full {
            return None;
        }

        let opinion = *answer.result.as_ref().ok()?;
        Some(Ballot { source, operator: self.operator(source).0, opinion })
    }

    /// The verdict after all sources were asked.
    pub(super) fn count_all(
        &self,
        family: Family,
        parts: &[AddressPart],
        answers: &[SourceAnswer],
        late: Vec<usize>,
    ) -> Verdict {
        let ballots: Vec<Ballot> =
            answers.iter().filter_map(|answer| self.ballot(answer)).collect();
        let failures = answers.iter().filter(|answer| answer.result.is_err());

        let outcome = |part| self.count_part(family, &ballots, part);
        let network = |part: &AddressPart| match part {
            AddressPart::Whole => None,
            AddressPart::Network(length) => Some((*length, outcome(*part))),
        };
        Verdict {
            outcome: outcome(AddressPart::Whole),
            networks: parts.iter().filter_map(network).collect(),
            quorum: self.rules.quorum(),
            panel: self.rules.panel_size(),
            failed: failures.map(|answer| answer.source).collect(),
            late,
            dropped: Vec::new(),
            ballots,
        }
    }

    /// Lets the majority of the answers to [`Self::ask_all`] decide, as it does in a wide vote.
    pub fn apply_majority(&self, detection: &mut Detection) {
        let Ok(pool) = self.pool(detection.family) else { return };
        let Verdict { outcome, networks, ballots, .. } = &mut detection.verdict;
        let correct = |outcome: &mut QuorumOutcome, part| {
            if let Some(opinion) = pool.independent_majority(ballots, part, self.rules) {
                *outcome = QuorumOutcome::Agreed(opinion);
            }
        };

        correct(outcome, AddressPart::Whole);
        for (length, outcome) in networks {
            correct(outcome, AddressPart::Network(*length));
        }
    }

    /// The result for one part of the address, under the same rules as for a panel.
    fn count_part(&self, family: Family, ballots: &[Ballot], part: AddressPart) -> QuorumOutcome {
        // With a panel of one, the sources are a fallback chain: the first one that answered
        // decides.
        let first = ballots.iter().min_by_key(|ballot| ballot.source).copied();
        let decisive = if self.rules.panel_size() == 1 { first.as_slice() } else { ballots };

        match (self.pool(family), count_votes_for_part(decisive, part, self.rules)) {
            (Ok(pool), outcome) => pool.check_independence(outcome, (decisive, part), self.rules),
            (Err(_), QuorumOutcome::Agreed(_)) => QuorumOutcome::TooFew,
            (Err(_), outcome) => outcome,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{AddressFilters, Source};
    use dynflare_core::quorum::{
        QuorumAction, QuorumEvent, QuorumRules, QuorumTimeouts, QuorumVote, VotingRule,
    };
    use dynflare_net::{Network, NetworkSettings};
    use std::collections::BTreeSet;
    use std::time::Duration;

    /// The sources that are asked first if the whole panel of the default pool is asked at once.
    fn drawn(family: Family, panel: usize, seed: u64) -> Vec<Source> {
        let sources = Source::default_pool();
        let times = QuorumTimeouts { hedge: Duration::ZERO, ..QuorumTimeouts::default() };
        let rules = QuorumRules::new(Some(panel), None, VotingRule::Majority)
            .and_then(|rules| rules.with_timeouts(times));
        let (rules, filters) = (rules.expect("rules"), AddressFilters::default());
        let network = Network::new(NetworkSettings::default());
        let context = DetectionContext {
            sources: &sources,
            rules: &rules,
            filters: &filters,
            network: &network,
        };
        let pool = context.pool(family).expect("a pool");
        let actions =
            QuorumVote::new(pool, rules, seed).handle_event(Duration::ZERO, QuorumEvent::Start);
        let drawn_sources = actions.into_iter().filter_map(|action| match action {
            QuorumAction::Ask(candidate) => Some(sources[candidate].clone()),
            QuorumAction::WakeAt(_) | QuorumAction::Drop(_) | QuorumAction::Decided(_) => None,
        });
        drawn_sources.collect()
    }

    #[test]
    fn any_panel_of_five_is_complete_and_no_group_has_a_majority() {
        for family in Family::BOTH {
            let mut operators = BTreeSet::new();
            for seed in 0..500 {
                let panel = drawn(family, 5, seed);
                assert_eq!(panel.len(), 5, "{family}, seed {seed}");
                for group in SharedRiskGroup::ALL {
                    assert!(
                        panel.iter().filter(|source| source.groups.contains(&group)).count() <= 2,
                        "{group:?}"
                    );
                }
                operators.extend(panel.into_iter().map(|source| source.operator));
            }
            let all: BTreeSet<_> = Source::default_pool()
                .into_iter()
                .filter(|s| s.supports_family(family))
                .map(|s| s.operator)
                .collect();
            assert_eq!(operators, all, "every operator is drawn");
        }
    }

    #[test]
    fn a_panel_of_three_has_sources_that_can_reach_a_quorum() {
        for family in Family::BOTH {
            for seed in 0..500 {
                assert!(drawn(family, 3, seed).len() >= 2, "{family}, seed {seed}");
            }
        }
    }
}
