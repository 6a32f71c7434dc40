//! Compares the history with what the status has said, and the status with the troubles. It also
//! knows what the servers have received and answered.

use super::entries::{ROUNDING, ShownProblems};
use super::reports::{Cause, Line, StatusReport, green_bars};
use crate::days::accounts::HOME;
use crate::days::clock::{HOUR, MINUTE, Time, format_time};
use crate::days::program::Operation;
use crate::days::providers::Providers;
use crate::days::referee::{Observation, Referee};
use crate::days::servers::ServerEvent;
use crate::days::step::{Step, Trouble};
use crate::days::timeline::{DayOutcome, Promise, Timeline};
use dynflare_core::address::Family;
use itertools::Itertools as _;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Range;

/// How long a check can take.
const CHECK_TIME: Time = MINUTE;

/// A change of address that a lookup has shown.
struct SeenChange {
    at: Time,
    from: IpAddr,
    to: IpAddr,
}

pub(crate) struct HistoryReferee {
    operation: Operation,
    timeline: Timeline,
    addresses: BTreeMap<Family, IpAddr>,
    changes: Vec<SeenChange>,
    problems: ShownProblems,
    /// The first IPv4 lookup without an answer since the last one with an answer.
    silence: Option<Time>,
    /// The causes that the status may blame since the last rest.
    possible_causes: BTreeSet<Cause>,
    /// The times in which the line was down.
    outages: Vec<Range<Time>>,
    power_cuts: Vec<Range<Time>>,
    /// The causes of the alarms that have arrived since the status was last read.
    new_alarms: Vec<Cause>,
    /// The events that the webhook has received.
    pub(super) notifications: Vec<Value>,
    /// The paths of the pings.
    pub(super) pings: Vec<String>,
    pub(super) dns_queries: usize,
}

impl HistoryReferee {
    pub(crate) fn new(operation: Operation) -> Self {
        Self {
            operation,
            timeline: Timeline::default(),
            addresses: BTreeMap::new(),
            changes: Vec::new(),
            problems: ShownProblems::default(),
            silence: None,
            possible_causes: BTreeSet::new(),
            outages: Vec::new(),
            power_cuts: Vec::new(),
            new_alarms: Vec::new(),
            notifications: Vec::new(),
            pings: Vec::new(),
            dns_queries: 0,
        }
    }

    fn note_breach(&mut self, now: Time, promise: Promise, text: &str) {
        self.timeline.note_breach(now, promise, HOME, text);
    }

    fn note_step(&mut self, step: Step, now: Time) {
        self.timeline.note(now, None, format!("{step:?}"));
        match step {
            Step::Begin(trouble) => {
                self.possible_causes.insert(cause_of(trouble));
                if trouble.is_outage() {
                    self.outages.push(now..Time::MAX);
                }
            }
            Step::Fault(..) => _ = self.possible_causes.insert(Cause::Provider),
            Step::End(trouble) if trouble.is_outage() => {
                self.outages.last_mut().expect("an outage").end = now;
            }
            Step::PowerCut(hours) if self.operation == Operation::Daemon => {
                let time = now..now + hours * HOUR;
                self.problems.note_power_cut(&time);
                self.power_cuts.push(time);
            }
            Step::Rest => {
                self.possible_causes.clear();
                if self.problems.has_open_problem() {
                    self.note_breach(now, Promise::HistoryHasEachProblem, "still has a problem");
                }
            }
            _ => {}
        }
    }

    /// Notes the output of `dynflare status` after a check.
    fn note_status(&mut self, now: Time, status: &str) {
        let Some(report) = StatusReport::parse(status) else { return };
        self.problems.note_status(&report, self.silence, self.operation, now);
        for cause in self.new_alarms.drain(..) {
            self.problems.note_alarm(cause);
        }

        let causes: BTreeSet<_> = report.causes.iter().copied().collect();
        if causes.len() < report.causes.len() || !causes.is_subset(&self.possible_causes) {
            let text = format!("has a status with a wrong or a repeated cause:\n{status}");
            self.note_breach(now, Promise::OneOutageIsOneProblem, &text);
        }
    }

