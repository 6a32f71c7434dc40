//! The rules of a vote: how many operators must agree, and how long to wait for them.

use core::fmt;
use core::time::Duration;

/// How votes lead to a result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum VotingRule {
    /// More than half of the panel must agree.
    #[default]
    Majority,
    /// The answer with the most votes is accepted. A tie has no result.
    Plurality,
}

/// The time limits of a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumTimeouts {
    /// How long after a request without an answer another operator is asked. Zero asks the whole
    /// panel at once.
    pub hedge: Duration,
    /// How long after a request without an answer a source counts as failed.
    pub source_timeout: Duration,
    /// How long after the start the vote ends with the answers received so far.
    pub deadline: Duration,
}

impl Default for QuorumTimeouts {
    /// One second, five seconds and twelve seconds. This is enough if two successive groups of
    /// sources do not answer.
    fn default() -> Self {
        Self {
            hedge: Duration::from_secs(1),
            source_timeout: Duration::from_secs(5),
            deadline: Duration::from_secs(12),
        }
    }
}

/// Panel size, quorum, rule and time limits that fit together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumRules {
    panel: usize,
    quorum: usize,
    rule: VotingRule,
    timeouts: QuorumTimeouts,
}

/// Why the settings are invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumRulesError {
    /// The panel is empty.
    NoPanel,
    /// The quorum is zero.
    NoQuorum,
    /// The quorum is larger than the panel.
    AbovePanel {
        /// The requested quorum.
        quorum: usize,
        /// The requested panel size.
        panel: usize,
    },
    /// The quorum is not a majority, so two different answers could both reach it.
    NotMajority {
        /// The requested quorum.
        quorum: usize,
        /// The requested panel size.
        panel: usize,
    },
    /// The time limit for a source or for the vote is zero.
    NoTime,
}

impl fmt::Display for QuorumRulesError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoPanel => f.write_str("the panel must have at least 1 source"),
            Self::NoQuorum => f.write_str("the quorum must be at least 1"),
            Self::AbovePanel { quorum, panel } => {
                write!(f, "a quorum of {quorum} cannot be reached by a panel of {panel}")
            }
            Self::NotMajority { quorum, panel } => {
                let minimum = panel / 2 + 1;
                write!(
                    f,
                    "a quorum of {quorum} is not a majority of a panel of {panel}; it must be at \
                     least {minimum}"
                )
            }
            Self::NoTime => {
                f.write_str("the source timeout and the deadline must be greater than zero")
            }
        }
    }
}

impl core::error::Error for QuorumRulesError {}

impl Default for QuorumRules {
    /// Three of five operators.
    fn default() -> Self {
        Self {
            panel: Self::PANEL,
            quorum: Self::PANEL / 2 + 1,
            rule: VotingRule::Majority,
            timeouts: QuorumTimeouts::default(),
        }
    }
}

impl QuorumRules {
    /// The default panel size.
    pub const PANEL: usize = 5;

    /// Creates rules from the user's settings and derives the missing ones.
    ///
    /// For a majority, the default quorum is the smallest possible one. If only the quorum is
    /// given, the default panel is used if the quorum is a majority of it. Otherwise, the panel is
    /// the largest one for which it is a majority, so `quorum = 1` trusts a single source. For a
    /// plurality, the default quorum is one vote.
    pub fn new(
        panel: Option<usize>,
        quorum: Option<usize>,
        rule: VotingRule,
    ) -> Result<Self, QuorumRulesError> {
        if panel == Some(0) {
            return Err(QuorumRulesError::NoPanel);
        }
        if quorum == Some(0) {
            return Err(QuorumRulesError::NoQuorum);
        }
        let (panel, quorum) = match (rule, panel, quorum) {
            (VotingRule::Majority, panel, None) => {
                let panel = panel.unwrap_or(Self::PANEL);
                (panel, panel / 2 + 1)
            }
            (VotingRule::Majority, None, Some(quorum)) => {
                let fits = quorum <= Self::PANEL && quorum > Self::PANEL / 2;
                (
                    if fits {
                        Self::PANEL
                    } else {
                        (quorum - 1).saturating_mul(2).saturating_add(1)
                    },
                    quorum,
                )
            }
            (VotingRule::Plurality, panel, None) => (panel.unwrap_or(Self::PANEL), 1),
            (VotingRule::Plurality, None, Some(quorum)) => (quorum.max(Self::PANEL), quorum),
            (VotingRule::Majority | VotingRule::Plurality, Some(panel), Some(quorum)) => {
                (panel, quorum)
            }
        };
        if quorum > panel {
            return Err(QuorumRulesError::AbovePanel { quorum, panel });
        }
        if rule == VotingRule::Majority && quorum <= panel / 2 {
            return Err(QuorumRulesError::NotMajority { quorum, panel });
        }
        Ok(Self { panel, quorum, rule, timeouts: QuorumTimeouts::default() })
    }

