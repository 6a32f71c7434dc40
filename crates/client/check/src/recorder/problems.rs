//! Saves the problems that each result shows, and decides which of them the history gets.

use crate::problem_ends;
use crate::recorder::Recorder;
use crate::saved_health::health;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::failure::incident::SentNotification;
use dynflare_core::failure::problem::{ProblemAge, ProblemEnd, ProblemKey, ProblemStage};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::AttemptOutcome;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::result_causes::{ProblemEffect, ResultCause, ResultCauses};
use dynflare_report::status::{ProblemStatus, RecordCondition};

/// A failure that an earlier version has reported, without saving a problem.
#[derive(Clone, Copy)]
pub(super) struct EarlierFailure {
    since: Timestamp,
    outdated_seconds: u64,
}

impl EarlierFailure {
    /// Call this before the record's result is noted.
    pub(super) fn find(
        record: &AccountRrSetKey,
        state: &SavedState,
        now: Timestamp,
    ) -> Option<Self> {
        if state.problems().of_record(record).next().is_some() {
            return None;
        }

        match state.incidents().of(record) {
            Some(incident) if incident.is_repaired => None,
            Some(incident) if incident.known != SentNotification::Nothing => Some(Self {
                since: incident.since,
                outdated_seconds: incident.outdated_seconds(now),
            }),
            _ => Some(Self { since: state.outdated_warning_time(record)?, outdated_seconds: 0 }),
        }
    }
}

impl Recorder {
    /// Lets a record leave and join problems after a result. Its tracker must have that result.
    pub(super) fn note_problems(
        &mut self,
        event: &RecordEvent,
        earlier: Option<EarlierFailure>,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) {
        let record = event.account_rrset_key();
        let index = self.positions[&record];
        let causes = ResultCauses::of(event, &self.lines, cleaner);

        let is_outdated = self.records[index].impact.is_certainly_outdated();
        let was_updated = event.outcome.is_changed();
        health(state).problems.note_outdated(&record, is_outdated, was_updated);
        leave_ended_problems(event, &causes, state, now);

        self.note_dns_problem(index, &record, state, now);
        if let Some(outage) = &causes.outage {
            self.join(&record, outage, AttemptOutcome::NotAgreed, state, now);
        }
        if let (Some(own), Some(attempt)) = (&causes.own, self.records[index].last_attempt) {
            self.join(&record, own, attempt, state, now);
            if let Some(EarlierFailure { since, outdated_seconds }) = earlier {
                health(state).problems.note_earlier_start(&own.key, since, outdated_seconds);
                health(state).problems.note_reported(&own.key);
            }
        }

        health(state).problems.note_outdated(&record, is_outdated, was_updated);
        self.records[index].after_outage = causes.after_outage;
    }

    /// Lets a record leave the problems that a task's result has ended. It joins none, because the
    /// checks that count towards an alarm decide that.
    pub(super) fn leave_solved_problems(
        &self,
        event: &RecordEvent,
        is_repaired: bool,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) {
        let record = event.account_rrset_key();
        if is_repaired {
            health(state).incidents.note_repaired(&record, now);
            health(state).problems.note_outdated(&record, false, event.outcome.is_changed());
        }

        leave_ended_problems(event, &ResultCauses::of(event, &self.lines, cleaner), state, now);
        if self.records[self.positions[&record]].dns_error_since().is_none() {
            leave_dns_problem(&record, state, now);
        }
    }

    /// An error in DNS is reported at once, unless the record's update fails anyway.
    fn note_dns_problem(
        &mut self,
        index: usize,
        record: &AccountRrSetKey,
        state: &mut SavedState,
        now: Timestamp,
    ) {
        let key = ProblemKey::WrongDns;
        let Some(since) = self.records[index].dns_error_since() else {
            return leave_dns_problem(record, state, now);
        };

        let status = self.records[index].complete_status();
        if status.condition() != RecordCondition::WrongInDns {
            return;
        }
        let is_new = state.problems().of_record(record).all(|one| *one != key);
        let explanation = status.explain_problems().next().unwrap_or_default();

        self.join_saved(record, &key, &explanation, state, now);
        health(state).problems.note_reported(&key);
        if is_new {
            health(state).problems.note_earlier_start(&key, since, 0);
        }
    }

    /// Joins a problem, which the history gets once the record has had it long enough for an alarm.
    /// The record's incident may have had its alarm long ago, for another cause.
    fn join(
        &mut self,
        record: &AccountRrSetKey,
        cause: &ResultCause,
        attempt: AttemptOutcome,
        state: &mut SavedState,
        now: Timestamp,
    ) {
        let age = self.join_saved(record, &cause.key, &cause.explanation, state, now);

        let tracker = &self.records[self.positions[record]];
        let has_lasted = match attempt {
            AttemptOutcome::LeftOver => {
                tracker.status.condition() == RecordCondition::Outdated
                    && age.duration >= tracker.grace
            }
            failure => self.scheduler.is_worth_alarm(failure, age),
        };
        if has_lasted {
            health(state).problems.note_reported(&cause.key);
        }
    }

