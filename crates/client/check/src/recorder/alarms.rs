//! Saves the incidents, and turns their alarms into events. The core's module `incident` explains
//! why a record that becomes outdated gets a further alarm.

use crate::recorder::Recorder;
use crate::recorder::problems::note_report;
use crate::saved_health::health;
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::{Incident, IncidentEntry, Incidents, SentNotification};
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{CurrentTime, IncidentNotification, SchedulerAction};
use dynflare_report::history_event::{EventNovelty, HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{RecordState, record_impacts};
use std::collections::{BTreeMap, BTreeSet};

/// What the results of a round mean for the user.
#[derive(Default)]
pub struct IncidentNews {
    /// The incidents that start or end according to the scheduler.
    pub events: Vec<HistoryEvent>,
    /// The further alarms. Only the saved state keeps them from being repeated.
    pub outdated_alarms: Vec<HistoryEvent>,
    /// The problems that are over, and the ends of those incidents whose recovery is reported as a
    /// warning. They are only for the history, and precede the events there.
    pub ends: Vec<HistoryEvent>,
}

/// The notifications among the scheduler's actions.
fn notifications(actions: &[SchedulerAction]) -> Vec<&IncidentNotification> {
    let mut notifications = Vec::new();
    for action in actions {
        if let SchedulerAction::Tell(notification) = action {
            notifications.push(notification);
        }
    }
    notifications
}

impl Recorder {
    /// Updates the saved incidents and problems, so that a later process knows which records have
    /// failed, and returns the events for the notifications among these actions.
    pub fn note_incidents(
        &mut self,
        actions: &[SchedulerAction],
        state: &mut SavedState,
        now: CurrentTime,
    ) -> IncidentNews {
        let notifications = &notifications(actions);
        let ended_problems = self.settle_problems(state, now.wall);
        let further = self.save_incidents(notifications, &mut health(state).incidents, now.wall);

        let event = |notification| self.incident_event(notification, now);
        let further_event =
            |alarm| HistoryEvent { novelty: EventNovelty::FurtherAlarm, ..event(alarm) };
        let mut news = IncidentNews {
            events: notifications.iter().copied().map(event).collect(),
            outdated_alarms: further.iter().map(further_event).collect(),
            ends: ended_problems,
        };
        for (notification, event) in notifications.iter().zip(&news.events) {
            if let IncidentNotification::Recovered { record, since } = **notification
                && !event.details.is_recovered()
            {
                news.ends.push(self.records[record].silent_end_event(now.wall, since));
            }
        }

        self.add_impacts(&mut news, now);
        let all = notifications.iter().copied().chain(&further);
        let alarms = all.zip(news.events.iter_mut().chain(&mut news.outdated_alarms));
        self.add_problems(
            alarms.filter_map(|(one, event)| Some((alarmed_record(one)?, event))),
            state,
        );
        self.show_problems(state);
        news
    }

    /// Links each alarm, given with the index of its record, to the problem that has caused it.
    fn add_problems<'a>(
        &self,
        alarms: impl Iterator<Item = (usize, &'a mut HistoryEvent)>,
        state: &mut SavedState,
    ) {
        let mut alarms: BTreeMap<_, _> = alarms.collect();
        let alarmed: BTreeSet<usize> = alarms.keys().copied().collect();

        for (record, index) in &self.positions {
            let Some(alarm) = alarms.remove(index) else { continue };
            let problem = state.problems().of_record(record).next().cloned();

            let is_new_record = !self.records[*index].status.has_values();
            if is_new_record
                && !alarm.has_wrong_address()
                && let Some(problem) = &problem
                && let Some(other) = other_version(record)
                && self.positions.get(&other).is_some_and(|other| !alarmed.contains(other))
                && was_reported_with(&other, problem, state)
            {
                alarm.novelty = EventNovelty::KnownToPeople;
            }
            note_report(alarm, problem, state);
        }
    }

    /// Returns the further alarms, which are saved as sent.
    fn save_incidents(
        &self,
        notifications: &[&IncidentNotification],
        incidents: &mut Incidents,
        now: Timestamp,
    ) -> Vec<IncidentNotification> {
        let alarmed: BTreeSet<usize> =
            notifications.iter().copied().filter_map(alarmed_record).collect();
        incidents.prune(now);

        let mut further = Vec::new();
        for (key, &index) in &self.positions {
            let record = &self.records[index];
            let Some(incident) = self.scheduler.incident(index) else {
                // Otherwise, the record has not been checked yet.
                if self.scheduler.is_up_to_date(index) == Some(true) {
                    incidents.end(key);
                }
                continue;
            };

            let was_reported = incidents.of(key).is_some_and(IncidentEntry::is_known_as_outdated);
            let cause = record.status.cause.as_deref().unwrap_or_default();
            incidents.note(key, incident, cause, now);
            if record.status.state != RecordState::New {
                let shown = record.complete_status().impact;
                incidents.note_values(key, &record.impact, shown);
            }

            let desired = &record.details.desired;
            let Some(saved) = incidents.of(key) else { continue };
            let lacks_reported_addresses =
                saved.has_reported_outdated == Some(true) && saved.reported_addresses.is_empty();

            if alarmed.contains(&index) && record.impact.outdated_since().is_some() {
                incidents.note_reported_addresses(key, desired);
            } else if alarmed.contains(&index) {
                incidents.note_alarm(key, was_reported);
            } else if lacks_reported_addresses {
                // An earlier version has not saved which addresses its alarm was about.
                incidents.note_reported_addresses(key, desired);
            } else if saved.needs_further_alarm(desired, now)
                && let Some(alarm) = self.further_alarm(index, incident, now)
            {
                incidents.note_reported_addresses(key, desired);
                incidents.note_further_alarm(key, now);
                further.push((index, alarm));
            }
        }

        further.sort_by_key(|(index, _)| *index);
        further.into_iter().map(|(_, alarm)| alarm).collect()
    }

    /// The alarm for a record that has become outdated since its last one, if it is due. It has the
    /// kind of the last one, so that it reaches the same targets.
    fn further_alarm(
        &self,
        record: usize,
        incident: Incident,
        now: Timestamp,
    ) -> Option<IncidentNotification> {
        let tracker = &self.records[record];
        let status = tracker.complete_status();

        // Only the status of a failing A or AAAA record has an impact.
        let has_result = status.impact.is_some() && status.unanswered.is_none();
        if !has_result || !tracker.impact.is_alarm_due(incident, now) {
            return None;
        }

        let Incident { since, times, known, .. } = incident;
        match known {
            SentNotification::Nothing => None,
            SentNotification::Failing => {
                Some(IncidentNotification::Failing { record, times, since })
            }
            SentNotification::Refused => Some(IncidentNotification::Refused { record }),
        }
    }

    fn incident_event(
        &self,
        notification: &IncidentNotification,
        now: CurrentTime,
    ) -> HistoryEvent {
        let at = now.wall;
        match *notification {
            IncidentNotification::Failing { record, times, since } => {
                let hint = Some(self.advice(record, now));
                self.records[record].incident_event(at, |cause| HistoryEventDetails::Failing {
                    times,
                    since,
                    cause,
                    hint,
                })
            }
            IncidentNotification::Refused { record } => {
                let hint = Some(self.advice(record, now));
                self.records[record]
                    .incident_event(at, |cause| HistoryEventDetails::Refused { cause, hint })
            }
            IncidentNotification::Recovered { record, since } => {
                self.records[record].recovery_event(at, since)
            }
            IncidentNotification::ConfigWrong(ref cause) => {
                HistoryEvent::new(at, None, HistoryEventDetails::Config { cause: cause.clone() })
            }
            IncidentNotification::ConfigRight => {
                HistoryEvent::new(at, None, HistoryEventDetails::ConfigRight)
            }
        }
    }

    /// Lets each alarm say the same about its address as the status does.
    fn add_impacts(&self, news: &mut IncidentNews, now: CurrentTime) {
        let events = news.events.iter_mut().chain(&mut news.outdated_alarms);
        let alarms: Vec<_> = events.filter(|event| event.details.is_alarm()).collect();
        if alarms.is_empty() {
            return;
        }

        let status = self.status(now);
        let impacts = record_impacts(&status);
        for alarm in alarms {
            alarm.note_impact(alarm.record.as_ref().and_then(|record| impacts.get(record)));
        }
    }
}

/// The AAAA record for an A record, and the other way round.
fn other_version(record: &AccountRrSetKey) -> Option<AccountRrSetKey> {
    let mut other = record.clone();
    other.key.rtype = RecordType::from(record.key.rtype.family()?.other());
    Some(other)
}

/// Whether a record has this problem, and has had its alarm. If IPv6 starts later than IPv4, the
/// AAAA record of a refused hostname would repeat that alarm.
fn was_reported_with(record: &AccountRrSetKey, problem: &ProblemKey, state: &SavedState) -> bool {
    let needs_user = matches!(problem, ProblemKey::Refusal { .. } | ProblemKey::Fault { .. });
    let has_asked_user = |incident: &IncidentEntry| {
        incident.known != SentNotification::Nothing && !incident.is_known_as_temporary
    };

    needs_user
        && state.problems().of_record(record).next() == Some(problem)
        && state.incidents().of(record).is_some_and(has_asked_user)
}

/// The index of the record, if a notification says that its updates fail.
fn alarmed_record(notification: &IncidentNotification) -> Option<usize> {
    match *notification {
        IncidentNotification::Failing { record, .. } | IncidentNotification::Refused { record } => {
            Some(record)
        }
        IncidentNotification::Recovered { .. }
        | IncidentNotification::ConfigWrong(_)
        | IncidentNotification::ConfigRight => None,
    }
}
