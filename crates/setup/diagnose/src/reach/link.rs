//! The links between a visitor and a service, and the outcome of checking one.

use dynflare_messages::hint::Hint;
use dynflare_report::style::Style;

/// The links, in the order in which a visitor needs them. Their names are part of `--json`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::VariantArray)]
#[strum(serialize_all = "lowercase")]
pub enum VisitorLink {
    /// The name servers return the address.
    Record,
    /// This machine's resolver returns it.
    Resolver,
    /// Cloudflare's proxy passes the port.
    Proxy,
    /// The address leads to this connection.
    Connection,
    /// A program has the port.
    Listener,
    /// The port is open from the Internet.
    Outside,
    /// The port is open from the home network.
    Inside,
}

impl VisitorLink {
    /// Its name for the user.
    pub fn title(self) -> &'static str {
        match self {
            Self::Record => "DNS record",
            Self::Resolver => "DNS lookup",
            Self::Proxy => "Proxy",
            Self::Connection => "Public IP address",
            Self::Listener => "Your app",
            Self::Outside => "From the Internet",
            Self::Inside => "From your network",
        }
    }

    /// What it means for visitors if it is broken.
    pub fn consequence(self, outcome: &LinkOutcome) -> &'static str {
        match self {
            _ if outcome.relevance == LinkRelevance::AllVisitors => {
                "visitors may be unable to connect"
            }
            Self::Record | Self::Resolver => "the hostname does not resolve to your IP address",
            Self::Listener => "visitors cannot connect",
            Self::Inside => "visitors in your own network cannot connect",
            Self::Proxy | Self::Connection | Self::Outside => {
                "visitors from the Internet cannot connect"
            }
        }
    }
}

/// Whether a link works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LinkState {
    /// The link works.
    Ok,
    /// The link stops visitors.
    Broken,
    /// It is unknown whether the link works.
    NotTested,
}

impl LinkState {
    pub(super) fn paint(self) -> String {
        match self {
            Self::Ok => Style::Good.paint("ok"),
            Self::Broken => Style::Bad.paint("broken"),
            Self::NotTested => Style::Warning.paint("not tested"),
        }
    }
}

/// The visitors that the result for a link concerns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LinkRelevance {
    /// The link does not apply, so only `--json` lists it.
    Unused,
    /// The visitors who use this link.
    OwnVisitors,
    /// The cause may stop all visitors, but this machine cannot tell.
    AllVisitors,
}

/// The result for one link.
#[derive(Clone, Debug)]
pub struct LinkOutcome {
    /// Whether the link works.
    pub state: LinkState,
    /// What was observed, or why the link was not tested.
    pub message: String,
    /// How to fix the link, or how to test it in another way.
    pub hint: Option<Hint>,
    pub(super) relevance: LinkRelevance,
}

impl LinkOutcome {
    pub(super) fn ok(message: impl Into<String>) -> Self {
        Self {
            state: LinkState::Ok,
            message: message.into(),
            hint: None,
            relevance: LinkRelevance::OwnVisitors,
        }
    }

    pub(super) fn broken(message: impl Into<String>, fix: impl Into<Hint>) -> Self {
        Self { state: LinkState::Broken, hint: Some(fix.into()), ..Self::ok(message) }
    }

    pub(super) fn not_tested(message: impl Into<String>) -> Self {
        Self { state: LinkState::NotTested, ..Self::ok(message) }
    }

    pub(super) fn concerning(self, relevance: LinkRelevance) -> Self {
        Self { relevance, ..self }
    }

    pub(super) fn with_hint(self, hint: impl Into<Hint>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }
}
