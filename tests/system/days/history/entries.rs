//! Turns what the status has shown into the entries that the history must have.

use super::reports::{Cause, Line, StatusReport};
use crate::days::clock::{HOUR, MINUTE, SECOND, Time};
use crate::days::program::Operation;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

/// The program rounds its times down to seconds, and so does the text of a duration.
pub(super) const ROUNDING: Time = 2 * SECOND;

/// The defaults for an alarm about a temporary failure, and for the warning about a lost address.
const ALARM_CHECKS: usize = 3;
const ALARM_TIME: Time = MINUTE;
const GRACE: Time = 10 * MINUTE;

/// The longest wait of an account after a temporary failure.
const LONGEST_RETRY: Time = 5 * MINUTE;

/// The time in which the status has shown one problem.
#[derive(Debug)]
pub(super) struct ShownProblem {
    pub(super) cause: Cause,
    /// The first check that has shown it, and the first one that has not.
    pub(super) time: Range<Time>,
    /// The first lookup without an answer, if that has preceded the first check.
    silence: Option<Time>,
    /// The last check that has shown it.
    last_check: Time,
    checks: usize,
    /// Whether an alarm has arrived for it, or it continues such a problem after a power cut.
    has_alarm: bool,
    /// Whether a power cut has ended it. The daemon only knows that time to the hour.
    is_cut: bool,
    outdated: Time,
    /// [`ShownProblems::total_outdated`] at its end.
    total_outdated: Time,
    /// Whether that includes a power cut, which the daemon lets start up to an hour early.
    has_outdated_gap: bool,
    /// How much later than another account's records the outdated ones may have joined it.
    lag: Time,
}

impl ShownProblem {
    /// `None` if it is too close to the limit to tell.
    pub(super) fn needs_entry(&self, operation: Operation) -> Option<bool> {
        let lasted = self.last_check - self.time.start;
        let (checks, time) = match (self.cause, operation) {
            _ if self.has_alarm => return Some(true),
            (Cause::Token | Cause::UnlistedDomain, _) => (1, 0),
            (Cause::LostIpv6, _) => (1, GRACE),
            (_, Operation::Daemon) => (ALARM_CHECKS, ALARM_TIME),
            (_, Operation::Cron) => (ALARM_CHECKS, 0),
        };

        if self.checks < checks || lasted + ROUNDING < time {
            Some(false)
        } else {
            (time == 0 || lasted >= time + ROUNDING).then_some(true)
        }
    }

    pub(super) fn has_start_of(&self, line: &Line) -> bool {
        let start = match self.silence {
            // A check can take that long itself.
            Some(silence) if silence + MINUTE > self.time.start => silence..=self.time.start,
            Some(silence) => silence..=silence,
            None => self.time.start..=self.time.start,
        };
        widen(start).contains(&line.at)
    }

    /// What is wrong with the rest of its entry.
    pub(super) fn check(&self, line: &Line) -> Result<(), &'static str> {
        if line.problem() != Some(self.cause) {
            return Err("a wrong cause");
        }

        let uncertainty = if self.is_cut { HOUR } else { 0 };
        let matches = |stated: &Range<Time>, seen: Time, excess: Time| {
            let seen = widen(seen.saturating_sub(uncertainty)..=seen + excess);
            stated.start <= *seen.end() && *seen.start() < stated.end
        };

        let duration = line.duration_after(" failed for ").ok_or("no end")?;
        if !matches(&duration, self.time.end.saturating_sub(line.at), 0) {
            return Err("a wrong end");
        }

        let outdated = line.duration_after("old address for ").unwrap_or(0..1);
        let excess = if self.has_outdated_gap { HOUR } else { 0 };
        let least = self.outdated.saturating_sub(self.lag);
        let excess = excess + (self.outdated - least);
        if self.cause != Cause::UnlistedDomain && !matches(&outdated, least, excess) {
            return Err("a wrong time with an old address");
        }
        Ok(())
    }
}

fn widen(times: RangeInclusive<Time>) -> RangeInclusive<Time> {
    times.start().saturating_sub(ROUNDING)..=times.end() + ROUNDING
}

