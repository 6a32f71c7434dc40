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
