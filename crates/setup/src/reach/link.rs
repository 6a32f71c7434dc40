//! The links between a visitor and a service, and the outcome of checking one.

use dynflare_report::style::Style;

/// The names of the links, in the order in which a visitor needs them. They are part of `--json`.
pub(super) const LINKS: [&str; 7] =
    ["record", "resolver", "proxy", "connection", "listener", "outside", "inside"];

/// The name of a link on the page.
pub(crate) fn title(link: &str) -> &'static str {
    match link {
        "record" => "DNS record",
        "resolver" => "Name lookup",
        "proxy" => "Proxy",
        "connection" => "Internet connection",
        "listener" => "Program",
        "outside" => "From the Internet",
        _ => "From your network",
    }
}

/// What it means for visitors if a link is broken.
pub(crate) fn consequence(link: &str, outcome: &LinkOutcome) -> &'static str {
    match link {
        _ if outcome.relevance == LinkRelevance::AllVisitors => "visitors probably cannot connect",
        "record" | "resolver" => "the name does not lead here",
        "listener" => "visitors cannot connect",
        "inside" => "visitors in your own network cannot connect",
        _ => "visitors from the Internet cannot connect",
    }
}

/// Whether a link works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkState {
    Ok,
    Broken,
    NotTested,
}

impl LinkState {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Broken => "broken",
            Self::NotTested => "not tested",
        }
    }

    pub(super) fn paint(self) -> String {
        let style = match self {
            Self::Ok => Style::Good,
            Self::Broken => Style::Bad,
            Self::NotTested => Style::Warning,
        };
        style.paint(self.as_str())
    }
}

/// Whom the result for a link concerns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LinkRelevance {
    /// Nobody uses the link, so only `--json` lists it.
    Nobody,
    OwnVisitors,
    /// The likely cause also stops those who use another link.
    AllVisitors,
}

/// The result for one link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LinkOutcome {
    pub(crate) state: LinkState,
    pub(crate) message: String,
    /// How to fix the link, or how to test it in another way.
    pub(crate) hint: Option<String>,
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

    pub(super) fn broken(message: impl Into<String>, fix: impl Into<String>) -> Self {
        Self {
            state: LinkState::Broken,
            message: message.into(),
            hint: Some(fix.into()),
            relevance: LinkRelevance::OwnVisitors,
        }
    }

    pub(super) fn not_tested(message: impl Into<String>) -> Self {
        Self {
            state: LinkState::NotTested,
            message: message.into(),
            hint: None,
            relevance: LinkRelevance::OwnVisitors,
        }
    }

    pub(super) fn concerning(self, relevance: LinkRelevance) -> Self {
        Self { relevance, ..self }
    }

    pub(super) fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }
}
