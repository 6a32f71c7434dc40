//! Notes the result of each record, and passes the outcomes to the scheduler.

use crate::facts::{CheckFacts, Closer, ResultArrival};
use crate::record_tracker::has_notified_incident;
use crate::recorder::Recorder;
use crate::recorder::problems::{EarlierFailure, note_report};
use crate::{changes, translate};
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{AttemptOutcome, DaemonEvent, RoundReport, SchedulerAction};
use dynflare_report::address_notes;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{RecordState, RecordStatus};
use dynflare_round_setup::note_requester;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::IpAddr;

/// The outcomes of a check, by the index of their record.
pub(crate) type RecordOutcomes = BTreeMap<usize, AttemptOutcome>;

/// What a result adds to the earlier ones.
pub struct RecordNews {
    /// The index of the record.
    pub record: usize,
    /// Whether this process has had an earlier result for it.
    pub had_result: bool,
    /// Whether the result is more than a repeated problem.
    pub is_new: bool,
    /// The changes that are not in the history yet.
    pub changes: Vec<HistoryEvent>,
    /// The warnings that were not reported yet.
    pub warnings: Vec<HistoryEvent>,
    /// The start or the end of a difference in DNS.
    pub dns: Option<HistoryEvent>,
    /// The warning that the record is outdated, or its end. The log says that in its own words.
    pub outdated: Option<HistoryEvent>,
    /// The ends of problems that these events do not contain. They are only for the history.
    pub ends: Vec<HistoryEvent>,
}

impl RecordNews {
    /// All events, in the order of the history.
    pub fn into_history_events(self) -> Vec<HistoryEvent> {
        let mut events = self.ends;
        events.extend(self.changes);
        events.extend(self.warnings);
        events.extend(self.dns);
        events.extend(self.outdated);
        events
    }
}

impl Recorder {
    /// Notes the results of a daemon or a single run. Returns the news of each, and the outcomes.
    pub(crate) fn note_results(
        &mut self,
        facts: &mut CheckFacts<'_>,
        by: Closer<'_>,
        state: &mut SavedState,
    ) -> (Vec<Option<RecordNews>>, RecordOutcomes) {
        let mut news = Vec::new();
        let mut outcomes = RecordOutcomes::new();
        for position in 0..facts.records.len() {
            let event = &mut facts.records[position];
            // The record may have been removed from the configuration.
            let Some(&index) = self.positions.get(&event.account_rrset_key()) else {
                news.push(None);
                continue;
            };

            let (outcome, is_reported) = match by {
                // The configuration was replaced before the write, and a round with the new one
                // follows.
                Closer::Daemon { .. } if event.write.is_superseded => {
                    (AttemptOutcome::NotAgreed, false)
                }
                Closer::Daemon { arrival, .. } => {
                    self.lines.add_evidence(event);
                    event.entry.is_behind_cgnat = self.daemon.cgnat.is_some();
                    note_requester(event, &facts.settings.records[index]);
                    let outcome = self.note_attempt(index, event, facts.now.wall);

                    // A slow provider can deliver a result from an outage after another account
                    // has seen its end. Each IP version would then get an error of its own.
                    let is_stale = outcome == AttemptOutcome::NotAgreed
                        && self.lines.has_recovered_since(event);
                    (outcome, !is_stale && !self.is_excused(index, outcome, arrival))
                }
                Closer::Cron { .. } | Closer::Task { .. } => {
                    (self.records[index].note_attempt(event, translate::wait_outcome(event)), true)
                }
            };

            let event = &facts.records[position];
            outcomes.insert(index, outcome);
            news.push(is_reported.then(|| self.note_result(index, event, facts, state)));
        }

        if let Closer::Daemon { arrival: ResultArrival::EndOfRound { records, .. }, .. } = by {
            for &index in records {
                if let Entry::Vacant(outcome) = outcomes.entry(index) {
                    outcome.insert(AttemptOutcome::Unanswered);
                    self.records[index].status.unanswered = Some(facts.now.wall);
                }
            }
        }
        (news, outcomes)
    }

    /// A missing address is no failure if another round for the record follows at once.
    fn is_excused(&self, index: usize, outcome: AttemptOutcome, arrival: ResultArrival) -> bool {
        let is_retry_imminent = match arrival {
            ResultArrival::EndOfRound { was_interrupted, .. } => was_interrupted,
            ResultArrival::Late => self.scheduler.has_been_skipped(index),
        };
        outcome == AttemptOutcome::NotAgreed && is_retry_imminent
    }

