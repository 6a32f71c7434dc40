//! Decides when to notify a secondary of a changed zone. It does no I/O; the caller passes the
//! time.
//!
//! The first notification is sent at once, and changes shortly after it are combined. Unanswered
//! notifications are repeated with increasing delays (RFC 1996 §3.6). After the last attempt, the
//! secondary is only notified when the zone changes again.

use std::time::Duration;

/// The minimum time between two notifications for one zone that were both answered.
const MIN_INTERVAL: Duration = Duration::from_millis(250);
/// The first wait for an answer. Each further wait is twice as long, up to the longest.
const FIRST_WAIT: Duration = Duration::from_millis(500);
const MAX_WAIT: Duration = Duration::from_secs(60);
/// The longest wait before a secondary that does not answer is notified of a further change.
const MAX_CHANGE_WAIT: Duration = Duration::from_secs(1);
/// The most notifications for one serial number. They take about eight minutes.
const MAX_ATTEMPTS: u32 = 14;

/// The state of the notifications for one zone and one secondary.
#[derive(Debug, Default)]
pub(super) struct DnsNotifySchedule {
    /// The serial number that the secondary has acknowledged.
    confirmed: Option<u32>,
    /// The last notification: its serial number and time.
    notified: Option<(u32, Duration)>,
    /// The number of successive notifications without an answer, including the current one.
    tries: u32,
}

/// The next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DnsNotifyAction {
    /// Nothing to do until the zone changes.
    Idle,
    /// Send a notification now.
    Send,
    /// Wait until this time or until an answer arrives.
    Wait(Duration),
}

impl DnsNotifySchedule {
    /// The next step at `now`, if the zone has this serial number.
    pub(super) fn step(&self, serial: u32, now: Duration) -> DnsNotifyAction {
        if self.confirmed == Some(serial) {
            return DnsNotifyAction::Idle;
        }
        let Some((notified_serial, at)) = self.notified else {
            return DnsNotifyAction::Send;
        };
        let wait = match self.tries {
            0 => MIN_INTERVAL,
            tries => {
                let wait = FIRST_WAIT.saturating_mul(1 << (tries - 1).min(16)).min(MAX_WAIT);
                if notified_serial != serial {
                    wait.min(MAX_CHANGE_WAIT)
                } else if tries >= MAX_ATTEMPTS {
                    return DnsNotifyAction::Idle;
                } else {
                    wait
                }
            }
        };
        if now >= at + wait { DnsNotifyAction::Send } else { DnsNotifyAction::Wait(at + wait) }
    }

    /// Notes that a notification was sent at `now`.
    pub(super) fn note_sent(&mut self, serial: u32, now: Duration) {
        self.notified = Some((serial, now));
        self.tries = self.tries.saturating_add(1);
    }

    /// Notes an answer. An error also counts, since repeating the notification would not change it.
    pub(super) fn answered(&mut self) {
        self.confirmed = self.notified.map(|(serial, _)| serial);
        self.tries = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// The times of all notifications until `end`. The clock jumps from step to step.
    fn run(
        schedule: &mut DnsNotifySchedule,
        serial: u32,
        mut now: Duration,
        end: Duration,
    ) -> Vec<u64> {
        let mut times = Vec::new();
        while now < end {
            match schedule.step(serial, now) {
                DnsNotifyAction::Idle => break,
                DnsNotifyAction::Send => {
                    times.push(u64::try_from(now.as_millis()).expect("the length fits"));
                    schedule.note_sent(serial, now);
                }
                DnsNotifyAction::Wait(until) => now = until,
            }
        }
        times
    }

    #[test]
    fn notifies_at_once_and_stops_after_an_answer() {
        let mut schedule = DnsNotifySchedule::default();
        assert_eq!(schedule.step(7, ms(0)), DnsNotifyAction::Send);
        schedule.note_sent(7, ms(0));
        assert_eq!(schedule.step(7, ms(10)), DnsNotifyAction::Wait(ms(500)));
        schedule.answered();
        assert_eq!(schedule.step(7, ms(20)), DnsNotifyAction::Idle);
        assert_eq!(
            schedule.step(8, ms(9000)),
            DnsNotifyAction::Send,
            "a change after a long pause is sent at once"
        );
    }

    #[test]
    fn combines_changes_in_quick_succession() {
        let mut schedule = DnsNotifySchedule::default();
        let mut notified = Vec::new();
        for now in 0..2000 {
            let serial = u32::try_from(now).expect("the number fits");
            if schedule.step(serial, ms(now)) == DnsNotifyAction::Send {
                schedule.note_sent(serial, ms(now));
                schedule.answered();
                notified.push(serial);
            }
        }
        assert_eq!(notified, [0, 250, 500, 750, 1000, 1250, 1500, 1750]);
        assert_eq!(
            schedule.step(1999, ms(2000)),
            DnsNotifyAction::Send,
            "the last change is sent as well"
        );
    }

    #[test]
    fn a_late_answer_counts_for_the_last_notification() {
        let mut schedule = DnsNotifySchedule::default();
        schedule.note_sent(1, ms(0));
        schedule.answered();
        assert_eq!(
            schedule.step(2, ms(100)),
            DnsNotifyAction::Wait(ms(250)),
            "the later change is still to be sent"
        );
    }

    #[test]
    fn repeats_unanswered_notifications_with_increasing_delays() {
        let mut schedule = DnsNotifySchedule::default();
        let times = run(&mut schedule, 7, ms(0), ms(10_000_000));
        assert_eq!(times[..8], [0, 500, 1500, 3500, 7500, 15_500, 31_500, 63_500]);
        assert_eq!(times.len(), 14);
        assert!(times[13] > 420_000 && times[13] < 540_000, "{times:?}");
        assert_eq!(schedule.step(7, ms(10_000_000)), DnsNotifyAction::Idle);
        assert_eq!(schedule.step(8, ms(10_000_000)), DnsNotifyAction::Send);
    }

    #[test]
    fn notifies_an_unresponsive_secondary_of_changes_once_a_second() {
        let mut schedule = DnsNotifySchedule::default();
        run(&mut schedule, 0, ms(0), ms(31_500));
        let mut notified = Vec::new();
        for now in 31_600..35_000 {
            let serial = u32::try_from(now).expect("the number fits");
            if schedule.step(serial, ms(now)) == DnsNotifyAction::Send {
                schedule.note_sent(serial, ms(now));
                notified.push(now);
            }
        }
        assert_eq!(notified.len(), 4, "{notified:?}");
    }
}
