//! The pool of sources, and the order in which they are asked.

use crate::pacing::random::Random;
use crate::quorum::breaker::SourcePriority;
use crate::quorum::{AddressPart, Ballot, QuorumOutcome, QuorumRules};
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::fmt;

/// Whether the answers of a source count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VotingRight {
    /// They count.
    Full,
    /// They do not, because its transport can be forged.
    Witness,
}

/// A set of up to 64 groups of related operators, such as those of one country, hosting company or
/// proxy service. Each group is a bit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OperatorGroups(u64);

impl OperatorGroups {
    /// The empty set.
    pub const NONE: Self = Self(0);

    /// Adds the group with this number.
    ///
    /// # Panics
    /// If the number is above 63.
    #[must_use]
    pub const fn with(self, group: usize) -> Self {
        assert!(group < 64, "at most 64 groups");
        Self(self.0 | 1 << group)
    }

    fn holds(self, group: usize) -> bool {
        group < 64 && self.0 & 1 << group != 0
    }
}

/// A source, as far as the selection needs to know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SourceCandidate {
    /// The operator, as numbered by the caller.
    pub operator: usize,
    /// Whether its answers count.
    pub vote: VotingRight,
    /// The groups of its operator.
    pub groups: OperatorGroups,
}

/// The candidates, and the most members of each group on one panel.
#[derive(Clone, Debug)]
pub struct Pool {
    candidates: Vec<SourceCandidate>,
    limits: Vec<usize>,
    /// Priorities by the index of the candidate. Missing entries have the default priority.
    turns: Vec<SourcePriority>,
}

/// Why a pool cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PoolError {
    /// The quorum could not be reached even if every source answered.
    TooFew {
        /// The number of operators that can vote on the same panel.
        usable: usize,
        /// The number of operators that must agree.
        quorum: usize,
    },
}

impl fmt::Display for PoolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooFew { usable, quorum } => {
                let sources = if *usable == 1 { "source" } else { "sources" };
                write!(
                    f,
                    "only {usable} independent {sources} can be asked, but {quorum} must agree"
                )
            }
        }
    }
}

impl core::error::Error for PoolError {}

impl Pool {
    /// Creates a pool that can reach the quorum. `limits` contains the most members of each group.
    /// Groups without an entry are not limited.
    ///
    /// Operators count as usable if they can vote and fit on one panel with the earlier ones in the
    /// list.
    pub fn new(
        candidates: Vec<SourceCandidate>,
        limits: &[usize],
        rules: &QuorumRules,
    ) -> Result<Self, PoolError> {
        let pool = Self { candidates, limits: limits.to_vec(), turns: Vec::new() };
        let mut counts = GroupCounts::new(&pool);
        let mut operators = BTreeSet::new();
        for (index, candidate) in pool.voting() {
            if !operators.contains(&candidate.operator) && counts.fit(&pool, index) {
                operators.insert(candidate.operator);
                counts.take(&pool, index);
            }
        }
        if operators.len() < rules.quorum() {
            return Err(PoolError::TooFew { usable: operators.len(), quorum: rules.quorum() });
        }
        Ok(pool)
    }

    /// Sets the priorities of the candidates. This only changes their order, and never removes one.
    #[must_use]
    pub fn with_priorities(mut self, priorities: Vec<SourcePriority>) -> Self {
        self.turns = priorities;
        self
    }

    fn turn(&self, index: usize) -> SourcePriority {
        self.turns.get(index).copied().unwrap_or_default()
    }

    /// Whether the source can be expected to answer.
    pub(super) fn is_expected_to_answer(&self, index: usize) -> bool {
        self.turn(index) != SourcePriority::Last
    }

