//! The vote for one address family: which source to ask next, and when to stop.
//!
//! It asks only as many operators as may be needed: first the quorum, then another one for each
//! that fails, disagrees or is late. Pending and received answers together never exceed the panel.
//! A failed source does not count.
//!
//! The limits for groups of operators apply as long as they leave sources that may answer. A DNS
//! filter may block all but eight operators, seven of which are in one group. The limits are then
//! relaxed, but that group must not take every seat, because no result would count without the
//! eighth operator.

use crate::quorum::draw::GroupCounts;
use crate::quorum::{
    AddressPart, Ballot, Opinion, Pool, QuorumOutcome, QuorumRules, Verdict, VoteTally, VotingRule,
    count_votes_for_part,
};
use alloc::vec::Vec;
use core::time::Duration;

/// What happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumEvent {
    /// The vote starts.
    Start,
    /// A source has answered.
    Answered {
        /// Its index in the pool.
        candidate: usize,
        /// Its answer.
        opinion: Opinion,
    },
    /// A source has failed.
    Failed {
        /// Its index in the pool.
        candidate: usize,
    },
    /// Time has passed.
    Tick,
}

/// What the caller must do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumAction {
    /// Ask this source.
    Ask(usize),
    /// Send a [`QuorumEvent::Tick`] at this time since the start, at the latest. Replaces an
    /// earlier request.
    WakeAt(Duration),
    /// The answer of this source is no longer needed.
    Drop(usize),
    /// The vote has ended. Always the last action.
    Decided(Verdict),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CandidateState {
    Untried,
    Pending { since: Duration },
    Answered,
    Failed,
    Late,
}

/// The state of a vote.
#[derive(Clone, Debug)]
pub struct QuorumVote {
    pub(super) rules: QuorumRules,
    /// The parts of the address that need a result.
    pub(super) parts: Vec<AddressPart>,
    pub(super) pool: Pool,
    /// The candidates in the order in which they are asked.
    pub(super) order: Vec<usize>,
    /// The state of each candidate, by its index in the pool.
    states: Vec<CandidateState>,
    /// How much longer than the rules allow each candidate may take.
    extra_times: Vec<Duration>,
    group_counts: GroupCounts,
    /// Whether the limits for groups are relaxed, because all other sources have failed.
    has_relaxed_limits: bool,
    /// Whether a vote that is lost continues until one source has answered.
    needs_an_answer: bool,
    ballots: Vec<Ballot>,
    decided: bool,
}

impl QuorumVote {
    /// Starts a vote with a panel from `pool`. The same seed selects the same panel.
    pub fn new(pool: Pool, rules: QuorumRules, seed: u64) -> Self {
        Self {
            rules,
            parts: alloc::vec![AddressPart::Whole],
            order: pool.order(&rules, seed),
            states: alloc::vec![CandidateState::Untried; pool.candidates().len()],
            extra_times: alloc::vec![Duration::ZERO; pool.candidates().len()],
            group_counts: GroupCounts::new(&pool),
            has_relaxed_limits: false,
            needs_an_answer: false,
            ballots: Vec::new(),
            decided: false,
            pool,
        }
    }

    /// Sets the parts of the address that need a result. An empty list means the whole address.
    #[must_use]
    pub fn with_address_parts(mut self, parts: &[AddressPart]) -> Self {
        if !parts.is_empty() {
            self.parts = parts.to_vec();
            self.parts.sort_unstable();
            self.parts.dedup();
        }
        self
    }

    /// Gives a candidate this much time in addition to the limit for sources, because it had to
    /// wait for something else. Replaces an earlier value. The deadline stays the same.
    pub fn set_extra_time(&mut self, candidate: usize, time: Duration) {
        if let Some(extra_time) = self.extra_times.get_mut(candidate) {
            *extra_time = time;
        }
    }

    /// Lets a vote that is lost continue until one source has answered or all have failed. That
    /// shows whether any of them can be reached.
    pub fn wait_for_an_answer(&mut self) {
        self.needs_an_answer = true;
    }

