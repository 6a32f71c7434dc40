//! Converts events to messages: title, text, hint, and a JSON object for programs.
//!
//! People get one message for all records with the same cause, as in `dynflare status`. Programs get one for each
//! record.

use dynflare_report::clean::Cleaner;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, HistoryEventKind, RecordIdentity};
use dynflare_report::shell::adapt_commands;
use dynflare_report::words::group;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

mod wording;

/// A notification for people and programs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotificationMessage {
    /// A unique identifier: 32 hexadecimal digits, the same for all attempts.
    pub id: String,
    /// When it happened, in seconds since 1970-01-01 UTC.
    pub at: u64,
    /// The kind of the event, or `test`.
    pub kind: &'static str,
    /// The title: a few words.
    pub title: String,
    /// One sentence, without a final period. Several changes have a line each.
    pub text: String,
    /// What the user can do, if necessary.
    pub hint: Option<String>,
    /// Whether the user has to act.
    pub urgency: Urgency,
    /// The events: one for each record. Empty for a test.
    events: Vec<HistoryEvent>,
}

/// Whether the user has to act.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Urgency {
    /// No.
    Normal,
    /// Yes.
    Urgent,
}

impl NotificationMessage {
    /// The message for an event. Known secrets are masked.
    pub fn of(event: &HistoryEvent, cleaner: &Cleaner) -> Self {
        Self::about(vec![clean_event(event, cleaner)])
    }

    /// The messages for several events: one for all changes, one for all recoveries, and otherwise one for each cause.
    pub fn for_causes(events: &[&HistoryEvent], cleaner: &Cleaner) -> Vec<Self> {
        let events = events.iter().map(|event| clean_event(event, cleaner));
        let groups = group(events.map(|event| (cause_key(&event), event)));
        groups.into_iter().map(|(_, events)| Self::about(events)).collect()
    }

    /// One message instead of two, if they have the same cause.
    pub(super) fn combine(&self, newer: &Self) -> Option<Self> {
        let key = |message: &Self| message.events.first().map(cause_key);
        if key(self) != key(newer) || self.records().is_empty() {
            return None;
        }
        Some(Self { id: self.id.clone(), ..Self::about([&self.events[..], &newer.events].concat()) })
    }

    /// Whether both messages are about the same record. Such messages must stay in their order.
    pub(super) fn has_common_record(&self, other: &Self) -> bool {
        !self.records().is_disjoint(&other.records())
    }

    fn records(&self) -> BTreeSet<&RecordIdentity> {
        self.events.iter().filter_map(|event| event.record.as_ref()).collect()
    }

    /// The message about these events, which have the same cause.
    fn about(events: Vec<HistoryEvent>) -> Self {
        let (title, text) = wording::title_and_text(&events);
        let first = events.first().expect("invariant: a message has an event");
        let (hint, urgency) = match &first.details {
            HistoryEventDetails::Changed { .. }
            | HistoryEventDetails::Options { .. }
            | HistoryEventDetails::Recovered { .. }
            | HistoryEventDetails::ConfigRight => (None, Urgency::Normal),
            HistoryEventDetails::Warning { hint, .. } => (hint.as_deref(), Urgency::Urgent),
            HistoryEventDetails::Failing { .. } => {
                (Some("run `dynflare status` to see whether it still fails"), Urgency::Urgent)
            }
            HistoryEventDetails::Refused { .. } => {
                (Some("run `dynflare plan` to see the pending changes"), Urgency::Urgent)
            }
            HistoryEventDetails::Config { .. } => {
                (Some("run `dynflare check` to see the errors"), Urgency::Urgent)
            }
        };
        let hint = hint.map(|hint| adapt_commands(hint).into_owned());
        let (at, kind) = (first.at, first.details.kind().as_str());
        Self { id: random_id(), at, kind, title, text, hint, urgency, events }
    }

    /// A test message.
    pub fn test(now: u64) -> Self {
        Self {
            id: random_id(),
            at: now,
            kind: "test",
            title: "dynflare: test message".to_owned(),
            text: "this is a test notification from dynflare".to_owned(),
            hint: None,
            urgency: Urgency::Normal,
            events: Vec::new(),
        }
    }

