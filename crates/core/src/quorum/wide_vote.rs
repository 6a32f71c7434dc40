//! The wide vote, which checks a new address with a majority of all operators.
//!
//! A panel has five of 13 operators, so three false ones win if they are drawn together. The panel
//! still votes as usual. But unless its result is the known one of an earlier wide vote, further
//! operators are asked in two steps:
//!
//! 1. As many as a majority of all needs. Another one replaces each that fails.
//! 2. All the others, as soon as two answers differ, or if the first step takes too long.
//!
//! The panel's result stands unless [`Pool::independent_majority`] finds another one. So operators
//! that are blocked or silent can delay a result, but never prevent it.
//!
//! [`Pool::independent_majority`]: crate::quorum::Pool::independent_majority

use crate::address::Prefix;
use crate::quorum::{
    AddressPart, Ballot, Opinion, QuorumAction, QuorumEvent, QuorumOutcome, QuorumVote, Verdict,
    VoteTally,
};
use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::time::Duration;

/// How long each step waits at least for its answers.
const MIN_WAIT: Duration = Duration::from_secs(1);

/// How many failures are replaced before the first answer. A service that a firewall or a DNS filter
/// blocks fails at once, and waiting with its replacement would delay the result by a whole request.
const EARLY_REPLACEMENTS: usize = 2;

/// Which operators are asked. Times count from the start of the vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    PanelOnly,
    Majority { since: Duration },
    All { since: Duration },
    Decided,
}

/// The question to one candidate. The panel and the further steps share it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Question {
    Unasked,
    Pending { since: Duration },
    Answered { opinion: Opinion, took: Duration },
    Failed,
    Late,
}

impl Question {
    fn is_pending(self) -> bool {
        matches!(self, Self::Pending { .. })
    }

    /// Whether it has given its operator a vote, or is expected to.
    fn is_active(self) -> bool {
        matches!(self, Self::Pending { .. } | Self::Answered { .. })
    }
}

/// The state of a wide vote. It has the same events and actions as a [`QuorumVote`].
#[derive(Clone, Debug)]
pub struct WideVote {
    panel: QuorumVote,
    /// When the panel wants its next tick.
    panel_wake: Duration,
    panel_verdict: Option<Verdict>,
    /// The result of the last wide vote.
    known: Option<Prefix>,
    step: Step,
    /// By the index of the candidate.
    questions: Vec<Question>,
    /// All answers, in the order of arrival.
    ballots: Vec<Ballot>,
    /// The actions for the event that is being handled.
    actions: Vec<QuorumAction>,
}

impl WideVote {
    /// A vote that only asks further operators once the panel has a result other than `known`.
    pub fn after_panel(panel: QuorumVote, known: Option<Prefix>) -> Self {
        Self {
            panel_wake: Duration::ZERO,
            panel_verdict: None,
            known,
            step: Step::PanelOnly,
            questions: alloc::vec![Question::Unasked; panel.pool.candidates().len()],
            ballots: Vec::new(),
            actions: Vec::new(),
            panel,
        }
    }

    /// A vote that asks a majority from the start, because a new address is likely.
    pub fn at_once(panel: QuorumVote) -> Self {
        Self { step: Step::Majority { since: Duration::ZERO }, ..Self::after_panel(panel, None) }
    }

    /// The vote of the panel. Its time limits apply to all sources.
    pub fn panel_mut(&mut self) -> &mut QuorumVote {
        &mut self.panel
    }

    /// Like [`QuorumVote::handle_event`].
    pub fn handle_event(&mut self, now: Duration, event: QuorumEvent) -> Vec<QuorumAction> {
        if self.step == Step::Decided {
            return Vec::new();
        }

        self.note_event(now, event);
        let mut events = VecDeque::from([event]);
        events.extend(self.expire(now));
        self.run_panel(now, events);

        if let Some(panel_verdict) = self.panel_verdict.clone() {
            self.widen(now, &panel_verdict);
        } else {
            // Only a vote from `at_once` asks further operators this early.
            if !self.may_be_offline() {
                self.ask_further(now);
            }
            self.wake_by(self.panel_wake);
        }
        core::mem::take(&mut self.actions)
    }

    /// Whether the failures so far may mean that this machine is offline. Further operators then
    /// wait for the first answer, so that such a machine does not try all of them.
    fn may_be_offline(&self) -> bool {
        let failures =
            self.candidates(|question| matches!(question, Question::Failed | Question::Late));
        self.ballots.is_empty() && failures.len() > EARLY_REPLACEMENTS
    }

