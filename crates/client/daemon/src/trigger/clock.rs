//! Detects that the machine was suspended or that its clock was set, by comparing clocks: the
//! system time, one that stops during suspend, and one that does not.
//!
//! On Linux, a kernel timer reports when the system time jumps, which also happens after suspend,
//! so no polling is needed. On other systems, the clocks are compared every few seconds, and the
//! third clock is missing. A system time that is far ahead then means that the machine was
//! suspended.

use crate::trigger::Trigger;
use crate::trigger::watcher::{WatcherOutcome, WatcherReporter};

/// The clocks at one moment, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub struct ClockReadings {
    /// The system time since 1970-01-01 UTC.
    pub wall: i64,
    /// The time since an arbitrary moment, without suspend.
    pub without_suspend: i64,
    /// The time since an arbitrary moment, including suspend. `None` if the system has no such
    /// clock.
    pub with_suspend: Option<i64>,
}

/// The minimum relevant difference between clocks, in milliseconds. Regular clock corrections and
/// the delay between reading two clocks are smaller.
const MIN_CHANGE: i64 = 1_000;

/// The difference that is considered a suspend if there is no exact clock, in milliseconds.
const MIN_SUSPEND: i64 = 10_000;

impl ClockReadings {
    /// What happened between this moment and a later one.
    pub fn triggers_until(self, later: Self) -> Vec<Trigger> {
        let wall = later.wall.saturating_sub(self.wall);
        let awake = later.without_suspend.saturating_sub(self.without_suspend);
        let Some((start, end)) = self.with_suspend.zip(later.with_suspend) else {
            return match wall.saturating_sub(awake) {
                ahead if ahead >= MIN_SUSPEND => vec![Trigger::Resumed],
                moved if moved.saturating_abs() >= MIN_CHANGE => vec![Trigger::ClockSet],
                _ => Vec::new(),
            };
        };
        let all = end.saturating_sub(start);
        let slept = (all.saturating_sub(awake) >= MIN_CHANGE).then_some(Trigger::Resumed);
        let set =
            (wall.saturating_sub(all).saturating_abs() >= MIN_CHANGE).then_some(Trigger::ClockSet);
        slept.into_iter().chain(set).collect()
    }

    /// Reads the clocks.
    #[cfg(target_os = "linux")]
    pub fn now() -> Self {
        use rustix::time::{ClockId, clock_gettime};
        let read = |clock| {
            let time = clock_gettime(clock);
            time.tv_sec.saturating_mul(1_000).saturating_add(time.tv_nsec / 1_000_000)
        };
        Self {
            wall: read(ClockId::Realtime),
            without_suspend: read(ClockId::Monotonic),
            with_suspend: Some(read(ClockId::Boottime)),
        }
    }

    /// Reads the clocks.
    #[cfg(not(target_os = "linux"))]
    pub fn now() -> Self {
        use std::sync::OnceLock;
        use std::time::{Instant, SystemTime, UNIX_EPOCH};
        static BEGAN: OnceLock<Instant> = OnceLock::new();
        let millis =
            |since: std::time::Duration| i64::try_from(since.as_millis()).unwrap_or(i64::MAX);
        let wall = match SystemTime::now().duration_since(UNIX_EPOCH) {
            Ok(since) => millis(since),
            Err(error) => -millis(error.duration()),
        };
        let without_suspend = millis(BEGAN.get_or_init(Instant::now).elapsed());
        Self { wall, without_suspend, with_suspend: None }
    }
}

#[cfg(target_os = "linux")]
pub(super) use linux::watch;

/// The polling interval in milliseconds on systems that do not report clock changes.
#[cfg(any(not(target_os = "linux"), test))]
const INTERVAL: u64 = 10_000;

/// What happened during a polling interval. On Windows, the monotonic clock continues during
/// suspend, so an interval that took much too long is considered a suspend.
#[cfg(any(not(target_os = "linux"), test))]
fn triggers_after_wait(previous: ClockReadings, now: ClockReadings) -> Vec<Trigger> {
    let limit = MIN_SUSPEND.saturating_add_unsigned(INTERVAL);
    let was_suspended = now.without_suspend.saturating_sub(previous.without_suspend) >= limit;
    let mut triggers = previous.triggers_until(now);
    if was_suspended && !triggers.contains(&Trigger::Resumed) {
        triggers.insert(0, Trigger::Resumed);
    }
    triggers
}

/// Watches the clocks forever.
#[cfg(not(target_os = "linux"))]
pub(super) async fn watch(reporter: WatcherReporter) -> WatcherOutcome {
    let mut previous = ClockReadings::now();
    reporter.report_watching();
    loop {
        tokio::time::sleep(std::time::Duration::from_millis(INTERVAL)).await;
        let now = ClockReadings::now();
        for trigger in triggers_after_wait(previous, now) {
            reporter.fire(trigger).await;
        }
        previous = now;
    }
}

#[cfg(target_os = "linux")]
mod linux {
    use super::{ClockReadings, WatcherOutcome, WatcherReporter};
    use dynflare_net::system::descriptor::Descriptor;
    use rustix::io::Errno;
    use rustix::time::{
        Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
        timerfd_settime,
    };
    use std::io;
    use std::os::fd::OwnedFd;

