//! What this process knows about one record from its results: its status, and what the next attempt
//! can rely on.
//!
//! A check does not always learn everything: the provider may fail, or need not be asked. What is
//! not learned stays as it was, so that a warning neither disappears too early nor is reported
//! again.

mod dns;
mod impact;
mod outdated;
#[cfg(test)]
pub(crate) mod tests;
mod warnings;

use crate::status::record_status;
use crate::translate;
use dynflare_config::RecordSettings;
use dynflare_core::Timestamp;
use dynflare_core::decision::PUBLICATION_TIME;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::failure::incident::SentNotification;
use dynflare_core::failure::incident::impact::{FailureImpact, ImpactTracker};
use dynflare_core::failure::suspension::waits::{FailureKind, Wait};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::dns_state::DnsState;
use dynflare_core::saved_state::{RecordDetails, RecordWarning, SavedState};
use dynflare_core::scheduler::{AttemptOutcome, WaitOutcome};
use dynflare_engine::round::ManagedRecord;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_report::cause::explain;
use dynflare_report::event::{KnowledgeOrigin, OutcomeSeverity, RecordEvent, RecordOutcome};
use dynflare_report::existing_names::reason_of_hostname;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd, StoredBallot};
use dynflare_report::result_causes::ResultCause;
use dynflare_report::status::{
    AppStatus, EndedFailure, RecordCondition, RecordState, RecordStatus,
};
use dynflare_report::warning::explain_warnings;
use dynflare_report::words::clean_all;
use std::net::IpAddr;
use std::num::NonZeroU64;
use std::time::Duration;

/// The shortest time between two notifications that a change waits. An address can alternate for
/// hours.
const DELAY_NOTIFICATION_INTERVAL: Duration = Duration::from_hours(1);

/// What the saved state has about the last write of a record. It changes if another process writes
/// the record.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct SavedWrite {
    at: Option<Timestamp>,
    values: Vec<String>,
}

impl SavedWrite {
    pub(super) fn of(state: &SavedState, key: &AccountRrSetKey) -> Self {
        Self { at: state.last_written(key), values: state.managed_values(key) }
    }
}

/// The status of one record.
#[derive(Debug, Default)]
pub(super) struct RecordTracker {
    pub(super) status: RecordStatus,
    pub(super) details: RecordDetails,
    /// As of the last result.
    pub(super) saved: SavedWrite,
    /// The values with which the record was last found to be up to date.
    pub(super) up_to_date_values: Option<DesiredRrSet>,
    /// The managed values that it still has, if it had no address in its last attempt.
    without_address: Option<Vec<String>>,
    /// Whether the provider has accepted the credentials, and has not refused them since.
    is_accepted: bool,
    /// Whether the provider has refused them for certain.
    is_denied: bool,
    /// The end of its wait, unless the scheduler can end that earlier.
    pub(super) not_before: Option<Timestamp>,
    /// Whether the last attempt has failed, because the address could not be found or published.
    pub(super) delays_address: bool,
    pub(super) impact: ImpactTracker,
    /// How the scheduler sees its last result.
    pub(super) last_attempt: Option<AttemptOutcome>,
    /// For how long its address may be gone without a warning.
    pub(super) grace: Duration,
    /// Its problem once the current outage is over, unless it is checked before that.
    pub(super) after_outage: Option<ResultCause>,
    /// For how many seconds it was outdated in the failure that the last result has continued or
    /// ended.
    outdated_seconds: u64,
    dns: DnsState,
    /// The problem that was logged last, so that it is not logged after each attempt: the outcome,
    /// its fault class, and whether the record waits. The message is not compared, because it may
    /// name a different server each time.
    reported: Option<(&'static str, Option<FaultClass>, bool)>,
    /// Since when the log has a problem of this record without its end.
    logged_problem_since: Option<Timestamp>,
    /// The answers of the sources when the record was last found not to be up to date. Empty while
    /// it is.
    ballots: Vec<StoredBallot>,
}

/// The status of a record that was not checked.
fn unchecked_status(record: &RecordSettings, state: RecordState, now: Timestamp) -> RecordStatus {
    RecordStatus {
        record: record.identity(),
        state,
        app: record.requester().map(|title| AppStatus {
            title: title.to_owned(),
            running: !record.is_paused && !record.has_ended(),
            stopped_container: record.stopped_container.clone(),
        }),
        since: now,
        ..RecordStatus::default()
    }
}

/// The status of a paused record, with the values of its last update.
pub(super) fn paused_status(
    record: &RecordSettings,
    state: &SavedState,
    now: Timestamp,
) -> RecordStatus {
    let record_key = record.account_rrset_key();
    RecordStatus {
        values: state.published(&record_key).map(<[String]>::to_vec),
        right: true,
        proxied: state.details(&record_key).is_some_and(|details| details.proxied),
        ..unchecked_status(record, RecordState::Paused, now)
    }
}

impl RecordTracker {
    /// Tracks a configured record. `previous` is its tracker in the previous configuration.
    pub(super) fn new(record: &RecordSettings, previous: Option<Self>, now: Timestamp) -> Self {
        let status = unchecked_status(record, RecordState::New, now);
        let Some(mut previous) = previous else { return Self { status, ..Self::default() } };
        previous.status.app = status.app;
        // The record may have new settings, so it must be checked again.
        Self { up_to_date_values: None, reported: None, ..previous }
    }

