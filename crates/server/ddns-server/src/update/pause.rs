//! Notices that the process was paused, for example with its container or virtual machine.
//!
//! Requests wait in the sockets during a pause, and nothing shows their age. Their clients may have
//! given up, and sent newer addresses since. So all requests that are read right after a pause must
//! be refused.

use parking_lot::Mutex;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// How often the process notes that it is running.
const INTERVAL: Duration = Duration::from_secs(1);

/// A longer time without such a note is a pause. Clients do not give up sooner.
const MAX_GAP: Duration = Duration::from_secs(3);

/// How long it may take to read the requests that have waited.
const READ_TIME: Duration = Duration::from_secs(2);

/// When the process was last running, and when its last pause ended. It uses the system time,
/// because the monotonic clock stops while the machine is suspended.
pub(super) struct PauseDetector(Mutex<(SystemTime, Option<SystemTime>)>);

impl PauseDetector {
    /// Starts to watch, until the detector is dropped. Needs a tokio runtime.
    pub(super) fn start() -> Arc<Self> {
        let detector = Arc::new(Self(Mutex::new((SystemTime::now(), None))));
        let weak = Arc::downgrade(&detector);
        tokio::spawn(async move {
            while weak
                .upgrade()
                .map(|detector| detector.has_just_resumed(SystemTime::now()))
                .is_some()
            {
                tokio::time::sleep(INTERVAL).await;
            }
        });
        detector
    }

    /// Notes that the process is running. Returns whether a request that is read now may have
    /// waited during a pause.
    pub(super) fn has_just_resumed(&self, now: SystemTime) -> bool {
        let (running, resumed) = &mut *self.0.lock();
        if now.duration_since(std::mem::replace(running, now)).is_ok_and(|gap| gap > MAX_GAP) {
            *resumed = Some(now);
        }
        resumed
            .is_some_and(|resumed| now.duration_since(resumed).is_ok_and(|time| time < READ_TIME))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_old_for_two_seconds_after_a_gap_but_not_after_the_clock_was_set_back() {
        let at = |seconds| SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
        let detector = PauseDetector(Mutex::new((at(100), None)));
        let times = [101, 104, 108, 109, 110, 111, 50, 51];
        let old = times.into_iter().filter(|seconds| detector.has_just_resumed(at(*seconds)));
        assert_eq!(old.collect::<Vec<_>>(), [108, 109]);
    }
}