    /// Judges the daemon's status 90 seconds after the line has dropped.
    fn judge_warning(&mut self, now: Time, status: &str) {
        let has_warning =
            |report: StatusReport| report.warns_of_silence || report.causes.contains(&Cause::Line);
        if !StatusReport::parse(status).is_some_and(has_warning)
            && !self.problems.has_open_problem()
        {
            self.note_breach(
                now,
                Promise::StatusShowsOutageSoon,
                &format!("looks fine:\n{status}"),
            );
        }
    }

    /// Judges the status of a hostname at the first check after its correction.
    fn judge_correction(&mut self, now: Time, status: &str) {
        if StatusReport::parse(status).and_then(|report| report.is_outdated) != Some(false) {
            let text = format!("is still outdated:\n{status}");
            self.note_breach(now, Promise::CorrectionIsNoticed, &text);
        }
    }

    /// Judges the JSON of a hostname's port check.
    fn judge_diagnosis(&mut self, now: Time, status: &str, diagnosis: &Value) {
        let Some(report) = StatusReport::parse(status) else { return };
        let mut families = diagnosis["families"].as_array().expect("two families").iter();
        let is_broken = |family: &Value| family["links"][0]["state"] == "broken";

        let is_as_bad = match report.is_outdated {
            Some(true) => families.any(is_broken),
            _ if report.causes.iter().all(|cause| *cause == Cause::UnlistedDomain) => true,
            _ => families.any(|family| is_broken(family) || family["failure"].is_string()),
        };
        if !is_as_bad {
            let text = format!("has a better diagnosis than its status:\n{status}\n{diagnosis}");
            self.note_breach(now, Promise::DiagnosisIsNotBetter, &text);
        }
    }

    /// Judges the output of `dynflare history`.
    fn judge_history(&mut self, now: Time, history: &str) {
        let lines: Vec<Line> = history.lines().map(Line::parse).collect();

        for (promise, verdict) in [
            (Promise::HistoryHasEachAddress, self.check_addresses(&lines)),
            (Promise::HistoryHasEachProblem, self.check_problems(&lines)),
            (Promise::OneOutageIsOneProblem, self.check_outages(&lines)),
            (Promise::NoFalseGreenBar, self.check_gaps(&lines)),
        ] {
            if let Err(text) = verdict {
                let shown = self.problems.ended.iter().map(|one| format!("{one:?}")).join("\n");
                self.note_breach(now, promise, &format!("{text}\n{history}{shown}"));
            }
        }
    }

    fn judge_restart(&mut self, now: Time, before: &str, after: &str) {
        if before != after {
            let text = format!("has another history after a restart:\n{after}");
            self.note_breach(now, Promise::RestartLeavesHistory, &text);
        }
    }

    /// Judges the first page of the web UI.
    fn judge_timeline(&mut self, now: Time, page: &str) {
        let problems = self.problems.ended.iter();
        let saved = problems.filter(|problem| problem.needs_entry(self.operation) == Some(true));
        let times: Vec<_> = saved.map(|one| &one.time).chain(&self.power_cuts).collect();

        let overlaps = |bar: &Range<Time>, time: &Range<Time>| {
            bar.start + ROUNDING < time.end && time.start + ROUNDING < bar.end
        };
        let mut bars = green_bars(page, now).into_iter();
        if let Some(bar) = bars.find(|bar| times.iter().any(|time| overlaps(bar, time))) {
            let text = format!("has a green bar at {}", format_time(bar.start));
            self.note_breach(now, Promise::NoFalseGreenBar, &text);
        }
    }

