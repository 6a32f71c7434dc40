//! The state of one record: whether it is up to date, and when it is processed next.

use crate::Timestamp;
use crate::failure::incident::{Incident, SentNotification};
use crate::failure::suspension::waits::{OUTAGE_BACKOFF, Wait};
use crate::fault::FaultClass;
use crate::pacing::{Backoff, MonotonicTime};
use crate::scheduler::events::{AttemptOutcome, CurrentTime, ReadPolicy, WaitOutcome};
use crate::scheduler::timing;
use alloc::collections::BTreeMap;
use core::time::Duration;

/// When a record is processed next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum RecordSchedule {
    /// In every round.
    #[default]
    Usual,
    /// At this time, and in every round before it.
    Soon(MonotonicTime),
    /// At the end of its wait, if that has one. Every round before it includes the record, to see
    /// whether it needs other values.
    Waiting(Option<MonotonicTime>),
    /// Only after its provider has answered. `missed` means that a round skipped it meanwhile; it
    /// is then processed at once.
    Unanswered { missed: bool },
}

/// How often and for how long a record must have failed before the user is notified of a temporary
/// problem.
pub(super) type NotifyThreshold = (u32, Duration);

/// Measures how long an incident has lasted on the monotonic clock, because the other one can jump.
#[derive(Clone, Copy, Debug, Default)]
struct Stopwatch {
    started: MonotonicTime,
    /// How long the incident had lasted by then. An earlier process may have detected it.
    before: Duration,
}

/// A change that requires a notification.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IncidentChange {
    Failing { times: u32, since: Timestamp },
    Refused,
    Recovered { since: Timestamp },
}

/// The scheduler's state of one record.
#[derive(Clone, Debug, Default)]
pub(super) struct TrackedRecord {
    pub(super) schedule: RecordSchedule,
    /// Successive failures since the last success or the start, for each kind of delay. Another
    /// kind of problem starts with its own first delay. Failures of earlier processes do not count.
    attempts: BTreeMap<Backoff, u32>,
    incident: Option<Incident>,
    incident_age: Stopwatch,
    /// How its provider failed in the last attempt, and when. `None` if it did not.
    fault: Option<(FaultClass, MonotonicTime)>,
    /// When its provider was last read and the record was up to date. Cleared by later results that
    /// cast doubt on this.
    settled: Option<MonotonicTime>,
    /// When its provider was last read, if the machine has no address for it.
    read_without_address: Option<MonotonicTime>,
    /// Whether the record was up to date after the last round that included it; `None` before the
    /// first one.
    pub(super) up_to_date: Option<bool>,
    /// Whether another process has found it up to date since the last success here.
    corrected: bool,
}

impl TrackedRecord {
    /// Continues an incident of an earlier process.
    pub(super) fn resume_incident(&mut self, incident: Incident, now: CurrentTime) {
        let before = now.wall.since(incident.since);
        self.incident = Some(incident);
        self.incident_age = Stopwatch { started: now.at, before };
    }

    /// Notes that this notification was sent.
    pub(super) fn note_notified(&mut self, known: SentNotification, is_known_as_temporary: bool) {
        if let Some(incident) = &mut self.incident {
            incident.known = known;
            incident.is_known_as_temporary = is_known_as_temporary;
        }
    }

    /// Another process found the record up to date. The reason for the failure may no longer apply,
    /// so the record is processed at once. If it fails again, the other process probably has
    /// different credentials, so the record keeps its next wait.
    pub(super) fn note_external_success(&mut self, now: CurrentTime) {
        let again = core::mem::replace(&mut self.corrected, true);
        if self.is_suspended() && !again {
            self.schedule = RecordSchedule::Soon(now.at);
        }
    }

    /// Whether the record waits for longer than a retry after an outage would.
    pub(super) fn is_suspended(&self) -> bool {
        matches!(self.schedule, RecordSchedule::Waiting(_))
    }

