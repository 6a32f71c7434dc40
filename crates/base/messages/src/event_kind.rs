//! The kinds of events.

/// The kinds of events for which notifications can be configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum HistoryEventKind {
    /// A record was changed.
    Changed,
    /// A record is failing.
    Failing,
    /// A record no longer fails.
    Recovered,
    /// The user must take action.
    Refused,
    /// The configuration became invalid or valid again.
    Config,
}

impl HistoryEventKind {
    /// All kinds, in the order of the documentation.
    pub const ALL: [Self; 5] =
        [Self::Changed, Self::Failing, Self::Recovered, Self::Refused, Self::Config];

    /// The name in the configuration.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}
