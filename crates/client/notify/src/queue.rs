//! The short queue of a target. Adding a job never blocks. If the queue is full, the oldest job is
//! dropped.
//!
//! Messages for people wait for a moment, so that further records with the same cause are added to
//! them. Until a message has arrived, its events can be cancelled.

use crate::channel::NotificationJob;
use crate::message::NotificationMessage;
use dynflare_report::history_event::HistoryEvent;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

/// How many jobs may wait for one target, in addition to the reserved room.
pub(super) const CAPACITY: usize = 16;

/// How long a message waits for further records. Providers that are slow, or work again, finish
/// their records one after the other.
pub(super) const COLLECTION_TIME: Duration = Duration::from_secs(5);

/// How long an alarm about an outdated address waits for that of the other IP version. After a
/// reconnect, the new IPv6 prefix often arrives some seconds after the new IPv4 address.
const OTHER_VERSION_TIME: Duration = Duration::from_secs(60);

/// How much longer a message that is not urgent waits for the slow providers of its check.
const SLOW_CHECK_TIME: Duration = Duration::from_secs(120);

/// The queue of one target.
#[derive(Debug, Default)]
pub(super) struct NotificationQueue {
    state: Mutex<State>,
    changed: Notify,
}

#[derive(Debug, Default)]
struct State {
    waiting: VecDeque<WaitingJob>,
    /// The job that the target's task has taken, unless it was cancelled since.
    current: Option<NotificationJob>,
    /// Whether the last check may still add to the waiting messages.
    awaits_provider: bool,
    dropped: u64,
    /// The room that is reserved in addition to [`CAPACITY`].
    reserved: usize,
    /// Set when the queue is closed: the time until which failed jobs may be repeated.
    deadline: Option<Instant>,
}

impl State {
    /// Until when the oldest job waits for further records. An alarm never waits for a slow
    /// provider, and so neither do the messages before it.
    fn collects_until(&self) -> Option<Instant> {
        let end = self.waiting.front()?.collects_until?;
        let mut messages = self.waiting.iter().filter_map(|waiting| waiting.job.message());

        let waits_longer = self.awaits_provider && !messages.any(|message| message.is_urgent);
        Some(if waits_longer { end + SLOW_CHECK_TIME } else { end })
    }
}

#[derive(Debug)]
struct WaitingJob {
    job: NotificationJob,
    /// Until when further records are added to this message. `None` if it can be sent at once.
    collects_until: Option<Instant>,
}

/// The next job of a target.
#[derive(Debug)]
pub(super) struct QueuedJob {
    /// The job.
    pub(super) job: NotificationJob,
    /// How many jobs were dropped since the previous one.
    pub(super) dropped: u64,
}

impl NotificationQueue {
    /// Adds a job without blocking.
    pub(super) fn push(&self, job: NotificationJob) {
        self.add(WaitingJob { job, collects_until: None });
    }

    /// Adds a message for people, or adds its records to a waiting one with the same cause.
    pub(super) fn push_or_combine(&self, message: NotificationMessage) {
        for waiting in self.state.lock().waiting.iter_mut().rev().take(CAPACITY) {
            let NotificationJob::Message(older) = &waiting.job else { continue };
            if let Some(combined) = older.combine(&message) {
                if older.awaits_other_ip_version() && !combined.awaits_other_ip_version() {
                    waiting.collects_until = Some(Instant::now() + COLLECTION_TIME);
                    self.changed.notify_one();
                }
                waiting.job = NotificationJob::Message(Arc::new(combined));
                return;
            }
            if older.has_common_record(&message) {
                break;
            }
        }

        // In a few seconds, the connection may be back and this alarm no longer true.
        let is_due = message.is_offline_alarm() && !self.state.lock().awaits_provider;
        let wait =
            if message.awaits_other_ip_version() { OTHER_VERSION_TIME } else { COLLECTION_TIME };
        let collects_until = if is_due { None } else { Some(Instant::now() + wait) };
        self.add(WaitingJob { job: NotificationJob::Message(Arc::new(message)), collects_until });
    }

    fn add(&self, new: WaitingJob) {
        let mut state = self.state.lock();
        state.waiting.retain(|older| !new.job.supersedes(&older.job));
        while state.waiting.len() >= CAPACITY + state.reserved {
            state.waiting.pop_front();
            state.dropped += 1;
        }
        state.waiting.push_back(new);
        drop(state);
        self.changed.notify_one();
    }

