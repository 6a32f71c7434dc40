//! The configured times of the scheduler, and its constants.

use crate::Timestamp;
use crate::desired::record_policy::CleanupPolicy;
use crate::pacing::Backoff;
use alloc::boxed::Box;
use core::fmt;
use core::time::Duration;

/// When regular rounds start.
#[derive(Debug)]
pub enum RegularSchedule {
    /// A little less than this long after the last one.
    Every(Duration),
    /// At the times of a schedule, or up to [`LATE`] later.
    Times(Box<dyn CalendarSchedule>),
    /// Never. Only events and retries start rounds.
    EventsOnly,
}

/// Computes the times of a schedule such as a cron expression.
pub trait CalendarSchedule: fmt::Debug + Send {
    /// The first time after `after`. `None` if there is none.
    fn next(&self, after: Timestamp) -> Option<Timestamp>;
}

/// The configured times.
#[derive(Debug)]
pub struct SchedulerTiming {
    /// When rounds are due.
    pub regular: RegularSchedule,
    /// How long a record that was up to date is not read again, as long as the address stays the
    /// same.
    pub audit: Duration,
    /// How often a single source is asked between rounds. `None` disables this.
    pub sentinel: Option<Duration>,
    /// After how many successive failures the user is notified, at least 1.
    pub failing_after: u32,
    /// What happens to the records when the daemon stops.
    pub on_stop: CleanupPolicy,
}

/// The largest delay after a scheduled time. Otherwise all machines would send their requests at
/// the full hour.
pub const LATE: Duration = Duration::from_secs(30);

/// How long to wait after the last interface change, and after the first one. Interfaces change in
/// several steps when they come up.
pub(super) const INTERFACE_QUIET: Duration = Duration::from_millis(100);
/// See [`INTERFACE_QUIET`].
pub(super) const INTERFACE_LIMIT: Duration = Duration::from_secs(1);

/// How long the configuration file must be unchanged before it is loaded. Editors write files in
/// several steps.
pub(super) const FILE_QUIET: Duration = Duration::from_millis(300);

/// How many rounds can be started by changes in quick succession, and the interval afterwards.
pub(super) const ROUND_BURST: u32 = 6;
/// See [`ROUND_BURST`].
pub(super) const ROUND_INTERVAL: Duration = Duration::from_secs(10);

/// The delay after a detection without a result. It is short, because the usual reason is a
/// connection that is just coming up.
pub(super) const UNDECIDED_BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(1), cap: Duration::from_secs(60) };

/// The delay after a safety check has refused a change for good.
pub(super) const PERMANENT_BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(300), cap: Duration::from_secs(3_600) };

/// The shortest interval between two attempts for a record if the second one is made because its
/// provider works again.
pub(super) const RECOVERY_INTERVAL: Duration = Duration::from_secs(10);

/// When a replica that does not write checks a record again that needs an update.
pub(super) const WRITER_BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(30), cap: Duration::from_secs(300) };

/// How long an address is ignored that a single source reported and the quorum did not accept.
pub(super) const IGNORED_BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(5), cap: Duration::from_secs(3_600) };

/// How long an incident must have lasted before the user is notified. A connection that fails for
/// seconds is not worth a notification.
pub(super) const INCIDENT_DELAY: Duration = Duration::from_secs(60);

/// The same after a check that has sent nothing because of a wait. The first waits are shorter, so
/// the provider gets another request before the alarm.
pub(super) const WAIT_DELAY: Duration = Duration::from_secs(300);

/// How long a temporary safety refusal must have lasted before the user is notified. It ends within
/// an hour, unless the address keeps changing.
pub(super) const REFUSAL_DELAY: Duration = Duration::from_secs(3_600);

/// A round that takes longer is cancelled.
pub(super) const ROUND_LIMIT: Duration = Duration::from_mins(15);

/// How long writes may continue after the process was asked to stop.
pub(super) const LAST_WRITES: Duration = Duration::from_millis(1_500);
/// How long deletions may take after that. If there are no writes to wait for, they have the time
/// of both. The daemon needs the rest of the 5 s for an orderly shutdown.
pub(super) const LAST_DELETIONS: Duration = Duration::from_millis(1_500);

/// The daemon counts as healthy for this many intervals after the last successful round.
pub(super) const HEALTHY_INTERVALS: u32 = 3;
/// The daemon counts as healthy for at least this long.
pub(super) const HEALTHY_AT_LEAST: Duration = Duration::from_secs(60);
