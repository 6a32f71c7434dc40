//! Compares the history with what has happened. It knows the troubles, and what the servers have
//! received and answered.

use super::script::{HOME, Trouble, TroubleKind};
use crate::days::clock::{MINUTE, SECOND, START, Time, format_time};
use crate::days::processes::ServerObserver;
use crate::days::providers::Providers;
use crate::days::script::FaultKind;
use crate::days::servers::ServerEvent;
use crate::days::timeline::{DayOutcome, Promise, Timeline};
use dynflare_core::address::Family;
use dynflare_report::time_format::TimeFormatter;
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// How long a check can take.
const CHECK_TIME: Time = MINUTE;

/// A duration in the history is rounded down to minutes.
const ROUNDING: Time = MINUTE;

/// A change of address that a lookup has shown.
struct SeenChange {
    at: Time,
    from: IpAddr,
    to: IpAddr,
}

/// What is known about a trouble.
struct TroubleFacts {
    kind: TroubleKind,
    start: Time,
    /// The first request that has met it.
    first_failure: Option<Time>,
    is_reported: bool,
    repair: Option<Time>,
    /// For each IP version, or for the provider, the first request after the repair.
    first_successes: BTreeMap<Option<Family>, Time>,
}

impl TroubleFacts {
    /// Notes a lookup over an IP version, or a request to the provider.
    fn note_request(&mut self, family: Option<Family>, has_failed: bool, now: Time) {
        let is_affected = match self.kind {
            TroubleKind::Outage(families) => family.is_some_and(|one| families.contains(&one)),
            TroubleKind::Ipv6Loss => family == Some(Family::V6),
            TroubleKind::Provider(_) => family.is_none(),
            TroubleKind::Edits => false,
        };

        if is_affected && has_failed {
            self.first_failure.get_or_insert(now);
        } else if is_affected && self.repair.is_some() {
            self.first_successes.entry(family).or_insert(now);
        }
    }

    /// The words that its cause must contain.
    fn cause(&self) -> Vec<&'static str> {
        match self.kind {
            TroubleKind::Outage(families) => families.iter().map(|one| one.as_str()).collect(),
            TroubleKind::Ipv6Loss => vec!["IPv6"],
            TroubleKind::Provider(FaultKind::Refusal) => vec!["token"],
            TroubleKind::Provider(_) => vec!["unavailable"],
            TroubleKind::Edits => Vec::new(),
        }
    }
}

/// A line of the history.
struct Line<'a> {
    at: Time,
    text: &'a str,
}

impl<'a> Line<'a> {
    fn parse(line: &'a str) -> Self {
        let (time, text) = line.split_once("  ").unwrap_or_else(|| panic!("no time: {line}"));
        let seconds = TimeFormatter::utc().parse_past(time, 0).expect("a time");
        Self { at: seconds * SECOND - START, text }
    }

    /// The duration after these words.
    fn duration_after(&self, words: &str) -> Option<Time> {
        let (number, unit) = self.text.split_once(words)?.1.split_once(' ')?;
        let unit = if unit.starts_with("second") { SECOND } else { MINUTE };
        Some(number.parse::<u64>().ok()? * unit)
    }
}

pub(super) struct HistoryReferee {
    timeline: Timeline,
    addresses: BTreeMap<Family, IpAddr>,
    changes: Vec<SeenChange>,
    troubles: Vec<TroubleFacts>,
}

impl HistoryReferee {
    pub(super) fn new() -> Self {
        Self {
            timeline: Timeline::new(&[]),
            addresses: BTreeMap::new(),
            changes: Vec::new(),
            troubles: Vec::new(),
        }
    }

    pub(super) fn finish(self) -> DayOutcome {
        DayOutcome { breaches: self.timeline.breaches, outage_delays: Vec::new() }
    }

    pub(super) fn note_start(&mut self, trouble: Trouble, now: Time) {
        self.timeline.note(now, None, format!("{trouble:?}"));
        self.troubles.push(TroubleFacts {
            kind: trouble.kind,
            start: now,
            first_failure: None,
            is_reported: false,
            repair: None,
            first_successes: BTreeMap::new(),
        });
    }

    pub(super) fn note_repair(&mut self, now: Time) {
        self.timeline.note(now, None, "the trouble ends".to_owned());
        self.troubles.last_mut().expect("a trouble").repair = Some(now);
    }

    /// Judges the output of `dynflare history`.
    pub(super) fn judge(&mut self, now: Time, history: &str) {
        let lines: Vec<Line> = history.lines().map(Line::parse).collect();

        for (promise, verdict) in [
            (Promise::HistoryHasEachAddress, self.check_addresses(&lines)),
            (Promise::HistoryHasEachProblem, self.check_problems(&lines)),
        ] {
            if let Err(text) = verdict {
                self.timeline.note_breach(now, promise, HOME, &format!("{text}\n{history}"));
            }
        }
    }

