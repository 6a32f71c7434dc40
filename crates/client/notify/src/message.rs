//! Converts events to messages: title, text, hint, and a JSON object for programs.
//!
//! Programs get one message for each record, and some webhooks one for all records with the same
//! cause. People also get changes and recoveries together, in [their own words](for_people).

use crate::context::{CheckContext, family_of};
use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::event_kind::HistoryEventKind;
use dynflare_messages::problem::hint_text;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::adapt_commands;
use dynflare_net::time::http_date;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::words::group;
use serde_json::{Value, json};
use std::collections::BTreeSet;

mod for_people;
mod wording;

/// A notification for people and programs.
#[derive(Clone, Debug)]
pub struct NotificationMessage {
    /// A unique identifier: 32 hexadecimal digits, the same for all attempts.
    pub id: String,
    /// When it happened.
    pub at: Timestamp,
    /// The kind of the event, or `test`.
    pub kind: &'static str,
    /// The title: a few words.
    pub title: String,
    /// For programs, one sentence without a final period. Several changes have a line each.
    pub text: String,
    /// What the user can do, if that is necessary and the text does not say it.
    pub hint: Option<String>,
    /// Whether the user has to act.
    pub is_urgent: bool,
    /// The events: one for each record. Empty for a test.
    pub(super) events: Vec<HistoryEvent>,
    /// The circumstances of the events. Only a message for people has them.
    pub(super) context: Option<CheckContext>,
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

    /// The same for people.
    pub(super) fn for_people(
        events: &[&HistoryEvent],
        context: &CheckContext,
        cleaner: &Cleaner,
    ) -> Vec<Self> {
        let events = events.iter().map(|event| clean_event(event, cleaner));
        let groups = group(events.map(|event| (topic_key(&event), event)));
        groups.into_iter().map(|(_, events)| Self::about(events).with_context(context)).collect()
    }

    /// Turns a message for programs into one for people.
    fn with_context(mut self, context: &CheckContext) -> Self {
        if self.has_records() {
            let hint = self.hint.take();
            (self.title, self.text) =
                for_people::title_and_text(&self.events, hint.as_deref(), context);
        }
        Self { context: Some(context.for_events(&self.events)), ..self }
    }

    /// One message instead of two, if they belong together. Two changes of a record stay apart.
    pub(super) fn combine(&self, newer: &Self) -> Option<Self> {
        let key = if self.context.is_some() { topic_key } else { cause_key };
        let has_same_key = self.events.first().map(key) == newer.events.first().map(key);
        let has_repetition = !self.kinds_by_record().is_disjoint(&newer.kinds_by_record());
        if !has_same_key || has_repetition || !self.has_records() {
            return None;
        }

        let mut context = self.context.clone();
        if let (Some(context), Some(newer)) = (&mut context, &newer.context) {
            context.records.extend(newer.records.clone());
            context.failing_hostnames.clone_from(&newer.failing_hostnames);
        }
        Some(self.rewritten([&self.events[..], &newer.events].concat(), context.as_ref()))
    }

    /// The message without some of its events. `None` if nothing is left.
    pub(super) fn without(&self, is_removed: impl Fn(&HistoryEvent) -> bool) -> Option<Self> {
        let events: Vec<_> =
            self.events.iter().filter(|event| !is_removed(event)).cloned().collect();
        if events.is_empty() {
            return None;
        }
        Some(self.rewritten(events, self.context.as_ref()))
    }

    /// A message about other events. It keeps the identifier, by which Matrix detects a duplicate.
    fn rewritten(&self, events: Vec<HistoryEvent>, context: Option<&CheckContext>) -> Self {
        let message = Self { id: self.id.clone(), ..Self::about(events) };
        match context {
            Some(context) => message.with_context(context),
            None => message,
        }
    }

    fn kinds_by_record(&self) -> BTreeSet<(Option<&RecordIdentity>, HistoryEventKind)> {
        self.events.iter().map(|event| (event.record.as_ref(), event.details.kind())).collect()
    }

    fn has_records(&self) -> bool {
        self.events.iter().any(|event| event.record.is_some())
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
            | HistoryEventDetails::Ended { .. }
            | HistoryEventDetails::Problem { .. }
            | HistoryEventDetails::Gap { .. }
            | HistoryEventDetails::AddressLost { .. }
            | HistoryEventDetails::Address { .. }
            | HistoryEventDetails::Task { .. }
            | HistoryEventDetails::ConfigRight => (None, false),
            // Another device may still update a hostname that was left behind.
            HistoryEventDetails::Warning { hint, left_behind, .. } => {
                (hint.as_deref(), left_behind.is_none())
            }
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
        Self { id: random_id(), at, kind, title, text, hint, is_urgent, events, context: None }
    }

