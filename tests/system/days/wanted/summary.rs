//! What the program has done in a period of a day, as text that can be compared.

use crate::days::accounts::all_names;
use crate::days::clock::{HOUR, MINUTE, Time};
use crate::days::providers::{AddressRecord, Providers};
use crate::days::referee::{Observation, Referee};
use crate::days::servers::ServerEvent;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct PeriodSummary {
    /// The lines of the finished steps.
    timeline: Vec<String>,
    /// Those of the current step.
    pending: Vec<String>,
    /// How often each ordinary thing has happened, by its heading.
    counts: BTreeMap<String, BTreeMap<String, usize>>,
}

impl PeriodSummary {
    pub(super) fn note(&mut self, text: &str) {
        self.pending.extend(text.lines().map(str::to_owned));
    }

    pub(super) fn count(&mut self, heading: &str, item: &str) {
        let items = self.counts.entry(heading.to_owned()).or_default();
        *items.entry(item.to_owned()).or_default() += 1;
    }

    /// Counts a line of `history.jsonl`.
    pub(super) fn note_history(&mut self, machine: &str, line: &str) {
        let event: Value = serde_json::from_str(line).unwrap_or_else(|_| panic!("{line}"));
        let kind = event["kind"].as_str().expect("an event has a kind");
        // The days in `history` judge the public addresses.
        if kind == "address" {
            return;
        }

        let name = event["record"]["name"].as_str().unwrap_or("no record");
        let record_type = event["record"]["type"].as_str().unwrap_or_default();

        let item = format!("{record_type} {kind}");
        self.count(&format!("history of {machine} for {name}"), item.trim_start());
    }

    /// Counts the notes about other addresses in the status of a daemon.
    pub(super) fn note_status(&mut self, job: &str, status: &Value) {
        for note in status["other_addresses"].as_array().into_iter().flatten() {
            let [name, kind] = ["name", "kind"].map(|key| note[key].as_str().expect(key));
            self.count(
                &format!("notes of {job} for {name}"),
                &format!("{kind} {}", note["values"]),
            );
        }
    }

    /// Gives the lines since the last call their time. They are sorted, because accounts and
    /// machines work at the same time.
    pub(super) fn end_step(&mut self, step: Time) {
        self.pending.sort();
        let time = format_minute(step);
        let lines = self.pending.drain(..).map(|line| format!("{time} {line}"));
        self.timeline.extend(lines);
    }

    pub(super) fn into_text(self, end: Time, providers: &Providers) -> String {
        let mut lines = vec![format!("# Until {}", format_minute(end))];
        lines.extend(self.timeline);

        for (heading, items) in self.counts {
            let items: Vec<String> =
                items.iter().map(|(item, count)| format!("{item} ({count})")).collect();
            lines.push(format!("{heading}: {}", items.join(", ")));
        }

        for name in all_names() {
            let mut records: Vec<String> =
                providers.records_of(name).iter().map(describe).collect();
            records.sort();
            if !records.is_empty() {
                lines.push(format!("records of {name}: {}", records.join(", ")));
            }
        }
        lines.join("\n") + "\n"
    }
}

impl Referee for PeriodSummary {
    fn observe(&mut self, observation: Observation, _: Time, _: &Providers) {
        let Observation::Server(event) = observation else { return };
        match event {
            ServerEvent::Provider(request) => {
                let kind = if request.names.is_empty() { "reads" } else { "writes" };
                self.count(&format!("requests to {}", request.account.provider()), kind);
            }
            ServerEvent::DnsQuery(name, record_type) => {
                self.count(&format!("DNS queries for {name}"), &record_type.to_string());
            }
            ServerEvent::Notification(text) => self.note(&text.replace('\n', " | ")),
            ServerEvent::Ping(path) => self.count("pings", path),
            ServerEvent::Lookup(..) => {}
        }
    }
}

fn describe(AddressRecord { address, comment, .. }: &AddressRecord) -> String {
    comment.as_ref().map_or_else(|| address.to_string(), |comment| format!("{address} ({comment})"))
}

fn format_minute(time: Time) -> String {
    format!("{:02}:{:02}", time / HOUR, time % HOUR / MINUTE)
}
