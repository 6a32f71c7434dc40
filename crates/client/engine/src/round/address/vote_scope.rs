//! Decides whether the votes of a round ask more operators than their panel.

use dynflare_core::saved_state::WideVoteResults;
use dynflare_core::uplink::DetectionPath;
use dynflare_source::Widening;

/// Which operators decide about the address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteScope {
    /// Only the panel, because the user has chosen the sources or the rules.
    Panel,
    /// A majority of all if the address is new, and otherwise the panel.
    WideIfNew,
    /// A majority of all.
    Wide,
}

impl VoteScope {
    /// The scope if the address has probably changed. Asking the panel first would only delay the
    /// update.
    #[must_use]
    pub fn for_expected_change(self) -> Self {
        match self {
            Self::Panel => Self::Panel,
            Self::WideIfNew | Self::Wide => Self::Wide,
        }
    }

    /// When the vote for this path is widened.
    pub(super) fn widening(self, path: &DetectionPath, saved: &WideVoteResults) -> Widening {
        match self {
            Self::Panel => Widening::Never,
            // If only this path lacks a result, it probably does not work, like IPv6 in many
            // networks. Asking a majority from the start would waste requests in every round.
            Self::WideIfNew if !saved.is_empty() => Widening::AfterPanel { known: saved.get(path) },
            Self::WideIfNew | Self::Wide => Widening::AtOnce,
        }
    }
}