    /// Processes an event and returns the resulting actions. `now` is the time since the start and
    /// must not decrease. Unexpected answers are ignored, and so are all events after the decision.
    pub fn handle_event(&mut self, now: Duration, event: QuorumEvent) -> Vec<QuorumAction> {
        let mut actions = Vec::new();
        if self.decided {
            return actions;
        }
        match event {
            QuorumEvent::Start | QuorumEvent::Tick => {}
            QuorumEvent::Answered { candidate, opinion } => self.note_answer(candidate, opinion),
            QuorumEvent::Failed { candidate } => self.note_lost(candidate, CandidateState::Failed),
        }
        self.expire(now, &mut actions);
        let mut open: Vec<(AddressPart, VoteTally)> = self
            .parts
            .iter()
            .map(|part| (*part, VoteTally::of_part(&self.ballots, *part)))
            .collect();
        open.retain(|(part, tally)| !self.settled(*part, tally));
        let lacks_an_answer = self.needs_an_answer && self.ballots.is_empty();
        let is_over = now >= self.rules.times().deadline || (open.is_empty() && !lacks_an_answer);
        if !is_over {
            // The part with the fewest votes needs the most answers, which are then also enough for
            // the others.
            let lead = open.iter().map(|(_, tally)| tally.most_votes()).min().unwrap_or_default();
            self.ask(now, lead, &mut actions);
        }
        match self.next_wake(now) {
            Some(wake) if !is_over => actions.push(QuorumAction::WakeAt(wake)),
            Some(_) | None => self.decide(now, &mut actions),
        }
        actions
    }

    fn pending(&self) -> impl Iterator<Item = (usize, Duration)> {
        self.states.iter().enumerate().filter_map(|(candidate, state)| match state {
            CandidateState::Pending { since } => Some((candidate, *since)),
            CandidateState::Untried
            | CandidateState::Answered
            | CandidateState::Failed
            | CandidateState::Late => None,
        })
    }

    fn those(&self, state: CandidateState) -> Vec<usize> {
        (0..self.states.len()).filter(|candidate| self.states[*candidate] == state).collect()
    }

    fn is_pending(&self, candidate: usize) -> bool {
        matches!(self.states.get(candidate), Some(CandidateState::Pending { .. }))
    }

    fn note_answer(&mut self, candidate: usize, opinion: Opinion) {
        if self.is_pending(candidate) {
            self.states[candidate] = CandidateState::Answered;
            let operator = self.pool.candidates()[candidate].operator;
            self.ballots.push(Ballot { source: candidate, operator, opinion });
        }
    }

    fn note_lost(&mut self, candidate: usize, to: CandidateState) {
        if self.is_pending(candidate) {
            self.states[candidate] = to;
            self.group_counts.release(&self.pool, candidate);
        }
    }

    /// When a candidate that was asked at this time counts as failed.
    pub(super) fn expiry(&self, candidate: usize, since: Duration) -> Duration {
        since
            .saturating_add(self.rules.times().source_timeout)
            .saturating_add(self.extra_times[candidate])
    }

    fn expire(&mut self, now: Duration, actions: &mut Vec<QuorumAction>) {
        let expired: Vec<usize> = self
            .pending()
            .filter(|(candidate, since)| now >= self.expiry(*candidate, *since))
            .map(|(candidate, _)| candidate)
            .collect();
        for candidate in expired {
            self.note_lost(candidate, CandidateState::Late);
            actions.push(QuorumAction::Drop(candidate));
        }
    }

    /// Whether no further answer can change the result.
    fn settled(&self, part: AddressPart, tally: &VoteTally) -> bool {
        let untried =
            self.order.iter().filter(|c| self.states[**c] == CandidateState::Untried).count();
        let remaining = self.rules.panel_size() - self.ballots.len();
        let to_come = remaining.min(self.pending().count() + untried);
        let quorum = self.rules.quorum();
        let is_impossible = tally.most_votes() + to_come < quorum;
        let is_won = match self.rules.rule() {
            VotingRule::Majority => {
                tally.most_votes() >= quorum && self.outcome_for_part(part).agreed().is_some()
            }
            VotingRule::Plurality => {
                tally.most_votes() >= quorum
                    && tally.most_votes() > tally.second_most_votes() + to_come
            }
        };
        is_won || is_impossible
    }

    /// Asks further sources until the recently asked ones could complete a quorum for the leading
    /// answer.
    fn ask(&mut self, now: Duration, lead: usize, actions: &mut Vec<QuorumAction>) {
        let hedge = self.rules.times().hedge;
        let mut fresh =
            self.pending().filter(|(_, since)| now < since.saturating_add(hedge)).count();
        while self.taken_seats() < self.rules.panel_size() {
            let enough = match self.rules.rule() {
                VotingRule::Majority => {
                    !hedge.is_zero()
                        && !self.has_relaxed_limits
                        && lead + fresh >= self.rules.quorum()
                }
                VotingRule::Plurality => false,
            };
            let Some(candidate) = self.next().filter(|_| !enough) else { break };
            self.states[candidate] = CandidateState::Pending { since: now };
            self.group_counts.take(&self.pool, candidate);
            actions.push(QuorumAction::Ask(candidate));
            fresh += 1;
        }
    }

