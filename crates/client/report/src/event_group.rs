//! Groups the events of a check for the log: records with the same problem share a text.

use crate::event::{LogEvent, RecordEvent};
use crate::existing_names::{grouped_lines, new_hostname_text};
use crate::history_event::HistoryEvent;
use crate::human::{DetailLevel, StandardStream, render};
use crate::logged_addresses::LoggedAddresses;
use crate::record_problem::{ListLength, RecordProblem, list_records};
use crate::words::group;
use dynflare_messages::clean::Cleaner;
use itertools::Itertools;

/// What the events of a group have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum GroupKey {
    /// The problem of a record, and whether it was already reported.
    Problem(Box<RecordProblem>, bool),
    /// The description of an incident's start or end, and whether the address is outdated.
    Incident(String, bool),
    /// An account, and why the hostname of an app is adopted or left alone there.
    ExistingName(String, String),
    /// The event is alone.
    Single(usize),
}

impl GroupKey {
    fn of(position: usize, event: &LogEvent, cleaner: &Cleaner) -> Self {
        let key = match event {
            LogEvent::Record(record) | LogEvent::RepeatedProblem(record) => {
                RecordProblem::of(record, cleaner)
                    .map(|problem| Self::Problem(Box::new(problem), event.is_repeated_problem()))
                    .or_else(|| {
                        let text = new_hostname_text(record, cleaner)?;
                        Some(Self::ExistingName(record.account.clone(), text))
                    })
            }
            // A warning has its own hint.
            LogEvent::Incident(event) if event.record.is_some() && !event.details.is_warning() => {
                Some(Self::Incident(event.details.sentence(event.at), event.has_wrong_address()))
            }
            LogEvent::Incident(_) | LogEvent::Notice(_) | LogEvent::Lifecycle(_) => None,
        };
        key.unwrap_or(Self::Single(position))
    }
}

/// Groups events that share a text, in their order.
pub fn group_events<'e>(events: &'e [LogEvent], cleaner: &Cleaner) -> Vec<Vec<&'e LogEvent>> {
    let keys =
        events.iter().enumerate().map(|(position, event)| GroupKey::of(position, event, cleaner));
    group(keys.zip(events)).into_iter().map(|(_, events)| events).collect()
}

/// Formats the events of a group like [`render`], with the names of all records.
pub fn render_group(
    events: &[&LogEvent],
    detail: DetailLevel,
    logged: &mut LoggedAddresses,
    cleaner: &Cleaner,
) -> Option<(StandardStream, String)> {
    let first = events.first()?;
    let (stream, text) = render(first, detail, logged, cleaner)?;
    if let Some(text) = first.record().and_then(|record| new_hostname_text(record, cleaner)) {
        let records = events.iter().filter_map(|event| event.record());
        let texts = records.map(|record| (text.clone(), record.identity()));
        return Some((stream, grouped_lines(texts, ListLength::Complete).join("\n")));
    }
    if events.len() == 1 {
        return Some((stream, text));
    }
    let text = if let LogEvent::Incident(event) = first {
        let incidents = events.iter().filter_map(|event| match event {
            LogEvent::Incident(event) => Some(&**event),
            _ => None,
        });
        let records = incidents.clone().filter_map(|event| event.record.as_ref());
        let records = list_records(&records.collect_vec(), ListLength::Complete);
        let outdated = HistoryEvent::outdated_clause(incidents, event.at);
        format!("{records}: {}{outdated}", event.details.sentence(event.at))
    } else {
        let records = events
            .iter()
            .filter_map(|event| event.record())
            .map(RecordEvent::identity)
            .collect_vec();
        RecordProblem::of(first.record()?, cleaner)?
            .for_records(&records, ListLength::Complete)
            .to_string()
    };
    Some((stream, cleaner.mask_secrets(&text)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
    use crate::history_event::HistoryEventDetails;
    use dynflare_core::Timestamp;
    use dynflare_core::fault::{Fault, FaultClass};
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{RecordType, RrSetKey};
    use dynflare_messages::record::RecordIdentity;

    fn outcome(name: &str, outcome: RecordOutcome) -> LogEvent {
        let key = RrSetKey { name: DomainName::parse(name).expect("a name"), rtype: RecordType::A };
        LogEvent::Record(Box::new(RecordEvent::new("cloudflare", key, outcome)))
    }

    fn failed(name: &str, cause: &str) -> LogEvent {
        let fault = Fault::new(FaultClass::Denied, cause).with_hint("check the token");
        outcome(name, RecordOutcome::Failed(fault, ApplyProgress::Nothing))
    }

    fn recovered(name: &str) -> LogEvent {
        let record =
            RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: "A".into() };
        let details = HistoryEventDetails::Recovered {
            since: Timestamp::from_secs(1),
            skipped: false,
            left_alone: false,
        };
        LogEvent::Incident(Box::new(HistoryEvent::new(
            Timestamp::from_secs(601),
            Some(record),
            details,
        )))
    }

    fn texts(events: &[LogEvent]) -> Vec<String> {
        let cleaner = Cleaner::default();
        let groups = group_events(events, &cleaner);
        let mut logged = LoggedAddresses::default();
        let texts = groups
            .iter()
            .filter_map(|events| render_group(events, DetailLevel::All, &mut logged, &cleaner));
        texts.map(|(_, text)| text).collect()
    }

    #[test]
    fn records_with_the_same_problem_share_a_text() {
        let unchanged =
            |name: &str| outcome(name, RecordOutcome::Unchanged(vec!["203.0.113.7".to_owned()]));
        let events = [
            failed("a.example.org", "the token was rejected"),
            unchanged("b.example.org"),
            failed("c.example.org", "the token was rejected"),
            unchanged("d.example.org"),
            failed("e.example.org", "the token has expired"),
        ];
        let texts = texts(&events);
        assert_eq!(
            texts[0],
            "error: cannot update 2 records at cloudflare: a.example.org A and c.example.org A\n  \
             cause: the token was rejected\n  hint: check the token\nthe records were not changed"
        );
        assert!(texts[1].starts_with("b.example.org A at cloudflare: "), "{texts:?}");
        assert!(texts[2].starts_with("d.example.org A at cloudflare: "), "{texts:?}");
        assert!(
            texts[3].starts_with("error: cannot update e.example.org A at cloudflare\n"),
            "{texts:?}"
        );
        assert_eq!(texts.len(), 4);
    }

    #[test]
    fn records_that_recover_together_share_a_line() {
        assert_eq!(
            texts(&[recovered("a.example.org"), recovered("b.example.org")]),
            ["a.example.org A and b.example.org A at cloudflare: up to date again after 10 \
                 minutes"]
        );
    }
}
