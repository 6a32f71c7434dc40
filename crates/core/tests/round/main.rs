//! Tests the state machine of the quorum vote with a simulated clock: single cases, and all small
//! inputs.

mod laws;
mod parts;
mod script;

use core::net::{IpAddr, Ipv4Addr};
use core::time::Duration;
use dynflare_core::quorum::{
    AddressPart, OperatorGroups, Opinion, Pool, QuorumAction, QuorumEvent, QuorumOutcome,
    QuorumRules, QuorumVote, SourceCandidate, Verdict, VotingRight, VotingRule,
};

const A: Opinion = Opinion::Address(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 1)));
const B: Opinion = Opinion::Address(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 2)));
const C: Opinion = Opinion::Address(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 3)));

fn voter(operator: usize) -> SourceCandidate {
    SourceCandidate { operator, vote: VotingRight::Full, groups: OperatorGroups::NONE }
}

fn majority(panel: usize) -> QuorumRules {
    QuorumRules::new(Some(panel), None, VotingRule::Majority).expect("rules")
}

fn plurality(panel: usize) -> QuorumRules {
    QuorumRules::new(Some(panel), None, VotingRule::Plurality).expect("rules")
}

fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// A vote, the simulated clock, and the actions that the vote has requested so far.
struct Play {
    round: QuorumVote,
    now: Duration,
    asked: Vec<usize>,
    dropped: Vec<usize>,
    wake: Option<Duration>,
    verdict: Option<Verdict>,
    events: usize,
}

impl Play {
    fn start(
        candidates: &[SourceCandidate],
        limits: &[usize],
        rules: QuorumRules,
        seed: u64,
    ) -> Self {
        let pool = Pool::new(candidates.to_vec(), limits, &rules).expect("a pool");
        Self::of(QuorumVote::new(pool, rules, seed))
    }

    fn about(candidates: &[SourceCandidate], parts: &[AddressPart], rules: QuorumRules) -> Self {
        let pool = Pool::new(candidates.to_vec(), &[], &rules).expect("a pool");
        Self::of(QuorumVote::new(pool, rules, 1).with_address_parts(parts))
    }

    fn of(round: QuorumVote) -> Self {
        let mut play = Self {
            round,
            now: Duration::ZERO,
            asked: Vec::new(),
            dropped: Vec::new(),
            wake: None,
            verdict: None,
            events: 0,
        };
        play.on(QuorumEvent::Start);
        play
    }

    fn on(&mut self, event: QuorumEvent) {
        self.events += 1;
        assert!(self.events < 1000, "the vote does not end");

        for action in self.round.handle_event(self.now, event) {
            assert!(self.verdict.is_none(), "the verdict is the last action");
            match action {
                QuorumAction::Ask(candidate) => self.asked.push(candidate),
                QuorumAction::WakeAt(time) => {
                    assert!(time > self.now, "a wake-up time in the past would cause a busy loop");
                    self.wake = Some(time);
                }
                QuorumAction::Drop(candidate) => self.dropped.push(candidate),
                QuorumAction::Decided(verdict) => self.verdict = Some(verdict),
            }
        }
    }

    /// Simulates an answer of the source that was asked at position `turn`, counted from 0.
    fn answer(&mut self, turn: usize, opinion: Opinion) {
        let candidate = self.asked[turn];
        self.on(QuorumEvent::Answered { candidate, opinion });
    }

    /// Simulates a failure of the source that was asked at position `turn`, counted from 0.
    fn fail(&mut self, turn: usize) {
        let candidate = self.asked[turn];
        self.on(QuorumEvent::Failed { candidate });
    }

    /// Advances the clock to the requested wake-up time.
    fn sleep(&mut self) {
        self.now = self.wake.expect("a wake-up");
        self.on(QuorumEvent::Tick);
    }

    fn outcome(&self) -> Option<QuorumOutcome> {
        self.verdict.as_ref().map(|verdict| verdict.outcome)
    }

    fn verdict(&self) -> &Verdict {
        self.verdict.as_ref().expect("decided")
    }
}

fn ten() -> Vec<SourceCandidate> {
    (0..10).map(voter).collect()
}
