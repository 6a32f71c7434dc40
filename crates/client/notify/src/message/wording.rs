//! The titles and sentences of messages for programs, about one record or several ones.

use dynflare_messages::record::RecordIdentity;
use dynflare_net::time::http_date;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::record_problem::{ListLength, list_records};
use dynflare_report::status::IpVersions;
use dynflare_report::words::{failure_duration, group, join_and, pluralize};

/// The maximum number of lines about changes. If records have different addresses, each needs its
/// own.
const MAX_LINES: usize = 5;

/// The records of a message as the subject of a sentence.
struct Subject {
    /// In a few words: `home.example.org A`, or `4 records`.
    short: String,
    /// With all names, unless there are many: `home.example.org A and home.example.org AAAA at
    /// cloudflare`.
    full: String,
    is_plural: bool,
}

impl Subject {
    fn of(events: &[&HistoryEvent]) -> Self {
        let records: Vec<&RecordIdentity> =
            events.iter().filter_map(|event| event.record.as_ref()).collect();
        let short = match records.as_slice() {
            [] => "dynflare".to_owned(),
            [record] => record.name_and_type(),
            records => pluralize(records.len(), "record"),
        };
        let full = if records.is_empty() {
            short.clone()
        } else {
            list_records(&records, ListLength::Short)
        };
        Self { short, full, is_plural: records.len() > 1 }
    }

    /// The form of the verb.
    fn verb(&self, singular: &'static str, plural: &'static str) -> &'static str {
        if self.is_plural { plural } else { singular }
    }
}

/// The title and the text of a message. It has at least one event. Its events have the same kind,
/// and the same cause if they have one.
pub(super) fn title_and_text(events: &[HistoryEvent]) -> (String, String) {
    let events: Vec<&HistoryEvent> = events.iter().collect();
    let subject = Subject::of(&events);
    let Subject { short, full, .. } = &subject;
    let is = subject.verb("is", "are");
    let was = subject.verb("was", "were");
    let needs = subject.verb("needs", "need");
    let attention = format!("{short} {needs} your attention");
    let impact = impact_clauses(&events);

    match &events[0].details {
        HistoryEventDetails::Changed { .. } => (format!("{short} changed"), changes(&events)),
        HistoryEventDetails::Options { change, .. } => {
            (format!("{short} changed"), format!("{full}: {change}"))
        }
        HistoryEventDetails::Warning { cause, left_behind: Some(_), .. } => {
            let has = subject.verb("has", "have");
            (format!("{short} still {has} your old IP address"), cause.clone())
        }
        HistoryEventDetails::Warning { cause, .. } => (attention, format!("{full}: {cause}")),
        HistoryEventDetails::Failing { cause, .. } if events[0].record.is_none() => (
            "dynflare has a problem".to_owned(),
            format!("dynflare has had a problem since {}: {cause}", first_failure(&events)),
        ),
        HistoryEventDetails::Failing { cause, .. } => {
            let since = first_failure(&events);
            let text = format!("updates of {full} have failed since {since}: {cause}{impact}");
            (format!("cannot update {short}"), text)
        }
        HistoryEventDetails::Refused { cause, .. } => {
            let text = format!("{full} {was} not updated and {needs} your attention: {cause}");
            (attention, text + &impact)
        }
        HistoryEventDetails::Recovered { left_alone: true, .. } => {
            let text = format!(
                "{full} no longer {needs} an update from Dynflare; updates had failed for {}",
                outage(&events)
            );
            (format!("{short} {is} no longer failing"), text)
        }
        HistoryEventDetails::Recovered { skipped: true, .. } => {
            let text = format!(
                "there is no {} address for {full} now, so Dynflare skips {}; updates had failed \
                 for {}",
                ip_version(&events),
                subject.verb("this record", "these records"),
                outage(&events)
            );
            (format!("no {} address for {short}", ip_version(&events)), text)
        }
        HistoryEventDetails::Recovered { .. } if events[0].record.is_none() => (
            "dynflare works again".to_owned(),
            format!("dynflare works again after {}", outage(&events)),
        ),
        HistoryEventDetails::Recovered { skipped: false, .. } => {
            let text = format!("{full} {is} up to date again after {}", outage(&events));
            (format!("{short} {is} up to date again"), text)
        }
        HistoryEventDetails::Config { cause } => (
            "dynflare's new configuration is invalid".to_owned(),
            format!(
                "the new configuration is invalid, so Dynflare keeps using the previous one, and a \
                 restart would fail: {cause}"
            ),
        ),
        HistoryEventDetails::Task { summary, .. } => {
            ("dynflare's configuration changed".to_owned(), summary.clone())
        }
        HistoryEventDetails::Ended { .. }
        | HistoryEventDetails::Problem { .. }
        | HistoryEventDetails::Gap { .. }
        | HistoryEventDetails::AddressLost { .. }
        | HistoryEventDetails::Address { .. } => (short.clone(), events[0].sentence()),
        HistoryEventDetails::ConfigRight => (
            "dynflare's configuration is valid again".to_owned(),
            "the configuration is valid again and active".to_owned(),
        ),
    }
}