    /// The incident of the record.
    pub(super) fn incident(&self) -> Option<Incident> {
        self.incident
    }

    /// Resets the record after the configuration has changed: it is no longer suspended, and its
    /// provider is read again.
    pub(super) fn reset(mut self) -> Self {
        if !matches!(self.schedule, RecordSchedule::Unanswered { .. }) {
            self.schedule = RecordSchedule::Usual;
        }
        self.settled = None;
        self.read_without_address = None;
        self.corrected = false;
        self
    }

    /// Removes the incident. Another replica has its own.
    pub(super) fn without_incident(self) -> Self {
        Self { attempts: BTreeMap::new(), incident: None, ..self }
    }

    /// How its provider is read in a regular round.
    pub(super) fn read_policy(&self, now: MonotonicTime, audit: Duration) -> ReadPolicy {
        match self.settled.or(self.read_without_address) {
            Some(settled) if now.since(settled) < audit => ReadPolicy::IfChanged,
            Some(_) | None => ReadPolicy::Always,
        }
    }

    /// Notes that a round includes the record.
    pub(super) fn note_started(&mut self, policy: ReadPolicy) {
        if policy == ReadPolicy::Always {
            self.read_without_address = None;
        }
    }

    /// The round was interrupted before a decision. This is no failure, and the record is processed
    /// again at once.
    pub(super) fn note_interrupted(&mut self, now: CurrentTime) {
        self.schedule = RecordSchedule::Soon(now.at);
    }

    /// How its provider failed in the last attempt.
    pub(super) fn fault(&self) -> Option<FaultClass> {
        self.fault.map(|(class, _)| class)
    }

    /// Another record of the account is up to date again after this kind of failure, so the next
    /// attempt is made at once. If the last one was only seconds ago, it waits: some providers
    /// accept only a part of many requests.
    pub(super) fn note_account_recovery(&mut self, recovered_from: FaultClass, now: MonotonicTime) {
        let Some((fault, failed)) = self.fault else { return };
        if !is_same_outage(recovered_from, fault) || failed >= now {
            return;
        }
        let due = now.max(failed + timing::RECOVERY_INTERVAL);
        if let RecordSchedule::Soon(at) | RecordSchedule::Waiting(Some(at)) = &mut self.schedule {
            *at = due.min(*at);
        }
    }

    /// Notes the result of a round, and returns what the user should be notified of. The delay
    /// until the next attempt depends on `random`.
    pub(super) fn ended(
        &mut self,
        outcome: AttemptOutcome,
        now: CurrentTime,
        threshold: NotifyThreshold,
        random: u64,
    ) -> Option<IncidentChange> {
        self.note_provider_facts(outcome, now);

        let change = self.follow_outcome(outcome, now, threshold, random);
        if let Some(incident) = &mut self.incident {
            incident.needs_user = needs_user(outcome);
        }
        change
    }

    /// Notes how the provider has failed, and whether it was read.
    fn note_provider_facts(&mut self, outcome: AttemptOutcome, now: CurrentTime) {
        match outcome {
            AttemptOutcome::Failed(_, wait) if wait.is_held() && self.fault.is_some() => {}
            AttemptOutcome::Failed(class, _) => self.fault = Some((class, now.at)),
            AttemptOutcome::Unanswered => {}
            AttemptOutcome::Right
            | AttemptOutcome::AsBefore
            | AttemptOutcome::Changed
            | AttemptOutcome::Absent
            | AttemptOutcome::LeftOver
            | AttemptOutcome::LeftToWriter
            | AttemptOutcome::NotAgreed
            | AttemptOutcome::Refused(_)
            | AttemptOutcome::Guarded(_) => self.fault = None,
        }
        // Without an address, the outcome does not show whether the provider was read. It was if
        // the round required it.
        self.read_without_address =
            matches!(outcome, AttemptOutcome::Absent | AttemptOutcome::LeftOver)
                .then(|| self.settled.or(self.read_without_address).unwrap_or(now.at));
    }

