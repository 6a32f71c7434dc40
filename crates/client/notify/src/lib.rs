//! Sends notifications to people and programs.
//!
//! This crate manages the targets: their kinds and requests (`kinds`), the wording ([`message`]),
//! and the retries ([`retry`]). Each target is a task with a short queue ([`queue`]), so that it
//! delays neither other targets nor the caller: [`Notifier::notify`] only adds to the queues.
//! `dynflare_core` decides which events there are, one per incident and record, for the daemon and
//! for a single run. People get one message for all records with the same cause. The results are
//! returned as [`TargetDeliveryReport`]s, which the caller can show, count, or keep ([`losses`]).
//!
//! Most kinds need a single HTTP request, and are only a row of a table. The others have a file
//! each: `mail`, `mqtt` and `program`.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.
//!
//! After a failure ping, no success follows while one of its records still fails, even after a
//! restart. Skipped and paused records, a hold for a VPN and a standby replica are no failures.
//!
//! # Delivery
//!
//! * Records with the same event share a message if they arrive within five seconds.
//! * A target that asks for a later attempt gets it, after at most an hour.
//! * An alarm that certainly did not arrive is repeated hourly with its current cause, and so is
//!   the message about hostnames that were left behind. A program that has run has received its
//!   message.
//! * For people, a recovery cancels its alarm if that has not arrived, and a lost recovery is
//!   repeated hourly for a day. While the machine is offline, an alarm is only repeated directly
//!   after a failed check: after three minutes, and then hourly.
//! * Up to 16 messages wait for each target, and two more for each record. They survive a reload,
//!   but get only one more attempt if their target has changed.
//! * The warning about a lost message leaves out the target's reply, which can contain a secret,
//!   and ends within a day after a temporary fault. A lasting refusal is sent once to the other
//!   targets for people. A monitor's refusal is lasting after 15 minutes, and a program's if it
//!   cannot start.
//! * Healthchecks gets at most five pings a minute.
//! * A stopping daemon sends for up to two seconds. A single run waits for up to 15 seconds, and
//!   longer while a target accepts another message every second.

mod alarm_log;
pub mod channel;
mod context;
mod delivery_task;
pub mod failure;
mod http;
pub mod losses;
mod mail;
pub mod message;
mod mqtt;
pub mod program;
mod queue;
mod repetitions;
pub mod retry;

pub use alarm_log::AlarmLog;
pub use channel::RecordHealth;
pub use delivery_task::{DeliveryCounts, DeliveryOutcome, TargetDeliveryReport};
pub use message::NotificationMessage;

use alarm_log::AlarmState;
use channel::{NotificationChannel, NotificationJob, Ping};
use context::CheckContext;
use delivery_task::DeliveryTask;
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::event_kind::HistoryEventKind;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::Network;
use dynflare_net::system::worker::essential;
use dynflare_notification_services::kinds::{ChannelKind, ChannelPurpose, ChannelTransport};
use dynflare_notification_services::settings::NotificationSettings;
use dynflare_report::history_event::{EventNovelty, HistoryEvent};
use dynflare_report::status::DaemonStatus;
use losses::DueAlarm;
use parking_lot::Mutex;
use queue::NotificationQueue;
use repetitions::RecentChanges;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::Instant;

/// How long [`Notifier::stop`] waits for the queued jobs.
pub const STOP_TIMEOUT: Duration = Duration::from_millis(1_500);

/// How long [`Notifier::finish`] waits for the queued jobs. An HTTP request takes ten seconds at
/// most, and after a quick failure there is time for one or two more attempts.
pub const PATIENCE: Duration = Duration::from_secs(15);

/// After that, [`Notifier::finish`] keeps waiting while each period of this length brings another
/// delivery. A webhook that gets 500 events needs more time, although it works.
const PROGRESS_PERIOD: Duration = Duration::from_secs(1);

/// The capacity for unread reports. Further results are only counted.
const REPORT_QUEUE: usize = 64;

/// The maximum number of events for one record in one round: a change and a recovery.
const EVENTS_PER_RECORD: usize = 2;

/// The notification targets with their queues.
pub struct Notifier {
    targets: Vec<Entry>,
    tasks: JoinSet<()>,
    cleaner: Cleaner,
    outcomes: mpsc::Sender<TargetDeliveryReport>,
    /// Includes the targets that were removed.
    counts: Arc<Mutex<DeliveryCounts>>,
    recent_changes: Mutex<RecentChanges>,
    /// For how many records the caller expects events.
    expected_records: usize,
    alarms: AlarmLog,
    last_check: CheckContext,
}

struct Entry {
    name: Arc<str>,
    settings: NotificationSettings,
    queue: Arc<NotificationQueue>,
    channel: Arc<dyn NotificationChannel>,
    /// A new configuration replaces it, also for a message that waits for its next attempt.
    network: watch::Sender<Network>,
    task: AbortHandle,
}

