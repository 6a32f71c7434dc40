//! Tests of targets that hang, fail or request a delay, with a simulated clock.

use super::super::channel::Ping;
use super::super::message::NotificationMessage;
use super::super::queue::CAPACITY;
use super::*;
use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::fault::FaultClass;
use std::assert_matches;
use std::collections::VecDeque;
use tokio::task::JoinHandle;

/// The behaviour of a scripted target at one attempt.
#[derive(Clone)]
enum Act {
    Take,
    Fail(Fault),
    /// It cannot be reached, which takes ten seconds to find out.
    TimeOut,
    Hang,
}

/// Performs the scripted acts, then accepts everything. Records the jobs and their times.
#[derive(Clone)]
struct Scripted {
    acts: Arc<Mutex<VecDeque<Act>>>,
    sent: Arc<Mutex<Vec<(Duration, String)>>>,
    begin: Instant,
}

#[async_trait]
impl NotificationChannel for Scripted {
    async fn send(&self, job: &NotificationJob) -> Result<(), Fault> {
        let title = match job {
            NotificationJob::Message(message) => message.at.as_secs().to_string(),
            NotificationJob::Ping(_) | NotificationJob::RecordStates(_) => job.title().to_owned(),
        };
        self.sent.lock().push((self.begin.elapsed(), title));
        let action = self.acts.lock().pop_front().unwrap_or(Act::Take);
        match action {
            Act::Take => Ok(()),
            Act::Fail(fault) => Err(fault),
            Act::TimeOut => {
                tokio::time::sleep(Duration::from_secs(10)).await;
                Err(Fault::new(FaultClass::Unavailable, "no connection"))
            }
            Act::Hang => std::future::pending().await,
        }
    }
}

struct World {
    queue: Arc<NotificationQueue>,
    tally: Arc<Mutex<DeliveryCounts>>,
    outcomes: mpsc::Receiver<TargetDeliveryReport>,
    alarms: AlarmLog,
    task: JoinHandle<()>,
    scripted: Scripted,
}

impl World {
    fn new(actions: impl IntoIterator<Item = Act>) -> Self {
        let actions = Arc::new(Mutex::new(actions.into_iter().collect()));
        let channel = Scripted { acts: actions, sent: Arc::default(), begin: Instant::now() };
        let (queue, tally) = (Arc::new(NotificationQueue::default()), Arc::default());
        let (sender, outcomes) = mpsc::channel(64);
        let alarms = AlarmLog::default();
        let target = DeliveryTask {
            name: "x".into(),
            kind: dynflare_notification_services::kinds::find("program").expect("a kind"),
            channel: Arc::new(channel.clone()),
            queue: Arc::clone(&queue),
            counts: Arc::clone(&tally),
            outcomes: sender,
            alarms: alarms.clone(),
        };
        Self { queue, tally, outcomes, alarms, task: tokio::spawn(target.run()), scripted: channel }
    }

    fn message(&self, number: u64) {
        self.queue.push(NotificationJob::Message(Arc::new(NotificationMessage::test(
            Timestamp::from_secs(number),
        ))));
    }

    fn alarm(&self, number: u64) {
        let mut message = NotificationMessage::test(Timestamp::from_secs(number));
        message.is_urgent = true;
        self.queue.push(NotificationJob::Message(Arc::new(message)));
    }

    /// The states that the task has given to alarms.
    fn alarm_states(&self) -> Vec<AlarmState> {
        self.alarms.take().iter().map(|step| step.state).collect()
    }

    /// The times of all attempts in whole seconds.
    fn seconds(&self) -> Vec<u64> {
        self.scripted.sent.lock().iter().map(|(at, _)| at.as_secs()).collect()
    }

    fn sent(&self) -> Vec<String> {
        self.scripted.sent.lock().iter().map(|(_, outcome)| outcome.clone()).collect()
    }

    async fn outcome(&mut self) -> DeliveryOutcome {
        self.outcomes.recv().await.expect("the task is running").outcome
    }
}

