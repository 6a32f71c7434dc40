//! A target behind an MQTT broker. Events are published as JSON on one topic. The values and the
//! health of each record have their own retained topics, which are announced to Home Assistant.
//!
//! When the connection ends or stays silent, the broker publishes that Dynflare is offline, and
//! Home Assistant shows the entities as unavailable. A single run that ends normally stays online,
//! because it cannot know when the next one is due.
//!
//! A broker can lose retained messages when it restarts. So all of them are published again after
//! each new connection, and otherwise only those that have changed. The packets are encoded by
//! `packet`, because no maintained crate publishes MQTT 3.1.1 over a connection of the caller
//! without a permanent event loop, or without more dependencies than the 90 lines are worth.

use crate::channel::{NotificationChannel, NotificationJob, RecordHealth};
use async_trait::async_trait;
use connection::{MqttConnection, Publication};
use dynflare_core::fault::Fault;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::debug_log::DebugEntry;
use dynflare_net::{
    ConnectionRoute, Endpoint, Network, RequestEffect, RequestPhase, TransportSecurity,
};
use dynflare_notification_services::settings::NotificationSettings;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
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
    retained: BTreeMap<String, String>,
    /// Whether the last delivery was interrupted. The next one continues it, also on a new
    /// connection.
    is_interrupted: bool,
}

/// The content of a record's topics.
#[derive(Debug, Default)]
struct State {
    value: Option<String>,
    has_problem: bool,
}

impl KnownRecords {
    /// Notes the state of a record. Without values, the previous ones stay.
    fn note_state(
        &mut self,
        record: &RecordIdentity,
        values: Option<&[String]>,
        has_problem: bool,
    ) {
        self.removed.remove(record);
        let state = self.states.entry(record.clone()).or_default();
        *state = State { value: values.map(state_text).or(state.value.take()), has_problem };
    }

    /// Notes the state of a record after an event.
    fn note_event(&mut self, event: &HistoryEvent) {
        let Some(record) = &event.record else { return };
        match &event.details {
            HistoryEventDetails::Changed { from: _, to } => {
                self.note_state(record, Some(to), false);
            }
            HistoryEventDetails::Failing { .. } | HistoryEventDetails::Refused { .. } => {
                self.note_state(record, None, true);
            }
            HistoryEventDetails::Recovered { .. } => self.note_state(record, None, false),
            HistoryEventDetails::Options { .. }
            | HistoryEventDetails::Warning { .. }
            | HistoryEventDetails::Config { .. }
            | HistoryEventDetails::Ended { .. }
            | HistoryEventDetails::Problem { .. }
            | HistoryEventDetails::Gap { .. }
            | HistoryEventDetails::AddressLost { .. }
            | HistoryEventDetails::Address { .. }
            | HistoryEventDetails::Task { .. }
            | HistoryEventDetails::ConfigRight => {}
        }
    }

    /// Notes the states of all configured records. The others were removed.
    fn note_configured(&mut self, configured: &[RecordHealth]) {
        // Noting the state of a record takes it off this list.
        self.removed.extend(self.states.keys().cloned());
        for RecordHealth { record, values, has_problem } in configured {
            self.note_state(record, values.as_deref(), *has_problem);
        }
        self.states.retain(|record, _| !self.removed.contains(record));
    }
}

impl MqttChannel {
    pub(super) fn new(settings: &NotificationSettings, network: watch::Receiver<Network>) -> Self {
        let broker = BrokerState {
            network,
            connection: None,
            retained: BTreeMap::new(),
            is_interrupted: false,
        };
        Self { settings: settings.clone(), records: Mutex::default(), broker: broker.into() }
    }

    fn text(&self, key: &str) -> String {
        self.settings.text(key).unwrap_or_default()
    }

    /// The retained messages for all records. An empty one deletes the previous one (MQTT 3.1.1
    /// §3.3.1.3).
    fn retained_publications(&self) -> Vec<Publication> {
        let (prefix, discovery) = (self.text("topic_prefix"), self.text("discovery_prefix"));
        let records = self.records.lock();
        let messages = |record, value: Option<String>, problem: &str| {
            let topic = discovery::record_topic(&prefix, record);
            let mut messages = discovery::discovery_messages(&discovery, &prefix, record);
            messages.extend(value.map(|value| (format!("{topic}/value"), value)));
            messages.push((format!("{topic}/problem"), problem.to_owned()));
            messages
        };
        // An empty message deletes the retained one.
        let deleted =
            records.removed.iter().flat_map(|record| messages(record, Some(String::new()), ""));
        let current = records.states.iter().flat_map(|(record, state)| {
            messages(record, state.value.clone(), if state.has_problem { "ON" } else { "OFF" })
        });
        let online = (!records.states.is_empty())
            .then(|| (discovery::status_topic(&prefix), "online".to_owned()));
        let all = deleted.map(|(topic, _)| (topic, String::new())).chain(current).chain(online);
        all.map(|(topic, payload)| Publication { topic, payload, is_retained: true }).collect()
    }

