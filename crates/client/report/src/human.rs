//! Formats events as text, for the log of the daemon. Changes go to standard output, problems to
//! standard error.

use crate::cause::explain_outcome;
use crate::detection::{DetectionReport, SourceReport};
use crate::detection_text::answer_text;
use crate::event::{LogEvent, RecordEvent, RecordOutcome};
use crate::existing_names::new_hostname_text;
use crate::history_event::{EventNovelty, HistoryEventDetails};
use crate::logged_addresses::LoggedAddresses;
use crate::outcome_text::outcome_text;
use crate::record_problem::{ListLength, RecordProblem};
use crate::warning::{is_difference, record_warning};
use crate::words::{join_and, record_note};
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::plan::PlanNote;
use dynflare_core::quorum::Opinion;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::hint_line;
use itertools::Itertools;

/// The amount of output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
pub enum DetailLevel {
    /// Only problems (`-q`).
    Quiet,
    /// Changes and problems. The default without a terminal.
    Changes,
    /// Unchanged records, too. The default on a terminal.
    All,
    /// Complete tables, too (`-v`).
    Verbose,
}

impl DetailLevel {
    /// Whether a user reads this at a terminal, and can ask for more with `-v`. Logs and mails have
    /// to be complete.
    pub fn is_brief(self) -> bool {
        self == Self::All
    }

    /// How many records a message names.
    pub(crate) fn list_length(self) -> ListLength {
        if self == Self::Verbose { ListLength::Complete } else { ListLength::Short }
    }

    /// The line that follows a message with a hint. Brief output leaves out the hint's details.
    pub fn hint_line(self, hint: Option<Hint>) -> String {
        hint_line(if self.is_brief() { hint.map(Hint::shortened) } else { hint })
    }
}

/// The output stream of a text.
#[derive(Clone, Copy, Debug)]
pub enum StandardStream {
    /// Standard output.
    Out,
    /// Standard error.
    Err,
}

/// Formats an event as one or more lines, without the last line break. `None` if the event is not
/// shown.
pub fn render(
    event: &LogEvent,
    detail: DetailLevel,
    logged: &mut LoggedAddresses,
    cleaner: &Cleaner,
) -> Option<(StandardStream, String)> {
    let (stream, shown_from, text) = match event {
        LogEvent::Notice(text) | LogEvent::Lifecycle(text) => (
            StandardStream::Err,
            DetailLevel::Changes,
            format!("note: {}", cleaner.mask_secrets(text)),
        ),
        LogEvent::Record(record) => {
            let (stream, text) = record_text(record, detail, logged, cleaner);
            let is_news = new_hostname_text(record, cleaner).is_some();
            (stream, if is_news { DetailLevel::Changes } else { min_detail(&record.outcome) }, text)
        }
        LogEvent::RepeatedProblem(record) => {
            let (stream, text) = record_text(record, detail, logged, cleaner);
            (stream, DetailLevel::Verbose, text)
        }
        // The start of an incident is a problem, its end is not.
        LogEvent::Incident(event) => match &event.details {
            HistoryEventDetails::Changed { .. }
            | HistoryEventDetails::Options { .. }
            | HistoryEventDetails::Recovered { .. }
            | HistoryEventDetails::Ended { .. }
            | HistoryEventDetails::Problem { .. }
            | HistoryEventDetails::Gap { .. }
            | HistoryEventDetails::AddressLost { .. }
            | HistoryEventDetails::Address { .. }
            | HistoryEventDetails::Task { .. }
            | HistoryEventDetails::ConfigRight => {
                (StandardStream::Out, DetailLevel::Changes, event.sentence())
            }
            HistoryEventDetails::Warning { cause, hint, .. } => {
                let record = event.record.as_ref().map_or_default(ToString::to_string);
                (
                    StandardStream::Err,
                    DetailLevel::Changes,
                    record_warning(&record, cause, hint.as_deref()).to_string(),
                )
            }
            // The error of the record was logged just before.
            HistoryEventDetails::Failing { times: 1, .. } | HistoryEventDetails::Refused { .. }
                if event.novelty != EventNovelty::FurtherAlarm =>
            {
                (StandardStream::Err, DetailLevel::Verbose, event.sentence())
            }
            HistoryEventDetails::Failing { .. }
            | HistoryEventDetails::Refused { .. }
            | HistoryEventDetails::Config { .. } => {
                (StandardStream::Err, DetailLevel::Quiet, event.sentence())
            }
        },
    };
    (detail >= shown_from).then(|| (stream, cleaner.mask_secrets(&text)))
}

