//! The alarms that targets certainly lack. Each is sent again while its problem lasts.
//!
//! A recovery that people have not received takes the place of its alarm, until a newer alarm
//! replaces it.
//!
//! The message about hostnames that were left behind is treated like an alarm, because it is only
//! raised once. Its problem lasts while the status lists the hostname.

use crate::alarm_log::{AlarmLog, AlarmState, AlarmStep};
use crate::context::is_offline;
use crate::losses::MessageLosses;
use crate::losses::schedule::AlarmSchedule;
use crate::message::is_left_behind;
use dynflare_core::Timestamp;
use dynflare_core::decision::PUBLICATION_TIME;
use dynflare_core::failure::incident::FORGOTTEN_AFTER;
use dynflare_core::saved_state::notice::wording::Wording;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::fault_text::waiting_hint;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{
    DaemonStatus, EndedFailure, FailureImpact, RecordCondition, RecordStatus, record_impacts,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// For how long a recovery is repeated. Unlike an alarm, it can stay true forever.
const RECOVERY_LIFETIME: Duration = Duration::from_hours(24);

/// An alarm or a recovery that a target gets again.
#[derive(Debug)]
pub struct DueAlarm {
    pub(crate) event: HistoryEvent,
    pub(crate) ended_failure: Option<EndedFailure>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct MissingAlarm {
    target: String,
    #[serde(flatten)]
    schedule: AlarmSchedule,
    event: HistoryEvent,
    /// The error that a recovery has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    last_error: Option<String>,
    /// See [`EndedFailure::needs_no_update`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    needs_no_update: bool,
    #[serde(flatten)]
    wording: Wording,
}

/// A target needs only the latest alarm of each kind about a record.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum AlarmKind {
    Failure,
    Warning,
    LeftBehind,
    Config,
}

impl MissingAlarm {
    /// The entry for one event of a step's message.
    fn new(step: &AlarmStep, event: &HistoryEvent, now: Timestamp) -> Self {
        let schedule = match step.state {
            AlarmState::Offline => AlarmSchedule::during_outage(event.at, now),
            AlarmState::Missing(wait) => AlarmSchedule::hourly(wait, now),
            AlarmState::Sent => AlarmSchedule::hourly(None, now),
        };
        let failure =
            step.message.context.as_ref().and_then(|context| context.ended_failure(event));

        Self {
            target: step.target.to_string(),
            schedule,
            event: HistoryEvent { ballots: Vec::new(), ..event.clone() },
            last_error: failure.map(|failure| failure.cause.clone()),
            needs_no_update: failure.is_some_and(|failure| failure.needs_no_update),
            wording: Wording::current(),
        }
    }

    fn key(&self) -> (String, Option<RecordIdentity>, AlarmKind) {
        let kind = match self.event.details {
            HistoryEventDetails::Warning { left_behind: Some(_), .. } => AlarmKind::LeftBehind,
            HistoryEventDetails::Warning { .. } => AlarmKind::Warning,
            HistoryEventDetails::Config { .. } => AlarmKind::Config,
            _ => AlarmKind::Failure,
        };
        (self.target.clone(), self.event.record.clone(), kind)
    }

    fn has_expired(&self, now: Timestamp) -> bool {
        self.event.details.is_recovered() && self.event.at.distance(now) >= RECOVERY_LIFETIME
    }

    /// Whether the address has just become outdated. That causes a further alarm, and repeating this
    /// one with the current facts would tell the target the same twice.
    fn is_about_to_be_replaced(
        &self,
        record: Option<&RecordStatus>,
        checked_at: Option<Timestamp>,
    ) -> bool {
        let Some(since) = record.and_then(|record| record.outdated_since) else { return false };

        let is_recent = checked_at.is_some_and(|at| at.distance(since) < PUBLICATION_TIME);
        self.event.details.is_alarm() && !self.event.has_wrong_address() && is_recent
    }

    /// The address may have changed since the recovery, so it is never called the same.
    fn ended_failure(&self) -> Option<EndedFailure> {
        Some(EndedFailure {
            cause: self.last_error.clone()?,
            has_same_values: false,
            needs_no_update: self.needs_no_update,
        })
    }

    /// The warning about a hostname that was left behind, in the words of the `current` warnings.
    /// Its own text may name hostnames that the user has corrected since.
    fn current_left_behind(&self, current: &[HistoryEvent]) -> Option<HistoryEvent> {
        let warning = current.iter().find(|warning| warning.record == self.event.record)?;
        Some(HistoryEvent { details: warning.details.clone(), ..self.event.clone() })
    }

    /// The alarm with the current cause. `None` if it is not true now. `record` is the status of
    /// its record, if it has one.
    fn current_event(
        &self,
        status: &DaemonStatus,
        record: Option<&RecordStatus>,
    ) -> Option<HistoryEvent> {
        let condition = record.map(RecordStatus::condition);
        let problem = record.and_then(|record| record.explain_problems().next()).map(|problem| {
            let hint = problem.hint.unwrap_or_else(|| waiting_hint(None));
            (problem.cause, Some(hint.steps().to_owned()))
        });

        let mut event = self.event.clone();
        match (&mut event.details, condition) {
            (HistoryEventDetails::Config { cause }, _) => *cause = status.config_mistake.clone()?,
            (HistoryEventDetails::Failing { cause, .. }, None) => {
                *cause = status.failure()?.sentence();
            }
            (
                HistoryEventDetails::Failing { cause, hint, .. }
                | HistoryEventDetails::Refused { cause, hint },
                Some(RecordCondition::Failing),
            )
            | (
                HistoryEventDetails::Warning { cause, hint, .. },
                Some(RecordCondition::WrongInDns),
            ) => {
                (*cause, *hint) = problem?;
            }
            // The status describes the lost address in other words.
            (
                HistoryEventDetails::Warning { .. },
                Some(RecordCondition::Outdated | RecordCondition::AddressGone),
            ) => {}
            (HistoryEventDetails::Warning { cause, .. }, _)
                if record?.problems().any(|(current, _)| current == cause) => {}
            // Another version may have described the same warning in other words.
            (HistoryEventDetails::Warning { cause, hint, .. }, _)
                if !self.wording.is_current() && !record?.warnings.is_empty() =>
            {
                (*cause, *hint) = problem?;
            }
            (HistoryEventDetails::Recovered { .. }, None) if status.failure().is_none() => {}
            (HistoryEventDetails::Recovered { skipped, .. }, Some(condition))
                if !condition.is_failure() && condition.is_accepted() != *skipped => {}
            _ => return None,
        }
        Some(event)
    }
}

impl MessageLosses {
    /// Saves which alarms the targets lack.
    pub fn note_alarms(&mut self, log: &AlarmLog, now: Timestamp) {
        let steps = log.take();
        if steps.is_empty() {
            return;
        }

        self.change(|content| {
            let mut alarms: BTreeMap<_, _> =
                content.alarms.drain(..).map(|alarm| (alarm.key(), alarm)).collect();
            for step in &steps {
                for event in step.message.essential_events() {
                    let alarm = MissingAlarm::new(step, event, now);
                    let key = alarm.key();

                    // A newer alarm may wait behind this one.
                    let newer = alarm.event.at.plus(Duration::from_secs(1))..=now;
                    if alarms.get(&key).is_some_and(|known| newer.contains(&known.event.at)) {
                        continue;
                    }
                    if step.state == AlarmState::Sent || alarm.has_expired(now) {
                        alarms.remove(&key);
                    } else {
                        alarms.insert(key, alarm);
                    }
                }
            }
            content.alarms = alarms.into_values().collect();
        });
    }

    /// Forgets the alarms whose problem has ended, and returns those that each target gets again.
    /// After an outage, updates get `reconnection_time` seconds to recover before an alarm is due.
    pub fn take_due_alarms(
        &mut self,
        status: &DaemonStatus,
        reconnection_time: Duration,
        is_configured: impl Fn(&str) -> bool,
    ) -> BTreeMap<String, Vec<DueAlarm>> {
        let now = status.at;
        let is_offline = is_offline(status);
        let records: BTreeMap<&RecordIdentity, &RecordStatus> =
            status.records.iter().map(|record| (&record.record, record)).collect();
        let impacts = record_impacts(status);
        let left_behind = status.left_behind.as_ref().map(|note| note.warnings(now));
        let left_behind = left_behind.unwrap_or_default();

        let mut due = BTreeMap::<String, Vec<DueAlarm>>::new();
        self.change(|content| {
            due.clear();
            content.alarms.retain_mut(|alarm| {
                let identity = alarm.event.record.as_ref();
                let record = identity.and_then(|identity| records.get(identity).copied());
                let (event, is_in_status) = if is_left_behind(&alarm.event) {
                    let event = alarm.current_left_behind(&left_behind);
                    let is_listed = event.is_some();
                    (event, is_listed)
                } else {
                    (alarm.current_event(status, record), identity.is_none() || record.is_some())
                };

                // Cron jobs with different records and targets can share the directory.
                if !is_in_status || !is_configured(&alarm.target) {
                    return alarm.schedule.due.distance(now) < FORGOTTEN_AFTER;
                }
                let Some(mut event) = event else {
                    // A recovery is true again after a failure that is too brief for an alarm.
                    return alarm.event.details.is_recovered() && !alarm.has_expired(now);
                };

                if is_offline {
                    alarm.schedule.note_offline();
                } else {
                    alarm.schedule.note_online(now.plus(reconnection_time));
                }
                let checked_at = checked_at(status, record);
                if alarm.schedule.is_due(checked_at, now)
                    && !alarm.is_about_to_be_replaced(record, checked_at)
                {
                    alarm.schedule = AlarmSchedule::hourly(None, now);
                    if event.details.is_alarm() {
                        event.note_impact(identity.and_then(|identity| impacts.get(identity)));
                        event.impact = event.impact.map(at_least);
                    }
                    let repetition = DueAlarm { event, ended_failure: alarm.ended_failure() };
                    due.entry(alarm.target.clone()).or_default().push(repetition);
                }
                true
            });
        });
        due
    }

    /// The first time after this one at which an alarm is due.
    pub fn next_alarm(&self, after: Timestamp) -> Option<Timestamp> {
        let deadlines = self.content.alarms.iter().map(|alarm| alarm.schedule.deadline());
        deadlines.filter(|deadline| *deadline > after).min()
    }

    /// Whether the next process will know the current results.
    pub fn is_saved(&self) -> bool {
        !self.is_unsaved
    }
}

/// The impact in a repeated alarm. That keeps its original time, at which its duration ends.
fn at_least(impact: FailureImpact) -> FailureImpact {
    match impact {
        FailureImpact::WrongAddress { since, .. } => {
            FailureImpact::WrongAddress { since, or_earlier: true }
        }
        FailureImpact::RightAddress | FailureImpact::Unknown => impact,
    }
}

/// When the last check has ended. `None` while it waits for the provider of this record.
fn checked_at(status: &DaemonStatus, record: Option<&RecordStatus>) -> Option<Timestamp> {
    if record.is_some_and(|record| record.unanswered.is_some()) {
        return None;
    }
    // The status of a single run has no round, and is created when the check ends.
    Some(status.round.as_ref().map_or(status.at, |round| round.at))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::NotificationMessage;
    use dynflare_core::saved_state::RecordWarning;
    use dynflare_messages::clean::Cleaner;
    use dynflare_report::status::RecordState;
    use serde_json::json;
    use std::sync::Arc;

    const HOUR: u64 = 60 * 60;

    fn status_with_left_behind(at: Timestamp, names: &[&str]) -> DaemonStatus {
        let record = |name| json!({ "account": "cloudflare", "name": name, "type": "A", "address": "203.0.113.7" });
        let records: Vec<_> = names.iter().map(record).collect();
        let note = json!({ "count": names.len(), "records": records, "hint": "add them" });
        let left_behind = Some(serde_json::from_value(note).expect("a note"));
        DaemonStatus { at, left_behind, ..DaemonStatus::default() }
    }

    #[test]
    fn a_lost_message_about_old_addresses_is_repeated_until_it_has_arrived_once() {
        let mut losses = MessageLosses::read(None);
        let note_step = |losses: &mut MessageLosses, events: &[HistoryEvent], state, now| {
            let log = AlarmLog::default();
            let events: Vec<_> = events.iter().collect();
            for message in NotificationMessage::for_causes(&events, &Cleaner::default()) {
                log.note(&"phone".into(), &Arc::new(message), state);
            }
            losses.note_alarms(&log, now);
        };
        let take_due = |losses: &mut MessageLosses, now, names: &[&str]| -> Vec<HistoryEvent> {
            let due = losses.take_due_alarms(
                &status_with_left_behind(now, names),
                Duration::ZERO,
                |_| true,
            );
            due.into_values().flatten().map(|alarm| alarm.event).collect()
        };

        let both = ["mc.example.org", "tv.example.org"];
        let warnings = status_with_left_behind(Timestamp::EPOCH, &both)
            .left_behind
            .expect("a note")
            .warnings(Timestamp::EPOCH);
        note_step(&mut losses, &warnings, AlarmState::Missing(None), Timestamp::EPOCH);
        assert_eq!(take_due(&mut losses, Timestamp::from_secs(60), &both), []);

        // The user has corrected one of the hostnames in the meantime.
        let repeated = take_due(&mut losses, Timestamp::from_secs(HOUR), &both[1..]);
        let causes: Vec<_> = repeated.iter().map(|event| event.details.cause()).collect();
        let cause = "tv.example.org still points to 203.0.113.7, and Dynflare does not update it";
        assert_eq!(causes, [Some(cause)]);

        note_step(&mut losses, &repeated, AlarmState::Sent, Timestamp::from_secs(HOUR));
        assert_eq!(take_due(&mut losses, Timestamp::from_secs(3 * HOUR), &both[1..]), []);
    }

    #[test]
    fn a_missing_warning_of_an_earlier_version_is_sent_in_the_new_words() {
        let details = HistoryEventDetails::warning("old words".into(), None);
        let event = HistoryEvent::new(Timestamp::from_secs(1), RecordIdentity::default(), details);
        let saved = json!({ "target": "phone", "due": 2, "event": event });
        let mut alarm: MissingAlarm = serde_json::from_value(saved).expect("an alarm");
        let record = RecordStatus {
            state: RecordState::Unchanged,
            warnings: vec![RecordWarning { cause: "new words".into(), hint: None, differs: true }],
            ..RecordStatus::default()
        };
        let status = DaemonStatus::default();

        let event = alarm.current_event(&status, Some(&record)).expect("the warning lasts");
        assert_eq!(event.details.cause(), Some("new words"));

        alarm.wording = Wording::current();
        assert_eq!(alarm.current_event(&status, Some(&record)), None);
    }
}