    /// The same with this grace period.
    pub(super) fn with_grace(self, grace: Duration) -> Self {
        Self { grace, ..self }
    }

    /// The values that the record has at the provider. As long as it needs no others, it need not
    /// be read.
    pub(super) fn known_values(&self, managed: &ManagedRecord) -> Option<DesiredRrSet> {
        self.up_to_date_values.clone().or_else(|| {
            let mut rrset = managed.template.empty_rrset();
            rrset.values = self.without_address.clone()?;
            Some(rrset)
        })
    }

    /// What a failure at a provider that can be read means for the next request. `None` if the
    /// outcome is no such failure.
    pub(super) fn failure_kind(&self, outcome: &RecordOutcome) -> Option<FailureKind> {
        if outcome.is_refused() {
            return Some(FailureKind::Refusal);
        }
        Some(FailureKind::at_readable(outcome.fault()?.class, self.is_accepted))
    }

    /// Notes an attempt, and returns its outcome for the scheduler. The first refusal of
    /// credentials that have worked is reported like a temporary failure, unless it pauses the
    /// record.
    pub(super) fn note_attempt(
        &mut self,
        event: &RecordEvent,
        wait: WaitOutcome,
    ) -> AttemptOutcome {
        self.without_address = match &event.outcome {
            RecordOutcome::Absent(_) | RecordOutcome::LeftAlone(_) => Some(Vec::new()),
            RecordOutcome::LeftOver(_, values, _) => Some(values.clone()),
            _ => None,
        };
        let outcome = translate::attempt_outcome(event, wait);
        self.is_accepted &= !event.provider.is_suspended();
        self.is_denied =
            !self.is_accepted && matches!(outcome, AttemptOutcome::Failed(FaultClass::Denied, _));

        let outcome = match outcome {
            AttemptOutcome::Right | AttemptOutcome::AsBefore | AttemptOutcome::Changed => {
                self.is_accepted = true;
                outcome
            }
            AttemptOutcome::Failed(FaultClass::Denied, _) if self.is_accepted => {
                self.is_accepted = false;
                AttemptOutcome::Failed(FaultClass::Unexpected, wait)
            }
            _ => outcome,
        };
        *self.last_attempt.insert(outcome)
    }

