//! The kinds of events.

/// The kinds of events for which notifications can be configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum HistoryEventKind {
    /// A record was changed.
    Changed,
    /// The part of [`Self::Changed`] that is about A records. Only `on` has this kind.
    #[strum(serialize = "changed-ipv4")]
    ChangedIpv4,
    /// The same for AAAA records.
    #[strum(serialize = "changed-ipv6")]
    ChangedIpv6,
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
    /// The kinds that together contain all events, in the order of the documentation.
    pub const ALL: [Self; 5] =
        [Self::Changed, Self::Failing, Self::Recovered, Self::Refused, Self::Config];

    /// The values of `on`.
    pub const SELECTABLE: [Self; 7] = [
        Self::Changed,
        Self::ChangedIpv4,
        Self::ChangedIpv6,
        Self::Failing,
        Self::Recovered,
        Self::Refused,
        Self::Config,
    ];

    /// The narrower kind of an event about a record of this type, if there is one.
    pub fn for_type(self, rtype: &str) -> Option<Self> {
        match (self, rtype) {
            (Self::Changed, "A") => Some(Self::ChangedIpv4),
            (Self::Changed, "AAAA") => Some(Self::ChangedIpv6),
            _ => None,
        }
    }

    /// The name in the configuration.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}
