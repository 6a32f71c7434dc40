//! Events for notifications and the history: changes, the start and end of incidents, and the
//! problems that have ended.
//!
//! The scheduler in `dynflare_core` decides when an incident is reported, once for its start and
//! once for its end. Events are stored in the history and formatted by the notification targets.
//! They contain no secrets, because causes are cleaned before.

use crate::impact::{AddressMismatch, ImpactGroup, IpVersions, RecordImpact};
use crate::words;
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::impact::FailureImpact;
use dynflare_core::failure::problem::{EndedProblem, ProblemKey};
use dynflare_engine::event::{RecordEvent, RecordOutcome, changed_attributes};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::event_kind::HistoryEventKind;
use dynflare_messages::record::RecordIdentity;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::num::NonZeroU64;

mod ballots;
#[cfg(test)]
mod tests;

pub use ballots::StoredBallot;
pub(crate) use ballots::family_number;
pub use dynflare_core::failure::problem::ProblemEnd;

/// One event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryEvent {
    /// The time.
    pub at: Timestamp,
    /// The affected record. `None` if the event concerns the program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<RecordIdentity>,
    /// What happened.
    #[serde(flatten)]
    pub details: HistoryEventDetails,
    /// For a problem, and for its alarms and warnings, which problem it is. Missing in events of
    /// earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<ProblemKey>,
    /// The answers of the sources, if they are relevant.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ballots: Vec<StoredBallot>,
    /// For a failure or a lost address, its cause without the details that differ between attempts,
    /// such as a server's reply. Missing in events of earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub short_cause: Option<String>,
    /// For an alarm about an A or AAAA record, whether its address was outdated. Missing in events
    /// of earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impact: Option<FailureImpact>,
    /// For an alarm about an outdated record, the addresses that it should have and last had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outdated: Option<AddressMismatch>,
    /// For the end of a problem, for how many of its seconds the record was outdated. Missing if
    /// that has not happened, and in events of earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outdated_for: Option<NonZeroU64>,
    /// For a change, whether it has replaced an address that this machine is not known to have had,
    /// such as an outdated one at the first start. Missing in events of earlier versions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_correction: bool,
    /// What it adds to earlier events.
    #[serde(skip)]
    pub novelty: EventNovelty,
    /// For an alarm, whether Dynflare has refused to create its record.
    #[serde(skip)]
    pub lacks_record: bool,
    /// Whether [`Self::without_ballots`] has removed answers.
    #[serde(skip)]
    pub had_ballots: bool,
}

/// What an event adds to earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EventNovelty {
    /// All of it is news.
    #[default]
    New,
    /// It is an alarm whose only news is the outdated address.
    FurtherAlarm,
    /// People have had the same alarm for the hostname's other record.
    KnownToPeople,
    /// All targets have had the same warning recently, so it is only for the history.
    Known,
}

impl HistoryEvent {
    /// An event without answers of sources.
    pub fn new(
        at: Timestamp,
        record: impl Into<Option<RecordIdentity>>,
        details: HistoryEventDetails,
    ) -> Self {
        Self {
            at,
            record: record.into(),
            details,
            key: None,
            ballots: Vec::new(),
            short_cause: None,
            impact: None,
            outdated: None,
            outdated_for: None,
            is_correction: false,
            novelty: EventNovelty::New,
            lacks_record: false,
            had_ballots: false,
        }
    }

    /// The event for a problem that has ended.
    pub fn of_problem((key, problem): EndedProblem) -> Self {
        let end = problem.last_seen.max(problem.since);
        let details = HistoryEventDetails::Problem {
            since: problem.since,
            cause: problem.text.cause,
            hostnames: problem.hostnames.into_iter().collect(),
            // A problem that no check has ended was abandoned by its job.
            reason: problem.end.unwrap_or(ProblemEnd::Stopped),
            outdated_at_most: problem.outdated.may_be_shorter,
        };

        Self {
            key: Some(key),
            short_cause: problem.text.short_cause,
            outdated_for: NonZeroU64::new(problem.outdated.seconds(end)),
            ..Self::new(end, None, details)
        }
    }

    /// A copy without the answers of the sources, which take most of the memory.
    #[must_use]
    pub fn without_ballots(&self) -> Self {
        Self { ballots: Vec::new(), had_ballots: self.has_vote(), ..self.clone() }
    }

    /// Whether the event was saved with the answers of the sources. The changes of a task are not.
    pub fn has_vote(&self) -> bool {
        self.had_ballots || !self.ballots.is_empty()
    }

