//! Tasks that the process cannot do without.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Ends the process if the work panics, so that the service manager starts it again. It would
/// otherwise look healthy, and no longer do this work.
#[expect(clippy::exit, clippy::disallowed_methods, reason = "nothing waits for such a task")]
pub fn essential<T>(work: impl Future<Output = T>) -> impl Future<Output = T> {
    let mut work = Box::pin(work);
    poll_fn(move |context| {
        // The panic hook has logged the cause.
        catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(context)))
            .unwrap_or_else(|_| std::process::exit(1))
    })
}

#[cfg(test)]
mod tests {
    use super::essential;
    use std::process::Command;

    /// An argument that shows the test that it runs in its own process. It skips no test.
    const CHILD: &str = "--skip=in-a-process-of-its-own";

    #[dynflare_testkit::test]
    async fn a_panic_ends_the_process() {
        if std::env::args().any(|argument| argument == CHILD) {
            tokio::spawn(essential(async { panic!("the worker dies") })).await.ok();
            return;
        }

        let program = std::env::current_exe().expect("the path of the tests");
        let child = Command::new(program)
            .args(["--exact", "system::worker::tests::a_panic_ends_the_process", CHILD])
            .output();
        assert_eq!(child.expect("the tests start").status.code(), Some(1));
    }
}
