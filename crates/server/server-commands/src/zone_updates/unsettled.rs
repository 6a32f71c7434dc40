//! Writes with an unknown result, which the provider may still apply after it has accepted a newer
//! value.
//!
//! A name server that waits for its database, for example, executes an update long after its client
//! has given up. So:
//!
//! * Another value only counts as up to date after a later write has succeeded. If the record
//!   already has this value, it is written again. Where that is impossible, the client waits for
//!   [`USUAL_DELAY`].
//! * The record is compared with the provider again and again for [`MAX_DELAY`], and for each
//!   request in this time.
//! * The addresses of these writes count as created by Dynflare, so that they are removed if they
//!   appear.

use crate::zone_updates::outcome::WriteOutcome;
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::whole_seconds;
use dynflare_ddns_server::update::handler::UpdateOutcome;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::time::Duration;

/// The time within which a provider usually applies a write, if it does. Longer than the time
/// limits of all adapters.
const USUAL_DELAY: Duration = Duration::from_mins(1);

/// The time after which a write is assumed to have no effect any more.
const MAX_DELAY: Duration = Duration::from_hours(1);

/// The maximum number of values that are remembered for a record.
const MAX_VALUES: usize = 32;

/// The unsettled writes of one record. This is also their saved form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct UnsettledWrites {
    /// The time of the last one.
    since: Timestamp,
    /// Their addresses, as far as they are known. `None` is a deletion.
    values: Vec<Option<IpAddr>>,
    /// Whether a write has succeeded after them.
    superseded: bool,
}

impl UnsettledWrites {
    /// The writes of a round that was interrupted. Their values are unknown.
    pub(super) fn new(now: Timestamp) -> Self {
        Self { since: now, values: Vec::new(), superseded: false }
    }

    /// Adds a write.
    pub(super) fn add(earlier: Option<Self>, value: Option<IpAddr>, now: Timestamp) -> Self {
        let earlier =
            earlier.into_iter().flat_map(|writes| writes.values).filter(|other| *other != value);
        Self {
            values: std::iter::once(value).chain(earlier).take(MAX_VALUES).collect(),
            ..Self::new(now)
        }
    }

    /// The addresses that may still appear.
    pub(super) fn addresses(&self) -> impl Iterator<Item = String> {
        self.values.iter().flatten().map(ToString::to_string)
    }

    /// Whether a write with another value may be waiting at the provider.
    pub(super) fn may_replace(&self, value: Option<IpAddr>) -> bool {
        !self.superseded && self.values.iter().any(|other| *other != value)
    }

    /// Takes the outcome of a round for `value` into account, and corrects it if it is premature.
    /// Returns `None` if the record needs no further check.
    pub(super) fn after_round(
        mut self,
        value: Option<IpAddr>,
        outcome: &mut WriteOutcome,
        now: Timestamp,
    ) -> Option<Self> {
        let age = now.distance(self.since);
        match outcome {
            WriteOutcome::Refused(_) => return None,
            WriteOutcome::Done(_) if age >= MAX_DELAY => return None,
            WriteOutcome::Done(UpdateOutcome::Changed) => self.superseded = true,
            WriteOutcome::Done(_) if age < USUAL_DELAY && self.may_replace(value) => {
                let fault = Fault::new(
                    FaultClass::Unconfirmed,
                    "the provider may still apply an earlier update",
                );
                *outcome = WriteOutcome::retry_name(fault);
            }
            WriteOutcome::Done(_) | WriteOutcome::Retry(_) => {}
        }
        Some(self)
    }

    /// How long to wait for the next check. A late write is most likely at the beginning.
    pub(super) fn next_check(&self, now: Timestamp) -> Duration {
        whole_seconds(now.distance(self.since) / 2).clamp(Duration::from_secs(1), USUAL_DELAY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::zone_updates::outcome::{RetryReason, RetryScope};

    const START: Timestamp = Timestamp::from_secs(1_800_000_000);

    fn address(last: u8) -> Option<IpAddr> {
        if last == 0 { None } else { Some(IpAddr::from([203, 0, 113, last])) }
    }

    #[test]
    fn another_value_is_acknowledged_after_a_write_or_after_a_minute() {
        let is_acknowledged = |last, found: UpdateOutcome, age| {
            let mut outcome = WriteOutcome::Done(found);
            let writes = UnsettledWrites::add(None, address(1), START);
            assert!(
                writes
                    .after_round(address(last), &mut outcome, START.plus(Duration::from_secs(age)))
                    .is_some()
            );
            matches!(outcome, WriteOutcome::Done(_))
        };
        assert!(is_acknowledged(1, UpdateOutcome::Unchanged, 0), "a late write changes nothing");
        assert!(is_acknowledged(2, UpdateOutcome::Changed, 0));
        for last in [2, 0] {
            assert!(!is_acknowledged(last, UpdateOutcome::Unchanged, 59));
            assert!(is_acknowledged(last, UpdateOutcome::Unchanged, 60));
        }
    }

    #[test]
    fn the_checks_become_rarer_and_end_with_the_first_success_after_an_hour() {
        let mut writes = Some(UnsettledWrites::new(START));
        let mut now = START;
        let mut ages = Vec::new();
        while let Some(open) = writes {
            now = now.plus(open.next_check(now));
            ages.push(now.since(START).as_secs());
            writes = open.after_round(
                address(1),
                &mut WriteOutcome::Done(UpdateOutcome::Unchanged),
                now,
            );
        }
        assert_eq!(ages[..8], [1, 2, 3, 4, 6, 9, 13, 19]);
        assert_eq!((ages.len(), ages.last()), (71, Some(&3621)));
        let fault = Fault::new(FaultClass::Unavailable, "no answer");
        let mut failed =
            WriteOutcome::Retry(RetryReason { fault, scope: RetryScope::Zone, min_wait: None });
        assert!(UnsettledWrites::new(START).after_round(address(1), &mut failed, now).is_some());
    }
}