    /// Publishes what the broker has not received yet. Without a job, it repeats that Dynflare is
    /// online: the will of an earlier connection or of another replica can arrive at any time.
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
            let topic = format!("{}/news", self.text("topic_prefix"));
            let event =
                Publication { topic, payload: message.to_json().to_string(), is_retained: false };
            connection
                .publish(vec![event], |_| self.records.lock().last_event.clone_from(&message.id))
                .await?;
        }
        let mut publications = self.retained_publications();
        publications.retain(|one| broker.retained.get(&one.topic) != Some(&one.payload));
        let retained = &mut broker.retained;
        connection
            .publish(publications, |one| drop(retained.insert(one.topic, one.payload)))
            .await?;
        self.records.lock().removed.clear();
        if is_continued {
            // The broker may have been restarted during the interruption. The next delivery
            // publishes all again.
            broker.retained.clear();
        }
        broker.is_interrupted = false;
        broker.connection = Some(connection);
        Ok(())
    }

    /// Whether the broker has acknowledged the event with this identifier.
    fn has_received(&self, event: &str) -> bool {
        self.records.lock().last_event == event
    }

    fn server_and_security(&self) -> Result<(Endpoint, TransportSecurity), Fault> {
        let (security, default_port) = match self.text("security").as_str() {
            "tls" => (TransportSecurity::Tls, 8883),
            _ => (TransportSecurity::Plain, 1883),
        };
        Ok((self.settings.server(default_port)?, security))
    }

    /// Opens a connection and logs in.
    async fn connect(
        &self,
        network: &Network,
        status_topic: &str,
    ) -> Result<MqttConnection, Fault> {
        let (server, security) = self.server_and_security()?;
        let (name, password) = (self.settings.text("username"), self.settings.text("password"));
        let login = name.as_deref().map(|name| (name, password.as_deref()));
        let mut phase = RequestPhase::Connect;
        let connect = async {
            let stream =
                server.connect(network, ConnectionRoute::default(), security, &mut phase).await;
            let stream = stream.map_err(|error| error.into_fault(RequestEffect::Read))?;
            phase = RequestPhase::Exchange;
            MqttConnection::log_in(stream, &server, (status_topic, b"offline"), login).await
        };
        let result = tokio::time::timeout(TIMEOUT, connect).await;
        result.map_err(|_| {
            server.timeout_error(network, phase, TIMEOUT).into_fault(RequestEffect::Read)
        })?
    }
}

/// Formats values as the state of a sensor.
fn state_text(values: &[String]) -> String {
    let text = if values.is_empty() { "none".to_owned() } else { values.join(", ") };
    text.chars().take(MAX_STATE_LENGTH).collect()
}

#[async_trait]
impl NotificationChannel for MqttChannel {
    async fn send(&self, job: &NotificationJob) -> Result<(), Fault> {
        match job {
            NotificationJob::Message(message) => {
                if let Some(event) = message.event() {
                    self.records.lock().note_event(event);
                }
            }
            NotificationJob::RecordStates(configured) => {
                self.records.lock().note_configured(configured);
            }
            NotificationJob::Ping(_) => {}
        }

        let entry = DebugEntry::for_server("MQTT", self.server_and_security()?.0);
        let result = self.deliver(Some(job)).await;
        entry.finish_with_fault(result.as_ref().err());
        result
    }

    fn is_idempotent(&self, job: &NotificationJob) -> bool {
        let NotificationJob::Message(message) = job else { return true };
        self.has_received(&message.id)
    }

    async fn keep_alive(&self) {
        loop {
            tokio::time::sleep(Duration::from_secs((packet::KEEP_ALIVE / 2).into())).await;
            if !self.records.lock().states.is_empty() {
                // The next job reports a failure that persists.
                let _ = self.deliver(None).await;
            }
        }
    }

    fn finish(&self) {
        if let Some(connection) =
            self.broker.try_lock().ok().and_then(|mut broker| broker.connection.take())
        {
            connection.disconnect();
        }
    }
}