/// All problems that the status has shown.
#[derive(Default)]
pub(super) struct ShownProblems {
    pub(super) ended: Vec<ShownProblem>,
    open: BTreeMap<Cause, ShownProblem>,
    /// After a power cut, its time, and the problems that have had an entry before.
    interrupted: Option<(Range<Time>, BTreeSet<Cause>)>,
    is_outdated: bool,
    /// For how long the status has shown an old address in the whole day.
    total_outdated: Time,
    last_report: Time,
}

impl ShownProblems {
    /// `silence` is the first lookup since the last answer.
    pub(super) fn note_status(
        &mut self,
        report: &StatusReport,
        silence: Option<Time>,
        operation: Operation,
        now: Time,
    ) {
        self.advance(now);
        let was_outdated = self.is_outdated;
        self.is_outdated = report.is_outdated.unwrap_or(self.is_outdated);

        let mut causes: BTreeSet<_> = report.causes.iter().copied().collect();
        if report.has_lost_address && !causes.contains(&Cause::Line) {
            causes.insert(Cause::LostIpv6);
        }
        let over: Vec<_> = self.open.keys().copied().filter(|one| !causes.contains(one)).collect();
        self.ended.extend(over.iter().filter_map(|cause| self.open.remove(cause)));

        let (cut, continued) = self.interrupted.take().unwrap_or_default();
        for cause in causes {
            if !self.open.contains_key(&cause) {
                self.continue_hidden(cause, operation, now);
            }

            let is_continued = continued.contains(&cause);
            let has_outdated_gap = is_continued && was_outdated && self.is_outdated;
            let problem = self.open.entry(cause).or_insert(ShownProblem {
                cause,
                time: if is_continued { cut.end..now } else { now..now },
                silence: silence.filter(|_| cause == Cause::Line),
                last_check: now,
                checks: 0,
                has_alarm: is_continued,
                is_cut: false,
                outdated: if has_outdated_gap { now - cut.start } else { 0 },
                total_outdated: self.total_outdated,
                has_outdated_gap,
                lag: if report.has_two_accounts && cause == Cause::Line {
                    LONGEST_RETRY
                } else {
                    0
                },
            });

            // Once the line is back, an account keeps its last result until its next attempt.
            if cause != Cause::Line || silence.is_some() {
                problem.last_check = now;
                problem.checks += 1;
            }
        }
    }

    /// Opens a problem again if only a brief one has been between its end and its return. With
    /// several accounts, the brief one can overlap both.
    fn continue_hidden(&mut self, cause: Cause, operation: Operation, now: Time) {
        let Some(index) = self.ended.iter().rposition(|one| one.cause == cause) else { return };
        let end = self.ended[index].time.end;
        let has_hidden_it = |other: &ShownProblem| {
            other.time.start <= end
                && other.time.end == now
                && other.needs_entry(operation) == Some(false)
        };
        if !self.ended.iter().chain(self.open.values()).any(has_hidden_it) {
            return;
        }

        let mut problem = self.ended.remove(index);
        problem.time.end = now;
        problem.outdated += self.total_outdated - problem.total_outdated;
        problem.total_outdated = self.total_outdated;
        self.open.insert(cause, problem);
    }

    /// Notes an alarm or a warning with this cause.
    pub(super) fn note_alarm(&mut self, cause: Cause) {
        if let Some(problem) = self.open.get_mut(&cause) {
            problem.has_alarm = true;
        }
    }

    /// Notes that the daemon was off during this time.
    pub(super) fn note_power_cut(&mut self, time: &Range<Time>) {
        self.advance(time.start);
        self.last_report = time.end;

        let open = std::mem::take(&mut self.open).into_values();
        let cut: Vec<_> = open.map(|problem| ShownProblem { is_cut: true, ..problem }).collect();
        self.interrupted = Some((time.clone(), cut.iter().map(|problem| problem.cause).collect()));
        self.ended.extend(cut);
    }

    pub(super) fn has_open_problem(&self) -> bool {
        !self.open.is_empty()
    }

    fn advance(&mut self, now: Time) {
        let outdated = if self.is_outdated { now - self.last_report } else { 0 };
        self.total_outdated += outdated;
        for problem in self.open.values_mut() {
            problem.time.end = now;
            problem.outdated += outdated;
            problem.total_outdated = self.total_outdated;
        }
        self.last_report = now;
    }
}