    /// Sets the time limits.
    pub fn with_timeouts(mut self, times: QuorumTimeouts) -> Result<Self, QuorumRulesError> {
        if times.source_timeout.is_zero() || times.deadline.is_zero() {
            return Err(QuorumRulesError::NoTime);
        }
        self.timeouts = times;
        Ok(self)
    }

    /// How many operators can vote in one round, at least 1.
    pub fn panel_size(&self) -> usize {
        self.panel
    }

    /// How many operators must agree: at least 1 and at most the panel size. With a majority rule,
    /// more than half of the panel.
    pub fn quorum(&self) -> usize {
        self.quorum
    }

    /// How votes lead to a result.
    pub fn rule(&self) -> VotingRule {
        self.rule
    }

    /// The time limits.
    pub fn times(&self) -> QuorumTimeouts {
        self.timeouts
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    fn sizes(
        panel: Option<usize>,
        quorum: Option<usize>,
    ) -> Result<(usize, usize), QuorumRulesError> {
        QuorumRules::new(panel, quorum, VotingRule::Majority)
            .map(|rules| (rules.panel_size(), rules.quorum()))
    }

    #[test]
    fn the_default_is_three_of_five() {
        assert_eq!(sizes(None, None), Ok((5, 3)));
        assert_eq!(QuorumRules::new(None, None, VotingRule::Majority), Ok(QuorumRules::default()));
    }

    #[test]
    fn derives_missing_settings_from_the_others() {
        assert_eq!(sizes(Some(1), None), Ok((1, 1)));
        assert_eq!(sizes(Some(4), None), Ok((4, 3)));
        assert_eq!(sizes(Some(9), None), Ok((9, 5)));
        assert_eq!(sizes(None, Some(1)), Ok((1, 1)));
        assert_eq!(sizes(None, Some(2)), Ok((3, 2)));
        assert_eq!(sizes(None, Some(4)), Ok((5, 4)));
        assert_eq!(sizes(None, Some(6)), Ok((11, 6)));
    }

    #[test]
    fn a_majority_quorum_is_more_than_half_of_any_panel() {
        for panel in 1..=40 {
            for quorum in 1..=45 {
                let made = sizes(Some(panel), Some(quorum));
                assert_eq!(
                    made.is_ok(),
                    quorum <= panel && 2 * quorum > panel,
                    "{quorum} of {panel}"
                );
            }
            let (_, quorum) = sizes(Some(panel), None).expect("a panel alone is enough");
            assert!(2 * quorum > panel && 2 * (quorum - 1) <= panel);
            let (panel, quorum) = sizes(None, Some(quorum)).expect("a quorum alone is enough");
            assert!(2 * quorum > panel);
        }
    }

    #[test]
    fn errors_contain_the_numbers() {
        assert_eq!(
            sizes(Some(3), Some(1)).expect_err("the quorum is refused").to_string(),
            "a quorum of 1 is not a majority of a panel of 3; it must be at least 2"
        );
        assert_eq!(
            sizes(Some(3), Some(4)).expect_err("the quorum is refused").to_string(),
            "a quorum of 4 cannot be reached by a panel of 3"
        );
        assert_eq!(sizes(Some(0), None), Err(QuorumRulesError::NoPanel));
        assert_eq!(sizes(None, Some(0)), Err(QuorumRulesError::NoQuorum));
        assert_eq!(sizes(None, Some(usize::MAX)).map(|_| ()), Ok(()));
    }

    #[test]
    fn only_the_hedge_delay_can_be_zero() {
        let times = QuorumTimeouts { hedge: Duration::ZERO, ..QuorumTimeouts::default() };
        assert!(QuorumRules::default().with_timeouts(times).is_ok());
        let none = QuorumTimeouts { source_timeout: Duration::ZERO, ..QuorumTimeouts::default() };
        assert_eq!(QuorumRules::default().with_timeouts(none), Err(QuorumRulesError::NoTime));
        let none = QuorumTimeouts { deadline: Duration::ZERO, ..QuorumTimeouts::default() };
        assert_eq!(QuorumRules::default().with_timeouts(none), Err(QuorumRulesError::NoTime));
    }
}