    /// Uses a timer that never expires, and that the kernel cancels when the system time jumps
    /// (`timerfd_create(2)`, `TFD_TIMER_CANCEL_ON_SET`).
    pub(in super::super) async fn watch(reporter: WatcherReporter) -> WatcherOutcome {
        let timer = timerfd_create(
            TimerfdClockId::Realtime,
            TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK,
        );
        let timer = timer.map_err(io::Error::from)?;
        let mut previous = ClockReadings::now();
        arm(&timer)?;
        let timer = Descriptor::new(timer)?;
        reporter.report_watching();
        loop {
            timer.read(cancelled).await?;
            let now = ClockReadings::now();
            for trigger in previous.triggers_until(now) {
                reporter.fire(trigger).await;
            }
            previous = now;
        }
    }

    fn arm(timer: &OwnedFd) -> io::Result<()> {
        let never = Timespec { tv_sec: i64::MAX, tv_nsec: 0 };
        let due = Itimerspec { it_interval: Timespec { tv_sec: 0, tv_nsec: 0 }, it_value: never };
        let flags = TimerfdTimerFlags::ABSTIME | TimerfdTimerFlags::CANCEL_ON_SET;
        match timerfd_settime(timer, flags, &due) {
            // The clock jumped after the timer was created. The timer is active anyway.
            Ok(_) | Err(Errno::CANCELED) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    fn cancelled(timer: &OwnedFd) -> io::Result<()> {
        match rustix::io::read(timer, &mut [0_u8; 8]) {
            Ok(_) | Err(Errno::CANCELED) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000;

    /// The triggers after this much system time, active time and total time.
    fn after(wall: i64, awake: i64, all: Option<i64>) -> Vec<Trigger> {
        let previous = ClockReadings {
            wall: 1_800_000_000_000,
            without_suspend: 70_000,
            with_suspend: all.map(|_| 90_000),
        };
        previous.triggers_until(ClockReadings {
            wall: previous.wall + wall,
            without_suspend: previous.without_suspend + awake,
            with_suspend: previous.with_suspend.zip(all).map(|(previous, since)| previous + since),
        })
    }

    #[test]
    fn a_suspend_is_not_a_set_clock() {
        assert_eq!(after(8 * HOUR + 2_300, 2_000, Some(8 * HOUR + 2_000)), [Trigger::Resumed]);
        assert_eq!(after(8 * HOUR, 2_000, None), [Trigger::Resumed]);
    }

    #[test]
    fn detects_a_clock_set_forwards_or_backwards() {
        for set in [-40 * 365 * 24 * HOUR, -HOUR, -1_500, 1_500, HOUR] {
            assert_eq!(after(5_000 + set, 5_000, Some(5_000)), [Trigger::ClockSet], "{set}");
        }
        assert_eq!(after(-HOUR, 5_000, None), [Trigger::ClockSet]);
        assert_eq!(after(8_000, 5_000, None), [Trigger::ClockSet]);
    }

    #[test]
    fn detects_suspend_and_set_clock_together() {
        assert_eq!(after(12 * HOUR, 0, Some(8 * HOUR)), [Trigger::Resumed, Trigger::ClockSet]);
    }

    #[test]
    fn ignores_small_corrections_and_long_intervals() {
        assert_eq!(
            after(5 * 365 * 24 * HOUR + 900, 5 * 365 * 24 * HOUR, Some(5 * 365 * 24 * HOUR)),
            []
        );
        assert_eq!(after(-900, 0, Some(0)), []);
        assert_eq!(after(60_900, 60_000, None), []);
    }

    #[test]
    fn a_much_too_long_interval_is_a_suspend() {
        let previous =
            ClockReadings { wall: 1_800_000_000_000, without_suspend: 70_000, with_suspend: None };
        let after = |wall, awake| {
            triggers_after_wait(
                previous,
                ClockReadings {
                    wall: previous.wall + wall,
                    without_suspend: 70_000 + awake,
                    with_suspend: None,
                },
            )
        };
        assert_eq!(after(8 * HOUR, 8 * HOUR), [Trigger::Resumed]);
        assert_eq!(after(7 * HOUR, 8 * HOUR), [Trigger::Resumed, Trigger::ClockSet]);
        assert_eq!(
            after(8 * HOUR, 10_000),
            [Trigger::Resumed],
            "reported once if the clock stops during suspend"
        );
        assert_eq!(after(14_000, 14_000), [], "a busy machine");
        assert_eq!(after(HOUR, 14_000 + HOUR), [Trigger::Resumed, Trigger::ClockSet]);
    }

    #[test]
    fn extreme_clock_values_cause_no_overflow() {
        let at = |clock| ClockReadings {
            wall: clock,
            without_suspend: clock,
            with_suspend: Some(clock),
        };
        assert_eq!(at(i64::MIN).triggers_until(at(i64::MAX)), []);
        assert_eq!(
            at(i64::MAX).triggers_until(ClockReadings { wall: i64::MIN, ..at(i64::MAX) }),
            [Trigger::ClockSet]
        );
    }
}