    fn join_saved(
        &mut self,
        record: &AccountRrSetKey,
        key: &ProblemKey,
        explanation: &Explanation,
        state: &mut SavedState,
        now: Timestamp,
    ) -> ProblemAge {
        let is_checked = |other: &AccountRrSetKey| self.positions.contains_key(other);
        let abandoned = health(state).problems.take_abandoned(key, is_checked, now);
        self.abandoned_problems.extend(abandoned.map(HistoryEvent::of_problem));

        health(state).problems.join(record, key, explanation.into(), now)
    }

    /// Completes the problems after the results of a check. Returns the events of those that are
    /// over.
    pub(super) fn settle_problems(
        &mut self,
        state: &mut SavedState,
        now: Timestamp,
    ) -> Vec<HistoryEvent> {
        self.leave_ended_outages(state, now);
        self.date_outages_by_silence(state);

        let mut events = std::mem::take(&mut self.abandoned_problems);
        events.extend(problem_ends::take_events(state, now));
        self.show_problems(state);
        events
    }

    /// A record that has lost its IPv6 address in an outage is not checked again when IPv4 returns.
    /// It must not keep the outage open until the next regular check.
    fn leave_ended_outages(&mut self, state: &mut SavedState, now: Timestamp) {
        for (record, &index) in &self.positions {
            let is_over = |key: &ProblemKey| match key {
                ProblemKey::Connection { uplink } => !self.lines.has_outage(uplink.as_deref()),
                _ => false,
            };

            let waiting = &mut self.records[index].after_outage;
            if let Some(loss) = waiting.take_if(|_| state.problems().of_record(record).any(is_over))
            {
                health(state).problems.leave(record, is_over, ProblemEnd::Resolved, now);
                health(state).problems.join(record, &loss.key, (&loss.explanation).into(), now);
            }
        }
    }

    /// An outage has begun with the first unanswered question, if a check confirms it.
    fn date_outages_by_silence(&mut self, state: &mut SavedState) {
        self.silences.retain(|path, since| {
            let uplink = path.uplink.as_deref();
            let key = if path.family == Family::V4 || self.lines.has_outage(uplink) {
                ProblemKey::Connection { uplink: uplink.map(str::to_owned) }
            } else {
                ProblemKey::LostVersion { family: path.family, source: None }
            };

            let is_confirmed = self.lines.is_down(path) && state.problems().get(&key).is_some();
            if is_confirmed {
                health(state).problems.note_earlier_start(&key, since, 0);
            }
            !is_confirmed
        });
    }

    /// Copies the saved problems into the status. Other processes can change them, too.
    pub fn show_problems(&mut self, state: &SavedState) {
        let problems = ProblemStatus::list(state.problems());
        if problems.is_empty() && self.daemon.open_problems.is_empty() {
            return;
        }

        self.daemon.open_problems = problems;
        for (record, &index) in &self.positions {
            self.records[index].status.problem_keys =
                state.problems().of_record(record).cloned().collect();
        }
    }
}

fn leave_dns_problem(record: &AccountRrSetKey, state: &mut SavedState, now: Timestamp) {
    let is_over = |key: &ProblemKey| *key == ProblemKey::WrongDns;
    health(state).problems.leave(record, is_over, ProblemEnd::Resolved, now);
}

fn leave_ended_problems(
    event: &RecordEvent,
    causes: &ResultCauses,
    state: &mut SavedState,
    now: Timestamp,
) {
    let record = event.account_rrset_key();
    let is_in_outage =
        causes.own.as_ref().is_some_and(|own| matches!(own.key, ProblemKey::Connection { .. }));

    let effect_on = |key: &ProblemKey| match key {
        ProblemKey::WrongDns => ProblemEffect::Continues,
        // The prefix can go a moment before the rest of the connection.
        ProblemKey::LostVersion { .. } if is_in_outage => match state.problems().get(key) {
            Some(problem) if problem.stage != ProblemStage::Brief => ProblemEffect::Continues,
            Some(_) | None => ProblemEffect::Ends,
        },
        _ => causes.effect_on(key, event),
    };
    let [ended, hidden] = [ProblemEffect::Ends, ProblemEffect::Hides].map(|effect| {
        let keys = state.problems().of_record(&record).filter(|key| effect_on(key) == effect);
        keys.cloned().collect::<Vec<_>>()
    });

    let problems = &mut health(state).problems;
    problems.leave(&record, |key| ended.contains(key), ProblemEnd::Resolved, now);
    problems.hide(&record, |key| hidden.contains(key), now);
}

/// Gives an alarm or a warning the key of its problem, which the history will therefore get.
pub(super) fn note_report(
    event: &mut HistoryEvent,
    key: Option<ProblemKey>,
    state: &mut SavedState,
) {
    if let Some(key) = &key {
        health(state).problems.note_reported(key);
    }
    event.key = key;
}
