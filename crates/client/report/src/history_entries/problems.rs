//! The problems in the history. Those that are over have one event each, and the status has the
//! others. Both were decided by the checks, so this module only lists them.

use crate::history_entries::{ShownEvents, older_alarms};
use crate::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd, end_clause};
use crate::status::{DaemonStatus, ProblemStatus, RecordCondition};
use crate::words::format_rounded_duration;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{ProblemKey, ProblemStage};
use itertools::Itertools as _;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;
use std::ops::Range;
use std::time::Duration;

/// Whether a problem is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemState {
    /// The status still shows it.
    Lasts,
    /// It is over, for this reason.
    Ended(ProblemEnd),
    /// Neither, because an earlier version has not saved the end, or it belongs to another job.
    EndUnknown,
}

/// What has not worked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HistoryProblemKind {
    FailedUpdates,
    /// A platform such as Docker does not answer.
    FailedSearch,
    /// No update fails, but DNS has other values.
    WrongRecords,
    UnlistedHostnames,
}

impl HistoryProblemKind {
    fn of(key: &ProblemKey) -> Self {
        match key {
            ProblemKey::Discovery => Self::FailedSearch,
            ProblemKey::WrongDns => Self::WrongRecords,
            ProblemKey::UnlistedZone { .. } => Self::UnlistedHostnames,
            _ => Self::FailedUpdates,
        }
    }
}

/// The reason for a problem.
#[derive(Clone, Debug)]
pub struct ProblemCause<'a> {
    /// The complete text.
    pub text: &'a str,
    /// The same without technical details.
    pub short_text: Cow<'a, str>,
}

impl<'a> ProblemCause<'a> {
    fn new(text: &'a str, short_text: Option<&'a str>) -> Self {
        Self { text, short_text: short_text.unwrap_or(text).into() }
    }
}

/// One problem.
pub struct HistoryProblem<'a> {
    /// From its start to its end, or to the last time at which it is known to have lasted.
    pub time: Range<Timestamp>,
    /// Whether it is over.
    pub state: ProblemState,
    /// Whether it has only just begun, and will leave no entry if it ends now.
    pub is_brief: bool,
    /// The hostnames that it concerns.
    pub names: BTreeSet<&'a str>,
    /// Its cause. The alarms of an earlier version can have several.
    pub causes: Vec<ProblemCause<'a>>,
    pub(super) kind: HistoryProblemKind,
    /// For how many seconds a record had an old address.
    pub(super) outdated_seconds: u64,
    /// Whether that time may have been shorter.
    pub(super) is_outdated_time_uncertain: bool,
    /// The position of its event.
    pub(super) position: usize,
}

impl<'a> HistoryProblem<'a> {
    /// `None` for any other event.
    fn of_event(position: usize, event: &'a HistoryEvent) -> Option<Self> {
        let HistoryEventDetails::Problem { since, cause, hostnames, reason, outdated_at_most } =
            &event.details
        else {
            return None;
        };

        Some(Self {
            time: *since..event.at,
            state: ProblemState::Ended(*reason),
            is_brief: false,
            names: hostnames.iter().map(String::as_str).collect(),
            causes: vec![ProblemCause::new(cause, event.short_cause.as_deref())],
            kind: event
                .key
                .as_ref()
                .map_or(HistoryProblemKind::FailedUpdates, HistoryProblemKind::of),
            outdated_seconds: event.outdated_for.map_or(0, NonZeroU64::get),
            is_outdated_time_uncertain: *outdated_at_most,
            position,
        })
    }

    /// A problem of the saved state, as far as it has lasted until `end`.
    fn of_status(saved: &'a ProblemStatus, state: ProblemState, end: Timestamp) -> Self {
        let ProblemStatus { key, problem } = saved;
        let text = &problem.text;
        Self {
            time: problem.since..end.max(problem.since),
            state,
            is_brief: problem.stage == ProblemStage::Brief,
            names: problem.hostnames.iter().map(String::as_str).collect(),
            causes: vec![ProblemCause::new(&text.cause, text.short_cause.as_deref())],
            kind: HistoryProblemKind::of(key),
            outdated_seconds: problem.outdated.seconds(end),
            is_outdated_time_uncertain: problem.outdated.may_be_shorter,
            position: usize::MAX,
        }
    }

    /// What has happened, and for how long: `updates failed for 3 hours`.
    pub fn headline(&self) -> String {
        let (past, present) = match self.kind {
            HistoryProblemKind::FailedUpdates => ("updates failed", "updates have been failing"),
            HistoryProblemKind::FailedSearch => {
                ("the search for apps failed", "the search for apps has been failing")
            }
            HistoryProblemKind::WrongRecords => {
                ("DNS was not up to date", "DNS has not been up to date")
            }
            HistoryProblemKind::UnlistedHostnames => (
                "updates of unlisted hostnames failed",
                "updates of unlisted hostnames have been failing",
            ),
        };
        let duration = format_rounded_duration(self.time.end.since(self.time.start));

        match self.state {
            ProblemState::Lasts => format!("{present} for {duration}"),
            ProblemState::Ended(reason) => match end_clause(reason, self.names.len() > 1) {
                None => format!("{past} for {duration}"),
                Some(end) => format!("{past} for {duration}, until {end}"),
            },
            ProblemState::EndUnknown => past.to_owned(),
        }
    }

