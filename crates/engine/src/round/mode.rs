//! The mode of a round.

/// What a round does with the required changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundMode {
    /// Apply them.
    Apply,
    /// Only show them.
    Plan,
    /// Delete managed records without detecting addresses.
    Withdraw,
}

impl RoundMode {
    /// Whether the round changes records.
    pub(super) fn writes(self) -> bool {
        match self {
            Self::Apply | Self::Withdraw => true,
            Self::Plan => false,
        }
    }
}