impl Notifier {
    /// Starts a task for each target. This requires a tokio runtime.
    ///
    /// The receiver gets the results of all jobs. They need not be read.
    pub fn start(
        targets: &BTreeMap<String, NotificationSettings>,
        network: &Network,
        cleaner: Cleaner,
    ) -> (Self, mpsc::Receiver<TargetDeliveryReport>) {
        let (outcomes, receiver) = mpsc::channel(REPORT_QUEUE);
        let mut notifier = Self {
            targets: Vec::new(),
            tasks: JoinSet::new(),
            cleaner: Cleaner::default(),
            outcomes,
            counts: Arc::default(),
            recent_changes: Mutex::default(),
            expected_records: 0,
            alarms: AlarmLog::default(),
            last_check: CheckContext::default(),
        };
        notifier.reconfigure(targets, network, cleaner);
        (notifier, receiver)
    }

    /// Applies another configuration. Queued jobs for an unchanged target stay in its queue. Those
    /// for a removed or changed target are sent without retries.
    pub fn reconfigure(
        &mut self,
        targets: &BTreeMap<String, NotificationSettings>,
        network: &Network,
        cleaner: Cleaner,
    ) {
        self.cleaner = cleaner;
        let mut old_targets = std::mem::take(&mut self.targets);
        for (name, settings) in targets {
            let is_same =
                |entry: &Entry| *entry.name == **name && entry.settings.is_same_target(settings);
            let entry = if let Some(index) = old_targets.iter().position(is_same) {
                let entry = old_targets.swap_remove(index);
                // The network settings may have changed, and certificates are read again.
                entry.network.send_replace(settings.network(network));
                Entry { settings: settings.clone(), ..entry }
            } else {
                self.start_target(name, settings, network)
            };
            self.targets.push(entry);
        }
        for removed in &old_targets {
            removed.queue.close(Instant::now());
        }
        while self.tasks.try_join_next().is_some() {}
    }

    fn start_target(
        &mut self,
        name: &str,
        settings: &NotificationSettings,
        network: &Network,
    ) -> Entry {
        let name: Arc<str> = name.into();
        let queue = Arc::new(NotificationQueue::default());
        let network = watch::Sender::new(settings.network(network));
        let channel = open_channel(settings, network.subscribe());
        let target = DeliveryTask {
            name: Arc::clone(&name),
            kind: settings.kind,
            channel: Arc::clone(&channel),
            queue: Arc::clone(&queue),
            counts: Arc::clone(&self.counts),
            outcomes: self.outcomes.clone(),
            alarms: self.alarms.clone(),
        };
        let task = self.tasks.spawn(essential(target.run()));
        Entry { name, settings: settings.clone(), queue, channel, network, task }
    }

    /// Reserves room in the queues for all events of a round with this number of records.
    pub fn reserve_capacity(&mut self, records: usize) {
        self.expected_records = records;
        self.resize_queues();
    }

    /// Unlisted hostnames can follow a change of address. Their number is only known from their
    /// events, so the queues also have room for all records that have changed recently.
    fn resize_queues(&self) {
        let records = self.expected_records.max(self.recent_changes.lock().record_count());
        for entry in &self.targets {
            entry.queue.reserve_capacity(EVENTS_PER_RECORD * records);
        }
    }

    /// Notes the results of a check, on which the following messages for people depend.
    pub fn note_check(&mut self, status: &DaemonStatus) {
        if self.targets_for_people().next().is_none() {
            return;
        }

        let known_addresses = Arc::clone(&self.last_check.known_addresses);
        let published = Arc::clone(&self.last_check.published);
        self.last_check = CheckContext { known_addresses, published, ..CheckContext::of(status) };
        for target in self.targets_for_people() {
            target.queue.note_check(self.last_check.awaits_provider);
        }
    }

    /// Notes which addresses the next check must not announce as new.
    pub fn note_known_addresses(&mut self, addresses: BTreeSet<IpAddr>) {
        self.last_check.known_addresses = Arc::new(addresses);
    }

    /// Notes the address of each record, so that the next check can say when it restores one.
    pub fn note_published(&mut self, addresses: impl Iterator<Item = (RecordIdentity, IpAddr)>) {
        if self.targets_for_people().next().is_some() {
            self.last_check.published = Arc::new(addresses.collect());
        }
    }

    fn targets_for_people(&self) -> impl Iterator<Item = &Entry> {
        self.targets.iter().filter(|entry| entry.settings.is_for_people())
    }

    /// Queues events for the targets that want them, and returns immediately.
    pub fn notify(&self, events: &[HistoryEvent]) {
        for target in self.targets_for_people() {
            cancel_outdated(events, target);
        }
        self.notify_targets(events, &self.last_check, self.targets.iter());
    }

