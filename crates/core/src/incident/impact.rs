//! Whether a record still has the right address while its updates fail.

/// What a failing A or AAAA record contains. Times are in seconds since 1970-01-01 UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(tag = "result", rename_all = "kebab-case")
)]
pub enum FailureImpact {
    /// It lacks the address that it should have.
    WrongAddress {
        /// When that was first seen.
        since: u64,
        /// Whether it may have begun earlier, for example between two runs from cron.
        #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "core::ops::Not::not"))]
        or_earlier: bool,
    },
    /// Its last known values are the right ones.
    RightAddress,
    /// The right address is unknown, or the values of the record are.
    #[cfg_attr(feature = "serde", serde(other))]
    Unknown,
}

impl FailureImpact {
    /// Whether the record is known to lack its address.
    pub fn is_wrong_address(self) -> bool {
        matches!(self, Self::WrongAddress { .. })
    }
}