    fn check_addresses(&self, lines: &[Line]) -> Result<(), String> {
        let listed: Vec<_> = lines.iter().filter(|line| line.text.starts_with("new IPv")).collect();
        for SeenChange { at, from, to } in &self.changes {
            let change = format!(": {from} -> {to}");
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
        let mut entries: Vec<_> = lines.iter().filter(|line| line.problem().is_some()).collect();

        for problem in &self.problems.ended {
            let describe = |flaw| {
                format!(
                    "has {flaw} for the problem at {}: {problem:?}",
                    format_time(problem.time.start)
                )
            };
            let mut candidates =
                entries.iter().enumerate().filter(|(_, one)| problem.has_start_of(one));
            let same_cause =
                candidates.clone().find(|(_, one)| one.problem() == Some(problem.cause));

            match (problem.needs_entry(self.operation), same_cause) {
                (Some(false), _) | (None, None) => {}
                (_, Some((index, _))) => problem.check(entries.remove(index)).map_err(describe)?,
                (Some(true), None) if candidates.next().is_some() => {
                    return Err(describe("a wrong cause"));
                }
                (Some(true), None) => return Err(describe("no entry with the right start")),
            }
        }

        match entries.first() {
            Some(extra) => Err(format!("has a problem that the status has not shown: {extra:?}")),
            None => Ok(()),
        }
    }

    /// No other trouble begins during an outage, and a prefix that it takes away is part of it.
    fn check_outages(&self, lines: &[Line]) -> Result<(), String> {
        for outage in &self.outages {
            let time = outage.start.saturating_sub(ROUNDING)..outage.end;
            let starts = lines.iter().filter(|line| time.contains(&line.at));
            let causes: Vec<_> = starts.filter_map(Line::problem).collect();

            let may_be_missed = outage.end - outage.start < 15 * MINUTE && causes.is_empty();
            if causes != [Cause::Line] && !may_be_missed {
                return Err(format!(
                    "has {causes:?} for the outage at {}",
                    format_time(outage.start)
                ));
            }
        }
        Ok(())
    }

    fn check_gaps(&self, lines: &[Line]) -> Result<(), String> {
        let gaps: Vec<_> = lines.iter().filter(|line| line.is_gap()).collect();
        let is_its_gap = |(cut, gap): (&Range<Time>, &&Line)| {
            (cut.start.saturating_sub(HOUR + ROUNDING)..=cut.start).contains(&gap.at)
        };

        if gaps.len() != self.power_cuts.len() || !self.power_cuts.iter().zip(&gaps).all(is_its_gap)
        {
            return Err(format!("has the gaps {gaps:?} for the power cuts {:?}", self.power_cuts));
        }
        Ok(())
    }

    fn note_lookup(&mut self, family: Family, answer: Option<IpAddr>, now: Time) {
        if family == Family::V4 {
            self.silence = self.silence.or(Some(now)).filter(|_| answer.is_none());
        }

        let Some(address) = answer else { return };
        let previous = self.addresses.insert(family, address);
        if let Some(from) = previous.filter(|previous| *previous != address) {
            self.timeline.note(now, None, format!("  a lookup shows {address}"));
            self.changes.push(SeenChange { at: now, from, to: address });
        }
    }

    fn note_notification(&mut self, event: Value) {
        let only_for_history = ["address", "ended", "problem", "gap"];
        assert!(!only_for_history.iter().any(|kind| event["what"] == *kind), "{event}");

        if event["kind"] == "failing" || event["kind"] == "refused" {
            self.new_alarms.push(Cause::of(event["cause"].as_str().expect("a cause")));
        }
        self.notifications.push(event);
    }
}

fn cause_of(trouble: Trouble) -> Cause {
    match trouble {
        Trouble::Ipv4Outage | Trouble::FullOutage => Cause::Line,
        Trouble::Ipv6Loss => Cause::LostIpv6,
        Trouble::ProviderOutage => Cause::Provider,
        Trouble::RevokedToken => Cause::Token,
        Trouble::ReadOnlyDomain => Cause::UnlistedDomain,
    }
}

impl Referee for HistoryReferee {
    fn observe(&mut self, observation: Observation, now: Time, _: &Providers) {
        match observation {
            Observation::Step(step) => self.note_step(step, now),
            Observation::Server(ServerEvent::Lookup(family, answer)) => {
                self.note_lookup(*family, *answer, now);
            }
            Observation::Server(ServerEvent::DnsQuery(..)) => self.dns_queries += 1,
            Observation::Server(ServerEvent::Notification(body)) => {
                self.note_notification(serde_json::from_str(body).expect("JSON"));
            }
            Observation::Server(ServerEvent::Ping(path)) => self.pings.push(path.clone()),
            Observation::StatusText(status) => self.note_status(now, status),
            Observation::StatusInOutage(status) => self.judge_warning(now, status),
            Observation::StatusAfterCorrection(status) => self.judge_correction(now, status),
            Observation::Diagnosis(status, json) => self.judge_diagnosis(now, status, json),
            Observation::History { before, after } => {
                self.judge_history(now, before);
                self.judge_restart(now, before, after);
            }
            Observation::Page(page) => self.judge_timeline(now, page),
            _ => {}
        }
    }

    fn finish(&mut self) -> DayOutcome {
        self.timeline.take_outcome()
    }
}
