//! Decides when to notify a secondary of a changed zone. It does no I/O; the caller passes the
//! time.
//!
//! The first notification is sent at once, and changes shortly after it are combined. Unanswered
//! notifications are repeated with increasing delays (RFC 1996 §3.6). After the last attempt, the
//! secondary is only notified when the zone changes again.

use std::time::Duration;

/// The minimum time between two notifications for one zone that were both answered.
pub(super) const MIN_INTERVAL: Duration = Duration::from_millis(250);
/// The first wait for an answer. Each further wait is twice as long, up to the longest.
const FIRST_WAIT: Duration = Duration::from_millis(500);
const MAX_WAIT: Duration = Duration::from_secs(60);
/// The longest wait before a secondary that does not answer is notified of a further change.
const MAX_CHANGE_WAIT: Duration = Duration::from_secs(1);
/// The most notifications for one serial number. They take about eight minutes.
const MAX_ATTEMPTS: u32 = 14;

/// The state of the notifications for one zone and one secondary.
#[derive(Debug)]
pub(super) struct DnsNotifySchedule {
    serial: u32,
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
    /// Send a notification with this serial number now.
    Send(u32),
    /// Wait until this time or until an answer arrives.
    Wait(Duration),
}

impl DnsNotifySchedule {
    /// Starts with a secondary that has not been notified.
    pub(super) fn new(serial: u32) -> Self {
        Self { serial, confirmed: None, notified: None, tries: 0 }
    }

    /// Notes the current serial number of the zone.
    pub(super) fn changed(&mut self, serial: u32) {
        self.serial = serial;
    }

    /// The next step at `now`.
    pub(super) fn step(&self, now: Duration) -> DnsNotifyAction {
        if self.confirmed == Some(self.serial) {
            return DnsNotifyAction::Idle;
        }
        let Some((notified_serial, at)) = self.notified else {
            return DnsNotifyAction::Send(self.serial);
        };
        let wait = match self.tries {
            0 => MIN_INTERVAL,
            tries => {
                let wait = FIRST_WAIT.saturating_mul(1 << (tries - 1).min(16)).min(MAX_WAIT);
                if notified_serial != self.serial {
                    wait.min(MAX_CHANGE_WAIT)
                } else if tries >= MAX_ATTEMPTS {
                    return DnsNotifyAction::Idle;
                } else {
                    wait
                }
            }
        };
        if now >= at + wait {
            DnsNotifyAction::Send(self.serial)
        } else {
            DnsNotifyAction::Wait(at + wait)
        }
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
    fn run(schedule: &mut DnsNotifySchedule, mut now: Duration, end: Duration) -> Vec<u64> {
        let mut times = Vec::new();
        while now < end {
            match schedule.step(now) {
                DnsNotifyAction::Idle => break,
                DnsNotifyAction::Send(serial) => {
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
        let mut schedule = DnsNotifySchedule::new(7);
        assert_eq!(schedule.step(ms(0)), DnsNotifyAction::Send(7));
        schedule.note_sent(7, ms(0));
        assert_eq!(schedule.step(ms(10)), DnsNotifyAction::Wait(ms(500)));
        schedule.answered();
        assert_eq!(schedule.step(ms(20)), DnsNotifyAction::Idle);
        schedule.changed(8);
        assert_eq!(
            schedule.step(ms(9000)),
            DnsNotifyAction::Send(8),
            "a change after a long pause is sent at once"
        );
    }

    #[test]
    fn combines_changes_in_quick_succession() {
        let mut schedule = DnsNotifySchedule::new(0);
        let mut notified = Vec::new();
        for now in 0..2000 {
            schedule.changed(u32::try_from(now).expect("the number fits"));
            if let DnsNotifyAction::Send(serial) = schedule.step(ms(now)) {
                schedule.note_sent(serial, ms(now));
                schedule.answered();
                notified.push(serial);
            }
        }
        assert_eq!(notified, [0, 250, 500, 750, 1000, 1250, 1500, 1750]);
        assert_eq!(
            schedule.step(ms(2000)),
            DnsNotifyAction::Send(1999),
            "the last change is sent as well"
        );
    }

    #[test]
    fn a_late_answer_counts_for_the_last_notification() {
        let mut schedule = DnsNotifySchedule::new(1);
        schedule.note_sent(1, ms(0));
        schedule.changed(2);
        schedule.answered();
        assert_eq!(
            schedule.step(ms(100)),
            DnsNotifyAction::Wait(ms(250)),
            "the later change is still to be sent"
        );
    }

    #[test]
    fn repeats_unanswered_notifications_with_increasing_delays() {
        let mut schedule = DnsNotifySchedule::new(7);
        let times = run(&mut schedule, ms(0), ms(10_000_000));
        assert_eq!(times[..8], [0, 500, 1500, 3500, 7500, 15_500, 31_500, 63_500]);
        assert_eq!(times.len(), 14);
        assert!(times[13] > 420_000 && times[13] < 540_000, "{times:?}");
        assert_eq!(schedule.step(ms(10_000_000)), DnsNotifyAction::Idle);
        schedule.changed(8);
        assert_eq!(schedule.step(ms(10_000_000)), DnsNotifyAction::Send(8));
    }

    #[test]
    fn notifies_an_unresponsive_secondary_of_changes_once_a_second() {
        let mut schedule = DnsNotifySchedule::new(0);
        run(&mut schedule, ms(0), ms(31_500));
        let mut notified = Vec::new();
        for now in 31_600..35_000 {
            schedule.changed(u32::try_from(now).expect("the number fits"));
            if let DnsNotifyAction::Send(serial) = schedule.step(ms(now)) {
                schedule.note_sent(serial, ms(now));
                notified.push(now);
            }
        }
        assert_eq!(notified.len(), 4, "{notified:?}");
    }
}
