//! The regular schedule of rounds: an interval, a cron expression, or none.
//!
//! This module contains the configured schedule, and [`cron`] parses cron expressions. The scheduler in
//! `dynflare-core` decides when a round starts.

mod cron;

pub use cron::{CronSchedule, ScheduleTimeZone};

use dynflare_core::scheduler::{CalendarSchedule, RegularSchedule};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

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
}

impl Default for Schedule {
    fn default() -> Self {
        Self::Every(Duration::from_secs(5 * 60))
    }
}

/// Why a cron expression or a time zone is invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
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
