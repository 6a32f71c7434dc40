//! Finds the times in which the daemon did not run.
//!
//! An idle daemon saves nothing, so three days without power would look like three good days. The
//! daemon therefore sets the modification time of one file every hour. If that time is more than
//! two hours old, the machine was off or asleep, or the daemon was stopped.

use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{EARLIEST_TIME, GAP_TIME};
use dynflare_net::files::atomic_file::open_lock;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// The name of the file in the state directory.
const FILE_NAME: &str = "alive";

/// The time between two signs.
pub(crate) const INTERVAL: Duration = Duration::from_hours(1);

/// The daemon also saves its state between two signs. A run that is later than this after the last
/// sign was another process.
const OWN_RUN_TIME: Duration = INTERVAL.saturating_add(Duration::from_mins(5));

#[derive(Debug)]
pub(crate) struct SignOfLife {
    path: PathBuf,
    /// When this process has last tried to give one.
    last_attempt: Option<Timestamp>,
    /// The latest sign that this process has seen. After a start, the clock can be months behind
    /// until the network is up, and its correction is no gap.
    latest: Timestamp,
    /// The gap that this process has found last.
    gap: Option<Range<Timestamp>>,
}

impl SignOfLife {
    pub(crate) fn new(state_dir: &Path) -> Self {
        Self {
            path: state_dir.join(FILE_NAME),
            last_attempt: None,
            latest: Timestamp::EPOCH,
            gap: None,
        }
    }

    pub(crate) fn is_due(&self, now: Timestamp) -> bool {
        let is_old = |at: Timestamp| at.distance(now) >= INTERVAL;
        now >= EARLIEST_TIME && self.last_attempt.is_none_or(is_old)
    }

    /// Gives a sign. Returns the start of the gap that has just ended, if there was one. `last_run`
    /// is the time of the last update check that the state directory knows.
    ///
    /// If the clock has been set back into the last gap, that gap ends now instead.
    pub(crate) fn give(
        &mut self,
        last_run: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if now < EARLIEST_TIME {
            return None;
        }

        if let Some(gap) = self.gap.take_if(|gap| gap.contains(&now)) {
            self.latest = now;
            self.last_attempt = Some(now);
            self.write(now).ok()?;
            return Some(gap.start);
        }

        let in_file = self.read().filter(|at| *at >= EARLIEST_TIME);
        let previous = in_file.map(|at| at.max(self.latest));
        self.latest = previous.unwrap_or(self.latest).max(now);
        self.last_attempt = Some(now);
        self.write(now).ok()?;

        let previous = previous?;
        let last_run = last_run.filter(|at| *at <= now).unwrap_or(previous);
        let has_cron_job = last_run.since(previous) > OWN_RUN_TIME;
        let start = previous.max(last_run);
        if has_cron_job || now.since(start) <= GAP_TIME {
            return None;
        }

        self.gap = Some(start..now);
        Some(start)
    }

    fn read(&self) -> Option<Timestamp> {
        let modified = self.path.metadata().and_then(|metadata| metadata.modified()).ok()?;
        Some(Timestamp::from_secs(modified.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs()))
    }

    fn write(&self, now: Timestamp) -> io::Result<()> {
        open_lock(&self.path)?
            .set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(now.as_secs()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3600;
    const START: Timestamp = Timestamp::from_secs(1_800_000_000);
    const LATER: Timestamp = START.plus(Duration::from_hours(3 * 24));

    /// A state directory whose daemon has given its last sign at `START`.
    fn after_power_cut() -> (tempfile::TempDir, SignOfLife) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        assert_eq!(SignOfLife::new(folder.path()).give(None, START), None, "the file was missing");

        let next_process = SignOfLife::new(folder.path());
        (folder, next_process)
    }

    #[test]
    fn only_more_than_two_hours_without_a_sign_or_a_cron_job_are_a_gap() {
        for (last_run, now, expected) in [
            (None, START.plus(Duration::from_hours(2)), None),
            (None, START.plus(Duration::from_hours(2)).plus(Duration::from_secs(1)), Some(START)),
            (Some(START.minus(Duration::from_hours(1))), LATER, Some(START)),
            (
                Some(START.plus(Duration::from_mins(10))),
                LATER,
                Some(START.plus(Duration::from_mins(10))),
            ),
            (Some(START.plus(Duration::from_hours(24))), LATER, None),
        ] {
            let (_folder, mut sign) = after_power_cut();
            assert_eq!(sign.give(last_run, now), expected, "{last_run:?}, {now:?}");
            assert!(
                !sign.is_due(now.plus(Duration::from_secs(HOUR - 1)))
                    && sign.is_due(now.plus(Duration::from_hours(1)))
            );
        }
    }

    #[test]
    fn a_clock_that_is_wrong_after_the_start_does_not_move_the_gap() {
        for wrong_time in [Timestamp::from_secs(30), EARLIEST_TIME.plus(Duration::from_hours(1))] {
            let (_folder, mut sign) = after_power_cut();
            assert_eq!(sign.give(None, wrong_time), None);

            assert!(sign.is_due(LATER));
            assert_eq!(sign.give(None, LATER), Some(START), "{wrong_time:?}");
        }
    }

    #[test]
    fn a_clock_that_was_ahead_corrects_its_gap_and_hides_no_later_one() {
        let (_folder, mut sign) = after_power_cut();
        assert_eq!(sign.give(None, LATER), Some(START));

        let corrected = START.plus(Duration::from_mins(1));
        assert_eq!(sign.give(None, corrected), Some(START));
        assert_eq!(sign.give(None, corrected.plus(Duration::from_hours(5))), Some(corrected));
    }

    #[test]
    fn a_file_that_cannot_be_written_shows_no_gap() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join(FILE_NAME);
        std::fs::create_dir(&path).expect("an own folder");

        let created = SignOfLife::new(folder.path()).read().expect("a time").max(START);
        assert_eq!(
            SignOfLife::new(folder.path()).give(None, created.plus(Duration::from_hours(3 * 24))),
            None
        );
    }
}