/// What follows the cause of an alarm: whether the address is outdated. Empty for other events.
fn impact_clauses(events: &[&HistoryEvent]) -> String {
    let mut clauses = String::new();
    for impact in HistoryEvent::impacts(events.iter().copied(), IpVersions::Both) {
        clauses.extend(["; ", &impact.sentence(events[0].at)]);
    }
    clauses
}

/// The changes, one line for each pair of previous and new values.
pub(super) fn changes(events: &[&HistoryEvent]) -> String {
    let values = |event: &&HistoryEvent| match &event.details {
        HistoryEventDetails::Changed { from, to } => (from.clone(), to.clone()),
        _ => Default::default(),
    };
    let groups = group(events.iter().map(|event| (values(event), *event)));
    let shown = if groups.len() > MAX_LINES { MAX_LINES - 1 } else { groups.len() };
    let mut lines: Vec<String> =
        groups[..shown].iter().map(|(values, events)| change(values, events)).collect();
    let others: usize = groups[shown..].iter().map(|(_, events)| events.len()).sum();
    if others > 0 {
        lines.push(format!("{others} more records changed"));
    }
    lines.join("\n")
}

/// The change of records with the same previous and new values.
fn change((from, to): &(Option<Vec<String>>, Vec<String>), events: &[&HistoryEvent]) -> String {
    let subject = Subject::of(events);
    let (full, is) = (&subject.full, subject.verb("is", "are"));
    let were = subject.verb("it was", "they were");
    match (from.as_deref(), to.as_slice()) {
        (None, to) => format!("{full} {is} now {}", join_and(to)),
        (Some([]), to) => format!("{full} {is} now {} (newly added)", join_and(to)),
        (Some(from), []) => {
            format!("{full} {} removed; {were} {}", subject.verb("was", "were"), join_and(from))
        }
        (Some(from), to) => format!("{full} {is} now {}; {were} {}", join_and(to), join_and(from)),
    }
}

/// `IPv4` or `IPv6` if all records have that kind of address, or else `IP`.
pub(super) fn ip_version(events: &[&HistoryEvent]) -> &'static str {
    let records = events.iter().filter_map(|event| event.record.as_ref());
    let are_all = |rtype: &str| records.clone().all(|record| record.rtype == rtype);

    if are_all("A") {
        "IPv4"
    } else if are_all("AAAA") {
        "IPv6"
    } else {
        "IP"
    }
}

/// When the first of the records began to fail.
fn first_failure(events: &[&HistoryEvent]) -> String {
    let starts = events.iter().filter_map(|event| match &event.details {
        HistoryEventDetails::Failing { since, .. } => Some(*since),
        _ => None,
    });
    http_date::format_utc_minutes(starts.min().unwrap_or_default())
}

/// How long the records have failed.
pub(super) fn outage(events: &[&HistoryEvent]) -> String {
    let durations = events.iter().filter_map(|event| match &event.details {
        HistoryEventDetails::Recovered { since, .. } => Some(event.at.since(*since)),
        _ => None,
    });
    failure_duration(durations)
}
