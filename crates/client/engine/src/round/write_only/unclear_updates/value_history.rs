//! An address can change from A to B and back to A. If the last update has an unclear result, and
//! DNS shows A, that answer may still be the one from before B. It then does not prove that the
//! update was applied.
//!
//! This module decides whether DNS may show the values from such an earlier time.
//!
//! | the record | DNS may be stale |
//! |---|---|
//! | had these values before | if one server has answered, or the previous request is recent |
//! | may have had them, because its last accepted update was a repeat | if the previous request is recent |
//! | never had them | no |

use crate::round::write_only::MAX_DNS_LAG;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::PastChange;
use std::time::Duration;

/// What was sent for a record.
#[derive(Clone, Copy, Debug)]
pub(super) struct ValueHistory<'a> {
    /// The values of the unclear update.
    pub(super) values: &'a [String],
    /// The values of the last accepted update.
    pub(super) accepted: Option<&'a [String]>,
    pub(super) accepted_at: Option<Timestamp>,
    /// What the recent accepted updates have changed, oldest first.
    pub(super) accepted_changes: &'a [PastChange],
    /// The values of the failed updates since then, each of which a later one has replaced.
    pub(super) other_failed_values: &'a [String],
    /// When the last of those was sent.
    pub(super) other_failure_at: Option<Timestamp>,
}

impl ValueHistory<'_> {
    /// The table above, if this many `servers` return the values. `publication_time` is the
    /// unusually long time that the provider needs, or 0.
    pub(super) fn may_be_stale(
        &self,
        servers: usize,
        publication_time: Duration,
        now: Timestamp,
    ) -> bool {
        let previous_request = self.other_failure_at.max(self.accepted_at);
        let is_recent =
            previous_request.is_some_and(|at| at.distance(now) < MAX_DNS_LAG + publication_time);

        if self.have_values_returned() {
            // A single server may never have got the values in between.
            servers == 1 || is_recent
        } else {
            self.was_last_update_a_repeat() && is_recent
        }
    }

    /// Whether the record had these values, and other ones were sent in between.
    fn have_values_returned(&self) -> bool {
        let were_replaced = self.accepted_changes.iter().any(|change| change.from == self.values);
        let were_tried = self.values.iter().all(|value| self.other_failed_values.contains(value));
        let may_have_been_replaced =
            self.accepted == Some(self.values) && self.other_failure_at.is_some();

        were_replaced || were_tried || may_have_been_replaced
    }

    /// A repeat may have replaced the values of an unclear update, which are not saved. It shows as
    /// a change that has added nothing.
    fn was_last_update_a_repeat(&self) -> bool {
        self.accepted_changes.last().is_some_and(|change| change.to.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SENT: Timestamp = Timestamp::from_secs(1_800_000_000);

    fn values(value: &str) -> Vec<String> {
        value.split_terminator(' ').map(str::to_owned).collect()
    }

    fn change(from: &str, to: &str) -> PastChange {
        PastChange { at: SENT, from: values(from), to: values(to) }
    }

    /// An unclear update to `new` after these changes. The provider has accepted `accepted`.
    fn history<'a>(
        new: &'a [String],
        accepted: &'a [String],
        accepted_changes: &'a [PastChange],
    ) -> ValueHistory<'a> {
        ValueHistory {
            values: new,
            accepted: Some(accepted),
            accepted_at: Some(SENT),
            accepted_changes,
            other_failed_values: &[],
            other_failure_at: None,
        }
    }

    /// Whether two servers may be stale within the hour and after it, and one server after it.
    fn verdicts(history: &ValueHistory<'_>) -> [bool; 3] {
        [(2, 3599), (2, 3600), (1, 3600)].map(|(servers, seconds)| {
            history.may_be_stale(servers, Duration::ZERO, SENT.plus(Duration::from_secs(seconds)))
        })
    }

    #[test]
    fn dns_proves_values_that_the_record_never_had() {
        let (b, c, changes) = (values("b"), values("c"), [change("a", "b")]);
        assert_eq!(verdicts(&history(&c, &b, &changes)), [false; 3]);
        assert_eq!(verdicts(&history(&c, &b, &[])), [false; 3]);

        // Only the accepted values were sent again.
        assert_eq!(verdicts(&history(&b, &b, &changes)), [false; 3]);
    }

    #[test]
    fn values_that_have_returned_need_two_servers_and_an_hour() {
        let (a, b, c) = (values("a"), values("b"), values("c"));
        let changes = [change("a", "b")];
        let after_other_failure = |new, accepted, other_failed_values| ValueHistory {
            accepted_at: Some(SENT.minus(Duration::from_hours(24))),
            other_failed_values,
            other_failure_at: Some(SENT),
            ..history(new, accepted, &[])
        };

        for returned in [
            history(&a, &b, &changes),
            after_other_failure(&c, &b, &c),
            after_other_failure(&b, &b, &c),
        ] {
            assert_eq!(verdicts(&returned), [true, false, true], "{returned:?}");
        }
        assert_eq!(verdicts(&after_other_failure(&a, &b, &c)), [false; 3]);
    }

    #[test]
    fn any_values_need_an_hour_after_a_repeat() {
        let (b, c, changes) = (values("b"), values("c"), [change("a", "b"), change("", "")]);
        assert_eq!(verdicts(&history(&c, &b, &changes)), [true, false, false]);
    }

    #[test]
    fn a_slow_provider_extends_the_hour() {
        let (a, b, changes) = (values("a"), values("b"), [change("a", "b")]);
        let returned = history(&a, &b, &changes);
        assert!(returned.may_be_stale(
            2,
            Duration::from_mins(30),
            SENT.plus(Duration::from_secs(5399))
        ));
        assert!(!returned.may_be_stale(
            2,
            Duration::from_mins(30),
            SENT.plus(Duration::from_mins(90))
        ));
    }
}