    /// Updates the status. Returns whether the outcome should be logged: a persistent problem is
    /// only logged once.
    pub(super) fn note_outcome(
        &mut self,
        event: &RecordEvent,
        now: Timestamp,
        cleaner: &Cleaner,
    ) -> bool {
        let status = &mut self.status;
        status.state = RecordState::from(&event.outcome);
        status.unanswered = None;
        status.is_behind_cgnat = event.entry.is_behind_cgnat;
        status.is_write_only = event.provider.is_write_only();
        if let Some(zone) = &event.zone {
            status.zone = Some(zone.to_string());
        }
        let (is_up_to_date, values) = match &event.outcome {
            RecordOutcome::Unchanged(values) => (true, Some(values.clone())),
            RecordOutcome::Changed(..) => {
                status.changed = Some(now);
                status.confirmation = None;
                (true, event.desired.as_ref().map(|desired| desired.values.clone()))
            }
            RecordOutcome::Absent(_) | RecordOutcome::LeftAlone(_) => (true, Some(Vec::new())),
            RecordOutcome::LeftOver(_, values, grace) => {
                (*grace == GraceState::NotYet, Some(values.clone()))
            }
            // The record keeps the values with which it was last up to date.
            RecordOutcome::Grace(..) => (true, None),
            RecordOutcome::Pending(..)
            | RecordOutcome::NotAgreed(_)
            | RecordOutcome::Refused(_)
            | RecordOutcome::Guarded(_)
            | RecordOutcome::Failed(..)
            | RecordOutcome::Unconfirmed(_) => (false, None),
        };
        status.values = values.or(status.values.take());
        if status.right != is_up_to_date {
            (status.right, status.since) = (is_up_to_date, now);
        }
        self.ballots =
            if is_up_to_date { Vec::new() } else { StoredBallot::for_event(event, cleaner) };
        self.up_to_date_values = match (is_up_to_date, event.knowledge_origin) {
            (true, KnowledgeOrigin::Provider) => event.desired.clone(),
            (true, KnowledgeOrigin::EarlierRound) => self.up_to_date_values.take(),
            (false, _) => None,
        };
        // A pending change is no problem, because another replica makes it.
        let reason = if event.outcome.is_pending() { None } else { explain(event, cleaner) };
        status.short_hint =
            reason.as_ref().and_then(|reason| reason.hint.as_ref()?.without_details());
        (status.cause, status.hint) = match reason {
            Some(reason) => (Some(reason.cause), reason.hint.map(String::from)),
            None => (None, None),
        };
        let is_firm = |wait: &Wait| event.provider.is_write_only() || !wait.can_be_lifted();
        self.not_before = event.retry.wait.filter(is_firm).and_then(Wait::until);
        status.waits_for_user = event.retry.wait == Some(Wait::ForUser);
        let class = event.outcome.fault().map(|fault| fault.class);
        // Refused credentials are tried again at once, and the wait that follows is no news.
        let is_confirmed_refusal =
            class == Some(FaultClass::Denied) && !event.provider.is_write_only();
        let is_waiting = event.retry.wait.is_some() && !is_confirmed_refusal;
        let failure = status.cause.as_ref().map(|_| (event.outcome.as_str(), class, is_waiting));
        let is_new = failure.is_none() || self.reported != failure;
        self.reported = failure;
        if failure.is_some() {
            self.logged_problem_since.get_or_insert(now);
        }
        is_new
    }

    /// When the logged problem has started, if it is over. Returns this only once.
    pub(super) fn take_ended_problem(&mut self) -> Option<Timestamp> {
        self.logged_problem_since.take_if(|_| self.status.cause.is_none())
    }

    /// Saves what the status shows about the record in addition to its outcome. Returns the new
    /// warnings.
    pub(super) fn note_details(
        &mut self,
        event: &RecordEvent,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) -> Vec<HistoryEvent> {
        let record_key = event.account_rrset_key();
        if self.status.values.is_none() {
            // The saved values count until the provider has been read.
            self.status.values = state.published(&record_key).map(<[String]>::to_vec);
        }
        self.saved = SavedWrite::of(state, &record_key);
        let was_read =
            event.knowledge_origin == KnowledgeOrigin::Provider && event.desired.is_some();
        self.status.read = if was_read { Some(now) } else { self.status.read.or(self.saved.at) };

        self.note_impact(event, state, now);

        let mut news = warnings::note_warnings(event, state, now, cleaner);
        let keeps_source = has_values_of_earlier_source(event, state);

        let details = state.details_mut(&record_key);
        details.proxied = event.is_proxied().unwrap_or(details.proxied);
        if !keeps_source {
            details.source.clone_from(&event.entry.named_source);
        }
        details.skipped = event.outcome.is_absent();
        let explanation = explain(event, cleaner);
        details.hint = self.advice();
        details.values = match (event.outcome.severity(), &event.existing) {
            (OutcomeSeverity::UpToDate | OutcomeSeverity::Updated, _) => None,
            (_, Some(existing)) => Some(clean_all(&existing.values, cleaner)),
            (_, None) => details.values.take(),
        };
        if event.existing.is_some() || self.status.condition() != RecordCondition::Failing {
            details.dns_look = None;
        }
        if self.status.condition() != RecordCondition::Failing {
            details.desired.clear();
        } else if event.is_address() && event.desired.is_some() {
            details.desired = event.desired_values().to_vec();
        }
        let must_wait =
            matches!(&event.outcome, RecordOutcome::Guarded(refusal) if refusal.wait().is_some());
        if must_wait
            && details
                .delay_notified
                .is_none_or(|at| at.distance(now) >= DELAY_NOTIFICATION_INTERVAL)
        {
            details.delay_notified = Some(now);
            news.extend(explanation.clone().map(|why| why.stored(true)));
        }
        self.details.clone_from(details);

        // A check that does not read the record keeps the earlier warnings.
        let known = explain_warnings(event, cleaner)
            .into_iter()
            .chain(self.status.explanations.drain(..))
            .collect::<Vec<_>>();
        let of_warnings = details
            .warnings
            .iter()
            .filter_map(|warning| known.iter().find(|one| one.cause == warning.cause));
        self.status.explanations = of_warnings.cloned().chain(explanation).collect();
        self.keep_explanations_of_problems(known, &record_key, state);

        let warning = |RecordWarning { cause, hint, .. }| HistoryEventDetails::warning(cause, hint);
        news.into_iter()
            .map(|news| HistoryEvent::new(now, self.status.record.clone(), warning(news)))
            .collect()
    }