    /// Notes whether the last check still waits for a provider.
    pub(super) fn note_check(&self, awaits_provider: bool) {
        self.state.lock().awaits_provider = awaits_provider;
        self.changed.notify_one();
    }

    /// Removes events from the waiting messages, and from further attempts of the current one.
    pub(super) fn cancel(&self, is_outdated: impl Fn(&HistoryEvent) -> bool) {
        let remainder = |job: NotificationJob| match job.message() {
            Some(message) if message.events.iter().any(&is_outdated) => {
                Some(NotificationJob::Message(Arc::new(message.without(&is_outdated)?)))
            }
            _ => Some(job),
        };

        let mut state = self.state.lock();
        state.current = state.current.take().and_then(remainder);
        for WaitingJob { job, collects_until } in std::mem::take(&mut state.waiting) {
            if let Some(job) = remainder(job) {
                state.waiting.push_back(WaitingJob { job, collects_until });
            }
        }
        drop(state);
        self.changed.notify_one();
    }

    /// What is left of the job that [`Self::next`] has returned last.
    pub(super) fn current(&self) -> Option<NotificationJob> {
        self.state.lock().current.clone()
    }

    /// Reserves room for more jobs.
    pub(super) fn reserve_capacity(&self, reserved: usize) {
        self.state.lock().reserved = reserved;
    }

    /// Closes the queue. The target ends when the queue is empty, and repeats failed jobs until
    /// `deadline`.
    pub(super) fn close(&self, deadline: Instant) {
        self.state.lock().deadline = Some(deadline);
        self.changed.notify_one();
    }

