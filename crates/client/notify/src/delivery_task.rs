//! The task of one target: sends the queued jobs, repeats failed ones, and counts the results.

use crate::alarm_log::{AlarmLog, AlarmState};
use crate::channel::{NotificationChannel, NotificationJob, NotificationJobKind};
use crate::message::NotificationMessage;
use crate::queue::{NotificationQueue, QueuedJob};
use crate::retry::retry_delay;
use crate::{PATIENCE, STOP_TIMEOUT};
use dynflare_core::fault::Fault;
use dynflare_notification_services::kinds::ChannelKind;
use dynflare_report::network_state::is_unanswered;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// The report about a job.
#[derive(Debug)]
pub struct TargetDeliveryReport {
    /// The target.
    pub target: Arc<str>,
    /// Its kind.
    pub kind: &'static ChannelKind,
    /// The result.
    pub outcome: DeliveryOutcome,
}

/// The result of a job.
#[derive(Debug)]
pub enum DeliveryOutcome {
    /// A job of this kind was delivered.
    Delivered(NotificationJobKind),
    /// It was not delivered, and will not be repeated. Contains the cause of the last failure.
    Failed(Fault),
    /// The ping for the start of a round has failed. Nothing is lost, because the ping for its end
    /// follows.
    StartPingFailed(Fault),
    /// The target was too slow, and this number of the oldest jobs was dropped.
    Dropped(u64),
}

/// The number of jobs by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeliveryCounts {
    /// Delivered.
    pub delivered: u64,
    /// Failed, or dropped from a full queue.
    pub failed: u64,
}

/// The task of a target.
pub(super) struct DeliveryTask {
    pub(super) name: Arc<str>,
    pub(super) kind: &'static ChannelKind,
    pub(super) channel: Arc<dyn NotificationChannel>,
    pub(super) queue: Arc<NotificationQueue>,
    pub(super) counts: Arc<Mutex<DeliveryCounts>>,
    pub(super) outcomes: mpsc::Sender<TargetDeliveryReport>,
    pub(super) alarms: AlarmLog,
}

/// An attempt that has certainly failed, and has taken long.
struct SlowFailure {
    fault: Fault,
    ended: Instant,
    took: Duration,
}

impl SlowFailure {
    /// `None` if the attempt, which has just ended, was quick.
    fn of(fault: &Fault, started: Instant) -> Option<Self> {
        let took = started.elapsed();
        (took > STOP_TIMEOUT).then(|| Self { fault: fault.clone(), ended: Instant::now(), took })
    }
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
        let mut slow_failure = None;
        while let Some(QueuedJob { job, dropped }) = self.queue.next().await {
            if dropped > 0 {
                self.report(DeliveryOutcome::Dropped(dropped));
            }
            if let Some(outcome) = self.deliver(job, &mut slow_failure).await {
                self.report(outcome);
            }
        }
    }

    /// Sends one job. Returns `None` if it was left out, or if it has become obsolete between two
    /// attempts.
    async fn deliver(
        &self,
        mut job: NotificationJob,
        slow_failure: &mut Option<SlowFailure>,
    ) -> Option<DeliveryOutcome> {
        let mut attempts = 0;
        let mut may_have_arrived = false;
        loop {
            if !self.wait_for_admission(&job).await {
                return None;
            }

            if let Some(slow) = slow_failure.as_ref().filter(|slow| self.is_too_late(&job, slow)) {
                if needs_connection(&job, &slow.fault) {
                    self.note_alarm(&job, AlarmState::Offline);
                }
                return Some(DeliveryOutcome::Failed(slow.fault.clone()));
            }

            attempts += 1;
            *slow_failure = None;
            let started = Instant::now();
            self.note_alarm(&job, AlarmState::Sent);
            let Err(fault) = self.channel.send(&job).await else {
                return Some(DeliveryOutcome::Delivered(job.kind()));
            };

            // Events may have been cancelled during the attempt.
            job = self.queue.current()?;
            may_have_arrived |= self.channel.may_have_arrived(&fault);
            if !may_have_arrived {
                *slow_failure = SlowFailure::of(&fault, started);

                // A retry could only succeed once the outage is over. The alarm is saved instead,
                // until another check shows that it is still true.
                if needs_connection(&job, &fault) {
                    self.note_alarm(&job, AlarmState::Offline);
                    return Some(DeliveryOutcome::Failed(fault));
                }
                self.note_alarm(&job, AlarmState::Missing(fault.retry_after));
            }

            // Without a source of randomness, all targets use the same delays.
            let random = getrandom::u64().unwrap_or_default();
            match retry_delay(attempts, &fault, self.channel.is_idempotent(&job), random) {
                Some(wait) if self.wait(wait).await => job = self.queue.current()?,
                Some(_) if self.queue.is_current_obsolete() => return None,
                _ if job.kind() == NotificationJobKind::StartPing => {
                    return Some(DeliveryOutcome::StartPingFailed(fault));
                }
                _ => return Some(DeliveryOutcome::Failed(fault)),
            }
        }
    }

    /// Whether the end of the process would interrupt another attempt like the last one. It would
    /// then be unknown whether the message has arrived, so it could never be sent again.
    fn is_too_late(&self, job: &NotificationJob, last: &SlowFailure) -> bool {
        job.kind() == NotificationJobKind::Message
            && last.ended.elapsed() < PATIENCE
            && self.queue.is_closed_before(Instant::now() + last.took)
    }

    fn note_alarm(&self, job: &NotificationJob, state: AlarmState) {
        if let NotificationJob::Message(message) = job {
            self.alarms.note(&self.name, message, state);
        }
    }

    /// Waits until the limits of the service allow a job. Returns false if it is left out.
    async fn wait_for_admission(&self, job: &NotificationJob) -> bool {
        while let Err(wait) = self.channel.admit(job) {
            // A late ping for the start of a round would be wrong.
            if job.kind() == NotificationJobKind::StartPing || !self.wait(wait).await {
                return false;
            }
        }
        true
    }

    /// Waits for the next attempt. Returns false if there will be none, because the queue closes
    /// earlier or the job has become obsolete.
    async fn wait(&self, wait: Duration) -> bool {
        let end = Instant::now() + wait;
        loop {
            if self.queue.is_closed_before(end) || self.queue.is_current_obsolete() {
                return false;
            }
            tokio::select! {
                () = sleep_until(end) => return true,
                () = self.queue.changed() => {}
            }
        }
    }

    fn report(&self, outcome: DeliveryOutcome) {
        match &outcome {
            DeliveryOutcome::Delivered(_) => self.counts.lock().delivered += 1,
            DeliveryOutcome::Failed(_) | DeliveryOutcome::StartPingFailed(_) => {
                self.counts.lock().failed += 1;
            }
            DeliveryOutcome::Dropped(count) => self.counts.lock().failed += count,
        }
        let target = Arc::clone(&self.name);
        // The report may remain unread, but every result is counted.
        let _ = self.outcomes.try_send(TargetDeliveryReport { target, kind: self.kind, outcome });
    }
}

/// Whether an alarm for people could not reach its target while this machine is offline.
fn needs_connection(job: &NotificationJob, fault: &Fault) -> bool {
    job.message().is_some_and(NotificationMessage::is_offline_alarm) && is_unanswered(fault)
}

#[cfg(test)]
mod tests;
