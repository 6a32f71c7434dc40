//! Runs a vote: carries out its actions, and passes it the answers.

use crate::detection::asking::DetectionRun;
use crate::detection::{Detection, SourceAnswer};
use dynflare_core::address::Prefix;
use dynflare_core::quorum::{QuorumAction, QuorumEvent, QuorumVote, WideVote};
use std::time::Duration;

/// When a vote asks more operators than its panel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Widening {
    /// The panel decides alone.
    Never,
    /// If the panel finds a new address.
    AfterPanel {
        /// The result of the last wide vote.
        known: Option<Prefix>,
    },
    /// From the start.
    AtOnce,
}

/// A vote of either kind.
pub(super) enum RunningVote {
    Panel(Box<QuorumVote>),
    Wide(Box<WideVote>),
}

impl RunningVote {
    pub(super) fn new(panel: QuorumVote, widening: Widening) -> Self {
        match widening {
            Widening::Never => Self::Panel(panel.into()),
            Widening::AfterPanel { known } => {
                Self::Wide(WideVote::after_panel(panel, known).into())
            }
            Widening::AtOnce => Self::Wide(WideVote::at_once(panel).into()),
        }
    }

    /// Asks sources until the vote is decided.
    pub(super) async fn decide(mut self, mut run: DetectionRun<'_>) -> Detection {
        let mut wake = Duration::ZERO;
        let mut event = QuorumEvent::Start;
        loop {
            for (source, extra_time) in run.extra_times() {
                self.panel_mut().set_extra_time(source, extra_time);
            }
            // The last sources may need no name. They tell a broken resolver from a dead line.
            if run.answers().last().is_some_and(SourceAnswer::is_unresolved) {
                self.panel_mut().wait_for_an_answer();
            }

            for action in self.handle_event(run.elapsed(), event) {
                match action {
                    QuorumAction::Ask(source) => run.ask(source),
                    QuorumAction::WakeAt(time) => wake = time,
                    QuorumAction::Drop(source) => run.drop(source),
                    QuorumAction::Decided(verdict) => return run.finish(verdict),
                }
            }
            event = run.next(wake).await;
        }
    }

    fn panel_mut(&mut self) -> &mut QuorumVote {
        match self {
            Self::Panel(vote) => vote,
            Self::Wide(vote) => vote.panel_mut(),
        }
    }

    fn handle_event(&mut self, now: Duration, event: QuorumEvent) -> Vec<QuorumAction> {
        match self {
            Self::Panel(vote) => vote.handle_event(now, event),
            Self::Wide(vote) => vote.handle_event(now, event),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::unavailable;
    use crate::{AddressFilters, DetectionContext, Engine, Source, SourceError, SourceQuestion};
    use async_trait::async_trait;
    use dynflare_core::address::Family;
    use dynflare_core::quorum::{Opinion, QuorumRules};
    use dynflare_net::{Network, NetworkSettings};

    const ANSWER_TIME: Duration = Duration::from_millis(150);

    /// A service that answers after [`ANSWER_TIME`], or whose port is closed.
    #[derive(Debug)]
    struct Service {
        is_blocked: bool,
    }

    #[async_trait]
    impl Engine for Service {
        fn kind(&self) -> &'static str {
            "test"
        }

        fn is_remote(&self) -> bool {
            false
        }

        async fn ask(&self, _: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
            if self.is_blocked {
                return Err(unavailable("connection refused").into());
            }

            tokio::time::sleep(ANSWER_TIME).await;
            Ok(Opinion::Address([203, 0, 113, 7].into()))
        }
    }

    #[dynflare_testkit::test(start_paused)]
    async fn a_blocked_service_does_not_delay_a_first_vote() {
        let source = |number| Source::new(format!("{number}"), Service { is_blocked: number == 0 });
        let sources: Vec<Source> = (0..13).map(source).collect();
        let allow = vec!["203.0.113.0/24".parse().expect("a prefix")];
        let context = DetectionContext {
            sources: &sources,
            rules: &QuorumRules::default(),
            filters: &AddressFilters { allow, deny: Vec::new() },
            network: &Network::new(NetworkSettings::default()),
        };

        let mut failures = 0;
        for seed in 0..20 {
            let vote = context.vote(Family::V4, &[], seed, Widening::AtOnce).await;
            let Detection { verdict, duration, .. } = vote.expect("there are enough sources");

            assert_eq!((verdict.ballots.len(), duration), (7, ANSWER_TIME), "seed {seed}");
            assert_eq!(verdict.asked(), 7 + verdict.failed.len(), "seed {seed}");
            failures += verdict.failed.len();
        }
        assert!(failures > 0, "the blocked service was never drawn");
    }
}