    /// A saved hint has no action. If the line goes down while the token is dead, the token's card
    /// must keep its button.
    fn keep_explanations_of_problems(
        &mut self,
        earlier: Vec<Explanation>,
        key: &AccountRrSetKey,
        state: &SavedState,
    ) {
        let problems = state.problems();
        for explanation in earlier {
            let mut open = problems.of_record(key).filter_map(|key| problems.get(key));
            if open.any(|problem| problem.text.cause == explanation.cause)
                && self.status.short_cause(&explanation.cause).is_none()
            {
                self.status.explanations.push(explanation);
            }
        }
    }

    /// Notes whether the record is outdated, and what follows from that for monitors.
    fn note_impact(&mut self, event: &RecordEvent, state: &SavedState, now: Timestamp) {
        let key = event.account_rrset_key();
        // The details have what was read last during this failure. They shorten long texts.
        let known_values =
            if event.is_address() { state.last_known_values(&key) } else { state.published(&key) };

        self.impact.resume(state.incidents().of(&key));
        self.impact.note(impact::verdict(event, known_values), now);
        self.outdated_seconds = self.impact.outdated_seconds(now);
        if !self.status.condition().is_failure() {
            self.impact.note_end_of_failure();
        }

        let is_held =
            event.outcome.is_not_agreed() && event.detections.iter().any(|report| report.is_held());
        self.delays_address = self.status.condition() == RecordCondition::Failing
            && !is_held
            && !self.is_harmless_failure(event, state);
    }

    /// Dates a problem by its start, which an earlier process may have seen.
    pub(super) fn note_problem_start(&mut self, key: &AccountRrSetKey, state: &SavedState) {
        if self.status.right {
            return;
        }

        let incident = state.incidents().of(key).filter(|incident| !incident.is_repaired);
        let starts = incident.map(|incident| incident.since).into_iter();
        self.status.since =
            starts.chain(state.outdated_warning_time(key)).fold(self.status.since, Timestamp::min);
    }

    /// Notes that the public address has changed since the last result of a failing record.
    pub(super) fn note_new_address(&mut self, previous: IpAddr, address: IpAddr, now: Timestamp) {
        self.impact.note_new_address(now);

        // With `host_id`, only the next result shows the address of the record.
        let has_public_address = self.details.desired == [previous.to_string()];
        self.details.desired.clear();
        if has_public_address {
            self.details.desired.push(address.to_string());
        }
    }

    /// Whether the last result is a temporary failure, and the record has the address anyway. An
    /// answer from DNS is not enough for that, or a job that loses its state after each run would
    /// never report that its provider fails.
    pub(super) fn is_harmless_failure(&self, last: &RecordEvent, state: &SavedState) -> bool {
        let is_known =
            last.existing.is_some() || state.published(&last.account_rrset_key()).is_some();

        last.outcome.severity() == OutcomeSeverity::FailedTemporarily
            && is_known
            && self.impact.has_all_values()
    }

    /// Saves why the record is left alone, if it is.
    pub(super) fn note_left_name(
        &mut self,
        event: &RecordEvent,
        state: &mut SavedState,
        cleaner: &Cleaner,
    ) {
        let left = match &event.outcome {
            RecordOutcome::LeftAlone(left) => Some(left),
            _ => None,
        };
        self.status.left_alone = left.and_then(|left| reason_of_hostname(left, cleaner));

        // An outage shows nothing about the hostname, which must not be reported again afterwards.
        let is_unknown = event.existing.is_none() || event.outcome.is_not_agreed();
        if left.is_some() || !is_unknown {
            state.note_left_name(&event.account_rrset_key(), left.cloned());
        }
    }

    /// What the user can do about the last failure, without the details. `None` if it ends by
    /// itself.
    pub(super) fn advice(&self) -> Option<String> {
        self.status.short_hint.clone().or_else(|| self.status.hint.clone())
    }

