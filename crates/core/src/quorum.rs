//! Decides which sources are asked and which address is accepted.
//!
//! Each source belongs to an operator, the independent party that runs it. Each operator has one
//! vote per address family. [`QuorumRules`] define how many must agree, [`count_votes`] counts
//! them, and [`QuorumVote`] decides which source to ask next. It is a state machine without I/O: it
//! receives events with the time, and returns actions. The panel is selected from a [`Pool`].
//! [`check_address`] rejects addresses that must not be published before they count.
//!
//! A *witness* is a source whose answers could be forged, such as STUN. They are shown, but do not
//! count. A *wide vote* asks a majority of the pool about a new address, and can overrule the
//! panel.
//!
//! The guarantee: if the quorum is more than half of the panel, and the panel never exceeds its
//! size, then fewer false operators than the quorum cannot cause a false result, even if they
//! cooperate. A failure never lowers the quorum. A failed source is replaced, and if none is left,
//! the round ends without a result.
//!
//! The caller sends the requests and sets the timers, and the sources validate the responses.

use alloc::vec::Vec;
use core::fmt;
use core::net::IpAddr;

mod accept;
pub mod breaker;
mod count;
mod draw;
mod majority;
mod part;
mod rules;
pub mod uplink;
mod vote;
mod wide_vote;

pub use accept::{AddressRefusal, check_address};
pub use count::{VoteTally, count_votes, count_votes_for_part};
pub use draw::{OperatorGroups, Pool, PoolError, SourceCandidate, VotingRight};
pub use part::AddressPart;
pub use rules::{QuorumRules, QuorumRulesError, QuorumTimeouts, VotingRule};
pub use vote::{QuorumAction, QuorumEvent, QuorumVote};
pub use wide_vote::WideVote;

/// The answer of an operator for one family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Opinion {
    /// The address.
    Address(IpAddr),
    /// There is certainly no address. Only deterministic sources can report this.
    NoAddress,
}

impl fmt::Display for Opinion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => fmt::Display::fmt(address, f),
            Self::NoAddress => f.pad("no address"),
        }
    }
}

/// A valid answer with its source and operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ballot {
    /// The index of the source in the list of candidates.
    pub source: usize,
    /// The operator, as numbered by the caller.
    pub operator: usize,
    /// The answer.
    pub opinion: Opinion,
}

/// The result of counting votes, or of a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum QuorumOutcome {
    /// Enough operators gave this answer.
    Agreed(Opinion),
    /// The operators gave different answers, and none has enough votes.
    Split,
    /// The answers do not differ, but there are too few.
    TooFew,
    /// No source answered.
    Unknown,
}

impl QuorumOutcome {
    /// The name for reports and machine-readable output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Agreed(_) => "agreed",
            Self::Split => "split",
            Self::TooFew => "too few",
            Self::Unknown => "unknown",
        }
    }

    /// The accepted answer, if there is one.
    pub fn agreed(self) -> Option<Opinion> {
        match self {
            Self::Agreed(opinion) => Some(opinion),
            Self::Split | Self::TooFew | Self::Unknown => None,
        }
    }
}

/// The result of a round, with all information for a report. Sources are given by their index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The result.
    pub outcome: QuorumOutcome,
    /// The results for only the network part with these prefix lengths, if they were requested. The
    /// address is the first one of the network.
    pub networks: Vec<(u8, QuorumOutcome)>,
    /// The answers, in the order of arrival.
    pub ballots: Vec<Ballot>,
    /// How many operators had to agree.
    pub quorum: usize,
    /// How many operators can vote in one round.
    pub panel: usize,
    /// Sources that reported a failure.
    pub failed: Vec<usize>,
    /// Sources that did not answer in time.
    pub late: Vec<usize>,
    /// Sources that were asked, but whose answer was no longer needed.
    pub dropped: Vec<usize>,
}

impl Verdict {
    /// How many sources were asked.
    pub fn asked(&self) -> usize {
        self.ballots.len() + self.failed.len() + self.late.len() + self.dropped.len()
    }

    /// The result for this part of the address.
    pub fn outcome_for_part(&self, part: AddressPart) -> QuorumOutcome {
        let of_length = |length: u8| self.networks.iter().find(|(other, _)| *other == length);
        match part {
            AddressPart::Whole => self.outcome,
            AddressPart::Network(length) => {
                of_length(length).map_or(self.outcome, |(_, outcome)| *outcome)
            }
        }
    }

    /// The votes for the accepted result in this part of the address. Empty if there is none.
    pub fn agreeing_on_part(&self, part: AddressPart) -> impl Iterator<Item = &Ballot> {
        let agreed = self.outcome_for_part(part).agreed().map(|opinion| opinion.masked_to(part));
        self.ballots.iter().filter(move |ballot| Some(ballot.opinion.masked_to(part)) == agreed)
    }

    /// The votes for the accepted answer. Empty if there is none.
    pub fn agreeing(&self) -> impl Iterator<Item = &Ballot> {
        let agreed = self.outcome.agreed();
        self.ballots.iter().filter(move |ballot| Some(ballot.opinion) == agreed)
    }

    /// The votes against the accepted answer. All votes if there is none.
    pub fn dissenting(&self) -> impl Iterator<Item = &Ballot> {
        let agreed = self.outcome.agreed();
        self.ballots.iter().filter(move |ballot| Some(ballot.opinion) != agreed)
    }
}