    /// Queues the alarms and recoveries again that a target has not received.
    pub fn repeat(&self, target: &str, alarms: Vec<DueAlarm>) {
        let mut context = self.last_check.clone();
        let mut events = Vec::new();
        for DueAlarm { event, ended_failure } in alarms {
            if let Some(record) = &event.record {
                context.records.entry(record.clone()).or_default().ended_failure = ended_failure;
            }
            events.push(event);
        }

        let targets = self.targets.iter().filter(|entry| *entry.name == *target);
        self.notify_targets(&events, &context, targets);
    }

    /// Queues events for the targets that do not expect a record in each message, except one.
    pub fn notify_others(&self, excluded: &str, events: &[HistoryEvent]) {
        let is_included =
            |entry: &&Entry| *entry.name != *excluded && !entry.settings.receives_single_records();
        self.notify_targets(events, &self.last_check, self.targets.iter().filter(is_included));
    }

    fn notify_targets<'a>(
        &self,
        events: &[HistoryEvent],
        context: &CheckContext,
        targets: impl Iterator<Item = &'a Entry>,
    ) {
        let for_programs = OnceCell::new();
        let news = self.recent_changes.lock().news(events);
        self.resize_queues();

        for Entry { name, settings, queue, .. } in targets {
            let wants_event = |event: &&HistoryEvent| is_wanted(event, settings);
            if settings.receives_single_records() {
                let messages = for_programs.get_or_init(|| {
                    let message = |event| Arc::new(NotificationMessage::of(event, &self.cleaner));
                    events.iter().map(message).collect::<Vec<_>>()
                });
                let wanted = events.iter().zip(messages).filter(|(event, _)| wants_event(event));
                wanted.for_each(|(_, message)| {
                    self.alarms.note(name, message, AlarmState::Missing(None));
                    queue.push(NotificationJob::Message(Arc::clone(message)));
                });
            } else {
                let wanted: Vec<&HistoryEvent> = news.iter().copied().filter(wants_event).collect();
                let messages = if settings.is_for_people() {
                    // A user who has turned off changes may not want addresses in this chat.
                    let mut context = context.for_events(events);
                    context.hide_addresses(|record| {
                        !is_wanted_kind(HistoryEventKind::Changed, Some(record), settings)
                    });
                    NotificationMessage::for_people(&wanted, &context, &self.cleaner)
                } else {
                    NotificationMessage::for_causes(&wanted, &self.cleaner)
                };
                for message in messages {
                    self.alarms.note(name, &Arc::new(message.clone()), AlarmState::Missing(None));
                    queue.push_or_combine(message);
                }
            }
        }
    }

    /// Queues the ping for the start of a round, for services that measure its duration.
    pub fn round_started(&self) {
        self.ping(&Ping::Started);
    }

    /// Queues the ping for the end of a round, with the cause if it has failed. It replaces the
    /// pings that are still in the queue.
    pub fn round_ended(&self, failure: Option<&str>) {
        self.ping(
            &failure.map_or(Ping::Succeeded, |cause| Ping::Failed(self.cleaner.clean(cause))),
        );
    }

    /// Queues the state of all records for targets that store it (MQTT), and replaces an older job
    /// of this kind. The targets only send changes, so this can be called after every round.
    pub fn notify_record_health(&self, records: &[RecordHealth]) {
        for Entry { settings, queue, .. } in &self.targets {
            if matches!(settings.kind.transport, ChannelTransport::Mqtt) {
                queue.push(NotificationJob::RecordStates(records.into()));
            }
        }
    }

    fn ping(&self, ping: &Ping) {
        let targets = self
            .targets
            .iter()
            .filter(|entry| entry.settings.kind.purpose == ChannelPurpose::Pings);
        targets.for_each(|entry| entry.queue.push(NotificationJob::Ping(ping.clone())));
    }

    /// Whether a target is a monitor, which receives pings.
    pub fn has_monitor(&self) -> bool {
        self.targets.iter().any(|entry| entry.settings.kind.purpose == ChannelPurpose::Pings)
    }

    /// Whether further jobs wait for a target.
    pub fn has_queued_jobs(&self, target: &str) -> bool {
        self.targets.iter().any(|entry| *entry.name == *target && !entry.queue.is_empty())
    }

    /// Receives what happens to alarms, also while the notifier ends.
    pub fn alarm_log(&self) -> AlarmLog {
        self.alarms.clone()
    }

    /// The number of deliveries, including those to targets that were removed.
    pub fn delivery_counts(&self) -> DeliveryCounts {
        *self.counts.lock()
    }

    /// Delivers the queued jobs within [`STOP_TIMEOUT`], and ends: the process was asked to stop.
    /// Failed jobs are not repeated.
    pub async fn stop(mut self) {
        self.close_queues(Instant::now());
        self.wait_for_tasks(STOP_TIMEOUT).await;
    }

    /// Like [`Notifier::stop`], for a process that ends by itself. It has [`PATIENCE`], and repeats
    /// failed jobs in this time. Returns the targets that are not finished by then, each with its
    /// kind.
    pub async fn finish(mut self) -> Vec<(Arc<str>, &'static ChannelKind)> {
        self.close_queues(Instant::now() + PATIENCE);
        self.wait_for_tasks(PATIENCE.saturating_sub(PROGRESS_PERIOD)).await;
        loop {
            let delivered = self.delivery_counts().delivered;
            self.wait_for_tasks(PROGRESS_PERIOD).await;
            if self.delivery_counts().delivered == delivered {
                break;
            }
        }

        self.targets.iter().for_each(|entry| entry.channel.finish());
        let unfinished = self.targets.into_iter().filter(|entry| !entry.task.is_finished());
        unfinished.map(|entry| (entry.name, entry.settings.kind)).collect()
    }

    fn close_queues(&self, deadline: Instant) {
        self.targets.iter().for_each(|entry| entry.queue.close(deadline));
    }

    async fn wait_for_tasks(&mut self, limit: Duration) {
        let tasks = async { while self.tasks.join_next().await.is_some() {} };
        // The remaining jobs are not delivered, because the process has to end.
        let _ = tokio::time::timeout(limit, tasks).await;
    }
}