    /// Accepts an agreed answer only if the operators behind it are independent: a quorum of them
    /// must fit on one panel.
    ///
    /// A network can block so many services that this is impossible. Then the answer is accepted if
    /// all operators agree, and not all of them are in the same group.
    pub fn check_independence(
        &self,
        outcome: QuorumOutcome,
        (ballots, part): (&[Ballot], AddressPart),
        rules: &QuorumRules,
    ) -> QuorumOutcome {
        let Some(agreed) = outcome.agreed() else { return outcome };
        let (agreeing, others): (Vec<&Ballot>, Vec<&Ballot>) = ballots
            .iter()
            .partition(|ballot| ballot.opinion.masked_to(part) == agreed.masked_to(part));
        let mut counts = GroupCounts::new(self);
        let mut operators = BTreeSet::new();
        for ballot in &agreeing {
            if !operators.contains(&ballot.operator) && counts.fit(self, ballot.source) {
                operators.insert(ballot.operator);
                counts.take(self, ballot.source);
            }
        }
        if operators.len() >= rules.quorum() {
            outcome
        } else if !others.is_empty() {
            QuorumOutcome::Split
        } else if self.has_shared_group(&agreeing.iter().copied()) {
            QuorumOutcome::TooFew
        } else {
            outcome
        }
    }

    /// Whether one group contains the operators of all these ballots.
    pub(super) fn has_shared_group<'a>(
        &self,
        ballots: &(impl Iterator<Item = &'a Ballot> + Clone),
    ) -> bool {
        let is_in_every_ballot = |group: usize| {
            ballots.clone().all(|ballot| self.candidates[ballot.source].groups.holds(group))
        };
        (0..self.limits.len()).any(is_in_every_ballot)
    }

    /// The candidates, in the order given.
    pub fn candidates(&self) -> &[SourceCandidate] {
        &self.candidates
    }

    fn voting(&self) -> impl Iterator<Item = (usize, &SourceCandidate)> {
        self.candidates
            .iter()
            .enumerate()
            .filter(|(_, candidate)| candidate.vote == VotingRight::Full)
    }

    /// The order in which sources are asked. First come the sources with the highest priority.
    /// Within a priority, operators are in random order: the first source of each, then the second
    /// of each, and so on. With a panel of one, the sources are alternatives and keep their order.
    pub(super) fn order(&self, rules: &QuorumRules, seed: u64) -> Vec<usize> {
        if rules.panel_size() == 1 {
            return self.voting().map(|(index, _)| index).collect();
        }
        let mut operators: Vec<usize> = Vec::new();
        let mut ranked: Vec<(usize, usize, usize)> = Vec::new();
        for (index, candidate) in self.voting() {
            let rank =
                ranked.iter().filter(|(_, operator, _)| *operator == candidate.operator).count();
            if rank == 0 {
                operators.push(candidate.operator);
            }
            ranked.push((rank, candidate.operator, index));
        }
        shuffle(&mut operators, seed);
        let position = |operator| operators.iter().position(|other| *other == operator);
        ranked.sort_by_cached_key(|(rank, operator, index)| {
            (self.turn(*index), *rank, position(*operator))
        });
        ranked.into_iter().map(|(_, _, index)| index).collect()
    }
}

/// The number of panel members in each limited group.
#[derive(Clone, Debug)]
pub(super) struct GroupCounts(Vec<usize>);

impl GroupCounts {
    pub(super) fn new(pool: &Pool) -> Self {
        Self(alloc::vec![0; pool.limits.len()])
    }

    /// Whether the groups of this candidate have room for another member.
    pub(super) fn fit(&self, pool: &Pool, index: usize) -> bool {
        self.is_below(pool, index, 0)
    }

    /// Whether each group of this candidate has fewer members than its limit or than `members`.
    pub(super) fn is_below(&self, pool: &Pool, index: usize, members: usize) -> bool {
        let groups = pool.candidates[index].groups;
        let mut counts = self.0.iter().zip(&pool.limits).enumerate();
        !counts.any(|(group, (taken, limit))| *taken >= members.max(*limit) && groups.holds(group))
    }