fn failing(class: FaultClass) -> Act {
    Act::Fail(Fault::new(class, "it failed"))
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_a_job_after_a_temporary_failure_and_delivers_it_once() {
    let mut environment =
        World::new([failing(FaultClass::Unavailable), failing(FaultClass::Unavailable)]);
    environment.message(1);
    assert_matches!(environment.outcome().await, DeliveryOutcome::Delivered(_));
    let seconds = environment.seconds();
    assert_eq!(seconds.len(), 3);
    assert!((1..=2).contains(&seconds[1]) && (5..=10).contains(&seconds[2]), "{seconds:?}");
    assert_eq!(
        *environment.tally.lock(),
        DeliveryCounts { delivered: 1, ..DeliveryCounts::default() }
    );
}

#[dynflare_testkit::test(start_paused)]
async fn gives_up_after_five_attempts_and_continues_with_the_next_message() {
    let mut environment = World::new(vec![failing(FaultClass::Unavailable); 5]);
    environment.message(1);
    environment.message(2);
    assert_matches!(environment.outcome().await, DeliveryOutcome::Failed(_));
    assert_eq!(environment.sent().iter().filter(|job| *job == "1").count(), 5);
    assert_matches!(environment.outcome().await, DeliveryOutcome::Delivered(_));
    assert_eq!(environment.sent(), ["1", "1", "1", "1", "1", "2"]);
    assert_eq!(*environment.tally.lock(), DeliveryCounts { delivered: 1, failed: 1 });
}

#[dynflare_testkit::test(start_paused)]
async fn respects_a_requested_delay_exactly() {
    let rate_limited = Fault::new(FaultClass::RateLimited, "slow down")
        .with_retry_after(Some(Duration::from_secs(90)));
    let mut environment = World::new([Act::Fail(rate_limited)]);
    environment.message(1);
    assert_matches!(environment.outcome().await, DeliveryOutcome::Delivered(_));
    assert_eq!(environment.seconds(), [0, 90]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_hanging_target_blocks_neither_the_caller_nor_another_target() {
    let (hanging, mut working) = (World::new([Act::Hang]), World::new([]));
    for number in 0..100 {
        // Adding a message does not even yield to the runtime.
        hanging.message(number);
        working.message(number);
        assert_matches!(working.outcome().await, DeliveryOutcome::Delivered(_));
    }
    assert_eq!(
        *working.tally.lock(),
        DeliveryCounts { delivered: 100, ..DeliveryCounts::default() }
    );
    assert_eq!(hanging.sent(), ["0"], "one message, once");
    assert_eq!(
        Instant::now().duration_since(working.scripted.begin),
        Duration::ZERO,
        "no time has passed"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn drops_and_reports_the_jobs_that_a_slow_target_cannot_take() {
    let mut environment = World::new([failing(FaultClass::Unavailable)]);
    environment.message(0);
    tokio::task::yield_now().await;
    for number in 1..=CAPACITY as u64 + 3 {
        environment.message(number);
    }
    assert_matches!(environment.outcome().await, DeliveryOutcome::Delivered(_));
    assert_matches!(environment.outcome().await, DeliveryOutcome::Dropped(3));
    for _ in 0..CAPACITY {
        assert_matches!(environment.outcome().await, DeliveryOutcome::Delivered(_));
    }
    assert_eq!(environment.sent()[2], "4", "the oldest three are dropped");
    assert_eq!(
        *environment.tally.lock(),
        DeliveryCounts { delivered: CAPACITY as u64 + 1, failed: 3 }
    );
}

#[dynflare_testkit::test(start_paused)]
async fn a_newer_ping_replaces_one_that_waits_for_its_next_attempt() {
    let mut environment = World::new([failing(FaultClass::Unavailable)]);
    environment.queue.push(NotificationJob::Ping(Ping::Failed("why".to_owned())));
    tokio::task::yield_now().await;
    environment.queue.push(NotificationJob::Ping(Ping::Succeeded));
    assert_matches!(environment.outcome().await, DeliveryOutcome::Delivered(_));
    assert_eq!((environment.seconds(), environment.sent().len()), (vec![0, 0], 2));
}

#[dynflare_testkit::test(start_paused)]
async fn stopping_delivers_the_queue_without_retries() {
    let environment = World::new([failing(FaultClass::Unavailable)]);
    environment.message(1);
    environment.message(2);
    environment.queue.close(Instant::now());
    environment.task.await.expect("it ends");
    assert_eq!(environment.scripted.sent.lock().len(), 2);
    assert_eq!(*environment.tally.lock(), DeliveryCounts { delivered: 1, failed: 1 });
}

#[dynflare_testkit::test(start_paused)]
async fn finishing_repeats_failed_jobs_until_the_deadline() {
    let environment = World::new(vec![failing(FaultClass::Unavailable); 5]);
    environment.message(1);
    environment.queue.close(Instant::now() + Duration::from_secs(15));
    environment.task.await.expect("it ends");
    assert_eq!(environment.scripted.sent.lock().len(), 3, "after 2 s and 8 s, not after 32 s");
}

#[dynflare_testkit::test(start_paused)]
async fn starts_no_attempt_that_the_end_of_a_single_run_would_interrupt() {
    let mut environment = World::new(vec![Act::TimeOut; 3]);
    environment.alarm(1);
    environment.alarm(2);
    environment.queue.close(Instant::now() + PATIENCE);

    for _ in 0..2 {
        assert_matches!(environment.outcome().await, DeliveryOutcome::Failed(_));
    }
    assert_eq!(environment.sent(), ["1"]);
    assert_eq!(environment.alarm_states(), [AlarmState::Sent, AlarmState::Missing(None)]);
}

#[dynflare_testkit::test(start_paused)]
async fn an_alarm_that_may_have_arrived_is_not_missing() {
    let mut environment = World::new([failing(FaultClass::Unconfirmed)]);
    environment.alarm(1);
    assert_matches!(environment.outcome().await, DeliveryOutcome::Failed(_));
    assert_eq!(environment.alarm_states(), [AlarmState::Sent]);
}