fn record_text(
    record: &RecordEvent,
    detail: DetailLevel,
    logged: &mut LoggedAddresses,
    cleaner: &Cleaner,
) -> (StandardStream, String) {
    let subject = record.identity();
    if let Some(problem) = RecordProblem::of(record, cleaner) {
        return (
            StandardStream::Err,
            problem.for_records(&[subject], ListLength::Short).to_string(),
        );
    }
    let mut text = format!("{subject}: {}", outcome_text(record, cleaner).unwrap_or_default());
    if record.outcome.is_changed() || record.outcome.is_pending() {
        text.push_str(&agreement(record, logged));
    }
    let hint = explain_outcome(record, cleaner).and_then(|explanation| explanation.hint);
    text.push_str(&hint_line(hint));
    text.extend(details(record, detail, cleaner).iter().map(|line| format!("\n  {line}")));
    (StandardStream::Out, text)
}

/// The lowest detail level at which an outcome is shown.
pub fn min_detail(outcome: &RecordOutcome) -> DetailLevel {
    match outcome {
        // Outdated values persist until the user acts. Without a terminal, they are therefore only
        // shown when this begins.
        RecordOutcome::LeftOver(_, _, GraceState::SinceNow)
        | RecordOutcome::Changed(..)
        | RecordOutcome::Grace(..) => DetailLevel::Changes,
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftOver(..)
        | RecordOutcome::LeftAlone(_) => DetailLevel::All,
        RecordOutcome::Pending(..)
        | RecordOutcome::NotAgreed(_)
        | RecordOutcome::Refused(_)
        | RecordOutcome::Guarded(_)
        | RecordOutcome::Failed(..)
        | RecordOutcome::Unconfirmed(_) => DetailLevel::Quiet,
    }
}

/// The notes about a record, and with [`DetailLevel::Verbose`] the answers of the services.
fn details(record: &RecordEvent, detail: DetailLevel, cleaner: &Cleaner) -> Vec<String> {
    let is_verbose = detail >= DetailLevel::Verbose;

    // An arrow between two values already shows that a record was replaced, and a difference has
    // its own warning.
    let is_useful = |plan_note: &&PlanNote| {
        // The daemon logs a warning about an overwritten record.
        !record.outcome.is_unchanged()
            && !matches!(plan_note, PlanNote::Adopted(_) | PlanNote::Overwritten { .. })
            && !is_difference(record, plan_note)
    };
    let notes = record.notes.iter().filter(|plan_note| is_verbose || is_useful(plan_note));
    let notes = notes
        .filter_map(|plan_note| record_note(record, plan_note, cleaner))
        .map(|note| format!("note: {note}"));
    let ballots =
        record.detections.iter().filter(|_| is_verbose).flat_map(|report| ballots(report, cleaner));
    notes.chain(ballots).collect()
}

fn agreement(record: &RecordEvent, logged: &mut LoggedAddresses) -> String {
    if let Some(source) = &record.entry.named_source {
        return format!(" (from {source})");
    }

    let news = record.detections.iter().filter(|detection| logged.note(detection)).collect_vec();
    if news.is_empty() {
        return String::new();
    }

    let describe = |detection: &DetectionReport| {
        let is_ambiguous = record.detections.len() > 1 || detection.uplink.is_some();
        let family = if is_ambiguous { format!("{}: ", detection.label()) } else { String::new() };
        let agreeing = join_and(&detection.agreeing_operators());
        match (detection.verdict().outcome.agreed(), detection.agreed_networks().first()) {
            (None, Some((network, operators))) => {
                format!("{family}{network} reported by {}", join_and(operators))
            }
            (Some(Opinion::Address(_)), _) => format!("{family}reported by {agreeing}"),
            (Some(Opinion::NoAddress), _) => format!("{family}no address, reported by {agreeing}"),
            (None, None) => format!("{family}unknown, not changed"),
        }
    };
    let agreements = news.into_iter().map(|detection| describe(detection)).join("; ");
    format!(" ({agreements})")
}

/// The answers of all sources, one line for each.
fn ballots(detection: &DetectionReport, cleaner: &Cleaner) -> Vec<String> {
    let line = |SourceReport { source, outcome, took_ms }: SourceReport<'_>| {
        let reply = answer_text(&outcome, cleaner);
        let duration = took_ms.map_or_default(|duration| format!(" ({duration} ms)"));
        format!("{}: {reply}{duration}", source.id)
    };
    let notes = detection.notes().into_iter().map(|note| cleaner.excerpt(&note));
    detection.source_outcomes().into_iter().map(line).chain(notes).collect()
}