    /// Notes the result for the record with this index in the status and in the state.
    fn note_result(
        &mut self,
        index: usize,
        event: &RecordEvent,
        facts: &CheckFacts<'_>,
        state: &mut SavedState,
    ) -> RecordNews {
        let CheckFacts { settings, cleaner, .. } = *facts;
        let now = facts.now.wall;
        let key = event.account_rrset_key();

        self.count_result(index, event);
        address_notes::saving::note_event(
            state,
            event,
            &settings.records[index],
            settings,
            cleaner,
        );

        let tracker = &mut self.records[index];
        let had_result = tracker.status.state != RecordState::New;
        let mut changes = changes::take_events(event, state, now, cleaner);
        for change in &mut changes {
            change.is_correction = is_correction(change, &tracker.status, state);
        }

        let mut ended = state.open_warnings(&key);
        let earlier_failure = EarlierFailure::find(&key, state, now);

        let is_new = tracker.note_outcome(event, now, cleaner);
        tracker.note_ended_failure(event, &changes, state);
        tracker.note_left_name(event, state, cleaner);
        let warnings = tracker.note_details(event, state, now, cleaner);
        let mut dns = tracker.note_dns(event, state, now, cleaner);
        let has_other_news = !changes.is_empty() || dns.is_some();
        let mut outdated = tracker.note_outdated(event, has_other_news, state, now, cleaner);
        tracker.note_problem_start(&key, state);

        let recoveries = dns.iter().chain(&outdated).filter_map(|one| one.details.ended_since());
        for since in recoveries.chain(state.open_warnings(&key)) {
            ended.remove(&since);
        }
        let ends = ended.into_iter().map(|since| tracker.silent_end_event(now, since)).collect();
        let is_wrong_in_dns = tracker.dns_error_since().is_some();

        self.note_problems(event, earlier_failure, state, now, cleaner);
        if let Some(error) = dns.as_mut().filter(|_| is_wrong_in_dns) {
            note_report(error, Some(ProblemKey::WrongDns), state);
        }
        if let Some(warning) = outdated.as_mut().filter(|one| one.details.is_warning()) {
            let problem = state.problems().of_record(&key).next().cloned();
            note_report(warning, problem, state);
        }
        RecordNews { record: index, had_result, is_new, changes, warnings, dns, outdated, ends }
    }

    /// Adds a result to the metrics, and forgets what the name servers have returned before it.
    fn count_result(&mut self, index: usize, event: &RecordEvent) {
        let counters = &mut self.daemon.counters;
        counters.changes += u64::from(event.outcome.is_changed());
        if let Some(fault) = event.outcome.fault() {
            *counters.failures.entry(fault.class.as_str().to_owned()).or_default() += 1;
        }

        let was_proxied = self.records[index].details.proxied;
        if event.outcome.is_changed() || event.is_proxied().is_some_and(|now| now != was_proxied) {
            self.sightings.lock().entry(event.account_rrset_key()).or_default().reset();
        }
    }

    /// Saves what the status shows about the results of a task, and returns its changes. They lack
    /// the answers of the sources. The next check writes them again in that form, and the history
    /// then shows each of them once.
    pub(crate) fn note_task_results(
        &mut self,
        facts: &CheckFacts<'_>,
        state: &mut SavedState,
    ) -> Vec<HistoryEvent> {
        let CheckFacts { settings, cleaner, .. } = *facts;
        let now = facts.now.wall;

        let mut events = Vec::new();
        for event in &*facts.records {
            let key = event.account_rrset_key();
            let Some(&index) = self.positions.get(&key) else { continue };
            let record = &settings.records[index];
            address_notes::saving::note_event(state, event, record, settings, cleaner);

            let tracker = &mut self.records[index];
            if event.outcome.is_changed() {
                let saved = state.unreported_changes(&key);
                for change in changes::events_for(saved, event, now, cleaner) {
                    let is_correction = is_correction(&change, &tracker.status, state);
                    events.push(HistoryEvent { is_correction, ballots: Vec::new(), ..change });
                }
            }

            let outcome = tracker.note_attempt(event, translate::wait_outcome(event));
            tracker.note_outcome(event, now, cleaner);
            tracker.note_details(event, state, now, cleaner);
            tracker.note_dns_without_news(event, state);

            // After an alarm, a record without an address has not recovered yet.
            let awaits_address =
                outcome == AttemptOutcome::LeftOver && has_notified_incident(state, &key);
            let is_repaired = outcome.is_up_to_date() && !awaits_address;
            self.leave_solved_problems(event, is_repaired, state, now, cleaner);
        }
        events
    }

    /// Passes the outcomes to the scheduler, and returns its actions.
    pub(crate) fn count_outcomes(
        &mut self,
        outcomes: &RecordOutcomes,
        facts: &CheckFacts<'_>,
        by: Closer<'_>,
    ) -> Vec<SchedulerAction> {
        let endings: Vec<_> = outcomes.iter().map(|(index, outcome)| (*index, *outcome)).collect();
        let Closer::Daemon { arrival, .. } = by else {
            return self.scheduler.end_single_run(endings, facts.now);
        };

        let event = match arrival {
            ResultArrival::EndOfRound { .. } => {
                let agreed =
                    facts.detections.iter().filter_map(|one| translate::agreed_opinion(one));
                DaemonEvent::RoundEnded(RoundReport { agreed: agreed.collect(), endings })
            }
            ResultArrival::Late => {
                let is_failure = |&(index, outcome): &(usize, AttemptOutcome)| {
                    !outcome.is_up_to_date() && !self.is_excused(index, outcome, arrival)
                };
                if endings.iter().any(is_failure) {
                    self.note_round_failure();
                }
                DaemonEvent::Answered(endings)
            }
        };
        self.scheduler.handle_event(facts.now, event)
    }
}

/// Whether a change has replaced an address that this machine is not known to have had. `earlier`
/// is the status of the record before the change.
fn is_correction(change: &HistoryEvent, earlier: &RecordStatus, state: &SavedState) -> bool {
    let HistoryEventDetails::Changed { from: Some(from), .. } = &change.details else {
        return false;
    };
    let [replaced] = from.as_slice() else { return false };
    let Ok(address) = replaced.parse::<IpAddr>() else { return false };

    let was_up_to_date = earlier.values.iter().flatten().any(|value| value == replaced);
    let unlisted = state.unlisted();
    !was_up_to_date
        && !unlisted.current_addresses().contains(&address)
        && !unlisted.previous_addresses().contains(&address)
}
