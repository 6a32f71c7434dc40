//! Waits for data from kernel file descriptors for which the runtime has no type: netlink, inotify
//! and timers.

use std::io;
use std::os::fd::OwnedFd;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// A non-blocking file descriptor.
#[derive(Debug)]
pub struct Descriptor(AsyncFd<OwnedFd>);

impl Descriptor {
    /// Wraps a descriptor that is already non-blocking. Needs a tokio runtime.
    #[expect(
        deprecated,
        reason = "its successor is unsafe to call, for types whose descriptor may change under it; \
                  an `OwnedFd` is one descriptor until it is dropped"
    )]
    pub fn new(descriptor: OwnedFd) -> io::Result<Self> {
        AsyncFd::new(descriptor).map(Self)
    }

    /// Waits until `read` succeeds. `read` must return `WouldBlock` if there is no data. The future
    /// may be dropped at any time.
    pub async fn read<T>(&self, read: impl FnMut(&OwnedFd) -> io::Result<T>) -> io::Result<T> {
        self.0.async_io(Interest::READABLE, read).await
    }
}