/// Removes what these events contradict from the messages that a target has not received yet.
fn cancel_outdated(events: &[HistoryEvent], target: &Entry) {
    let mut recovered = BTreeSet::new();
    let mut failing = BTreeSet::new();
    for event in events {
        if event.details.is_recovered() {
            recovered.insert(&event.record);
        } else if event.details.is_alarm() && is_wanted(event, &target.settings) {
            failing.insert(&event.record);
        }
    }

    target.queue.cancel(|older| {
        (older.details.is_alarm() && recovered.contains(&older.record))
            || (older.details.is_recovered() && failing.contains(&older.record))
    });
}

/// Whether a target receives an event.
fn is_wanted(event: &HistoryEvent, target: &NotificationSettings) -> bool {
    let is_news = match event.novelty {
        EventNovelty::New | EventNovelty::FurtherAlarm => true,
        EventNovelty::KnownToPeople => target.receives_single_records(),
        EventNovelty::Known => false,
    };
    is_news
        && !event.details.is_only_for_history()
        && is_wanted_kind(event.details.kind(), event.record.as_ref(), target)
}

/// Whether a target receives this kind of event about a record.
fn is_wanted_kind(
    kind: HistoryEventKind,
    record: Option<&RecordIdentity>,
    target: &NotificationSettings,
) -> bool {
    let narrower = record.and_then(|record| kind.for_type(&record.rtype));
    target.wants(kind) || narrower.is_some_and(|kind| target.wants(kind))
}

/// Opens the channel to a target. `network` has the current settings for its requests.
fn open_channel(
    settings: &NotificationSettings,
    network: watch::Receiver<Network>,
) -> Arc<dyn NotificationChannel> {
    match &settings.kind.transport {
        ChannelTransport::Http(row) => Arc::new(http::HttpChannel::new(row, settings, network)),
        ChannelTransport::Program => Arc::new(program::ProgramChannel(settings.clone())),
        ChannelTransport::Mail => Arc::new(mail::MailChannel::new(settings, network)),
        ChannelTransport::Mqtt => Arc::new(mqtt::MqttChannel::new(settings, network)),
    }
}

/// Sends a test message to all targets at the same time, without retries. Returns the results in
/// the order of the targets.
pub async fn test(
    targets: &BTreeMap<String, NotificationSettings>,
    network: &Network,
    now: Timestamp,
) -> Vec<(String, Result<(), Fault>)> {
    let message = Arc::new(NotificationMessage::test(now));
    let mut tasks = JoinSet::new();
    for (name, settings) in targets {
        let (name, channel) =
            (name.clone(), open_channel(settings, watch::channel(settings.network(network)).1));
        let job = match settings.kind.purpose {
            ChannelPurpose::Events => NotificationJob::Message(Arc::clone(&message)),
            ChannelPurpose::Pings => NotificationJob::Ping(Ping::Test),
        };
        tasks.spawn(async move {
            let result = channel.send(&job).await;
            channel.finish();
            (name, result)
        });
    }
    let mut results: BTreeMap<String, Result<(), Fault>> = BTreeMap::new();
    while let Some(result) = tasks.join_next().await {
        results.extend(result.ok());
    }
    let internal_error = || Err(Fault::unexpected("an internal error interrupted the delivery"));
    targets
        .keys()
        .map(|name| (name.clone(), results.remove(name).unwrap_or_else(internal_error)))
        .collect()
}