    /// The status with its details, and with what the name servers have returned.
    pub(super) fn complete_status(&self) -> RecordStatus {
        record_status(self.status.clone(), &self.details, &self.dns, Some(&self.impact))
    }

    /// When a failure of this record makes the daemon unhealthy, if that is sooner than for any
    /// failed check.
    pub(super) fn healthy_until(&self) -> Option<Timestamp> {
        // Waiting does not help against refused credentials.
        if self.is_denied {
            return Some(Timestamp::EPOCH);
        }
        Some(self.impact.first_outdated()?.plus(PUBLICATION_TIME))
    }

    /// The event for the start of an incident. `details` receives its cause.
    pub(super) fn incident_event(
        &self,
        at: Timestamp,
        details: impl FnOnce(String) -> HistoryEventDetails,
    ) -> HistoryEvent {
        let cause = self.status.cause.clone().unwrap_or_default();
        HistoryEvent {
            ballots: self.ballots.clone(),
            short_cause: self.status.short_cause(&cause).map(str::to_owned),
            ..HistoryEvent::new(at, self.status.record.clone(), details(cause))
        }
    }

    /// Notes whether this event ends a reported failure. Its cause comes from the saved state,
    /// because an earlier process may have seen it. Call this before [`Self::note_details`], which
    /// forgets what was read during the failure.
    pub(super) fn note_ended_failure(
        &mut self,
        event: &RecordEvent,
        changes: &[HistoryEvent],
        state: &SavedState,
    ) {
        let key = event.account_rrset_key();
        let has_ended = self.status.right && has_notified_incident(state, &key);

        // If reading has failed, this event shows that the cause is gone.
        let was_read = state.details(&key).is_some_and(|details| details.values.is_some());
        let has_write_failed = was_read || event.provider.is_write_only();

        let incident = state.incidents().of(&key).filter(|_| has_ended);
        self.status.ended_failure = incident.map(|incident| EndedFailure {
            cause: incident.overall_cause().to_owned(),
            has_same_values: !changes.iter().any(|change| change.details.is_changed()),
            needs_no_update: has_write_failed
                && event.outcome.is_unchanged()
                && incident.impact.is_some_and(FailureImpact::is_wrong_address),
        });
    }

    /// The event for the end of an incident.
    pub(super) fn recovery_event(&self, at: Timestamp, since: Timestamp) -> HistoryEvent {
        let left_alone = self.status.state == RecordState::LeftAlone;
        let skipped = left_alone
            || matches!(
                self.status.state,
                RecordState::Absent | RecordState::LeftOver | RecordState::Grace
            );

        // A warning about DNS is the first one.
        let is_difference =
            |warning: &RecordWarning| !skipped && (warning.differs || self.dns.warning().is_some());
        let details = match self.complete_status().warnings.into_iter().find(is_difference) {
            None => HistoryEventDetails::Recovered { since, skipped, left_alone },
            Some(warning) => HistoryEventDetails::Warning {
                cause: format!("updates work again, but {}", warning.cause),
                hint: warning.hint,
                left_behind: None,
            },
        };
        self.end_event(at, details)
    }

    /// The end of a problem for the history, if no recovery reports it.
    pub(super) fn silent_end_event(&self, at: Timestamp, since: Timestamp) -> HistoryEvent {
        self.end_event(at, HistoryEventDetails::Ended { since, reason: ProblemEnd::Resolved })
    }

    fn end_event(&self, at: Timestamp, details: HistoryEventDetails) -> HistoryEvent {
        let outdated_for = details.ended_since().and(NonZeroU64::new(self.outdated_seconds));
        HistoryEvent { outdated_for, ..HistoryEvent::new(at, self.status.record.clone(), details) }
    }
}

/// Whether the record of an app still has the values from before this event. Their source is then
/// kept, because a later round deletes them if a new source lacks their family. The values of an
/// ended app are still compared with that source.
fn has_values_of_earlier_source(event: &RecordEvent, state: &SavedState) -> bool {
    let is_current =
        !event.entry.has_ended && (event.outcome.is_unchanged() || event.outcome.is_changed());
    let published = state.published(&event.account_rrset_key()).unwrap_or_default();
    event.entry.app.is_some() && !is_current && !published.is_empty()
}

/// Whether the record has an incident of which the user was notified.
pub(super) fn has_notified_incident(state: &SavedState, key: &AccountRrSetKey) -> bool {
    state.incidents().of(key).is_some_and(|entry| entry.known != SentNotification::Nothing)
}