    fn note_event(&mut self, now: Duration, event: QuorumEvent) {
        let (QuorumEvent::Answered { candidate, .. } | QuorumEvent::Failed { candidate }) = event
        else {
            return;
        };
        let Some(&Question::Pending { since }) = self.questions.get(candidate) else { return };

        if let QuorumEvent::Answered { opinion, .. } = event {
            let took = now.saturating_sub(since);
            self.questions[candidate] = Question::Answered { opinion, took };
            let operator = self.operator(candidate);
            self.ballots.push(Ballot { source: candidate, operator, opinion });
        } else {
            self.questions[candidate] = Question::Failed;
        }
    }

    /// Gives up the candidates that have used up their time, and returns the events for the panel.
    fn expire(&mut self, now: Duration) -> Vec<QuorumEvent> {
        let mut failures = Vec::new();
        for candidate in 0..self.questions.len() {
            if self.expiry(candidate).is_some_and(|expiry| now >= expiry) {
                self.questions[candidate] = Question::Late;
                self.actions.push(QuorumAction::Drop(candidate));
                failures.push(QuorumEvent::Failed { candidate });
            }
        }
        failures
    }

    /// Passes events to the panel. It ignores the candidates that it has not drawn, so if it draws
    /// one of them later, it gets that one's result again.
    fn run_panel(&mut self, now: Duration, mut events: VecDeque<QuorumEvent>) {
        while let Some(event) = events.pop_front() {
            for action in self.panel.handle_event(now, event) {
                match action {
                    QuorumAction::Ask(candidate) => match self.questions[candidate] {
                        Question::Unasked => self.ask(now, candidate),
                        Question::Pending { .. } => {}
                        Question::Answered { opinion, .. } => {
                            events.push_back(QuorumEvent::Answered { candidate, opinion });
                        }
                        Question::Failed | Question::Late => {
                            events.push_back(QuorumEvent::Failed { candidate });
                        }
                    },
                    QuorumAction::WakeAt(time) => self.panel_wake = time,
                    // The further steps may still need this answer.
                    QuorumAction::Drop(_) => {}
                    QuorumAction::Decided(verdict) => self.panel_verdict = Some(verdict),
                }
            }
        }
    }

    /// Continues after the panel has decided.
    fn widen(&mut self, now: Duration, panel_verdict: &Verdict) {
        let is_open =
            self.panel.parts.iter().any(|part| self.needs_more_answers(panel_verdict, *part));
        if !is_open || now >= self.panel.rules.times().deadline {
            return self.decide(panel_verdict);
        }

        let wait = self.step_wait(panel_verdict);
        let step_end = self.advance_step(now, wait).saturating_add(wait);
        if now < step_end {
            self.ask_further(now);
            self.wake_by(step_end);
        } else {
            self.decide(panel_verdict);
        }
    }

    /// Moves on to the step that is due, and returns when that step has started.
    fn advance_step(&mut self, now: Duration, wait: Duration) -> Duration {
        let majority_since = match self.step {
            Step::All { since } => return since,
            Step::Majority { since } => since,
            Step::PanelOnly | Step::Decided => now,
        };

        if self.has_dissent() || now >= majority_since.saturating_add(wait) {
            self.step = Step::All { since: now };
            return now;
        }
        self.step = Step::Majority { since: majority_since };
        majority_since
    }

    fn needs_more_answers(&self, panel_verdict: &Verdict, part: AddressPart) -> bool {
        // With too few answers, all operators have been tried already.
        if matches!(
            panel_verdict.outcome_for_part(part),
            QuorumOutcome::TooFew | QuorumOutcome::Unknown
        ) {
            return false;
        }

        // A known prefix is settled, unless a new host address has widened the vote. The prefix is
        // then counted again, and the fastest answers alone must not decide it.
        let is_known = match (self.known, panel_verdict.agreed_prefix(part)) {
            (Some(known), Some(agreed)) => known.is_within(agreed),
            _ => false,
        };
        if is_known && self.step == Step::PanelOnly {
            return false;
        }

        !self.is_certain(panel_verdict, part)
    }

    /// Whether all operators have answered or failed, or the result has the votes of more than half
    /// of those that have not failed.
    fn is_certain(&self, panel_verdict: &Verdict, part: AddressPart) -> bool {
        let voters =
            self.operators(|question| question.is_active() || question == Question::Unasked);
        let result = self.outcome(panel_verdict, part).agreed();
        let supporters =
            self.ballots.iter().filter(|ballot| Some(ballot.opinion.masked_to(part)) == result);

        self.ballots.len() == voters.len() || 2 * supporters.count() > voters.len()
    }

