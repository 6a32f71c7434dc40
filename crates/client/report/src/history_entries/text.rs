//! The entries as lines for a terminal.

use crate::history_entries::{
    AddressPeriod, HistoryEntry, HistoryProblem, HistoryTask, MAX_DETAILS, SimilarEvents,
};
use crate::history_event::HistoryEvent;
use crate::words::{format_rounded_duration, join_some, name_or_count, pluralize, public_address};
use dynflare_core::Timestamp;
use itertools::Itertools as _;
use std::ops::Range;

impl HistoryEntry<'_> {
    /// The entry in one line, without its time. `describe` words the event of a single record.
    pub fn sentence(&self, describe: impl Fn(&HistoryEvent) -> String) -> String {
        let names = name_or_count(&self.names());
        let about_names =
            |text: String| if names.is_empty() { text } else { format!("{names}: {text}") };

        match self {
            Self::Address(period) => address_sentence(period, &names),
            Self::Problem(problem) => about_names(problem_sentence(problem)),
            Self::Gap(time) => describe_gap(time),
            Self::Task(task) => task_sentence(task),
            Self::Other(SimilarEvents(events)) => {
                if let [only] = events[..] {
                    return describe(only);
                }
                let names = join_some(&Vec::from_iter(self.names()));
                format!("{names}: {}", events[0].details.sentence(events[0].at))
            }
        }
    }
}

/// Describes a gap next to its start. That is the last sign of life, which can be an hour before
/// the daemon has really stopped.
pub fn describe_gap(time: &Range<Timestamp>) -> String {
    let duration = format_rounded_duration(time.end.since(time.start));
    format!("Dynflare was last seen running at this time, and ran again {duration} later")
}

fn address_sentence(period: &AddressPeriod<'_>, names: &str) -> String {
    let text = public_address(period.address, period.previous, period.uplink, "->");
    if names.is_empty() { text } else { format!("{text} ({names})") }
}

fn problem_sentence(problem: &HistoryProblem<'_>) -> String {
    let mut sentence = format!("{}: {}", problem.headline(), problem.short_cause());
    if let Some(outdated) = problem.outdated_sentence() {
        sentence = format!("{sentence}; {outdated}");
    }
    sentence
}

/// The summary, and what has happened to the values.
fn task_sentence(task: &HistoryTask<'_>) -> String {
    let changes = task.value_changes().map(|change| change.details.sentence(change.at));
    let mut changes = changes.unique().collect_vec();
    if changes.is_empty() {
        return task.sentence();
    }

    let hidden = changes.drain(changes.len().min(MAX_DETAILS)..).count();
    if hidden > 0 {
        changes.push(pluralize(hidden, "more change"));
    }
    format!("{}: {}", task.sentence(), changes.join(", "))
}
