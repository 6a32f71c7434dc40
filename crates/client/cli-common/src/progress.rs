//! A progress line on the terminal, which is erased when the work is done.

use crate::options::OutputFormat;
use crate::output::Output;
use crate::terminal;
use dynflare_net::debug_log;
use dynflare_report::human::DetailLevel;
use std::io::{self, Write};
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval_at};

/// Shorter work shows no progress line.
const DELAY: Duration = Duration::from_millis(400);

/// The time between two updates of the line.
const INTERVAL: Duration = Duration::from_millis(200);

/// Returns to the start of the line and erases it (ECMA-48 §8.3.41, EL).
const CLEAR_LINE: &str = "\r\u{1b}[K";

/// A progress line that is erased on drop.
struct ProgressLine {
    visible: bool,
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        if self.visible {
            write_to_stderr(CLEAR_LINE);
        }
    }
}

fn write_to_stderr(text: &str) {
    // Errors are ignored: there is no other place to report them.
    let _ignored = io::stderr().write_all(text.as_bytes());
}

/// Runs `future`. Meanwhile, it shows a progress line if standard error is a terminal and the
/// output format is text.
pub async fn show_while<T>(message: &str, output: &Output, future: impl Future<Output = T>) -> T {
    let width = terminal::progress_width()
        .filter(|_| output.format == OutputFormat::Text && output.detail > DetailLevel::Quiet);
    // The entries of `--debug` would continue the line.
    let Some(width) = width.filter(|_| !debug_log::is_on()) else { return future.await };
    let mut future = pin!(future);
    let start = Instant::now();
    let mut ticks = interval_at(start + DELAY, INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut line = ProgressLine { visible: false };
    loop {
        tokio::select! {
            biased;
            done = &mut future => return done,
            _ = ticks.tick() => {
                let text = format!("{message} … {} s", start.elapsed().as_secs());
                line.visible = true;
                write_to_stderr(&format!("{CLEAR_LINE}{text:.width$}"));
            }
        }
    }
}