    /// The next source that can be asked: not asked before, its operator not on the panel, and its
    /// groups not full.
    fn next(&mut self) -> Option<usize> {
        if self.has_relaxed_limits {
            return self.next_related();
        }

        let is_expected = |candidate: usize| self.pool.is_expected_to_answer(candidate);
        let fitting = self.free().find(|next| self.group_counts.fit(&self.pool, *next));
        if self.awaits_likely_answer() || fitting.is_some_and(is_expected) {
            return fitting;
        }

        // The network may block all services but a few related ones.
        let has_better_source = self.free().any(|next| fitting.is_none() || is_expected(next));
        if !has_better_source {
            return fitting;
        }
        self.has_relaxed_limits = true;
        self.next_related()
    }

    /// The same with relaxed limits: a group may have a quorum of members. The other seats are kept
    /// for operators outside of it, as long as one of them may still answer.
    fn next_related(&self) -> Option<usize> {
        let is_useful = |next: &usize| {
            self.group_counts.is_below(&self.pool, *next, self.rules.quorum())
                || self.group_counts.leaves_shared_group(&self.pool, *next, self.taken_seats())
        };
        let useful: Vec<usize> = self.free().filter(is_useful).collect();

        let expected = useful.iter().copied().find(|next| self.pool.is_expected_to_answer(*next));
        if expected.is_some() || self.awaits_likely_answer() {
            return expected;
        }
        if useful.is_empty() && self.pending().next().is_none() {
            return self.free().next();
        }
        useful.first().copied()
    }

    /// Whether a source is being asked that can be expected to answer.
    fn awaits_likely_answer(&self) -> bool {
        self.pending().any(|(candidate, _)| self.pool.is_expected_to_answer(candidate))
    }

    /// How many operators have answered or are being asked.
    fn taken_seats(&self) -> usize {
        self.pending().count() + self.ballots.len()
    }

    /// The sources that were not asked, and whose operators are not on the panel.
    fn free(&self) -> impl Iterator<Item = usize> {
        let candidates = self.pool.candidates();
        self.order.iter().copied().filter(move |next| {
            let has_same_operator =
                |(state, other): (&CandidateState, &crate::quorum::SourceCandidate)| {
                    matches!(state, CandidateState::Pending { .. } | CandidateState::Answered)
                        && other.operator == candidates[*next].operator
                };
            self.states[*next] == CandidateState::Untried
                && !self.states.iter().zip(candidates).any(has_same_operator)
        })
    }

    /// The result for a part of the address.
    fn outcome_for_part(&self, part: AddressPart) -> QuorumOutcome {
        let outcome = count_votes_for_part(&self.ballots, part, &self.rules);
        self.pool.check_independence(outcome, (&self.ballots, part), &self.rules)
    }

    /// The time of the next step without an event. `None` if no answer is pending.
    fn next_wake(&self, now: Duration) -> Option<Duration> {
        let times = self.rules.times();
        let due = |(candidate, since): (usize, Duration)| {
            let (hedge, limit) = (since.saturating_add(times.hedge), self.expiry(candidate, since));
            if hedge > now { hedge.min(limit) } else { limit }
        };
        self.pending().map(due).min().map(|earliest| earliest.min(times.deadline))
    }

    fn decide(&mut self, now: Duration, actions: &mut Vec<QuorumAction>) {
        let outcome = self.outcome_for_part(AddressPart::Whole);
        let length = |part: &AddressPart| match part {
            AddressPart::Whole => None,
            AddressPart::Network(length) => Some(*length),
        };
        let networks: Vec<_> = self
            .parts
            .iter()
            .filter_map(length)
            .map(|length| (length, self.outcome_for_part(AddressPart::Network(length))))
            .collect();
        let agreed =
            outcome.agreed().is_some() || networks.iter().any(|(_, one)| one.agreed().is_some());
        let waiting: Vec<usize> = self.pending().map(|(candidate, _)| candidate).collect();
        actions.extend(waiting.iter().copied().map(QuorumAction::Drop));
        let mut late = self.those(CandidateState::Late);
        let in_time = now < self.rules.times().deadline || agreed;
        let dropped = if in_time {
            waiting
        } else {
            late.extend(waiting);
            late.sort_unstable();
            Vec::new()
        };
        self.decided = true;
        actions.push(QuorumAction::Decided(Verdict {
            outcome,
            networks,
            ballots: core::mem::take(&mut self.ballots),
            quorum: self.rules.quorum(),
            panel: self.rules.panel_size(),
            failed: self.those(CandidateState::Failed),
            late,
            dropped,
        }));
    }
}
