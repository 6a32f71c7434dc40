//! Waits for a condition, and fails the test if it is not met in time.

use std::fmt::Debug;
use std::io;
use std::panic::Location;
use std::time::{Duration, Instant};

/// Long enough for a busy machine, and much shorter than the interval of the daemon's checks.
pub(super) const PATIENCE: Duration = Duration::from_secs(120);

/// Waits until a condition is true. The description continues the words "waiting until".
pub async fn wait_until(description: &str, condition: impl AsyncFnMut() -> bool) {
    let is_met = poll(PATIENCE, condition, |is_met| *is_met).await;
    assert!(is_met, "timeout while waiting until {description}");
}

/// Waits until a condition is true. The description continues the words "waiting until".
#[track_caller]
pub fn wait_until_blocking(description: &str, condition: impl FnMut() -> bool) {
    let is_met = poll_blocking(PATIENCE, condition, |is_met| *is_met);
    assert!(is_met, "timeout while waiting until {description}");
}

/// Reads a value until it is the wanted one, and returns it. A failure shows the last value.
#[track_caller]
pub fn wait_for<T: Debug>(
    read: impl AsyncFnMut() -> T,
    is_wanted: impl Fn(&T) -> bool,
) -> impl Future<Output = T> {
    let caller = Location::caller();
    async move {
        let value = poll(PATIENCE, read, &is_wanted).await;
        assert!(is_wanted(&value), "timeout at {caller}; the last value was {value:?}");
        value
    }
}

/// Reads a value until it is the wanted one, and returns it. A failure shows the last value.
#[track_caller]
pub fn wait_for_blocking<T: Debug>(read: impl FnMut() -> T, is_wanted: impl Fn(&T) -> bool) -> T {
    let value = poll_blocking(PATIENCE, read, &is_wanted);
    assert!(is_wanted(&value), "timeout; the last value was {value:?}");
    value
}

/// Receives from a socket that has a read timeout. Linux interrupts such a call when the process or
/// the machine is suspended (signal(7)), so this continues to wait afterwards.
pub fn uninterrupted<T>(mut receive: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    loop {
        match receive() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}

/// Returns the first wanted value, or the last value when the time is over.
pub(super) async fn poll<T>(
    limit: Duration,
    mut read: impl AsyncFnMut() -> T,
    is_wanted: impl Fn(&T) -> bool,
) -> T {
    let end = Instant::now() + limit;
    loop {
        let start = Instant::now();
        let value = read().await;
        if is_wanted(&value) || start >= end {
            return value;
        }
        tokio::time::sleep(pause_after(start)).await;
    }
}

pub(super) fn poll_blocking<T>(
    limit: Duration,
    mut read: impl FnMut() -> T,
    is_wanted: impl Fn(&T) -> bool,
) -> T {
    let end = Instant::now() + limit;
    loop {
        let start = Instant::now();
        let value = read();
        if is_wanted(&value) || start >= end {
            return value;
        }
        std::thread::sleep(pause_after(start));
    }
}

/// An expensive attempt, such as starting a program, gets a longer pause, so that waiting leaves
/// the processor to the other tests.
fn pause_after(start: Instant) -> Duration {
    (4 * start.elapsed()).clamp(Duration::from_millis(10), Duration::from_millis(250))
}