    /// Creates the event for a changed record, with the answers of the sources. `None` for any
    /// other outcome.
    pub fn of_change(event: &RecordEvent, at: Timestamp, cleaner: &Cleaner) -> Option<Self> {
        let RecordOutcome::Changed(steps, effect) = &event.outcome else { return None };
        // Writing unchanged values again is not worth an event.
        if effect.removed.is_empty() && effect.added.is_empty() {
            return None;
        }
        let from = steps.knows_previous().then(|| words::clean_all(&effect.removed, cleaner));
        let to = words::clean_all(&effect.added, cleaner);
        let details = HistoryEventDetails::Changed { from, to };
        let ballots = StoredBallot::for_event(event, cleaner);
        Some(Self { ballots, ..Self::new(at, event.identity(), details) })
    }

    /// Creates the event for a record whose options were changed. `None` for any other outcome.
    pub fn of_options(event: &RecordEvent, at: Timestamp, cleaner: &Cleaner) -> Option<Self> {
        let RecordOutcome::Changed(steps, _) = &event.outcome else { return None };
        let change = words::attribute_change(&changed_attributes(steps)?, cleaner);
        let to = words::clean_all(event.desired_values(), cleaner);
        let details = HistoryEventDetails::Options { change, to };
        Some(Self::new(at, event.identity(), details))
    }

    /// All records that the event concerns.
    pub fn records(&self) -> impl Iterator<Item = &RecordIdentity> {
        let of_task = match &self.details {
            HistoryEventDetails::Task { records, removed, .. } => {
                Some(records.iter().chain(removed))
            }
            _ => None,
        };
        self.record.iter().chain(of_task.into_iter().flatten())
    }

    /// The address that has replaced the previous one of an A or AAAA record. `None` for any other
    /// event, including the creation of a record.
    pub fn new_address(&self) -> Option<IpAddr> {
        let HistoryEventDetails::Changed { from, to } = &self.details else { return None };
        let is_address_record = matches!(self.record.as_ref()?.rtype.as_str(), "A" | "AAAA");

        match (from.as_deref(), to.as_slice()) {
            (None | Some([_]), [address]) if is_address_record => address.parse().ok(),
            _ => None,
        }
    }

    /// The event in one line, without its time.
    pub fn sentence(&self) -> String {
        let text = self.details.sentence(self.at) + &Self::outdated_clause([self], self.at);
        match &self.record {
            Some(record) => format!("{record}: {text}"),
            None => text,
        }
    }

    /// Adds to an alarm what the status says about the address of its record.
    pub fn note_impact(&mut self, impact: Option<&RecordImpact<'_>>) {
        self.impact = impact.map(|one| one.impact);
        self.outdated = impact.and_then(|one| one.mismatch.clone());
        self.lacks_record = impact.is_some_and(|one| one.lacks_record);
    }