    pub(super) fn judge_restart(&mut self, now: Time, before: &str, after: &str) {
        if before != after {
            let text = format!("has another history after a restart:\n{after}");
            self.timeline.note_breach(now, Promise::RestartLeavesHistory, HOME, &text);
        }
    }

    fn check_addresses(&self, lines: &[Line]) -> Result<(), String> {
        let listed: Vec<_> = lines.iter().filter(|line| line.text.starts_with("new IPv")).collect();
        for SeenChange { at, from, to } in &self.changes {
            let change = format!(": {from} -> {to} ");
            let is_it =
                |line: &&Line| line.text.contains(&change) && line.at.abs_diff(*at) <= CHECK_TIME;
            if !listed.iter().any(is_it) {
                return Err(format!("lacks the change to {to} at {}", format_time(*at)));
            }
        }

        if listed.len() != self.changes.len() {
            return Err(format!("has {} changes instead of {}", listed.len(), self.changes.len()));
        }
        Ok(())
    }

    fn check_problems(&self, lines: &[Line]) -> Result<(), String> {
        let is_problem = |line: &&Line| {
            ["updates failed", "been failing", "up to date"]
                .iter()
                .any(|one| line.text.contains(one))
        };
        let listed: Vec<_> = lines.iter().filter(is_problem).collect();

        let reported: Vec<_> = self.troubles.iter().filter(|one| one.is_reported).collect();
        if reported.is_empty() || listed.len() != reported.len() {
            return Err(format!("has {} problems instead of {}", listed.len(), reported.len()));
        }

        for (line, trouble) in listed.into_iter().zip(reported) {
            let describe =
                |flaw| format!("has {flaw} for the trouble at {}", format_time(trouble.start));
            self.check_problem(line, trouble).map_err(describe)?;
        }
        Ok(())
    }

    fn check_problem(&self, line: &Line, trouble: &TroubleFacts) -> Result<(), &'static str> {
        if !trouble.cause().iter().all(|word| line.text.contains(word)) {
            return Err("a wrong cause");
        }

        // The daemon only concludes in a full check that its lookups fail.
        let latest_start = trouble.first_failure.unwrap_or(trouble.start) + 6 * MINUTE;
        if !(trouble.start - SECOND..=latest_start).contains(&line.at) {
            return Err("a wrong start");
        }

        let first_check = *trouble.first_successes.values().max().ok_or("no check at the end")?;
        let end = line.at + line.duration_after("updates failed for ").ok_or("no duration")?;
        if end.abs_diff(first_check) > CHECK_TIME + ROUNDING {
            return Err("a wrong end");
        }

        let repair = trouble.repair.ok_or("no repair")?;
        let change = self.changes.iter().find(|one| (trouble.start..repair).contains(&one.at));
        let outdated = line
            .duration_after("old address for up to ")
            .or_else(|| line.duration_after("old address for "));
        match (change, outdated) {
            (None, None) => Ok(()),
            (Some(change), Some(outdated))
                if (change.at + outdated).abs_diff(first_check) <= CHECK_TIME + ROUNDING =>
            {
                Ok(())
            }
            _ => Err("a wrong time with an old address"),
        }
    }

    fn note_request(&mut self, family: Option<Family>, has_failed: bool, now: Time) {
        if let Some(trouble) = self.troubles.last_mut() {
            trouble.note_request(family, has_failed, now);
        }
    }

    fn note_answer(&mut self, address: IpAddr, now: Time) {
        let previous = self.addresses.insert(Family::of(address), address);
        if let Some(from) = previous.filter(|previous| *previous != address) {
            self.timeline.note(now, None, format!("  a lookup shows {address}"));
            self.changes.push(SeenChange { at: now, from, to: address });
        }
    }

    fn note_notification(&mut self, event: &Value) {
        assert!(!["address", "ended"].iter().any(|kind| event["what"] == *kind), "{event}");

        let is_problem = event["kind"] == "failing" || event["kind"] == "refused";
        if let Some(trouble) = self.troubles.last_mut() {
            trouble.is_reported |= is_problem && !matches!(trouble.kind, TroubleKind::Edits);
        }
    }
}

impl ServerObserver for HistoryReferee {
    fn note_server_event(&mut self, event: ServerEvent, now: Time, _: &Providers) {
        match event {
            ServerEvent::Lookup(family, answer) => {
                self.note_request(Some(family), answer.is_none(), now);
                if let Some(address) = answer {
                    self.note_answer(address, now);
                }
            }
            ServerEvent::Provider(request) => self.note_request(None, request.fault.is_some(), now),
            ServerEvent::Notification(body) => {
                self.note_notification(&serde_json::from_str(&body).expect("JSON"));
            }
            ServerEvent::DnsQuery(..) | ServerEvent::Ping(_) => {}
        }
    }
}