    /// Waits for the oldest job. Returns `None` if the queue is closed and empty.
    pub(super) async fn next(&self) -> Option<QueuedJob> {
        self.state.lock().current = None;
        loop {
            let collects_until = {
                let mut state = self.state.lock();
                let collects_until = state.collects_until();
                let is_complete = collects_until.is_none_or(|end| end <= Instant::now());
                if state.deadline.is_some() || (is_complete && !state.waiting.is_empty()) {
                    let job = state.waiting.pop_front()?.job;
                    state.current = Some(job.clone());
                    return Some(QueuedJob { job, dropped: std::mem::take(&mut state.dropped) });
                }
                collects_until
            };
            match collects_until {
                // The end of this time is no error: the message is then complete.
                Some(end) => drop(timeout_at(end, self.changed.notified()).await),
                None => self.changed.notified().await,
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.state.lock().waiting.is_empty()
    }

    /// Whether the current job was cancelled, or a newer one in the queue replaces it.
    pub(super) fn is_current_obsolete(&self) -> bool {
        let state = self.state.lock();
        let Some(current) = &state.current else { return true };
        state.waiting.iter().any(|newer| newer.job.supersedes(current))
    }

    /// Whether the time for retries ends before `time`.
    pub(super) fn is_closed_before(&self, time: Instant) -> bool {
        self.state.lock().deadline.is_some_and(|deadline| deadline < time)
    }

    /// Waits until a job is added or cancelled, or the queue is closed. May also return earlier.
    pub(super) async fn changed(&self) {
        self.changed.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use super::super::channel::Ping;
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_messages::clean::Cleaner;
    use dynflare_messages::record::RecordIdentity;
    use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
    use std::assert_matches;
    use tokio::time::sleep_until;

    fn message(number: u64) -> NotificationJob {
        NotificationJob::Message(Arc::new(NotificationMessage::test(Timestamp::from_secs(number))))
    }

    fn timestamp(job: &NotificationJob) -> Option<u64> {
        match job {
            NotificationJob::Message(message) => Some(message.at.as_secs()),
            NotificationJob::Ping(_) | NotificationJob::RecordStates(_) => None,
        }
    }

    #[dynflare_testkit::test]
    async fn drops_and_counts_the_oldest_jobs_if_the_queue_is_full() {
        let queue = NotificationQueue::default();
        (0..20).for_each(|number| queue.push(message(number)));
        let first = queue.next().await.expect("sixteen messages are queued");
        assert_eq!((timestamp(&first.job), first.dropped), (Some(4), 4));
        let second = queue.next().await.expect("fifteen messages are queued");
        assert_eq!((timestamp(&second.job), second.dropped), (Some(5), 0));
    }

    #[dynflare_testkit::test]
    async fn reserved_room_allows_more_jobs() {
        let queue = NotificationQueue::default();
        queue.reserve_capacity(4);
        (0..20).for_each(|number| queue.push(message(number)));
        let first = queue.next().await.expect("twenty messages are queued");
        assert_eq!((timestamp(&first.job), first.dropped), (Some(0), 0));
        (20..22).for_each(|number| queue.push(message(number)));
        let second = queue.next().await.expect("twenty messages are queued");
        assert_eq!((timestamp(&second.job), second.dropped), (Some(2), 1));
        queue.reserve_capacity(0);
        queue.push(message(22));
        let third = queue.next().await.expect("sixteen messages are queued");
        assert_eq!((timestamp(&third.job), third.dropped), (Some(7), 4));
    }

    #[dynflare_testkit::test]
    async fn keeps_only_the_newest_ping_and_state() {
        let queue = NotificationQueue::default();
        queue.push(NotificationJob::Ping(Ping::Succeeded));
        queue.push(NotificationJob::Ping(Ping::Started));
        queue.push(message(1));
        queue.push(NotificationJob::Ping(Ping::Failed("why".to_owned())));
        queue.push(NotificationJob::RecordStates(Arc::new([])));
        queue.push(NotificationJob::RecordStates(Arc::new([])));
        queue.close(Instant::now());
        let mut titles = Vec::new();
        while let Some(next) = queue.next().await {
            titles.push(next.job.title().to_owned());
        }
        assert_eq!(
            titles,
            [
                message(1).title(),
                "the ping at the end of an update check",
                "the state of the records"
            ]
        );
    }

    #[dynflare_testkit::test]
    async fn a_start_ping_does_not_replace_the_result_of_the_previous_round() {
        let queue = NotificationQueue::default();
        queue.push(NotificationJob::Ping(Ping::Succeeded));
        queue.push(NotificationJob::Ping(Ping::Started));
        queue.push(NotificationJob::Ping(Ping::Started));
        queue.close(Instant::now());
        assert_matches!(
            queue.next().await.map(|next| next.job),
            Some(NotificationJob::Ping(Ping::Succeeded))
        );
        assert_matches!(
            queue.next().await.map(|next| next.job),
            Some(NotificationJob::Ping(Ping::Started))
        );
        assert!(queue.next().await.is_none());
    }

    fn recovered(name: &str) -> NotificationMessage {
        let record =
            RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: "A".into() };
        let details = HistoryEventDetails::Recovered {
            since: Timestamp::from_secs(1),
            skipped: false,
            left_alone: false,
        };
        let event = HistoryEvent::new(Timestamp::from_secs(100), record, details);
        NotificationMessage::of(&event, &Cleaner::default())
    }

    #[dynflare_testkit::test(start_paused)]
    async fn messages_with_the_same_cause_are_combined_for_a_few_seconds() {
        let (queue, begin) = (NotificationQueue::default(), Instant::now());
        queue.push_or_combine(recovered("a.example.org"));
        let push_later = async {
            sleep_until(begin + COLLECTION_TIME / 2).await;
            queue.push_or_combine(recovered("b.example.org"));
        };
        let (first, ()) = tokio::join!(queue.next(), push_later);
        assert_eq!(first.expect("a message").job.title(), "2 records are up to date again");
        assert_eq!(begin.elapsed(), COLLECTION_TIME);
        queue.push_or_combine(recovered("c.example.org"));
        let second = queue.next().await.expect("a message");
        assert_eq!(second.job.title(), "c.example.org A is up to date again");
    }

    #[dynflare_testkit::test(start_paused)]
    async fn messages_about_the_same_record_stay_separate_and_in_order() {
        let (queue, begin) = (NotificationQueue::default(), Instant::now());
        queue.push_or_combine(recovered("a.example.org"));
        queue.push_or_combine(recovered("b.example.org"));
        queue.push_or_combine(recovered("b.example.org"));
        // The end of the process does not wait for further records.
        queue.close(begin);
        let mut titles = Vec::new();
        while let Some(next) = queue.next().await {
            titles.push(next.job.title().to_owned());
        }
        assert_eq!(
            titles,
            ["2 records are up to date again", "b.example.org A is up to date again"]
        );
        assert_eq!(begin.elapsed(), Duration::ZERO);
    }
}