    /// What an alarm says about the address of its record.
    pub fn record_impact(&self) -> Option<RecordImpact<'_>> {
        let impact = RecordImpact::new(self.record.as_ref()?, self.impact?);
        Some(RecordImpact {
            mismatch: self.outdated.clone(),
            lacks_record: self.lacks_record,
            ..impact
        })
    }

    /// Whether it is an alarm about a record that lacks its address.
    pub fn has_wrong_address(&self) -> bool {
        self.impact.is_some_and(FailureImpact::is_wrong_address)
    }

    /// What follows the cause of such alarms in a log. Empty for other events.
    pub fn outdated_clause<'a>(
        events: impl IntoIterator<Item = &'a Self>,
        now: Timestamp,
    ) -> String {
        let outdated = events.into_iter().filter(|event| event.has_wrong_address());
        let impacts = Self::impacts(outdated, IpVersions::Both);
        impacts.first().map_or_default(|impact| format!("; {}", impact.sentence(now)))
    }

    /// What these alarms say about the address, the worst first.
    pub fn impacts<'a>(
        events: impl IntoIterator<Item = &'a Self>,
        versions: IpVersions,
    ) -> Vec<ImpactGroup<'a>> {
        ImpactGroup::of_records(events.into_iter().filter_map(Self::record_impact), versions)
    }
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, strum::EnumIs)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum HistoryEventDetails {
    /// The provider has confirmed a change of the values.
    Changed {
        /// The previous values. `None` if they are unknown, because the provider does not return
        /// them.
        #[serde(skip_serializing_if = "Option::is_none")]
        from: Option<Vec<String>>,
        /// The new values.
        to: Vec<String>,
    },
    /// The provider has confirmed a change of the options, such as the TTL.
    Options {
        /// The change in one line.
        change: String,
        /// The current values. Programs that receive changes expect them.
        to: Vec<String>,
    },
    /// The user should know about the record, although nothing has failed.
    Warning {
        /// What was found, in one line.
        cause: String,
        /// What the user can do.
        #[serde(skip_serializing_if = "Option::is_none")]
        hint: Option<String>,
        /// Only set if the record still has a previous address, and Dynflare does not update it:
        /// the number of such hostnames that are announced together. This warning is not urgent.
        #[serde(skip_serializing_if = "Option::is_none")]
        left_behind: Option<usize>,
    },
    /// The record has failed often enough to count as an incident.
    Failing {
        /// The number of consecutive failures.
        times: u32,
        /// The start of the incident.
        since: Timestamp,
        /// The reason in one line.
        cause: String,
        /// What the user can do.
        #[serde(skip_serializing_if = "Option::is_none")]
        hint: Option<String>,
    },
    /// A safety check or the existing records prevent an update, so the user must take action.
    Refused {
        /// The reason in one line.
        cause: String,
        /// What the user can do. It is not stored.
        #[serde(skip)]
        hint: Option<String>,
    },
    /// An incident has ended.
    Recovered {
        /// The start of the incident.
        since: Timestamp,
        /// Whether the record gets no address now. Otherwise it is up to date again.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        skipped: bool,
        /// Whether it is skipped because the hostname of its app already works without it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        left_alone: bool,
    },
    /// A problem is over. No notification is sent.
    Problem {
        /// Its start.
        since: Timestamp,
        /// Its latest reason in one line.
        cause: String,
        /// The hostnames that it has concerned.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        hostnames: Vec<String>,
        /// What has ended it.
        reason: ProblemEnd,
        /// Whether the records may have been outdated for less time than the event says.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        outdated_at_most: bool,
    },
    /// The daemon runs again after some hours. No notification is sent.
    Gap {
        /// Its last sign of life.
        since: Timestamp,
    },
    /// An incident has ended without a recovery. No notification is sent.
    Ended {
        /// The start of the problem.
        since: Timestamp,
        /// What has ended it.
        reason: ProblemEnd,
    },
    /// An update check has accepted another public address. No notification is sent.
    Address {
        /// The address.
        address: IpAddr,
        /// The one that checks have used before. `None` for the first one.
        #[serde(skip_serializing_if = "Option::is_none")]
        previous: Option<IpAddr>,
        /// The uplink. `None` stands for the default route.
        #[serde(skip_serializing_if = "Option::is_none")]
        uplink: Option<String>,
    },
    /// The connection has lost its address of one IP version for longer than the grace period. No
    /// notification is sent.
    AddressLost {
        /// The address.
        address: IpAddr,
    },
    /// The changed configuration is invalid, and the previous one stays active.
    Config {
        /// The reason in one line.
        cause: String,
    },
    /// The configuration is valid again.
    ConfigRight,
    /// The user has changed the configuration with a command or on the page. No notification is
    /// sent.
    Task {
        /// What was done, in one line.
        summary: String,
        /// The records that it has added or changed.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        records: Vec<RecordIdentity>,
        /// The records that are no longer configured.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        removed: Vec<RecordIdentity>,
    },
}

/// What has ended a problem, as a clause. `None` if it has simply gone.
pub(crate) fn end_clause(reason: ProblemEnd, is_plural: bool) -> Option<&'static str> {
    match (reason, is_plural) {
        (ProblemEnd::Paused, false) => Some("it was paused"),
        (ProblemEnd::Paused, true) => Some("they were paused"),
        (ProblemEnd::Removed, false) => Some("it was removed"),
        (ProblemEnd::Removed, true) => Some("they were removed"),
        (ProblemEnd::AppStopped, false) => Some("its app was stopped"),
        (ProblemEnd::AppStopped, true) => Some("their apps were stopped"),
        (ProblemEnd::Disabled, _) => Some("the setting was turned off"),
        (ProblemEnd::Stopped, _) => Some("Dynflare stopped running"),
        (ProblemEnd::Resolved, _) => None,
    }
}

impl HistoryEventDetails {
    /// Whether no notification target gets it.
    pub fn is_only_for_history(&self) -> bool {
        self.is_address()
            || self.is_address_lost()
            || self.is_ended()
            || self.is_problem()
            || self.is_gap()
    }

    /// The start of the incident or the warning that it ends, if it ends one.
    pub fn ended_since(&self) -> Option<Timestamp> {
        match self {
            Self::Recovered { since, .. } | Self::Ended { since, .. } => Some(*since),
            _ => None,
        }
    }

