//! When a missing alarm is sent again. Usually, that is after an hour.
//!
//! While the Internet connection is down, "check the router" cannot reach a phone. A timer would
//! often send it when the connection has just returned, before Dynflare has noticed that. Such an
//! alarm is therefore only sent directly after a check that has failed again.
//!
//! All durations are in seconds.

use crate::retry::MAX_DELAY;
use dynflare_core::Timestamp;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The time from one attempt to the next. An hourly run from cron must not miss its turn because
/// the previous one was slow.
const INTERVAL: Duration = Duration::from_secs(60 * 60 - 30);

/// When an alarm gets its second attempt during an outage. After a power cut, a server in the local
/// network may need that long to start.
const SECOND_ATTEMPT: Duration = Duration::from_mins(3);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct AlarmSchedule {
    /// The regular time of the next attempt.
    pub(super) due: Timestamp,
    /// `None` unless an outage has prevented the last attempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    outage: Option<Outage>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Outage {
    Lasts,
    /// The alarm is sent if a check still fails at this time.
    Ended {
        due: Timestamp,
    },
}

impl AlarmSchedule {
    /// In an hour, in addition to the wait that the target has asked for.
    pub(super) fn hourly(wait: Option<Duration>, now: Timestamp) -> Self {
        let wait = wait.unwrap_or_default().min(MAX_DELAY);
        Self { due: now.plus(wait + INTERVAL), outage: None }
    }

    /// For an alarm that cannot be sent because this machine is offline.
    pub(super) fn during_outage(raised_at: Timestamp, now: Timestamp) -> Self {
        let second_attempt = raised_at.plus(SECOND_ATTEMPT);
        let due = if now < second_attempt { second_attempt } else { now.plus(INTERVAL) };
        Self { due, outage: Some(Outage::Lasts) }
    }

    /// Notes that the last check has found this machine offline.
    pub(super) fn note_offline(&mut self) {
        if self.outage.is_some() {
            self.outage = Some(Outage::Lasts);
        }
    }

    /// Notes that it is online. If that ends the outage, updates should work again by `due`.
    pub(super) fn note_online(&mut self, due: Timestamp) {
        if self.outage == Some(Outage::Lasts) {
            self.outage = Some(Outage::Ended { due });
        }
    }

    /// When the alarm is sent even without a check, because the next one can be days away.
    pub(super) fn deadline(self) -> Timestamp {
        match self.outage {
            Some(_) => self.next_attempt().plus(INTERVAL),
            None => self.due,
        }
    }

    /// Whether it is time for another attempt. `checked_at` is the end of the last check, or `None`
    /// while the result for the alarm's record is open.
    pub(super) fn is_due(self, checked_at: Option<Timestamp>, now: Timestamp) -> bool {
        let was_clock_set_back = self.next_attempt() > now.plus(INTERVAL + MAX_DELAY);
        let is_confirmed = checked_at.is_some_and(|at| (self.next_attempt()..=now).contains(&at));

        is_confirmed || self.deadline() <= now || was_clock_set_back
    }

    fn next_attempt(self) -> Timestamp {
        match self.outage {
            Some(Outage::Ended { due }) => due,
            Some(Outage::Lasts) | None => self.due,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn during_an_outage_an_alarm_follows_a_check_after_three_minutes_and_then_hourly() {
        let first = AlarmSchedule::during_outage(Timestamp::EPOCH, Timestamp::from_secs(10));
        assert!(!first.is_due(Some(Timestamp::from_secs(179)), Timestamp::from_secs(230)));
        assert!(first.is_due(Some(Timestamp::from_secs(230)), Timestamp::from_secs(230)));

        let second = AlarmSchedule::during_outage(Timestamp::EPOCH, Timestamp::from_secs(240));
        assert!(!second.is_due(Some(Timestamp::from_secs(3_800)), Timestamp::from_secs(3_850)));
        assert!(second.is_due(Some(Timestamp::from_secs(3_850)), Timestamp::from_secs(3_850)));
    }

    #[test]
    fn after_an_outage_an_alarm_is_due_early_if_the_connection_stays_up() {
        let mut schedule =
            AlarmSchedule::during_outage(Timestamp::EPOCH, Timestamp::from_secs(240));
        schedule.note_online(Timestamp::from_secs(560));
        schedule.note_online(Timestamp::from_secs(590));
        assert!(!schedule.is_due(Some(Timestamp::from_secs(530)), Timestamp::from_secs(600)));
        assert!(!schedule.is_due(None, Timestamp::from_secs(600)));
        assert!(schedule.is_due(Some(Timestamp::from_secs(560)), Timestamp::from_secs(560)));
        assert!(
            schedule.is_due(
                Some(Timestamp::from_secs(530)),
                Timestamp::from_secs(560 + INTERVAL.as_secs())
            ),
            "no further check has come"
        );

        schedule.note_offline();
        assert!(!schedule.is_due(Some(Timestamp::from_secs(600)), Timestamp::from_secs(600)));
    }

    #[test]
    fn an_outage_does_not_shorten_the_wait_for_a_target_that_has_refused_the_alarm() {
        let mut schedule = AlarmSchedule::hourly(None, Timestamp::EPOCH);
        schedule.note_offline();
        schedule.note_online(Timestamp::from_secs(100));

        assert!(!schedule.is_due(Some(Timestamp::from_secs(200)), Timestamp::from_secs(200)));
        assert!(schedule.is_due(Some(Timestamp::from_secs(200)), Timestamp::EPOCH.plus(INTERVAL)));
    }
}
