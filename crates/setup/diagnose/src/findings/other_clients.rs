//! Judges whether other clients change the same records: from the answers of the name servers, and
//! from the history.

use crate::findings::record::is_overwritten;
use crate::findings::{Finding, FindingSubject};
use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::ProblemLevel;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::time_format::format_ago;
use dynflare_report::words::{pluralize, values};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The examined period of the history: a week.
const WEEK: Duration = Duration::from_hours(7 * 24);

/// The period in which alternating addresses are counted: a day.
const DAY: Duration = Duration::from_hours(24);

/// The number of changes per day between two values that causes a warning.
const MIN_ALTERNATIONS: usize = 4;

/// The findings, from the current records and from the history (oldest first).
pub fn judge(
    events: &[RecordEvent],
    history: &[HistoryEvent],
    now: Timestamp,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let records: BTreeSet<RecordIdentity> = events.iter().map(RecordEvent::identity).collect();
    let mut findings = Vec::new();
    for record in &records {
        let changes: Vec<Change<'_>> =
            history.iter().filter_map(|event| Change::of(event, record)).collect();
        findings.extend(changed_by_others(record, &changes, now, cleaner));
        findings.extend(alternating_addresses(record, &changes, now, cleaner));
    }

    // Records that could not be read prove nothing.
    let read_count = events.iter().filter(|event| event.outcome.fault().is_none()).count();
    if findings.is_empty() && read_count > 0 && !events.iter().any(is_overwritten) {
        let scope = if read_count == events.len() {
            "these records"
        } else {
            "the records that could be read"
        };
        let message = format!("no sign of another client that changes {scope}");
        findings.push(Finding::ok(FindingSubject::OtherClients, message));
    }
    findings
}

/// A change that Dynflare has made.
struct Change<'n> {
    at: Timestamp,
    from: &'n [String],
    to: &'n [String],
}

impl<'n> Change<'n> {
    fn of(event: &'n HistoryEvent, record: &RecordIdentity) -> Option<Self> {
        let HistoryEventDetails::Changed { from: Some(from), to } = &event.details else {
            return None;
        };
        (event.record.as_ref() == Some(record)).then_some(Self { at: event.at, from, to })
    }
}