    /// A test message.
    pub fn test(now: Timestamp) -> Self {
        Self {
            id: random_id(),
            at: now,
            kind: "test",
            title: "dynflare: test message".to_owned(),
            text: "this is a test notification from dynflare".to_owned(),
            hint: None,
            is_urgent: false,
            events: Vec::new(),
            context: None,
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

    /// The whole message, for a service that has no titles.
    pub(super) fn chat_text(&self) -> String {
        // Other texts repeat what their title says.
        if self.context.is_some() && self.has_records() {
            format!("{}\n{}", self.title, self.text)
        } else {
            self.sentences()
        }
    }

    /// Whether it tells people of a failure that was found while the machine was offline.
    pub(super) fn is_offline_alarm(&self) -> bool {
        self.context.as_ref().is_some_and(|context| context.is_offline)
            && self.events.iter().all(|event| event.details.is_alarm())
    }

    /// Whether it tells people that one of a hostname's two addresses is outdated. The other one
    /// often changes a little later.
    pub(super) fn awaits_other_ip_version(&self) -> bool {
        let Some(context) = &self.context else { return false };
        let outdated = self.events.iter().filter(|event| event.has_wrong_address());

        let families: BTreeSet<_> =
            outdated.clone().filter_map(|event| family_of(event.record.as_ref()?)).collect();
        let mut records = outdated.filter_map(|event| context.record(event));
        families.len() == 1 && records.any(|record| record.is_dual_stack)
    }

    /// The events that are sent again if the message does not arrive: alarms, hostnames that were
    /// left behind, and for people also recoveries.
    pub(super) fn essential_events(&self) -> impl Iterator<Item = &HistoryEvent> {
        self.events.iter().filter(|event| {
            let is_recovery_for_people = self.context.is_some() && event.details.is_recovered();
            self.is_urgent || is_left_behind(event) || is_recovery_for_people
        })
    }

    /// The event, if the message is about a single one.
    pub(super) fn event(&self) -> Option<&HistoryEvent> {
        if let [event] = self.events.as_slice() { Some(event) } else { None }
    }

    /// The value of one of the [placeholders](dynflare_notification_services::kinds::PLACES),
    /// except for `{json}`. `None` for other names.
    pub(super) fn placeholder(&self, name: &str) -> Option<String> {
        let record = self.event().and_then(|event| event.record.clone()).unwrap_or_default();
        let (from, to) = match self.event().map(|event| &event.details) {
            Some(HistoryEventDetails::Changed { from, to }) => (from.as_ref(), Some(to)),
            Some(HistoryEventDetails::Options { to, .. }) => (Some(to), Some(to)),
            _ => (None, None),
        };
        Some(match name {
            "account" => record.account,
            "at" => self.at.as_secs().to_string(),
            "cause" => {
                self.events.first().and_then(|event| event.details.cause()).unwrap_or("").to_owned()
            }
            "from" => from.map_or_default(|values| values.join(",")),
            "hint" => self.hint.clone().unwrap_or_default(),
            "id" => self.id.clone(),
            "kind" => self.kind.to_owned(),
            "message" => self.sentences(),
            "name" => record.name,
            "text" => self.text.clone(),
            "time" => http_date::format_utc_minutes(self.at),
            "title" => self.title.clone(),
            "to" => to.map_or_default(|values| values.join(",")),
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

/// The same for people, who get a new address and the end of a failure in one message.
fn topic_key(event: &HistoryEvent) -> (HistoryEventKind, String) {
    match event.details {
        HistoryEventDetails::Recovered { skipped: false, .. } if event.record.is_some() => {
            (HistoryEventKind::Changed, String::new())
        }
        _ => cause_key(event),
    }
}

/// Whether an event is about a hostname that still has an old address, and is not configured.
pub(super) fn is_left_behind(event: &HistoryEvent) -> bool {
    matches!(event.details, HistoryEventDetails::Warning { left_behind: Some(_), .. })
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
    // The facts for the web UI's timeline are no part of a message.
    let plain = HistoryEvent::new(event.at, event.record.clone(), event.details.clone());
    let mut event = HistoryEvent {
        ballots: event.ballots.clone(),
        impact: event.impact,
        outdated: event.outdated.clone(),
        lacks_record: event.lacks_record,
        ..plain
    };

    let texts: Vec<&mut String> = match &mut event.details {
        HistoryEventDetails::Changed { from, to } => from.iter_mut().flatten().chain(to).collect(),
        HistoryEventDetails::Options { change, to } => to.iter_mut().chain([change]).collect(),
        HistoryEventDetails::Warning { cause, hint, .. }
        | HistoryEventDetails::Refused { cause, hint }
        | HistoryEventDetails::Failing { cause, hint, .. } => {
            hint.iter_mut().chain([cause]).collect()
        }
        HistoryEventDetails::Task { summary: cause, .. }
        | HistoryEventDetails::Config { cause } => vec![cause],
        HistoryEventDetails::Recovered { .. }
        | HistoryEventDetails::Ended { .. }
        | HistoryEventDetails::Problem { .. }
        | HistoryEventDetails::Gap { .. }
        | HistoryEventDetails::AddressLost { .. }
        | HistoryEventDetails::Address { .. }
        | HistoryEventDetails::ConfigRight => Vec::new(),
    };
    let answers = event.ballots.iter_mut().map(|ballot| &mut ballot.said);
    let last_values = event.outdated.iter_mut().flat_map(|mismatch| &mut mismatch.last);
    for text in texts.into_iter().chain(answers).chain(last_values) {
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
