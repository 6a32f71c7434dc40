//! A thread whose owner waits for its end.

use std::io;
use std::thread::{self, JoinHandle};

/// Dropping it waits until the thread has ended, so the thread must be stopped before.
#[derive(Debug)]
pub struct JoinedThread(Option<JoinHandle<()>>);

impl JoinedThread {
    /// Starts a thread with this name.
    pub fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<Self> {
        thread::Builder::new().name(name.to_owned()).spawn(work).map(|thread| Self(Some(thread)))
    }
}

impl Drop for JoinedThread {
    fn drop(&mut self) {
        if let Some(thread) =
            self.0.take().filter(|thread| thread.thread().id() != thread::current().id())
        {
            // After a panic, nothing is left to wait for.
            let _ended = thread.join();
        }
    }
}
