//! A target behind an MQTT broker. Events are published as JSON on one topic. The values and the health of
//! each record have their own retained topics, which are announced to Home Assistant.
//!
//! When the connection ends or stays silent, the broker publishes that Dynflare is offline, and Home Assistant shows the
//! entities as unavailable. A single run that ends normally stays online, because it cannot know when the next one is due.
//!
//! A broker can lose retained messages when it restarts. So all of them are published again after each new
//! connection, and otherwise only those that have changed. The packets are encoded by `packet`, because no
//! maintained crate publishes MQTT 3.1.1 over a connection of the caller without a permanent event loop, or without
//! more dependencies than the 90 lines are worth.

use super::channel::{
    NotificationChannel, NotificationJob, NotificationResendEffect, RecordHealth, RecordHealthState,
};
use super::message::NotificationMessage;
use super::settings::NotificationSettings;
use connection::{MqttConnection, Publication};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::{
    BoxFuture, ConnectionRoute, Endpoint, Network, RequestEffect, RequestPhase, TransportSecurity,
};
use dynflare_report::history_event::{HistoryEventDetails, RecordIdentity};
use packet::Retain;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;

mod connection;
mod discovery;
mod packet;

/// The time limit for a new connection.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum length of a state in Home Assistant, in characters
/// (<https://www.home-assistant.io/docs/configuration/state_object/>).
const MAX_STATE_LENGTH: usize = 255;

/// Publishes to an MQTT broker.
pub(super) struct MqttChannel {
    settings: NotificationSettings,
    records: Mutex<KnownRecords>,
    /// Locked during a delivery.
    broker: tokio::sync::Mutex<BrokerState>,
}

/// The records since the start of the program.
#[derive(Debug, Default)]
struct KnownRecords {
    states: BTreeMap<RecordIdentity, State>,
    /// Those that are no longer configured, until the broker has deleted their topics.
    removed: BTreeSet<RecordIdentity>,
    /// The identifier of the last event that the broker has acknowledged.
    last_event: String,
}

/// What the broker has received.
struct BrokerState {
    network: watch::Receiver<Network>,
    connection: Option<MqttConnection>,
    /// The retained messages, by topic.
    retained: BTreeMap<String, Vec<u8>>,
    /// Whether the last delivery was interrupted. The next one continues it, also on a new connection.
    is_interrupted: bool,
}

/// The content of a record's topics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct State {
    value: Option<String>,
    problem: Option<&'static str>,
}

impl KnownRecords {
    /// Adds new states. What they do not contain stays as it was.
    fn update(&mut self, states: Vec<(RecordIdentity, State)>) {
        for (record, state) in states {
            self.removed.remove(&record);
            let entry = self.states.entry(record).or_default();
            entry.value = state.value.or_else(|| entry.value.take());
            entry.problem = state.problem.or(entry.problem);
        }
    }

    /// Notes that only these records are configured.
    fn retain(&mut self, configured: &[RecordHealth]) {
        let Self { states, removed, .. } = self;
        let configured: BTreeSet<&RecordIdentity> = configured.iter().map(|other| &other.record).collect();
        states.retain(|record, _| {
            let is_configured = configured.contains(record);
            if !is_configured {
                removed.insert(record.clone());
            }
            is_configured
        });
    }
}

impl MqttChannel {
    pub(super) fn new(settings: &NotificationSettings, network: watch::Receiver<Network>) -> Self {
        let broker =
            BrokerState { network, connection: None, retained: BTreeMap::new(), is_interrupted: false };
        Self { settings: settings.clone(), records: Mutex::default(), broker: broker.into() }
    }

    fn text(&self, key: &str) -> String {
        self.settings.text(key).unwrap_or_default()
    }