    /// The sentence, and the hint on a separate line.
    pub fn sentences(&self) -> String {
        match &self.hint {
            Some(hint) => format!("{}\nhint: {hint}", self.text),
            None => self.text.clone(),
        }
    }

    /// The event, if the message is about a single one.
    pub(super) fn event(&self) -> Option<&HistoryEvent> {
        if let [event] = self.events.as_slice() { Some(event) } else { None }
    }

    /// The record that the message is about, if it is a single one.
    pub fn affected_record(&self) -> Option<&RecordIdentity> {
        self.event()?.record.as_ref()
    }

    /// The cause, if the event has one.
    pub fn cause(&self) -> &str {
        self.events.first().and_then(|event| event.details.cause()).unwrap_or_default()
    }

    /// The values before a change.
    pub fn values_before(&self) -> &[String] {
        match self.event().map(|event| &event.details) {
            Some(
                HistoryEventDetails::Changed { from: Some(from), .. }
                | HistoryEventDetails::Options { to: from, .. },
            ) => from,
            Some(_) | None => &[],
        }
    }

    /// The values after a change.
    pub fn values_after(&self) -> &[String] {
        match self.event().map(|event| &event.details) {
            Some(HistoryEventDetails::Changed { to, .. } | HistoryEventDetails::Options { to, .. }) => to,
            Some(_) | None => &[],
        }
    }

    /// The JSON object for programs: the event as in the history, with `id`, `title`, `text` and `hint`.
    pub fn to_json(&self) -> Value {
        let event = self.event().and_then(|event| serde_json::to_value(event).ok());
        let mut fields = match event {
            Some(Value::Object(fields)) => fields,
            Some(_) | None => Map::from_iter([("at".to_owned(), json!(self.at))]),
        };
        let kind = fields.remove("kind");
        fields.insert("kind".to_owned(), json!(self.kind));
        if let Some(kind) = kind.filter(|kind| kind != self.kind) {
            fields.insert("what".to_owned(), kind);
        }
        for (name, text) in [("id", &self.id), ("title", &self.title), ("text", &self.text)] {
            fields.insert(name.to_owned(), json!(text));
        }
        if let Some(hint) = &self.hint {
            fields.insert("hint".to_owned(), json!(hint));
        }
        Value::Object(fields)
    }
}

/// What the records of a message have in common. An outage can end, and an address can change, for all records at once.
fn cause_key(event: &HistoryEvent) -> (HistoryEventKind, String) {
    let cause = match &event.details {
        HistoryEventDetails::Options { change, .. } => change,
        details => details.cause().unwrap_or_default(),
    };
    (event.details.kind(), cause.to_owned())
}

fn clean_event(event: &HistoryEvent, cleaner: &Cleaner) -> HistoryEvent {
    let mut event = event.clone();
    match &mut event.details {
        HistoryEventDetails::Changed { from, to } => {
            from.iter_mut().flatten().chain(to).for_each(|value| *value = cleaner.clean(value));
        }
        HistoryEventDetails::Options { change, to } => {
            to.iter_mut().chain([change]).for_each(|text| *text = cleaner.clean(text));
        }
        HistoryEventDetails::Warning { cause, hint } => {
            hint.iter_mut().chain([cause]).for_each(|text| *text = cleaner.clean(text));
        }
        HistoryEventDetails::Failing { cause, .. }
        | HistoryEventDetails::Refused { cause }
        | HistoryEventDetails::Config { cause } => {
            *cause = cleaner.clean(cause);
        }
        HistoryEventDetails::Recovered { .. } | HistoryEventDetails::ConfigRight => {}
    }
    for ballot in &mut event.ballots {
        ballot.said = cleaner.clean(&ballot.said);
    }
    event
}

/// Without a source of randomness, the time is sufficient: the identifier only has to distinguish messages.
fn random_id() -> String {
    let random = || {
        getrandom::u64().unwrap_or_else(|_| {
            let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
            now.map_or(0, |since| u64::from(since.subsec_nanos()))
        })
    };
    format!("{:016x}{:016x}", random(), random())
}

#[cfg(test)]
mod tests;