    fn has_dissent(&self) -> bool {
        let is_disputed =
            |part: &AddressPart| VoteTally::of_part(&self.ballots, *part).votes.len() > 1;
        self.panel.parts.iter().any(is_disputed)
    }

    /// How long each step waits. On a slow connection, the answers to the panel were slow, too.
    fn step_wait(&self, panel_verdict: &Verdict) -> Duration {
        let mut wait = MIN_WAIT;
        for ballot in &panel_verdict.ballots {
            if let Question::Answered { took, .. } = self.questions[ballot.source] {
                wait = wait.max(took.saturating_mul(2));
            }
        }
        wait
    }

    /// Asks as many operators as the step needs, in the random order of the panel, and only one
    /// source of each at a time.
    fn ask_further(&mut self, now: Duration) {
        let total = self.operators(|_| true).len();
        let wanted = match self.step {
            Step::PanelOnly | Step::Decided => return,
            Step::Majority { .. } => total / 2 + 1,
            Step::All { .. } => total,
        };

        let mut active = self.operators(Question::is_active);
        for candidate in self.panel.order.clone() {
            let operator = self.operator(candidate);
            let is_free =
                self.questions[candidate] == Question::Unasked && !active.contains(&operator);
            if is_free && active.len() < wanted {
                active.insert(operator);
                self.ask(now, candidate);
            }
        }
    }

    fn ask(&mut self, now: Duration, candidate: usize) {
        self.questions[candidate] = Question::Pending { since: now };
        self.actions.push(QuorumAction::Ask(candidate));
    }

    /// Requests a tick for this time, or for an earlier one at which a time limit ends.
    fn wake_by(&mut self, time: Duration) {
        let latest = time.min(self.panel.rules.times().deadline);
        let expiries = (0..self.questions.len()).filter_map(|candidate| self.expiry(candidate));
        let wake = expiries.fold(latest, Duration::min);
        self.actions.push(QuorumAction::WakeAt(wake));
    }

    /// The result for a part of the address, with the answers so far.
    fn outcome(&self, panel_verdict: &Verdict, part: AddressPart) -> QuorumOutcome {
        let majority = self.panel.pool.independent_majority(&self.ballots, part, &self.panel.rules);
        if let Some(opinion) = majority.or(panel_verdict.outcome_for_part(part).agreed()) {
            return QuorumOutcome::Agreed(opinion);
        }

        match VoteTally::of_part(&self.ballots, part).votes.len() {
            0 => QuorumOutcome::Unknown,
            1 => QuorumOutcome::TooFew,
            _ => QuorumOutcome::Split,
        }
    }

    fn decide(&mut self, panel_verdict: &Verdict) {
        // The wait of a step is shorter than the time limit of a source. So a pending source only
        // counts as late, and thereby as failed, if the panel has waited for it until the deadline.
        for candidate in self.candidates(Question::is_pending) {
            self.actions.push(QuorumAction::Drop(candidate));
            if panel_verdict.late.contains(&candidate) {
                self.questions[candidate] = Question::Late;
            }
        }

        let network = |&(length, _): &(u8, QuorumOutcome)| {
            (length, self.outcome(panel_verdict, AddressPart::Network(length)))
        };
        let verdict = Verdict {
            outcome: self.outcome(panel_verdict, AddressPart::Whole),
            networks: panel_verdict.networks.iter().map(network).collect(),
            ballots: self.ballots.clone(),
            quorum: panel_verdict.quorum,
            panel: panel_verdict.panel,
            failed: self.candidates(|question| question == Question::Failed),
            late: self.candidates(|question| question == Question::Late),
            dropped: self.candidates(Question::is_pending),
        };
        self.actions.push(QuorumAction::Decided(verdict));
        self.step = Step::Decided;
    }

    /// When a candidate counts as failed. `None` unless its answer is pending.
    fn expiry(&self, candidate: usize) -> Option<Duration> {
        let Question::Pending { since } = self.questions[candidate] else { return None };
        Some(self.panel.expiry(candidate, since))
    }

    fn operator(&self, candidate: usize) -> usize {
        self.panel.pool.candidates()[candidate].operator
    }

    /// The candidates whose question fulfils a condition.
    fn candidates(&self, condition: fn(Question) -> bool) -> Vec<usize> {
        (0..self.questions.len())
            .filter(|candidate| condition(self.questions[*candidate]))
            .collect()
    }

    /// The operators that have a source with a vote whose question fulfils a condition.
    fn operators(&self, condition: fn(Question) -> bool) -> BTreeSet<usize> {
        let matching =
            self.panel.order.iter().filter(|candidate| condition(self.questions[**candidate]));
        matching.map(|candidate| self.operator(*candidate)).collect()
    }
}