    /// An ordinary warning, which is urgent.
    pub fn warning(cause: String, hint: Option<String>) -> Self {
        Self::Warning { cause, hint, left_behind: None }
    }

    /// Whether it says that updates fail. A recovery ends that, while a warning can outlast it.
    pub fn is_alarm(&self) -> bool {
        self.is_failing() || self.is_refused()
    }

    /// Describes the event in one line, without the record. `at` is its time.
    pub fn sentence(&self, at: Timestamp) -> String {
        self.sentence_with_arrow(at, "->")
    }

    /// The same with another arrow between the old and the new values.
    pub fn sentence_with_arrow(&self, at: Timestamp, arrow: &str) -> String {
        let duration = |since: &Timestamp| words::format_rounded_duration(at.since(*since));
        match self {
            Self::Changed { from: None, to } => format!("set to {}", words::join_and(to)),
            Self::Changed { from: Some(from), to } => match (from.as_slice(), to.as_slice()) {
                ([], []) => "corrected".to_owned(),
                ([], to) => format!("created {}", words::join_and(to)),
                (from, []) => format!("deleted {}", words::join_and(from)),
                (from, to) => format!("{} {arrow} {}", words::join_and(from), words::join_and(to)),
            },
            Self::Options { change, .. } | Self::Task { summary: change, .. } => change.clone(),
            Self::Warning { cause, .. } => format!("warning: {cause}"),
            Self::Failing { times: 1, cause, .. } => format!("failed: {cause}"),
            Self::Failing { times, since, cause, .. } => {
                let times = words::pluralize(*times as usize, "time");
                format!("failing for {} ({times} in a row): {cause}", duration(since))
            }
            Self::Refused { cause, .. } => format!("not updated: {cause}"),
            Self::Recovered { since, left_alone: true, .. } => {
                format!(
                    "no longer failing after {}: left alone, because it needs no update",
                    duration(since)
                )
            }
            Self::Recovered { since, skipped: false, .. } => {
                format!("up to date again after {}", duration(since))
            }
            Self::Recovered { since, skipped: true, .. } => {
                format!(
                    "no longer failing after {}: skipped, because there is no IP address to \
                     publish",
                    duration(since)
                )
            }
            Self::Ended { since, reason } => {
                let reason = end_clause(*reason, false).map(|clause| format!(", because {clause}"));
                format!("the problem ended after {}{}", duration(since), reason.unwrap_or_default())
            }
            Self::Problem { since, cause, .. } => {
                format!("end of a problem that has lasted {}: {cause}", duration(since))
            }
            Self::Gap { since } => {
                format!("Dynflare runs again, and was last seen running {} before", duration(since))
            }
            Self::Address { address, previous, uplink } => {
                words::public_address(*address, *previous, uplink.as_deref(), arrow)
            }
            Self::AddressLost { address } => {
                format!("the connection has lost its IP address {address}")
            }
            Self::Config { cause } => {
                format!(
                    "the new configuration is invalid; the previous one stays active until a \
                 restart: {cause}"
                )
            }
            Self::ConfigRight => "the configuration is valid again and active".to_owned(),
        }
    }

    /// The reason, if the event is a problem.
    pub fn cause(&self) -> Option<&str> {
        match self {
            Self::Warning { cause, .. }
            | Self::Failing { cause, .. }
            | Self::Refused { cause, .. }
            | Self::Problem { cause, .. }
            | Self::Config { cause } => Some(cause),
            Self::Changed { .. }
            | Self::Options { .. }
            | Self::Recovered { .. }
            | Self::Ended { .. }
            | Self::Gap { .. }
            | Self::AddressLost { .. }
            | Self::Address { .. }
            | Self::ConfigRight
            | Self::Task { .. } => None,
        }
    }

    /// The kind of event, as used in the notification settings and in the history.
    pub fn kind(&self) -> HistoryEventKind {
        match self {
            Self::Changed { .. }
            | Self::Options { .. }
            | Self::Task { .. }
            | Self::AddressLost { .. }
            | Self::Address { .. } => HistoryEventKind::Changed,
            Self::Failing { .. } => HistoryEventKind::Failing,
            Self::Refused { .. } | Self::Warning { .. } => HistoryEventKind::Refused,
            Self::Recovered { .. }
            | Self::Ended { .. }
            | Self::Problem { .. }
            | Self::Gap { .. } => HistoryEventKind::Recovered,
            Self::Config { .. } | Self::ConfigRight => HistoryEventKind::Config,
        }
    }
}
