//! Decides whether the votes of a round ask more operators than their panel.

use crate::round::address::detection_history::DetectionHistory;
use dynflare_core::quorum::uplink::DetectionPath;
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
    pub(super) fn widening(self, path: &DetectionPath, history: &DetectionHistory) -> Widening {
        let after_panel = Widening::AfterPanel { known: history.wide_votes.get(path) };
        match self {
            Self::Panel => Widening::Never,
            // If only this path lacks a result, it probably does not work, like IPv6 in many
            // networks. Asking a majority from the start would waste requests in every round.
            Self::WideIfNew if !history.wide_votes.is_empty() => after_panel,
            // On a very slow connection, the TLS handshakes with a majority all time out together.
            Self::WideIfNew if history.has_failing_record => after_panel,
            Self::WideIfNew | Self::Wide => Widening::AtOnce,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_core::address::Family;
    use dynflare_core::failure::incident::Incident;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
    use dynflare_core::saved_state::SavedState;

    fn widening(state: &SavedState) -> Widening {
        let path = DetectionPath { family: Family::V4, uplink: None };
        VoteScope::WideIfNew.widening(&path, &DetectionHistory::new(&[], state))
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the test stands in for the crate `check`")]
    fn after_a_failed_first_run_the_panel_is_asked_first_but_does_not_decide_alone() {
        let mut state = SavedState::default();
        assert_eq!(widening(&state), Widening::AtOnce);

        let name = DomainName::parse("home.example.org").expect("a name");
        let key = RrSetKey { name, rtype: RecordType::A };
        let record = AccountRrSetKey { account: "home".into(), key };
        let incident = Incident::begin(Timestamp::from_secs(1_000));
        state.health_mut().incidents.note(
            &record,
            incident,
            "no IP lookup service has answered",
            Timestamp::from_secs(1_000),
        );

        assert_eq!(widening(&state), Widening::AfterPanel { known: None });
    }
}
