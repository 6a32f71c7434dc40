//! The real time that a test may take. It also passes if the test has paused its clock.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// The limit for one test, which `.cargo/isolate.sh` chooses. Without that script, for example in a
/// debugger or a benchmark, there is none.
#[expect(clippy::disallowed_methods, reason = "this variable is a setting of the tests")]
pub(super) fn time_limit() -> Duration {
    std::env::var("TEST_TIME_LIMIT").map_or(Duration::MAX, |seconds| {
        Duration::from_secs(seconds.parse().expect("TEST_TIME_LIMIT is a number of seconds"))
    })
}

/// Runs `work`. If it takes longer than `limit`, another thread calls `interrupt` to end it.
pub(super) fn with_limit<T>(
    limit: Duration,
    interrupt: impl FnOnce() + Send + 'static,
    work: impl FnOnce() -> T,
) -> T {
    let (_working, ended) = mpsc::channel::<()>();
    std::thread::spawn(move || {
        if ended.recv_timeout(limit) == Err(RecvTimeoutError::Timeout) {
            interrupt();
        }
    });

    work()
}
