//! Runs an async test, and fails it if it hangs.

use crate::harness::clock::wait_for_packets_if_paused;
use crate::harness::time_limit::{time_limit, with_limit};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, Location, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::time::Duration;
use tokio::runtime::Builder;
use tokio::sync::oneshot;

#[derive(Clone, Copy)]
struct Statement {
    location: &'static Location<'static>,
    code: &'static str,
}

thread_local! {
    /// Where the test of this thread is waiting.
    static STATEMENT: Cell<Option<Statement>> = const { Cell::new(None) };
}

/// Saves the statement that the test runs next. The attribute [`crate::test`] inserts these calls.
#[track_caller]
pub fn note_statement(code: &'static str) {
    STATEMENT.set(Some(Statement { location: Location::caller(), code }));
}

/// Runs a test on a runtime from this builder. Most tests use the attribute [`crate::test`] instead.
pub fn run_test(builder: &mut Builder, test: Pin<&mut dyn Future<Output = ()>>) {
    run_within(time_limit(), builder, test);
}

fn run_within(limit: Duration, builder: &mut Builder, test: Pin<&mut dyn Future<Output = ()>>) {
    builder.enable_all().on_thread_park(wait_for_packets_if_paused);
    let runtime = builder.build().expect("a runtime");

    let (in_time, expired) = oneshot::channel::<()>();
    let limited_test = async {
        tokio::select! {
            biased;
            () = test => {}
            _ = expired => panic!("{}", describe_hang(limit)),
        }
    };
    let run = || with_limit(limit, || drop(in_time), || runtime.block_on(limited_test));

    if let Err(failure) = catch_unwind(AssertUnwindSafe(run)) {
        // Dropping the runtime would wait for its blocking tasks, which may never end now.
        runtime.shutdown_background();
        resume_unwind(failure);
    }
}

fn describe_hang(limit: Duration) -> String {
    let problem = format!("the test has not ended within {limit:?}");
    match STATEMENT.get() {
        Some(Statement { location, code }) => format!("{problem}; it waits at {location}: {code}"),
        None => problem,
    }
}

#[cfg(test)]
mod tests {
    use super::{Builder, Duration, describe_hang, run_within};
    use std::pin::pin;

    #[test]
    #[should_panic(expected = "the test has not ended within 10ms")]
    fn a_test_that_hangs_fails_despite_a_paused_clock_and_a_blocked_task() {
        let (_sender, silent) = std::sync::mpsc::channel::<()>();
        let test = async {
            let _never = tokio::task::spawn_blocking(move || silent.recv()).await;
        };

        let mut builder = Builder::new_current_thread();
        run_within(Duration::from_millis(10), builder.start_paused(true), pin!(test));
    }

    #[dynflare_testkit::test]
    async fn the_report_names_the_statement_that_waits() {
        for answer in [std::future::ready(())] {
            answer.await;
        }

        let report = describe_hang(Duration::ZERO);
        let expected = format!("it waits at {}:{}:13: answer.await;", file!(), line!() - 4);
        assert!(report.ends_with(&expected), "{report}");
    }
}