    /// The state of a record after an event.
    fn state(message: &NotificationMessage) -> Option<(RecordIdentity, State)> {
        let event = message.event()?;
        let state = match &event.details {
            HistoryEventDetails::Changed { from: _, to } => {
                State { value: Some(state_text(to)), problem: Some("OFF") }
            }
            HistoryEventDetails::Failing { .. } | HistoryEventDetails::Refused { .. } => {
                State { value: None, problem: Some("ON") }
            }
            HistoryEventDetails::Recovered { .. } => State { value: None, problem: Some("OFF") },
            HistoryEventDetails::Options { .. }
            | HistoryEventDetails::Warning { .. }
            | HistoryEventDetails::Config { .. }
            | HistoryEventDetails::ConfigRight => return None,
        };
        Some((event.record.clone()?, state))
    }

    fn states(job: &NotificationJob) -> Vec<(RecordIdentity, State)> {
        match job {
            NotificationJob::Message(message) => Self::state(message).into_iter().collect(),
            NotificationJob::Ping(_) => Vec::new(),
            NotificationJob::RecordStates(records) => records
                .iter()
                .map(|RecordHealth { record, values, health }| {
                    let problem = match health {
                        RecordHealthState::Healthy => "OFF",
                        RecordHealthState::Failing => "ON",
                    };
                    let value = values.as_ref().map(|values| state_text(values));
                    (record.clone(), State { value, problem: Some(problem) })
                })
                .collect(),
        }
    }

    fn records(&self) -> MutexGuard<'_, KnownRecords> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes the states that a job contains.
    fn note_records(&self, job: &NotificationJob) {
        let mut records = self.records();
        records.update(Self::states(job));
        if let NotificationJob::RecordStates(configured) = job {
            records.retain(configured);
        }
    }

    /// The retained messages for all records. An empty one deletes the previous one (MQTT 3.1.1 §3.3.1.3).
    fn retained_publications(&self) -> Vec<Publication> {
        let (prefix, discovery) = (self.text("topic_prefix"), self.text("discovery_prefix"));
        let records = self.records();
        let mut publications = Vec::new();
        let mut add = |topic: String, payload: Vec<u8>| {
            publications.push(Publication { topic, payload, retain: Retain::Retained });
        };
        let announce =
            |record| discovery::discovery_messages(&discovery, &prefix, record, &record.name_and_type());
        for record in &records.removed {
            let topic = discovery::record_topic(&prefix, record);
            for (topic, _) in announce(record) {
                add(topic, Vec::new());
            }
            add(format!("{topic}/value"), Vec::new());
            add(format!("{topic}/problem"), Vec::new());
        }
        for (record, state) in &records.states {
            let topic = discovery::record_topic(&prefix, record);
            for (topic, payload) in announce(record) {
                add(topic, payload);
            }
            if let Some(value) = &state.value {
                add(format!("{topic}/value"), value.clone().into_bytes());
            }
            if let Some(problem) = state.problem {
                add(format!("{topic}/problem"), problem.as_bytes().to_vec());
            }
        }
        if !records.states.is_empty() {
            add(discovery::status_topic(&prefix), b"online".to_vec());
        }
        publications
    }

