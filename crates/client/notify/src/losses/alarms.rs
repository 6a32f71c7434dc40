//! The alarms that targets certainly lack. Each is sent again hourly while its problem lasts.

use crate::alarm_log::{AlarmLog, AlarmState};
use crate::losses::MessageLosses;
use crate::retry::MAX_DELAY;
use dynflare_core::incident::FORGOTTEN_AFTER;
use dynflare_core::wording::Wording;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::fault_text::waiting_hint;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{DaemonStatus, RecordCondition, RecordStatus};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The seconds from one attempt to the next. An hourly run from cron must not miss its turn because
/// the previous one was slow.
const INTERVAL: u64 = 60 * 60 - 30;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct MissingAlarm {
    target: String,
    /// When it is sent again, in seconds since 1970-01-01 UTC.
    due: u64,
    event: HistoryEvent,
    #[serde(flatten)]
    wording: Wording,
}

/// A target needs only the latest alarm of each kind about a record.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum AlarmKind {
    Failure,
    Warning,
    Config,
}

impl MissingAlarm {
    fn key(&self) -> (String, Option<RecordIdentity>, AlarmKind) {
        let kind = match self.event.details {
            HistoryEventDetails::Warning { .. } => AlarmKind::Warning,
            HistoryEventDetails::Config { .. } => AlarmKind::Config,
            _ => AlarmKind::Failure,
        };
        (self.target.clone(), self.event.record.clone(), kind)
    }

    /// Whether it is time for another attempt. The clock may have been set back.
    fn is_due(&self, now: u64) -> bool {
        self.due <= now || self.due - now > INTERVAL + MAX_DELAY.as_secs()
    }

    /// The alarm with the current cause. `None` if its problem has ended. `record` is the status of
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
            | (HistoryEventDetails::Warning { cause, hint }, Some(RecordCondition::WrongInDns)) => {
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
            (HistoryEventDetails::Warning { cause, hint }, _)
                if !self.wording.is_current() && !record?.warnings.is_empty() =>
            {
                (*cause, *hint) = problem?;
            }
            _ => return None,
        }
        Some(event)
    }
}

impl MessageLosses {
    /// Saves which alarms the targets lack. `now` is in seconds since 1970-01-01 UTC.
    pub fn note_alarms(&mut self, log: &AlarmLog, now: u64) {
        let steps = log.take();
        if steps.is_empty() {
            return;
        }

        self.change(|content| {
            let mut alarms: BTreeMap<_, _> =
                content.alarms.drain(..).map(|alarm| (alarm.key(), alarm)).collect();
            for step in &steps {
                for event in &step.message.events {
                    let event = HistoryEvent { ballots: Vec::new(), ..event.clone() };
                    let alarm = MissingAlarm {
                        target: step.target.to_string(),
                        due: 0,
                        event,
                        wording: Wording::current(),
                    };
                    let key = alarm.key();

                    // A newer alarm may wait behind this one.
                    let newer = alarm.event.at + 1..=now;
                    if alarms.get(&key).is_some_and(|known| newer.contains(&known.event.at)) {
                        continue;
                    }
                    match step.state {
                        AlarmState::Sent => drop(alarms.remove(&key)),
                        AlarmState::Missing(wait) => {
                            let wait = wait.unwrap_or_default().min(MAX_DELAY).as_secs();
                            alarms
                                .insert(key, MissingAlarm { due: now + wait + INTERVAL, ..alarm });
                        }
                    }
                }
            }
            content.alarms = alarms.into_values().collect();
        });
    }

    /// Forgets the alarms whose problem has ended, and returns those that each target gets again.
    pub fn take_due_alarms(
        &mut self,
        status: &DaemonStatus,
        is_configured: impl Fn(&str) -> bool,
    ) -> BTreeMap<String, Vec<HistoryEvent>> {
        let now = status.at;
        let records: BTreeMap<&RecordIdentity, &RecordStatus> =
            status.records.iter().map(|record| (&record.record, record)).collect();

        let mut due = BTreeMap::<String, Vec<HistoryEvent>>::new();
        self.change(|content| {
            due.clear();
            content.alarms.retain_mut(|alarm| {
                let record = alarm.event.record.as_ref().map(|record| records.get(record).copied());
                // Cron jobs with different records and targets can share the directory.
                if record == Some(None) || !is_configured(&alarm.target) {
                    return alarm.due.abs_diff(now) < FORGOTTEN_AFTER;
                }

                let Some(event) = alarm.current_event(status, record.flatten()) else {
                    return false;
                };
                if alarm.is_due(now) {
                    alarm.due = now + INTERVAL;
                    due.entry(alarm.target.clone()).or_default().push(event);
                }
                true
            });
        });
        due
    }

    /// The first time after this one at which an alarm is due.
    pub fn next_alarm(&self, after: u64) -> Option<u64> {
        self.content.alarms.iter().map(|alarm| alarm.due).filter(|due| *due > after).min()
    }

    /// Whether the next process will know the current results.
    pub fn is_saved(&self) -> bool {
        !self.is_unsaved
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::saved_state::RecordWarning;
    use dynflare_report::status::RecordState;
    use serde_json::json;

    #[test]
    fn a_missing_warning_of_an_earlier_version_is_sent_in_the_new_words() {
        let details = HistoryEventDetails::Warning { cause: "old words".into(), hint: None };
        let event = HistoryEvent::new(1, RecordIdentity::default(), details);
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
