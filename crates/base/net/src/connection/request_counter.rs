//! Counts requests for the status and metrics.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A request counter. Clones share the count.
#[derive(Clone, Debug, Default)]
pub struct RequestCounter(Arc<AtomicU64>);

impl RequestCounter {
    /// Counts a request, whether it succeeds or not.
    pub fn increment(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    /// The number of requests so far.
    pub fn sent(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}