    /// The causes without technical details, in one line.
    pub fn short_cause(&self) -> String {
        self.causes.iter().map(|cause| &cause.short_text).unique().join("; ")
    }

    /// For how much of the time a record had an old address, as a sentence without a final period.
    /// `None` if Dynflare has not seen that.
    pub fn outdated_sentence(&self) -> Option<String> {
        if self.outdated_seconds == 0 {
            return None;
        }

        let subject = match (self.names.len() > 1, self.state == ProblemState::Lasts) {
            (false, false) => "the record had",
            (false, true) => "the record has had",
            (true, false) => "records had",
            (true, true) => "records have had",
        };
        let limit = match self.state {
            _ if self.is_outdated_time_uncertain => "up to ",
            // The record has probably kept that address while Dynflare was not running.
            ProblemState::Ended(ProblemEnd::Stopped) => "at least ",
            _ => "",
        };
        let duration = format_rounded_duration(Duration::from_secs(self.outdated_seconds));
        Some(format!("{subject} an old address for {limit}{duration}"))
    }
}

/// The problems of the history and the status. The alarms and recoveries of their records need no
/// entries of their own.
pub(super) fn list_problems<'a>(
    events: &'a [HistoryEvent],
    status: &'a DaemonStatus,
    now: Timestamp,
    shown: &mut ShownEvents,
) -> Vec<HistoryProblem<'a>> {
    let mut problems = Vec::new();
    let mut ended = BTreeSet::new();
    let mut has_seen_key = false;
    for (position, event) in events.iter().enumerate() {
        if let Some(problem) = HistoryProblem::of_event(position, event) {
            ended.insert((event.key.as_ref(), problem.time.start));
            problems.push(problem);
        }

        // The end of an incident has no key, because the incident can span several problems.
        has_seen_key |= event.key.is_some();
        if event.key.is_some() || (has_seen_key && is_plain_end(event)) {
            shown.insert(position);
        }
    }

    // The status can be a moment older than the history.
    let is_open = |one: &&ProblemStatus| !ended.contains(&(Some(&one.key), one.problem.since));
    problems.extend(list_open(status.open_problems.iter().filter(is_open), status, now));

    let older = older_alarms::list_problems(events, &problems, shown);
    problems.extend(older);
    problems
}

/// Whether an event only says that an incident is over. That a record is skipped now keeps its own
/// entry, or the user would think that the record is updated again.
pub(super) fn is_plain_end(event: &HistoryEvent) -> bool {
    matches!(
        event.details,
        HistoryEventDetails::Recovered { skipped: false, .. } | HistoryEventDetails::Ended { .. }
    )
}

fn list_open<'a>(
    open: impl Iterator<Item = &'a ProblemStatus>,
    status: &'a DaemonStatus,
    now: Timestamp,
) -> Vec<HistoryProblem<'a>> {
    let lasting = lasting_problems(status);

    let mut problems = Vec::new();
    for saved in open {
        if let Some(names) = lasting.get(&saved.key) {
            let mut problem = HistoryProblem::of_status(saved, ProblemState::Lasts, now);
            problem.names.extend(names);
            problems.push(problem);
        } else if saved.problem.stage == ProblemStage::Reported {
            // Its remaining records belong to another job, which may never run again.
            let state = saved.problem.end.map_or(ProblemState::EndUnknown, ProblemState::Ended);
            problems.push(HistoryProblem::of_status(saved, state, saved.problem.last_seen));
        }
    }
    problems
}

/// The problems that the status shows, with their hostnames.
fn lasting_problems(status: &DaemonStatus) -> BTreeMap<&ProblemKey, Vec<&str>> {
    let general = status.problems.iter().filter_map(|problem| problem.key.as_ref());
    let mut lasting: BTreeMap<_, Vec<&str>> = general.map(|key| (key, Vec::new())).collect();

    for problem in status.current_problems() {
        if let Some(key) = problem.key {
            lasting.insert(key, problem.records.iter().map(|one| &*one.record.name).collect());
        }
    }

    // A restart ends nothing, so these problems last until the first check.
    for record in status.records.iter().filter(|one| one.condition() == RecordCondition::NotChecked)
    {
        for key in &record.problem_keys {
            lasting.entry(key).or_default().push(&record.record.name);
        }
    }
    lasting
}
