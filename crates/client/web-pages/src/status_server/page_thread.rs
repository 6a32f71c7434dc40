//! A thread for the work of pages that must not block the daemon.
//!
//! It replaces `spawn_blocking`, which spreads the work over several threads. glibc gives each of
//! them an arena of its own (mallopt(3)), which keeps the memory of its largest page.

use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::sync::{OnceCell, mpsc, oneshot};

type Job = Box<dyn FnOnce() + Send>;

/// One thread. It starts with its first job, and ends with this value.
#[derive(Debug, Default)]
pub struct PageThread(OnceCell<mpsc::Sender<Job>>);

impl PageThread {
    /// Runs a job after the earlier ones. `None` if it has panicked, or the thread cannot start.
    pub async fn run<T: Send + 'static>(
        &self,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let jobs = self.0.get_or_try_init(async || start()).await.ok()?;
        let (sender, result) = oneshot::channel();

        // The browser may have disconnected in the meantime.
        jobs.send(Box::new(move || drop(sender.send(job())))).await.ok()?;
        result.await.ok()
    }
}

fn start() -> std::io::Result<mpsc::Sender<Job>> {
    let (sender, mut jobs) = mpsc::channel::<Job>(1);
    std::thread::Builder::new().name("page".to_owned()).spawn(move || {
        while let Some(job) = jobs.blocking_recv() {
            catch_unwind(AssertUnwindSafe(job)).ok();
        }
    })?;
    Ok(sender)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test]
    async fn all_jobs_share_one_thread_which_survives_a_panic() {
        let thread = PageThread::default();
        let id = || std::thread::current().id();

        let (first, failed, last) =
            tokio::join!(thread.run(id), thread.run(|| panic!("a test")), thread.run(id));
        assert!(first.is_some_and(|first| first != id()));
        assert_eq!((failed, last), (None::<()>, first));
    }
}