    /// Whether this candidate is outside of a group that contains all `members` of the panel.
    pub(super) fn leaves_shared_group(&self, pool: &Pool, index: usize, members: usize) -> bool {
        let groups = pool.candidates[index].groups;
        self.0.iter().enumerate().any(|(group, taken)| *taken == members && !groups.holds(group))
    }

    pub(super) fn take(&mut self, pool: &Pool, index: usize) {
        self.of(pool, index).for_each(|taken| *taken += 1);
    }

    pub(super) fn release(&mut self, pool: &Pool, index: usize) {
        self.of(pool, index).for_each(|taken| *taken -= 1);
    }

    fn of(&mut self, pool: &Pool, index: usize) -> impl Iterator<Item = &mut usize> {
        let groups = pool.candidates[index].groups;
        self.0
            .iter_mut()
            .enumerate()
            .filter(move |(group, _)| groups.holds(*group))
            .map(|(_, taken)| taken)
    }
}

/// The Fisher-Yates shuffle.
fn shuffle(items: &mut [usize], seed: u64) {
    let mut random = Random::new(seed);
    for last in (1..items.len()).rev() {
        let chosen = random.below(last as u64 + 1);
        items.swap(last, usize::try_from(chosen).expect("invariant: below the length of a slice"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Timestamp;
    use crate::address::Family;
    use crate::quorum::VotingRule;
    use crate::quorum::breaker::{INTERVAL, SourceBreakers, SourceRequestOutcome};
    use alloc::collections::BTreeMap;
    use alloc::string::ToString;
    use alloc::vec;

    fn voter(operator: usize) -> SourceCandidate {
        SourceCandidate { operator, vote: VotingRight::Full, groups: OperatorGroups::NONE }
    }

    #[test]
    fn each_operator_comes_first_about_equally_often() {
        let pool =
            Pool::new((0..10).map(voter).collect(), &[], &QuorumRules::default()).expect("a pool");
        let mut first = [0_u32; 10];
        for seed in 0..10_000 {
            first[pool.order(&QuorumRules::default(), seed)[0]] += 1;
        }
        assert!(first.iter().all(|times| (850..1150).contains(times)), "{first:?}");
    }

    #[test]
    fn the_same_seed_gives_the_same_order() {
        let pool =
            Pool::new((0..10).map(voter).collect(), &[], &QuorumRules::default()).expect("a pool");
        assert_eq!(pool.order(&QuorumRules::default(), 7), pool.order(&QuorumRules::default(), 7));
        assert_ne!(pool.order(&QuorumRules::default(), 7), pool.order(&QuorumRules::default(), 8));
    }

    #[test]
    fn further_sources_of_an_operator_come_after_all_other_operators() {
        let pool =
            Pool::new([0, 0, 0, 1, 1, 2, 3].map(voter).to_vec(), &[], &QuorumRules::default())
                .expect("a pool");
        for seed in 0..100 {
            let order = pool.order(&QuorumRules::default(), seed);
            let mut firsts = order[..4].to_vec();
            firsts.sort_unstable();
            assert_eq!(firsts, [0, 3, 5, 6]);
            assert_eq!(order[6], 2);
        }
    }

    #[test]
    fn priorities_change_the_order_but_never_remove_a_source() {
        let priorities = [SourcePriority::Last, SourcePriority::Drawn, SourcePriority::Rested];
        let candidates: Vec<SourceCandidate> = [0, 0, 1, 2, 3].map(voter).to_vec();
        for number in 0..243_usize {
            let turns: Vec<SourcePriority> =
                [1, 3, 9, 27, 81].iter().map(|divisor| priorities[number / divisor % 3]).collect();
            for seed in 0..8 {
                let pool =
                    Pool::new(candidates.clone(), &[], &QuorumRules::default()).expect("a pool");
                let order =
                    pool.with_priorities(turns.clone()).order(&QuorumRules::default(), seed);
                assert!(order.is_sorted_by_key(|index| turns[*index]), "{turns:?}");
                let mut all = order;
                all.sort_unstable();
                assert_eq!(all, [0, 1, 2, 3, 4]);
            }
        }
    }

    #[test]
    fn asks_each_operator_at_most_once_per_interval() {
        const SOURCES: [(&str, &str); 12] = [
            ("a1", "a"),
            ("a2", "a"),
            ("b1", "b"),
            ("b2", "b"),
            ("c1", "c"),
            ("c2", "c"),
            ("d1", "d"),
            ("d2", "d"),
            ("e1", "e"),
            ("e2", "e"),
            ("f1", "f"),
            ("f2", "f"),
        ];
        let rules = QuorumRules::new(Some(3), None, VotingRule::Majority).expect("rules");
        let mut breakers = SourceBreakers::default();
        let mut asked: BTreeMap<&str, u64> = BTreeMap::new();
        // The rounds are twice as frequent as the interval, with twice as many operators as panel
        // members.
        for round in 0..200 {
            let now = 1_000_000 + round * INTERVAL.as_secs() / 2;
            let candidates = (0..SOURCES.len()).map(|source| voter(source / 2)).collect();
            let pool = Pool::new(candidates, &[], &rules).expect("a pool");
            let order = pool
                .with_priorities(breakers.priorities(
                    &SOURCES,
                    Family::V4,
                    Timestamp::from_secs(now),
                ))
                .order(&rules, round);
            for (source, operator) in order[..3].iter().map(|index| SOURCES[*index]) {
                let before = asked.insert(operator, now);
                assert!(
                    before.is_none_or(|before| now - before >= INTERVAL.as_secs()),
                    "{operator} in round {round}"
                );
                breakers.note(
                    source,
                    Family::V4,
                    SourceRequestOutcome::Answered,
                    Timestamp::from_secs(now),
                );
            }
        }
        assert_eq!(asked.len(), 6);
    }

    #[test]
    fn open_breakers_do_not_matter_if_all_are_open() {
        let pool = || {
            Pool::new((0..10).map(voter).collect(), &[], &QuorumRules::default()).expect("a pool")
        };
        let open = pool().with_priorities(vec![SourcePriority::Last; 10]);
        assert!((0..50).all(|seed| open.order(&QuorumRules::default(), seed)
            == pool().order(&QuorumRules::default(), seed)));
    }

    #[test]
    fn a_panel_of_one_keeps_the_configured_order() {
        let rules = QuorumRules::new(Some(1), None, VotingRule::Majority).expect("rules");
        let pool = Pool::new([4, 4, 2, 9].map(voter).to_vec(), &[], &rules).expect("a pool");
        assert!((0..50).all(|seed| pool.order(&rules, seed) == [0, 1, 2, 3]));
    }

    #[test]
    fn refuses_a_pool_below_the_quorum() {
        let two_operators = vec![voter(0), voter(0), voter(1)];
        let refused = Pool::new(two_operators, &[], &QuorumRules::default())
            .expect_err("the pool is refused");
        assert_eq!(refused, PoolError::TooFew { usable: 2, quorum: 3 });
        assert_eq!(
            refused.to_string(),
            "only 2 independent sources can be asked, but 3 must agree"
        );
    }

    #[test]
    fn forgeable_sources_and_full_groups_do_not_count_as_usable() {
        let witness = SourceCandidate { vote: VotingRight::Witness, ..voter(2) };
        assert!(
            Pool::new(vec![voter(0), voter(1), witness], &[], &QuorumRules::default()).is_err()
        );
        let grouped =
            |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
        let pool = || vec![grouped(0), grouped(1), grouped(2), voter(3)];
        assert!(Pool::new(pool(), &[1], &QuorumRules::default()).is_err());
        assert!(Pool::new(pool(), &[2], &QuorumRules::default()).is_ok());
    }
}
