//! The task of one target: sends the queued jobs, repeats failed ones, and counts the results.

use super::channel::{NotificationChannel, NotificationJob};
use super::queue::NotificationQueue;
use super::retry::{self, DeliveryRetry};
use dynflare_core::fault::Fault;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// The report about a job.
#[derive(Clone, Debug)]
pub struct TargetDeliveryReport {
    /// The target.
    pub target: Arc<str>,
    /// The result.
    pub outcome: DeliveryOutcome,
}

/// The result of a job.
#[derive(Clone, Debug)]
pub enum DeliveryOutcome {
    /// It was delivered.
    Delivered {
        /// The name of the job.
        title: String,
    },
    /// It was not delivered, and will not be repeated.
    Failed {
        /// The name of the job.
        title: String,
        /// The cause of the last failure.
        fault: Fault,
        /// The number of attempts.
        attempts: u32,
    },
    /// The target was too slow, and the oldest jobs were dropped.
    Dropped {
        /// The number of dropped jobs.
        count: u64,
    },
}

/// The number of jobs by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeliveryCounts {
    /// Delivered.
    pub delivered: u64,
    /// Failed.
    pub failed: u64,
    /// Dropped from a full queue.
    pub dropped: u64,
}

/// Returns the current numbers.
pub(super) fn read_counts(counts: &Mutex<DeliveryCounts>) -> DeliveryCounts {
    *counts.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The task of a target.
pub(super) struct DeliveryTask {
    pub(super) name: Arc<str>,
    pub(super) channel: Arc<dyn NotificationChannel>,
    pub(super) queue: Arc<NotificationQueue>,
    pub(super) counts: Arc<Mutex<DeliveryCounts>>,
    pub(super) outcomes: mpsc::Sender<TargetDeliveryReport>,
}

impl DeliveryTask {
    /// Runs until the queue is closed and empty.
    pub(super) async fn run(self) {
        tokio::select! {
            () = self.deliver_all() => {}
            () = self.channel.keep_alive() => {}
        }
    }

    async fn deliver_all(&self) {
        while let Some(queued) = self.queue.next().await {
            if queued.dropped > 0 {
                self.report(DeliveryOutcome::Dropped { count: queued.dropped });
            }
            if let Some(outcome) = self.deliver(&queued.job).await {
                self.report(outcome);
            }
        }
    }

    /// Sends one job. Returns `None` if a newer job has replaced it between two attempts.
    async fn deliver(&self, job: &NotificationJob) -> Option<DeliveryOutcome> {
        let title = || job.title().to_owned();
        let mut attempts = 0;
        loop {
            attempts += 1;
            let Err(fault) = self.channel.send(job).await else {
                return Some(DeliveryOutcome::Delivered { title: title() });
            };
            let resend_effect = self.channel.resend_effect(job);
            // Without a source of randomness, all targets use the same delays.
            match retry::decide_retry(attempts, &fault, resend_effect, getrandom::u64().unwrap_or_default()) {
                DeliveryRetry::Wait(wait) if self.wait(wait, job).await => {}
                DeliveryRetry::Wait(_) if self.queue.has_superseding(job) => return None,
                DeliveryRetry::Wait(_) | DeliveryRetry::GiveUp => {
                    return Some(DeliveryOutcome::Failed { title: title(), fault, attempts });
                }
            }
        }
    }

    /// Waits for the next attempt. Returns false if there will be none, because the queue closes earlier or a
    /// newer job has replaced this one.
    async fn wait(&self, wait: Duration, job: &NotificationJob) -> bool {
        let end = Instant::now() + wait;
        loop {
            if self.queue.is_closed_before(end) || self.queue.has_superseding(job) {
                return false;
            }
            tokio::select! {
                () = sleep_until(end) => return true,
                () = self.queue.changed() => {}
            }
        }
    }

    fn report(&self, outcome: DeliveryOutcome) {
        let mut counts = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        match &outcome {
            DeliveryOutcome::Delivered { .. } => counts.delivered += 1,
            DeliveryOutcome::Failed { .. } => counts.failed += 1,
            DeliveryOutcome::Dropped { count } => counts.dropped += count,
        }
        drop(counts);
        // The report may remain unread, but every result is counted.
        let _ = self.outcomes.try_send(TargetDeliveryReport { target: Arc::clone(&self.name), outcome });
    }
}

#[cfg(test)]
mod tests;
