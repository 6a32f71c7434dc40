//! Tests the timeout for a program, however long this machine needs to start it.

use dynflare_testkit::harness::{ClockHold, wait_until_blocking};
use std::path::PathBuf;
use std::time::Duration;

/// Runs `work` on the test's paused clock. The `timeout` only passes when the program that `work`
/// starts has written a line to `ready_file`.
pub(crate) async fn time_out_when_ready<T>(
    timeout: Duration,
    ready_file: PathBuf,
    work: impl Future<Output = T>,
) -> T {
    let _hold = ClockHold::start();

    let is_ready = move || std::fs::read(&ready_file).is_ok_and(|text| text.ends_with(b"\n"));
    let expire = async {
        let wait = || wait_until_blocking("the program has written its file", is_ready);
        tokio::task::spawn_blocking(wait).await.expect("the program starts");
        tokio::time::advance(timeout).await;
    };
    tokio::join!(work, expire).0
}
