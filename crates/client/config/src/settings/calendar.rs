//! The regular schedule of rounds: an interval, a cron expression, or none.
//!
//! This module contains the configured schedule, and [`cron`] parses cron expressions. The
//! scheduler in `dynflare-core` decides when a round starts.

mod cron;

pub use cron::{CronSchedule, ScheduleTimeZone, is_cron_expression};

use dynflare_core::Timestamp;
use dynflare_core::scheduler::{CalendarSchedule, LATE, RegularSchedule};
use itertools::Itertools as _;
use std::iter::successors;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// The duration of a round with slow sources and a provider that allows one request a second.
const SLOW_ROUND: Duration = Duration::from_secs(120);

/// The gaps of a cron expression are compared for a year, or for this number of times: every minute
/// of a week.
const MAX_COMPARED_TIMES: usize = 7 * 24 * 60 + 1;
const YEAR: Duration = Duration::from_hours(366 * 24);

/// The configured schedule of regular rounds.
#[derive(Clone, Debug)]
pub enum Schedule {
    /// At this interval.
    Every(Duration),
    /// At the times of this cron expression.
    Times(Arc<CronSchedule>),
    /// No regular rounds: only events start a round.
    EventsOnly,
}

impl Schedule {
    /// Converts the schedule for the scheduler.
    pub fn to_regular_schedule(&self) -> RegularSchedule {
        match self {
            Self::Every(interval) => RegularSchedule::Every(*interval),
            Self::Times(times) => RegularSchedule::Times(Box::new(CronSchedule::clone(times))),
            Self::EventsOnly => RegularSchedule::EventsOnly,
        }
    }

    /// The longest time between the ends of two regular rounds after `now`. `None` if there are
    /// none.
    pub fn max_gap(&self, now: Timestamp) -> Option<Duration> {
        let gap = match self {
            Self::Every(interval) => *interval,
            Self::Times(schedule) => {
                let times = successors(schedule.next(now), |time| schedule.next(*time))
                    .take(MAX_COMPARED_TIMES);
                let pairs = times.tuple_windows().take_while(|(time, _)| *time < now.plus(YEAR));
                pairs.map(|(time, next)| next.since(time)).max()? + LATE
            }
            Self::EventsOnly => return None,
        };
        Some(gap + SLOW_ROUND)
    }
}

impl Default for Schedule {
    fn default() -> Self {
        Self::Every(Duration::from_mins(5))
    }
}

/// Why a cron expression or a time zone is invalid.
#[derive(Debug)]
pub struct ScheduleError {
    /// The error, in lower case and without a final period.
    pub message: String,
    /// The position in the text.
    pub at: Range<usize>,
    /// A suggestion for the user.
    pub hint: &'static str,
}

#[cfg(test)]
mod tests;
