//! Converts events to messages: title, text, hint, and a JSON object for programs.
//!
//! People get one message for all records with the same cause, as in `dynflare status`. Programs
//! get one for each record.

use dynflare_messages::clean::Cleaner;
use dynflare_messages::event_kind::HistoryEventKind;
use dynflare_messages::problem::hint_text;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::adapt_commands;
use dynflare_net::http_date;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::words::group;
use serde_json::{Value, json};
use std::collections::BTreeSet;

mod wording;

/// A notification for people and programs.
#[derive(Clone, Debug)]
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
    pub is_urgent: bool,
    /// The events: one for each record. Empty for a test.
    pub(super) events: Vec<HistoryEvent>,
}

impl NotificationMessage {
    /// The message for an event. Known secrets are masked.
    pub fn of(event: &HistoryEvent, cleaner: &Cleaner) -> Self {
        Self::about(vec![clean_event(event, cleaner)])
    }

    /// The messages for several events: one for all changes, one for all recoveries, and otherwise
    /// one for each cause.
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
        Some(Self {
            id: self.id.clone(),
            ..Self::about([&self.events[..], &newer.events].concat())
        })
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
        let (hint, is_urgent) = match &first.details {
            HistoryEventDetails::Changed { .. }
            | HistoryEventDetails::Options { .. }
            | HistoryEventDetails::Recovered { .. }
            | HistoryEventDetails::Task { .. }
            | HistoryEventDetails::ConfigRight => (None, false),
            HistoryEventDetails::Warning { hint, .. } => (hint.as_deref(), true),
            HistoryEventDetails::Failing { hint, .. } => (
                hint.as_deref()
                    .or(Some("run `dynflare status` to see whether the problem continues")),
                true,
            ),
            HistoryEventDetails::Refused { hint, .. } => {
                (hint.as_deref().or(Some("run `dynflare plan` to see the pending changes")), true)
            }
            HistoryEventDetails::Config { .. } => {
                (Some("run `dynflare check` to see the errors"), true)
            }
        };
        let mut hint = hint.map(adapt_commands);
        if let Some(hint) = hint.as_mut().filter(|_| has_hints_for_each_name(&events)) {
            hint.push_str("; do the same for the other hostnames");
        }
        let (at, kind) = (first.at, first.details.kind().as_str());
        Self { id: random_id(), at, kind, title, text, hint, is_urgent, events }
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
            is_urgent: false,
            events: Vec::new(),
        }
    }

    /// Whether the phone should ring. A test shows the user whether it does.
    pub(super) fn should_ring(&self) -> bool {
        self.is_urgent || self.events.is_empty()
    }

    /// The sentence, and the hint on a separate line.
    pub fn sentences(&self) -> String {
        match &self.hint {
            Some(hint) => format!("{}\n{}", self.text, hint_text(hint)),
            None => self.text.clone(),
        }
    }

    /// The event, if the message is about a single one.
    pub(super) fn event(&self) -> Option<&HistoryEvent> {
        if let [event] = self.events.as_slice() { Some(event) } else { None }
    }

    /// The value of one of the [placeholders](dynflare_targets::kinds::PLACES), except for
    /// `{json}`. `None` for other names.
    pub(super) fn placeholder(&self, name: &str) -> Option<String> {
        let record = self.event().and_then(|event| event.record.clone()).unwrap_or_default();
        let (from, to) = match self.event().map(|event| &event.details) {
            Some(HistoryEventDetails::Changed { from, to }) => (from.as_ref(), Some(to)),
            Some(HistoryEventDetails::Options { to, .. }) => (Some(to), Some(to)),
            _ => (None, None),
        };
        Some(match name {
            "account" => record.account,
            "at" => self.at.to_string(),
            "cause" => {
                self.events.first().and_then(|event| event.details.cause()).unwrap_or("").to_owned()
            }
            "from" => from.map(|values| values.join(",")).unwrap_or_default(),
            "hint" => self.hint.clone().unwrap_or_default(),
            "id" => self.id.clone(),
            "kind" => self.kind.to_owned(),
            "message" => self.sentences(),
            "name" => record.name,
            "text" => self.text.clone(),
            "time" => http_date::format_utc_minutes(self.at),
            "title" => self.title.clone(),
            "to" => to.map(|values| values.join(",")).unwrap_or_default(),
            "type" => record.rtype,
            _ => return None,
        })
    }

    /// The JSON object for programs: the event as in the history, with `id`, `title`, `text` and
    /// `hint`.
    pub fn to_json(&self) -> Value {
        let mut value = self.event().map_or_else(|| json!({ "at": self.at }), |event| json!(event));
        let kind = std::mem::replace(&mut value["kind"], json!(self.kind));
        if !kind.is_null() && kind != self.kind {
            value["what"] = kind;
        }
        for (name, text) in [("id", &self.id), ("title", &self.title), ("text", &self.text)] {
            value[name] = json!(text);
        }
        if let Some(hint) = &self.hint {
            value["hint"] = json!(hint);
        }
        value
    }
}

/// What the records of a message have in common. An outage can end, and an address can change, for
/// all records at once.
fn cause_key(event: &HistoryEvent) -> (HistoryEventKind, String) {
    let cause = match &event.details {
        HistoryEventDetails::Options { change, .. } => change,
        HistoryEventDetails::Recovered { left_alone: true, .. } => "left alone",
        HistoryEventDetails::Recovered { skipped: true, .. } => "skipped",
        details => details.cause().unwrap_or_default(),
    };
    (event.details.kind(), cause.to_owned())
}

/// Whether warnings with the same cause have different hints, because each names its record.
fn has_hints_for_each_name(events: &[HistoryEvent]) -> bool {
    let mut hints = events.iter().filter_map(|event| match &event.details {
        HistoryEventDetails::Warning { hint, .. } => hint.as_ref(),
        _ => None,
    });
    hints.next().is_some_and(|first| hints.any(|hint| hint != first))
}

fn clean_event(event: &HistoryEvent, cleaner: &Cleaner) -> HistoryEvent {
    let mut event = event.clone();
    let texts: Vec<&mut String> = match &mut event.details {
        HistoryEventDetails::Changed { from, to } => from.iter_mut().flatten().chain(to).collect(),
        HistoryEventDetails::Options { change, to } => to.iter_mut().chain([change]).collect(),
        HistoryEventDetails::Warning { cause, hint }
        | HistoryEventDetails::Refused { cause, hint }
        | HistoryEventDetails::Failing { cause, hint, .. } => {
            hint.iter_mut().chain([cause]).collect()
        }
        HistoryEventDetails::Task { summary: cause, .. }
        | HistoryEventDetails::Config { cause } => vec![cause],
        HistoryEventDetails::Recovered { .. } | HistoryEventDetails::ConfigRight => Vec::new(),
    };
    for text in texts.into_iter().chain(event.ballots.iter_mut().map(|ballot| &mut ballot.said)) {
        *text = cleaner.clean(text);
    }
    event
}

/// An identifier only has to distinguish messages, so it need not be unpredictable.
fn random_id() -> String {
    format!("{:016x}{:016x}", dynflare_engine::seed(), dynflare_engine::seed())
}

#[cfg(test)]
mod tests;