    /// Plans the next attempt, and continues the incident.
    fn follow_outcome(
        &mut self,
        outcome: AttemptOutcome,
        now: CurrentTime,
        threshold: NotifyThreshold,
        random: u64,
    ) -> Option<IncidentChange> {
        let threshold = alarm_threshold(outcome, threshold);
        match outcome {
            AttemptOutcome::Right | AttemptOutcome::Changed => {
                self.settled = Some(now.at);
                self.note_up_to_date()
            }
            AttemptOutcome::AsBefore => self.note_up_to_date(),
            AttemptOutcome::Absent => {
                self.settled = None;
                self.note_up_to_date()
            }
            AttemptOutcome::LeftOver => {
                self.settled = None;
                self.note_in_order();
                // If the user was notified of the failure, the recovery is reported when there is
                // an address again.
                self.incident =
                    self.incident.filter(|incident| incident.known != SentNotification::Nothing);
                None
            }
            AttemptOutcome::LeftToWriter => {
                let earlier =
                    self.attempts.get(&timing::WRITER_BACKOFF).copied().unwrap_or_default();
                self.settled = None;
                self.note_in_order();
                self.incident = None;
                let attempts = earlier.saturating_add(1);
                self.attempts.insert(timing::WRITER_BACKOFF, attempts);
                let wait = timing::WRITER_BACKOFF.after(attempts, random);
                self.schedule = RecordSchedule::Soon(now.at + wait);
                None
            }
            AttemptOutcome::NotAgreed => {
                let wait = self.note_failure(now, timing::UNDECIDED_BACKOFF, random);
                self.schedule = RecordSchedule::Soon(now.at + wait);
                self.notify_failing(now, threshold)
            }
            AttemptOutcome::Guarded(wait) => {
                let slow = self.note_failure(now, timing::PERMANENT_BACKOFF, random);
                // Only the address is refused, not the record. The next address may be accepted.
                self.schedule = RecordSchedule::Soon(now.at + wait.unwrap_or(slow));
                match wait {
                    Some(_) => self.notify_failing(now, threshold),
                    None => self.notify_refused(),
                }
            }
            AttemptOutcome::Refused(wait) => {
                self.follow_wait(wait, now, random);
                self.notify_refused()
            }
            AttemptOutcome::Unanswered => {
                self.schedule = RecordSchedule::Unanswered { missed: false };
                None
            }
            AttemptOutcome::Failed(class, wait) => {
                self.follow_wait(wait, now, random);
                self.notify_fault(class, now, threshold)
            }
        }
    }

    /// Counts a failure, and plans the next attempt for the end of its wait.
    fn follow_wait(&mut self, outcome: WaitOutcome, now: CurrentTime, random: u64) {
        let end_of = |wait: Wait| Some(now.at + wait.until()?.since(now.wall));

        self.schedule = match outcome {
            WaitOutcome::Failed(wait) if wait.is_none_or(Wait::is_brief) => {
                let retry = now.at + self.note_failure(now, OUTAGE_BACKOFF, random);
                RecordSchedule::Soon(wait.and_then(end_of).map_or(retry, |end| end.max(retry)))
            }
            WaitOutcome::Failed(wait) => {
                self.count_failure(now);
                RecordSchedule::Waiting(wait.and_then(end_of))
            }
            WaitOutcome::Held(wait) => {
                // Further checks during a wait are no further failures.
                if self.up_to_date != Some(false) {
                    self.count_failure(now);
                }
                RecordSchedule::Waiting(end_of(wait))
            }
        };
    }

    fn note_in_order(&mut self) {
        self.schedule = RecordSchedule::Usual;
        self.attempts.clear();
        self.up_to_date = Some(true);
        self.corrected = false;
    }

    fn note_up_to_date(&mut self) -> Option<IncidentChange> {
        self.note_in_order();
        let incident = self.incident.take()?;
        (incident.known != SentNotification::Nothing)
            .then_some(IncidentChange::Recovered { since: incident.since })
    }

