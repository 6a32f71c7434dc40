//! What a round has learned about a record from the name servers of its zone.

use dynflare_core::saved_state::dns_finding::{DnsDifference, DnsFinding};
use dynflare_core::saved_state::dns_state::DnsState;

/// What is known about a record in DNS after a round.
#[derive(Clone, Debug)]
pub enum DnsKnowledge {
    /// The round has added nothing.
    Nothing,
    /// No name server has answered, so the state follows from earlier rounds.
    Inferred(DnsState),
    /// Name servers have answered in this round.
    Answered {
        /// What follows from their answers.
        state: DnsState,
        /// The longest TTL in the answers, in seconds.
        ttl: Option<u32>,
    },
}

impl DnsKnowledge {
    /// The state, if the round has added one.
    pub fn state(&self) -> Option<&DnsState> {
        match self {
            Self::Nothing => None,
            Self::Inferred(state) | Self::Answered { state, .. } => Some(state),
        }
    }

    /// Replaces the state without a new look at DNS.
    pub fn set_state(&mut self, new: DnsState) {
        match self {
            Self::Nothing => *self = Self::Inferred(new),
            Self::Inferred(state) | Self::Answered { state, .. } => *state = new,
        }
    }

    /// Whether name servers have answered in this round.
    pub fn has_answers(&self) -> bool {
        matches!(self, Self::Answered { .. })
    }

    /// The longest TTL in their answers, in seconds.
    pub fn ttl(&self) -> Option<u32> {
        if let Self::Answered { ttl, .. } = self { *ttl } else { None }
    }

    /// What DNS shows.
    pub fn finding(&self) -> Option<&DnsFinding> {
        self.state()?.finding()
    }

    /// What visitors get instead of the record's values, if that is an error.
    pub fn error(&self) -> Option<&DnsDifference> {
        self.state()?.error()
    }

    /// Whether DNS shows a difference that is a warning.
    pub fn has_warning(&self) -> bool {
        self.state().is_some_and(|state| state.warning().is_some())
    }
}