/// Reports values that Dynflare had to write again, because another client had replaced them.
fn changed_by_others(
    record: &RecordIdentity,
    changes: &[Change<'_>],
    now: Timestamp,
    cleaner: &Cleaner,
) -> Option<Finding> {
    let mut own_values: BTreeSet<&String> = BTreeSet::new();
    let mut restored: Vec<&Change<'_>> = Vec::new();
    for change in changes {
        let is_restored =
            !change.to.is_empty() && change.to.iter().all(|value| own_values.contains(value));
        if is_restored && now.since(change.at) <= WEEK {
            restored.push(change);
        }
        own_values.retain(|value| !change.from.contains(value));
        own_values.extend(change.to);
    }

    let last = restored.last()?;
    let action = match last.from {
        [] => "deleted it".to_owned(),
        from => format!("set it to {}", values(from, cleaner)),
    };
    let message = format!(
        "{record}: another client changed it {} in the last 7 days, and most recently {action}; \
         Dynflare corrected this {}",
        pluralize(restored.len(), "time"),
        format_ago(last.at, now)
    );
    let level = if restored.len() > 1 { ProblemLevel::Warning } else { ProblemLevel::Note };
    let hint = "find and stop the other client, for example dynamic DNS in your router or an older \
                installation";
    Some(Finding::new(level, FindingSubject::OtherClients, message).hint(hint))
}

/// Reports an address that alternates between two values because of Dynflare's own changes.
fn alternating_addresses(
    record: &RecordIdentity,
    changes: &[Change<'_>],
    now: Timestamp,
    cleaner: &Cleaner,
) -> Option<Finding> {
    let mut pairs: BTreeMap<[&[String]; 2], usize> = BTreeMap::new();
    for change in changes.iter().filter(|change| now.since(change.at) <= DAY) {
        if !change.from.is_empty() && !change.to.is_empty() {
            let mut pair = [change.from, change.to];
            pair.sort_unstable();
            *pairs.entry(pair).or_default() += 1;
        }
    }

    pairs.retain(|[one, other], _| {
        has_change(changes, one, other) && has_change(changes, other, one)
    });
    let (pair, times) = pairs.into_iter().max_by_key(|(_, times)| *times)?;
    if times < MIN_ALTERNATIONS {
        return None;
    }

    let [one, other] = pair.map(|addresses| values(addresses, cleaner));
    let message = format!(
        "{record}: alternates between {one} and {other}, {} in a day",
        pluralize(times, "time")
    );
    let hint = "check whether this machine switches between two connections, such as a VPN and \
                your normal one; see the guide about several uplinks";
    Some(Finding::warning(FindingSubject::OtherClients, message).hint(hint))
}

fn has_change(changes: &[Change<'_>], from: &[String], to: &[String]) -> bool {
    changes.iter().any(|change| change.from == from && change.to == to)
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message as of_findings;
    use super::*;
    use dynflare_core::decision::dns_rule::{DnsFacts, DnsObservation, DnsProvider};
    use dynflare_core::fault::{Fault, FaultClass};
    use dynflare_core::name::DomainName;
    use dynflare_core::record::RrSet;
    use dynflare_core::record::{RecordType, RrSetKey};
    use dynflare_core::saved_state::dns_state::DnsState;
    use dynflare_report::event::DnsKnowledge;
    use dynflare_report::event::RecordOutcome;

    const NOW: Timestamp = Timestamp::from_secs(1_795_000_000);

    fn event() -> RecordEvent {
        let name = DomainName::parse("home.example.org").expect("a name");
        let key = RrSetKey { name, rtype: RecordType::A };
        RecordEvent::new("cf", key, RecordOutcome::Unchanged(vec![]))
    }

    /// The findings after these changes, which are an hour apart. The last one was an hour ago.
    /// Values are separated by spaces, and `?` means that they are unknown.
    fn findings(changes: &[(&str, &str)]) -> Vec<(ProblemLevel, String)> {
        let words = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let history_event = changes.iter().rev().zip(1..).map(|((from, to), hours)| {
            let from = (*from != "?").then(|| words(from));
            let details = HistoryEventDetails::Changed { from, to: words(to) };
            HistoryEvent::new(
                NOW.minus(Duration::from_secs(hours * 3600)),
                event().identity(),
                details,
            )
        });
        let mut history: Vec<HistoryEvent> = history_event.collect();
        history.reverse();
        let findings = judge(&[event()], &history, NOW, &Cleaner::default());
        of_findings(findings)
    }

    #[test]
    fn reports_nothing_about_records_that_could_not_be_read() {
        let is_unread = || RecordEvent {
            outcome: RecordOutcome::Unconfirmed(Fault::new(
                FaultClass::Unavailable,
                "it does not answer",
            )),
            ..event()
        };
        let messages = |events: &[RecordEvent]| -> Vec<String> {
            judge(events, &[], NOW, &Cleaner::default())
                .into_iter()
                .map(|finding| finding.message())
                .collect()
        };
        assert_eq!(messages(&[is_unread()]), [""; 0]);
        let expected = "no sign of another client that changes the records that could be read";
        assert_eq!(messages(&[is_unread(), event()]), [expected]);
    }

    #[test]
    fn a_value_that_is_written_again_was_changed_by_another_client() {
        let none =
            (ProblemLevel::Ok, "no sign of another client that changes these records".to_owned());
        let record = "home.example.org A at cf: another client changed it";
        let finding = |level, times: &str, action: &str| {
            (
                level,
                format!(
                    "{record} {times} in the last 7 days, and most recently {action}; Dynflare \
                     corrected this 60 minutes ago"
                ),
            )
        };
        for (changes, expected) in [
            (vec![], none.clone()),
            (vec![("", "a"), ("a", "b"), ("b", "c")], none.clone()),
            // Two managed values change independently of each other.
            (vec![("", "a b"), ("a", "c"), ("b", "d")], none.clone()),
            (vec![("", "a"), ("x", "a")], finding(ProblemLevel::Note, "1 time", "set it to x")),
            (vec![("", "a"), ("", "a")], finding(ProblemLevel::Note, "1 time", "deleted it")),
            (
                vec![("", "a"), ("x", "a"), ("x", "a"), ("y", "a")],
                finding(ProblemLevel::Warning, "3 times", "set it to y"),
            ),
            // The previous values are unknown.
            (vec![("?", "a"), ("?", "a")], none.clone()),
            // Dynflare has deleted the value itself, and written it again.
            (vec![("", "a"), ("a", ""), ("", "a")], none),
        ] {
            assert_eq!(findings(&changes), [expected], "{changes:?}");
        }
    }

    #[test]
    fn warns_if_dynflare_itself_alternates_between_two_addresses() {
        let message = "home.example.org A at cf: alternates between a and b, 4 times in a day";
        let changes = [("", "a"), ("a", "b"), ("b", "a"), ("a", "b"), ("b", "a")];
        assert_eq!(findings(&changes), [(ProblemLevel::Warning, message.to_owned())]);
        assert_eq!(findings(&changes[..4])[0].0, ProblemLevel::Ok);
    }

    #[test]
    fn reports_that_the_name_servers_do_not_return_the_last_update() {
        let facts = DnsFacts {
            values: &["203.0.113.7".to_owned()],
            provider: DnsProvider::WriteOnly,
            is_proxied: false,
            has_routing_lines: false,
            has_working_ipv4: false,
            publication_time: None,
            written: Some(Timestamp::EPOCH),
            now: NOW,
        };
        let look = |earlier: &DnsState, address: &str| {
            let answer = RrSet { key: event().key, ttl: None, values: vec![address.to_owned()] };
            facts.judge(earlier, DnsObservation::Unchanged(&vec![Ok(vec![answer]); 3]))
        };
        let proven = look(&DnsState::default(), "203.0.113.7");
        let event =
            RecordEvent { dns: DnsKnowledge::Inferred(look(&proven, "198.51.100.4")), ..event() };
        assert_eq!(judge(std::slice::from_ref(&event), &[], NOW, &Cleaner::default()), []);

        let found =
            crate::findings::record::judge(std::slice::from_ref(&event), &Cleaner::default());
        assert_eq!(found[0].subject, FindingSubject::OtherClients);
        assert!(
            found[0]
                .problem
                .explanation
                .hint
                .as_ref()
                .is_some_and(|hint| hint.contains("update --force")),
            "{found:?}"
        );
        let message = "home.example.org A at cf: the domain or hostname may have expired: DNS \
                       returns 198.51.100.4 instead of 203.0.113.7";
        assert_eq!(of_findings(found), [(ProblemLevel::Error, message.to_owned())]);
    }
}
