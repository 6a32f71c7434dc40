//! The built-in sources, their operators, and which operators depend on each other.
//!
//! Collected in November 2026 from the services' own documentation and from the defaults of other
//! clients, not by testing the live services. Requirements for a new row: a known operator, TLS,
//! and an answer with exactly one address.

mod rows;

use rows::OPERATOR_HOSTS;
pub use rows::SOURCES;

use crate::Source;
use crate::dns::WhoamiEngine;
use crate::http::{AnswerFormat, HttpEngine};
use crate::stun::StunEngine;
use dynflare_core::quorum::QuorumRules;

/// One built-in source.
#[derive(Debug)]
pub struct BuiltInSource {
    /// The id in the configuration and in reports.
    pub id: &'static str,
    /// The operator. All rows of one operator share one vote, and the first row is asked first.
    pub operator: &'static str,
    /// The company or person behind the operator.
    pub owner: &'static str,
    /// The country of the operator (ISO 3166-1), if known.
    pub country: Option<&'static str>,
    /// The groups of operators that it belongs to.
    pub groups: &'static [SharedRiskGroup],
    /// The IPv4 endpoint: a URL, or what follows `dns:` or `stun:` in a spec.
    pub v4: Option<&'static str>,
    /// The IPv6 endpoint, in the same form.
    pub v6: Option<&'static str>,
    /// The protocol, and where the answer contains the address.
    pub kind: SourceKind,
    /// The operator's privacy policy, if one was found.
    pub privacy: Option<&'static str>,
    /// Limits and peculiarities that users should know.
    pub note: &'static str,
    /// Whether it is in the default pool.
    pub in_default_pool: bool,
}

/// The protocol of a built-in source.
#[derive(Debug)]
pub enum SourceKind {
    /// A web service, with the location of the address in the body.
    Web(&'static AnswerFormat),
    /// A name server that answers a "who am I" query.
    Dns,
    /// A STUN server, the same for both families.
    Stun,
}

/// Operators that a single event could break, or make return wrong answers, at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SharedRiskGroup {
    /// Their answers pass through Cloudflare.
    BehindCloudflare,
    /// Based in Germany.
    Germany,
    /// Hosted at Hetzner.
    AtHetzner,
    /// Included in common rule lists of proxy clients, which route all of them through the same
    /// tunnel.
    OftenTunnelled,
    /// Based in the United States.
    UnitedStates,
}

impl SharedRiskGroup {
    /// All groups, in the order of their numbers.
    pub const ALL: [Self; 5] = [
        Self::BehindCloudflare,
        Self::Germany,
        Self::AtHetzner,
        Self::OftenTunnelled,
        Self::UnitedStates,
    ];

    /// How many members may be on one panel: one if they share machines, otherwise too few for a
    /// quorum.
    pub(super) fn max_panel_members(self, rules: &QuorumRules) -> usize {
        match self {
            Self::BehindCloudflare => 1,
            Self::AtHetzner | Self::Germany | Self::OftenTunnelled | Self::UnitedStates => {
                (rules.quorum() - 1).max(1)
            }
        }
    }

    /// The index in [`Self::ALL`].
    pub fn number(self) -> usize {
        self as usize
    }
}

impl BuiltInSource {
    /// Creates the source.
    pub fn source(&self) -> Source {
        let valid = "invariant: a test reads every row of the table";
        let source = match &self.kind {
            SourceKind::Web(format) => {
                let http = HttpEngine::new(self.v4, self.v6, (*format).clone()).expect(valid);
                Source::new(self.id, http)
            }
            SourceKind::Dns => {
                let dns = WhoamiEngine::new(self.v4, self.v6).expect(valid);
                Source::new(self.id, dns)
            }
            SourceKind::Stun => {
                let stun = StunEngine::parse(self.v4.unwrap_or_default()).expect(valid);
                Source::new(self.id, stun)
            }
        };
        Source { groups: self.groups, ..source.with_operator(self.operator) }
    }

    /// Finds a row by its id.
    pub fn find(id: &str) -> Option<&'static Self> {
        SOURCES.iter().find(|row| row.id == id)
    }
}

/// The built-in operator that a host belongs to, if any. A URL at that host shares the operator's
/// vote.
pub(super) fn operator_of(host: &str) -> Option<&'static str> {
    let is_within = |zone: &str| {
        host.strip_suffix(zone).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    OPERATOR_HOSTS.iter().find(|(zone, _)| is_within(zone)).map(|(_, operator)| *operator)
}

#[cfg(test)]
mod tests;