    /// Publishes what the broker has not received yet. Without a job, it repeats that Dynflare is online: the will of an
    /// earlier connection or of another replica can arrive at any time.
    async fn deliver(&self, job: Option<&NotificationJob>) -> Result<(), Fault> {
        let status_topic = discovery::status_topic(&self.text("topic_prefix"));
        let mut broker = self.broker.lock().await;
        let is_reconfigured = broker.network.has_changed().unwrap_or(false);
        let network = broker.network.borrow_and_update().clone();
        let open = match broker.connection.take() {
            Some(connection) if is_reconfigured => {
                connection.disconnect();
                None
            }
            Some(mut connection) => connection.is_alive().await.then_some(connection),
            None => None,
        };
        let is_new = open.is_none();
        let mut connection = match open {
            Some(connection) => connection,
            None => self.connect(&network, &status_topic).await?,
        };
        if is_new && !broker.is_interrupted {
            broker.retained.clear();
        } else if is_new || job.is_none() {
            broker.retained.remove(&status_topic);
        }
        let is_continued = is_new && broker.is_interrupted;
        broker.is_interrupted = true;
        if let Some(NotificationJob::Message(message)) = job
            && !self.has_received(&message.id)
        {
            let (topic, payload) =
                (format!("{}/news", self.text("topic_prefix")), message.to_json().to_string().into_bytes());
            let event = Publication { topic, payload, retain: Retain::NotRetained };
            connection.publish(vec![event], |_| self.records().last_event.clone_from(&message.id)).await?;
        }
        let mut publications = self.retained_publications();
        publications.retain(|one| broker.retained.get(&one.topic) != Some(&one.payload));
        let retained = &mut broker.retained;
        connection.publish(publications, |one| drop(retained.insert(one.topic, one.payload))).await?;
        self.records().removed.clear();
        if is_continued {
            // The broker may have been restarted during the interruption. The next delivery publishes all again.
            broker.retained.clear();
        }
        broker.is_interrupted = false;
        broker.connection = Some(connection);
        Ok(())
    }

    /// Whether the broker has acknowledged the event with this identifier.
    fn has_received(&self, event: &str) -> bool {
        self.records().last_event == event
    }

    /// Opens a connection and logs in.
    async fn connect(&self, network: &Network, status_topic: &str) -> Result<MqttConnection, Fault> {
        let (security, default_port) = match self.text("security").as_str() {
            "tls" => (TransportSecurity::Tls, 8883),
            _ => (TransportSecurity::Plain, 1883),
        };
        let server = Endpoint::parse(&self.text("server"), default_port)
            .map_err(|error| Fault::new(FaultClass::Invalid, error.to_string()))?;
        let (name, password) = (self.settings.text("username"), self.settings.text("password"));
        let login = name.as_deref().map(|name| (name, password.as_deref()));
        let mut phase = RequestPhase::Connect;
        let connect = async {
            let stream = server.connect(network, ConnectionRoute::default(), security, &mut phase).await;
            let stream = stream.map_err(|error| error.into_fault(RequestEffect::Read))?;
            phase = RequestPhase::Exchange;
            MqttConnection::log_in(stream, &server, (status_topic, b"offline"), login).await
        };
        let result = tokio::time::timeout(TIMEOUT, connect).await;
        result.unwrap_or_else(|_| {
            let error = server.timeout_error(network, phase, TIMEOUT);
            Err(error.into_fault(RequestEffect::Read))
        })
    }
}

/// Formats values as the state of a sensor.
fn state_text(values: &[String]) -> String {
    let text = if values.is_empty() { "none".to_owned() } else { values.join(", ") };
    text.chars().take(MAX_STATE_LENGTH).collect()
}

impl NotificationChannel for MqttChannel {
    fn send<'a>(&'a self, job: &'a NotificationJob) -> BoxFuture<'a, Result<(), Fault>> {
        self.note_records(job);
        Box::pin(self.deliver(Some(job)))
    }

    fn resend_effect(&self, job: &NotificationJob) -> NotificationResendEffect {
        match job {
            NotificationJob::Message(message) if !self.has_received(&message.id) => {
                NotificationResendEffect::Duplicate
            }
            NotificationJob::Message(_) | NotificationJob::Ping(_) | NotificationJob::RecordStates(_) => {
                NotificationResendEffect::None
            }
        }
    }

    fn keep_alive(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            loop {
                tokio::time::sleep(Duration::from_secs((packet::KEEP_ALIVE / 2).into())).await;
                if !self.records().states.is_empty() {
                    // The next job reports a failure that persists.
                    let _ = self.deliver(None).await;
                }
            }
        })
    }

    fn finish(&self) {
        if let Some(connection) = self.broker.try_lock().ok().and_then(|mut broker| broker.connection.take())
        {
            connection.disconnect();
        }
    }
}