    /// Counts a failure, and returns how long to wait.
    fn note_failure(&mut self, now: CurrentTime, backoff: Backoff, random: u64) -> Duration {
        self.count_failure(now);
        let attempts = self.attempts.entry(backoff).or_default();
        *attempts = attempts.saturating_add(1);
        backoff.after(*attempts, random)
    }

    fn count_failure(&mut self, now: CurrentTime) {
        match &mut self.incident {
            Some(incident) => incident.times = incident.times.saturating_add(1),
            None => self.resume_incident(Incident::begin(now.wall), now),
        }
        self.settled = None;
        self.up_to_date = Some(false);
    }

    fn notify_failing(
        &mut self,
        now: CurrentTime,
        (times, lasting): NotifyThreshold,
    ) -> Option<IncidentChange> {
        let Stopwatch { started, before } = self.incident_age;
        if self.incident?.times < times || before + now.at.since(started) < lasting {
            return None;
        }

        let change = self.notify()?;
        self.incident.as_mut()?.is_known_as_temporary = true;
        Some(change)
    }

    /// Notifies the user of a temporary problem once it has lasted, and of a permanent one at once.
    /// If a permanent one follows, another notification says that action is necessary.
    fn notify_fault(
        &mut self,
        class: FaultClass,
        now: CurrentTime,
        threshold: NotifyThreshold,
    ) -> Option<IncidentChange> {
        if class.policy().is_temporary() {
            self.notify_failing(now, threshold)
        } else if self.incident?.is_known_as_temporary {
            self.notify_refused()
        } else {
            self.notify()
        }
    }

    fn notify_refused(&mut self) -> Option<IncidentChange> {
        let incident = self.incident.as_mut()?;
        incident.is_known_as_temporary = false;

        let previous = core::mem::replace(&mut incident.known, SentNotification::Refused);
        (previous != SentNotification::Refused).then_some(IncidentChange::Refused)
    }

    fn notify(&mut self) -> Option<IncidentChange> {
        let Incident { since, times, known, .. } = self.incident.as_mut()?;
        if *known != SentNotification::Nothing {
            return None;
        }
        *known = SentNotification::Failing;
        Some(IncidentChange::Failing { times: *times, since: *since })
    }
}

/// The threshold for a failure with this outcome. `usual` is that of an outage.
pub(super) fn alarm_threshold(outcome: AttemptOutcome, usual: NotifyThreshold) -> NotifyThreshold {
    let (times, lasting) = usual;
    match outcome {
        _ if needs_user(outcome) => (1, Duration::ZERO),
        // The problem resolves over time, and the user cannot do anything about it.
        AttemptOutcome::Guarded(_) => (times, lasting.max(timing::REFUSAL_DELAY)),
        AttemptOutcome::Failed(_, wait) if wait.is_held() => (times, timing::WAIT_DELAY),
        _ => usual,
    }
}

/// Whether only the user can remove the reason for this outcome.
fn needs_user(outcome: AttemptOutcome) -> bool {
    if let AttemptOutcome::Failed(class, _) = outcome {
        return !class.policy().is_temporary();
    }
    matches!(outcome, AttemptOutcome::Refused(_) | AttemptOutcome::Guarded(None))
}

/// Whether a record that failed in the second way probably succeeds, because another one of its
/// account no longer fails in the first way. A limit on requests, and what concerns a single
/// record, say nothing about others.
fn is_same_outage(ended: FaultClass, other: FaultClass) -> bool {
    match ended {
        FaultClass::Denied | FaultClass::NoSuchZone | FaultClass::Barred => ended == other,
        FaultClass::Unavailable | FaultClass::Unconfirmed | FaultClass::Unexpected => matches!(
            other,
            FaultClass::Unavailable | FaultClass::Unconfirmed | FaultClass::Unexpected
        ),
        FaultClass::NoSuchName | FaultClass::Invalid | FaultClass::RateLimited => false,
    }
}
